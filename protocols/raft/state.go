package raft

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/display"
	"quorumlab/protocols/grayfailure"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

// Node is one Raft server. Its fields are exported plain data, so that the lab can copy,
// compare and show it.
type Node struct {
	Self    Server
	Nodes   []protocols.NodeID // all nodes, whether they vote or not
	Options Options

	// Meta and Log are what the disk holds, or soon will. The rest is lost in a crash.
	Meta Meta
	Log  Log

	Role   Role
	Leader protocols.NodeID // of the current term; 0 if it is unknown or silent
	// LoyalUntil is when, by its own clock, the node may help to elect another leader.
	LoyalUntil time.Duration
	// Peers has one element per node, this one included, unless the node is a follower.
	Peers      []Peer
	Leadership Leadership

	// Commit is the last index known to be committed. Entries are applied as soon as they
	// are committed, so it is also the last index applied to Sessions.
	Commit uint64
	kv.Sessions
	// Configurations holds the configuration as of Commit, then those later in the log.
	Configurations []Configuration

	Clients    Clients
	Storage    Storage
	Compaction compaction.Trigger // of the commands since the last snapshot
	Receiving  kv.Assembly        // the chunks of a snapshot that have arrived
	Stranded   bool               // it has found that most voters have lost their disks
	Halted     bool

	// DiskHealth detects a stalled disk (gray.go).
	DiskHealth grayfailure.DiskHealth
	// Candidacy says whether the node gives way to other candidates.
	Candidacy grayfailure.Candidacy
	// Starvation detects forwarded writes that never reach the leader.
	Starvation grayfailure.Starvation
}

// Server is what votes: a node with a particular disk (protocols.Disk.Serial). With another
// disk a node has forgotten its votes and its log, and so is another server.
type Server struct {
	Node protocols.NodeID
	Disk uint64
}

// Meta is the metadata on disk. Term and VotedFor are those of the dissertation's figure 3.1.
type Meta struct {
	Term     uint64
	VotedFor Server
	// Boots counts the node's starts with this disk.
	Boots uint64
	// Disk is the last of the node's disks that the cluster is known to have accepted.
	Disk uint64
	// LogTerm is the highest term of any entry written, and Compacted the end of the latest
	// snapshot written. They bound what damaged records may have been (recovery.go).
	LogTerm   uint64
	Compacted Position
	// Had is how far the log went at most before it was damaged.
	Had Position
	// Configured is the last configuration entry that was applied.
	Configured Position
}

// Role is the state of a server in its term.
type Role uint8

// The roles. A learner is a follower that the configuration does not name.
const (
	Follower Role = iota
	PreCandidate
	Candidate
	Leader
)

// String returns the role's name.
func (r Role) String() string {
	return display.Enum(uint8(r), "follower", "pre-candidate", "candidate", "leader")
}

// Peer is what a candidate or leader knows about a server.
type Peer struct {
	Server  Server
	Granted bool // its vote or pre-vote

	// Match is the last index known to be on its disk, Next the first one not sent yet.
	Match, Next uint64
	// InFlight holds the last index of each batch that is not acknowledged yet.
	InFlight []uint64
	// Probing: Next is a guess, and no entries are sent until it is confirmed.
	Probing bool
	// Sending is the snapshot on its way there, if it has chunks.
	Sending Sending
	// Awaits is an index that its clients wait for, Told the commit index that it was sent.
	Awaits, Told uint64

	// Silence counts the heartbeats since its last reply.
	Silence uint64
	// Echoed is true if it has echoed the current Leadership.Padding.
	Echoed bool
	// Round and Lease are the highest that it has acknowledged (read.go). Those of the
	// leader itself are the ones that it currently sends.
	Round uint64
	Lease time.Duration
}

// Leadership is the state that only a leader has.
type Leadership struct {
	// First is the index of the no-op with which its term began.
	First uint64
	// Proposed holds each client's request that is in the log but not applied yet.
	Proposed map[protocols.ClientID]uint64
	// Progress measures how long entries have been uncommitted while no voter got any nearer to them.
	Progress grayfailure.Watchdog
	// Padding goes into every heartbeat until a quorum has echoed it. It is usually empty.
	Padding grayfailure.Padding
	// Reads wait for a round of heartbeats.
	Reads []Unconfirmed
	// Lease is until when, by its own clock, no other leader can be elected.
	Lease time.Duration
	// Successor is the server that is to take over, and Patience for how many more
	// heartbeats the leader waits for it to catch up.
	Successor protocols.NodeID
	Patience  uint64
}

// peer returns what is known about a node, nil if there is no such node.
func (n *Node) peer(id protocols.NodeID) *Peer {
	for i := range n.Peers {
		if n.Peers[i].Server.Node == id {
			return &n.Peers[i]
		}
	}
	return nil
}

// CurrentLeader implements protocols.Replicator.
func (n *Node) CurrentLeader() protocols.NodeID { return n.Leader }

// UncommittedEntries implements protocols.UncommittedLog.
func (n *Node) UncommittedEntries() (log []protocols.Record, term uint64) {
	for _, e := range n.Log.after(n.Commit) {
		log = append(log, e.Value)
	}
	last := n.Log.last()
	if n.damaged() && last.Index < n.Meta.Had.Index {
		log = append(log, make([]protocols.Record, n.Meta.Had.Index-last.Index)...)
	}
	return log, last.Term
}

// Repaired implements protocols.Repairable.
func (n *Node) Repaired() bool { return !n.Halted && !n.damaged() && n.Meta.Disk == n.Self.Disk }
