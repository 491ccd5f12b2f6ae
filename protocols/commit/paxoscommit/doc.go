// Package paxoscommit implements Paxos Commit (Gray and Lamport, "Consensus on transaction commit",
// TODS 2006). Every participant's vote is chosen by consensus, so that no single failure blocks a
// transaction. Two-phase commit is the special case that tolerates no failure.
//
// Each resource manager (RM) of a transaction, that is each participant that writes, has its own
// instance of Paxos, which chooses "prepared" or "aborted". The transaction commits if all
// instances choose "prepared". The acceptors are the first 2F+1 nodes, of which F may fail. With
// F=0 the coordinator is the only acceptor, and the protocol sends the same messages and forces the
// same writes as two-phase commit.
//
//	coordinator.go          resource_manager.go           acceptor.go
//	Begin ──── Prepare ───▶ onPrepare: execute, lock
//	                        Vote: force Prepared
//	                        proposePrepared ────────────▶ onProposePrepared: when all RMs
//	                        (phase 2a of ballot 0)        have proposed, force Accepted
//	onPhase2b: count F+1 ◀─ Phase2b ───────────────────── sendPhase2b
//	learnChosen: commit if every instance has chosen "prepared"
//	announce ─ Decide ────▶ onDecide: force, commit, unlock
//	onDone ◀── Done ─────── onDecide
//
// Every node owns part of the keys, and coordinates the requests of its own clients. The instances
// of one transaction are batched: they share promises, acceptances and messages. An RM first sends
// its proposal to F+1 acceptors, including the coordinator if that is an acceptor, and to all
// acceptors when Prepare is repeated. The F+1 that then answer are asked first in the coordinator's
// later transactions. An RM that cannot prepare forces an abort and tells the
// coordinator directly; its instance can then only choose "aborted". A read-only participant has no
// instance: it votes and releases its locks before the RMs are asked to prepare. A transaction with
// a single participant commits in one phase (Perform).
//
// # Files
//
// The paper's protocol is in the three files above, and in these:
//
//	leader.go      A higher ballot finishes a transaction; see Recovery.
//	faster.go      Faster Paxos Commit.
//	recovery.go    A node restarts: Recover.
//
// The others hold what a database adds. Step is in state.go, and only the lab uses lab_*.go.
//
//	read_only.go   Participants that only read.
//	retries.go     Lost and late messages, and congested links.
//	clients.go     Requests that a client repeats, and results that the coordinator lacks.
//	forgetting.go  When an acceptor may forget a transaction.
//	resolution.go  Decisions by an operator.
//
// # Recovery
//
// When an RM in doubt or the coordinator times out, it leads a ballot above 0. Phase 1 asks the
// acceptors what they have accepted, and phase 2 proposes that again, or "aborted" if nothing can
// have been chosen. Two leaders may preempt each other, which costs only time. A leader gives up
// its ballot only if a quorum has answered and one of them has rejected it. If the answers to a
// ballot arrive late, its leader doubles its timeout. The coordinator logs nothing: the RMs
// finish in this way any transaction that it forgets in a crash.
//
//	an RM times out: onLeaderTimeout; the coordinator does: onPhaseTimeout
//	startBallot  ── Phase1a ─▶  onPhase1a   force Promised
//	onPhase1b    ◀─ Phase1b ──  onPhase1a
//	onPhase1b    ── Phase2a ─▶  onPhase2a   force Accepted
//	onPhase2b    ◀─ Phase2b ──  sendPhase2b
//
// With variant=faster the acceptors send Phase2b to the RMs too (Faster Paxos Commit), which saves
// a message delay and costs F+1 messages per RM.
//
// # Forgetting transactions
//
// An acceptor must remember a transaction while any node may ask about it. It forgets the
// transaction when the coordinator's watermark shows that all RMs have finished, which covers only
// transactions begun since the coordinator's last restart. Otherwise it asks the RMs and the
// coordinator (AskFinished), and forgets when all have answered. An RM answers only what its disk shows.
//
// # Invariants
//
//   - Bernstein's conditions AC1 to AC5 hold. An RM in doubt holds its locks across restarts. The sum
//     of balances is constant. No transaction blocks while F+1 acceptors are up and reachable.
//   - The invariants of Paxos hold in each instance: one value per ballot, and one chosen value.
//   - A YES, a promise, an acceptance and, if F>0, a NO are durable before they are sent. An RM also
//     forces each ballot that it leads, so that it never leads the ballot twice.
//
// Links may lose, duplicate and reorder messages: a leader repeats its request every tick, but
// Prepare every other tick, and those of a higher ballot once in each timeout.
//
// # Premises of the proof
//
// Each is followed by the invariants, step rules and assertions that guard it.
//
//   - No transaction ID is used twice, and a restart loses nothing that was forced: recovery.
//   - Conflicting locks exclude each other, and last while in doubt: assertions in package resource;
//     in-doubt-locks.
//   - A vote, a promise, an acceptance and a ballot that an RM leads are on disk before they are
//     sent: force-order.
//   - Only a prepared RM proposes in ballot 0: an assertion in proposePrepared; validity.
//   - A ballot has one value: one-value-a-ballot.
//   - A leader proposes the latest value that a quorum of promises reports: p2c.
//   - An acceptor keeps its promises, even those of transactions that it has forgotten: promise,
//     stale-message and monotonic-state.
//   - A value is chosen only by F+1 acceptances in one ballot: commit-quorum.
//   - A transaction commits only if all instances choose "prepared": ac3.
//
// # Lost disks
//
// Keys are not replicated, so a node halts if its disk was lost or replaced by an older copy,
// rather than contradict a vote or a decision (see package txnmanager). Its keys are unavailable
// from then on. The other nodes finish its transactions as long as F+1 acceptors have their disks.
package paxoscommit
