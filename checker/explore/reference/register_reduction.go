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

// WhyIrreducible explains why partial-order reduction has no effect, or returns the zero Message.
func (m *Register) WhyIrreducible() i18n.Message {
	if m.network != unorderedDuplicating {
		return i18n.Message{}
	}
	return i18n.New("explore.irreducible.duplicating-network")
}

// ActorCount returns the number of actors for partial-order reduction.
func (m *Register) ActorCount() int { return m.servers + m.clients }

// affectedActors returns the actors that an outcome affects: the receivers of its messages and, if
// it records a history event, all clients.
func (m *Register) affectedActors(o *outcome) uint32 {
	var mask uint32
	for _, s := range o.sent {
		mask |= 1 << s.to
	}
	if o.event != 0 {
		mask |= (1<<m.clients - 1) << m.servers
	}
	return mask
}

// ExpandActor adds the successors for the enabled steps of one actor.
func (m *Register) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	m.expandActor(state, actor, b)
	return true
}

// Project implements explore.Reducible. It clears the history, which influences no step. On an
// unordered network it also clears the idle actor's endpoint.
func (m *Register) Project(state []uint32, actor int) {
	state[m.servers+m.clients] = 0
	if m.network == unorderedNonDuplicating {
		state[actor] = 0
	}
}

// ExpandOthers adds the steps of all other actors, and reports whether one affects this actor.
func (m *Register) ExpandOthers(state []uint32, actor int, b *explore.Batch) (affected bool) {
	for other, id := range state[:m.servers+m.clients] {
		if other == actor {
			continue
		}
		first, moves := m.transitionsAt(id)
		for i := range moves {
			v := m.transitions.At(first + i)
			o := m.outcomes.Ref(v.outcome)
			if o.event != 0 && actor >= m.servers {
				return true
			}
			successor := b.Reserve()
			copy(successor, state)
			successor[other] = v.endpoint
			for _, s := range o.sent {
				switch {
				case int(s.to) != actor:
					successor[s.to] = m.addInFlight(successor[s.to], s.envelope)
				case m.network == unorderedNonDuplicating || !m.hasMessageFrom(state[actor], other):
					return true
				}
			}
			b.Add(0)
		}
	}
	return false
}

// hasMessageFrom reports whether a message from the given sender is in flight to an endpoint.
func (m *Register) hasMessageFrom(id uint32, sender int) bool {
	return slices.ContainsFunc(m.inboxOf(m.endpoints.Key(id)), func(e envelope) bool { return e.from() == sender })
}
