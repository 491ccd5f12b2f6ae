// Package history judges histories: what clients asked of a system, what it answered, and
// when. Check says whether a history is linearizable (Herlihy and Wing, "Linearizability:
// A Correctness Condition for Concurrent Objects", 1990), using porcupine; if not, it
// returns a small part of the history that proves it and one sentence that names the
// offending answer. CheckSequential likewise judges sequential consistency, which ignores
// real time.
//
// CheckCausal judges causal memory, and CheckSessions still weaker guarantees, for each
// session alone (Terry et al. 1994): whether what it reads and writes is consistent with
// some order of each key's values in which read-your-writes, monotonic-reads,
// monotonic-writes or writes-follow-reads hold. Real time is ignored there. CheckEventual
// checks whether all clients read the same in the end.
//
// For transactions (on lists, registers or sets) Check says which isolation levels they
// satisfy, by cycles of dependencies, and for counters and banks whether their sums are
// right; see Models and Step. A history can contain transactions as well as other
// operations; History.SplitTransactions separates them.
//
// # Invariants
//
//   - A verdict depends only on the history: not on the order in which it was recorded,
//     nor on the machine. The limit of a search is a number of steps, not a time; only
//     the caller's context can end it earlier.
//   - Intervals are closed: an operation that is invoked at the very instant at
//     which another returns is concurrent with it.
//   - An operation with unknown outcome (Info) may take effect at any time from its
//     invocation to the end of the history, whenever its client gave up; a failed one
//     (Fail) did not happen.
//   - A witness is itself a violation, and proves that the whole history is one.
//   - Anything that a reader does not understand is an error with its place. Whatever is
//     skipped is counted in the Report.
//
// # Recorded histories
//
// Decode reads what Jepsen, its relatives and this program write, and recognizes the
// format by the content. All are sequences of events: maps with the fields
//
//	process  the client, a number or a name; that of the fault injector is nemesis
//	type     invoke, and later ok, fail (it surely did not happen) or info (nobody knows)
//	f        what is done: the name of a Kind, or get, put, add, txn (which may be left out)
//	value    what is written, and in the completion what was read
//	time     nanoseconds, in all events or in none; then the place in the file is the time
//	error    why it failed
//
// in EDN or JSON, one after another or all in one vector, with tags such as
// #jepsen.history.Op or without:
//
//	{:process 0, :type :invoke, :f :read, :value nil, :time 12}
//	{"process":0,"type":"ok","f":"read","value":3,"time":15}
//
// or as Jepsen prints them to history.txt and jepsen.log, with tabs between:
//
//	0	:invoke	:read	nil
//	2026-03-01 10:00:01,010{GMT}	INFO	[jepsen worker 0] jepsen.util: 0	:ok	:read	3
//
// The value of a cas is [expected new], that of a transfer {:from a, :to b, :amount 5}, and
// that of a transaction a vector of [:append KEY ELEMENT], [:w KEY VALUE] and [:r KEY ANSWER].
// Where many keys are tested the value is [key value] (jepsen.independent), or there is a field
// key. An acquire may return a fencing token. For get and put the empty string is the absent
// value.
//
// Encode writes JSON with one event per operation, which has the times of both ends,
// after a line with their number:
//
//	{"format":"quorumlab-history","version":2,"operations":1}
//	{"process":1,"client":"A","node":"N1","side":"left","type":"ok","f":"write","key":"V","value":"V1","invoke":1000000,"return":3000000}
//
// return is null if the client never heard of the operation again. A cas or a transfer
// that was compared and refused has the type fail and "refused":true: that is an answer,
// which an order has to explain, while other failures are ignored.
//
// # Imports
//
// Of this module the package imports only checker/shrink: it knows only histories. It
// reads no clock, starts no goroutine (porcupine does) and opens no file.
package history
