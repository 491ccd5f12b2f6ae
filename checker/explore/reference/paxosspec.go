package reference

import (
	"fmt"
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// PaxosSpec is Lamport's TLA+ specification Paxos, which describes single-decree Paxos. A state has
// one word for each acceptor, and one for the leaders' messages. The actors are the acceptors,
// followed by the leaders of the ballots.
type PaxosSpec struct {
	packedModel
	paxosInstance
	// valuePermutations holds all permutations of the values, for symmetry reduction.
	valuePermutations [][]int
}

const (
	maxPaxosAcceptors = 7
	maxPaxosValues    = 4
)

func newPaxosSpec(p modeldef.Values) (explore.Model, error) {
	s := newPaxosInstance(p, numberedNames("v", p.Int("values")))
	s.instanceCount, s.leadersWord, s.leaderActorBase = 1, s.acceptors, s.acceptors
	return &PaxosSpec{packedModel{s.acceptors + 1, paxosActions}, s, permutations(len(s.values))}, nil
}

// Expander returns the successor generator for one worker.
func (m *PaxosSpec) Expander() explore.Expander { return m }

// Properties returns the properties that the search checks.
func (m *PaxosSpec) Properties() []explore.Property {
	return []explore.Property{
		{Name: "agreement", Statement: i18n.New("explore.paxos.agreement")},
		{Name: "chosen", Statement: i18n.New("explore.paxos.chosen"), Expectation: explore.Sometimes},
	}
}

// Matches returns the invariants that a state violates and the goals that it reaches, as bits.
func (m *PaxosSpec) Matches(state []uint32) uint64 {
	var chosen uint32
	for ballot := range m.ballots {
		if value := m.msg2a(state, ballot); value != 0 && m.isMajority(m.voters(state, ballot)) {
			chosen |= 1 << value
		}
	}
	return [...]uint64{0, 2, 3}[min(bits.OnesCount32(chosen), 2)]
}

// Expand implements explore.Expander. A step is generated as often as TLC
// generates it: once for each quorum, and each highest vote in it, that allows
// it.
func (m *PaxosSpec) Expand(state []uint32, b *explore.Batch) {
	for ballot := range m.ballots {
		m.expandLeader(state, ballot, b)
	}
	for a := range m.acceptors {
		m.expandAcceptor(state, a, b)
	}
}

// ActorCount returns the number of actors for partial-order reduction.
func (m *PaxosSpec) ActorCount() int { return m.acceptors + m.ballots }

// ExpandActor implements explore.Reducible. It returns false if the actor has only stuttering
// steps, such as sending a message again.
func (m *PaxosSpec) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	before := b.Len()
	if actor < m.acceptors {
		m.expandAcceptor(state, actor, b)
	} else {
		m.expandLeader(state, actor-m.acceptors, b)
	}
	return b.HasChange(before, state)
}

// ExpandOthers implements explore.Reducible. It decides from the state alone, and adds no
// successors.
func (m *PaxosSpec) ExpandOthers(state []uint32, actor int, _ *explore.Batch) (affected bool) {
	if actor < m.acceptors {
		return m.canAffectAcceptor(state, actor, 0)
	}
	return m.canAffectLeader(state, actor-m.acceptors)
}

// Canonical implements explore.Symmetric. Acceptors and values are interchangeable. For each
// permutation of the values it sorts the acceptors, and it keeps the smallest result.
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

// permuteValues writes to into a copy of a state in which every value v is replaced by order[v].
func (m *PaxosSpec) permuteValues(into, state []uint32, order []int) {
	rename := func(vote uint32) uint32 {
		if vote == 0 {
			return 0
		}
		return vote - (vote-1)%uint32(len(order)) + uint32(order[(vote-1)%uint32(len(order))])
	}
	for a, word := range state[:m.acceptors] {
		next := word &^ (31 << voteShift)
		next |= rename(word>>voteShift&31) << voteShift
		for ballot := range m.ballots {
			shift := msg1bShift + 5*ballot
			if msg1b := word >> shift & 31; msg1b > 1 {
				next = next&^(31<<shift) | (1+rename(msg1b-1))<<shift
			}
		}
		into[a] = next
	}
	leaders := state[m.acceptors]
	for ballot := range m.ballots {
		shift := msg2aShift + 3*ballot
		if value := leaders >> shift & 7; value != 0 {
			leaders = leaders&^(7<<shift) | uint32(1+order[value-1])<<shift
		}
	}
	into[m.acceptors] = leaders
}

// DescribeState formats a state with one line for each of its parts.
func (m *PaxosSpec) DescribeState(state []uint32) (lines []string) {
	for a := range m.acceptors {
		lines = append(lines, fmt.Sprintf("a%d: %s", a+1, m.describeAcceptor(state, a)))
	}
	for ballot := range m.ballots {
		lines = append(lines, fmt.Sprintf("leader of ballot %d: %s", ballot, m.describeLeader(state, ballot)))
	}
	return lines
}

// DescribeStep returns the name and the arguments of the action that a label identifies.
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

// Processes returns the names of one process for all leaders, and the acceptors.
func (m *PaxosSpec) Processes() []string {
	return append([]string{"leaders"}, numberedNames("a", m.acceptors)...)
}

// Actor returns the index in Processes of the process that takes a step.
func (m *PaxosSpec) Actor(label explore.Label) int {
	switch label.Kind() {
	case phase1a, phase2a:
		return 0
	}
	return 1 + int(label>>24)
}
