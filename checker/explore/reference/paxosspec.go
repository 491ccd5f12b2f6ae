package reference

import (
	"fmt"
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// PaxosSpec is a model of Lamport's TLA+ specification of single-decree Paxos. A state is a vector
// with one uint32 for each acceptor, and one for the leaders' messages.
type PaxosSpec struct {
	packedModel
	paxosInstance
	// valuePermutations holds all permutations of the values, for symmetry reduction.
	valuePermutations [][]int
}

// These are the largest numbers of acceptors and of proposable values that the Paxos model
// supports.
const (
	maxPaxosAcceptors = 7
	maxPaxosValues    = 4
)

// newPaxosSpec returns the model of single-decree Paxos with the numbers of acceptors, ballots and
// values that p specifies.
func newPaxosSpec(p explore.Values) (explore.Model, error) {
	s := newPaxosInstance(p, numberedNames("v", p.Int("values")))
	s.instanceCount, s.leadersWord = 1, s.acceptors
	return &PaxosSpec{packedModel{s.acceptors + 1, paxosActions}, s, permutations(len(s.values))}, nil
}

// Expander returns the model itself as the generator of successor states. All goroutines of a
// search can share it.
func (m *PaxosSpec) Expander() explore.Expander { return m }

// Properties returns the invariants and reachability goals that the model checker verifies in this
// model.
func (m *PaxosSpec) Properties() []explore.Property {
	return []explore.Property{
		{Name: "agreement", Statement: i18n.New("explore.paxos.agreement")},
		{Name: "chosen", Statement: i18n.New("explore.paxos.chosen"), Expectation: explore.Sometimes},
	}
}

// Matches evaluates the model's properties in a state. Bit i of the result is set if property i is
// an invariant that the state violates, or a reachability goal that it satisfies.
func (m *PaxosSpec) Matches(state []uint32) uint64 {
	var chosen uint32
	for ballot := range m.ballots {
		if value := m.msg2a(state, ballot); value != 0 && m.isMajority(m.voters(state, ballot)) {
			chosen |= 1 << value
		}
	}
	return [...]uint64{0, 2, 3}[min(bits.OnesCount32(chosen), 2)]
}

// Expand adds all successors of a state to the buffer b. So that the counts match those of the TLC
// model checker, it adds a proposal once for each quorum that allows it, and for each highest vote
// in that quorum.
func (m *PaxosSpec) Expand(state []uint32, b *explore.Batch) {
	for ballot := range m.ballots {
		m.expandLeader(state, ballot, b)
	}
	for a := range m.acceptors {
		m.expandAcceptor(state, a, b)
	}
}

// Canonical replaces a state with its representative under symmetry reduction, in which acceptors
// and values are interchangeable. For each permutation of the values it sorts the acceptors, and it
// keeps the smallest result.
func (m *PaxosSpec) Canonical(state []uint32) {
	var best, now [maxPaxosAcceptors + 1]uint32
	for i, order := range m.valuePermutations {
		m.permuteValues(now[:len(state)], state, order)
		slices.Sort(now[:m.acceptors])
		if i == 0 || slices.Compare(now[:len(state)], best[:len(state)]) < 0 {
			best = now
		}
	}
	copy(state, best[:])
}

// permuteValues copies the state vector src to dst, and replaces every proposable value v by
// order[v]. Symmetry reduction uses it.
func (m *PaxosSpec) permuteValues(dst, src []uint32, order []int) {
	rename := func(vote uint32) uint32 {
		if vote == 0 {
			return 0
		}
		return vote - (vote-1)%uint32(len(order)) + uint32(order[(vote-1)%uint32(len(order))])
	}
	for a, word := range src[:m.acceptors] {
		next := word &^ (31 << voteShift)
		next |= rename(word>>voteShift&31) << voteShift
		for ballot := range m.ballots {
			shift := msg1bShift + 5*ballot
			if msg1b := word >> shift & 31; msg1b > 1 {
				next = next&^(31<<shift) | (1+rename(msg1b-1))<<shift
			}
		}
		dst[a] = next
	}
	leaders := src[m.acceptors]
	for ballot := range m.ballots {
		shift := msg2aShift + 3*ballot
		if value := leaders >> shift & 7; value != 0 {
			leaders = leaders&^(7<<shift) | uint32(1+order[value-1])<<shift
		}
	}
	dst[m.acceptors] = leaders
}

// DescribeState formats a state vector for showing a counterexample. It returns one line for each
// process or variable of the model.
func (m *PaxosSpec) DescribeState(state []uint32) (lines []string) {
	for a := range m.acceptors {
		lines = append(lines, fmt.Sprintf("a%d: %s", a+1, m.describeAcceptor(state, a)))
	}
	for ballot := range m.ballots {
		lines = append(lines, fmt.Sprintf("leader of ballot %d: %s", ballot, m.describeLeader(state, ballot)))
	}
	return lines
}

// DescribeStep describes the transition that label identifies. It returns the name and the
// arguments of the matching action in the TLA+ specification.
func (m *PaxosSpec) DescribeStep(label explore.Label) i18n.Message {
	_, ballot, which := splitPaxosLabel(label)
	switch label.Kind() {
	case phase1a:
		return i18n.Plain(fmt.Sprintf("Phase1a(%d)", ballot))
	case phase2a:
		return i18n.Plain(fmt.Sprintf("Phase2a(%d, %s)", ballot, m.values[which]))
	}
	return i18n.Plain(fmt.Sprintf("%s(a%d), ballot %d", m.kinds[label.Kind()], which+1, ballot))
}

// Processes returns the process names under which a counterexample shows its transitions: "leaders"
// for all ballot leaders together, then each acceptor.
func (m *PaxosSpec) Processes() []string {
	return append([]string{"leaders"}, numberedNames("a", m.acceptors)...)
}

// Actor returns which process takes the transition that label identifies, as an index into the
// model's list of process names.
func (m *PaxosSpec) Actor(label explore.Label) int {
	switch label.Kind() {
	case phase1a, phase2a:
		return 0
	}
	return 1 + int(label>>24)
}
