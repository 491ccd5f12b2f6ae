package nodes

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim/narrate"
	"quorumlab/sim/render"
)

// Explain returns DescribeStep in English, which is how trace files record a step.
func (m *Model) Explain(label explore.Label) string { return render.English(m.DescribeStep(label)) }

// listViolations returns the names of the invariants that are violated in a monitor, followed by
// the description of any violation in a single step.
func (m *Model) listViolations(id uint32) string {
	o := m.monitors.At(id)
	var all []string
	for i, checked := range m.invariants {
		if o.hits&(bitFirstInvariant<<i) != 0 {
			all = append(all, checked.Name)
		}
	}
	if !o.violation.IsZero() {
		all = append(all, render.English(o.violation))
	}
	return strings.Join(all, ", ")
}

// Differences lists what changed between two states: the fields of nodes and disks, the packets in
// flight, the clients' operations and the violated properties.
func (m *Model) Differences(before, after []uint32) []explore.Change {
	was, is := &mutableState{m: m, words: before}, &mutableState{m: m, words: after}
	var changes []explore.Change
	add := func(before, after string) {
		if before != after {
			changes = append(changes, explore.Change{Before: before, After: after})
		}
	}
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
	if had, has := m.listViolations(*was.monitor()), m.listViolations(*is.monitor()); has != had {
		add("", "violated: "+has)
	}
	return changes
}

// historyDifferences lists the operations that were invoked or have returned between two interned
// histories.
func (m *Model) historyDifferences(before, after uint32) (changes []explore.Change) {
	was := m.operations(m.histories.At(before).entries)
	seen := map[uint64][]history.Operation{} // the operations of each session that are in the earlier history
	for _, op := range was {
		seen[op.Session] = append(seen[op.Session], op)
	}
	for _, op := range m.operations(m.histories.At(after).entries) {
		earlier := seen[op.Session]
		if len(earlier) == 0 {
			changes = append(changes, explore.Change{After: "history: " + op.Client + ": " + render.English(op.DescribeRequest())})
		} else {
			seen[op.Session] = earlier[1:]
		}
		if op.Return != history.Never && (len(earlier) == 0 || earlier[0].Return == history.Never) {
			changes = append(changes, explore.Change{After: "history: " + op.Client + " → " + render.English(op.DescribeResponse())})
		}
	}
	return changes
}

// nodeDifferences lists the changes to a node's status, clock, fields and disk.
func (m *Model) nodeDifferences(was, is *nodeState) []explore.Change {
	var changes []explore.Change
	if was.Up != is.Up {
		before, after := "down", "up"
		if was.Up {
			before, after = after, before
		}
		changes = append(changes, explore.Change{Before: m.name(is.ID) + " is " + before, After: m.name(is.ID) + " is " + after})
	}
	if m.clock(was) != m.clock(is) {
		changes = append(changes, explore.Change{
			Before: fmt.Sprintf("%s's clock: %v", m.name(is.ID), m.clock(was)),
			After:  fmt.Sprintf("%s's clock: %v", m.name(is.ID), m.clock(is)),
		})
	}
	add := func(where string, diffs []codec.Change) {
		for _, d := range diffs {
			c := explore.Change{}
			if d.Before != "" {
				c.Before = where + d.Path + ": " + narrate.FormatJSON(d.Before)
			}
			if d.After != "" {
				c.After = where + d.Path + ": " + narrate.FormatJSON(d.After)
			}
			changes = append(changes, c)
		}
	}
	if was.Up && is.Up {
		diffs := codec.Diff(was.Node, is.Node)
		for i := range diffs {
			diffs[i].Path = strings.TrimPrefix(diffs[i].Path, "Inner.") // Hide the field through which a mutant wraps the node.
		}
		add(m.name(is.ID)+".", diffs)
	}
	disk := m.name(is.ID) + "'s disk."
	add(disk, codec.Diff(was.Disk.Durable, is.Disk.Durable))
	if before, after := was.Disk.Unsynced(), is.Disk.Unsynced(); before != after {
		changes = append(changes, explore.Change{
			Before: fmt.Sprintf("%sUnsynced: %d", disk, before), After: fmt.Sprintf("%sUnsynced: %d", disk, after),
		})
	}
	return changes
}

// linkDifferences lists the packets between the nodes a and b that have been sent or have left the
// link.
func (m *Model) linkDifferences(before, after *linkState, a, b protocols.NodeID) (changes []explore.Change) {
	for direction, from := range []protocols.NodeID{a, b} {
		describe := func(item uint32) string {
			what := "(the stream broke)"
			if item != 0 {
				what = m.narrator.Value(m.messages.At(item - 1))
			}
			return fmt.Sprintf("%s → %s: %s", m.name(from), m.name(a+b-from), what)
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
