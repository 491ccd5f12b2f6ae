package sweep

import (
	"context"
	"time"

	"quorumlab/scenarios/runner"
)

// Series is a sweep whose caller chooses the seed and the overrides of each generated run, as a property test does.
type Series struct {
	sweeper  *sweeper
	protocol string
}

// NewSeries returns a Series without runs. mutant is as in Options.
func NewSeries(r *runner.Runner, protocol, mutant string) *Series {
	options := &Options{Protocols: []string{protocol}, Mutant: mutant, Refine: true, Shard: Shard{Index: 1, Of: 1}, Mode: BothModes}
	return &Series{newSweeper(r, options), protocol}
}

// Add executes the run that Run would generate for the seed and the overrides. It returns the run's failure, or nil. The
// error says why the overrides or the mutant are invalid.
func (s *Series) Add(ctx context.Context, seed uint64, overrides []string) (*Failure, error) {
	generator, err := s.sweeper.runner.NewGenerator(s.protocol, overrides)
	if err != nil {
		return nil, err
	}
	report := newReport()
	if err := s.sweeper.runGenerated(ctx, generator, seed, report); err != nil {
		return nil, err
	}
	if len(report.Failed) > 0 {
		return &report.Failed[0], nil
	}
	report.Done = 1
	s.sweeper.report.merge(report)
	return nil, nil
}

// Report returns the report on the runs that have passed.
func (s *Series) Report() *Report {
	report := s.sweeper.report
	report.Complete = true
	report.finish(time.Since(s.sweeper.started))
	return report
}
