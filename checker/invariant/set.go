package invariant

import (
	"slices"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// Set checks several invariants in one pass over the steps of a run. It is not safe for concurrent
// use.
type Set struct {
	// definitions holds the invariants in the order given to NewSet.
	definitions []definition
	// monitors[i] is the object that checks the invariant definitions[i].
	monitors []monitor
	// subscribers holds, for each group of events (topic), the invariant checkers that receive
	// those events.
	subscribers [topicCount][]monitor

	// tree records broadcasts and deliveries. It stays empty if no invariant needs them.
	tree deliveryTree
	// ballots records Paxos promises and votes. It stays empty if no invariant needs them.
	ballots ballotLog
	// commits records the votes and decisions of distributed transactions. It is nil if no
	// invariant needs them.
	commits *commitTracker
	// replay executes the delivered commands. It is nil if no invariant needs their results.
	replay *replayer
	// stepRules runs the protocol's observers. It is nil if no invariant is a step rule.
	stepRules *stepRuleChecker
	// unknownPosition is set once a node has restored a snapshot that matches no known sequence of
	// delivered transactions. The invariants on delivery order can then not be decided, and this
	// message says why.
	unknownPosition i18n.Message

	// view gives access to the nodes, disks and clocks at the simulator step being checked. It is
	// nil before the first step.
	view View
	// observed is the view that Observe supplies.
	observed simView
	// step is the step being checked: an event of the run, with the outputs of the node that
	// handled it.
	step *sim.Step
	// currentNote is the node-reported event that is being checked. It is a field so that passing a
	// pointer to it does not allocate.
	currentNote protocols.Note
	// summary records what the acting node has done so far in the simulator step being checked,
	// such as delivering a transaction or replying to a client.
	summary stepSummary
	// cluster is the state of all nodes after that step. It stays empty if there is no predicate.
	cluster protocols.Cluster
}

// stepSummary records what a node did while handling one event, such as delivering a transaction or
// replying to a client. It determines which invariants are checked afterwards.
type stepSummary struct {
	// started is true if the protocol's node has read its disk.
	started bool
	// delivered is true if the node delivered a transaction.
	delivered bool
	// restored is true if the node restored a snapshot that covers at least one transaction.
	restored bool
	// deliveredRetry is true if the node delivered a duplicate of a client request that was already
	// executed in another slot.
	deliveredRetry bool
	// replied is true if the node replied to a client.
	replied bool
	// hasNoteOrReply is true if the node replied to a client or emitted a note, a report of
	// something like a delivery or a won election.
	hasNoteOrReply bool
}

// NewSet returns a checker for the given invariants. Each must be a standard invariant or bring its
// own checking code. Otherwise NewSet returns an error that suggests a similar name.
func NewSet(invariants ...protocols.Invariant) (*Set, error) {
	definitions := make([]definition, 0, len(invariants))
	for _, i := range invariants {
		e, err := lookup(i)
		if err != nil {
			return nil, err
		}
		definitions = append(definitions, e)
	}
	return newSet(definitions), nil
}

// newSet returns a checker for the invariants with the given definitions, which has seen no step of
// a run yet.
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

// subscribeMonitors prepares the Set for the first step of a run. It registers each invariant for
// the events that it needs. If the run cannot provide some information that an invariant needs,
// such as real time, its verdict becomes Unknown instead.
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
	if s.hasSubscribers(topicStepRules) {
		s.stepRules = newStepRuleChecker(s, v)
	}
	if s.hasSubscribers(topicReplay) {
		s.replay = newReplayer()
	}
}

// hasSubscribers reports whether any invariant checker in the Set needs to see the events of the
// topic t, such as deliveries or Paxos votes.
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

// Observe checks the invariants against the next step of a simulated run, whose links are perfect unless
// a fault says otherwise. It implements sim.Observer.
func (s *Set) Observe(w *sim.World, step *sim.Step) {
	if s.observed.faults == nil {
		s.observed.faults = new(faultlog.NewFaultTracker(nil, nil))
	}
	s.observed.World = w
	s.observed.faults.Observe(w, step)
	s.CheckStep(&s.observed, step)
}

// CheckStep checks the invariants against the next step of a run: an event, with the outputs of the
// node that handled it. The caller must number the steps, and pass them in an order in which every
// message is sent before it is received.
func (s *Set) CheckStep(v View, step *sim.Step) {
	if s.view == nil {
		s.subscribeMonitors(v)
	}
	s.view, s.step = v, step
	if step.Stopped != 0 || step.Fault != nil {
		for _, t := range []topic{topicBallots, topicCoordination, topicCustom} {
			for _, r := range s.subscribers[t] {
				r.onFault(s)
			}
		}
	}
	for _, r := range s.subscribers[topicRequests] {
		if requested, ok := step.Event.(protocols.Requested); ok { // Traces of real nodes have no client steps.
			r.onRequest(requested.Command)
		} else if step.Client.Invoked {
			r.onRequest(step.Client.Command)
		}
	}
	if s.commits != nil {
		s.commits.beginStep(s)
	}
	if step.Node != 0 {
		s.checkNodeStep(step.Node)
		if s.stepRules != nil {
			s.stepRules.checkStep(s, step.Node)
		}
	}
	if step.Client.Returned && step.Client.Outcome == sim.OK {
		for _, r := range s.subscribers[topicDeliveries] {
			r.onAcknowledged(s)
		}
	}
	if s.hasSubscribers(topicStates) {
		s.checkState()
	}
}

// checkNodeStep checks the invariants against everything that a node did while handling the current
// event. That includes booting, sending messages, replying to clients and emitting notes (reports
// such as "became leader").
func (s *Set) checkNodeStep(node protocols.NodeID) {
	s.summary = stepSummary{}
	if _, isBoot := s.step.Event.(protocols.Recovered); isBoot {
		e := s.step.Event.(protocols.Recovered) // e escapes to the heap, so it is copied only at a boot.
		s.recordBoot(node, &e.Disk)
		s.summary.started = true
	}
	for _, effect := range s.step.Effects.AsIssued() {
		switch e := effect.(type) {
		case protocols.Note:
			s.currentNote, s.summary.hasNoteOrReply = e, true
			s.summary.started = s.summary.started || e.Kind == protocols.Started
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

// topicOf returns the group, such as deliveries or Paxos votes, to which a kind of node-reported
// event belongs. known is false if no standard invariant looks at such events.
func topicOf(kind protocols.NoteKind) (t topic, known bool) {
	switch kind {
	case protocols.Delivered, protocols.Broadcast, protocols.Restored:
		return topicDeliveries, true
	case protocols.Leading:
		return topicLeaders, true
	case protocols.Proposed, protocols.Accepted, protocols.Chosen, protocols.Promised, protocols.VotesLost,
		protocols.MembershipChanged, protocols.LeaseAcquired, protocols.LeaseExpired:
		return topicBallots, true
	case protocols.TxnStarted, protocols.Voted, protocols.Decided, protocols.Halted, protocols.Started:
		return topicTransactions, true
	case protocols.LockAcquired, protocols.LockReleased, protocols.TokenAccepted, protocols.JobDue, protocols.JobDone:
		return topicCoordination, true
	}
	return 0, false
}

// UsesNote reports whether any of the checked invariants looks at notes of the given kind. A note
// is an event that a node reports, such as winning an election. The result is valid only after the
// first step of the run has been checked.
func (s *Set) UsesNote(kind protocols.NoteKind) bool {
	if t, known := topicOf(kind); known && s.hasSubscribers(t) {
		return true
	}
	return slices.ContainsFunc(s.subscribers[topicCustom], func(r monitor) bool {
		return r.(interface{ usesNote(protocols.NoteKind) bool }).usesNote(kind)
	})
}

// UsesRequests is like UsesNote, for the commands of clients.
func (s *Set) UsesRequests() bool { return s.hasSubscribers(topicRequests) }

// recordBoot handles the start or restart of a node: it empties the node's sequence of delivered
// transactions, and notifies the invariant checkers.
func (s *Set) recordBoot(node protocols.NodeID, disk *protocols.Disk) {
	if s.hasSubscribers(topicDeliveries) {
		s.tree.resetCursor(node)
	}
	for _, r := range s.subscribers[topicDeliveries] {
		r.onBoot(s, node, disk)
	}
}

// dispatchNote passes an event that a node has reported to the invariant checkers that need it, and
// records the event for later checks.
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
	case topicTransactions:
		s.commits.recordNote(s, note)
	default:
		for _, r := range s.subscribers[noteTopic] {
			r.onNote(s, node, note)
		}
		if noteTopic == topicBallots {
			s.ballots.record(s, node, note)
		}
	}
}

// recordDeliveryNote records that a node has delivered or broadcast a transaction, or restored a
// snapshot, and checks the invariants that this affects.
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
				"Node", s.nodeName(node), "Slot", s.narrator().Entry(note.Slot, note.Term), "Step", i18n.Step(s.step.Number))
		}
	}
}

// recordDelivery appends a transaction to the sequence that a node has delivered, and checks the
// ordering invariants. It skips them in the usual case, in which some node has already delivered
// the same sequence.
func (s *Set) recordDelivery(node protocols.NodeID, note *protocols.Note) {
	tree := &s.tree
	n := tree.cursorOf(node)
	if next, ok := tree.deliveryAfter(n.at); ok && !n.unknown {
		t := &tree.transactions[next.tx]
		if t.slot == note.Slot && t.term == note.Term && equal(t.value, note.Value) {
			n.at.depth++
			s.detectRetry(next.tx)
			return
		}
	}
	tx := tree.findOrAdd(note)
	if tree.transactions[tx].primary == 0 {
		for _, r := range s.subscribers[topicDeliveries] {
			r.onUnknownDelivery(s, node, tx)
		}
	}
	if n.unknown {
		return
	}
	d, added := tree.advance(node, s.step.Number, tx)
	if added && s.replay != nil {
		s.replay.executeNewDelivery(s, d)
	}
	s.detectRetry(tx)
	if !added {
		return
	}
	for _, r := range s.subscribers[topicDeliveries] {
		r.onNewDelivery(s, d)
	}
}

// detectRetry finds out whether a delivered transaction repeats a client request that was executed
// in another log slot. tx is the number that the checker gave the transaction when it first saw it.
// The answer is kept in s.summary, because the delivering node's state can be checked only once
// that node has finished handling the current event.
func (s *Set) detectRetry(tx int32) {
	if s.replay != nil && s.replay.isRetry(s, tx) {
		s.summary.deliveredRetry = true
	}
}
