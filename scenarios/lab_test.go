package scenarios_test

import (
	"bytes"
	"context"
	"flag"
	"fmt"
	"iter"
	"maps"
	"os"
	"reflect"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

var update = flag.Bool("update", false, "rewrite golden files")

// newLab returns a lab with the built-in protocols.
func newLab(t testing.TB) *scenarios.Lab {
	t.Helper()
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

// loadBuiltin returns a built-in scenario, and fails the test on an error.
func loadBuiltin(t testing.TB, lab *scenarios.Lab, name string, sets ...string) *spec.Scenario {
	t.Helper()
	scenario, err := lab.LoadBuiltin(name, sets...)
	if err != nil {
		t.Fatal(err)
	}
	return scenario
}

// parsedLibrary holds all built-in scenarios. Parsing them takes seconds, so the tests share them.
var parsedLibrary []*spec.Scenario

// library returns all built-in scenarios, which the caller must not modify.
func library(t testing.TB, lab *scenarios.Lab) []*spec.Scenario {
	t.Helper()
	if parsedLibrary != nil {
		return parsedLibrary
	}
	var all []*spec.Scenario
	for _, name := range lab.BuiltinNames() {
		all = append(all, loadBuiltin(t, lab, name))
	}
	if len(all) < 5 {
		t.Fatalf("the library has %d scenarios, want at least 5", len(all))
	}
	parsedLibrary = all
	return all
}

// runSweep runs a sweep, by default on all cores, and fails the test on an error.
func runSweep(t testing.TB, lab *scenarios.Lab, s scenarios.SweepOptions) *scenarios.SweepReport {
	t.Helper()
	if s.Jobs == 0 {
		s.Jobs = runtime.GOMAXPROCS(0)
	}
	report, err := lab.Sweep(context.Background(), s)
	if err != nil {
		t.Fatal(err)
	}
	return report
}

func TestLibraryShowsWhatItExpects(t *testing.T) {
	lab := newLab(t)
	var some []*spec.Scenario
	for i, scenario := range library(t, lab) {
		if i%effort.Of(4, 2, 1) == 0 {
			some = append(some, scenario)
		}
	}
	report := runSweep(t, lab, scenarios.SweepOptions{Scenarios: some, From: 1, To: uint64(effort.Of(2, 2, 5))})
	for _, f := range report.Failed {
		t.Errorf("%s/%s seed %d (%s): %s: %s", f.Scenario, f.Run, f.Seed, f.Mode, f.Property, render.English(f.Detail))
	}
	if report.Unknown > 0 {
		t.Errorf("%d verdicts are unknown", report.Unknown)
	}
	for _, name := range report.NeverReached {
		// Two seeds reach all conditions of a scenario, but not every milestone of its protocol.
		// Only `sweep --reach-all` requires those.
		if strings.Contains(name, "/") {
			t.Errorf("never reached: %s", name)
		}
	}
}

// TestGoldenHashes compares the hashes of traces with recorded ones. They must be the same on every
// machine, with any number of threads, and with or without the race detector. Only the long test
// run checks more than the first seed of each scenario, and the few scenarios with very many steps.
func TestGoldenHashes(t *testing.T) {
	const file = "testdata/hashes.golden"
	lab, all := newLab(t), *update || effort.Long()
	const manySteps = 70_000
	want, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	var got strings.Builder
	for _, scenario := range library(t, lab) {
		recorded := regexp.MustCompile(`(?m)^` + scenario.Name + ` 1 \w+ (\d+)\n`).FindSubmatch(want)
		if recorded != nil && !all {
			if steps, _ := strconv.Atoi(string(recorded[1])); steps > manySteps {
				got.Write(recorded[0])
				continue
			}
		}
		for seed := uint64(1); seed <= 3; seed++ {
			report, err := lab.Run(context.Background(), scenario, runner.Options{Seed: seed})
			if err != nil {
				t.Fatal(err)
			}
			if report.Inconclusive() {
				t.Errorf("%s, seed %d: a verdict is unknown, so `run` exits with 3", scenario.Name, seed)
			}
			fmt.Fprintf(&got, "%s %d %s %d\n", scenario.Name, seed, report.Hash, report.Steps)
			if report.Steps > manySteps || !all {
				break // One seed of such a long run is enough.
			}
		}
	}
	if *update {
		if err := os.WriteFile(file, []byte(got.String()), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if !all {
		want = regexp.MustCompile(`(?m)^\S+ [23] .*\n`).ReplaceAll(want, nil)
	}
	if got.String() != string(want) {
		t.Errorf("hashes differ from %s (scenario, seed, hash, steps):\n%s\nwant\n%s", file, got.String(), want)
	}
}

// representativeRuns yields the first run of the library for each combination of protocol and
// applications. In the long test run it yields all runs.
func representativeRuns(t testing.TB, lab *scenarios.Lab) iter.Seq2[*spec.Scenario, *spec.Run] {
	return func(yield func(*spec.Scenario, *spec.Run) bool) {
		seen := map[string]bool{}
		for _, scenario := range library(t, lab) {
			for i := range scenario.Runs {
				run := &scenario.Runs[i]
				kind := fmt.Sprint(run.Protocol, slices.Sorted(maps.Keys(run.Applications)), run.HasSwarm())
				if (effort.Long() || !seen[kind]) && !yield(scenario, run) {
					return
				}
				seen[kind] = true
			}
		}
	}
}

func TestDeterminismOfSwarms(t *testing.T) {
	lab := newLab(t)
	for scenario, written := range representativeRuns(t, lab) {
		run := lab.Swarm(*written, 1)
		var hashes [2]string
		for k := range hashes {
			result, err := lab.Execute(context.Background(), scenario, &run, runner.Options{Seed: 1})
			if err != nil {
				t.Fatal(err)
			}
			hashes[k] = result.Hash
		}
		if hashes[0] != hashes[1] {
			t.Errorf("%s/%s: hashes %s and %s", scenario.Name, run.Name, hashes[0], hashes[1])
		}
	}
}

func TestSweepFindsTheSameWithAnyNumberOfJobs(t *testing.T) {
	lab := newLab(t)
	s := scenarios.SweepOptions{
		Scenarios: []*spec.Scenario{loadBuiltin(t, lab, "zab-leader-crash")},
		From:      1, To: 30, Mode: scenarios.Swarm, Mutant: "zab-ack-before-durable",
	}
	var reports [2]*scenarios.SweepReport
	for i, jobs := range []int{1, 4} {
		s.Jobs = jobs
		reports[i] = runSweep(t, lab, s)
		reports[i].Seconds, reports[i].SeedsPerHour = 0, 0
		for k := range reports[i].Failed {
			reports[i].Failed[k].Document = nil
		}
	}
	if !reflect.DeepEqual(reports[0], reports[1]) {
		t.Errorf("1 job found\n%+v\n4 jobs\n%+v", reports[0], reports[1])
	}
	if len(reports[0].Failed) == 0 {
		t.Error("the mutant was not found, so the reports have no failures to compare")
	}
}

func TestMergedShardsEqualOneSweep(t *testing.T) {
	lab := newLab(t)
	s := scenarios.SweepOptions{
		Scenarios: []*spec.Scenario{loadBuiltin(t, lab, "primarybackup-failover")},
		From:      3, To: 19,
	}
	unsharded := runSweep(t, lab, s)
	var shards []*scenarios.SweepReport
	for i := 1; i <= 3; i++ {
		s.Shard = scenarios.Shard{Index: i, Of: 3}
		shards = append(shards, runSweep(t, lab, s))
	}
	merged, err := scenarios.MergeSweepReports(shards)
	if err != nil {
		t.Fatal(err)
	}
	if merged.Done != 17 || merged.Steps != unsharded.Steps || !reflect.DeepEqual(merged.Reached, unsharded.Reached) {
		t.Errorf("merged: %d seeds, %d steps, %v; whole: %d, %d, %v",
			merged.Done, merged.Steps, merged.Reached, unsharded.Done, unsharded.Steps, unsharded.Reached)
	}
	if _, err := scenarios.MergeSweepReports(shards[:2]); err == nil {
		t.Error("a missing shard is not noticed")
	}
	if _, err := scenarios.MergeSweepReports(append(shards, shards[0])); err == nil {
		t.Error("a shard that is there twice is not noticed")
	}
	shards[1].Mutant = "other"
	if _, err := scenarios.MergeSweepReports(shards); err == nil {
		t.Error("a shard of another sweep is not noticed")
	}
}

// A sweep finds a mutant, shrinking makes the run small, and the trace of that run replays to the
// same violation.
func TestMutantIsCaughtAndShrunk(t *testing.T) {
	lab := newLab(t)
	s := scenarios.SweepOptions{
		Scenarios: []*spec.Scenario{loadBuiltin(t, lab, "zab-partition"), loadBuiltin(t, lab, "zab-leader-crash")},
		From:      1, To: 20, Mutant: "zab-ack-before-durable",
	}
	report := runSweep(t, lab, s)
	if len(report.Failed) == 0 {
		t.Fatal("the mutant was not caught")
	}
	shrunk, err := lab.Shrink(context.Background(), report.Failed[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	if shrunk.Faults+shrunk.Operations > 30 {
		t.Errorf("%d faults and %d operations are left, want at most 30", shrunk.Faults, shrunk.Operations)
	}
	if !shrunk.Minimal {
		t.Error("the result is not minimal")
	}
	var file bytes.Buffer
	options := runner.Options{Seed: shrunk.Failure.Seed, Mutant: shrunk.Failure.Mutant, Trace: &file}
	first, err := lab.Run(context.Background(), shrunk.Failure.Document, options)
	if err != nil {
		t.Fatal(err)
	}
	again, err := lab.Replay(context.Background(), bytes.NewReader(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	if first.Passed() || !reflect.DeepEqual(first.Verdicts, again.Verdicts) || first.Hash != again.Hash {
		t.Errorf("the run gave %+v, its replay %+v", first.Verdicts, again.Verdicts)
	}
	healthy, err := lab.Run(context.Background(), shrunk.Failure.Document, runner.Options{Seed: shrunk.Failure.Seed})
	if err != nil {
		t.Fatal(err)
	}
	if !healthy.Passed() {
		t.Errorf("without the mutant the same run fails too: %+v", healthy.Verdicts)
	}
}
