package reference

import (
	"slices"
	"sync/atomic"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// Register is a system of servers that implement a register, and of clients that each write their
// own value and then read. It transcribes Stateright's examples single-copy-register.rs,
// linearizable-register.rs and paxos.rs. Servers are numbered from 0, and the clients follow them.
//
// A state has one word for each actor, which is the number of an interned endpoint, and one word
// for the clients' history. On a duplicating network, a further word holds the envelope delivered
// last. The effect of a delivery is computed once for each endpoint and then cached.
type Register struct {
	protocol         protocol
	servers, clients int
	network          networkKind

	envelopes   intern.Set[envelope]
	actorStates intern.Set[actorState]
	inboxes     intern.Interner[string, []envelope]
	// endpoints stores with each endpoint the result of computeTransitions, or 0 before it is
	// computed.
	endpoints intern.Interner[endpoint, atomic.Uint64]
	outcomes  intern.Interner[delivery, outcome]
	// histories stores with each history whether it is linearizable.
	histories intern.Interner[history, bool]
	// sendCache maps an endpoint and an envelope to the endpoint with that envelope in flight.
	sendCache intern.Memo
	// historyCache maps a history and an event to the extended history.
	historyCache intern.Memo

	// transitionsLock guards additions to transitions.
	transitionsLock intern.SpinLock
	transitions     intern.Arena[transition]
}

// protocol is the behavior of the servers of a Register.
type protocol interface {
	// start returns the state in which a server starts.
	start(self int) actorState
	// handle processes an envelope at a server. It reports whether it assigned to the server's
	// state, even if the value is the same, because Stateright counts that as a step.
	handle(self int, c *actorState, e envelope, out *outbox) (affected bool)
	// kinds names the messages between servers.
	kinds() []string
	// describeServer formats a server's state.
	describeServer(c *actorState) string
	// describeMessage formats a message between servers.
	describeMessage(e envelope) string
}

// endpoint holds the numbers of an actor's interned state and inbox. The inbox number is shifted
// left by endpointFlagBits to make room for flags.
type endpoint struct{ state, inbox uint32 }

const (
	// flagValueChosen marks an endpoint whose inbox has a GetOk message with a written value.
	flagValueChosen  = 1 << iota
	endpointFlagBits = iota
)

// inboxOf returns the messages in flight to an endpoint.
func (m *Register) inboxOf(s endpoint) inbox { return m.inboxes.At(s.inbox >> endpointFlagBits) }

// transition is the effect of delivering one message at an endpoint. It holds the numbers of the
// new endpoint and of the handler's outcome.
type transition struct{ endpoint, outcome uint32 }

// delivery holds the numbers of an interned actor state and of the envelope that the actor
// receives.
type delivery struct{ state, envelope uint32 }

// outcome is the result of running an actor's handler on one envelope. It does not depend on the
// other messages in flight.
type outcome struct {
	state    uint32
	envelope uint32 // the envelope that was handled
	kind     uint8
	noop     bool
	// event is the event to record in the history, or 0 for none.
	event uint32
	sent  []outgoing
}

// outgoing holds the receiver and the number of an interned envelope that a handler sent.
type outgoing struct{ to, envelope uint32 }

func newRegister(p modeldef.Values, protocol protocol) *Register {
	network := networkKind(slices.Index(networkNames, p["network"]))
	return &Register{protocol: protocol, servers: p.Int("servers"), clients: p.Int("clients"), network: network}
}

// Width returns the number of words in a state.
func (m *Register) Width() int {
	if m.network == unorderedDuplicating {
		return m.servers + m.clients + 2
	}
	return m.servers + m.clients + 1
}

// Expander returns the successor generator for one worker.
func (m *Register) Expander() explore.Expander { return m }

// Bytes returns the memory used by interned values.
func (m *Register) Bytes() uint64 {
	return m.envelopes.Bytes() + m.actorStates.Bytes() + m.inboxes.Bytes() + m.endpoints.Bytes() + m.outcomes.Bytes() +
		m.histories.Bytes() + m.sendCache.Bytes() + m.historyCache.Bytes() + m.transitions.Bytes()
}

// Archive writes the interned values to a checkpoint, or reads them from one.
func (m *Register) Archive(a *intern.Archive) {
	m.envelopes.Archive(a)
	m.actorStates.Archive(a)
	m.inboxes.Archive(a)
	m.endpoints.ArchiveKeys(a, func(endpoint) (moves atomic.Uint64, err error) { return })
	m.histories.Archive(a)
}

// Properties returns the properties that the search checks.
func (m *Register) Properties() []explore.Property {
	return []explore.Property{
		{Name: "linearizable", Statement: i18n.New("explore.register.linearizable")},
		{
			Name: "value chosen", Statement: i18n.New("explore.register.chosen"),
			Expectation: explore.Sometimes,
		},
	}
}

// Matches returns the invariants that a state violates and the goals that it reaches, as bits.
func (m *Register) Matches(state []uint32) uint64 {
	actors := m.servers + m.clients
	var matches uint64
	if !m.histories.At(state[actors]) {
		matches |= 1
	}
	for _, id := range state[m.servers:actors] {
		if m.endpoints.Key(id).inbox&flagValueChosen != 0 {
			return matches | 2
		}
	}
	return matches
}

// Initial implements explore.Expander. In the initial state, every client has sent its write.
func (m *Register) Initial(b *explore.Batch) {
	state := b.Reserve()
	actors := m.servers + m.clients
	boxes := make([]inbox, actors)
	var h history
	for client := range m.clients {
		self := m.servers + client
		request := uint32(self)
		e := makeEnvelope(self, self%m.servers, putMessage, payload(request, uint32(client)+1))
		boxes[e.to()] = m.network.add(boxes[e.to()], e)
		h.invoke(client, false)
	}
	for actor := range actors {
		start := actorState{pendingRequest: uint32(actor)} // A client's first request ID is its own number.
		if actor < m.servers {
			start = m.protocol.start(actor)
		}
		state[actor] = m.internEndpoint(m.actorStates.Intern(start), boxes[actor])
	}
	state[actors] = m.internHistory(h)
	if m.network == unorderedDuplicating {
		state[actors+1] = m.envelopes.Intern(0) // No envelope has been delivered yet.
	}
	b.Add(0)
}

// Expand implements explore.Expander. Each delivery that Stateright counts as a step gives one
// successor.
func (m *Register) Expand(state []uint32, b *explore.Batch) {
	for actor := range m.servers + m.clients {
		m.expandActor(state, actor, b)
	}
}

// expandActor adds the steps of one actor.
func (m *Register) expandActor(state []uint32, actor int, b *explore.Batch) {
	actors := m.servers + m.clients
	first, moves := m.transitionsAt(state[actor])
	for i := range moves {
		v := m.transitions.At(first + i)
		o := m.outcomes.Ref(v.outcome)
		successor := b.Reserve()
		copy(successor, state)
		successor[actor] = v.endpoint
		for _, s := range o.sent {
			successor[s.to] = m.addInFlight(successor[s.to], s.envelope)
		}
		if o.event != 0 {
			successor[actors] = m.record(state[actors], o.event)
		}
		if m.network == unorderedDuplicating {
			successor[actors+1] = o.envelope
		}
		if b.NeedsActors() {
			b.SetActor(actor, m.affectedActors(o))
		}
		b.Add(explore.Label(o.kind) | explore.Label(o.envelope)<<8)
	}
}

// internEndpoint returns the number of the endpoint with the given actor state and inbox.
func (m *Register) internEndpoint(stateID uint32, box inbox) uint32 {
	s := endpoint{stateID, internSlice(&m.inboxes, box) << endpointFlagBits}
	if slices.ContainsFunc(box, func(e envelope) bool { return e.kind() == getOkMessage && e.value() != 0 }) {
		s.inbox |= flagValueChosen
	}
	return m.endpoints.Intern(s, 0, func() (moves atomic.Uint64) { return })
}

// transitionsAt returns the index of an endpoint's first transition in m.transitions, and the
// number of its transitions.
func (m *Register) transitionsAt(id uint32) (first, count uint32) {
	known := m.endpoints.Ref(id)
	moves := known.Load()
	if moves == 0 { // Two workers may compute equal transitions, which is harmless.
		moves = m.computeTransitions(m.endpoints.Key(id))
		known.Store(moves)
	}
	return uint32(moves>>16 - 1), uint32(moves & 0xffff)
}

// computeTransitions appends an endpoint's transitions to m.transitions. It returns 1 plus the
// first index, shifted left by 16 bits, with the count in the low bits.
func (m *Register) computeTransitions(at endpoint) uint64 {
	box := m.inboxOf(at)
	var found []transition
	for i, e := range box {
		if !m.network.canDeliver(box, i) {
			continue
		}
		number := m.internOutcome(at.state, e)
		if o := m.outcomes.Ref(number); !o.noop || m.network == ordered {
			found = append(found, transition{m.internEndpoint(o.state, m.network.afterDelivery(box, i)), number})
		}
	}
	m.transitionsLock.Lock()
	defer m.transitionsLock.Unlock()
	first := uint64(m.transitions.Len())
	for _, v := range found {
		_, successor := m.transitions.Add()
		*successor = v
	}
	return (first+1)<<16 | uint64(len(found))
}

// internOutcome returns the number of the outcome of handling an envelope in the given actor state.
// It runs the handler on first use.
func (m *Register) internOutcome(stateID uint32, e envelope) uint32 {
	envelopeID := m.envelopes.Intern(e)
	const sentBytes = 16 // bytes
	return m.outcomes.Intern(delivery{stateID, envelopeID}, sentBytes, func() outcome {
		o := outcome{envelope: envelopeID, kind: uint8(e.kind())}
		c, out := m.actorStates.At(stateID), outbox{self: e.to()}
		var affected bool
		if out.self < m.servers {
			affected = m.protocol.handle(out.self, &c, e, &out)
		} else {
			affected, o.event = m.handleClient(out.self, &c, e, &out)
		}
		o.noop, o.state = !affected && len(out.sent) == 0, m.actorStates.Intern(c)
		for _, e := range out.sent {
			o.sent = append(o.sent, outgoing{uint32(e.to()), m.envelopes.Intern(e)})
		}
		return o
	})
}

// addInFlight returns the number of the endpoint that results from adding an envelope to an
// endpoint's inbox.
func (m *Register) addInFlight(id, envelopeID uint32) uint32 {
	if known, ok := m.sendCache.Get(id, envelopeID); ok {
		return known
	}
	before := m.endpoints.Key(id)
	after := m.internEndpoint(before.state, m.network.add(m.inboxOf(before), m.envelopes.At(envelopeID)))
	m.sendCache.Put(id, envelopeID, after)
	return after
}

// internHistory returns the number of a history, and checks its linearizability if it is new.
func (m *Register) internHistory(h history) uint32 {
	return m.histories.Intern(h, 0, h.isLinearizable)
}

// record returns the number of the history that results from appending an event to history id.
func (m *Register) record(id, event uint32) uint32 {
	return m.historyCache.GetOrCompute(id, event, func() uint32 {
		h, client := m.histories.Key(id), int(event&0xff)
		h.complete(client, uint8(event>>8))
		if event&invokesRead != 0 {
			h.invoke(client, true)
		}
		return m.internHistory(h)
	})
}
