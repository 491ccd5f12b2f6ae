package simulation

import (
	"testing"

	"quorumlab/protocols/commit/threepc"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestThreePCRandomBanks runs bank transfers under random faults. All invariants must hold, the history
// must be linearizable, and every transaction must be decided after the last fault (ac5).
func TestThreePCRandomBanks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: threepc.Protocol(), Bank: true, Nodes: []int{2, 3, 4, 5}, Faults: sim.FaultClasses(),
		Parameters: map[string][]string{
			"termination": {"quorum", "e3pc"}, "timeout": {"2", "3", "4", "5"},
			"snapshot_every": {"0", "1", "5", "50"},
		},
	})
}
