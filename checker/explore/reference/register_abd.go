package reference

import (
	"fmt"
	"math/bits"

	"quorumlab/checker/explore"
)

// abd is the multi-writer register of Attiya, Bar-Noy and Dolev ("Sharing memory robustly in
// message-passing systems", 1995). A server queries a majority for their sequence numbers and
// values, and then records the newest value, or a new one, at a majority.
type abd struct{ servers int }

// newABD returns the model of a register that is replicated with the algorithm of Attiya, Bar-Noy
// and Dolev.
func newABD(p explore.Values) (explore.Model, error) {
	return newRegister(p, abd{p.Int("servers")}), nil
}

// These are the kinds of message between ABD servers. Each carries a request ID, and some also a
// stamp: a value with its sequence number.
const (
	abdQuery     = firstProtocolKind + iota // request
	abdAckQuery                             // request, stamp
	abdRecord                               // request, stamp
	abdAckRecord                            // request
)

// kinds returns the names of the messages that servers send to each other in ABD, the replicated
// register of Attiya, Bar-Noy and Dolev.
func (abd) kinds() []string { return []string{"Query", "AckQuery", "Record", "AckRecord"} }

// stampBits is the number of bits in a stamp. A stamp packs a register's value together with its
// timestamp in the ABD algorithm, a pair (clock, server). The timestamp is in the high bits, so a
// newer stamp is a greater number. Messages carry a stamp in their field for the value.
const stampBits = 31

// stamp returns the register value and its timestamp, packed into one number, from a message of the
// Attiya, Bar-Noy and Dolev (ABD) algorithm.
func (e envelope) stamp() uint32 { return e.field(requestBits, stampBits) }

// stampOf packs a register value and its timestamp in the Attiya, Bar-Noy and Dolev (ABD) algorithm
// into one number. The timestamp is the pair (clock, server). A newer value gets a greater number.
func stampOf(clock uint32, server int, value uint32) uint32 {
	return (clock<<actorBits|uint32(server))<<valueBits | value
}

// valueOf extracts the register value from a number that packs it with an ABD sequence number or a
// Paxos ballot.
func valueOf(stamp uint32) uint32 { return stamp & (1<<valueBits - 1) }

// abdServer is the state of a server in the ABD algorithm for a replicated register. An operation
// has a query phase, which reads from a majority, and a record phase, which writes to a majority.
// The field `newest` holds the server's copy of the value, packed with its sequence number
// (together called a stamp). The other fields belong to the client operation that the server is
// running.
type abdServer struct {
	newest             uint32 // a stamp
	request, requester uint32
	// operand is 1 plus the value to write during the query phase, and 1 plus the value read during
	// the record phase. Otherwise it is 0.
	operand uint32
	// responses holds the values, with their sequence numbers, received in the query phase.
	responses responseSet
	// acked is the set of servers that have acknowledged the record phase.
	acked uint32
}

// start returns the initial state of the server with index self in the ABD register protocol
// (Attiya, Bar-Noy and Dolev). The server holds no value, and its timestamp is the pair (0, self).
func (abd) start(self int) actorState { return actorState{abd: abdServer{newest: stampOf(0, self, 0)}} }

// handle processes the message e at the ABD server with the number self and the state c. It adds
// the messages that the server sends to out. It returns false if the server ignores the message.
func (a abd) handle(self int, c *actorState, e envelope, out *outbox) bool {
	s := &c.abd
	isQuerying, isCurrent := s.responses[self] != 0, s.request == e.request()
	switch e.kind() {
	case putMessage, getMessage:
		if isQuerying || s.acked != 0 {
			return false
		}
		out.broadcast(a.servers, abdQuery, payload(e.request(), 0))
		s.request, s.requester, s.responses[self] = e.request(), uint32(e.from()), 1+s.newest
		if e.kind() == putMessage {
			s.operand = 1 + e.value()
		}
	case abdQuery:
		out.send(e.from(), abdAckQuery, payload(e.request(), s.newest))
	case abdAckQuery:
		if !isQuerying || !isCurrent {
			return false
		}
		if s.responses[e.from()] = 1 + e.stamp(); s.responses.count() == a.servers/2+1 {
			a.startRecordPhase(self, s, out)
		}
	case abdRecord:
		out.send(e.from(), abdAckRecord, payload(e.request(), 0))
		s.newest = max(s.newest, e.stamp())
	case abdAckRecord:
		if s.acked == 0 || !isCurrent || s.acked>>e.from()&1 != 0 {
			return false
		}
		if s.acked |= 1 << e.from(); bits.OnesCount32(s.acked) == a.servers/2+1 {
			s.finish(out)
		}
	}
	return true
}

// startRecordPhase begins ABD's second phase, which stores a value at a majority. For a read, it
// broadcasts the newest value that the first phase found. For a write, it broadcasts the new value
// with a higher sequence number.
func (a abd) startRecordPhase(self int, s *abdServer, out *outbox) {
	stamp := s.responses.highest()
	if s.operand != 0 {
		stamp, s.operand = stampOf(stamp>>valueBits>>actorBits+1, self, s.operand-1), 0
	} else {
		s.operand = 1 + valueOf(stamp)
	}
	out.broadcast(a.servers, abdRecord, payload(s.request, stamp))
	s.newest, s.responses, s.acked = max(s.newest, stamp), responseSet{}, 1<<self
}

// finish ends the read or write that this ABD server is running, and sends the reply to the client.
func (s *abdServer) finish(out *outbox) {
	if s.operand != 0 {
		out.send(int(s.requester), getOkMessage, payload(s.request, s.operand-1))
	} else {
		out.send(int(s.requester), putOkMessage, payload(s.request, 0))
	}
	*s = abdServer{newest: s.newest}
}

// describeServer formats the state of an ABD server, for showing a counterexample.
func (abd) describeServer(c *actorState) string {
	s := &c.abd
	text := ballotName(s.newest>>valueBits) + " " + valueName(valueOf(s.newest))
	switch {
	case s.responses.count() > 0:
		text += fmt.Sprintf(", asks for request %d: %d answers", s.request, s.responses.count())
	case s.acked != 0:
		text += fmt.Sprintf(", records for request %d: %d acknowledgements", s.request, bits.OnesCount32(s.acked))
	}
	return text
}

// describeMessage formats a message between ABD servers, for showing a counterexample.
func (a abd) describeMessage(e envelope) string {
	name := a.kinds()[e.kind()-firstProtocolKind]
	if e.kind() == abdAckQuery || e.kind() == abdRecord {
		return fmt.Sprintf("%s(%d, %s, %s)", name, e.request(), ballotName(e.stamp()>>valueBits), valueName(e.value()))
	}
	return fmt.Sprintf("%s(%d)", name, e.request())
}
