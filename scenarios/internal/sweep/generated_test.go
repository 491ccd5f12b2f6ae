package sweep

import (
	"reflect"
	"slices"
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// mustSweep runs a sweep, and stops the test if it returns an error.
func mustSweep(t *testing.T, r *runner.Runner, options Options) *Report {
	t.Helper()
	report, err := Run(t.Context(), r, options)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

// drawRuns returns the generated runs of a protocol for the seeds from 1 to count.
func drawRuns(t *testing.T, r *runner.Runner, protocol string, count uint64, overrides ...string) (all []*spec.Scenario) {
	t.Helper()
	generator, err := r.NewGenerator(protocol, overrides)
	if err != nil {
		t.Fatal(err)
	}
	for seed := range count {
		drawn, err := generator.Draw(seed + 1)
		if err != nil {
			t.Fatal(err)
		}
		all = append(all, drawn.Scenario)
	}
	return all
}

func TestGeneratedRunsOfEveryProtocolPass(t *testing.T) {
	r := newTestLab(t)
	report := mustSweep(t, r, Options{Protocols: r.Catalog.Names(), From: 1, To: 5, Jobs: 2, Refine: true})
	if len(report.Failed) > 0 || !report.Inconclusive().IsZero() || report.Runs != 5*uint64(len(r.Catalog.Protocols)) {
		t.Errorf("%d runs; failed: %+v; inconclusive: %v", report.Runs, report.Failed, report.Inconclusive())
	}
}

func TestSweepCountsWhatABuiltinProtocolDeclares(t *testing.T) {
	report := mustSweep(t, newTestLab(t), Options{Protocols: []string{"raft"}, From: 1, To: 2, Jobs: 1})
	for _, key := range []string{"raft: message RepairReply", "raft: parameter reads=lease"} {
		if _, isCounted := report.Reached[key]; !isCounted {
			t.Errorf("%q is not among %v", key, report.Reached)
		}
	}
}

// A trace embeds its scenario, so a generated run must survive being written and read.
func TestGeneratedRunsAreRepeatableScenarios(t *testing.T) {
	r := newTestLab(t)
	for _, protocol := range []string{"raft", "twopc"} {
		first := drawRuns(t, r, protocol, 12)
		if !reflect.DeepEqual(first, drawRuns(t, r, protocol, 12)) {
			t.Errorf("%s: the same seeds give other runs", protocol)
		}
		for i, scenario := range first {
			text := spec.Render(scenario)
			if again := spec.Render(parseScenario(t, r, text)[0]); again != text {
				t.Errorf("%s, seed %d: the run changes when it is read", protocol, i+1)
			}
		}
	}
}

// isRollback reports whether an entry rolls a disk back without the node's knowledge.
func isRollback(e spec.Entry) bool {
	disk, _ := e.Action.(spec.DiskFault)
	return disk.Unnoticed
}

func TestOverridesDecideWhatIsExpected(t *testing.T) {
	r := newTestLab(t)
	for reads, want := range map[string]string{"local": expect.Any, "lease": ""} {
		for _, scenario := range drawRuns(t, r, "raft", 20, "parameters.reads="+reads, "parameters.drift=1%", "cluster.nodes=4") {
			run, want := &scenario.Runs[0], want
			if slices.ContainsFunc(run.Timeline, isRollback) { // No configuration is safe then.
				want = expect.Any
			}
			if got := run.Expect.Properties[property.Linearizable]; got != want || run.Parameters["reads"] != reads || len(run.Cluster.Nodes) != 4 {
				t.Errorf("reads=%s: linearizable is %q with %v and %d nodes", reads, got, run.Parameters, len(run.Cluster.Nodes))
			}
			breaksLease := func(e spec.Entry) bool {
				clock, ok := e.Action.(spec.ClockFault)
				return ok && (clock.Jump != nil || max(*clock.Drift, -*clock.Drift) > 10_000)
			}
			if reads == "lease" && slices.ContainsFunc(run.Timeline, breaksLease) {
				t.Error("a clock is outside the bound of the lease")
			}
		}
	}
	if _, err := r.NewGenerator("raft", []string{"timeline.0.at=1s"}); err == nil {
		t.Error("an override of the timeline is accepted, although the timeline is replaced")
	}
}

// A quorum store loses a write with the last of its w copies, so a run either keeps one of them or
// does not expect linearizability.
func TestGeneratedRunsExpectNoWriteToOutliveItsCopies(t *testing.T) {
	r := newTestLab(t)
	for _, w := range []string{"1", "2"} {
		losses := 0
		for i, scenario := range drawRuns(t, r, "quorumstore", 40, "cluster.nodes=3", "parameters.n=3", "parameters.r=3", "parameters.w="+w,
			"parameters.conflicts=logical", "parameters.sloppy=off", "parameters.writeback=on", "swarm.faults=[disk]") {
			run, losesLastCopy := &scenario.Runs[0], false
			for _, entry := range run.Timeline {
				if disk, _ := entry.Action.(spec.DiskFault); disk.LosesData() {
					losses++
					losesLastCopy = losesLastCopy || w == "1" || !disk.IfRecoverable
				}
			}
			isWaived := run.Expect.Properties[property.Linearizable] == expect.Any
			if isWaived != losesLastCopy || isWaived && w == "2" {
				t.Errorf("w=%s, seed %d: may lose the last copy: %v; linearizability is waived: %v", w, i+1, losesLastCopy, isWaived)
			}
		}
		if losses == 0 {
			t.Errorf("w=%s: no disk loses data", w)
		}
	}
}

func TestBudgetEndsAtTheFirstFailure(t *testing.T) {
	r := newTestLab(t)
	options := Options{Protocols: []string{"raft"}, From: 1, To: 8, Budget: time.Hour, Mutant: "raft-ack-before-durable"}
	report := mustSweep(t, r, options)
	if len(report.Failed) != 1 || report.FirstFailure.Seed != report.Done || !report.Complete {
		t.Fatalf("%d failures in %d seeds, the first is %+v", len(report.Failed), report.Done, report.FirstFailure)
	}
	f := report.Failed[0]
	replay, err := r.Run(t.Context(), f.Document, runner.Options{Seed: f.Seed, Mutant: f.Mutant})
	if err != nil || replay.Passed() {
		t.Errorf("the failure does not recur: %v", err)
	}
	options.KeepGoing = true
	if report = mustSweep(t, r, options); report.Done != 8 || len(report.Failed) < 2 {
		t.Errorf("with KeepGoing: %d failures in %d seeds", len(report.Failed), report.Done)
	}
}

func TestBudgetIsSharedByTime(t *testing.T) {
	cheap, costly := &target{}, &target{}
	s := &sweeper{options: &Options{From: 1, To: 1000, Shard: Shard{1, 1}}, report: newReport(), targets: []*target{cheap, costly}}
	cost := map[*target]time.Duration{cheap: time.Millisecond, costly: 100 * time.Millisecond}
	for range 505 {
		next, _ := s.startSeed()
		s.finishSeed(next, cost[next])
	}
	if (cheap.spent - costly.spent).Abs() > cost[costly] {
		t.Errorf("the cheap target had %v, the costly one %v", cheap.spent, costly.spent)
	}
}

func TestScenariosGetASmallShareOfAProtocolsBudget(t *testing.T) {
	generated, library := &target{}, &target{isLibrary: true}
	s := &sweeper{options: &Options{From: 1, To: 1000, Shard: Shard{1, 1}}, report: newReport(), targets: []*target{generated, library}}
	for range 600 {
		next, _ := s.startSeed()
		if next == library && generated.spent < libraryDelay {
			t.Fatalf("a scenario runs after only %v", generated.spent)
		}
		s.finishSeed(next, 100*time.Millisecond)
	}
	if library.spent < 2*time.Second || library.spent > 3*time.Second {
		t.Errorf("the scenarios had %v of a minute", library.spent)
	}
}

func TestSeedsInFlightShareTheCPUTime(t *testing.T) {
	used := time.Hour
	meter := &cpuMeter{read: func() time.Duration { return used }}
	first := meter.begin()
	used += 3 * time.Second
	second := meter.begin()
	used += 4 * time.Second
	if took := meter.end(first); took != 5*time.Second {
		t.Errorf("3 s alone and 4 s beside another seed count as %v", took)
	}
	used += time.Second
	if took := meter.end(second); took != 3*time.Second {
		t.Errorf("4 s beside another seed and 1 s alone count as %v", took)
	}
}

func TestARunThatReachesItsLimitOfStepsFails(t *testing.T) {
	r := newTestLab(t)
	if limit := drawRuns(t, r, "raft", 1)[0].Runs[0].MaxSteps; limit == 0 {
		t.Error("a generated run has no limit of steps")
	}
	report := mustSweep(t, r, Options{Protocols: []string{"raft"}, Overrides: []string{"max-steps=50"}, From: 1, To: 1})
	if len(report.Failed) != 1 || report.Failed[0].Property != property.NoFailure {
		t.Errorf("found the failures %+v, want one of %s", report.Failed, property.NoFailure)
	}
}

// An unnoticed rollback must really break safety, or the runs that have one test nothing.
func TestReplicasConvergeAfterAnUnnoticedRollback(t *testing.T) {
	r := newTestLab(t)
	isViolated := func(v verdict.Verdict) bool { return v.Status == verdict.Violated }
	for i, scenario := range drawRuns(t, r, "zab", 300) {
		if !slices.ContainsFunc(scenario.Runs[0].Timeline, isRollback) {
			continue
		}
		written := parseScenario(t, r, spec.Render(scenario))[0]
		result, err := r.Execute(t.Context(), written, &written.Runs[0], runner.Options{Seed: uint64(i + 1), SkipHash: true, Refine: true})
		if err != nil {
			t.Fatal(err)
		}
		if slices.ContainsFunc(result.Verdicts, verdict.Verdict.Fails) {
			t.Fatalf("seed %d: %+v", i+1, result.Verdicts)
		}
		if slices.ContainsFunc(result.Verdicts, isViolated) {
			return
		}
	}
	t.Error("no rollback has violated safety")
}

// No fault of a generated run waits for a leader without limit, and one that has an end is over by
// the time of the final repairs.
func TestGeneratedFaultsDoNotWaitPastTheRepairs(t *testing.T) {
	checked := 0
	for seed, scenario := range drawRuns(t, newTestLab(t), "raft", 60) {
		timeline := scenario.Runs[0].Timeline
		heal := slices.IndexFunc(timeline, func(e spec.Entry) bool {
			_, isHeal := e.Action.(spec.Heal)
			return isHeal
		})
		for _, entry := range timeline[:max(heal, 0)] {
			if !nemesis.NeedsLeader(entry.Action) {
				continue
			}
			checked++
			length := spec.LengthOf(entry.Action)
			hasEnd := length > 0 || entry.Action.Kind() == sim.FaultMembership || entry.Action.Kind() == sim.FaultHandover
			if entry.Within == 0 || hasEnd && entry.At+entry.Within+length > timeline[heal].At {
				t.Errorf("seed %d: %+v may outlast the repairs at %v", seed+1, entry, timeline[heal].At)
			}
		}
	}
	if checked < 20 {
		t.Errorf("only %d faults need a leader", checked)
	}
}

// A duplicate that finds the first attempt still waiting takes another path than one at another node.
func TestSomeClientsRetryAtTheSameNode(t *testing.T) {
	retriesAtHome := func(c spec.Client) bool { return len(c.Nodes) > 1 && c.Nodes[1] == c.Nodes[0] }
	hasSuchClient := func(s *spec.Scenario) bool {
		return len(s.Runs[0].Cluster.Nodes) > 1 && slices.ContainsFunc(s.Runs[0].Clients, retriesAtHome)
	}
	if !slices.ContainsFunc(drawRuns(t, newTestLab(t), "raft", 10), hasSuchClient) {
		t.Error("no client retries at its home node")
	}
}

// Without batching and pipelining a node replays one entry for each round trip, and a snapshot
// travels at one part for each. The limit on recovery must leave time for that.
func TestGeneratedRunsLeaveTimeToCatchUp(t *testing.T) {
	for i, scenario := range drawRuns(t, newTestLab(t), "raft", 600) {
		run := &scenario.Runs[0]
		isGray := run.Expect.Properties[property.Convergence] == "" && run.Expect.Properties[property.Liveness] == ""
		if run.Liveness == 0 || isGray {
			continue
		}
		roundTrips := len(run.Initial)
		if run.Expect.Properties[property.Liveness] == "" { // In a slow run no node loses its log.
			roundTrips += len(run.Script)
		}
		delay := run.Links.Default.Delay
		if needed := time.Duration(roundTrips) * (delay.Min + delay.Max); needed > run.Liveness {
			t.Errorf("seed %d: catching up may take %v, but the limit is %v", i+1, needed, run.Liveness)
		}
	}
}

// If an epoch ends after a few writes, no transfer of a large snapshot does.
func TestShortEpochsWaiveLivenessWithManyKeys(t *testing.T) {
	for counterMax, want := range map[string]bool{"8": false, "4294967295": true} {
		runs := drawRuns(t, newTestLab(t), "zab", 200, "parameters.counterMax="+counterMax)
		isRequired := slices.ContainsFunc(runs, func(s *spec.Scenario) bool { return len(s.Runs[0].Initial) > 50 && s.Runs[0].Liveness > 0 })
		if isRequired != want {
			t.Errorf("counterMax=%s: a run with many keys requires liveness: %t", counterMax, isRequired)
		}
	}
}

// An expectation from the command line is enforced even if a drawn loss of data may violate it.
func TestDataLossWaivesNoOverride(t *testing.T) {
	overrides := []string{"cluster.nodes=3", "parameters.w=1", "swarm.faults=[disk]", "expect.all.linearizable=holds"}
	for i, scenario := range drawRuns(t, newTestLab(t), "quorumstore", 20, overrides...) {
		if got := scenario.Runs[0].Expect.Properties[property.Linearizable]; got != expect.Holds {
			t.Errorf("seed %d: the run expects %q of linearizability, want %q", i+1, got, expect.Holds)
		}
	}
}

func TestOnlyALessonsStoryMayFailWithARareSeed(t *testing.T) {
	violated := func(name string) verdict.Verdict { return verdict.Verdict{Property: name, Status: verdict.Violated} }
	for name, test := range map[string]struct {
		failure   Failure
		isIgnored bool
	}{
		"the narration":            {Failure{Verdict: violated(property.Timeline), missesNarration: true}, true},
		"a count that it explains": {Failure{Verdict: violated(property.Happens), missesNarration: true}, true},
		"a missing violation":      {Failure{Property: property.Linearizable, Status: verdict.Holds}, true},
		"a count by itself":        {Failure{Verdict: violated(property.Happens)}, false},
		"a violation beside it":    {Failure{Verdict: violated(property.Linearizable), missesNarration: true}, false},
	} {
		if got := test.failure.onlySpoilsLesson(); got != test.isIgnored {
			t.Errorf("%s: it is ignored: %t", name, got)
		}
	}
}
