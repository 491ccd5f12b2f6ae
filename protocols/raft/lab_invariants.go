package raft

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/ordered"
)

// These are the kinds of note (an event that a node reports for traces and checkers) that Raft adds
// to those of package protocols.
const (
	// Elected is the kind of trace note that a node emits when it wins an election. The note's Term
	// is the new term, and its Value is the Position of the node's last log entry.
	Elected protocols.NoteKind = "elected"
	// Appended is the kind of trace note that a node emits when it adds an entry to its log. The
	// note's Value is that Entry.
	Appended protocols.NoteKind = "appended"
	// Committed is the kind of trace note that a leader emits when it advances its commit index.
	// The note's Term is the leader's term, and its Value is the Position of the last committed
	// entry.
	Committed protocols.NoteKind = "committed"
	// SteppedDown is the kind of trace note that a leader emits when it steps down. The note's Text
	// gives the reason.
	SteppedDown protocols.NoteKind = "stepped-down"
)

// These texts appear in trace notes.
const (
	// syncedBySnapshot says in the trace that a node caught up by installing a snapshot.
	syncedBySnapshot = "snapshot"
	// syncedByRepair says in the trace that a node caught up by fetching copies of its damaged
	// entries.
	syncedByRepair = "fetching damaged entries"
	// reasonNoQuorum says in the trace that a leader stepped down because no quorum answered.
	reasonNoQuorum = "no contact with a quorum"
	// reasonTransfer says in the trace that a leader stepped down to transfer leadership.
	reasonTransfer = "handed over to a successor"
)

// invariants returns Raft's own safety properties. Each comes with a checker that receives the
// events reported by all nodes, and so can compare them.
func invariants() []protocols.Invariant {
	const source = "Ongaro: Consensus: Bridging Theory and Practice, 2014, figure 3.2"
	return []protocols.Invariant{
		{
			Name: "election-safety", Source: source, Statement: "At most one leader is elected in a term.",
			Notes: []protocols.NoteKind{Elected}, NewWatcher: func() protocols.Watcher { return &ElectionSafety{map[uint64]string{}} },
		},
		{
			Name: "log-matching", Source: source, Statement: "If two logs have an entry with the same index and term, they are identical up to it.",
			Notes: []protocols.NoteKind{Appended}, NewWatcher: func() protocols.Watcher { return &LogMatching{map[Position]Entry{}} },
		},
		{
			Name: "leader-completeness", Source: source, Statement: "An entry committed in a term is in the log of the leader of every later term.",
			Notes: []protocols.NoteKind{Elected, Committed}, NewWatcher: func() protocols.Watcher { return &LeaderCompleteness{map[uint64]Position{}, map[uint64]Position{}} },
		},
		{
			Name: "state-machine-safety", Source: source, Statement: "No two nodes apply different entries at the same index.",
			Notes: []protocols.NoteKind{protocols.Delivered}, NewWatcher: func() protocols.Watcher { return &StateMachineSafety{map[uint64]uint64{}} },
		},
	}
}

// loadOrStore returns m[key] and true if key is present. Otherwise it sets m[key] to value, and
// returns value and false.
func loadOrStore[K comparable, V any](m map[K]V, key K, value V) (actual V, loaded bool) {
	actual, loaded = m[key]
	if loaded {
		return actual, true
	}
	m[key] = value
	return value, false
}

// ElectionSafety checks that at most one leader is elected in a term.
type ElectionSafety struct {
	// Leaders maps a term to the name of the first node elected in it.
	Leaders map[uint64]string
}

// Observe records that a node has won an election, and returns a violation if that term already had
// a leader. tested is always true, because every election exercises the invariant.
func (w *ElectionSafety) Observe(event protocols.NoteEvent) (tested bool, violation i18n.Message) {
	first, earlier := loadOrStore(w.Leaders, event.Term, event.Name)
	if earlier {
		violation = i18n.New("raft.election-safety", "Node", event.Name, "Term", event.Term, "First", first)
	}
	return true, violation
}

// LogMatching checks that two logs with an entry of the same term and index are identical up to
// that entry. It compares only each entry's value and predecessor; the rest follows by induction.
type LogMatching struct {
	// Entries holds the first entry that any node appended with each term and index.
	Entries map[Position]Entry
}

// Observe records that a node has appended an entry, and returns a violation if a different entry
// was appended with the same term and index. tested is true if there was an earlier entry to
// compare with.
func (w *LogMatching) Observe(event protocols.NoteEvent) (tested bool, violation i18n.Message) {
	e := event.Value.(Entry)
	first, earlier := loadOrStore(w.Entries, e.At, e)
	if earlier && (first.PrevTerm != e.PrevTerm || !codec.Equal(first.Value, e.Value)) {
		violation = i18n.New("raft.log-matching", "Node", event.Name, "Entry", e.At,
			"Value", fmt.Sprintf("%+v", e.Value), "Previous", e.previous(),
			"OtherValue", fmt.Sprintf("%+v", first.Value), "OtherPrevious", first.previous())
	}
	return earlier, violation
}

// LeaderCompleteness checks that a committed entry is in the log of every later leader.
type LeaderCompleteness struct {
	// Elected maps each term to the term and index of the last entry that its leader had when it
	// was elected.
	Elected map[uint64]Position
	// Committed maps a term to the last entry that its leader has committed.
	Committed map[uint64]Position
}

// Observe records an election or a commit, and returns a violation if a leader lacks an entry that
// was committed in an earlier term. The check runs on commits too, because a deposed leader may
// still commit after its successor was elected. The result `tested` is true if there was a leader
// and an earlier commit to compare.
func (w *LeaderCompleteness) Observe(event protocols.NoteEvent) (tested bool, violation i18n.Message) {
	leaders := []uint64{event.Term}
	commits := []uint64{event.Term}
	if event.Kind == Elected {
		w.Elected[event.Term] = event.Value.(Position)
		commits = ordered.Keys(w.Committed)
	} else {
		w.Committed[event.Term] = event.Value.(Position)
		leaders = ordered.Keys(w.Elected)
	}
	for _, leaderTerm := range leaders {
		for _, term := range commits {
			tested = tested || term < leaderTerm
			if term < leaderTerm && w.leaderLacks(leaderTerm, w.Committed[term]) {
				return true, i18n.New("raft.leader-completeness", "LeaderTerm", leaderTerm, "Entry", w.Committed[term], "CommitTerm", term)
			}
		}
	}
	return tested, i18n.Message{}
}

// leaderLacks reports whether the leader of term did not have entry in its log when it was elected.
// w.Elected holds only the last entry of each new leader's log, but that suffices. If a log ends
// with an entry of term t, then its entries before term t are the log with which the leader of t
// was elected. leaderLacks follows this chain back to the term of entry.
func (w *LeaderCompleteness) leaderLacks(term uint64, entry Position) bool {
	end := Position{Term: term}
	for end.Term > entry.Term {
		before, heard := w.Elected[end.Term]
		if !heard || before.Term >= end.Term {
			return false // The notes of a real node may be incomplete.
		}
		end = before
	}
	return end.Term < entry.Term || end.Index < entry.Index
}

// StateMachineSafety checks that no two nodes apply different entries at the same index.
type StateMachineSafety struct {
	// Terms maps an index to the term of the first entry applied there. By log matching, that
	// identifies the entry.
	Terms map[uint64]uint64
}

// Observe records that a node has applied an entry, and returns a violation if an entry of another
// term was applied at that index. tested is true if some node had applied that index before.
func (w *StateMachineSafety) Observe(event protocols.NoteEvent) (tested bool, violation i18n.Message) {
	first, earlier := loadOrStore(w.Terms, event.Slot, event.Term)
	if first != event.Term {
		violation = i18n.New("raft.state-machine-safety", "Node", event.Name, "Entry", Position{event.Term, event.Slot}, "First", Position{first, event.Slot})
	}
	return earlier, violation
}
