package primarybackup

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Node is one replica of a primary-backup cluster. It implements protocols.Node.
type Node struct {
	// Settings holds the node's configuration.
	Settings Settings
	// Role is the node's role in Term.
	Role Role
	// Term is the highest term that the node knows of.
	Term uint64
	// LostUpTo is the highest index that disk damage may have removed from the log: 0 if there was
	// no damage, and unknownIndex if the extent is unknown. The node must not lead until it has
	// recovered the log up to this index.
	LostUpTo uint64
	// TermsLost is true if the node has lost the record of which terms it has led.
	TermsLost bool
	// Disk is the serial number of the disk (protocols.Disk.Serial).
	Disk uint64
	// IncompletePeers holds the last entry of each node that has answered the latest poll with
	// IncompleteLog.
	IncompletePeers map[protocols.NodeID]EntryID

	// Snapshot replaces the entries before Log.
	Snapshot Snapshot
	// Log holds the entries after the snapshot.
	Log []Entry
	// Commit is the highest index known to be committed.
	Commit uint64
	// Applied is the highest index applied to the state machine. It is at most Commit.
	Applied uint64
	// Sessions is the state machine with its client sessions.
	kv.Sessions

	// DiskNext is the index that the next record will have on disk. It differs from the next entry's
	// index once the node has installed a snapshot.
	DiskNext uint64
	// Mark identifies the latest disk write.
	Mark uint64
	// DiskWrites are the disk writes in flight, oldest first.
	DiskWrites []DiskWrite
	// Durable is the highest log index on disk.
	Durable uint64
	// DurableTerm is the highest term on disk.
	DurableTerm uint64

	// Synced is true if this backup's log is known to be a prefix of the log of Term's primary.
	Synced bool
	// AwaitingSync is true if this backup has sent Follow and has no reply yet.
	AwaitingSync bool
	// Following is true while the primary ships its log to this backup.
	Following bool
	// Incoming collects the parts of the snapshot that is to replace the log.
	Incoming kv.Assembly

	// ClaimMark is the mark of the disk write with which this node claimed its term.
	ClaimMark uint64
	// LastInherited is the last index that this primary inherited from earlier terms.
	LastInherited uint64
	// Backups is the primary's record of each backup, in increasing order of node ID.
	Backups []Backup
	// Deferred holds messages from backups that arrived too early: Follow before the term was on
	// disk, and Forward and ReadIndexRequest before the inherited entries were applied.
	Deferred []protocols.Received

	// Writes holds the unanswered write of each client of this node.
	Writes map[protocols.ClientID]PendingWrite
	// Reads holds the unanswered read of each client of this node.
	Reads map[protocols.ClientID]PendingRead
}

// Settings holds a node's configuration, which does not change while the node runs.
type Settings struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Nodes lists all nodes, in the order in which they own terms.
	Nodes []protocols.NodeID
	// Tick is the interval between heartbeats.
	Tick time.Duration
	// Replication is "async", "sync" or "none".
	Replication string
	// Wait is "all" or "alive", and selects the backups that synchronous replication waits for.
	Wait string
	// Reads is "local" or "confirmed".
	Reads string
	// Takeover is "off" or "timeout".
	Takeover string
	// TakeoverAfter is the length of silence after which a node is presumed dead.
	TakeoverAfter time.Duration
	// IgnoreDiskLoss is true if a replacement disk is treated as the original (empty_disk=new).
	IgnoreDiskLoss bool
	// SnapshotEvery is the number of applied entries between two snapshots; 0 means no snapshots.
	SnapshotEvery uint64
}

// Role is a node's function in its current term.
type Role string

// The roles.
const (
	// RoleBackup follows the primary of its term.
	RoleBackup Role = "backup"
	// RoleClaiming waits until its new term is on disk, before it announces the term.
	RoleClaiming Role = "claiming"
	// RoleRecovering leads its term but has not yet applied all entries of earlier terms. It ships
	// its log to backups, and makes clients wait.
	RoleRecovering Role = "recovering"
	// RolePrimary leads its term.
	RolePrimary Role = "primary"
	// RoleHalted has stopped, because its log is incomplete and, with takeover=off, no other node
	// can lead.
	RoleHalted Role = "halted"
)

// EntryID identifies a log entry. Two logs that hold an entry with the same ID are equal up to
// that entry.
type EntryID struct {
	// Index is the position of the entry in the log, from 1.
	Index uint64
	// Term is the term in which the entry was created.
	Term uint64
}

// Entry is one record of the replicated log, and holds one client command.
type Entry struct {
	// Index is the position of the entry in the log, from 1.
	Index uint64
	// Term is the term in which the entry was created.
	Term uint64
	// PrevTerm is the term of the preceding entry, or 0 if there is none.
	PrevTerm uint64
	// Commit is the primary's commit index when it created the entry. It tells a restarted node
	// which entries it may apply.
	Commit uint64
	// Client is the client that sent the command.
	Client protocols.ClientID
	// Request is the client's number for the request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
}

// Origin implements protocols.ClientRequest.
func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

// ClientCommand implements protocols.CommandCarrier.
func (e Entry) ClientCommand() protocols.Command { return e.Command }

// Snapshot is the replicated state after a prefix of the log.
type Snapshot struct {
	// Last is the last entry that the snapshot covers. It is zero for the initial state.
	Last EntryID
	// Machine is the snapshot of the state machine and the client sessions.
	Machine protocols.Record
}

// Meta is the metadata record on a node's disk.
type Meta struct {
	// Term is the highest term that the node knows of.
	Term uint64
	// LostUpTo is the highest index that disk damage may have removed from the log, or 0.
	LostUpTo uint64
	// TermsLost is true if the node has lost the record of which terms it has led.
	TermsLost bool
	// Disk is the serial number of the disk when the record was written. If it differs from the
	// current serial number, the disk is an older copy.
	Disk uint64
}

// DiskWrite describes a disk write in flight.
type DiskWrite struct {
	// Mark identifies the write in its Persisted event.
	Mark uint64
	// Last is the highest log index that is durable once the write completes.
	Last uint64
	// Term is the term that is durable once the write completes.
	Term uint64
}

// Backup is the primary's record of one backup's replication progress.
type Backup struct {
	// Node is the ID of the backup.
	Node protocols.NodeID
	// Following is true while the primary ships its log to the backup.
	Following bool
	// Sent is the highest index that was shipped to the backup.
	Sent uint64
	// Acked is the highest index on the backup's disk, or 0 if it is unknown.
	Acked uint64
	// Silent is true if, with wait=alive, the backup has not been heard for takeover_after.
	Silent bool
}

// PendingWrite is a client's command that waits to be applied.
type PendingWrite struct {
	// Request is the client's number for the request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
}

// PendingRead is a client's read that waits for its read index to be known and applied.
type PendingRead struct {
	// Request is the client's number for the request.
	Request uint64
	// Command is the read-only command.
	Command protocols.Command
	// HasIndex is true once the primary has supplied Index.
	HasIndex bool
	// Index is the log index that must be applied before the reply.
	Index uint64
}

// The names of the timers. The key of timerRetry and timerSilence is the ID of the peer.
const (
	timerHeartbeat = "heartbeat" // The primary sends heartbeats.
	timerRetry     = "retry"     // The node retries a broken link.
	timerSilence   = "silence"   // The primary stops waiting for a silent backup.
	timerTakeover  = "takeover"  // A backup takes over from a silent primary.
)

// Step implements protocols.Node.
func (n *Node) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Role == RoleHalted {
		return
	}
	switch event := event.(type) {
	case protocols.Recovered:
		n.onRecovered(event.Disk, out)
	case protocols.Received:
		n.onReceived(event.From, event.Message, out)
	case protocols.TimerFired:
		n.onTimer(event.Timer, out)
	case protocols.Requested:
		n.onRequested(event, out)
	case protocols.Persisted:
		n.onPersisted(event.Mark, out)
	case protocols.Disconnected:
		n.onDisconnected(event.Peer, out)
	}
	n.compact(out)
}

// onTimer dispatches an expired timer to its handler.
func (n *Node) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch timer.Name {
	case timerHeartbeat:
		if n.leads() {
			n.sendHeartbeats(out)
		}
	case timerRetry:
		n.onRetryTimer(protocols.NodeID(timer.Key), out)
	case timerSilence:
		n.onBackupSilent(protocols.NodeID(timer.Key), out)
	case timerTakeover:
		n.onPrimarySilent(out)
	}
}

// leads reports whether the node acts as the primary of its term.
func (n *Node) leads() bool { return n.Role == RoleRecovering || n.Role == RolePrimary }

// primaryOf returns the only node that may lead a term. Terms rotate through the nodes.
func (s Settings) primaryOf(term uint64) protocols.NodeID {
	return s.Nodes[(term-1)%uint64(len(s.Nodes))]
}

// nextOwnTerm returns the first term after the given one that this node may lead.
func (s Settings) nextOwnTerm(term uint64) uint64 {
	for term++; s.primaryOf(term) != s.Self; {
		term++
	}
	return term
}

// note emits a note that carries the node's current term.
func (n *Node) note(out *protocols.Effects, kind protocols.NoteKind, slot uint64, text string) {
	out.Note(protocols.Note{Kind: kind, Term: n.Term, Slot: slot, Text: text})
}

// setRole changes the node's role and emits a Role note.
func (n *Node) setRole(role Role, out *protocols.Effects) {
	n.Role = role
	n.note(out, protocols.Role, 0, string(role))
}

// CurrentLeader implements protocols.Replicator.
func (n *Node) CurrentLeader() protocols.NodeID {
	if n.Role == RolePrimary || n.Following {
		return n.Settings.primaryOf(n.Term)
	}
	return 0
}
