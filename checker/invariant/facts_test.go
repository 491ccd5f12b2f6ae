package invariant_test

import (
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/invariant"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/notes"
)

// factsOf returns what a set knows.
func factsOf(set *invariant.Set) string {
	var encoder codec.Encoder
	return string(set.AppendState(nil, encoder.Append))
}

// judgeOf returns a set of all invariants that has seen a run.
func judgeOf(t rapid.TB, acts []act) *invariant.Set {
	t.Helper()
	set, err := invariant.NewSet(shared()...)
	if err != nil {
		t.Fatal(err)
	}
	play(t, acts, set)
	return set
}

// Steps of two nodes that do not depend on each other lead to the same facts in either
// order, also where they contradict each other, and to the same verdicts.
func TestFactsHaveNoOrder(t *testing.T) {
	before := run([]act{boots(1), boots(2), boots(3)}, proposes(1, 0, 1, "x"), []act{casts(1, a), undertakes(1, tx1, 1, 2)})
	one := []act{
		leads(1, 1), leads(1, 2), delivers(1, a), restores(1, 0), tells(1, notes.Promised, 2, 0, nil),
		tells(1, notes.Accepted, 0, 1, "x"), tells(1, notes.Accepted, 1, 2, "y"), tells(1, notes.Chosen, 0, 1, "x"),
		votes(1, tx1, yes, 0, 0), decides(1, tx1, abort), acquires(1, 7, 1), admits(1, 3), performs(1, 1),
	}
	other := []act{
		leads(2, 1), leads(2, 3), delivers(2, a), restores(2, 0), tells(2, notes.Promised, 1, 0, nil),
		tells(2, notes.Accepted, 0, 1, "x"), tells(2, notes.Accepted, 1, 2, "z"), tells(2, notes.Chosen, 0, 1, "x"),
		votes(2, tx1, no, 0, 0), decides(2, tx1, abort), admits(2, 3), performs(2, 2),
	}
	for i, first := range one {
		for j, second := range other {
			ahead := judgeOf(t, run(before, []act{first, second}))
			behind := judgeOf(t, run(before, []act{second, first}))
			if factsOf(ahead) != factsOf(behind) {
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

// Sets that know the same come to the same verdicts, whatever follows.
func TestFactsDecide(t *testing.T) {
	met := map[string][]act{} // by facts, the first run that led there
	again := 0
	rapid.Check(t, func(t *rapid.T) {
		o := newOracle()
		drawn := func(n int) (acts []act) {
			for range n {
				acts = append(acts, draw(t, o))
			}
			return acts
		}
		acts := drawn(rapid.IntRange(1, 7).Draw(t, "before"))
		rest := drawn(5)
		facts := factsOf(judgeOf(t, acts))
		if other, known := met[facts]; known {
			again++
			one, two := judgeOf(t, run(acts, rest)), judgeOf(t, run(other, rest))
			if factsOf(one) != factsOf(two) {
				t.Fatalf("two runs lead to the same facts, and go on differently")
			}
		} else {
			met[facts] = acts
		}
	})
	if !testing.Short() && again == 0 {
		t.Error("no two runs led to the same facts: the test shows nothing")
	}
}
