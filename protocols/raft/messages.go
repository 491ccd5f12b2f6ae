package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
)

// Messages may be lost, duplicated, delayed and reordered. A node that waits for a reply repeats
// its request.

// PreVote asks whether the receiver would vote for the sender in the term after Term.
type PreVote struct {
	// Term is the sender's current term.
	Term uint64
	// Last is the term and index of the last entry in the sender's log.
	Last Position
	// ToNewVoter is true if the receiver is a voter only by a change of members that the sender does not
	// know to be committed.
	ToNewVoter bool
}

// PreVoteReply answers a PreVote. Unlike a vote, it is not binding and is not written to disk.
type PreVoteReply struct {
	// Term is copied from the pre-vote request. It is the requester's current term.
	Term uint64
	// Disk is the serial number of the sender's disk. A node whose disk was replaced counts as a
	// different server.
	Disk uint64
	// Granted is true if the sender would vote for the receiver.
	Granted bool
}

// RequestVote asks the receiver to vote for the sender in Term (Raft thesis, section 3.4).
type RequestVote struct {
	// Term is the term in which the sender is a candidate.
	Term uint64
	// Disk is the serial number of the sender's disk. A node whose disk was replaced counts as a
	// different server.
	Disk uint64
	// Last is the term and index of the last entry in the sender's log.
	Last Position
	// Transfer is true if the last leader has stepped down in the sender's favour. The receiver may
	// then vote even if it has granted that leader a read lease.
	Transfer bool
	// ToNewVoter is true if the receiver is a voter only by a change of members that the sender does not
	// know to be committed.
	ToNewVoter bool
}

// Vote is the reply to RequestVote. Normally a node sends it only to grant its vote. A node whose
// disk was replaced also sends it to the candidates that it rejects. That tells them that the
// node's original disk is gone, and with it the vote that the node had in the cluster.
type Vote struct {
	// Term is the term of the election.
	Term uint64
	// Disk is the serial number of the sender's disk. A node whose disk was replaced counts as a
	// different server.
	Disk uint64
	// For is the candidate for which the sender has voted in Term, if any.
	For Server
}

// TimeoutNow tells the target of a leadership transfer to start an election at once.
type TimeoutNow struct {
	// Term is the term of the leader that steps down.
	Term uint64
}

// AppendEntries replicates log entries from the leader to a follower. Without entries it is a
// heartbeat.
type AppendEntries struct {
	// Term is the leader's term.
	Term uint64
	// Prev is the term and index of the entry just before Entries (the paper's prevLogTerm and
	// prevLogIndex).
	Prev Position
	// Entries holds consecutive entries to append.
	Entries []Entry
	// Commit is the leader's commit index.
	Commit uint64
	// Round is the number of the leader's current round of heartbeats. When a quorum has echoed it,
	// the leader knows that it still led when the round began, and may answer waiting reads.
	Round uint64
	// Lease is the time, by the leader's clock, until which the leader asks to hold a read lease.
	// It is 0 if leases are off.
	Lease time.Duration
	// Padding is filler that makes the message large, so that the leader can test whether large
	// messages get through (gray_failure.go). It is usually empty.
	Padding grayfailure.Padding
	// WantsArrival asks for an Arrival if the reply has to wait for the disk.
	WantsArrival bool
	// Receipt names the uncommitted writes that have reached a quorum since the last heartbeat.
	Receipt pending.Receipt
}

// AppendReply answers AppendEntries, and the last chunk of a snapshot.
type AppendReply struct {
	// Term is the sender's current term.
	Term uint64
	// Disk is the serial number of the sender's disk. A node whose disk was replaced counts as a
	// different server.
	Disk uint64
	// Rejected is 0 on success. If the logs did not match, it is the prevLogIndex of the rejected
	// AppendEntries.
	Rejected uint64
	// Match is the term and index of the last entry at which the sender's log matches the leader's.
	// After a rejection it is the last entry at which they may match.
	Match Position
	// Round echoes the number of the heartbeat round in the request, which lets the leader confirm
	// reads.
	Round uint64
	// Lease echoes the end of the read lease that the leader requested, and so grants that lease.
	Lease time.Duration
	// StarvedBytes reports a link that loses large messages. The client writes that the sender
	// forwards to the leader seem to get lost if they have at least this many bytes. It is 0 if
	// none are lost.
	StarvedBytes int
	// Padding echoes the filler in the request, with which the leader tests whether large messages
	// get through. It is usually empty.
	Padding grayfailure.Padding
}

// StillReceiving answers the bytes of a long message, in place of the heartbeats that wait behind it.
type StillReceiving struct {
	// Term is the sender's current term.
	Term uint64
}

// Arrival tells the leader which entries have left the link, although they are not on the sender's disk yet. It serves
// flow control, and commits nothing.
type Arrival struct {
	// Term is the sender's current term.
	Term uint64
	// Last is the end of the sender's log.
	Last Position
}

// InstallSnapshot carries one chunk of a snapshot from the leader to a follower (Raft thesis,
// section 5.1).
type InstallSnapshot struct {
	// Term is the leader's term.
	Term uint64
	// Last is the term and index of the last entry that the snapshot includes.
	Last Position
	// Configuration is the cluster membership as of the snapshot's last entry.
	Configuration Configuration
	// Chunk holds the chunk's data and its position in the snapshot.
	Chunk kv.Chunk
}

// SnapshotChunk returns the piece of the snapshot that the message carries.
func (m InstallSnapshot) SnapshotChunk() kv.Chunk { return m.Chunk }

// SnapshotReply answers InstallSnapshot by requesting another chunk.
type SnapshotReply struct {
	// Term is the sender's current term.
	Term uint64
	// Last identifies the snapshot by the term and index of the last entry that it includes.
	Last Position
	// Next is the number of the requested chunk, counted from 1.
	Next uint32
}

// StaleTerm rejects a request from an earlier term.
type StaleTerm struct {
	// Term is the sender's current term.
	Term uint64
}

// Forward passes a client's write from a follower to the leader.
type Forward struct {
	// Command is the write to propose.
	Command Command
}

// ReadIndex asks the leader up to which index the sender must apply the log before it answers its
// waiting reads.
type ReadIndex struct {
	// ID identifies the latest of the sender's waiting reads. The request covers the earlier ones
	// too.
	ID pending.ReadID
}

// ReadIndexReply answers a ReadIndex. It tells a node how far to apply the log before it answers
// its waiting reads.
type ReadIndexReply struct {
	// ID is copied from the request. It identifies the latest read that the reply covers.
	ID pending.ReadID
	// Index is the read index: the reads may be answered once this entry is applied.
	Index uint64
}

// RepairRequest asks any node for consecutive entries that the sender's damaged log lacks.
type RepairRequest struct {
	// At is the term and index of the last of them.
	At Position
	// Last names the receiver's state of which the sender has some chunks, if any.
	Last Position
	// Received is the number of those chunks.
	Received uint32
	// Count is the distance from the end of the sender's intact log to At. No earlier entry is missing.
	Count uint64
}

// RepairChunk answers a RepairRequest for an entry that the sender has compacted, with a piece of its state.
type RepairChunk struct {
	// Last is the term and index of the last entry that the state includes.
	Last Position
	// Configuration is the cluster membership as of that entry.
	Configuration Configuration
	// Chunk is the piece.
	Chunk kv.Chunk
}

// RepairReply answers a RepairRequest. A node that lacks the entry sends no reply.
type RepairReply struct {
	// Entry is the one at RepairRequest.At.
	Entry Entry
	// Earlier holds some of the requested entries before it, backwards.
	Earlier []Entry
}

func (m RepairReply) entries() []Entry { return append([]Entry{m.Entry}, m.Earlier...) }

// termMessage is a message that is valid only in its sender's term. The method term returns that
// term.
type termMessage interface{ term() uint64 }

func (m Arrival) term() uint64 { return m.Term }

func (m StillReceiving) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m PreVote) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m PreVoteReply) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m RequestVote) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m Vote) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m TimeoutNow) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m AppendEntries) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m AppendReply) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m InstallSnapshot) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m SnapshotReply) term() uint64 { return m.Term }

// term returns the Raft term that the message carries, which the receiver compares with its own.
func (m StaleTerm) term() uint64 { return m.Term }

// IsAdvisory is a marker method. It tells the model checker that pre-votes affect only liveness, so
// that fewer delivery orders need exploring.
func (PreVote) IsAdvisory() {}

// IsAdvisory is a marker method. It tells the model checker that replies to pre-votes affect only
// liveness, so that fewer delivery orders need exploring.
func (PreVoteReply) IsAdvisory() {}

// CheckDurable verifies that disk, the fsynced part of the voter's disk, holds the vote in m, or
// else a later term. It returns a description of what is missing, or an empty text.
func (m Vote) CheckDurable(disk protocols.Disk) i18n.Message {
	meta, _ := disk.Meta.(Meta)
	// A reply without a vote promises only the term. The fsync that it waits for may cover a later vote.
	if meta.Term > m.Term || meta.Term == m.Term && (meta.VotedFor == m.For || m.For.Node == 0) {
		return i18n.Message{}
	}
	return i18n.New("raft.not-durable.vote", "Term", m.Term)
}

// CheckDurable verifies that disk, the fsynced part of the follower's disk, holds m.Term and the
// entry that m acknowledges, or else a later term. It returns a description of what is missing, or
// an empty text.
func (m AppendReply) CheckDurable(disk protocols.Disk) i18n.Message {
	meta, _ := disk.Meta.(Meta)
	snapshot, _ := disk.Snapshot.(Snapshot)
	if meta.Term < m.Term {
		return i18n.New("raft.not-durable.term", "Term", m.Term, "DiskTerm", meta.Term)
	}
	if meta.Term > m.Term || m.Rejected != 0 || m.Match.Index <= snapshot.Last.Index {
		return i18n.Message{}
	}
	var entry Entry
	if i := m.Match.Index - snapshot.Last.Index - 1; i < uint64(len(disk.Log)) {
		entry, _ = disk.Log[i].(Entry)
	}
	if entry.At != m.Match {
		return i18n.New("raft.not-durable.entry", "Entry", m.Match)
	}
	return i18n.Message{}
}
