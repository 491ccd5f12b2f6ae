package sweep

import (
	"bytes"
	"context"
	"errors"
	"io"
	"reflect"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/render"
	"quorumlab/sim/trace"
)

// lossyScenario loses an acknowledged write under asynchronous replication. Only a few of its
// faults and operations are needed for that.
const lossyScenario = `{name: lossy, title: lossy, protocol: primarybackup, parameters: {replication: async, takeover: timeout, takeover_after: 5},
	cluster: {nodes: 3, tick: 100ms}, links: {delay: 50ms, stream-timeout: 500ms}, until: 20s,
	clients: [{name: w, at: n1}, {name: r, at: n2, retry: [n3]}],
	workload: {script: [{at: 1s, client: w, write: x, value: 1}, {at: 2s, client: r, read: x}, {at: 3s, client: w, write: y, value: 1},
		{at: 5s, client: w, write: x, value: 2}, {at: 9s, client: r, read: x}, {at: 9s, client: w, read: y}, {at: 11s, client: r, read: y}]},
	timeline: [{at: 1s, say: hello}, {at: 2s, pause: n3, for: 100ms}, {at: 4s, disk: n2, slow: 1ms, for: 9s}, {at: 5s, partition: {isolate: n1}},
		{at: 5100ms, crash: n1, keep: all}, {at: 6s, clock: n3, jump: 1s}, {at: 7s, restart: n2}]}`

// Removing any single fault or operation from a shrunk run makes the failure disappear.
func TestShrinkIsMinimal(t *testing.T) {
	lab := newTestLab(t)
	report, err := Run(context.Background(), lab, Options{Scenarios: parseScenario(t, lab, lossyScenario), From: 1, To: 1, Mode: Scripted})
	if err != nil || len(report.Failed) != 1 {
		t.Fatalf("%+v, %v", report, err)
	}
	var progress []i18n.Message
	shrunk, err := Shrink(context.Background(), lab, report.Failed[0], func(text i18n.Message) { progress = append(progress, text) })
	if err != nil {
		t.Fatal(err)
	}
	t.Logf("%d faults, %d operations, %d tests: %s", shrunk.Faults, shrunk.Operations, shrunk.Tests, render.English(shrunk.Failure.Detail))
	if !shrunk.Minimal || len(progress) == 0 || shrunk.FaultsBefore != 6 || shrunk.OperationsBefore != 7 {
		t.Errorf("%+v, %q", shrunk, progress)
	}
	run := shrunk.Failure.Document.Runs[0]
	if len(run.Timeline) != shrunk.Faults || len(run.Script) != shrunk.Operations || shrunk.Faults == 0 || shrunk.Operations < 2 {
		t.Errorf("%d faults and %d operations, said to be %d and %d", len(run.Timeline), len(run.Script), shrunk.Faults, shrunk.Operations)
	}
	if run.Until >= 20*time.Second {
		t.Errorf("it still ends at %v", run.Until)
	}
	s := &shrinker{runner: lab, ctx: context.Background(), failure: &shrunk.Failure}
	if !s.start(run) {
		t.Fatal("what is left does not fail")
	}
	for i := range len(run.Timeline) + len(run.Script) {
		smaller := run
		if k := i - len(run.Timeline); k < 0 {
			smaller.Timeline = slices.Delete(slices.Clone(run.Timeline), i, i+1)
		} else {
			smaller.Script = slices.Delete(slices.Clone(run.Script), k, k+1)
		}
		if s.try(smaller, 1) {
			t.Fatalf("without item %d it still fails", i)
		}
	}
	checkReplay(t, lab, shrunk.Failure, render.English(shrunk.Failure.Detail))
}

// checkReplay runs the scenario of a failure and replays its trace, and checks that both show the
// same violation. It returns the trace.
func checkReplay(t *testing.T, lab *runner.Runner, failure Failure, detail string) []byte {
	t.Helper()
	var file bytes.Buffer
	options := runner.Options{Seed: failure.Seed, Mutant: failure.Mutant, Trace: &file}
	report, err := lab.Run(context.Background(), failure.Document, options)
	if err != nil {
		t.Fatal(err)
	}
	again, err := lab.Replay(context.Background(), bytes.NewReader(file.Bytes()))
	if err != nil {
		t.Fatal(err)
	}
	if again.Hash != report.Hash || !reflect.DeepEqual(again.Verdicts, report.Verdicts) {
		t.Errorf("the replay showed %+v", again)
	}
	found, err := FailureInTrace(context.Background(), lab, bytes.NewReader(file.Bytes()))
	if err != nil || found.Property != failure.Property || found.Subject != failure.Subject || render.English(found.Detail) != detail {
		t.Errorf("the trace ends in %+v, %v, want %s: %s", found, err, failure.Property, detail)
	}
	return file.Bytes()
}

// The scenario in a Failure reproduces what the sweep saw, with scripted and with random faults.
func TestFailuresOfSweepsReplay(t *testing.T) {
	lab := newTestLab(t)
	scenario, err := lab.LoadBuiltin("zab-leader-crash")
	if err != nil {
		t.Fatal(err)
	}
	report := mustSweep(t, lab, Options{
		Scenarios: []*spec.Scenario{scenario}, From: 1, To: 4, Mutant: "zab-ack-before-durable",
	})
	modes := map[Mode]int{}
	for _, failure := range report.Failed {
		modes[failure.Mode]++
		checkReplay(t, lab, failure, render.English(failure.Detail))
	}
	if modes[Scripted] == 0 || modes[Swarm] == 0 {
		t.Errorf("failures by mode: %v: this shows little", modes)
	}
}

func TestShrinkOfWhatDoesNotFail(t *testing.T) {
	lab := newTestLab(t)
	scenario := parseScenario(t, lab, shortScenario)[0]
	failure := Failure{Scenario: "rare", Run: "main", Property: property.Linearizable, Seed: 1, Document: scenario}
	if _, err := Shrink(context.Background(), lab, failure, nil); err == nil || !strings.Contains(err.Error(), "does not fail in linearizable") {
		t.Errorf("%v", err)
	}
	ctx, cancel := context.WithCancel(context.Background())
	cancel()
	if _, err := Shrink(ctx, lab, failure, nil); !errors.Is(err, context.Canceled) {
		t.Errorf("%v", err)
	}
}

// Replaying a truncated, edited or forged trace returns a problem with a line number, and never a
// report.
func TestReplayOfDamagedTrace(t *testing.T) {
	lab := newTestLab(t)
	var file bytes.Buffer
	if _, err := lab.Run(context.Background(), parseScenario(t, lab, lossyScenario)[0], runner.Options{Seed: 1, Trace: &file}); err != nil {
		t.Fatal(err)
	}
	intact := file.String()
	swap := func(old, new string) string {
		if !strings.Contains(intact, old) {
			t.Fatalf("the trace has no %s", old)
		}
		return strings.Replace(intact, old, new, 1)
	}
	lines := strings.SplitAfter(intact, "\n")
	traces := map[string]string{
		"empty":              "",
		"no trace":           "name: x\n",
		"half a trace":       intact[:len(intact)/2],
		"no end":             strings.Join(lines[:len(lines)-2], ""),
		"a line is missing":  strings.Join(slices.Delete(slices.Clone(lines), 9, 10), ""),
		"a line twice":       strings.Join(slices.Insert(slices.Clone(lines), 9, lines[9]), ""),
		"more behind":        intact + "more\n",
		"another version":    swap(`{"trace":2`, `{"trace":3`),
		"another seed":       swap(`"seed":1`, `"seed":2`),
		"no such run":        swap(`"run":"main"`, `"run":"other"`),
		"no such mutant":     swap(`"seed":1`, `"seed":1,"mutant":"none-such"`),
		"a wrong mutant":     swap(`"seed":1`, `"seed":1,"mutant":"zab-ack-before-durable"`),
		"no scenario":        swap(`"document":{"name"`, `"document":{"nome"`),
		"another protocol":   swap(`"primarybackup"`, `"secondarybackup"`),
		"another verdict":    swap(`"status":"violated"`, `"status":"holds"`),
		"another end":        swap(`{"end":{"steps":`, `{"end":{"steps":1`),
		"another hash":       swap(`"hash":"`, `"hash":"f`),
		"another scenario":   swap(`"50ms"`, `"51ms"`),
		"another node there": swap(`"nodes":["n1"`, `"nodes":["nX"`),
	}
	for name, text := range traces {
		t.Run(name, func(t *testing.T) {
			report, err := lab.Replay(context.Background(), strings.NewReader(text))
			problem, ok := errors.AsType[*trace.Problem](err)
			if !ok || problem.Line < 1 || report != nil {
				t.Fatalf("%+v, %v", report, err)
			}
			if _, err := FailureInTrace(context.Background(), lab, strings.NewReader(text)); err == nil {
				t.Error("it passes for a failure")
			}
		})
	}
	if _, err := lab.Replay(context.Background(), strings.NewReader(intact)); err != nil {
		t.Errorf("the intact trace: %v", err)
	}
}

// Shrinking must keep the partition: being unavailable while cut off is a different failure from
// being unavailable before the first election.
func TestShrinkKeepsTheFault(t *testing.T) {
	lab := newTestLab(t)
	const text = `{name: cut, protocol: zab, clients: [{name: a, at: n1}], until: 12s, expect: {all: {availability: {n1: 100%}}},
		workload: {script: [{at: 10ms, client: a, read: x}, {at: 6s, client: a, write: x, value: 1}]},
		timeline: [{at: 5s, partition: {isolate: n1}, for: 4s}]}`
	report, err := Run(context.Background(), lab, Options{Scenarios: parseScenario(t, lab, text), From: 1, To: 1, Mode: Scripted})
	if err != nil || len(report.Failed) != 1 {
		t.Fatalf("%+v, %v", report, err)
	}
	shrunk, err := Shrink(context.Background(), lab, report.Failed[0], nil)
	if err != nil || shrunk.Faults != 1 || shrunk.Operations != 1 {
		t.Errorf("%+v, %v", shrunk, err)
	}
}

// panickingNode wraps a node and panics after a given number of events.
type panickingNode struct {
	Inner protocols.Node
	// Left is the number of events that the node handles before it panics.
	Left int
}

func (b *panickingNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if b.Left--; b.Left < 0 {
		panic("boom")
	}
	b.Inner.Step(now, event, out)
}

func (b *panickingNode) Unwrap() protocols.Node { return b.Inner }

// If a node panics, the run is checked up to that step, and its trace replays to the same failure.
func TestFailureOfANode(t *testing.T) {
	const text = `liveness: {within: 1s}, workload: {random: {from: 1s, rate: 5/s}}, expect: {all: {convergence: holds,
		availability: {n1: 100%}, waits: [{longest: "< 9s"}], happens: [{note: leading}]}}}`
	lab := runnerWithZab(t, func(p *protocols.Protocol) {
		m := p.Lab.Mutants[0]
		m.Name, m.Wrap = "bomb", func(n protocols.Node) protocols.Node { return &panickingNode{Inner: n, Left: 400} }
		p.Lab.Mutants = []protocols.Mutant{m}
	})
	scenario := parseScenario(t, lab, head("zab", 3)+text)[0]
	var file strings.Builder
	report, err := lab.Run(context.Background(), scenario, runner.Options{Seed: 1, Mutant: "bomb", Trace: &file})
	if err != nil {
		t.Fatal(err)
	}
	result := &report.Runs[0]
	v := report.Verdicts[0]
	failure := result.Failure
	if failure == nil || v.Property != property.NoFailure || v.Status != verdict.Violated || v.Step != failure.Step || !strings.Contains(render.English(v.Detail), "boom") {
		t.Fatalf("%+v, failure %v", v, result.Failure)
	}
	if report.Passed() || result.Steps != failure.Step-1 || result.Duration >= scenario.Runs[0].Until {
		t.Errorf("held %t, %d steps, %v", report.Passed(), result.Steps, result.Duration)
	}
	for _, v := range report.Verdicts[1:] {
		want := verdict.Holds
		switch {
		case slices.Contains([]string{property.Liveness, property.Convergence, property.Availability, property.Waits, property.Happens}, v.Property):
			want = verdict.Unknown
		case v.IsVacuous():
			want = verdict.Vacuous
		}
		if v.Status != want {
			t.Errorf("%+v, want %s", v, want)
		}
	}
	again, err := lab.Replay(context.Background(), strings.NewReader(file.String()))
	if err != nil {
		t.Fatal(err)
	}
	if again.Hash != report.Hash || !reflect.DeepEqual(again.Verdicts, report.Verdicts) {
		t.Errorf("the replay gave %+v", again)
	}
	found, err := FailureInTrace(context.Background(), lab, strings.NewReader(file.String()))
	if err != nil || found.Property != property.NoFailure {
		t.Fatalf("%+v, %v", found, err)
	}
	shrunk, err := Shrink(context.Background(), lab, found, nil)
	if err != nil || shrunk.Operations != 0 || !shrunk.Minimal {
		t.Errorf("%+v, %v", shrunk, err)
	}
}

// A long run with random faults shrinks to a few of them. The result is the same every time, and can
// be read back from its document.
func TestShrinkOfASwarm(t *testing.T) {
	lab := newTestLab(t)
	scenario, err := lab.LoadBuiltin("raft-leader-crash")
	if err != nil {
		t.Fatal(err)
	}
	var failure *Failure
	for seed := uint64(1); failure == nil && seed <= 50; seed++ {
		options := runner.Options{Seed: seed, Mutant: "raft-votes-for-any-log", SkipHash: true}
		failures, err := findFailures(context.Background(), lab, scenario, options)
		if err != nil {
			t.Fatal(err)
		}
		if i := slices.IndexFunc(failures, func(f Failure) bool { return len(f.Document.Runs[0].Timeline) >= 20 }); i >= 0 {
			failure = &failures[i]
		}
	}
	if failure == nil {
		t.Fatal("no run with 20 faults fails")
	}
	var shrunk [2]*ShrinkResult
	for i := range shrunk {
		if shrunk[i], err = Shrink(context.Background(), lab, *failure, nil); err != nil {
			t.Fatal(err)
		}
	}
	first, second := shrunk[0].Failure, shrunk[1].Failure
	if first.Seed != second.Seed || first.Document.Canonical != second.Document.Canonical {
		t.Errorf("two results differ:\n%s\n%s", first.Document.Canonical, second.Document.Canonical)
	}
	if shrunk[0].Faults > 5 || shrunk[0].Operations > 10 || !shrunk[0].Minimal {
		t.Errorf("%+v", shrunk[0])
	}
	first.Document = parseScenario(t, lab, first.Document.Canonical)[0]
	if _, err := first.Save(context.Background(), lab, "", func(_ string, write func(io.Writer) error) error { return write(io.Discard) }); err != nil {
		t.Error(err)
	}
}

// The requests of ZooKeeper's fuzzers are in no script, and shrink all the same.
func TestShrinkOfAFuzzersRequests(t *testing.T) {
	r := newTestLab(t)
	report := mustSweep(t, r, Options{
		Protocols: []string{"zookeeper"}, From: 1, To: 50, Budget: time.Hour, Mutant: "zookeeper-multi-in-parts",
		Overrides: []string{"parameters.fuzzFeatures=multi"}, // Other applications find this bug too.
	})
	if len(report.Failed) == 0 {
		t.Fatal("no run fails")
	}
	shrunk, err := Shrink(t.Context(), r, report.Failed[0], nil)
	if err != nil {
		t.Fatal(err)
	}
	text := shrunk.Failure.Document.Runs[0].Parameters[fuzzer.ActionsParameter]
	if actions, ok := fuzzer.ParseSelection(text); !ok || len(actions) == 0 || len(actions) > 5 {
		t.Errorf("the fuzzers' actions are %q", text)
	}
}

// stallingNode wraps a node, and ignores all requests once it has lost a connection.
type stallingNode struct {
	Inner protocols.Node
	// IsStalled is true once the node has lost a connection after the start of the cluster.
	IsStalled bool
}

func (n *stallingNode) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if _, isLost := event.(protocols.Disconnected); isLost && now > time.Second {
		n.IsStalled = true
	}
	if _, isRequest := event.(protocols.Requested); !isRequest || !n.IsStalled {
		n.Inner.Step(now, event, out)
	}
}

func (n *stallingNode) Unwrap() protocols.Node { return n.Inner }

// A run that fails to terminate keeps the repair of its fault, although it would also fail without it. Three
// requests must fail, and the run may end during a fourth.
func TestShrinkKeepsARunFair(t *testing.T) {
	lab := runnerWithZab(t, func(p *protocols.Protocol) {
		m := p.Lab.Mutants[0]
		m.Name, m.Wrap = "stall", func(n protocols.Node) protocols.Node { return &stallingNode{Inner: n} }
		p.Lab.Mutants = []protocols.Mutant{m}
	})
	for _, timeline := range []string{
		"[{at: 2s, crash: n1}, {at: 3s, restart: n1}]",
		"[{at: 2s, partition: {isolate: n1}}, {at: 5s, heal: all}]",
	} {
		text := head("zab", 3) + `liveness: {within: 6s}, clients: [{name: a, at: n3, timeout: 200ms}],
			workload: {random: {from: 1s, rate: 3/s}}, timeline: ` + timeline + "}"
		report := mustSweep(t, lab, Options{Scenarios: parseScenario(t, lab, text), From: 1, To: 1, Mode: Scripted, Mutant: "stall"})
		if len(report.Failed) != 1 || report.Failed[0].Property != property.Liveness {
			t.Fatalf("%s: %+v", timeline, report.Failed)
		}
		shrunk, err := Shrink(t.Context(), lab, report.Failed[0], nil)
		if err != nil {
			t.Fatal(err)
		}
		f := shrunk.Failure
		result, err := lab.Execute(t.Context(), f.Document, &f.Document.Runs[0], runner.Options{Seed: f.Seed, Mutant: f.Mutant})
		if err != nil {
			t.Fatal(err)
		}
		if len(result.Faults) != 1 || result.Faults[0].Open || shrunk.Operations < 3 || shrunk.Operations > 4 {
			t.Errorf("%s: %d operations and the faults %+v are left", timeline, shrunk.Operations, result.Faults)
		}
	}
}

func TestRunEndsAtItsViolationWhenNoWorkIsLeft(t *testing.T) {
	lab := newTestLab(t)
	report, err := Run(t.Context(), lab, Options{Scenarios: parseScenario(t, lab, lossyScenario), From: 1, To: 1, Mode: Scripted})
	if err != nil || len(report.Failed) != 1 {
		t.Fatalf("%+v, %v", report, err)
	}
	s := &shrinker{runner: lab, ctx: t.Context(), failure: &report.Failed[0]}
	if !s.start(report.Failed[0].Document.Runs[0]) {
		t.Fatal("the run does not fail again")
	}
	s.stepLimit = s.steps
	s.endAtViolation()
	if s.run.Until < 9*time.Second || s.run.Until > 10*time.Second {
		t.Errorf("the run ends at %v, but its stale read begins at 9 s", s.run.Until)
	}
}
