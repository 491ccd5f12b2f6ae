package runner

import (
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// TestSlowClustersAreStable runs every replicated protocol and the service at the slowest
// conditions that a sweep draws, from the written-out scenario that a failure would leave.
func TestSlowClustersAreStable(t *testing.T) {
	lab := newTestLab(t)
	for _, name := range []string{
		"zab-leader-crash", "paxos-restarts", "raft-leader-crash", "primarybackup-restarts", "quorum-restarts",
		"zookeeper-failover", "zookeeper-paxos",
	} {
		t.Run(name, func(t *testing.T) {
			scenario := loadBuiltin(t, name)
			run, seed := findSlowestRun(t, lab, scenario.Runs[0])
			written := parseScenario(t, lab, SingleRun(scenario, run).Canonical)
			result, err := lab.Execute(t.Context(), written, &written.Runs[0], Options{Seed: seed, SkipHash: true})
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range result.Verdicts {
				if v.Fails() {
					t.Errorf("seed %d: %s", seed, render.English(v.Line()))
				}
			}
			if v := findVerdict(t, result, property.Liveness, ""); v.Status != verdict.Holds {
				t.Errorf("seed %d: %s", seed, render.English(v.Line()))
			}
		})
	}
}

// findSlowestRun returns the first slow run, and its seed, that reaches the limits of both round
// trips and fsyncs.
func findSlowestRun(t *testing.T, lab *Runner, written spec.Run) (spec.Run, uint64) {
	t.Helper()
	for seed := range uint64(1000) {
		run, drawn := lab.SlowSwarm(written, seed)
		if drawn && 2*run.Links.Default.Delay.Max == 300*time.Millisecond && run.Cluster.Disk.Latency.Max == time.Second {
			return run, seed
		}
	}
	t.Fatal("no seed draws the slowest conditions")
	return written, 0
}

func TestElectionsWithACause(t *testing.T) {
	for _, c := range []struct {
		name, scenario string
	}{
		{"healthy", `protocol: raft`},
		{"a crash", `protocol: raft, timeline: [{at: 8s, crash: leader, for: 2s}]`},
		{"the end of an epoch", `protocol: zab, parameters: {counterMax: 3}`},
		{"lost heartbeats are a cause", `protocol: raft, parameters: {electionTimeout: 3}, links: {loss: 20%}`},
	} {
		t.Run(c.name, func(t *testing.T) {
			lab := newTestLab(t)
			text := "{name: stable, " + c.scenario + ", clients: [{name: c, at: n1}], workload: {random: {rate: 2/s}}, expect: {all: {liveness: holds}}}"
			scenario := parseScenario(t, lab, text)
			result, err := lab.Execute(t.Context(), scenario, &scenario.Runs[0], Options{Seed: 1, SkipHash: true})
			if err != nil {
				t.Fatal(err)
			}
			if v := findVerdict(t, result, property.Liveness, ""); v.Status != verdict.Holds {
				t.Error(render.English(v.Line()))
			}
		})
	}
}
