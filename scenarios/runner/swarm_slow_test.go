package runner

import (
	"strings"
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/render/rendertest"
)

// TestSlowClustersAreStable runs every replicated protocol and the service at the slowest
// conditions that a sweep draws, from the written-out scenario that a failure would leave.
func TestSlowClustersAreStable(t *testing.T) {
	lab, err := New(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	for _, name := range []string{
		"zab-leader-crash", "paxos-restarts", "raft-leader-crash", "primarybackup-restarts", "quorum-restarts",
		"zookeeper-failover", "zookeeper-paxos",
	} {
		t.Run(name, func(t *testing.T) {
			scenario, err := lab.LoadBuiltin(name)
			if err != nil {
				t.Fatal(err)
			}
			run, seed := findSlowestRun(t, lab, scenario.Runs[0])
			written, err := lab.Parse("slow.yaml", strings.NewReader(SingleRun(scenario, run).Canonical))
			if err != nil {
				t.Fatal(err)
			}
			result, err := lab.Execute(t.Context(), written, &written.Runs[0], Options{Seed: seed, SkipHash: true})
			if err != nil {
				t.Fatal(err)
			}
			for _, v := range result.Verdicts {
				if v.Fails() {
					t.Errorf("seed %d: %s", seed, render.English(v.Line()))
				}
			}
			name := property.Stability
			if run.Protocol == "quorumstore" { // It has neither a leader nor sessions.
				name = property.Termination
			}
			if v := findVerdict(t, result, name, ""); v.Status != verdict.Holds {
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

// TestStabilityVerdicts checks each verdict of the property, with timeouts that are too short.
func TestStabilityVerdicts(t *testing.T) {
	const service = `protocol: zookeeper, applications: {lock: ann}, cluster: {tick: 100ms}`
	for _, c := range []struct {
		name, scenario string
		want           verdict.Status
		wantDetail     string
	}{
		{"healthy", `protocol: raft`, verdict.Holds, ""},
		{"a fault ends the check", `protocol: raft, timeline: [{at: 8s, crash: leader}]`, verdict.Holds, ""},
		{"a planned handover ends it", `protocol: zab, parameters: {counterMax: 3}`, verdict.Holds, ""},
		{"no time without a fault", `protocol: raft, timeline: [{at: 0s, crash: n1}]`, verdict.Unknown, `<check.stability.no-leader>`},
		{"heartbeats are lost", `protocol: raft, links: {loss: 60%}`, verdict.Violated, `<check.stability.stopped-leading>|<check.stability.stopped-following>`},
		{
			"the session is too short for the distance",
			service + `, parameters: {ttl: 20, syncLimit: 50, initLimit: 100}, links: {delay: 5ms, between: [` +
				`{from: n1, to: n3, delay: 350ms}, {from: n2, to: n3, delay: 350ms}]}`,
			verdict.Violated, `<check.stability.disconnected Node=ann>`,
		},
	} {
		t.Run(c.name, func(t *testing.T) {
			lab, err := New(catalog.All())
			if err != nil {
				t.Fatal(err)
			}
			text := "{name: stable, " + c.scenario + ", clients: [{name: c, at: n1}], workload: {random: {rate: 2/s}}, expect: {all: {stability: holds}}}"
			scenario, err := lab.Parse("stable.yaml", strings.NewReader(text))
			if err != nil {
				t.Fatal(err)
			}
			result, err := lab.Execute(t.Context(), scenario, &scenario.Runs[0], Options{Seed: 1, SkipHash: true})
			if err != nil {
				t.Fatal(err)
			}
			if v := findVerdict(t, result, property.Stability, ""); v.Status != c.want || !rendertest.Says(v.Detail, c.wantDetail) {
				t.Errorf("got %s; want %s with %q", render.English(v.Line()), c.want, c.wantDetail)
			}
		})
	}
}
