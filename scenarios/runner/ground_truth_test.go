package runner

import (
	"context"
	"slices"
	"testing"
	"time"

	"quorumlab/sim"
)

// truthScenario loses one write when the isolated primary A is rolled back, and ends with C down.
const truthScenario = `
name: truth
protocol: primarybackup
parameters: {replication: async, reads: local, takeover: timeout, takeover_after: 5}
cluster: {nodes: [A, B, C], tick: 100ms}
links: {delay: 5ms, client-delay: 1ms}
clients: [{name: a, at: A, timeout: 1s}, {name: b, at: B, timeout: 1s}, {name: c, at: C, timeout: 1s}]
until: 12s
timeline:
  - {at: 2s, partition: {isolate: A}, for: 4s}
  - {at: 9s, crash: C}
workload:
  script:
    - {at: 1s, client: a, write: x, value: both}
    - {at: 3s, client: a, write: y, value: old}   # on the side that will be rolled back
    - {at: 4s, client: b, write: z, value: new}
    - {at: 8s, client: b, read: y}
    - {at: 9s, client: c, read: y}
`

func TestGroundTruth(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, truthScenario)
	result, err := lab.Execute(context.Background(), scenario, &scenario.Runs[0], Options{Seed: 1, GroundTruth: true})
	if err != nil {
		t.Fatal(err)
	}
	truth := result.GroundTruth
	if want := []int{2}; !slices.Equal(truth.Lost, want) || !truth.LostKnown {
		t.Errorf("lost are %v, want %v: what A alone had", truth.Lost, want)
	}
	if keepers := truth.Owners["x"]; !slices.Equal(keepers, []string{"A", "B"}) {
		t.Errorf("x is kept by %v, want A and B, which run at the end", keepers)
	}
	answered := 0
	for _, r := range truth.Requests {
		if r.Answered {
			answered++
		}
	}
	if len(truth.Requests) != 4 || answered != 4 {
		t.Errorf("requests are %v, want four, all answered; C is down for the fifth", truth.Requests)
	}
	if len(result.Faults) != 2 {
		t.Fatalf("faults are %+v, want two", result.Faults)
	}
	cut, crash := result.Faults[0], result.Faults[1]
	if cut.Kind != sim.FaultPartition || cut.Open || cut.From != 2*time.Second || cut.To != 6*time.Second ||
		len(cut.Groups) != 2 || !slices.Equal(cut.Groups[0], []string{"B", "C"}) || !slices.Equal(cut.Groups[1], []string{"A"}) {
		t.Errorf("the cut is %+v", cut)
	}
	if crash.Kind != sim.FaultCrash || crash.Node != "C" || !crash.Open || crash.To != 12*time.Second {
		t.Errorf("the crash is %+v", crash)
	}
}
