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
	"runtime"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

var update = flag.Bool("update", false, "rewrite golden files")

// newLab returns a lab with the built-in protocols and the given ones.
func newLab(t testing.TB, own ...protocols.Protocol) *scenarios.Lab {
	t.Helper()
	lab, err := builtin.NewLab(own...)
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

func parseScenario(t testing.TB, lab *scenarios.Lab, text string, sets ...string) *spec.Scenario {
	t.Helper()
	scenario, err := lab.Parse("test.yaml", strings.NewReader(text), sets...)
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

// TestLibraryShowsWhatItExpects sweeps built-in scenarios with scripted and with random faults.
// Outside the long test run it takes a sample, because TestGoldenHashes checks the scripted runs.
func TestLibraryShowsWhatItExpects(t *testing.T) {
	lab := newLab(t)
	_, isSlow := readHashes(t)
	var some []*spec.Scenario
	for i, scenario := range library(t, lab) {
		if effort.Long() || i%effort.Of(12, 6, 1) == 0 && !isSlow[scenario.Name] {
			some = append(some, scenario)
		}
	}
	report := runSweep(t, lab, scenarios.SweepOptions{Scenarios: some, From: 1, To: uint64(effort.Of(2, 2, 3))})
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

// hashesFile has a line for each built-in scenario and seed: name, seed, hash and number of steps.
const hashesFile = "testdata/hashes.golden"

// manySteps is the number of steps above which a scenario is left to the long test run.
const manySteps = 70_000

// readHashes returns the lines of hashesFile by scenario, and the scenarios that take more than
// manySteps steps with seed 1.
func readHashes(t testing.TB) (lines map[string][]string, isSlow map[string]bool) {
	t.Helper()
	text, err := os.ReadFile(hashesFile)
	if err != nil {
		t.Fatal(err)
	}
	lines, isSlow = map[string][]string{}, map[string]bool{}
	for line := range strings.Lines(string(text)) {
		var name, hash string
		var seed, steps int
		if _, err := fmt.Sscan(line, &name, &seed, &hash, &steps); err != nil {
			t.Fatalf("%s: %q: %v", hashesFile, line, err)
		}
		lines[name] = append(lines[name], line)
		isSlow[name] = isSlow[name] || seed == 1 && steps > manySteps
	}
	return lines, isSlow
}

// TestGoldenHashes compares the hashes of traces with recorded ones. They must be the same on every
// machine, with any number of threads, and with or without the race detector. Each run must also
// meet its scenario's expectations. Only the long test run checks more than the first seed, and the
// few scenarios with very many steps. With -short, one scenario in four is checked.
func TestGoldenHashes(t *testing.T) {
	lab, all := newLab(t), *update || effort.Long()
	want, isSlow := readHashes(t)
	if recorded := slices.Sorted(maps.Keys(want)); !*update && !slices.Equal(recorded, lab.BuiltinNames()) {
		t.Fatalf("%s has the scenarios\n%v\nwant\n%v", hashesFile, recorded, lab.BuiltinNames())
	}
	builtins := library(t, lab)
	got := make([][]string, len(builtins))
	if *update {
		t.Cleanup(func() { // It runs after the parallel subtests.
			if slices.ContainsFunc(got, func(lines []string) bool { return lines == nil }) {
				t.Fatalf("%s is not updated, because some scenarios did not run", hashesFile)
			}
			if err := os.WriteFile(hashesFile, []byte(strings.Join(slices.Concat(got...), "")), 0o644); err != nil {
				t.Fatal(err)
			}
		})
	}
	for i, scenario := range builtins {
		t.Run(scenario.Name, func(t *testing.T) {
			seeds, want := uint64(3), want[scenario.Name]
			if !all {
				if isSlow[scenario.Name] || i%effort.Of(4, 1, 1) != 0 {
					t.Skip("left to the long run; set QUORUMLAB_LARGE=1")
				}
				seeds, want = 1, want[:1]
			}
			t.Parallel()
			got[i] = hashLines(t, lab, scenario, seeds)
			if !*update && !slices.Equal(got[i], want) {
				t.Errorf("hashes differ from %s (scenario, seed, hash, steps):\n%q\nwant\n%q", hashesFile, got[i], want)
			}
		})
	}
}

// hashLines runs a scenario with the seeds from 1 to last, and returns its lines for hashesFile.
func hashLines(t *testing.T, lab *scenarios.Lab, scenario *spec.Scenario, last uint64) (lines []string) {
	t.Helper()
	for seed := uint64(1); seed <= last; seed++ {
		report, err := lab.Run(t.Context(), scenario, runner.Options{Seed: seed})
		if err != nil {
			t.Fatal(err)
		}
		if report.Inconclusive() {
			t.Errorf("seed %d: a verdict is unknown, so `run` exits with 3", seed)
		} else if !report.Passed() {
			t.Errorf("seed %d: an expectation is not met; see `quorumlab run %s --seed %[1]d`", seed, scenario.Name)
		}
		lines = append(lines, fmt.Sprintf("%s %d %s %d\n", scenario.Name, seed, report.Hash, report.Steps))
		if report.Steps > manySteps {
			break // One seed of such a long run is enough.
		}
	}
	return lines
}

// representativeRuns yields the first run of the library for each combination of protocol and
// applications, leaving out the scenarios with very many steps. With -short it yields one run for
// each protocol, and in the long test run all runs.
func representativeRuns(t testing.TB, lab *scenarios.Lab) iter.Seq2[*spec.Scenario, *spec.Run] {
	_, isSlow := readHashes(t)
	return func(yield func(*spec.Scenario, *spec.Run) bool) {
		seen := map[string]bool{}
		for _, scenario := range library(t, lab) {
			if isSlow[scenario.Name] && !effort.Long() {
				continue
			}
			for i := range scenario.Runs {
				run := &scenario.Runs[i]
				kind := run.Protocol
				if !testing.Short() {
					kind += fmt.Sprint(slices.Sorted(maps.Keys(run.Applications)), run.HasSwarm())
				}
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
		t.Run(scenario.Name+"/"+written.Name, func(t *testing.T) {
			t.Parallel()
			run := lab.Swarm(*written, 1)
			var hashes [2]string
			for k := range hashes {
				result, err := lab.Execute(t.Context(), scenario, &run, runner.Options{Seed: 1})
				if err != nil {
					t.Fatal(err)
				}
				hashes[k] = result.Hash
			}
			if hashes[0] != hashes[1] {
				t.Errorf("hashes %s and %s", hashes[0], hashes[1])
			}
		})
	}
}

func TestSweepFindsTheSameWithAnyNumberOfJobs(t *testing.T) {
	lab := newLab(t)
	s := scenarios.SweepOptions{
		Scenarios: []*spec.Scenario{loadBuiltin(t, lab, "zab-leader-crash")},
		From:      1, To: uint64(effort.Of(8, 8, 30)), Mode: scenarios.Swarm, Mutant: "zab-ack-before-durable",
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
		From:      1, To: uint64(effort.Of(3, 3, 20)), Mutant: "zab-ack-before-durable",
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
