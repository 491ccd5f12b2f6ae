package zab_test

import (
	"testing"
	"time"

	"quorumlab/protocols/zab"
	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
)

// TestProperties: whatever strikes, with linearizable reads Zab is linearizable
// and breaks none of its invariants, and once all is repaired it serves again.
func TestProperties(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: zab.Protocol(), Parameters: parameters(), Nodes: []int{3, 5, 4, 1, 2}, Faults: spec.FaultKinds(),
		Liveness: 12 * time.Second,
	})
}

// TestPropertiesOfLostDisks: the same while disks are lost, and empty ones or older
// copies take their place.
func TestPropertiesOfLostDisks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: zab.Protocol(), Parameters: parameters(), Nodes: []int{3, 5, 4},
		Faults: []spec.FaultKind{spec.FaultDisk}, Liveness: 14 * time.Second,
	})
}

// parameters are those that the property tests draw from.
func parameters() map[string][]string {
	return map[string][]string{
		"counterMax": {"4294967295", "5"}, "snapCount": {"10000", "3"}, "commitLogCount": {"500", "1"},
		"sessionTimeout": {"600", "3"}, "snapChunk": {"65536", "128"},
	}
}
