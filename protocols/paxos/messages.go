package paxos

import (
	"fmt"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Messages may be lost, duplicated, delayed and reordered. So each says what it belongs to
// (a ballot, a slot, a number), and a node waiting for an answer asks again.

// Vote is what an acceptor accepted in a slot: a record of the log on disk, and
// part of a Promise.
type Vote struct {
	Slot   uint64
	Ballot Ballot
	// Value is a Command, a Noop or a Readmission. It is an interface so
	// that one copy serves the log, the disk, all peers and all notes.
	Value protocols.Record
	// Chosen: all slots up to it hold, in the writer's log, what was chosen.
	Chosen uint64
	// EarlierVotes: the writer's earlier votes are within it.
	EarlierVotes VoteBound
}

// Command is a client's command, the value of a slot.
type Command struct {
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
	// Nonce identifies the attempt to lead in which it was first proposed; see diverged.go.
	Nonce protocols.Nonce
}

// Origin implements protocols.ClientRequest.
func (c Command) Origin() (protocols.ClientID, uint64) { return c.Client, c.Request }

// ClientCommand implements protocols.CommandCarrier.
func (c Command) ClientCommand() protocols.Command { return c.Command }

// Noop is a value that does nothing: it fills a slot that would stay a hole.
type Noop struct{}

// Handover has a member lead next: the leader of Ballot hands over to it.
type Handover struct{ Ballot Ballot }

// Prepare (1a) asks for a promise.
type Prepare struct {
	Ballot Ballot
	// From is the first slot that the sender does not know to be chosen.
	From uint64
}

// Promise (1b): the sender accepts nothing below Ballot any more.
type Promise struct {
	Ballot Ballot
	Disk   uint64
	// Chosen: all slots up to it are chosen, whether or not the sender still has them. The
	// receiver must learn them and must not propose in them.
	Chosen uint64
	// LostVotes: within this bound the sender may have cast votes it no longer knows.
	LostVotes VoteBound
	// Accepted are the sender's votes for the slots after Chosen.
	Accepted []Vote
}

// PromisePart (1b) is part of a promise whose votes do not fit in one message: the votes
// for the slots from First up to but excluding Next. A part whose Next is 0 is the last.
type PromisePart struct {
	Ballot      Ballot
	Disk        uint64
	Chosen      uint64
	LostVotes   VoteBound
	First, Next uint64
	Accepted    []Vote
}

// ContinuePrepare (1a) asks for the part of a promise that begins with a slot.
type ContinuePrepare Prepare

// Reject answers a message whose ballot is too low.
type Reject struct {
	Ballot   Ballot
	Promised Ballot
}

// Accept (2a) asks acceptors to accept values for consecutive slots.
type Accept struct {
	Ballot  Ballot
	First   uint64
	Values  []protocols.Record
	Chosen  uint64
	Lineage protocols.Nonce // see Commit
}

// Accepted (2b): the sender has accepted what was proposed in Ballot for the
// slots from First to Last.
type Accepted struct {
	Ballot      Ballot
	Disk        uint64
	First, Last uint64
}

// Commit reports that all slots up to Chosen are chosen, and the lineage of the sender's log there.
type Commit struct {
	Ballot  Ballot
	Chosen  uint64
	Lineage protocols.Nonce
}

// Heartbeat is a leader's sign of life, and asks for one.
type Heartbeat struct {
	Ballot  Ballot
	Round   uint64
	Chosen  uint64
	Lineage protocols.Nonce // see Commit
	// Padding is empty unless the leader tests large messages (gray.go).
	Padding grayfailure.Padding
}

// HeartbeatReply reports that the sender got a heartbeat while it had promised nothing
// above Ballot. With leases it grants one.
type HeartbeatReply struct {
	Ballot       Ballot
	Round        uint64
	LastLostSlot uint64
	Disk         uint64
	// StarvedBytes is the size from which on the writes that the sender forwards to this leader
	// are lost, or 0 if it has no such loss to report.
	StarvedBytes int
	// Padding is that of the message which this one answers.
	Padding grayfailure.Padding
}

// PreVote (pre-vote) asks whether a Prepare would be welcome.
type PreVote struct{ Ballot Ballot }

// PreVoteReply answers it.
type PreVoteReply struct {
	Ballot   Ballot
	Disk     uint64
	Granted  bool
	Promised Ballot
	Chosen   uint64
}

// LearnRequest asks for what was chosen from a slot on; 0: for a snapshot, whatever the sender has.
type LearnRequest struct{ From uint64 }

// Learn tells what was chosen.
type Learn struct {
	First uint64
	// Lineage is that of the sender's log before First.
	Lineage protocols.Nonce
	// Ballots and Values of the slots from First on.
	Ballots []Ballot
	Values  []protocols.Record
	// Chosen is how far the sender knows.
	Chosen uint64
}

// SnapshotRequest asks for a part of the snapshot after Slot: the Part'th, from 1.
type SnapshotRequest struct {
	Slot uint64
	Part uint32
}

// SnapshotPart is a part of a snapshot. The last also has who votes.
type SnapshotPart struct {
	Slot           uint64
	Lineage        protocols.Nonce
	Chunk          kv.Chunk
	Configurations []Configuration
	Disks          []Member
}

// SnapshotChunk implements kv.ChunkCarrier.
func (m SnapshotPart) SnapshotChunk() kv.Chunk { return m.Chunk }

// Forward hands a client's command to the leader.
type Forward Command

// ReadIndexReply asks the leader how far to execute before the reads up to Number. Life is the
// sender's: its numbers restart with each life.
type ReadIndex struct {
	Incarnation Incarnation
	Number      uint64
}

// ReadIndexReply answers it.
type ReadIndexReply struct {
	Incarnation Incarnation
	Number      uint64
	Index       uint64
}

// Meta is the metadata on disk.
type Meta struct {
	Promised Ballot
	// Disk is the serial of this disk: an older copy holds that of another disk. Boots
	// counts the boots with it.
	Disk  uint64
	Boots uint32
	// VoteLimit: all votes are within it, and no snapshot is of the state after a later slot.
	VoteLimit VoteBound
	// LostVotes: votes within it may be missing, for records were damaged.
	LostVotes VoteBound
	// DurableChosen: all slots up to it are chosen, so that what the log has there is final.
	DurableChosen uint64
}

// VoteBound is an upper limit on the slots and ballots of votes.
type VoteBound struct {
	Slot   uint64
	Ballot Ballot
}

// and returns the least bound that includes another.
func (b VoteBound) and(other VoteBound) VoteBound {
	return VoteBound{Slot: max(b.Slot, other.Slot), Ballot: max(b.Ballot, other.Ballot)}
}

// CheckDurable implements protocols.DurableClaim: a ballot is used when it is on its maker's disk.
func (m Prepare) CheckDurable(durable protocols.Disk) i18n.Message {
	return promiseKept(durable, m.Ballot)
}

// CheckDurable implements protocols.DurableClaim.
func (m Promise) CheckDurable(durable protocols.Disk) i18n.Message {
	return i18n.First(promiseKept(durable, m.Ballot), votesKept(durable, m.Accepted))
}

// CheckDurable implements protocols.DurableClaim.
func (m PromisePart) CheckDurable(durable protocols.Disk) i18n.Message {
	return i18n.First(promiseKept(durable, m.Ballot), votesKept(durable, m.Accepted))
}

// CheckDurable implements protocols.DurableClaim.
func (m ContinuePrepare) CheckDurable(durable protocols.Disk) i18n.Message {
	return promiseKept(durable, m.Ballot)
}

// CheckDurable implements protocols.DurableClaim.
func (m Accepted) CheckDurable(durable protocols.Disk) i18n.Message {
	for slot := m.First; slot <= m.Last; slot++ {
		if missing := voteKept(durable, slot, m.Ballot); missing != "" {
			return i18n.Plain(missing)
		}
	}
	return i18n.Message{}
}

func promiseKept(durable protocols.Disk, ballot Ballot) i18n.Message {
	meta, _ := durable.Meta.(Meta)
	return protocols.Unless(meta.Promised >= ballot, "the promise of ballot %v is not on disk", ballot)
}

func votesKept(durable protocols.Disk, votes []Vote) i18n.Message {
	for _, v := range votes {
		if missing := voteKept(durable, v.Slot, v.Ballot); missing != "" {
			return i18n.Plain(missing)
		}
	}
	return i18n.Message{}
}

// voteKept looks for a vote of this ballot or a later one, from the log's end.
func voteKept(durable protocols.Disk, slot uint64, ballot Ballot) string {
	if s, ok := durable.Snapshot.(Snapshot); ok && slot <= s.Slot {
		return ""
	}
	meta, _ := durable.Meta.(Meta)
	for i := len(durable.Log) - 1; i >= 0; i-- {
		if v, ok := durable.Log[i].(Vote); ok && v.Slot == slot {
			if v.Ballot >= ballot || slot <= meta.DurableChosen {
				return ""
			}
			break
		}
	}
	return fmt.Sprintf("the vote for slot %d in ballot %v is not on disk", slot, ballot)
}

// Ballot numbers an attempt to lead. A node never makes one twice: before it uses a ballot
// its own promise of it is on its disk.
type Ballot = protocols.Ballot

// These implement protocols.Advisory. Canvassing before an attempt and notifying a node that tries
// in vain only stabilize elections (election.go): acceptors rely on ballots alone.

func (PreVote) IsAdvisory()      {}
func (PreVoteReply) IsAdvisory() {}
func (Reject) IsAdvisory()       {}
