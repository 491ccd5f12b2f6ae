package reference

import (
	"fmt"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/modeldef"
	"quorumlab/protocols/i18n"
)

// TCommit is the TLA+ specification TCommit: what committing a transaction
// means, with nothing but the states of the resource managers, two bits each.
type TCommit struct {
	specification
	managers int
}

const (
	tcPrepare = iota
	tcDecide  // from prepared to committed
	tcAbort   // from working or prepared to aborted
)

var tcommitKinds = []string{tcPrepare: "Prepare", tcDecide: "Decide (commit)", tcAbort: "Decide (abort)"}

const tcommitMax = 16

func newTCommit(p modeldef.Values) (explore.Model, error) {
	return &TCommit{specification{1, tcommitKinds}, p.Int("rms")}, nil
}

// Expander implements explore.Model.
func (m *TCommit) Expander() explore.Expander { return m }

// Properties implements explore.Model.
func (m *TCommit) Properties() []explore.Property { return decisionProperties() }

func managerState(state []uint32, i int) uint32 { return state[0] >> (2 * i) & 3 }

// countManagers returns how many resource managers are in each state.
func countManagers(state []uint32, managers int) (of [4]int) {
	for i := range managers {
		of[managerState(state, i)]++
	}
	return of
}

// Matches implements explore.Expander.
func (m *TCommit) Matches(state []uint32) uint64 {
	return decisionHits(countManagers(state, m.managers))
}

// Expand implements explore.Expander.
func (m *TCommit) Expand(state []uint32, b *explore.Batch) {
	of := countManagers(state, m.managers)
	for i := range m.managers {
		m.expandManager(state, i, of, b)
	}
}

// expandManager adds the steps of a resource manager. of tells how many are in each
// state.
func (m *TCommit) expandManager(state []uint32, i int, of [4]int, b *explore.Batch) {
	now := managerState(state, i)
	become := func(next uint32, kind int) {
		b.Reserve()[0] = state[0]&^(3<<(2*i)) | next<<(2*i)
		if b.NeedsActors() {
			b.SetActor(i, m.touched(of, i, int(now), kind))
		}
		b.Add(step(kind, i))
	}
	if now == working {
		become(prepared, tcPrepare)
	}
	if now == prepared && of[prepared]+of[committed] == m.managers {
		become(committed, tcDecide)
	}
	if (now == working || now == prepared) && of[committed] == 0 {
		become(aborted, tcAbort)
	}
}

// Canonical implements explore.Symmetric.
func (m *TCommit) Canonical(state []uint32) {
	var of [tcommitMax]uint32
	for i := range m.managers {
		of[i] = managerState(state, i)
	}
	slices.Sort(of[:m.managers])
	state[0] = 0
	for i, x := range of[:m.managers] {
		state[0] |= x << (2 * i)
	}
}

// DescribeState implements explore.StateDescriber.
func (m *TCommit) DescribeState(state []uint32) []string { return describeManagers(state, m.managers) }

func describeManagers(state []uint32, managers int) (lines []string) {
	for i := range managers {
		lines = append(lines, fmt.Sprintf("r%d: %s", i+1, managerStates[managerState(state, i)]))
	}
	return lines
}

// DescribeStep implements explore.Model.
func (m *TCommit) DescribeStep(label explore.Label) i18n.Message {
	return i18n.Plain(fmt.Sprintf("%s(r%d)", tcommitKinds[label.Kind()], label>>8+1))
}

// Each resource manager is an actor (explore.Reducible). What one may do depends on
// the others: it may commit when all have prepared, and abort while nobody has
// committed.

// ActorCount implements explore.Reducible.
func (m *TCommit) ActorCount() int { return m.managers }

// touched returns whom a step touches: all others, if it lets them commit, or
// keeps them from committing or from aborting.
func (m *TCommit) touched(of [4]int, i, now, kind int) uint32 {
	var changes bool
	switch ready := of[prepared]+of[committed] == m.managers; kind {
	case tcPrepare:
		changes = of[prepared]+of[committed]+1 == m.managers
	case tcDecide:
		changes = of[committed] == 0
	case tcAbort:
		changes = ready && now == prepared
	}
	if !changes {
		return 0
	}
	return (1<<m.managers - 1) &^ (1 << i)
}

// ExpandActor implements explore.Reducible.
func (m *TCommit) ExpandActor(state []uint32, actor int, b *explore.Batch) bool {
	m.expandManager(state, actor, countManagers(state, m.managers), b)
	return true
}

// ExpandOthers implements explore.Reducible. Nothing needs to be followed: while one is working,
// nobody can commit; a prepared one is touched if the last of the others prepares, or if
// another commits or aborts when none has yet.
func (m *TCommit) ExpandOthers(state []uint32, actor int, _ *explore.Batch) (touched bool) {
	of := countManagers(state, m.managers)
	return managerState(state, actor) == prepared && of[committed] == 0 && of[aborted] == 0
}
