package primarybackup

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// message is implemented by every message between a primary and its backups.
type message interface {
	// term returns the sender's term.
	term() uint64
	// handle processes the message at the receiver n.
	handle(n *Node, from protocols.NodeID, out *protocols.Effects)
}

// Follow asks the primary to ship its log to the sending backup. The reply is a Sync.
type Follow struct {
	// Term is the sender's term.
	Term uint64
	// SnapshotIndex is the last index that the sender's snapshot covers.
	SnapshotIndex uint64
	// TermEnds holds the last entry of each term in the sender's log, oldest first.
	TermEnds []EntryID
	// ReplacedDisk is unused. It is a part of the events and hashes in stored traces.
	ReplacedDisk uint64
}

// Sync is the primary's reply to Follow. It tells a backup how to make its log a prefix of the
// primary's log.
type Sync struct {
	// Term is the primary's term.
	Term uint64
	// Match is the last entry that the primary's and the backup's logs have in common. The backup
	// discards all later entries.
	Match EntryID
	// Replace is true if the backup must replace its whole log with the primary's snapshot. The
	// message is then sent in pieces, as a series of SnapshotPart messages.
	Replace bool
	// Snapshot is the primary's snapshot, if Replace is true.
	Snapshot Snapshot
	// Last is the last index of the primary's log.
	Last uint64
	// Commit is the primary's commit index.
	Commit uint64
}

// SnapshotPart carries one piece of the snapshot with which a primary replaces a backup's log.
type SnapshotPart struct {
	// Sync is the primary's instruction to the backup to replace its log with a snapshot. The
	// snapshot's state is left out here, because it travels in the chunks.
	Sync Sync
	// Chunk is a piece of the encoded state machine.
	Chunk kv.Chunk
}

// Append ships log entries from the primary to a backup.
type Append struct {
	// Term is the primary's term.
	Term uint64
	// Entries are consecutive entries of the primary's log.
	Entries []Entry
	// Commit is the primary's commit index.
	Commit uint64
}

// Heartbeat tells a backup that the primary is alive, and how far the log is committed.
type Heartbeat struct {
	// Term is the primary's term.
	Term uint64
	// Commit is the primary's commit index.
	Commit uint64
	// Shipping is true if the primary is sending its log entries to the receiver. If it is false,
	// the backup asks the primary to start doing so.
	Shipping bool
}

// Ack tells the primary how much of its log a backup has on disk.
type Ack struct {
	// Term is the backup's term. It is on disk too, so the backup will never follow an earlier term.
	Term uint64
	// Last is the last entry on the backup's disk.
	Last EntryID
}

// NewerTerm is the reply to a message from an earlier term.
type NewerTerm struct {
	// Term is the sender's term, which is higher than the receiver's.
	Term uint64
}

// handle does nothing. The message only announces a higher term, which the receiver adopts before
// it dispatches any message.
func (NewerTerm) handle(*Node, protocols.NodeID, *protocols.Effects) {}

// Forward carries a client's write from a backup to the primary.
type Forward struct {
	// Term is the backup's term.
	Term uint64
	// Client is the client that sent the write.
	Client protocols.ClientID
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
}

// ReadIndexRequest asks the primary for its commit index, so that a backup can answer a read.
type ReadIndexRequest struct {
	// Term is the backup's term.
	Term uint64
	// Client is the client that sent the read.
	Client protocols.ClientID
	// Request is the sequence number that the client gave to its request.
	Request uint64
}

// ReadIndexReply is the primary's reply to a ReadIndexRequest.
type ReadIndexReply struct {
	// Term is the primary's term.
	Term uint64
	// Client is the client that sent the read. It is copied from the request.
	Client protocols.ClientID
	// Request is the client's number for the read. It is copied from the request.
	Request uint64
	// Index is the commit index, which the backup must apply before it answers the read.
	Index uint64
}

// IncompleteLog reports that the sender has lost log entries with its disk, and so cannot lead.
type IncompleteLog struct {
	// Term is the sender's term.
	Term uint64
	// Last is the last entry that the sender still has.
	Last EntryID
	// WantsReply is true if the sender wants to know whether the receiver has lost log entries too.
	// If it has, the receiver replies with its own last entry.
	WantsReply bool
	// Round is the number of the poll that the message asks or answers, or 0 if it belongs to none.
	Round uint64
	// Disk is the serial number of the sender's disk.
	Disk uint64
}

// Recovery tells a node that the sender has lost its disk, so that its earlier acknowledgements no longer count.
// A restarted primary sends it too, because a node that knows of a successor answers with NewerTerm.
type Recovery struct {
	// Term is the sender's term.
	Term uint64
	// Disk is the serial number of the sender's disk.
	Disk uint64
}

// RecoveryResponse is the reply to Recovery, whose Disk it repeats.
type RecoveryResponse Recovery

// Claim asks a node to promise a term to the sender, who wants to lead it. The reply is a Promise.
type Claim struct {
	// Term is the claimed term.
	Term uint64
	// LogTerm is the sender's Node.LogTerm.
	LogTerm uint64
	// Last is the last index of the sender's log.
	Last uint64
}

// Promise tells a claimant that the sender will follow no earlier term.
type Promise struct {
	// Term is the claimed term.
	Term uint64
	// IsComplete is true if the sender's disk has lost no entries. Its log is then no more recent than the claimant's.
	IsComplete bool
}

// CheckDurable verifies that durable, the fsynced part of the claimant's disk, holds the claimed term.
// It returns a description of what is missing, or an empty text.
func (m Claim) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkTermDurable(durable, m.Term)
}

// CheckDurable verifies that durable, the fsynced part of the backup's disk, holds the promised term.
// It returns a description of what is missing, or an empty text.
func (m Promise) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkTermDurable(durable, m.Term)
}

// CheckDurable verifies that durable, the fsynced part of the backup's disk, holds the term and the
// entry that m acknowledges. It returns a description of what is missing, or an empty text.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	if missing := checkTermDurable(durable, m.Term); !missing.IsZero() || diskHasEntry(durable, m.Last) || isSuperseded(durable, m.Term) {
		return missing
	}
	return i18n.New("primarybackup.not-durable.entry", "Index", m.Last.Index, "Term", m.Last.Term)
}

// CheckDurable verifies that durable, the fsynced part of the primary's disk, holds the term in
// which it sends m. It returns a description of what is missing, or an empty text.
func (m Sync) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkTermDurable(durable, m.Term)
}

// CheckDurable verifies that durable, the fsynced part of the primary's disk, holds the term in
// which it sends m. It returns a description of what is missing, or an empty text.
func (m SnapshotPart) CheckDurable(durable protocols.Disk) i18n.Message {
	return m.Sync.CheckDurable(durable)
}

// CheckDurable verifies that durable, the fsynced part of the primary's disk, holds m.Term and the
// log up to the commit index m.Commit. It returns a description of what is missing, or an empty
// text.
func (m Append) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkCommitDurable(durable, m.Term, m.Commit)
}

// CheckDurable verifies that durable, the fsynced part of the primary's disk, holds m.Term and the
// log up to the commit index m.Commit. It returns a description of what is missing, or an empty
// text.
func (m Heartbeat) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkCommitDurable(durable, m.Term, m.Commit)
}

// CheckDurable verifies that durable, the fsynced part of the primary's disk, holds m.Term and the
// log up to the read index m.Index. It returns a description of what is missing, or an empty text.
func (m ReadIndexReply) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkCommitDurable(durable, m.Term, m.Index)
}

// checkTermDurable verifies that the disk holds at least the given term. It returns a description
// of the problem, or an empty text.
func checkTermDurable(disk protocols.Disk, term uint64) i18n.Message {
	if durable := metaOf(disk).Term; durable < term {
		return i18n.New("primarybackup.not-durable.term", "Term", term, "Durable", durable)
	}
	return i18n.Message{}
}

// isSuperseded reports whether the disk has a later term than a message that has waited for its connection.
// The primary of that term may have had the log truncated meanwhile.
func isSuperseded(disk protocols.Disk, term uint64) bool { return metaOf(disk).Term > term }

// checkCommitDurable verifies that the disk holds at least the given term, and all log entries up
// to the index `commit`. It returns a description of what is missing, or an empty text.
func checkCommitDurable(disk protocols.Disk, term, commit uint64) i18n.Message {
	last := snapshotOf(disk).Last.Index
	if len(disk.Log) > 0 {
		if entry, readable := disk.Log[len(disk.Log)-1].(Entry); readable {
			last = max(last, entry.Index)
		}
	}
	if missing := checkTermDurable(disk, term); !missing.IsZero() || last >= commit || isSuperseded(disk, term) {
		return missing
	}
	return i18n.New("primarybackup.not-durable.commit", "Commit", commit, "Last", last)
}

// diskHasEntry reports whether the entry with the given id is in the log on disk, or is covered by
// the snapshot.
func diskHasEntry(disk protocols.Disk, id EntryID) bool {
	if snapshot := snapshotOf(disk).Last; snapshot.Index >= id.Index {
		return snapshot.Index > id.Index || snapshot == id
	}
	for i := len(disk.Log) - 1; i >= 0; i-- {
		entry, readable := disk.Log[i].(Entry)
		if readable && entry.Index <= id.Index {
			return entry.Index == id.Index && entry.Term == id.Term
		}
	}
	return false
}

// metaOf returns the disk's metadata. A disk without metadata is in term 1.
func metaOf(disk protocols.Disk) Meta {
	if meta, written := disk.Meta.(Meta); written {
		return meta
	}
	return Meta{Term: 1}
}

// snapshotOf returns the disk's snapshot, or the zero Snapshot if it has none.
func snapshotOf(disk protocols.Disk) Snapshot {
	snapshot, _ := disk.Snapshot.(Snapshot)
	return snapshot
}

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Follow) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Sync) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m SnapshotPart) term() uint64 { return m.Sync.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Append) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Heartbeat) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Ack) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m NewerTerm) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Forward) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m ReadIndexRequest) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m ReadIndexReply) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m IncompleteLog) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Recovery) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m RecoveryResponse) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Claim) term() uint64 { return m.Term }

// term returns the sender's term, by which the receiver detects a stale message or a new primary.
func (m Promise) term() uint64 { return m.Term }
