package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Messages may be lost, duplicated, delayed and reordered. Whoever waits for an answer asks
// again. Disk is always the serial of the sender's disk (Server).

// PreVote asks whether the receiver would vote for the sender in the term after Term.
type PreVote struct {
	Term uint64
	Last Position
}

// PreVoteReply answers a PreVote. It promises nothing.
type PreVoteReply struct {
	Term, Disk uint64
	Granted    bool
}

// RequestVote asks for a vote.
type RequestVote struct {
	Term, Disk uint64
	Last       Position
	// Transfer: the last leader has stepped down in the sender's favour.
	Transfer bool
}

// Vote grants a vote. Only a node with a replaced disk also answers those it does not vote for:
// they must learn that a voter is lost.
type Vote struct {
	Term, Disk uint64
	For        Server
}

// TimeoutNow tells the leader's successor to start an election.
type TimeoutNow struct{ Term uint64 }

// AppendEntries carries the entries after Prev; without entries it is a heartbeat.
type AppendEntries struct {
	Term    uint64
	Prev    Position
	Entries []Entry
	Commit  uint64
	// Round and Lease come back in the reply (read.go).
	Round uint64
	Lease time.Duration
	// Padding is empty unless the leader tests large messages (gray.go).
	Padding grayfailure.Padding
}

// AppendReply answers AppendEntries, and the last chunk of a snapshot.
type AppendReply struct {
	Term, Disk uint64
	// Rejected is the index of the Prev that did not match, 0 on success.
	Rejected uint64
	// Match is up to where the logs match or, after a rejection, may match at most.
	Match Position
	Round uint64
	Lease time.Duration
	// StarvedBytes is the size from which on the writes that the sender forwards to this leader
	// are lost, or 0 if it has no such loss to report.
	StarvedBytes int
	// Padding is that of the message which this one answers.
	Padding grayfailure.Padding
}

// InstallSnapshot carries one chunk of the state as of Last.
type InstallSnapshot struct {
	Term          uint64
	Last          Position
	Configuration Configuration
	Chunk         kv.Chunk
}

// SnapshotChunk implements kv.ChunkCarrier.
func (m InstallSnapshot) SnapshotChunk() kv.Chunk { return m.Chunk }

// SnapshotReply asks for a chunk of the snapshot that ends at Last.
type SnapshotReply struct {
	Term uint64
	Last Position
	Next uint32
}

// StaleTerm answers a request from an earlier term with the current one.
type StaleTerm struct{ Term uint64 }

// Forward passes a client's command to the leader.
type Forward struct{ Command Command }

// ReadIndex asks the leader how much of the log the sender must apply before it answers its
// reads up to Ticket.
type ReadIndex struct{ Ticket Ticket }

// ReadIndexReply answers a ReadIndex.
type ReadIndexReply struct {
	Ticket Ticket
	Index  uint64
}

// Fetch asks any node for an entry that is damaged on the sender's disk.
type Fetch struct{ At Position }

// Fetched answers a Fetch.
type Fetched struct{ Entry Entry }

// termed is a message that is only valid in its sender's term.
type termed interface{ term() uint64 }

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

// CheckDurable implements protocols.DurableClaim: the vote is on disk, or a later term is.
func (m Vote) CheckDurable(disk protocols.Disk) i18n.Message {
	meta, _ := disk.Meta.(Meta)
	return protocols.Unless(meta.Term > m.Term || meta.Term == m.Term && meta.VotedFor == m.For,
		"its disk does not have that vote")
}

// CheckDurable implements protocols.DurableClaim: the term and the acknowledged entry are on disk, or a later
// term is.
func (m AppendReply) CheckDurable(disk protocols.Disk) i18n.Message {
	meta, _ := disk.Meta.(Meta)
	snapshot, _ := disk.Snapshot.(Snapshot)
	if meta.Term != m.Term || m.Rejected != 0 || m.Match.Index <= snapshot.Last.Index {
		return protocols.Unless(meta.Term >= m.Term, "its disk has term %d", meta.Term)
	}
	var entry Entry
	if i := m.Match.Index - snapshot.Last.Index - 1; i < uint64(len(disk.Log)) {
		entry, _ = disk.Log[i].(Entry)
	}
	return protocols.Unless(entry.At == m.Match, "its disk does not have entry %v", m.Match)
}
