package reference

import (
	"context"
	"slices"
	"testing"

	"quorumlab/checker/explore"
)

// TestCoverage checks that a search counts exactly the steps out of reachable states, and no step
// for an initial state.
func TestCoverage(t *testing.T) {
	type test struct {
		name string
		set  map[string]string
	}
	tests := []test{
		{"zab-spec", zab(2, 1, 1, 1)},
		{"zab-spec", zab(2, 0, 1, 0)},
		{"zab-spec", zab(2, 1, 0, 1)},
		{"zab-spec", map[string]string{"servers": "2", "txns": "0", "restarts": "1", "edition": "high-level-spec"}},
	}
	for _, entry := range All() {
		small := map[string]string{}
		if entry.Name == "paxoscommit-spec" {
			small["acceptors"] = "1"
		}
		tests = append(tests, test{entry.Name, small})
	}
	for _, test := range tests {
		model := mustBuild(t, test.name, test.set)
		stepper, want := explore.NewStepper(model), make([]uint64, len(model.Kinds()))
		r, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, Visit: func(state []uint32) {
			_, labels := stepper.Successors(state)
			for _, label := range labels {
				want[label.Kind()]++
			}
		}})
		if err != nil {
			t.Fatal(err)
		}
		if !slices.Equal(r.StepsByKind, want) {
			t.Errorf("%s %v: steps of kinds %v are said to be taken: %d, want %d", test.name, test.set, model.Kinds(), r.StepsByKind, want)
		}
	}
}
