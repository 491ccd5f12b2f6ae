package cluster

import (
	"strings"
	"testing"
	"time"

	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// TestPlanWithoutSwarm: what has neither faults nor a swarm is played as it is, and held
// against all that it expects.
func TestPlanWithoutSwarm(t *testing.T) {
	made, err := builtin.NewLab()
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

func TestLongRunLeavesTheWholeTimeForRecovery(t *testing.T) {
	run := &spec.Run{}
	run.Until = time.Minute
	run.Swarm.Until = 40 * time.Second
	run.Liveness = 30 * time.Second
	for duration, want := range map[time.Duration]time.Duration{5 * time.Minute: 30 * time.Second, 30 * time.Second: 10 * time.Second} {
		if got := duration - endOfForeignFaults(run, duration); got != want {
			t.Errorf("a run of %v has %v for recovery, not %v", duration, got, want)
		}
	}
}
