package programs

import (
	"strings"
	"testing"
	"time"

	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/cluster"
	"quorumlab/scenarios/cluster/foreign"
	"quorumlab/scenarios/spec"
)

// Each workload of each built-in server is a valid scenario.
func TestWorkloadsOfForeignServersParse(t *testing.T) {
	lab, err := scenarios.New(append(builtin.Kits(), Kit(nil))...)
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range foreign.Builtins() {
		s, err := foreign.Open(name, foreign.Selection{})
		if err != nil {
			t.Fatal(err)
		}
		for _, s.Workload = range s.Workloads() {
			text, overrides := s.Scenario()
			if _, err := lab.Parse(s.Workload, strings.NewReader(text), overrides...); err != nil {
				t.Errorf("%s: %v", name, err)
			}
		}
	}
}

func planForEtcd(t *testing.T, seed uint64, overrides ...string) *spec.Run {
	t.Helper()
	lab, err := scenarios.New(append(builtin.Kits(), Kit(nil))...)
	if err != nil {
		t.Fatal(err)
	}
	server, err := foreign.Open("etcd", foreign.Selection{})
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := cluster.WorkloadScenario(lab.Runner, server, overrides)
	if err != nil {
		t.Fatal(err)
	}
	plan, err := cluster.NewPlan(lab.Runner, scenario, cluster.Selection{Server: server, Seed: seed})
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
