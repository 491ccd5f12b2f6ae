package quorumstore

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Node is one participant: protocols.Node as plain data.
type Node struct {
	Settings Settings
	// Initial holds the initial values of the keys.
	Initial map[string]string

	// What is on disk, and only that: Cells are the keys that the node owns,
	// Hints what it keeps for others.
	Cells map[string]Cell
	Hints []Hint

	// The disk. DiskFirst is the index of its first record, DiskNext the one
	// that the next will have; records before DiskApplied are in Cells.
	DiskFirst, DiskNext, DiskApplied uint64
	Mark                             uint64    // of the latest Persist
	Writing                          []Writing // the Persists under way, oldest first

	// Disk is the disk's serial, Life counts the node's boots with it; the node can
	// coordinate once the current count is on disk. Numbered counts the numbers it has
	// issued.
	Disk     uint64
	Life     uint64
	Ready    bool
	Numbered uint64
	// Damaged: the disk has lost records or was replaced, so versions that the node vouched
	// for are gone. Until the others have filled the gaps, it tells nobody what it holds.
	// Synced are the nodes that have contributed: true for those that were intact.
	Damaged bool
	Synced  map[protocols.NodeID]bool
	// Disowned: no operation still relies on what a damaged node vouched for earlier.
	Disowned bool
	// Round is the number of the current anti-entropy round, Peer the node with which the
	// last one was started.
	Round uint64
	Peer  protocols.NodeID

	// Operations are those that the node coordinates, by growing number;
	// Waiting are requests that came before it was ready.
	Operations []Operation
	Waiting    []protocols.Requested
	// Clients holds the reply to each client's last request; it has neither result nor refusal
	// until it is sent.
	Clients map[protocols.ClientID]protocols.Reply
}

// Settings are a node's configuration, the same in every life.
type Settings struct {
	Self    protocols.NodeID
	Members []protocols.NodeID // those that keep keys
	Ring    []Token
	Tick    time.Duration
	N, R, W int
	// Conflicts is one of the values of the parameter of that name.
	Conflicts             string
	WriteBack, ReadRepair bool
	Sloppy                bool
	// HandoffAfter is the number of ticks before a stand-in is asked, Patience the number
	// before an operation is given up.
	HandoffAfter, Patience uint64
	HandoffEvery           time.Duration
	SyncEvery              time.Duration // 0: never
	SnapshotEvery          uint64        // records; 0: never
	TombstoneAge           time.Duration
}

// Cell is what the node holds of a key. At is the log record that has it; if that record is
// gone, the snapshot has it.
type Cell struct {
	Versions []Version
	At       uint64
}

// Hint is what the node holds of a key for its owner, to be handed over.
type Hint struct {
	Number      uint64
	Owner       protocols.NodeID
	Key         string
	Versions    []Version
	RecordIndex uint64 // as in Cell
}

// Writing is a Persist in progress. When it is done, Versions of Key are held for the owner
// For (0: the node itself), and To is notified with Number.
type Writing struct {
	Mark     uint64
	Key      string
	For      protocols.NodeID
	Versions []Version
	Asked    []Version // of them, those that To asked to keep
	At       uint64    // the record; 0: the Persist holds none of a key
	To       protocols.NodeID
	Number   uint64
}

// The records on disk.
type (
	// KeyRecord says that these versions of a key are held, for an owner or, if
	// For is 0, as one's own.
	KeyRecord struct {
		Key      string
		HintFor  protocols.NodeID
		Versions []Version
	}
	// HintDeletion says that a hint is not needed any more: its owner has it.
	HintDeletion struct {
		Owner protocols.NodeID
		Key   string
	}
	// Meta is the metadata; see Node for the fields.
	Meta struct {
		Disk, Incarnation uint64
		Damaged           bool
	}
	// Snapshot stands for all records before the log's first.
	Snapshot struct {
		Cells map[string][]Version
		Hints []Hint
	}
)

// The names of the timers.
const (
	timerResend  = "resend"       // of an operation (the key): what was not answered is asked again
	timerHandoff = "handoff"      // time to offer the hints to their owners
	timerSync    = "anti-entropy" // time to compare with the next node
)

// Step makes the node take one event.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	switch event := event.(type) {
	case protocols.Recovered:
		n.onRecovered(now, event.Disk, out)
	case protocols.Received:
		if m, ok := event.Message.(message); ok {
			m.arrive(n, now, event.From, out)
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

// message is sent between nodes and defines how it is handled on arrival.
type message interface {
	arrive(n *Node, now time.Duration, from protocols.NodeID, out *protocols.Effects)
}

func (n *Node) onTimer(now time.Duration, timer protocols.Timer, out *protocols.Effects) {
	switch timer.Name {
	case timerResend:
		n.onResendDue(now, timer.Key, out)
	case timerHandoff:
		n.onHandoffDue(out)
	case timerSync:
		n.onSyncDue(now, out)
	}
}

// perLife is how many numbers a node has for each life: a million a second last
// for eleven days, and the next life begins where they end.
const perLife = 1_000_000_000_000

// next returns a number that the node has never used before, in any life. Those of each
// disk begin somewhere else.
func (n *Node) next() uint64 {
	n.Numbered++
	return mixed(n.Disk)>>1 + n.Life*perLife + n.Numbered
}

// operation returns an operation, nil if it is over. The pointer is valid until one ends.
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

// StateMachine implements protocols.Replica: it shows what a reader of this node alone would
// see, with siblings side by side, and, for keys it holds nothing of itself, what it keeps
// for others.
func (n *Node) StateMachine() protocols.StateMachine {
	kv := kv.NewKV()
	for i := range n.Hints {
		if value, values := result(n.Hints[i].Versions); values > 0 {
			kv.Values[n.Hints[i].Key] = value.Value
		}
	}
	for _, key := range sortedKeys(n.Cells) {
		if value, values := result(n.Cells[key].Versions); values > 0 {
			kv.Values[key] = value.Value
		}
	}
	return kv
}
