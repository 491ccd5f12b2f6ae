package reports

import (
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Real runs are measured exactly as simulated ones. Here a simulation stands in for the real server, so the rows must be equal.
func TestRealRowsAreMeasuredLikeSimulatedOnes(t *testing.T) {
	lab, err := scenarios.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := ComparisonRows(lab, []string{predictedID})
	if err != nil {
		t.Fatal(err)
	}
	m, err := Collect(t.Context(), lab, rows, []uint64{1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	scenario, name, err := m.RealScenario()
	if err != nil {
		t.Fatal(err)
	}
	run := &scenario.Runs[slices.IndexFunc(scenario.Runs, func(r spec.Run) bool { return r.Name == name })]
	result, err := lab.Execute(t.Context(), scenario, run, runner.Options{Seed: 1, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	m.AddRealRuns(t.Context(), "", []*runner.Result{result})
	partition := m.Summarize("quorumlab report", "").Partition
	simulated, real := partition[0], partition[slices.IndexFunc(partition, func(r PartitionRow) bool { return r.IsReal })]
	if real.Answered != simulated.Answered || real.Answered[1].Answered == 0 || real.Failover.Median != simulated.Failover.Median || real.Linearizable != verdict.Holds {
		t.Errorf("the real row is %+v, and the simulated one %+v", real, simulated)
	}
}
