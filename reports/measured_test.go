package reports

import (
	"slices"
	"testing"

	"quorumlab/checker/verdict"
	"quorumlab/scenarios/builtin"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// Real runs are measured exactly as simulated ones. Here a simulation stands in for the real server, so the rows must be equal.
func TestRealRowsAreMeasuredLikeSimulatedOnes(t *testing.T) {
	lab, err := builtin.NewLab()
	if err != nil {
		t.Fatal(err)
	}
	rows, err := ComparisonRows(lab, []string{predictedID})
	if err != nil {
		t.Fatal(err)
	}
	rows[0].Phases = rows[0].Phases[:1]
	m, err := Collect(t.Context(), lab, rows, []uint64{1}, nil)
	if err != nil {
		t.Fatal(err)
	}
	scenario, name, err := m.RealScenario(lab, 1)
	if err != nil {
		t.Fatal(err)
	}
	run := &scenario.Runs[slices.IndexFunc(scenario.Runs, func(r spec.Run) bool { return r.Name == name })]
	result, err := lab.Execute(t.Context(), scenario, run, runner.Options{Seed: 1, SkipHash: true})
	if err != nil {
		t.Fatal(err)
	}
	m.AddRealRuns(t.Context(), "", []*runner.Result{result}, nil)
	dead := *result
	dead.History = nil
	m.AddRealRuns(t.Context(), "dead", []*runner.Result{&dead}, nil)
	partition := m.Summarize("quorumlab report", "").Partition
	if !partition[2].NotMeasured.Has("report.measured.unhealthy") {
		t.Errorf("a server that has never answered has the row %+v", partition[2])
	}
	simulated, real := partition[0], partition[slices.IndexFunc(partition, func(r PartitionRow) bool { return r.IsReal })]
	if real.Answered != simulated.Answered || real.Answered[1].Answered == 0 || real.Failover.Median != simulated.Failover.Median || real.Linearizable != verdict.Holds {
		t.Errorf("the real row is %+v, and the simulated one %+v", real, simulated)
	}
}
