package scenarios

import (
	"context"
	"io"

	"quorumlab/scenarios/internal/sweep"
)

type (
	SweepOptions    = sweep.Options
	SweepReport     = sweep.Report
	Failure         = sweep.Failure
	Shard           = sweep.Shard
	Mode            = sweep.Mode
	SweepProgress   = sweep.Progress
	MutationOptions = sweep.MutationOptions
	MutationReport  = sweep.MutationReport
	ShrinkResult    = sweep.ShrinkResult
)

const (
	Scripted       = sweep.Scripted
	Swarm          = sweep.Swarm
	BothModes      = sweep.BothModes
	MaxShrunkSteps = sweep.MaxShrunkSteps
)

func Modes() []string { return sweep.Modes() }

func MergeSweepReports(shards []*SweepReport) (*SweepReport, error) { return sweep.Merge(shards) }

func (l *Lab) Sweep(ctx context.Context, options SweepOptions) (*SweepReport, error) {
	return sweep.Run(ctx, l.Runner, options)
}

func (l *Lab) TestMutants(ctx context.Context, options MutationOptions) (*MutationReport, error) {
	return sweep.TestMutants(ctx, l.Runner, options)
}

func (l *Lab) Shrink(ctx context.Context, failure Failure, progress func(string)) (*ShrinkResult, error) {
	return sweep.Shrink(ctx, l.Runner, failure, progress)
}

func (l *Lab) FailureInTrace(ctx context.Context, trace io.Reader) (Failure, error) {
	return sweep.FailureInTrace(ctx, l.Runner, trace)
}
