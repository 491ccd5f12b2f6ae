// Package input describes what happens to one node in a step of the model checker, in a form that
// fits into the key of a cache.
package input

import "quorumlab/protocols"

// Event is something that one node handles, such as a message, a timer or a crash. Each kind of
// event uses only some of the fields.
type Event struct {
	Kind    Kind               // what happens
	Peer    protocols.NodeID   // the sender of a message, or the other end of a broken connection
	Message uint32             // the ID of the message
	Timer   uint32             // the ID of the timer
	Client  protocols.ClientID // 1 plus the client's index among the model's clients
	Request uint64             // 1 plus the command's index among the client's commands
	Members uint8              // the cluster membership that a reconfiguration asks for, as a bit set
	// Variant gives the details of a crash or restart. For a crash, it is the number of unsynced
	// writes that survive, possibly combined with a flag for a lost snapshot. For a restart, it says
	// how the node comes back, such as with its disk intact or empty.
	Variant int
	// InstantFsync makes the fsyncs that the node starts complete within the same step.
	InstantFsync bool
}

// Kind is the kind of an Event.
type Kind uint8

// These are the kinds of event that the model checker can give to a node.
const (
	Message Kind = iota
	Disconnect
	Timer
	Fsync
	Crash
	Restart
	Request
	Tick
)

// MaxPeer is the largest Event.Peer that fits into a key.
const MaxPeer = 32

// Key packs the event into a number, under which the node's reaction is cached. Different events
// get different keys. It panics if an ID is too large; see MustFit.
func (e Event) Key() uint32 {
	var detail uint32
	switch e.Kind {
	case Message, Disconnect:
		// The peer takes five bits, and the key has only four to spare.
		detail = MustFit(e.Message<<1)<<4 | uint32(e.Peer-1)
	case Timer:
		detail = MustFit(e.Timer)
	case Request:
		detail = MustFit(uint32(e.Members)<<16 | uint32(e.Client)<<8 | uint32(e.Request))
	case Crash, Restart:
		detail = MustFit(uint32(e.Variant))
	}
	key := uint32(e.Kind)<<29 | detail
	if e.InstantFsync {
		key |= 1 << 28
	}
	return key
}

// DetailBits is the number of bits that a key has for the ID of a message, a timer or a request.
const DetailBits = 24

// MustFit returns the ID of a message, a timer or a request unchanged. It panics if the ID needs
// more than DetailBits bits.
func MustFit(detail uint32) uint32 {
	if detail >= 1<<DetailBits {
		panic("input: too many distinct messages for a cache key")
	}
	return detail
}
