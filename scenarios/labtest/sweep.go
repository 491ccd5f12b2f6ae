package labtest

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"strconv"
	"strings"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/sim/render"
	"quorumlab/sim/watchdog"
)

// seedVariable is the environment variable that makes Sweep run a single seed.
const seedVariable = "QUORUMLAB_SEED"

// SweepOptions says which runs Sweep executes. At least one of Budget and Seeds must be set.
type SweepOptions struct {
	// Budget, if not 0, ends the search after that much wall-clock time, like --for. Shrinking a
	// failure takes extra time.
	Budget time.Duration
	// Seeds, if not 0, ends the search after that many seeds.
	Seeds uint64
	// FirstSeed is the seed at which the search begins. 0 means 1.
	FirstSeed uint64
	// Overrides fix values in all runs, like --set. Each has the form path=value, as in
	// "cluster.nodes=5".
	Overrides []string
	// Scenario is the name or the file of a scenario. It must use the protocol. If it is "", each seed
	// generates a run.
	Scenario string
}

// Sweep searches for bugs in protocol, like the command `sweep`. It fails the test if a run misses
// its expectations or the result is inconclusive. The first failing run is shrunk, and saved as a
// scenario and a trace in testdata/sweep/TEST.
//
// The last line of the test's message is a shell command that replays the failure. It sets the
// environment variable QUORUMLAB_SEED, which makes Sweep run only that seed, without a time limit.
func Sweep(t rapid.TB, protocol protocols.Protocol, options SweepOptions) {
	t.Helper()
	replayed := os.Getenv(seedVariable)
	if replayed != "" {
		seed, err := strconv.ParseUint(replayed, 10, 64)
		if err != nil || seed == 0 {
			t.Fatalf("%s=%s: expected a whole number above 0", seedVariable, replayed)
		}
		options.FirstSeed, options.Seeds, options.Budget = seed, 1, 0
	}
	defer watchdog.InTest(&protocol)()
	lab := newLab(t, protocol)
	report, err := options.run(lab, protocol.Name)
	if report != nil && len(report.Failed) > 0 {
		f := report.Failed[0]
		t.Fatalf("seed %d: %s\n%s\nTo replay the failure, run:\n%s", f.Seed, describeFailure(f), shrinkAndSave(lab, f, t.Name()), replayCommand(t, f.Seed))
	}
	must(t, err)
	// A single seed need not exercise anything, and a replay must pass once the bug is fixed.
	if why := report.Inconclusive(); !why.IsZero() && replayed == "" {
		t.Fatalf("the sweep is inconclusive: %s", render.English(why))
	}
	logHints(t, report)
	t.Logf("%d seeds passed in %.1f s", report.Done, report.Seconds)
}

// run executes the sweep that o describes.
func (o *SweepOptions) run(lab *scenarios.Lab, protocol string) (*scenarios.SweepReport, error) {
	sweep := scenarios.SweepOptions{From: cmp.Or(o.FirstSeed, 1), Budget: o.Budget, Jobs: runtime.GOMAXPROCS(0), Refine: true}
	if o.Seeds > 0 {
		sweep.To = sweep.From + o.Seeds - 1
	} else if o.Budget == 0 {
		return nil, errors.New("the sweep has no end: set SweepOptions.Budget or SweepOptions.Seeds")
	}
	if o.Scenario == "" {
		sweep.Protocols, sweep.Overrides = []string{protocol}, o.Overrides
	} else {
		scenario, err := lab.Load(o.Scenario, o.Overrides...)
		if err != nil {
			return nil, err
		}
		sweep.Scenarios = append(sweep.Scenarios, scenario)
	}
	return lab.Sweep(context.Background(), sweep)
}

// describeFailure says which property has failed and why, with the stack if a node has panicked.
func describeFailure(f scenarios.Failure) string {
	lines := []string{fmt.Sprintf("%s is %s: %s", f.Property, f.Status, cmp.Or(render.English(f.Detail), render.English(f.Measured)))}
	for _, frame := range f.Stack {
		lines = append(lines, fmt.Sprintf("  %s\n    %s:%d", frame.Function, frame.File, frame.Line))
	}
	return strings.Join(lines, "\n")
}

// shrinkAndSave minimizes and saves a failure of the named test, and returns a description of the
// result. An error becomes part of that description, so that it does not hide the failure.
func shrinkAndSave(lab *scenarios.Lab, f scenarios.Failure, test string) string {
	failed := []scenarios.Failure{f}
	results, err := lab.SaveFailures(context.Background(), failed, scenarios.SaveOptions{Folder: failureFolder("sweep", test), CreateFile: createFile})
	if err != nil {
		return fmt.Sprint("The run could not be saved: ", err)
	}
	summary := "The run could not be shrunk."
	if s := results[0]; s != nil {
		summary = fmt.Sprintf("Shrunk to %d of %d faults and %d of %d operations: %s",
			s.Faults, s.FaultsBefore, s.Operations, s.OperationsBefore, render.English(s.Failure.Detail))
	}
	return fmt.Sprintf("%s\n  %s\n  %s", summary, failed[0].ScenarioFile, failed[0].Trace)
}

// createFile creates the named file and its folder, and calls write to fill it.
func createFile(name string, write func(io.Writer) error) error {
	if err := os.MkdirAll(filepath.Dir(name), 0o755); err != nil {
		return err
	}
	file, err := os.Create(name)
	if err != nil {
		return err
	}
	return errors.Join(write(file), file.Close())
}

// replayCommand returns a shell command that runs the test t with one seed, from any folder.
func replayCommand(t rapid.TB, seed uint64) string {
	folder, err := os.Getwd()
	must(t, err)
	quote := func(word string) string { return "'" + strings.ReplaceAll(word, "'", `'\''`) + "'" }
	pattern := "^" + strings.ReplaceAll(regexp.QuoteMeta(t.Name()), "/", "$/^") + "$"
	return fmt.Sprintf("%s=%d go test -C %s -run %s", seedVariable, seed, quote(folder), quote(pattern))
}
