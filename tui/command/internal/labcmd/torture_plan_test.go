package labcmd

import (
	"strings"
	"testing"

	"quorumlab/scenarios"
	"quorumlab/tui/command/internal/cli"
)

// TestTortureWithoutSwarm: what has neither faults nor a swarm is played as it is, and held
// against all that it expects.
func TestTortureWithoutSwarm(t *testing.T) {
	made, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := made.Parse("calm.yaml", strings.NewReader("{name: calm, protocol: zab, expect: {all: {happens: [{note: leading}]}}}"))
	if err != nil {
		t.Fatal(err)
	}
	runs, err := (&lab{Env: &cli.Env{Lab: made}}).selectTortureRuns(scenario, &tortureFlags{})
	if err != nil || len(runs) != 1 || !runs[0].Expect.HasMeasurements() {
		t.Errorf("%v: %+v", err, runs)
	}
}
