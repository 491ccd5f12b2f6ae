package plan_test

import (
	"testing"

	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
)

// A combination that the protocol rejects is silently drawn again, so a value that must fit others might never occur.
func TestValuesThatDependOnOthersAreDrawn(t *testing.T) {
	const seeds, runsMin = 300, 6
	r, err := runner.New(builtin.Kits()...)
	if err != nil {
		t.Fatal(err)
	}
	for protocol, wanted := range map[string][]string{
		"primarybackup": {"wait=alive", "wait=1", "wait=2"},
		"quorumstore":   {"r=local_quorum", "r=each_quorum", "w=local_quorum", "w=each_quorum", "n=a:3,b:2", "n=3"},
	} {
		g, err := r.NewGenerator(protocol, nil)
		if err != nil {
			t.Fatal(err)
		}
		runs := map[string]int{}
		for seed := range uint64(seeds) {
			run, err := g.Draw(seed)
			if err != nil {
				t.Fatal(err)
			}
			for name, value := range run.Scenario.Runs[0].Parameters {
				runs[name+"="+value]++
			}
		}
		for _, setting := range wanted {
			if runs[setting] < runsMin {
				t.Errorf("%s: %d of %d runs have %s, want at least %d", protocol, runs[setting], seeds, setting, runsMin)
			}
		}
	}
}
