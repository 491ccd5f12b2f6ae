package reference

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// The states of a resource manager.
const (
	working = iota // two bits, of which the upper means that it is decided
	prepared
	committed
	aborted
)

var managerStates = [...]string{working: "working", prepared: "prepared", committed: "committed", aborted: "aborted"}

// The states of the transaction manager: those of a resource manager, without working and
// prepared; 0 is init.
var coordinatorStates = [...]string{"init", "committed", "aborted"}

// TwoPhase is the TLA+ specification TwoPhase of the transaction_commit
// examples (Gray and Lamport, "Consensus on Transaction Commit", 2006): resource
// managers, a transaction manager, and a set of messages that never shrinks.
//
// A state is two words. The first has two state bits per resource manager, and the set of
// those that have sent Prepared; the second has the transaction manager's set of prepared
// ones, its own state, and the messages Commit and Abort.
type TwoPhase struct {
	specification
	managers int
}

const managersMax = 10

// The parts of the two words.
const (
	rmStates    = 0               // shifts of the first word: 2 bits each
	sentPrepare = 2 * managersMax //
	tmPrepared  = 0               // and of the second
	tmState     = managersMax     // 2 bits
	sentCommit  = tmState + 2     // 1 bit
	sentAbort   = sentCommit + 1  // 1 bit
	managersSet = 1<<managersMax - 1
)

// The kinds of step.
const (
	tmCommit = iota
	tmAbort
	tmRcvPrepared
	rmPrepare
	rmChooseToAbort
	rmRcvCommit
	rmRcvAbort
)

var twoPhaseKinds = []string{
	tmCommit: "TMCommit", tmAbort: "TMAbort", tmRcvPrepared: "TMRcvPrepared", rmPrepare: "RMPrepare",
	rmChooseToAbort: "RMChooseToAbort", rmRcvCommit: "RMRcvCommitMsg", rmRcvAbort: "RMRcvAbortMsg",
}

func newTwoPhase(p modeldef.Values) (explore.Model, error) {
	return &TwoPhase{specification{2, twoPhaseKinds}, p.Int("rms")}, nil
}

// Expander implements explore.Model.
func (m *TwoPhase) Expander() explore.Expander { return m }

// Properties implements explore.Model.
func (m *TwoPhase) Properties() []explore.Property { return decisionProperties() }

// Matches implements explore.Expander.
func (m *TwoPhase) Matches(state []uint32) uint64 {
	return decisionHits(countManagers(state, m.managers))
}

func step(kind int, argument int) explore.Label {
	return explore.Label(kind) | explore.Label(argument)<<8
}

// put adds a successor. The actor's step touches others, see explore.footprint.
func (m *TwoPhase) put(b *explore.Batch, first, second uint32, kind, argument, actor int, touched uint32) {
	room := b.Reserve()
	room[0], room[1] = first, second
	b.SetActor(actor, touched)
	b.Add(step(kind, argument))
}

// Expand implements explore.Expander.
func (m *TwoPhase) Expand(state []uint32, b *explore.Batch) {
	m.expandCoordinator(state, b)
	for i := range m.managers {
		m.expandManager(state, i, b)
	}
}

// expandCoordinator adds the steps of the transaction manager.
func (m *TwoPhase) expandCoordinator(state []uint32, b *explore.Batch) {
	s, t := state[0], state[1]
	if t>>tmState&3 != 0 {
		return
	}
	all := uint32(1)<<m.managers - 1
	if t>>tmPrepared&managersSet == all {
		m.put(b, s, t|1<<tmState|1<<sentCommit, tmCommit, 0, m.managers, all)
	}
	m.put(b, s, t|2<<tmState|1<<sentAbort, tmAbort, 0, m.managers, all)
	for i := range m.managers {
		if s>>(sentPrepare+i)&1 != 0 {
			m.put(b, s, t|1<<(tmPrepared+i), tmRcvPrepared, i, m.managers, 0)
		}
	}
}

// expandManager adds the steps of a resource manager.
func (m *TwoPhase) expandManager(state []uint32, i int, b *explore.Batch) {
	s, t := state[0], state[1]
	at := rmStates + 2*i
	others := s &^ (3 << at)
	if s>>at&3 == working {
		m.put(b, s|prepared<<at|1<<(sentPrepare+i), t, rmPrepare, i, i, 1<<m.managers)
		m.put(b, s|aborted<<at, t, rmChooseToAbort, i, i, 0)
	}
	if t>>sentCommit&1 != 0 {
		m.put(b, others|committed<<at, t, rmRcvCommit, i, i, 0)
	}
	if t>>sentAbort&1 != 0 {
		m.put(b, others|aborted<<at, t, rmRcvAbort, i, i, 0)
	}
}

// Canonical implements explore.Symmetric: resource managers are interchangeable. Each has
// four bits; these groups are sorted.
func (m *TwoPhase) Canonical(state []uint32) {
	var of [managersMax]uint32
	for i := range m.managers {
		of[i] = state[0]>>(rmStates+2*i)&3 | state[0]>>(sentPrepare+i)&1<<2 | state[1]>>(tmPrepared+i)&1<<3
	}
	slices.Sort(of[:m.managers])
	first, second := uint32(0), state[1]&^(managersSet<<tmPrepared)
	for i, x := range of[:m.managers] {
		first |= x&3<<(rmStates+2*i) | x>>2&1<<(sentPrepare+i)
		second |= x >> 3 & 1 << (tmPrepared + i)
	}
	state[0], state[1] = first, second
}

// DescribeState implements explore.StateDescriber.
func (m *TwoPhase) DescribeState(state []uint32) []string {
	s, t := state[0], state[1]
	lines := append(describeManagers(state, m.managers),
		"tm: "+coordinatorStates[t>>tmState&3],
		"tmPrepared: "+setOf("r", t>>tmPrepared&managersSet))
	var sent []string
	for i := range m.managers {
		if s>>(sentPrepare+i)&1 != 0 {
			sent = append(sent, fmt.Sprintf("Prepared(r%d)", i+1))
		}
	}
	if t>>sentCommit&1 != 0 {
		sent = append(sent, "Commit")
	}
	if t>>sentAbort&1 != 0 {
		sent = append(sent, "Abort")
	}
	return append(lines, "msgs: {"+strings.Join(sent, ", ")+"}")
}

// DescribeStep implements explore.Model.
func (m *TwoPhase) DescribeStep(label explore.Label) i18n.Message {
	switch label.Kind() {
	case tmCommit, tmAbort:
		return i18n.Plain(twoPhaseKinds[label.Kind()])
	}
	return i18n.Plain(fmt.Sprintf("%s(r%d)", twoPhaseKinds[label.Kind()], label>>8+1))
}

// setOf names the members of a set of numbered things.
func setOf(prefix string, mask uint32) string {
	var names []string
	for i := 0; mask>>i != 0; i++ {
		if mask>>i&1 != 0 {
			names = append(names, fmt.Sprintf("%s%d", prefix, i+1))
		}
	}
	return "{" + strings.Join(names, ", ") + "}"
}

// The actors are the resource managers and, last, the transaction manager
// (explore.Reducible). Their steps depend on each other only through messages: Prepared
// enables the transaction manager, Commit and Abort enable the resource managers.

// ActorCount implements explore.Reducible.
func (m *TwoPhase) ActorCount() int { return m.managers + 1 }

// ExpandActor implements explore.Reducible. An actor that can only receive a message again must
// not be explored on its own.
func (m *TwoPhase) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	before := b.Len()
	if actor == m.managers {
		m.expandCoordinator(state, b)
	} else {
		m.expandManager(state, actor, b)
	}
	return b.HasChange(before, state)
}

// ExpandOthers implements explore.Reducible. Nothing needs to be followed: a resource
// manager that has not prepared may do so, whatever others do, and a transaction
// manager that has not decided may decide.
func (m *TwoPhase) ExpandOthers(state []uint32, actor int, _ *explore.Batch) (touched bool) {
	if actor < m.managers {
		return state[1]>>tmState&3 == 0
	}
	for i := range m.managers {
		if state[0]>>(rmStates+2*i)&3 == working {
			return true
		}
	}
	return false
}
