package reference

import (
	"slices"
	"sync/atomic"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/intern"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// Register is a system of servers that keep a register and of clients that each write a
// value of their own and then read, as in Stateright's examples (single-copy-register.rs,
// linearizable-register.rs, paxos.rs). Servers are numbered from 0, and clients after them.
//
// A state has one word per actor, naming a site (the actor's state and the messages in
// flight to it), a word naming the clients' history and, on a duplicating network, one
// naming the envelope delivered last. The effect of a delivery is computed once per site
// and then looked up.
type Register struct {
	protocol         protocol
	servers, clients int
	network          networkKind

	envelopes intern.Set[envelope]
	cells     intern.Set[cell]
	inboxes   intern.Interner[string, []envelope]
	sites     intern.Interner[site, atomic.Uint64] // 0, or where its moves begin and how many there are
	outcomes  intern.Interner[delivery, outcome]
	histories intern.Interner[history, bool] // whether it is linearizable
	added     intern.Memo                    // site, envelope → site
	recorded  intern.Memo                    // history, event → history

	moving intern.SpinLock // for adding to moves
	moves  intern.Arena[move]
}

// protocol is what the servers do.
type protocol interface {
	// start returns the state in which a server starts.
	start(self int) cell
	// handle lets a server handle an envelope. touched: the server's state was assigned,
	// though perhaps to the same value.
	handle(self int, c *cell, e envelope, out *outbox) (touched bool)
	// kinds names the messages between servers.
	kinds() []string
	// tell describes a server's state, tellMessage a message's payload.
	tell(c *cell) string
	tellMessage(e envelope) string
}

// site names an actor's state and, above siteBits, the messages in flight to it.
type site struct{ cell, inbox uint32 }

const (
	siteChosen = 1 << iota // an answer to a read that found a value is under way
	siteBits   = iota
)

// under returns the messages in flight to a site.
func (m *Register) under(s site) inbox { return m.inboxes.At(s.inbox >> siteBits) }

// move is the effect of a delivery at a site: the new site and the outcome.
type move struct{ site, outcome uint32 }

// delivery names an envelope and the state of its receiver.
type delivery struct{ cell, letter uint32 }

// outcome is what handling an envelope does, whatever else is under way.
type outcome struct {
	cell   uint32
	letter uint32 // the envelope
	kind   uint8  // of its message
	noop   bool
	event  uint32 // what is recorded in the history, 0: nothing
	sent   []letterTo
}

// letterTo is an interned envelope with its receiver.
type letterTo struct{ to, letter uint32 }

func newRegister(p modeldef.Values, protocol protocol) *Register {
	network := networkKind(slices.Index(networkNames, p["network"]))
	return &Register{protocol: protocol, servers: p.Int("servers"), clients: p.Int("clients"), network: network}
}

// Width implements explore.Model.
func (m *Register) Width() int {
	if m.network == dup {
		return m.servers + m.clients + 2
	}
	return m.servers + m.clients + 1
}

// Expander implements explore.Model.
func (m *Register) Expander() explore.Expander { return m }

// Bytes implements explore.Model.
func (m *Register) Bytes() uint64 {
	return m.envelopes.Bytes() + m.cells.Bytes() + m.inboxes.Bytes() + m.sites.Bytes() + m.outcomes.Bytes() +
		m.histories.Bytes() + m.added.Bytes() + m.recorded.Bytes() + m.moves.Bytes()
}

// Archive implements explore.Archivable.
func (m *Register) Archive(a *intern.Archive) {
	m.envelopes.Archive(a)
	m.cells.Archive(a)
	m.inboxes.Archive(a)
	m.sites.ArchiveKeys(a, func(site) (moves atomic.Uint64, err error) { return })
	m.histories.Archive(a)
}

// Properties implements explore.Model.
func (m *Register) Properties() []explore.Property {
	return []explore.Property{
		{Name: "linearizable", Statement: i18n.New("explore.register.linearizable")},
		{
			Name: "value chosen", Statement: i18n.New("explore.register.chosen"),
			Expectation: explore.Sometimes,
		},
	}
}

// Matches implements explore.Expander.
func (m *Register) Matches(state []uint32) uint64 {
	actors := m.servers + m.clients
	var hits uint64
	if !m.histories.At(state[actors]) {
		hits |= 1
	}
	for _, id := range state[m.servers:actors] {
		if m.sites.Key(id).inbox&siteChosen != 0 {
			return hits | 2
		}
	}
	return hits
}

// Initial implements explore.Expander: the actors start in their order.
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
		start := cell{awaited: uint32(actor)} // of a client that has sent its write
		if actor < m.servers {
			start = m.protocol.start(actor)
		}
		state[actor] = m.site(m.cells.Intern(start), boxes[actor])
	}
	state[actors] = m.history(h)
	if m.network == dup {
		state[actors+1] = m.envelopes.Intern(0) // which stands for none
	}
	b.Add(0)
}

// Expand implements explore.Expander: every delivery that is a step.
func (m *Register) Expand(state []uint32, b *explore.Batch) {
	for actor := range m.servers + m.clients {
		m.expandActor(state, actor, b)
	}
}

// expandActor adds the steps of one actor.
func (m *Register) expandActor(state []uint32, actor int, b *explore.Batch) {
	actors := m.servers + m.clients
	first, moves := m.movesAt(state[actor])
	for i := range moves {
		v := m.moves.At(first + i)
		o := m.outcomes.Ref(v.outcome)
		room := b.Reserve()
		copy(room, state)
		room[actor] = v.site
		for _, s := range o.sent {
			room[s.to] = m.add(room[s.to], s.letter)
		}
		if o.event != 0 {
			room[actors] = m.record(state[actors], o.event)
		}
		if m.network == dup {
			room[actors+1] = o.letter
		}
		if b.NeedsActors() {
			b.SetActor(actor, m.touched(o))
		}
		b.Add(explore.Label(o.kind) | explore.Label(o.letter)<<8)
	}
}

// site interns an actor's state with the messages in flight to it.
func (m *Register) site(cell uint32, box inbox) uint32 {
	s := site{cell, number(&m.inboxes, box) << siteBits}
	if slices.ContainsFunc(box, func(e envelope) bool { return e.kind() == getOkMessage && e.value() != 0 }) {
		s.inbox |= siteChosen
	}
	return m.sites.Intern(s, 0, func() (moves atomic.Uint64) { return })
}

// movesAt returns the number of the first move at a site, and how many follow.
func (m *Register) movesAt(id uint32) (first, count uint32) {
	known := m.sites.Ref(id)
	moves := known.Load()
	if moves == 0 { // two workers may find the same
		moves = m.findMoves(m.sites.Key(id))
		known.Store(moves)
	}
	return uint32(moves>>16 - 1), uint32(moves & 0xffff)
}

// findMoves computes what can happen at a site.
func (m *Register) findMoves(at site) uint64 {
	box := m.under(at)
	var found []move
	for i, e := range box {
		if !m.network.deliverable(box, i) {
			continue
		}
		number := m.outcome(at.cell, e)
		if o := m.outcomes.Ref(number); !o.noop || m.network == ordered {
			found = append(found, move{m.site(o.cell, m.network.delivered(box, i)), number})
		}
	}
	m.moving.Lock()
	defer m.moving.Unlock()
	first := uint64(m.moves.Len())
	for _, v := range found {
		_, room := m.moves.Add()
		*room = v
	}
	return (first+1)<<16 | uint64(len(found))
}

// outcome computes what handling an envelope does.
func (m *Register) outcome(cell uint32, e envelope) uint32 {
	letter := m.envelopes.Intern(e)
	const sentAbout = 16 // bytes
	return m.outcomes.Intern(delivery{cell, letter}, sentAbout, func() outcome {
		o := outcome{letter: letter, kind: uint8(e.kind())}
		c, out := m.cells.At(cell), outbox{self: e.to()}
		var touched bool
		if out.self < m.servers {
			touched = m.protocol.handle(out.self, &c, e, &out)
		} else {
			touched, o.event = m.handleClient(out.self, &c, e, &out)
		}
		o.noop, o.cell = !touched && len(out.sent) == 0, m.cells.Intern(c)
		for _, e := range out.sent {
			o.sent = append(o.sent, letterTo{uint32(e.to()), m.envelopes.Intern(e)})
		}
		return o
	})
}

// add returns the site that results when one more envelope is in flight to a site.
func (m *Register) add(id, letter uint32) uint32 {
	if known, ok := m.added.Get(id, letter); ok {
		return known
	}
	before := m.sites.Key(id)
	after := m.site(before.cell, m.network.add(m.under(before), m.envelopes.At(letter)))
	m.added.Put(id, letter, after)
	return after
}

// history interns a history.
func (m *Register) history(h history) uint32 {
	return m.histories.Intern(h, 0, h.linearizable)
}

// record returns the history extended by an event.
func (m *Register) record(id, event uint32) uint32 {
	return m.recorded.GetOrCompute(id, event, func() uint32 {
		h, client := m.histories.Key(id), int(event&0xff)
		h.answer(client, uint8(event>>8))
		if event&invokesRead != 0 {
			h.invoke(client, true)
		}
		return m.history(h)
	})
}
