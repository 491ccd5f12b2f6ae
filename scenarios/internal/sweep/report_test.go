package sweep

import (
	"slices"
	"testing"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
)

// In floating point, 0.1 + 0.2 + 0.3 differs from 0.3 + 0.2 + 0.1.
func TestSimulatedTimeDoesNotDependOnTheOrderOfRuns(t *testing.T) {
	for _, order := range [][]float64{{0.1, 0.2, 0.3}, {0.3, 0.2, 0.1}} {
		var total Report
		for _, seconds := range order {
			total.merge(&Report{VirtualSeconds: seconds})
		}
		if total.VirtualSeconds != 0.6 {
			t.Errorf("runs of %v s add up to %v s, want 0.6 s", order, total.VirtualSeconds)
		}
	}
}

func TestEachRunIsCountedByItsLiveness(t *testing.T) {
	sum := newReport()
	for _, v := range []verdict.Verdict{
		{Property: property.Liveness, Status: verdict.Holds, Expected: expect.Holds},
		{Property: property.Liveness, Status: verdict.Violated, Expected: expect.Holds},
		{Property: property.Liveness, Status: verdict.Unknown, Expected: expect.Holds},
		{Property: property.Liveness, Status: verdict.Holds, Expected: expect.Any},
		{Property: property.Linearizable, Status: verdict.Holds, Expected: expect.Holds},
	} {
		part := newReport()
		part.Liveness.addRun(7, []verdict.Verdict{v})
		sum.merge(part)
	}
	if want := (LivenessCount{Held: 1, Violated: 1, Unknown: 1, FirstUnknown: 7, NotRequired: 2}); sum.Liveness != want {
		t.Errorf("got %+v, want %+v", sum.Liveness, want)
	}
}

func TestRarelyTestedExpectationsAreListed(t *testing.T) {
	sum, part := newReport(), newReport()
	part.Tested = map[string]uint64{"rare": 1, "usual": 5, "never": 0}
	part.Untested = map[string]uint64{"rare": 9, "usual": 5, "never": 10}
	sum.merge(part)
	if got := sum.RarelyTested(); !slices.Equal(got, []string{"rare"}) {
		t.Errorf("got %v", got)
	}
}

func TestIdleRunsAreNotForgivenIfATypeOfRequestNeverSucceeds(t *testing.T) {
	for successes := range uint64(2) {
		r := newReport()
		r.Complete, r.Done, r.Steps = true, 2, 1
		r.Tested["s/main: workload"], r.Reached["s/main"+requestSuccessInfix+"write"] = 1, successes
		r.Untested["s/main: workload"]++
		if r.finish(0); r.Inconclusive().IsZero() != (successes > 0) {
			t.Errorf("with %d successful writes, the sweep is inconclusive because of %q", successes, r.Inconclusive())
		}
	}
}
