package nodes

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"quorumlab/checker/explore"
	"quorumlab/network"
	"quorumlab/protocols"
)

// pair is the link between two nodes: the messages in flight from the lower to the higher
// (0) and back (1), as message numbers plus one, where 0 is the notice that the stream
// broke; and whether a stream connects them.
type pair struct {
	queues      [2][]uint32
	established bool
}

// A pair's word, like a cell's, holds its number and, below that, its most often queried
// facts.
const (
	// pairUnderway, and this shifted by one: something is under way in direction 0, 1.
	pairUnderway uint32 = 1 << (2 * iota)
	// pairHinting, likewise: a hint is in flight, and on a stream it is first.
	pairHinting
	pairEstablished
	pairBits = 2*iota - 1
)

func (m *Model) pairOf(word uint32) *pair { return m.pairs.At(word >> pairBits) }

// move is what can happen on a pair: deliver, drop or duplicate the packet at index at in
// one direction, send a message, break the stream so that only at and back packets still
// arrive, or crash one side. up says which of the two nodes are up.
type move struct {
	kind      moveKind
	direction uint8
	at, back  uint8
	message   uint32
	up        [2]bool
	cut       bool
}

type moveKind uint8

const (
	deliverPacket moveKind = iota
	dropPacket
	doublePacket
	sendMessage
	breakStream
	crashSide // that of direction
)

// moved is a move's result: the remaining pair and what was delivered.
type moved struct {
	pair    uint32
	outcome network.Outcome
	message uint32
}

// pairWord interns a pair. Datagrams in flight are unordered.
func (m *Model) pairWord(p *pair) uint32 {
	if m.config.Protocol.Links == protocols.Datagram {
		for i := range p.queues {
			slices.Sort(p.queues[i])
		}
	}
	key := []byte{0}
	if p.established {
		key[0] = 1
	}
	for _, queue := range p.queues {
		key = binary.LittleEndian.AppendUint32(key, uint32(len(queue)))
		for _, item := range queue {
			key = binary.LittleEndian.AppendUint32(key, item)
		}
	}
	word := numbered(explore.NumberBytes(&m.pairs, key, int(unsafe.Sizeof(*p))+2*len(key), func() *pair { return p }), pairBits)
	if p.established {
		word |= pairEstablished
	}
	for direction, queue := range p.queues {
		if len(queue) == 0 {
			continue
		}
		word |= pairUnderway << direction
		if m.config.Protocol.Links == protocols.Stream {
			queue = queue[:1]
		}
		if slices.ContainsFunc(queue, func(item uint32) bool { return item > 0 && m.hint(item-1) }) {
			word |= pairHinting << direction
		}
	}
	return word
}

// happen returns what a move does to a pair.
func (m *Model) happen(id uint32, v move) *moved {
	what := v.key()
	if known, ok := m.moving.Get(id, what); ok {
		return m.moveds.At(known)
	}
	d := m.computeMove(m.pairOf(id), v)
	m.adding.Lock()
	defer m.adding.Unlock()
	if known, ok := m.moving.Get(id, what); ok {
		return m.moveds.At(known)
	}
	number, item := m.moveds.Add()
	*item = d
	m.moving.Put(id, what, number)
	return item
}

// sent returns the pair with one more message under way.
func (m *Model) sent(id uint32, v move) uint32 {
	what := v.key()
	known, ok := m.sending.Get(id, what)
	if !ok {
		known = m.computeMove(m.pairOf(id), v).pair
		m.sending.Put(id, what, known)
	}
	return known
}

// key returns a number that names a move.
func (v move) key() uint32 {
	key := uint32(v.kind)<<29 | uint32(v.direction)<<28
	for i, up := range v.up {
		if up {
			key |= 1 << (26 + i)
		}
	}
	if v.cut {
		key |= 1 << 25
	}
	if v.kind == sendMessage {
		return key | v.message
	}
	return key | uint32(v.at)<<8 | uint32(v.back)
}

// The nodes of a pair, as numbered in a two-node network.
var sides = [2]protocols.NodeID{1, 2}

// computeMove has the simulator's network do it, on a network of two nodes.
func (m *Model) computeMove(p *pair, v move) moved {
	n := network.New(2, m.config.Protocol.Links)
	n.Up[0], n.Up[1] = v.up[0], v.up[1]
	for direction, queue := range p.queues {
		link := n.Link(sides[direction], sides[1-direction])
		for _, item := range queue {
			n.LastID++
			packet := network.Packet{ID: n.LastID, Break: item == 0}
			if item == 0 {
				link.Breaks++
			} else {
				packet.Message = item
			}
			link.Queue = append(link.Queue, packet)
		}
	}
	if p.established {
		n.Connection(1, 2).Established = true
	}
	if v.cut {
		if err := n.Cut("cut", []network.Pair{{From: 1, To: 2}, {From: 2, To: 1}}); err != nil {
			panic(err)
		}
	}
	from, to := sides[v.direction], sides[1-v.direction]
	var d moved
	switch v.kind {
	case deliverPacket:
		delivery := n.Deliver(from, to, n.Link(from, to).Queue[v.at].ID)
		d.outcome = delivery.Outcome
		if item, ok := delivery.Packet.Message.(uint32); ok {
			d.message = item - 1
		}
	case dropPacket:
		n.Drop(from, to, n.Link(from, to).Queue[v.at].ID)
	case doublePacket:
		n.Duplicate(from, to, n.Link(from, to).Queue[v.at].ID)
	case sendMessage:
		n.Send(from, to, v.message+1, 0)
	case breakStream:
		n.Break(1, 2, int(v.at), int(v.back))
	case crashSide:
		n.Crash(from, func(_ protocols.NodeID, inFlight int) int { return inFlight - int(v.at) })
	}
	d.pair = m.pairWord(packed(n, 1, 2, func(item protocols.Message) uint32 { return item.(uint32) }))
	return d
}

// packed returns the pair formed by two nodes of a network; item returns the number for a
// message.
func packed(n *network.Network, a, b protocols.NodeID, item func(protocols.Message) uint32) *pair {
	p := &pair{established: n.Kind == protocols.Stream && n.Connection(a, b).Established}
	for direction, from := range []protocols.NodeID{a, b} {
		for _, packet := range n.Link(from, a+b-from).Queue {
			if packet.Break {
				p.queues[direction] = append(p.queues[direction], 0)
			} else {
				p.queues[direction] = append(p.queues[direction], item(packet.Message))
			}
		}
	}
	return p
}

// inFlight returns how many packets of the current connection are under way in
// a direction: those after the last news of a break.
func (p *pair) inFlight(direction int) int {
	queue := p.queues[direction]
	for i := len(queue) - 1; i >= 0; i-- {
		if queue[i] == 0 {
			return len(queue) - 1 - i
		}
	}
	return len(queue)
}
