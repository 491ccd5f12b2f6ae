package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/grayfailure"
)

// Node is one Multi-Paxos replica: an acceptor, a learner and, at times, the leader (proposer).
// Per-node slices and bit sets are indexed by position in Nodes.
type Node struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Nodes lists all nodes of the cluster, whether they vote or not.
	Nodes []protocols.NodeID
	// Position is the index of Self in Nodes.
	Position int
	// Options holds the parsed parameters.
	Options Options

	// Promised is the highest ballot that the acceptor has promised. It may not be on disk yet.
	Promised Ballot
	// HighestSeen is the highest ballot that the node has seen in any message.
	HighestSeen Ballot
	// VoteLimit is an upper bound on the slots and ballots of all votes that the acceptor has cast.
	// It is stored so that, after disk damage, the node can tell what it may have lost.
	VoteLimit VoteBound
	// LostVotes is an upper bound on the slots and ballots of the votes that may be missing because
	// records were damaged.
	LostVotes VoteBound
	// DiskDamaged is true until a snapshot has replaced the damaged data found at startup.
	DiskDamaged bool
	// Incarnation holds the serial number of the node's disk and the number of times that the node
	// has started. With a different disk, the node counts as a different acceptor.
	Incarnation Incarnation
	// Storage tracks the writes in flight and the messages that wait for them.
	Storage Storage

	// Log holds the slots that have not been compacted.
	Log Log
	// Chosen is the slot up to which all slots are chosen and applied.
	Chosen uint64
	// Lineage is the checksum of the log up to Chosen. Nodes compare it to detect logs that
	// conflict because a node's disk was restored from an outdated backup; see divergence.go.
	Lineage protocols.Nonce
	// DivergedFrom is the peer whose log was found to conflict with this node's, or 0. That can
	// happen after a node's disk was restored from an outdated backup. The peer's snapshot will
	// replace this node's log.
	DivergedFrom protocols.NodeID
	// CatchUp is this node's unanswered request for chosen values that it lacks.
	CatchUp CatchUp
	// DurableChosen is the last slot of the prefix of the log that the disk showed to be chosen at
	// startup.
	DurableChosen uint64
	// LastDamagedSlot is the last slot whose vote may have been in a damaged disk record. Up to
	// this slot the log may lack the chosen values, even where the disk says that the slots are
	// chosen.
	LastDamagedSlot uint64
	// Configurations lists the successive sets of acceptors, in slot order. Configurations[0] takes
	// effect at or before Log.First.
	Configurations []Configuration
	// Disks holds, for each node in Nodes, the serial number of the disk that the cluster last
	// accepted for it. Future configurations let the node vote only with that disk, because a
	// replacement disk lacks the node's promises.
	Disks []uint64
	// Sessions is the state machine with its client sessions.
	kv.Sessions
	// Snapshot is the Snapshot on disk, or nil if there is none.
	Snapshot protocols.Record
	// Outgoing is the snapshot that other nodes are fetching from this node.
	Outgoing OutgoingSnapshot
	// Receivers lists the nodes that have been sent a snapshot, and are still catching up.
	Receivers []Receiver
	// LargeReplies holds the last large replies to each node.
	LargeReplies []LargeReply
	// Incoming is the snapshot that this node is fetching.
	Incoming IncomingSnapshot

	// Leader is the current leader, which may be this node, or 0 if the node knows of none.
	Leader protocols.NodeID
	// Silence counts the half ticks (heartbeat intervals) since a leader or candidate was heard, up
	// to Options.ElectionTimeout.
	Silence uint64
	// ElectionTimerSet is true while the election timer runs.
	ElectionTimerSet bool
	// IsSuccessor is true while a node that the leader has handed over to waits for its lease to end.
	IsSuccessor bool
	// FailedAttempts counts this node's attempts to lead since there last was a leader.
	FailedAttempts uint64
	// QuorumLossReported is true once the node has reported in the trace that too many acceptors
	// have lost their disks for a quorum to form.
	QuorumLossReported bool
	// Proposer is the state of this node's attempt to lead, or the zero value if it makes none.
	Proposer Proposer
	// Lease is the last lease that this node has granted.
	Lease LeaseGrant

	// DiskHealth detects a stalled disk (gray_failure.go).
	DiskHealth grayfailure.DiskHealth
	// Candidacy records this node's failures as a leader, which make it wait longer before it tries
	// to lead again.
	Candidacy grayfailure.Candidacy

	// Writes holds the clients' commands that wait at this node to be applied.
	Writes pending.Writes
	// AppliedChanges lists the changes of members whose clients wait at this node until they take effect.
	AppliedChanges []AppliedChange
	// Reads holds the clients' reads that wait at this node.
	Reads pending.Reads
}

// CurrentLeader returns the leader, which may be this node, or 0 if this node knows of none.
func (n *Node) CurrentLeader() protocols.NodeID { return n.Leader }

// UncommittedEntries returns the values that the node has accepted but not yet applied, in slot
// order and with nil for each hole. epoch is the ballot of the last vote in the log, or the
// promised ballot if the log is empty.
func (n *Node) UncommittedEntries() (log []protocols.Record, epoch uint64) {
	epoch = uint64(n.Promised) // if the log was cut behind a snapshot
	if last := n.Log.entryAt(n.Log.nextSlot() - 1); last != nil {
		epoch = uint64(last.Ballot)
	}
	for slot := n.Chosen + 1; slot < n.Log.nextSlot(); slot++ {
		var value protocols.Record
		if e := n.Log.entryAt(slot); e != nil {
			value = e.Value
		}
		log = append(log, value)
	}
	return log, epoch
}

// Slots returns the last slot that the node has applied, and the last in which its disk may have lost a vote, or 0.
func (n *Node) Slots() (applied, damaged uint64) { return n.Chosen, n.LostVotes.Slot }

// MergeLog takes the vote with the highest ballot in each slot, as phase 1 does. It implements protocols.MergeableLog.
func (n *Node) MergeLog(log protocols.MergeableLog) bool {
	other := log.(*Node)
	if other.Chosen > n.Chosen {
		return false
	}
	for slot := n.Chosen + 1; slot < other.Log.nextSlot(); slot++ {
		if own, e := n.Log.entryAt(slot), other.Log.entryAt(slot); e != nil && (own == nil || own.Ballot < e.Ballot) {
			n.Log.put(slot, *e)
		}
	}
	return true
}

// Options holds the parsed parameters of a Node.
type Options struct {
	// Tick is the unit in which timeouts are configured. The node's periodic timer fires, and a
	// leader sends heartbeats, every half tick.
	Tick time.Duration
	// ElectionTimeout is the number of half ticks (heartbeat intervals) of silence after which a
	// leader is presumed dead.
	ElectionTimeout uint64
	// PreVote is true if a node runs a pre-vote before it prepares a ballot.
	PreVote bool
	// Backoff is true if a node waits longer after each failed attempt to lead.
	Backoff bool
	// AllPropose is true if every node that receives a client's command starts a ballot of its own,
	// instead of forwarding the command to the leader.
	AllPropose bool
	// MaxSlot is the last slot of the log, or 0 if the log is unbounded.
	MaxSlot uint64
	// Alpha is the number of slots after which a membership change takes effect.
	Alpha uint64
	// MaxBatchSize is the maximum number of values in an Accept.
	MaxBatchSize int
	// MaxBatchesInFlight limits the length of Proposer.Batches.
	MaxBatchesInFlight int
	// Q1 is the size of a phase 1 quorum, or 0 for a majority.
	Q1 int
	// Q2 is the size of a phase 2 quorum, or 0 for a majority.
	Q2 int
	// Reads selects how read-only commands are answered.
	Reads ReadMode
	// GranterLease is how long a lease binds the node that grants it.
	GranterLease time.Duration
	// HolderLease is how long the leader relies on a lease. It is shorter to allow for clock drift.
	HolderLease time.Duration
	// GrantDurationMax is the longest time, by the leader's clock, for which a lease binds the node
	// that grants it. It is longer than GranterLease to allow for clock drift.
	GrantDurationMax time.Duration
	// SnapshotInterval is the number of slots between two snapshots.
	SnapshotInterval uint64
	// RetainedSlots is the number of applied slots that compaction keeps for lagging nodes.
	RetainedSlots uint64
	// SnapshotPartBytes is the size of one part of a snapshot.
	SnapshotPartBytes int
	// SessionTimeout is the number of half ticks (heartbeat intervals) after which an idle session
	// expires; 0 means never.
	SessionTimeout uint64
}

// Incarnation identifies one process lifetime of a node, from a start to the next crash.
type Incarnation struct {
	// Disk is the serial number of the node's disk (protocols.Disk.Serial).
	Disk uint64
	// Boots is the number of times that the node has started with this disk.
	Boots uint32
}

// ReadMode selects how read-only commands are answered.
type ReadMode uint8

// These are the ways to answer a read-only command, as selected by the parameter "reads".
const (
	// ReadLog sends a read through the log, like a write.
	ReadLog ReadMode = iota + 1
	// ReadByIndex answers a read once a round of heartbeats has confirmed the leader (read index).
	ReadByIndex
	// ReadLease answers a read under the leader's lease, and like ReadByIndex if there is no valid
	// lease.
	ReadLease
	// ReadLocal answers a read from the node's own state, however stale.
	ReadLocal
)

// Stage is the progress of a node's attempt to lead.
type Stage uint8

// The stages of an attempt to lead. The stage of a node that makes no attempt is 0.
const (
	// PreVoting means that the node asks whether a quorum would promise its ballot.
	PreVoting Stage = iota + 1
	// Preparing means that the node waits for a quorum of promises, or for the chosen slots that
	// the promises reported.
	Preparing
	// Recovering means that the node proposes again the slots that earlier leaders left open.
	Recovering
	// Established means that the leader has applied all slots that earlier leaders left open, and
	// serves clients.
	Established
)

// String names this stage of a node's attempt to become leader, such as "preparing".
func (s Stage) String() string {
	return display.Enum(uint8(s), "none", "pre-voting", "preparing", "recovering", "established")
}

// Proposer is the state of a candidate or leader in one ballot.
type Proposer struct {
	// Stage is the progress of the attempt to lead.
	Stage Stage
	// Ballot is the ballot in which this node leads or tries to lead.
	Ballot Ballot
	// Nonce is the clock reading at the start of the ballot. Each new command carries it. A node
	// whose disk was restored from a backup may reuse a ballot number, and the nonce tells the two
	// uses apart; see divergence.go.
	Nonce protocols.Nonce
	// Age counts the heartbeat intervals since the candidate last made progress in its Stage, without those in
	// which it waits for its own disk. It stops counting once the leader is established.
	Age uint64
	// Timeout is the number of half ticks (heartbeat intervals) that a candidate may spend on one
	// stage of becoming the leader, such as phase 1. A leader waits equally long for replies from a
	// quorum, but beyond the election timeout only if its phase 1 was slow.
	Timeout uint64
	// Responders is the set of nodes that have granted the pre-vote or, in later stages, promised
	// Ballot. Bit i stands for Node.Nodes[i].
	Responders uint64
	// Disks holds, for each node that has granted the pre-vote or promised the ballot, the serial
	// number of the disk with which it did so.
	Disks []uint64
	// LostVotes holds, for each node, an upper bound on the slots and ballots of the votes that it
	// may have lost to disk damage, as reported in its promise.
	LostVotes []VoteBound
	// FillUpTo is the slot up to which the leader proposes no-ops if it has no commands. It is set
	// if an acceptor has lost its votes for those slots to disk damage, because that acceptor
	// cannot count in quorums again until the slots are decided.
	FillUpTo uint64
	// MaxVoteChosen is the highest slot up to which a vote reported in phase 1 says that the log
	// was chosen (see Vote.Chosen). The leader must not fill a hole up to that slot with a no-op.
	MaxVoteChosen uint64
	// PartialPromises says, by sender, how much has arrived of a promise that is too large
	// for one message. It is nil if no such promise has begun to arrive.
	PartialPromises map[protocols.NodeID]PartialPromise
	// MaxPromiseChosen is the highest slot up to which any promise says that the log is chosen. The
	// candidate must learn the slots up to it before it proposes.
	MaxPromiseChosen uint64
	// Progress measures how long the node has waited for promises, or for the next slot to be chosen.
	Progress grayfailure.Watchdog
	// Padding is filler that makes heartbeats large, to test whether large messages get through. It
	// is sent until a quorum has echoed it, and is usually empty.
	Padding grayfailure.Padding
	// PaddingEchoes is the bit set of nodes that have answered the oversized heartbeats with which
	// the leader currently tests its links.
	PaddingEchoes uint64
	// Inherited holds the highest-ballot vote that promises reported for each slot, in slot order.
	Inherited []Vote
	// Next is the first slot for which the leader has not yet proposed a value in this ballot.
	Next uint64
	// Open tracks the votes for each slot that is proposed but not yet applied, from Node.Chosen+1
	// to Next-1.
	Open []OpenSlot
	// OpenBytes is the total size of the values that are proposed but not yet applied.
	OpenBytes int
	// Batches holds the last slot of each batch since the last heartbeat that is not chosen yet.
	Batches []uint64
	// Peers holds what has been sent to each node. It is nil until phase 1 is complete.
	Peers []Peer
	// Queue holds the values that wait to be proposed.
	Queue []protocols.Record
	// Pending maps each client to the sequence number of its last request that is queued or
	// proposed, and not yet executed.
	Pending map[protocols.ClientID]uint64
	// Activity finds the client sessions that have been idle for too long.
	Activity kv.IdleTracker
	// Round is the number of the latest round of heartbeats.
	Round uint64
	// SentAt holds the local times at which the last maxTrackedRounds rounds of heartbeats began,
	// indexed by round modulo maxTrackedRounds. Read leases are counted from those times.
	SentAt []time.Duration
	// AckedRound holds the last round of heartbeats that each node has answered.
	AckedRound []uint64
	// AckedDisk holds the serial number of the disk that each node reported in its last reply to a
	// heartbeat.
	AckedDisk []uint64
	// Silence holds the number of half ticks (heartbeat intervals) since each node last answered a
	// heartbeat.
	Silence []uint64
	// Disconnected is the bit set of nodes whose connection has broken since they last answered a heartbeat.
	Disconnected uint64
	// GrantExpiry holds the local time up to which the leader relies on each node's lease grant.
	GrantExpiry []time.Duration
	// LeaseExpiry is the local time at which the leader's lease ends, as last reported in the
	// trace, or 0 if it has had none.
	LeaseExpiry time.Duration
	// Reads are the ReadIndex requests that wait for a round of heartbeats, oldest first.
	Reads pending.IndexRequests
	// LastReceipted is the last slot that a heartbeat has had a receipt for.
	LastReceipted uint64
}

// newProposer returns the state of a candidate that starts phase 1 of ballot.
func (n *Node) newProposer(now time.Duration, ballot Ballot) Proposer {
	return Proposer{
		Stage: Preparing, Ballot: ballot, Nonce: protocols.Nonce(now), Disks: make([]uint64, len(n.Nodes)), LostVotes: make([]VoteBound, len(n.Nodes)),
		FillUpTo:   n.openLostVotes().Slot,
		AckedRound: make([]uint64, len(n.Nodes)), AckedDisk: make([]uint64, len(n.Nodes)), Silence: make([]uint64, len(n.Nodes)),
		Pending: map[protocols.ClientID]uint64{}, Timeout: n.attemptTimeout(),
	}
}

// OpenSlot is a slot that the leader has proposed and not yet applied.
type OpenSlot struct {
	// Votes is the bit set of nodes that have accepted the value.
	Votes uint64
	// Chosen is true once Votes is a phase 2 quorum.
	Chosen bool
	// Age counts the half ticks (heartbeat intervals) since the value was proposed.
	Age uint64
}

// isLeader reports whether the node is the established leader.
func (n *Node) isLeader() bool { return n.Proposer.Stage == Established }

// positionOf returns the index of a node in n.Nodes, and whether the node is listed there.
func (n *Node) positionOf(id protocols.NodeID) (position int, ok bool) {
	position = slices.Index(n.Nodes, id)
	return position, position >= 0
}
