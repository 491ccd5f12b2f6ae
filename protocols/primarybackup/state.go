package primarybackup

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// Node is one participant: protocols.Node as plain data.
type Node struct {
	Settings Settings
	Role     Role
	// Term is the highest known term; a primary leads it, a backup follows its owner.
	Term uint64
	// Lost is the highest index that disk damage may have removed from the log, 0 if there
	// was no damage, anyIndex if unknown. The node must not lead until it has the log up to
	// there again.
	Lost uint64
	// TermsLost: it also does not know which terms it has led.
	TermsLost bool
	// Disk is the serial of the disk (protocols.Disk.Serial).
	Disk uint64
	// Bereft are the other nodes that have reported, since they were last asked, that their
	// logs are incomplete too, with the ends of those logs.
	Bereft map[protocols.NodeID]EntryID

	// The log: a snapshot, and the entries after it.
	Snapshot Snapshot
	Log      []Entry
	// Commit is the highest index known to be committed; Applied, at most
	// Commit, the highest in the state machine.
	Commit, Applied uint64
	kv.Sessions

	// The disk. DiskNext is the index that the next record will have there;
	// it differs from the entry's index once a snapshot was received.
	DiskNext uint64
	Mark     uint64    // of the latest Persist
	Writing  []Writing // the Persists under way, oldest first
	// Durable is the highest index, and DurableTerm the highest term, on
	// stable storage.
	Durable, DurableTerm uint64

	// As a backup. Synced: the log is a prefix of the primary's of Term.
	// Asked: Follow was sent, and is not yet answered. Following: it was.
	Synced, Asked, Following bool
	// Incoming is what has arrived of the snapshot that is to replace the log.
	Incoming kv.Assembly

	// As a primary. Claim is the mark of the Persist of its claim. Barrier is the last index inherited from earlier terms.
	Claim   uint64
	Barrier uint64
	Backups []Backup // in growing order of Node
	// Held are messages of backups that came too early: Follow before the
	// claim was on disk, Forward and ReadIndexRequest before the node had settled.
	Held []protocols.Received

	// Writes and Reads are the unanswered requests that clients made to this node, one per
	// client.
	Writes map[protocols.ClientID]Write
	Reads  map[protocols.ClientID]Read
}

// Settings are a node's configuration, the same in every life.
type Settings struct {
	Self          protocols.NodeID
	Nodes         []protocols.NodeID
	Tick          time.Duration
	Replication   string
	Wait          string
	Reads         string
	Takeover      string
	TakeoverAfter time.Duration
	// TakesForNew: a replacement disk is treated as the original.
	TakesForNew bool
	// SnapshotEvery is the number of entries after which a snapshot replaces
	// them; 0: never.
	SnapshotEvery uint64
}

// Role is what a node is doing.
type Role string

// The roles.
const (
	// RoleBackup follows the primary of its term.
	RoleBackup Role = "backup"
	// RoleClaiming waits until its claim to a term is on disk.
	RoleClaiming Role = "claiming"
	// RoleRecovering leads its term but has not yet delivered all that it
	// inherited: it accepts backups, and makes clients wait.
	RoleRecovering Role = "recovering"
	// RolePrimary leads its term.
	RolePrimary Role = "primary"
	// RoleHalted can neither lead, because its disk is damaged, nor follow: nobody takes
	// over.
	RoleHalted Role = "halted"
)

// EntryID names an entry, and with it the whole log up to there: two logs that
// both hold the entry are equal up to it.
type EntryID struct{ Index, Term uint64 }

// Entry is one record of the log. Index counts from 1. Prev is the term of the
// entry before it (0: there is none), which chains the log together.
type Entry struct {
	Index, Term, PrevTerm uint64
	// Commit is what was committed when the entry was made, so that a node
	// that restarts knows what it may deliver.
	Commit  uint64
	Client  protocols.ClientID
	Request uint64
	Command protocols.Command
}

// Origin implements protocols.ClientRequest.
func (e Entry) Origin() (protocols.ClientID, uint64) { return e.Client, e.Request }

// ClientCommand implements protocols.CommandCarrier.
func (e Entry) ClientCommand() protocols.Command { return e.Command }

// Snapshot stands for the log up to End. If that is 0, it is the machine's initial state.
type Snapshot struct {
	Last    EntryID
	Machine protocols.Record
}

// Meta is the metadata on disk; see Node for the fields.
type Meta struct {
	Term, LostUpTo uint64
	TermsLost      bool
	Disk           uint64
}

// Writing is a Persist in progress: once Mark is done, the log up to Last and Term are on
// disk.
type Writing struct{ Mark, Last, Term uint64 }

// Backup is what a primary knows of a backup.
type Backup struct {
	Node protocols.NodeID
	// Following: the entries up to Sent are in flight or have arrived.
	Following bool
	Sent      uint64
	// Acked is the highest index on the backup's disk, 0 if not known.
	Acked uint64
	// Silent: not heard from for takeover_after.
	Silent bool
}

// Write is a client's command that waits to be applied.
type Write struct {
	Request uint64
	Command protocols.Command
}

// Read is a client's query that waits until Index is applied; Known is false until the
// primary has reported the Index.
type Read struct {
	Request uint64
	Command protocols.Command
	Known   bool
	Index   uint64
}

// The names of the timers.
const (
	timerHeartbeat = "heartbeat" // primary: time to tell the backups it is there
	timerRetry     = "retry"     // time to try the link with a node (the key) again
	timerSilence   = "silence"   // primary: a backup (the key) was not heard from
	timerTakeover  = "takeover"  // backup: the primary was not heard from
)

// Step makes the node take one event.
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

func (n *Node) onTimer(timer protocols.Timer, out *protocols.Effects) {
	switch timer.Name {
	case timerHeartbeat:
		if n.leads() {
			n.call(out)
		}
	case timerRetry:
		n.onRetryDue(protocols.NodeID(timer.Key), out)
	case timerSilence:
		n.onSilence(protocols.NodeID(timer.Key), out)
	case timerTakeover:
		n.onPrimarySilent(out)
	}
}

// leads reports whether the node acts as the primary of its term.
func (n *Node) leads() bool { return n.Role == RoleRecovering || n.Role == RolePrimary }

// owner returns the node that a term belongs to.
func (s Settings) owner(term uint64) protocols.NodeID {
	return s.Nodes[(term-1)%uint64(len(s.Nodes))]
}

// nextOwn returns the node's own first term after the given one.
func (s Settings) nextOwn(term uint64) uint64 {
	for term++; s.owner(term) != s.Self; {
		term++
	}
	return term
}

func (n *Node) note(out *protocols.Effects, kind protocols.NoteKind, slot uint64, text string) {
	out.Note(protocols.Note{Kind: kind, Term: n.Term, Slot: slot, Text: text})
}

// take changes the role.
func (n *Node) take(role Role, out *protocols.Effects) {
	n.Role = role
	n.note(out, protocols.Role, 0, string(role))
}

// CurrentLeader implements protocols.Replicator.
func (n *Node) CurrentLeader() protocols.NodeID {
	if n.Role == RolePrimary || n.Following {
		return n.Settings.owner(n.Term)
	}
	return 0
}
