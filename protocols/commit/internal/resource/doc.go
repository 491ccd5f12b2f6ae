// Package resource is the resource manager of the atomic commitment protocols: a key-value store
// that can execute its part of a transaction tentatively, prepare it, and then commit or abort it.
// It holds the locks, the undo and redo images and the log for all three protocols, and knows
// nothing of their messages.
//
// # Branches
//
// As in X/Open XA, the part of a transaction at one node is called a branch.
//
//	Execute ── locks all keys, waits, or votes NO; creates a Branch in memory
//	Prepare ── returns the record Prepared, which is forced before a YES is sent
//	Resolve ── commits or aborts, and releases the locks
//	Wake    ── returns the waiting requests whose turn has come
//
// A transaction with a single participant commits in one phase: after Execute, PrepareOnePhase
// returns the only record to force, and ApplyOnePhase commits it. A read-only participant writes no
// record: it votes ReadOnly and releases its locks. Records go to a [Journal], which buffers
// unforced records until the next forced one.
//
// # Locks
//
// The store uses strict two-phase locking. A branch takes all its locks at once, shared for keys
// that it only reads and exclusive for the others, and keeps them until it is resolved. A request
// that conflicts with a lock waits if it has a single participant, and so holds no locks elsewhere,
// or if it is older than all conflicting transactions. Otherwise it votes NO with
// protocols.Conflict. This is wait-die (Rosenkrantz, Stearns and Lewis, "System Level Concurrency
// Control for Distributed Database Systems", 1978), which cannot deadlock. Age is measured by the
// conflicts that the coordinator has lost (Request.Priority), and then by its clock. A request also waits for a
// holder with a single participant, and for its own predecessor (see Store.mayWaitFor). That can deadlock
// only if the predecessor is undecided because its client has given up on it or its coordinator has
// restarted. The timeout for votes then ends the deadlock.
//
// Waiters are served in order of arrival, so neither readers nor small transactions starve the others.
// Only a waiter for a transaction that has timed out in doubt may be overtaken. A queue that is both
// long and slow is cut short, and so is the one for transactions in doubt: see [Store.Wake].
//
// A read-only participant may release its locks when it votes only if the transaction has taken all
// its locks at all nodes by then. Otherwise locking would not be two-phase, and the transaction not
// serializable. If one of several participants is read-only, all of them must therefore execute
// before any is asked to vote.
//
// A backup is a read-only transaction with one lock on all keys of each node: see [Copy] and kv.ShardReader.
// Each part of a restore is a transaction that writes all keys.
//
// # Undo and redo
//
// Committed values change only when a branch is resolved. The records Prepared and OnePhase hold a
// before image (undo) and an after image (redo) of each changed key. Recovery replays the after
// images. The before images are for operators who must repair the damage of a heuristic decision.
// Recover rebuilds the store, including the locks of all branches in doubt, from a snapshot and the
// records after it. Replaying a record twice does no harm.
//
// # Transaction IDs and duplicates
//
// An [IDAllocator] issues IDs that are unique across restarts, by reserving blocks of sequence
// numbers on disk. Store.Finished and Store.Watermarks distinguish a late copy of a message about a
// finished transaction from a message about a new one. Store.Sessions holds the answer to each
// client's last request, so that a retry is executed once even if it comes through another
// coordinator. There are at most kv.SessionLimit sessions.
//
// # Invariants
//
//   - A branch in doubt holds all its locks, even across restarts.
//   - A transaction is applied at most once, and so is a client request that writes.
//   - The log is bounded: see Journal.Compact.
package resource
