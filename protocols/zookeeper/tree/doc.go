// Package tree implements the state that the coordination service replicates: a data tree of
// znodes like ZooKeeper's, the sessions of its clients, and their permissions.
//
// A [Tree] is a state machine. The log holds the clients' own requests, in a [Batch] with the
// leader's time, and every replica executes them in the same way, including those that fail (but see [Tree.Try]).
// Unlike ZooKeeper, the tree therefore needs no table of outstanding changes, no idempotent
// transactions and no fuzzy snapshots. Each entry yields an [Outcome], from which the enclosing
// server responds to its clients and triggers watches.
//
// # Sessions and exactly-once execution
//
// A session belongs to one connection at a time. Its connections are numbered, and that number is
// called the attachment. Operations are numbered within an attachment. A server may therefore
// submit an operation repeatedly until it sees the Outcome, and an operation of one connection
// never takes effect after the next connection has begun: it fails with SessionMoved.
//
// A ReopenSession names the attachment that it replaces, so a delayed one cannot replace a newer
// connection. It fails with SessionMoved, and its Result holds the current attachment. A
// CreateSession that is executed twice opens a second, unused session, which expires,
// unless it names the ID that a server has promised to its client.
//
// The operation that ends a session also deletes its ephemeral znodes. The leader proposes an
// ExpireSession when it has not heard from the client for the session timeout. That operation
// fails if the session has been reopened in the meantime.
//
// # The cost of a request
//
// An operation reads and writes each znode once, however often it changes it (txn.go), and counts its
// [Work]. In a [BudgetedBatch], a write that needs more than the budget fails with Throttled and changes
// nothing; in a Multi, that is the code of the part that crossed the limit. Each request has the whole
// budget. Once a batch has cost an eighth of it, its other operations are postponed, and their server
// submits them again. It does the same with a request that is deferred, without a trace, because it has
// exceeded its [Work.Allowance]; the next attempt has a larger one.
//
// The end of a session cannot be refused, so the creation of an ephemeral znode is,
// if deleting all of the session's would exceed the budget. That is only an estimate, because parents
// and ACLs can grow later. An end that costs much more deletes only some of the znodes, and the leader
// deletes the rest by further expiries.
//
// # Moving a tree to another cluster
//
// A restore (package restore) copies everything that clients can see, except sessions and
// ephemeral znodes, into a new cluster. That includes each Stat and the counters for sequential
// znodes. The new cluster's zxids start above all zxids of the old one (see [RestoreFloor]). No
// Stat therefore has a zxid from the future, and a client can connect even if it has seen a zxid
// that the old cluster assigned after the backup.
//
// [StageGraft] and [AdvanceGraft] put a subtree from a backup back into a tree that is in use (undo.go). An [Export] prepares the sessions for
// Apache ZooKeeper, and then freezes the tree. The [ReplayCache] stays behind.
//
// # Invariants
//
//   - equal logs give equal trees, and no request causes a panic;
//   - each write has its own zxid, which the parts of a Multi share, and is atomic;
//   - every znode except the root has a parent, and only open sessions have ephemeral znodes;
//   - a znode's child count matches the tree.
//
// # Configuration
//
// Replicas must not diverge because their servers are configured differently, so the tree has no
// configuration. The server that submits a request states whether the client is the superuser (in
// Operation.Identities) and whether hard quota limits are enforced (in Batch.EnforceQuotas). A server
// with skipACL states that each of its clients is the superuser.
//
// # Differences from ZooKeeper 3.9.6
//
//   - The names of children and the paths of ephemeral nodes are sorted, and a session's
//     nodes are deleted in that order.
//   - A quota with unreadable limits limits nothing. In ZooKeeper it refuses all writes
//     below it.
//   - The parts of a Multi count towards quotas one after another. ZooKeeper checks each
//     by what was used before the first.
//   - A quota's usage is counted when its znode is created, and rewritten when it changes.
//     ZooKeeper also counts it at every start, and keeps unknown fields in that znode.
//   - An ip identity in an ACL may have no leading zeros.
//   - An ACL may name x509 and sasl identities whether or not any client has one.
//   - A MultiRead returns at most 16 MiB, and an ACL has at most 64 KiB, so that a small
//     request cannot exhaust a server.
//   - A request that costs more than the budget fails, and so does an ephemeral znode beyond about
//     100,000 in one session, or 37,000 with a parent each.
//   - The ephemeral znodes of a session disappear in several steps if deleting them costs more than the
//     budget, as it does if their parents hold more than about 50 MB.
//   - Whether a container or a TTL znode is due is decided when its deletion is executed. ZooKeeper decides that earlier.
//   - A znode can be deleted as soon as the session of its last ephemeral child has ended. ZooKeeper may
//     still answer NotEmpty to a request that closely follows the end.
//   - A client that asks for DeleteContainer gets Unimplemented before it is disconnected. ZooKeeper only disconnects it.
//   - A client can ask for only the [FirstChildren] of a znode.
//   - The opcodes CreateContainer and CreateTTL are compared with ZooKeeper only with their own modes, as its client sends them.
package tree
