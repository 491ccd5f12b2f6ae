package simulation

import (
	"fmt"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols/commit/paxoscommit"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestPaxosCommitRandomBanks runs bank transfers under random faults. All invariants must hold, the history
// must be linearizable, and every transaction must be decided after the last fault (ac5).
func TestPaxosCommitRandomBanks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: paxoscommit.Protocol(), Bank: true, Nodes: []int{2, 3, 4, 5}, Faults: sim.FaultClasses(),
		Parameters: map[string][]string{
			"faults": {"0"}, "variant": {"plain", "faster"}, "timeout": {"2", "3", "4", "5"},
			"snapshot_every": {"0", "1", "5", "50"},
		},
		DrawOverrides: func(t *rapid.T, nodes int) []string {
			return []string{fmt.Sprint("parameters.faults=", rapid.IntRange(0, (nodes-1)/2).Draw(t, "faults"))}
		},
	})
}
