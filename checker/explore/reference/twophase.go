package reference

import (
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// These are the states of a resource manager in the transaction commit models.
const (
	working = iota
	prepared
	committed
	aborted
)

// rmStateNames names the states of a resource manager, for showing a counterexample.
var rmStateNames = [...]string{working: "working", prepared: "prepared", committed: "committed", aborted: "aborted"}

// tmStateNames names the states of the transaction manager, in the order of their encoding.
var tmStateNames = [...]string{"init", "committed", "aborted"}

// TwoPhase is a model of the TLA+ specification of two-phase commit (Gray and Lamport, "Consensus
// on Transaction Commit", 2006). It has resource managers, a transaction manager, and a set of
// messages that never shrinks.
//
// A state is two uint32 values. state[0] has two bits for each resource manager's state, and the
// set of managers that have sent Prepared. state[1] has the transaction manager's state, the set of
// managers that it knows to be prepared, and whether Commit and Abort were sent.
type TwoPhase struct {
	packedModel
	rms int
}

// maxTwoPhaseRMs is the largest number of resource managers that the two-phase commit model
// supports.
const maxTwoPhaseRMs = 10

// These are the bit positions of the variables in the two uint32 values (words) that encode a state
// of two-phase commit.
const (
	rmStateShift     = 0                  // first word, 2 bits for each resource manager
	preparedMsgShift = 2 * maxTwoPhaseRMs // first word, 1 bit for each resource manager
	tmPreparedShift  = 0                  // second word, 1 bit for each resource manager
	tmStateShift     = maxTwoPhaseRMs     // 2 bits
	commitMsgShift   = tmStateShift + 2   // 1 bit
	abortMsgShift    = commitMsgShift + 1 // 1 bit
	rmSetMask        = 1<<maxTwoPhaseRMs - 1
)

// These are the kinds of step in two-phase commit, by the transaction manager (tm) or a resource
// manager (rm).
const (
	tmCommit = iota
	tmAbort
	tmRcvPrepared
	rmPrepare
	rmChooseToAbort
	rmRcvCommit
	rmRcvAbort
)

// twoPhaseKinds gives each kind of step its name in the TLA+ specification of two-phase commit.
var twoPhaseKinds = []string{
	tmCommit: "TMCommit", tmAbort: "TMAbort", tmRcvPrepared: "TMRcvPrepared", rmPrepare: "RMPrepare",
	rmChooseToAbort: "RMChooseToAbort", rmRcvCommit: "RMRcvCommitMsg", rmRcvAbort: "RMRcvAbortMsg",
}

// newTwoPhase returns the model of two-phase commit with the number of resource managers that p
// specifies.
func newTwoPhase(p explore.Values) (explore.Model, error) {
	return &TwoPhase{packedModel{2, twoPhaseKinds}, p.Int("rms")}, nil
}

// Expander returns the model itself as the generator of successor states. All goroutines of a
// search can share it.
func (m *TwoPhase) Expander() explore.Expander { return m }

// Properties returns the invariants and reachability goals that the model checker verifies in this
// model.
func (m *TwoPhase) Properties() []explore.Property { return decisionProperties() }

// Matches evaluates the model's properties in a state. Bit i of the result is set if property i is
// an invariant that the state violates, or a reachability goal that it satisfies.
func (m *TwoPhase) Matches(state []uint32) uint64 {
	return decisionMatches(countRMStates(state, m.rms))
}

// makeLabel returns the encoded identifier of a step. The kind of step goes into the low byte, and
// its argument, such as the number of a resource manager, into the bits above.
func makeLabel(kind int, argument int) explore.Label {
	return explore.Label(kind) | explore.Label(argument)<<8
}

// addSuccessor adds the successor state {word0, word1} to the buffer b. The transition has the
// given kind, and concerns the resource manager numbered rm, if any.
func (m *TwoPhase) addSuccessor(b *explore.Batch, word0, word1 uint32, kind, rm int) {
	successor := b.Reserve()
	successor[0], successor[1] = word0, word1
	b.Add(makeLabel(kind, rm))
}

// Expand adds all successors of a state to the buffer b.
func (m *TwoPhase) Expand(state []uint32, b *explore.Batch) {
	m.expandTM(state, b)
	for i := range m.rms {
		m.expandRM(state, i, b)
	}
}

// expandTM adds to the buffer b the successor states in which the transaction manager commits,
// aborts or receives a Prepared message.
func (m *TwoPhase) expandTM(state []uint32, b *explore.Batch) {
	s, t := state[0], state[1]
	if t>>tmStateShift&3 != 0 {
		return
	}
	all := uint32(1)<<m.rms - 1
	if t>>tmPreparedShift&rmSetMask == all {
		m.addSuccessor(b, s, t|1<<tmStateShift|1<<commitMsgShift, tmCommit, 0)
	}
	m.addSuccessor(b, s, t|2<<tmStateShift|1<<abortMsgShift, tmAbort, 0)
	for i := range m.rms {
		if s>>(preparedMsgShift+i)&1 != 0 {
			m.addSuccessor(b, s, t|1<<(tmPreparedShift+i), tmRcvPrepared, i)
		}
	}
}

// expandRM adds to the buffer b the successor states in which resource manager i prepares, aborts
// or receives the decision.
func (m *TwoPhase) expandRM(state []uint32, i int, b *explore.Batch) {
	s, t := state[0], state[1]
	at := rmStateShift + 2*i
	others := s &^ (3 << at)
	if s>>at&3 == working {
		m.addSuccessor(b, s|prepared<<at|1<<(preparedMsgShift+i), t, rmPrepare, i)
		m.addSuccessor(b, s|aborted<<at, t, rmChooseToAbort, i)
	}
	if t>>commitMsgShift&1 != 0 {
		m.addSuccessor(b, others|committed<<at, t, rmRcvCommit, i)
	}
	if t>>abortMsgShift&1 != 0 {
		m.addSuccessor(b, others|aborted<<at, t, rmRcvAbort, i)
	}
}

// Canonical replaces a state with its representative under symmetry reduction. Resource managers
// are interchangeable, so it sorts them by the four bits of state that belong to each.
func (m *TwoPhase) Canonical(state []uint32) {
	var counts [maxTwoPhaseRMs]uint32
	for i := range m.rms {
		counts[i] = state[0]>>(rmStateShift+2*i)&3 | state[0]>>(preparedMsgShift+i)&1<<2 | state[1]>>(tmPreparedShift+i)&1<<3
	}
	slices.Sort(counts[:m.rms])
	first, second := uint32(0), state[1]&^(rmSetMask<<tmPreparedShift)
	for i, x := range counts[:m.rms] {
		first |= x&3<<(rmStateShift+2*i) | x>>2&1<<(preparedMsgShift+i)
		second |= x >> 3 & 1 << (tmPreparedShift + i)
	}
	state[0], state[1] = first, second
}

// DescribeState formats a state vector for showing a counterexample. It returns one line for each
// process or variable of the model.
func (m *TwoPhase) DescribeState(state []uint32) []string {
	s, t := state[0], state[1]
	lines := append(describeRMs(state, m.rms),
		"tm: "+tmStateNames[t>>tmStateShift&3],
		"tmPrepared: "+formatSet("r", t>>tmPreparedShift&rmSetMask))
	var sent []string
	for i := range m.rms {
		if s>>(preparedMsgShift+i)&1 != 0 {
			sent = append(sent, fmt.Sprintf("Prepared(r%d)", i+1))
		}
	}
	if t>>commitMsgShift&1 != 0 {
		sent = append(sent, "Commit")
	}
	if t>>abortMsgShift&1 != 0 {
		sent = append(sent, "Abort")
	}
	return append(lines, "msgs: {"+strings.Join(sent, ", ")+"}")
}

// DescribeStep describes the transition that label identifies. It returns the name and the
// arguments of the matching action in the TLA+ specification.
func (m *TwoPhase) DescribeStep(label explore.Label) i18n.Message {
	switch label.Kind() {
	case tmCommit, tmAbort:
		return i18n.Plain(twoPhaseKinds[label.Kind()])
	}
	return i18n.Plain(fmt.Sprintf("%s(r%d)", twoPhaseKinds[label.Kind()], label>>8+1))
}

// formatSet formats a bit mask as a set of names, such as "{r1, r3}" for the prefix "r".
func formatSet(prefix string, mask uint32) string {
	var names []string
	for i := 0; mask>>i != 0; i++ {
		if mask>>i&1 != 0 {
			names = append(names, fmt.Sprintf("%s%d", prefix, i+1))
		}
	}
	return "{" + strings.Join(names, ", ") + "}"
}

// Processes returns the names of the transaction manager and the resource
// managers.
func (m *TwoPhase) Processes() []string { return append([]string{"tm"}, numberedNames("r", m.rms)...) }

// Actor returns which process takes the transition that label identifies, as an index into the
// model's list of process names.
func (m *TwoPhase) Actor(label explore.Label) int {
	switch label.Kind() {
	case tmCommit, tmAbort, tmRcvPrepared:
		return 0
	}
	return 1 + int(label>>8)
}
