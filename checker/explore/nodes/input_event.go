package nodes

import "quorumlab/protocols"

// inputEvent is something that one node handles, such as a message, a timer or a crash. Each kind of
// event uses only some of the fields.
type inputEvent struct {
	Kind    inputKind          // what happens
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

// inputKind is the kind of an inputEvent.
type inputKind uint8

// These are the kinds of event that the model checker can give to a node.
const (
	inputMessage inputKind = iota
	inputDisconnect
	inputTimer
	inputFsync
	inputCrash
	inputRestart
	inputRequest
	inputTick
)

// maxInputPeer is the largest inputEvent.Peer that fits into a key.
const maxInputPeer = 32

// Key packs the event into a number, under which the node's reaction is cached. Different events
// get different keys. It panics if an ID is too large; see MustFit.
func (e inputEvent) Key() uint32 {
	var detail uint32
	switch e.Kind {
	case inputMessage, inputDisconnect:
		// The peer takes five bits, and the key has only four to spare.
		detail = mustFitDetail(e.Message<<1)<<4 | uint32(e.Peer-1)
	case inputTimer:
		detail = mustFitDetail(e.Timer)
	case inputRequest:
		detail = mustFitDetail(uint32(e.Members)<<16 | uint32(e.Client)<<8 | uint32(e.Request))
	case inputCrash, inputRestart:
		detail = mustFitDetail(uint32(e.Variant))
	}
	key := uint32(e.Kind)<<29 | detail
	if e.InstantFsync {
		key |= 1 << 28
	}
	return key
}

// detailBits is the number of bits that a key has for the ID of a message, a timer or a request.
const detailBits = 24

// mustFitDetail returns the ID of a message, a timer or a request unchanged. It panics if the ID needs
// more than detailBits bits.
func mustFitDetail(detail uint32) uint32 {
	if detail >= 1<<detailBits {
		panic("input: too many distinct messages for a cache key")
	}
	return detail
}
