package sweep

import (
	"context"
	"math"
	"testing"
	"testing/fstest"

	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/i18n"
)

// testVariants does mutation testing on copies of a known Zab mutant, each modified by one of the
// given functions.
func testVariants(t *testing.T, jobs int, change ...func(*protocols.Mutant)) []MutantResult {
	t.Helper()
	var wanted []protocols.Mutant
	for _, change := range change {
		m, err := catalog.All().Mutant("zab-ack-before-durable")
		if err != nil {
			t.Fatal(err)
		}
		m.Seeds = 4
		change(&m)
		wanted = append(wanted, m)
	}
	lab := runnerWithZab(t, func(p *protocols.Protocol) { p.Lab.Mutants = wanted })
	report, err := TestMutants(context.Background(), lab, MutationOptions{Mutants: wanted, Jobs: jobs, Progress: func(i18n.Message) {}})
	if err != nil {
		t.Fatal(err)
	}
	return report.Mutants
}

func TestMutationTesting(t *testing.T) {
	for _, jobs := range []int{1, 2} {
		caught := testVariants(t, jobs,
			func(m *protocols.Mutant) { m.Name, m.Property = "direct", "force-order" },
			func(m *protocols.Mutant) { m.Name, m.Property = "another", "total-order" },
			func(m *protocols.Mutant) {
				m.Name, m.Wrap = "none", func(n protocols.Node) protocols.Node { return &panickingNode{Inner: n, Left: math.MaxInt} }
			})
		direct, another, none := caught[0], caught[1], caught[2]
		if !direct.Passed() || direct.Seed != 1 || direct.ViolatedProperty != "force-order" || direct.Counterexample.IsZero() || direct.Steps() > MaxShrunkSteps || !direct.Minimal {
			t.Errorf("a mutant that shows at once: %+v", direct)
		}
		if !another.Passed() || another.ViolatedProperty == "total-order" || another.ViolatedProperty == "" || another.Seed != 1 {
			t.Errorf("a mutant that breaks something else: %+v", another)
		}
		if none.Passed() || none.Found || none.Seed != 4 || !none.ControlFailure.IsZero() {
			t.Errorf("a mutant that errs in nothing: %+v", none)
		}
		if (&MutationReport{Mutants: caught}).Passed() || !(&MutationReport{Mutants: caught[:2]}).Passed() {
			t.Error("the report is not what its mutants are")
		}
	}
}

// A failure that also occurs without the mutant is reported as a failure of the control run.
func TestControlFailureIsReported(t *testing.T) {
	tiny := fstest.MapFS{"tiny.yaml": {Data: []byte(head("zab", 3) + "expect: {all: {happens: [{note: leading, count: \"> 9\"}]}}}")}}
	lab := runnerWithZab(t, func(p *protocols.Protocol) { p.Lab.Scenarios = tiny })
	m := protocols.Mutant{Name: "zab-ack-before-durable", Scenario: "tiny", Seeds: 3}
	report, err := TestMutants(t.Context(), lab, MutationOptions{Mutants: []protocols.Mutant{m}})
	if err != nil || !report.Mutants[0].ControlFailure.Has("check.happens.counted") {
		t.Errorf("%+v, %v", report, err)
	}
}
