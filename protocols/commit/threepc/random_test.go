package threepc_test

import (
	"testing"

	"quorumlab/protocols/commit/threepc"
	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
)

// TestRandomBanks: under random faults all invariants hold and what clients see is
// linearizable; once the faults are over everything is decided (ac5).
func TestRandomBanks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: threepc.Protocol(), Bank: true, Nodes: []int{2, 3, 4, 5}, Faults: spec.FaultKinds(),
		Parameters: map[string][]string{
			"termination": {"quorum", "e3pc"}, "timeout": {"2", "3", "4", "5"},
			"snapshot_every": {"0", "1", "5", "50"},
		},
	})
}
