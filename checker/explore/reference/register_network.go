package reference

import "slices"

// networkKind says how the network treats messages in flight.
type networkKind uint8

const (
	// unorderedNonDuplicating keeps the messages in flight as a multiset, from which a delivery
	// removes one.
	unorderedNonDuplicating networkKind = iota
	// unorderedDuplicating keeps the messages in a set that never shrinks. As in Stateright, the
	// state also includes the envelope that was delivered last.
	unorderedDuplicating
	// ordered keeps a FIFO queue for each pair of sender and receiver.
	ordered
)

var networkNames = []string{unorderedNonDuplicating: "nondup", unorderedDuplicating: "dup", ordered: "ordered"}

// inbox holds the messages in flight to one actor. Envelopes are sorted; on an ordered
// network, each sender's are in sending order.
type inbox []envelope

// add returns the inbox with one more envelope.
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

// afterDelivery returns the inbox that remains after its i'th envelope has been delivered.
func (k networkKind) afterDelivery(box inbox, i int) inbox {
	if k == unorderedDuplicating {
		return box
	}
	return slices.Delete(slices.Clone(box), i, i+1)
}

// canDeliver reports whether the i'th envelope of an inbox can be delivered next. An ordered
// network delivers only each sender's first envelope. The other networks deliver only the first of
// several equal envelopes.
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

// These constants give the layout of an envelope. The meaning of the payload depends on the kind of
// message.
const (
	payloadBits = 48
	kindBits    = 4
	actorBits   = 6
	toShift     = payloadBits + kindBits
	fromShift   = toShift + actorBits
)

func makeEnvelope(from, to int, kind int, payload uint64) envelope {
	return envelope(uint64(from)<<fromShift | uint64(to)<<toShift | uint64(kind)<<payloadBits | payload)
}

func (e envelope) from() int { return int(e >> fromShift) }

func (e envelope) to() int { return int(e >> toShift & (1<<actorBits - 1)) }

func (e envelope) kind() int { return int(e >> payloadBits & (1<<kindBits - 1)) }

// field returns the size bits of the payload that begin at bit shift.
func (e envelope) field(shift, size int) uint32 { return uint32(e >> shift & (1<<size - 1)) }

// These are the kinds of message between clients and servers, with their payloads. A protocol
// numbers the messages between its servers from firstProtocolKind.
const (
	putMessage   = iota // request, value
	getMessage          // request
	putOkMessage        // request
	getOkMessage        // request, value
	firstProtocolKind
)

// A payload between a client and a server has the request ID in its low 8 bits, and the value in
// the next 5.
const (
	requestBits = 8
	valueBits   = 5
)

func (e envelope) request() uint32 { return e.field(0, requestBits) }

func (e envelope) value() uint32 { return e.field(requestBits, valueBits) }

func payload(request, value uint32) uint64 { return uint64(request) | uint64(value)<<requestBits }

// actorState is the local state of a client or server of a Register. An actor uses only the field
// for its own role.
type actorState struct {
	// pendingRequest is the ID of the request that a client waits for, or 0 if the client has
	// finished.
	pendingRequest uint32
	// value is the value of a single-copy server.
	value uint32
	abd   abdServer
	paxos paxosServer
}

// responseSet holds, for each server, 1 plus its response, or 0 if the server has not responded.
type responseSet [maxServers]uint32

func (a *responseSet) count() (n int) {
	for _, answer := range a {
		n += int(min(answer, 1))
	}
	return n
}

func (a *responseSet) highest() uint32 { return slices.Max(a[:]) - 1 }

// These are the largest numbers of servers and clients in a Register.
const (
	maxServers = 8
	maxClients = 8
)

// outbox collects the messages that an actor sends while it handles one message.
type outbox struct {
	self int
	sent []envelope
}

func (o *outbox) send(to, kind int, payload uint64) {
	o.sent = append(o.sent, makeEnvelope(o.self, to, kind, payload))
}

// broadcast sends a message to every server except the sender.
func (o *outbox) broadcast(servers, kind int, payload uint64) {
	for to := range servers {
		if to != o.self {
			o.send(to, kind, payload)
		}
	}
}
