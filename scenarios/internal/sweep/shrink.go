package sweep

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"maps"
	"math"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// ShrinkResult is the outcome of minimizing a failing run. It holds the smallest run found that
// still violates the same property.
type ShrinkResult struct {
	// Failure describes the smallest failing run. It is a copy of the original failure in which the
	// scenario (the field Document), the seed and the verdict are those of the smaller run.
	Failure Failure `json:"-"`
	// Faults is the number of scheduled faults and actions that remain.
	Faults int `json:"faults"`
	// FaultsBefore is the original number of scheduled faults and actions. Scheduled commentary for
	// the reader does not count.
	FaultsBefore int `json:"faults_before"`
	// Operations is the number of client operations that remain, including the actions of fuzzers.
	Operations int `json:"operations"`
	// OperationsBefore is the original number of client operations.
	OperationsBefore int `json:"operations_before"`
	// Minimal is true if removing any single fault or operation makes the failure disappear, or
	// makes the run unfair to a liveness property.
	Minimal bool `json:"minimal"`
	// Tests is the number of runs that shrinking took.
	Tests int `json:"tests"`
}

// The work of shrinking is measured in simulator steps and not in time, so that the result is the
// same on every machine.
const (
	// stepsMax is the work after which shrinking stops. It takes about ten seconds.
	stepsMax = 3_000_000
	// While a run has more than manyFaults faults, it gets that work again, up to extensionsMax times.
	manyFaults, extensionsMax = 8, 5
	// rerunsMin is the least work that shrinking may do, in runs as long as the original one. For an
	// external program, whose steps are slow, it is also the most.
	rerunsMin = 200
	// setupSteps is the work of preparing and checking a run, however short it is.
	setupSteps = 200
	// seedsMax is the most seeds with which one candidate is executed.
	seedsMax = 64
	// A run with at most fewFaults faults and fewOperations operations is easy to read, so other
	// seeds are not tried to make it even smaller.
	fewFaults, fewOperations = 3, 10
)

// Shrink minimizes a failure. It ends the run at the violation, and then removes periods of time,
// faults, operations and nodes, and simplifies the rest, as long as the same property still fails.
// Because any such change shifts the random timing of what follows, it also tries other seeds. If a
// liveness property fails, the run stays fair. The same failure always gives the same result.
//
// If progress is not nil, it is called with status lines. Shrink returns an error if the failure
// does not reproduce or ctx ends. If ctx ends after the failure has been reproduced, it also returns
// the smallest run so far.
func Shrink(ctx context.Context, r *runner.Runner, failure Failure, progress func(i18n.Message)) (*ShrinkResult, error) {
	return shrinkWithin(ctx, r, failure, 0, progress)
}

// shrinkWithin is Shrink with another number in place of rerunsMin, unless that is 0.
func shrinkWithin(ctx context.Context, r *runner.Runner, failure Failure, reruns int, progress func(i18n.Message)) (*ShrinkResult, error) {
	run := withoutNarration(runner.ExpectOnly(failure.Document.Runs[0], failure.Property))
	result := &ShrinkResult{Failure: failure, FaultsBefore: len(run.Timeline), OperationsBefore: len(run.Script)}
	if failure.Property == property.Timeline { // Narration describes the whole run, so nothing can be removed.
		result.Faults, result.Operations = result.FaultsBefore, result.OperationsBefore
		return result, nil
	}
	s := &shrinker{runner: r, ctx: ctx, failure: &failure, progress: progress, reruns: uint64(reruns)}
	if !s.start(run) {
		return nil, cmp.Or(ctx.Err(), fmt.Errorf("seed %d of %s/%s does not fail in %s", failure.Seed, failure.Scenario, failure.Run, failure.Property))
	}
	result.OperationsBefore += s.countActions()
	if run.Capabilities().IsSlow && slices.ContainsFunc(run.Timeline, isPreempt) { // It gets few runs, so this comes first.
		s.endEarlier()
		s.shrinkPreemption()
	}
	s.search()
	result.Minimal = s.finish()
	for extensions := 0; extensions < extensionsMax && s.deservesMoreWork(); extensions++ {
		s.stepLimit = s.steps + stepsMax
		s.search()
		result.Minimal = s.finish()
	}
	if run.Capabilities().IsSlow { // Its few runs rarely suffice for a bisection.
		s.endAtViolation()
	}
	result.Tests, result.Faults, result.Operations = s.tests, len(s.run.Timeline), len(s.run.Script)+s.countActions()
	s.expectInvariant()
	s.dropUndecidedExpectations()
	f := &result.Failure
	f.Document, f.Seed, f.Verdict = runner.SingleRun(failure.Document, s.run), s.seed, *s.violationIn(s.result)
	f.Stack = stackOf(s.result, f.Verdict)
	return result, ctx.Err()
}

// shrinker holds the state of minimizing one failing run.
type shrinker struct {
	runner   *runner.Runner
	ctx      context.Context
	failure  *Failure
	progress func(i18n.Message)
	reruns   uint64

	// original is the result of the run as it was before shrinking.
	original *runner.Result
	// run is the smallest failing run so far. It fails with seed, and result is its result.
	run    spec.Run
	seed   uint64
	result *runner.Result
	// changes counts how often run has been replaced.
	changes int

	// needsControl is true if the original run fails only because of its mutant. A candidate that
	// fails without the mutant too has then become unfair, and is rejected.
	needsControl bool
	// quietTime is the time from the end of the last fault or operation of the original run to the
	// end of that run.
	quietTime time.Duration
	// lastSeed is the latest of the other seeds that have been tried.
	lastSeed uint64
	// tests and steps count the runs executed so far and their simulator steps. stepLimit is the
	// value of steps at which no further candidate is tried.
	tests            int
	steps, stepLimit uint64
}

// start executes the original run, and reports whether it fails.
func (s *shrinker) start(run spec.Run) bool {
	s.run, s.seed, s.quietTime = run, s.failure.Seed, run.Until-min(run.Until, lastActivity(&run))
	if s.result = s.execute(&run, s.seed, s.failure.Mutant); s.violationIn(s.result) == nil {
		return false
	}
	s.original = s.result
	s.needsControl = s.failure.Mutant != "" && s.violationIn(s.execute(&run, s.seed, "")) == nil
	if s.stepLimit = cmp.Or(s.reruns, rerunsMin) * s.cost(); s.result.Failure != nil && s.result.Failure.IsStorm {
		s.endAtViolation()               // The storm may be only a consequence.
		s.stepLimit = s.steps + stepsMax // Each run with the storm takes all the steps that it may.
	} else if !run.Capabilities().IsSlow {
		s.stepLimit = max(s.stepLimit, stepsMax)
	}
	return true
}

// search shrinks the run in rounds. A round that achieves nothing is repeated with more work, which
// buys finer changes and more seeds for each.
func (s *shrinker) search() {
	reserve := s.stepLimit / 4 // This is left for finish.
	s.stepLimit -= reserve
	// Operations and faults can hasten a failure that does not need them, so this comes before the run is cut.
	s.removeOperations(1, 1)
	s.removeEntries(1, 1, func(spec.Entry) bool { return true })
	for allowance := 4 * s.cost(); !s.isExhausted(); {
		before := s.changes
		isComplete := s.round(allowance)
		if s.changes > before {
			allowance = min(allowance, 16*seedsMax*s.cost())
			continue
		}
		if isComplete && s.seedsFor(allowance, s.size()) == s.seedsFor(math.MaxUint64, 1) {
			break
		}
		allowance *= 4
	}
	s.stepLimit += reserve
}

// finish makes the run easier to read, and removes single faults and operations until each is
// needed. It reports whether it got that far.
func (s *shrinker) finish() (isMinimal bool) {
	s.pinFaults()
	s.mergeRestarts()
	s.simplifyFaults()
	s.shrinkPreemption()
	for before := -1; before != s.changes; {
		before = s.changes
		s.removeEntries(s.size(), 1, func(spec.Entry) bool { return true })
		s.removeOperations(s.size(), 1)
		s.removeActions()
	}
	return !s.isExhausted()
}

// deservesMoreWork reports whether the limit on work has stopped shrinking while the run is still hard
// to read, and more work would buy a useful number of runs.
func (s *shrinker) deservesMoreWork() bool {
	return s.steps >= s.stepLimit && len(s.run.Timeline) > manyFaults && !s.run.Capabilities().IsSlow && rerunsMin*s.cost() <= 2*stepsMax
}

// expectInvariant makes the run expect the violated invariant by name, if no operation is left.
// Once the bug is fixed, the run would otherwise be inconclusive instead of passing.
func (s *shrinker) expectInvariant() {
	protocol, err := s.runner.Catalog.Lookup(s.run.Protocol)
	if err == nil && (isIdle(s.result) || len(s.run.Script) == 0) && protocols.IndexOfInvariant(protocol.Lab.Invariants, s.failure.Property) >= 0 {
		s.run.Expect.Properties = spec.Overlay(map[string]string{s.failure.Property: expect.Holds}, s.run.Expect.Properties)
	}
}

// dropUndecidedExpectations stops expecting the other properties that the run has become too small to
// decide, such as convergence without a write. They would make it inconclusive once the bug is fixed.
func (s *shrinker) dropUndecidedExpectations() {
	s.run.Expect.Properties = maps.Clone(s.run.Expect.Properties)
	for _, v := range s.result.Verdicts {
		if v.Status == verdict.Unknown && !v.AsExpected && v.Property != s.failure.Property {
			delete(s.run.Expect.Properties, v.Property)
		}
	}
}

// size returns the number of faults and operations in the run.
func (s *shrinker) size() int { return len(s.run.Timeline) + len(s.run.Script) }

// cost returns the work of executing the run once.
func (s *shrinker) cost() uint64 { return s.result.Steps + setupSteps }

// isExhausted reports whether shrinking has to stop.
func (s *shrinker) isExhausted() bool { return s.steps >= s.stepLimit || s.ctx.Err() != nil }

// isMeasurement reports whether the failure is a measured value that is out of bounds. Another seed
// or other times would then give another measurement, such as that of the first election.
func (s *shrinker) isMeasurement() bool {
	return !s.failure.Measured.IsZero() || s.failure.Status != verdict.Violated
}

// seedsFor returns the number of seeds for each of some candidates that share an allowance of work.
func (s *shrinker) seedsFor(allowance uint64, candidates int) int {
	faults := slices.DeleteFunc(slices.Clone(s.run.Timeline), spec.IsRepair)
	if s.isMeasurement() || len(faults) <= fewFaults && len(s.run.Script) <= fewOperations {
		return 1
	}
	return int(min(max(allowance/s.cost()/uint64(max(candidates, 1)), 1), seedsMax))
}

// try executes a candidate with the current seed and, while it passes, with others, up to the given
// number of seeds in all. If the candidate fails, it replaces the run and try returns true.
func (s *shrinker) try(candidate spec.Run, seeds int) bool {
	for i, seed := 0, s.seed; i < seeds && !s.isExhausted(); i++ {
		if i > 0 {
			s.lastSeed++
			seed = s.lastSeed
		}
		if s.recoversSoon(candidate, seed) {
			continue
		}
		result := s.execute(&candidate, seed, s.failure.Mutant)
		switch {
		case result == nil:
			return false
		case s.violationIn(result) == nil || !s.isFair(result):
			continue
		// Availability during faults and availability without any are different measurements.
		case s.failure.Property == property.Availability && (len(result.Faults) > 0) != (len(s.result.Faults) > 0):
			return false
		case s.needsControl && s.violationIn(s.execute(&candidate, seed, "")) != nil, s.ctx.Err() != nil:
			return false
		}
		s.run, s.seed, s.result = candidate, seed, result
		if s.changes++; s.progress != nil {
			s.progress(i18n.New("run.progress.shrinking", "Left", s.size(), "Runs", s.tests))
		}
		return true
	}
	return false
}

// earlyRecoveryShare is the part of the time limit for recovery within which most clusters serve again.
const earlyRecoveryShare = 16

// recoversSoon reports whether a candidate for a failure of liveness recovers soon after its
// last fault. Most candidates do, and executing only that part of them takes a fraction of the work.
func (s *shrinker) recoversSoon(candidate spec.Run, seed uint64) bool {
	if s.failure.Property != property.Liveness || !isOverdue(s.violationIn(s.original)) {
		return false
	}
	end := runner.LastFaultEnd(&candidate) + candidate.Liveness/earlyRecoveryShare
	if end > candidate.Until/2 {
		return false
	}
	early := endingAt(candidate, end)
	result := s.execute(&early, seed, s.failure.Mutant)
	return result != nil && slices.ContainsFunc(result.Verdicts, func(v verdict.Verdict) bool {
		return v.Property == property.Liveness && v.Status == verdict.Holds
	})
}

func (s *shrinker) options(seed uint64, mutant string) runner.Options {
	return runner.Options{Seed: seed, Mutant: mutant, SkipHash: true, SkipEvents: true, Refine: s.runner.NeedsRefine(s.failure.Property)}
}

// execute returns the result of a run, or nil if the run is not valid.
func (s *shrinker) execute(run *spec.Run, seed uint64, mutant string) *runner.Result {
	result, err := s.runner.Execute(s.ctx, s.failure.Document, run, s.options(seed, mutant))
	s.tests++
	if s.steps += setupSteps; err != nil {
		return nil
	}
	s.steps += result.Steps
	return result
}

// violationIn returns the verdict of a result on the property that originally failed. It returns
// nil if that property does not fail, or if result is nil.
func (s *shrinker) violationIn(result *runner.Result) *verdict.Verdict {
	isPanic := s.failure.Property == property.NoFailure && len(s.failure.Stack) > 0
	if isPanic && result != nil && result.Failure != nil && panicLocation(result.Failure.Stack) != panicLocation(s.failure.Stack) {
		return nil // A rare panic must not shrink to a common one.
	}
	for i := 0; result != nil && i < len(result.Verdicts); i++ {
		if v := &result.Verdicts[i]; v.Property == s.failure.Property && v.Subject == s.failure.Subject && v.Fails() {
			return v
		}
	}
	return nil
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
