// Package txnmanager holds the parts of a transaction manager that two-phase commit, three-phase
// commit and Paxos Commit have in common. The data, locks and log records are in package resource.
// Each protocol adds only the way in which votes become a decision that all participants learn.
//
// A node consists of a [Site] and a [Protocol], which the site calls:
//
//	event ─→ Site.Step ─→ Recover: the node has started
//	                      HandleDuplicate, Begin: a client has sent a request
//	                      Receive: a message has arrived, perhaps from the node itself
//	                      Resume: a request has waited for locks
//	                      OnForced: a forced record is durable
//	                      OnTimer: a timer has fired
//	                      Checkpoint: a snapshot is due
//
// The node that receives a client's request coordinates its transaction, and collects the
// participants' answers in a [ClientRequest].
//
// # The execute phase
//
// All three protocols begin with the same messages. [Perform] commits a transaction with a single
// participant in one phase. [Execute] makes all participants take their locks before the vote, if
// one of them is read-only. Locking, undo and redo are in resource.Store.
//
// In three-phase commit and Paxos Commit, other nodes can finish a transaction in place of its
// coordinator. There, the node that drives a transaction keeps a [LeaderState], and each
// participant keeps a [ParticipantState]. An [Outbox] holds messages back until a record is
// durable, and [Participant] implements a participant up to its YES vote.
//
// Two-phase commit uses neither LeaderState nor Participant. Its participant does not mark a
// transaction as finished when it votes NO, and sets no timer while it waits for locks;
// its coordinator has one timeout for all votes. In the other two protocols a participant keeps
// track of each transaction from its first message, because a backup leader may ask at any time.
//
// # Overload
//
// A request waits at its coordinator while the link to a participant is full (see [Link]), or while it
// conflicts with an undecided transaction of the same coordinator. After a timeout it is refused, with
// protocols.Busy or protocols.Conflict. If the coordinator's disk stalls or a participant is silent, the refusal is protocols.NoQuorum.
// That comes at once if other requests wait for the participant, or if it has failed to acknowledge several decisions.
// A request that waits for a lock counts toward neither limit on that node.
//
// # Lost disks
//
// No other node has a copy of a node's keys, votes, decisions or accepted values. A node that
// started again with an empty disk would report empty accounts, vote a second time, apply its
// presumption to transactions that it had decided otherwise, and join quorums of acceptors although
// it has forgotten its promises. An old copy of the disk is no better. The node therefore halts, as
// it does with a damaged disk. To the others it is a node that never recovers, which all three
// protocols tolerate (Bernstein, Hadzilacos and Goodman, section 7.4; for acceptors, Chandra,
// Griesemer and Redstone, "Paxos made live", 2007, section 5.1). A participant in doubt learns the
// decision from any other node that knows it. In two-phase commit the coordinator may have been the
// only one; the participant then stays in doubt, or guesses with an operator's consent (see Resolution).
//
// # Invariants
//
//   - A client is never told that its request was refused if that attempt may have been executed,
//     or if a participant has reported that an earlier one was.
//   - An Outbox sends a message only after all records that were forced before it are durable.
package txnmanager
