package simulation

import (
	"testing"
	"time"

	"quorumlab/protocols/zab"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestProperties checks that Zab is linearizable and keeps its invariants under all kinds of fault,
// and that it serves again once the faults end.
func TestProperties(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: zab.Protocol(), Parameters: parameters(), Nodes: []int{3, 5, 4, 1, 2}, Faults: sim.FaultClasses(),
		Liveness: 12 * time.Second,
	})
}

// TestPropertiesOfLostDisks is like TestProperties, but replaces disks by empty ones or older
// copies.
func TestPropertiesOfLostDisks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: zab.Protocol(), Parameters: parameters(), Nodes: []int{3, 5, 4},
		Faults: []sim.FaultClass{sim.FaultDisk}, Liveness: 14 * time.Second,
	})
}

// parameters returns the parameter values that the property tests draw from.
func parameters() map[string][]string {
	return map[string][]string{
		"counterMax": {"4294967295", "5"}, "snapCount": {"10000", "3"}, "commitLogCount": {"500", "1"},
		"sessionTimeout": {"600", "3"}, "snapChunk": {"65536", "128"},
	}
}
