package raft

import (
	"fmt"
	"slices"
	"sort"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Position names an entry. Two logs that have the same position are identical up to it
// (log matching, section 3.5).
type Position struct{ Term, Index uint64 }

// String returns the position as term:index.
func (p Position) String() string { return fmt.Sprintf("%d:%d", p.Term, p.Index) }

// before reports whether a log that ends at p is less up to date than one that ends at q
// (section 3.6.1).
func (p Position) before(q Position) bool {
	return p.Term < q.Term || p.Term == q.Term && p.Index < q.Index
}

// later returns the more up to date of two positions.
func later(p, q Position) Position {
	if p.before(q) {
		return q
	}
	return p
}

// Entry is an entry of the log, and a record on disk.
type Entry struct {
	At Position
	// PrevTerm is the term of the entry before it. With it a damaged entry can be named.
	PrevTerm uint64
	// Value is a Command, a Configuration or a Noop.
	Value protocols.Record
}

func (e Entry) previous() Position { return Position{e.PrevTerm, e.At.Index - 1} }

// Noop is the value of an entry that does nothing.
type Noop struct{}

// Command is a client's request.
type Command struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	// Via is the node that was asked, for client 0, whose numbers are only unique per node.
	Via protocols.NodeID
}

// Origin implements protocols.ClientRequest.
func (c Command) Origin() (protocols.ClientID, uint64) { return c.Client, c.Request }

// ClientCommand implements protocols.CommandCarrier.
func (c Command) ClientCommand() protocols.Command { return c.Command }

// Size implements protocols.Sized.
func (c Command) Size() int { return kv.SizeOf(c.Command) }

// Log is the part of the log that is in memory. Everything up to Base is committed, and has
// been replaced by a snapshot.
type Log struct {
	Base    Position
	Entries []Entry
}

func (l *Log) last() Position { return l.at(l.Base.Index + uint64(len(l.Entries))) }

// at returns the position of an index, or the zero position if the log does not have it.
func (l *Log) at(index uint64) Position {
	switch {
	case index == l.Base.Index:
		return l.Base
	case index < l.Base.Index || index > l.Base.Index+uint64(len(l.Entries)):
		return Position{}
	}
	return l.Entries[index-l.Base.Index-1].At
}

// matches reports whether the log agrees with a leader's that has a position. Before Base it
// does, because every leader has the committed entries.
func (l *Log) matches(p Position) bool { return p.Index < l.Base.Index || l.at(p.Index) == p }

// after returns the entries after an index, which is at least that of Base.
func (l *Log) after(index uint64) []Entry { return l.Entries[index-l.Base.Index:] }

// upTo returns the last position whose index and term do not exceed those of p: the last at
// which the log may match one that has p. It reports false if that lies before Base.
func (l *Log) upTo(p Position) (Position, bool) {
	count := sort.Search(len(l.Entries), func(i int) bool {
		return l.Entries[i].At.Index > p.Index || l.Entries[i].At.Term > p.Term
	})
	return l.at(l.Base.Index + uint64(count)), l.Base.Index <= p.Index && l.Base.Term <= p.Term
}

// appendEntries puts consecutive entries into the log and starts writing them. They replace
// whatever the log has from their first index on.
func (n *Node) appendEntries(entries []Entry, out *protocols.Effects) {
	n.discardDamage(out)
	writes := make([]protocols.Write, 0, len(entries))
	if first := entries[0].At.Index; first <= n.Log.last().Index {
		writes = append(writes, protocols.Truncate{From: n.Storage.record(first)})
		// Clipped, because messages in flight may share the entries that are cut.
		n.Log.Entries = slices.Clip(n.Log.Entries[:first-n.Log.Base.Index-1])
		n.Configurations = slices.DeleteFunc(n.Configurations, func(c Configuration) bool { return c.Index >= first })
	}
	if term := entries[len(entries)-1].At.Term; term > n.Meta.LogTerm {
		n.Meta.LogTerm = term
		writes = append(writes, protocols.SetMeta{Meta: n.Meta})
	}
	for _, e := range entries {
		n.extend(e)
		writes = append(writes, protocols.Append{Record: e})
		out.Note(protocols.Note{Kind: Appended, Value: e})
	}
	n.persist(out, writes...)
}

// extend adds an entry in memory. A configuration takes effect as soon as it is in the log,
// committed or not (section 4.1).
func (n *Node) extend(e Entry) {
	n.Log.Entries = append(n.Log.Entries, e)
	if c, ok := e.Value.(Configuration); ok {
		n.Configurations = append(n.Configurations, c)
	}
}

// commit applies the entries up to an index that is known to be committed.
func (n *Node) commit(index uint64, out *protocols.Effects) {
	for n.Commit < index {
		e := n.Log.after(n.Commit)[0]
		n.Commit++
		out.Note(protocols.Note{Kind: protocols.Delivered, Term: e.At.Term, Slot: e.At.Index, Value: e.Value})
		switch value := e.Value.(type) {
		case Command:
			n.execute(value, out)
		case Configuration:
			n.applyConfiguration(e.At, value, out)
		}
	}
	n.compact(out)
}
