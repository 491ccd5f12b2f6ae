package stepper_test

import (
	"bytes"
	"context"
	"strings"
	"testing"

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
	scenario, err := lab().Parse("test.yaml", strings.NewReader(text))
	if err != nil {
		t.Fatal(err)
	}
	return scenario
}

// openText returns a tree at the start of the scenario that text describes, without verdicts.
func openText(t testing.TB, text string) *stepper.Tree {
	t.Helper()
	return openSource(t, &stepper.Source{Lab: lab(), Scenario: parsed(t, text), Seed: 1}, 0)
}

// TestLongTrace checks that a run of 100,000 steps opens from its file, and that any of its steps can be shown.
func TestLongTrace(t *testing.T) {
	tree := openFile(t, longTrace(t))
	n := tree.Branch().Len()
	if n < 100_000 {
		t.Fatalf("it has only %d steps", n)
	}
	for i := range 20 {
		step := n * (20 - i) / 20
		tree.GoToStep(step)
		if tree.World() == nil || tree.Step() != step || len(tree.Rows(step-20, step)) == 0 {
			t.Errorf("step %d cannot be shown", step)
		}
	}
}

func BenchmarkOpen(b *testing.B) {
	for b.Loop() {
		tree := openText(b, longScenario)
		b.ReportMetric(float64(tree.Branch().Len()), "steps")
	}
}

func BenchmarkGo(b *testing.B) {
	tree := openText(b, longScenario)
	n := tree.Branch().Len()
	at := 0
	for b.Loop() {
		at = (at + 70_001) % n
		tree.GoToStep(at)
		tree.World()
	}
}

func BenchmarkMove(b *testing.B) {
	tree := openText(b, longScenario)
	tree.GoToStep(tree.Branch().Len() / 2)
	for b.Loop() {
		if tree.GoToStep(tree.Step() + 1); tree.Step() == tree.Branch().Len() {
			tree.GoToStep(1)
		}
		tree.World()
	}
}

// longTrace returns the trace file of longScenario.
func longTrace(t testing.TB) []byte {
	t.Helper()
	tree := openText(t, longScenario)
	var file bytes.Buffer
	if err := tree.Save(context.Background(), tree.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// openFile opens the content of a trace file.
func openFile(t testing.TB, file []byte) *stepper.Tree {
	t.Helper()
	source, err := stepper.NewTraceSource(lab(), file)
	if err != nil {
		t.Fatal(err)
	}
	return openSource(t, source, 0)
}

func BenchmarkOpenFile(b *testing.B) {
	file := longTrace(b)
	b.SetBytes(int64(len(file)))
	for b.Loop() {
		openFile(b, file)
	}
}
