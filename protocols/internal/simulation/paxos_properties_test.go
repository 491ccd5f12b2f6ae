package simulation

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"quorumlab/protocols/paxos"
	"quorumlab/scenarios/labtest"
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
		DrawOverrides: drawDrifts,
	})
}

// drawDrifts returns overrides that repeatedly change the rate of every clock, by at most a tenth.
func drawDrifts(t *rapid.T, nodes int) (overrides []string) {
	drift := rapid.SampledFrom([]string{"-10%", "10%", "0%", "5%"})
	var timeline []string
	for node := 1; node <= nodes; node++ {
		overrides = append(overrides, fmt.Sprintf("cluster.clocks.n%d.drift=%s", node, drift.Draw(t, "drift")))
		for _, at := range []string{"5s", "8s"} {
			timeline = append(timeline, fmt.Sprintf("{at: %s, clock: n%d, drift: %s}", at, node, drift.Draw(t, "drift")))
		}
	}
	return append(overrides, "timeline=["+strings.Join(timeline, ", ")+"]")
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
