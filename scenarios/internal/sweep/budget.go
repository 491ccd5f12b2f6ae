package sweep

import (
	"context"
	"errors"
	"math"
	"time"

	"quorumlab/scenarios/runner"
)

// errFinished ends a sweep with a budget whose time is up, whose seeds are used up, or that has
// found a failure.
var errFinished = errors.New("the sweep is finished")

// runWithinBudget runs seeds until the budget is spent, or until one fails unless the options say
// to keep going. Runs that are in flight at that moment are dropped.
func (s *sweeper) runWithinBudget(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, s.options.Budget, errFinished)
	defer cancel()
	jobs := max(1, s.options.Jobs)
	err := runner.Parallel(ctx, jobs, uint64(jobs), func(ctx context.Context, _ uint64) error {
		for ctx.Err() == nil {
			t, i := s.startSeed()
			if t == nil {
				break
			}
			began := time.Now()
			failed, err := s.runSeed(ctx, i, t)
			if err != nil {
				return err
			}
			if failed && !s.options.KeepGoing {
				return errFinished
			}
			s.finishSeed(t, time.Since(began))
		}
		return nil
	})
	if errors.Is(err, errFinished) {
		return nil
	}
	return err
}

// startSeed returns the target that has had the least time, and the index of its next seed. It
// returns nil if all targets have run all seeds.
func (s *sweeper) startSeed() (next *target, i uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	_, count := s.options.seeds()
	least := math.Inf(1)
	for _, t := range s.targets {
		if share := t.committedSeconds(); t.started < count && share < least {
			next, least = t, share
		}
	}
	if next == nil {
		return nil, 0
	}
	next.started++
	return next, next.started - 1
}

// finishSeed records that a seed of t has ended, and how long it took. A worker does nothing but
// compute, so that time stands for its CPU time.
func (s *sweeper) finishSeed(t *target, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.finished, t.spent = t.finished+1, t.spent+took
}

// committedSeconds estimates the time that t will have had when its seeds in flight have ended.
// Until its first seed has ended, a seed is assumed to take a second.
func (t *target) committedSeconds() float64 {
	if t.finished == 0 {
		return float64(t.started)
	}
	return t.spent.Seconds() / float64(t.finished) * float64(t.started)
}
