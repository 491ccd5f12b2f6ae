package nodes

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/sim/narrate"
)

// listViolations returns a text that lists what has gone wrong in a model state: the violated
// invariants, and any panic of a node, message sent before the necessary fsync, or deviation from
// the TLA+ specification. monitorID is the ID under which the state of the invariant checkers is
// interned; every model state contains one such ID.
func (m *Model) listViolations(monitorID uint32) i18n.Message {
	o := m.monitors.At(monitorID)
	var all []i18n.Message
	for i, checked := range m.invariants {
		if o.hits&(bitFirstInvariant<<i) != 0 {
			all = append(all, i18n.Plain(checked.Name))
		}
	}
	return i18n.List(append(all, o.violation)...)
}

// Differences lists what changed between two states: the fields of nodes and disks, the packets in
// flight, the clients' operations and the violated properties.
func (m *Model) Differences(before, after []uint32) []explore.Change {
	was, is := &mutableState{m: m, words: before}, &mutableState{m: m, words: after}
	var changes []explore.Change
	for i, id := range m.ids {
		if was.nodeWord(id) != is.nodeWord(id) {
			changes = append(changes, m.nodeDifferences(m.nodeOf(was.nodeWord(id)), m.nodeOf(is.nodeWord(id)))...)
		}
		for j := range i {
			at := m.linkIndex(m.ids[j], id)
			changes = append(changes, m.linkDifferences(m.linkOf(before[at]), m.linkOf(after[at]), m.ids[j], id)...)
		}
	}
	if *was.history() != *is.history() {
		changes = append(changes, m.historyDifferences(*was.history(), *is.history())...)
	}
	if had, has := m.listViolations(*was.monitor()), m.listViolations(*is.monitor()); !has.Equal(had) {
		changes = append(changes, explore.Change{After: i18n.New("explore.change.violated", "Properties", has)})
	}
	return changes
}

// historyDifferences compares two histories of client operations, and lists the invocations and
// responses that only the later one has. The arguments are the IDs under which m.histories stores
// the two.
func (m *Model) historyDifferences(before, after uint32) (changes []explore.Change) {
	was := m.operations(m.histories.At(before).entries)
	seen := map[uint64][]history.Operation{} // the operations of each session that are in the earlier history
	for _, op := range was {
		seen[op.Session] = append(seen[op.Session], op)
	}
	for _, op := range m.operations(m.histories.At(after).entries) {
		earlier := seen[op.Session]
		if len(earlier) == 0 {
			changes = append(changes, explore.Change{After: i18n.New("explore.change.invoked", "Client", op.Client, "Request", op.DescribeRequest())})
		} else {
			seen[op.Session] = earlier[1:]
		}
		if op.Return != history.Never && (len(earlier) == 0 || earlier[0].Return == history.Never) {
			changes = append(changes, explore.Change{After: i18n.New("explore.change.returned", "Client", op.Client, "Response", op.DescribeResponse())})
		}
	}
	return changes
}

// nodeDifferences lists the changes to a node's status, clock, fields and disk from oldState to
// newState.
func (m *Model) nodeDifferences(oldState, newState *nodeState) []explore.Change {
	var changes []explore.Change
	if oldState.Up != newState.Up {
		before, after := i18n.New("explore.change.down", "Node", m.name(newState.ID)), i18n.New("explore.change.up", "Node", m.name(newState.ID))
		if oldState.Up {
			before, after = after, before
		}
		changes = append(changes, explore.Change{Before: before, After: after})
	}
	if m.clock(oldState) != m.clock(newState) {
		changes = append(changes, explore.Change{
			Before: i18n.New("explore.change.clock", "Node", m.name(newState.ID), "Time", fmt.Sprint(m.clock(oldState))),
			After:  i18n.New("explore.change.clock", "Node", m.name(newState.ID), "Time", fmt.Sprint(m.clock(newState))),
		})
	}
	nodeField := func(path, value string) i18n.Message {
		return i18n.Plain(m.name(newState.ID) + "." + path + ": " + value)
	}
	diskField := func(path, value string) i18n.Message {
		return i18n.New("explore.change.disk", "Node", m.name(newState.ID), "Field", path, "Value", value)
	}
	add := func(describe func(path, value string) i18n.Message, diffs []codec.Change) {
		for _, d := range diffs {
			c := explore.Change{}
			if d.Before != "" {
				c.Before = describe(d.Path, narrate.FormatJSON(d.Before))
			}
			if d.After != "" {
				c.After = describe(d.Path, narrate.FormatJSON(d.After))
			}
			changes = append(changes, c)
		}
	}
	if oldState.Up && newState.Up {
		diffs := codec.Diff(oldState.Node, newState.Node)
		for i := range diffs {
			diffs[i].Path = strings.TrimPrefix(diffs[i].Path, "Inner.") // Hide the field through which a mutant wraps the node.
		}
		add(nodeField, diffs)
	}
	add(diskField, codec.Diff(oldState.Disk.Durable, newState.Disk.Durable))
	if before, after := oldState.Disk.Unsynced(), newState.Disk.Unsynced(); before != after {
		changes = append(changes, explore.Change{
			Before: diskField("Unsynced", fmt.Sprint(before)), After: diskField("Unsynced", fmt.Sprint(after)),
		})
	}
	return changes
}

// linkDifferences compares two states of the network link between the nodes a and b. It lists the
// packets that have been sent in between, and those that are no longer in flight.
func (m *Model) linkDifferences(before, after *linkState, a, b protocols.NodeID) (changes []explore.Change) {
	for direction, from := range []protocols.NodeID{a, b} {
		describe := func(item uint32) i18n.Message {
			what := i18n.New("explore.change.connection-broke")
			if item != 0 {
				what = i18n.Plain(m.narrator.Value(m.messages.At(item - 1)))
			}
			return i18n.New("explore.change.packet", "From", m.name(from), "To", m.name(a+b-from), "Packet", what)
		}
		left := after.queues[direction]
		for _, item := range before.queues[direction] { // New packets are behind the old ones.
			if len(left) > 0 && left[0] == item {
				left = left[1:]
			} else {
				changes = append(changes, explore.Change{Before: describe(item)})
			}
		}
		for _, item := range left {
			changes = append(changes, explore.Change{After: describe(item)})
		}
	}
	return changes
}
