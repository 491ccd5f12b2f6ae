package simulation

import (
	"testing"
	"time"

	"quorumlab/protocols/zab"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestZabProperties checks that Zab is linearizable and keeps its invariants under all kinds of fault,
// and that it serves again once the faults end.
func TestZabProperties(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: zab.Protocol(), Parameters: zabParameters(), Nodes: []int{3, 5, 4, 1, 2}, Faults: sim.FaultClasses(),
		Liveness: 12 * time.Second,
	})
}

// TestZabPropertiesOfLostDisks is like TestZabProperties, but replaces disks by empty ones or older
// copies.
func TestZabPropertiesOfLostDisks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: zab.Protocol(), Parameters: zabParameters(), Nodes: []int{3, 5, 4},
		Faults: []sim.FaultClass{sim.FaultDisk}, Liveness: 14 * time.Second,
	})
}

// zabParameters returns the parameter values that the property tests draw from.
func zabParameters() map[string][]string {
	return map[string][]string{
		"counterMax": {"4294967295", "5"}, "snapCount": {"10000", "3"}, "commitLogCount": {"500", "1"},
		"sessionTimeout": {"600", "3"}, "snapChunk": {"65536", "128"},
	}
}
