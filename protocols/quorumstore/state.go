package quorumstore

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Node is one replica and coordinator of the quorum store. It implements protocols.Node.
type Node struct {
	// Settings holds the node's configuration.
	Settings Settings
	// Initial holds the initial values of the keys.
	Initial map[string]string

	// Cells holds the durable versions of the keys that the node owns.
	Cells map[string]Cell
	// Hints holds the durable versions that the node stores for other owners.
	Hints []Hint

	// DiskFirst is the index of the first record in the log on disk.
	DiskFirst uint64
	// DiskNext is the index that the next record will have.
	DiskNext uint64
	// DiskApplied is the index of the first record that Cells and Hints do not reflect yet.
	DiskApplied uint64
	// Mark identifies the latest disk write.
	Mark uint64
	// DiskWrites are the disk writes in flight, oldest first.
	DiskWrites []DiskWrite

	// Disk is the serial number of the disk (protocols.Disk.Serial).
	Disk uint64
	// Incarnation is the number of times that the node has started with this disk.
	Incarnation uint64
	// Ready is true once Incarnation is on disk, so that the node can issue unique numbers.
	Ready bool
	// NumbersIssued counts the operation, hint and round numbers issued in this incarnation.
	NumbersIssued uint64
	// Damaged is true if the disk was replaced or has lost records. The node answers no Fetch until
	// anti-entropy has repaired it.
	Damaged bool
	// SyncedPeers has an entry for each peer whose Merkle tree has matched during the repair. The
	// value is true if that peer was intact.
	SyncedPeers map[protocols.NodeID]bool
	// DamageAnnounced is true once all peers have stopped counting the lost disk's acknowledgements.
	DamageAnnounced bool
	// Round is the number of the current anti-entropy round.
	Round uint64
	// LastPeer is the node with which the last anti-entropy round was started.
	LastPeer protocols.NodeID

	// Operations are the requests that the node coordinates, in increasing order of Number.
	Operations []Operation
	// EarlyRequests are the requests that arrived before the node was Ready.
	EarlyRequests []protocols.Requested
	// Clients holds the reply to each client's last request; it has neither result nor refusal
	// until it is sent.
	Clients map[protocols.ClientID]protocols.Reply
}

// Settings holds a node's configuration, which does not change while the node runs.
type Settings struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Members are the nodes that store keys. Other nodes only coordinate.
	Members []protocols.NodeID
	// Ring holds the members' tokens, sorted by position.
	Ring []Token
	// Tick is the interval between retransmissions.
	Tick time.Duration
	// N is the number of owners of each key.
	N int
	// R is the number of replies that a read needs.
	R int
	// W is the number of acknowledgements that a write needs.
	W int
	// Conflicts is "logical", "lww" or "siblings", and selects how concurrent writes are resolved.
	Conflicts string
	// WriteBack is true if a read stores its result on W replicas before it replies.
	WriteBack bool
	// ReadRepair is true if a read sends its result to outdated owners after it has replied.
	ReadRepair bool
	// Sloppy is true if fallback nodes count towards R and W.
	Sloppy bool
	// HandoffAfter is the number of ticks after which a coordinator turns to fallback nodes.
	HandoffAfter uint64
	// Timeout is the number of ticks after which an operation fails.
	Timeout uint64
	// HandoffEvery is the interval between attempts to deliver hints.
	HandoffEvery time.Duration
	// SyncEvery is the interval between anti-entropy rounds; 0 turns them off.
	SyncEvery time.Duration
	// SnapshotEvery is the number of records between two snapshots; 0 means no snapshots.
	SnapshotEvery uint64
	// TombstoneAge is how long a tombstone is kept (gc_grace_seconds in Cassandra).
	TombstoneAge time.Duration
}

// Cell holds the durable state of one key at one of its owners.
type Cell struct {
	// Versions are the versions of the key that no other version supersedes.
	Versions []Version
	// RecordIndex is the index of the log record with these versions, which may have been compacted.
	RecordIndex uint64
}

// Hint holds versions of a key that a fallback node stores until it can deliver them to an owner.
type Hint struct {
	// Number identifies the hint in the Store that delivers it.
	Number uint64
	// Owner is the node for which the hint is meant.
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
	// Mark identifies the write in its Persisted event.
	Mark uint64
	// Key is the key that is written.
	Key string
	// HintFor is the owner for which the versions are a hint, or 0 if this node owns the key.
	HintFor protocols.NodeID
	// Versions are all versions of the key once the write completes.
	Versions []Version
	// Requested are the versions in the requester's Store.
	Requested []Version
	// RecordIndex is the index of the KeyRecord, or 0 if the write has no KeyRecord.
	RecordIndex uint64
	// Requester is the node that waits for an acknowledgement, or 0 if there is none.
	Requester protocols.NodeID
	// Number is the number of the requester's Store.
	Number uint64
}

// KeyRecord is a log record with all versions of one key, for an owner or as a hint.
type KeyRecord struct {
	// Key is the key that was written.
	Key string
	// HintFor is the owner for which the versions are a hint, or 0 if this node owns the key.
	HintFor protocols.NodeID
	// Versions are the versions of the key.
	Versions []Version
}

// HintDeletion is a log record that deletes a hint which its owner has acknowledged.
type HintDeletion struct {
	// Owner is the node for which the hint was meant.
	Owner protocols.NodeID
	// Key is the key of the hint.
	Key string
}

// Meta is the metadata record on a node's disk.
type Meta struct {
	// Disk is the serial number of the disk when the record was written. If it differs from the
	// current serial number, the disk is an older copy.
	Disk uint64
	// Incarnation is the number of times that the node has started with this disk.
	Incarnation uint64
	// Damaged is true if the disk has lost data that anti-entropy has not yet repaired.
	Damaged bool
}

// Snapshot is the disk record that replaces a compacted prefix of the log.
type Snapshot struct {
	// Cells holds the versions of each key that the node owns.
	Cells map[string][]Version
	// Hints holds the undelivered hints.
	Hints []Hint
}

// The names of the timers. The key of timerResend is the number of the operation.
const (
	timerResend      = "resend"       // An operation retransmits its unanswered messages.
	timerHandoff     = "handoff"      // The node tries to deliver its hints.
	timerAntiEntropy = "anti-entropy" // The node compares Merkle trees with the next peer.
)

// Step implements protocols.Node.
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
	n.compact(now, out)
}

// message is implemented by every message between nodes of the store. Its handle method processes
// the message at the receiver n.
type message interface {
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

// numbersPerIncarnation is the size of the range of operation numbers that each incarnation of a
// node uses. It lasts eleven days at a million operations per second.
const numbersPerIncarnation = 1_000_000_000_000

// nextNumber returns a number for an operation, hint or anti-entropy round that the node has not
// used in any incarnation. The disk's serial number selects the range, so a new disk does not
// repeat old numbers.
func (n *Node) nextNumber() uint64 {
	n.NumbersIssued++
	return mixBits(n.Disk)>>1 + n.Incarnation*numbersPerIncarnation + n.NumbersIssued
}

// operation returns the operation with the given number, or nil if it has ended. The pointer is
// valid until n.Operations changes.
func (n *Node) operation(number uint64) *Operation {
	at, found := slices.BinarySearchFunc(n.Operations, number, func(o Operation, number uint64) int {
		return cmp.Compare(o.Number, number)
	})
	if !found {
		return nil
	}
	return &n.Operations[at]
}

// OwnsKey implements protocols.ShardReplica.
func (n *Node) OwnsKey(key string) bool { return n.Settings.owns(n.Settings.Self, key) }

// StateMachine implements protocols.Replica. It returns the values on this node alone, with
// siblings joined into one value. Hints supply the values of keys for which the node has none as an
// owner.
func (n *Node) StateMachine() protocols.StateMachine {
	kv := kv.NewKV()
	for i := range n.Hints {
		if value, values := readResult(n.Hints[i].Versions); values > 0 {
			kv.Values[n.Hints[i].Key] = value.Value
		}
	}
	for _, key := range sortedKeys(n.Cells) {
		if value, values := readResult(n.Cells[key].Versions); values > 0 {
			kv.Values[key] = value.Value
		}
	}
	return kv
}
