package plan_test

import (
	"testing"

	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// The deletion of an absent key may succeed although writes fail, so it proves no recovery.
func TestProbesDoNotDelete(t *testing.T) {
	r, err := runner.New(builtin.Kits()...)
	if err != nil {
		t.Fatal(err)
	}
	g, err := r.NewGenerator("zab", nil)
	if err != nil {
		t.Fatal(err)
	}
	probes := map[spec.OperationKind]int{}
	for seed := range uint64(40) {
		run, err := g.Draw(seed)
		if err != nil {
			t.Fatal(err)
		}
		for _, operation := range run.Scenario.Runs[0].Script {
			if operation.Key == "probe" {
				probes[operation.Kind]++
			}
		}
	}
	if probes[spec.Write] == 0 || probes[spec.Delete] > 0 {
		t.Errorf("the probes are %v, want writes and no deletions", probes)
	}
}
