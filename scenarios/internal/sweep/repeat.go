package sweep

// The simulator executes some steps twice in a row. That misses what changes slowly, such as the real clock or a
// counter that is shared by all runs. So a sweep of a user's protocol ends by repeating its first seeds.

import (
	"context"
	"slices"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// A sweep repeats its first seed, and one more for every seedsPerRepetition, but at most maxRepeatedSeeds.
const seedsPerRepetition, maxRepeatedSeeds = 25, 10

// repetition is a finished run that is to be executed again.
type repetition struct {
	id       RunID
	scenario *spec.Scenario
	run      spec.Run
	options  runner.Options
	ended    time.Time
}

// repeats reports whether the runs of a seed are to be repeated.
func (o *Options) repeats(seed uint64) bool {
	first, count := o.seeds()
	return (seed-first)/uint64(o.Shard.Of) < min(1+count/seedsPerRepetition, maxRepeatedSeeds)
}

// planRepetition remembers a run if it has hashes to compare with, and is not yet known to be nondeterministic.
func (s *sweeper) planRepetition(id RunID, scenario *spec.Scenario, result *runner.Result, options runner.Options) {
	if result.StepHashes == nil || result.Failure != nil && !result.Failure.Deterministic {
		return
	}
	options.Repeats, options.MaxSearchSteps = result.StepHashes, quickSearchSteps
	s.mu.Lock()
	defer s.mu.Unlock()
	s.repetitions = append(s.repetitions, repetition{id, scenario, result.Run, options, time.Now()})
}

// repeatRuns executes the planned repetitions, and adds those that differ to the report's failures. Call it once
// all seeds have ended.
func (s *sweeper) repeatRuns(ctx context.Context) error {
	return runner.Parallel(ctx, s.options.Jobs, uint64(len(s.repetitions)), func(ctx context.Context, i uint64) error {
		r := &s.repetitions[i]
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(s.options.RepeatAfter - time.Since(r.ended)):
		}
		result, err := s.runner.Execute(ctx, r.scenario, &r.run, r.options)
		if err != nil || result.Failure == nil || result.Failure.Deterministic {
			return err
		}
		at := slices.IndexFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Property == property.NoFailure })
		failure := newFailure(r.scenario, result, result.Verdicts[at], r.id.Mode, r.options)
		if r.id.Mode == Slow {
			failure.Mode, failure.IsSlow = Swarm, true
		}
		s.mu.Lock()
		defer s.mu.Unlock()
		s.report.mergeFailures(&Report{Failed: []Failure{failure}, Causes: map[string]int{failure.Cause: 1}})
		return nil
	})
}
