package simulation

import (
	"fmt"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols/quorumstore"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestQuorumStorePropertiesOfTheRegister checks that with write-back, intersecting quorums and no retries at
// other nodes, every key is linearizable under random faults, and the nodes serve again after
// repair.
func TestQuorumStorePropertiesOfTheRegister(t *testing.T) {
	labtest.Check(t, register(sim.FaultClasses()...))
}

// TestQuorumStorePropertiesOfLostDisks checks the properties of TestQuorumStorePropertiesOfTheRegister while one disk is
// replaced by an empty disk or an older copy.
func TestQuorumStorePropertiesOfLostDisks(t *testing.T) {
	labtest.Check(t, register(sim.FaultDisk))
}

func register(faults ...sim.FaultClass) labtest.Space {
	return labtest.Space{
		Protocol: quorumstore.Protocol(),
		Parameters: map[string][]string{
			"r": {"2", "3"}, "w": {"2", "3"}, "read_repair": {"on", "off"}, "sync_every": {"20", "0"},
			"snapshot_every": {"1000", "3", "0"}, "handoff_after": {"1", "5"},
		},
		Nodes:    []int{3, 5, 4},
		Faults:   faults,
		Liveness: 12 * time.Second,
		// A retry at another node is another write of the same value.
		DrawOverrides: func(t *rapid.T, _ int) []string {
			return []string{fmt.Sprintf("clients=[{count: %d, timeout: 500ms, retry: []}]", rapid.IntRange(1, 4).Draw(t, "clients"))}
		},
	}
}

// TestQuorumStorePropertiesOfOtherModes checks that for any quorum sizes and conflict rule, acknowledged
// versions are on disk and the nodes serve again after repair.
func TestQuorumStorePropertiesOfOtherModes(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: quorumstore.Protocol(),
		Parameters: map[string][]string{
			"conflicts": {"lww", "siblings", "logical"}, "sloppy": {"on", "off"}, "writeback": {"off", "on"},
			"r": {"1", "2"}, "w": {"1", "2"}, "sync_every": {"20", "5"}, "snapshot_every": {"1000", "3"},
		},
		Nodes:    []int{3, 5, 4},
		Faults:   sim.FaultClasses(),
		Liveness: 12 * time.Second,
		Expect:   map[string]string{property.Linearizable: expect.Any},
	})
}
