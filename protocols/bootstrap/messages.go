package bootstrap

import "quorumlab/protocols"

// Hello describes the sender's disk and what the sender knows about the receiver's disks. It is
// the first message in each direction of every connection, and it is sent again when its content
// has changed or the receiver needs a fresh answer.
type Hello struct {
	// Round is a version number of the sender's Serial and InitialDisks. It is 1 after each start
	// of the sender, and grows whenever they change.
	Round uint64
	// Echo is the Round of the last Hello that the sender has received on this connection, or 0. A
	// nonzero Echo also confirms that the sender has used that Hello to check its own disk for a
	// rollback.
	Echo uint64
	// Serial is the random number that identifies the sender's disk.
	Serial uint64
	// Incarnation is the random ID that the sender drew at its latest start.
	Incarnation uint64
	// Writes is the number of durable writes on the sender's disk.
	Writes uint64
	// InitialDisks identifies the disks with which the cluster first started. Unless Complete is
	// true, it is only the sender's proposal.
	InitialDisks []InitialDisk
	// Complete is true if the sender knows that the members have agreed on InitialDisks.
	Complete bool
	// Running is true if the sender has started its consensus protocol.
	Running bool
	// Observations holds what the sender has seen of the receiver's disks.
	Observations []Observation
	// Nodes lists every node that the sender or one of its peers has ever had in its configuration.
	Nodes []protocols.NodeID
}

// Progress tells a peer that the sender's disk holds more writes than it last reported, so that the
// peer can detect a later rollback. It precedes every consensus message that could depend on those
// writes.
type Progress struct {
	// Writes is the number of durable writes on the sender's disk.
	Writes uint64
}

// The kinds of note that this package emits. A note is a node's report about itself, for logs and
// invariant checks.
const (
	// Booted reports a start of the node. The note's value is a Boot.
	Booted protocols.NoteKind = "booted"
	// Waiting reports that the cluster cannot be bootstrapped yet. The note's value lists the
	// members that have not answered.
	Waiting protocols.NoteKind = "awaiting-members"
	// Bootstrapped reports that the node has decided or learned with which disks of its members the
	// cluster first started. The note's value lists those disks.
	Bootstrapped protocols.NoteKind = "bootstrapped"
	// Linked reports that consensus messages can now pass to and from a peer, because both nodes
	// have checked their disks for a rollback. The note's value is a Link.
	Linked protocols.NoteKind = "linked"
	// Observed reports that the node has durably saved what it has seen of its peers' disks. The
	// note's value is the saved []Observation.
	Observed protocols.NoteKind = "observed"
	// RolledBack reports that the node's disk has turned out to be an older copy. The note's text
	// is BeforeStart or WhileRunning.
	RolledBack protocols.NoteKind = "rolled-back"
	// OtherMembers reports that a peer proposes a cluster with other initial members than this
	// node is configured with. The note's value lists that one peer.
	OtherMembers protocols.NoteKind = "other-members"
	// OtherCluster reports that a peer belongs to another cluster, which first started with
	// different disks. The note's value lists that one peer.
	OtherCluster protocols.NoteKind = "other-cluster"
)

// The texts of a RolledBack note.
const (
	// BeforeStart means that the rollback was found before the consensus protocol used the disk.
	BeforeStart = "before the protocol started"
	// WhileRunning means that the rollback was found after the consensus protocol had started, so
	// the node may have voted with the outdated disk.
	WhileRunning = "while the protocol was running"
)

// Boot describes a node's disk as the node found it at a start. The node reports it for the
// invariant checks.
type Boot struct {
	// Entropy is the random number that the node was given at this start (protocols.Disk.Serial).
	// In the simulator it changes exactly when the disk was replaced, which the invariants use as
	// the ground truth.
	Entropy uint64
	// Incarnation is the random ID of this start of the node.
	Incarnation uint64
	// Previous is the ID of the last earlier start that the disk records, or 0 if the disk is new.
	Previous uint64
	// Writes is the number of writes on the disk.
	Writes uint64
	// Complete is true if the disk records that the members have agreed on the cluster's first
	// start.
	Complete bool
}

// Link describes a connection that a node has just opened to consensus messages. The node reports
// it for the invariant checks.
type Link struct {
	// Peer is the node at the other end.
	Peer protocols.NodeID
	// Serial is the random number that identifies the reporting node's own disk.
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
