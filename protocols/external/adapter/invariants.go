package adapter

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/nodestate"
)

// invariants returns the invariants of an adapted library. They need only what an Env reports.
func invariants(changesVoters, isRaft bool) []protocols.Invariant {
	all := append(protocols.StandardInvariants("prefix", "durability", "snapshot", "exactly-once"), nodestate.ElectionSafety())
	if isRaft { // The number of voters is not known here, and "prefix" covers what nodes apply.
		all = append(all, slices.DeleteFunc(nodestate.RaftInvariants(0), func(i protocols.Invariant) bool { return i.Name == "state-machine-safety" })...)
	}
	if !changesVoters {
		return all
	}
	return append(all, protocols.Invariant{
		Name:       "same-voters",
		Statement:  "All nodes that have applied the same membership change have the same voters.",
		Source:     "Ongaro: Consensus: Bridging Theory and Practice, 2014, chapter 4",
		Notes:      []protocols.NoteKind{protocols.MembershipChanged},
		NewWatcher: func() protocols.Watcher { return &votersWatcher{Voters: map[uint64][]protocols.NodeID{}} },
	})
}

// votersWatcher checks the invariant "same-voters".
type votersWatcher struct {
	// Voters holds, by the index of a change, the voters of the first node that applied it.
	Voters map[uint64][]protocols.NodeID
}

// Observe compares a node's voters after a change with those of the first node.
func (w *votersWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	voters := note.Value.(protocols.Reconfigure).Members
	first, isKnown := w.Voters[note.Slot]
	if !isKnown {
		w.Voters[note.Slot] = voters
	} else if !slices.Equal(voters, first) {
		violation = i18n.New("adapter.other-voters", "Node", note.Name, "Index", note.Slot, "Voters", fmt.Sprint(voters), "First", fmt.Sprint(first))
	}
	return isKnown, violation
}
