package stepper_test

import (
	"bytes"
	"context"
	"math/rand/v2"
	"slices"
	"strconv"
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
	tree, err := stepper.NewTree(context.Background(), &stepper.Source{Lab: lab, Scenario: parsed(t, longScenario), Seed: 1}, 0)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

// fastest calls a function up to three times, until it meets the limit, and returns the least processor time that a call took.
// So other load on the machine does not matter.
func fastest(limit time.Duration, what func()) time.Duration {
	best := time.Duration(1<<63 - 1)
	for i := 0; i < 3 && best > limit; i++ {
		start := processorTime()
		what()
		best = min(best, processorTime()-start)
	}
	return best
}

// slowdown returns how many times slower the processor is than the one for which the limits are meant, or 1 if it is faster.
// That one is taken to sort 200,000 strings in 60 ms, an estimate from the 96 to 183 ms of a machine about half as fast.
func slowdown() float64 {
	random, words := rand.New(rand.NewPCG(1, 1)), make([]string, 200_000)
	start := processorTime()
	for i := range words {
		words[i] = strconv.FormatInt(random.Int64(), 10)
	}
	slices.Sort(words)
	return max(1, float64(processorTime()-start)/float64(60*time.Millisecond))
}

// TestLongTrace checks that a run of 100,000 steps opens within a second, also from a file, and
// that any step and the rows around it are available within 50 ms.
func TestLongTrace(t *testing.T) {
	const openLimit, goLimit = time.Second, 50 * time.Millisecond
	started, used := time.Now(), processorTime()
	var tree *stepper.Tree
	opens := fastest(openLimit, func() { tree = openLong(t) })
	n := tree.Branch().Len()
	if n < 100_000 {
		t.Fatalf("it has only %d steps", n)
	}
	file := longTrace(t)
	opens = max(opens, fastest(openLimit, func() { tree = openFile(t, file) }))
	goes := time.Duration(0)
	for i := range 20 {
		step := n * (i + 1) / 20
		goes = max(goes, fastest(goLimit, func() {
			tree.GoToStep(1)
			tree.World()
			tree.GoToStep(step)
			tree.World()
			tree.Rows(step-20, step+20)
		}))
	}
	t.Logf("%d steps: opened in %v, going anywhere takes up to %v", n, opens, goes)
	const marginMax = 5
	margin := min(slowdown(), marginMax)
	if time.Since(started) > (processorTime()-used)*5/4 { // Other processes compete for the processors and their caches.
		margin = marginMax
	}
	if opens.Seconds() > margin*openLimit.Seconds() || goes.Seconds() > margin*goLimit.Seconds() {
		t.Errorf("%d steps: opened in %v, going anywhere takes up to %v", n, opens, goes)
	}
}

func BenchmarkOpen(b *testing.B) {
	for b.Loop() {
		tree := openLong(b)
		b.ReportMetric(float64(tree.Branch().Len()), "steps")
	}
}

func BenchmarkGo(b *testing.B) {
	tree := openLong(b)
	n := tree.Branch().Len()
	at := 0
	for b.Loop() {
		at = (at + 70_001) % n
		tree.GoToStep(at)
		tree.World()
	}
}

func BenchmarkMove(b *testing.B) {
	tree := openLong(b)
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
	tree := openLong(t)
	var file bytes.Buffer
	if err := tree.Save(context.Background(), tree.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	return file.Bytes()
}

// openFile opens the content of a trace file.
func openFile(t testing.TB, file []byte) *stepper.Tree {
	t.Helper()
	lab, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	source, err := stepper.NewTraceSource(lab, file)
	if err != nil {
		t.Fatal(err)
	}
	tree, err := stepper.NewTree(context.Background(), source, 0)
	if err != nil {
		t.Fatal(err)
	}
	return tree
}

func BenchmarkOpenFile(b *testing.B) {
	file := longTrace(b)
	b.SetBytes(int64(len(file)))
	for b.Loop() {
		openFile(b, file)
	}
}
