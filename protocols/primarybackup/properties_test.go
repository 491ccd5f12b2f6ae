package primarybackup_test

import (
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/protocols/primarybackup"
	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
)

// TestPropertiesWithoutTakeover: while nobody takes over, reads that ask the
// primary are linearizable in either mode, whatever strikes, and the nodes serve
// again once all is repaired.
func TestPropertiesWithoutTakeover(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol:   primarybackup.Protocol(),
		Parameters: map[string][]string{"replication": {"sync", "async"}, "snapshot_every": {"1000", "3", "0"}},
		Nodes:      []int{2, 3, 1},
		Faults:     spec.FaultKinds(),
		Liveness:   12 * time.Second,
	})
}

// TestPropertiesWithTakeover: whatever is lost when a node takes over, what
// every mode promises holds.
func TestPropertiesWithTakeover(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: primarybackup.Protocol(),
		Parameters: map[string][]string{
			"replication": {"sync", "async"}, "wait": {"all", "alive"}, "reads": {"confirmed", "local"},
			"takeover": {"timeout"}, "takeover_after": {"10", "2"}, "snapshot_every": {"1000", "3", "0"},
		},
		Nodes:  []int{2, 3, 4},
		Faults: spec.FaultKinds(),
		Expect: map[string]spec.Verdict{property.Linearizable: spec.Any},
	})
}

// TestPropertiesOfWaitingForAll: where every write waits for all nodes a takeover
// loses nothing, and a primary that is cut off has nothing to answer that others do not
// know.
func TestPropertiesOfWaitingForAll(t *testing.T) {
	labtest.Check(t, waitingForAll())
}

// TestPropertiesOfLostDisks: the same while one disk is lost, and an empty one or an
// older copy takes its place.
func TestPropertiesOfLostDisks(t *testing.T) {
	space := waitingForAll()
	space.Faults = []spec.FaultKind{spec.FaultDisk}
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
		Faults: spec.FaultKinds(),
	}
}
