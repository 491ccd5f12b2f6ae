package runner

import (
	"context"
	"strings"
	"testing"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
)

// listAppendScenario has list-append transactions during a partition. REPLICATION is a placeholder.
const listAppendScenario = `
name: listed
protocol: primarybackup
parameters: {replication: REPLICATION, takeover: timeout, takeover_after: 5}
cluster: {tick: 100ms}
workload:
  script:
    - {at: 12s, client: c2, transaction: [{read: k1}, {read: k2}, {append: k1, element: mine}, {read: k1}]}
  random: {from: 1s, until: 9s, rate: 5/s, keys: 2, mix: {transaction: 1}}
timeline:
  - {at: 3s, partition: {isolate: n1}, for: 4s}
until: 15s
expect:
  all:
    read-committed: any
    happens: [{operation: transaction, outcome: ok, count: "> 40"}]
`

// List-append transactions are recorded with the lists that they read. They are always checked
// against the strictest isolation level, and against others on request.
func TestTransactionsOnLists(t *testing.T) {
	lab := newTestLab(t)
	for replication, want := range map[string]verdict.Status{"sync": verdict.Holds, "async": verdict.Violated} {
		scenario := parseScenario(t, lab, strings.ReplaceAll(listAppendScenario, "REPLICATION", replication))
		report, err := lab.Run(context.Background(), scenario, Options{Seed: 3})
		if err != nil {
			t.Fatal(err)
		}
		byProperty := map[string]verdict.Verdict{}
		for _, v := range report.Verdicts {
			byProperty[v.Property] = v
		}
		strict := byProperty["strict-serializable"]
		if strict.Status != want || strict.IsVacuous() || byProperty["read-committed"].Status == "" || byProperty["serializable"].Status != "" {
			t.Errorf("%s: %+v, %+v", replication, strict, byProperty["read-committed"])
		}
		if !byProperty[property.Linearizable].IsVacuous() || byProperty[property.Happens].Status != verdict.Holds {
			t.Errorf("%s: %+v, %+v", replication, byProperty[property.Linearizable], byProperty[property.Happens])
		}
		ops, moments := report.Runs[0].History, report.Runs[0].OperationSteps
		over := map[uint64]bool{}
		for i := range ops {
			over[moments[i].Return] = true
		}
		if strict.Status == verdict.Violated && (!over[strict.Step] || strict.Operation == 0) {
			t.Errorf("%s is violated at %d, with operation %d", strict.Property, strict.Step, strict.Operation)
		}
		last := ops[len(ops)-1]
		if last.Kind != history.Txn || len(last.MicroOps) != 4 || len(last.MicroOps[3].Out) != len(last.MicroOps[0].Out)+1 {
			t.Errorf("the last is %+v", last)
		}
	}
}

// Random transactions contain reads, vary in length, and never append the same element twice.
func TestTransactionsAreDrawn(t *testing.T) {
	scenario := parseScenario(t, newTestLab(t), strings.ReplaceAll(listAppendScenario, "REPLICATION", "sync"))
	run := workload.Generate(scenario.Runs[0], 7)
	seen, reads, longest := map[spec.ListStep]bool{}, 0, 0
	for _, o := range run.Script {
		if o.Kind != spec.Transaction || o.Key != "" || len(o.Lists) == 0 {
			t.Fatalf("drawn: %+v", o)
		}
		longest = max(longest, len(o.Lists))
		for _, step := range o.Lists {
			if step.Element == "" {
				reads++
			} else if seen[step] {
				t.Errorf("%+v is drawn twice", step)
			}
			seen[step] = true
		}
	}
	if reads == 0 || longest != 4 {
		t.Errorf("%d reads, %d steps at most", reads, longest)
	}
}
