package reference

import "slices"

// envelope is a message with its sender and receiver, in one word: envelopes
// are ordered by sender first.
type envelope uint64

// The parts of an envelope. What the payload means depends on the kind.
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

// part returns size bits of the payload, from bit shift on.
func (e envelope) part(shift, size int) uint32 { return uint32(e >> shift & (1<<size - 1)) }

// The kinds of message between clients and servers. Protocols go on from
// protocolKinds.
const (
	putMessage    = iota // request, value
	getMessage           // request
	putOkMessage         // request
	getOkMessage         // request, value
	protocolKinds        // the first of a protocol's own
)

// The payload of those: the request in the low 8 bits, the value in the next 5.
const (
	requestBits = 8
	valueBits   = 5
)

func (e envelope) request() uint32 { return e.part(0, requestBits) }

func (e envelope) value() uint32 { return e.part(requestBits, valueBits) }

func payload(request, value uint32) uint64 { return uint64(request) | uint64(value)<<requestBits }

// cell is the state of one actor. Only the part of its kind is used.
type cell struct {
	awaited uint32 // by a client: the request; 0 once it is done
	copy    uint32 // of a single server
	abd     abdServer
	paxos   paxosServer
}

// answers are what each server has answered, plus one; 0 if it has not.
type answers [serversMax]uint32

func (a *answers) count() (n int) {
	for _, answer := range a {
		n += int(min(answer, 1))
	}
	return n
}

func (a *answers) highest() uint32 { return slices.Max(a[:]) - 1 }

// The most actors there can be.
const (
	serversMax = 8
	clientsMax = 8
)

// outbox takes what a handler sends.
type outbox struct {
	self int
	sent []envelope
}

func (o *outbox) send(to, kind int, payload uint64) {
	o.sent = append(o.sent, makeEnvelope(o.self, to, kind, payload))
}

// broadcast sends to all other servers.
func (o *outbox) broadcast(servers, kind int, payload uint64) {
	for to := range servers {
		if to != o.self {
			o.send(to, kind, payload)
		}
	}
}
