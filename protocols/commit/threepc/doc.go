// Package threepc implements three-phase commit (Skeen, "Nonblocking Commit Protocols", SIGMOD
// 1981), including its termination and recovery protocols (Bernstein, Hadzilacos and Goodman,
// "Concurrency Control and Recovery in Database Systems", 1987, section 7.5).
//
// Two-phase commit blocks because a participant that has voted YES cannot tell whether unreachable
// participants have committed or aborted. Three-phase commit adds a state in between: no process
// commits until the processes know that all have voted YES.
//
//	coordinator.go    message           participant.go    what every process does
//	Begin             ── CanCommit ─▶   onCanCommit       execute, lock
//	onVote            ◀─ Vote ───────   voteYes           force the YES: waiting
//	onVote            ── PreCommit ─▶   onPreCommit       force: precommitted
//	onAck, decide     ◀─ Ack ────────   predecide
//	announce          ── DoCommit ──▶   onDoCommit        force, commit, unlock: committed
//	onDone            ◀─ Done ───────   onDecision
//
// Every node owns part of the keys, and coordinates the requests of its own clients. The processes
// of a transaction, called its cohort, are the participants that write and the coordinator, which
// also votes. A transaction with a single participant commits in one phase (Perform). If a
// participant is read-only, all execute first (Execute); the read-only participant then releases
// its locks when it votes, and never learns the decision. A read-only coordinator releases its
// locks too, but votes YES and stays in the cohort.
//
// # Files
//
// The papers' protocols are in coordinator.go, participant.go and these three:
//
//	termination.go  A process times out (onLeaderTimeout), asks for the states (poll, onPoll, onReport),
//	                and applies a rule (terminate). Skeen's first rule is terminateSimple.
//	quorums.go      The rules of quorum (chooseTarget) and of e3pc (chooseLatestAttempt).
//	recovery.go     A node restarts (Recover), perhaps after a total failure (terminateAfterRecovery).
//
// A coordinator's own timeouts are in onPhaseTimeout. The other files hold what a database adds.
// Step is in state.go, and only the lab uses lab_*.go.
//
//	pre_vote.go     The poll that binds nobody.
//	read_only.go    Participants that only read.
//	retries.go      Lost, duplicated and late messages.
//	clients.go      Requests that a client repeats.
//	forgetting.go   The watermark, below which participants forget transactions.
//	resolution.go   Decisions by an operator.
//
// # Termination
//
// A process that times out becomes a backup coordinator. It polls the cohort with a ballot above
// those that it knows, and a process that answers ignores lower ballots from then on. The parameter
// "termination" selects the rule by which the backup coordinator decides:
//
//   - simple assumes that a silent process has failed. If an operational process has precommitted,
//     all operational processes precommit and then commit; otherwise they abort. This blocks only
//     after all processes have crashed (see Recovery). But if a partition, a lost message or a
//     pause silences a process that has not failed, a precommitted side commits while a waiting
//     side aborts.
//   - quorum (Skeen, "A quorum-based commit protocol", 1982) commits if a commit quorum has
//     precommitted, and aborts if an abort quorum has preaborted. The quorums intersect and no
//     process changes sides, so the decision is consistent. It blocks without a quorum, and also if
//     some processes are unreachable and the others are divided between the two sides.
//   - e3pc (Keidar and Dolev, "Increasing the resilience of distributed and replicated database
//     systems", 1998) numbers the attempts on disk, and a majority adopts the latest attempt that
//     it knows. Any connected majority of the cohort can decide.
//
// The default is simple in the simulator, and e3pc on a real cluster.
//
// With quorums, a process whose first attempt has failed takes another ballot only after a quorum
// has answered a poll that binds nobody (a pre-vote). So a minority cannot keep preempting a majority.
//
// # Recovery
//
// With termination=simple, a process that has crashed since its YES takes no part in termination,
// and has to ask for the decision. After a total failure, the state of the last process to fail
// determines the decision. Each process therefore logs its UP set, the processes that it has not
// seen fail, and recovery waits for all processes in the intersection of these sets (Skeen,
// "Determining the last process to fail", 1985). With quorums, a recovered process takes part
// again.
//
// # Invariants
//
//   - In all modes, a process forces its YES, precommit, preabort or decision before it reports
//     that. No process decides twice, and a commit needs every YES. A process in doubt holds its
//     locks across restarts. Once all faults are repaired, every transaction is decided.
//   - With quorum and e3pc, no two processes decide differently, so the sum of balances is constant.
//     With simple, that holds only while every silent process has really failed.
//
// Links may lose, duplicate and reorder messages: a leader repeats its request every tick.
//
// # Premises of the proof
//
// Each is followed by the invariants, step rules and assertions that guard it.
//
//   - No transaction ID is used twice, and a restart loses nothing that was forced: recovery.
//   - Conflicting locks exclude each other, and last while in doubt: assertions in package resource;
//     in-doubt-locks.
//   - A vote, a state and a decision are on disk before they are reported: force-order.
//   - A process votes once and decides once: assertions in voteYes and Site.Decide; ac2.
//   - The first PreCommit follows all votes: an assertion in onVote; ac3.
//   - A process obeys no leader below the ballot that it has joined: stale-message and
//     monotonic-state.
//   - A ballot has one value. A process changes sides only with e3pc, in a higher ballot:
//     monotonic-state.
//   - With e3pc a ballot is on disk before it is led (recovery) or promised (force-order). With
//     quorum it need not be, because no process changes sides.
//   - A commit rests on a quorum, which intersects every abort quorum: assertions in decide and
//     decideIfReady.
//   - With e3pc a leader proposes the latest attempt that a majority reports: an assertion in
//     terminateByQuorum.
//   - With simple, a silent process has crashed. Nothing can guard that.
//
// # Lost disks
//
// Nothing is replicated, so a node halts if its disk was lost or replaced by an older copy, rather
// than contradict a vote or a decision (see package txnmanager). Its keys are unavailable from then
// on, and the other processes finish its transactions as after any failure.
package threepc
