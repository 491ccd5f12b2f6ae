package invariant

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file holds the invariants of Paxos in all its forms: single-decree Paxos, Multi-Paxos, and
// Paxos Commit with one instance per participant. Each monitor receives a note before the ballotLog
// records it.

// agreementMonitor checks "agreement": at most one value is chosen in each slot. A value is chosen
// when a quorum accepts it in the same ballot, or when a node reports it as chosen.
type agreementMonitor struct{ baseMonitor }

// onNote checks that a newly chosen value equals any value chosen earlier in the same slot.
// It acts when a node reports a value as chosen, or casts the vote that completes a quorum.
func (m *agreementMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case protocols.Chosen:
		m.checkChosen(s, chosenValue{ballotValue{note.Term, note.Value}, node, s.step.Number}, note.Slot)
	case protocols.Accepted:
		members := s.members(note.Slot)
		voters := s.voters(note.Slot, note.Term, note.Value)
		if !slices.Contains(members, node) || slices.Contains(voters, node) {
			return
		}
		if len(voters)+1 == s.quorumSize("q2", len(members)) {
			m.checkChosen(s, chosenValue{ballotValue{note.Term, note.Value}, node, s.step.Number}, note.Slot)
		}
	}
}

// checkChosen records the first value that Paxos chose in a slot, and reports a violation if a
// value chosen later differs from it.
func (m *agreementMonitor) checkChosen(s *Set, chosen chosenValue, slot uint64) {
	d := s.ballots.slot(slot)
	if d.chosen == nil {
		d.chosen = new(chosen) // &chosen would allocate at every call.
	}
	if before := d.chosen; m.beginCheck() && !equal(before.value, chosen.value) {
		m.violate(s, i18n.New("invariant.agreement.two-values", "Slot", display.Slot(slot),
			"EarlierValue", s.describeValue(before.value), "EarlierBallot", display.Term(before.ballot),
			"Peer", s.nodeName(before.node), "Step", i18n.Step(before.step),
			"Value", s.describeValue(chosen.value), "Ballot", display.Term(chosen.ballot), "Node", s.nodeName(chosen.node)))
	}
}

// validityMonitor checks "validity": a chosen value was proposed for its slot, and if the value is
// a request, a client has sent that request.
type validityMonitor struct{ baseMonitor }

// onNote reports a violation if a node announces as chosen a value that was never proposed,
// or a request that its client never sent.
func (m *validityMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind != protocols.Chosen || !m.beginCheck() {
		return
	}
	q := requestOf(note.Value)
	application := q.client > protocols.MaxClientID && s.view.Setup().Protocol.Lab.Applications > 0 // The View does not count the requests of application nodes.
	if q.client != 0 && !application && s.view.LastRequest(q.client) < q.number {
		m.violate(s, i18n.New("invariant.validity.not-requested",
			"Node", s.nodeName(node), "Slot", display.Slot(note.Slot), "Value", s.describeValue(note.Value)))
		return
	}
	if !slices.ContainsFunc(s.ballots.slot(note.Slot).proposals, func(p ballotValue) bool { return equal(p.value, note.Value) }) {
		m.violate(s, i18n.New("invariant.validity.not-proposed",
			"Node", s.nodeName(node), "Slot", display.Slot(note.Slot), "Value", s.describeValue(note.Value)))
	}
}

// oneValueMonitor checks "one-value-a-ballot": all proposals and votes for the same slot and ballot
// have the same value.
type oneValueMonitor struct{ baseMonitor }

// onNote compares a proposal or vote with the earlier proposals and votes for the same slot
// and ballot.
func (m *oneValueMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind != protocols.Proposed && note.Kind != protocols.Accepted || !m.beginCheck() {
		return
	}
	d := s.ballots.slot(note.Slot)
	for _, p := range d.proposals {
		if p.ballot == note.Term && !equal(p.value, note.Value) {
			m.violate(s, i18n.New("invariant.one-value.differs-from-proposal", "Slot", display.Slot(note.Slot), "Ballot", display.Term(note.Term),
				"Node", s.nodeName(node), "Value", s.describeValue(note.Value), "EarlierValue", s.describeValue(p.value)))
		}
	}
	for _, v := range d.votes {
		if v.ballot == note.Term && !equal(v.value, note.Value) {
			m.violate(s, i18n.New("invariant.one-value.differs-from-vote", "Slot", display.Slot(note.Slot), "Ballot", display.Term(note.Term),
				"Node", s.nodeName(node), "Value", s.describeValue(note.Value), "Peer", s.nodeName(v.node), "EarlierValue", s.describeValue(v.value)))
		}
	}
}

// p2cMonitor checks the invariant P2c of Lamport's "Paxos Made Simple". A value may be proposed in
// a ballot only after a quorum of acceptors has promised that ballot. If any of them has voted in a
// lower ballot, the value must be that of the highest such vote. Ballot 0 needs no promises,
// because no ballot is lower.
type p2cMonitor struct{ baseMonitor }

// onNote checks condition P2c of "Paxos Made Simple" when a node reports a new proposal. The
// proposed value must be allowed by the promises and earlier votes of the slot's acceptors.
func (m *p2cMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind != protocols.Proposed || note.Term == 0 || !m.beginCheck() {
		return
	}
	d := s.ballots.slot(note.Slot)
	members := s.members(note.Slot)
	quorumSize := s.quorumSize("q1", len(members))
	// lastVotes holds, for each acceptor that promised, its vote in the highest lower ballot.
	lastVotes := make([]ballotValue, 0, len(members))
	for _, member := range members {
		acceptorID, promised := s.ballots.findPromiser(member, note.Slot, note.Term)
		if !promised {
			continue
		}
		last := ballotValue{}
		for _, v := range d.votes {
			if v.acceptor == acceptorID && v.ballot < note.Term && (last.value == nil || v.ballot >= last.ballot) {
				last = v.ballotValue
			}
		}
		lastVotes = append(lastVotes, last)
	}
	if len(lastVotes) < quorumSize {
		m.violate(s, i18n.New("invariant.p2c.no-quorum", "Node", s.nodeName(node), "Value", s.describeValue(note.Value),
			"Slot", display.Slot(note.Slot), "Ballot", display.Term(note.Term),
			"Promised", len(lastVotes), "Members", s.describeNodes(members), "Quorum", quorumSize))
		return
	}
	if !isSafeToPropose(lastVotes, quorumSize, note.Value) {
		m.violate(s, i18n.New("invariant.p2c.wrong-value", "Node", s.nodeName(node), "Value", s.describeValue(note.Value),
			"Slot", display.Slot(note.Slot), "Ballot", display.Term(note.Term)))
	}
}

// isSafeToPropose reports whether Paxos's condition P2c allows proposing value. lastVotes holds the
// latest vote of each acceptor that has promised, with a nil value if it has none. There must be a
// quorum of these acceptors in which nobody has voted, or in which the vote with the highest ballot
// is for value.
func isSafeToPropose(lastVotes []ballotValue, quorumSize int, value any) bool {
	atMost := func(ballot uint64, nothing bool) int {
		count := 0
		for _, l := range lastVotes {
			if l.value == nil || !nothing && l.ballot <= ballot {
				count++
			}
		}
		return count
	}
	if atMost(0, true) >= quorumSize {
		return true
	}
	return slices.ContainsFunc(lastVotes, func(l ballotValue) bool {
		return l.value != nil && equal(l.value, value) && atMost(l.ballot, false) >= quorumSize
	})
}

// promiseMonitor checks "promise": an acceptor never promises or accepts a ballot below one that it
// has promised, even after a restart. While it boots, an acceptor may report its earlier votes
// again.
type promiseMonitor struct{ baseMonitor }

// onNote reports a violation if an acceptor promises or votes in a ballot below its highest
// promise.
func (m *promiseMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind != protocols.Promised && note.Kind != protocols.Accepted || !m.beginCheck() {
		return
	}
	if s.summary.started && note.Kind == protocols.Accepted {
		return // The acceptor is reporting a vote that it read from its disk.
	}
	highest := s.ballots.minAllowedBallot(node, note.Slot)
	switch {
	case note.Term >= highest:
	case note.Kind == protocols.Promised:
		m.violate(s, i18n.New("invariant.promise.promised-lower",
			"Node", s.nodeName(node), "Ballot", display.Term(note.Term), "Promised", display.Term(highest)))
	default:
		m.violate(s, i18n.New("invariant.promise.accepted-lower",
			"Node", s.nodeName(node), "Ballot", display.Term(note.Term), "Promised", display.Term(highest)))
	}
}

// configurationMonitor checks "configuration": a slot is decided by a quorum of its configuration,
// all nodes agree on that configuration, and the configuration was chosen at least alpha slots
// earlier. Alpha is the Multi-Paxos parameter that delays membership changes.
type configurationMonitor struct{ baseMonitor }

// onNote checks a node's report that a value was chosen or that the membership has changed.
func (m *configurationMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	switch note.Kind {
	case protocols.Chosen:
		m.checkChosen(s, node, note)
	case protocols.MembershipChanged:
		m.checkMembershipChange(s, node, note)
	}
}

// checkChosen reports a violation if a node announces as chosen a value that no quorum of the
// slot's configuration has accepted.
func (m *configurationMonitor) checkChosen(s *Set, node protocols.NodeID, note *protocols.Note) {
	if !m.beginCheck() {
		return
	}
	members := s.members(note.Slot)
	voters := s.voters(note.Slot, note.Term, note.Value)
	if quorumSize := s.quorumSize("q2", len(members)); len(voters) < quorumSize {
		m.violate(s, i18n.New("invariant.configuration.no-quorum", "Node", s.nodeName(node), "Slot", note.Slot, "Ballot", display.Term(note.Term),
			"Members", s.describeNodes(members), "Voters", s.describeNodes(voters), "Quorum", quorumSize))
	}
}

// checkMembershipChange checks a node's report of a new set of voters. The set must equal what
// other nodes reported for the same slot, and must take effect after all slots that are already
// chosen. It must also take effect at least alpha slots after the one that chose it, where alpha is
// the Multi-Paxos parameter.
func (m *configurationMonitor) checkMembershipChange(s *Set, node protocols.NodeID, note *protocols.Note) {
	now, ok := note.Value.(protocols.Reconfigure)
	if !ok || !m.beginCheck() {
		return
	}
	members := now.Members
	if at, known := s.ballots.findConfiguration(note.Slot); known {
		if c := s.ballots.configurations[at]; !slices.Equal(c.members, members) {
			m.violate(s, i18n.New("invariant.configuration.conflict", "Slot", note.Slot, "Node", s.nodeName(node), "Members", s.describeNodes(members),
				"Peer", s.nodeName(c.node), "PeerMembers", s.describeNodes(c.members), "Step", i18n.Step(c.step)))
		}
		return
	}
	if alpha := s.intParameter("alpha"); alpha > 0 && note.Term > 0 && note.Slot < note.Term+uint64(alpha) {
		m.violate(s, i18n.New("invariant.configuration.too-early",
			"Node", s.nodeName(node), "Members", s.describeNodes(members), "Slot", note.Slot, "ChosenIn", note.Term, "Alpha", alpha))
	}
	if note.Term > 0 && s.ballots.maxChosenSlot >= note.Slot {
		m.violate(s, i18n.New("invariant.configuration.too-late",
			"Node", s.nodeName(node), "Members", s.describeNodes(members), "Slot", note.Slot, "ChosenSlot", s.ballots.maxChosenSlot))
	}
}
