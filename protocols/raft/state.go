package raft

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/support/display"
	"quorumlab/protocols/support/grayfailure"
)

// Node is one Raft server. Its fields are exported plain data, so that the simulator and the model
// checker can copy, compare and display it.
type Node struct {
	// Self identifies this node and its disk.
	Self Server
	// Nodes lists all nodes, whether they vote or not.
	Nodes []protocols.NodeID
	// Options holds the parsed protocol parameters.
	Options Options

	// Meta is the persistent metadata. It is on disk, or is being written.
	Meta Meta
	// Log is the Raft log since the last compaction. The entries after the latest snapshot are also
	// on disk, or are being written.
	Log Log

	// Role is follower, pre-candidate, candidate or leader.
	Role Role
	// Leader is the leader of the current term, or 0 if it is unknown or has timed out.
	Leader protocols.NodeID
	// LeaderLeaseEnd is the time, by this node's clock, one election timeout after the last message
	// from a leader. Until then the node grants no pre-votes. If read leases are on, it grants no
	// votes either.
	LeaderLeaseEnd time.Duration
	// BlocksCandidate is true if, since the last leader, the node has rejected the log of a candidate
	// that counts it as a new voter.
	BlocksCandidate bool
	// Peers holds the votes and replication progress of every node, this one included. It is nil on
	// a follower.
	Peers []Progress
	// Leadership holds the state that only a leader needs. It is the zero value on other nodes.
	Leadership Leadership

	// CommitIndex is the last index known to be committed. Entries are applied as soon as they are
	// committed, so it is also the paper's lastApplied.
	CommitIndex uint64
	// Sessions is the replicated state: the state machine and the clients' sessions.
	kv.Sessions
	// Configurations holds the configuration as of CommitIndex, followed by those later in the log.
	Configurations []Configuration

	// Writes holds the clients' writes that wait at this node.
	Writes pending.Writes
	// Reads holds their reads.
	Reads pending.Reads
	// RetryTimerSet is true while the timer runs that repeats or gives up those requests.
	RetryTimerSet bool
	// Storage tracks which writes have reached the disk.
	Storage Storage
	// Compaction measures the commands applied since the last snapshot, to decide when the next is
	// due.
	Compaction compaction.Trigger
	// IncomingSnapshot collects the chunks of a snapshot that the leader is sending.
	IncomingSnapshot kv.Assembly
	// QuorumLossReported is true if the node has reported that most voters have lost their disks.
	QuorumLossReported bool
	// Halted is true if the node ignores all events until it is restarted.
	Halted bool

	// DiskHealth detects a stalled disk (gray_failure.go).
	DiskHealth grayfailure.DiskHealth
	// Candidacy records this node's failures as a leader, which lengthen its election timeout.
	Candidacy grayfailure.Candidacy
}

// Server identifies a voter: a node together with its disk. A node with a replaced disk has
// forgotten its votes and its log, and so counts as a different server.
type Server struct {
	// Node is the node's ID.
	Node protocols.NodeID
	// Disk is the serial number of the node's disk. It is 0 for the original disk, and changes when
	// the disk is replaced.
	Disk uint64
}

// Meta is the metadata that a node keeps on disk beside its log.
type Meta struct {
	// Term is the latest term that the node has seen (currentTerm in the thesis, figure 3.1).
	Term uint64
	// VotedFor is the candidate that received this node's vote in Term, or the zero value.
	VotedFor Server
	// Incarnation counts how often the node has started with this disk.
	Incarnation uint64
	// Disk is the serial number of the last disk with which the cluster is known to have accepted
	// this node as a voter. If the node's current disk has a different number, the node is still
	// recovering from a disk replacement.
	Disk uint64
	// LogTerm is the highest term of any log entry written to this disk. If an entry is later
	// damaged, the node knows that its term was no higher (recovery.go).
	LogTerm uint64
	// LastSnapshot is the term and index of the last entry in the latest snapshot written. If that
	// snapshot is later damaged, the node still knows how much of the log it covered.
	LastSnapshot Position
	// LastBeforeDamage is the highest term and index that the log may have reached before disk
	// damage destroyed some entries. Until the log has caught up to that position, the node votes
	// as if it still had the lost entries.
	LastBeforeDamage Position
	// AppliedConfig is the term and index of the last membership change that was applied.
	AppliedConfig Position
}

// Role says whether a server is a follower, a pre-candidate, a candidate or the leader.
type Role uint8

// These are the roles of a server. A learner is a follower that the configuration does not name.
const (
	// Follower is the role of a server that accepts a leader's entries, or waits for a leader.
	Follower Role = iota
	// PreCandidate is the role of a server that asks whether it could win an election (pre-vote).
	PreCandidate
	// Candidate is the role of a server that has started an election and collects votes.
	Candidate
	// Leader is the role of the server that has won the election of the current term.
	Leader
)

// String returns the role's name.
func (r Role) String() string {
	return display.Enum(uint8(r), "follower", "pre-candidate", "candidate", "leader")
}

// Progress is what a candidate or leader knows about one server, like the type of that name in
// etcd's Raft library.
type Progress struct {
	// Server holds the server's node ID, and the serial number of the disk that it had when it last
	// replied.
	Server Server
	// VoteGranted is true if the server has granted its vote or pre-vote in this election.
	VoteGranted bool

	// Match is the last index at which the server's log is known to match, and to be on disk.
	Match uint64
	// Received is the last index that the server has reported to have in memory, while its disk was busy.
	Received uint64
	// Next is the index of the first entry that has not been sent to the server yet.
	Next uint64
	// Window holds the batches that may still be in the link, each under its last index.
	Window flow.Window
	// Batches counts those that were sent since the last heartbeat.
	Batches int
	// Probing is true while the leader is still searching for the point up to which the server's
	// log matches its own. No entries are sent until the server confirms a match.
	Probing bool
	// Probes counts the probes since the last heartbeat, or since Match rose. Probes <= maxProbes.
	Probes uint64
	// ProbeRound is the first round of heartbeats after the leader has last given up a busy window. Earlier
	// rejections answer that window's batches, and say nothing about the copies that have been sent since.
	ProbeRound uint64
	// PendingSnapshot is the snapshot that is being sent to the server. It has no chunks if
	// there is none.
	PendingSnapshot SnapshotTransfer
	// CatchUp decides how long the leader keeps its log for a server that has been sent a snapshot.
	CatchUp catchup.Progress
	// Durability says whether the server's disk keeps up with the commit index.
	Durability catchup.Durability
	// AwaitedIndex is a log index that the server waits to see committed, usually on behalf of its
	// clients. The leader reports that commit at once, instead of with the next heartbeat.
	AwaitedIndex uint64
	// SentCommit is the highest commit index that the server can have learned from the leader's messages.
	SentCommit uint64

	// MissedHeartbeats counts the heartbeats since the server's last reply.
	MissedHeartbeats uint64
	// Disconnected is true if the connection to the server has broken since its last reply.
	Disconnected bool
	// EchoedPadding is true if the server has answered one of the oversized heartbeats with which
	// the leader currently tests whether large messages get through.
	EchoedPadding bool
	// Round is the latest round of heartbeats that the server has answered (read.go). In the
	// leader's entry for itself, it is the round being sent.
	Round uint64
	// Lease is the time, by the leader's clock, until which this server has granted the leader a
	// read lease. In the leader's entry for itself, it is the end of the lease being requested.
	Lease time.Duration
}

// Leadership is the state that only a leader has.
type Leadership struct {
	// NoopIndex is the index of the no-op entry with which the leader began its term.
	NoopIndex uint64
	// Proposed maps each client to the sequence number of its request that is in the log but not
	// applied yet.
	Proposed map[protocols.ClientID]uint64
	// CommitWatchdog measures how long entries have stayed uncommitted while no voter's log
	// advanced.
	CommitWatchdog grayfailure.Watchdog
	// Padding is filler that makes heartbeats large, to test whether large messages get through. It
	// is sent until a quorum has echoed it, and is usually empty.
	Padding grayfailure.Padding
	// Reads lists the reads that wait for a round of heartbeats.
	Reads pending.IndexRequests
	// LastReceipted is the last index that a heartbeat has had a receipt for.
	LastReceipted uint64
	// Lease is the time, by the leader's clock, until which no other leader can be elected.
	Lease time.Duration
	// Transferee is the server to which leadership is being transferred, or 0.
	Transferee protocols.NodeID
	// TransferTicksLeft is the number of heartbeats for which the leader still waits for the target
	// of a leadership transfer to catch up.
	TransferTicksLeft uint64
}

// progressOf returns what this candidate or leader knows about the given node's vote and log. It
// returns nil if there is no such node, or if this node is a follower.
func (n *Node) progressOf(id protocols.NodeID) *Progress {
	for i := range n.Peers {
		if n.Peers[i].Server.Node == id {
			return &n.Peers[i]
		}
	}
	return nil
}

// CurrentLeader returns the leader of the current term, or 0 if this node knows of none.
func (n *Node) CurrentLeader() protocols.NodeID { return n.Leader }

// UncommittedEntries returns the values of the log entries after the commit index, with nil for
// each entry lost to disk damage, and the term of the last entry.
func (n *Node) UncommittedEntries() (log []protocols.Record, term uint64) {
	for _, e := range n.unappliedEntries() {
		log, term = append(log, e.Value), max(term, e.At.Term)
	}
	return log, max(term, n.Log.last().Term)
}

// unappliedEntries returns the entries after the commit index, including the intact ones beyond a damaged record. One that
// is lost is zero.
func (n *Node) unappliedEntries() []Entry {
	entries, last := slices.Clone(n.Log.entriesAfter(n.CommitIndex)), n.Log.last()
	if !n.isDamaged() || n.Meta.LastBeforeDamage.Index <= last.Index {
		return entries
	}
	tail := make([]Entry, n.Meta.LastBeforeDamage.Index-last.Index)
	for _, at := range slices.SortedFunc(maps.Keys(n.Storage.Salvaged), func(a, b Position) int { return cmp.Compare(a.Term, b.Term) }) {
		if last.Index < at.Index && at.Index <= n.Meta.LastBeforeDamage.Index {
			tail[at.Index-last.Index-1] = n.Storage.Salvaged[at]
		}
	}
	return append(entries, tail...)
}

// Repaired reports whether the node has fully recovered from any loss of or damage to its disk: its
// log is complete, and the cluster has accepted its current disk. A leader that has not heard of the
// new disk yet may still add the node as a voter with its old one.
func (n *Node) Repaired() bool {
	c := n.configuration()
	return !n.Halted && !n.isDamaged() && n.Meta.Disk == n.Self.Disk && (c.hasVoter(n.Self) || !c.hasVoter(c.serverOf(n.Self.Node)))
}
