package reference

import (
	"fmt"
	"math/bits"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/protocols/i18n"
)

// TCommit is a model of the TLA+ specification TCommit (Gray and Lamport), which defines
// transaction commit. A state has two bits for each resource manager, which say whether it is
// working, prepared, committed or aborted.
type TCommit struct {
	packedModel
	rms int
}

// These are the kinds of step that a resource manager can take in the transaction commit model.
const (
	tcPrepare = iota
	tcCommit  // from prepared to committed
	tcAbort   // from working or prepared to aborted
)

// tcommitKinds names the kinds of step of the transaction commit model.
var tcommitKinds = []string{tcPrepare: "Prepare", tcCommit: "Decide (commit)", tcAbort: "Decide (abort)"}

// maxTCommitRMs is the largest number of resource managers that the transaction commit model
// supports.
const maxTCommitRMs = 16

// newTCommit returns the model of transaction commit with the number of resource managers that p
// specifies.
func newTCommit(p explore.Values) (explore.Model, error) {
	return &TCommit{packedModel{1, tcommitKinds}, p.Int("rms")}, nil
}

// Expander returns the model itself as the generator of successor states. All goroutines of a
// search can share it.
func (m *TCommit) Expander() explore.Expander { return m }

// Properties returns the invariants and reachability goals that the model checker verifies in this
// model.
func (m *TCommit) Properties() []explore.Property { return decisionProperties() }

// rmState returns whether resource manager i is working, prepared, committed or aborted in a state.
func rmState(state []uint32, i int) uint32 { return state[0] >> (2 * i) & 3 }

// countRMStates returns how many resource managers are in each state.
func countRMStates(state []uint32, managers int) (counts [4]int) {
	lowBits := uint32(0x55555555) & (1<<(2*managers) - 1)
	low, high := state[0]&lowBits, state[0]>>1&lowBits
	counts[prepared] = bits.OnesCount32(low &^ high)
	counts[committed] = bits.OnesCount32(high &^ low)
	counts[aborted] = bits.OnesCount32(low & high)
	counts[working] = managers - bits.OnesCount32(low|high)
	return counts
}

// Matches evaluates the model's properties in a state. Bit i of the result is set if property i is
// an invariant that the state violates, or a reachability goal that it satisfies.
func (m *TCommit) Matches(state []uint32) uint64 {
	return decisionMatches(countRMStates(state, m.rms))
}

// Expand adds all successors of a state to the buffer b.
func (m *TCommit) Expand(state []uint32, b *explore.Batch) {
	counts := countRMStates(state, m.rms)
	for i := range m.rms {
		m.expandRM(state, i, counts, b)
	}
}

// expandRM adds to the buffer b the successor states in which resource manager i prepares, commits
// or aborts. The counts say how many resource managers are working, prepared, committed and
// aborted.
func (m *TCommit) expandRM(state []uint32, i int, counts [4]int, b *explore.Batch) {
	now := rmState(state, i)
	become := func(next uint32, kind int) {
		b.Reserve()[0] = state[0]&^(3<<(2*i)) | next<<(2*i)
		b.Add(makeLabel(kind, i))
	}
	if now == working {
		become(prepared, tcPrepare)
	}
	if now == prepared && counts[prepared]+counts[committed] == m.rms {
		become(committed, tcCommit)
	}
	if (now == working || now == prepared) && counts[committed] == 0 {
		become(aborted, tcAbort)
	}
}

// Canonical replaces a state with its representative under symmetry reduction.
func (m *TCommit) Canonical(state []uint32) {
	var rms [maxTCommitRMs]uint32
	for i := range m.rms {
		rms[i] = rmState(state, i)
	}
	slices.Sort(rms[:m.rms])
	state[0] = 0
	for i, x := range rms[:m.rms] {
		state[0] |= x << (2 * i)
	}
}

// DescribeState formats a state vector for showing a counterexample. It returns one line for each
// process or variable of the model.
func (m *TCommit) DescribeState(state []uint32) []string { return describeRMs(state, m.rms) }

// describeRMs formats the state of each resource manager as a line such as "r1: prepared".
func describeRMs(state []uint32, managers int) (lines []string) {
	for i := range managers {
		lines = append(lines, fmt.Sprintf("r%d: %s", i+1, rmStateNames[rmState(state, i)]))
	}
	return lines
}

// DescribeStep describes the transition that label identifies. It returns the name and the
// arguments of the matching action in the TLA+ specification.
func (m *TCommit) DescribeStep(label explore.Label) i18n.Message {
	return i18n.Plain(fmt.Sprintf("%s(r%d)", tcommitKinds[label.Kind()], label>>8+1))
}

// Processes returns the names of the resource managers.
func (m *TCommit) Processes() []string { return numberedNames("r", m.rms) }

// Actor returns which process takes the transition that label identifies, as an index into the
// model's list of process names.
func (m *TCommit) Actor(label explore.Label) int { return int(label >> 8) }
