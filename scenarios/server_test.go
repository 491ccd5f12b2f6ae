package scenarios_test

import (
	"bytes"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/network/wasi"
	"quorumlab/protocols/external/realserver"
	"quorumlab/scenarios"
)

// serverLab returns a lab that compiles the real server once, when it first runs it.
var serverLab = sync.OnceValues(func() (*scenarios.Lab, error) {
	lab, err := scenarios.NewLab()
	if err != nil {
		return nil, err
	}
	return lab.WithPrograms(new(wasi.Host).Open), nil
})

// longServerLab returns serverLab, or skips the test unless the long form is asked for.
func longServerLab(t *testing.T) *scenarios.Lab {
	t.Helper()
	if !effort.Long() {
		t.Skip("compiling the real server takes minutes; set QUORUMLAB_LARGE=1")
	}
	lab, err := serverLab()
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

// TestRealServerRunsAreScenarios checks that every generated run can be written and read again, and
// that the overrides for the protocol become the program's settings.
func TestRealServerRunsAreScenarios(t *testing.T) {
	lab, err := serverLab()
	if err != nil {
		t.Fatal(err)
	}
	for seed := range uint64(20) {
		scenario, err := lab.Generate(realserver.Name, seed, "protocol=zookeeper-paxos", "parameters.alpha=5")
		if err != nil {
			t.Fatal(err)
		}
		read, err := lab.Parse("folder/run.json", strings.NewReader(scenario.Canonical))
		if err != nil {
			t.Fatalf("seed %d: %v", seed, err)
		}
		if p := read.Runs[0].Program; p.Path != realserver.Program || p.Settings["protocol"] != "zookeeper-paxos" || p.Settings["alpha"] != "5" {
			t.Fatalf("seed %d has the program %+v", seed, p)
		}
	}
}

// TestRealServerNeedsGo checks that a missing toolchain is an error with a hint.
func TestRealServerNeedsGo(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, err := new(wasi.Host).Open(realserver.Program); err == nil || !strings.Contains(err.Error(), "hint: install Go") {
		t.Errorf("got the error %v", err)
	}
}

// TestRealServerSweep checks that the real server passes a sweep that exercises all its invariants.
func TestRealServerSweep(t *testing.T) {
	options := scenarios.SweepOptions{Protocols: []string{realserver.Name}, From: 1, To: 40, Jobs: runtime.GOMAXPROCS(0)}
	report, err := longServerLab(t).Sweep(t.Context(), options)
	if err != nil {
		t.Fatal(err)
	}
	for _, f := range report.Failed {
		t.Errorf("quorumlab run generated:server --seed %d: %s: %v", f.Seed, f.Property, f.Detail)
	}
	if len(report.NeverTested) > 0 || !report.Inconclusive().IsZero() {
		t.Errorf("never exercised: %v; inconclusive: %v", report.NeverTested, report.Inconclusive())
	}
}

// TestRealServerReplays checks that a seed gives the same steps twice, and that its trace replays.
func TestRealServerReplays(t *testing.T) {
	lab := longServerLab(t)
	scenario, err := lab.Generate(realserver.Name, 1, "cluster.nodes=3")
	if err != nil {
		t.Fatal(err)
	}
	var trace bytes.Buffer
	first, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1, Trace: &trace})
	if err != nil {
		t.Fatal(err)
	}
	second, err := lab.Replay(t.Context(), &trace)
	if err != nil {
		t.Fatal(err)
	}
	if a, b := first.Runs[0].Hash, second.Runs[0].Hash; a == "" || a != b {
		t.Errorf("the hashes are %q and %q", a, b)
	}
}

// TestRealServerFailureShrinks checks that the loss of synced writes is noticed, and that the
// faults which do not matter are removed from such a failure.
func TestRealServerFailureShrinks(t *testing.T) {
	lab := longServerLab(t)
	scenario, err := lab.Parse("lost.yaml", strings.NewReader(`
name: lost
protocol: {program: "quorumlab:server", disk: true, streams: true}
cluster: {nodes: 1}
timeline:
  - {at: 500ms, pause: n1, for: 100ms}
  - {at: 700ms, disk: n1, slow: 20ms, for: 100ms}
  - {at: 1s, disk: n1, older: 900ms, unnoticed: true}
  - {at: 1100ms, restart: n1}
until: 1500ms
`))
	if err != nil {
		t.Fatal(err)
	}
	report, err := lab.Sweep(t.Context(), scenarios.SweepOptions{Scenarios: []*scenarios.Scenario{scenario}, From: 1, To: 1})
	if err != nil {
		t.Fatal(err)
	}
	at := slices.IndexFunc(report.Failed, func(f scenarios.Failure) bool { return f.Property == "disk-prefix" })
	if at < 0 {
		t.Fatalf("the failures are %v", report.Failed)
	}
	shrunk, err := lab.Shrink(t.Context(), report.Failed[at], nil)
	if err != nil {
		t.Fatal(err)
	}
	if timeline := shrunk.Failure.Document.Runs[0].Timeline; len(timeline) > 2 {
		t.Errorf("the shrunk timeline is %v", timeline)
	}
}
