package scenarios

import (
	"context"
	"io"

	"quorumlab/scenarios/internal/sweep"
)

// SweepOptions says which scenarios a sweep executes, with which seeds and on how many goroutines.
type SweepOptions = sweep.Options

// SweepProgress counts the seeds that a sweep has finished.
type SweepProgress = sweep.Progress

// SweepReport lists the failures that a sweep found, and what no seed exercised.
type SweepReport = sweep.Report

// Failure is an unexpected verdict, together with the scenario and the seed that reproduce it.
type Failure = sweep.Failure

// Shard selects a part of a sweep's seeds, so that several machines can share the sweep.
type Shard = sweep.Shard

// Mode says which faults a sweep injects.
type Mode = sweep.Mode

// The modes of a sweep.
const (
	// Scripted injects the faults of the scenario's own timeline.
	Scripted = sweep.Scripted
	// Swarm injects random faults of the kinds that the scenario's `swarm` section allows.
	Swarm = sweep.Swarm
	// BothModes executes each seed in both of the other modes.
	BothModes = sweep.BothModes
)

// Modes returns the names of all modes.
func Modes() []string { return sweep.Modes() }

// Sweep executes scenarios with a range of seeds. It returns an error if the options are invalid.
// If ctx ends, it returns the results so far, with SweepReport.Complete false and no error.
func (l *Lab) Sweep(ctx context.Context, options SweepOptions) (*SweepReport, error) {
	return sweep.Run(ctx, l.Runner, options)
}

// MergeSweepReports combines the reports of all shards of one sweep. It returns an error if they
// come from different sweeps, or if a shard is duplicated, missing or incomplete.
func MergeSweepReports(shards []*SweepReport) (*SweepReport, error) { return sweep.Merge(shards) }

// ShrinkResult holds the smallest run found that still has a given failure.
type ShrinkResult = sweep.ShrinkResult

// Shrink minimizes a failure by removing faults and operations, and by ending the run earlier. If
// progress is not nil, it is called with status lines. Shrink returns an error if the failure does
// not reproduce or ctx ends.
func (l *Lab) Shrink(ctx context.Context, failure Failure, progress func(string)) (*ShrinkResult, error) {
	return sweep.Shrink(ctx, l.Runner, failure, progress)
}

// FailureInTrace replays a trace and returns its first failure, which can be passed to Shrink. The
// error is a *trace.Problem if the trace is invalid or nothing fails in it.
func (l *Lab) FailureInTrace(ctx context.Context, trace io.Reader) (Failure, error) {
	return sweep.FailureInTrace(ctx, l.Runner, trace)
}

// MutationOptions lists the mutants that TestMutants looks for.
type MutationOptions = sweep.MutationOptions

// MutationReport says for each mutant whether a sweep detected it.
type MutationReport = sweep.MutationReport

// MaxShrunkSteps is the most faults and operations that a readable counterexample for a mutant may have.
const MaxShrunkSteps = sweep.MaxShrunkSteps

// TestMutants does mutation testing. For each mutant, it sweeps the mutant's scenario until a
// property is violated, shrinks that run, and verifies that the same seeds pass without the mutant.
// It returns an error if a mutant or its scenario is unknown, or if ctx ends.
func (l *Lab) TestMutants(ctx context.Context, options MutationOptions) (*MutationReport, error) {
	return sweep.TestMutants(ctx, l.Runner, options)
}
