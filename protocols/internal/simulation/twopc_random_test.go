package simulation

import (
	"testing"

	"quorumlab/protocols/commit/twopc"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestTwoPCRandomBanks runs bank transfers under random faults. All invariants must hold, the history
// must be linearizable, and every transaction must be decided after the last fault (ac5).
func TestTwoPCRandomBanks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: twopc.Protocol(), Bank: true, Nodes: []int{2, 3, 4, 5}, Faults: sim.FaultClasses(),
		Parameters: map[string][]string{
			"presume": {"abort", "commit", "nothing"}, "inquiry": {"coordinator", "cooperative"},
			"vote_timeout": {"1", "2", "4", "8"}, "doubt_after": {"1", "3", "6"}, "retry": {"1", "2", "4"},
			"snapshot_every": {"0", "1", "5", "50"},
		},
	})
}
