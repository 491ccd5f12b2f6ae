package network

import (
	"fmt"
	"time"

	"quorumlab/protocols"
)

// Network holds the state of all links between the nodes of a cluster, as plain data.
type Network struct {
	// Nodes is the number of nodes, whose IDs are 1 to Nodes.
	Nodes int
	// Kind says whether the network's links carry datagrams or streams.
	Kind protocols.LinkKind
	// Links holds the link from node f to node t at index (f-1)*Nodes + t-1. The entries with f = t
	// are unused.
	Links []Link
	// Connections holds the connection between the nodes a < b at index (b-1)*(b-2)/2 + a-1. It is
	// nil for datagram links.
	Connections []Connection
	// Up[i-1] is true if node i is running.
	Up []bool
	// Partitions holds the active partitions, sorted by name.
	Partitions []Partition
	// Severed counts how many partitions cut each link, indexed like Links.
	Severed []uint32
	// LastID is the ID of the latest packet.
	LastID uint64
}

// Sent says which packet, if any, a call of Network.Send has put in flight. At most one of its
// fields is set; if neither is, the message was lost silently.
type Sent struct {
	// Packet is the ID of the packet now in flight to the peer.
	Packet uint64
	// Marker is set if no connection could be opened. It is the ID of the packet that is in flight
	// back to the sender to report that, like a TCP reset.
	Marker uint64
}

// Marker identifies a packet that will tell its receiver that a stream has broken.
type Marker struct {
	// From is the node at the far end of the broken stream.
	From protocols.NodeID
	// To is the node that will receive protocols.Disconnected.
	To protocols.NodeID
	// ID is the ID of the packet.
	ID uint64
}

// Outcome says what happened in an attempt to deliver a packet.
type Outcome uint8

// These are the outcomes of an attempt to deliver a simulated packet.
const (
	// Absent means that the packet to be delivered is not in flight. The attempt has changed
	// nothing.
	Absent Outcome = iota
	// Held means that a packet on a stream cannot arrive yet, because another is ahead of it or the
	// link is cut. Nothing has changed.
	Held
	// Delivered means that the message has reached the receiver.
	Delivered
	// Broken means that the packet carried no message, but signalled a broken connection. The
	// caller must give protocols.Disconnected to the receiver.
	Broken
	// Dropped means that the message is lost, because the link is cut or the receiver is down. On a
	// stream this happens only after the connection has broken, and its remaining messages are lost
	// too.
	Dropped
	// Discarded means that the receiver rejected a corrupted packet. On a stream the receiver also
	// closes the connection, so the later messages are lost too.
	Discarded
)

// String returns a word for what happened when the network tried to deliver a packet.
func (o Outcome) String() string {
	return [...]string{"absent", "held", "delivered", "broken", "dropped", "discarded"}[o]
}

// Delivery is the result of an attempt to deliver one simulated packet.
type Delivery struct {
	// Outcome says what happened to the packet.
	Outcome Outcome
	// Packet is the packet that was taken from the link. It is zero if there was no such packet
	// (Absent), or if the packet has to stay on the link (Held).
	Packet Packet
	// Markers identifies the packets that were put in flight to tell both ends that a corrupted
	// packet has broken their connection.
	Markers []Marker
}

// New returns a simulated network whose nodes are all down; Restart starts them. It panics unless
// the number of nodes is between 1 and 65,535 and the links are either streams or datagram links.
func New(nodes int, kind protocols.LinkKind) *Network {
	if nodes < 1 || nodes > int(^protocols.NodeID(0)) {
		panic(fmt.Sprintf("network: cannot have %d nodes", nodes))
	}
	if kind != protocols.Datagram && kind != protocols.Stream {
		panic(fmt.Sprintf("network: unknown kind of link %q", kind))
	}
	n := &Network{
		Nodes:   nodes,
		Kind:    kind,
		Links:   make([]Link, nodes*nodes),
		Up:      make([]bool, nodes),
		Severed: make([]uint32, nodes*nodes),
	}
	if kind == protocols.Stream && nodes > 1 {
		n.Connections = make([]Connection, 0, nodes*(nodes-1)/2)
	}
	for i := range n.Links {
		from, to := protocols.NodeID(i/nodes+1), protocols.NodeID(i%nodes+1)
		n.Links[i] = Link{From: from, To: to, Kind: kind}
		if kind == protocols.Stream && to < from {
			n.Connections = append(n.Connections, Connection{A: to, B: from})
		}
	}
	return n
}

// Link returns the link from one node to another. It panics if they are not
// two different nodes of the network.
func (n *Network) Link(from, to protocols.NodeID) *Link {
	return &n.Links[n.linkIndex(from, to)]
}

// linkIndex returns the index in Links of the link from one node to another. It panics if there is
// no such link.
func (n *Network) linkIndex(from, to protocols.NodeID) int {
	if from == to || int(max(from-1, to-1)) >= n.Nodes { // The ID 0 wraps around.
		panic(noLinkError{from, to})
	}
	return int(from-1)*n.Nodes + int(to-1)
}

// noLinkError is the panic value for a link that does not exist. Its text is made only when it is
// shown, which keeps linkIndex small enough to be inlined.
type noLinkError struct{ from, to protocols.NodeID }

// Error names the two ends of the link.
func (e noLinkError) Error() string {
	return fmt.Sprintf("network: no link from node %d to node %d", e.from, e.to)
}

// nextID allocates the ID of a new packet.
func (n *Network) nextID() uint64 {
	n.LastID++
	return n.LastID
}

// Send puts a message on the link from one node to another, at the simulated time now. A datagram
// is always put in flight, because partitions take effect on delivery. A message on a stream is
// lost at once if no connection can be opened, or if the sender has not yet learned that its
// connection broke. Send panics if the sender is down.
func (n *Network) Send(from, to protocols.NodeID, message protocols.Message, now time.Duration) Sent {
	link := n.Link(from, to)
	if !n.Up[from-1] {
		panic(fmt.Sprintf("network: node %d sends while it is down", from))
	}
	if n.Kind == protocols.Stream {
		back := n.Link(to, from)
		if back.Breaks > 0 {
			return Sent{}
		}
		if connection := n.Connection(from, to); !connection.Established {
			// The handshake takes a packet each way.
			if !n.Up[to-1] || !n.Reachable(from, to) || !n.Reachable(to, from) {
				return Sent{Marker: n.sendMarker(back)}
			}
			connection.Established = true
		}
	}
	id := n.nextID()
	packet := link.push(id)
	packet.Sent, packet.Message = now, message
	return Sent{Packet: id}
}

// DeliverOldest is a faster Deliver for the usual case: the packet with the given ID is the oldest
// on its link, and its message arrives intact. In any other case it returns false and changes
// nothing.
func (n *Network) DeliverOldest(from, to protocols.NodeID, id uint64) (protocols.Message, bool) {
	i := n.linkIndex(from, to)
	link := &n.Links[i]
	if len(link.Queue) == 0 || n.Severed[i] != 0 || !n.Up[to-1] {
		return nil, false
	}
	packet := &link.Queue[0]
	if packet.ID != id || packet.Break || packet.Corrupted {
		return nil, false
	}
	message := packet.Message
	link.remove(0)
	return message, true
}

// Deliver tries to deliver the packet with the given ID, and returns the outcome.
func (n *Network) Deliver(from, to protocols.NodeID, id uint64) Delivery {
	link := n.Link(from, to)
	i, found := link.Index(id)
	if !found {
		return Delivery{}
	}
	if n.Kind == protocols.Stream {
		return n.deliverStream(link, i)
	}
	packet := link.Queue[i]
	link.remove(i)
	switch {
	case !n.Up[to-1] || !n.Reachable(from, to):
		return Delivery{Outcome: Dropped, Packet: packet}
	case packet.Corrupted:
		return Delivery{Outcome: Discarded, Packet: packet}
	}
	return Delivery{Outcome: Delivered, Packet: packet}
}

// Drop removes the in-flight message id as if it were lost, and reports whether that was possible.
// A stream retransmits, so it can lose only the first message in its queue, and only after the
// connection has broken. The connection's later messages are then lost too.
func (n *Network) Drop(from, to protocols.NodeID, id uint64) bool {
	link := n.Link(from, to)
	i, found := link.Index(id)
	switch {
	case found && n.Kind == protocols.Datagram:
		link.remove(i)
	case found && i == 0 && link.Breaks > 0 && !link.Queue[0].Break:
		link.dropToMarker()
	default:
		return false
	}
	return true
}

// Duplicate puts a second copy of a datagram in flight and returns the ID of the copy. It returns 0
// if there is no such datagram or the link is a stream.
func (n *Network) Duplicate(from, to protocols.NodeID, id uint64) uint64 {
	link := n.Link(from, to)
	i, found := link.Index(id)
	if !found || n.Kind == protocols.Stream {
		return 0
	}
	double := link.Queue[i]
	double.ID = n.nextID()
	*link.push(double.ID) = double
	return double.ID
}

// Corrupt marks a message in flight as having flipped bits, so that its delivery has the outcome
// Discarded. It reports false if there is no such message.
func (n *Network) Corrupt(from, to protocols.NodeID, id uint64) bool {
	link := n.Link(from, to)
	i, found := link.Index(id)
	if !found || link.Queue[i].Break {
		return false
	}
	link.Queue[i].Corrupted = true
	return true
}

// Restart marks a node as up, at its first start or after a crash. It panics if the node is already
// up.
func (n *Network) Restart(node protocols.NodeID) {
	if n.Up[node-1] {
		panic(fmt.Sprintf("network: node %d is started while it runs", node))
	}
	n.Up[node-1] = true
}

// Crash marks a node as down, and panics if it already is. Datagrams stay in flight, and may arrive
// after a restart.
//
// On TCP-like links the node's connections break, and all messages to the node are lost. Messages
// that it had sent may still arrive. The callback keep is called for each peer with such messages
// in flight, in order of ID, and returns how many of the oldest survive. If keep is nil, none do.
// The result identifies the packets that will tell the peers of the broken connections.
func (n *Network) Crash(node protocols.NodeID, keep func(to protocols.NodeID, inFlight int) int) []Marker {
	if !n.Up[node-1] {
		panic(fmt.Sprintf("network: node %d crashes while it is down", node))
	}
	n.Up[node-1] = false
	if n.Kind != protocols.Stream {
		return nil
	}
	var markers []Marker
	for i := range n.Nodes {
		peer := protocols.NodeID(i + 1)
		if peer == node {
			continue
		}
		n.Link(peer, node).truncate(0)
		connection := n.Connection(node, peer)
		if !connection.Established {
			continue
		}
		connection.Established = false
		kept := 0
		if inFlight := n.InFlight(node, peer); inFlight > 0 && keep != nil {
			kept = keep(peer, inFlight)
		}
		markers = n.closeLink(markers, n.Link(node, peer), kept)
	}
	return markers
}
