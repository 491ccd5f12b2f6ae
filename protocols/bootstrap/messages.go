package bootstrap

import "quorumlab/protocols"

// Hello is the handshake message by which nodes form a cluster and detect a disk that was wiped or
// restored from an outdated backup. It describes the sender's disk and what the sender knows about
// the receiver's disks. It is the first message in each direction of every connection. It is sent
// again when its content has changed or the receiver needs a fresh answer.
type Hello struct {
	// Round is a version number for the fields Serial and InitialDisks of this message. It is 1
	// after each start of the sender, and grows whenever either field changes.
	Round uint64
	// Echo acknowledges the last Hello that the sender has received on this connection, by
	// repeating its Round. It is 0 if none has arrived. An acknowledgement also means that the
	// sender has checked the Observations in that Hello, and that they show no rollback of the
	// sender's own disk.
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
	// Complete is true if the sender knows that all initial members have agreed to start the
	// cluster with the disks in InitialDisks.
	Complete bool
	// Running is true if the sender has started its consensus protocol.
	Running bool
	// Observations holds what the sender has seen of the receiver's disks.
	Observations []Observation
	// Nodes lists the nodes in the sender's Label.Nodes.
	Nodes []protocols.NodeID
	// Members lists the initial voters in the sender's configuration. It is nil if Complete is true.
	Members []protocols.NodeID
	// AwaitsData is the sender's Node.AwaitsData.
	AwaitsData bool
	// Generation is the sender's Label.Generation.
	Generation uint64
}

// Progress is a message that tells a peer how many durable writes the sender's disk now holds. With
// it, the peer can later detect that this disk was replaced by an older copy. It precedes every
// consensus message that could depend on those writes.
type Progress struct {
	// Writes is the number of durable writes on the sender's disk.
	Writes uint64
}

// Call tells a node without a cluster that a node of an existing cluster has tried to reach it. It
// is never sent: the transport refuses the caller (see Identity.Admits), and reports that as this message.
type Call struct{}

// These are the kinds of note that this package emits. A note is a node's report about itself, for
// logs and invariant checks.
const (
	// Booted is the kind of note (a node's report about itself) that a node emits when it starts.
	// The note's value is a Boot, which describes the node's disk.
	Booted protocols.NoteKind = "booted"
	// Waiting is the kind of note (a node's report about itself) which says that the node cannot
	// form or join a cluster yet. The note's value lists the peers that have not answered.
	Waiting protocols.NoteKind = "awaiting-members"
	// Bootstrapped is the kind of note (a node's report about itself) which says that the node now
	// knows which disks the members had when the cluster first started. The note's value lists
	// those disks.
	Bootstrapped protocols.NoteKind = "bootstrapped"
	// Linked is the kind of note which says that consensus messages can now pass to and from a
	// peer. Both nodes have then checked that neither one's disk has been rolled back to an earlier
	// state, as by restoring a backup. The note's value is a Link, which names the peer.
	Linked protocols.NoteKind = "linked"
	// Observed is the kind of note (a node's report about itself) which says that the node has
	// durably saved what it has seen of its peers' disks. The note's value is the saved
	// []Observation.
	Observed protocols.NoteKind = "observed"
	// RolledBack is the kind of note which says that the node's disk has turned out to be rolled
	// back to an earlier state, as by restoring a backup. The note's text, BeforeStart or
	// WhileRunning, says whether the consensus protocol had already used the disk.
	RolledBack protocols.NoteKind = "rolled-back"
	// OtherMembers is the kind of note (a node's report about itself) which says that a peer wants
	// to start the cluster with different initial members than this node does. The note's value is
	// a list that holds just that peer.
	OtherMembers protocols.NoteKind = "other-members"
	// OtherCluster is the kind of note (a node's report about itself) which says that a peer
	// belongs to another cluster, one that first started with different disks. The note's value is
	// a list that holds just that peer.
	OtherCluster protocols.NoteKind = "other-cluster"
	// Disputed is the kind of note which says that the peers of a node without a cluster belong to
	// different ones. The note's value is a []Claim with all peers that belong to one.
	Disputed protocols.NoteKind = "disputed-cluster"
	// Unreachable is the kind of note which says that a node without a cluster has failed to reach a peer.
	// The note's value is a list that holds just that peer.
	Unreachable protocols.NoteKind = "peer-unreachable"
	// Called is the kind of note which says that a node forms no cluster by itself, because it has got a
	// Call. The note's value is a list that holds just the caller.
	Called protocols.NoteKind = "called"
)

// These texts say when a node found out that its disk has been rolled back to an earlier state, as
// by restoring a backup. They appear in the node's report of that discovery (RolledBack).
const (
	// BeforeStart means that the rollback was found before the consensus protocol had used the
	// disk.
	BeforeStart = "before the protocol started"
	// WhileRunning means that the rollback was found only after the consensus protocol had started,
	// so the node may have voted with outdated state.
	WhileRunning = "while the protocol was running"
)

// Boot describes what a node found on its disk when it started. The node reports it to the
// invariant checkers, which verify that disks that have lost writes are detected.
type Boot struct {
	// Entropy is the seed from which the node derives random IDs at this start. The node receives
	// it in protocols.Disk.Serial. The simulator changes this seed exactly when it wipes or rolls
	// back the node's disk, so a new value tells the checkers that the disk was replaced.
	Entropy uint64
	// Incarnation is the random ID of this start of the node.
	Incarnation uint64
	// Previous is the ID of the last earlier start that the disk records, or 0 if the disk is new.
	Previous uint64
	// Writes is the number of writes on the disk.
	Writes uint64
	// Complete is true if the disk records that the cluster has been formed: its initial members
	// have agreed on which disk each of them started with.
	Complete bool
	// Peers lists the other nodes in the configuration.
	Peers []protocols.NodeID
	// Members lists the initial members that the disk records. Unless Complete is true, they are a proposal.
	Members []protocols.NodeID
	// Nodes is Label.Nodes on the disk.
	Nodes []protocols.NodeID
}

// Link describes a connection over which a node has just begun to allow consensus messages. The
// node reports it for the invariant checks.
type Link struct {
	// Peer is the node at the other end.
	Peer protocols.NodeID
	// Serial is the random number that identifies the reporting node's own disk.
	Serial uint64
}

// Claim is a peer's statement of the cluster to which it belongs.
type Claim struct {
	// Peer is the node that makes the statement.
	Peer protocols.NodeID
	// Cluster is the identity of its cluster.
	Cluster Identity
}

// Types returns the types of this package's messages and disk records, keyed by the stable names
// under which they are serialized.
func Types() protocols.Types {
	return protocols.Types{
		"bootstrap.Node":         (*Node)(nil),
		"bootstrap.Label":        Label{},
		"bootstrap.Hello":        Hello{},
		"bootstrap.Progress":     Progress{},
		"bootstrap.Boot":         Boot{},
		"bootstrap.Link":         Link{},
		"bootstrap.Claims":       []Claim(nil),
		"bootstrap.InitialDisks": []InitialDisk(nil),
		"bootstrap.Observations": []Observation(nil),
	}
}

// IsRoutine returns true, which marks Hello as background traffic. Diagrams of a run then hide a
// Hello that changes nothing.
func (Hello) IsRoutine() bool { return true }

// IsRoutine marks Progress as background traffic. Pictures of a run hide such a message unless it
// changes something.
func (Progress) IsRoutine() bool { return true }
