package sweep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/refine"
	"quorumlab/checker/shrink"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// ShrinkResult is the smallest run found that still violates the same property.
type ShrinkResult struct {
	Failure Failure `json:"-"` // its Document is the smaller scenario
	// Faults and Operations count the remaining timeline lines (excluding narration) and
	// operations. FaultsBefore and OperationsBefore are the original counts.
	Faults           int `json:"faults"`
	FaultsBefore     int `json:"faults_before"`
	Operations       int `json:"operations"`
	OperationsBefore int `json:"operations_before"`
	// Minimal: removing any one of them makes the failure disappear.
	Minimal bool `json:"minimal"`
	Tests   int  `json:"tests"` // runs that it took
}

// planned is one fault or operation of a plan.
type planned struct {
	at        time.Duration
	entry     *spec.Entry
	operation *spec.Operation
}

// Shrink minimizes a failure: it drops faults and operations as long as the same property
// fails (ddmin: Zeller and Hildebrandt, "Simplifying and isolating failure-inducing input",
// 2002), and ends the run as early as possible. Each try uses the same seed for all random
// choices along the way. The error is the context's, or says that the failure does not
// reproduce.
func Shrink(ctx context.Context, l *runner.Runner, failure Failure, progress func(string)) (*ShrinkResult, error) {
	s := &shrinking{lab: l, ctx: ctx, failure: &failure, run: runner.Focus(failure.Document.Runs[0], failure.Property)}
	if progress != nil {
		s.options.Progress = func(left, tests int) {
			progress(fmt.Sprintf("shrinking: %d faults and operations left after %d runs", left, s.tests+tests))
		}
	}
	shrunk := &ShrinkResult{Failure: failure}
	items := plan(s.run)
	shrunk.FaultsBefore, shrunk.OperationsBefore = len(items)-len(s.run.Script), len(s.run.Script)
	if !s.fails(items) {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("seed %d of %s/%s does not fail in %s",
			failure.Seed, failure.Scenario, failure.Run, failure.Property))
	}
	first := s.minimize(items)
	s.shorten(first.Items)
	// What is needed in a long run may be of no use in a short one.
	last := s.minimize(first.Items)
	smallest := assemble(s.run, last.Items)
	witness := s.witness(smallest)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	shrunk.Minimal, shrunk.Tests = last.Minimal, s.tests
	shrunk.Faults, shrunk.Operations = len(smallest.Timeline), len(smallest.Script)
	shrunk.Failure.Document, shrunk.Failure.Verdict = runner.SingleRun(failure.Document, smallest), *witness
	return shrunk, nil
}

// shrinking is the work of one Shrink.
type shrinking struct {
	lab     *runner.Runner
	ctx     context.Context
	failure *Failure
	run     spec.Run // all but what is left out
	options shrink.Options
	tests   int
	// struck: whether faults took effect in the failing run; nil until it is executed.
	struck *bool
}

func (s *shrinking) fails(items []planned) bool { return s.witness(assemble(s.run, items)) != nil }

func (s *shrinking) minimize(items []planned) shrink.Result[planned] {
	s.options.MaxTests = max(1, shrinkBudget-s.tests)
	outcome := shrink.Minimize(items, s.fails, s.options)
	s.tests += outcome.Tests
	return outcome
}

// shorten lets the run end as early as it can, in steps of a tenth.
func (s *shrinking) shorten(items []planned) {
	whole := s.run.Until
	for tenths := time.Duration(1); tenths < 10; tenths++ {
		s.run.Until = (whole * tenths / 10).Truncate(time.Millisecond)
		if !slices.ContainsFunc(items, func(item planned) bool { return item.at >= s.run.Until }) {
			s.tests++
			if s.fails(items) {
				return
			}
		}
	}
	s.run.Until = whole
}

// witness executes a run and returns the verdict that shows the failure, nil if
// there is none.
func (s *shrinking) witness(run spec.Run) *verdict.Verdict {
	options := runner.Options{Seed: s.failure.Seed, Mutant: s.failure.Mutant, SkipHash: true, Refine: s.failure.Refines()}
	result, err := s.lab.Execute(s.ctx, s.failure.Document, &run, options)
	if err != nil {
		return nil
	}
	struck := len(result.Faults) > 0
	if s.struck == nil {
		s.struck = &struck
	}
	// Availability during a fault and without one are different figures.
	if s.failure.Property == property.Availability && struck != *s.struck {
		return nil
	}
	at := slices.IndexFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == s.failure.Property && v.Subject == s.failure.Subject && v.Fails()
	})
	if at < 0 {
		return nil
	}
	return &result.Verdicts[at]
}

// shrinkBudget bounds the runs of one shrinking.
const shrinkBudget = 4000

// plan returns everything that can be left out of a run.
func plan(run spec.Run) []planned {
	var items []planned
	for i := range run.Timeline {
		if !run.Timeline[i].IsNarration() {
			items = append(items, planned{at: run.Timeline[i].At, entry: &run.Timeline[i]})
		}
	}
	for i := range run.Script {
		items = append(items, planned{at: run.Script[i].At, operation: &run.Script[i]})
	}
	return items
}

func assemble(run spec.Run, items []planned) spec.Run {
	run.Timeline, run.Script = nil, nil
	for _, item := range items {
		if item.entry != nil {
			run.Timeline = append(run.Timeline, *item.entry)
		} else {
			run.Script = append(run.Script, *item.operation)
		}
	}
	return run
}

// FailureInTrace reads a trace and returns the failure that it ends in, by rerunning its first
// failing section.
func FailureInTrace(ctx context.Context, l *runner.Runner, r io.Reader) (first Failure, err error) {
	reader := trace.NewReader(r)
	err = reader.Sections(func(h trace.Header) error {
		scenario, result, err := l.ReplaySection(ctx, reader, h)
		if err != nil || first.Document != nil {
			return err
		}
		if at := slices.IndexFunc(result.Verdicts, func(v verdict.Verdict) bool { return v.Fails() }); at >= 0 {
			first = failureOf(scenario, result, &result.Verdicts[at], Scripted, runner.Options{Seed: h.Seed, Mutant: h.Mutant})
		}
		return nil
	})
	if err == nil && first.Document == nil {
		err = &trace.Problem{Line: 1, What: "nothing fails in this trace", Hint: "shrink takes the trace of a run whose verdicts are not as expected"}
	}
	return first, err
}

// Refines reports whether the failure is a violation of refinement, which is only checked on request.
func (f *Failure) Refines() bool { return f.Property == refine.Property }
