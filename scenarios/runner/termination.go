package runner

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// termination judges progress. Once the last fault has struck or ended, an operation that
// begins must succeed within the run's bound, and nodes must have recovered what their
// disks lost. This is required only if the healthy nodes are enough for the protocol, with
// its parameters. For operations, some client must also still ask those nodes in the second
// half of that time, when elections are over, and the links must lose no call. While a gray
// failure lasts, only some writes count (gray.go), and only in that second half.
func (j *judgement) termination() (verdict.Status, string) {
	x := j.x
	if x.run.Liveness == 0 {
		return verdict.Unknown, "the scenario sets no time limit (`liveness`)"
	}
	from := x.phases.settled()
	due := from + x.run.Liveness
	core := x.core(from)
	gray := x.phases.grayFailureLasts()
	exposed := !gray // A node cannot notice its gray failure before somebody writes.
	asked, served := false, false
	for i := range j.result.History {
		op := &j.result.History[i]
		if time.Duration(op.Invoke) < from || op.Error == measure.Unsupported || gray && !x.probesGrayFailure(op, core) {
			continue
		}
		if gray && time.Duration(op.Invoke) < from+x.run.Liveness/2 {
			exposed = exposed || time.Duration(op.Invoke) < from+x.run.Liveness/4
			continue
		}
		served = served || measure.IsServed(op) && time.Duration(op.Return) <= due
		late := time.Duration(op.Return) >= from+x.run.Liveness/2
		asked = asked || late && !x.clients.lost[op.ID] && time.Duration(op.Invoke)+x.run.Deadline <= due && x.asks(op, core)
	}
	late := slices.IndexFunc(core, func(id protocols.NodeID) bool { return x.phases.lacks(id, due) })
	switch {
	case late >= 0 && due <= x.run.Until && len(x.phases.bent) == 0:
		return verdict.Violated, fmt.Sprintf("%s did not get back by %v what its disk had lost, though from %v on the others had it",
			x.run.Cluster.Nodes[core[late]-1].Name, due, from)
	case served:
		return verdict.Holds, ""
	case len(x.phases.bent) > 0:
		return verdict.Unknown, "at the end the links are still worse than at the start"
	case len(core) == 0:
		return verdict.Unknown, fmt.Sprintf("the protocol waits by design: the nodes that are up, undamaged, at their usual speed and connected after %v are not enough for it, or any of them may be left out", from)
	case due > x.run.Until:
		return verdict.Unknown, fmt.Sprintf("the run ends at %v, before progress is due at %v", x.run.Until, due)
	case !exposed:
		return verdict.Unknown, fmt.Sprintf("no client wrote a large enough value at a healthy node soon after %v, so the gray failure could not be noticed in time", from)
	case !asked:
		return verdict.Unknown, fmt.Sprintf("no client asked one of the nodes that are whole, and cannot be left out, late enough after %v and in time for an answer by %v", from, due)
	}
	if gray {
		return verdict.Violated, fmt.Sprintf("a gray failure of a minority stops the healthy nodes: none of their writes between %v and %v succeeded", from+x.run.Liveness/2, due)
	}
	return verdict.Violated, fmt.Sprintf("no operation that began after %v, when the last fault was over, succeeded by %v", from, due)
}

// core returns the members needed for progress from an instant on; nil if there is no progress or
// no single member is needed. A set that suffices (protocols.Protocol.GuaranteesProgress) has nodes that
// are up, not impaired, reach each other both ways, and lack nothing that their disks lost, or
// recover it from each other (protocols.Protocol.GuaranteesRepair). If several sets qualify, as when two
// nodes are cut from each other and both reach a third, any of them may proceed and exclude the
// nodes outside it. (It looks for a set around each node; with partitions that split the nodes into
// groups it finds all.)
func (x *Execution) core(from time.Duration) (needed []protocols.NodeID) {
	w, sets := x.sim.World, x.members.Possible()
	found := false
	for i := range w.Nodes {
		core := x.around(i, sets)
		whole := slices.DeleteFunc(slices.Clone(core), func(id protocols.NodeID) bool { return x.phases.lacks(id, from) })
		if len(whole) < len(core) && repairs(w.Setup(), core, whole, sets) && repairs(w.Setup(), core, x.named(whole), x.members.Unconfirmed()) {
			whole = core
		}
		if !progresses(w.Setup(), whole, sets) || !progresses(w.Setup(), x.named(whole), x.members.Unconfirmed()) {
			continue
		}
		if !found {
			found, needed = true, whole
		}
		needed = slices.DeleteFunc(needed, func(id protocols.NodeID) bool { return !slices.Contains(whole, id) })
	}
	return needed
}

// named returns those given nodes that are sure to vote under a membership change that may be in progress:
// the change names a joining node's disk, which may have been lost before the leader heard of it.
func (x *Execution) named(nodes []protocols.NodeID) []protocols.NodeID {
	members := x.members.Latest()
	return slices.DeleteFunc(slices.Clone(nodes), func(id protocols.NodeID) bool {
		return !slices.Contains(members, id) && slices.ContainsFunc(x.phases.losses, func(l loss) bool { return l.node == id })
	})
}

// around returns members that are up, not impaired, and reach each other both ways: the
// first such node from a position on, plus each node that can join those before it.
func (x *Execution) around(position int, sets [][]protocols.NodeID) (group []protocols.NodeID) {
	w := x.sim.World
	for k := range w.Nodes {
		cell := &w.Nodes[(position+k)%len(w.Nodes)]
		apart := func(other protocols.NodeID) bool { return !x.wellConnected(cell.ID, other) }
		if cell.Up && !x.phases.impaired(cell.ID) && belongs(cell.ID, sets) && !slices.ContainsFunc(group, apart) {
			group = append(group, cell.ID)
		}
	}
	return group
}

// belongs reports whether a node is among some members.
func belongs(node protocols.NodeID, sets [][]protocols.NodeID) bool {
	return slices.ContainsFunc(sets, func(who []protocols.NodeID) bool { return slices.Contains(who, node) })
}

// asks reports whether an operation's client reaches one of the given nodes, possibly via a
// node that uses them.
func (x *Execution) asks(op *history.Operation, nodes []protocols.NodeID) bool {
	w := x.sim.World
	client := &w.Clients[op.Session-1]
	if int(client.Place) > w.Setup().Servers() {
		return w.Nodes[client.Place-1].Up && slices.ContainsFunc(nodes, func(node protocols.NodeID) bool { return bothWays(w, client.Place, node) })
	}
	return slices.ContainsFunc(client.Contacts, func(node protocols.NodeID) bool {
		return slices.Contains(nodes, node) && (client.Place == 0 || node == client.Place || bothWays(w, client.Place, node))
	})
}

func bothWays(w *sim.World, a, b protocols.NodeID) bool {
	return w.Network.Reachable(a, b) && w.Network.Reachable(b, a)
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
