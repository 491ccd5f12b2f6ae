package sweep

// A goroutine cannot be stopped from outside, so a node that blocks keeps its seed running forever.
// This file lets a sweep that has been told to end return its other results all the same.

import (
	"cmp"
	"context"
	"slices"
	"sync"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

const (
	// interruptTimeout is how long a sweep waits for its runs to stop after its context has ended. It
	// can be short, because such a sweep is incomplete in any case.
	interruptTimeout = 2 * time.Second
	// overtimePolls is the number of polls, a second apart, for which a sweep waits for its runs to stop
	// after its budget is spent. It is far more than one step takes on a loaded machine. Polls are counted
	// instead of time, so that a process which was stopped for an hour has missed only one.
	overtimePolls = 60
)

// targetSeed identifies the runs of one target with one seed.
type targetSeed struct {
	target *target
	seed   uint64
}

// runTracked calls t.runSeed, and lists the seed in s.inFlight meanwhile.
func (s *sweeper) runTracked(ctx context.Context, t *target, seed uint64, report *Report) error {
	key, hasReturned := targetSeed{t, seed}, false
	s.mu.Lock()
	s.inFlight[key] = time.Now()
	s.mu.Unlock()
	defer func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		delete(s.inFlight, key)
		s.hasLostSeed = s.hasLostSeed || !hasReturned
	}()
	err := t.runSeed(ctx, seed, report)
	hasReturned = true
	return err
}

// runUntilStuck calls runSeeds and returns its error. It stops waiting if runSeeds goes on for too long
// after the end of ctx or of the budget. Before that it sets no limit, because a run may merely be slow.
func (s *sweeper) runUntilStuck(ctx context.Context, runSeeds func(context.Context) error) error {
	result := make(chan error, 1)
	go func() { result <- runSeeds(ctx) }()
	var poll <-chan time.Time
	if s.options.Budget > 0 {
		poll = time.After(s.options.Budget)
	}
	for range 1 + overtimePolls {
		select {
		case err := <-result:
			return err
		case <-poll:
			poll = time.After(time.Second)
		case <-ctx.Done():
			select {
			case err := <-result:
				return err
			case <-time.After(interruptTimeout):
				return context.Cause(ctx)
			}
		}
	}
	return nil
}

// takeReport returns the report, in which it lists the seeds in flight as stuck, and s.hasLostSeed. If
// such a seed ends later, it neither changes that report nor calls Options.Progress.
func (s *sweeper) takeReport() (report *Report, hasLostSeed bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	report, s.report, s.options.Progress = s.report, newReport(), nil
	for key, began := range s.inFlight {
		report.Stuck = append(report.Stuck, AbandonedSeed{Name: key.target.name, Seed: key.seed, Seconds: time.Since(began).Seconds()})
	}
	slices.SortFunc(report.Stuck, func(a, b AbandonedSeed) int {
		return cmp.Or(cmp.Compare(a.Seed, b.Seed), cmp.Compare(a.Name, b.Name))
	})
	return report, s.hasLostSeed
}

// shrinkUntilStuck is like Shrink, but returns no result if shrinking goes on for too long after the end
// of ctx. A smaller run may block a node although the failing run did not.
func shrinkUntilStuck(ctx context.Context, r *runner.Runner, failure Failure, reruns int, progress func(i18n.Message)) (*ShrinkResult, error) {
	var mu sync.Mutex // It guards progress, which must not be called after this function has returned.
	defer func() {
		mu.Lock()
		defer mu.Unlock()
		progress = func(i18n.Message) {}
	}()
	var shrunk *ShrinkResult
	result := make(chan error, 1)
	go func() {
		// Parallel turns the panic of a broken contract into an error, since no caller can recover it here.
		result <- runner.Parallel(ctx, 1, 1, func(ctx context.Context, _ uint64) (err error) {
			shrunk, err = shrinkWithin(ctx, r, failure, reruns, func(text i18n.Message) {
				mu.Lock()
				defer mu.Unlock()
				progress(text)
			})
			return err
		})
	}()
	select {
	case err := <-result:
		return shrunk, err
	case <-ctx.Done():
	}
	select {
	case err := <-result:
		return shrunk, err
	case <-time.After(interruptTimeout):
		return nil, ctx.Err()
	}
}
