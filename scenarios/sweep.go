package scenarios

import (
	"context"
	"io"
	"slices"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/sweep"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// SweepOptions configures a sweep, which executes scenarios with many random seeds. It says which
// scenarios and seeds to use, and how many goroutines.
type SweepOptions = sweep.Options

// SweepProgress is the progress of a sweep, which executes scenarios with many seeds. It says how
// many seeds are finished, and how many runs have failed so far.
type SweepProgress = sweep.Progress

// SweepReport is the result of executing scenarios with many seeds. It lists the failures, and the
// properties and events that no seed exercised.
type SweepReport = sweep.Report

// SweepInvocation says how a command has started a sweep. The caller of Lab.Sweep may add it to the
// report.
type SweepInvocation = sweep.Invocation

// Failure is an unexpected verdict, together with the scenario and the seed that reproduce it.
type Failure = sweep.Failure

// Shard selects a part of a range of seeds, so that several machines can share the work of running
// them.
type Shard = sweep.Shard

// Mode says which faults are injected when a scenario is run with many seeds: its scripted ones,
// random ones, or both.
type Mode = sweep.Mode

// The choices of which faults to inject when a scenario is run with many seeds.
const (
	// Scripted injects the faults of the scenario's own timeline.
	Scripted = sweep.Scripted
	// Swarm injects random faults of the kinds that the scenario's `swarm` section allows.
	Swarm = sweep.Swarm
	// Slow marks the extra run with slow links and disks that Swarm adds for some seeds. It is only for
	// Lab.Variant.
	Slow = sweep.Slow
	// BothModes executes each seed twice, once with the scripted faults and once with random ones.
	BothModes = sweep.BothModes
)

// Modes returns the names of all values of Mode: "scripted", "swarm" (random faults) and "both".
func Modes() []string { return sweep.Modes() }

// Generate returns the run that a sweep of the named protocol generates from a seed, as a scenario
// whose faults and operations are written out. It must be executed with the same seed. Each override
// has the form path=value, such as "cluster.nodes=5". Generate returns an error if the protocol is
// unknown or an override is invalid.
func (l *Lab) Generate(protocol string, seed uint64, overrides ...string) (*Scenario, error) {
	generator, err := l.NewGenerator(protocol, overrides)
	if err != nil {
		return nil, err
	}
	drawn, err := generator.Draw(seed)
	if err != nil {
		return nil, err
	}
	return runner.SingleRun(drawn.Scenario, drawn.Scenario.Runs[0]), nil
}

// Variant returns scenario with each run in the form in which a sweep executes it for a seed. It must be
// executed with the same seed. mode is Scripted, Swarm or Slow. Runs without such a form are left out, and
// it is an error if none remains.
func (l *Lab) Variant(scenario *Scenario, mode Mode, seed uint64) (*Scenario, error) {
	return sweep.Variant(l.Runner, scenario, mode, seed)
}

// Sweep executes scenarios, and runs that it generates for protocols, with a range of seeds or for
// a given time. It returns an error if the options are invalid. If ctx ends, it returns the results
// so far, with SweepReport.Complete false and no error. If a seed cannot be run after others have
// been, it returns their results together with the error. Runs that do not stop after the end of ctx
// or of the budget are listed in SweepReport.Stuck, and their goroutines are left behind.
func (l *Lab) Sweep(ctx context.Context, options SweepOptions) (*SweepReport, error) {
	if options.Library == nil {
		options.Library = l.builtinScenariosOf
	}
	return sweep.Run(ctx, l.Runner, options)
}

// builtinScenariosOf returns the built-in scenarios that have runs of a protocol, with only those runs.
func (l *Lab) builtinScenariosOf(protocol string) (found []*Scenario) {
	for _, name := range l.BuiltinNames() {
		scenario, err := l.LoadBuiltin(name)
		if err != nil {
			continue // The lab's catalog lacks the scenario's protocol.
		}
		own := *scenario
		own.Runs = slices.DeleteFunc(slices.Clone(own.Runs), func(run spec.Run) bool { return run.Protocol != protocol })
		if len(own.Runs) > 0 {
			found = append(found, &own)
		}
	}
	return found
}

// ValidateSweep returns the error with which Sweep would refuse options or fail to set up the runs of
// the first seed, such as that of an unknown mutant. It executes no step.
func (l *Lab) ValidateSweep(options SweepOptions) error { return sweep.Validate(l.Runner, options) }

// MergeSweepReports combines the reports of machines that each ran a part (a shard) of one range of
// seeds. It returns an error if they come from different sweeps, or if a shard is duplicated,
// missing or incomplete.
func MergeSweepReports(shards []*SweepReport) (*SweepReport, error) { return sweep.Merge(shards) }

// ShrinkResult holds the smallest run found that still has a given failure.
type ShrinkResult = sweep.ShrinkResult

// Shrink minimizes a failure by removing faults and operations, and by shortening the run. The
// result may have another seed. If progress is not nil, it is called with status lines. Shrink
// returns an error if the failure does not reproduce or ctx ends. If ctx ends after the failure has
// been reproduced, it also returns the smallest run so far.
func (l *Lab) Shrink(ctx context.Context, failure Failure, progress func(i18n.Message)) (*ShrinkResult, error) {
	return sweep.Shrink(ctx, l.Runner, failure, progress)
}

// SaveOptions says where Lab.SaveFailures writes the traces of failing runs, and who is told of its
// progress.
type SaveOptions = sweep.SaveOptions

// SaveFailures minimizes the first failure of each cause, then others up to ten in all, and saves
// their traces and scenarios. It sets the fields Trace and ScenarioFile of each saved failure, and
// returns the minimized runs by their index in failed. If ctx ends, it saves the rest without
// minimizing them. It returns an error if a file cannot be written or a failure does not recur.
func (l *Lab) SaveFailures(ctx context.Context, failed []Failure, options SaveOptions) (map[int]*ShrinkResult, error) {
	return sweep.SaveFailures(ctx, l.Runner, failed, options)
}

// FailureInTrace replays the runs recorded in a trace file, and returns the first unexpected
// violation of a property, which can be passed to Shrink. The error is a *trace.Problem if the
// trace is invalid or nothing fails in it.
func (l *Lab) FailureInTrace(ctx context.Context, trace io.Reader) (Failure, error) {
	return sweep.FailureInTrace(ctx, l.Runner, trace)
}

// MutationOptions configures mutation testing. It lists the bugs to plant, each of which the checks
// should detect.
type MutationOptions = sweep.MutationOptions

// MutationReport is the result of mutation testing. It says for each planted bug whether some seed
// detected it.
type MutationReport = sweep.MutationReport

// MaxShrunkSteps is the most faults and operations that the minimized counterexample for a planted
// bug may have, so that it is still readable.
const MaxShrunkSteps = sweep.MaxShrunkSteps

// TestMutants does mutation testing. For each mutant (a deliberately planted bug), it runs the
// mutant's scenario with one seed after another until a property is violated, minimizes that run,
// and verifies that the same seeds pass without the bug. It returns an error if a mutant or its
// scenario is unknown, or if ctx ends.
func (l *Lab) TestMutants(ctx context.Context, options MutationOptions) (*MutationReport, error) {
	return sweep.TestMutants(ctx, l.Runner, options)
}
