package cluster

import (
	"strings"
	"testing"

	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
)

// TestPlanWithoutSwarm: what has neither faults nor a swarm is played as it is, and held
// against all that it expects.
func TestPlanWithoutSwarm(t *testing.T) {
	made, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := made.Parse("calm.yaml", strings.NewReader("{name: calm, protocol: zab, expect: {all: {happens: [{note: leading}]}}}"))
	if err != nil {
		t.Fatal(err)
	}
	plan, err := NewPlan(made.Runner, scenario, Selection{})
	if err != nil {
		t.Fatal(err)
	}
	if runs := plan.Scenario.Runs; len(runs) != 1 || !new(runner.Expectations(&runs[0])).HasBounds() {
		t.Errorf("%+v", runs)
	}
}
