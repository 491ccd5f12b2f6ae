// Package tree is the state that the coordination service replicates: a tree of znodes
// like ZooKeeper's, the sessions of its clients, and what each of them may do.
//
// A Tree is a state machine. What is replicated is the client's own request, in a Batch
// with the leader's time, and every replica executes it in the same way, including
// errors. So there is no overlay of changes in progress, no transaction that must
// tolerate being applied twice, and no snapshot of a tree that changes meanwhile.
//
// The result of each entry is an Outcome, with which the surrounding server answers its
// own clients, and notifies watchers.
//
// # Sessions, and exactly once
//
// A session belongs to one connection at a time: the one that attached it last. An
// Attachment numbers them, and each operation has a number in its attachment. So a server
// may submit an operation again until it sees the Outcome, and an unfinished operation of
// one connection never takes effect after the next connection has begun. A server that
// acts for a session whose connection has been replaced is told SessionMoved. An Attach
// names the attachment that it is to end, so a late one cannot end any other: it fails
// with SessionMoved, and the Result has the current number. An Enter that is executed
// twice opens an unused session, which expires.
//
// An ephemeral node is deleted by the command that ends its session. The leader decides
// when that is (Expire), by the time since it last heard from the client; an Attach in
// between makes an Expire void.
//
// # Other clusters
//
// A tree is moved to a new cluster by Loads (load.go), with everything that clients can
// see except sessions and ephemeral nodes: the Stats of nodes with their zxids, and the
// numbers of sequential ones. The zxids of the new cluster start at a multiple of 2^40
// above all of the old one. So no Stat has a zxid in the future, and a client that has
// seen any zxid of the old cluster, even after the backup, can connect.
//
// # Invariants
//
//   - equal logs give equal trees, whatever the requests were, and none panics;
//   - each write has its own zxid, which the parts of a Multi share, and takes effect
//     completely or not at all;
//   - every node except the root has a parent; only open sessions have ephemeral nodes;
//   - a node's child count matches the tree.
//
// # Servers that are configured differently
//
// Replicas must not differ because their servers are configured differently. So the tree
// has no configuration: the server that submits a request says in it who the superuser
// is, and whether the hard limits of quotas are enforced, as Identities and in the Batch.
//
// # Differences from ZooKeeper 3.9.5
//
//   - The names of children and the paths of ephemeral nodes are sorted, and a session's
//     nodes are deleted in that order.
//   - A quota with unreadable limits limits nothing. In ZooKeeper it refuses all writes
//     below it.
//   - The parts of a Multi count towards quotas one after another. ZooKeeper judges each
//     by what was used before the first.
//   - An ACL may name x509 and sasl identities whether or not any client has one.
//   - A MultiRead returns at most 16 MiB, and an ACL has at most 64 KiB, so that a small
//     request cannot exhaust a server.
//   - A client cannot ask for DeleteContainer.
package tree
