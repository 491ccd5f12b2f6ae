package network

import (
	"sort"
	"time"

	"quorumlab/protocols"
)

// Packet is an item in flight on a simulated link: either a message, or a marker that tells the
// receiver that its connection has broken, like a TCP reset.
type Packet struct {
	// ID identifies the packet in its network. Later packets have higher IDs.
	ID uint64
	// Sent is the simulated time at which the message was sent. It is 0 if the packet only signals
	// a broken connection.
	Sent time.Duration
	// Message is the packet's payload. It is nil if the packet only signals a broken connection.
	Message protocols.Message
	// Break is true if the packet carries no message and signals a broken connection, like a TCP
	// reset. The receiver gets it as protocols.Disconnected.
	Break bool
	// Corrupted is true if bits were flipped in transit.
	Corrupted bool
}

// Link carries packets in one direction between two nodes.
type Link struct {
	// From is the sender.
	From protocols.NodeID
	// To is the receiver.
	To protocols.NodeID
	// Kind says whether the link carries datagrams or a stream.
	Kind protocols.LinkKind
	// Queue holds the packets in flight, in increasing order of ID. A datagram link can deliver any of
	// them, and a stream only the first.
	Queue []Packet
	// Breaks counts the packets in Queue that signal a broken connection. While Breaks > 0, node To
	// has yet to learn of the break, and everything that it sends to node From is lost.
	Breaks int
}

// shortQueue is the queue length up to which a packet is removed by moving the later ones forward,
// so that the queue's memory is reused. A longer queue is resliced instead, to avoid copying it for
// every packet.
const shortQueue = 64

// Index returns the position in Queue of the packet with the given ID, and reports whether it is
// there.
func (l *Link) Index(id uint64) (int, bool) {
	if len(l.Queue) > 0 && l.Queue[0].ID == id {
		return 0, true // On a stream it is nearly always the first.
	}
	i := sort.Search(len(l.Queue), func(i int) bool { return l.Queue[i].ID >= id })
	return i, i < len(l.Queue) && l.Queue[i].ID == id
}

// push appends an empty packet with the given ID to the link's queue, and returns it for the caller
// to fill in, which is faster than copying one. It panics unless the ID is the highest there.
func (l *Link) push(id uint64) *Packet {
	n := len(l.Queue)
	if n > 0 && l.Queue[n-1].ID >= id {
		panic("network: packet IDs of a link must grow")
	}
	l.Queue = append(l.Queue, Packet{})
	l.Queue[n].ID = id
	return &l.Queue[n]
}

// remove takes the packet at index i out of the link's queue.
func (l *Link) remove(i int) {
	queue, last := l.Queue, len(l.Queue)-1
	if queue[i].Break {
		l.Breaks--
	}
	if last >= shortQueue && i < last/2 {
		copy(queue[1:i+1], queue[:i])
		queue[0] = Packet{} // This lets the garbage collector free the message.
		l.Queue = queue[1:]
	} else {
		for ; i < last; i++ { // For so few packets, a loop is faster than copy.
			queue[i] = queue[i+1]
		}
		queue[last] = Packet{}
		l.Queue = queue[:last]
	}
}

// truncate keeps the first length packets of the link's queue, and drops the rest.
func (l *Link) truncate(length int) {
	for i := length; i < len(l.Queue); i++ {
		if l.Queue[i].Break {
			l.Breaks--
		}
	}
	clear(l.Queue[length:])
	l.Queue = l.Queue[:length]
}

// current returns the index in Queue at which the packets of the current connection begin. Any
// packets before that index belong to connections that have broken.
func (l *Link) current() int {
	if l.Breaks == 0 {
		return 0
	}
	i := len(l.Queue)
	for !l.Queue[i-1].Break {
		i--
	}
	return i
}
