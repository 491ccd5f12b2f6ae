// Package primarybackup is primary-backup replication, asynchronous or
// synchronous (Alsberg and Day 1976; Budhiraja, Marzullo, Schneider and Toueg
// 1993; as built by MySQL, PostgreSQL and Redis): one node, the primary, puts
// all writes into one log and ships it to the others, the backups.
//
// Time is divided into terms. Each term has one primary, determined by its number (term t
// belongs to node (t-1) mod n), so two nodes never lead the same term. Node 1 leads term
// 1. A node that restarts as primary, or takes over, claims its own next term and writes
// it to disk before it acts in it. A node that hears of a higher term follows its
// primary, and discards whatever its own log has beyond the new primary's: with
// replication=async this is where acknowledged writes are lost. If backups take over, a restarted
// primary first asks the others for their terms, and follows a successor of which it hears within takeover_after.
//
// For a write, the primary appends an entry, fsyncs it and ships it to the backups. Once the entry
// is committed, it is applied and the client gets a reply. Committed means on the primary's disk
// (async, none) or on the disks of as many nodes as the primary waits for (sync). A backup that
// receives a write forwards it, and replies when it has applied the entry.
//
//	client.go       submitWrite, propose        a write reaches the primary, which appends it
//	replication.go  shipEntries, Append.handle  the primary ships it, and a backup appends it
//	                acknowledge, Ack.handle     the backup has it on disk
//	                advanceCommit               it is committed
//	                applyCommitted              each node applies it, and one replies
//	takeover.go     onPrimarySilent, claimTerm  a backup takes over
//	                adoptTerm                   a node hears of a higher term
//	election.go     Claim.handle                with wait=k, enough nodes accept the new primary
//	replication.go  Follow.handle, Sync.handle  it gets the new primary's log
//
// The parameters select the mode:
//
//	replication  async: answer first, ship afterwards. sync: ship first.
//	             none: never ship; the backups stay as they are.
//	wait         sync waits for all nodes, or only for those alive, that is
//	             heard from within takeover_after (MySQL's "semi-sync"), or, given a
//	             number k, for any k backups (PostgreSQL's ANY k; like Kafka's
//	             min.insync.replicas=k+1, but Kafka waits for all that are in sync).
//	reads        local: every node answers from its own state, at once.
//	             confirmed: a backup asks the primary how far the log is
//	             committed, and answers when it has got as far.
//	takeover     off: the primary stays the primary. timeout: a backup that
//	             has not heard from it for takeover_after claims a term.
//	             promote: it does so without an election, and stops waiting for the
//	             nodes that do not follow it, as PostgreSQL's operators do.
//	empty_disk   ask: see below. new: a node whose disk was lost starts again from the
//	             empty disk and, if it is the primary, erases the backups, as Redis does.
//
// Guarantees: without takeover, confirmed reads are linearizable and no acknowledged
// write is ever lost, in either mode, but while a link is cut a backup's reads (and with
// sync all writes) wait. With local reads every node always answers, sometimes with
// outdated values. With sync, wait=all and takeover, acknowledged writes still survive.
// With async, wait=alive or promote a takeover may lose them, and a primary that is cut off rather
// than dead continues to lead: no timeout can tell the two apart.
//
// With wait=k and takeover=timeout, acknowledged writes survive a takeover, because it needs all but k nodes and picks
// the most recent of their logs. So a smaller k lets writes bear more failures, and a takeover fewer.
// A deposed primary commits nothing, but unless k is all backups it may confirm stale reads. There
// is no pre-vote: a backup that was cut off deposes the primary when it returns, which costs a takeover.
//
// In every mode, an acknowledgement follows the disk write that it refers to, each term has one
// primary, and every log has a prefix of each term's entries.
//
// A node whose disk was lost, or replaced by an older copy, neither leads nor acknowledges nor
// answers before it has got its log back from a primary (recovery.go; Liskov and Cowling,
// "Viewstamped Replication Revisited", 2012, section 4.3). So with sync and wait=all an
// acknowledged write survives as long as one disk does; with async it may be lost with the
// primary's disk, and with wait=k with k+1 disks. With takeover and wait=all or k, the repair waits until all nodes know of the loss.
//
// Limits: with takeover=off, a primary that has lost its disk halts. With sync and wait=all a
// takeover restores reads but not writes, which wait until the failed node is back. Consensus
// protocols (packages paxos and zab) avoid that wait, because a quorum is enough for them.
//
// The protocol needs stream links. Each node limits the bytes of its clients' unfinished writes. Further writes wait,
// and are refused (busy) if that lasts. Nothing limits how far an asynchronous backup lags, and a backup that returns
// is sent all that it lacks at once.
//
// # Premises, and what guards each
//
//   - All nodes have the same list of nodes, from which a term's primary follows: package bootstrap
//     refuses any other ("refused-start").
//   - A term has one primary, which leads it once: "one-leader-an-epoch" and "epoch-established-once".
//   - A term, an acknowledgement or a commit index is on disk before it is sent: "force-order".
//   - A message of an earlier term changes nothing: the step rule "stale-message".
//   - A node never takes back its term: the step rule "monotonic-state".
//   - A log has no gaps, and its entries are applied in the primary's order: a panic in appendEntries,
//     "local-primary-order" and "global-primary-order".
//   - An entry is committed only when enough backups have it: the step rule "commit-quorum".
//   - A confirmed read waits for the primary's commit index: the step rule "read-quorum".
//   - A restarted node knows what it wrote, or that it has lost it: the step rule "recovery".
//   - A request is executed once: "exactly-once".
package primarybackup
