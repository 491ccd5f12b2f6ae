// Package twopc is two-phase commit (Gray, "Notes on Data Base Operating Systems", 1978;
// presumed abort and commit: Mohan, Lindsay and Obermarck, "Transaction Management in the
// R* Distributed Database Management System", TODS 1986). Every node owns a part of the
// keys (package resource). It coordinates the requests of its own clients, and is a
// participant in transactions that touch its keys.
//
// A transaction over several nodes:
//
//	coordinator                         participants
//	Prepare, with the commands    ──→   execute, take locks, force Prepared
//	                              ←──   Ballotted: YES, NO or read-only
//	force Decision, answer the client
//	Decide                        ──→   carry it out, free the locks, force Resolved
//	forget, when all have         ←──   Ack
//
// From its YES vote until it hears the decision a participant is in doubt: it can neither
// commit nor abort, and keeps its locks, even across its own restarts. If the coordinator
// is down all that time, the participant blocks: that is the price of two-phase commit,
// and the reason for three-phase commit and Paxos Commit.
//
// If a participant only reads, all execute first (Work, Worked), because a reader
// releases its locks when it votes: see package resource. A sole participant commits the
// transaction itself (Perform, Performed): one phase.
//
// What the parameters choose:
//
//	ranges     which node owns a key.
//	presume    abort: a coordinator that knows nothing of a transaction says that
//	           it was aborted, so an abort is not forced, not acknowledged, and
//	           forgotten at once. commit: it says committed; then it must force
//	           the names of the participants before it asks them (Collecting), and
//	           aborts are forced and acknowledged. nothing: both are.
//	inquiry    in doubt, ask the coordinator, or all (cooperative termination).
//	heuristic  a participant that has been in doubt for heuristic_after decides by
//	           itself. If it is wrong that is damage, which is noted when the
//	           decision is known, by the participant, which asks until it knows, and
//	           by the coordinator.
//
// A client that asks again gets the same answer: from the same coordinator, which has the
// record of its decision (see Busy), or from another one, if all participants have the
// answer to its last request.
//
// Costs of a transaction with remote participants (asserted by tests). With presumed
// abort, a commit takes 4 messages and 2 forced writes per participant, and 1 forced
// write at the coordinator; an abort takes none at the coordinator. With presumed commit,
// a commit takes 3 messages and 1 forced write per participant, and 2 at the coordinator.
// A reader takes 2 messages (besides Work) and no forced write. On datagrams, a
// coordinator that presumes commit must also have aborts acknowledged by participants
// that voted NO: a late copy of Prepare could otherwise make them vote YES later, and
// ask.
//
// What holds: AC1 to AC5 (except AC1 to AC3 after heuristic decisions); locks in doubt
// are held; the sum of moved amounts is constant; single reads, writes and transfers are
// linearizable; each request is executed once. Links may lose, repeat and reorder
// messages. What does not hold: progress while a coordinator is down. The coordinator's
// clock only determines how old a transaction is, for fairness.
//
// # Lost disks
//
// Nothing is replicated, so a node whose disk was lost or replaced by an older copy halts and
// says so: it never contradicts a vote or a decision (package commitment has the reasons and
// the sources). Its keys are unavailable from then on, and a participant in doubt may
// block for ever if the lost node was its coordinator.
package twopc
