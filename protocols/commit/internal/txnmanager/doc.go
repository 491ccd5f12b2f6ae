// Package commitment is what the atomic commitment protocols have in common, apart from
// the data they commit (package resource): two-phase commit, three-phase commit and Paxos
// Commit are built on it, and contain only what distinguishes them: how the participants'
// votes become a decision that all learn.
//
// A node of such a protocol is a [Site] and a [Protocol] around it:
//
//	event ─→ Site.Step ─→ Recover: what the disk kept
//	                      Busy, Begin: a client's request, divided and numbered
//	                      Receive: a message, perhaps of the node to itself
//	                      Forced: a record is on disk
//	                      Fire: a timer
//	                      Table: a snapshot is due; what of the protocol's must it hold
//
// The node that a client asks is the coordinator: an [Errand] is the client's request,
// and what the coordinator has heard from the participants so far. Each participant has a
// [Share] in it until it has decided. A [Lead] is a transaction as seen by a node that
// tries to finish it, in a ballot if several nodes may try. A [Pending] holds back
// messages that may be sent only once something is on disk.
//
// A sole participant commits a transaction without a vote; a read-only participant
// releases its locks when it votes, once all have executed. [Participant] does that, and all
// else up to the vote, for the protocols in which others may finish a transaction.
//
// # A lost disk
//
// Nobody else has what a node owns, nor what it voted, decided and accepted. If it
// started afresh with an empty disk, it would answer that accounts are empty, vote a
// second time, presume that what it had committed was aborted (or committed, where that
// is presumed), and count in quorums of acceptors whose promises it has forgotten; with
// an older copy of its disk, much the same. So it halts and says why, as with a damaged
// disk: to the others it is a node that never comes back, which every protocol here can
// handle (Bernstein, Hadzilacos and Goodman, section 7.4; for acceptors: Chandra,
// Griesemer and Redstone, "Paxos made live", 2007, section 5.1). A participant in doubt
// learns the decision from the others, if one of them knows it. With two-phase commit
// perhaps only the coordinator knew: then the participant stays in doubt, or decides on
// its own, as the parameter heuristic says.
//
// # Invariants
//
//   - A client is told only what is certain: it is never told that a request was refused
//     that may have been executed earlier.
//   - What a Pending holds is sent only once everything forced before it is on disk.
package txnmanager
