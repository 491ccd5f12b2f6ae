package world

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols"
	"quorumlab/protocols/state"
)

// This file tells people what a step changes.

// listShort is the length of list elements that are still shown on one line.
const listShort = 60

// gathered reports a short list that was added or removed as one change rather than one per
// element.
func gathered(diffs []state.Change) []state.Change {
	var changes []state.Change
	for len(diffs) > 0 {
		first, n, length := diffs[0], 1, 0
		list, begins := strings.CutSuffix(first.Path, "[0]")
		for begins && first.Kind != state.Changed && n < len(diffs) && diffs[n].Kind == first.Kind &&
			diffs[n].Path == fmt.Sprintf("%s[%d]", list, n) {
			n++
		}
		var before, after []string
		for _, d := range diffs[:n] {
			before, after = append(before, d.Before), append(after, d.After)
			length += len(d.Before) + len(d.After)
		}
		switch {
		case n == 1 || length > listShort:
			changes = append(changes, diffs[:n]...)
		case first.Kind == state.Added:
			changes = append(changes, state.Change{Path: list, Kind: first.Kind, After: "[" + strings.Join(after, ",") + "]"})
		default:
			changes = append(changes, state.Change{Path: list, Kind: first.Kind, Before: "[" + strings.Join(before, ",") + "]"})
		}
		diffs = diffs[n:]
	}
	return changes
}

// pairDifferences lists messages newly or no longer in flight between two nodes.
func (m *Model) pairDifferences(was, is *situation, a, b protocols.NodeID) []explore.Change {
	at := m.pairAt(a, b)
	if was.words[at] == is.words[at] {
		return nil
	}
	before, after := m.pairOf(was.words[at]), m.pairOf(is.words[at])
	var changes []explore.Change
	for direction, from := range []protocols.NodeID{a, b} {
		tell := func(item uint32) string { return m.tellPacket(from, a+b-from, item) }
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

// tellPacket tells what is under way from a node to another.
func (m *Model) tellPacket(from, to protocols.NodeID, item uint32) string {
	if item == 0 {
		return fmt.Sprintf("%s → %s: (the stream broke)", m.name(from), m.name(to))
	}
	return fmt.Sprintf("%s → %s: %s", m.name(from), m.name(to), m.narrator.Value(m.messages.At(item-1)))
}

// telling are the most significant kinds of notes.
var telling = []protocols.NoteKind{protocols.Leading, protocols.Decided, protocols.Chosen, protocols.Delivered}

// notedBetween lists the notes that the nodes had not made before.
func (m *Model) notedBetween(was, is uint32) []explore.Change {
	var changes []explore.Change
	before := m.trail(was)
	for _, o := range m.trail(is) {
		if at := slices.Index(before, o); at >= 0 {
			before = slices.Delete(before, at, at+1)
			continue
		}
		for _, effect := range o.Effects {
			if note, _ := effect.(protocols.Note); slices.Contains(telling, note.Kind) {
				changes = append(changes, explore.Change{After: m.name(o.Node) + " " + m.narrator.Note(&note)})
			}
		}
	}
	return changes
}

// Tally counts a run's steps by kind, most frequent first: a run may have many steps just
// because they are small.
func (m *Model) Tally(path *explore.Path) string {
	counts := map[string]int{}
	for _, label := range path.Steps {
		tally := kinds[label.Kind()].tally
		if _, _, message := parts(label); label.Kind() == kindDeliver && m.advisory(message) {
			tally = "vote"
		}
		counts[tally]++
	}
	told := slices.SortedFunc(maps.Keys(counts), func(a, b string) int { return cmp.Or(counts[b]-counts[a], cmp.Compare(a, b)) })
	for i, what := range told {
		told[i] = counted(counts[what], what)
	}
	return strings.Join(told, ", ")
}
