package labtest

import (
	"context"
	"flag"
	"strconv"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
)

// Space is what a property test draws its runs from.
type Space struct {
	Protocol protocols.Protocol
	// Parameters holds the values that each may have; those that are not
	// named have their defaults.
	Parameters map[string][]string
	Nodes      []int // the sizes of the cluster
	// Faults holds the kinds that may strike; none if it is nil.
	Faults []spec.FaultKind
	// Liveness is how long after the last fault is repaired some operation
	// must have succeeded; 0: progress is not demanded.
	Liveness time.Duration
	// Expect lists the properties with an expectation other than holding.
	Expect map[string]spec.Verdict
	// Mutant names the mutant that all nodes are wrapped in; "": none.
	Mutant string
	// Bank has the clients transfer money too, and leaves time for every transaction to be
	// decided. Transfers join all keys into one object, whose order is hard to find: see patience.
	Bank bool
	// Shape, if not nil, changes each run before its faults and operations are drawn. What
	// it adds to the timeline stays.
	Shape func(t *rapid.T, run *spec.Run)
}

// Check draws runs, executes each with a drawn seed, and fails if one does not meet
// expectations. rapid shrinks the failure; the scenario and trace of the smallest run are
// saved next to rapid's own failure file, in testdata/rapid/TEST, and the three files name
// each other.
//
// It also fails if not all the checks were made, or if they showed nothing: no
// operation succeeded, or no fault took effect.
func Check(t rapid.TB, space Space) {
	t.Helper()
	c := &checks{lab: labOf(t, space.Protocol), space: &space, folder: folderOf(t.Name())}
	defer c.keep(t)
	rapid.Check(t, c.one)
	if wanted := checksWanted(); c.done < wanted {
		t.Errorf("%d checks of %d were made", c.done, wanted)
	}
	if _, most := patience(); c.undecided > most {
		t.Errorf("%d of %d runs were not judged to the end", c.undecided, c.done)
	}
	if c.vacuous() {
		t.Errorf("%d checks show nothing: %d operations succeeded, %d faults took effect", c.done, c.succeeded, c.struck)
	}
}

// keep saves the smallest failure, if there is any.
func (c *checks) keep(t rapid.TB) {
	if c.failed == nil {
		return
	}
	if err := c.save(t.Name()); err != nil {
		t.Errorf("the failure cannot be saved: %v", err)
	}
}

// vacuous reports whether the checks made showed nothing.
func (c *checks) vacuous() bool {
	return c.succeeded == 0 || c.struck == 0 && len(c.space.Faults) > 0
}

// checksWanted returns how many checks rapid is to make.
func checksWanted() int {
	checks, err := strconv.Atoi(flag.Lookup("rapid.checks").Value.String())
	if err != nil {
		panic(err) // the flag is a number
	}
	if testing.Short() {
		checks /= 5 // as rapid does
	}
	return checks
}

// patience returns the limit on the search for an order of a bank's operations, and how many runs
// may stay undecided. The full search took a minute for one or two histories in a hundred, and a
// few seconds for all the others together. So only the long test run makes it.
func patience() (steps, undecided int) {
	wanted := checksWanted()
	if wanted >= 100 {
		return checker.DefaultMaxSearchSteps, wanted / 10
	}
	return 500_000, wanted/4 + 2
}

// checks are those of one property test.
type checks struct {
	lab    *scenarios.Lab
	space  *Space
	folder string
	failed *scenarios.Failure // the latest, which in the end is the smallest

	done, undecided   int
	succeeded, struck int // operations and faults
}

// one makes one check.
func (c *checks) one(t *rapid.T) {
	seed := rapid.Uint64().Draw(t, "seed")
	scenario, err := c.draw(t, seed)
	if err != nil {
		t.Fatalf("a run that was drawn is no scenario: %v", err)
	}
	options := runner.Options{Seed: seed, Mutant: c.space.Mutant, SkipHash: true}
	if c.space.Bank {
		options.MaxSearchSteps, _ = patience()
	}
	report, err := c.lab.Run(context.Background(), scenario, options)
	must(t, err)
	for _, v := range report.Verdicts {
		if !wrong(v) || c.space.Bank && v.Status == verdict.Unknown {
			continue
		}
		c.failed = &scenarios.Failure{Scenario: scenario.Name, Verdict: v, Seed: seed, Mutant: c.space.Mutant, Document: scenario}
		t.Logf("%s", render.English(v.Detail))
		// A run that rapid shrinks must fail with the same message, so the message has
		// nothing that varies between runs.
		t.Fatalf("%s is %s: see %s and %s", v.Property, v.Status, c.scenarioFile(), c.traceFile())
	}
	c.done++
	if c.space.Bank && report.Inconclusive() {
		c.undecided++
	}
	c.struck += len(report.Runs[0].Faults)
	for _, op := range report.Runs[0].History {
		if op.Outcome == history.OK {
			c.succeeded++
		}
	}
}

// wrong reports whether a verdict fails a check. An unknown verdict on progress does not, nor
// one for want of answers: the drawn faults may have left no quorum.
func wrong(v verdict.Verdict) bool {
	return !v.AsExpected && (v.Status == verdict.Violated || v.Property != property.Termination && v.Property != property.Happens)
}
