package reference

import (
	"fmt"
	"math/bits"

	"quorumlab/checker/explore"
)

// paxos implements the register with single-decree Paxos, as the example paxos.rs of the Stateright
// model checker does. Each server proposes the first write that it receives, with a ballot of its
// own. A server handles its own Prepare and Accept at once, without messages.
type paxos struct{ servers int }

// newPaxos returns the model of a write-once register whose value is decided by single-decree
// Paxos.
func newPaxos(p explore.Values) (explore.Model, error) {
	return newRegister(p, paxos{p.Int("servers")}), nil
}

// These are the kinds of message between the Paxos servers of the register model. The comment
// beside each says what the message carries.
const (
	paxosPrepare  = firstProtocolKind + iota // ballot
	paxosPrepared                            // ballot, what was accepted last
	paxosAccept                              // ballot, proposal
	paxosAccepted                            // ballot
	paxosDecided                             // ballot, proposal
)

// kinds returns the names of the messages that the Paxos servers send to each other.
func (paxos) kinds() []string {
	return []string{"Prepare", "Prepared", "Accept", "Accepted", "Decided"}
}

// These are the widths in bits of the values in the Paxos register's messages. A ballot packs
// (round, server) into one number with the same order. A proposal is 1 plus the index of the client
// whose value it carries. A vote packs an accepted ballot and proposal. A proposal or vote of 0
// means none.
const (
	roundBits    = 8
	ballotBits   = roundBits + actorBits
	proposalBits = valueBits
	voteBits     = ballotBits + proposalBits
)

// paxosServer is the state of a server of the Paxos register, which is both proposer and acceptor.
type paxosServer struct {
	// ballot is the highest ballot that the server has seen, proposal is the client's write that it
	// proposes, and vote is the ballot and proposal that it last accepted. Each is encoded as an
	// integer.
	ballot, proposal, vote uint32
	// promises holds the vote that each server reported in its Prepared message.
	promises responseSet
	accepts  uint32 // a set of servers
	decided  bool
}

// start returns the initial state of a Paxos server, which has no ballot, proposal or vote.
func (paxos) start(int) actorState { return actorState{} }

// handle processes the message e at the Paxos server with the number self and the state c. It adds
// the messages that the server sends to out. It reports whether it wrote to c, even if no value
// changed.
func (p paxos) handle(self int, c *actorState, e envelope, out *outbox) bool {
	s := &c.paxos
	ballot := e.field(0, ballotBits)
	vote := ballot<<proposalBits | e.field(ballotBits, proposalBits)
	switch kind := e.kind(); {
	case s.decided:
		if kind == getMessage {
			out.send(e.from(), getOkMessage, payload(e.request(), valueOf(s.vote)))
		}
		return false
	case kind == putMessage && s.proposal == 0: // the first write that a client asks for
		s.ballot, s.proposal = (s.ballot>>actorBits+1)<<actorBits|uint32(self), e.value()
		s.accepts, s.promises = 0, responseSet{}
		s.promises[self] = 1 + s.vote
		out.broadcast(p.servers, paxosPrepare, ballotPayload(s.ballot, 0))
	case kind == paxosPrepare && ballot > s.ballot:
		s.ballot = ballot
		out.send(e.from(), paxosPrepared, ballotPayload(ballot, s.vote))
	case kind == paxosPrepared && ballot == s.ballot:
		if s.promises[e.from()] = 1 + e.field(ballotBits, voteBits); s.promises.count() == p.servers/2+1 {
			p.startPhase2(self, s, out)
		}
	case kind == paxosAccept && ballot >= s.ballot:
		s.ballot, s.vote = ballot, vote
		out.send(e.from(), paxosAccepted, ballotPayload(ballot, 0))
	case kind == paxosAccepted && ballot == s.ballot:
		if s.accepts |= 1 << e.from(); bits.OnesCount32(s.accepts) == p.servers/2+1 {
			p.decide(s, out)
		}
	case kind == paxosDecided:
		s.ballot, s.vote, s.decided = ballot, vote, true
	default:
		return false
	}
	return true
}

// ballotPayload packs a ballot and an encoded vote or proposal into the payload of a Paxos message.
func ballotPayload(ballot, voteOrProposal uint32) uint64 {
	return uint64(ballot) | uint64(voteOrProposal)<<ballotBits
}

// startPhase2 broadcasts Accept for the value of the highest vote among the promises, or for the
// server's own proposal if there is no vote.
func (p paxos) startPhase2(self int, s *paxosServer, out *outbox) {
	if highest := s.promises.highest(); highest != 0 {
		s.proposal = valueOf(highest)
	}
	s.vote, s.accepts = s.ballot<<proposalBits|s.proposal, s.accepts|1<<self
	out.broadcast(p.servers, paxosAccept, ballotPayload(s.ballot, s.proposal))
}

// decide is called once a majority has accepted a value. It announces that value to the other
// servers, and acknowledges the write to the client that requested it.
func (p paxos) decide(s *paxosServer, out *outbox) {
	s.decided = true
	out.broadcast(p.servers, paxosDecided, ballotPayload(s.ballot, s.proposal))
	client := uint32(p.servers) + s.proposal - 1
	out.send(int(client), putOkMessage, payload(client, 0))
}

// ballotName formats a Paxos ballot or an ABD sequence number as "(round,server)".
func ballotName(ballot uint32) string {
	return fmt.Sprintf("(%d,%d)", ballot>>actorBits, ballot&(1<<actorBits-1))
}

// voteName formats an accepted value and its ballot as "value at (round,server)", or returns
// "nothing" for 0.
func voteName(vote uint32) string {
	if vote == 0 {
		return "nothing"
	}
	return fmt.Sprintf("%s at %s", valueName(valueOf(vote)), ballotName(vote>>proposalBits))
}

// describeServer formats the state of a Paxos server, for showing a counterexample.
func (paxos) describeServer(c *actorState) string {
	s := &c.paxos
	text := fmt.Sprintf("ballot %s, proposes %s, accepted %s, %d promises, %d accepts",
		ballotName(s.ballot), valueName(s.proposal), voteName(s.vote), s.promises.count(), bits.OnesCount32(s.accepts))
	if s.decided {
		text += ", decided"
	}
	return text
}

// describeMessage formats a message between Paxos servers, for showing a counterexample.
func (p paxos) describeMessage(e envelope) string {
	name, ballot := p.kinds()[e.kind()-firstProtocolKind], ballotName(e.field(0, ballotBits))
	switch e.kind() {
	case paxosPrepared:
		return fmt.Sprintf("%s(%s, accepted %s)", name, ballot, voteName(e.field(ballotBits, voteBits)))
	case paxosAccept, paxosDecided:
		return fmt.Sprintf("%s(%s, %s)", name, ballot, valueName(e.field(ballotBits, proposalBits)))
	}
	return fmt.Sprintf("%s(%s)", name, ballot)
}
