// Package threepc is three-phase commit (Skeen, "Nonblocking Commit Protocols", SIGMOD
// 1981), with the termination and recovery that make it more than a diagram (Bernstein,
// Hadzilacos and Goodman, "Concurrency Control and Recovery in Database Systems", 1987,
// section 7.5): atomic commitment in which no process waits for a dead one.
//
// Two-phase commit blocks because a participant that has voted YES cannot tell whether
// unreachable ones have committed or aborted. Here there is a state in between: nobody
// commits until all know that all voted YES.
//
//	coordinator            the others, itself among them
//	CanCommit ───────────▶ execute, lock, force the YES          waiting
//	          ◀─────────── Vote
//	PreCommit ───────────▶ force                                 precommitted
//	          ◀─────────── Ack
//	DoCommit  ───────────▶ force, carry out, unlock              committed
//	          ◀─────────── Done
//
// Every node coordinates the requests of its own clients, and takes part with the keys
// that it owns (package resource). The processes of a transaction, its cohort, are the
// participants that change something and the coordinator, which votes YES itself. A sole
// participant decides alone (Perform), and a read-only one releases its locks when it
// votes, once all have executed (Execute); it does not know the outcome. A read-only
// coordinator does both: it releases its locks, and votes YES.
//
// # Termination
//
// A process that hears nothing takes over from the coordinator: it polls the cohort with
// a ballot above those it knows, and a process that answers ignores lower ballots from
// then on. The parameter termination determines what it may conclude:
//
//   - simple: a silent process is dead. If a live one has precommitted, all live ones do
//     so and commit; if none has, they abort. Nothing ever blocks, as long as silent
//     processes really are dead. They are not when a partition, a lost message or a pause
//     silences them: then a precommitted side commits and a waiting side aborts.
//   - quorum (Skeen, "A quorum-based commit protocol", 1982): commit if a commit quorum
//     has precommitted, abort if an abort quorum has preaborted. The two quorums overlap
//     and nobody changes sides, so the transaction never splits. It blocks without a
//     quorum, and also, while some processes are missing, if the others are on both
//     sides.
//   - e3pc (Keidar and Dolev, "Increasing the resilience of distributed and replicated
//     database systems", 1998): attempts are numbered, on disk, and a majority adopts the
//     latest one it knows of. Any connected majority of the cohort can decide.
//
// # Recovery
//
// With termination=simple, a process that has failed since its YES counts as dead: it has
// to ask. If all have failed, the state of the last to fail counts, so they wait until it
// is certainly back: each precommits with the names of those that had not failed, and all
// that nobody has seen fail must be present (Skeen, "Determining the last process to
// fail", 1985). With quorums a process that is back takes part again.
//
// # Invariants
//
//   - In all modes: a process that votes YES, precommits, preaborts or decides has it on
//     disk before it says so; nobody decides twice; a commit needs every YES; locks in
//     doubt are held, across restarts; once all faults are repaired everything is
//     decided.
//   - quorum, e3pc: no two processes decide differently, whatever fails, and so the sum
//     of balances is constant. simple: only as long as silent processes are dead.
//
// It works over datagrams: a process that awaits an answer asks again each tick.
//
// # Lost disks
//
// Nothing is replicated, so a node whose disk was lost or replaced by an older copy halts and
// says so: it never contradicts a vote or a decision (package commitment has the reasons and
// the sources). Its keys are unavailable from then on; the others finish its
// transactions as if it were dead.
package threepc
