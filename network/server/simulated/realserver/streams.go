package realserver

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// These notes report what a consensus node exchanges with the peer whose ID is in Term. Slot is the
// hash of a message.
const (
	// Sent reports the effect Send.
	Sent protocols.NoteKind = "peer-sent"
	// Received reports the event Received.
	Received protocols.NoteKind = "peer-received"
	// Disconnected reports the event Disconnected.
	Disconnected protocols.NoteKind = "peer-disconnected"
)

// streamInvariant returns the invariant that the real driver keeps the contract of stream links.
func streamInvariant() protocols.Invariant {
	return protocols.Invariant{
		Name:       "stream-order",
		Statement:  "A node receives a peer's messages unchanged, once and in order, and misses some only where both have learned that the connection broke.",
		Source:     contractSource,
		Notes:      []protocols.NoteKind{Recovered, Sent, Received, Disconnected},
		NewWatcher: func() protocols.Watcher { return &streamWatcher{} },
	}
}

// streamWatcher checks every message that a node receives against those that its peer has sent.
type streamWatcher struct {
	// Directions holds the state of each direction that has been used.
	Directions []direction
}

// direction holds the messages from one node to another.
type direction struct {
	From, To protocols.NodeID
	// Sent holds the messages that may still arrive, in order.
	Sent []sentMessage
	// Next holds the indices in Sent at which the receiver may be, in increasing order. There can
	// be several, because messages may be equal.
	Next []int
	// SenderSawBreak is true if the sender has restarted or was disconnected since its last message.
	SenderSawBreak bool
	// ReceiverSawBreak is true if the receiver has restarted or was disconnected since the last
	// message arrived.
	ReceiverSawBreak bool
}

// sentMessage is a message that a node has sent.
type sentMessage struct {
	Hash uint64
	// FollowsBreak is true if the message is the sender's first after a restart or a disconnection.
	FollowsBreak bool
}

// Observe records a sent message or a broken connection, or checks a received message.
func (w *streamWatcher) Observe(note protocols.NoteEvent) (exercised bool, violation i18n.Message) {
	peer := protocols.NodeID(note.Term)
	switch note.Kind {
	case Sent:
		d := w.direction(note.Node, peer)
		d.Sent, d.SenderSawBreak = append(d.Sent, sentMessage{note.Slot, d.SenderSawBreak}), false
	case Received:
		if !w.direction(peer, note.Node).receive(note.Slot) {
			violation = i18n.New("realserver.stream.out-of-order", "Node", note.Name, "Time", note.Time, "Peer", peer)
		}
		return true, violation
	default:
		for i := range w.Directions {
			d := &w.Directions[i]
			d.SenderSawBreak = d.SenderSawBreak || d.From == note.Node && (note.Kind == Recovered || d.To == peer)
			d.ReceiverSawBreak = d.ReceiverSawBreak || d.To == note.Node && (note.Kind == Recovered || d.From == peer)
		}
	}
	return false, i18n.Message{}
}

// direction returns the state of a direction, which it adds if necessary.
func (w *streamWatcher) direction(from, to protocols.NodeID) *direction {
	at := slices.IndexFunc(w.Directions, func(d direction) bool { return d.From == from && d.To == to })
	if at < 0 {
		at = len(w.Directions)
		w.Directions = append(w.Directions, direction{From: from, To: to, Next: []int{0}, SenderSawBreak: true, ReceiverSawBreak: true})
	}
	return &w.Directions[at]
}

// receive moves the receiver past a message, and reports whether that message may arrive now.
func (d *direction) receive(hash uint64) bool {
	var next []int
	for i, message := range d.Sent {
		if !d.ReceiverSawBreak && i > d.Next[len(d.Next)-1] {
			break
		}
		isDue := slices.Contains(d.Next, i)
		if d.ReceiverSawBreak {
			isDue = message.FollowsBreak // Nothing of the old connection arrives after its end.
		}
		if isDue && message.Hash == hash {
			next = append(next, i+1)
		}
	}
	if len(next) == 0 {
		return false
	}
	passed := next[0]
	for i := range next {
		next[i] -= passed
	}
	d.Sent, d.Next, d.ReceiverSawBreak = d.Sent[passed:], next, false
	return true
}
