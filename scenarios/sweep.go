package scenarios

import (
	"context"
	"io"

	"quorumlab/scenarios/internal/sweep"
)

type (
	Sweep       = sweep.Sweep
	SweepReport = sweep.SweepReport
	Failure     = sweep.Failure
	Shard       = sweep.Shard
	Mode        = sweep.Mode
	Progress    = sweep.Progress
	Hunt        = sweep.Hunt
	HuntReport  = sweep.HuntReport
	Shrunk      = sweep.Shrunk
)

const (
	Scripted  = sweep.Scripted
	Swarming  = sweep.Swarming
	BothModes = sweep.BothModes
	StepsMax  = sweep.StepsMax
)

func Modes() []string { return sweep.Modes() }

func Merge(shards []*SweepReport) (*SweepReport, error) { return sweep.Merge(shards) }

func (l *Lab) Sweep(ctx context.Context, options Sweep) (*SweepReport, error) {
	return sweep.Run(ctx, l.Runner, options)
}

func (l *Lab) Hunt(ctx context.Context, options Hunt) (*HuntReport, error) {
	return sweep.TestMutants(ctx, l.Runner, options)
}

func (l *Lab) Shrink(ctx context.Context, failure Failure, progress func(string)) (*Shrunk, error) {
	return sweep.Shrink(ctx, l.Runner, failure, progress)
}

func (l *Lab) FailureOf(ctx context.Context, trace io.Reader) (Failure, error) {
	return sweep.FailureOf(ctx, l.Runner, trace)
}
