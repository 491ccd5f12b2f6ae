package reference

import (
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// Each delivery is a step of its receiver (explore.Reducible). Steps of different actors are
// independent, with two exceptions. Steps in which clients record something are dependent:
// the history shows which operations were over when another began. And on a duplicating
// network the state holds the envelope delivered last, so every step depends on every
// other, and nothing is reduced.

// WhyIrreducible implements explore.Irreducible.
func (m *Register) WhyIrreducible() i18n.Message {
	if m.network != dup {
		return i18n.Message{}
	}
	return i18n.New("explore.irreducible.duplicating-network")
}

// ActorCount implements explore.Reducible.
func (m *Register) ActorCount() int { return m.servers + m.clients }

// touched returns the actors an outcome touches: the receivers of its messages and, if a client
// records something, the other clients.
func (m *Register) touched(o *outcome) uint32 {
	var mask uint32
	for _, s := range o.sent {
		mask |= 1 << s.to
	}
	if o.event != 0 {
		mask |= (1<<m.clients - 1) << m.servers
	}
	return mask
}

// ExpandActor implements explore.Reducible.
func (m *Register) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	m.expandActor(state, actor, b)
	return true
}

// Project implements explore.Reducible: the history affects nobody, nor do the messages in
// flight to the idle actor, except whether a sender has any.
func (m *Register) Project(state []uint32, actor int) {
	state[m.servers+m.clients] = 0
	if m.network == nondup {
		state[actor] = 0
	}
}

// ExpandOthers implements explore.Reducible.
func (m *Register) ExpandOthers(state []uint32, actor int, b *explore.Batch) (touched bool) {
	for other, id := range state[:m.servers+m.clients] {
		if other == actor {
			continue
		}
		first, moves := m.movesAt(id)
		for i := range moves {
			v := m.moves.At(first + i)
			o := m.outcomes.Ref(v.outcome)
			if o.event != 0 && actor >= m.servers {
				return true
			}
			room := b.Reserve()
			copy(room, state)
			room[other] = v.site
			for _, s := range o.sent {
				switch {
				case int(s.to) != actor:
					room[s.to] = m.add(room[s.to], s.letter)
				case m.network == nondup || !m.waits(state[actor], other):
					return true
				}
			}
			b.Add(0)
		}
	}
	return false
}

// waits reports whether a message from a sender is in flight to a site.
func (m *Register) waits(id uint32, sender int) bool {
	return slices.ContainsFunc(m.under(m.sites.Key(id)), func(e envelope) bool { return e.from() == sender })
}
