package zab

import (
	"strconv"

	"quorumlab/protocols"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/kv"
)

// Every message names what it belongs to, so that leftovers from an earlier role or attempt
// are recognised: a notification names its round, CLOSE and FOLLOWERINFO the attempt, and
// the others the epoch or both. The comments give the names of ZooKeeper's packets.

// Notification is a vote of fast leader election.
type Notification struct {
	// Disk is the sender's, see Node.Disks.
	Disk Disk
	// State is the sender's role.
	State Role
	Vote  Vote
	// Configuration is the sender's active one, or zero if that is still the ensemble's
	// initial one. Seen is the version of the last configuration in its log.
	Configuration Configuration
	Seen          Zxid
}

// Vote proposes a leader.
type Vote struct {
	// Leader is 0 in the vote of a node that does not count.
	Leader protocols.NodeID
	// Zxid is the last zxid in the proposed leader's log.
	Zxid Zxid
	// Round is the election's number (logical clock).
	Round uint64
	// PeerEpoch is the proposed leader's current epoch or, once an epoch is established,
	// that epoch.
	PeerEpoch Epoch
}

// FollowerInfo (FOLLOWERINFO) begins an attempt to follow.
type FollowerInfo struct {
	Disk          Disk
	Attempt       uint64
	AcceptedEpoch Epoch
	// Version is that of the sender's active configuration.
	Version Zxid
	// HandedOver is the epoch whose leader named the receiver its successor,
	// or 0.
	HandedOver Epoch
	// StarvedBytes is the size from which on the writes that the sender forwarded to this leader
	// in earlier attempts were lost, or 0 if none were.
	StarvedBytes int
}

// ObserverInfo (OBSERVERINFO) begins an attempt of a node that does not vote.
type ObserverInfo FollowerInfo

// LeaderInfo (LEADERINFO) asks a follower to accept an epoch.
type LeaderInfo struct {
	Attempt uint64
	Epoch   Epoch
}

// AckEpoch (ACKEPOCH) promises that the sender will not go back before Epoch, and reports
// the length of its history.
type AckEpoch struct {
	Attempt uint64
	Epoch   Epoch
	// Counted is false if the sender had accepted Epoch before, or cannot tell how long its
	// log was: it may join then, but does not count (ZooKeeper sends the current epoch -1).
	Counted      bool
	CurrentEpoch Epoch
	LastZxid     Zxid
	// Had is Node's Had: the leader must have that much, too.
	Had Zxid
	// Diverged asks for SNAP.
	Diverged bool
}

// Diff (DIFF) tells a follower to keep its whole log; proposals follow.
type Diff struct {
	Attempt uint64
	Epoch   Epoch
	// Zxid is the end of the follower's log; Nonce is its nonce in the leader's log.
	Zxid  Zxid
	Nonce protocols.Nonce
}

// Trunc (TRUNC) tells a follower to cut its log after Zxid; proposals follow.
type Trunc Diff

// Snap (SNAP) tells a follower that the whole state is coming, in parts, to replace its
// log; proposals follow.
type Snap struct {
	Attempt uint64
	Epoch   Epoch
	// Zxid is the last transaction that the state includes, Nonce that transaction's,
	// Configuration the one that was active then.
	Zxid          Zxid
	Nonce         protocols.Nonce
	Configuration Configuration
}

// SnapPart is one part of the state.
type SnapPart struct {
	Attempt uint64
	Epoch   Epoch
	Chunk   kv.Chunk
}

// SnapshotChunk implements kv.ChunkCarrier.
func (m SnapPart) SnapshotChunk() kv.Chunk { return m.Chunk }

// SnapNext asks for more parts. ZooKeeper leaves that to TCP, and to a thread for each
// learner; here the leader would have to hold the whole snapshot ready to be sent.
type SnapNext struct {
	Attempt uint64
	Epoch   Epoch
	// Received is how many have come.
	Received uint32
}

// NewLeader (NEWLEADER) ends the history that the follower has to adopt.
type NewLeader struct {
	Attempt uint64
	Epoch   Epoch
	// Zxid is the last of that history.
	Zxid Zxid
}

// AckNewLeader (ACK of NEWLEADER) reports that the sender has written the history to disk,
// and then Epoch as its current epoch. Zxid is the last zxid on that disk.
type AckNewLeader struct {
	// Disk is the sender's, which is not damaged any more, see Node.Disks.
	Disk    Disk
	Attempt uint64
	Epoch   Epoch
	Zxid    Zxid
}

// UpToDate (UPTODATE) announces that the epoch is established and the follower may serve.
type UpToDate struct {
	Attempt uint64
	Epoch   Epoch
	// Committed is the last zxid committed.
	Committed Zxid
}

// Propose (PROPOSAL) carries a transaction.
type Propose struct {
	// Epoch is that of the sender; in a DIFF the transaction's may be older.
	Epoch Epoch
	// Transaction is a Transaction. It is an interface so that one copy
	// serves the log, the disk, all peers and all notes.
	Transaction protocols.Record
}

// Ack (ACK) reports that the sender has everything up to Zxid on disk.
type Ack Commit

// Commit (COMMIT) announces that everything up to Zxid is committed.
type Commit struct {
	Epoch Epoch
	Zxid  Zxid
}

// CommitAndActivate (COMMITANDACTIVATE) is the Commit of a configuration.
type CommitAndActivate Commit

// Inform (INFORM) carries a committed transaction to an observer.
type Inform struct {
	Epoch Epoch
	// Transaction is a Transaction, see Propose.
	Transaction protocols.Record
}

// InformAndActivate (INFORMANDACTIVATE) is the Inform of a configuration.
type InformAndActivate Inform

// HandOver announces that the whole epoch is committed, and names the next leader. It plays
// the role of the designated leader in ZooKeeper's COMMITANDACTIVATE.
type HandOver struct {
	Epoch  Epoch
	Leader protocols.NodeID
}

// Ping (PING) asks for a sign of life.
type Ping struct {
	Epoch Epoch
	Round uint64
	// Padding is empty unless the leader tests large messages (gray.go).
	Padding grayfailure.Padding
}

// Pong (the answer to PING) confirms that the sender got the ping of Round while following
// in Epoch.
type Pong Ping

// Touch lists clients that the sender heard from and the leader did not. In ZooKeeper the
// answer to PING does this.
type Touch struct {
	Epoch   Epoch
	Clients []protocols.ClientID
}

// Request (REQUEST) forwards a client's command to the leader.
type Request struct {
	Epoch   Epoch
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// Refused answers a Request that the leader does not propose. Without a Refusal
// the same request was proposed before.
type Refused struct {
	Epoch   Epoch
	Client  protocols.ClientID
	Request uint64
	Refusal string
}

// ReadIndex (SYNC, to the leader) asks how far to apply before a read.
type ReadIndex struct {
	Epoch Epoch
	// Client is the asker; the leader counts this as a sign of life.
	Client protocols.ClientID
	Number uint64
}

// ReadIndexReply (SYNC, to the follower) answers a ReadIndex and all before it.
type ReadIndexReply struct {
	Epoch  Epoch
	Number uint64
	// Zxid is the last one that was committed when the leader got the
	// ReadIndex.
	Zxid Zxid
}

// Close ends an attempt, from either side, as closing a connection does in
// ZooKeeper.
type Close struct {
	Attempt uint64
}

func (m Propose) of() (Epoch, uint64)           { return m.Epoch, 0 }
func (m Commit) of() (Epoch, uint64)            { return m.Epoch, 0 }
func (m Inform) of() (Epoch, uint64)            { return m.Epoch, 0 }
func (m CommitAndActivate) of() (Epoch, uint64) { return m.Epoch, 0 }
func (m InformAndActivate) of() (Epoch, uint64) { return m.Epoch, 0 }
func (m Ping) of() (Epoch, uint64)              { return m.Epoch, 0 }
func (m ReadIndexReply) of() (Epoch, uint64)    { return m.Epoch, 0 }
func (m HandOver) of() (Epoch, uint64)          { return m.Epoch, 0 }
func (m Refused) of() (Epoch, uint64)           { return m.Epoch, 0 }
func (m Diff) of() (Epoch, uint64)              { return m.Epoch, m.Attempt }
func (m Trunc) of() (Epoch, uint64)             { return m.Epoch, m.Attempt }
func (m Snap) of() (Epoch, uint64)              { return m.Epoch, m.Attempt }
func (m SnapPart) of() (Epoch, uint64)          { return m.Epoch, m.Attempt }
func (m NewLeader) of() (Epoch, uint64)         { return m.Epoch, m.Attempt }
func (m UpToDate) of() (Epoch, uint64)          { return m.Epoch, m.Attempt }
func (m Ack) of() (Epoch, uint64)               { return m.Epoch, 0 }
func (m Request) of() (Epoch, uint64)           { return m.Epoch, 0 }
func (m Pong) of() (Epoch, uint64)              { return m.Epoch, 0 }
func (m ReadIndex) of() (Epoch, uint64)         { return m.Epoch, 0 }
func (m Touch) of() (Epoch, uint64)             { return m.Epoch, 0 }
func (m AckEpoch) of() (Epoch, uint64)          { return m.Epoch, m.Attempt }
func (m SnapNext) of() (Epoch, uint64)          { return m.Epoch, m.Attempt }
func (m AckNewLeader) of() (Epoch, uint64)      { return m.Epoch, m.Attempt }

// CheckDurable implements protocols.DurableClaim: the leader is the first to accept its epoch.
func (m LeaderInfo) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(metaOf(durable).AcceptedEpoch >= m.Epoch, "acceptedEpoch is not on disk")
}

// CheckDurable implements protocols.DurableClaim.
func (m AckEpoch) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(metaOf(durable).AcceptedEpoch >= m.Epoch, "acceptedEpoch is not on disk")
}

// CheckDurable implements protocols.DurableClaim.
func (m AckNewLeader) CheckDurable(durable protocols.Disk) i18n.Message {
	if !holds(durable, m.Zxid) {
		return i18n.Plain("the history is not on disk")
	}
	return protocols.Unless(metaOf(durable).CurrentEpoch >= m.Epoch, "currentEpoch is not on disk")
}

// CheckDurable implements protocols.DurableClaim.
func (m Ack) CheckDurable(durable protocols.Disk) i18n.Message {
	return protocols.Unless(holds(durable, m.Zxid), "the transaction is not on disk")
}

func metaOf(disk protocols.Disk) Meta {
	meta, _ := disk.Meta.(Meta)
	return meta
}

// holds reports whether a disk has the history up to a zxid. Its log must continue from where
// the snapshot says; a crash may have left earlier records there.
func holds(disk protocols.Disk, zxid Zxid) bool {
	snapshot, _ := disk.Snapshot.(Snapshot)
	if len(disk.Log) == 0 {
		return snapshot.Zxid >= zxid
	}
	first, last := zxidOfRecord(disk.Log[0]), zxidOfRecord(disk.Log[len(disk.Log)-1])
	return max(last, snapshot.Zxid) >= zxid && (first <= snapshot.Base || first.follows(snapshot.Base))
}

// Epoch numbers the reign of one leader. The first is 1.
type Epoch uint32

// Zxid numbers a transaction: the epoch in the high 32 bits, a counter in the
// low 32. The first of an epoch has counter 1; counter 0 names the start of the
// epoch and no transaction. Zxid 0 stands before all transactions.
type Zxid uint64

func zxidOf(epoch Epoch, counter uint32) Zxid {
	return Zxid(epoch)<<32 | Zxid(counter)
}

// Epoch returns the epoch that the transaction was broadcast in.
func (z Zxid) Epoch() Epoch { return Epoch(z >> 32) }

// Counter returns the transaction's number within its epoch.
func (z Zxid) Counter() uint32 { return uint32(z) }

// String writes the epoch and the counter, as in "3:17".
func (z Zxid) String() string {
	if z == unknown {
		return "unknown"
	}
	return strconv.FormatUint(uint64(z.Epoch()), 10) + ":" +
		strconv.FormatUint(uint64(z.Counter()), 10)
}

// follows reports whether a log whose last transaction is last may go on with
// z: the next of the same epoch, or the first of a later one.
func (z Zxid) follows(last Zxid) bool {
	if z.Epoch() == last.Epoch() {
		return z == last+1 && z.Counter() != 0
	}
	return z > last && z.Counter() == 1
}

// IsAdvisory implements protocols.Advisory: an election only picks a node, which has yet to
// find a quorum (election.go).
func (Notification) IsAdvisory() {}
