// Package zab is ZooKeeper's atomic broadcast as it runs in production: a primary
// broadcasts transactions, all nodes deliver them in the same order, and when a primary
// fails another takes over without losing, inventing or reordering any.
//
// # The protocol in a page
//
// A transaction is numbered by a zxid: an epoch and, within it, a counter that
// starts at 1. A node is looking, following, leading or observing.
//
//   - Election (election.go): looking nodes exchange votes until a quorum backs one node.
//     Votes are ordered by epoch, last zxid and node id, so that the winner has the
//     longest history. This only selects a candidate: safety rests on what follows.
//
//   - Discovery (discovery.go): FOLLOWERINFO → the leader picks an epoch above all that a
//     quorum has accepted → LEADERINFO → ACKEPOCH. A node that has accepted an epoch
//     takes part in no lower one.
//
//   - Synchronization (synchronization.go): each follower's log is made equal to the
//     leader's: DIFF adds what it lacks, TRUNC first removes what the leader does not
//     have, and SNAP replaces everything with a snapshot, sent in parts. NEWLEADER → ACK
//     → UPTODATE. With a quorum of those ACKs the epoch is established, and the leader's
//     whole history committed.
//
//   - Broadcast (broadcast.go): PROPOSAL → ACK, after the write to disk →
//     COMMIT, with a quorum of ACKs and in order.
//
// These functions take the steps of the paper (Junqueira et al., section IV). Its names of the messages are in brackets.
//
//	step   message                sent by                    handled by
//	f.1.1  FOLLOWERINFO [CEPOCH]  sendFollowerInfo           FollowerInfo.handle
//	l.1.1  LEADERINFO [NEWEPOCH]  chooseEpoch, proposeEpoch  LeaderInfo.handle
//	f.1.2  ACKEPOCH [ACK-E]       sendAckEpoch               AckEpoch.handleAtLeader
//	l.1.2  select the history     isAheadOfLeader (the election has picked the best one)
//	l.2.1  NEWLEADER              sendHistory                NewLeader.handleAtLearner
//	f.2.1  ACK [ACK-LD]           advanceFollowerSync        AckNewLeader.handleAtLeader
//	l.2.2  UPTODATE [COMMIT-LD]   establishEpochIfQuorum     UpToDate.handleAtLearner
//	l.3.1  PROPOSAL               broadcast                  Propose.handleAtLearner
//	f.3.2  ACK                    followerOnDurable          Ack.handleAtLeader
//	l.3.2  COMMIT                 commit                     Commit.handleAtLearner, deliver
//
// # What production adds
//
//   - Flow control (flow_control.go): a node has only as many of its clients' writes in the links as
//     those carry promptly. Others wait, and are refused as busy within syncLimit.
//
//   - Observers, the nodes that are not members, do everything that followers do but do
//     not count: they are synchronized, receive what is committed (INFORM), answer reads
//     and forward writes (membership.go).
//
//   - Handover (handover.go): when the counter of an epoch is used up, or the leader is no
//     longer a member, it commits what it has proposed and names the next leader, itself
//     if possible. That node begins with discovery at once.
//
//   - Reconfiguration (membership.go): a client's [protocols.Reconfigure] changes the
//     members. From that transaction on, commits need a quorum of the old members and a
//     quorum of the new.
//
//   - Snapshots (history.go): after snapCount transactions a node writes a snapshot to
//     disk and drops the beginning of the log, except commitLogCount transactions for
//     nodes that lag behind, or more if the state is large. A large state is also written
//     less often, so that snapshots do not outweigh the log.
//
//   - Seals (seal.go): on request, an idle node records that its whole log is committed, and then
//     delivers that log after a restart without waiting for a leader.
//
//   - Sessions (client.go) are part of the replicated state. Only the leader ends those
//     of silent clients, by a transaction.
//
//   - A leader without recent contact to a quorum, and a follower without contact to its
//     leader, start looking again (role.go). Silence is measured on bytes, so a large write only
//     delays the others by its time on the link.
//
//   - Gray failures (gray_failure.go): a node whose disk has stalled stays out of elections, and
//     a leader that keeps failing backs off, although either may have the longest log.
//
// # Order of disk writes
//
// At the leader: acceptedEpoch → LEADERINFO; a quorum of ACKEPOCH and history →
// currentEpoch → established. At a follower: acceptedEpoch → ACKEPOCH; history →
// currentEpoch → ACK of NEWLEADER; transaction → ACK. Each arrow is a wait for
// [protocols.Persisted]; the messages that depend on one are [protocols.DurableClaim]s. A snapshot
// goes to disk before the beginning of the log is dropped. Each step starts at most one
// disk write, and only when none is in progress, so that many transactions share one
// write (group commit).
//
// # One stream for each pair of nodes
//
// ZooKeeper opens a connection for each role; here all messages between two nodes share
// one stream that outlives roles. So a follower numbers its attempts to join a leader,
// never using a number twice, not even after a restart (Meta.Incarnation), and the messages up
// to UPTODATE carry that number and the epoch. Messages of the broadcast carry only the
// epoch. That is enough: since the stream is FIFO, a leader that receives FOLLOWERINFO of
// a new attempt has received all messages of the old one, and likewise a follower that
// receives LEADERINFO of its attempt; and if a break loses messages, both learn of it and
// abandon the attempt. CLOSE takes the place of closing a connection.
//
// # Where it differs from ZooKeeper
//
//   - A restarted node delivers nothing until an established leader tells it what is
//     committed. ZooKeeper applies its whole log at once, and undoes what the next leader
//     does not have.
//   - Elections end in partial partitions too: a candidate that hears no quorum stays out of later
//     rounds, and a node may join a leader whose followers it cannot reach (election.go). As in
//     ZooKeeper, a node that cannot reach a working leader serves nobody.
//   - A follower is dropped when it is silent, or makes no progress with committed transactions; not when its disk is slow.
//   - A silent peer is given up after syncLimit in every phase. A long initLimit applies only to a
//     synchronization that makes no progress, and not to discovery (discoveryLimit).
//   - ACK and COMMIT are cumulative: one stands for all before it.
//   - A follower logs every proposal of a DIFF, committed or not, before it acks
//     NEWLEADER. Its log is then ahead of its currentEpoch for a while, which
//     understates its vote and is therefore safe.
//   - A leader that hears of an accepted epoch above its own starts looking again, since
//     that node could never join it.
//   - At the end of an epoch's counter the leader hands over to itself, in a new epoch.
//     ZooKeeper's leader steps down and leaves the rest to timeouts. The same message
//     names the successor of a leader that is no longer a member, instead of a field in
//     COMMITANDACTIVATE; and nodes that receive it keep their clients' requests and send
//     them again in the next epoch.
//   - A node that believes it has no vote backs the best vote that it hears of: others
//     may have a configuration in their logs in which it votes. A node that knows only
//     the older configuration accepts a leader from either.
//   - A node that votes only in the leader's pending configuration, and has not logged it, counts
//     in discovery even if its currentEpoch is later than the leader's (discovery.go).
//   - A member that is added before it starts neither votes nor enlarges the quorum until it has
//     synchronized with a leader (membership.go).
//   - Reads are linearizable (parameter reads=sync): the leader confirms by a round of
//     pings that it still leads, and the node that answers has applied everything that
//     was committed when the read arrived (read.go). ZooKeeper's sync asks no quorum, so a
//     read after it may be stale while a deposed leader still answers (ZOOKEEPER-1675).
//   - A running node never reads its log from disk. A follower that lacks more than the
//     leader has in memory gets SNAP, which sends a snapshot and then
//     continues as DIFF does.
//   - TRUNC may cut across the start of an epoch, for the reason given in
//     synchronization.go. A log never ends with the mere start of an epoch
//     (counter 0): NEWLEADER leaves no trace in it.
//   - A node that finds records of its log damaged asks the others for them (repair.go).
//     A peer that has them only on its disk or in its snapshot sends its state instead, which also
//     replaces a damaged snapshot.
//     Until its log is repaired the node cannot lead, and it supports only a leader that has
//     everything the log had. That leader's history replaces the damaged part. ZooKeeper
//     refuses to start. With damaged metadata a node halts, because no other node can tell it
//     which epochs it accepted.
//
// # Lost disks
//
// Any minority of the voters' disks may be lost, or replaced by older copies, without
// losing an acknowledged write. A member has no vote with its new disk until a quorum of the
// others has accepted that disk by a configuration (membership.go; ZOOKEEPER-261 is the bug,
// Kafka's KIP-853 the rule). After that the next minority may be lost.
//
// If a majority of the disks is lost, that promise ends, and the nodes wait for the disks or for an
// operator who restores a backup. An older copy is noticed only when a peer that knows better is
// up; divergence.go describes what happens if that is too late.
//
// # Invariants
//
//   - zab-integrity: whatever is delivered was broadcast earlier.
//   - zab-total-order, zab-agreement, prefix: of any two delivered sequences one
//     is a prefix of the other.
//   - local-primary-order, global-primary-order: a primary's transactions are
//     delivered in the order it broadcast them, those of an earlier epoch first.
//   - primary-integrity: a primary broadcasts only after it has delivered everything that
//     anyone ever delivers from earlier epochs.
//   - durability: every acknowledged write is in every later leader's history.
//   - joint quorums: what is proposed after a configuration change is committed by
//     quorums of the old and of the new members, until the change is committed.
//   - force-order: no node sends a promise or acknowledgement before its content is on disk.
//   - one-leader-an-epoch: no two nodes lead the same epoch.
//   - snapshot: a state received from another node is what delivering the history up to
//     that point gives; exactly-once: a request delivered again changes neither
//     the state nor the members.
//
// # Premises of the proof
//
// The proofs in the papers rest on these premises. Each is followed by what checks it at the step that
// would break it: an assertion, a step rule (lab_observer.go), an invariant, or the refinement check, which
// compares each step with Zab.tla (package checker/refine).
//
//   - A new epoch is above all that a quorum has accepted: refinement; assertion in chooseEpoch.
//   - A node's ACKEPOCH counts for at most one leader of an epoch: refinement.
//   - Epochs and transactions are on disk before a message relies on them: force-order.
//   - They survive a restart, and a node with another disk has no vote: rule recovery; refinement.
//   - acceptedEpoch and currentEpoch never decrease: rule monotonic-state; assertions in Step.
//   - A node takes part in no epoch below the accepted one: rule stale-message; assertions in
//     assertState and broadcast.
//   - The initial history is the most recent one in a quorum of ACKEPOCH: refinement.
//   - A node stores currentEpoch only after that epoch's initial history: refinement.
//   - A leader broadcasts only after a quorum has acknowledged NEWLEADER and it has delivered the initial
//     history: refinement; primary-integrity; assertions in establishEpochIfQuorum and broadcast.
//   - Transactions are proposed and logged in zxid order, without gaps: refinement; assertion in appendLog.
//   - Nothing from an earlier connection counts for a later one: rules stale-message and recovery.
//   - A commit needs a quorum's ACKs in its own epoch: rule commit-quorum; refinement.
//   - Only committed transactions are delivered, in order: refinement. They are never truncated:
//     assertion in truncateLog.
//   - At most one configuration is pending: assertion in trackConfiguration. It is the last one in the
//     log: rule membership-change. It needs quorums of the old and the new members: rule commit-quorum.
//   - A read is confirmed by a round of pings that began after it: rule read-quorum.
//
// # Sources
//
// Junqueira, Reed, Serafini, "Zab: High-performance broadcast for primary-backup
// systems" (DSN 2011); Medeiros, "ZooKeeper's atomic broadcast protocol: theory
// and practice" (2012); Shraer, Reed, Malkhi, Junqueira, "Dynamic reconfiguration
// of primary/backup clusters" (USENIX ATC 2012); the behaviour of Apache ZooKeeper
// 3.10.
package zab
