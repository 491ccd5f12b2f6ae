package adapter

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// invariants returns the invariants of every adapted library. They need only what an Env reports.
func invariants(changesVoters bool) []protocols.Invariant {
	all := append(protocols.StandardInvariants("prefix", "durability", "snapshot", "exactly-once"), protocols.Invariant{
		// Unlike the standard invariant "one-leader-an-epoch", this counts a leader that has committed nothing.
		Name:       "election-safety",
		Statement:  "At most one leader is elected in a term.",
		Source:     "Ongaro and Ousterhout: In Search of an Understandable Consensus Algorithm, 2014, figure 3",
		Notes:      []protocols.NoteKind{protocols.Role},
		NewWatcher: func() protocols.Watcher { return &leadersWatcher{Leaders: map[uint64]string{}} },
	})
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

// leadersWatcher checks the invariant "election-safety".
type leadersWatcher struct {
	// Leaders holds the name of the first leader of each term.
	Leaders map[uint64]string
}

// Observe compares a new leader with the first leader of its term.
func (w *leadersWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Text != Leader || note.Term == 0 {
		return false, violation
	}
	if first, isKnown := w.Leaders[note.Term]; !isKnown {
		w.Leaders[note.Term] = note.Name
	} else if first != note.Name {
		violation = i18n.New("adapter.second-leader", "Node", note.Name, "Term", note.Term, "First", first)
	}
	return true, violation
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
