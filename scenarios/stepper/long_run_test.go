package stepper_test

import (
	"bytes"
	"context"
	"strings"
	"testing"
	"time"

	"quorumlab/scenarios/spec"
	"quorumlab/scenarios/stepper"
)

// longScenario has more than 100,000 steps: a cluster of Zab under load.
const longScenario = `{name: long, title: long, protocol: zab, cluster: {nodes: 3, tick: 200ms}, until: 205s, deadline: 1s,
clients: [{name: a, at: n1}, {name: b, at: n2}, {name: c, at: n3}],
workload: {random: {rate: 16/s, keys: 4}},
timeline: [{at: 30s, partition: {isolate: leader}, for: 5s}, {at: 90s, crash: n2}, {at: 95s, restart: n2}]}`

func parsed(t testing.TB, text string) *spec.Scenario {
	t.Helper()
	lab, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := lab.Parse("test.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return scenario
}

func openLong(t testing.TB) *stepper.Tree {
	t.Helper()
	lab, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	result, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: lab, Scenario: parsed(t, longScenario), Seed: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// fastest runs something some times and returns how long the fastest took of the
// processors' time: what else the machine does is no matter of ours.
func fastest(times int, what func(i int)) time.Duration {
	best := time.Duration(1<<63 - 1)
	for i := range times {
		start := processorTime()
		what(i)
		best = min(best, processorTime()-start)
	}
	return best
}

// TestLongTrace: a trace of 100,000 steps opens in a second, from a file too; any step
// of it is there in 50 ms, and so are the rows of a screen around it.
func TestLongTrace(t *testing.T) {
	started, used := time.Now(), processorTime()
	var result *stepper.Tree
	opens := fastest(3, func(int) { result = openLong(t) })
	n := result.Branch().Len()
	if n < 100_000 {
		t.Fatalf("it has only %d steps", n)
	}
	file := longTrace(t)
	opens = max(opens, fastest(3, func(int) { result = openFile(t, file) }))
	goes := time.Duration(0)
	for i := range 20 {
		step := n * (i + 1) / 20
		goes = max(goes, fastest(3, func(int) {
			result.GoToStep(1)
			result.World()
			result.GoToStep(step)
			result.World()
			result.Rows(step-20, step+20)
		}))
	}
	t.Logf("%d steps: opened in %v, going anywhere takes up to %v", n, opens, goes)
	wide := time.Duration(1)
	if time.Since(started) > (processorTime()-used)*5/4 { // others hold the processors, and their caches
		wide = 5
	}
	if opens > wide*time.Second || goes > wide*50*time.Millisecond {
		t.Errorf("%d steps: opened in %v, going anywhere takes up to %v", n, opens, goes)
	}
}

func BenchmarkOpen(b *testing.B) {
	for b.Loop() {
		result := openLong(b)
		b.ReportMetric(float64(result.Branch().Len()), "steps")
	}
}

func BenchmarkGo(b *testing.B) {
	result := openLong(b)
	n := result.Branch().Len()
	at := 0
	for b.Loop() {
		at = (at + 70_001) % n
		result.GoToStep(at)
		result.World()
	}
}

func BenchmarkMove(b *testing.B) {
	result := openLong(b)
	result.GoToStep(result.Branch().Len() / 2)
	for b.Loop() {
		if result.GoToStep(result.Step() + 1); result.Step() == result.Branch().Len() {
			result.GoToStep(1)
		}
		result.World()
	}
}

// longTrace is the trace of that run, as a file has it.
func longTrace(t testing.TB) []byte {
	t.Helper()
	result := openLong(t)
	var file bytes.Buffer
	if err := result.Save(context.Background(), result.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// openFile opens a trace as it stands in a file.
func openFile(t testing.TB, file []byte) *stepper.Tree {
	t.Helper()
	lab, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	source, _, err := stepper.NewTraceSource(lab, bytes.NewReader(file))
	if err != nil {
		t.Fatal(err)
	}
	result, err := stepper.NewTree(context.Background(), source, 0)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func BenchmarkOpenFile(b *testing.B) {
	file := longTrace(b)
	b.SetBytes(int64(len(file)))
	for b.Loop() {
		openFile(b, file)
	}
}
