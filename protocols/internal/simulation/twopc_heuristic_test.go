package simulation

import (
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/scenarios/labtest"
)

// A heuristic decision breaks atomicity by design, so no default model of `check` can have one. These models check
// the other invariants, with a crash during an fsync.
func TestHeuristicDecisionsKeepTheOtherInvariants(t *testing.T) {
	p := twopc.Protocol()
	p.Lab.Mutants = nil
	p.Lab.Invariants = slices.DeleteFunc(p.Lab.Invariants, func(i protocols.Invariant) bool {
		return slices.Contains([]string{"ac1", "ac2", "ac3", "conservation"}, i.Name)
	})
	for _, presume := range []string{"nothing", "abort", "commit"} {
		for _, heuristic := range []string{"commit", "abort"} {
			labtest.Explore(t, p, "rules=on nodes=2 disks=any timers=1 contacts=own losses=0 edits=0", "presume="+presume, "heuristic="+heuristic)
		}
	}
}
