package invariant

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
)

// This file holds the invariants of a replicated log that need nothing but notes. They compare entries only by the identity
// of their requests, because the rest of an entry, such as its ballot, may rightly differ between nodes.

// noteMonitor is embedded in a monitor of topicCustom.
type noteMonitor struct {
	baseMonitor
	// kinds lists the notes that the monitor reads.
	kinds []protocols.NoteKind
}

func readsNotes(kinds ...protocols.NoteKind) noteMonitor { return noteMonitor{kinds: kinds} }

func (m *noteMonitor) usesNote(kind protocols.NoteKind) bool { return slices.Contains(m.kinds, kind) }

// logPosition is a slot, and the index of a request within its batch.
type logPosition struct {
	slot  uint64
	index int
}

// appliedRequest is a client's request, and the node that has applied it first.
type appliedRequest struct {
	requestID
	node protocols.NodeID
}

// sameRequestMonitor checks "total-order".
type sameRequestMonitor struct {
	noteMonitor
	// batches holds the requests of each slot.
	batches map[uint64][]appliedRequest
	// last holds the position that each node has reported last.
	last map[protocols.NodeID]logPosition
}

func newSameRequestMonitor() monitor {
	return &sameRequestMonitor{readsNotes(protocols.Delivered, protocols.Restored), map[uint64][]appliedRequest{}, map[protocols.NodeID]logPosition{}}
}

func (m *sameRequestMonitor) onFault(s *Set) { delete(m.last, s.step.Stopped) }

func (m *sameRequestMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind == protocols.Restored {
		delete(m.last, node)
	}
	if _, isRequest := note.Value.(protocols.ClientRequest); note.Kind != protocols.Delivered || !isRequest || note.Slot == 0 {
		return
	}
	position, request := logPosition{slot: note.Slot}, requestOf(note.Value)
	if last := m.last[node]; last.slot == note.Slot {
		position.index = last.index + 1
	}
	m.last[node] = position
	if batch := m.batches[note.Slot]; position.index == len(batch) {
		m.batches[note.Slot] = append(batch, appliedRequest{request, node})
	} else if first := batch[position.index]; m.beginCheck() && first.requestID != request {
		m.violate(s, i18n.New("invariant.total-order", "Node", s.nodeName(node), "Request", request.number, "Client", uint64(request.client),
			"Slot", note.Slot, "Peer", s.nodeName(first.node), "PeerRequest", first.number, "PeerClient", uint64(first.client)))
	}
}

func (m *sameRequestMonitor) appendFacts(f *factList) {
	for _, slot := range slices.Sorted(maps.Keys(m.batches)) {
		for index, first := range m.batches[slot] {
			f.add("applied", slot, index, first.client, first.number)
		}
	}
	for _, node := range slices.Sorted(maps.Keys(m.last)) {
		f.add("last-applied", node, m.last[node].slot, m.last[node].index)
	}
}

// oneVoteMonitor checks "one-vote-a-term".
type oneVoteMonitor struct {
	noteMonitor
	candidates map[nodeTerm]protocols.NodeID
}

func newOneVoteMonitor() monitor {
	return &oneVoteMonitor{readsNotes(protocols.Promised, protocols.VotesLost), map[nodeTerm]protocols.NodeID{}}
}

func (m *oneVoteMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if note.Kind == protocols.VotesLost && note.Value == nil {
		maps.DeleteFunc(m.candidates, func(vote nodeTerm, _ protocols.NodeID) bool { return vote.node == node })
	}
	candidate, isVote := note.Value.(protocols.NodeID)
	if note.Kind != protocols.Promised || !isVote || note.Slot != 0 || !m.beginCheck() {
		return
	}
	if first, hasVoted := m.candidates[nodeTerm{node, note.Term}]; hasVoted && first != candidate {
		m.violate(s, i18n.New("invariant.second-vote", "Node", s.nodeName(node), "Term", display.Term(note.Term),
			"Candidate", s.nodeName(candidate), "First", s.nodeName(first)))
	}
	m.candidates[nodeTerm{node, note.Term}] = candidate
}

func (m *oneVoteMonitor) appendFacts(f *factList) {
	byNodeAndTerm := func(a, b nodeTerm) int { return cmp.Or(cmp.Compare(a.node, b.node), cmp.Compare(a.term, b.term)) }
	for _, vote := range slices.SortedFunc(maps.Keys(m.candidates), byNodeAndTerm) {
		f.add("voted-for", vote.node, vote.term, m.candidates[vote])
	}
}

// quorumMonitor is embedded in the monitors that count nodes. They need no size of a quorum: however a protocol counts, a
// decision is unsafe if the nodes that had no part in it can make progress by themselves.
type quorumMonitor struct {
	noteMonitor
	// supports holds who has supported what, by term or by slot.
	supports map[uint64][]support
	// mayHaveOtherMembers ends the check. Notes do not say which members were asked for a decision.
	mayHaveOtherMembers bool
}

// support is a node's vote for a leader, or its acceptance of a request.
type support struct {
	node protocols.NodeID
	choice
}

// choice is a leader or a request. It is zero if the note does not say, and then stands for any.
type choice struct {
	leader protocols.NodeID
	requestID
	// isRequest sets a no-op apart from the zero choice.
	isRequest bool
}

func (m *quorumMonitor) onRequest(command protocols.Command) {
	if _, isChange := command.(protocols.Reconfigure); isChange {
		m.mayHaveOtherMembers = true
		clear(m.supports)
	}
}

func (m *quorumMonitor) add(number uint64, s support) {
	if !m.mayHaveOtherMembers && !slices.Contains(m.supports[number], s) {
		m.supports[number] = append(m.supports[number], s)
	}
}

// othersSuffice returns the voters that have not supported a choice in a term or slot, and reports whether they can make progress.
func (m *quorumMonitor) othersSuffice(s *Set, number uint64, c choice) ([]protocols.NodeID, bool) {
	if m.mayHaveOtherMembers || !m.beginCheck() {
		return nil, false
	}
	setup := s.view.Setup()
	voters := setup.Members
	for id := 1; setup.Members == nil && id <= setup.Servers(); id++ {
		voters = append(voters, protocols.NodeID(id))
	}
	others := slices.DeleteFunc(slices.Clone(voters), func(id protocols.NodeID) bool {
		return slices.Contains(m.supports[number], support{id, c}) || slices.Contains(m.supports[number], support{node: id})
	})
	return others, setup.Protocol.GuaranteesProgress(setup.Parameters, voters, others)
}

func (m *quorumMonitor) appendFacts(f *factList) {
	f.add(m.result.Property, m.mayHaveOtherMembers)
	for _, number := range slices.Sorted(maps.Keys(m.supports)) {
		for _, s := range m.supports[number] {
			f.add(m.result.Property, number, s.node, s.leader, s.client, s.number, s.isRequest)
		}
	}
}

// electedMonitor checks "elected-by-quorum".
type electedMonitor struct{ quorumMonitor }

func newElectedMonitor() monitor {
	return &electedMonitor{quorumMonitor{noteMonitor: readsNotes(protocols.Promised, protocols.Leading), supports: map[uint64][]support{}}}
}

func (m *electedMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	switch {
	case note.Kind == protocols.Promised:
		candidate, _ := note.Value.(protocols.NodeID)
		m.add(note.Term, support{node, choice{leader: candidate}})
	case note.Kind == protocols.Leading && note.Term != 0: // The leader of term 0 is known beforehand.
		m.add(note.Term, support{node, choice{leader: node}})
		if others, suffice := m.othersSuffice(s, note.Term, choice{leader: node}); suffice {
			m.violate(s, i18n.New("invariant.elected-without-quorum", "Node", s.nodeName(node), "Term", display.Term(note.Term), "Others", s.describeNodes(others)))
		}
	}
}

// committedMonitor checks "committed-by-quorum".
type committedMonitor struct{ quorumMonitor }

func newCommittedMonitor() monitor {
	return &committedMonitor{quorumMonitor{noteMonitor: readsNotes(protocols.Accepted, protocols.Delivered), supports: map[uint64][]support{}}}
}

func (m *committedMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	_, isRequest := note.Value.(protocols.ClientRequest)
	switch entry := (choice{requestID: requestOf(note.Value), isRequest: isRequest}); {
	case note.Slot == 0:
	case note.Kind == protocols.Accepted:
		m.add(note.Slot, support{node, entry})
	case note.Kind == protocols.Delivered && entry.client != 0:
		if others, suffice := m.othersSuffice(s, note.Slot, entry); suffice {
			m.violate(s, i18n.New("invariant.committed-without-quorum", "Node", s.nodeName(node), "Slot", note.Slot, "Others", s.describeNodes(others)))
		}
	}
}

// committedEntry describes a slot that some node has applied.
type committedEntry struct {
	requests []requestID
	node     protocols.NodeID
	// term is the highest term that had had a leader by then.
	term uint64
}

// keptEntryMonitor checks "leader-keeps-committed".
type keptEntryMonitor struct {
	noteMonitor
	committed map[uint64]committedEntry
	maxTerm   uint64
}

func newKeptEntryMonitor() monitor {
	return &keptEntryMonitor{noteMonitor: readsNotes(protocols.Leading, protocols.Broadcast, protocols.Delivered), committed: map[uint64]committedEntry{}}
}

func (m *keptEntryMonitor) onNote(s *Set, node protocols.NodeID, note *protocols.Note) {
	if !m.usesNote(note.Kind) {
		return
	}
	request := requestOf(note.Value)
	_, isRequest := note.Value.(protocols.ClientRequest)
	entry, isCommitted := m.committed[note.Slot]
	m.maxTerm = max(m.maxTerm, note.Term)
	switch {
	case note.Kind == protocols.Leading, note.Slot == 0:
	case note.Kind == protocols.Delivered:
		if !isCommitted {
			entry = committedEntry{node: node, term: m.maxTerm}
		}
		if !slices.Contains(entry.requests, request) {
			entry.requests = append(entry.requests, request)
		}
		m.committed[note.Slot] = entry
	case !m.beginCheck(), !isCommitted, note.Term <= entry.term, slices.Contains(entry.requests, request):
	case isRequest: // Any other value may be a batch.
		m.violate(s, i18n.New("invariant.overwrites-committed", "Node", s.nodeName(node), "Term", display.Term(note.Term), "Slot", note.Slot, "Peer", s.nodeName(entry.node)))
	}
}

func (m *keptEntryMonitor) appendFacts(f *factList) {
	f.add("newest-term", m.maxTerm)
	for _, slot := range slices.Sorted(maps.Keys(m.committed)) {
		for _, request := range m.committed[slot].requests {
			f.add("kept", slot, m.committed[slot].term, request.client, request.number)
		}
	}
}
