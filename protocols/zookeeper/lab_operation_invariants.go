package zookeeper

import (
	"fmt"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/internal/ordered"
)

// operationInvariants returns what the servers promise an operator who resizes an ensemble or migrates one.
func operationInvariants() []protocols.Invariant {
	decisions := []protocols.NoteKind{CopyOffered, TakeoverChosen, TakeoverRefused, TakeoverMissed, TakeoverDone}
	return []protocols.Invariant{{
		Name:       "files-agree",
		Statement:  "A leader changes the voters only to participants that a majority of the voters, and every new voter, have read in their files.",
		Source:     "this project: protocols/zookeeper/resize.go",
		Notes:      []protocols.NoteKind{FileRead, ResizeRequested},
		NewWatcher: func() protocols.Watcher { return &FileWatcher{} },
	}, {
		Name:       "newest-copy",
		Statement:  "No voter has a newer copy of ZooKeeper's data than the one that is chosen to be loaded.",
		Source:     "this project: protocols/zookeeper/takeover.go",
		Notes:      decisions[:2],
		NewWatcher: func() protocols.Watcher { return &CopyWatcher{} },
	}, {
		Name:       "takeover-decided",
		Statement:  "Once all servers are healthy, a copy of ZooKeeper's data is chosen, or an operator is told why none is.",
		Source:     "this project: protocols/zookeeper/takeover.go",
		Notes:      append(decisions, protocols.Halted, protocols.VotesLost),
		NewWatcher: func() protocols.Watcher { return &DecisionWatcher{} },
	}}
}

// FileWatcher checks the invariant files-agree.
type FileWatcher struct {
	// Readers maps each list of participants, as text, to the servers that have read it.
	Readers map[string][]protocols.NodeID
}

// Observe implements protocols.Watcher.
func (w *FileWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	change := note.Value.(Resize)
	list := fmt.Sprint(change.Participants)
	disagrees := func(id protocols.NodeID) bool { return !slices.Contains(w.Readers[list], id) }
	if note.Kind == FileRead {
		if disagrees(note.Node) {
			put(&w.Readers, list, append(slices.Clone(w.Readers[list]), note.Node))
			slices.Sort(w.Readers[list])
		}
		return false, violation
	}
	isUnwilling := func(id protocols.NodeID) bool { return !slices.Contains(change.Voters, id) && disagrees(id) }
	agreeing := slices.DeleteFunc(slices.Clone(change.Voters), disagrees)
	if 2*len(agreeing) <= len(change.Voters) || slices.ContainsFunc(change.Participants, isUnwilling) {
		violation = i18n.New("zookeeper.files-disagree", "Node", note.Name, "Voters", fmt.Sprint(change.Voters), "Participants", list,
			"Readers", fmt.Sprint(w.Readers[list]))
	}
	return true, violation
}

// CopyWatcher checks the invariant newest-copy.
type CopyWatcher struct {
	// Zxids holds the last zxid in each server's copy.
	Zxids map[protocols.NodeID]uint64
	// Newest is the highest of those among the voters.
	Newest uint64
}

// Observe implements protocols.Watcher.
func (w *CopyWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	if note.Kind == CopyOffered {
		put(&w.Zxids, note.Node, note.Slot)
		if note.Text == offeredByVoter {
			w.Newest = max(w.Newest, note.Slot)
		}
		return false, violation
	}
	if own := w.Zxids[note.Node]; own < w.Newest {
		violation = i18n.New("zookeeper.older-copy", "Node", note.Name, "Zxid", fmt.Sprintf("%#x", own), "Newest", fmt.Sprintf("%#x", w.Newest))
	}
	return true, violation
}

// DecisionWatcher checks the invariant takeover-decided.
type DecisionWatcher struct {
	// Offers maps each server that has offered a copy since it last started to that offer.
	Offers map[protocols.NodeID]PendingOffer
	// Deciders holds the servers that have reported a decision since they last started.
	Deciders map[protocols.NodeID]bool
	// HasLostData is true once a server has halted or lost data, which may leave the others without a quorum for good.
	HasLostData bool
}

// PendingOffer describes a server's offer of a copy.
type PendingOffer struct {
	// Name is the name of the server.
	Name string
	// At is when it made the offer.
	At time.Duration
}

// Observe implements protocols.Watcher.
func (w *DecisionWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	switch note.Kind {
	case CopyOffered:
		put(&w.Offers, note.Node, PendingOffer{Name: note.Name, At: note.Time})
	case protocols.Halted, protocols.VotesLost:
		w.HasLostData = true
	default:
		put(&w.Deciders, note.Node, true)
		exercised = true
	}
	return exercised, violation
}

// ObserveStop implements protocols.StopWatcher. A server may start again without its copy, and must decide again
// if it still has it.
func (w *DecisionWatcher) ObserveStop(node protocols.NodeID) {
	delete(w.Offers, node)
	delete(w.Deciders, node)
}

// Pending implements protocols.LivenessWatcher.
func (w *DecisionWatcher) Pending() (missing i18n.Message, since time.Duration) {
	if len(w.Deciders) > 0 {
		return missing, 0
	}
	for _, id := range ordered.Keys(w.Offers) {
		if offer := w.Offers[id]; offer.At >= since {
			missing, since = i18n.New("zookeeper.takeover-undecided", "Node", offer.Name), offer.At
		}
	}
	if w.HasLostData {
		return missing, protocols.NeverDue
	}
	return missing, since
}
