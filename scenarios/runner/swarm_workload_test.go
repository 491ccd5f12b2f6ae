package runner

import (
	"testing"
	"time"

	"quorumlab/scenarios/spec"
)

// TestSwarmsExtendTheWorkload checks that scripted clients keep issuing operations like their own
// during the fault phase, and no others except deletes.
func TestSwarmsExtendTheWorkload(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, `name: script
protocol: zab
until: 30s
clients: [{name: teller, at: n1}, {name: clerk, at: n2}]
initial: {ann: 9, kim: 9}
workload:
  script:
    - {at: 1s, client: teller, transfer: {from: ann, to: kim, amount: 1}}
    - {at: 2s, client: clerk, read: ann}
    - {at: 2s, client: clerk, write: note, value: v}
swarm: {faults: [crash], from: 4s, until: 12s}
`)
	deletes := 0
	for seed := range uint64(20) {
		asked := map[spec.OperationKind]int{}
		for _, o := range lab.Swarm(scenario.Runs[0], seed).Script[3:] {
			if o.At < 4*time.Second || o.At >= 12*time.Second {
				t.Errorf("seed %d: an operation at %v, where there are no faults", seed, o.At)
			}
			teller, transfer := o.Client == 1, o.Kind == spec.Transfer
			note := o.Kind == spec.Write || o.Kind == spec.Delete
			if teller != transfer || note != (o.Key == "note") {
				t.Errorf("seed %d: %+v is like nothing in the script", seed, o)
			}
			asked[o.Kind]++
		}
		deletes += asked[spec.Delete]
		asked[spec.Write] += asked[spec.Delete]
		for _, kind := range []spec.OperationKind{spec.Transfer, spec.Read, spec.Write} {
			if asked[kind] < 5 {
				t.Errorf("seed %d: %d %s", seed, asked[kind], kind.Plural())
			}
		}
	}
	if deletes == 0 {
		t.Error("nobody deletes")
	}
	if len(scenario.Runs[0].Random) > 0 {
		t.Error("the scenario itself has changed")
	}
}
