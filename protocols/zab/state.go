package zab

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/grayfailure"
)

// Node is one server of a Zab ensemble. All votes have the same weight, and a node's ID is
// ZooKeeper's server id (sid).
type Node struct {
	// Self is this node's ID.
	Self protocols.NodeID
	// Nodes lists the configured nodes in increasing order of ID, followed by those that this node has
	// learned of since it started. A node's index in Nodes is called its position, and never changes.
	// Every slice with one entry per node is indexed by position.
	Nodes []protocols.NodeID
	// Position is the index of Self in Nodes.
	Position int
	// Options holds the parsed protocol parameters.
	Options Options

	// Disks holds the ID of the disk that each node in Nodes last reported, including this node's
	// own. A member whose disk was replaced does not count toward a quorum.
	Disks []DiskID

	// ActiveConfig is the latest configuration that is known to be committed.
	ActiveConfig QuorumVerifier
	// PendingConfig is a later configuration in the log that is not known to be committed. Its
	// Quorum is 0 if there is none.
	PendingConfig QuorumVerifier
	// DiskSerial is the serial number of this node's disk. It changes when the disk is replaced.
	DiskSerial DiskID
	// LastZxidBeforeDamage is 0 if the log is intact. Otherwise it is the last zxid that the log
	// may have held before records were damaged, or unknownZxid.
	LastZxidBeforeDamage Zxid
	// Checkpoint is the end of the history that the node has adopted with CurrentEpoch, or that of a later snapshot. What
	// it has acknowledged after that is from CurrentEpoch, so unreadable records at the end of the log can be numbered.
	Checkpoint Zxid
	// DamagedTail holds the log from its first damaged record on, until peers have supplied the
	// missing records or a leader's history replaces them (repair.go).
	DamagedTail DamagedTail

	// Diverged is true if this node's history conflicts with the leader's, so that the node must
	// request a snapshot (divergence.go).
	Diverged bool

	// QuorumLossReported is true if the node has reported that a majority of the voters' disks is
	// lost.
	QuorumLossReported bool

	// Halted is true if the node ignores all events until it is restarted, because its disk is
	// unusable.
	Halted bool
	// Role is looking, following, leading or observing. It is 0 before recovery.
	Role Role
	// Phase is the phase of Zab that the node is in. It is 0 while the node is looking.
	Phase Phase

	// AcceptedEpoch is the highest epoch that this node has accepted (f.p in the Zab paper). The
	// node takes part in no lower epoch. The value may not be on disk yet.
	AcceptedEpoch Epoch
	// CurrentEpoch is the epoch of the last leader whose history this node adopted (f.a in the Zab
	// paper). The value may not be on disk yet.
	CurrentEpoch Epoch
	// Incarnation counts how often the node has started with this disk.
	Incarnation uint32
	// Attempts counts the node's attempts to join a leader since it started.
	Attempts uint32

	// History is the part of the transaction log that is in memory.
	History History
	// SavedSnapshot describes the last snapshot that was written to disk. Its State field is nil,
	// to save memory.
	SavedSnapshot Snapshot
	// Storage tracks which writes have reached the disk.
	Storage Storage
	// Election is the state of fast leader election.
	Election Election
	// Following holds the state of the connection to the leader. It is the zero value unless the
	// node is following or observing.
	Following FollowerState
	// Leading holds the state that only a leader needs. It is the zero value on other nodes.
	Leading LeaderState
	// HandoverEpoch is the epoch of a leader that has stepped down in favor of a named successor.
	// It is reset to 0 once the next epoch is established or an election begins.
	HandoverEpoch Epoch
	// EarlyFollowers holds, for each node in Nodes, any request to follow (FOLLOWERINFO) that
	// arrived before this node knew whether it would lead. An entry whose Attempt is 0 is empty.
	EarlyFollowers []FollowerInfo

	// Sessions is the replicated state: the state machine and the clients' sessions.
	kv.Sessions
	// Writes holds the clients' writes that wait at this node.
	Writes pending.Writes
	// Reads holds their reads.
	Reads pending.Reads
	// TouchedClients lists the clients that have read at this node, unknown to the leader, since
	// its last Touch. Without the next one, the leader would expire their sessions.
	TouchedClients []protocols.ClientID

	// DiskHealth detects a stalled disk (gray_failure.go).
	DiskHealth grayfailure.DiskHealth
	// Candidacy records this node's failures as a leader, which make it back off in elections.
	Candidacy grayfailure.Candidacy
	// BackingOff is true while the node votes only for other nodes, because it has failed as a
	// leader.
	BackingOff bool
	// Seal is the latest seal of the log (seal.go). It may not be on disk yet.
	Seal Seal
	// Now is the clock reading during a step, for flow control. It is 0 between steps.
	Now time.Duration
}

// UncommittedEntries returns the logged transactions that the node has not yet applied, and its
// current epoch. Between a restart and the synchronization with a leader, that is every transaction
// after the snapshot.
func (n *Node) UncommittedEntries() (log []protocols.Record, epoch uint64) {
	for _, entry := range n.History.Entries[n.History.Applied+1-n.History.First:] {
		log = append(log, entry.Transaction)
	}
	return append(log, n.DamagedTail.Records...), uint64(n.CurrentEpoch)
}

// CurrentLeader returns the established leader that this node follows or is, or 0 if there is none.
func (n *Node) CurrentLeader() protocols.NodeID {
	switch {
	case !n.isServing():
		return 0
	case n.Role == LeadingFollowers:
		return n.Self
	}
	return n.Following.Leader
}

// CountSyncedLearners returns how many followers and observers are synchronized with this node.
// Both are 0 unless the node leads.
func (n *Node) CountSyncedLearners() (followers, observers int) {
	for position, learner := range n.Leading.Learners {
		switch {
		case learner.Stage != Serving || position == n.Position:
		case n.isVoter(position):
			followers++
		default:
			observers++
		}
	}
	return followers, observers
}

// Options holds the parsed protocol parameters of a Node.
type Options struct {
	// Tick is the unit of all timeouts (ZooKeeper's tickTime).
	Tick time.Duration
	// SyncLimit is the number of ticks without contact after which a leader, follower or observer
	// gives up.
	SyncLimit uint64
	// InitLimit is the number of ticks for which synchronization may make no progress.
	InitLimit uint64
	// FinalizeWait is how long a node with a quorum of votes waits for a better vote.
	FinalizeWait time.Duration
	// LocalReads makes the node answer reads from its own state, which may be stale.
	LocalReads bool
	// CounterMax is the highest counter of a zxid. A leader that reaches it begins a new epoch.
	CounterMax uint32
	// SnapCount is the number of delivered transactions after which a node takes a snapshot, unless
	// they are small compared with a large state. Zero disables snapshots.
	SnapCount uint64
	// CommitLogCount is the number of delivered transactions that stay in memory, so that a lagging
	// follower can catch up without a snapshot.
	CommitLogCount uint64
	// SnapChunk is the size in bytes of the parts in which a snapshot is sent.
	SnapChunk int
	// ReadWindow is the maximum number of a learner's unanswered requests for a read index.
	ReadWindow int
	// SessionTimeout is the number of ticks after which a leader expires the session of a silent
	// client. Zero disables expiry.
	SessionTimeout uint64
}

// Role says whether a node is looking for a leader, following, leading or observing (ZooKeeper's
// ServerState).
type Role uint8

// These are the roles of a node. A node that follows or observes is called a learner.
const (
	// Looking means that the node has no leader and takes part in an election.
	Looking Role = iota + 1
	// FollowingLeader means that the node follows a leader and votes on its proposals.
	FollowingLeader
	// LeadingFollowers means that the node is the leader, or was elected and is establishing its
	// epoch.
	LeadingFollowers
	// ObservingLeader means that the node receives a leader's committed transactions but has no
	// vote.
	ObservingLeader
)

// String returns ZooKeeper's name of the role, in lower case.
func (r Role) String() string {
	return display.Enum(uint8(r), "none", "looking", "following", "leading", "observing")
}

// Phase is the phase of Zab that a leader, follower or observer has reached in its epoch. It is 0
// for a looking node.
type Phase uint8

// These are the three phases of the Zab paper, in order.
const (
	// Discovery is the phase in which a quorum accepts the new leader's epoch.
	Discovery Phase = iota + 1
	// Synchronization is the phase in which the followers adopt the leader's history.
	Synchronization
	// Broadcast is the phase in which the leader proposes and commits new transactions.
	Broadcast
)

// String returns the name of the phase.
func (p Phase) String() string {
	return display.Enum(uint8(p), "none", "discovery", "synchronization", "broadcast")
}

// FollowerState is the state of one attempt by a follower or observer to join and follow a leader.
type FollowerState struct {
	// Leader is the node that is being followed.
	Leader protocols.NodeID
	// Attempt is the sequence number of this attempt to join the leader. The node never reuses a
	// number, not even after a restart.
	Attempt uint64
	// Stage is the step of discovery or synchronization that this node has reached in joining
	// Leader.
	Stage FollowerStage
	// Epoch is the leader's epoch. It is 0 until LEADERINFO arrives.
	Epoch Epoch
	// CountsForQuorum is true if the leader may count this node's ACKEPOCH toward its quorum. That
	// requires that the node accepted the epoch for the first time during this attempt to join. The
	// rule keeps two leaders with the same epoch from both counting the node.
	CountsForQuorum bool
	// AwaitedWrite is the sequence number of the disk write that must complete before the node
	// takes the next step in joining the leader.
	AwaitedWrite uint64
	// SyncMode is how the leader synchronized the log: DIFF, TRUNC, TRUNC+DIFF or SNAP.
	SyncMode string
	// Snap is the leader's SNAP message, which announced the snapshot that is being received.
	Snap Snap
	// Parts collects the parts of the snapshot that is being received from the leader.
	Parts kv.Assembly
	// Committed is the highest zxid that the leader has announced as committed.
	Committed Zxid
	// Acked is the last zxid acknowledged to the leader.
	Acked Zxid
	// SilentTicks counts the ticks since the last bytes from the leader.
	SilentTicks uint64
	// Failure says why the node has closed the connection, if it now waits for initLimit before it looks
	// for a leader again. Leader is 0 in that time.
	Failure string
}

// FollowerStage is a step in the attempt of a follower or observer to join a leader. Later steps
// have higher values.
type FollowerStage uint8

// These are the stages of an attempt to join a leader, in order.
const (
	// PersistingIncarnation means that the node waits for its restart count to reach the disk
	// before it contacts the leader.
	PersistingIncarnation FollowerStage = iota + 1
	// AwaitingLeaderInfo means that the node has sent FOLLOWERINFO and waits for LEADERINFO.
	AwaitingLeaderInfo
	// PersistingAcceptedEpoch means that the node waits for acceptedEpoch to reach the disk.
	PersistingAcceptedEpoch
	// AwaitingSyncMode means that the node has sent ACKEPOCH and waits for DIFF, TRUNC or SNAP.
	AwaitingSyncMode
	// ReceivingSnapshot means that the node waits for the parts of a snapshot.
	ReceivingSnapshot
	// ReceivingHistory means that the node logs proposals until NEWLEADER arrives.
	ReceivingHistory
	// PersistingHistory means that the node waits for the leader's history to reach the disk.
	PersistingHistory
	// PersistingCurrentEpoch means that the node waits for currentEpoch to reach the disk.
	PersistingCurrentEpoch
	// NewLeaderAcked means that the node has acknowledged NEWLEADER. Node.Phase shows whether
	// UPTODATE has arrived.
	NewLeaderAcked
)

// LeaderState is the state that a leader keeps for its epoch.
type LeaderState struct {
	// Epoch is the epoch that the leader proposes or leads. It is 0 until a quorum has reported its
	// accepted epochs.
	Epoch Epoch
	// MaxAcceptedEpoch is the highest accepted epoch reported before Epoch was chosen.
	MaxAcceptedEpoch Epoch
	// Nonce is the clock reading at the time when Epoch was chosen. Every transaction carries it,
	// to tell apart two epochs that got the same number after a disk was restored from an older
	// copy (divergence.go).
	Nonce protocols.Nonce
	// EpochWrite is the sequence number of the latest disk write that stores Epoch. The leader
	// makes two: one as acceptedEpoch, and later one as currentEpoch.
	EpochWrite uint64
	// HistoryWrite is the sequence number of the disk write after which the leader's whole log from
	// earlier epochs is on disk.
	HistoryWrite uint64
	// AcceptedEpochDurable is true once Epoch is on disk as acceptedEpoch.
	AcceptedEpochDurable bool
	// HistoryDurable is true once the leader's whole log from earlier epochs is on disk, and the
	// write of its new epoch as currentEpoch has begun.
	HistoryDurable bool
	// CurrentEpochDurable is true once Epoch is on disk as currentEpoch.
	CurrentEpochDurable bool
	// Learners holds the leader's view of each node in Node.Nodes, including the leader itself.
	Learners []Learner
	// Counter is the low 32 bits of the zxid of the leader's last proposal: the number of proposals
	// in this epoch.
	Counter uint32
	// Committed is the last committed zxid.
	Committed Zxid
	// Progress measures how long the leader has waited to establish its epoch or to commit.
	Progress grayfailure.Watchdog
	// Probe is the leader's running test of whether large messages reach a quorum. It is the zero
	// value if no test is running.
	Probe Probe
	// Successor is the node that an operator has asked to become the next leader, or 0.
	Successor protocols.NodeID
	// HalfTicks counts the ping intervals, of half a tick each, since the node began to lead.
	HalfTicks uint64
	// PhaseStartTick is the tick of the last progress toward establishing the epoch.
	PhaseStartTick uint64
	// Round is the number of the latest round of pings.
	Round uint64
	// ConfirmedRound is the latest round of pings that a quorum has answered.
	ConfirmedRound uint64
	// Reads lists, in order of arrival, the reads that wait for a round of pings.
	Reads pending.IndexRequests
	// LastReceipted is the last zxid that a ping has had a receipt for.
	LastReceipted Zxid
	// Activity records when each client was last heard from, so that idle sessions can expire. It
	// is reset in each epoch, so that a new leader gives every session its full timeout.
	Activity kv.IdleTracker
}

// Learner is a leader's view of one follower or observer (ZooKeeper's LearnerHandler).
type Learner struct {
	// Stage says how far the follower or observer has got in joining this leader. It is 0 if that
	// node is not connected.
	Stage LearnerStage
	// Attempt is the sequence number of the follower or observer's current attempt to join the
	// leader. Messages of earlier attempts are dropped.
	Attempt uint64
	// LastZxid is the end of the follower or observer's log, as reported in ACKEPOCH.
	LastZxid Zxid
	// Diverged is true if the follower or observer has asked for a snapshot because its log
	// conflicts with the leader's.
	Diverged bool
	// Chunks holds the snapshot that is being sent to this follower or observer.
	Chunks []kv.Chunk `cost:"data"`
	// Transfer says which of them have been sent.
	Transfer catchup.Transfer
	// CatchUp says up to which zxid the learner has received the log, and whether it keeps up.
	CatchUp catchup.Progress
	// Durability says whether its disk keeps up with the commits.
	Durability catchup.Durability
	// HeldChange is a change of members that it has forwarded, and that waits for probeDisks. Its Client is 0 if there is none.
	HeldChange Request
	// IsSyncing is true from the learner's first report of progress until it acknowledges NEWLEADER.
	IsSyncing bool
	// Window holds the transactions that may still be in the link. It only measures, and holds none back.
	Window flow.Window
	// Acked is the last zxid that the follower or observer is known to have on disk.
	Acked Zxid
	// LastSent is the last zxid that the leader has sent to this node. It is kept up to date only
	// for observers, not for followers.
	LastSent Zxid
	// AnsweredRound is the latest round of pings that the follower or observer has answered.
	AnsweredRound uint64
	// PaddedRound is the round of the last padded ping on this connection. A probe needs only one, because
	// later pings cannot overtake it, and more would fill a thin link.
	PaddedRound uint64
	// HeardTick is the tick at which the follower or observer was last heard, or else was sent LEADERINFO.
	HeardTick uint64
	// Contact says until when the learner is known to have followed this leader.
	Contact Contact
	// ReportedEpoch is true if this follower reported its accepted epoch (FOLLOWERINFO) before the
	// leader chose the new one. It stays true after a disconnection, because the report counts for
	// the whole epoch.
	ReportedEpoch bool
	// AckedEpoch is true if this follower has accepted the leader's epoch (ACKEPOCH) and counts
	// toward the quorum that ends discovery.
	AckedEpoch bool
	// AckedNewLeader is true if the follower or observer counts toward the quorum that acknowledges
	// NEWLEADER.
	AckedNewLeader bool
}

// LearnerStage says how far a leader has got in its handshake with one follower or observer. Later
// stages have higher values.
type LearnerStage uint8

// These are the stages of a learner (follower or observer), as its leader sees them. A learner that
// is not connected has stage 0.
const (
	// FollowerInfoReceived means that the learner has connected by sending FOLLOWERINFO.
	FollowerInfoReceived LearnerStage = iota + 1
	// LeaderInfoSent means that the leader has sent LEADERINFO and waits for ACKEPOCH.
	LeaderInfoSent
	// AckEpochReceived means that the follower has accepted the epoch (ACKEPOCH), and the leader
	// waits until a quorum has done so.
	AckEpochReceived
	// AheadOfLeader means that the follower's ACKEPOCH showed a more recent history than the
	// leader's. The follower does not count toward the quorum that ends discovery, and waits for
	// others to form it.
	AheadOfLeader
	// SendingSnapshot means that the leader sends the parts of a snapshot as the follower or
	// observer requests them.
	SendingSnapshot
	// NewLeaderSent means that the leader has sent its history and NEWLEADER, and now forwards new
	// proposals.
	NewLeaderSent
	// Serving means that the follower or observer has acknowledged NEWLEADER.
	Serving
)

// positionOf returns the index of id in n.Nodes, and whether id is there.
func (n *Node) positionOf(id protocols.NodeID) (position int, ok bool) {
	position = slices.Index(n.Nodes, id)
	return position, position >= 0
}

// isLearner reports whether the node follows or observes a leader.
func (n *Node) isLearner() bool { return n.Role == FollowingLeader || n.Role == ObservingLeader }

// isServing reports whether the node is in the broadcast phase of an established epoch.
func (n *Node) isServing() bool { return n.Phase == Broadcast }
