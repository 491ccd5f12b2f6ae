// Package bootstrap provides a node that wraps the node of any other protocol and decides which
// disk that node may vote with. Every real server runs it, and the catalog's protocol "bootstrap"
// lets the simulator and the model checker run the same code around Raft. "bootstrap-zab",
// "bootstrap-twopc" and so on simulate it around the other protocols, and `sweep bootstrap` includes them.
//
// A consensus protocol assumes that a disk keeps every promise written to it. An empty disk may
// belong to a new cluster, or it may replace a disk that held promises. A disk with data may be an
// older copy, such as a restored backup or the snapshot of a virtual machine. A node cannot tell
// these cases apart by itself, so it asks its peers. The wrapped node learns the answer from
// [protocols.Disk.Serial], which is 0 only for an intact disk with which the cluster was
// bootstrapped. Zab, Paxos and Raft treat any other disk as a new server without a vote.
//
// # Bootstrap
//
// Every disk gets a random serial, which is stored in its [Label]. The initial disks of a cluster
// are the disks, named by their serials, that its initial members had at the start. A node
// that does not know the initial disks exchanges a [Hello] with every peer, and applies the first of
// these rules that fits:
//
//  1. If a peer has completed the bootstrap, the node joins a cluster (see below), or waits.
//  2. If all members and observers have answered, the node proposes the members' current disks as the
//     initial disks. A silent observer may hold the data of a cluster that is moving to these members.
//  3. If all members have answered its latest proposal with the same proposal, the bootstrap is
//     complete.
//
// Proposals and decisions are on disk before a peer hears of them. Two members cannot decide
// differently: each would have seen the other hold its own final proposal after making that
// proposal, which is impossible in both directions at once. A new cluster therefore starts only
// when all its initial members and its observers are up. The invariant "bootstrap-once" states the
// guarantee. A node without peers has nobody to ask. If clients can have added others, it first waits
// four seconds for a [Call] from them. Under a protocol with fixed nodes, a node also waits until a peer has recorded the
// decision.
//
// # Other clusters
//
// A cluster's [Identity] is a hash of its initial disks. Names, IDs and addresses do not identify it:
// most clusters have the same name and IDs, and addresses are reused. A node records nothing that a
// node of another cluster, or of none, tells it, and passes none of its messages on.
//
// A node without data joins a cluster that it finds at the addresses in its own configuration, and only
// if most of the peers that have a cluster belong to that one. The invariant "joins-majority" states
// the guarantee.
//
// The contract of a node cannot express two processes with one ID, or who has dialed whom. The decisions
// that depend on that are pure functions, which the transport calls: [Identity.Admits], [Identity.Keeps],
// [Identity.Believes] and [Identity.IsImpostor]. Unit tests reach them and the wait for a Call, but sweeps and
// searches do not.
//
// # Wrong configuration files
//
// The label lists all nodes that the cluster has had, and peers copy that list. A file's nodes are added
// only when the node has a cluster. If the protocol has no learners, a node whose file lists anybody but the
// initial members halts instead ([CheckFixedNodes]), so that correcting the file is enough. The invariant
// "refused-start" states the guarantee. Another protocol, or other fixed parameters, are refused by the
// storage and the transport, before this node runs. The storage accepts a correction of those until the node
// has proposed or joined a cluster.
//
// # Rollback detection
//
// Every start of a node is an incarnation with a random ID. The label lists the incarnations, each
// with the number of writes that the disk held at its start. Before a message of the wrapped node
// leaves, the receiver is told the sender's incarnation and its number of durable writes
// ([Progress]), and keeps them as an [Observation]. Whenever two nodes connect, each shows the
// other these observations, and no message of the wrapped nodes passes until both have checked
// them. A disk that lacks an observed incarnation or write has been rolled back, and gets a new
// serial. If the wrapped node is already running, it halts and has to be restarted. The invariant
// "rollback-detected" states the guarantee.
//
// An intact disk can be out of date too: the node has run with another folder for a while, for example because
// of a wrong path. Zab, Paxos and Raft know which disk has the vote. Under a protocol with fixed nodes, the first
// message that a node sends with one disk makes its earlier disks count as rolled back.
//
// Restarts alone never cost a disk its serial. While a peer is away, the list of incarnations grows by
// at most 20 bytes with every start. It is trimmed to the last 1000 once the observations of all nodes that the
// cluster has had have been checked, and so never after a node has left for good.
//
// A starting node gives its peers time to answer before it starts the wrapped node, so a rollback
// is normally found before the disk has voted.
//
// # Generations
//
// A real node numbers its own requests from [Node.Generation], which grows with every start and depends on no
// clock. A new disk or an older copy does not know the generations that the node has had. So every Hello carries the
// highest one of which its sender has heard, as in a Lamport clock, and a node whose disk is new to a peer continues
// well above that. If no peer in reach has heard of its last disk, its generation may be too low until it reaches one that has
// seen that disk, or else until its next start. Its writes then time out or are refused.
//
// # What cannot be detected
//
//   - A rollback goes unnoticed as long as the node reaches no peer that has observed the lost
//     writes. Until then it can form a quorum with nodes that missed those writes, and
//     acknowledged data can be lost. Waiting for all peers would prevent that, but then no node
//     could restart while another one is down.
//   - A node saves an observed number of writes when the connection breaks, and otherwise within
//     ten seconds, plus the time of one fsync. If a node and its leader lose power at once, a rollback of that node's disk by less
//     than ten seconds, within one incarnation, can go unnoticed for good.
//   - A peer remembers the last eight disks of a node. An earlier disk, or one that it has never seen,
//     is unknown to it.
//   - If the only evidence is on a disk that is not in use, or on a node of which neither the older copy nor any
//     of its peers knows, it can go unnoticed once the older copy has been started 1000 times.
//   - If all disks are rolled back to the same instant, no evidence is left. If all members' disks
//     that knew of the bootstrap are lost, the members bootstrap a new, empty cluster. Nodes with
//     different initial disks never exchange messages of the wrapped protocol.
//   - A node without data cannot know of a cluster that its configuration does not name and that does
//     not call it. It joins a foreign node if it reaches no node of its own cluster, and the foreign node has
//     never seen a node with its ID, or a second foreign node agrees.
//
// # Premises, and what guards each
//
//   - All initial members decide on the same disks: the invariant "bootstrap-once".
//   - A proposal, a serial or an incarnation is on disk before a peer hears of it (Node.BarrierMark). No step
//     rule checks that; after a crash, "bootstrap-once" and "rollback-detected" show a violation.
//   - No message of the wrapped nodes passes before both disks are checked, and an intact disk passes
//     every check: "rollback-detected", in generated runs with as little as one kept incarnation.
//   - A peer keeps its evidence until the node has seen it: "rollback-detected".
//   - A node without data follows most of its peers: "joins-majority".
//   - A file that is refused leaves no trace: "refused-start", in generated runs with wrong files.
//
// # Requirements
//
// The node needs stream links. It also needs numbers that a rollback cannot repeat, and a
// [protocols.Node] has no source of randomness. So it derives them from the Serial of the disk that
// it is given, and uses that field for nothing else. A real driver passes a random number at every
// start. The simulator changes the field whenever it replaces a disk, which is just as
// unrepeatable.
//
// The idea that a voter is a server together with its disk is from Apache Kafka (KIP-853).
// ZOOKEEPER-261 describes the loss of data that it prevents.
package bootstrap
