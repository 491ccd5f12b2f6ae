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

// WhyIrreducible explains why partial-order reduction cannot skip any step on a duplicating
// network: the state includes the message delivered last, so no two steps commute. For other
// networks it returns the zero Message.
func (m *Register) WhyIrreducible() i18n.Message {
	if m.network != unorderedDuplicating {
		return i18n.Message{}
	}
	return i18n.New("explore.irreducible.duplicating-network")
}

// ActorCount returns the number of processes among which partial-order reduction divides the steps:
// the servers and the clients.
func (m *Register) ActorCount() int { return m.servers + m.clients }

// affectedActors returns, for partial-order reduction, a bit mask of the processes that one run of
// a message handler affects. These are the receivers of the messages that it sent and, if it
// completed a client operation, all clients.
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

// ExpandActor adds to the buffer b the successor states in which the server or client with index
// actor receives a message. The result is always true, which tells partial-order reduction that it
// may explore these steps alone and postpone those of other processes.
func (m *Register) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	m.expandActor(state, actor, b)
	return true
}

// Project simplifies a state in place for partial-order reduction, which explores what the other
// processes can do while one process waits. actor is the index of the waiting process. Project
// erases what does not matter for that question: the history of client operations and, on an
// unordered network without duplicates, the waiting process's own state and inbox.
func (m *Register) Project(state []uint32, actor int) {
	state[m.servers+m.clients] = 0
	if m.network == unorderedNonDuplicating {
		state[actor] = 0
	}
}

// ExpandOthers adds to the buffer b the successors for the steps of all processes except actor. It
// reports whether one of these steps affects actor, for example by sending it a message.
// Partial-order reduction uses it to look ahead.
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

// hasMessageFrom reports whether a message from the given sender is in flight to a certain server
// or client. That receiver is given by endpointID, the number under which its local state and
// incoming messages are interned in m.endpoints.
func (m *Register) hasMessageFrom(endpointID uint32, sender int) bool {
	return slices.ContainsFunc(m.inboxOf(m.endpoints.Key(endpointID)), func(e envelope) bool { return e.from() == sender })
}
