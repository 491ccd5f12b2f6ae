package sweep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// ShrinkResult is the outcome of minimizing a failing run. It holds the smallest run found that
// still violates the same property.
type ShrinkResult struct {
	// Failure describes the smallest failing run. It is a copy of the original failure in which the
	// scenario (the field Document) and the verdict are those of the smaller run.
	Failure Failure `json:"-"`
	// Faults is the number of scheduled faults and actions that remain.
	Faults int `json:"faults"`
	// FaultsBefore is the original number of scheduled faults and actions. Scheduled commentary for
	// the reader does not count.
	FaultsBefore int `json:"faults_before"`
	// Operations is the number of client operations that remain.
	Operations int `json:"operations"`
	// OperationsBefore is the original number of client operations.
	OperationsBefore int `json:"operations_before"`
	// Minimal is true if removing any single fault or operation makes the failure disappear.
	Minimal bool `json:"minimal"`
	// Tests is the number of runs that shrinking took.
	Tests int `json:"tests"`
}

// maxShrinkTests bounds the number of runs that one call of Shrink executes.
const maxShrinkTests = 4000

// Shrink minimizes a failure. It removes faults and operations as long as the same property still
// fails with the same seed (ddmin: Zeller and Hildebrandt, "Simplifying and isolating
// failure-inducing input", 2002), and ends the run as early as possible. If progress is not nil, it
// is called with status lines. Shrink returns an error if the failure does not reproduce or ctx ends.
func Shrink(ctx context.Context, r *runner.Runner, failure Failure, progress func(i18n.Message)) (*ShrinkResult, error) {
	s := &shrinker{runner: r, ctx: ctx, failure: &failure, run: runner.ExpectOnly(failure.Document.Runs[0], failure.Property)}
	if progress != nil {
		s.options.Progress = func(left, tests int) {
			progress(i18n.New("run.progress.shrinking", "Left", left, "Runs", s.tests+tests))
		}
	}
	result := &ShrinkResult{Failure: failure}
	items := removableItems(s.run)
	result.FaultsBefore, result.OperationsBefore = len(items)-len(s.run.Script), len(s.run.Script)
	if failure.Property == property.Timeline { // Narration describes the whole run, so nothing can be removed.
		result.Faults, result.Operations = result.FaultsBefore, result.OperationsBefore
		return result, nil
	}
	if !s.failsWith(items) {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("seed %d of %s/%s does not fail in %s", failure.Seed, failure.Scenario, failure.Run, failure.Property))
	}
	first := s.minimize(items)
	s.shortenRun(first.Items)
	last := s.minimize(first.Items) // A shorter run may need fewer items.
	smallest := withItems(s.run, last.Items)
	violation := s.reproduce(smallest)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	result.Minimal, result.Tests = last.Minimal, s.tests
	result.Faults, result.Operations = len(smallest.Timeline), len(smallest.Script)
	result.Failure.Document, result.Failure.Verdict = runner.SingleRun(failure.Document, smallest), *violation
	return result, nil
}

// shrinker holds the state of minimizing one failing run.
type shrinker struct {
	runner  *runner.Runner
	ctx     context.Context
	failure *Failure
	// run is the failing run. Each attempt to shrink it executes the run with a subset of its
	// faults and client operations.
	run     spec.Run
	options shrink.Options
	// tests counts the runs executed so far.
	tests int
	// originalHadFaults says whether any fault took effect in the original run. It is nil until that
	// run has been executed.
	originalHadFaults *bool
}

// failsWith reports whether the run that is being minimized still fails if it has only the faults
// and client operations in items.
func (s *shrinker) failsWith(items []item) bool { return s.reproduce(withItems(s.run, items)) != nil }

// minimize returns a small subset of items, the faults and client operations of a failing run, with
// which the run still fails. It gives up after maxShrinkTests runs in all.
func (s *shrinker) minimize(items []item) shrink.Result[item] {
	s.options.MaxTests = max(1, maxShrinkTests-s.tests)
	result := shrink.Minimize(items, s.failsWith, s.options)
	s.tests += result.Tests
	return result
}

// shortenRun cuts the duration of s.run, the failing run that is being minimized. It tries 10%, 20%
// and so on of the current duration, and keeps the first with which the run still fails. items
// holds the run's faults and client operations; a duration that would cut one of them off is not
// tried.
func (s *shrinker) shortenRun(items []item) {
	original := s.run.Until
	for tenths := time.Duration(1); tenths < 10; tenths++ {
		s.run.Until = (original * tenths / 10).Truncate(time.Millisecond)
		if !slices.ContainsFunc(items, func(it item) bool { return it.at >= s.run.Until }) {
			s.tests++
			if s.failsWith(items) {
				return
			}
		}
	}
	s.run.Until = original
}

// reproduce executes a reduced version of the failing run that is being minimized. It returns the
// verdict on the property that originally failed, or nil if that property no longer fails.
func (s *shrinker) reproduce(run spec.Run) *verdict.Verdict {
	options := runner.Options{Seed: s.failure.Seed, Mutant: s.failure.Mutant, SkipHash: true, Refine: s.failure.NeedsRefine()}
	result, err := s.runner.Execute(s.ctx, s.failure.Document, &run, options)
	if err != nil {
		return nil
	}
	hadFaults := len(result.Faults) > 0
	if s.originalHadFaults == nil {
		s.originalHadFaults = &hadFaults
	}
	// Availability during faults and availability without any are different measurements.
	if s.failure.Property == property.Availability && hadFaults != *s.originalHadFaults {
		return nil
	}
	i := slices.IndexFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == s.failure.Property && v.Subject == s.failure.Subject && v.Fails()
	})
	if i < 0 {
		return nil
	}
	return &result.Verdicts[i]
}

// item is a fault or an operation that shrinking may remove. Exactly one of its pointers is set.
type item struct {
	at        time.Duration
	fault     *spec.Entry
	operation *spec.Operation
}

// removableItems returns the scheduled faults and the client operations of a failing run.
// Minimizing the run means removing as many of them as possible.
func removableItems(run spec.Run) []item {
	var items []item
	for i := range run.Timeline {
		// Narration stays only if a later fault may depend on the event or the time that it waits for.
		isAwaited := false
		for next := i + 1; !isAwaited && next < len(run.Timeline) && run.Timeline[next].FollowsPrevious; next++ {
			isAwaited = !run.Timeline[next].IsNarration()
		}
		if entry := run.Timeline[i]; !entry.IsNarration() || isAwaited {
			entry.Claims = spec.Claims{}
			items = append(items, item{at: entry.At, fault: &entry})
		}
	}
	for i := range run.Script {
		items = append(items, item{at: run.Script[i].At, operation: &run.Script[i]})
	}
	return items
}

// withItems returns a copy of the run that has only the given faults and client operations.
func withItems(run spec.Run, items []item) spec.Run {
	run.Timeline, run.Script = nil, nil
	for _, it := range items {
		if it.fault != nil {
			entry, last := *it.fault, len(run.Timeline)-1
			if entry.On == nil && (last < 0 || run.Timeline[last].At < entry.At) {
				entry.FollowsPrevious = false // The entry that gave it its time has been removed.
			}
			run.Timeline = append(run.Timeline, entry)
		} else {
			run.Script = append(run.Script, *it.operation)
		}
	}
	return run
}

// FailureInTrace replays a trace and returns the first failure of its first failing run. The error
// is a *trace.Problem if the trace is invalid or nothing fails in it.
func FailureInTrace(ctx context.Context, r *runner.Runner, in io.Reader) (first Failure, err error) {
	reader := trace.NewReader(in)
	err = reader.Sections(func(h trace.Header) error {
		scenario, result, err := r.ReplaySection(ctx, reader, h)
		if err != nil || first.Document != nil {
			return err
		}
		if i := slices.IndexFunc(result.Verdicts, verdict.Verdict.Fails); i >= 0 {
			first = newFailure(scenario, result, result.Verdicts[i], Scripted, runner.Options{Seed: h.Seed, Mutant: h.Mutant})
		}
		return nil
	})
	if err == nil && first.Document == nil {
		err = &trace.Problem{Line: 1, What: "nothing fails in this trace", Hint: "shrink takes the trace of a run whose verdicts are not as expected"}
	}
	return first, err
}
