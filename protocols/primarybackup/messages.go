package primarybackup

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// message is sent between a primary and its backups: it names the sender's term, and
// defines how it is handled if it arrives in time.
type message interface {
	term() uint64
	arrive(n *Node, from protocols.NodeID, out *protocols.Effects)
}

// Follow asks the primary to ship its log (backup to primary; also an answer to Heartbeat).
// Ends holds the last entry of each term in the sender's log, oldest first; the log has no
// entries before Base.
type Follow struct {
	Term          uint64
	SnapshotIndex uint64
	TermEnds      []EntryID
}

// Sync answers Follow: the receiver keeps its log up to Match, gives up what
// lies beyond, and will be sent the entries after it. With Replace it takes
// Snapshot instead of all its log; that is never sent as one message, but as
// Parts. Last is the last index of the sender's log.
type Sync struct {
	Term     uint64
	Match    EntryID
	Replace  bool
	Snapshot Snapshot
	Last     uint64
	Commit   uint64
}

// SnapshotPart is one of the messages that stand for a Sync with Replace: a chunk of its
// snapshot's machine, which the Sync in it leaves out.
type SnapshotPart struct {
	Sync  Sync
	Chunk kv.Chunk
}

// Append ships entries, each following the one before.
type Append struct {
	Term    uint64
	Entries []Entry
	Commit  uint64
}

// Heartbeat says that the primary is alive, what is committed, and whether it is shipping
// its log to the receiver.
type Heartbeat struct {
	Term, Commit uint64
	Shipping     bool
}

// Ack tells the primary that the log up to End is on the backup's disk, and
// with it Term, so that the backup will not follow an earlier one again.
type Ack struct {
	Term uint64
	Last EntryID
}

// NewerTerm tells a node that there is a higher term than its own.
type NewerTerm struct{ Term uint64 }

func (NewerTerm) arrive(*Node, protocols.NodeID, *protocols.Effects) {}

// Forward hands a client's write to the primary.
type Forward struct {
	Term    uint64
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// ReadIndexRequest asks the primary how far the log is committed, for a client's read.
type ReadIndexRequest struct {
	Term    uint64
	Client  protocols.ClientID
	Request uint64
}

// ReadIndexReply answers ReadIndexRequest.
type ReadIndexReply struct {
	Term    uint64
	Client  protocols.ClientID
	Request uint64
	Index   uint64
}

// IncompleteLog reports that the sender's log is incomplete, and where it ends. Ask: the receiver
// should reply likewise if its own log is too.
type IncompleteLog struct {
	Term       uint64
	Last       EntryID
	WantsReply bool
}

// CheckDurable reports whether the sender's disk supports the acknowledgement.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	return i18n.First(keptTerm(durable, m.Term), protocols.Unless(holds(durable, m.Last), "entry %d of term %d is not on disk", m.Last.Index, m.Last.Term))
}

// CheckDurable reports whether the sender's claim to the term is on its disk.
func (m Sync) CheckDurable(durable protocols.Disk) i18n.Message {
	return keptTerm(durable, m.Term)
}

// CheckDurable is as for Sync.
func (m SnapshotPart) CheckDurable(durable protocols.Disk) i18n.Message {
	return m.Sync.CheckDurable(durable)
}

// CheckDurable reports whether the claim to the term, and what is said to be committed,
// are on the sender's disk.
func (m Append) CheckDurable(durable protocols.Disk) i18n.Message {
	return keptCommit(durable, m.Term, m.Commit)
}

// CheckDurable is as for Append.
func (m Heartbeat) CheckDurable(durable protocols.Disk) i18n.Message {
	return keptCommit(durable, m.Term, m.Commit)
}

// CheckDurable is as for Append.
func (m ReadIndexReply) CheckDurable(durable protocols.Disk) i18n.Message {
	return keptCommit(durable, m.Term, m.Index)
}

func keptTerm(disk protocols.Disk, term uint64) i18n.Message {
	kept := metaOf(disk).Term
	return protocols.Unless(kept >= term, "term %d is not on disk, only %d", term, kept)
}

func keptCommit(disk protocols.Disk, term, commit uint64) i18n.Message {
	last := snapshotOf(disk).Last.Index
	if len(disk.Log) > 0 {
		if entry, readable := disk.Log[len(disk.Log)-1].(Entry); readable {
			last = max(last, entry.Index)
		}
	}
	return i18n.First(keptTerm(disk, term), protocols.Unless(last >= commit, "entry %d is said to be committed, the disk has %d", commit, last))
}

// holds reports whether an entry is on disk, by itself or in the snapshot.
func holds(disk protocols.Disk, end EntryID) bool {
	if snapshot := snapshotOf(disk).Last; snapshot.Index >= end.Index {
		return snapshot.Index > end.Index || snapshot == end
	}
	for i := len(disk.Log) - 1; i >= 0; i-- {
		entry, readable := disk.Log[i].(Entry)
		if readable && entry.Index <= end.Index {
			return entry.Index == end.Index && entry.Term == end.Term
		}
	}
	return false
}

// metaOf returns the disk's metadata; before the first write it is term 1.
func metaOf(disk protocols.Disk) Meta {
	if meta, written := disk.Meta.(Meta); written {
		return meta
	}
	return Meta{Term: 1}
}

func snapshotOf(disk protocols.Disk) Snapshot {
	snapshot, _ := disk.Snapshot.(Snapshot)
	return snapshot
}

func (m Follow) term() uint64           { return m.Term }
func (m Sync) term() uint64             { return m.Term }
func (m SnapshotPart) term() uint64     { return m.Sync.Term }
func (m Append) term() uint64           { return m.Term }
func (m Heartbeat) term() uint64        { return m.Term }
func (m Ack) term() uint64              { return m.Term }
func (m NewerTerm) term() uint64        { return m.Term }
func (m Forward) term() uint64          { return m.Term }
func (m ReadIndexRequest) term() uint64 { return m.Term }
func (m ReadIndexReply) term() uint64   { return m.Term }
func (m IncompleteLog) term() uint64    { return m.Term }
