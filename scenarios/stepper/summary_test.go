package stepper_test

import (
	"slices"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/scenarios/stepper"
)

// TestGlance: where the partition makes an answer stale one sees why, and what the last step changed.
func TestGlance(t *testing.T) {
	result := open(t, "cap-partition", 1)
	v := result.Violations()[0]
	fact := func(name string) stepper.SummaryRow {
		facts := result.Summary()
		at := slices.IndexFunc(facts, func(f stepper.SummaryRow) bool { return f.Name == name })
		if at < 0 {
			t.Fatalf("nothing is said of %s: %+v", name, facts)
		}
		return facts[at]
	}
	if result.GoToStep(v.ViolatedAt); v.Property != property.Linearizable || !slices.Equal(fact("V").Values, []string{"V1", "V0"}) {
		t.Errorf("at the violation of %s V is %v", v.Property, fact("V").Values)
	}
	for result.GoToStep(1); !fact("V").Changed[0]; result.GoToStep(result.Step() + 1) {
		if result.Step() == result.StepCount() {
			t.Fatal("V never changes")
		}
	}
}

// TestGlancesExist: what protocols want to be seen their nodes have.
func TestGlancesExist(t *testing.T) {
	for _, shipped := range []string{"cap-partition", "zab-partition", "quorum-rw", "2pc-coordinator-crash", "3pc-partition", "paxoscommit-coordinator-crash", "paxos-duelling-proposers"} {
		result := began(t, shipped, 0)
		result.GoToStep(result.StepCount() / 2)
		w := result.World()
		if len(w.Setup().Protocol.Lab.SummaryFields) == 0 {
			t.Errorf("%s: of %s nothing is to be seen", shipped, w.Setup().Protocol.Name)
		}
		for _, f := range result.Summary() {
			if slices.Contains(f.Values, "?") {
				t.Errorf("%s: no node has %s", shipped, f.Name)
			}
		}
	}
}
