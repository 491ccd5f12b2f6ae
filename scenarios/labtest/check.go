package labtest

import (
	"context"
	"flag"
	"slices"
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
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/watchdog"
)

// Space describes the random runs that a property-based test generates: the protocol, its
// parameters, the cluster sizes and the faults. Only Protocol is required.
type Space struct {
	// Protocol is the protocol under test.
	Protocol protocols.Protocol
	// Parameters lists the values to draw from for each protocol parameter. Parameters that are
	// not listed have their defaults.
	Parameters map[string][]string
	// Nodes lists the cluster sizes to draw from. If it is empty, the cluster has three nodes.
	Nodes []int
	// Faults lists the kinds of fault to inject. If it is nil, they are crashes and partitions. An
	// empty slice that is not nil means no faults.
	Faults []sim.FaultClass
	// Liveness is the time after the last repair within which every healthy node must serve. If it is
	// 0, progress is not required.
	Liveness time.Duration
	// Expect overrides the expected result of properties, which otherwise must hold.
	Expect map[string]string
	// Mutant is the name of a known bug to plant in all nodes, or "" for none.
	Mutant string
	// Bank makes the clients transfer money between keys, and extends the run so that every
	// transaction gets decided. Such histories are slow to check, so a few verdicts may be unknown.
	Bank bool
	// DrawRequest, if not nil, takes the place of the protocol's Service.Draw, so that rapid shrinks the requests too.
	DrawRequest func(t *rapid.T, number int) protocols.Command
	// DrawOverrides, if not nil, returns changes to the scenario of a run with the given number of nodes, before its random faults
	// and operations are generated. Each has the form path=value, as for --set. The faults of a timeline that they set are kept.
	DrawOverrides func(t *rapid.T, nodes int) []string
}

// Check is a property-based test of a protocol, built on pgregory.net/rapid. It generates random
// runs with the cluster sizes and faults that the given Space describes, and fails the test if one
// does not meet its expectations. The flag -rapid.checks sets the number of runs. The smallest
// failing scenario and its trace are saved next to rapid's own failure file, in
// testdata/rapid/TEST. Check also fails if the runs showed nothing, because no operation succeeded
// or no fault took effect.
func Check(t rapid.TB, space Space) {
	t.Helper()
	if len(space.Nodes) == 0 {
		space.Nodes = []int{3}
	}
	if space.Faults == nil {
		space.Faults = []sim.FaultClass{sim.FaultCrash, sim.FaultPartition}
	}
	defer watchdog.InTest(&space.Protocol)()
	p := &propertyTest{lab: newLab(t, space.Protocol), space: &space, folder: failureFolder("rapid", t.Name())}
	defer func() {
		if err := p.saveFailure(t); err != nil {
			t.Errorf("cannot save the failure: %v", err)
		}
	}()
	rapid.Check(t, p.checkOneRun)
	if want := requestedChecks(); p.passed < want {
		t.Errorf("only %d of %d runs passed", p.passed, want)
	}
	if _, maxUndecided := bankLimits(); p.undecided > maxUndecided {
		t.Errorf("%d of %d runs have an unknown verdict", p.undecided, p.passed)
	}
	if p.isVacuous() {
		t.Errorf("%d runs show nothing: %d operations succeeded, %d faults took effect", p.passed, p.succeeded, p.faults)
	}
}

// propertyTest holds the state of one property-based test of a protocol, across all of its random
// runs.
type propertyTest struct {
	lab   *scenarios.Lab
	space *Space
	// folder is where a failure is saved.
	folder string
	// failure is the most recent failing run. Once the property-testing library rapid has finished
	// shrinking, it is the smallest failing run.
	failure *scenarios.Failure
	// passed counts the runs that did not fail, and undecided those of them with an unknown verdict.
	passed, undecided int
	// succeeded and faults count the successful operations and the effective faults of those runs.
	succeeded, faults int
}

// isVacuous reports whether the test's random runs so far prove nothing, because no operation has
// succeeded, or no fault has taken effect although faults were requested.
func (p *propertyTest) isVacuous() bool {
	return p.succeeded == 0 || p.faults == 0 && len(p.space.Faults) > 0
}

// requestedChecks returns how many random test cases the property-testing library rapid will
// generate, according to its command-line flags.
func requestedChecks() int {
	checks, err := strconv.Atoi(flag.Lookup("rapid.checks").Value.String())
	if err != nil {
		panic(err) // rapid defines the flag as an integer.
	}
	if testing.Short() {
		checks /= 5 // rapid does the same.
	}
	return checks
}

// bankLimits returns two limits for randomized tests of money transfers, some of whose histories
// take a minute to check for linearizability. maxSearchSteps limits the checker's search in each
// run. maxUndecided is how many runs may hit that limit before the test fails. A quick test, with
// fewer than 100 runs, gets fewer search steps and tolerates a larger share of undecided runs.
func bankLimits() (maxSearchSteps, maxUndecided int) {
	checks := requestedChecks()
	if checks >= 100 {
		return checker.DefaultMaxSearchSteps, checks / 10
	}
	return 500_000, checks/4 + 2
}

// checkOneRun generates one random run of the protocol, simulates it, and fails t if a property
// does not have its expected verdict.
func (p *propertyTest) checkOneRun(t *rapid.T) {
	seed := rapid.Uint64().Draw(t, "seed")
	scenario, err := p.drawScenario(t, seed)
	if err != nil {
		t.Fatalf("the drawn scenario is invalid: %v", err)
	}
	options := scenarios.RunOptions{Seed: seed, Mutant: p.space.Mutant, SkipHash: true, Refine: true}
	if p.space.Bank {
		options.MaxSearchSteps, _ = bankLimits()
	}
	report, err := p.lab.Run(context.Background(), scenario, options)
	must(t, err)
	for _, v := range report.Verdicts {
		if !failsCheck(v) || p.space.Bank && v.Status == verdict.Unknown {
			continue
		}
		p.failure = &scenarios.Failure{Scenario: scenario.Name, Verdict: v, Seed: seed, Mutant: p.space.Mutant, Document: scenario}
		t.Logf("%s", render.English(v.Detail))
		// rapid accepts a smaller run only if it fails with the same message, so this omits the detail.
		t.Fatalf("%s is %s: see %s and %s", v.Property, v.Status, p.scenarioFile(), p.traceFile())
	}
	p.passed++
	if p.space.Bank && report.Inconclusive() {
		p.undecided++
	}
	p.faults += len(report.Runs[0].Faults)
	for _, op := range report.Runs[0].History {
		if op.Outcome == history.OK {
			p.succeeded++
		}
	}
}

// failsCheck reports whether the verdict v should fail a property-based test. Any verdict that the
// scenario did not expect fails the test, with one exception: the status "unknown" is tolerated for
// liveness, the final reads and events that are required to occur, because the random faults may
// have left no quorum.
func failsCheck(v verdict.Verdict) bool {
	needsQuorum := slices.Contains([]string{property.Liveness, property.FinalReads, property.Happens}, v.Property)
	return !v.AsExpected && (v.Status == verdict.Violated || !needsQuorum)
}
