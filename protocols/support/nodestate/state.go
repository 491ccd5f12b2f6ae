// Package nodestate holds the role, the term and the log that a program or an adapted library reports of itself.
// It draws them for the stepper, and checks Raft's invariants on them.
package nodestate

import (
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// Leader is the role of a node that has won an election.
const Leader = "leader"

// LogChanged is the kind of note whose value is a Change.
const LogChanged protocols.NoteKind = "log-changed"

// Entry is an entry of a log.
type Entry struct {
	// Term is the term in which the entry was created.
	Term uint64
	// Value is the entry's command, or nil if it has none. It must be comparable.
	Value any
}

// Log is a node's log as the node has reported it.
type Log struct {
	// IsReported is false until the node has reported a log.
	IsReported bool
	// IsOutdated is true if the node's log may have changed since.
	IsOutdated bool
	// Snapshot is the last index that the log no longer holds, or 0.
	Snapshot uint64
	// Entries holds the entries from the index Snapshot+1 on.
	Entries []Entry
	// Commit is the last index that the node knows to be committed.
	Commit uint64
}

// Change turns a Log into the next.
type Change struct {
	// Snapshot is the new Log.Snapshot.
	Snapshot uint64
	// From is the first index whose entry is replaced or removed. It is above Snapshot.
	From uint64
	// Entries holds the entries from that index on.
	Entries []Entry
	// Commit is the new Log.Commit.
	Commit uint64
	// IsOutdated is the new Log.IsOutdated.
	IsOutdated bool
}

// Last returns the last index of the log.
func (l *Log) Last() uint64 { return l.Snapshot + uint64(len(l.Entries)) }

// At returns the entry at an index, and whether the log holds one.
func (l *Log) At(index uint64) (entry Entry, ok bool) {
	if index <= l.Snapshot || index > l.Last() {
		return entry, false
	}
	return l.Entries[index-l.Snapshot-1], true
}

// Fits reports whether the log holds all entries that a change keeps.
func (l *Log) Fits(c Change) bool {
	return c.From == c.Snapshot+1 || l.Snapshot <= c.Snapshot && c.Snapshot < c.From && c.From <= l.Last()+1
}

// Apply changes the log. The change must fit.
func (l *Log) Apply(c Change) {
	var kept []Entry
	if c.From > c.Snapshot+1 {
		kept = l.Entries[c.Snapshot-l.Snapshot : c.From-1-l.Snapshot]
	}
	*l = Log{IsReported: true, IsOutdated: c.IsOutdated, Snapshot: c.Snapshot, Entries: append(kept, c.Entries...), Commit: c.Commit}
}

// ChangeTo returns the smallest change that turns l into next, and whether they differ.
func (l *Log) ChangeTo(next Log) (c Change, differs bool) {
	same := 0
	for ; same < len(next.Entries); same++ {
		if old, ok := l.At(next.Snapshot + 1 + uint64(same)); !ok || old != next.Entries[same] {
			break
		}
	}
	c = Change{Snapshot: next.Snapshot, From: next.Snapshot + 1 + uint64(same), Entries: slices.Clone(next.Entries[same:]), Commit: next.Commit}
	return c, !l.IsReported || len(c.Entries) > 0 || l.Last() != next.Last() || l.Snapshot != next.Snapshot || l.Commit != next.Commit
}

// Report applies a change, which must fit, and tells the checkers.
func (l *Log) Report(c Change, out *protocols.Effects) {
	l.Apply(c)
	out.Note(protocols.Note{Kind: LogChanged, Value: c})
}

// Describe returns the change in a few words, such as "3–4 of the terms 2 2, commit 2".
func (c Change) Describe() string {
	last := c.From - 1 + uint64(len(c.Entries))
	switch {
	case c.IsOutdated:
		return "unknown"
	case len(c.Entries) == 0:
		return fmt.Sprintf("last index %d, commit %d", last, c.Commit)
	default:
		terms := display.List(c.Entries, func(e Entry) string { return fmt.Sprint(e.Term) })
		return fmt.Sprintf("index %s, term %s, commit %d", display.Range(c.From, last), terms, c.Commit)
	}
}

// Picture returns what a picture shows of a node with the given role, term and log.
func Picture(role string, term uint64, log *Log, f display.Formatter) display.Node {
	d := display.Node{Role: role, Leads: role == Leader, Term: term, State: i18n.New("display.state.term", "Term", term), HasLog: log.IsReported}
	first := display.FirstShown(len(log.Entries))
	if log.Snapshot > 0 && first == 0 {
		d.Log = append(d.Log, display.SnapshotCell(log.Snapshot, 0, fmt.Sprint(log.Snapshot)))
	}
	for i, e := range log.Entries[first:] {
		d.Log = append(d.Log, display.NumberedCell(log.Snapshot+1+uint64(first+i), e.Term, f.Command(e.Value), log.Commit))
	}
	return d
}

// Types returns the types of this package that occur in notes.
func Types() protocols.Types { return protocols.Types{"nodestate.Change": Change{}} }
