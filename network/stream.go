package network

import "quorumlab/protocols"

// Connection is the state of the simulated TCP-like connection between two nodes. It covers both
// directions.
type Connection struct {
	// A is the node with the lower ID.
	A protocols.NodeID
	// B is the node with the higher ID.
	B protocols.NodeID
	// Established is true if the connection is open. One of its ends may still be unaware that the
	// previous connection broke (see Link.Breaks).
	Established bool
}

// Connection returns the TCP-like connection between the nodes a and b. It panics unless they are
// two different nodes of the network and its links are streams.
func (n *Network) Connection(a, b protocols.NodeID) *Connection {
	n.linkIndex(a, b) // This panics if there is no such link.
	low, high := int(min(a, b)), int(max(a, b))
	return &n.Connections[(high-1)*(high-2)/2+low-1]
}

// InFlight returns how many messages from one node to another are in flight on their current
// connection. These could still arrive if the connection broke or the sender crashed now. It
// returns 0 while the link is cut, because no message may cross a partition.
func (n *Network) InFlight(from, to protocols.NodeID) int {
	link := n.Link(from, to)
	if !n.Reachable(from, to) {
		return 0
	}
	return len(link.Queue) - link.current()
}

// Stalled reports whether a partition holds up a message on the open connection between two nodes.
// A real sender would then eventually time out and break the connection.
func (n *Network) Stalled(a, b protocols.NodeID) bool {
	if n.Kind != protocols.Stream || !n.Connection(a, b).Established {
		return false
	}
	return n.stalled(a, b) || n.stalled(b, a)
}

// stalled reports whether a message is stuck because the link from one node to another is cut.
// Messages left over from an earlier, broken connection do not count.
func (n *Network) stalled(from, to protocols.NodeID) bool {
	link := n.Link(from, to)
	return !n.Reachable(from, to) && len(link.Queue) > link.current()
}

// Break breaks the connection between nodes a and b, if there is one. Of the messages in flight
// from a to b, the first keepAB still arrive unless the link is cut, and the rest are lost. keepBA
// does the same for the opposite direction.
//
// Break returns the packets that it puts in flight to notify the two nodes, like TCP resets. A node
// gets no new notification if the last packet in flight to it already is one.
func (n *Network) Break(a, b protocols.NodeID, keepAB, keepBA int) []Marker {
	connection := n.Connection(a, b)
	if !connection.Established {
		return nil
	}
	connection.Established = false
	markers := n.closeLink(nil, n.Link(a, b), keepAB)
	return n.closeLink(markers, n.Link(b, a), keepBA)
}

// closeLink closes one direction of a TCP-like connection. The argument `keep` is the number of
// packets, oldest first, that stay in flight; the rest are dropped. closeLink then queues a marker,
// a pseudo-packet that tells the receiver of the break, unless the queue already ends with one. It
// appends any new marker to the given slice, and returns the slice.
func (n *Network) closeLink(markers []Marker, link *Link, keep int) []Marker {
	keep = max(0, min(keep, n.InFlight(link.From, link.To)))
	link.truncate(link.current() + keep)
	if last := len(link.Queue); last > 0 && link.Queue[last-1].Break {
		return markers
	}
	return append(markers, Marker{From: link.From, To: link.To, ID: n.sendMarker(link)})
}

// sendMarker puts a packet on the link that tells the receiver that its connection has broken. It
// returns the packet's ID.
func (n *Network) sendMarker(link *Link) uint64 {
	id := n.nextID()
	link.push(id).Break = true
	link.Breaks++
	return id
}

// deliverStream tries to deliver the packet at index i of a stream link's queue. Only the first
// packet can arrive.
func (n *Network) deliverStream(link *Link, i int) Delivery {
	packet := link.Queue[i]
	switch {
	case i > 0:
		return Delivery{Outcome: Held}
	case packet.Break:
		link.remove(0)
		return Delivery{Outcome: Broken, Packet: packet}
	case !n.Reachable(link.From, link.To):
		if link.Breaks == 0 {
			return Delivery{Outcome: Held}
		}
		link.dropToMarker()
		return Delivery{Outcome: Dropped, Packet: packet}
	case packet.Corrupted:
		return Delivery{Outcome: Discarded, Packet: packet, Markers: n.discard(link)}
	}
	link.remove(0)
	return Delivery{Outcome: Delivered, Packet: packet}
}

// discard simulates the arrival of a corrupted packet on a TCP-like link. The receiver reads
// nothing more from that connection, and closes it if it is still open. Messages that are already
// in flight in the opposite direction still arrive. The result lists the packets that discard puts
// in flight to signal the broken connection.
func (n *Network) discard(link *Link) []Marker {
	if link.Breaks == 0 {
		return n.Break(link.From, link.To, 0, n.InFlight(link.To, link.From))
	}
	link.dropToMarker()
	return nil
}

// dropToMarker drops the remaining messages of a broken connection, and keeps the packet behind
// them that signals the break.
func (l *Link) dropToMarker() {
	for !l.Queue[0].Break {
		l.remove(0)
	}
}
