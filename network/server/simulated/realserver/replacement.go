package realserver

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/external"
	"quorumlab/protocols/i18n"
)

// replacementInvariant returns the invariant that a server notices that its disk was replaced.
func replacementInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name:       "replaced-disk",
		Statement:  "A node does not vote with an empty disk in an existing cluster, or with an older copy once it hears a peer that has seen later writes.",
		Source:     "package protocols/bootstrap",
		Notes:      append(diskNotes(), Sent, Received),
		NewWatcher: func() protocols.Watcher { return &replacementWatcher{} },
	}
}

// replacementWatcher tracks what each node's peers must know about its disk.
type replacementWatcher struct {
	// Model holds the content of the disks.
	Model diskWatcher
	// Nodes holds the evidence about each node, at the index ID-1.
	Nodes []diskEvidence
}

// diskEvidence holds the facts from which one node must conclude that its disk was replaced.
type diskEvidence struct {
	// HasStarted is true if the node has started on a disk that was never replaced, and still has it.
	HasStarted bool
	// EarlierStarters lists the nodes that had started when this node got an empty disk, and that still
	// have their disks.
	EarlierStarters []protocols.NodeID
	// LogEndAtSend holds the end of the durable log at the time when the node first sent a message,
	// by the message's hash. A truncation empties it.
	LogEndAtSend map[uint64]uint64
	// LogEndSeenBy holds, for each peer, an end of the durable log that the peer has learned of
	// since its own start. A truncation empties it.
	LogEndSeenBy map[protocols.NodeID]uint64
	// BetterInformed lists the peers that have seen writes which the node's older copy lacks, while
	// the node takes that copy for its own disk.
	BetterInformed []protocols.NodeID
}

// Observe records what nodes learn about each other's disks, and checks a node that starts or
// receives a message.
func (w *replacementWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	self, peer := note.Node, protocols.NodeID(note.Term)
	if note.Kind != Sent && note.Kind != Received {
		peer = self
	}
	for len(w.Nodes) < int(max(self, peer)) {
		w.Nodes = append(w.Nodes, diskEvidence{LogEndAtSend: map[uint64]uint64{}, LogEndSeenBy: map[protocols.NodeID]uint64{}})
	}
	e, disk := &w.Nodes[self-1], w.Model.disk(self)
	switch note.Kind {
	case Sent:
		if _, isKnown := e.LogEndAtSend[note.Slot]; !isKnown {
			e.LogEndAtSend[note.Slot] = disk.Durable.next()
		}
	case Received:
		sender := &w.Nodes[peer-1]
		sender.LogEndSeenBy[self] = max(sender.LogEndSeenBy[self], sender.LogEndAtSend[note.Slot])
		if slices.Contains(e.BetterInformed, peer) {
			violation = i18n.New("realserver.disk.unnoticed-rollback", "Peer", peer)
		}
	case Recovered:
		exercised, violation = w.onRecovered(note)
	default:
		if note.Kind == Truncated {
			clear(e.LogEndAtSend)
			clear(e.LogEndSeenBy)
		} else if (note.Kind == external.EmptyDisk || note.Kind == external.ReplacedDisk) && note.Term != disk.Replacements {
			w.onReplaced(self, note.Kind == external.EmptyDisk)
		}
		w.Model.Observe(note)
	}
	if violation.IsZero() {
		return exercised, violation
	}
	return true, i18n.New("realserver.reported", "Node", note.Name, "Time", note.Time, "Violation", violation)
}

// onReplaced records that a node has got another disk.
func (w *replacementWatcher) onReplaced(self protocols.NodeID, isEmpty bool) {
	e := &w.Nodes[self-1]
	e.HasStarted, e.EarlierStarters, e.BetterInformed = false, nil, nil
	for i := range w.Nodes {
		other := &w.Nodes[i]
		other.EarlierStarters = slices.DeleteFunc(other.EarlierStarters, func(id protocols.NodeID) bool { return id == self })
		if isEmpty && other.HasStarted {
			e.EarlierStarters = append(e.EarlierStarters, protocols.NodeID(i+1))
		}
	}
}

// onRecovered checks the vote of a node that has started, and forgets what that node knew about the
// disks of its peers, which it may not have saved.
func (w *replacementWatcher) onRecovered(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	self := note.Node
	e, disk := &w.Nodes[self-1], w.Model.disk(self)
	isOlderCopy := disk.IsOlderCopy
	w.Model.Observe(note)
	for i := range w.Nodes {
		other, id := &w.Nodes[i], protocols.NodeID(i+1)
		delete(other.LogEndSeenBy, self)
		other.BetterInformed = slices.DeleteFunc(other.BetterInformed, func(id protocols.NodeID) bool { return id == self })
		if isOlderCopy && e.LogEndSeenBy[id] > disk.Durable.next() {
			e.BetterInformed = append(e.BetterInformed, id)
		}
	}
	e.HasStarted, exercised = disk.Replacements == 0, len(e.EarlierStarters)+len(e.BetterInformed) > 0
	if disk.Durable.HasLostVote {
		e.BetterInformed = nil
	} else if len(e.EarlierStarters) > 0 {
		violation = i18n.New("realserver.disk.empty-votes")
	}
	return exercised, violation
}
