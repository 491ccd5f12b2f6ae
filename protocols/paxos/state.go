package paxos

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/kv"
)

// Node is one replica: acceptor, learner and, at times, the leader (proposer). Per-node
// slices and bit sets are indexed by position in Nodes.
type Node struct {
	Self     protocols.NodeID
	Nodes    []protocols.NodeID
	Position int
	Options  Options

	// The acceptor. Promised is on disk when Stable says so; Seen is the
	// highest ballot ever heard of.
	Promised Ballot
	Seen     Ballot
	// Limit and Unsure are those of Meta. Torn: something on the disk is damaged.
	Limit, Unsure VoteBound
	Torn          bool
	// Life names the disk (protocols.Disk.Serial), and with it the acceptor that
	// the node is.
	Life   Incarnation
	Stable Stable

	// The learner. All slots up to Chosen are chosen and applied; Log holds those not yet
	// dropped.
	Log    Log
	Chosen uint64
	// Lineage is the log's lineage up to Chosen. Apart is the node whose differing log is
	// to replace this node's, 0 if there is none (diverged.go).
	Lineage  protocols.Nonce
	Apart    protocols.NodeID
	Catching Catching
	// Settled is how far the log is chosen according to the disk. The log has the chosen
	// values, except perhaps in slots up to Doubt, which a damaged record may concern.
	Settled, Doubt uint64
	// Configurations are in slot order; the first is that of slot Log.First or an earlier
	// one. Disks are the disks that nodes vote with in future configurations.
	Configurations []Configuration
	Disks          []uint64
	kv.Sessions
	// Snapshot is the one on disk, a Snapshot; nil if there is none.
	Snapshot  protocols.Record
	Serving   Serving
	Receiving Receiving

	// The leader that this node follows, itself included; 0 if it knows none.
	Leader protocols.NodeID
	// Silence counts half ticks since a leader or a candidate was heard, up
	// to the timeout. Armed says that the election timer runs; Failures
	// counts the attempts to lead that came to nothing.
	Silence  uint64
	Armed    bool
	Failures uint64
	// Bereft: the node has reported that most voting disks are lost.
	Bereft  bool
	Leading Leading
	Lease   Grant

	// DiskHealth detects a stalled disk (gray.go).
	DiskHealth grayfailure.DiskHealth
	// Candidacy says whether the node gives way to other candidates.
	Candidacy grayfailure.Candidacy
	// Starvation detects forwarded writes that never reach the leader.
	Starvation grayfailure.Starvation
	// Unhelpful is the set of nodes whose promises made the last attempts wait in vain for chosen slots.
	Unhelpful uint64

	// Waits are the commands that clients asked of this node, Reads the reads
	// whose index it waits for, both in the order asked.
	Waits      []Wait
	Reads      []Read
	ReadsAsked uint64
	ReadAsked  uint64 // the last one that the leader was asked about
}

// CurrentLeader implements protocols.Replicator.
func (n *Node) CurrentLeader() protocols.NodeID { return n.Leader }

// UncommittedEntries implements protocols.UncommittedLog. The epoch is that of the last vote.
func (n *Node) UncommittedEntries() (log []protocols.Record, epoch uint64) {
	epoch = uint64(n.Promised) // if the log was cut behind a snapshot
	if last := n.Log.at(n.Log.next() - 1); last != nil {
		epoch = uint64(last.Ballot)
	}
	for slot := n.Chosen + 1; slot < n.Log.next(); slot++ {
		var value protocols.Record
		if e := n.Log.at(slot); e != nil {
			value = e.Value
		}
		log = append(log, value)
	}
	return log, epoch
}

// Options are the parameters of a Node, parsed.
type Options struct {
	Tick time.Duration
	// Election is the timeout, in half ticks.
	Election   uint64
	Canvass    bool
	Backoff    bool
	AllPropose bool
	// Slots is the last slot, 0 if there is none.
	Slots  uint64
	Alpha  uint64
	Batch  int
	Window int // of batches under way
	// Q1 and Q2 are the sizes of the quorums, 0 for a majority.
	Q1, Q2 int
	Reads  ReadMode
	// Lease is how long a grant binds the granter, LeaseHeld how long the holder relies on
	// it.
	Lease, LeaseHeld time.Duration
	// Compact is how many slots are executed between two snapshots, Retain
	// how many executed ones are kept for those who lag.
	Compact, Retain uint64
	Part            int // size of a part of a snapshot
	// Session is the number of half ticks after which the session of a silent
	// client ends, 0: never.
	Session uint64
}

// Incarnation is one life of a node: the disk that it has, and how often it booted with it.
type Incarnation struct {
	Disk  uint64
	Boots uint32
}

// ReadMode is how commands that change nothing are answered.
type ReadMode uint8

// The ways to read.
const (
	ReadLog   ReadMode = iota + 1 // as a command in the log
	ReadRound                     // confirmed by a round of heartbeats
	ReadLease                     // by the leader's lease; without one as ReadRound
	ReadLocal                     // from the node's own state, however stale
)

// Stage is how far an attempt to lead has got.
type Stage uint8

// The stages. A node that makes no attempt has 0.
const (
	// Canvassing: it asks whether an attempt would be welcome.
	Canvassing Stage = iota + 1
	// Preparing: it awaits a quorum of promises, or has yet to learn what they reported.
	Preparing
	// Recovering: the slots that others left open are proposed anew.
	Recovering
	// Established: they are executed, and clients are served.
	Established
)

// String names the stage.
func (s Stage) String() string {
	return display.Enum(uint8(s), "none", "canvassing", "preparing", "recovering", "established")
}

// Leading is what a candidate or leader knows of its attempt.
type Leading struct {
	Stage  Stage
	Ballot Ballot
	// Nonce is what the clock read when the ballot was made.
	Nonce protocols.Nonce
	// Age counts the half ticks of a stage before Established. Patience is how many a stage
	// may last, and how many a leader waits for a quorum to answer.
	Age, Patience uint64
	// Answered are those that welcomed (Canvassing) or promised, with their
	// Disks.
	Answered uint64
	Disks    []uint64
	// Unsure holds, by node, the bounds that the promises reported (Meta.LostVotes).
	Unsure []VoteBound
	// Fill is the slot up to which the leader fills the log with no-ops, for unsure nodes.
	Fill uint64
	// Settled: some node knew that all slots up to it are chosen.
	Settled uint64
	// Told is, by node, the progress of each promise that comes in parts; nil if none does.
	Told []Told
	// Known is the highest Chosen that a promise reported.
	Known uint64
	// Ahead is the node that first reported Known, as a set, if that was more than this node had.
	Ahead uint64
	// Progress measures how long the node has waited for promises, or for the next slot to be chosen.
	Progress grayfailure.Watchdog
	// Padding goes into every heartbeat until a quorum has echoed it. It is usually empty.
	Padding grayfailure.Padding
	// Echoed is the set of nodes that have echoed it.
	Echoed uint64
	// Inherited are the votes that promises reported, the highest for each slot, in slot
	// order.
	Inherited []Vote
	// Next is the first slot that is not proposed in this ballot. Open are
	// the slots from Chosen+1 to Next-1.
	Next uint64
	Open []Open
	// OpenBytes is the size of the values in open slots; before Recovering, of those this
	// node has voted for.
	OpenBytes int
	// Batches are the last slots of the messages under way.
	Batches []uint64
	// Queue are commands not yet proposed; Pending is the last request of
	// each client that is in Queue or proposed and not executed.
	Queue    []protocols.Record
	Pending  map[protocols.ClientID]uint64
	Activity kv.IdleTracker
	// Round numbers the heartbeats, SentAt is when the last ones were sent
	// (own clock, with leases only), by round. Acked is the last round that
	// each node answered, with the disk AckedAs; Heard is how many half
	// ticks ago it last did.
	Round   uint64
	SentAt  []time.Duration
	Acked   []uint64
	AckedAs []uint64
	Heard   []uint64
	// Until is when each node's grant expires, on this node's clock; Leased is the last
	// reported end of the lease.
	Until  []time.Duration
	Leased time.Duration
	// Reads wait for a round of heartbeats, in the order asked.
	Reads []ReadWaiting
}

// Told is what has arrived of a promise that comes in parts.
type Told struct {
	// Disk identifies the acceptor that sent the parts, Next the first slot whose votes are
	// still to come; 0: nothing has arrived.
	Disk uint64
	Next uint64
	// Age counts the half ticks since the next part was asked for.
	Age uint64
}

// Open is a slot that is proposed and not applied.
type Open struct {
	// Votes are the nodes that accepted it; Chosen says they are enough.
	Votes  uint64
	Chosen bool
	// Age counts the half ticks since it was last sent.
	Age uint64
}

// leads reports whether the node is the established leader.
func (n *Node) leads() bool { return n.Leading.Stage == Established }

// lookup returns the position of a node.
func (n *Node) lookup(id protocols.NodeID) (position int, ok bool) {
	position = slices.Index(n.Nodes, id)
	return position, position >= 0
}
