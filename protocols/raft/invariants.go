package raft

import (
	"fmt"
	"maps"
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// The kinds of note that Raft adds to those of package protocols.
const (
	// Elected: the node has won the election for Term. Value is the Position of its last entry.
	Elected protocols.NoteKind = "elected"
	// Appended: the node adds the Entry in Value to its log.
	Appended protocols.NoteKind = "appended"
	// Committed: the leader of Term commits its log up to the Position in Value.
	Committed protocols.NoteKind = "committed"
	// SteppedDown: the leader of Term resigns; Text says why.
	SteppedDown protocols.NoteKind = "stepped-down"
)

// The texts of SteppedDown and of protocols.Synchronized.
const (
	bySnapshot = "snapshot"
	byFetching = "fetching damaged entries"
	noQuorum   = "no contact with a quorum"
	handedOver = "handed over to a successor"
)

// invariants are Raft's own guarantees. A watcher hears the notes of all nodes, so it sees
// what no single node can.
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

// remember returns the first value that was stored under a key, and whether that was earlier.
func remember[K comparable, V any](m map[K]V, key K, value V) (first V, earlier bool) {
	if _, earlier = m[key]; !earlier {
		m[key] = value
	}
	return m[key], earlier
}

// ElectionSafety remembers the leader of each term.
type ElectionSafety struct{ Leaders map[uint64]string }

// Observe implements protocols.Watcher.
func (w *ElectionSafety) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	first, earlier := remember(w.Leaders, said.Term, said.Name)
	return true, protocols.Unless(!earlier, "%s is elected in term %d, in which %s was elected before", said.Name, said.Term, first)
}

// LogMatching remembers the entry at each position. If a position always has the same value
// and the same predecessor, then by induction it always ends the same log.
type LogMatching struct{ Entries map[Position]Entry }

// Observe implements protocols.Watcher.
func (w *LogMatching) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	e := said.Value.(Entry)
	first, earlier := remember(w.Entries, e.At, e)
	if earlier && !reflect.DeepEqual(first, e) {
		violation = i18n.Plain(fmt.Sprintf("%s appends %+v after %v as entry %v, but another log has %+v after %v there",
			said.Name, e.Value, e.previous(), e.At, first.Value, first.previous()))
	}
	return earlier, violation
}

// LeaderCompleteness remembers, for each term, where its leader's log ended at the election
// and how far that leader has committed.
type LeaderCompleteness struct{ Elected, Committed map[uint64]Position }

// Observe implements protocols.Watcher. A deposed leader may still commit after a later one has
// been elected, so both kinds of note can reveal a violation.
func (w *LeaderCompleteness) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	leaders, commits := []uint64{said.Term}, []uint64{said.Term}
	if said.Kind == Elected {
		w.Elected[said.Term] = said.Value.(Position)
		commits = slices.Sorted(maps.Keys(w.Committed))
	} else {
		w.Committed[said.Term] = said.Value.(Position)
		leaders = slices.Sorted(maps.Keys(w.Elected))
	}
	for _, led := range leaders {
		for _, term := range commits {
			if tested = tested || term < led; term < led && w.lacks(led, w.Committed[term]) {
				return true, i18n.Plain(fmt.Sprintf("the leader of term %d was elected without entry %v, which is committed in term %d", led, w.Committed[term], term))
			}
		}
	}
	return tested, i18n.Message{}
}

// lacks reports whether the leader of a term was elected without an entry. The entries of
// each term in its log follow what that term's leader had at its election.
func (w *LeaderCompleteness) lacks(term uint64, entry Position) bool {
	end := Position{Term: term}
	for end.Term > entry.Term {
		before, heard := w.Elected[end.Term]
		if !heard || before.Term >= end.Term {
			return false // the notes of a real node may be incomplete
		}
		end = before
	}
	return end.Term < entry.Term || end.Index < entry.Index
}

// StateMachineSafety remembers the term of the entry applied at each index. By log matching
// that identifies the entry.
type StateMachineSafety struct{ Terms map[uint64]uint64 }

// Observe implements protocols.Watcher.
func (w *StateMachineSafety) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	first, earlier := remember(w.Terms, said.Slot, said.Term)
	if first != said.Term {
		violation = i18n.Plain(fmt.Sprintf("%s applies entry %v, but entry %v was applied before", said.Name, Position{said.Term, said.Slot}, Position{first, said.Slot}))
	}
	return earlier, violation
}
