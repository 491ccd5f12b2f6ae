package assignment

import (
	"cmp"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network/wasi/gobuild"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios"
	"quorumlab/scenarios/assignment/raftlab"
	"quorumlab/scenarios/programs"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/trace"
)

// Options says how a submission is tested.
type Options struct {
	// Seed, from 1, selects one of many disjoint sets of seeds.
	Seed uint64
	// Seeds, if not 0, replaces the number of seeds of each stage.
	Seeds int
	// Overrides change each stage's scenario. Each has the form path=value.
	Overrides []string
	// IsGrading distrusts the submission, tests all stages with all their seeds, and goes on after a failure.
	IsGrading bool
	// ShrinkRuns is the work for shrinking a failure, as in scenarios.SaveOptions, such as DefaultShrinkRuns.
	ShrinkRuns int
	// Jobs is the number of seeds that run at a time.
	Jobs int
	// Folder gets the failures, with the program that they need. It is created if there is one.
	Folder string
	// CreateFile is as in scenarios.SaveOptions.
	CreateFile func(name string, write func(io.Writer) error) error
	// Progress, if not nil, is called with status lines.
	Progress func(i18n.Message)
	// OnResult, if not nil, is called when a stage has ended.
	OnResult func(*StageResult)
}

// StageResult is the outcome of one stage.
type StageResult struct {
	// Stage is the stage's name.
	Stage string `json:"stage"`
	// Title is the title of its scenario.
	Title string `json:"title"`
	// Status is verdict.Holds if the stage is passed, verdict.Violated if a run has failed, verdict.Unknown if the runs have
	// not shown what they should, and verdict.Vacuous if the stage does not apply.
	Status verdict.Status `json:"status"`
	// Points is the stage's points if it is passed, and otherwise 0.
	Points int `json:"points"`
	// Runs is the number of runs that were finished.
	Runs uint64 `json:"runs"`
	// IsPartlyShrunk is true if the failure may still have faults or requests that it does not need.
	IsPartlyShrunk bool `json:"partly_shrunk,omitempty"`
	// Reason says why the stage is not passed, or what its pass leaves unchecked.
	Reason i18n.Message `json:"reason,omitzero"`
	// Unexercised lists the invariants that no run could have violated.
	Unexercised []string `json:"not_exercised,omitempty"`
	// Failure is the saved failure, shrunk if possible. It is nil unless Status is verdict.Violated.
	Failure *scenarios.Failure `json:"failure,omitempty"`
	// Trace is the file of that failure, or of a run that shows too little.
	Trace string `json:"trace,omitempty"`
}

// These constants set the work of a test.
const (
	// seedsPerSet is the distance between the sets that Options.Seed selects.
	seedsPerSet = 1_000_000
	// DefaultShrinkRuns is enough to make most failures readable.
	DefaultShrinkRuns = 50
)

// tester tests one submission.
type tester struct {
	Options
	assignment *Assignment
	submission *Submission
	lab        *scenarios.Lab
	// program is the submission's file.
	program string
	// isNeeded is true if a trace names that file, of this test or of an earlier one.
	isNeeded bool
}

// Test builds a submission, and tests it in each of the assignment's stages. Unless it is grading, it stops after
// the first that is not passed. A native program is executed without a sandbox. The error is that of the build, or else
// no fault of the submission. The results so far are returned with it.
func (a *Assignment) Test(ctx context.Context, lab *scenarios.Lab, s *Submission, o Options) (results []StageResult, err error) {
	host := programs.NewRuntime()
	if lab, err = lab.With(programs.Kit(host.Open)); err != nil {
		return nil, err
	}
	t := &tester{Options: o, assignment: a, submission: s, lab: lab}
	if t.Progress == nil {
		t.Progress = func(i18n.Message) {}
	}
	if err := t.build(ctx); err != nil {
		return nil, err
	}
	defer func() {
		host.Forget(t.program)
		if !t.isNeeded {
			_, _ = os.Remove(t.program), os.Remove(o.Folder) // The folder stays unless it is empty.
		}
	}()
	if isNative, err := host.Admit(t.program); err != nil {
		return nil, &BuildError{err}
	} else if isNative && s.IsSandboxed {
		return nil, &BuildError{errors.New("the folder holds no package main")}
	}
	for i := range a.Stages {
		result, err := t.testStage(ctx, &a.Stages[i])
		if err != nil {
			return results, err
		}
		if results = append(results, result); o.OnResult != nil {
			o.OnResult(&result)
		}
		if !o.IsGrading && result.Status != verdict.Holds && result.Status != verdict.Vacuous {
			break
		}
	}
	return results, nil
}

// BuildError says why a submission cannot be made a program.
type BuildError struct{ error }

// build sets t.program. The file is named after its content, so that the traces of an earlier version keep theirs.
func (t *tester) build(ctx context.Context) error {
	t.Progress(i18n.New("assignment.building"))
	work, err := os.MkdirTemp("", "quorumlab-submission")
	if err != nil {
		return err
	}
	defer os.RemoveAll(work)
	limited := ctx
	if t.IsGrading {
		var cancel context.CancelFunc
		limited, cancel = context.WithTimeoutCause(ctx, t.assignment.TimeLimit, fmt.Errorf("the build takes more than %v", t.assignment.TimeLimit))
		defer cancel()
	}
	switch err := t.submission.Build(limited, filepath.Join(work, "node"), t.IsGrading); {
	case limited.Err() != nil:
		return context.Cause(limited)
	case errors.Is(err, gobuild.ErrToolchain), errors.Is(err, raftlab.ErrCouldForge), errors.Is(err, raftlab.ErrNotSupplied):
		return err
	case err != nil:
		return &BuildError{err}
	}
	content, err := os.ReadFile(filepath.Join(work, "node"))
	if err != nil {
		return err
	}
	t.program = filepath.Join(t.Folder, fmt.Sprintf("node-%.4x", sha256.Sum256(content)))
	if t.submission.IsSandboxed {
		t.program += ".wasm"
	}
	_, err = os.Stat(t.program)
	t.isNeeded = err == nil
	return errors.Join(os.MkdirAll(t.Folder, 0o777), os.WriteFile(t.program, content, 0o777))
}

// seedCounts returns the number of seeds that a stage has in this test, and when it is graded.
func (t *tester) seedCounts(stage *Stage) (own, graded int) {
	graded = stage.Seeds
	if !t.submission.IsSandboxed {
		graded = cmp.Or(stage.NativeSeeds, min(2, graded))
	}
	own = graded
	if !t.IsGrading && stage.QuickSeeds > 0 {
		own = min(own, stage.QuickSeeds)
	}
	return cmp.Or(t.Seeds, own), graded
}

// watchdogTime returns the time on the clock after which a stage is given up. A student who runs `test` can interrupt it.
func (t *tester) watchdogTime() time.Duration {
	if t.IsGrading {
		return t.assignment.TimeLimit
	}
	return 1000 * time.Hour
}

// sweepOptions returns the sweep of a stage. It always has a budget, so that it ends at its first failure.
func (t *tester) sweepOptions(stage *Stage, scenario *spec.Scenario) scenarios.SweepOptions {
	seeds, _ := t.seedCounts(stage)
	first := (t.Seed-1)*seedsPerSet + 1
	return scenarios.SweepOptions{
		Scenarios: []*spec.Scenario{scenario}, Mode: scenarios.Mode(stage.Mode), From: first, To: first + uint64(seeds) - 1,
		Budget: t.watchdogTime(), Jobs: t.Jobs,
		Progress: func(p scenarios.SweepProgress) {
			t.Progress(i18n.New("assignment.testing", "Stage", stage.Name, "Count", p.Runs))
		},
	}
}

// testStage sweeps the scenario of a stage.
func (t *tester) testStage(ctx context.Context, stage *Stage) (StageResult, error) {
	scenario, err := t.assignment.scenario(t.lab, stage, t.program, t.Overrides...)
	if err != nil {
		return StageResult{}, err
	}
	result := StageResult{Stage: stage.Name, Title: scenario.Title}
	if raft := t.submission.Raft; raft != nil && !raft.HasSnapshots && scenario.Runs[0].Program.Settings["snapshots"] == "on" {
		result.Status, result.Reason = verdict.Vacuous, i18n.New("assignment.no-snapshots")
		return result, nil
	}
	options := t.sweepOptions(stage, scenario)
	report, err := t.lab.Sweep(ctx, options)
	if err = cmp.Or(ctx.Err(), err); err != nil {
		return result, err
	}
	result.Runs, result.Status = report.Runs, verdict.Unknown
	switch missing := missingEvidence(report); {
	case len(report.Failed) > 0:
		return result, t.saveFailure(ctx, report, &result)
	case report.Done <= options.To-options.From: // The machine may be to blame.
		return result, fmt.Errorf("the stage %s was given up after its time-limit of %v, with %d seeds done", stage.Name, options.Budget, report.Done)
	case len(missing) > 0:
		result.Reason = i18n.New("assignment.never", "Events", i18n.Clauses(missing...))
		if i := slices.IndexFunc(report.Undecided, func(f scenarios.Failure) bool { return slices.Contains(missing, f.Property) }); i >= 0 {
			result.Reason = i18n.Sentences(result.Reason, report.Undecided[i].Detail)
		}
		return result, t.saveFirstRun(ctx, scenario, options, &result)
	default:
		result.Status, result.Points = verdict.Holds, stage.Points
		result.Unexercised = subjectsOf(report.NeverTested)
		result.Reason = i18n.Sentences(describeUnseen(scenario, report), t.describeUnchecked(scenario))
		if own, graded := t.seedCounts(stage); own < graded {
			result.Reason = i18n.Sentences(i18n.New("assignment.fewer-seeds", "Seeds", own, "Graded", graded), result.Reason)
		}
	}
	return result, nil
}

// subjectsOf returns the properties or events in the given keys of a sweep's report.
func subjectsOf(keys []string) (subjects []string) {
	for _, key := range keys {
		_, subject, _ := strings.Cut(key, ": ")
		subjects = append(subjects, subject)
	}
	return subjects
}

// describeUnseen says which checks and faults a program has escaped by what it does not report or send. It may be empty.
func describeUnseen(scenario *spec.Scenario, report *scenarios.SweepReport) i18n.Message {
	if !scenario.Runs[0].Program.PresumesLeader() {
		return i18n.Message{}
	}
	var unseen []i18n.Message
	if slices.Contains(subjectsOf(report.NeverTested), "log-matching") {
		unseen = append(unseen, i18n.New("assignment.no-reports"))
	}
	if slices.Contains(subjectsOf(report.NeverReached), string(guest.PresumedLeader)) {
		unseen = append(unseen, i18n.New("assignment.no-leader"))
	}
	return i18n.Sentences(unseen...)
}

// describeUnchecked says what the runs of a scenario cannot show about the submission. It may be empty.
func (t *tester) describeUnchecked(scenario *spec.Scenario) i18n.Message {
	if t.submission.IsSandboxed {
		return i18n.Message{}
	}
	var unchecked []i18n.Message
	if slices.ContainsFunc(scenario.Runs, restartsNodes) {
		unchecked = append(unchecked, i18n.New("assignment.native.fsync"))
	}
	return i18n.Sentences(append(unchecked, i18n.New("assignment.native.shared"))...)
}

// restartsNodes reports whether a node may have to read its disk after a crash.
func restartsNodes(run spec.Run) bool {
	return slices.Contains(run.Swarm.Faults, sim.FaultCrash) || slices.ContainsFunc(run.Timeline, func(e spec.Entry) bool {
		crash, isCrash := e.Action.(spec.Crash)
		_, isRestart := e.Action.(spec.Restart)
		return isRestart || isCrash && crash.For > 0
	})
}

// missingEvidence lists the events and the properties that a sweep's scenario names, but that no run has had or decided.
// It is enough if one has, because random faults leave some runs with little to check. But a history that is too hard to
// check may hide anything, so most of those that were examined must be decided.
func missingEvidence(report *scenarios.SweepReport) []string {
	counts := map[string]int{}
	add := func(key string, count uint64) {
		if run, subject, _ := strings.Cut(key, ": "); strings.Contains(run, "/") {
			counts[subject] += int(count)
		}
	}
	for key, count := range report.Reached {
		add(key, count)
	}
	for _, f := range report.Undecided {
		if f.Property == property.Linearizable && !f.IsVacuous() {
			counts[f.Property] -= 2 // It also counts as tested.
		} else if f.Subject == "" {
			counts[f.Property] += 0
		}
	}
	for key, count := range report.Tested {
		add(key, count)
	}
	return slices.DeleteFunc(slices.Sorted(maps.Keys(counts)), func(subject string) bool { return counts[subject] > 0 })
}

// saveFailure shrinks and saves the first failure of a sweep.
func (t *tester) saveFailure(ctx context.Context, report *scenarios.SweepReport, result *StageResult) error {
	limited, cancel := context.WithTimeout(ctx, t.watchdogTime())
	defer cancel()
	first := report.Failed[:1]
	t.isNeeded = t.isNeeded || t.submission.IsSandboxed // A native program's trace names its transcript.
	progress := func(_ *scenarios.Failure, text i18n.Message) { t.Progress(text) }
	shrunk, err := t.lab.SaveFailures(limited, first, scenarios.SaveOptions{Folder: t.Folder, CreateFile: t.CreateFile, Progress: progress, ShrinkRuns: t.ShrinkRuns})
	failure := first[0]
	if shrunk[0] != nil {
		result.IsPartlyShrunk = !shrunk[0].Minimal
		failure = shrunk[0].Failure
		failure.Trace, failure.ScenarioFile = first[0].Trace, first[0].ScenarioFile
	}
	result.Status, result.Failure, result.Trace = verdict.Violated, &failure, failure.Trace
	result.Reason = i18n.New("command.labelled", "Label", verdict.PropertyName(failure.Property), "Text", failure.Describe())
	return cmp.Or(ctx.Err(), err)
}

// saveFirstRun saves the trace of a stage's first seed, in which the student can see what does not happen.
func (t *tester) saveFirstRun(ctx context.Context, scenario *spec.Scenario, options scenarios.SweepOptions, result *StageResult) (err error) {
	if options.Mode == scenarios.Swarm {
		if scenario, err = t.lab.Variant(scenario, scenarios.Swarm, options.From); err != nil {
			return err
		}
	}
	run := scenarios.Failure{Document: runner.SingleRun(scenario, scenario.Runs[0]), Seed: options.From}
	t.isNeeded = t.isNeeded || t.submission.IsSandboxed
	name := filepath.Join(t.Folder, fmt.Sprint(scenario.Name, "-", options.From, trace.Extension))
	if !t.submission.IsSandboxed {
		report, err := t.lab.Run(ctx, run.Document, scenarios.Seed(run.Seed))
		if err != nil {
			return err
		}
		if err := run.UseTranscript(report.Runs[0].Transcript, name, t.CreateFile); err != nil {
			return err
		}
	}
	result.Trace = name
	return t.CreateFile(name, func(w io.Writer) error {
		_, err := t.lab.Run(ctx, run.Document, scenarios.RunOptions{Seed: run.Seed, Trace: w})
		return err
	})
}
