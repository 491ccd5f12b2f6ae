package stepper_test

import (
	"slices"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// TestSummary checks that the table of nodes shows the stale value at a violation, and marks a
// value that has changed.
func TestSummary(t *testing.T) {
	tree := open(t, "cap-partition", 1)
	v := tree.Violations()[0]
	fact := func(name string) stepper.SummaryRow {
		facts := tree.Summary()
		at := slices.IndexFunc(facts, func(f stepper.SummaryRow) bool { return render.English(f.Name) == name })
		if at < 0 {
			t.Fatalf("nothing is said of %s: %+v", name, facts)
		}
		return facts[at]
	}
	if tree.GoToStep(v.ViolatedAt); v.Property != property.Linearizable || !slices.EqualFunc(fact("V").Values, []i18n.Message{i18n.Plain("V1"), i18n.Plain("V0")}, i18n.Message.Equal) {
		t.Errorf("at the violation of %s V is %v", v.Property, fact("V").Values)
	}
	for tree.GoToStep(1); !fact("V").Changed[0]; tree.GoToStep(tree.Step() + 1) {
		if tree.Step() == tree.StepCount() {
			t.Fatal("V never changes")
		}
	}
}

// TestSummaryFieldsExist checks that the protocols declare summary fields that their nodes have.
func TestSummaryFieldsExist(t *testing.T) {
	for _, shipped := range []string{"cap-partition", "zab-partition", "quorum-rw", "2pc-coordinator-crash", "3pc-partition", "paxoscommit-coordinator-crash", "paxos-duelling-proposers"} {
		tree := openUnchecked(t, shipped, 0)
		tree.GoToStep(tree.StepCount() / 2)
		w := tree.World()
		if len(w.Setup().Protocol.Lab.SummaryFields) == 0 {
			t.Errorf("%s: of %s nothing is to be seen", shipped, w.Setup().Protocol.Name)
		}
		for _, f := range tree.Summary() {
			if slices.ContainsFunc(f.Values, func(value i18n.Message) bool { return value.Text == "?" }) {
				t.Errorf("%s: no node has %s", shipped, f.Name)
			}
		}
	}
}
