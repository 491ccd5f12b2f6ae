package bootstrap

import "quorumlab/protocols"

// Hello describes the sender's disk and what the sender knows about the receiver's disks. It is
// the first message in each direction of every connection, and it is sent again when its content
// has changed or the receiver needs a fresh answer.
type Hello struct {
	// Round numbers the versions of the sender's serial and initial disks within one incarnation,
	// starting at 1.
	Round uint64
	// Echo is the Round of the last Hello that the sender has received on this connection, or 0.
	// A nonzero Echo also confirms that the sender has checked its disk against that Hello.
	Echo uint64
	// Serial is the sender's Label.Serial.
	Serial uint64
	// Incarnation is the ID of the sender's current incarnation.
	Incarnation uint64
	// Writes is the number of durable writes on the sender's disk.
	Writes uint64
	// InitialDisks is the sender's Label.InitialDisks.
	InitialDisks []InitialDisk
	// Complete is the sender's Label.Complete.
	Complete bool
	// Running is true if the sender has started its wrapped node.
	Running bool
	// Observations holds what the sender has seen of the receiver's disks.
	Observations []Observation
	// Nodes is the sender's Label.Nodes.
	Nodes []protocols.NodeID
}

// Progress tells a peer that the sender's disk holds more writes than it last reported. It precedes
// every message of the wrapped node that could depend on those writes.
type Progress struct {
	// Writes is the number of durable writes on the sender's disk.
	Writes uint64
}

// The kinds of note that a bootstrap node emits.
const (
	// Booted reports a start of the node. The note's value is a Boot.
	Booted protocols.NoteKind = "booted"
	// Waiting reports that the cluster cannot be bootstrapped yet. The note's value lists the
	// members that have not answered.
	Waiting protocols.NoteKind = "awaiting-members"
	// Bootstrapped reports that the node has decided or learned the initial disks of its cluster, which
	// are the note's value.
	Bootstrapped protocols.NoteKind = "bootstrapped"
	// Linked reports that messages of the wrapped node can now pass to and from a peer. The note's
	// value is a Link.
	Linked protocols.NoteKind = "linked"
	// Observed reports that the node's observations of its peers, which are the note's value, are
	// on its disk.
	Observed protocols.NoteKind = "observed"
	// RolledBack reports that the node's disk has turned out to be an older copy. The note's text
	// is BeforeStart or WhileRunning.
	RolledBack protocols.NoteKind = "rolled-back"
	// OtherMembers reports that a peer proposes a cluster with other initial members than this
	// node is configured with. The note's value lists that one peer.
	OtherMembers protocols.NoteKind = "other-members"
	// OtherCluster reports that a peer belongs to a cluster with other initial disks. The note's value
	// lists that one peer.
	OtherCluster protocols.NoteKind = "other-cluster"
)

// The texts of a RolledBack note.
const (
	// BeforeStart means that the wrapped node has not used the older copy.
	BeforeStart = "before the protocol started"
	// WhileRunning means that the wrapped node may have voted with the older copy.
	WhileRunning = "while the protocol was running"
)

// Boot is the value of a Booted note. It describes the disk as the node found it.
type Boot struct {
	// Entropy is the protocols.Disk.Serial that the driver passed. In the simulator it changes
	// exactly when the disk was replaced, which the invariants use as the ground truth.
	Entropy uint64
	// Incarnation is the ID of the incarnation that starts.
	Incarnation uint64
	// Previous is the ID of the last incarnation on the disk, or 0 if the disk is new.
	Previous uint64
	// Writes is the number of writes on the disk.
	Writes uint64
	// Complete is true if the disk records a completed bootstrap.
	Complete bool
}

// Link is the value of a Linked note.
type Link struct {
	// Peer is the node at the other end.
	Peer protocols.NodeID
	// Serial is the Label.Serial of the disk of the node that emits the note.
	Serial uint64
}

// Types returns the types that a codec needs for a bootstrap node, by their stable names.
func Types() protocols.Types {
	return protocols.Types{
		"bootstrap.Node":         (*Node)(nil),
		"bootstrap.Label":        Label{},
		"bootstrap.Hello":        Hello{},
		"bootstrap.Progress":     Progress{},
		"bootstrap.Boot":         Boot{},
		"bootstrap.Link":         Link{},
		"bootstrap.InitialDisks": []InitialDisk(nil),
		"bootstrap.Observations": []Observation(nil),
	}
}
