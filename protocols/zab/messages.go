package zab

import (
	"strconv"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/grayfailure"
)

// Every message names what it belongs to, so that leftovers from an earlier role or attempt
// are recognised: a notification names its round, CLOSE and FOLLOWERINFO the attempt, and
// the others the epoch or both. The comments give the names of ZooKeeper's packets.

// Notification carries a node's vote in fast leader election.
type Notification struct {
	// Disk identifies the sender's disk. The vote of a member whose disk was replaced does not
	// count.
	Disk DiskID
	// State is the sender's role.
	State Role
	// Vote names the leader that the sender supports.
	Vote Vote
	// Configuration is the sender's active configuration, or zero if that is still the initial one.
	Configuration Configuration
	// LastSeenVersion is the zxid of the last membership change in the sender's log, whether
	// committed or not.
	LastSeenVersion Zxid
}

// Vote proposes a leader in fast leader election.
type Vote struct {
	// Leader is the proposed leader. It is 0 if the voter cannot lead and supports no other node
	// yet.
	Leader protocols.NodeID
	// Zxid is the last zxid in the proposed leader's log.
	Zxid Zxid
	// Round is the number of the election (ZooKeeper's logical clock).
	Round uint64
	// PeerEpoch is the current epoch of the proposed leader. After the election, once that leader
	// has established a new epoch, it is the new epoch.
	PeerEpoch Epoch
}

// FollowerInfo (FOLLOWERINFO) is the first message of a node's attempt to follow a leader.
type FollowerInfo struct {
	// Disk identifies the sender's disk. A member whose disk was replaced does not count toward a
	// quorum.
	Disk DiskID
	// Attempt is the sequence number of this attempt to join the leader. Later messages repeat the
	// number, so that messages of earlier attempts can be dropped.
	Attempt uint64
	// AcceptedEpoch is the highest epoch that the sender has accepted.
	AcceptedEpoch Epoch
	// Version is the zxid of the last membership change that the sender knows to be committed, or
	// 0.
	Version Zxid
	// HandoverEpoch is the epoch of the previous leader if that leader named the receiver as its
	// successor. It is 0 if the receiver was elected.
	HandoverEpoch Epoch
	// StarvedBytes tells the leader that client writes of at least this many bytes were lost when
	// the sender forwarded them over earlier connections. It is 0 if none were lost.
	StarvedBytes int
}

// ObserverInfo (OBSERVERINFO) is the first message that an observer, a node without a vote, sends
// to join the leader. It has the same fields as a follower's first message.
type ObserverInfo FollowerInfo

// LeaderInfo (LEADERINFO) asks a follower to accept an epoch.
type LeaderInfo struct {
	// Attempt is the sequence number of the follower's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the epoch that the leader proposes.
	Epoch Epoch
}

// AckEpoch (ACKEPOCH) promises that the sender will take part in no epoch below Epoch, and reports
// how recent its history is.
type AckEpoch struct {
	// Attempt is the sequence number of the sender's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the epoch that the sender has accepted.
	Epoch Epoch
	// CountsForQuorum is true if the leader may count this message toward a quorum. It is false if
	// the sender had already accepted Epoch earlier (ZooKeeper then sends the current epoch -1). Such a
	// sender may still follow the leader.
	CountsForQuorum bool
	// CurrentEpoch is the epoch of the last leader whose history the sender adopted.
	CurrentEpoch Epoch
	// LastZxid is the end of the sender's log.
	LastZxid Zxid
	// LastZxidBeforeDamage is the last zxid that the sender's log may have held before it was
	// damaged, or 0 if it is intact. A leader whose log ends earlier does not count the sender
	// toward its quorum.
	LastZxidBeforeDamage Zxid
	// Diverged is true if the sender needs a snapshot because its log conflicts with the leader's.
	Diverged bool
}

// Diff (ZooKeeper's DIFF) is the leader's message that tells a joining follower to keep its whole
// log. The transactions that the follower lacks are sent next, as proposals.
type Diff struct {
	// Attempt is the sequence number of the follower's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Zxid is the last transaction that the follower keeps.
	Zxid Zxid
	// Nonce is the Transaction.Nonce of the leader's transaction at Zxid. It tells apart two
	// leaders that used the same epoch number, which can happen after a disk was restored from a
	// backup. If the follower's transaction at Zxid has a different nonce, the logs conflict, and
	// the follower asks for a snapshot (divergence.go).
	Nonce protocols.Nonce
}

// Trunc (TRUNC) tells a follower to truncate its log after Zxid; proposals follow.
type Trunc Diff

// Snap (SNAP) tells a follower that a snapshot will replace its log. The snapshot follows in
// SnapPart messages, and then come proposals.
type Snap struct {
	// Attempt is the sequence number of the follower's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Zxid is the last transaction that the snapshot includes.
	Zxid Zxid
	// Nonce is the Transaction.Nonce of the transaction at Zxid: the leader's clock reading when it
	// chose that transaction's epoch. If a disk is restored from an outdated backup, an epoch
	// number may be used twice; the nonce tells the two epochs apart.
	Nonce protocols.Nonce
	// Configuration is the configuration that was active at Zxid.
	Configuration Configuration
}

// SnapPart carries one part of the snapshot that a Snap message announced.
type SnapPart struct {
	// Attempt is the sequence number of the follower's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Chunk holds the part's data and its position in the snapshot.
	Chunk kv.Chunk
}

// SnapshotChunk returns the piece of the snapshot that the message carries.
func (m SnapPart) SnapshotChunk() kv.Chunk { return m.Chunk }

// SnapNext acknowledges parts of a snapshot and requests more. ZooKeeper leaves this flow control
// to TCP and to a thread for each follower or observer. Without SnapNext, the leader would have to
// queue the entire snapshot at once. A learner also sends it at each tick while the snapshot or the
// history arrives.
type SnapNext struct {
	// Attempt is the sequence number of the sender's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Received is the number of snapshot parts that the sender has received so far.
	Received uint32
	// Zxid is the end of the sender's log, once it receives the leader's history, and otherwise 0.
	Zxid Zxid
}

// NewLeader (NEWLEADER) marks the end of the history that a follower must adopt.
type NewLeader struct {
	// Attempt is the sequence number of the follower's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Zxid is the last transaction of the history that the follower must adopt from the leader.
	Zxid Zxid
}

// AckNewLeader (ACK of NEWLEADER) reports that the sender has written the leader's history to disk,
// and after that has stored the leader's epoch as its current epoch.
type AckNewLeader struct {
	// Disk is unused. It is a part of the events in stored traces.
	Disk DiskID
	// Attempt is the sequence number of the sender's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Zxid is the last zxid on the sender's disk.
	Zxid Zxid
}

// UpToDate (UPTODATE) announces that the epoch is established and the follower may serve.
type UpToDate struct {
	// Attempt is the sequence number of the follower's attempt to join the leader. Messages of
	// earlier attempts are dropped.
	Attempt uint64
	// Epoch is the established epoch.
	Epoch Epoch
	// Committed is the last zxid committed.
	Committed Zxid
}

// Propose (PROPOSAL) asks a follower to log a transaction.
type Propose struct {
	// Epoch is the leader's epoch. During synchronization the transaction's epoch may be older.
	Epoch Epoch
	// Transaction always holds a value of type Transaction. The field is an interface so that the
	// log, the disk and the messages to all peers share one copy.
	Transaction protocols.Record
}

// Ack (ACK) reports that the sender has everything up to Zxid on disk.
type Ack Commit

// Commit (COMMIT) announces that everything up to Zxid is committed.
type Commit struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Zxid is the last transaction that is committed. In the message Ack, which shares this struct,
	// it is the last one that is acknowledged.
	Zxid Zxid
}

// CommitAndActivate (COMMITANDACTIVATE) is a Commit whose last transaction changes the
// configuration.
type CommitAndActivate Commit

// Inform (INFORM) carries a committed transaction to an observer.
type Inform struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Transaction always holds a value of type Transaction. The field is an interface so that the
	// log, the disk and the messages share one copy.
	Transaction protocols.Record
}

// InformAndActivate (INFORMANDACTIVATE) is an Inform whose transaction changes the configuration.
type InformAndActivate Inform

// HandOver announces that all transactions of an epoch are committed, and names the next leader.
// ZooKeeper has a "designated leader" in COMMITANDACTIVATE for this purpose.
type HandOver struct {
	// Epoch is the epoch that ends.
	Epoch Epoch
	// Leader is the successor, which may be the sender itself.
	Leader protocols.NodeID
}

// Ping (PING) is the leader's heartbeat. A follower or observer answers it with Pong.
type Ping struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Round is the number of the leader's current round of pings. When a quorum has echoed it, the
	// leader knows that it still led when the round began, and may answer waiting reads.
	Round uint64
	// Padding is filler that makes the ping large, so that the leader can test whether large
	// messages get through (gray_failure.go). It is usually empty.
	Padding grayfailure.Padding
	// Receipt names the uncommitted writes that have reached a quorum since the last ping.
	Receipt pending.Receipt
}

// Pong is a follower's answer to the leader's Ping. It confirms that the sender was still following that
// epoch's leader when it received that round of pings.
type Pong struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Round is that of the ping, or 0 if the sender does not have the leader's history yet.
	Round uint64
	// Padding is that of the ping.
	Padding grayfailure.Padding
	// Zxid is the end of the sender's log, which may not be on disk yet.
	Zxid Zxid
	// Durable is the last zxid on the disk of a synchronized observer, which sends no ACKs. Otherwise it is 0.
	Durable Zxid
}

// StillReceiving answers the bytes of a long message, in place of the pings that wait behind it.
type StillReceiving struct {
	// Epoch is the epoch in which the sender leads or follows.
	Epoch Epoch
	// Elapsed is that of the event protocols.Receiving.
	Elapsed time.Duration
}

// Touch tells the leader which clients have recently read at the sending follower or observer, so
// that the leader does not expire their sessions. ZooKeeper sends this list in the answer to PING.
type Touch struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Clients lists the clients that have read at the sender since its last Touch.
	Clients []protocols.ClientID
}

// Request (REQUEST) forwards a client's command to the leader.
type Request struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Client is the client that sent the command.
	Client protocols.ClientID
	// Request is the client's sequence number for the command.
	Request uint64
	// Command is the write to propose.
	Command protocols.Command
}

// RequestRefused tells a follower or observer that the leader will not propose a forwarded Request.
type RequestRefused struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Client is the client that sent the request.
	Client protocols.ClientID
	// Request is the client's sequence number for the request.
	Request uint64
	// Refusal is the reason to give to the client.
	Refusal string
}

// ReadIndex is a follower's or observer's request for the leader's last committed zxid. The sender
// must apply transactions up to that zxid before it answers a client's read. In ZooKeeper this
// message is SYNC.
type ReadIndex struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Client is the client that reads. The leader keeps its session alive.
	Client protocols.ClientID
	// Number is the sender's sequence number for the read.
	Number uint64
}

// ReadIndexReply (ZooKeeper's SYNC, sent by the leader) answers a ReadIndex and all earlier ones.
// The receiver may answer those reads once it has applied the transactions up to Zxid.
type ReadIndexReply struct {
	// Epoch is the leader's epoch.
	Epoch Epoch
	// Number is the sequence number of the last read that may be answered.
	Number uint64
	// Zxid is the last zxid that was committed when the leader received the ReadIndex.
	Zxid Zxid
}

// Close ends an attempt to follow a leader. Either side may send it, where ZooKeeper would close
// the connection.
type Close struct {
	// Attempt identifies the connection to close. It is the sequence number that the follower gave
	// to its attempt to join the leader.
	Attempt uint64
}

// epochAndAttempt returns m.Epoch, by which the receiver recognizes a stale message. Messages of
// the initial handshake also carry the number of the follower's attempt to join the leader. Propose
// does not, so the second result is 0.
func (m Propose) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns m.Epoch, by which the receiver recognizes a stale message. attempt is 0,
// because the message belongs to no particular attempt of a follower to join the leader.
func (m Commit) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns the numbers by which the receiver recognizes a stale message. epoch is
// m.Epoch. In other messages, attempt counts the receiver's attempts to join the leader; an Inform
// carries no such count, so attempt is 0.
func (m Inform) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns the values by which the receiver recognizes a stale message. The epoch is
// m.Epoch. The second result is 0: only handshake messages carry the number of a follower's attempt
// to join the leader.
func (m CommitAndActivate) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns the values by which the receiver recognizes a stale message. The epoch is
// m.Epoch. The second result numbers a follower's attempts to join the leader. It is 0 here,
// because only handshake messages carry that number.
func (m InformAndActivate) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns the values by which the receiver recognizes a stale message. The epoch is
// m.Epoch. The second result is 0: only handshake messages carry the number of a follower's attempt
// to join the leader.
func (m Ping) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns m.Epoch, by which the receiver recognizes a stale message. attempt is 0,
// because the message belongs to no particular attempt of a follower to join the leader.
func (m ReadIndexReply) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns m.Epoch, by which the receiver recognizes a stale message. Messages of
// the initial handshake also carry the number of the follower's attempt to join the leader.
// HandOver does not, so the second result is 0.
func (m HandOver) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns the values by which the receiver recognizes a stale message. The epoch is
// m.Epoch. The second result is 0: only handshake messages carry the number of a follower's attempt
// to join the leader.
func (m RequestRefused) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to join the
// leader. A message is dropped as stale if either is out of date.
func (m Diff) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to join the
// leader. A message is dropped as stale if either is out of date.
func (m Trunc) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to join the
// leader. A message is dropped as stale if either is out of date.
func (m Snap) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to join the
// leader. A message is dropped as stale if either is out of date.
func (m SnapPart) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to join the
// leader. A message is dropped as stale if either is out of date.
func (m NewLeader) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// epochAndAttempt returns the message's epoch and the number of the receiver's attempt to join the
// leader. A message is dropped as stale if either is out of date.
func (m UpToDate) epochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// senderEpochAndAttempt returns the numbers by which the leader recognizes a stale message. epoch
// is m.Epoch. In other messages, attempt counts the follower's attempts to join the leader; an Ack
// carries no such count, so attempt is 0.
func (m Ack) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// senderEpochAndAttempt returns m.Epoch, by which the leader recognizes a stale message. attempt is
// 0, because the message belongs to no particular attempt of the sender to join the leader.
func (m Request) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// senderEpochAndAttempt returns the numbers by which the leader recognizes a stale message. epoch
// is m.Epoch. In other messages, attempt counts the follower's attempts to join the leader; a Pong
// carries no such count, so attempt is 0.
func (m Pong) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// senderEpochAndAttempt returns m.Epoch, by which the leader recognizes a stale message. attempt is
// 0, because the message belongs to no particular attempt of the sender to join the leader.
func (m ReadIndex) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// senderEpochAndAttempt returns m.Epoch, by which the leader recognizes a stale message. attempt is
// 0, because the message belongs to no particular attempt of the sender to join the leader.
func (m Touch) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, 0 }

// senderEpochAndAttempt returns the message's epoch and the number of the sender's attempt to join
// the leader. The leader drops the message if either is out of date.
func (m AckEpoch) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// senderEpochAndAttempt returns the message's epoch and the number of the sender's attempt to join
// the leader. The leader drops the message if either is out of date.
func (m SnapNext) senderEpochAndAttempt() (epoch Epoch, attempt uint64) { return m.Epoch, m.Attempt }

// senderEpochAndAttempt returns the message's epoch and the number of the sender's attempt to join
// the leader. The leader drops the message if either is out of date.
func (m AckNewLeader) senderEpochAndAttempt() (epoch Epoch, attempt uint64) {
	return m.Epoch, m.Attempt
}

// CheckDurable verifies that durable, the fsynced part of the leader's disk, holds an acceptedEpoch
// of at least m.Epoch. It returns a description of what is missing, or an empty text.
func (m LeaderInfo) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkAcceptedEpoch(durable, m.Epoch)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds an acceptedEpoch
// of at least m.Epoch. It returns a description of what is missing, or an empty text.
func (m AckEpoch) CheckDurable(durable protocols.Disk) i18n.Message {
	return checkAcceptedEpoch(durable, m.Epoch)
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the log up to
// m.Zxid and a currentEpoch of at least m.Epoch. It returns a description of what is missing, or an
// empty text.
func (m AckNewLeader) CheckDurable(durable protocols.Disk) i18n.Message {
	switch {
	case !hasHistoryUpTo(durable, m.Zxid):
		return i18n.New("zab.not-durable.history", "Zxid", m.Zxid)
	case metaOf(durable).CurrentEpoch < m.Epoch:
		return i18n.New("zab.not-durable.current-epoch", "Epoch", uint64(m.Epoch))
	}
	return i18n.Message{}
}

// CheckDurable verifies that durable, the fsynced part of the sender's disk, holds the log up to
// m.Zxid. It returns a description of what is missing, or an empty text.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	if !hasHistoryUpTo(durable, m.Zxid) {
		return i18n.New("zab.not-durable.transaction", "Zxid", m.Zxid)
	}
	return i18n.Message{}
}

// checkAcceptedEpoch verifies that the acceptedEpoch in `durable`, the fsynced part of a disk, is
// at least the given epoch. It returns a description of the problem, or an empty text if there is
// none.
func checkAcceptedEpoch(durable protocols.Disk, epoch Epoch) i18n.Message {
	if metaOf(durable).AcceptedEpoch < epoch {
		return i18n.New("zab.not-durable.accepted-epoch", "Epoch", uint64(epoch))
	}
	return i18n.Message{}
}

// metaOf returns Zab's metadata on disk, or the zero value if there is none.
func metaOf(disk protocols.Disk) Meta {
	meta, _ := disk.Meta.(Meta)
	return meta
}

// hasHistoryUpTo reports whether disk holds every transaction up to zxid, in its snapshot or its
// log. The log must continue the snapshot without a gap. It may begin with older records that a
// crash left behind.
func hasHistoryUpTo(disk protocols.Disk, zxid Zxid) bool {
	snapshot, _ := disk.Snapshot.(Snapshot)
	if len(disk.Log) == 0 {
		return snapshot.Zxid >= zxid
	}
	first := zxidOfRecord(disk.Log[0])
	last := zxidOfRecord(disk.Log[len(disk.Log)-1])
	return max(last, snapshot.Zxid) >= zxid && (first <= snapshot.Base || first.Follows(snapshot.Base))
}

// Epoch numbers the period in which one leader leads, like a term in Raft. The first epoch is 1.
type Epoch uint32

// Zxid numbers a transaction: the epoch in the high 32 bits, a counter in the
// low 32. The first of an epoch has counter 1; counter 0 names the start of the
// epoch and no transaction. Zxid 0 stands before all transactions.
type Zxid uint64

// makeZxid returns the zxid with the given epoch and counter.
func makeZxid(epoch Epoch, counter uint32) Zxid {
	return Zxid(epoch)<<32 | Zxid(counter)
}

// Epoch returns the epoch that the transaction was broadcast in.
func (z Zxid) Epoch() Epoch { return Epoch(z >> 32) }

// Counter returns the transaction's number within its epoch.
func (z Zxid) Counter() uint32 { return uint32(z) }

// String returns the epoch and the counter, as in "3:17".
func (z Zxid) String() string {
	if z == unknownZxid {
		return "unknown"
	}
	return strconv.FormatUint(uint64(z.Epoch()), 10) + ":" +
		strconv.FormatUint(uint64(z.Counter()), 10)
}

// Follows reports whether z may come directly after last in a log. That is so if z is the next zxid
// of the same epoch, or the first of a later epoch.
func (z Zxid) Follows(last Zxid) bool {
	if z.Epoch() == last.Epoch() {
		return z == last+1 && z.Counter() != 0
	}
	return z > last && z.Counter() == 1
}

// IsAdvisory is a marker method. It tells the model checker that election votes affect only
// liveness, so that fewer delivery orders need exploring. The elected node must still win a quorum
// in discovery.
func (Notification) IsAdvisory() {}
