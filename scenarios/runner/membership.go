package runner

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// members is a listener that learns from notes which configuration each node uses. An
// outside observer cannot tell which is in force: a node may use one that was never agreed
// on, or may have missed the latest.
type members struct {
	last []configuration // what each node goes by
	// delivered is the last slot that each node has delivered.
	delivered []uint64
}

// configuration is the set of voters from a slot on; slot 0 means the initial set. Before
// holds the voters until then.
type configuration struct {
	slot        uint64
	who, before []protocols.NodeID // growing
}

// begin records the initial voters.
func (m *members) begin(run *spec.Run) {
	voters := run.Cluster.Voters()
	m.last, m.delivered = make([]configuration, len(run.Cluster.Nodes)), make([]uint64, len(run.Cluster.Nodes))
	for i := range m.last {
		m.last[i].who = voters
	}
}

func (m *members) Heard(_ *sim.World, step *sim.Step, note *protocols.Note) {
	switch note.Kind {
	case protocols.Delivered, protocols.Restored:
		m.delivered[step.Node-1] = note.Slot
	case protocols.MembershipChanged:
		if now, ok := note.Value.(protocols.Reconfigure); ok && len(now.Members) > 0 {
			m.last[step.Node-1] = configuration{note.Slot, now.Members, m.last[step.Node-1].who}
		}
	}
}

// agreed records that all nodes will use the given members.
func (m *members) agreed(who []protocols.NodeID) {
	slot := uint64(0)
	for _, c := range m.last {
		slot = max(slot, c.slot)
	}
	for i := range m.last {
		m.last[i] = configuration{slot: slot + 1, who: who}
	}
}

// latest returns the highest-slot configuration that any node uses.
func (m *members) latest() []protocols.NodeID {
	best := m.last[0]
	for _, c := range m.last {
		if c.slot > best.slot {
			best = c
		}
	}
	return best.who
}

// inForce returns all configurations that may be in force: the latest, and any other that
// its members use, or must still use until the slot where it takes effect. One used only by
// a non-member that was never told is obsolete.
func (m *members) inForce() [][]protocols.NodeID {
	latest := m.latest()
	all := [][]protocols.NodeID{latest}
	add := func(who []protocols.NodeID) {
		if who != nil && !slices.ContainsFunc(all, func(other []protocols.NodeID) bool { return slices.Equal(who, other) }) {
			all = append(all, who)
		}
	}
	for _, id := range latest {
		c := m.last[id-1]
		if add(c.who); m.delivered[id-1]+1 < c.slot {
			add(c.before)
		}
	}
	return all
}

// configurations returns all member sets that may be in force, or may take effect although the
// operator got no answer: a leader may have proposed the change, and need the new members for it.
func (a *agenda) configurations() [][]protocols.NodeID {
	return append(a.members.inForce(), a.open()...)
}

// open returns the member sets that the operator requested and that may yet take effect.
func (a *agenda) open() [][]protocols.NodeID {
	if a.operator == nil {
		return nil
	}
	return a.operator.open
}

// progresses reports whether the given nodes suffice for progress under each of the given
// member sets.
func progresses(setup *sim.Setup, nodes []protocols.NodeID, sets [][]protocols.NodeID) bool {
	return !slices.ContainsFunc(sets, func(who []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesProgress(setup.Parameters, who, nodes)
	})
}

// repairs reports whether the intact nodes among the given ones can restore what the
// others' disks lost, under each given member set.
func repairs(setup *sim.Setup, nodes, whole []protocols.NodeID, sets [][]protocols.NodeID) bool {
	return !slices.ContainsFunc(sets, func(who []protocols.NodeID) bool {
		return !setup.Protocol.GuaranteesRepair(setup.Parameters, who, nodes, whole)
	})
}

// reconfigure makes the operator request the members that an action now resolves to.
func (a *agenda) reconfigure(r spec.Reconfigure) {
	current := a.members.latest()
	who := a.resolveAll(r.Members)
	if r.Members == nil {
		who = slices.Clone(current)
		for _, t := range r.Remove {
			out := a.resolveAmong(t, func(id protocols.NodeID) bool { return slices.Contains(who, id) })
			who = slices.DeleteFunc(who, func(id protocols.NodeID) bool { return id == out })
		}
		for _, t := range r.Add {
			in := a.resolveAmong(t, func(id protocols.NodeID) bool {
				return int(id) <= a.sim.World.Setup().Servers() && !slices.Contains(current, id) && !slices.Contains(who, id)
			})
			if in != 0 && !slices.Contains(who, in) {
				who = append(who, in)
			}
		}
	}
	slices.Sort(who)
	if len(who) < max(1, r.Least) || slices.Equal(who, current) {
		return
	}
	a.phases.strike(spec.FaultMembership, place{}, a.sim.World.Now)
	a.operator.want(who)
}

// core leaves only some of the nodes healthy: see spec.Core.
func (a *agenda) core(c spec.Core) error {
	sets := a.configurations()
	if a.operator != nil {
		a.operator.wanted = nil
	}
	order := a.resolveAll(c.Order)
	size, sound := 0, []protocols.NodeID(nil)
	for size < len(order) && (size < c.Size || !progresses(a.sim.World.Setup(), sound, sets)) {
		if id := order[size]; !a.phases.lacks(id, a.sim.World.Now) {
			sound = append(sound, id)
		}
		size++
	}
	if err := a.fetchBack(sound, sets); err != nil {
		return err
	}
	outside := order[size:]
	switch {
	case len(outside) == 0:
		return nil
	case !c.Crash:
		groups := [][]spec.Target{known(order[:size]), known(outside)}
		return a.partition(spec.Partition{Cut: spec.Cut{Form: spec.FormGroups, Groups: groups}})
	}
	for _, id := range outside {
		if err := a.crash(spec.Crash{Node: spec.Target{Node: id}, Keep: c.Keep}); err != nil {
			return err
		}
	}
	return nil
}

// fetchBack restarts those given nodes that the running ones need in order to suffice, even
// if they were meant to stay down.
func (a *agenda) fetchBack(nodes []protocols.NodeID, sets [][]protocols.NodeID) error {
	w := a.sim.World
	up := slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool { return !w.Nodes[id-1].Up })
	for _, id := range nodes {
		if !w.Nodes[id-1].Up && !progresses(w.Setup(), up, sets) {
			if err := a.stage.InjectFault(sim.Fault{Kind: sim.RestartNode, Node: id}); err != nil {
				return err
			}
			up = append(up, id)
		}
	}
	return nil
}
