package reference

import (
	"fmt"
	"math/bits"
	"strings"

	"quorumlab/checker/explore"
)

// paxosInstance is one instance of single-decree Paxos, as in the TLA+ specifications Paxos and
// PaxosCommit. It has acceptors, a leader for each ballot, and the set of all messages ever sent.
//
// In the state vector, it uses one uint32 for each acceptor's variables and messages, and one for
// the leaders' messages. This suffices because an acceptor sends one 1b message per ballot, and a
// ballot has one value.
type paxosInstance struct {
	acceptors, ballots int
	// values holds the names of the values.
	values []string
	// quorums holds each quorum as a bit mask of acceptors.
	quorums []uint32
	// index is the number of this instance. Acceptor a is at position index+a*instanceCount of the
	// state vector.
	index         int
	instanceCount int
	// leadersWord is the position in the state vector of the 1a and 2a messages.
	leadersWord int
	// isPaxosCommit is true in an instance of Paxos Commit. Ballot 0 then belongs to the resource
	// manager, and a leader that is free to choose proposes "aborted".
	isPaxosCommit bool
}

// maxBallots is the largest number of ballots that the Paxos models can encode.
const maxBallots = 4

// These are the bit positions in the uint32 that encodes one acceptor's variables and sent
// messages. A vote is stored as 1 + ballot × values + value, or 0 for none. A 1b message is stored
// as 1 plus the vote that it reports, or 0 if it has not been sent.
const (
	maxBalShift = 0  // 3 bits: 1 + maxBal
	voteShift   = 3  // 5 bits
	msg1bShift  = 8  // 5 bits for each ballot
	msg2bShift  = 28 // 1 bit for each ballot
)

// These are the bit positions of the 1a and 2a messages in the uint32 that encodes what the leaders
// of all ballots have sent.
const (
	msg1aShift = 0 // 1 bit for each ballot
	msg2aShift = 8 // 3 bits for each ballot: 1 + value, or 0
)

// These are the kinds of transition in one Paxos instance, one for each type of message sent. The
// identifier of a transition holds its kind, the instance's index, the ballot, and the acceptor or
// the proposed value.
const (
	phase1a = iota
	phase2a
	phase1b
	phase2b
	paxosActionCount
)

// paxosActions gives each kind of Paxos transition the name of its action in the TLA+
// specification.
var paxosActions = []string{phase1a: "Phase1a", phase2a: "Phase2a", phase1b: "Phase1b", phase2b: "Phase2b"}

// label returns the encoded identifier of a step in this Paxos instance. kind is phase1a, phase1b,
// phase2a or phase2b. acceptorOrValue is the acceptor in phases 1b and 2b, and the proposed value
// in phase 2a.
func (s *paxosInstance) label(kind, ballot, acceptorOrValue int) explore.Label {
	return makeLabel(kind, s.index|ballot<<8|acceptorOrValue<<16)
}

// splitPaxosLabel decodes the identifier of a Paxos step. It returns the number of the Paxos
// instance, the ballot, and either the acceptor or the proposed value.
func splitPaxosLabel(label explore.Label) (instance, ballot, acceptorOrValue int) {
	return int(label >> 8 & 0xff), int(label >> 16 & 0xff), int(label >> 24)
}

// newPaxosInstance returns the model of one instance of single-decree Paxos. The parameters p give
// its acceptors, ballots and quorums, and the second argument names the values that can be
// proposed. The caller must still set where the instance's variables lie in the encoded state.
func newPaxosInstance(p explore.Values, values []string) paxosInstance {
	acceptors := p.Int("acceptors")
	return paxosInstance{acceptors: acceptors, ballots: p.Int("ballots"), values: values, quorums: quorums(acceptors, p["quorums"] == "minimal")}
}

// word returns the index of the element of the state vector that holds the given acceptor's
// variables in this Paxos instance.
func (s *paxosInstance) word(acceptor int) int { return s.index + acceptor*s.instanceCount }

// maxBal returns the highest ballot that an acceptor has taken part in, or -1 if there is none.
func (s *paxosInstance) maxBal(state []uint32, acceptor int) int {
	return int(state[s.word(acceptor)]>>maxBalShift&7) - 1
}

// msg1b looks up the phase 1b message that an acceptor has sent for a ballot. It returns 0 if there
// is no such message. Otherwise it returns 1 plus the number that encodes the earlier vote which
// the message reports.
func (s *paxosInstance) msg1b(state []uint32, acceptor, ballot int) uint32 {
	return state[s.word(acceptor)] >> (msg1bShift + 5*ballot) & 31
}

// hasSent1a reports whether the leader of a ballot has sent its 1a message.
func (s *paxosInstance) hasSent1a(state []uint32, ballot int) bool {
	return state[s.leadersWord]>>(msg1aShift+ballot)&1 != 0
}

// msg2a returns 1 plus the value in a ballot's 2a message, or 0 if none has been sent.
func (s *paxosInstance) msg2a(state []uint32, ballot int) uint32 {
	return state[s.leadersWord] >> (msg2aShift + 3*ballot) & 7
}

// voters returns a bit mask of the acceptors that have voted in a ballot.
func (s *paxosInstance) voters(state []uint32, ballot int) (set uint32) {
	for a := range s.acceptors {
		set |= state[s.word(a)] >> (msg2bShift + ballot) & 1 << a
	}
	return set
}

// isMajority reports whether the bit mask set contains a majority of the acceptors.
func (s *paxosInstance) isMajority(set uint32) bool { return bits.OnesCount32(set) > s.acceptors/2 }

// addWithWord adds to the buffer b a successor that is a copy of state, with the element at index
// replaced by newValue. label identifies the transition.
func addWithWord(b *explore.Batch, state []uint32, index int, newValue uint32, label explore.Label) {
	successor := b.Reserve()
	copy(successor, state)
	successor[index] = newValue
	b.Add(label)
}

// expandLeader adds to the buffer b the successor states in which the leader of a ballot sends its
// 1a (prepare) or 2a (accept) message.
func (s *paxosInstance) expandLeader(state []uint32, ballot int, b *explore.Batch) {
	addWithWord(b, state, s.leadersWord, state[s.leadersWord]|1<<(msg1aShift+ballot), s.label(phase1a, ballot, 0))
	if s.msg2a(state, ballot) != 0 {
		return
	}
	for value, ways := range s.countPhase2a(state, ballot) {
		for range ways {
			addWithWord(b, state, s.leadersWord, state[s.leadersWord]|uint32(1+value)<<(msg2aShift+3*ballot), s.label(phase2a, ballot, value))
		}
	}
}

// countPhase2a returns, for each value, in how many ways the leader of the given ballot can propose
// that value. The model generates the same successor state that many times, only so that its count
// of generated states equals that of the TLC model checker. There is one way for each quorum whose
// 1b messages allow the value. In plain Paxos, a quorum counts once for each of its 1b messages
// that reports its highest vote.
func (s *paxosInstance) countPhase2a(state []uint32, ballot int) (ways [maxPaxosValues]int) {
	for _, quorum := range s.quorums {
		lowest, highest, votes := ^uint32(0), uint32(0), 0
		for ; quorum != 0 && lowest != 0; quorum &= quorum - 1 {
			msg1b := s.msg1b(state, bits.TrailingZeros32(quorum), ballot)
			if lowest = min(lowest, msg1b); msg1b > highest {
				highest, votes = msg1b, 1
			} else if msg1b == highest && !s.isPaxosCommit {
				votes++
			}
		}
		switch {
		case lowest == 0: // not all have promised
		case highest > 1:
			ways[(highest-2)%uint32(len(s.values))] += votes
		case s.isPaxosCommit:
			ways[pcAborted]++
		default:
			for value := range s.values {
				ways[value]++
			}
		}
	}
	return ways
}

// expandAcceptor adds to the buffer b the successor states in which the given acceptor sends a 1b
// (promise) or 2b (vote) message.
func (s *paxosInstance) expandAcceptor(state []uint32, acceptor int, b *explore.Batch) {
	at, promised := s.word(acceptor), s.maxBal(state, acceptor)
	word := state[at] &^ (7 << maxBalShift)
	for ballot := promised + 1; ballot < s.ballots; ballot++ {
		if !s.hasSent1a(state, ballot) {
			continue
		}
		addWithWord(b, state, at, word|uint32(1+ballot)<<maxBalShift|(1+word>>voteShift&31)<<(msg1bShift+5*ballot), s.label(phase1b, ballot, acceptor))
	}
	for ballot := max(promised, 0); ballot < s.ballots; ballot++ {
		value := s.msg2a(state, ballot)
		if value == 0 {
			continue
		}
		vote := uint32(ballot*len(s.values)) + value
		addWithWord(b, state, at, word&^(31<<voteShift)|uint32(1+ballot)<<maxBalShift|vote<<voteShift|1<<(msg2bShift+ballot), s.label(phase2b, ballot, acceptor))
	}
}

// describeVote formats an acceptor's encoded vote as "value at ballot", or as "none".
func (s *paxosInstance) describeVote(vote uint32) string {
	if vote == 0 {
		return "none"
	}
	return fmt.Sprintf("%s at %d", s.values[int(vote-1)%len(s.values)], int(vote-1)/len(s.values))
}

// describeAcceptor formats the promise, the last vote and the sent messages of the given acceptor.
func (s *paxosInstance) describeAcceptor(state []uint32, acceptor int) string {
	var sent []string
	for ballot := range s.ballots {
		if msg1b := s.msg1b(state, acceptor, ballot); msg1b != 0 {
			sent = append(sent, fmt.Sprintf("1b(%d, %s)", ballot, s.describeVote(msg1b-1)))
		}
		if s.voters(state, ballot)>>acceptor&1 != 0 {
			sent = append(sent, fmt.Sprintf("2b(%d)", ballot))
		}
	}
	promised := s.maxBal(state, acceptor)
	if s.isPaxosCommit {
		promised = max(promised, 0) // In PaxosCommit, mbal starts at 0.
	}
	return fmt.Sprintf("promised %d, voted %s, sent {%s}", promised, s.describeVote(state[s.word(acceptor)]>>voteShift&31), strings.Join(sent, ", "))
}

// describeLeader formats the messages that the leader of a ballot has sent.
func (s *paxosInstance) describeLeader(state []uint32, ballot int) string {
	var sent []string
	if s.hasSent1a(state, ballot) {
		sent = append(sent, "1a")
	}
	if value := s.msg2a(state, ballot); value != 0 {
		sent = append(sent, "2a("+s.values[value-1]+")")
	}
	return "sent {" + strings.Join(sent, ", ") + "}"
}

// quorums returns the quorums of acceptorCount acceptors as bit masks. These are all majorities, or
// only the smallest ones if minimalOnly is true.
func quorums(acceptorCount int, minimalOnly bool) []uint32 {
	var found []uint32
	majority := acceptorCount/2 + 1
	for set := range uint32(1) << acceptorCount {
		size := bits.OnesCount32(set)
		if size == majority || size > majority && !minimalOnly {
			found = append(found, set)
		}
	}
	return found
}

// countQuorumsIn returns how many of the quorums are subsets of a set of acceptors.
func countQuorumsIn(quorums []uint32, set uint32) (n int) {
	for _, quorum := range quorums {
		if quorum&^set == 0 {
			n++
		}
	}
	return n
}

// quorumNames lists the values of the model parameter that chooses which sets of acceptors are
// quorums.
var quorumNames = []string{"majorities", "minimal"}

// quorumParameter returns the model parameter that chooses whether all majorities of the acceptors
// are quorums, or only the minimal ones.
func quorumParameter(defaultValue string) explore.Parameter {
	return explore.Parameter{
		Name: "quorums", Default: defaultValue, Choices: quorumNames,
		Help: "all majorities, or only the minimal ones: each satisfied quorum generates a state",
	}
}

// permutations returns all permutations of the numbers from 0 to n-1.
func permutations(n int) [][]int {
	if n == 0 {
		return [][]int{{}}
	}
	var all [][]int
	for _, shorter := range permutations(n - 1) {
		for at := range n {
			order := make([]int, 0, n)
			order = append(append(append(order, shorter[:at]...), n-1), shorter[at:]...)
			all = append(all, order)
		}
	}
	return all
}
