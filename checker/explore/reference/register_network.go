package reference

import "slices"

// networkKind says whether the network in the model of a replicated register keeps messages in
// order, may reorder them, or may also duplicate them.
type networkKind uint8

// These are the kinds of network in the register model.
const (
	// unorderedNonDuplicating keeps the messages in flight as a multiset, from which a delivery
	// removes one.
	unorderedNonDuplicating networkKind = iota
	// unorderedDuplicating keeps the messages in a set that never shrinks, so each can be delivered
	// any number of times. As in the Stateright model checker, the state also includes the message
	// that was delivered last.
	unorderedDuplicating
	// ordered keeps a FIFO queue for each pair of sender and receiver.
	ordered
)

// networkNames gives the name by which users select each kind of network.
var networkNames = []string{unorderedNonDuplicating: "nondup", unorderedDuplicating: "dup", ordered: "ordered"}

// inbox holds the messages in flight to one server or client. They are sorted by their encoding,
// except that an ordered network keeps each sender's messages in sending order.
type inbox []envelope

// add returns box, the messages in flight to one receiver, with the message e inserted where this
// kind of network stores it. It does not modify box.
func (k networkKind) add(box inbox, e envelope) inbox {
	at, found := slices.BinarySearch(box, e)
	switch {
	case k == unorderedDuplicating && found:
		return box
	case k == ordered:
		for at = 0; at < len(box) && box[at].from() <= e.from(); at++ {
		}
	}
	return slices.Insert(slices.Clone(box), at, e)
}

// afterDelivery takes the messages in flight to one receiver, and returns those that remain after
// box[i] has been delivered. A network that duplicates messages keeps the delivered one in flight.
func (k networkKind) afterDelivery(box inbox, i int) inbox {
	if k == unorderedDuplicating {
		return box
	}
	return slices.Delete(slices.Clone(box), i, i+1)
}

// canDeliver reports whether box[i], one of the messages in flight to a receiver, can be delivered
// next. An ordered network delivers only each sender's first message. The other networks deliver
// only the first of several equal messages.
func (k networkKind) canDeliver(box inbox, i int) bool {
	switch {
	case i == 0:
		return true
	case k == ordered:
		return box[i-1].from() != box[i].from()
	}
	return box[i-1] != box[i]
}

// envelope is a message with its sender and receiver, packed into 64 bits. The sender is in the
// highest bits, so envelopes sort by sender first.
type envelope uint64

// These constants give the layout of a message that is packed into 64 bits: from the top, the
// sender, the receiver, the message type and the payload. The meaning of the payload depends on the
// type.
const (
	payloadBits = 48
	kindBits    = 4
	actorBits   = 6
	toShift     = payloadBits + kindBits
	fromShift   = toShift + actorBits
)

// makeEnvelope packs a message's sender, receiver, type and payload into 64 bits.
func makeEnvelope(from, to int, kind int, payload uint64) envelope {
	return envelope(uint64(from)<<fromShift | uint64(to)<<toShift | uint64(kind)<<payloadBits | payload)
}

// from returns the number of the message's sender.
func (e envelope) from() int { return int(e >> fromShift) }

// to returns the number of the message's receiver.
func (e envelope) to() int { return int(e >> toShift & (1<<actorBits - 1)) }

// kind returns the message's type, such as putMessage.
func (e envelope) kind() int { return int(e >> payloadBits & (1<<kindBits - 1)) }

// field returns the bit field of the message's payload that is size bits wide and starts at bit
// shift.
func (e envelope) field(shift, size int) uint32 { return uint32(e >> shift & (1<<size - 1)) }

// These are the kinds of message between the clients and servers of a register. The comment beside
// each lists its payload, where "request" is the request's ID. A protocol defines further kinds for
// the messages between its servers, starting at firstProtocolKind.
const (
	putMessage   = iota // request, value
	getMessage          // request
	putOkMessage        // request
	getOkMessage        // request, value
	firstProtocolKind
)

// These are the widths of the fields in a message between a client and a server: the request ID in
// the low bits of the payload, and then the register value.
const (
	requestBits = 8
	valueBits   = 5
)

// request returns the ID of the client request to which the message belongs.
func (e envelope) request() uint32 { return e.field(0, requestBits) }

// value returns the register value that the message carries.
func (e envelope) value() uint32 { return e.field(requestBits, valueBits) }

// payload packs a request ID and a register value into the payload of a message.
func payload(request, value uint32) uint64 { return uint64(request) | uint64(value)<<requestBits }

// actorState is the local state of one client or server in the register model. Each uses only the
// field for its own role and protocol.
type actorState struct {
	// pendingRequest is the ID of the request that a client waits for, or 0 if the client has
	// finished.
	pendingRequest uint32
	// value is the register's value at a server of the "single-copy" variant, in which servers do
	// not replicate.
	value uint32
	abd   abdServer
	paxos paxosServer
}

// responseSet collects the servers' responses to one request, indexed by server. An element is 0 if
// the server has not responded, and otherwise the encoded response plus 1.
type responseSet [maxServers]uint32

// count returns the number of servers whose response to a request is in the set.
func (a *responseSet) count() (n int) {
	for _, answer := range a {
		n += int(min(answer, 1))
	}
	return n
}

// highest returns the greatest of the values that the servers have sent in response to one request.
// At least one server must have responded.
func (a *responseSet) highest() uint32 { return slices.Max(a[:]) - 1 }

// These are the largest numbers of servers and clients in Register, the model of a replicated
// read/write register.
const (
	maxServers = 8
	maxClients = 8
)

// outbox collects the messages that a server or client sends while it handles one message.
type outbox struct {
	self int
	sent []envelope
}

// send records an outgoing message of the given kind and payload for receiver, the number of a
// server or client.
func (o *outbox) send(receiver, kind int, payload uint64) {
	o.sent = append(o.sent, makeEnvelope(o.self, receiver, kind, payload))
}

// broadcast sends a message to each of the serverCount servers, except the sender.
func (o *outbox) broadcast(serverCount, kind int, payload uint64) {
	for to := range serverCount {
		if to != o.self {
			o.send(to, kind, payload)
		}
	}
}
