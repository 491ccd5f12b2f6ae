package runner

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// scene is one run of a tiny scenario that a test looks into.
type scene struct {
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

// head is the top of a tiny scenario: some lines of YAML follow it.
func head(protocol string, nodes int) string {
	return fmt.Sprintf("{name: tiny, title: tiny, protocol: %s, cluster: {nodes: %d, tick: 100ms}, until: 12s, ", protocol, nodes)
}

// newScene prepares the first run of a scenario, written in flow style.
func newScene(t testing.TB, text string, options Options) *scene {
	t.Helper()
	lab, err := New(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	s := &scene{TB: t, lab: lab}
	if s.scenario, err = lab.Parse("tiny.yaml", strings.NewReader(text)); err != nil {
		t.Fatal(err)
	}
	run := workload.Generate(s.scenario.Runs[0], options.Seed)
	if s.Execution, err = lab.prepare(s.scenario, &run, options); err != nil {
		t.Fatal(err)
	}
	return s
}

// at lets a test look at the world at an instant: after what the timeline does
// then.
func (s *scene) at(instant time.Duration, look func()) {
	s.probes = append(s.probes, probe{instant, look})
}

// play runs to the end.
func (s *scene) play() {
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

// judged plays a scenario as Execute does and returns what it showed.
func judged(t testing.TB, text string, options Options) *Result {
	t.Helper()
	s := newScene(t, text, options)
	result, err := s.lab.Execute(context.Background(), s.scenario, &s.scenario.Runs[0], options)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// judgedAs returns the verdict on a property and subject; "" is the first.
func judgedAs(t testing.TB, result *Result, property, subject string) verdict.Verdict {
	t.Helper()
	for _, v := range result.Verdicts {
		if v.Property == property && (subject == "" || v.Subject == subject) {
			return v
		}
	}
	t.Fatalf("no verdict on %s %q in %+v", property, subject, result.Verdicts)
	return verdict.Verdict{}
}

// unreachable lists the ordered pairs that are cut.
func (s *scene) unreachable() string {
	var cut []string
	for _, p := range network.All(len(s.run.Cluster.Nodes)) {
		if !s.sim.World.Network.Reachable(p.From, p.To) {
			cut = append(cut, fmt.Sprintf("%d%d", p.From, p.To))
		}
	}
	return strings.Join(cut, " ")
}

// steps is an observer made of a function.
type steps func(w *sim.World, step *sim.Step)

func (f steps) Observe(w *sim.World, step *sim.Step) { f(w, step) }

func parsed(t testing.TB, lab *Runner, text string) []*spec.Scenario {
	t.Helper()
	scenario, err := lab.Parse("text.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return []*spec.Scenario{scenario}
}

func newTestLab(t testing.TB) *Runner {
	t.Helper()
	lab, err := New(catalog.All())
	if err != nil {
		t.Fatal(err)
	}
	return lab
}

// recording returns what the recorder has observed so far.
func (s *scene) recording() *checker.Recording { return s.recorder.Finish(s.sim.Steps, nil) }
