package sweep

import (
	"context"
	"errors"
	"math"
	"slices"
	"sync"
	"time"

	"quorumlab/scenarios/runner"
)

// errFinished ends a sweep with a budget whose time is up.
var errFinished = errors.New("the sweep is finished")

// runWithinBudget runs seeds until the budget is spent, or until one fails unless the options say
// to keep going. After a failure the seeds in flight are finished, so that the lowest failing seed is
// found with any number of jobs. Those that are in flight when the budget is spent are dropped.
func (s *sweeper) runWithinBudget(ctx context.Context) error {
	ctx, cancel := context.WithTimeoutCause(ctx, s.options.Budget, errFinished)
	defer cancel()
	jobs, meter := max(1, s.options.Jobs), &cpuMeter{read: processCPUTime}
	err := runner.Parallel(ctx, jobs, uint64(jobs), func(ctx context.Context, _ uint64) error {
		for ctx.Err() == nil {
			t, i := s.startSeed()
			if t == nil {
				break
			}
			began, startedAt := meter.begin(), time.Now()
			if err := s.runSeed(ctx, i, t); err != nil {
				if errors.Is(context.Cause(ctx), errFinished) {
					s.abandonSeed(t, i, time.Since(startedAt))
				}
				return err
			}
			s.finishSeed(t, meter.end(began))
		}
		return nil
	})
	if errors.Is(err, errFinished) {
		return nil
	}
	return err
}

// startSeed returns the target that has had the least CPU time, and the index of its next seed. It
// returns nil if all targets have run all seeds, or if a failure has ended the sweep.
func (s *sweeper) startSeed() (next *target, i uint64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if len(s.report.Failed) > 0 && !s.options.KeepGoing {
		return nil, 0
	}
	_, count := s.options.seeds()
	least := math.Inf(1)
	for _, t := range s.targets {
		if share := t.weightedSeconds(); t.started < count && share < least {
			next, least = t, share
		}
	}
	if !slices.ContainsFunc(s.targets, func(t *target) bool { return !t.isLibrary && t.started < count }) {
		return nil, 0
	}
	next.started++
	return next, next.started - 1
}

// finishSeed records that a seed of t has ended, and how much CPU time it took.
func (s *sweeper) finishSeed(t *target, took time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	t.finished, t.spent = t.finished+1, t.spent+took
}

// A seed that is dropped at the end of the budget is reported if it has run for at least
// minAbandonedTime, and for longAbandonedTime or a quarter of the budget. A shorter one is merely the last.
const minAbandonedTime, longAbandonedTime = time.Second, 30 * time.Second

// abandonSeed records that the budget has ended the i-th seed of t after the given wall-clock time.
func (s *sweeper) abandonSeed(t *target, i uint64, elapsed time.Duration) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if elapsed >= max(minAbandonedTime, min(longAbandonedTime, s.options.Budget/4)) {
		s.report.Abandoned = append(s.report.Abandoned, AbandonedSeed{Name: t.name, Seed: s.options.seedAt(i), Seconds: elapsed.Seconds()})
	}
}

// weightedSeconds returns the value by which targets take turns.
func (t *target) weightedSeconds() float64 {
	if t.isLibrary {
		return libraryDelay.Seconds() + libraryFactor*t.committedSeconds()
	}
	return t.committedSeconds()
}

// committedSeconds estimates the CPU time that t will have had when its seeds in flight have ended.
// Until its first seed has ended, a seed is assumed to take a second.
func (t *target) committedSeconds() float64 {
	if t.finished == 0 {
		return float64(t.started)
	}
	return t.spent.Seconds() / float64(t.finished) * float64(t.started)
}

// cpuMeter measures the CPU time of seeds, by dividing that of the process equally among the seeds in
// flight. The CPU time of a worker's thread would not do, because it lacks the work of the garbage
// collector and of the goroutines that a run starts. A cpuMeter is safe for concurrent use.
type cpuMeter struct {
	// read returns the CPU time that the process has used.
	read func() time.Duration
	mu   sync.Mutex
	// lastRead is the latest result of read.
	lastRead time.Duration
	// inFlight is the number of seeds that have begun and not ended.
	inFlight int
	// share is the CPU time that a seed would have had if it had always been in flight.
	share time.Duration
}

// begin records that a seed begins, and returns the argument for end.
func (m *cpuMeter) begin() time.Duration { return m.update(1) }

// end records that a seed has ended, and returns its CPU time.
func (m *cpuMeter) end(began time.Duration) time.Duration { return m.update(-1) - began }

// update divides the CPU time since the last call, adds change to the number of seeds in flight, and
// returns m.share.
func (m *cpuMeter) update(change int) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	now := m.read()
	m.share += (now - m.lastRead) / time.Duration(max(1, m.inFlight))
	m.lastRead, m.inFlight = now, m.inFlight+change
	return m.share
}
