// Package twopc implements two-phase commit (Gray, "Notes on Data Base Operating Systems", 1978),
// with presumed abort and presumed commit (Mohan, Lindsay and Obermarck, "Transaction Management in
// the R* Distributed Database Management System", TODS 1986). Every node owns part of the keys. It
// coordinates the requests of its own clients, and participates in transactions that touch its
// keys.
//
// A transaction over several nodes runs as follows:
//
//	coordinator.go    message         participant.go     what happens
//	Begin             ── Prepare ─▶   onPrepare          execute, take locks, force Prepared
//	onVote            ◀─ Vote ─────   voteYes, voteNo
//	countVotes, decide                                   force Decision: commit if all voted YES
//	announce          ── Decide ──▶   onDecide           commit or abort, unlock, force Resolved
//	onAck, forget     ◀─ Ack ──────   ack                forget after the last Ack
//
// From its YES vote until it learns the decision, a participant is in doubt: it can neither commit
// nor abort, and keeps its locks, even across restarts. While the coordinator is down, such a
// participant is blocked. Three-phase commit and Paxos Commit exist to avoid this.
//
// # Files
//
// The textbook's protocol is in coordinator.go, participant.go and these two:
//
//	termination.go  A participant in doubt asks for the decision: onDoubtTimeout, onInquire.
//	                A coordinator that lacks a vote aborts instead: onVoteTimeout in coordinator.go.
//	recovery.go     A node restarts: Recover.
//
// The others hold what a database adds. Step is in state.go, and only the lab uses lab_*.go.
//
//	presumption.go  Presumed abort and presumed commit.
//	read_only.go    If a participant only reads, all execute before any votes (Execute, Executed).
//	one_phase.go    A single participant commits in one phase (Perform, Performed).
//	retries.go      Lost and duplicated messages.
//	clients.go      Replies, and requests that a client repeats.
//	forgetting.go   The watermark, below which participants forget transactions.
//	resolution.go   Decisions by an operator or a heuristic.
//
// # Parameters
//
//	ranges     assigns the keys to the nodes.
//	presume    abort: a coordinator answers "abort" about an unknown transaction, so
//	           an abort is not forced or acknowledged, and is forgotten at once.
//	           commit: it answers "commit", so it must force the list of participants
//	           (Collecting) before it requests votes, and aborts are forced and
//	           acknowledged. nothing: both decisions are forced and acknowledged.
//	inquiry    says whether a participant in doubt asks only the coordinator, or the
//	           other participants too (cooperative termination).
//	heuristic  lets a participant decide unilaterally after heuristic_after in doubt.
//	           It keeps asking for the real decision. If the two differ, both the
//	           participant and the coordinator report heuristic damage. Unlike the
//	           parameter resolve (see package commit), it does not ask the others first.
//
// A client that retries a request gets the same answer. The same coordinator finds the answer in
// its decision record (see Node.HandleDuplicate). Another coordinator gets it from the
// participants, if they all still have it in the client's session.
//
// # Costs
//
// Tests assert these costs for remote participants. With presumed abort, a commit takes 4 messages
// and 2 forced writes per participant, and 1 forced write at the coordinator; an abort takes no
// forced write at the coordinator. With presumed commit, a commit takes 3 messages and 1 forced
// write per participant, and 2 forced writes at the coordinator. A read-only participant takes 2
// messages, besides Execute and Executed, and no forced write. Because links may duplicate
// messages, presumed commit also needs participants that voted NO to acknowledge the abort.
// Otherwise a late copy of Prepare could make one vote YES, inquire, and be told to commit.
//
// # Guarantees
//
// Bernstein's conditions AC1 to AC5 hold, except that heuristic decisions can violate AC1 to AC3. A
// participant in doubt holds its locks. Transfers preserve the sum of balances. Reads, writes and
// transfers are linearizable, and each request is executed once. Links may lose, duplicate and
// reorder messages, and clocks affect only fairness. There is no guarantee of progress while a
// coordinator is down.
//
// # Premises of the proof
//
// Each is followed by the invariants, step rules and assertions that guard it.
//
//   - No transaction ID is used twice, and a restart loses nothing that was forced: recovery.
//   - Conflicting locks exclude each other, and last while in doubt: assertions in package resource;
//     in-doubt-locks.
//   - A YES, a decision and an acknowledgement are on disk before they are sent: force-order.
//   - A participant that has voted YES never votes NO or decides alone: an assertion in voteNo; ac1.
//   - A coordinator decides once, and commits only with all votes: assertions in decide; ac2 and ac3.
//   - It forgets a decision only if that is presumed or acknowledged: an assertion in forget;
//     recovery.
//   - Under presumed commit the participants are on disk before they are asked: an assertion in
//     startVoting.
//
// # Lost disks
//
// Nothing is replicated, so a node halts if its disk was lost or replaced by an older copy, rather
// than contradict a vote or a decision (see package txnmanager). Its keys are unavailable from then
// on, and participants in doubt about its transactions may block forever.
package twopc
