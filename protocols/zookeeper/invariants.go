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
	// Saw: an answer came; Slot is the zxid it shows. Text, unless "", is the path whose
	// next change the client will be told about.
	Saw protocols.NoteKind = "saw"
	// Notified: an event came for the change Slot, which Value names; Text is the path.
	// Slot is 0 for changes made while the client was disconnected.
	Notified protocols.NoteKind = "notified"
	// Missed: the answer that shows Slot also shows that the node in Text was created or
	// deleted; the client watches it but was not notified.
	Missed protocols.NoteKind = "missed"
	// Following: from now on the client is told of every change below the path in Text.
	Following protocols.NoteKind = "following"
	// Read: the client read the node in Text, whose version is Slot - 1; 0: there is none.
	Read protocols.NoteKind = "read"
	// Numbered: the operation Slot created a node below Text, and gave it the number Term.
	Numbered protocols.NoteKind = "numbered"
	// Connected: a server has accepted the client; Slot is the session's timeout in milliseconds.
	Connected protocols.NoteKind = "connected"
	// Suspended: the client has lost its connection, and does not know whether its session lives on.
	Suspended protocols.NoteKind = "suspended"
	// Ended: the client was told that its session is over.
	Ended protocols.NoteKind = "ended"
	// Found: the client found that the lock in Text belongs to the session Term.
	Found protocols.NoteKind = "found"
)

const guarantees = "Apache ZooKeeper: Programmer's Guide, Consistency Guarantees, and what it guarantees about watches"

// invariants are what clients may rely on.
func invariants() []protocols.Invariant {
	return []protocols.Invariant{{
		Name:       "single-system-image",
		Statement:  "No answer shows a client an older state than an earlier answer did, whichever server it asks.",
		Source:     guarantees,
		Notes:      []protocols.NoteKind{Saw, Notified},
		NewWatcher: func() protocols.Watcher { return &Seen{} },
	}, {
		Name:       "watch-first",
		Statement:  "A client is notified of a change that it watches before any answer shows it, and of changes in order.",
		Source:     guarantees,
		Notes:      []protocols.NoteKind{Saw, Notified, Missed},
		NewWatcher: func() protocols.Watcher { return &Seen{Events: true} },
	}, {
		Name:       "watch-once",
		Statement:  "A client that watches for the next change is notified of exactly one.",
		Source:     guarantees,
		Notes:      []protocols.NoteKind{Saw, Notified, Following},
		NewWatcher: func() protocols.Watcher { return &Watched{} },
	}, {
		Name:       "watch-all",
		Statement:  "A client that watches all changes is notified of each, before it reads what has changed.",
		Source:     "Apache ZooKeeper: Programmer's Guide, Persistent, Recursive Watches",
		Notes:      []protocols.NoteKind{Notified, Following, Read},
		NewWatcher: func() protocols.Watcher { return &Followed{} },
	}, {
		Name:       "sequence",
		Statement:  "Of two sequential nodes with the same parent, the one created later has the higher number.",
		Source:     "Apache ZooKeeper: Programmer's Guide, Sequence Nodes",
		Notes:      []protocols.NoteKind{Numbered},
		NewWatcher: func() protocols.Watcher { return &Sequence{} },
	}, {
		Name:       "ephemeral",
		Statement:  "A client whose session has ended never finds an ephemeral node of that session.",
		Source:     "Apache ZooKeeper: Programmer's Guide, Ephemeral Nodes",
		Notes:      []protocols.NoteKind{Ended, Found},
		NewWatcher: func() protocols.Watcher { return &Gone{} },
	}}
}

// Seen watches the order of states and changes, in each session.
type Seen struct {
	Events bool
	// Shown is the last change shown by an answer, Told the last reported by an event.
	Shown, Told map[uint64]uint64
}

// Observe implements protocols.Watcher.
func (s *Seen) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	shown, told := s.Shown[said.Term], s.Told[said.Term]
	switch {
	case said.Slot == 0:
		return false, i18n.Message{}
	case said.Kind == Missed:
		return true, i18n.Plain(fmt.Sprintf("%s watches %s, and sees in the state after change %d that it missed one", said.Name, said.Text, said.Slot))
	case said.Kind == Saw:
		put(&s.Shown, said.Term, max(shown, said.Slot))
		if last := max(shown, told); !s.Events && said.Slot < last {
			return true, i18n.Plain(fmt.Sprintf("%s is shown the state after change %d, after it had seen that after %d", said.Name, said.Slot, last))
		}
		return !s.Events && shown > 0, i18n.Message{}
	}
	put(&s.Told, said.Term, max(told, said.Slot))
	if s.Events && (said.Slot <= shown || said.Slot < told) {
		return true, i18n.Plain(fmt.Sprintf("%s is told of change %d of %s after it had seen %d", said.Name, said.Slot, said.Text, max(shown, told)))
	}
	return s.Events, i18n.Message{}
}

// Watched checks the one-time watches.
type Watched struct {
	// Waits holds the paths on which a session awaits a change, or all ("").
	Waits map[uint64]map[string]bool
}

// Observe implements protocols.Watcher.
func (w *Watched) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	waits := w.Waits[said.Term]
	switch {
	case said.Kind == Notified && waits[""]:
	case said.Kind == Notified && !waits[said.Text]:
		return true, i18n.Plain(fmt.Sprintf("%s is told of a change of %s, and had been told of one since it asked", said.Name, said.Text))
	case said.Kind == Notified:
		delete(waits, said.Text)
		return true, i18n.Message{}
	case said.Kind == Following:
		put(&waits, "", true)
		put(&w.Waits, said.Term, waits)
	case said.Text != "":
		put(&waits, said.Text, true)
		put(&w.Waits, said.Term, waits)
	}
	return false, i18n.Message{}
}

// Followed checks clients that are notified of every change: they count versions.
type Followed struct {
	// Versions are those a session knows from its reads and later notifications; each is
	// stored plus one, and 0 means no node.
	Versions map[uint64]map[string]uint64
}

// Observe implements protocols.Watcher.
func (f *Followed) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	versions := f.Versions[said.Term]
	version, known := versions[said.Text]
	switch {
	case said.Kind == Following: // of what came before it was not told
		delete(f.Versions, said.Term)
		return false, i18n.Message{}
	case said.Kind == Read && known && version != said.Slot:
		return true, i18n.Plain(fmt.Sprintf("%s reads version %d of %s, and by what it was told it is %d", said.Name, int64(said.Slot)-1, said.Text, int64(version)-1))
	case said.Kind == Read:
		version = said.Slot
	case said.Value == tree.Created:
		version = 1
	case said.Value == tree.Deleted:
		version = 0
	case known:
		version++
	default:
		return false, i18n.Message{}
	}
	put(&versions, said.Text, version)
	put(&f.Versions, said.Term, versions)
	return known && said.Kind == Read, i18n.Message{}
}

// Sequence watches the numbers of nodes.
type Sequence struct {
	// Given are the numbers assigned below each path, in order of assignment.
	Given map[string][]Given
}

// Given is a number, and the operation that gave it.
type Given struct{ Zxid, Number uint64 }

// Observe implements protocols.Watcher.
func (s *Sequence) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	given := s.Given[said.Text]
	at, _ := slices.BinarySearchFunc(given, said.Slot, func(g Given, zxid uint64) int { return cmp.Compare(g.Zxid, zxid) })
	if at > 0 && given[at-1].Number >= said.Term || at < len(given) && given[at].Number <= said.Term {
		return true, i18n.Plain(fmt.Sprintf("%s got the number %d below %s by operation %d, and others got %v", said.Name, said.Term, said.Text, said.Slot, given))
	}
	put(&s.Given, said.Text, slices.Insert(given, at, Given{said.Slot, said.Term}))
	return len(given) > 0, i18n.Message{}
}

// Gone watches what is left of sessions.
type Gone struct {
	// Over holds the sessions that ended, and whose they were.
	Over map[uint64]protocols.NodeID
}

// Observe implements protocols.Watcher.
func (g *Gone) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	if said.Kind == Ended {
		put(&g.Over, said.Term, said.Node)
		return false, i18n.Message{}
	}
	// Another client may see the time before the session ended.
	if g.Over[said.Term] == said.Node {
		return true, i18n.Plain(fmt.Sprintf("%s finds a node of its session %x at %s, which is over", said.Name, said.Term, said.Text))
	}
	return len(g.Over) > 0, i18n.Message{}
}
