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

// AppendState appends everything that later verdicts depend on, as canonical bytes: sets with the
// same invariants and the same facts reach the same verdicts, whatever follows. So the
// explorer, which reaches the same state by many paths, judges it once. The facts exclude
// when and by whom something was first done, which is reported but decides nothing. They
// also exclude what can be read from the nodes at any time (their resources), and what
// belongs to Time. encode appends the canonical bytes of a value.
//
// AppendState are unordered, so that independent steps lead to the same facts.
func (s *Set) AppendState(dst []byte, encode func(dst []byte, value any) []byte) []byte {
	f := &facts{encode: encode, text: dst, all: make([]span, 0, 16)}
	for _, r := range s.rules {
		if finding := &r.state().finding; finding.Status == verdict.Violated {
			f.add("violated", finding.Property) // nothing more depends on it
		} else {
			r.tell(f)
		}
	}
	if s.lost != "" {
		f.add("lost")
	}
	if s.heeds(deliveries) {
		s.history.tell(f)
	}
	if s.heeds(ballots) {
		s.ledger.tell(f)
	}
	if s.commitment != nil {
		s.commitment.tell(f, len(s.view.Setup().Names))
	}
	return f.sorted(len(dst))
}

// facts are gathered in any order.
type facts struct {
	encode func(dst []byte, value any) []byte
	text   []byte // of one after the other
	all    []span
}

// span is a fact's position in the text.
type span struct{ from, to int }

// add adds a fact.
func (f *facts) add(parts ...any) {
	f.all = append(f.all, span{from: len(f.text)})
	f.more(parts...)
}

// more adds parts to the last fact: numbers, truth values and texts. (None of them escapes to
// the heap: there are many.)
func (f *facts) more(parts ...any) {
	for _, part := range parts {
		switch p := part.(type) {
		case uint64:
			f.text = binary.AppendUvarint(f.text, p)
		case protocols.NodeID:
			f.text = binary.AppendUvarint(f.text, uint64(p))
		case protocols.ClientID:
			f.text = binary.AppendUvarint(f.text, uint64(p))
		case int:
			f.text = binary.AppendVarint(f.text, int64(p))
		case int32:
			f.text = binary.AppendVarint(f.text, int64(p))
		case string:
			f.text = append(binary.AppendUvarint(f.text, uint64(len(p))), p...)
		case bool:
			f.text = strconv.AppendBool(f.text, p)
		default:
			panic("checker: a part of a fact that is a value")
		}
	}
	f.all[len(f.all)-1].to = len(f.text)
}

// value adds what a note holds to the last fact.
func (f *facts) value(v any) {
	f.text = f.encode(f.text, v)
	f.all[len(f.all)-1].to = len(f.text)
}

// sorted returns the text with the facts, which begin at from, sorted and deduplicated.
func (f *facts) sorted(from int) []byte {
	fact := func(s span) []byte { return f.text[s.from:s.to] }
	slices.SortFunc(f.all, func(a, b span) int { return bytes.Compare(fact(a), fact(b)) })
	end := len(f.text)
	for i, s := range f.all {
		if i == 0 || !bytes.Equal(fact(s), fact(f.all[i-1])) {
			f.text = append(binary.AppendUvarint(f.text, uint64(s.to-s.from)), fact(s)...)
		}
	}
	return append(f.text[:from], f.text[end:]...)
}

func (h *history) tell(f *facts) {
	for tx := 1; tx < len(h.transactions); tx++ {
		if t := &h.transactions[tx]; t.primary != 0 {
			before := &h.transactions[t.previous]
			f.add("broadcast", h.primaries[t.primary].node, t.term, t.slot, before.slot)
			f.value(t.value)
			f.value(before.value)
		}
	}
	for i := range h.primaries {
		if p := &h.primaries[i]; i > 0 && !p.placed { // else it had delivered what was delivered of earlier terms
			f.add("displaced", p.node, p.term)
		}
	}
	for i := range h.branches {
		b := &h.branches[i]
		if i > 0 {
			f.add("parts", i, b.from.branch, b.from.depth)
		}
		for at, it := range b.items {
			t := &h.transactions[it.tx]
			f.add("delivered", i, at, t.term, t.slot)
			f.value(t.value)
		}
	}
	for i, n := range h.nodes {
		if n.at.depth+n.before.branch > 0 || n.lost {
			f.add("at", i, n.at.branch, n.at.depth, n.before.branch, n.lost)
		}
	}
}

func (l *ledger) tell(f *facts) {
	for _, slot := range slices.Sorted(maps.Keys(l.slots)) {
		d := l.slots[slot]
		for _, p := range d.proposals {
			f.add("proposed", slot, p.ballot)
			f.value(p.value)
		}
		for _, v := range d.votes {
			f.add("accepted", slot, v.ballot, v.node, v.losses)
			f.value(v.value)
		}
		if d.chosen != nil {
			f.add("chosen", slot)
			f.value(d.chosen.value)
		}
	}
	for _, p := range slices.SortedFunc(maps.Keys(l.promises), func(a, b promise) int {
		return cmp.Or(cmp.Compare(a.slot, b.slot), cmp.Compare(a.ballot, b.ballot), cmp.Compare(a.node, b.node), cmp.Compare(a.losses, b.losses))
	}) {
		f.add("promised", p.slot, p.ballot, p.node, p.losses)
	}
	for _, node := range slices.Sorted(maps.Keys(l.losses)) {
		f.add("losses", node, l.losses[node])
	}
	for _, c := range l.configurations {
		f.add("configured", c.from)
		f.value(c.members)
	}
	f.add("ballots", l.apart, l.chosenMax)
}

func (c *commitment) tell(f *facts, nodes int) {
	f.add("faulty", c.faulty)
	for _, t := range c.transactions {
		f.add("transaction", t.number, t.begun, t.timedOut)
		for _, node := range t.participants {
			f.more("with", node)
		}
		for node := protocols.NodeID(1); int(node) <= nodes; node++ {
			if b := t.vote(node); b != nil {
				locks := 0 // nobody asks for those of others
				if b.doubtful() {
					locks = max(b.locks, 1)
				}
				f.more("voted", node, b.text, locks)
			}
			for _, d := range t.fates {
				if d.node == node {
					f.more("decided", node, d.text)
				}
			}
		}
	}
}

func (r *reignRule) tell(f *facts) {
	for _, term := range slices.Sorted(maps.Keys(r.leaders)) {
		f.add("leads", term, r.leaders[term].node)
	}
}

func (r *durability) tell(f *facts) {
	for _, a := range r.acks {
		f.add("told", a.client, a.number, a.term)
	}
	for _, term := range slices.Sorted(maps.Keys(r.terms)) {
		f.add("established", term)
	}
	for _, node := range slices.Sorted(maps.Keys(r.forgotten)) {
		f.add("forgotten", node, r.forgotten[node].branch, r.forgotten[node].depth)
	}
}

func (r *exclusion) tell(f *facts) {
	for _, lock := range slices.Sorted(maps.Keys(r.holders)) {
		f.add("holds", lock, r.holders[lock].node, r.holders[lock].session)
	}
}

func (r *fencing) tell(f *facts) {
	for _, resource := range slices.Sorted(maps.Keys(r.highest)) {
		f.add("admitted", resource, r.highest[resource].token)
	}
	for _, g := range slices.SortedFunc(maps.Keys(r.granted), func(a, b grant) int {
		return cmp.Or(cmp.Compare(a.lock, b.lock), cmp.Compare(a.token, b.token))
	}) {
		f.add("granted", g.lock, g.token, r.granted[g].node, r.granted[g].session)
	}
}

func (r *jobs) tell(f *facts) {
	for _, job := range r.all {
		f.add("job", job.job, job.instant, job.due, job.done)
	}
}
