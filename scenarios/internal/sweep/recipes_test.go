package sweep

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
)

// The test executes only the runs that have a mutant's application, because the others take most of
// the time and cannot find it.
func TestGeneratedRunsFindBugsOfApplications(t *testing.T) {
	r := newTestLab(t)
	for protocol, applications := range map[string]map[string]string{
		"raft": {
			"resource-without-fence": "resource", "delete-without-owner-check": "lock", "lease-without-drift": "lock", "job-shard-kept": "job",
			"tcc-empty-cancel-forgotten": "bank", "outbox-after-write": "bank", "revision-skipped": "subscriber",
		},
		"zookeeper": {"registry-unwatched": "balancer", "zookeeper-latest-probe-only": "lock", "zookeeper-expiry-postponed": "lock"},
	} {
		generator, err := r.NewGenerator(protocol, nil)
		if err != nil {
			t.Fatal(err)
		}
		missing := slices.DeleteFunc(r.Catalog.Mutants(), func(m protocols.Mutant) bool { return applications[m.Name] == "" })
		for seed := uint64(1); len(missing) > 0 && seed < 2000; seed++ {
			drawn, err := generator.Draw(seed)
			if err != nil {
				t.Fatal(err)
			}
			run := &drawn.Scenario.Runs[0]
			fails := func(mutant string) bool {
				s, report := &sweeper{runner: r, options: &Options{Mutant: mutant, Shard: Shard{1, 1}}}, newReport()
				if err := s.runGenerated(t.Context(), generator, seed, report); err != nil {
					t.Fatal(err)
				}
				return len(report.Failed) > 0
			}
			isAboutRecipe := run.Cluster.Tick == 100*time.Millisecond
			missing = slices.DeleteFunc(missing, func(m protocols.Mutant) bool {
				return isAboutRecipe && run.Applications[applications[m.Name]] != nil && fails(m.Name) && !fails("")
			})
		}
		for _, m := range missing {
			t.Errorf("no generated run of %s finds %s", protocol, m.Name)
		}
	}
}
