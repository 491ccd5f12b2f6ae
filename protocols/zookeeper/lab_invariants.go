package zookeeper

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper/tree"
)

// These are the kinds of note that ZooKeeper clients emit. A note is an event that a node reports
// for the invariants to check, and has the general-purpose fields Term, Slot, Text and Value. Here
// Term is the session ID unless stated otherwise.
const (
	// ResponseReceived is the event that a client has received a response. Its Slot field holds the
	// response's zxid, and Text the path on which the request set a watch, or "".
	ResponseReceived protocols.NoteKind = "response-received"
	// WatchTriggered is the event that a client has received a watch notification. Its Text field
	// holds the path, Value the tree.ChangeKind, and Slot the zxid of the change, or 0 if the
	// change happened while the client was disconnected.
	WatchTriggered protocols.NoteKind = "watch-triggered"
	// WatchMissed is the event that a response has shown a client the creation or deletion of a
	// watched znode before any watch notification did. Its Text field holds the znode's path, and
	// Slot the response's zxid.
	WatchMissed protocols.NoteKind = "watch-missed"
	// RecursiveWatchSet is the event that a client has set a recursive watch. Its Text field holds
	// the watched path.
	RecursiveWatchSet protocols.NoteKind = "recursive-watch-set"
	// VersionRead is the event that a client has read a znode which its recursive watch covers.
	// Its Text field holds the path, and Slot the znode's version plus one, or 0 if the znode does
	// not exist.
	VersionRead protocols.NoteKind = "version-read"
	// SequentialCreated is the event that a client has created a sequential znode. Its Text field
	// holds the parent's path, Slot the zxid, and Term the sequence number.
	SequentialCreated protocols.NoteKind = "sequential-created"
	// Connected is the event that a server has accepted a client's session. Its Slot field holds
	// the session timeout in milliseconds.
	Connected protocols.NoteKind = "connected"
	// Suspended is the event that a client has lost its connection, like Curator's state SUSPENDED.
	Suspended = protocols.Suspended
	// ExpiryLearned is the event that a server has told a client that its session has expired.
	ExpiryLearned = protocols.ExpiryLearned
	// LockOwnerFound is the event that a client has seen which session owns a lock. Its Term field
	// holds the owner's session ID, and Text the lock's path.
	LockOwnerFound protocols.NoteKind = "lock-owner-found"
)

// guaranteesSource is the literature reference shown with the invariants about the order of
// responses and watch events.
const guaranteesSource = "Apache ZooKeeper: Programmer's Guide, Consistency Guarantees and What ZooKeeper Guarantees about Watches"

// invariants returns the guarantees that the ZooKeeper-compatible service gives its clients.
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

// OrderWatcher checks that a ZooKeeper session never sees a lower zxid after a higher one, either
// in its responses or in its watch events.
type OrderWatcher struct {
	// ChecksEvents selects what is checked. If true, watch events must arrive in order and before
	// any response that shows the change. If false, no response may show an older state than the
	// client has already seen.
	ChecksEvents bool
	// ResponseZxid holds the highest zxid in a response, by session.
	ResponseZxid map[uint64]uint64
	// EventZxid holds the highest zxid in a watch event, by session.
	EventZxid map[uint64]uint64
}

// Observe checks the zxid of a response or watch event that a client has received against the zxids
// that its session saw before. It reports whether the ordering rule applied, and describes any
// violation.
func (w *OrderWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	lastResponse, lastEvent := w.ResponseZxid[note.Term], w.EventZxid[note.Term]
	switch {
	case note.Slot == 0:
		return false, i18n.Message{}
	case note.Kind == WatchMissed:
		return true, i18n.New("zookeeper.watch-missed", "Client", note.Name, "Path", note.Text, "Zxid", note.Slot)
	case note.Kind == ResponseReceived:
		put(&w.ResponseZxid, note.Term, max(lastResponse, note.Slot))
		if last := max(lastResponse, lastEvent); !w.ChecksEvents && note.Slot < last {
			return true, i18n.New("zookeeper.older-state", "Client", note.Name, "Zxid", note.Slot, "Last", last)
		}
		return !w.ChecksEvents && lastResponse > 0, i18n.Message{}
	}
	put(&w.EventZxid, note.Term, max(lastEvent, note.Slot))
	if w.ChecksEvents && (note.Slot <= lastResponse || note.Slot < lastEvent) {
		return true, i18n.New("zookeeper.late-event", "Client", note.Name, "Zxid", note.Slot, "Path", note.Text, "Last", max(lastResponse, lastEvent))
	}
	return w.ChecksEvents, i18n.Message{}
}

// OneTimeWatcher checks that a one-time watch fires at most once: every watch event must use up a
// watch that the session has set.
type OneTimeWatcher struct {
	// Paths maps a session's ID to the set of paths on which that session has a watch. The path ""
	// means that the session has a recursive watch; the check then accepts any watch event for that
	// session.
	Paths map[uint64]map[string]bool
}

// Observe checks that each one-time watch of ZooKeeper fires at most once. If note says that a
// client has set a watch, Observe records the watch. If note says that a client got a watch event,
// a matching watch must exist and is used up. Clients with a recursive watch are exempt. exercised
// is true if an event was checked, and violation describes any failure.
func (w *OneTimeWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	waits := w.Paths[note.Term]
	switch {
	case note.Kind == WatchTriggered && waits[""]:
	case note.Kind == WatchTriggered && !waits[note.Text]:
		return true, i18n.New("zookeeper.extra-event", "Client", note.Name, "Path", note.Text)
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

// VersionWatcher checks that a client with a recursive watch misses no change. Between two reads of
// a znode by that client, the znode's version must rise by exactly the number of watch events that
// the client received for it.
type VersionWatcher struct {
	// Versions holds the expected version of each path by session. A version is stored plus one,
	// and 0 means that the znode does not exist.
	Versions map[uint64]map[string]uint64
}

// Observe checks, one reported event at a time, that the watch events which a client receives
// account for the versions of a znode that it reads. A watch event advances the expected version,
// and a read compares the expected version with the actual one. Observe reports whether it made
// such a comparison, and describes any mismatch.
func (w *VersionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	versions := w.Versions[note.Term]
	version, known := versions[note.Text]
	switch {
	case note.Kind == RecursiveWatchSet: // Changes before the watch was set had no events.
		delete(w.Versions, note.Term)
		return false, i18n.Message{}
	case note.Kind == VersionRead && known && version != note.Slot:
		return true, i18n.New("zookeeper.version-mismatch", "Client", note.Name, "Version", int64(note.Slot)-1, "Path", note.Text, "Expected", int64(version)-1)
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
	put(&w.Versions, note.Term, versions)
	return known && note.Kind == VersionRead, i18n.Message{}
}

// SequenceWatcher checks that, of two sequential znodes with the same parent, the one created with
// the higher zxid has the higher sequence number.
type SequenceWatcher struct {
	// Assigned holds the sequence numbers below each parent path, in order of zxid.
	Assigned map[string][]SequenceNumber
}

// SequenceNumber records the creation of one sequential znode.
type SequenceNumber struct {
	// Zxid is the zxid of the operation that created the znode.
	Zxid uint64
	// Number is the number at the end of the znode's name.
	Number uint64
}

// Observe records the creation of a sequential znode, and checks that its number lies between those
// of the siblings created before and after it. It reports whether there was a sibling to compare
// with, and describes any violation.
func (w *SequenceWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	given := w.Assigned[note.Text]
	at, _ := slices.BinarySearchFunc(given, note.Slot, func(g SequenceNumber, zxid uint64) int { return cmp.Compare(g.Zxid, zxid) })
	for i := max(at-1, 0); i < min(at+1, len(given)); i++ {
		if other := given[i]; i < at && other.Number >= note.Term || i == at && other.Number <= note.Term {
			return true, i18n.New("zookeeper.sequence-out-of-order", "Client", note.Name, "Number", note.Term, "Path", note.Text,
				"Zxid", note.Slot, "OtherNumber", other.Number, "OtherZxid", other.Zxid)
		}
	}
	put(&w.Assigned, note.Text, slices.Insert(given, at, SequenceNumber{note.Slot, note.Term}))
	return len(given) > 0, i18n.Message{}
}

// EphemeralWatcher checks that ephemeral znodes do not outlive their session: a client that knows
// that its session has expired must never see that session own a lock.
type EphemeralWatcher struct {
	// Expired maps each session that is known to have expired to its client.
	Expired map[uint64]protocols.NodeID
}

// Observe handles a report from a ZooKeeper client. If the client has learned that its session
// expired, Observe records that. If the client has seen who owns a lock, Observe checks that the
// owner is not that expired session. It reports whether the check applied, and describes any
// violation.
func (w *EphemeralWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == ExpiryLearned {
		put(&w.Expired, note.Term, note.Node)
		return false, i18n.Message{}
	}
	// Other clients may still read a state from before the expiry.
	if w.Expired[note.Term] == note.Node {
		return true, i18n.New("zookeeper.ephemeral-survived", "Client", note.Name, "Session", SessionID(note.Term), "Path", note.Text)
	}
	return len(w.Expired) > 0, i18n.Message{}
}
