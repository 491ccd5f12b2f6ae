package cluster

import (
	"strings"
	"testing"
	"time"

	"quorumlab/scenarios"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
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

func planForEtcd(t *testing.T, seed uint64, overrides ...string) *spec.Run {
	t.Helper()
	lab, err := scenarios.NewLab()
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
	countDown := func(run *spec.Run) (down int) {
		const at = 39 * time.Second
		for _, e := range run.Timeline {
			if crash, ok := e.Action.(spec.Crash); ok && e.At <= at && at < e.At+crash.For {
				down++
			}
		}
		return down
	}
	for seed := range uint64(4) {
		if all, limited := countDown(planForEtcd(t, seed, "cluster.nodes=5")), countDown(planForEtcd(t, seed, "swarm.down=1")); all != 5 || limited > 1 {
			t.Errorf("seed %d: %d of five nodes are down, and %d where one may be", seed, all, limited)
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
