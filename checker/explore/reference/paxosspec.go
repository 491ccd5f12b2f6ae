package reference

import (
	"fmt"
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// PaxosSpec is the TLA+ specification Paxos of the TLA+ examples (Lamport): one synod. The
// acceptors come first, as words and as actors; nobody waits for 2b.
type PaxosSpec struct {
	specification
	synod
	orders [][]int // of the values
}

const (
	specAcceptorsMax = 7
	specValuesMax    = 4
)

func newPaxosSpec(p modeldef.Values) (explore.Model, error) {
	s := newSynod(p, numbered("v", p.Int("values")))
	s.synods, s.leaders, s.leading = 1, s.acceptors, s.acceptors
	return &PaxosSpec{specification{s.acceptors + 1, synodKinds}, s, permutations(len(s.values))}, nil
}

// Expander implements explore.Model.
func (m *PaxosSpec) Expander() explore.Expander { return m }

// Properties implements explore.Model.
func (m *PaxosSpec) Properties() []explore.Property {
	return []explore.Property{
		{Name: "agreement", Statement: i18n.New("explore.paxos.agreement")},
		{Name: "chosen", Statement: i18n.New("explore.paxos.chosen"), Expectation: explore.Sometimes},
	}
}

// Matches implements explore.Expander.
func (m *PaxosSpec) Matches(state []uint32) uint64 {
	var chosen uint32
	for ballot := range m.ballots {
		if value := m.proposed(state, ballot); value != 0 && m.majority(m.voted(state, ballot)) {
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

// ActorCount implements explore.Reducible.
func (m *PaxosSpec) ActorCount() int { return m.acceptors + m.ballots }

// ExpandActor implements explore.Reducible. An actor that can only resend messages must not be
// explored on its own.
func (m *PaxosSpec) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	before := b.Len()
	if actor < m.acceptors {
		m.expandAcceptor(state, actor, b)
	} else {
		m.expandLeader(state, actor-m.acceptors, b)
	}
	return b.HasChange(before, state)
}

// ExpandOthers implements explore.Reducible. Nothing needs to be followed.
func (m *PaxosSpec) ExpandOthers(state []uint32, actor int, _ *explore.Batch) (touched bool) {
	if actor < m.acceptors {
		return m.acceptorTouched(state, actor, 0)
	}
	return m.leaderTouched(state, actor-m.acceptors)
}

// Canonical implements explore.Symmetric: acceptors and values can be
// interchanged. For each order of the values the acceptors are sorted.
func (m *PaxosSpec) Canonical(state []uint32) {
	var best, now [specAcceptorsMax + 1]uint32
	for i, order := range m.orders {
		m.renamed(now[:len(state)], state, order)
		slices.Sort(now[:m.acceptors])
		if i == 0 || slices.Compare(now[:len(state)], best[:len(state)]) < 0 {
			best = now
		}
	}
	copy(state, best[:])
}

// renamed writes a state in which value v is called order[v].
func (m *PaxosSpec) renamed(into, state []uint32, order []int) {
	rename := func(vote uint32) uint32 {
		if vote == 0 {
			return 0
		}
		return vote - (vote-1)%uint32(len(order)) + uint32(order[(vote-1)%uint32(len(order))])
	}
	for a, word := range state[:m.acceptors] {
		next := word &^ (31 << pxVote)
		next |= rename(word>>pxVote&31) << pxVote
		for ballot := range m.ballots {
			shift := px1b + 5*ballot
			if told := word >> shift & 31; told > 1 {
				next = next&^(31<<shift) | (1+rename(told-1))<<shift
			}
		}
		into[a] = next
	}
	leaders := state[m.acceptors]
	for ballot := range m.ballots {
		shift := px2a + 3*ballot
		if value := leaders >> shift & 7; value != 0 {
			leaders = leaders&^(7<<shift) | uint32(1+order[value-1])<<shift
		}
	}
	into[m.acceptors] = leaders
}

// DescribeState implements explore.StateDescriber.
func (m *PaxosSpec) DescribeState(state []uint32) (lines []string) {
	for a := range m.acceptors {
		lines = append(lines, fmt.Sprintf("a%d: %s", a+1, m.tellAcceptor(state, a)))
	}
	for ballot := range m.ballots {
		lines = append(lines, fmt.Sprintf("leader of ballot %d: %s", ballot, m.tellLeader(state, ballot)))
	}
	return lines
}

// DescribeStep implements explore.Model.
func (m *PaxosSpec) DescribeStep(label explore.Label) i18n.Message {
	_, ballot, which := parts(label)
	switch label.Kind() {
	case pxPhase1a:
		return i18n.Plain(fmt.Sprintf("Phase1a(%d)", ballot))
	case pxPhase2a:
		return i18n.Plain(fmt.Sprintf("Phase2a(%d, %s)", ballot, m.values[which]))
	}
	return i18n.Plain(fmt.Sprintf("%s(a%d), ballot %d", m.kinds[label.Kind()], which+1, ballot))
}
