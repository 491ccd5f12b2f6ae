package scenarios_test

import (
	"runtime"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/simplepaxos"
	"quorumlab/protocols/support/steprule"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/testdata/vr"
)

// These protocols are written as by a new user, who declares no bounds, guarantees or faults.
func TestSweepsFindPublishedBugsWithoutTuning(t *testing.T) {
	if !effort.Long() {
		t.Skip("set QUORUMLAB_LARGE=1")
	}
	const seedsWithBug, seedsWithout = 3000, 300 // The first take about two CPU minutes, if none fails.
	for _, test := range []struct {
		wrong, right protocols.Protocol
		property     string
		overrides    []string
	}{
		{simplepaxos.Protocol("wrong", true), simplepaxos.Protocol("right", false), "total-order", nil},
		// Its log is only in memory, so it rightly stays down once a majority has crashed.
		{vr.Protocol("wrong", true, false), vr.Protocol("right", false, false), "commits-survive", []string{"expect.all.liveness=any"}},
	} {
		lab, err := scenarios.NewLab(test.wrong, test.right)
		if err != nil {
			t.Fatal(err)
		}
		failuresOf := func(name string, seeds uint64) []scenarios.Failure {
			report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{
				Protocols: []string{name}, Overrides: test.overrides, From: 1, To: seeds, Jobs: runtime.GOMAXPROCS(0),
				Budget: time.Hour, // With a budget, a sweep ends at its first failure.
			})
			if err != nil {
				t.Fatal(err)
			}
			return report.Failed
		}
		failed := failuresOf("wrong", seedsWithBug)
		if !slices.ContainsFunc(failed, func(f scenarios.Failure) bool { return f.Property == test.property }) {
			t.Errorf("no run violates %s; %d fail otherwise", test.property, len(failed))
		}
		for _, f := range failuresOf("right", seedsWithout) {
			t.Errorf("without the bug, seed %d violates %s", f.Seed, f.Property)
		}
	}
}

// A node that does not show its state machine may never read Config.Machine, which holds the initial values.
func TestOnlyReplicasGetInitialValues(t *testing.T) {
	lab, err := scenarios.NewLab(simplepaxos.Protocol("replica", false), vr.Protocol("other", false, false))
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{"replica", "other"} {
		hasInitialValues := false
		for seed := range uint64(20) {
			scenario, err := lab.Generate(name, 1+seed)
			if err != nil {
				t.Fatal(err)
			}
			hasInitialValues = hasInitialValues || len(scenario.Runs[0].Initial) > 0
		}
		if hasInitialValues != (name == "replica") {
			t.Errorf("%s gets initial values: %t", name, hasInitialValues)
		}
	}
}

func TestOwnStepRulesDoNotWeakenTheSearch(t *testing.T) {
	own := simplepaxos.Protocol("own", false)
	own.Lab.Invariants = steprule.Invariants()
	builtin, err := catalog.All().Lookup("bootstrap-zab")
	if err != nil {
		t.Fatal(err)
	}
	if runner.ReliesOnStepRules(own) || !runner.ReliesOnStepRules(builtin) {
		t.Error("only a built-in protocol may rely on its step rules")
	}
}

func TestOnlyAnUncheckedLogGetsTheDefaultInvariant(t *testing.T) {
	plain := simplepaxos.Protocol("plain", false)
	silent, weak, speculative := plain, plain, plain
	speculative.Name, speculative.Lab.OtherNotes = "speculative", []protocols.NoteKind{protocols.Discarded}
	silent.Name, silent.Lab.Milestones = "silent", nil
	weak.Name = "weak"
	weak.Lab.Guarantees = func(protocols.Config) protocols.Guarantees {
		return protocols.Guarantees{Waived: []string{"linearizable"}}
	}
	lab, err := scenarios.NewLab(plain, silent, weak, speculative)
	if err != nil {
		t.Fatal(err)
	}
	for _, declared := range append(catalog.All(), plain, silent, weak, speculative) {
		checked, err := lab.Catalog.Lookup(declared.Name)
		if err != nil {
			t.Fatal(err)
		}
		if isAdded := len(checked.Lab.Invariants) > len(declared.Lab.Invariants); isAdded != (declared.Name == plain.Name) {
			t.Errorf("%s gets an invariant: %t", declared.Name, isAdded)
		}
	}
}
