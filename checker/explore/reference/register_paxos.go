package reference

import (
	"fmt"
	"math/bits"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
)

// paxos is single-decree Paxos (Lamport, "The part-time parliament", 1998):
// every server proposes what its first client writes, each with a ballot of its
// own. What a server sends to itself is done at once.
type paxos struct{ servers int }

func newPaxos(p modeldef.Values) (explore.Model, error) {
	return newRegister(p, paxos{p.Int("servers")}), nil
}

// The messages between servers.
const (
	paxosPrepare  = protocolKinds + iota // ballot
	paxosPrepared                        // ballot, what was accepted last
	paxosAccept                          // ballot, proposal
	paxosAccepted                        // ballot
	paxosDecided                         // ballot, proposal
)

func (paxos) kinds() []string {
	return []string{"Prepare", "Prepared", "Accept", "Accepted", "Decided"}
}

// A ballot is (round, server), packed into one number with the same ordering. A proposal is
// 1 + the number of the client whose write it is, 0 if there is none. A vote is the ballot
// and proposal that were accepted, 0 if nothing was.
const (
	roundBits    = 8
	ballotBits   = roundBits + actorBits
	proposalBits = valueBits
	voteBits     = ballotBits + proposalBits
)

// paxosServer is the state of a server.
type paxosServer struct {
	ballot, proposal, vote uint32
	promises               answers // with the votes that they report
	accepts                uint32  // a set of servers
	decided                bool
}

func (paxos) start(int) cell { return cell{} }

func (p paxos) handle(self int, c *cell, e envelope, out *outbox) bool {
	s := &c.paxos
	ballot := e.part(0, ballotBits)
	vote := ballot<<proposalBits | e.part(ballotBits, proposalBits)
	switch kind := e.kind(); {
	case s.decided:
		if kind == getMessage {
			out.send(e.from(), getOkMessage, payload(e.request(), valueOf(s.vote)))
		}
		return false
	case kind == putMessage && s.proposal == 0: // the first write that a client asks for
		s.ballot, s.proposal = (s.ballot>>actorBits+1)<<actorBits|uint32(self), e.value()
		s.accepts, s.promises = 0, answers{}
		s.promises[self] = 1 + s.vote
		out.broadcast(p.servers, paxosPrepare, inBallot(s.ballot, 0))
	case kind == paxosPrepare && ballot > s.ballot:
		s.ballot = ballot
		out.send(e.from(), paxosPrepared, inBallot(ballot, s.vote))
	case kind == paxosPrepared && ballot == s.ballot:
		if s.promises[e.from()] = 1 + e.part(ballotBits, voteBits); s.promises.count() == p.servers/2+1 {
			p.lead(self, s, out)
		}
	case kind == paxosAccept && ballot >= s.ballot:
		s.ballot, s.vote = ballot, vote
		out.send(e.from(), paxosAccepted, inBallot(ballot, 0))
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

// inBallot returns the payload of a ballot with a vote or a proposal.
func inBallot(ballot, rest uint32) uint64 { return uint64(ballot) | uint64(rest)<<ballotBits }

// lead goes on to the second phase: with the vote of the highest ballot, or
// what the server proposed if nobody has voted.
func (p paxos) lead(self int, s *paxosServer, out *outbox) {
	if highest := s.promises.highest(); highest != 0 {
		s.proposal = valueOf(highest)
	}
	s.vote, s.accepts = s.ballot<<proposalBits|s.proposal, s.accepts|1<<self
	out.broadcast(p.servers, paxosAccept, inBallot(s.ballot, s.proposal))
}

// decide announces the value that a majority has accepted.
func (p paxos) decide(s *paxosServer, out *outbox) {
	s.decided = true
	out.broadcast(p.servers, paxosDecided, inBallot(s.ballot, s.proposal))
	client := uint32(p.servers) + s.proposal - 1
	out.send(int(client), putOkMessage, payload(client, 0))
}

// ballotName names a ballot, or a sequence number of abd.
func ballotName(ballot uint32) string {
	return fmt.Sprintf("(%d,%d)", ballot>>actorBits, ballot&(1<<actorBits-1))
}

func voteName(vote uint32) string {
	if vote == 0 {
		return "nothing"
	}
	return fmt.Sprintf("%s at %s", valueName(valueOf(vote)), ballotName(vote>>proposalBits))
}

func (paxos) tell(c *cell) string {
	s := &c.paxos
	told := fmt.Sprintf("ballot %s, proposes %s, accepted %s, %d promises, %d accepts",
		ballotName(s.ballot), valueName(s.proposal), voteName(s.vote), s.promises.count(), bits.OnesCount32(s.accepts))
	if s.decided {
		told += ", decided"
	}
	return told
}

func (p paxos) tellMessage(e envelope) string {
	name, ballot := p.kinds()[e.kind()-protocolKinds], ballotName(e.part(0, ballotBits))
	switch e.kind() {
	case paxosPrepared:
		return fmt.Sprintf("%s(%s, accepted %s)", name, ballot, voteName(e.part(ballotBits, voteBits)))
	case paxosAccept, paxosDecided:
		return fmt.Sprintf("%s(%s, %s)", name, ballot, valueName(e.part(ballotBits, proposalBits)))
	}
	return fmt.Sprintf("%s(%s)", name, ballot)
}
