package nodes

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"quorumlab/checker/explore/intern"
	"quorumlab/network"
	"quorumlab/protocols"
)

// linkState is the part of a model state that belongs to one pair of nodes.
type linkState struct {
	// queues[0] holds the packets in flight from the node with the lower ID to the other, and
	// queues[1] those in the opposite direction. A packet is 1 plus the ID of its message, or 0 for
	// the notice that the connection broke.
	queues [2][]uint32
	// established is true if a TCP-like connection is open between the two nodes.
	established bool
}

// A model state stores the network link between two nodes as one uint32. The high bits hold the ID
// of the link's state (its packets), and the low bits hold these flags, so that most steps need not
// load that state. Below, d is the direction on the link, 0 or 1.
const (
	// linkInFlight<<d is set if a packet is in flight in direction d.
	linkInFlight uint32 = 1 << (2 * iota)
	// linkHasAdvisory<<d is set if a message that affects only liveness (protocols.Advisory) can
	// arrive in direction d, and the model checker is set to deliver such messages first.
	linkHasAdvisory
	// linkEstablished is set if a stream connects the two nodes.
	linkEstablished
	linkFlagBits = 2*iota - 1
)

// linkOf returns the state of the network link between two nodes. A model state is a slice of
// uint32, in which one element for each link refers to that link's separately stored state. The
// argument is such an element.
func (m *Model) linkOf(word uint32) *linkState { return m.linkStates.At(word >> linkFlagBits) }

// linkEvent is something that happens to the network link between two nodes, such as the sending,
// delivery or loss of a packet. It is compact because it is the key under which the model checker
// caches the link's next state. Direction 0 leads from the node with the lower ID to the other, and
// direction 1 leads back.
type linkEvent struct {
	kind      linkEventKind
	direction uint8 // the index into linkState.queues
	// at is the index of the packet to deliver, drop or duplicate. When the stream breaks, at and
	// back are the numbers of packets that still arrive in directions 0 and 1. When the sender
	// crashes, at is the number of packets that are lost.
	at, back uint8
	message  uint32  // the ID of the message to send
	up       [2]bool // whether the lower and the higher node are running
	cut      bool    // whether the partition separates the two nodes
}

// linkEventKind says what happens on a link: a packet is sent, delivered, lost or duplicated, the
// connection breaks, or the sender crashes.
type linkEventKind uint8

// These are the things that can happen on the network link between two nodes.
const (
	deliverPacket linkEventKind = iota
	dropPacket
	duplicatePacket
	sendMessage
	breakStream
	crashSender
)

// linkTransition is the cached result of an event on a link between two nodes, such as a send or a
// delivery.
type linkTransition struct {
	link    uint32          // the ID of the link's state afterwards
	outcome network.Outcome // the result of a delivery
	message uint32          // the ID of the message that was delivered
}

// internLink returns the uint32 that stands for the link state p in model states, which is the same
// for equal links. It first sorts the datagrams in p, because their order does not matter.
func (m *Model) internLink(p *linkState) uint32 {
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
	word := shiftNumber(intern.Bytes(&m.linkStates, key, int(unsafe.Sizeof(*p))+2*len(key), func() *linkState { return p }), linkFlagBits)
	if p.established {
		word |= linkEstablished
	}
	for direction, queue := range p.queues {
		if len(queue) == 0 {
			continue
		}
		word |= linkInFlight << direction
		if m.config.Protocol.Links == protocols.Stream {
			queue = queue[:1]
		}
		if slices.ContainsFunc(queue, func(item uint32) bool { return item > 0 && m.hasPriority(item-1) }) {
			word |= linkHasAdvisory << direction
		}
	}
	return word
}

// linkTransitionOf returns the result of event, such as a delivery, on the network link between two
// nodes. linkStateID identifies the link's interned state before the event. The result is cached.
func (m *Model) linkTransitionOf(linkStateID uint32, event linkEvent) *linkTransition {
	what := event.key()
	if known, ok := m.linkCache.Get(linkStateID, what); ok {
		return m.linkTransitions.At(known)
	}
	d := m.computeLinkTransition(m.linkOf(linkStateID), event)
	m.arenaMu.Lock()
	defer m.arenaMu.Unlock()
	if known, ok := m.linkCache.Get(linkStateID, what); ok {
		return m.linkTransitions.At(known)
	}
	number, item := m.linkTransitions.Add()
	*item = d
	m.linkCache.Put(linkStateID, what, number)
	return item
}

// linkAfterSend takes the ID of a network link's interned state, and returns the ID of the link's
// state after sendEvent has put a message on it. Sends are so frequent that they have their own
// cache, which maps directly from ID to ID.
func (m *Model) linkAfterSend(linkStateID uint32, sendEvent linkEvent) uint32 {
	what := sendEvent.key()
	known, ok := m.sendCache.Get(linkStateID, what)
	if !ok {
		known = m.computeLinkTransition(m.linkOf(linkStateID), sendEvent).link
		m.sendCache.Put(linkStateID, what, known)
	}
	return known
}

// key packs this event on a network link, such as a send or a delivery, into a uint32. The event's
// result is cached under that key.
func (v linkEvent) key() uint32 {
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

// linkEnds holds the node IDs that stand for the two ends of any link. To compute what a send or a
// delivery does to a link, the model checker builds a network of just these two nodes.
var linkEnds = [2]protocols.NodeID{1, 2}

// computeLinkTransition computes how the network link between two nodes, in state p, reacts to the
// event v, such as a send or a dropped packet. It runs the simulator's network code on a network of
// two nodes, so that the model checker and the simulator agree on how links behave.
func (m *Model) computeLinkTransition(p *linkState, v linkEvent) linkTransition {
	n := network.New(2, m.config.Protocol.Links)
	n.Up[0], n.Up[1] = v.up[0], v.up[1]
	for direction, queue := range p.queues {
		link := n.Link(linkEnds[direction], linkEnds[1-direction])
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
	from, to := linkEnds[v.direction], linkEnds[1-v.direction]
	var d linkTransition
	switch v.kind {
	case deliverPacket:
		delivery := n.Deliver(from, to, n.Link(from, to).Queue[v.at].ID)
		d.outcome = delivery.Outcome
		if item, ok := delivery.Packet.Message.(uint32); ok {
			d.message = item - 1
		}
	case dropPacket:
		n.Drop(from, to, n.Link(from, to).Queue[v.at].ID)
	case duplicatePacket:
		n.Duplicate(from, to, n.Link(from, to).Queue[v.at].ID)
	case sendMessage:
		n.Send(from, to, v.message+1, 0)
	case breakStream:
		n.Break(1, 2, int(v.at), int(v.back))
	case crashSender:
		n.Crash(from, func(_ protocols.NodeID, inFlight int) int { return inFlight - int(v.at) })
	}
	d.link = m.internLink(extractLink(n, 1, 2, func(item protocols.Message) uint32 { return item.(uint32) }))
	return d
}

// extractLink returns the state of the link between the nodes a < b of the simulated network n, in
// the model checker's form. messageNumber returns the nonzero number that stands for a message in
// the link's queues.
func extractLink(n *network.Network, a, b protocols.NodeID, messageNumber func(protocols.Message) uint32) *linkState {
	p := &linkState{established: n.Kind == protocols.Stream && n.Connection(a, b).Established}
	for direction, from := range []protocols.NodeID{a, b} {
		for _, packet := range n.Link(from, a+b-from).Queue {
			if packet.Break {
				p.queues[direction] = append(p.queues[direction], 0)
			} else {
				p.queues[direction] = append(p.queues[direction], messageNumber(packet.Message))
			}
		}
	}
	return p
}

// inFlight returns how many packets are in flight in one direction on the link's current
// connection. Packets of earlier connections, which are queued before the notice that the
// connection broke, are not counted.
func (p *linkState) inFlight(direction int) int {
	queue := p.queues[direction]
	for i := len(queue) - 1; i >= 0; i-- {
		if queue[i] == 0 {
			return len(queue) - 1 - i
		}
	}
	return len(queue)
}

// directionTo returns which of a link's two queues holds the packets from peer to node: 0 if peer
// has the lower ID, and 1 otherwise.
func directionTo(node, peer protocols.NodeID) int {
	if node > peer {
		return 0
	}
	return 1
}
