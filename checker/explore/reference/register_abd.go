package reference

import (
	"fmt"
	"math/bits"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
)

// abd is the register of Attiya, Bar-Noy and Dolev ("Sharing memory robustly in
// message-passing systems", 1995) for many writers: a server asks a majority
// for its sequence number and value, then has a majority record the newest.
type abd struct{ servers int }

func newABD(p modeldef.Values) (explore.Model, error) {
	return newRegister(p, abd{p.Int("servers")}), nil
}

// The messages between servers.
const (
	abdQuery     = protocolKinds + iota // request
	abdAckQuery                         // request, stamp
	abdRecord                           // request, stamp
	abdAckRecord                        // request
)

func (abd) kinds() []string { return []string{"Query", "AckQuery", "Record", "AckRecord"} }

// A stamp is a sequence number, which is (clock, server), and a value, packed into one number
// that is ordered as the sequence numbers are. In a payload it is in the place of the value.
const stampBits = 31

func (e envelope) stamp() uint32 { return e.part(requestBits, stampBits) }

func stampOf(clock uint32, server int, value uint32) uint32 {
	return (clock<<actorBits|uint32(server))<<valueBits | value
}

func valueOf(stamp uint32) uint32 { return stamp & (1<<valueBits - 1) }

// abdServer is the state of a server. All but newest is of the operation under way.
type abdServer struct {
	newest             uint32 // a stamp
	request, requester uint32
	option             uint32 // 1 + the value to write, then that read; 0 if none
	// While it asks, there are the stamps that it was told; while it records, the set of
	// those that have acknowledged.
	told  answers
	acked uint32
}

func (abd) start(self int) cell { return cell{abd: abdServer{newest: stampOf(0, self, 0)}} }

func (a abd) handle(self int, c *cell, e envelope, out *outbox) bool {
	s := &c.abd
	asking, mine := s.told[self] != 0, s.request == e.request()
	switch e.kind() {
	case putMessage, getMessage:
		if asking || s.acked != 0 {
			return false
		}
		out.broadcast(a.servers, abdQuery, payload(e.request(), 0))
		s.request, s.requester, s.told[self] = e.request(), uint32(e.from()), 1+s.newest
		if e.kind() == putMessage {
			s.option = 1 + e.value()
		}
	case abdQuery:
		out.send(e.from(), abdAckQuery, payload(e.request(), s.newest))
	case abdAckQuery:
		if !asking || !mine {
			return false
		}
		if s.told[e.from()] = 1 + e.stamp(); s.told.count() == a.servers/2+1 {
			a.record(self, s, out)
		}
	case abdRecord:
		out.send(e.from(), abdAckRecord, payload(e.request(), 0))
		s.newest = max(s.newest, e.stamp())
	case abdAckRecord:
		if s.acked == 0 || !mine || s.acked>>e.from()&1 != 0 {
			return false
		}
		if s.acked |= 1 << e.from(); bits.OnesCount32(s.acked) == a.servers/2+1 {
			s.finish(out)
		}
	}
	return true
}

// record goes on to the second phase, with the newest of the answers.
func (a abd) record(self int, s *abdServer, out *outbox) {
	stamp := s.told.highest()
	if s.option != 0 {
		stamp, s.option = stampOf(stamp>>valueBits>>actorBits+1, self, s.option-1), 0
	} else {
		s.option = 1 + valueOf(stamp)
	}
	out.broadcast(a.servers, abdRecord, payload(s.request, stamp))
	s.newest, s.told, s.acked = max(s.newest, stamp), answers{}, 1<<self
}

// finish answers the client.
func (s *abdServer) finish(out *outbox) {
	if s.option != 0 {
		out.send(int(s.requester), getOkMessage, payload(s.request, s.option-1))
	} else {
		out.send(int(s.requester), putOkMessage, payload(s.request, 0))
	}
	*s = abdServer{newest: s.newest}
}

func (abd) tell(c *cell) string {
	s := &c.abd
	told := ballotName(s.newest>>valueBits) + " " + valueName(valueOf(s.newest))
	switch {
	case s.told.count() > 0:
		told += fmt.Sprintf(", asks for request %d: %d answers", s.request, s.told.count())
	case s.acked != 0:
		told += fmt.Sprintf(", records for request %d: %d acknowledgements", s.request, bits.OnesCount32(s.acked))
	}
	return told
}

func (a abd) tellMessage(e envelope) string {
	name := a.kinds()[e.kind()-protocolKinds]
	if e.kind() == abdAckQuery || e.kind() == abdRecord {
		return fmt.Sprintf("%s(%d, %s, %s)", name, e.request(), ballotName(e.stamp()>>valueBits), valueName(e.value()))
	}
	return fmt.Sprintf("%s(%d)", name, e.request())
}
