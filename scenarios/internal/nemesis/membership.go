package nemesis

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Membership tracks which nodes vote, based on the nodes' reports and on the requested membership
// changes. An outside observer cannot tell which set of voters is in effect, because a node may use
// one that was never committed, or may have missed the latest. Membership therefore tracks all
// candidates.
type Membership struct {
	// configurations[i] is the configuration that node i+1 last reported.
	configurations []configuration
	// delivered[i] is the last log slot that node i+1 has delivered.
	delivered []uint64
	// committed is the newest configuration whose slot a node has delivered. After a power failure, all nodes may
	// report an older one, although their logs bind them to this one.
	committed configuration
	// confirmed holds the members of the last request that succeeded, or else the initial ones.
	confirmed []protocols.NodeID
	// unconfirmed holds the memberships that have been requested since the last request that
	// succeeded.
	unconfirmed [][]protocols.NodeID
	// proposed holds the changes that a leader has proposed for somebody other than the operator, such
	// as a client of ZooKeeper, and whose slots no node has delivered yet.
	proposed []configuration
	// isFixed is true for a program whose members nobody can change. It must not excuse itself by reporting others.
	isFixed bool
}

// configuration is one node's view of which nodes vote.
type configuration struct {
	slot       uint64             // the log slot from which members vote; 0 for the initial members
	members    []protocols.NodeID // the voters from slot on, in ascending order
	unadmitted []protocols.NodeID // the members that become voters by a further change
	earlier    []earlierVoters    // the voters before slot; in Paxos, several changes can be waiting to take effect
}

// earlierVoters is a set of voters that a later configuration replaces.
type earlierVoters struct {
	members []protocols.NodeID // the voters, in ascending order
	endSlot uint64             // the first log slot on which they no longer vote
}

// NewMembership returns a tracker of which set of voters each node uses. At first, all nodes use
// the initial voters of the given run.
func NewMembership(run *spec.Run) *Membership {
	nodes, voters := len(run.Cluster.Nodes), run.Cluster.Voters()
	return &Membership{
		configurations: slices.Repeat([]configuration{{members: voters}}, nodes),
		delivered:      make([]uint64, nodes),
		confirmed:      voters,
		isFixed:        run.Capabilities().HasFixedMembers,
	}
}

// Heard keeps track of the cluster's membership. It is called with each report (note) that a node
// makes in a simulator step. It uses the reports that a node has proposed or adopted a set of voters,
// delivered a log entry or restored a snapshot.
func (m *Membership) Heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	if m.isFixed {
		return
	}
	switch note.Kind {
	case protocols.Delivered, protocols.Restored:
		m.delivered[step.Node-1] = note.Slot
		m.proposed = slices.DeleteFunc(m.proposed, func(c configuration) bool { return c.slot <= note.Slot })
		if note.Kind == protocols.Delivered { // A snapshot may replace a configuration that was never committed.
			m.recordCommitted(step.Node)
		}
	case protocols.Broadcast:
		if carrier, ok := note.Value.(protocols.CommandCarrier); ok {
			m.recordProposal(note.Slot, carrier.ClientCommand())
		}
	case protocols.MembershipChanged:
		if change, ok := note.Value.(protocols.Reconfigure); ok && len(change.Members) > 0 {
			c := &m.configurations[step.Node-1]
			earlier := append(m.stillVoting(step.Node), earlierVoters{c.members, note.Slot})
			*c = configurationOf(change, note.Slot)
			c.earlier = earlier
			m.recordCommitted(step.Node)
		}
	}
}

// recordCommitted remembers the configuration of the given node, if it is the newest that has been delivered.
func (m *Membership) recordCommitted(id protocols.NodeID) {
	if c := m.configurations[id-1]; m.committed.slot < c.slot && c.slot <= m.delivered[id-1] {
		m.committed = c
	}
}

// configurationOf returns the configuration that a change brings from the given slot on.
func configurationOf(change protocols.Reconfigure, slot uint64) configuration {
	c := configuration{slot: slot}
	for i, id := range change.Members {
		if i < len(change.Disks) && change.Disks[i] == protocols.UnknownDisk {
			c.unadmitted = append(c.unadmitted, id)
		} else {
			c.members = append(c.members, id)
		}
	}
	return c
}

// stillVoting returns the sets of voters that the given node knows to be replaced, but that vote on
// slots which it has not delivered yet.
func (m *Membership) stillVoting(id protocols.NodeID) []earlierVoters {
	return slices.DeleteFunc(slices.Clone(m.configurations[id-1].earlier), func(e earlierVoters) bool { return e.endSlot <= m.delivered[id-1]+1 })
}

// recordProposal records a command that a leader has proposed for a slot, if it is a membership change
// that the operator has not requested.
func (m *Membership) recordProposal(slot uint64, command protocols.Command) {
	change, ok := command.(protocols.Reconfigure)
	isRequested := func(members []protocols.NodeID) bool { return slices.Equal(members, change.Members) }
	if ok && len(change.Members) > 0 && !slices.ContainsFunc(m.unconfirmed, isRequested) && slot > slices.Max(m.delivered) {
		m.proposed = append(m.proposed, configurationOf(change, slot))
	}
}

// setForAllNodes records that the cluster has committed the given membership, so that every node
// will use it.
func (m *Membership) setForAllNodes(members []protocols.NodeID) {
	slot := uint64(0)
	for _, c := range m.configurations {
		slot = max(slot, c.slot)
	}
	for i := range m.configurations {
		m.configurations[i] = configuration{slot: slot + 1, members: members}
	}
}

// Latest returns the newest set of voters that any node uses, which is the one that takes effect at
// the highest log position.
func (m *Membership) Latest() []protocols.NodeID { return m.newest().members }

func (m *Membership) newest() configuration {
	return slices.MaxFunc(m.configurations, func(a, b configuration) int { return cmp.Compare(a.slot, b.slot) })
}

// Unadmitted returns the members that Latest leaves out because their disks are not known yet.
func (m *Membership) Unadmitted() []protocols.NodeID { return m.newest().unadmitted }

// Dropped returns the nodes that Latest leaves out, although the operator's last successful request and all
// later ones name them.
func (m *Membership) Dropped() (dropped []protocols.NodeID) {
	latest := m.Latest()
	for _, id := range m.confirmed {
		omits := func(members []protocols.NodeID) bool { return !slices.Contains(members, id) }
		if omits(latest) && !slices.ContainsFunc(m.unconfirmed, omits) {
			dropped = append(dropped, id)
		}
	}
	return dropped
}

// Unconfirmed returns the target sets of nodes of all membership changes that were requested but
// never acknowledged, or proposed but not decided. Each change may still take effect.
func (m *Membership) Unconfirmed() [][]protocols.NodeID {
	all := slices.Clone(m.unconfirmed)
	for _, c := range m.proposed {
		all = appendIfNew(all, c.members)
	}
	return all
}

// Possible returns every set of voters that may be in effect now or later, given the membership
// changes so far. The result has the newest confirmed set, the sets that were requested but not
// confirmed, and any older set that a current member still believes in. An older set that only a
// removed node believes in is left out.
func (m *Membership) Possible() [][]protocols.NodeID {
	latest := m.Latest()
	all := [][]protocols.NodeID{latest}
	for _, id := range latest {
		all = appendIfNew(all, m.configurations[id-1].members)
		for _, earlier := range m.stillVoting(id) {
			all = appendIfNew(all, earlier.members)
		}
	}
	if m.committed.slot > m.newest().slot {
		all = appendIfNew(all, m.committed.members)
	}
	return append(all, m.Unconfirmed()...)
}

// appendIfNew appends a membership to a list unless the list already contains an equal one.
func appendIfNew(all [][]protocols.NodeID, members []protocols.NodeID) [][]protocols.NodeID {
	if slices.ContainsFunc(all, func(other []protocols.NodeID) bool { return slices.Equal(members, other) }) {
		return all
	}
	return append(all, members)
}

// reconfigure requests a membership change, after resolving roles such as "leader" to nodes. It
// does nothing if the membership would stay the same or become too small.
func (n *Nemesis) reconfigure(r spec.Reconfigure) {
	current := n.config.Membership.Latest()
	members := n.resolveAll(r.Members)
	if r.Members == nil {
		members = slices.Clone(current)
		for _, t := range r.Remove {
			removed := n.resolveAmong(t, func(id protocols.NodeID) bool { return slices.Contains(members, id) })
			members = slices.DeleteFunc(members, func(id protocols.NodeID) bool { return id == removed })
		}
		for _, t := range r.Add {
			added := n.resolveAmong(t, func(id protocols.NodeID) bool {
				return int(id) <= n.world.Setup().Servers() && !slices.Contains(current, id) && !slices.Contains(members, id)
			})
			if added != 0 && !slices.Contains(members, added) {
				members = append(members, added)
			}
		}
	}
	slices.Sort(members)
	if len(members) < max(1, r.MinMembers) || slices.Equal(members, current) {
		return
	}
	n.config.Faults.RecordInstant(sim.FaultMembership, n.world.Now)
	n.operator.changeMembers(members)
}

// keepOnlyCore injects a fault that the cluster must survive, to test liveness. It leaves one group
// of nodes (the core) healthy, and crashes or disconnects all others. The core is the shortest
// prefix of the node list c.Order that has at least c.Size nodes and contains a quorum with intact
// disks.
func (n *Nemesis) keepOnlyCore(c spec.Core) error {
	if n.operator != nil {
		n.operator.wanted = nil
	}
	order, memberships := n.resolveAll(c.Order), n.config.Membership.Possible()
	size, intact := 0, []protocols.NodeID(nil)
	for ; size < len(order) && (size < c.Size || !n.canMakeProgress(intact, memberships)); size++ {
		if id := order[size]; !n.config.Faults.NeedsRepair(id, n.world.Now) {
			intact = append(intact, id)
		}
	}
	if err := n.restartUntilQuorum(intact, memberships); err != nil {
		return err
	}
	outside := order[size:]
	switch {
	case len(outside) == 0:
		return nil
	case !c.Crash:
		groups := [][]spec.Target{spec.Targets(order[:size]), spec.Targets(outside)}
		return n.partition(spec.Partition{Shape: spec.ShapeGroups, Groups: groups})
	}
	for _, id := range outside {
		if err := n.crash(spec.Crash{Node: spec.Target{Node: id}, Keep: c.Keep}); err != nil {
			return err
		}
	}
	return nil
}

// restartUntilQuorum restarts crashed nodes, in the given order, until the running nodes include a
// quorum of each set of voters in the argument `memberships`. It restarts even a node that the
// scenario meant to stay down.
func (n *Nemesis) restartUntilQuorum(nodes []protocols.NodeID, memberships [][]protocols.NodeID) error {
	isDown := func(id protocols.NodeID) bool { return !n.world.Nodes[id-1].Up }
	running := slices.DeleteFunc(slices.Clone(nodes), isDown)
	for _, id := range nodes {
		if isDown(id) && !n.canMakeProgress(running, memberships) {
			if err := n.backend.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id}); err != nil {
				return err
			}
			running = append(running, id)
		}
	}
	return nil
}

// canMakeProgress reports whether the protocol guarantees progress if only the given nodes are
// working. memberships lists the sets of voters that might be in effect, and the guarantee must
// hold for each of them.
func (n *Nemesis) canMakeProgress(nodes []protocols.NodeID, memberships [][]protocols.NodeID) bool {
	setup := n.world.Setup()
	return !slices.ContainsFunc(memberships, func(members []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesProgress(setup.Parameters, members, nodes)
	})
}
