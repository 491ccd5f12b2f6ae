// Package resource is what a participant in atomic commitment owns: a key-value store
// that can execute its part of a transaction tentatively, promise to be able to commit it
// whatever happens, and then commit or abort it. Two-phase commit, three-phase commit and
// Paxos Commit all use it; it knows nothing of their messages.
//
// # The life of a branch
//
// A transaction's part at one node is its branch (the word of X/Open's XA).
//
//	Execute ── locks all keys, or waits, or votes NO ── a Branch, volatile
//	Prepare ── the record Prepared, to be forced before a YES is told
//	Resolve ── the record Resolved; locks released, waiting requests returned
//
// A sole participant decides alone: Execute, then Alone gives the one record to be forced
// (Finished), then Finish. A participant that only reads needs no record at all (vote
// ReadOnly, then Release). The records are handed to a [Journal], which holds back those
// that need not be forced until one that must be is written.
//
// # Locks
//
// A branch takes all its locks at once, shared for keys that it only reads and exclusive
// for others, and keeps them until it is resolved: two-phase locking. A request that runs
// into another's lock waits if it holds nothing anywhere else (a single participant), or
// if it is older than all transactions in its way; otherwise it votes NO with
// protocols.Conflict (wait-die: Rosenkrantz, Stearns and Lewis, "System Level Concurrency
// Control for Distributed Database Systems", 1978). So waiting never forms a cycle. Begun
// is the coordinator's clock reading: wrong clocks make it less fair, not less safe.
//
// A participant that only reads may release its locks when it votes only if all locks of
// the transaction have been taken by then, everywhere: otherwise locking is not
// two-phase, and the transaction not serializable. So if there is more than one
// participant and one of them only reads, all must have executed before any is asked to
// vote.
//
// # What is on disk
//
// Committed values change in memory when a branch is resolved, never before.
// Prepared and Finished hold the value of each key that is written before and
// after (undo and redo): the redo part is replayed at recovery, the undo part
// is for people who must repair what a heuristic decision broke. Recover
// rebuilds the store, with the locks of all branches in doubt, from a snapshot
// and the records after it; replaying a record twice does no harm.
//
// # Numbers, repetitions
//
// Numbers gives transactions numbers that are unique across restarts: the coordinator and
// a counter, of which blocks are reserved on disk. Over and the watermarks distinguish a
// late copy of a message about a finished transaction from one about a new transaction.
// Sessions hold the answer to each client's last request, so that a retry, perhaps
// through another coordinator, is executed once. There are at most kv.SessionLimit
// of them.
//
// # Invariants
//
//   - A branch in doubt holds all its locks, across restarts.
//   - A transaction is applied at most once, and so is a request that changes something.
//   - The log is bounded: see Journal.Compact.
package resource
