package raft

import (
	"fmt"
	"iter"
	"slices"
	"sort"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Position identifies a log entry by term and index. Two logs that contain the same position are
// identical up to it (log matching, section 3.5).
type Position struct {
	// Term is the term in which a leader created the entry.
	Term uint64
	// Index is the entry's place in the log, counted from 1.
	Index uint64
}

// String returns the position as index@term: "3@1" is the entry at index 3, from term 1. The position
// before the first entry is "0".
func (p Position) String() string {
	if p == (Position{}) {
		return "0"
	}
	return fmt.Sprintf("%d@%d", p.Index, p.Term)
}

// isBefore reports whether a log that ends at p is less up to date than one that ends at q (Raft
// thesis, section 3.6.1).
func (p Position) isBefore(q Position) bool {
	return p.Term < q.Term || p.Term == q.Term && p.Index < q.Index
}

// maxPosition returns the more up to date of two log positions, comparing terms first and then
// indexes.
func maxPosition(p, q Position) Position {
	if p.isBefore(q) {
		return q
	}
	return p
}

// Entry is an entry of the log, and a record on disk.
type Entry struct {
	// At is the entry's term and index.
	At Position
	// PrevTerm is the term of the preceding entry. It lets a node request that entry if it is
	// damaged.
	PrevTerm uint64
	// Value is a Command, a Configuration or a Noop.
	Value protocols.Record
}

// previous returns the term and index of the log entry before e.
func (e Entry) previous() Position { return Position{e.PrevTerm, e.At.Index - 1} }

// Noop is the value of an entry that does nothing.
type Noop struct{}

// Command is the value of an entry that holds a client's request.
type Command struct {
	// Client is the client that sent the request, or 0 if the request has no session.
	Client protocols.ClientID
	// Request is the client's sequence number for the request.
	Request uint64
	// Command is the change to apply to the state machine.
	Command protocols.Command
	// Via is the node that received the request from the client. It is set only for requests
	// without a session (client ID 0), whose sequence numbers are unique only per node.
	Via protocols.NodeID
}

// Origin returns the client that sent the command, and the client's sequence number for that
// request.
func (c Command) Origin() (protocols.ClientID, uint64) { return c.Client, c.Request }

// ClientCommand returns the change that the entry applies to the state machine.
func (c Command) ClientCommand() protocols.Command { return c.Command }

// Size returns the approximate size of the command in bytes.
func (c Command) Size() int { return kv.SizeOf(c.Command) }

// Log is the part of the log that is in memory. Everything up to Base is committed, and has
// been replaced by a snapshot.
type Log struct {
	// Base is the term and index of the entry just before Entries[0].
	Base Position
	// Entries holds the entries after Base, in order.
	Entries []Entry
}

// last returns the term and index of the last entry, or l.Base if there are no entries in memory.
func (l *Log) last() Position { return l.positionAt(l.Base.Index + uint64(len(l.Entries))) }

// positionAt returns the term and index of the entry at the given index, or the zero Position if
// the log does not have it.
func (l *Log) positionAt(index uint64) Position {
	switch {
	case index == l.Base.Index:
		return l.Base
	case index < l.Base.Index || index > l.Base.Index+uint64(len(l.Entries)):
		return Position{}
	}
	return l.Entries[index-l.Base.Index-1].At
}

// matches reports whether the log agrees, up to the term and index p, with a leader's log that
// contains p. Entries already replaced by a snapshot always match, because every leader has the
// committed entries.
func (l *Log) matches(p Position) bool { return p.Index < l.Base.Index || l.positionAt(p.Index) == p }

// entriesAfter returns the entries after index, which must be at least Base.Index.
func (l *Log) entriesAfter(index uint64) []Entry { return l.Entries[index-l.Base.Index:] }

// valuesBetween yields the values of the entries in memory with after < index <= last.
func (l *Log) valuesBetween(after, last uint64) iter.Seq[protocols.Record] {
	return func(yield func(protocols.Record) bool) {
		for index := max(after, l.Base.Index); index < last; index++ {
			if !yield(l.entriesAfter(index)[0].Value) {
				return
			}
		}
	}
}

// findConflictByTerm helps a leader and a follower to find where their logs agree after a rejected
// AppendEntries, skipping whole terms at a time. p is the index and term of an entry in the other
// node's log. The result is the last entry of this log whose index and term are both at most those
// of p; no later entry can match. The boolean is false if that entry has been replaced by a
// snapshot.
func (l *Log) findConflictByTerm(p Position) (Position, bool) {
	count := sort.Search(len(l.Entries), func(i int) bool {
		return l.Entries[i].At.Index > p.Index || l.Entries[i].At.Term > p.Term
	})
	return l.positionAt(l.Base.Index + uint64(count)), l.Base.Index <= p.Index && l.Base.Term <= p.Term
}

// appendEntries puts consecutive entries into the log and starts writing them. They replace
// whatever the log has from their first index on.
func (n *Node) appendEntries(entries []Entry, out *protocols.Effects) {
	n.discardDamage(out)
	writes := make([]protocols.Write, 0, len(entries))
	if first := entries[0].At.Index; first <= n.Log.last().Index {
		protocols.Assert(first > n.CommitIndex, "a committed entry is never truncated")
		protocols.Assert(n.Role != Leader, "a leader only appends to its log")
		writes = append(writes, protocols.Truncate{From: n.Storage.recordNumber(first)})
		// Clipped, because messages in flight may share the entries that are cut.
		n.Log.Entries = slices.Clip(n.Log.Entries[:first-n.Log.Base.Index-1])
		n.Configurations = slices.DeleteFunc(n.Configurations, func(c Configuration) bool { return c.Index >= first })
	}
	if term := entries[len(entries)-1].At.Term; term > n.Meta.LogTerm {
		n.Meta.LogTerm = term
		writes = append(writes, protocols.SetMeta{Meta: n.Meta})
	}
	for _, e := range entries {
		protocols.Assert(e.previous() == n.Log.last(), "an entry follows the end of the log")
		protocols.Assert(e.PrevTerm <= e.At.Term, "the terms in the log never decrease")
		n.appendInMemory(e)
		writes = append(writes, protocols.Append{Record: e})
		out.Note(protocols.Note{Kind: Appended, Value: e})
	}
	n.persist(out, writes...)
}

// appendInMemory adds e to the log without writing it to disk. A configuration takes effect as soon
// as it is in the log, committed or not (Raft thesis, section 4.1).
func (n *Node) appendInMemory(e Entry) {
	n.Log.Entries = append(n.Log.Entries, e)
	if c, ok := e.Value.(Configuration); ok {
		n.Configurations = append(n.Configurations, c)
	}
}

// commitTo advances the commit index to the given index, applies the newly committed entries, and
// takes a snapshot if one is due.
func (n *Node) commitTo(now time.Duration, index uint64, out *protocols.Effects) {
	protocols.Assert(index <= n.Log.last().Index, "only entries in the log are committed")
	for n.CommitIndex < index {
		e := n.Log.entriesAfter(n.CommitIndex)[0]
		n.CommitIndex++
		protocols.Assert(e.At.Index == n.CommitIndex, "entries are applied in order, without gaps")
		out.Note(protocols.Note{Kind: protocols.Delivered, Term: e.At.Term, Slot: e.At.Index, Value: e.Value})
		switch value := e.Value.(type) {
		case Command:
			n.applyCommand(now, value, out)
		case Configuration:
			n.applyConfiguration(now, e.At, value, out)
		}
	}
	n.compactLog(out)
}
