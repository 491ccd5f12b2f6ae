package sweep

import (
	"context"
	"errors"
	"fmt"
	"math"
	"reflect"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/support/registry"
	"quorumlab/protocols/zab"
	"quorumlab/scenarios/library"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// shortScenario is so short that thousands of seeds take little time. It exposes every reply that
// goes to the wrong client.
const shortScenario = `{name: rare, title: rare, protocol: primarybackup, parameters: {replication: async, reads: local},
	cluster: {nodes: 1}, until: 1s, workload: {script: [
		{at: 10ms, write: x, value: 1}, {at: 20ms, read: x}, {at: 30ms, write: x, value: 2}, {at: 40ms, read: x}]}}`

// parseScenario parses a scenario, and returns it as a slice for Options.Scenarios.
func parseScenario(t testing.TB, lab *runner.Runner, text string) []*spec.Scenario {
	t.Helper()
	scenario, err := lab.Parse("text.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return []*spec.Scenario{scenario}
}

// A mutant that misbehaves in one run out of a hundred must be detected about that often. This
// shows that a sweep can see failures at all.
func TestCanary(t *testing.T) {
	lab := newTestLab(t)
	report := mustSweep(t, lab, Options{
		Scenarios: parseScenario(t, lab, shortScenario), From: 1, To: 2000, Jobs: 2, Mutant: "canary-1-percent",
	})
	if n := report.FailureCount(); n < 10 || n > 32 {
		t.Errorf("%d of 2000 runs failed, want about 20", n)
	}
	for _, f := range report.Failed {
		// The wrong reply is noticed at its step, and so is reported before the history that it spoils.
		if f.Property != "exactly-once" || f.Mode != Scripted || f.Mutant != "canary-1-percent" {
			t.Errorf("%+v", f)
		}
	}
	if report.Unknown > 0 || !report.Complete || report.Done != 2000 {
		t.Errorf("%d unknown, %d done", report.Unknown, report.Done)
	}
}

func newTestLab(t testing.TB) *runner.Runner {
	t.Helper()
	lab, err := runner.New(BuiltinKits()...)
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

// When the context ends, for whatever cause, the sweep reports the results so far.
func TestSweepCancelled(t *testing.T) {
	lab := newTestLab(t)
	ctx, cancel := context.WithCancelCause(context.Background())
	report, err := Run(ctx, lab, Options{
		Scenarios: parseScenario(t, lab, shortScenario), From: 1, To: 1000, Jobs: 2, Mutant: "canary-1-percent",
		Progress: func(p Progress) {
			if p.Done == 300 {
				cancel(errors.New("somebody pressed a key"))
			}
		},
	})
	if err != nil {
		t.Fatal(err)
	}
	if report.Complete || report.Done < 300 || report.Done > 302 || report.Steps == 0 || len(report.Failed) == 0 {
		t.Errorf("%+v", report)
	}
	if _, err := Merge([]*Report{report}); err == nil {
		t.Error("a part of a sweep passes for the whole")
	}
}

// A sweep lists the required events that occur in no run, and counts those that occur. It ignores
// forbidden events.
func TestNeverReached(t *testing.T) {
	lab := newTestLab(t)
	text := strings.TrimSuffix(shortScenario, "}") + `, expect: {all: {happens: [{operation: read, phrase: it reads}, {note: halted, phrase: it halts},
		{fault: crash, count: 0, phrase: it never crashes}, {operation: read, value: 1, count: 1, phrase: it reads 1}]}}}`
	report := mustSweep(t, lab, Options{Scenarios: parseScenario(t, lab, text), From: 1, To: 5})
	for name, want := range map[string]uint64{
		"rare/main: it reads": 5, "rare/main: it halts": 0, "rare/main: it reads 1": 5,
		"primarybackup: delivered": 5, "primarybackup: role primary": 5, "primarybackup: halted": 0,
	} {
		got, counted := report.Reached[name]
		if !counted || got != want || slices.Contains(report.NeverReached, name) != (want == 0) {
			t.Errorf("%s: reached %d times, want %d; never reached: %q", name, got, want, report.NeverReached)
		}
	}
	if len(report.Reached) != 3+len(milestonesOf(t, "primarybackup")) {
		t.Errorf("counted are %v", report.Reached)
	}
	if len(report.Failed) != 5 || report.Failed[0].Property != property.Happens || report.Failed[0].Subject != "it halts" {
		t.Errorf("%+v", report.Failed)
	}
	// Shrinking this failure removes everything, because the event is also absent from an empty
	// run.
	shrunk, err := Shrink(context.Background(), lab, report.Failed[0], nil)
	if err != nil || shrunk.Operations != 0 || shrunk.Failure.Subject != "it halts" {
		t.Errorf("%+v, %v", shrunk, err)
	}
}

// An unknown verdict is neither a failure nor a success. A property that no run exercises is listed
// once.
func TestUnknownIsCounted(t *testing.T) {
	lab := newTestLab(t)
	report, err := Run(context.Background(), lab, Options{
		Scenarios: parseScenario(t, lab, strings.TrimSuffix(shortScenario, "}")+", liveness: {within: 5s}, expect: {all: {convergence: any}}}"), From: 1, To: 3,
	})
	if err != nil || report.Unknown != 0 || len(report.Failed) != 0 {
		t.Fatalf("%+v, %v", report, err)
	}
	report, err = Run(context.Background(), lab, Options{
		Scenarios: parseScenario(t, lab, strings.TrimSuffix(shortScenario, "}")+", expect: {all: {convergence: holds}}}"), From: 1, To: 3,
	})
	if err != nil || report.Unknown != 1 || len(report.Failed) != 0 {
		t.Fatalf("one node converges with nobody, yet %+v, %v", report, err)
	}
	for i, undecided := range report.Undecided {
		if undecided.Property != property.Convergence || undecided.Seed != uint64(i+1) || undecided.Detail.IsZero() {
			t.Errorf("undecided: %+v", undecided)
		}
	}
	if len(report.Undecided) != report.Unknown {
		t.Errorf("%d of %d unknown verdicts are listed", len(report.Undecided), report.Unknown)
	}
}

func TestSweepErrors(t *testing.T) {
	lab := newTestLab(t)
	all := parseScenario(t, lab, shortScenario)
	tests := map[string]Options{
		"no scenario":                       {From: 1, To: 2},
		"the last seed is before the first": {Scenarios: all, From: 2, To: 1},
		"1 and 2 are both named":            {Scenarios: slices.Concat(all, all)},
		"too many":                          {Scenarios: all, From: 0, To: math.MaxUint64},
		"there are: scripted, swarm, both":  {Scenarios: all, Mode: "wild"},
		"expected i/n":                      {Scenarios: all, Shard: Shard{Index: 3, Of: 2}},
		"did you mean \"canary-1-percent\"": {Scenarios: all, To: 9, Jobs: 4, Mutant: "canary-2-percent"},
		"scenario zab-leader-crash":         {Scenarios: all, To: 9, Mutant: "zab-ack-before-durable"},
	}
	for want, sweep := range tests {
		if report, err := Run(context.Background(), lab, sweep); err == nil || !strings.Contains(err.Error(), want) || report != nil {
			t.Errorf("%v, want %q", err, want)
		}
		if err := Validate(lab, sweep); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("Validate: %v, want %q", err, want)
		}
	}
}

// Every seed belongs to exactly one shard, even at the limits of uint64.
func TestSeedsOfShards(t *testing.T) {
	for _, from := range []uint64{0, 1, 5, math.MaxUint64 - 9} {
		seen := map[uint64]int{}
		for index := 1; index <= 4; index++ {
			s := Options{From: from, To: from + 9, Shard: Shard{Index: index, Of: 4}}
			first, count := s.seeds()
			for i := range count {
				seen[first+4*i]++
			}
		}
		for seed := from; seed-from <= 9; seed++ {
			if seen[seed] != 1 {
				t.Errorf("from %d: seed %d is in %d shards", from, seed, seen[seed])
			}
		}
		if len(seen) != 10 {
			t.Errorf("from %d: %d seeds", from, len(seen))
		}
	}
	s := Options{From: 5, To: 5, Shard: Shard{Index: 1, Of: 4}}
	if _, count := s.seeds(); count != 0 {
		t.Errorf("a shard has %d of the seeds of another", count)
	}
}

// milestonesOf returns the milestones of the named built-in protocol.
func milestonesOf(t *testing.T, name string) []protocols.Milestone {
	t.Helper()
	protocol, err := catalog.All().Lookup(name)
	if err != nil {
		t.Fatal(err)
	}
	return protocol.Lab.Milestones
}

// Under random faults the conditions of a scenario are counted but not required. An invariant that
// no run exercised is listed.
func TestSwarmsCountToo(t *testing.T) {
	lab := newTestLab(t)
	text := head("zab", 3) + `parameters: {snapCount: 5}, workload: {random: {from: 3s, rate: 5/s}}, swarm: {faults: [crash], until: 10s},
		expect: {all: {happens: [{fault: crash, phrase: a crash}, {note: leading, phrase: a leader}]}}}`
	report := mustSweep(t, lab, Options{Scenarios: parseScenario(t, lab, text), From: 1, To: 4, Mode: Swarm})
	const runs = 5 // Seed 2 has a slow run as well.
	if report.Reached["tiny/main: a crash"] == 0 || report.Reached["tiny/main: a leader"] != runs || len(report.Failed) > 0 {
		t.Errorf("reached %v, failed %v", report.Reached, report.Failed)
	}
	if report.Tested["zab: prefix"] == 0 || len(report.NeverTested) > 0 {
		t.Errorf("tested %v, never %v", report.Tested, report.NeverTested)
	}
	idle := head("zab", 3) + "}"
	report = mustSweep(t, lab, Options{Scenarios: parseScenario(t, lab, idle), From: 1, To: 2})
	if !slices.Contains(report.NeverTested, "zab: prefix") || slices.Contains(report.NeverTested, "zab: force-order") {
		t.Errorf("without clients nothing tests %v", report.NeverTested)
	}
	merged, err := Merge([]*Report{report})
	if err != nil || !reflect.DeepEqual(merged.NeverTested, report.NeverTested) || !reflect.DeepEqual(merged.Reached, report.Reached) {
		t.Errorf("merged: %v, %+v", err, merged)
	}
}

// A swarm draws every cluster size between that of the scenario and the swarm's maximum.
func TestSwarmsDrawTheirSize(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, head("zab", 3)+"workload: {random: {from: 3s, rate: 5/s}}, liveness: {within: 5s}, "+
		"swarm: {faults: [crash, partition], nodes: 6, until: 6s}}")[0]
	sizes := map[int]int{}
	for seed := range uint64(60) {
		run := lab.Swarm(scenario.Runs[0], seed)
		sizes[len(run.Cluster.Nodes)]++
		document := runner.SingleRun(scenario, run)
		again, err := lab.Parse("drawn.yaml", strings.NewReader(document.Canonical))
		if err != nil || len(again.Runs[0].Cluster.Nodes) != len(run.Cluster.Nodes) {
			t.Fatalf("seed %d: %v\n%s", seed, err, document.Canonical)
		}
		if seed >= 8 {
			continue
		}
		result, err := lab.Execute(context.Background(), scenario, &run, runner.Options{Seed: seed, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, v := range result.Verdicts {
			if v.Fails() {
				t.Errorf("seed %d, %d nodes: %+v", seed, len(run.Cluster.Nodes), v)
			}
		}
	}
	if len(sizes) != 4 || sizes[3] < 5 || sizes[6] < 5 {
		t.Errorf("drawn sizes: %v", sizes)
	}
}

// A sweep is inconclusive if nothing ran, or if no run exercised an expected property.
func TestNothingRan(t *testing.T) {
	for _, test := range []struct {
		name, text   string
		sweep        Options
		inconclusive string
	}{
		{"no faults to draw", "workload: {random: {from: 2s, rate: 5/s}}", Options{Mode: Swarm}, "run.sweep.no-steps"},
		{"no seed in the shard", "deadline: 1s", Options{Shard: Shard{Index: 1, Of: 4}}, "run.sweep.no-seeds"},
		{"no operation", "expect: {all: {linearizable: holds}}", Options{}, "run.sweep.unknown-verdicts"},
		{"an invariant without an occasion", "expect: {all: {snapshot: holds}}", Options{}, "run.sweep.unknown-verdicts"},
		{"nothing to lose", "expect: {all: {happens: [{lost: 0}]}}", Options{}, "run.sweep.unknown-verdicts"},
		{"no phase", "expect: {all: {happens: [{note: leading, during: partition, count: 0}]}}", Options{}, "run.sweep.unknown-verdicts"},
		{"nothing asked, nothing expected", "deadline: 1s", Options{}, "run.sweep.unknown-verdicts"},
		{"only elections", "expect: {all: {happens: [{note: leading}]}}", Options{}, ""},
		{"operations", "workload: {random: {from: 2s, rate: 5/s}}, expect: {all: {linearizable: holds}}", Options{}, ""},
		{"in some run", "workload: {random: {from: 2s, rate: 5/s}}, expect: {all: {happens: [{operation: any, outcome: fail, count: 0}]}}", Options{}, ""},
	} {
		t.Run(test.name, func(t *testing.T) {
			lab := newTestLab(t)
			test.sweep.Scenarios = parseScenario(t, lab, head("zab", 3)+test.text+"}")
			test.sweep.From, test.sweep.To = 1, 2
			report := mustSweep(t, lab, test.sweep)
			if got := report.Inconclusive(); got.ID != test.inconclusive || len(report.Failed) > 0 {
				t.Errorf("%q, want %q: failed %+v, undecided %+v", got, test.inconclusive, report.Failed, report.Undecided)
			}
		})
	}
}

// A sweep is conclusive as soon as one of its seeds exercises something.
func TestSwarmSeedMayTestNothing(t *testing.T) {
	scenario := &spec.Scenario{}
	idleRun := runner.Result{Verdicts: []verdict.Verdict{{Property: property.Happens, Subject: checker.NoOperations, Status: verdict.Unknown}}}
	for busy, want := range []int{1, 0} {
		report := newReport()
		report.addResult(scenario, &idleRun, Swarm, runner.Options{})
		for range busy {
			report.addResult(scenario, &runner.Result{}, Swarm, runner.Options{})
		}
		if report.finish(0); report.Unknown != want {
			t.Errorf("with %d seeds that test something, %d verdicts are unknown", busy, report.Unknown)
		}
	}
}

// head returns the beginning of a small scenario in YAML's flow style. The caller adds the closing brace.
func head(protocol string, nodes int) string {
	return fmt.Sprintf("{name: tiny, title: tiny, protocol: %s, cluster: {nodes: %d, tick: 100ms}, until: 12s, ", protocol, nodes)
}

// runnerWithZab returns a runner that knows only Zab, with the given change to its description.
func runnerWithZab(t testing.TB, change func(*protocols.Protocol)) *runner.Runner {
	t.Helper()
	protocol := zab.Protocol()
	change(&protocol)
	r, err := runner.New(runner.Kit{Catalog: registry.Of(protocol), IsBuiltin: true, Scenarios: library.Files})
	if err != nil {
		t.Fatal(err)
	}
	return r
}
