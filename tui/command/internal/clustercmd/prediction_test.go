package clustercmd

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/history"
	"quorumlab/checker/history/historyfile"
	"quorumlab/reports"
	"quorumlab/tui/command/internal/cli"
	"quorumlab/tui/command/internal/labcli"
)

// The same file is simulated, and played on real processes behind links that delay their messages.
func TestReportPredictsTheLatencyOfRealServers(t *testing.T) {
	if !effort.Long() {
		t.Skip("it measures real time")
	}
	dir := t.TempDir()
	const text = `{name: regions, protocol: zab, regions: {east: 1, west: 1, europe: 1}, until: 20s, timeline: [{at: 4s, lead: east}],
  round-trips: {east <-> west: 64ms, east <-> europe: 80ms, west <-> europe: 140ms}, workload: {random: {from: 8s, rate: 4/s, keys: 20}}}`
	if err := os.WriteFile(filepath.Join(dir, "regions.yaml"), []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	run := func(result any, arguments ...string) {
		command := exec.Command(cli.ProgramName, append(arguments, "--json")...)
		command.Dir = dir
		if out, err := command.Output(); err != nil || json.Unmarshal(out, result) != nil {
			t.Fatalf("%v: %v: %s", arguments, err, out)
		}
	}
	var simulated reports.Report
	run(new(any), "torture", "regions.yaml", "--dir", "real")
	run(&simulated, "report", "--scenario", "regions.yaml", "--seeds", "1..5")
	real, _, err := labcli.ReadHistory(filepath.Join(dir, "real/main/history.jsonl"), historyfile.DecodeOptions{})
	if err != nil {
		t.Fatal(err)
	}
	for i := range 3 {
		region := simulated.Rows[0].Phases[0].Sides[i]
		for _, kind := range region.Kinds {
			predicted, measured := *kind.Latency.P50, latencies(real, region.Side, kind.Kind)
			if len(measured) == 0 {
				t.Fatalf("no %s in %s has succeeded", kind.Kind, region.Side)
			}
			// A busy machine raises the median, but hardly the lowest latency.
			lowest, median := measured[0], measured[len(measured)/2]
			t.Logf("%s in %s: %.0f ms predicted; measured at least %.0f ms, with a median of %.0f ms", kind.Kind, region.Side, predicted, lowest, median)
			if predicted < 0.8*lowest || predicted > 1.2*median {
				t.Error("the prediction is off by more than a fifth")
			}
		}
	}
}

// latencies returns those of the successful requests of one kind in a region, in milliseconds and in ascending order.
func latencies(ops history.History, region string, kind history.Kind) (sorted []float64) {
	for _, op := range ops {
		if op.Side == region && op.Kind == kind && op.Outcome == history.OK {
			sorted = append(sorted, float64(op.Return-op.Invoke)/1e6)
		}
	}
	slices.Sort(sorted)
	return sorted
}
