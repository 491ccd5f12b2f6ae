package generate

import (
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/runner"
)

// Random faults seldom last long enough to expose these bugs, so a sweep depends on the specialties.
func TestSpecialtiesExposeTheirBugs(t *testing.T) {
	r, err := runner.New(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	g, err := New(r, "raft", nil)
	if err != nil {
		t.Fatal(err)
	}
	for mutant, kind := range map[string]specialty{"raft-leader-never-gives-way": grayNode, "raft-lease-without-drift": leaseExpiry} {
		t.Run(mutant, func(t *testing.T) {
			const maxRuns = 25
			for seed, runs := uint64(1), 0; runs < maxRuns; seed++ {
				d := draft{Generator: g, seed: seed}
				if d.drawSpecialty(); d.specialty != kind {
					continue
				}
				runs++
				if !passes(t, g, seed, mutant) {
					if !passes(t, g, seed, "") {
						t.Errorf("seed %d fails without the mutant too", seed)
					}
					return
				}
			}
			t.Errorf("%d runs have passed", maxRuns)
		})
	}
}

// passes reports whether the run of a seed passes with the given mutant, which may be "".
func passes(t *testing.T, g *Generator, seed uint64, mutant string) bool {
	t.Helper()
	run, err := g.Draw(seed)
	if err != nil {
		t.Fatal(err)
	}
	result, err := g.runner.Execute(t.Context(), run.Scenario, &run.Scenario.Runs[0], runner.Options{Seed: seed, Mutant: mutant, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	return !slices.ContainsFunc(result.Verdicts, verdict.Verdict.Fails)
}
