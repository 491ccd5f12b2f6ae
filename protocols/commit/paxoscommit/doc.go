// Package paxoscommit is Paxos Commit (Gray and Lamport, "Consensus on transaction
// commit", TODS 2006): atomic commitment in which every participant's vote is chosen by
// consensus, so that no single failure blocks it. Two-phase commit is the special case
// that tolerates no failure.
//
// Each resource manager of a transaction (each participant that changes something) has
// its own instance of Paxos, which chooses whether it is prepared or aborted. The
// transaction is committed if all instances choose prepared. The acceptors are the first
// 2F+1 nodes, of which F may fail. With F=0 the coordinator is the only acceptor, and the
// protocol is two-phase commit, message for message and force for force.
//
//	coordinator            managers                acceptors
//	Prepare  ────────────▶ execute, lock,
//	                       force Prepared
//	                       Offered ──────────────▶ when all managers have:
//	                       (phase 2a, ballot 0)    force Accepted
//	         ◀──────────────────────────────────── Phase2b
//	of F+1 acceptors: all prepared is chosen
//	Decide   ────────────▶ force, carry out, unlock
//	         ◀──────────── Done
//
// Every node coordinates the requests of its own clients. All instances of a transaction
// share their promises, acceptances and messages. Managers first send their offers to F+1
// acceptors, including the coordinator if it is one, and to all when they are asked
// again. A manager that cannot be prepared tells the coordinator; its instance can then
// choose nothing but abort, because it has recorded on disk that it will never offer. A
// read-only participant releases its locks when it votes, before the managers are asked.
// A sole participant decides alone (Perform).
//
// # Recovery
//
// A manager in doubt that hears nothing, or a coordinator that waits in vain, leads a
// ballot above 0: phase 1 asks the acceptors what they have accepted, and phase 2
// proposes that again, or abort if nothing can have been chosen. Two leaders may disturb
// each other, but nothing worse happens. If a ballot's answers come too late, its leader
// waits longer the next time, whatever the timeout. The coordinator keeps nothing on
// disk: a transaction that it has forgotten is finished in this way.
//
// With variant=faster the acceptors inform the managers themselves, which saves a message
// delay and costs F+1 messages per manager.
//
// # What may be forgotten
//
// An acceptor must remember a transaction while somebody may ask about it. It forgets the
// transaction when the coordinator says that all managers are done (Watermark, Born: only
// transactions begun since its last start), or when all of them, and the coordinator, say
// so (Forgettable).
//
// # Invariants
//
//   - AC1 to AC5; locks in doubt are held, across restarts; the sum of balances is
//     constant; with F+1 acceptors up and reachable nothing blocks for long.
//   - Those of Paxos, with one instance per slot: one value per ballot, one chosen value.
//     A YES, a promise, an acceptance and a NO that counts are on disk before they are
//     announced, and so is a ballot that a manager leads: it is never led again.
//
// It works over datagrams: a node that awaits an answer asks again each tick.
//
// # Lost disks
//
// Nothing is replicated, so a node whose disk was lost or replaced by an older copy halts and
// says so: it never contradicts a vote or a decision (package commitment has the reasons and
// the sources). Its keys are unavailable from then on; the others finish its
// transactions as long as F+1 acceptors have their disks.
package paxoscommit
