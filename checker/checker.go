// Package checker decides whether a run was correct.
//
// A [record.Recorder] observes the steps of a run and produces a [record.Recording]. [Check] compares the
// recording with the [Expectations] and returns one [Verdict] for each property and bound: the
// consistency of the client history, the protocol's invariants, liveness, the final state,
// availability, latencies and the number of times that events occurred. Simulated runs, runs on
// real processes and continuations of model-checked paths all go through Check, and no caller
// changes a verdict afterwards.
//
// [CheckHistory] checks a history for which there is no recording. Package explore/nodes
// gives the verdicts on the results of the model checker.
//
// # Nothing passes because nothing ran
//
// Each verdict counts the occasions on which the run could have violated its property. If there
// were none, the verdict is vacuous; if the expectations name that property, it is unknown, which
// makes the run inconclusive.
package checker

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/stats"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Verdict says whether one property, such as linearizability, held in one run, and whether the
// scenario expected that result.
type Verdict = verdict.Verdict

// Expectations lists what a run must satisfy: properties such as linearizability, and ranges for
// measurements such as latency.
type Expectations = expect.Expectations

// Assessment is the result of checking a recorded run.
type Assessment struct {
	// Verdicts holds one verdict for each checked property and each expected range of a
	// measurement. Causes come before their likely consequences, so the first unexpected verdict is
	// the one to report.
	Verdicts []Verdict
	// Availability holds the share of operations that succeeded within the scenario's latency
	// limit, for each group of clients and kind of operation.
	Availability []measure.SideShare
	// ConditionCounts holds how often each event occurred that the scenario expects at least once,
	// such as a successful write. The key is the event's name as verdicts show it.
	ConditionCounts map[string]int64
	// Work says how many operations succeeded under faults in a run on real processes, which shows
	// whether the run was busy enough to be conclusive. It is nil for a simulated run.
	Work *stats.Work
	// Stats holds Maelstrom's measurements. It is nil unless the nodes are an external program.
	Stats *stats.ProgramStats
	// lostWrites is the number of acknowledged writes that were lost. It is set only if the
	// scenario expects such a loss.
	lostWrites int64
	// longWaits describes each latency or replication delay whose verdict is "violated", for the
	// summary of what the protocol gave up.
	longWaits []i18n.Message
}

// NoOperations is the value of Verdict.Subject that flags a run in which nothing was tested: the
// scenario states no expectations, and no client operation could have violated a property. Such a
// run gets the verdict "unknown" instead of passing.
const NoOperations = "operations"

// usualOtherVerdicts is the capacity that Check reserves for verdicts other than those on invariants.
// Verdicts are large, so growing their list is a noticeable part of a short run.
const usualOtherVerdicts = 12

// Check checks a recorded run against the scenario's expectations, and returns the verdicts.
// expectations must equal the RecorderConfig.Expect with which the run was recorded. If ctx is
// cancelled, the consistency checks that are cut short have unknown verdicts. Check panics if the
// recorded history is malformed, which would be a bug in the recorder.
func Check(ctx context.Context, recording *record.Recording, expectations Expectations) Assessment {
	c := &runChecker{run: recording, expect: &expectations}
	c.Verdicts = make([]Verdict, 0, len(recording.Invariants)+usualOtherVerdicts)
	for _, v := range recording.Refinement {
		c.addInvariant(v)
	}
	c.checkNodeFailure()
	c.checkConsistency(ctx)
	for _, v := range recording.Invariants {
		c.addInvariant(v)
	}
	c.moveCausesFirst()
	c.checkWorkload(ctx)
	for _, v := range recording.Timing {
		if v.Property == property.Liveness && v.Status != verdict.Violated && recording.Failure != nil {
			v = Verdict{Property: v.Property, Status: verdict.Unknown, Detail: i18n.New("check.ended-early")}
		}
		c.add(v)
	}
	c.checkFinalReads()
	if expectations.Names(property.Convergence) {
		c.checkAtEnd(property.Convergence, c.convergence)
	}
	if expectations.Names(property.LockAvailable) {
		c.checkAtEnd(property.LockAvailable, c.lockAvailable)
	}
	c.addUnchecked()
	c.checkMeasurements()
	c.checkProgramStats()
	c.Verdicts = append(c.Verdicts, CheckNotIdle(&recording.Plan, c.expect, len(recording.History) > 0, c.Verdicts)...)
	c.checkConditions()
	if recording.Real {
		c.checkWork()
	}
	if recording.Explored {
		c.restateForModelChecker()
	}
	if expectations.Waived {
		c.waiveExpectations()
	}
	return c.Assessment
}

// CheckTimeline adds a verdict on whether the named run followed its scenario's timeline, the list
// of faults and commentary. entries is the length of that list. failure describes the first entry
// that does not match the run, or is zero if all match, and step is where the mismatch begins. Call
// CheckTimeline after Check, because commentary may refer to a violation that Check finds.
func (a *Assessment) CheckTimeline(run string, entries int, failure i18n.Message, step uint64) {
	v := Verdict{Run: run, Property: property.Timeline, Status: verdict.Holds, Exercised: uint64(entries)}
	if !failure.IsZero() {
		v.Status, v.Detail, v.Step = verdict.Violated, failure, step
	}
	v.Expect(expect.Holds)
	a.Verdicts = append(a.Verdicts, v)
}

// runChecker checks one recorded run against its scenario's expectations, and collects the
// verdicts.
type runChecker struct {
	Assessment
	run    *record.Recording
	expect *Expectations
}

// add appends v, the verdict on one property, to the run's verdicts, and notes whether it is the
// verdict that the scenario expects. A property that the scenario does not mention is expected to
// hold. If the scenario explicitly expects a verdict, but nothing in the run could have violated
// the property, v becomes "unknown".
func (c *runChecker) add(v Verdict) {
	expected, named := c.expect.Properties[v.Property]
	if !named {
		expected = expect.Holds
	} else if v.Status == verdict.Holds && v.IsVacuous() && expected != expect.Any {
		v.Status, v.Detail = verdict.Unknown, i18n.First(v.Detail, i18n.New("check.not-exercised"))
	}
	v.Run, v.Named = c.run.Name, named
	v.Expect(expected)
	c.Verdicts = append(c.Verdicts, v)
}

// addInvariant flags a verdict as concerning a protocol invariant, and adds it to the run's
// verdicts.
func (c *runChecker) addInvariant(v Verdict) {
	v.Invariant = true
	c.add(v)
}

// moveCausesFirst puts the unexpected violations of invariants, and the failure of a node, before
// all other verdicts so far, in the order of their steps. The earliest is nearest to the cause,
// and a wrong answer to a client is at best its consequence.
func (c *runChecker) moveCausesFirst() {
	rank := func(v Verdict) uint64 {
		if v.Fails() && (v.Invariant || v.Property == property.NoFailure) {
			return v.Step
		}
		return math.MaxUint64
	}
	slices.SortStableFunc(c.Verdicts, func(a, b Verdict) int { return cmp.Compare(rank(a), rank(b)) })
}

// addUnchecked adds the verdict "unknown" for each property that the scenario requires but that no
// check has covered, such as an isolation level in a run without transactions.
func (c *runChecker) addUnchecked() {
	for _, name := range slices.Sorted(maps.Keys(c.expect.Properties)) {
		if c.expect.Properties[name] != expect.Any && !hasVerdict(c.Verdicts, name) {
			c.add(Verdict{Property: name, Status: verdict.Unknown, Detail: i18n.New("check.not-applicable")})
		}
	}
}

// hasVerdict reports whether any of the verdicts is on the named property.
func hasVerdict(verdicts []Verdict, name string) bool {
	return slices.ContainsFunc(verdicts, func(v Verdict) bool { return v.Property == name })
}

// checkAtEnd evaluates a property of the run's final state with the given function, and adds the
// verdict under the given name. The verdict is "unknown" if a node panicked or otherwise ended the
// run early.
func (c *runChecker) checkAtEnd(name string, check func() (verdict.Status, i18n.Message)) {
	v := Verdict{Property: name, Status: verdict.Unknown, Detail: i18n.New("check.ended-early")}
	if c.run.Failure == nil {
		v.Status, v.Detail = check()
	}
	if v.Status != verdict.Unknown {
		v.Exercised = 1
	}
	c.add(v)
}

// checkNodeFailure adds a "violated" verdict if a node panicked or was nondeterministic. Otherwise
// it adds a "holds" verdict, but only if the scenario lists the property "no-failure".
func (c *runChecker) checkNodeFailure() {
	v := Verdict{Property: property.NoFailure, Status: verdict.Holds, Exercised: c.run.Steps}
	if failure := c.run.Failure; failure != nil {
		v.Status, v.Detail, v.Step = verdict.Violated, i18n.Plain(failure.Error()), failure.Step
	} else if !c.expect.Names(property.NoFailure) {
		return
	}
	c.add(v)
}

// CheckNotIdle keeps a run from passing merely because nothing happened in it. It returns a single
// verdict "unknown" if the scenario states no expected results and nothing in the run could have
// violated a property: there were no client operations, and no activity of simulated applications
// such as lock users. Otherwise it returns nil.
func CheckNotIdle(plan *record.Plan, expectations *Expectations, hasOperations bool, verdicts []Verdict) []Verdict {
	for _, expected := range expectations.Properties {
		if expected != expect.Any {
			return nil
		}
	}
	exercised := slices.ContainsFunc(verdicts, func(v Verdict) bool { return !v.IsVacuous() })
	isExercisedByApplication := func(v Verdict) bool { return !v.IsVacuous() && slices.Contains(plan.ApplicationProperties, v.Property) }
	if exercised && hasOperations || expectations.HasBounds() || plan.HasApplications && slices.ContainsFunc(verdicts, isExercisedByApplication) {
		return nil
	}
	return []Verdict{{
		Run: plan.Name, Property: property.Happens, Subject: NoOperations, Status: verdict.Unknown, Expected: expect.Holds,
		Detail: i18n.New("check.no-operations"),
	}}
}

// waiveExpectations marks every verdict as expected. It is called after a user has changed the run
// interactively, for example by crashing a node, because the scenario's expectations then no longer
// apply. Verdicts on how often an event occurred are dropped. If the scenario expected a long delay
// as a demonstration, and the measured delay was short, that verdict becomes Holds.
func (c *runChecker) waiveExpectations() {
	c.Verdicts = slices.DeleteFunc(c.Verdicts, func(v Verdict) bool { return v.Property == property.Happens })
	for i := range c.Verdicts {
		v := &c.Verdicts[i]
		if !v.Measured.IsZero() && !v.AsExpected && v.Property != property.Availability {
			v.Status = verdict.Violated
			if v.Expected == expect.Violated {
				v.Status = verdict.Holds
			}
		}
		v.Expected, v.AsExpected = "", true
	}
}
