package invariant

import (
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/notes"
	"quorumlab/sim"
)

// Set checks invariants in one pass over what a run shows.
type Set struct {
	asked []entry
	rules []invariant // of the same places
	// told holds the active invariants, by the topic they follow.
	told [topics][]invariant

	// State that no invariant needs is not kept: history and ledger are then empty,
	// commitment and replay nil.
	history    history
	ledger     ledger
	commitment *commitment
	replay     *replay
	// lost says in words which node was the first to lose its place.
	lost string

	// What is observed now.
	view View
	step *sim.Step
	// said is the note being handled; shows is what the step's effects have shown so far.
	said  protocols.Note
	shows shown
}

// shown holds the facts about a step that rules check at its end.
type shown struct {
	// delivered, restored: the node noted a delivery, or a restore to the state after a transaction.
	delivered, restored bool
	// repeated: it delivered a request that was executed at another slot.
	repeated bool
	// replied: a client is answered. spoken: that, or there was any note.
	replied, spoken bool
}

// NewSet returns a set of these invariants, in this order. An error names the unknown
// invariant and suggests another.
func NewSet(invariants ...protocols.Invariant) (*Set, error) {
	var asked []entry
	for _, i := range invariants {
		e, err := lookup(i)
		if err != nil {
			return nil, err
		}
		asked = append(asked, e)
	}
	return newSet(asked), nil
}

func newSet(asked []entry) *Set {
	s := &Set{asked: asked, rules: make([]invariant, len(asked))}
	for i, e := range asked {
		s.rules[i] = e.make()
		f := &s.rules[i].state().finding
		f.Property, f.Status = e.name, verdict.Holds
	}
	return s
}

// NewEmpty returns a set of the same invariants that has seen nothing.
func (s *Set) NewEmpty() *Set { return newSet(s.asked) }

// begin starts the rules on a run, except those that need evidence it does not show.
func (s *Set) begin(v View) {
	lacks := v.MissingEvidence()
	for i, made := range s.rules {
		if why := s.asked[i].missing(lacks); why != "" {
			made.state().finding.Status, made.state().finding.Detail = verdict.Unknown, i18n.Plain(why)
			continue
		}
		for _, t := range s.asked[i].about {
			s.told[t] = append(s.told[t], made)
		}
	}
	if s.heeds(deliveries) {
		s.history = newHistory()
	}
	if s.heeds(ballots) {
		s.ledger = newLedger()
	}
	if s.heeds(transactions) {
		s.commitment = newCommitment()
	}
	if s.heeds(replays) {
		s.replay = newReplay()
	}
}

// heeds reports whether any invariant follows a topic.
func (s *Set) heeds(t topic) bool { return len(s.told[t]) > 0 }

// Verdicts returns the verdict on each invariant, as of now.
func (s *Set) Verdicts() []verdict.Verdict {
	findings := make([]verdict.Verdict, len(s.rules))
	for i, r := range s.rules {
		findings[i] = r.state().finding
		if s.view != nil && findings[i].Status != verdict.Unknown {
			findings[i] = r.closed(s)
		}
		if s.lost != "" && findings[i].Status == verdict.Holds && slices.Contains(s.asked[i].about, places) {
			findings[i].Status, findings[i].Detail = verdict.Unknown, i18n.Plain(s.lost)
		}
	}
	return findings
}

// Observe implements sim.Observer.
func (s *Set) Observe(w *sim.World, step *sim.Step) { s.CheckStep((*world)(w), step) }

// CheckStep processes one step of a run, whoever made it. Steps are numbered, and come in an
// order in which no message is received before it is sent.
func (s *Set) CheckStep(v View, step *sim.Step) {
	if s.view == nil {
		s.begin(v)
	}
	s.view, s.step = v, step
	if step.Stopped != 0 || step.Fault != nil {
		for _, t := range []topic{ballots, coordination} {
			for _, r := range s.told[t] {
				r.struck(s)
			}
		}
	}
	if s.commitment != nil {
		s.commitment.begin(s)
	}
	if step.Node != 0 {
		s.handled(step.Node)
	}
	if step.Client.Returned && step.Client.Outcome == sim.OK {
		for _, r := range s.told[deliveries] {
			r.acknowledged(s)
		}
	}
}

// handled processes what a node did in a step.
func (s *Set) handled(node protocols.NodeID) {
	s.shows = shown{}
	if _, boots := s.step.Event.(protocols.Recovered); boots {
		e := s.step.Event.(protocols.Recovered) // it escapes to the heap: only when a node boots
		s.booted(node, &e.Disk)
	}
	for i := range s.step.Effects {
		switch e := s.step.Effects[i].(type) {
		case protocols.Note:
			s.said, s.shows.spoken = e, true // rules get it by reference: it is to cost no memory
			s.note(node, &s.said)
		case protocols.Reply:
			s.shows.replied, s.shows.spoken = true, true
		case protocols.Send:
			for _, r := range s.told[messages] {
				r.sent(s, e)
			}
		}
	}
	if s.shows.spoken {
		for _, r := range s.told[steps] {
			r.stepped(s, node)
		}
	}
	if s.commitment != nil {
		s.commitment.end(s)
	}
}

// topicOf returns what a kind of note is about.
func topicOf(kind protocols.NoteKind) (t topic, known bool) {
	switch kind {
	case protocols.Delivered, protocols.Broadcast, protocols.Restored:
		return deliveries, true
	case protocols.Leading:
		return leaders, true
	case notes.Proposed, notes.Accepted, notes.Chosen, notes.Promised, protocols.VotesLost,
		protocols.MembershipChanged, notes.LeaseAcquired, notes.LeaseExpired:
		return ballots, true
	case notes.TxnStarted, notes.Voted, notes.Decided, protocols.Halted:
		return transactions, true
	case notes.LockAcquired, notes.LockReleased, notes.TokenAccepted, notes.JobDue, notes.JobDone:
		return coordination, true
	}
	return 0, false
}

// UsesNote reports whether notes of a kind matter to a run that has begun.
func (s *Set) UsesNote(kind protocols.NoteKind) bool {
	t, known := topicOf(kind)
	return known && s.heeds(t) || slices.ContainsFunc(s.told[owned], func(r invariant) bool { return r.(interface{ heeds(protocols.NoteKind) bool }).heeds(kind) })
}

// booted records that a node begins a life.
func (s *Set) booted(node protocols.NodeID, disk *protocols.Disk) {
	if s.heeds(deliveries) {
		s.history.recover(node)
	}
	for _, t := range []topic{deliveries, coordination} {
		for _, r := range s.told[t] {
			r.booted(s, node, disk)
		}
	}
}

// note takes up one note of a node.
func (s *Set) note(node protocols.NodeID, note *protocols.Note) {
	for _, r := range s.told[owned] {
		r.noted(s, node, note)
	}
	about, known := topicOf(note.Kind)
	if !known || !s.heeds(about) {
		return
	}
	switch about {
	case deliveries:
		s.moved(node, note)
	case leaders:
		for _, r := range s.told[leaders] {
			r.leads(s, reign{node, note.Term})
		}
	case ballots:
		for _, r := range s.told[ballots] {
			r.decides(s, node, note)
		}
		s.ledger.take(s, node, note)
	case transactions:
		s.commitment.note(s, note)
	case coordination:
		for _, r := range s.told[coordination] {
			r.noted(s, node, note)
		}
	}
}

// moved handles a note about a broadcast or delivery.
func (s *Set) moved(node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case protocols.Delivered:
		s.shows.delivered = true
		s.delivered(node, note)
	case protocols.Broadcast:
		if tx, fresh := s.history.broadcast(node, note); fresh {
			for _, r := range s.told[deliveries] {
				r.broadcast(s, tx)
			}
		}
	case protocols.Restored:
		s.shows.restored = s.shows.restored || note.Slot != 0
		if !s.history.restore(node, note.Term, note.Slot) && s.lost == "" {
			s.lost = fmt.Sprintf("at step %d node %s took over a state after %s that no node was seen to reach",
				s.step.Number, s.name(node), s.number(note.Term, note.Slot))
		}
	}
}

// delivered moves a node on. Nearly always another node, or the same one in
// another life, delivered the same thing at the same place before.
func (s *Set) delivered(node protocols.NodeID, note *protocols.Note) {
	h := &s.history
	n := h.node(node)
	if next, ok := h.next(n.at); ok && !n.lost {
		t := &h.transactions[next.tx]
		if t.slot == note.Slot && t.term == note.Term && equal(t.value, note.Value) {
			n.at.depth++
			s.repeats(next.tx)
			return
		}
	}
	tx := h.find(note)
	if h.transactions[tx].primary == 0 {
		for _, r := range s.told[deliveries] {
			r.strange(s, node, tx)
		}
	}
	if n.lost {
		return
	}
	g, grew := h.extend(node, s.step.Number, tx)
	if grew && s.replay != nil {
		s.replay.grew(s, g)
	}
	s.repeats(tx)
	if !grew {
		return
	}
	for _, r := range s.told[deliveries] {
		r.grew(s, g)
	}
}

// repeats records that a node delivered a transaction.
func (s *Set) repeats(tx int32) {
	if s.replay != nil && s.replay.again(s, tx) {
		s.shows.repeated = true
	}
}
