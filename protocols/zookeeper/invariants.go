package zookeeper

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper/tree"
)

// The notes of the service's clients. Term is the session, unless it says otherwise.
const (
	// ResponseReceived: an answer came; Slot is the zxid it shows. Text, unless "", is the path whose
	// next change the client will be told about.
	ResponseReceived protocols.NoteKind = "response-received"
	// WatchTriggered: an event came for the change Slot, which Value names; Text is the path.
	// Slot is 0 for changes made while the client was disconnected.
	WatchTriggered protocols.NoteKind = "watch-triggered"
	// WatchMissed: the answer that shows Slot also shows that the node in Text was created or
	// deleted; the client watches it but was not notified.
	WatchMissed protocols.NoteKind = "watch-missed"
	// RecursiveWatchSet: from now on the client is told of every change below the path in Text.
	RecursiveWatchSet protocols.NoteKind = "recursive-watch-set"
	// VersionRead: the client read the node in Text, whose version is Slot - 1; 0: there is none.
	VersionRead protocols.NoteKind = "version-read"
	// SequentialCreated: the operation Slot created a node below Text, and gave it the number Term.
	SequentialCreated protocols.NoteKind = "sequential-created"
	// Connected: a server has accepted the client; Slot is the session's timeout in milliseconds.
	Connected protocols.NoteKind = "connected"
	// Suspended: the client has lost its connection, and does not know whether its session lives on.
	Suspended protocols.NoteKind = "suspended"
	// ExpiryLearned: the client was told that its session is over.
	ExpiryLearned protocols.NoteKind = "expiry-learned"
	// LockOwnerFound: the client found that the lock in Text belongs to the session Term.
	LockOwnerFound protocols.NoteKind = "lock-owner-found"
)

const guaranteesSource = "Apache ZooKeeper: Programmer's Guide, Consistency Guarantees, and what it guarantees about watches"

// invariants are what clients may rely on.
func invariants() []protocols.Invariant {
	return []protocols.Invariant{{
		Name:       "single-system-image",
		Statement:  "No answer shows a client an older state than an earlier answer did, whichever server it asks.",
		Source:     guaranteesSource,
		Notes:      []protocols.NoteKind{ResponseReceived, WatchTriggered},
		NewWatcher: func() protocols.Watcher { return &OrderWatcher{} },
	}, {
		Name:       "watch-first",
		Statement:  "A client is notified of a change that it watches before any answer shows it, and of changes in order.",
		Source:     guaranteesSource,
		Notes:      []protocols.NoteKind{ResponseReceived, WatchTriggered, WatchMissed},
		NewWatcher: func() protocols.Watcher { return &OrderWatcher{ChecksEvents: true} },
	}, {
		Name:       "watch-once",
		Statement:  "A client that watches for the next change is notified of exactly one.",
		Source:     guaranteesSource,
		Notes:      []protocols.NoteKind{ResponseReceived, WatchTriggered, RecursiveWatchSet},
		NewWatcher: func() protocols.Watcher { return &OneTimeWatcher{} },
	}, {
		Name:       "watch-all",
		Statement:  "A client that watches all changes is notified of each, before it reads what has changed.",
		Source:     "Apache ZooKeeper: Programmer's Guide, Persistent, Recursive Watches",
		Notes:      []protocols.NoteKind{WatchTriggered, RecursiveWatchSet, VersionRead},
		NewWatcher: func() protocols.Watcher { return &VersionWatcher{} },
	}, {
		Name:       "sequence",
		Statement:  "Of two sequential nodes with the same parent, the one created later has the higher number.",
		Source:     "Apache ZooKeeper: Programmer's Guide, Sequence Nodes",
		Notes:      []protocols.NoteKind{SequentialCreated},
		NewWatcher: func() protocols.Watcher { return &SequenceWatcher{} },
	}, {
		Name:       "ephemeral",
		Statement:  "A client whose session has ended never finds an ephemeral node of that session.",
		Source:     "Apache ZooKeeper: Programmer's Guide, Ephemeral Nodes",
		Notes:      []protocols.NoteKind{ExpiryLearned, LockOwnerFound},
		NewWatcher: func() protocols.Watcher { return &EphemeralWatcher{} },
	}}
}

// OrderWatcher watches the order of states and changes, in each session.
type OrderWatcher struct {
	ChecksEvents bool
	// ResponseZxid is the last change shown by an answer, EventZxid the last reported by an event.
	ResponseZxid, EventZxid map[uint64]uint64
}

// Observe implements protocols.Watcher.
func (s *OrderWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	shown, told := s.ResponseZxid[note.Term], s.EventZxid[note.Term]
	switch {
	case note.Slot == 0:
		return false, i18n.Message{}
	case note.Kind == WatchMissed:
		return true, i18n.Plain(fmt.Sprintf("%s watches %s, and sees in the state after change %d that it missed one", note.Name, note.Text, note.Slot))
	case note.Kind == ResponseReceived:
		put(&s.ResponseZxid, note.Term, max(shown, note.Slot))
		if last := max(shown, told); !s.ChecksEvents && note.Slot < last {
			return true, i18n.Plain(fmt.Sprintf("%s is shown the state after change %d, after it had seen that after %d", note.Name, note.Slot, last))
		}
		return !s.ChecksEvents && shown > 0, i18n.Message{}
	}
	put(&s.EventZxid, note.Term, max(told, note.Slot))
	if s.ChecksEvents && (note.Slot <= shown || note.Slot < told) {
		return true, i18n.Plain(fmt.Sprintf("%s is told of change %d of %s after it had seen %d", note.Name, note.Slot, note.Text, max(shown, told)))
	}
	return s.ChecksEvents, i18n.Message{}
}

// OneTimeWatcher checks the one-time watches.
type OneTimeWatcher struct {
	// Paths holds the paths on which a session awaits a change, or all ("").
	Paths map[uint64]map[string]bool
}

// Observe implements protocols.Watcher.
func (w *OneTimeWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	waits := w.Paths[note.Term]
	switch {
	case note.Kind == WatchTriggered && waits[""]:
	case note.Kind == WatchTriggered && !waits[note.Text]:
		return true, i18n.Plain(fmt.Sprintf("%s is told of a change of %s, and had been told of one since it asked", note.Name, note.Text))
	case note.Kind == WatchTriggered:
		delete(waits, note.Text)
		return true, i18n.Message{}
	case note.Kind == RecursiveWatchSet:
		put(&waits, "", true)
		put(&w.Paths, note.Term, waits)
	case note.Text != "":
		put(&waits, note.Text, true)
		put(&w.Paths, note.Term, waits)
	}
	return false, i18n.Message{}
}

// VersionWatcher checks clients that are notified of every change: they count versions.
type VersionWatcher struct {
	// Versions are those a session knows from its reads and later notifications; each is
	// stored plus one, and 0 means no node.
	Versions map[uint64]map[string]uint64
}

// Observe implements protocols.Watcher.
func (f *VersionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	versions := f.Versions[note.Term]
	version, known := versions[note.Text]
	switch {
	case note.Kind == RecursiveWatchSet: // of what came before it was not told
		delete(f.Versions, note.Term)
		return false, i18n.Message{}
	case note.Kind == VersionRead && known && version != note.Slot:
		return true, i18n.Plain(fmt.Sprintf("%s reads version %d of %s, and by what it was told it is %d", note.Name, int64(note.Slot)-1, note.Text, int64(version)-1))
	case note.Kind == VersionRead:
		version = note.Slot
	case note.Value == tree.Created:
		version = 1
	case note.Value == tree.Deleted:
		version = 0
	case known:
		version++
	default:
		return false, i18n.Message{}
	}
	put(&versions, note.Text, version)
	put(&f.Versions, note.Term, versions)
	return known && note.Kind == VersionRead, i18n.Message{}
}

// SequenceWatcher watches the numbers of nodes.
type SequenceWatcher struct {
	// Assigned are the numbers assigned below each path, in order of assignment.
	Assigned map[string][]SequenceNumber
}

// SequenceNumber is a number, and the operation that gave it.
type SequenceNumber struct{ Zxid, Number uint64 }

// Observe implements protocols.Watcher.
func (s *SequenceWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	given := s.Assigned[note.Text]
	at, _ := slices.BinarySearchFunc(given, note.Slot, func(g SequenceNumber, zxid uint64) int { return cmp.Compare(g.Zxid, zxid) })
	if at > 0 && given[at-1].Number >= note.Term || at < len(given) && given[at].Number <= note.Term {
		return true, i18n.Plain(fmt.Sprintf("%s got the number %d below %s by operation %d, and others got %v", note.Name, note.Term, note.Text, note.Slot, given))
	}
	put(&s.Assigned, note.Text, slices.Insert(given, at, SequenceNumber{note.Slot, note.Term}))
	return len(given) > 0, i18n.Message{}
}

// EphemeralWatcher watches what is left of sessions.
type EphemeralWatcher struct {
	// Expired holds the sessions that ended, and whose they were.
	Expired map[uint64]protocols.NodeID
}

// Observe implements protocols.Watcher.
func (g *EphemeralWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == ExpiryLearned {
		put(&g.Expired, note.Term, note.Node)
		return false, i18n.Message{}
	}
	// Another client may see the time before the session ended.
	if g.Expired[note.Term] == note.Node {
		return true, i18n.Plain(fmt.Sprintf("%s finds a node of its session %x at %s, which is over", note.Name, note.Term, note.Text))
	}
	return len(g.Expired) > 0, i18n.Message{}
}
