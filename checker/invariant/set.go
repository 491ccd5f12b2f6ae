package invariant

import (
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
)

// Set checks several invariants in one pass over the steps of a run. It is not safe for concurrent
// use.
type Set struct {
	// definitions holds the invariants in the order given to NewSet.
	definitions []definition
	// monitors holds the monitor of each definition, at the same index.
	monitors []monitor
	// subscribers holds, for each topic, the monitors that receive its events.
	subscribers [topicCount][]monitor

	// tree records broadcasts and deliveries. It stays empty if no invariant needs them.
	tree deliveryTree
	// ballots records Paxos promises and votes. It stays empty if no invariant needs them.
	ballots ballotLog
	// commits records atomic commitment. It is nil if no invariant needs that.
	commits *commitTracker
	// replay executes the delivered commands. It is nil if no invariant needs their results.
	replay *replayer
	// unknownPosition describes the first time that a node's position in the tree became unknown.
	// It is empty if that has not happened.
	unknownPosition i18n.Message

	// view shows the nodes at the current step. It is nil before the first step.
	view View
	// step is the step being checked.
	step *sim.Step
	// currentNote is the note being checked. Monitors get a pointer to it, which avoids an allocation.
	currentNote protocols.Note
	// summary describes the effects of the current step that have been processed so far.
	summary stepSummary
}

// stepSummary records which kinds of effect a step had, for the checks at the end of the step.
type stepSummary struct {
	// delivered is true if the node delivered a transaction.
	delivered bool
	// restored is true if the node restored a snapshot that covers at least one transaction.
	restored bool
	// deliveredRetry is true if the node delivered a request that was executed in another slot.
	deliveredRetry bool
	// replied is true if the node replied to a client.
	replied bool
	// hasNoteOrReply is true if the node emitted a note or replied to a client.
	hasNoteOrReply bool
}

// NewSet returns a Set that checks the given invariants. It returns an error, which suggests a
// similar name, if an invariant has no watcher and is not a standard invariant.
func NewSet(invariants ...protocols.Invariant) (*Set, error) {
	var definitions []definition
	for _, i := range invariants {
		e, err := lookup(i)
		if err != nil {
			return nil, err
		}
		definitions = append(definitions, e)
	}
	return newSet(definitions), nil
}

func newSet(definitions []definition) *Set {
	s := &Set{definitions: definitions, monitors: make([]monitor, len(definitions))}
	for i, e := range definitions {
		s.monitors[i] = e.newMonitor()
		f := &s.monitors[i].base().result
		f.Property, f.Status = e.name, verdict.Holds
	}
	return s
}

// NewEmpty returns a new Set that checks the same invariants as s and has seen no step.
func (s *Set) NewEmpty() *Set { return newSet(s.definitions) }

// subscribeMonitors prepares the Set for the first step of a run. It subscribes each monitor to its
// topics, or sets its verdict to Unknown if the run lacks evidence that the invariant needs.
func (s *Set) subscribeMonitors(v View) {
	missing := v.MissingEvidence()
	for i, m := range s.monitors {
		if why := s.definitions[i].whyUnknown(missing); !why.IsZero() {
			m.base().result.Status, m.base().result.Detail = verdict.Unknown, why
			continue
		}
		for _, t := range s.definitions[i].topics {
			s.subscribers[t] = append(s.subscribers[t], m)
		}
	}
	if s.hasSubscribers(topicDeliveries) {
		s.tree = newDeliveryTree()
	}
	if s.hasSubscribers(topicBallots) {
		s.ballots = newBallotLog()
	}
	if s.hasSubscribers(topicTransactions) {
		s.commits = newCommitTracker()
	}
	if s.hasSubscribers(topicReplay) {
		s.replay = newReplayer()
	}
}

// hasSubscribers reports whether any monitor receives the events of a topic.
func (s *Set) hasSubscribers(t topic) bool { return len(s.subscribers[t]) > 0 }

// Verdicts returns the verdict on each invariant as if the run ended now, in the order given to
// NewSet.
func (s *Set) Verdicts() []verdict.Verdict {
	verdicts := make([]verdict.Verdict, len(s.monitors))
	for i, r := range s.monitors {
		verdicts[i] = r.base().result
		if s.view != nil && verdicts[i].Status != verdict.Unknown {
			verdicts[i] = r.finalVerdict(s)
		}
		if !s.unknownPosition.IsZero() && verdicts[i].Status == verdict.Holds && slices.Contains(s.definitions[i].topics, topicPositions) {
			verdicts[i].Status, verdicts[i].Detail = verdict.Unknown, s.unknownPosition
		}
	}
	return verdicts
}

// Observe implements sim.Observer.
func (s *Set) Observe(w *sim.World, step *sim.Step) { s.CheckStep((*simView)(w), step) }

// CheckStep checks the next step of a run. The caller must number the steps, and pass them in an
// order in which every message is sent before it is received.
func (s *Set) CheckStep(v View, step *sim.Step) {
	if s.view == nil {
		s.subscribeMonitors(v)
	}
	s.view, s.step = v, step
	if step.Stopped != 0 || step.Fault != nil {
		for _, t := range []topic{topicBallots, topicCoordination} {
			for _, r := range s.subscribers[t] {
				r.onFault(s)
			}
		}
	}
	if s.commits != nil {
		s.commits.beginStep(s)
	}
	if step.Node != 0 {
		s.checkNodeStep(step.Node)
	}
	if step.Client.Returned && step.Client.Outcome == sim.OK {
		for _, r := range s.subscribers[topicDeliveries] {
			r.onAcknowledged(s)
		}
	}
}

// checkNodeStep passes the event and the effects of a node's step to the monitors.
func (s *Set) checkNodeStep(node protocols.NodeID) {
	s.summary = stepSummary{}
	if _, isBoot := s.step.Event.(protocols.Recovered); isBoot {
		e := s.step.Event.(protocols.Recovered) // e escapes to the heap, so it is copied only at a boot.
		s.recordBoot(node, &e.Disk)
	}
	for i := range s.step.Effects {
		switch e := s.step.Effects[i].(type) {
		case protocols.Note:
			s.currentNote, s.summary.hasNoteOrReply = e, true
			s.dispatchNote(node, &s.currentNote)
		case protocols.Reply:
			s.summary.replied, s.summary.hasNoteOrReply = true, true
		case protocols.Send:
			for _, r := range s.subscribers[topicMessages] {
				r.onSend(s, e)
			}
		}
	}
	if s.summary.hasNoteOrReply {
		for _, r := range s.subscribers[topicSteps] {
			r.onStepEnd(s, node)
		}
	}
	if s.commits != nil {
		s.commits.endStep(s)
	}
}

// topicOf returns the topic to which a kind of note belongs. known is false if no standard
// invariant reads such notes.
func topicOf(kind protocols.NoteKind) (t topic, known bool) {
	switch kind {
	case protocols.Delivered, protocols.Broadcast, protocols.Restored:
		return topicDeliveries, true
	case protocols.Leading:
		return topicLeaders, true
	case notes.Proposed, notes.Accepted, notes.Chosen, notes.Promised, protocols.VotesLost,
		protocols.MembershipChanged, notes.LeaseAcquired, notes.LeaseExpired:
		return topicBallots, true
	case notes.TxnStarted, notes.Voted, notes.Decided, protocols.Halted:
		return topicTransactions, true
	case notes.LockAcquired, notes.LockReleased, notes.TokenAccepted, notes.JobDue, notes.JobDone:
		return topicCoordination, true
	}
	return 0, false
}

// UsesNote reports whether any invariant of the Set reads notes of the given kind. The result is
// valid only after the first call of CheckStep.
func (s *Set) UsesNote(kind protocols.NoteKind) bool {
	if t, known := topicOf(kind); known && s.hasSubscribers(t) {
		return true
	}
	return slices.ContainsFunc(s.subscribers[topicCustom], func(r monitor) bool {
		return r.(interface{ usesNote(protocols.NoteKind) bool }).usesNote(kind)
	})
}

// recordBoot moves a starting node to the root of the delivery tree, and notifies the monitors.
func (s *Set) recordBoot(node protocols.NodeID, disk *protocols.Disk) {
	if s.hasSubscribers(topicDeliveries) {
		s.tree.resetCursor(node)
	}
	for _, t := range []topic{topicDeliveries, topicCoordination} {
		for _, r := range s.subscribers[t] {
			r.onBoot(s, node, disk)
		}
	}
}

// dispatchNote passes a node's note to the monitors that subscribe to its topic, and records it.
func (s *Set) dispatchNote(node protocols.NodeID, note *protocols.Note) {
	for _, r := range s.subscribers[topicCustom] {
		r.onNote(s, node, note)
	}
	noteTopic, known := topicOf(note.Kind)
	if !known || !s.hasSubscribers(noteTopic) {
		return
	}
	switch noteTopic {
	case topicDeliveries:
		s.recordDeliveryNote(node, note)
	case topicLeaders:
		for _, r := range s.subscribers[topicLeaders] {
			r.onLeader(s, leadership{node, note.Term})
		}
	case topicBallots:
		for _, r := range s.subscribers[topicBallots] {
			r.onBallotNote(s, node, note)
		}
		s.ballots.record(s, node, note)
	case topicTransactions:
		s.commits.recordNote(s, note)
	case topicCoordination:
		for _, r := range s.subscribers[topicCoordination] {
			r.onNote(s, node, note)
		}
	}
}

// recordDeliveryNote updates the delivery tree for a Delivered, Broadcast or Restored note.
func (s *Set) recordDeliveryNote(node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case protocols.Delivered:
		s.summary.delivered = true
		s.recordDelivery(node, note)
	case protocols.Broadcast:
		if tx, fresh := s.tree.recordBroadcast(node, note); fresh {
			for _, r := range s.subscribers[topicDeliveries] {
				r.onBroadcast(s, tx)
			}
		}
	case protocols.Restored:
		s.summary.restored = s.summary.restored || note.Slot != 0
		if !s.tree.restore(node, note.Term, note.Slot) && s.unknownPosition.IsZero() {
			s.unknownPosition = i18n.New("invariant.unknown-position",
				"Node", s.nodeName(node), "Slot", describeSlot(note.Term, note.Slot), "Step", i18n.Step(s.step.Number))
		}
	}
}

// recordDelivery advances a node in the delivery tree by one Delivered note. The fast path at the
// top handles the usual case, in which the same transaction has already been delivered at that
// position.
func (s *Set) recordDelivery(node protocols.NodeID, note *protocols.Note) {
	h := &s.tree
	n := h.cursorOf(node)
	if next, ok := h.deliveryAfter(n.at); ok && !n.unknown {
		t := &h.transactions[next.tx]
		if t.slot == note.Slot && t.term == note.Term && equal(t.value, note.Value) {
			n.at.depth++
			s.detectRetry(next.tx)
			return
		}
	}
	tx := h.findOrAdd(note)
	if h.transactions[tx].primary == 0 {
		for _, r := range s.subscribers[topicDeliveries] {
			r.onUnknownDelivery(s, node, tx)
		}
	}
	if n.unknown {
		return
	}
	g, added := h.advance(node, s.step.Number, tx)
	if added && s.replay != nil {
		s.replay.executeNewDelivery(s, g)
	}
	s.detectRetry(tx)
	if !added {
		return
	}
	for _, r := range s.subscribers[topicDeliveries] {
		r.onNewDelivery(s, g)
	}
}

// detectRetry records in the step's summary whether a delivered transaction repeats a request that
// was executed in another slot.
func (s *Set) detectRetry(tx int32) {
	if s.replay != nil && s.replay.isRetry(s, tx) {
		s.summary.deliveredRetry = true
	}
}
