// Package history checks histories of client operations against consistency models.
//
// A [History] records what clients requested, what the system responded, and when. It is the
// only input, so the package works for any system, simulated or real. Package historyfile
// reads and writes histories in Jepsen's formats. Package linearizability checks a model that the
// caller writes, and records histories from goroutines.
//
// # Checks
//
// [Check] checks a history against a [Model]. For registers, queues and locks it checks
// linearizability (Herlihy and Wing, "Linearizability: A Correctness Condition for Concurrent
// Objects", 1990) with porcupine. For transactions it checks the isolation [Levels] as Elle
// does, and for counters and banks it checks sums as Jepsen does. For sets and queues it counts
// the lost, stale, duplicated and unexpected elements.
//
// The other checks are for weaker models of registers:
//
//   - [CheckSequential] checks sequential consistency.
//   - [CheckCausal] checks causal memory.
//   - [CheckSessions] checks one session guarantee, such as read-your-writes.
//   - [CheckEventual] checks that reads agree after the system has settled.
//
// Every check returns a [Result]. For a violation it has a small counterexample and an
// explanation, which package sim/render turns into English or Chinese.
//
// # Rules that all checks follow
//
//   - A result depends only on the operations, not on their order in the slice or on the machine.
//     A search is limited by a number of steps. Only the caller's context can end it earlier.
//   - Intervals are closed: an operation that is invoked at the instant at which another
//     returns is concurrent with it. Only the order within one session is an exception.
//   - An indeterminate operation (outcome [Info]) may take effect at any time after its
//     invocation, even after its client gave up, or never. A failed one ([Fail]) had no effect.
//   - A counterexample is a violation by itself, and proves that the full history is one. For
//     transactions, [Result.Excerpt] adds the writers and readers that it needs for that.
package history
