package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
)

// testRun is an execution of a small scenario whose state a test can inspect.
type testRun struct {
	testing.TB
	lab      *Runner
	scenario *spec.Scenario
	*Execution
	// probes are the functions that play calls during the run.
	probes []probe
}

// probe is a function that inspects a run at a given time.
type probe struct {
	at      time.Duration
	inspect func()
}

// scenarioHead returns the beginning of a small scenario in YAML's flow style. The caller adds more
// keys and the closing brace.
func scenarioHead(protocol string, nodes int) string {
	return fmt.Sprintf("{name: tiny, title: tiny, protocol: %s, cluster: {nodes: %d, tick: 100ms}, until: 12s, ", protocol, nodes)
}

// newTestRun parses a scenario and prepares its first run.
func newTestRun(t testing.TB, text string, options Options) *testRun {
	t.Helper()
	lab := newTestLab(t)
	s := &testRun{TB: t, lab: lab}
	var err error
	if s.scenario, err = lab.Parse("tiny.yaml", strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	run := workload.Generate(s.scenario.Runs[0], options.Seed)
	if s.Execution, err = lab.prepare(s.scenario, &run, options); err != nil {
		t.Fatal(err)
	}
	return s
}

// at schedules a function to be called at a virtual time, after the timeline's entries for that
// time.
func (s *testRun) at(instant time.Duration, look func()) {
	s.probes = append(s.probes, probe{instant, look})
}

// play executes the run to its end, and calls the functions that were scheduled with at.
func (s *testRun) play() {
	s.Helper()
	slices.SortStableFunc(s.probes, func(a, b probe) int { return cmp.Compare(a.at, b.at) })
	for _, p := range s.probes {
		if err := s.nemesis.RunUntil(context.Background(), p.at); err != nil {
			s.Fatal(err)
		}
		p.inspect()
	}
	if err := s.nemesis.RunUntil(context.Background(), s.run.Until); err != nil {
		s.Fatal(err)
	}
}

// runScenario parses a scenario, and executes and checks its first run.
func runScenario(t testing.TB, text string, options Options) *Result {
	t.Helper()
	s := newTestRun(t, text, options)
	result, err := s.lab.Execute(context.Background(), s.scenario, &s.scenario.Runs[0], options)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// findVerdict returns the verdict on a property and subject, or the property's first verdict if
// subject is "". It fails the test if there is none.
func findVerdict(t testing.TB, result *Result, property, subject string) verdict.Verdict {
	t.Helper()
	for _, v := range result.Verdicts {
		if v.Property == property && (subject == "" || v.Subject == subject) {
			return v
		}
	}
	t.Fatalf("no verdict on %s %q in %+v", property, subject, result.Verdicts)
	return verdict.Verdict{}
}

// unreachable returns the directed links that are cut, as text.
func (s *testRun) unreachable() string {
	var cut []string
	for _, p := range network.All(len(s.run.Cluster.Nodes)) {
		if !s.sim.World.Network.Reachable(p.From, p.To) {
			cut = append(cut, fmt.Sprintf("%d%d", p.From, p.To))
		}
	}
	return strings.Join(cut, " ")
}

// parseScenario parses a scenario, and fails the test on an error.
func parseScenario(t testing.TB, lab *Runner, text string) *spec.Scenario {
	t.Helper()
	scenario, err := lab.Parse("text.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return scenario
}

func loadBuiltin(t testing.TB, name string) *spec.Scenario {
	t.Helper()
	scenario, err := newTestLab(t).LoadBuiltin(name)
	if err != nil {
		t.Fatal(err)
	}
	return scenario
}

// sharedLab makes one runner for all tests, because building its codecs takes milliseconds.
var sharedLab = sync.OnceValues(func() (*Runner, error) { return New(BuiltinKits()...) })

// newTestLab returns a runner for the built-in protocols, which the caller must not modify.
func newTestLab(t testing.TB) *Runner {
	t.Helper()
	lab, err := sharedLab()
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

// recording returns what the recorder has observed so far.
func (s *testRun) recording() *record.Recording { return s.recorder.Finish(s.sim.Steps, nil) }

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}
