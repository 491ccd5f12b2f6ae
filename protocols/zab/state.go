package zab

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
)

// Node is one server of the ensemble. Every vote counts the same; a node's id
// is its server id (sid).
type Node struct {
	Self protocols.NodeID
	// Nodes holds all nodes in increasing order; Position is the index of Self. Slices with
	// one entry per node are indexed by position.
	Nodes    []protocols.NodeID
	Position int
	Options  Options

	// Disks gives, by position, the disk each node was last heard with, including this
	// node's own (protocols.Disk.Serial), or damagedDisk or unknownDisk.
	Disks []Disk

	// Active is the last configuration known to be committed; Pending is a later one in the
	// log, not yet known to be.
	Active  Electorate
	Pending Electorate
	// Serial is the serial of the node's disk. Had is nonzero if the log has lost transactions: it
	// is then the last one it had, or unknown. Torn is the part after the first damaged record, and
	// may be mended (repair.go); once a leader that has it is found, the log is cut there.
	Serial Disk
	Had    Zxid
	Torn   Torn

	// Diverged: the node's history is not the leader's, and will be replaced (diverged.go).
	Diverged bool

	// Bereft: the node has reported that most voting disks are lost.
	Bereft bool

	// Halted says that the node found its disk broken, or a member that is not among its
	// Nodes (Unknown), and does nothing more.
	Halted  bool
	Unknown protocols.NodeID
	Role    Role
	Phase   Phase

	// AcceptedEpoch is the highest epoch that this node promised not to go below;
	// CurrentEpoch is that of the last leader whose history it adopted. They are on disk
	// once Stable says so.
	AcceptedEpoch Epoch
	CurrentEpoch  Epoch
	// Life counts the node's boots, Attempts its attempts to join a leader since boot.
	Life     uint32
	Attempts uint32

	History History
	// Saved is the last snapshot that was given to the disk, without its State.
	Saved    Snapshot
	Stable   Stable
	Election Election
	// Following is the zero value unless the node is following or observing,
	// Leading unless it is leading.
	Following Following
	Leading   Leading
	// HandedOver is the epoch whose leader handed over, from then on until the
	// next is established; else 0.
	HandedOver Epoch
	// Parked holds, by position, what this node's followers sent before it knew that it
	// leads; Attempt 0 marks an empty entry.
	Parked []FollowerInfo

	kv.Sessions
	// Writes are the commands that this node proposed or handed to its
	// leader, or will when a handover is over; Reads those whose read index
	// it waits for; both in the order asked.
	Writes []Write
	Reads  []Read
	// ReadsAsked numbers the reads since boot.
	ReadsAsked uint64
	// Touched are the clients heard since the last ping that no other message reports to
	// the leader.
	Touched []protocols.ClientID

	// DiskHealth detects a stalled disk (gray.go).
	DiskHealth grayfailure.DiskHealth
	// Candidacy says whether the node gives way to other candidates.
	Candidacy grayfailure.Candidacy
	// BackingOff is true while the node, giving way, votes for others only.
	BackingOff bool
	// Starvation detects forwarded writes that never reach the leader.
	Starvation grayfailure.Starvation
}

// UncommittedEntries implements protocols.UncommittedLog. After a restart, and until it has a leader, that is all
// that follows the snapshot.
func (n *Node) UncommittedEntries() (log []protocols.Record, epoch uint64) {
	for _, entry := range n.History.Entries[n.History.Applied+1-n.History.First:] {
		log = append(log, entry.Transaction)
	}
	return append(log, n.Torn.Records...), uint64(n.CurrentEpoch)
}

// CurrentLeader implements protocols.Replicator.
func (n *Node) CurrentLeader() protocols.NodeID {
	switch {
	case !n.serving():
		return 0
	case n.Role == LeadingFollowers:
		return n.Self
	}
	return n.Following.Leader
}

// Synchronized returns how many followers and observers are up to date with this node, if it leads.
func (n *Node) Synchronized() (followers, observers int) {
	for position, learner := range n.Leading.Learners {
		switch {
		case learner.Stage != Serving || position == n.Position:
		case n.voter(position):
			followers++
		default:
			observers++
		}
	}
	return followers, observers
}

// Options are the parameters of a Node, parsed.
type Options struct {
	Tick time.Duration
	// SyncLimit and InitLimit are numbers of ticks.
	SyncLimit, InitLimit uint64
	FinalizeWait         time.Duration
	// LocalReads answers reads from the node's own state, however stale.
	LocalReads bool
	// CounterMax is the counter after which an epoch is used up.
	CounterMax uint32
	// SnapCount is the most transactions delivered between two snapshots, 0
	// for none; CommitLogCount the number of those delivered that the log
	// keeps in front of a snapshot; SnapChunk the size of a part of a
	// snapshot that is sent, in bytes.
	SnapCount      uint64
	CommitLogCount uint64
	SnapChunk      int
	// SnapWindow is how many parts of a snapshot are sent ahead of what the
	// receiver has asked for.
	SnapWindow uint32
	// SessionTimeout is the number of ticks after which a leader ends the
	// session of a client that is silent; 0: it does not.
	SessionTimeout uint64
}

// Role is what a node is doing.
type Role uint8

// The roles.
const (
	Looking Role = iota + 1
	FollowingLeader
	LeadingFollowers
	ObservingLeader
)

// String returns ZooKeeper's word, in lower case.
func (r Role) String() string {
	return display.Enum(uint8(r), "none", "looking", "following", "leading", "observing")
}

// Phase is how far a learner or leader has got in its epoch; it is 0 for a looking node.
type Phase uint8

// The phases.
const (
	Discovery Phase = iota + 1
	Synchronization
	Broadcast
)

// String names the phase.
func (p Phase) String() string {
	return display.Enum(uint8(p), "none", "discovery", "synchronization", "broadcast")
}

// Following is what a learner, that is a follower or an observer, knows of its
// attempt to follow one leader.
type Following struct {
	Leader protocols.NodeID
	// Attempt is unique among all attempts this node ever makes.
	Attempt uint64
	Stage   FollowerStage
	// Epoch is the leader's, 0 before LEADERINFO.
	Epoch Epoch
	// Counted says that this attempt accepted Epoch: only one leader may
	// count a node's ACKEPOCH of an epoch.
	Counted bool
	// Await is the number of the disk write that the stage waits for.
	Await uint64
	// How is the way the history was brought up to date.
	How string
	// Snap is the SNAP whose Parts are arriving.
	Snap  Snap
	Parts kv.Assembly
	// Committed is the highest zxid that the leader called committed.
	Committed Zxid
	// Acked is the last zxid acknowledged to the leader.
	Acked Zxid
	// Silence counts the ticks since the leader was heard.
	Silence uint64
}

// FollowerStage orders what a follower goes through.
type FollowerStage uint8

// The stages of a follower.
const (
	// Connecting: the boot number is not yet on disk.
	Connecting FollowerStage = iota + 1
	// Introduced: FOLLOWERINFO is sent, LEADERINFO is to come.
	Introduced
	// Accepting: acceptedEpoch is not yet on disk.
	Accepting
	// Promised: ACKEPOCH is sent, DIFF, TRUNC or SNAP is to come.
	Promised
	// Loading: the parts of a snapshot are to come.
	Loading
	// Receiving: proposals and then NEWLEADER are to come.
	Receiving
	// Recording: the history is not yet on disk.
	Recording
	// Adopting: currentEpoch is not yet on disk.
	Adopting
	// Adopted: NEWLEADER is acknowledged; Phase shows whether UPTODATE came.
	Adopted
)

// Leading is what a leader knows of its epoch.
type Leading struct {
	// Epoch is 0 until a quorum has reported its accepted epochs; EpochSeen is the highest
	// of those.
	Epoch     Epoch
	EpochSeen Epoch
	// Nonce is what the clock read when Epoch was chosen.
	Nonce protocols.Nonce
	// EpochWrite and HistoryWrite are the numbers of the disk writes that
	// the epoch and the initial history wait for; Recorded says that the
	// second was waited for and currentEpoch written, Adopted that both are on
	// disk.
	EpochWrite   uint64
	HistoryWrite uint64
	Promised     bool
	Recorded     bool
	Adopted      bool
	// Learners has one entry per node, including this one.
	Learners []Learner
	// Counter is that of the last proposal, Committed the last zxid committed.
	Counter   uint32
	Committed Zxid
	// Progress measures how long the leader has waited to establish its epoch or to commit.
	Progress grayfailure.Watchdog
	// Probe is the running test of large messages, if any.
	Probe Probe
	// Successor is the operator's choice of leader, or 0.
	Successor protocols.NodeID
	// HalfTicks counts the heartbeats; Since is the tick when the phase began or a follower
	// made progress on a snapshot.
	HalfTicks uint64
	Since     uint64
	// Round numbers the rounds of pings, Confirmed is the last that a quorum
	// answered.
	Round     uint64
	Confirmed uint64
	// Reads wait for a round of pings, in the order asked.
	Reads []ReadWaiting
	// Activity records when clients were last heard. It is reset in each epoch, so that a
	// new leader gives every session its full timeout.
	Activity kv.IdleTracker
}

// Learner is what a leader knows of one other node.
type Learner struct {
	Stage   LearnerStage
	Attempt uint64
	// LastZxid is the end of the learner's log when it promised; Diverged says that this
	// log is unusable.
	LastZxid Zxid
	Diverged bool
	// Snap is the snapshot that it is getting, Chunks its parts that are still
	// to be sent.
	Snap   Zxid
	Chunks []kv.Chunk
	// Fetched is true once it has confirmed parts of that snapshot by asking for more.
	Fetched bool
	// Acked is the zxid up to which its log is known to be on its disk.
	Acked Zxid
	// Sent is the last transaction sent to an observer.
	Sent Zxid
	// Ponged is the last round of pings it answered.
	Ponged uint64
	// Joined and Deadline are ticks: when it connected or made progress on a snapshot, and
	// by when it must be heard again.
	Joined   uint64
	Deadline uint64
	// Due is a zxid that it must acknowledge by the tick DueTick.
	Due     Zxid
	DueTick uint64
	// Informed, Promised and Synced say that it counts for the quorum of
	// FOLLOWERINFO, ACKEPOCH and ACK of NEWLEADER. They outlast its
	// connection: what was promised in an epoch stays promised.
	Informed bool
	Promised bool
	Synced   bool
}

// LearnerStage orders what a leader goes through with a learner.
type LearnerStage uint8

// The stages of a learner. One that is not connected has stage 0.
const (
	// Joined: FOLLOWERINFO came.
	Joined LearnerStage = iota + 1
	// Invited: LEADERINFO is sent.
	Invited
	// Waiting: ACKEPOCH came; a quorum of them is awaited.
	Waiting
	// Ahead: the same, for a learner whose history is better than the leader's; it does not
	// count toward the quorum.
	Ahead
	// Fetching: the parts of a snapshot are sent as it asks for them.
	Fetching
	// Syncing: all up to NEWLEADER is sent, proposals are forwarded.
	Syncing
	// Serving: NEWLEADER is acknowledged.
	Serving
)

// lookup returns the position of a node.
func (n *Node) lookup(id protocols.NodeID) (position int, ok bool) {
	position = slices.Index(n.Nodes, id)
	return position, position >= 0
}

// learns reports whether the node follows or observes.
func (n *Node) learns() bool { return n.Role == FollowingLeader || n.Role == ObservingLeader }

// serving reports whether the node takes part in an established epoch.
func (n *Node) serving() bool { return n.Phase == Broadcast }
