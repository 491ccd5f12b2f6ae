package runner_test

import (
	"testing"
	"time"

	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// WithDuration stretches or shortens the random parts of a run, and keeps the scripted times.
func TestWithDuration(t *testing.T) {
	run := spec.Run{
		Until:  20 * time.Second,
		Swarm:  spec.Swarm{From: 2 * time.Second, Until: 12 * time.Second},
		Random: []spec.Generator{{Until: 5 * time.Second}, {From: 5 * time.Second, Until: 18 * time.Second}},
	}
	for _, test := range []struct{ until, swarm, first, last time.Duration }{
		{60, 52, 5, 58},
		{15, 7, 5, 13},
		{3, 2, 5, 5},
	} {
		got := runner.WithDuration(run, test.until*time.Second)
		if got.Until != test.until*time.Second || got.Swarm.Until != test.swarm*time.Second ||
			got.Random[0].Until != test.first*time.Second || got.Random[1].Until != test.last*time.Second {
			t.Errorf("%d s: %+v", test.until, got)
		}
	}
	if run.Random[1].Until != 18*time.Second {
		t.Error("it changes the run that it is given")
	}
}
