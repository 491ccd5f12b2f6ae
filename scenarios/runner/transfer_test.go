package runner

import (
	"context"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
)

// bankScenario has clients that transfer money between accounts.
const bankScenario = `
name: bank
protocol: zab
initial: {k1: 100, k2: 100, k3: 5}
workload:
  script:
    - {at: 6s, client: c1, transfer: {from: k3, to: k1, amount: 500}}
  random: {from: 5s, until: 9s, rate: 10/s, keys: 3, mix: {transfer: 2, read: 1}}
until: 12s
expect:
  all:
    linearizable: holds
    availability: {n1: {transfer: 100%}}
    happens:
      - {operation: transfer, outcome: ok, count: "> 60"}
`

// A transfer is checked as one operation on two keys. Random transfers can be written out as a
// scenario like other operations.
func TestTransfers(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, bankScenario)
	run := workload.Generate(scenario.Runs[0], 3)
	for i := range run.Script {
		o := &run.Script[i]
		if o.Kind == spec.Transfer && (o.To == o.Key || o.To == "" || o.Amount < 1) {
			t.Errorf("drawn: %+v", o)
		}
	}
	report, err := lab.Run(context.Background(), scenario, Options{Seed: 3})
	if err != nil {
		t.Fatal(err)
	}
	for _, v := range report.Verdicts {
		if !v.AsExpected {
			t.Errorf("%+v", v)
		}
	}
	moved, refused := 0, 0
	for i := range report.Runs[0].History {
		switch op := &report.Runs[0].History[i]; {
		case op.Kind != history.Transfer:
		case op.Swapped:
			moved++
		case op.Amount == 500 && op.Outcome == history.OK:
			refused++
		}
	}
	if moved == 0 || refused != 1 {
		t.Errorf("%d moved, %d refused", moved, refused)
	}
}
