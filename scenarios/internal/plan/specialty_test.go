package plan_test

import (
	"slices"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/internal/sweep"
	"quorumlab/scenarios/runner"
)

// Random faults seldom last long enough to expose these bugs, so a sweep depends on the specialties.
func TestSpecialtiesExposeTheirBugs(t *testing.T) {
	const maxRuns = 25
	r, err := runner.New(builtin.Kits()...)
	if err != nil {
		t.Fatal(err)
	}
	g, err := r.NewGenerator("raft", nil)
	if err != nil {
		t.Fatal(err)
	}
	fails := func(seed uint64, mutant string) bool {
		report, err := sweep.Run(t.Context(), r, sweep.Options{Protocols: []string{"raft"}, From: seed, To: seed, Jobs: 1, Mutant: mutant})
		if err != nil {
			t.Fatal(err)
		}
		return len(report.Failed) > 0
	}
	for mutant, seeds := range map[string][]uint64{
		"raft-leader-never-gives-way": g.SeedsOf(plan.GrayNode, maxRuns),
		"raft-lease-without-drift":    g.SeedsOf(plan.LeaseExpiry, maxRuns),
	} {
		if at := slices.IndexFunc(seeds, func(seed uint64) bool { return fails(seed, mutant) }); at < 0 {
			t.Errorf("%s: %d runs have passed", mutant, maxRuns)
		} else if fails(seeds[at], "") {
			t.Errorf("%s: seed %d fails without the mutant too", mutant, seeds[at])
		}
	}
}

// A snapshot of many keys takes more round trips than a slow run lasts. Only slow runs name liveness.
func TestRunsWithManyKeysAreNotSlow(t *testing.T) {
	r, err := runner.New(builtin.Kits()...)
	if err != nil {
		t.Fatal(err)
	}
	g, err := r.NewGenerator("raft", nil)
	if err != nil {
		t.Fatal(err)
	}
	for _, seed := range g.SeedsOf(plan.ManyKeys, 300) {
		run, err := g.Draw(seed)
		if err != nil {
			t.Fatal(err)
		}
		if run.Scenario.Runs[0].Expect.Properties[property.Liveness] != "" {
			t.Errorf("seed %d: the run is slow", seed)
		}
	}
}
