package primarybackup

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
)

// Node is one replica of a primary-backup cluster. It implements protocols.Node.
type Node struct {
	// Settings holds the node's configuration.
	Settings Settings
	// Role is the node's role in its current term, such as primary or backup.
	Role Role
	// Term is the highest term that the node knows of.
	Term uint64
	// LostUpTo is the highest index that disk damage may have removed from the log: 0 if there was
	// no damage, and unknownIndex if the extent is unknown. The node must not lead until it has
	// recovered the log up to this index.
	LostUpTo uint64
	// TermsLost is true if the node no longer knows in which terms it has been the primary, because
	// it lost its disk.
	TermsLost bool
	// Disk is the serial number of the node's disk, which changes when the disk is replaced.
	Disk uint64
	// Uninformed lists the nodes that have not yet answered this node's Recovery.
	Uninformed []protocols.NodeID
	// Poll is used only while this node's log is incomplete, to pick a primary if no log is complete.
	Poll Poll

	// Snapshot holds the state after the entries that were compacted out of Log.
	Snapshot Snapshot
	// Log holds the entries after the snapshot.
	Log []Entry
	// Commit is the highest index known to be committed.
	Commit uint64
	// Applied is the highest index applied to the state machine. It is at most Commit.
	Applied uint64
	// Sessions is the state machine with its client sessions.
	kv.Sessions
	// Compaction decides when the log has grown enough for a snapshot.
	Compaction compaction.Trigger

	// DiskNext is the record number that the next log entry will have on disk. Record numbers
	// differ from log indexes once the node has installed a snapshot.
	DiskNext uint64
	// Mark is the sequence number of the latest disk write.
	Mark uint64
	// DiskWrites are the disk writes in flight, oldest first.
	DiskWrites []DiskWrite
	// Durable is the highest log index on disk.
	Durable uint64
	// DurableTerm is the highest term on disk.
	DurableTerm uint64

	// Synced is true if this backup's log is known to be a prefix of the log of Term's primary.
	Synced bool
	// AwaitingSync is true if this backup has asked the primary to ship its log, and has no reply
	// yet.
	AwaitingSync bool
	// Following is true while the primary ships its log to this backup.
	Following bool
	// Incoming collects the parts of the primary's snapshot, which will replace this backup's log.
	Incoming kv.Assembly

	// ClaimMark is the sequence number of the disk write that records this node's new term as the
	// primary. The node starts to lead when that write completes.
	ClaimMark uint64
	// LastInherited is the index of the last log entry that this primary already had when its term
	// began. A backup that needs to know it for LogTerm has an upper bound here.
	LastInherited uint64
	// Backups is the primary's record of each backup, in increasing order of node ID.
	Backups []Backup
	// Deferred holds the messages from backups that this new primary cannot handle yet. A backup's
	// request for the log waits until the primary's term is on disk. Forwarded writes and reads
	// wait until the primary has applied the entries of earlier terms.
	Deferred []protocols.Received

	// Writes holds the unanswered writes of this node's clients. Its window holds them until they are applied.
	Writes pending.Writes
	// Reads holds the unanswered read of each client of this node.
	Reads map[protocols.ClientID]PendingRead
	// EarlierReads holds the unanswered reads of client 0 before the one in Reads, oldest first.
	// That client has no session, and does not wait for one answer before it reads again. These
	// reads are not sent again on a new connection to the primary.
	EarlierReads []PendingRead

	// The remaining fields are used only if a takeover needs an election.

	// LogTerm is the latest term whose primary began with no entry that this node's log lacks.
	LogTerm uint64
	// DurableLogTerm is the LogTerm on disk.
	DurableLogTerm uint64
	// OwesPromise is true if this backup will answer a Claim once Term is on disk.
	OwesPromise bool
	// Promised lists the nodes that have answered this node's Claim.
	Promised []protocols.NodeID
	// CompletePromises counts those of them that have lost no entries.
	CompletePromises int
}

// Settings holds a node's configuration, which does not change while the node runs.
type Settings struct {
	// Self is the ID of this node.
	Self protocols.NodeID
	// Nodes lists all nodes. They take turns as the primary in this order: the first node leads
	// term 1, the second term 2, and so on in rotation.
	Nodes []protocols.NodeID
	// Tick is the interval between heartbeats.
	Tick time.Duration
	// Replication says when a write is acknowledged: before the backups have it ("async"), once
	// they have it on disk ("sync"), or without ever shipping it ("none").
	Replication string
	// Wait says which backups synchronous replication waits for: every one ("all"), only those
	// that have not timed out ("alive"), or any WaitCount of them.
	Wait string
	// Reads says how a backup answers reads: at once from its own state ("local"), or after
	// catching up with the primary's commit index ("confirmed").
	Reads string
	// Takeover says whether a backup becomes the primary when the primary falls silent ("timeout"),
	// then even at the cost of acknowledged writes ("promote"), or never ("off").
	Takeover string
	// TakeoverAfter is the length of silence after which a node is presumed dead.
	TakeoverAfter time.Duration
	// IgnoreDiskLoss is true if a node that starts with an empty replacement disk acts as if the
	// cluster were new, instead of first recovering its log from a primary.
	IgnoreDiskLoss bool
	// SnapshotEvery is the number of applied entries between two snapshots; 0 means no snapshots.
	SnapshotEvery uint64
	// WaitCount is Wait as a number, or 0 if that is a word.
	WaitCount int
}

// Role is a node's function in its current term.
type Role string

// These are the roles that a node can have in its term.
const (
	// RoleBackup is the role of a node that replicates the log of its term's primary.
	RoleBackup Role = "backup"
	// RoleClaiming is the role of a node that is about to become the primary. It waits until its
	// new term is on disk before it announces the term, and then for its election, if it needs one.
	RoleClaiming Role = "claiming"
	// RoleRecovering is the role of a new primary that has not yet applied all entries of earlier
	// terms. It ships its log to backups, and makes clients wait.
	RoleRecovering Role = "recovering"
	// RolePrimary is the role of the node that orders writes and serves clients in its term.
	RolePrimary Role = "primary"
	// RoleHalted is the role of a former primary that has stopped, because it lost part of its log
	// and, with takeover=off, no other node can lead.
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
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is the command for the state machine.
	Command protocols.Command
}

// Origin returns the client that sent the entry's command, and the client's sequence number for
// that request.
func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

// ClientCommand returns the command that the entry applies to the state machine.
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
	// TermsLost is true if the node no longer knows in which terms it has been the primary, because
	// it lost an earlier disk.
	TermsLost bool
	// Disk is the serial number that the disk had when this record was written. If the disk now has
	// a different one, its contents were restored from a backup.
	Disk uint64
	// LogTerm is Node.LogTerm.
	LogTerm uint64
}

// DiskWrite describes a disk write in flight.
type DiskWrite struct {
	// Mark is the sequence number of the write, by which its completion is reported.
	Mark uint64
	// Last is the highest log index that is durable once the write completes.
	Last uint64
	// Term is the term that is durable once the write completes.
	Term uint64
	// LogTerm is the Node.LogTerm that is durable once the write completes.
	LogTerm uint64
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
	// Silent is true if the backup has timed out, so that a semi-synchronous primary (wait=alive)
	// commits without its acknowledgements.
	Silent bool
}

// PendingRead is a client's read that waits for its read index to be known and applied.
type PendingRead struct {
	// Request is the sequence number that the client gave to its request.
	Request uint64
	// Command is the read-only command.
	Command protocols.Command
	// HasIndex is true once the primary has said up to which index the log must be applied before
	// the read is answered.
	HasIndex bool
	// Index is the log index that must be applied before the reply.
	Index uint64
}

// These are the names of the timers. There is one timerRetry and one timerSilence for each peer,
// keyed by its ID.
const (
	timerBacklog   = "backlog"   // The node refuses the writes that have waited too long.
	timerHeartbeat = "heartbeat" // The primary sends heartbeats, or a claimant repeats its claim.
	timerRetry     = "retry"     // The node retries a broken link.
	timerSilence   = "silence"   // The primary stops waiting for a silent backup.
	timerTakeover  = "takeover"  // A backup takes over from a silent primary.
)

// Step handles one event, such as a message, a timer or a completed disk write, and appends the
// node's reactions to out. It then takes a snapshot if one is due. Only flow control reads the clock.
func (n *Node) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if n.Role == RoleHalted {
		return
	}
	applied := n.Applied
	switch event := event.(type) {
	case protocols.Recovered:
		n.onRecovered(event.Disk, out)
	case protocols.Received:
		n.onReceived(event.From, event.Message, out)
	case protocols.TimerFired:
		n.onTimer(now, event.Timer, out)
	case protocols.Requested:
		n.onRequested(now, event, out)
	case protocols.Persisted:
		n.onPersisted(event.Mark, out)
	case protocols.Disconnected:
		n.onDisconnected(event.Peer, out)
	}
	n.releaseApplied(now, applied)
	n.submitWrites(now, out)
	n.compact(out)
}

// onTimer dispatches an expired timer to its handler.
func (n *Node) onTimer(now time.Duration, timer protocols.Timer, out *protocols.Effects) {
	switch timer.Name {
	case timerBacklog:
		n.onBacklogTimer(now, out)
	case timerHeartbeat:
		if n.leads() {
			n.sendHeartbeats(out)
		} else if n.Role == RoleClaiming && n.Settings.needsElection() {
			n.requestPromises(out)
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

// peers returns all nodes but this one.
func (s Settings) peers() []protocols.NodeID {
	return slices.DeleteFunc(slices.Clone(s.Nodes), func(id protocols.NodeID) bool { return id == s.Self })
}

// nextOwnTerm returns the first term after the given one in which this node may be the primary.
// Terms are assigned to the nodes round-robin.
func (s Settings) nextOwnTerm(term uint64) uint64 {
	for term++; s.primaryOf(term) != s.Self; {
		term++
	}
	return term
}

// note reports an event of the given kind in the trace, together with the node's current term. The
// argument `index` is the log index that the event concerns, or 0, and `text` describes the event.
func (n *Node) note(out *protocols.Effects, kind protocols.NoteKind, index uint64, text string) {
	out.Note(protocols.Note{Kind: kind, Term: n.Term, Slot: index, Text: text})
}

// setRole changes the node's role and reports the change in the trace.
func (n *Node) setRole(role Role, out *protocols.Effects) {
	n.Role = role
	n.note(out, protocols.Role, 0, string(role))
}

// CurrentLeader returns the primary if this node is the serving primary or is receiving its log. It
// returns 0 otherwise.
func (n *Node) CurrentLeader() protocols.NodeID {
	if n.Role == RolePrimary || n.Following {
		return n.Settings.primaryOf(n.Term)
	}
	return 0
}
