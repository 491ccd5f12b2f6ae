package sweep

import (
	"context"
	"errors"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

func TestFixedTimingRequiresOnlySafety(t *testing.T) {
	r := newTestLab(t)
	for _, override := range []string{"links.delay=300ms", "cluster.disk.latency=500ms", "links.loss=50%", "cluster.tick=1ms", "swarm.faults=[edit]"} {
		for _, scenario := range drawRuns(t, r, "raft", 5, override) {
			if run := &scenario.Runs[0]; run.Liveness != 0 || run.Expect.Properties[property.Convergence] == expect.Holds {
				t.Errorf("%s: the run expects %v, and progress within %v", override, run.Expect.Properties, run.Liveness)
			}
		}
	}
	same := drawRuns(t, r, "raft", 5, "swarm.fixed-timing=true")
	if !slices.ContainsFunc(same, func(s *spec.Scenario) bool { return s.Runs[0].Liveness > 0 }) {
		t.Error("an override that changes nothing has switched liveness off")
	}
	if expected := drawRuns(t, r, "paxoscommit", 1, "links.delay=300ms")[0].Runs[0].Expect.Properties; expected["ac5"] != expect.Any || expected["ac1"] == expect.Any {
		t.Errorf("a slow run of a commit protocol expects %v", expected)
	}
	for _, protocol := range []string{"raft", "bootstrap"} {
		for _, scenario := range drawRuns(t, r, protocol, 20, "links.delay=1ms", "liveness.within=1h") {
			if run := &scenario.Runs[0]; run.Liveness != time.Hour || run.Until < time.Hour {
				t.Errorf("%s: a run of %v expects progress within %v", protocol, run.Until, run.Liveness)
			}
		}
	}
	if report := mustSweep(t, r, Options{Protocols: []string{"raft"}, Overrides: []string{"links.loss=50%"}, From: 1, To: 1}); report.SafetyOnlyOverride != "links.loss=50%" {
		t.Errorf("the report blames %q", report.SafetyOnlyOverride)
	}
}

func TestFixedClockFaultsRespectLeases(t *testing.T) {
	drifts := 0
	for _, scenario := range drawRuns(t, newTestLab(t), "paxos", 10, "swarm.faults=[clock]", "parameters.reads=lease", "parameters.drift=1%") {
		for _, entry := range scenario.Runs[0].Timeline {
			if clock, ok := entry.Action.(spec.ClockFault); ok {
				if drifts++; clock.Jump != nil || max(*clock.Drift, -*clock.Drift) > spec.OneMillion/100 {
					t.Fatalf("%+v breaks a lease", clock)
				}
			}
		}
	}
	if drifts == 0 {
		t.Error("no clock drifts")
	}
}

// A lease that ends at time 0 stands for no lease, even if the clock shows less.
func TestLeasesWorkWithNegativeClocks(t *testing.T) {
	r := newTestLab(t)
	for _, protocol := range []string{"raft", "paxos"} {
		scenarios := parseScenario(t, r, `{name: negative, protocol: `+protocol+`, parameters: {reads: lease}, until: 6s, liveness: {within: 3s},
			cluster: {nodes: 3, clocks: {n1: {skew: -1m}, n2: {skew: -2m}, n3: {skew: -3m}}}, clients: [{count: 2}],
			workload: {random: {rate: 5/s, keys: 1, mix: {read: 1, write: 1}}}, timeline: [{at: 2s, crash: leader}]}`)
		if report := mustSweep(t, r, Options{Scenarios: scenarios, From: 1, To: 3, Mode: Scripted}); len(report.Failed)+len(report.Undecided) > 0 {
			t.Errorf("%s: failed: %+v; undecided: %+v", protocol, report.Failed, report.Undecided)
		}
	}
}

func TestDrawsFitTheOverrides(t *testing.T) {
	r := newTestLab(t)
	for override, fits := range map[string]func(nodes int) bool{
		"swarm.down=4":              func(nodes int) bool { return nodes >= 4 },
		"swarm.nodes=2":             func(nodes int) bool { return nodes <= 2 },
		"cluster.clocks.n5.skew=1s": func(nodes int) bool { return nodes >= 5 },
	} {
		for _, scenario := range drawRuns(t, r, "raft", 10, override) {
			if nodes := len(scenario.Runs[0].Cluster.Nodes); !fits(nodes) {
				t.Errorf("%s: found %d nodes", override, nodes)
			}
		}
	}
	generator, err := r.NewGenerator("raft", []string{"cluster.nodes=3", "swarm.faults=[]"})
	if err != nil {
		t.Fatal(err)
	}
	if _, err := generator.Draw(1); err == nil || !strings.HasPrefix(err.Error(), "--set swarm.faults=[]:") {
		t.Errorf("the error does not point at the override: %v", err)
	}
}

// newFakeSweeper returns a sweeper with a budget, whose only target calls runSeed.
func newFakeSweeper(jobs int, runSeed func(ctx context.Context, seed uint64, report *Report) error) *sweeper {
	options := &Options{From: 1, To: 100, Shard: Shard{1, 1}, Budget: time.Hour, Jobs: jobs}
	s := newSweeper(nil, options)
	s.targets = []*target{{name: "fake", runSeed: runSeed}}
	return s
}

func TestFirstFailureIsTheLowestSeed(t *testing.T) {
	secondIsDone := make(chan struct{})
	s := newFakeSweeper(2, func(ctx context.Context, seed uint64, report *Report) error {
		if seed == 1 {
			<-secondIsDone
		}
		report.Failed = []Failure{{Seed: seed}}
		return ctx.Err()
	})
	s.options.Progress = func(p Progress) {
		if p.Done == 1 {
			close(secondIsDone)
		}
	}
	if err := s.runWithinBudget(t.Context()); err != nil || s.report.Done != 2 || s.report.FirstFailure.Seed != 1 {
		t.Errorf("%d seeds, the first failure is %+v; error: %v", s.report.Done, s.report.FirstFailure, err)
	}
}

func TestAnErrorNamesItsSeed(t *testing.T) {
	broken := errors.New("broken")
	s := newFakeSweeper(1, func(_ context.Context, seed uint64, _ *Report) error {
		if seed == 3 {
			return broken
		}
		return nil
	})
	if err := s.runAllSeeds(t.Context()); !errors.Is(err, broken) || !strings.HasPrefix(err.Error(), "seed 3 of fake") {
		t.Errorf("found the error %v", err)
	}
}

func TestOnlySlowSeedsCountAsAbandoned(t *testing.T) {
	s := newFakeSweeper(1, nil)
	s.abandonSeed(s.targets[0], 4, time.Millisecond)
	s.abandonSeed(s.targets[0], 5, time.Minute)
	if want := []AbandonedSeed{{"fake", 6, 60}}; !slices.Equal(s.report.Abandoned, want) {
		t.Errorf("found %v, want %v", s.report.Abandoned, want)
	}
}

func TestInterruptedShrinkKeepsItsProgress(t *testing.T) {
	lab := newTestLab(t)
	report := mustSweep(t, lab, Options{Scenarios: parseScenario(t, lab, lossyScenario), From: 1, To: 1, Mode: Scripted})
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	shrunk, err := Shrink(ctx, lab, report.Failed[0], func(i18n.Message) { cancel() })
	if !errors.Is(err, context.Canceled) || shrunk == nil {
		t.Fatalf("found %+v and the error %v", shrunk, err)
	}
	if shrunk.Minimal || shrunk.Failure.Document.Canonical == report.Failed[0].Document.Canonical {
		t.Errorf("found %+v, want a smaller run that is not minimal", shrunk)
	}
	if s := (&shrinker{runner: lab, ctx: t.Context(), failure: &shrunk.Failure}); !s.start(shrunk.Failure.Document.Runs[0]) {
		t.Error("the smaller run does not fail")
	}
}
