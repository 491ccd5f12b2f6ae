package paxos

import (
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
)

// Messages may be lost, duplicated, delayed and reordered. Each message therefore names its ballot,
// slot or request number, and a node that waits for a reply repeats its request.

// Vote records that an acceptor accepted a value in a slot. It is a record of the log on disk, and
// part of a Promise.
type Vote struct {
	// Slot is the position of the value in the log.
	Slot uint64
	// Ballot is the ballot in which the value was accepted.
	Ballot Ballot
	// Value is a client's Command, a Noop, or a Readmission, which restores the right to vote of a
	// node that lost its disk. Value is an interface so that the log, the disk and the messages to
	// all peers share one copy.
	Value protocols.Record
	// Chosen is the last slot of the prefix of the log that the acceptor knew to be chosen when it
	// wrote this vote. In a promise it is 0 if Promise.Chosen already covers that prefix.
	Chosen uint64
	// EarlierVotes is an upper bound on the slots and ballots of all votes that the acceptor wrote
	// before this one. If an earlier record is damaged, EarlierVotes tells which votes that record
	// may have held.
	EarlierVotes VoteBound
}

// Command is a client's command as the value of a slot.
type Command struct {
	// Client is the client that sent the command, or 0 if the command has no session.
	Client protocols.ClientID
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
	// Nonce is the leader's clock reading at the start of the ballot in which the command was first
	// proposed. Nodes compare checksums of these values to detect logs that conflict because a disk
	// was restored from an older copy; see divergence.go.
	Nonce protocols.Nonce
}

// Origin returns the client that sent the command, and the client's sequence number for that
// request.
func (c Command) Origin() (protocols.ClientID, uint64) { return c.Client, c.Request }

// ClientCommand returns the command to apply to the state machine.
func (c Command) ClientCommand() protocols.Command { return c.Command }

// Noop is a log value that does nothing. A leader proposes it for a slot that would otherwise stay
// empty.
type Noop struct{}

// Handover tells a member to start phase 1 at once, because the leader is stepping down.
type Handover struct {
	// Ballot is the ballot of the leader that steps down.
	Ballot Ballot
}

// Prepare (phase 1a) asks an acceptor to promise a ballot.
type Prepare struct {
	// Ballot is the candidate's ballot.
	Ballot Ballot
	// From is the first slot for which the sender needs the votes.
	From uint64
}

// Promise (phase 1b) tells a candidate that the sender will accept no value in a lower ballot.
type Promise struct {
	// Ballot is the promised ballot.
	Ballot Ballot
	// Disk is the serial number of the sender's disk, which identifies the acceptor: a node whose
	// disk was replaced counts as a different acceptor.
	Disk uint64
	// Chosen is the slot up to which all slots are chosen, even if the sender has compacted them.
	// The receiver must learn those slots and must not propose in them.
	Chosen uint64
	// LostVotes is an upper bound on the slots and ballots of the votes that the sender may have
	// lost to disk damage.
	LostVotes VoteBound
	// Accepted are the sender's votes for the slots after Chosen, from First on.
	Accepted []Vote
	// First is the Prepare.From that this promise answers.
	First uint64
	// Next is 0, unless the votes from this slot on did not fit in the message (promise_parts.go).
	Next uint64
}

// Reject is an acceptor's reply to a message whose ballot is lower than the promised ballot.
type Reject struct {
	// Ballot is the rejected ballot.
	Ballot Ballot
	// Promised is the ballot that the sender has promised.
	Promised Ballot
}

// Accept (phase 2a) asks acceptors to accept values for consecutive slots.
type Accept struct {
	// Ballot is the leader's ballot.
	Ballot Ballot
	// First is the slot of Values[0].
	First uint64
	// Values are the proposed values, in slot order.
	Values []protocols.Record
	// Chosen is the slot up to which the leader knows all slots to be chosen.
	Chosen uint64
	// Lineage is the checksum of the leader's log up to Chosen. The receiver compares it with its
	// own to detect conflicting logs, which can arise after a disk was restored from a backup; see
	// divergence.go.
	Lineage protocols.Nonce
}

// Accepted (phase 2b) tells the leader that the sender has the proposed values for a range of
// slots on disk.
type Accepted struct {
	// Ballot is the ballot in which the values were proposed.
	Ballot Ballot
	// Disk is the serial number of the sender's disk, which identifies the acceptor: a node whose
	// disk was replaced counts as a different acceptor.
	Disk uint64
	// First is the first accepted slot.
	First uint64
	// Last is the last accepted slot.
	Last uint64
}

// Commit tells followers how far the log is chosen.
type Commit struct {
	// Ballot is the leader's ballot.
	Ballot Ballot
	// Chosen is the slot up to which all slots are chosen.
	Chosen uint64
	// Lineage is a checksum of the leader's log up to Chosen. A follower compares it with its own
	// to detect that their logs conflict, which can happen after a disk was restored from a backup;
	// see divergence.go.
	Lineage protocols.Nonce
}

// Heartbeat tells a node that the leader is alive, and requests a HeartbeatReply.
type Heartbeat struct {
	// Ballot is the leader's ballot.
	Ballot Ballot
	// Round numbers the leader's rounds of heartbeats, from 1.
	Round uint64
	// Chosen is the slot up to which all slots are chosen.
	Chosen uint64
	// Lineage is the checksum of the leader's log up to the slot Chosen. Nodes compare it with
	// their own to detect conflicting logs, which can arise if a disk was restored from an outdated
	// backup (divergence.go).
	Lineage protocols.Nonce
	// Padding is filler that makes the heartbeat large, so that the leader can test whether large
	// messages get through (gray_failure.go). It is usually empty.
	Padding grayfailure.Padding
	// Receipt names the undecided writes that have reached a quorum since the last heartbeat.
	Receipt pending.Receipt
}

// HeartbeatReply reports that the sender received a Heartbeat while it had promised no higher
// ballot. If read leases are on, it also grants the leader a lease.
type HeartbeatReply struct {
	// Ballot is the ballot of the Heartbeat.
	Ballot Ballot
	// Round is the round of the Heartbeat.
	Round uint64
	// LastLostSlot is the last undecided slot for which the sender may have lost a vote to disk
	// damage, or 0.
	LastLostSlot uint64
	// Disk is the serial number of the sender's disk, which identifies the acceptor: a node whose
	// disk was replaced counts as a different acceptor.
	Disk uint64
	// StarvedBytes reports a gray failure to the leader: large client writes that the sender
	// forwards are getting lost. It is the size in bytes at and above which writes are lost, or 0
	// if none are.
	StarvedBytes int
	// Padding echoes the filler in the Heartbeat, with which the leader tests whether large
	// messages get through. It is usually empty.
	Padding grayfailure.Padding
	// Received is the slot up to which the sender has applied the log or has the leader's proposals, on disk or not.
	Received uint64
	// FirstUnsynced is the first slot whose Accepted waits for the sender's disk, or 0.
	FirstUnsynced uint64
	// Unsynced is the number of slots that end at Received, and may not be on the sender's disk yet.
	Unsynced uint64
}

// PreVote asks whether the receiver would promise a ballot. It changes no durable state.
type PreVote struct {
	// Ballot is the ballot that the sender would prepare.
	Ballot Ballot
}

// PreVoteReply is the reply to a PreVote.
type PreVoteReply struct {
	// Ballot is the ballot of the PreVote.
	Ballot Ballot
	// Disk is the serial number of the sender's disk, which identifies the acceptor: a node whose
	// disk was replaced counts as a different acceptor.
	Disk uint64
	// Granted is true if the sender has no leader and would promise the ballot.
	Granted bool
	// Promised is the ballot that the sender has promised.
	Promised Ballot
	// Chosen is the slot up to which the sender knows all slots to be chosen.
	Chosen uint64
}

// LearnRequest requests chosen values. The reply is a Learn or a SnapshotPart.
type LearnRequest struct {
	// From is the first slot that the sender lacks. The value 0 requests a snapshot in any case.
	From uint64
	// Last is, if From is 0, the last slot that the snapshot should replace.
	Last uint64
}

// Learn carries the chosen values of consecutive slots.
type Learn struct {
	// First is the slot of Values[0].
	First uint64
	// Lineage is the checksum of the sender's log before First. The receiver compares it with its
	// own to detect conflicting logs, which can arise after a disk was restored from a backup; see
	// divergence.go.
	Lineage protocols.Nonce
	// Ballots holds, for each element of Values, the ballot in which the sender accepted or learned
	// it.
	Ballots []Ballot
	// Values are the chosen values, in slot order.
	Values []protocols.Record
	// Chosen is the slot up to which the sender knows all slots to be chosen.
	Chosen uint64
}

// SnapshotRequest requests one part of a snapshot.
type SnapshotRequest struct {
	// Slot is the last slot that the snapshot covers.
	Slot uint64
	// Part is the number of the requested part, from 1.
	Part uint32
}

// SnapshotPart carries one part of a Snapshot to a node that lags behind the sender's log.
type SnapshotPart struct {
	// Slot is the last slot that the snapshot covers.
	Slot uint64
	// Lineage is a checksum of the log up to Slot. Nodes compare it to detect that their logs
	// conflict, which can happen after a disk was restored from a backup; see divergence.go.
	Lineage protocols.Nonce
	// Chunk is a piece of the encoded state machine and sessions.
	Chunk kv.Chunk
	// Configurations lists the sets of acceptors known at the snapshot's slot, in slot order. Only
	// the last part of the snapshot carries it.
	Configurations []Configuration
	// Disks lists the nodes that were readmitted after a disk replacement, each with its new disk.
	// Only the last part of the snapshot carries it.
	Disks []Member
}

// SnapshotChunk returns the piece of the snapshot that the message carries.
func (m SnapshotPart) SnapshotChunk() kv.Chunk { return m.Chunk }

// Forward carries a client's command from a follower to the leader.
type Forward Command

// Probe follows a large reply through the link, when the peer has asked for that reply again.
type Probe struct {
	// Subject identifies the reply.
	Subject Subject
	// Copy is LargeReply.Copy.
	Copy uint64
}

// ProbeReply echoes a Probe.
type ProbeReply Probe

// StillReceiving answers the bytes of a long message, in place of the heartbeats that wait behind it.
type StillReceiving struct{}

// ReadIndex asks the leader which slot the sender must apply before it answers its pending reads.
type ReadIndex struct {
	// Incarnation identifies the sender's current process lifetime, from one restart to the next.
	// It is needed because the sender numbers its reads from 1 again after each restart.
	Incarnation Incarnation
	// Number is the sender's sequence number for the latest of its waiting reads. The request
	// covers the earlier ones too.
	Number uint64
}

// ReadIndexReply is the leader's reply to a ReadIndex.
type ReadIndexReply struct {
	// Incarnation is copied from the request, so that the receiver can ignore a reply to a request
	// from before its last restart.
	Incarnation Incarnation
	// Number is copied from the request. It is the sequence number of the last read that the reply
	// covers.
	Number uint64
	// Index is the slot that the receiver must apply before it answers the reads.
	Index uint64
}

// Meta is the metadata record on an acceptor's disk.
type Meta struct {
	// Promised is the highest ballot that the acceptor has promised.
	Promised Ballot
	// Disk is the serial number that the disk had when this record was written. If the disk now has
	// a different one, it was restored from an older copy.
	Disk uint64
	// Boots is the number of times that the node has started with this disk.
	Boots uint32
	// VoteLimit is an upper bound on the slots and ballots of all votes on the disk, and on the
	// slot of the snapshot. If the last log record is damaged, this tells the node which votes it
	// may have lost.
	VoteLimit VoteBound
	// LostVotes is an upper bound on the slots and ballots of the votes that may be missing because
	// records were damaged.
	LostVotes VoteBound
	// DurableChosen is the last slot of the prefix of the log on disk that is known to hold chosen
	// values.
	DurableChosen uint64
}

// VoteBound is an upper limit on the slots and ballots of a set of votes.
type VoteBound struct {
	// Slot is at least the slot of every vote in the set that the bound describes.
	Slot uint64
	// Ballot is at least the ballot of every vote in the set that the bound describes.
	Ballot Ballot
}

// union returns the lowest bound that includes both b and other.
func (b VoteBound) union(other VoteBound) VoteBound {
	return VoteBound{Slot: max(b.Slot, other.Slot), Ballot: max(b.Ballot, other.Ballot)}
}

// CheckDurable verifies that durable, the fsynced part of the candidate's disk, holds its own
// promise of m.Ballot, so that it cannot reuse that ballot after a restart. It returns a
// description of what is missing, or an empty text.
func (m Prepare) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkPromiseDurable(durable, m.Ballot)
}

// CheckDurable verifies that durable, the fsynced part of the acceptor's disk, holds the promise
// and the votes that m reports. It returns a description of what is missing, or an empty text.
func (m Promise) CheckDurable(durable protocols.Disk) i18n.Message {
	return i18n.First(checkPromiseDurable(durable, m.Ballot), checkVotesDurable(durable, m.Accepted))
}

// CheckDurable verifies that durable, the fsynced part of the acceptor's disk, holds its votes for
// all the slots that m acknowledges. It returns a description of what is missing, or an empty text.
func (m Accepted) CheckDurable(durable protocols.Disk) i18n.Message {
	for slot := m.First; slot <= m.Last; slot++ {
		if missing := checkVoteDurable(durable, slot, m.Ballot); !missing.IsZero() {
			return missing
		}
	}
	return i18n.Message{}
}

// checkPromiseDurable verifies that the fsynced part of an acceptor's disk, the argument `durable`,
// holds a promise for at least the given ballot. It returns a description of the problem, or an
// empty text.
func checkPromiseDurable(durable protocols.Disk, ballot Ballot) i18n.Message {
	if meta, _ := durable.Meta.(Meta); meta.Promised < ballot {
		return i18n.New("paxos.not-durable.promise", "Ballot", ballot.String())
	}
	return i18n.Message{}
}

// checkVotesDurable verifies that all the given votes are in `durable`, the fsynced part of a disk.
// It returns a description of the first missing vote, or an empty text if none is missing.
func checkVotesDurable(durable protocols.Disk, votes []Vote) i18n.Message {
	for _, v := range votes {
		if missing := checkVoteDurable(durable, v.Slot, v.Ballot); !missing.IsZero() {
			return missing
		}
	}
	return i18n.Message{}
}

// checkVoteDurable verifies that the disk contents durable include a vote for slot in ballot or a
// higher one. The slot's chosen value, in the log or the snapshot, suffices too. It returns a
// description of what is missing, or an empty text.
func checkVoteDurable(durable protocols.Disk, slot uint64, ballot Ballot) i18n.Message {
	if s, ok := durable.Snapshot.(Snapshot); ok && slot <= s.Slot {
		return i18n.Message{}
	}
	meta, _ := durable.Meta.(Meta)
	for i := len(durable.Log) - 1; i >= 0; i-- {
		if v, ok := durable.Log[i].(Vote); ok && v.Slot == slot {
			if v.Ballot >= ballot || slot <= meta.DurableChosen {
				return i18n.Message{}
			}
			break
		}
	}
	return i18n.New("paxos.not-durable.vote", "Slot", slot, "Ballot", ballot.String())
}

// Ballot numbers an attempt to lead. A node never uses a ballot twice, because it writes its own
// promise of the ballot to disk before it sends Prepare.
type Ballot = protocols.Ballot

// IsAdvisory is a marker method. It tells the model checker that pre-votes affect only liveness, so
// that fewer delivery orders need exploring.
func (PreVote) IsAdvisory() {}

// IsAdvisory is a marker method. It tells the model checker that replies to pre-votes affect only
// liveness, so that fewer delivery orders need exploring.
func (PreVoteReply) IsAdvisory() {}

// IsAdvisory is a marker method. It tells the model checker that a Reject affects only liveness, so
// that fewer delivery orders need exploring. A Reject only ends a hopeless attempt to lead sooner.
func (Reject) IsAdvisory() {}
