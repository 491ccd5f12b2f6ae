package sweep

import (
	"context"
	"math"
	"slices"
	"testing"
	"testing/fstest"

	"quorumlab/checker/effort"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

// Each mutant still violates its property with its recorded seed, and that seed passes without the
// mutant. `quorumlab sweep --mutants all` does the full search.
func TestMutantsAtTheirSeeds(t *testing.T) {
	lab, recorded := catalogRunner(t), 0
	for _, m := range catalog.All().Mutants() {
		if m.Seed == 0 {
			continue
		}
		if recorded++; recorded%effort.Of(8, 5, 1) != 0 {
			continue
		}
		t.Run(m.Name, func(t *testing.T) {
			if m.Seed > uint64(m.Seeds) || m.Seeds > 2000 {
				t.Errorf("seed %d, of a budget of %d: want at most 2000", m.Seed, m.Seeds)
			}
			scenario, err := lab.LoadBuiltin(m.Scenario)
			if err != nil {
				t.Fatal(err)
			}
			found, err := findFailures(context.Background(), lab, scenario, runner.Options{Seed: m.Seed, Mutant: m.Name, SkipHash: true})
			if err != nil {
				t.Fatal(err)
			}
			if !slices.ContainsFunc(found, func(f Failure) bool { return f.Property == m.Property }) {
				t.Errorf("seed %d of %s does not break %s any more (but %d others); quorumlab sweep --mutants %s finds another seed",
					m.Seed, m.Scenario, m.Property, len(found), m.Name)
			}
			if control, err := findFailures(context.Background(), lab, scenario, runner.Options{Seed: m.Seed, SkipHash: true}); err != nil || len(control) > 0 {
				t.Errorf("without the mutant: %v, %+v", err, control)
			}
		})
	}
	if recorded < 2 {
		t.Errorf("of %d mutants a seed is recorded", recorded)
	}
}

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
