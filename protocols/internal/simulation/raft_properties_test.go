package simulation

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols/raft"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

func raftParameters(reads string) map[string][]string {
	return map[string][]string{
		"reads": {reads}, "prevote": {"on", "off"}, "membership": {"joint", "single"}, "electionTimeout": {"5", "3"},
		"batch": {"64", "1"}, "pipeline": {"8", "1"}, "snapshot": {"10000", "3"}, "retain": {"500", "0"},
		"chunk": {"65536", "1000"}, // The large values of an overload would take smaller chunks too many round trips.
	}
}

func faultsBut(kind sim.FaultClass) []sim.FaultClass {
	return slices.DeleteFunc(sim.FaultClasses(), func(k sim.FaultClass) bool { return k == kind })
}

// TestRaftProperties checks that Raft is linearizable and keeps its invariants under random faults, and
// that it serves again once the faults end.
func TestRaftProperties(t *testing.T) {
	for name, space := range map[string]labtest.Space{
		"all faults": {Parameters: raftParameters("index"), Nodes: []int{3, 5, 4, 1, 2}, Faults: sim.FaultClasses()},
		"lost disks": {Parameters: raftParameters("index"), Nodes: []int{3, 5, 4}, Faults: []sim.FaultClass{sim.FaultDisk}},
		"leases":     {Parameters: raftParameters("lease"), Nodes: []int{3, 5, 2}, Faults: faultsBut(sim.FaultClock)},
	} {
		space.Protocol, space.Liveness = raft.Protocol(), 14*time.Second
		t.Run(name, func(t *testing.T) { labtest.Check(t, space) })
	}
}
