package nodes

import (
	"fmt"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/sim/narrate"
)

// broken names the violated invariants and any forbidden action of a node.
func (m *Model) broken(id uint32) string {
	o := m.monitors.At(id)
	var all []string
	for i, judged := range m.judged {
		if o.hits&(hitsJudged<<i) != 0 {
			all = append(all, judged.Name)
		}
	}
	if o.broken != "" {
		all = append(all, o.broken)
	}
	return strings.Join(all, ", ")
}

// Differences implements explore.Differ: for a node it lists the changed fields.
func (m *Model) Differences(before, after []uint32) []explore.Change {
	was, is := &situation{m: m, words: before}, &situation{m: m, words: after}
	var changes []explore.Change
	add := func(before, after string) {
		if before != after {
			changes = append(changes, explore.Change{Before: before, After: after})
		}
	}
	for i, id := range m.ids {
		if was.cell(id) != is.cell(id) {
			changes = append(changes, m.nodeDifferences(m.cellOf(was.cell(id)), m.cellOf(is.cell(id)))...)
		}
		for j := range i {
			at := m.pairAt(m.ids[j], id)
			changes = append(changes, m.pairDifferences(m.pairOf(before[at]), m.pairOf(after[at]), m.ids[j], id)...)
		}
	}
	if *was.history() != *is.history() {
		told := m.tellHistory(*is.history())
		if rest, more := strings.CutPrefix(told, m.tellHistory(*was.history())); more && len(rest) < len(told) {
			told = "… " + rest
		}
		add("", "history: "+strings.TrimSuffix(told, "; "))
	}
	if had, has := m.broken(*was.monitor()), m.broken(*is.monitor()); has != had {
		add("", "broken: "+has)
	}
	return changes
}

func (m *Model) nodeDifferences(was, is *content) []explore.Change {
	var changes []explore.Change
	if was.Up != is.Up {
		words := map[bool]string{true: "up", false: "down"}
		changes = append(changes, explore.Change{
			Before: m.name(is.ID) + " is " + words[was.Up], After: m.name(is.ID) + " is " + words[is.Up],
		})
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
			diffs[i].Path = strings.TrimPrefix(diffs[i].Path, "Inner.") // of a wrapper
		}
		add(m.name(is.ID)+".", diffs)
	}
	disk := m.name(is.ID) + "'s disk."
	add(disk, codec.Diff(was.Disk.Durable, is.Disk.Durable))
	if before, after := was.Disk.Unsynced(), is.Disk.Unsynced(); before != after {
		changes = append(changes, explore.Change{
			Before: fmt.Sprintf("%sUnforced: %d", disk, before), After: fmt.Sprintf("%sUnforced: %d", disk, after),
		})
	}
	return changes
}

// pairDifferences lists messages newly or no longer in flight between two nodes.
func (m *Model) pairDifferences(before, after *pair, a, b protocols.NodeID) (changes []explore.Change) {
	for direction, from := range []protocols.NodeID{a, b} {
		tell := func(item uint32) string {
			what := "(the stream broke)"
			if item != 0 {
				what = m.narrator.Value(m.messages.At(item - 1))
			}
			return fmt.Sprintf("%s → %s: %s", m.name(from), m.name(a+b-from), what)
		}
		left := after.queues[direction]
		for _, item := range before.queues[direction] { // what is new is behind what was
			if len(left) > 0 && left[0] == item {
				left = left[1:]
			} else {
				changes = append(changes, explore.Change{Before: tell(item)})
			}
		}
		for _, item := range left {
			changes = append(changes, explore.Change{After: tell(item)})
		}
	}
	return changes
}
