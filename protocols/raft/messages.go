package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Messages may be lost, duplicated, delayed and reordered. A node that waits for a reply repeats
// its request.

// PreVote asks whether the receiver would vote for the sender in the term after Term.
type PreVote struct {
	// Term is the sender's current term.
	Term uint64
	// Last is the position of the last entry in the sender's log.
	Last Position
}

// PreVoteReply answers a PreVote. Unlike a vote, it is not binding and is not written to disk.
type PreVoteReply struct {
	// Term repeats PreVote.Term.
	Term uint64
	// Disk is the serial of the sender's disk.
	Disk uint64
	// Granted is true if the sender would vote for the receiver.
	Granted bool
}

// RequestVote asks the receiver to vote for the sender in Term (section 3.4).
type RequestVote struct {
	// Term is the term in which the sender is a candidate.
	Term uint64
	// Disk is the serial of the sender's disk.
	Disk uint64
	// Last is the position of the last entry in the sender's log.
	Last Position
	// Transfer is true if the last leader has stepped down in the sender's favour.
	Transfer bool
}

// Vote is the reply to RequestVote, normally sent only to grant the vote. A node with a replaced
// disk also answers the candidates that it rejects, so that they learn that a voter is lost.
type Vote struct {
	// Term is the term of the election.
	Term uint64
	// Disk is the serial of the sender's disk.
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
	// Prev is the position just before Entries (the paper's prevLogTerm and prevLogIndex).
	Prev Position
	// Entries holds consecutive entries to append.
	Entries []Entry
	// Commit is the leader's commit index.
	Commit uint64
	// Round numbers the leader's rounds of heartbeats, which confirm reads (read.go).
	Round uint64
	// Lease is the end of the lease that the leader requests, by its own clock, or 0.
	Lease time.Duration
	// Padding is empty unless the leader tests whether large messages get through
	// (gray_failure.go).
	Padding grayfailure.Padding
}

// AppendReply answers AppendEntries, and the last chunk of a snapshot.
type AppendReply struct {
	// Term is the sender's current term.
	Term uint64
	// Disk is the serial of the sender's disk.
	Disk uint64
	// Rejected is the index of the Prev that did not match, 0 on success.
	Rejected uint64
	// Match is the last position at which the logs match. After a rejection it is the last position
	// at which they may match.
	Match Position
	// Round repeats AppendEntries.Round.
	Round uint64
	// Lease repeats AppendEntries.Lease.
	Lease time.Duration
	// StarvedBytes is 0 unless writes that the sender forwards to this leader are being lost. Then
	// it is the size in bytes at which the losses begin.
	StarvedBytes int
	// Padding repeats AppendEntries.Padding.
	Padding grayfailure.Padding
}

// InstallSnapshot carries one chunk of a snapshot from the leader to a follower (section 5.1).
type InstallSnapshot struct {
	// Term is the leader's term.
	Term uint64
	// Last is the position of the last entry that the snapshot includes.
	Last Position
	// Configuration is the configuration as of Last.
	Configuration Configuration
	// Chunk holds the chunk's data and its position in the snapshot.
	Chunk kv.Chunk
}

// SnapshotChunk implements kv.ChunkCarrier.
func (m InstallSnapshot) SnapshotChunk() kv.Chunk { return m.Chunk }

// SnapshotReply answers InstallSnapshot by requesting another chunk.
type SnapshotReply struct {
	// Term is the sender's current term.
	Term uint64
	// Last repeats InstallSnapshot.Last, and so identifies the snapshot.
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

// ReadIndexReply asks the leader up to which index the sender must apply the log before it answers its
// waiting reads.
type ReadIndex struct {
	// ID identifies the last of those reads.
	ID ReadID
}

// ReadIndexReply answers a ReadIndexReply.
type ReadIndexReply struct {
	// ID repeats ReadIndexReply.ID.
	ID ReadID
	// Index is the read index: the reads may be answered once this entry is applied.
	Index uint64
}

// RepairRequest asks any node for an entry that is damaged on the sender's disk.
type RepairRequest struct {
	// At is the position of the entry.
	At Position
}

// RepairReply answers a RepairRequest. A node that lacks the entry sends no reply.
type RepairReply struct {
	// Entry is the requested entry.
	Entry Entry
}

// termMessage is a message that is valid only in its sender's term.
type termMessage interface{ term() uint64 }

func (m PreVote) term() uint64         { return m.Term }
func (m PreVoteReply) term() uint64    { return m.Term }
func (m RequestVote) term() uint64     { return m.Term }
func (m Vote) term() uint64            { return m.Term }
func (m TimeoutNow) term() uint64      { return m.Term }
func (m AppendEntries) term() uint64   { return m.Term }
func (m AppendReply) term() uint64     { return m.Term }
func (m InstallSnapshot) term() uint64 { return m.Term }
func (m SnapshotReply) term() uint64   { return m.Term }
func (m StaleTerm) term() uint64       { return m.Term }

// IsAdvisory implements protocols.Advisory: safety does not depend on pre-votes.
func (PreVote) IsAdvisory() {}

// IsAdvisory implements protocols.Advisory.
func (PreVoteReply) IsAdvisory() {}

// CheckDurable implements protocols.DurableClaim. The disk must hold the vote, or a later term.
func (m Vote) CheckDurable(disk protocols.Disk) i18n.Message {
	meta, _ := disk.Meta.(Meta)
	if meta.Term > m.Term || meta.Term == m.Term && meta.VotedFor == m.For {
		return i18n.Message{}
	}
	return i18n.New("raft.not-durable.vote", "Term", m.Term)
}

// CheckDurable implements protocols.DurableClaim. The disk must hold the term and the acknowledged
// entry, or a later term.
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
