package simulation

import (
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols/paxos"
	"quorumlab/scenarios/labtest"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// paxosParameters returns the parameter values that the property tests draw from.
func paxosParameters() map[string][]string {
	return map[string][]string{
		"reads": {"index", "log"}, "prevote": {"on", "off"}, "alpha": {"64", "1", "5"},
		"batch": {"64", "1"}, "pipeline": {"8", "1"}, "snapshot": {"1000", "3"}, "retain": {"200", "0"},
		"part": {"65536", "100"}, "session": {"0", "10"}, "electionTimeout": {"5", "2"},
	}
}

// otherFaults returns all kinds of fault except membership changes.
func otherFaults() []sim.FaultClass {
	return slices.DeleteFunc(sim.FaultClasses(), func(kind sim.FaultClass) bool {
		return kind == sim.FaultMembership
	})
}

// TestPaxosProperties checks that under random faults Paxos is linearizable, keeps its invariants, and
// serves again once the faults are repaired.
func TestPaxosProperties(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: paxos.Protocol(), Parameters: paxosParameters(), Nodes: []int{3, 5, 4, 1, 2}, Faults: otherFaults(),
		Liveness: 14 * time.Second,
	})
}

// TestPaxosPropertiesOfMembers checks the properties of TestPaxosProperties while the members change.
func TestPaxosPropertiesOfMembers(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: paxos.Protocol(), Parameters: paxosParameters(), Nodes: []int{3, 5, 4, 2}, Faults: sim.FaultClasses(),
		Liveness: 14 * time.Second,
	})
}

// TestPaxosPropertiesOfLostDisks checks the properties of TestPaxosProperties while disks are often lost or
// damaged, and the members change.
func TestPaxosPropertiesOfLostDisks(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: paxos.Protocol(), Parameters: paxosParameters(), Nodes: []int{3, 5, 4}, Liveness: 14 * time.Second,
		Faults: []sim.FaultClass{sim.FaultDisk, sim.FaultMembership},
	})
}

// TestPaxosPropertiesOfLeases checks that lease reads are linearizable when clock rates vary within the
// drift bound, while nodes crash, disks are lost and members change.
func TestPaxosPropertiesOfLeases(t *testing.T) {
	parameters := paxosParameters()
	parameters["reads"] = []string{"lease"}
	parameters["lease"], parameters["drift"] = []string{"2", "1", "8"}, []string{"10%"}
	faults := slices.DeleteFunc(sim.FaultClasses(), func(kind sim.FaultClass) bool {
		return kind == sim.FaultClock
	})
	labtest.Check(t, labtest.Space{
		Protocol: paxos.Protocol(), Parameters: parameters, Nodes: []int{3, 5, 4, 2}, Faults: faults,
		Shape: func(t *rapid.T, run *spec.Run) { driftWithin(t, run, 100_000) },
	})
}

// driftWithin adds faults that repeatedly change the rate of every clock, by at most the given
// number of parts per million.
func driftWithin(t *rapid.T, run *spec.Run, most int) {
	for _, node := range run.Cluster.Nodes {
		for _, at := range []time.Duration{0, 5 * time.Second, 8 * time.Second} {
			drift := int64(rapid.SampledFrom([]int{-most, most, 0, most / 2}).Draw(t, "drift"))
			if at == 0 {
				clock := run.Cluster.Clocks[node.Name]
				clock.Drift = drift
				run.Cluster.Clocks[node.Name] = clock
				continue
			}
			run.Timeline = append(run.Timeline, spec.Entry{
				At: at, Action: spec.ClockFault{Node: spec.Target{Node: node.ID}, Drift: &drift},
			})
		}
	}
}

// TestPaxosPropertiesOfFlexibleQuorums checks the properties of TestPaxosProperties for any quorum sizes in
// which phase 1 and phase 2 quorums intersect.
func TestPaxosPropertiesOfFlexibleQuorums(t *testing.T) {
	for _, quorums := range [][2]string{{"4", "2"}, {"2", "4"}, {"5", "1"}, {"1", "5"}} {
		t.Run("q1="+quorums[0]+" q2="+quorums[1], func(t *testing.T) {
			parameters := paxosParameters()
			parameters["q1"], parameters["q2"] = quorums[:1], quorums[1:]
			parameters["reads"] = []string{"index", "lease"}
			faults := slices.DeleteFunc(otherFaults(), func(kind sim.FaultClass) bool {
				return kind == sim.FaultClock // a clock that is set breaks leases
			})
			labtest.Check(t, labtest.Space{Protocol: paxos.Protocol(), Parameters: parameters, Nodes: []int{5}, Faults: faults})
		})
	}
}

// TestPaxosPropertiesOfTheSynod checks safety, but not progress, when every node proposes, with one slot
// or many.
func TestPaxosPropertiesOfTheSynod(t *testing.T) {
	labtest.Check(t, labtest.Space{
		Protocol: paxos.Protocol(),
		Parameters: map[string][]string{
			"proposers": {"all"}, "backoff": {"on", "off"}, "slots": {"0", "1", "20"}, "alpha": {"64", "2"},
		},
		Nodes:  []int{3, 2, 5},
		Faults: sim.FaultClasses(),
	})
}
