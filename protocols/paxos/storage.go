package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// This file keeps the log in memory and on disk. It must guarantee that the
// disk gets every change in the order made, that one write is under way at a
// time (later ones share the next: group commit), and that a message which is
// true only if something is on disk waits until it is.
//
// The log on disk is a journal: votes in the order in which they were cast. A
// slot may be in it several times, and the last time counts.

// Log is what is kept of the slots from First on, in memory.
type Log struct {
	First      uint64
	Entries    []Entry
	Compaction compaction.Trigger
}

// Entry is a slot: what the node accepted there last, or learned. Ballot 0:
// nothing.
type Entry struct {
	Ballot Ballot
	Value  protocols.Record
	// Index is the disk's index of the record.
	Index uint64
	// Lineage is that of the log up to the slot, if that is applied.
	Lineage protocols.Nonce
}

// next returns the first slot after the log.
func (l *Log) next() uint64 { return l.First + uint64(len(l.Entries)) }

// at returns the entry of a slot, nil if there is none.
func (l *Log) at(slot uint64) *Entry {
	if slot < l.First || slot >= l.next() || l.Entries[slot-l.First].Ballot == 0 {
		return nil
	}
	return &l.Entries[slot-l.First]
}

// put sets the entry of a slot. The slot precedes the log only if the snapshot that covered
// it was damaged.
func (l *Log) put(slot uint64, e Entry) {
	if slot < l.First {
		l.Entries = slices.Insert(l.Entries, 0, make([]Entry, l.First-slot)...)
		l.First = slot
	}
	for l.next() <= slot {
		l.Entries = append(l.Entries, Entry{})
	}
	l.Entries[slot-l.First] = e
}

// Stable is what the node knows of its disk.
type Stable struct {
	protocols.GroupCommit
	// First and Next are the first and the next index of the disk's log, when
	// all of that is done.
	First, Next uint64
	// Limit and Settled are those of the metadata.
	Limit   VoteBound
	Settled uint64
	// Held are messages that wait for a write, in the order of the writes.
	Held []Held
}

// Held is a message that may go once a write is done. To may be the node
// itself.
type Held struct {
	Write   uint64
	To      int
	Message protocols.Message
	// Values are those that an Accepted is about.
	Values []protocols.Record
}

// writeMeta puts the promise and the rest of the metadata on disk.
func (n *Node) writeMeta() {
	n.Stable.Limit = n.Limit
	n.Stable.Queue(protocols.SetMeta{Meta: Meta{
		Promised: n.Promised, Disk: n.Life.Disk, Boots: n.Life.Boots, VoteLimit: n.Limit, LostVotes: n.Unsure, DurableChosen: n.Stable.Settled,
	}})
}

// record puts a vote, or what was learned, into the log. The caller has made
// sure that the slot is neither gone nor too far ahead.
func (n *Node) record(slot uint64, ballot Ballot, value protocols.Record) {
	n.Log.put(slot, Entry{Ballot: ballot, Value: value, Index: n.Stable.Next})
	n.Stable.Queue(protocols.Append{Record: Vote{Slot: slot, Ballot: ballot, Value: value, Chosen: n.Chosen, EarlierVotes: n.Limit}})
	n.Stable.Next++
	n.Limit = n.Limit.and(VoteBound{slot, ballot})
}

// hold sends a message once all writes so far are on disk.
func (n *Node) hold(to int, message protocols.Message, values []protocols.Record) {
	n.Stable.Held = append(n.Stable.Held, Held{Write: n.Stable.Queued, To: to, Message: message, Values: values})
}

// flush gives the disk all waiting writes, unless it is still busy.
func (n *Node) flush(out *protocols.Effects) {
	if s := &n.Stable; s.Due() {
		if s.Limit != n.Limit {
			n.writeMeta()
		}
		s.Flush(out)
	}
}

// Memory and disk must stay bounded: every Compact slots a snapshot replaces the log,
// except for the last Retain slots. It holds the client sessions (a retried command must
// not be executed again) and the voters.
//
// A node that lags behind the log gets a snapshot, in parts: it asks for one
// after the other, so that a lost one costs a repetition and nothing else. The
// old snapshot and log stay on its disk until the new one takes their place in
// one write.

// Snapshot is the record of a snapshot: the state after Slot.
type Snapshot struct {
	Slot           uint64
	Lineage        protocols.Nonce
	Sessions       protocols.Record
	Configurations []Configuration
	// Disks are the disks that nodes vote with in future configurations, where these differ
	// from their initial ones.
	Disks []Member
}

// Serving is a snapshot that others fetch. It stays the same as long as someone
// does, though newer ones are made.
type Serving struct {
	Snapshot // its Slot is 0 if there is none; its Sessions are in Chunks
	Chunks   []kv.Chunk
	// Idle counts the half ticks since a part was asked for.
	Idle uint64
}

// Receiving is a snapshot that is being fetched.
type Receiving struct {
	Slot     uint64 // 0: none
	From     int
	Assembly kv.Assembly
	// Age counts the half ticks since the last part came.
	Age uint64
}

// compact takes a snapshot if one is due. One is also due when the node has recovered all that its disk
// lacked: the snapshot replaces the damaged data, which would otherwise be missing again at the next start.
func (n *Node) compact() {
	if n.Torn && n.unsure() == (VoteBound{}) {
		n.save(n.snapshot(), n.Chosen+1, false)
		n.Torn, n.Unsure = false, VoteBound{}
		n.writeMeta()
		return
	}
	last, _ := n.Snapshot.(Snapshot)
	if !n.Log.Compaction.Due(n.Chosen >= last.Slot+n.Options.Compact) {
		return
	}
	n.save(n.snapshot(), n.retained(), !n.Torn)
}

// retained returns the first slot that is kept for those who lag.
func (n *Node) retained() uint64 {
	first := n.Chosen + 1
	for bytes := 0; first > 1 && n.Chosen+1-first < n.Options.Retain; first-- {
		if e := n.Log.at(first - 1); e != nil {
			bytes += sizeOf(e.Value)
		}
		if bytes > compaction.MaxRetainedBytes {
			break
		}
	}
	return first
}

// snapshot returns the state as it is.
func (n *Node) snapshot() Snapshot {
	s := Snapshot{Slot: n.Chosen, Lineage: n.Lineage, Sessions: n.Sessions.Snapshot(), Configurations: slices.Clone(n.Configurations)}
	for p, id := range n.Nodes {
		if n.Disks[p] != 0 {
			s.Disks = append(s.Disks, Member{id, n.Disks[p]})
		}
	}
	return s
}

// save puts a snapshot on disk, in the place of the log before a slot.
func (n *Node) save(s Snapshot, first uint64, redundant bool) {
	n.Snapshot = s
	n.Log.Compaction.Reset(s.Sessions)
	n.Limit.Slot = max(n.Limit.Slot, s.Slot)
	l := &n.Log
	if gone := min(max(first, l.First), l.next()) - l.First; gone > 0 {
		l.Entries = slices.Delete(l.Entries, 0, int(gone))
		l.First += gone
	}
	l.First = max(l.First, first)
	n.Configurations = n.from(min(l.First, n.Chosen+1))
	before := n.Stable.Next
	for i := range l.Entries {
		if l.Entries[i].Ballot != 0 {
			before = min(before, l.Entries[i].Index)
		}
	}
	n.Stable.First = before
	settled := uint64(0) // another's snapshot is not of what this log has
	if redundant {
		settled = s.Slot
	}
	if settled != n.Stable.Settled {
		n.Stable.Settled = settled
		n.writeMeta()
	}
	n.Stable.Queue(protocols.SaveSnapshot{Snapshot: s, Before: before, Redundant: redundant})
}

// serve sends the first part of a snapshot to a node that lacks the slots from first on.
func (n *Node) serve(from int, first uint64, out *protocols.Effects) {
	v := &n.Serving
	// One that is being fetched is not taken away for a newer one.
	if s, ok := n.Snapshot.(Snapshot); ok && (v.Slot == 0 || v.Slot+1 < n.Log.First && v.Idle > 1) {
		*v = Serving{Snapshot: s, Chunks: n.Sessions.Split(s.Sessions, n.Options.Part)}
		v.Sessions = nil
	}
	if v.Slot >= first { // if not, who asks waits for a newer one, and does not keep this one from going
		n.sendPart(from, 0, out)
	}
}

func (n *Node) sendPart(from int, part uint32, out *protocols.Effects) {
	v := &n.Serving
	if v.Slot == 0 || int(part) >= len(v.Chunks) {
		return
	}
	v.Idle = 0
	m := SnapshotPart{Slot: v.Slot, Lineage: v.Lineage, Chunk: v.Chunks[part]}
	if int(part) == len(v.Chunks)-1 {
		m.Configurations, m.Disks = v.Configurations, v.Disks
	}
	out.Send(n.Nodes[from], m)
}

func (m SnapshotRequest) arrive(n *Node, _ time.Duration, from int, out *protocols.Effects) {
	switch {
	case m.Slot == n.Serving.Slot && m.Part > 0:
		n.sendPart(from, m.Part-1, out)
	case n.Snapshot != nil:
		n.serve(from, 0, out)
	}
}

func (m SnapshotPart) arrive(n *Node, now time.Duration, from int, out *protocols.Effects) {
	r := &n.Receiving
	if n.Apart == 0 && (m.Slot <= n.Chosen || n.Leading.Stage >= Recovering) {
		return
	}
	if r.Slot != m.Slot {
		if m.Chunk.Position != 1 || n.receiving() {
			return
		}
		*r = Receiving{Slot: m.Slot, From: from}
	}
	wanted := r.Assembly.Next()
	complete, err := r.Assembly.Add(m.Chunk)
	if err != nil {
		return // late, or of another series
	}
	if !complete && r.Assembly.Next() == wanted {
		return // it came twice, and what follows it is asked for
	}
	r.Age, r.From = 0, from
	if !complete {
		out.Send(n.Nodes[from], SnapshotRequest{Slot: r.Slot, Part: r.Assembly.Next()})
		return
	}
	if len(m.Configurations) == 0 {
		return // an old one again: the last is still to come
	}
	sessions, err := n.Sessions.Join(r.Assembly)
	*r = Receiving{}
	if err != nil {
		return // it will be asked for anew
	}
	n.install(Snapshot{
		Slot: m.Slot, Lineage: m.Lineage, Sessions: sessions, Configurations: m.Configurations, Disks: m.Disks,
	}, out)
	n.askAnew()
	n.ask(from, out)
	n.lead(now, out)
}

// receiving reports whether a snapshot is being received: until it is complete or stops arriving,
// no other is requested or accepted. If snapshots offered by different nodes could displace each
// other, one that takes longer than the time between offers would never complete.
func (n *Node) receiving() bool { return n.Receiving.Slot > n.Chosen && n.Receiving.Age <= 1 }

// install makes a snapshot the node's state.
func (n *Node) install(s Snapshot, out *protocols.Effects) {
	out.Note(protocols.Note{Kind: protocols.Synchronized, Slot: s.Slot, Text: fromSnapshot})
	n.restore(s, out)
	if n.Apart != 0 {
		n.rejoin()
	}
	n.save(s, s.Slot+1, false)
	n.settleRest(out)
	n.answerForced(out)
	n.answerReads(out)
}

// restore takes over the state of a snapshot.
func (n *Node) restore(s Snapshot, out *protocols.Effects) {
	n.Sessions.Restore(s.Sessions)
	n.Chosen, n.Lineage = s.Slot, s.Lineage
	n.Configurations = slices.Clone(s.Configurations)
	n.Disks = make([]uint64, len(n.Nodes))
	for _, m := range s.Disks {
		if p, known := n.lookup(m.Node); known {
			n.Disks[p] = m.Disk
		}
	}
	out.Note(protocols.Note{Kind: protocols.Restored, Slot: s.Slot})
	for i := range n.Configurations {
		c := &n.Configurations[i]
		if c.Voters = n.voters(c.ids(), out); c.Voters == 0 { // who wrote it may know other nodes
			return
		}
		n.noteConfiguration(c, out)
	}
}

// receivingOnTick asks again for a part that did not come.
func (n *Node) receivingOnTick(out *protocols.Effects) {
	if r := &n.Receiving; r.Slot != 0 {
		r.Age++
		switch {
		case r.Slot <= n.Chosen || r.Age > n.Options.Election:
			*r = Receiving{}
		case r.Age > 1:
			out.Send(n.Nodes[r.From], SnapshotRequest{Slot: r.Slot, Part: r.Assembly.Next()})
		}
	}
	if v := &n.Serving; v.Slot != 0 {
		if v.Idle++; v.Idle > n.Options.Election {
			*v = Serving{}
		}
	}
}
