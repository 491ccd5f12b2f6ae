package invariant

import (
	"bytes"
	"cmp"
	"encoding/binary"
	"maps"
	"slices"
	"strconv"

	"quorumlab/checker/verdict"
	"quorumlab/protocols"
)

// AppendState appends a canonical encoding of the invariant checkers' state to dst, and returns the
// result. The model checker uses it to recognize states that it has visited: two Sets with the same
// invariants and equal encodings give the same verdicts on any further steps. The callback `encode`
// must append the canonical bytes of a value, such as a proposed command.
//
// The encoding does not depend on the order of independent steps. It omits times, details that
// appear only in explanations (such as step numbers), and the locks and account balances that can
// be read from the nodes.
func (s *Set) AppendState(dst []byte, encode func(dst []byte, value any) []byte) []byte {
	f := &factList{encode: encode, data: dst, spans: make([]span, 0, 16)}
	for _, r := range s.monitors {
		if result := &r.base().result; result.Status == verdict.Violated {
			f.add("violated", result.Property) // The monitor's other state no longer matters.
		} else {
			r.appendFacts(f)
		}
	}
	if !s.unknownPosition.IsZero() {
		f.add("lost")
	}
	if s.hasSubscribers(topicDeliveries) {
		s.tree.appendFacts(f)
	}
	if s.hasSubscribers(topicBallots) {
		s.ballots.appendFacts(f)
	}
	if s.commits != nil {
		s.commits.appendFacts(f, len(s.view.Setup().Names))
	}
	return f.sortedBytes(len(dst))
}

// factList builds the encoding of the invariant checkers' state, by which the model checker tells
// states apart. It collects facts, such as "n1 promised ballot 3", as byte strings in any order,
// and sorts them at the end.
type factList struct {
	// encode appends the canonical encoding of an arbitrary value, such as a proposed command, to
	// dst.
	encode func(dst []byte, value any) []byte
	// data holds the encoded facts about the invariant checkers' state, such as "n1 promised ballot
	// 3", one after another.
	data []byte
	// spans holds the start and end offset in data of each encoded fact.
	spans []span
}

// span is a range of bytes [from, to). The state of the invariant checkers is encoded as a list of
// byte strings in one buffer, and a span locates one of them.
type span struct{ from, to int }

// add starts a new fact in the encoding of the invariant checkers' state. A fact is a tuple of the
// given integers, bools and strings, such as ("promised", slot, ballot).
func (f *factList) add(parts ...any) {
	f.spans = append(f.spans, span{from: len(f.data)})
	f.extend(parts...)
}

// extend appends values to the last tuple of f. The list f encodes the invariant checkers' state as
// tuples, so that the model checker can tell states apart. Each value must be an integer, a bool or
// a string; other types panic. This restriction keeps the arguments from escaping to the heap.
func (f *factList) extend(parts ...any) {
	for _, part := range parts {
		switch p := part.(type) {
		case uint64:
			f.data = binary.AppendUvarint(f.data, p)
		case protocols.NodeID:
			f.data = binary.AppendUvarint(f.data, uint64(p))
		case protocols.ClientID:
			f.data = binary.AppendUvarint(f.data, uint64(p))
		case int:
			f.data = binary.AppendVarint(f.data, int64(p))
		case int32:
			f.data = binary.AppendVarint(f.data, int64(p))
		case string:
			f.data = append(binary.AppendUvarint(f.data, uint64(len(p))), p...)
		case bool:
			f.data = strconv.AppendBool(f.data, p)
		default:
			panic("invariant: a part of a fact has an unsupported type; use appendValue")
		}
	}
	f.spans[len(f.spans)-1].to = len(f.data)
}

// appendValue adds v, an arbitrary value such as a proposed command, as one more element of the
// last tuple in f. f is a list of tuples that encodes the invariant checkers' state for the model
// checker.
func (f *factList) appendValue(v any) {
	f.data = f.encode(f.data, v)
	f.spans[len(f.spans)-1].to = len(f.data)
}

// sortedBytes finishes encoding the state of the invariant checkers, and returns the bytes. The
// state was collected as a list of byte strings (facts). These are sorted, deduplicated and
// prefixed with their lengths, so that equal states get equal encodings. The parameter is the
// length of a prefix of f.data that belongs to the caller and is left unchanged.
func (f *factList) sortedBytes(keep int) []byte {
	fact := func(s span) []byte { return f.data[s.from:s.to] }
	slices.SortFunc(f.spans, func(a, b span) int { return bytes.Compare(fact(a), fact(b)) })
	end := len(f.data)
	for i, s := range f.spans {
		if i == 0 || !bytes.Equal(fact(s), fact(f.spans[i-1])) {
			f.data = append(binary.AppendUvarint(f.data, uint64(s.to-s.from)), fact(s)...)
		}
	}
	return append(f.data[:keep], f.data[end:]...)
}

// appendFacts adds this checker's state to f, so that the model checker can compare it with other
// states. The state consists of the transactions that were broadcast, the sequences in which they
// were delivered, and how far each node has got in its sequence.
func (dt *deliveryTree) appendFacts(f *factList) {
	for tx := 1; tx < len(dt.transactions); tx++ {
		if t := &dt.transactions[tx]; t.primary != 0 {
			before := &dt.transactions[t.previous]
			f.add("broadcast", dt.primaries[t.primary].node, t.term, t.slot, before.slot)
			f.appendValue(t.value)
			f.appendValue(before.value)
		}
	}
	for i := range dt.primaries {
		if p := &dt.primaries[i]; i > 0 && !p.startKnown { // A known start is not a fact: primary-integrity has already checked it.
			f.add("displaced", p.node, p.term)
		}
	}
	for i := range dt.branches {
		b := &dt.branches[i]
		if i > 0 {
			f.add("parts", i, b.from.branch, b.from.depth)
		}
		for at, it := range b.deliveries {
			t := &dt.transactions[it.tx]
			f.add("delivered", i, at, t.term, t.slot)
			f.appendValue(t.value)
		}
	}
	for i, n := range dt.cursors {
		if n.at.depth+n.previous.branch > 0 || n.unknown {
			f.add("at", i, n.at.branch, n.at.depth, n.previous.branch, n.unknown)
		}
	}
}

// appendFacts appends the recorded Paxos proposals, votes, promises, disk losses and configurations
// to f. The model checker includes f in its state, to tell states apart.
func (l *ballotLog) appendFacts(f *factList) {
	for _, slot := range slices.Sorted(maps.Keys(l.slots)) {
		d := l.slots[slot]
		for _, p := range d.proposals {
			f.add("proposed", slot, p.ballot)
			f.appendValue(p.value)
		}
		for _, v := range d.votes {
			f.add("accepted", slot, v.ballot, v.node, v.losses)
			f.appendValue(v.value)
		}
		if d.chosen != nil {
			f.add("chosen", slot)
			f.appendValue(d.chosen.value)
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(l.promises), func(a, b promise) int {
		return cmp.Or(cmp.Compare(a.slot, b.slot), cmp.Compare(a.ballot, b.ballot), cmp.Compare(a.node, b.node), cmp.Compare(a.losses, b.losses))
	}) {
		f.add("promised", p.slot, p.ballot, p.node, p.losses)
	}
	for _, node := range slices.Sorted(maps.Keys(l.diskLosses)) {
		f.add("losses", node, l.diskLosses[node])
	}
	for _, c := range l.configurations {
		f.add("configured", c.from)
		f.appendValue(c.members)
	}
	f.add("ballots", l.promisesPerSlot, l.maxChosenSlot)
}

// appendFacts appends to f every vote and decision that the nodes 1 to nodeCount have made on a
// transaction. The model checker compares such lists to decide whether two states are the same.
func (c *commitTracker) appendFacts(f *factList, nodeCount int) {
	f.add("faulty", c.hadFault)
	for _, t := range c.transactions {
		f.add("transaction", t.id, t.started, t.timedOut)
		for _, node := range t.participants {
			f.extend("with", node)
		}
		for node := protocols.NodeID(1); int(node) <= nodeCount; node++ {
			if b := t.voteOf(node); b != nil {
				locks := 0 // The number of locks matters only while the participant is in doubt.
				if b.isInDoubt() {
					locks = max(b.locks, 1)
				}
				f.extend("voted", node, b.vote, locks)
			}
			for _, d := range t.decisions {
				if d.node == node {
					f.extend("decided", node, d.outcome)
				}
			}
		}
	}
}

// appendFacts encodes this checker's state, the first leader of each epoch, into f. The model
// checker uses that encoding to tell whether it has seen a state before.
func (m *epochLeaderMonitor) appendFacts(f *factList) {
	for _, term := range slices.Sorted(maps.Keys(m.leaders)) {
		f.add("leads", term, m.leaders[term].node)
	}
}

// appendFacts encodes this checker's state into f, so that the model checker can tell whether it
// has seen a state before. The state consists of the acknowledged requests, the terms that have had
// a leader, and the disks that were lost.
func (m *durabilityMonitor) appendFacts(f *factList) {
	for _, a := range m.acks {
		f.add("acked", a.client, a.number, a.term)
	}
	for _, term := range slices.Sorted(maps.Keys(m.terms)) {
		f.add("established", term)
	}
	for _, node := range slices.Sorted(maps.Keys(m.positionAtDiskLoss)) {
		f.add("forgotten", node, m.positionAtDiskLoss[node].branch, m.positionAtDiskLoss[node].depth)
	}
}

// appendFacts adds the current holder of each lock to f, the encoding by which the model checker
// tells states apart.
func (m *lockMonitor) appendFacts(f *factList) {
	for _, lock := range slices.Sorted(maps.Keys(m.holders)) {
		f.add("holds", lock, m.holders[lock].node, m.holders[lock].session)
	}
}

// appendFacts adds each resource's highest accepted fencing token, and the holder of each token, to
// f, the encoding by which the model checker tells states apart.
func (m *fencingMonitor) appendFacts(f *factList) {
	for _, resource := range slices.Sorted(maps.Keys(m.highest)) {
		f.add("admitted", resource, m.highest[resource].token)
	}
	for _, g := range slices.SortedFunc(maps.Keys(m.holders), func(a, b lockToken) int {
		return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.token, b.token))
	}) {
		f.add("granted", g.lock, g.token, m.holders[g].node, m.holders[g].session)
	}
}

// appendFacts appends the monitor's state to f: for each scheduled run of a job, whether it is due
// and how often it was executed. The model checker includes f in its state, to tell states apart.
func (m *jobMonitor) appendFacts(f *factList) {
	for _, job := range m.runs {
		f.add("job", job.job, job.dueMillis, job.due, job.doneCount)
	}
}
