// Package paxos is Multi-Paxos as a production system needs it: a log of slots, in each
// of which a quorum of acceptors chooses one value, whatever crashes and whatever
// messages are lost, duplicated or late; with a stable leader, changeable members,
// snapshots, client sessions and linearizable reads.
//
// # The protocol in a page
//
// A ballot is a number and the node that made it. An acceptor promises ballots, and
// accepts values in them; both are on its disk before it says so, and neither ever
// decreases. A value is chosen in a slot when a quorum has accepted it in the same
// ballot.
//
// These functions take the steps of "Paxos Made Simple". Package simplepaxos has the same steps and nothing else, so read that first.
//
//	step        rule                                                 function
//	phase 1(a)  choose a ballot, and send Prepare                    prepare, protocols.Ballot.After
//	phase 1(b)  promise no lower ballot, and report the votes        Prepare.handle, tryPromise, newPromise
//	phase 2(a)  adopt the value of the highest ballot                Promise.handle, mergeVotes, inheritVote
//	            with a quorum, send Accept for it, or for any value  continueAttempt, takeBatch, sendAccept
//	phase 2(b)  accept, unless a higher ballot has been promised     Accept.handle
//	learning    a value that a quorum has accepted is chosen         Accepted.handle, learnCommit
//
// The files add what a server needs:
//
//   - Election (election.go): a node that hears no leader asks whether others do
//     (pre-vote), and then tries to lead. This only selects a candidate: safety rests on
//     ballots. After several failed attempts the next ones last longer, too, so that
//     timeouts shorter than a round trip delay an election but do not prevent it.
//   - Phase 1 (prepare.go): Prepare → Promise, once for all open slots. A promise says up
//     to which slot the acceptor knows the log to be chosen, and lists its later votes.
//     The candidate learns the chosen values, proposes again the vote of the highest ballot
//     in each open slot, and fills holes with no-ops. When it has applied all those slots, it
//     is established as leader. Votes that do not fit into one message are sent in parts
//     (promise_parts.go).
//   - Phase 2 (accept.go): Accept → Accepted. In steady state a batch of commands costs only
//     these two message delays and one fsync per acceptor. Silence is measured on bytes
//     (large_values.go), and nothing is sent into a full link (flow_control.go).
//   - Learning (learn.go): the leader announces how far the log is chosen. A node that
//     voted in the leader's ballot knows the values. Other nodes request them, and nodes that
//     are far behind fetch a snapshot in parts (storage.go).
//   - Clients (client.go): every node forwards commands to the leader, and replies when it
//     has applied them. Sessions make sure that each command is executed once.
//   - Reads (read.go): by a round of heartbeats (heartbeat.go), by the
//     leader's lease (lease.go), as a command in the log, or locally.
//   - Members (membership.go): a command in slot i that changes the members takes
//     effect from slot i+alpha on (lastProposableSlot). Other nodes follow as learners.
//   - Gray failures (gray_failure.go): a node whose disk has stalled is silent, and a leader
//     that is heard but gets no value chosen steps down.
//   - Recovery (recovery.go, lost_disks.go): a node continues with the contents of its disk. With
//     another disk, even an older copy of its own, it comes back as a new acceptor, without a
//     vote until a readmission has gone through the log. If its votes are damaged, it
//     reports within which slots and ballots they were; it counts again once others have
//     votes there in ballots at least as high. If most disks have damaged votes that no other
//     disk has, the nodes wait for those disks, even if all nodes are up.
//
// # Lost disks
//
// No acknowledged write is lost as long as the disks that are left form both quorums: with
// majorities, any minority of the disks may be lost or replaced by older copies, and the next
// one once these have been readmitted ("Paxos made live", section 5.1; "Reconfiguring a state
// machine"). An older copy is noticed only when a peer that saw the newer disk is up; divergence.go
// says what happens if that is too late.
//
// If a majority of the disks is lost, that promise ends, and the nodes wait for the disks or for an
// operator who restores a backup.
//
// # Single-decree Paxos
//
// With slots=1 there is only one slot, and so one decree: the first command that is
// chosen is executed, and all others are refused (conflict). With proposers=all as well,
// every node that receives a command starts its own ballots, as in the Synod protocol.
//
// # Durable order
//
// A promise is on disk before its Promise is sent, a candidate's own promise before its Prepare, a
// vote before its Accepted, and a snapshot before the log is truncated. In each case the node waits
// for [protocols.Persisted]; the messages are [protocols.DurableClaim]s. Only one write is in
// flight at a time, and the changes made meanwhile share the next write.
//
// # What it assumes
//
// Links may do anything to datagrams except forge them; streams work as well. Clocks
// matter only for leases: with reads=lease, in real time t each clock advances by between
// (1-drift)·t and (1+drift)·t, and is never set while the node runs. If that is violated,
// reads may be stale, but nothing else breaks.
//
// Progress needs links that carry one command within the election timeout, and one part of a
// snapshot within four. A larger command interrupts service until the timeouts have grown to suit it.
//
// Q1 and Q2 may differ (flexible quorums), as long as q1 + q2 is more than the
// number of members.
//
// # Invariants
//
//   - agreement, validity: one value per slot is chosen, and it was proposed.
//   - one-value-a-ballot, p2c, promise: the lemmas of the proof of agreement.
//   - configuration: slot i is chosen by the members decided at or below i-alpha.
//   - lease: no two nodes hold a lease at the same time.
//   - prefix: of any two applied logs, one is a prefix of the other.
//   - durability: every later leader has applied every acknowledged write.
//   - force-order: no promise or vote is sent before it is on disk.
//   - one-leader-an-epoch, epoch-established-once: ballots are unique.
//   - the rules of package steprule, which lab_observer.go checks at each step of a node.
//
// # Premises of the proof
//
// Each premise is followed by the step rules, invariants and assertions that guard it.
//
//   - No ballot is started twice, even after a restart: election-quorum, force-order on Prepare,
//     and an assertion in prepare.
//   - A ballot has one value in each slot: one-value-a-ballot, and an assertion in accept.
//   - A promise never decreases, and nothing is accepted below it: monotonic-state, stale-message,
//     and assertions in Step and accept.
//   - Promises and votes are on disk before they are sent, and survive a restart: force-order, recovery.
//   - A promise reports every vote, and phase 2 waits for a quorum of promises: election-quorum.
//   - The leader proposes the reported value of the highest ballot: p2c, and assertProposer.
//   - Quorums of the two phases intersect: quorumProblem rejects any settings, change of members or
//     received snapshot with which they would not.
//   - A value is learned only if a quorum has accepted it in one ballot: commit-quorum.
//   - The members that vote on a slot are known before it is proposed, and a quorum of them has
//     promised: membership-change, election-quorum, and an assertion in sendAccept.
//   - Slots are applied in order, and only chosen ones are compacted: assertions in applyNext and
//     saveSnapshot.
//   - A read is confirmed by replies to heartbeats that were sent after it began: read-quorum.
//   - A lease is counted from the sending of the heartbeat. A grant binds until it ends, despite
//     restarts and grants to other nodes: lease-grant.
//
// # Sources
//
// Lamport, "The part-time parliament" (TOCS 1998), "Paxos made simple" (2001);
// Lamport, Malkhi, Zhou, "Reconfiguring a state machine" (2010); Chandra,
// Griesemer, Redstone, "Paxos made live" (PODC 2007); van Renesse, Altinbuken,
// "Paxos made moderately complex" (2015); Howard, Malkhi, Spiegelman, "Flexible
// Paxos" (OPODIS 2016); Ongaro, "Consensus: bridging theory and practice" (2014)
// for sessions and reads; Gray, Cheriton, "Leases" (SOSP 1989); Alagappan et al.,
// "Protocol-aware recovery for consensus-based storage" (FAST 2018).
package paxos
