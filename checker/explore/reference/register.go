package reference

import (
	"slices"
	"sync/atomic"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
	"quorumlab/protocols/i18n"
)

// Register is a model of servers that implement a read/write register, and of clients that each
// write their own value and then read. It transcribes the examples single-copy-register.rs,
// linearizable-register.rs and paxos.rs of the Stateright model checker. Servers are numbered from
// 0, and the clients follow them.
//
// A state is a vector with one number for each server or client, which stands for its local state
// and the messages in flight to it, and one number for the clients' history. On a duplicating
// network, a further number stands for the message delivered last. The effect of each delivery is
// computed once and then cached.
type Register struct {
	protocol         protocol
	servers, clients int
	network          networkKind

	envelopes   intern.Set[envelope]
	actorStates intern.Set[actorState]
	inboxes     intern.Interner[string, []envelope]
	// endpoints assigns an ID to each distinct combination of a server's or client's local state
	// and its inbox. With the ID it stores where, in the field transitions, the results of
	// delivering the inbox's messages are cached. That location is 0 until computeTransitions has
	// run.
	endpoints intern.Interner[endpoint, atomic.Uint64]
	// outcomes caches what a message handler does for a given local state and message.
	outcomes intern.Interner[delivery, outcome]
	// histories stores with each history whether it is linearizable.
	histories intern.Interner[history, bool]
	// sendCache caches the results of addInFlight, which adds a message to a process's inbox.
	sendCache intern.Memo
	// historyCache maps a history and a client's completed operation to the extended history.
	historyCache intern.Memo

	// transitionsLock guards additions to transitions.
	transitionsLock intern.SpinLock
	// transitions holds the cached results of message deliveries.
	transitions intern.Arena[transition]
}

// protocol is the algorithm that the servers run in the read/write register model: a single copy
// per server, ABD or Paxos.
type protocol interface {
	// start returns the state in which a server starts.
	start(self int) actorState
	// handle processes a message at a server. It reports whether it assigned to the server's state,
	// even if the value is the same, because the Stateright model checker counts that as a step.
	handle(self int, c *actorState, e envelope, out *outbox) (affected bool)
	// kinds names the messages between servers.
	kinds() []string
	// describeServer formats a server's state.
	describeServer(c *actorState) string
	// describeMessage formats a message between servers.
	describeMessage(e envelope) string
}

// endpoint is the local state of one server or client, together with its inbox, the messages in
// flight to it. Both are stored as indexes into tables of distinct values. The inbox's index is
// shifted left by endpointFlagBits to make room for flags.
type endpoint struct{ state, inbox uint32 }

// The model represents the set of messages in flight to one server or client by a number. The low
// bits of that number hold flags about the messages, so that properties can be checked without
// looking at them. flagValueChosen is the only flag, and endpointFlagBits is the number of flag
// bits.
const (
	// flagValueChosen says that a reply to a read, carrying a written value, is in flight to the
	// process.
	flagValueChosen  = 1 << iota
	endpointFlagBits = iota
)

// inboxOf returns the messages in flight to s, which is one server or client of the model.
func (m *Register) inboxOf(s endpoint) inbox { return m.inboxes.At(s.inbox >> endpointFlagBits) }

// transition is the cached effect of delivering one message to a server or client. endpoint is the
// ID in Register.endpoints of the receiver's new local state and remaining incoming messages.
// outcome is the ID in Register.outcomes of what the receiver's message handler did.
type transition struct{ endpoint, outcome uint32 }

// delivery is the cache key for running a message handler: the numbers under which the receiver's
// local state and the received message are interned.
type delivery struct{ state, envelope uint32 }

// outcome is the result of running a server's or client's handler on one message: its new local
// state, the messages that it sent, and any operation that completed. It does not depend on the
// other messages in flight.
type outcome struct {
	state    uint32
	envelope uint32 // the envelope that was handled
	kind     uint8
	// noop is true if the handler neither wrote to the local state nor sent a message.
	noop bool
	// event encodes the client operation that completed, or is 0 if none did.
	event uint32
	sent  []outgoing
}

// outgoing is a message that a server or client of the register model has sent. The field `to` is
// the receiver, and `envelope` is the number under which the model has stored the message.
type outgoing struct{ to, envelope uint32 }

// newRegister returns a model of a read/write register whose servers run the given protocol. The
// parameters p give the numbers of servers and clients, and the kind of network.
func newRegister(p explore.Values, protocol protocol) *Register {
	network := networkKind(slices.Index(networkNames, p["network"]))
	return &Register{protocol: protocol, servers: p.Int("servers"), clients: p.Int("clients"), network: network}
}

// Width returns the length of the uint32 vector that encodes one state of the model.
func (m *Register) Width() int {
	if m.network == unorderedDuplicating {
		return m.servers + m.clients + 2
	}
	return m.servers + m.clients + 1
}

// Expander returns the model itself as the generator of successor states. All goroutines of a
// search can share it.
func (m *Register) Expander() explore.Expander { return m }

// Bytes returns the memory used by the tables of values to which the model's states refer by
// number, and by its caches.
func (m *Register) Bytes() uint64 {
	return m.envelopes.Bytes() + m.actorStates.Bytes() + m.inboxes.Bytes() + m.endpoints.Bytes() + m.outcomes.Bytes() +
		m.histories.Bytes() + m.sendCache.Bytes() + m.historyCache.Bytes() + m.transitions.Bytes()
}

// Archive saves the model's lookup tables to a checkpoint file, or loads them if the file is open
// for reading. A checkpoint needs the tables because states refer to their entries by number.
func (m *Register) Archive(a *intern.Archive) {
	m.envelopes.Archive(a)
	m.actorStates.Archive(a)
	m.inboxes.Archive(a)
	m.endpoints.ArchiveKeys(a, func(endpoint) (moves atomic.Uint64, err error) { return })
	m.histories.Archive(a)
}

// Properties returns the invariants and reachability goals that the model checker verifies in this
// model.
func (m *Register) Properties() []explore.Property {
	return []explore.Property{
		{Name: "linearizable", Statement: i18n.New("explore.register.linearizable")},
		{
			Name: "value chosen", Statement: i18n.New("explore.register.chosen"),
			Expectation: explore.Sometimes,
		},
	}
}

// Matches evaluates the model's properties in a state. Bit i of the result is set if property i is
// an invariant that the state violates, or a reachability goal that it satisfies.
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

// Initial adds the only initial state to the buffer b. In it, every client's write request is
// already in flight.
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

// Expand adds to the buffer b one successor for each message that can be delivered in a state. Like
// the Stateright model checker, it skips deliveries that have no effect, except on an ordered
// network.
func (m *Register) Expand(state []uint32, b *explore.Batch) {
	for actor := range m.servers + m.clients {
		m.expandActor(state, actor, b)
	}
}

// expandActor adds to the buffer b one successor for each message that can be delivered to one
// server or client (actor).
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
		b.Add(explore.Label(o.kind) | explore.Label(o.envelope)<<8)
	}
}

// internEndpoint returns the number that stands for one server or client in a state vector. stateID
// identifies its interned local state, and box holds the messages in flight to it. Equal pairs get
// the same number.
func (m *Register) internEndpoint(stateID uint32, box inbox) uint32 {
	s := endpoint{stateID, internSlice(&m.inboxes, box) << endpointFlagBits}
	if slices.ContainsFunc(box, func(e envelope) bool { return e.kind() == getOkMessage && e.value() != 0 }) {
		s.inbox |= flagValueChosen
	}
	return m.endpoints.Intern(s, 0, func() (moves atomic.Uint64) { return })
}

// transitionsAt finds the outcomes of delivering each message that one server or client can receive
// next. They are computed on first use, and cached in m.transitions[first:first+count]. endpointID
// is the ID, in m.endpoints, of that receiver's local state and inbox.
func (m *Register) transitionsAt(endpointID uint32) (first, count uint32) {
	known := m.endpoints.Ref(endpointID)
	moves := known.Load()
	if moves == 0 { // Two workers may compute equal transitions, which is harmless.
		moves = m.computeTransitions(m.endpoints.Key(endpointID))
		known.Store(moves)
	}
	return uint32(moves>>16 - 1), uint32(moves & 0xffff)
}

// computeTransitions works out what happens when each deliverable message reaches one server or
// client, and appends these transitions to m.transitions. The argument holds that receiver's state
// and the messages in flight to it. The result says where the new transitions are: its low 16 bits
// hold their count, and its higher bits hold 1 plus the index of the first.
func (m *Register) computeTransitions(receiver endpoint) uint64 {
	box := m.inboxOf(receiver)
	var found []transition
	for i, e := range box {
		if !m.network.canDeliver(box, i) {
			continue
		}
		number := m.internOutcome(receiver.state, e)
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

// internOutcome works out what a server or client does when it receives the message e, and returns
// the ID under which m.outcomes stores that result. stateID identifies the receiver's local state.
// Results are cached, so the message handler runs only once for each state and message.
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

// addInFlight puts the interned message envelopeID in flight to a server or client. endpointID
// identifies the receiver's local state and inbox in m.endpoints. It returns the ID of the same
// local state with the message added to the inbox.
func (m *Register) addInFlight(endpointID, envelopeID uint32) uint32 {
	if known, ok := m.sendCache.Get(endpointID, envelopeID); ok {
		return known
	}
	before := m.endpoints.Key(endpointID)
	after := m.internEndpoint(before.state, m.network.add(m.inboxOf(before), m.envelopes.At(envelopeID)))
	m.sendCache.Put(endpointID, envelopeID, after)
	return after
}

// internHistory returns the number that stands for a history of client operations in a state
// vector. If the history is new, it also checks and caches whether it is linearizable.
func (m *Register) internHistory(h history) uint32 {
	return m.histories.Intern(h, 0, h.isLinearizable)
}

// record appends a completed operation to a history of client operations. Each distinct history is
// stored once under a number: historyID is the number of the old history, and the result is that of
// the extended one. The argument `event` packs the client, the operation's result, and whether the
// client then invokes a read.
func (m *Register) record(historyID, event uint32) uint32 {
	return m.historyCache.GetOrCompute(historyID, event, func() uint32 {
		h, client := m.histories.Key(historyID), int(event&0xff)
		h.complete(client, uint8(event>>8))
		if event&invokesRead != 0 {
			h.invoke(client, true)
		}
		return m.internHistory(h)
	})
}
