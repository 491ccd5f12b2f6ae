package invariant_test

import (
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/invariant"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// stateOf returns the canonical encoding of a set's state.
func stateOf(set *invariant.Set) string {
	var encoder codec.Encoder
	return string(set.AppendState(nil, encoder.Append))
}

// setAfter returns a set of the standard invariants that has checked the given run.
func setAfter(t rapid.TB, acts []testStep) *invariant.Set {
	t.Helper()
	set, err := invariant.NewSet(standardInvariants()...)
	if err != nil {
		t.Fatal(err)
	}
	play(t, acts, set)
	return set
}

// Independent steps of two nodes lead to the same state and verdicts in either order, even if they
// contradict each other.
func TestStateIgnoresOrderOfIndependentSteps(t *testing.T) {
	before := run([]testStep{boots(1), boots(2), boots(3)}, proposes(1, 0, 1, "x"), []testStep{broadcasts(1, a), startsTxn(1, tx1, 1, 2)})
	one := []testStep{
		leads(1, 1), leads(1, 2), delivers(1, a), restores(1, 0), emitsNote(1, protocols.Promised, 2, 0, nil),
		emitsNote(1, protocols.Accepted, 0, 1, "x"), emitsNote(1, protocols.Accepted, 1, 2, "y"), emitsNote(1, protocols.Chosen, 0, 1, "x"),
		votes(1, tx1, yes, 0, 0), decides(1, tx1, abort), acquires(1, 7, 1), acceptsToken(1, 3), performs(1, 1),
	}
	other := []testStep{
		leads(2, 1), leads(2, 3), delivers(2, a), restores(2, 0), emitsNote(2, protocols.Promised, 1, 0, nil),
		emitsNote(2, protocols.Accepted, 0, 1, "x"), emitsNote(2, protocols.Accepted, 1, 2, "z"), emitsNote(2, protocols.Chosen, 0, 1, "x"),
		votes(2, tx1, no, 0, 0), decides(2, tx1, abort), acceptsToken(2, 3), performs(2, 2),
	}
	for i, first := range one {
		for j, second := range other {
			ahead := setAfter(t, run(before, []testStep{first, second}))
			behind := setAfter(t, run(before, []testStep{second, first}))
			if stateOf(ahead) != stateOf(behind) {
				t.Errorf("steps %d and %d: the order matters", i, j)
			}
			for k, f := range ahead.Verdicts() {
				if f.Status != behind.Verdicts()[k].Status {
					t.Errorf("steps %d and %d: %s is %s, the other way round %s", i, j, f.Property, f.Status, behind.Verdicts()[k].Status)
				}
			}
		}
	}
}

// Two sets with the same encoded state still have the same state after the same further steps.
func TestStateDeterminesFuture(t *testing.T) {
	met := map[string][]testStep{} // The first run that led to each state.
	again := 0
	rapid.Check(t, func(t *rapid.T) {
		o := newOracle()
		drawn := func(n int) (acts []testStep) {
			for range n {
				acts = append(acts, drawStep(t, o))
			}
			return acts
		}
		acts := drawn(rapid.IntRange(1, 7).Draw(t, "before"))
		rest := drawn(5)
		facts := stateOf(setAfter(t, acts))
		if other, known := met[facts]; known {
			again++
			one, two := setAfter(t, run(acts, rest)), setAfter(t, run(other, rest))
			if stateOf(one) != stateOf(two) {
				t.Fatalf("two runs reach the same state, and then differ")
			}
		} else {
			met[facts] = acts
		}
	})
	if !testing.Short() && again == 0 {
		t.Error("no two runs reached the same state, so the test is vacuous")
	}
}
