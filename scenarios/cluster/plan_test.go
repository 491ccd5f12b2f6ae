package cluster

import (
	"strings"
	"testing"
	"time"

	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/cluster/foreign"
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

func planForEtcd(t *testing.T, seed uint64, overrides ...string) *spec.Run {
	t.Helper()
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	server, err := foreign.Open("etcd", foreign.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := WorkloadScenario(lab.Runner, server, overrides)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := NewPlan(lab.Runner, scenario, Selection{Server: server, Seed: seed})
	if err != nil {
		t.Fatal(err)
	}
	return &plan.Scenario.Runs[0]
}

func TestForeignServerLosesAllNodesUnlessForbidden(t *testing.T) {
	countDown := func(run *spec.Run, at time.Duration) (down int) {
		for _, e := range run.Timeline {
			if crash, ok := e.Action.(spec.Crash); ok && e.At <= at && at < e.At+crash.For {
				down++
			}
		}
		return down
	}
	for seed := range uint64(4) {
		five, limited := planForEtcd(t, seed, "cluster.nodes=5"), planForEtcd(t, seed, "swarm.down=1")
		for _, at := range []time.Duration{9400 * time.Millisecond, 39 * time.Second} {
			if all, few := countDown(five, at), countDown(limited, at); all != 5 || few > 1 {
				t.Errorf("seed %d: at %v, %d of five nodes are down, and %d where one may be", seed, at, all, few)
			}
		}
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

func TestEveryWrittenKeyIsFinallyReadAtEachNode(t *testing.T) {
	run := planForEtcd(t, 1)
	finalReads := map[string]int{}
	for _, o := range run.Script {
		if o.At > run.Until && o.Kind == spec.Read {
			finalReads[o.Key]++
		}
	}
	for _, o := range run.Script {
		if o.Kind != spec.Read && finalReads[o.Key] != len(run.Cluster.Nodes) {
			t.Fatalf("the key %s has %d final reads", o.Key, finalReads[o.Key])
		}
	}
	if len(finalReads) < 100 {
		t.Errorf("with only %d keys, later writes hide a loss", len(finalReads))
	}
}
