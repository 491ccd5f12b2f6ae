package simulation

import (
	"testing"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/primarybackup"
	"quorumlab/scenarios/labtest"
	"quorumlab/sim"
)

// TestPrimaryBackupPropertiesWithoutTakeover checks that without takeover confirmed reads are linearizable under
// random faults, and that the nodes serve again once the faults are repaired.
func TestPrimaryBackupPropertiesWithoutTakeover(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol:   primarybackup.Protocol(),
		Parameters: map[string][]string{"replication": {"sync", "async"}, "snapshot_every": {"1000", "3", "0"}},
		Nodes:      []int{2, 3, 1},
		Faults:     sim.FaultClasses(),
		Liveness:   12 * time.Second,
	})
}

// TestPrimaryBackupPropertiesWithTakeover checks that the invariants common to all modes hold, even when a
// takeover loses writes.
func TestPrimaryBackupPropertiesWithTakeover(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: primarybackup.Protocol(),
		Parameters: map[string][]string{
			"replication": {"sync", "async"}, "wait": {"all", "alive"}, "reads": {"confirmed", "local"},
			"takeover": {"timeout"}, "takeover_after": {"10", "2"}, "snapshot_every": {"1000", "3", "0"},
		},
		Nodes:  []int{2, 3, 4},
		Faults: sim.FaultClasses(),
		Expect: map[string]string{property.Linearizable: expect.Any},
	})
}

// TestPrimaryBackupPropertiesOfWaitingForAll checks that with wait=all a takeover loses no acknowledged write,
// and a partitioned primary returns no stale value.
func TestPrimaryBackupPropertiesOfWaitingForAll(t *testing.T) {
	labtest.Check(t, waitingForAll())
}

// TestPrimaryBackupPropertiesOfLostDisks checks the properties of TestPrimaryBackupPropertiesOfWaitingForAll while one disk
// is replaced by an empty disk or an older copy.
func TestPrimaryBackupPropertiesOfLostDisks(t *testing.T) {
	space := waitingForAll()
	space.Faults = []sim.FaultClass{sim.FaultDisk}
	labtest.Check(t, space)
}

// TestPrimaryBackupPropertiesOfAnyKBackups checks that with wait=k every new primary has all acknowledged writes.
func TestPrimaryBackupPropertiesOfAnyKBackups(t *testing.T) {
	space := waitingForAll()
	space.Protocol.Lab.Invariants = append(space.Protocol.Lab.Invariants, protocols.StandardInvariants("durability", "prefix")...)
	space.Parameters["wait"] = []string{"1", "2"}
	space.Nodes = []int{3, 4, 5}
	space.Expect = map[string]string{"linearizable": "any"} // A deposed primary confirms stale reads.
	labtest.Check(t, space)
}

func waitingForAll() labtest.Space {
	return labtest.Space{
		Protocol: primarybackup.Protocol(),
		Parameters: map[string][]string{
			"replication": {"sync"}, "wait": {"all"}, "takeover": {"timeout"}, "takeover_after": {"10", "2"},
			"snapshot_every": {"1000", "3", "0"},
		},
		Nodes:  []int{2, 3, 4},
		Faults: sim.FaultClasses(),
	}
}
