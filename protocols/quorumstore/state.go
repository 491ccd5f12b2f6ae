package quorumstore

import (
	"sort"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/ordered"
	"quorumlab/protocols/kv"
)

// Node is one replica and coordinator of the quorum store. It implements protocols.Node.
type Node struct {
	// Settings holds the node's configuration.
	Settings Settings
	// Initial holds the initial values of the keys.
	Initial map[string]string

	// Cells holds the durable versions of each key for which this node is a replica.
	Cells map[string]Cell `cost:"data"`
	// Hints holds the durable writes that the node keeps on behalf of unreachable replicas, until
	// it can deliver them (hinted handoff).
	Hints []Hint `cost:"data"`
	// DroppedTime is the highest timestamp of a tombstone that this node has dropped, or of which a
	// peer has told it. Another replica may still have that tombstone, so logical timestamps must be above it.
	DroppedTime int64

	// DiskFirst is the index of the first record in the log on disk.
	DiskFirst uint64
	// DiskNext is the index that the next record will have in the log on disk.
	DiskNext uint64
	// DiskApplied is the index of the first log record that the keys and hints in memory do not
	// reflect yet.
	DiskApplied uint64
	// Compaction decides when the log has grown enough for a snapshot.
	Compaction compaction.Trigger
	// Mark is the sequence number of the latest disk write.
	Mark uint64
	// DiskWrites are the disk writes in flight, oldest first.
	DiskWrites []DiskWrite

	// Disk is the serial number of the disk (protocols.Disk.Serial).
	Disk uint64
	// Incarnation is the number of times that the node has started with this disk.
	Incarnation uint64
	// Ready is true once the node's restart count is on disk. Only then can it number its
	// operations uniquely, and so serve clients.
	Ready bool
	// NumbersIssued counts the IDs that the node has given to operations, hints and anti-entropy
	// rounds since it started.
	NumbersIssued uint64
	// Damaged is true if the disk was replaced or has lost records. Until anti-entropy has repaired
	// the disk, the node does not answer coordinators' read requests (Fetch).
	Damaged bool
	// SyncedPeers has an entry for each peer with which this node has caught up during the
	// repair of this node's damaged disk. The value is true if that peer's own disk was intact.
	SyncedPeers map[protocols.NodeID]bool
	// Copies holds the progress of that repair with each peer that has sent only some of its leaves.
	Copies map[protocols.NodeID]Copy
	// CopiedBefore is the index of the log record after the last one that the repair has written.
	CopiedBefore uint64
	// DamageAnnounced is true once all peers know that this node has lost data, and so no longer
	// count its earlier acknowledgements in their unfinished writes.
	DamageAnnounced bool
	// Round is the number of the current anti-entropy round, or pass of a repair. It is 0 before a pass.
	Round uint64
	// LastPeer is the node with which the last anti-entropy round was started.
	LastPeer protocols.NodeID

	// Operations are the requests that the node coordinates, in increasing order of Number.
	Operations []Operation
	// Window holds the operations whose clients wait for a reply.
	Window flow.Window
	// Finished lists the operations that leave Window at the end of this step. It is empty between steps.
	Finished []FinishedOperation
	// Backlog holds the requests for which Window has no room, oldest first.
	Backlog []QueuedRequest
	// Overload says how long a request may wait in Backlog.
	Overload flow.Overload
	// EarlyRequests are the client requests that arrived just after a start, before the node could
	// serve them.
	EarlyRequests []protocols.Requested
	// Clients holds the reply to each client's last request, for answering retries. While a request
	// is in progress, its entry has neither a result nor a refusal.
	Clients map[protocols.ClientID]protocols.Reply
	// Shipments holds the last large LeafRange that each peer was sent.
	Shipments map[protocols.NodeID]Shipment
}

// Settings holds a node's configuration, which does not change while the node runs.
type Settings struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Members are the nodes that store keys. Other nodes only coordinate.
	Members []protocols.NodeID
	// Ring is the consistent hashing ring: all positions of all members, sorted by position.
	Ring []Token
	// Tick is the interval between retransmissions, and the unit in which timeouts are counted.
	Tick time.Duration
	// N is the number of replicas of each key, which are called its owners.
	N int
	// R is the number of replies that a read needs, or 0 if ReadLevel says that.
	R int
	// W is the number of acknowledgements that a write needs, or 0 if WriteLevel says that.
	W int
	// Conflicts selects how concurrent writes are resolved: by a logical timestamp ("logical"), by
	// wall-clock time ("lww", last writer wins), or by keeping all of them ("siblings").
	Conflicts string
	// WriteBack is true if a read stores its result on W replicas before it replies.
	WriteBack bool
	// ReadRepair is true if a read sends its result to outdated replicas after it has replied.
	ReadRepair bool
	// Sloppy is true if fallback nodes, which stand in for unreachable replicas, count towards R
	// and W.
	Sloppy bool
	// HandoffAfter is the number of ticks after which a coordinator turns to fallback nodes in
	// place of replicas that have not answered.
	HandoffAfter uint64
	// Timeout is the number of ticks after which an operation fails.
	Timeout uint64
	// HandoffEvery is the interval between attempts to deliver the writes that the node keeps for
	// unreachable replicas (hinted handoff).
	HandoffEvery time.Duration
	// SyncEvery is the interval between anti-entropy rounds; 0 turns them off.
	SyncEvery time.Duration
	// SnapshotEvery is the number of records between two snapshots; 0 means no snapshots.
	SnapshotEvery uint64
	// TombstoneAge is how long a tombstone is kept (gc_grace_seconds in Cassandra).
	TombstoneAge time.Duration
	// Regions divides the N owners among the regions. It is nil if they may be anywhere.
	Regions []Region
	// ReadLevel is "local_quorum" or "each_quorum" if a read needs majorities of regions, and otherwise "".
	ReadLevel string
	// WriteLevel is the same for a write.
	WriteLevel string
}

// Cell holds the durable state of one key at one of its replicas.
type Cell struct {
	// Versions are the versions of the key that no other version supersedes.
	Versions []Version
	// RecordIndex is the index of the log record with these versions, which may have been compacted.
	RecordIndex uint64
}

// Hint holds versions of a key that a fallback node stores until it can deliver them to one of the
// key's replicas (hinted handoff).
type Hint struct {
	// Number identifies the hinted write in the message that delivers it, so that the
	// acknowledgement can be matched to it.
	Number uint64
	// Owner is the replica to which the hint must be delivered.
	Owner protocols.NodeID
	// Key is the key that was written.
	Key string
	// Versions are the versions to deliver.
	Versions []Version
	// RecordIndex is the index of the log record with these versions, which may have been compacted.
	RecordIndex uint64
}

// DiskWrite describes a disk write in flight, and the acknowledgement to send when it completes.
type DiskWrite struct {
	// Mark is the sequence number of the write, by which its completion is reported.
	Mark uint64
	// Key is the key that is written.
	Key string
	// HintFor is the unreachable replica for which this node keeps the versions as a hint, or 0 if
	// this node is itself a replica of the key.
	HintFor protocols.NodeID
	// Versions are all versions of the key once the write completes.
	Versions []Version
	// Requested holds the key versions that the coordinator, or another node, asked this node to
	// store. The acknowledgement echoes them.
	Requested []Version
	// RecordIndex is the index of the log record that holds the versions, or 0 if the write stores
	// no versions of a key.
	RecordIndex uint64
	// Requester is the node that waits for an acknowledgement, or 0 if there is none.
	Requester protocols.NodeID
	// Number is the ID of the operation or hint for which the write was requested. The
	// acknowledgement echoes it.
	Number uint64
}

// KeyRecord is a log record with all versions of one key, which the node stores as one of the key's
// replicas or as a hint for another node.
type KeyRecord struct {
	// Key is the key that was written.
	Key string
	// HintFor is the unreachable replica for which this node keeps the versions as a hint, or 0 if
	// this node is itself a replica of the key.
	HintFor protocols.NodeID
	// Versions are the versions of the key.
	Versions []Version
}

// HintDeletion is a log record that deletes a hinted write, once the replica for which it was kept
// has acknowledged it.
type HintDeletion struct {
	// Owner is the replica for which the hint was kept.
	Owner protocols.NodeID
	// Key is the key of the hint.
	Key string
}

// Meta is the metadata record on a node's disk.
type Meta struct {
	// Disk is the serial number that the disk had when this record was written. If the disk now has
	// a different serial number, its contents were restored from a backup and may lack recent
	// writes.
	Disk uint64
	// Incarnation is the number of times that the node has started with this disk.
	Incarnation uint64
	// Damaged is true if the disk has lost data that anti-entropy has not yet repaired.
	Damaged bool
	// DroppedTime is Node.DroppedTime. A repair raises it without taking a snapshot.
	DroppedTime int64
}

// Snapshot is the disk record that replaces a compacted prefix of the log.
type Snapshot struct {
	// Cells holds the versions of each key for which the node is a replica.
	Cells map[string][]Version
	// Hints holds the undelivered writes that the node keeps for unreachable replicas (hinted
	// handoff).
	Hints []Hint
	// DroppedTime is Node.DroppedTime.
	DroppedTime int64
}

// Size returns the approximate size in bytes of the keys and their values.
func (s Snapshot) Size() (bytes int) {
	for _, key := range ordered.Keys(s.Cells) {
		bytes += len(key) + valueBytes(s.Cells[key])
	}
	return bytes
}

// Size returns the approximate size in bytes of the key and its values.
func (r KeyRecord) Size() int { return len(r.Key) + valueBytes(r.Versions) }

// These are the names of the timers. There is one timerResend for each operation, keyed by the
// operation's number.
const (
	timerResend = "resend" // An operation retransmits its unanswered messages.
	// timerHandoff fires when the node must try to deliver the writes that it keeps for unreachable
	// replicas (hinted handoff).
	timerHandoff     = "handoff"
	timerAntiEntropy = "anti-entropy" // The node compares Merkle trees with the next peer.
)

// Step handles one event, such as a message, a timer or a completed disk write, and appends the
// node's reactions to out. It then takes a snapshot if one is due.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch event := event.(type) {
	case protocols.Recovered:
		n.onRecovered(now, event.Disk, out)
	case protocols.Received:
		if m, ok := event.Message.(message); ok {
			m.handle(n, now, event.From, out)
		}
	case protocols.TimerFired:
		n.onTimer(now, event.Timer, out)
	case protocols.Requested:
		n.onRequested(now, event, out)
	case protocols.Persisted:
		n.onPersisted(now, event.Mark, out)
	}
	n.serveBacklog(now, out)
	n.compact(now, out)
}

// message is implemented by every message between nodes of the store.
type message interface {
	// handle processes the message at the receiver n.
	handle(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects)
}

// onTimer dispatches an expired timer to its handler.
func (n *Node) onTimer(now time.Duration, timer protocols.Timer, out *protocols.Effects) {
	switch timer.Name {
	case timerResend:
		n.onResendTimer(now, timer.Key, out)
	case timerHandoff:
		n.onHandoffTimer(out)
	case timerAntiEntropy:
		n.onAntiEntropyTimer(now, out)
	}
}

// numbersPerIncarnation is how many operation numbers a node may use between two restarts. That
// lasts eleven days at a million operations per second.
const numbersPerIncarnation = 1_000_000_000_000

// nextNumber returns an ID for an operation, hinted write or anti-entropy round. The node has never
// used that ID before: it is derived from the disk's serial number, the restart count and a
// counter.
func (n *Node) nextNumber() uint64 {
	n.NumbersIssued++
	return mixBits(n.Disk)>>1 + n.Incarnation*numbersPerIncarnation + n.NumbersIssued
}

// operation returns the client's read or write that this node coordinates under the given number,
// or nil if it has ended. The pointer is valid until n.Operations changes.
func (n *Node) operation(number uint64) *Operation {
	// slices.BinarySearchFunc would copy the operations, which are large.
	at := sort.Search(len(n.Operations), func(i int) bool { return n.Operations[i].Number >= number })
	if at == len(n.Operations) || n.Operations[at].Number != number {
		return nil
	}
	return &n.Operations[at]
}

// OwnsKey reports whether this node is one of the N replicas of the given key.
func (n *Node) OwnsKey(key string) bool { return n.Settings.owns(n.Settings.Self, key) }

// StateMachine returns the keys and values as stored on this node, without consulting other
// replicas. Concurrent versions are joined into one value. If the node has no value of its own for
// a key, it uses any hinted write of that key that it keeps for another replica.
func (n *Node) StateMachine() protocols.StateMachine {
	kv := kv.NewKV()
	for i := range n.Hints {
		if value, values := readResult(n.Hints[i].Versions); values > 0 {
			kv.Values[n.Hints[i].Key] = value.Value
		}
	}
	for _, key := range ordered.Keys(n.Cells) {
		if value, values := readResult(n.Cells[key].Versions); values > 0 {
			kv.Values[key] = value.Value
		}
	}
	return kv
}
