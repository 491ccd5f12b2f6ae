package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"runtime"
	"slices"
	"time"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// CheckOptions says what to model-check, within which bounds, and by which kind of search. The zero
// value selects a breadth-first search within the default bounds, on all processors.
type CheckOptions struct {
	// Run is the name of the scenario's run to check. If it is empty, the first run is checked.
	// Lab.CheckModel ignores it.
	Run string
	// Mutant, if not empty, is the name of a known bug to plant in all nodes. Lab.CheckModel does not
	// plant it, but records the name in checkpoints and counterexamples.
	Mutant string
	// Settings overrides the model's parameters, or the search bounds in the scenario file's section
	// `check`. An entry such as "crashes": "1" allows at most one crash.
	Settings map[string]string
	// Situations lists what must occur in the search for it to be conclusive; see protocols.CheckModel.
	Situations []string
	// Search sets the number of workers, the reductions, and the limits on states and memory.
	// Search.Checkpoint is ignored; use SaveCheckpoint.
	Search explore.Options
	// Walk selects random walks instead of an exhaustive search, unless Walk.Scheduler is empty. In
	// that case, Walk.Walks walks follow a search that ends at its limit on states or memory.
	// Its fields Seed, StopAtViolation and MaxMemory are taken from Search.
	Walk explore.WalkOptions
	// SaveCheckpoint, if not nil, stores the state of a breadth-first search. It must call write
	// with the destination, and should replace the previous checkpoint atomically. It is called
	// periodically, and when the search stops at a limit or is interrupted.
	SaveCheckpoint func(write func(io.Writer) error) error
	// CheckpointInterval is the time between two periodic calls of SaveCheckpoint. 0 means one minute.
	CheckpointInterval time.Duration
	// Resume, if not nil, supplies a checkpoint from which a breadth-first search continues. The
	// model, the settings and the mutant must be those of the saved search.
	Resume io.Reader
}

// SearchError reports that a model was built, but that the model checker could not search it. For
// example, the model does not support a requested reduction, or a checkpoint is damaged.
type SearchError struct {
	// Err is the model checker's error, such as explore.ErrNotSymmetric.
	Err error
}

// Error returns the text of e.Err.
func (e *SearchError) Error() string { return e.Err.Error() }

// Unwrap returns e.Err.
func (e *SearchError) Unwrap() error { return e.Err }

// maxScenarioStates is the default limit on the number of states when the model checker is run on a
// scenario. Unlike a built-in model, a scenario was not designed to keep the search small.
const maxScenarioStates = 5_000_000

// Check model-checks one run of a scenario. It first simulates the run with seed 1 up to a start
// time, which is options.Settings["from"] or by default just before the first fault. From that
// state it explores every order of events, and lets the later faults happen at any time and at any
// node. If options.Search.MaxStates is 0, an exhaustive search stops after five million states.
//
// A violated property is not an error; see CheckResult.Status. Check returns an error if an option
// is invalid, if the model checker cannot represent the start state, if the search fails
// (*SearchError), or if the simulator cannot repeat a counterexample (*runner.ReplayError). If ctx
// ends, Check returns the results so far together with the error of ctx.
func (l *Lab) Check(ctx context.Context, scenario *Scenario, options CheckOptions) (*CheckResult, error) {
	at := slices.IndexFunc(scenario.Runs, func(run spec.Run) bool { return options.Run == "" || run.Name == options.Run })
	if at < 0 {
		return nil, fmt.Errorf("the scenario %s has no run %q", scenario.Name, options.Run)
	}
	run := scenario.Runs[at]
	// Faults before the start must not count towards the default bounds. The model rejects an invalid time.
	if from, err := time.ParseDuration(options.Settings["from"]); err == nil && from >= 0 && from <= run.Until {
		run.Check = spec.Overlay(run.Check, map[string]string{"from": options.Settings["from"]})
	}
	definition, err := l.ScenarioModel(scenario, &run, options.Mutant)
	if err != nil {
		return nil, err
	}
	options.Search.MaxStates = cmp.Or(options.Search.MaxStates, maxScenarioStates)
	return l.check(ctx, definition, &run, options)
}

// CheckModel runs the model checker on the model that `definition` describes, without a scenario
// file. Definitions come from Lab.ProtocolModels, for small clusters of the implemented protocols,
// or from package checker/explore/reference, for published specifications. If a bug was planted in
// the model, options.Mutant must name it. CheckModel returns the same errors as Lab.Check, but has
// no default limit on the number of states.
func (l *Lab) CheckModel(ctx context.Context, definition *explore.Definition, options CheckOptions) (*CheckResult, error) {
	return l.check(ctx, definition, nil, options)
}

// check runs the model checker on the model that the given definition describes, and replays each
// counterexample in the simulator. If the model was derived from a scenario, the argument run is
// the scenario's run; otherwise it is nil.
func (l *Lab) check(ctx context.Context, definition *explore.Definition, run *spec.Run, options CheckOptions) (*CheckResult, error) {
	model, settings, err := definition.Build(options.Settings)
	if err != nil {
		return nil, err
	}
	r := &CheckResult{Name: definition.Name, Run: run, Mutant: options.Mutant, Settings: settings, Model: model}
	before := countSituations(model, options.Situations)
	if err := r.search(ctx, options); err != nil {
		return nil, &SearchError{err}
	}
	// A checkpoint lacks these counts, so a resumed search must meet each situation again.
	for i, count := range countSituations(model, options.Situations) {
		isReached := func(f explore.Finding) bool {
			return f.Property.Name == options.Situations[i] && f.Verdict == verdict.Reachable
		}
		if count == before[i] && !slices.ContainsFunc(r.Search.Findings, isReached) && r.Search.IsComplete() && !r.Search.HasFailure() {
			r.MissedSituations = append(r.MissedSituations, options.Situations[i])
		}
	}
	if err := runner.ReplayFindings(model, r.Search); err != nil {
		return nil, err
	}
	r.describeSearch(l)
	if run != nil {
		r.addVerdicts(l.CheckFindings(run, r.Search.Findings))
	}
	if r.Search.Bound == explore.Interrupted {
		return r, ctx.Err()
	}
	return r, nil
}

// countSituations returns how often each of the named situations has occurred in model so far.
func countSituations(model explore.Model, names []string) []uint64 {
	counts := make([]uint64, len(names))
	if cluster, ok := model.(*nodes.Model); ok && len(names) > 0 {
		for _, branch := range cluster.Coverage() {
			if i := slices.Index(names, branch.Name); i >= 0 {
				counts[i] += branch.Taken
			}
		}
	}
	return counts
}

// search explores r.Model with the kind of search that options selects, and sets r.Search,
// r.Workers and r.Scheduler.
func (r *CheckResult) search(ctx context.Context, options CheckOptions) (err error) {
	search, walk := options.Search, options.Walk
	search.Workers = cmp.Or(search.Workers, runtime.GOMAXPROCS(0))
	search.Checkpoint = r.checkpointOptions(options)
	r.Workers, r.Scheduler = search.Workers, walk.Scheduler
	walk.Seed, walk.StopAtViolation, walk.MaxMemory = search.Seed, search.StopAtViolation, search.MaxMemory
	switch {
	case walk.Scheduler != "":
		r.Search, err = explore.Walk(ctx, r.Model, walk)
	case options.Resume != nil:
		r.Search, err = explore.Resume(ctx, r.Model, search, options.Resume)
	default:
		r.Search, err = explore.Run(ctx, r.Model, search)
	}
	if err != nil || walk.Scheduler != "" || walk.Walks == 0 {
		return err
	}
	walk.Scheduler = explore.Mixed
	return r.Search.ContinueWithWalks(ctx, r.Model, walk)
}

// checkpointOptions returns the model checker's options for saving or resuming a search of r.Model,
// or nil if options asks for neither. The result includes a description of the model, so that the
// checkpoint of another search is rejected.
func (r *CheckResult) checkpointOptions(options CheckOptions) *explore.CheckpointOptions {
	save := options.SaveCheckpoint
	if save == nil && options.Resume == nil {
		return nil
	}
	subject := r.Name + ": " + r.FormatSettings() + r.Settings["scenario"]
	if r.Mutant != "" {
		subject += "; mutant " + r.Mutant
	}
	lastSave, interval := time.Now(), cmp.Or(options.CheckpointInterval, time.Minute)
	return &explore.CheckpointOptions{
		Subject: subject,
		IsDue: func() bool {
			due := save != nil && time.Since(lastSave) >= interval
			if due {
				lastSave = time.Now()
			}
			return due
		},
		Write: func(write func(io.Writer) error) error {
			if save == nil {
				return nil
			}
			return save(write)
		},
	}
}
