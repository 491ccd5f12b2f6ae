package programs

import (
	"bytes"
	"runtime"
	"slices"
	"strings"
	"sync"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/network/server/nodeconfig"
	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/wasi"
	"quorumlab/scenarios"
	"quorumlab/scenarios/builtin"
)

// serverLab returns a lab that compiles the real server once, when it first runs it.
var serverLab = sync.OnceValues(func() (*scenarios.Lab, error) {
	lab, err := builtin.NewLab()
	if err != nil {
		return nil, err
	}
	return lab.With(Kit(newHost().Open))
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

// TestRealServerRefusesWrongSettings checks that a wrong override is an error which quotes it, before
// the server is compiled.
func TestRealServerRefusesWrongSettings(t *testing.T) {
	lab, err := serverLab()
	if err != nil {
		t.Fatal(err)
	}
	for overrides, want := range map[string]string{
		"protocol=nonsense":                  "expected zookeeper, zookeeper-paxos or zab",
		"protocol={program:node.wasm}":       "draws `protocol` itself",
		"parameters.alpah=5":                 `did you mean "alpha"?`,
		"parameters.alpha=5 protocol=zab":    "a parameter of the protocol zookeeper-paxos",
		"parameters.alpha=many":              "expected a number",
		"parameters.syncLimit=0":             "expected a number of ticks",
		"parameters.readOnly=maybe":          "expected one of no, yes",
		"parameters.q1=3 cluster.nodes=2":    "the members [1 2]",
		"protocol.settings.segmentBytes=0":   "expected a whole number",
		"protocol.settings.tightLimits=very": "expected true or false",
	} {
		_, err := lab.Generate(realserver.Name, 1, strings.Fields(overrides)...)
		if err == nil || !strings.Contains(err.Error(), want) || !strings.Contains(err.Error(), "--set "+strings.Fields(overrides)[0]) {
			t.Errorf("%s: got the error %v, want one with %q", overrides, err, want)
		}
	}
	if realserver.Tick != nodeconfig.DefaultTick {
		t.Errorf("parameters are validated for a tick of %v, but the server's is %v", realserver.Tick, nodeconfig.DefaultTick)
	}
}

// TestRealServerRunsFitParameters checks that a run expects only what the fixed parameters promise,
// and that it has a limit of steps.
func TestRealServerRunsFitParameters(t *testing.T) {
	lab, err := serverLab()
	if err != nil {
		t.Fatal(err)
	}
	for _, test := range []struct {
		override               string
		isLive, isLinearizable bool
	}{
		{"parameters.alpha=5", true, true},
		{"parameters.reads=local", true, false},
		{"parameters.syncLimit=200", false, true},
		{"parameters.slots=3", false, true},
	} {
		scenario, err := lab.Generate(realserver.Name, 1, test.override)
		if err != nil {
			t.Fatal(err)
		}
		run := scenario.Runs[0]
		isLive, isLinearizable := run.Liveness > 0, run.Expect.Properties[property.Linearizable] != expect.Any
		if isLive != test.isLive || isLinearizable != test.isLinearizable || run.MaxSteps == 0 {
			t.Errorf("%s: the run has the liveness limit %v and %d steps, and expects %v", test.override, run.Liveness, run.MaxSteps, run.Expect.Properties)
		}
	}
}

// TestRealServerObeysParameters checks that a parameter reaches the protocol inside the server. With
// a single slot, Paxos has no room for the clients' writes.
func TestRealServerObeysParameters(t *testing.T) {
	lab := longServerLab(t)
	const text = `
name: slots
protocol: {program: "quorumlab:server", disk: true, streams: true}
cluster: {nodes: 1}
until: 3s
`
	for slots, wantsWrite := range map[string]bool{"0": true, "1": false} {
		scenario, err := lab.Parse("slots.yaml", strings.NewReader(text), "protocol=zookeeper-paxos", "parameters.slots="+slots)
		if err != nil {
			t.Fatal(err)
		}
		result, err := lab.Run(t.Context(), scenario, scenarios.RunOptions{Seed: 1})
		if err != nil {
			t.Fatal(err)
		}
		isWrite := func(op history.Operation) bool { return op.Kind == history.Write && op.Outcome == history.OK }
		if hasWrite := slices.ContainsFunc(result.Runs[0].History, isWrite); hasWrite != wantsWrite {
			t.Errorf("slots=%s: a write has succeeded: %t, want %t", slots, hasWrite, wantsWrite)
		}
	}
}

// TestRealServerNeedsGo checks that a missing toolchain is an error with a hint.
func TestRealServerNeedsGo(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	if _, err := newHost().Open(realserver.Program); err == nil || !strings.Contains(err.Error(), "hint: install Go") {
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

func newHost() *wasi.Host { return &wasi.Host{Builtins: NewRuntime().Builtins} }
