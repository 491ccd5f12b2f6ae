package labtest

import (
	"context"
	"flag"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/scenarios"
	"quorumlab/scenarios/internal/sweep"
	"quorumlab/sim"
	"quorumlab/sim/render"
	"quorumlab/sim/watchdog"
)

// Space describes the runs of a property test. Only Protocol is required: the runs are then those of the command `sweep`.
// Each other field fixes a part of them, as --set does.
type Space struct {
	// Protocol is the protocol under test.
	Protocol protocols.Protocol
	// Parameters lists the values to draw from for some of the protocol's parameters.
	Parameters map[string][]string
	// Nodes lists the cluster sizes to draw from.
	Nodes []int
	// Faults limits the kinds of fault. Those that the protocol does not tolerate are never drawn (protocols.Capabilities).
	Faults []sim.FaultClass
	// Mutant is the name of a known bug to plant in all nodes, or "" for none.
	Mutant string
	// DrawOverrides, if not nil, returns further settings for a run with the given number of nodes, which is 0 if Nodes is
	// empty. Each has the form path=value, as in "expect.all.linearizable=any".
	DrawOverrides func(t *rapid.T, nodes int) []string
}

// Check is a property test of a protocol, built on pgregory.net/rapid. Each of its checks (-rapid.checks) draws a seed, and
// executes the run that a sweep generates from it. The test fails if a run misses its expectations, or if the runs show
// nothing, because no operation succeeded. A failure is shrunk, and saved as a scenario and a trace beside rapid's own
// file, in testdata/rapid/TEST.
func Check(t rapid.TB, space Space) {
	t.Helper()
	defer watchdog.InTest(&space.Protocol)()
	checkIn(t, newLab(t, space.Protocol), space)
}

func checkIn(t rapid.TB, lab *scenarios.Lab, space Space) {
	t.Helper()
	p := &propertyTest{lab: lab, space: &space, folder: failureFolder("rapid", t.Name())}
	p.runs = sweep.NewSeries(p.lab.Runner, space.Protocol.Name, space.Mutant)
	faults, err := space.faultOverrides()
	must(t, err)
	defer func() {
		if err := p.saveFailure(t); err != nil {
			t.Errorf("cannot save the failure: %v", err)
		}
	}()
	rapid.Check(t, func(t *rapid.T) { p.checkOneRun(t, faults) })
	report := p.runs.Report()
	if want := requestedChecks(); report.Done < want {
		t.Fatalf("only %d of %d runs passed", report.Done, want)
	}
	if why := report.Inconclusive(); !why.IsZero() {
		t.Fatalf("the test is inconclusive: %s", render.English(why))
	}
	logHints(t, report)
}

// propertyTest holds the state of Check.
type propertyTest struct {
	lab   *scenarios.Lab
	space *Space
	runs  *sweep.Series
	// folder is where a failure is saved.
	folder string
	// failure is the most recent failing run. Once rapid has finished shrinking, it is the smallest.
	failure *scenarios.Failure
}

// requestedChecks returns how many checks rapid's flags ask for.
func requestedChecks() uint64 {
	checks, err := strconv.ParseUint(flag.Lookup("rapid.checks").Value.String(), 10, 64)
	if err != nil {
		panic(err) // rapid defines the flag as an integer.
	}
	if testing.Short() {
		checks /= 5 // rapid does the same.
	}
	return checks
}

// seeds are drawn bit by bit, because rapid's integers favour small values, which would repeat.
var seeds = rapid.Custom(func(t *rapid.T) (seed uint64) {
	for range 32 {
		if seed *= 2; rapid.Bool().Draw(t, "bit") {
			seed++
		}
	}
	return seed + 1
})

// checkOneRun draws and executes one run, and fails t if it misses its expectations.
func (p *propertyTest) checkOneRun(t *rapid.T, faults []string) {
	seed := seeds.Draw(t, "seed")
	overrides := slices.Concat(faults, p.space.drawOverrides(t))
	if p.failure != nil && seed != p.failure.Seed {
		return // A smaller seed gives no smaller run. Rapid shrinks the overrides, and saveFailure the run.
	}
	failure, err := p.runs.Add(context.Background(), seed, overrides)
	must(t, err)
	if failure != nil {
		p.failure = failure
		t.Logf("%s", describeFailure(*failure))
		// rapid accepts a smaller run only if it fails with the same message, so this omits the detail.
		t.Fatalf("%s is %s: see %s and %s", failure.Property, failure.Status, p.scenarioFile(), p.traceFile())
	}
}

// drawOverrides returns the settings of one run, apart from its faults.
func (s *Space) drawOverrides(t *rapid.T) (overrides []string) {
	for _, name := range slices.Sorted(maps.Keys(s.Parameters)) {
		overrides = append(overrides, "parameters."+name+"="+rapid.SampledFrom(s.Parameters[name]).Draw(t, name))
	}
	nodes := 0
	if len(s.Nodes) > 0 {
		nodes = rapid.SampledFrom(s.Nodes).Draw(t, "nodes")
		overrides = append(overrides, fmt.Sprint("cluster.nodes=", nodes))
	}
	if s.DrawOverrides != nil {
		overrides = append(overrides, s.DrawOverrides(t, nodes)...)
	}
	return overrides
}

// faultOverrides returns the setting for s.Faults, or nothing if they are no limit.
func (s *Space) faultOverrides() ([]string, error) {
	can := s.Protocol.DefaultCapabilities()
	var listed []string
	isLimited := false
	for _, kind := range sim.FaultClasses() {
		switch {
		case !can.Tolerates(string(kind)) || kind == sim.FaultEdit: // Crashes bring edits, and those by name leave only safety to check.
		case slices.Contains(s.Faults, kind):
			listed = append(listed, string(kind))
		default:
			isLimited = s.Faults != nil
		}
	}
	switch unknown := slices.IndexFunc(s.Faults, func(kind sim.FaultClass) bool { return !slices.Contains(sim.FaultClasses(), kind) }); {
	case unknown >= 0:
		return nil, fmt.Errorf("Space.Faults names %q, but the kinds of fault are %v", s.Faults[unknown], sim.FaultClasses())
	case !isLimited:
		return nil, nil
	case listed == nil:
		return nil, fmt.Errorf("Space.Faults names no fault that %s tolerates\n  hint: leave it out, and all of those are drawn", s.Protocol.Name)
	}
	return []string{"swarm.faults=[" + strings.Join(listed, ", ") + "]"}, nil
}

// logHints logs which checks the protocol does not get, and what it would have to add.
func logHints(t rapid.TB, report *scenarios.SweepReport) {
	t.Helper()
	for _, hint := range report.Hints {
		t.Logf("%s", render.English(hint))
	}
}
