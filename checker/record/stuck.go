package record

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// DescribeFinalState tells a student how the cluster is left at the end of the run: quiet, with or without a
// leader, or stuck, and why. isQuiet says that nothing but heartbeats and retries had happened for a long time.
func (r *Recording) DescribeFinalState(isQuiet bool) i18n.Message {
	if !isQuiet {
		return i18n.New("check.final-state.restless", "Time", r.Duration)
	}
	down := r.SelectServers(func(id protocols.NodeID) bool { return !r.World.Nodes[id-1].Up })
	if down == nil {
		return r.describeQuietState()
	}
	return i18n.Sentences(r.describeQuietState(), i18n.New("check.final-state.down", "Nodes", i18n.List(NodeNames(r.World.Setup(), down)...), "Count", len(down)))
}

// describeQuietState says who leads a cluster in which nothing changes any more, or why it is stuck.
func (r *Recording) describeQuietState() i18n.Message {
	setup := r.World.Setup()
	if len(r.blockedNodes) > 0 {
		names := NodeNames(setup, r.blockedNodes)
		return i18n.New("check.final-state.blocked", "Nodes", i18n.List(names...), "Count", len(names))
	}
	if !setup.Protocol.HasLeader() || setup.Protocol.Lab.LeadsWithoutQuorum || setup.Servers() < 2 {
		return i18n.New("check.final-state.quiet")
	}
	leader, node := r.finalLeader()
	hasMajority := r.canReachMajority()
	switch {
	case leader == 0 && !hasMajority:
		return i18n.New("check.final-state.no-majority")
	case leader == 0:
		return i18n.New("check.final-state.no-leader")
	case !hasMajority:
		return i18n.New("check.final-state.lone-leader", "Node", setup.Name(leader))
	}
	return i18n.New("check.final-state.leader", "Node", setup.Name(leader), "State", node.State)
}

// NodeNames returns the names of the given nodes.
func NodeNames(setup *sim.Setup, ids []protocols.NodeID) (names []string) {
	for _, id := range ids {
		names = append(names, setup.Name(id))
	}
	return names
}

// IsRunning reports whether a node is up and not paused at the end of the run.
func (r *Recording) IsRunning(id protocols.NodeID) bool {
	return r.World.Nodes[id-1].Up && !r.World.Nodes[id-1].Paused
}

// finalLeader returns the running server that leads the highest term at the end of the run, or 0.
func (r *Recording) finalLeader() (leader protocols.NodeID, described display.Node) {
	narrator := narrate.Of(r.World.Setup())
	for id := protocols.NodeID(1); int(id) <= r.World.Setup().Servers(); id++ {
		if node := narrator.DescribeNode(r.World, id); r.IsRunning(id) && node.Leads && (leader == 0 || node.Term > described.Term) {
			leader, described = id, node
		}
	}
	return leader, described
}

// canReachMajority reports whether some running server can exchange messages with a majority of a set of voters
// that may be in force.
func (r *Recording) canReachMajority() bool {
	for id := protocols.NodeID(1); int(id) <= r.World.Setup().Servers(); id++ {
		for _, voters := range r.Membership.Possible {
			reached := slices.DeleteFunc(slices.Clone(voters), func(peer protocols.NodeID) bool {
				return !r.IsRunning(peer) || peer != id && !ReachEachOther(r.World, id, peer)
			})
			if r.IsRunning(id) && len(reached) > len(voters)/2 {
				return true
			}
		}
	}
	return false
}
