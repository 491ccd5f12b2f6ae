package tui

import (
	"context"
	"runtime"
	"strings"
	"testing"

	tea "charm.land/bubbletea/v2"
	"pgregory.net/rapid"

	"quorumlab/scenarios/stepper"
)

// longScenario has more than 100,000 steps: a cluster of Zab under load.
const longScenario = `{name: long, title: long, protocol: zab, cluster: {nodes: 3, tick: 200ms}, until: 205s, deadline: 1s,
clients: [{name: a, at: n1}, {name: b, at: n2}, {name: c, at: n3}],
workload: {random: {rate: 16/s, keys: 4}},
timeline: [{at: 30s, partition: {isolate: leader}, for: 5s}, {at: 90s, crash: n2}, {at: 95s, restart: n2}]}`

func showLong(t rapid.TB, width, height int) *screen {
	t.Helper()
	made, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	scenario, err := made.Parse("long.yaml", strings.NewReader(longScenario))
	if err != nil {
		t.Fatal(err)
	}
	s := &screen{t, NewModel(context.Background(), Options{Source: &stepper.Source{Lab: made, Scenario: scenario, Seed: 1}})}
	s.hashPending = true // No test waits for the hash of a large world.
	s.send(tea.WindowSizeMsg{Width: width, Height: height})
	s.run(s.open())
	return s
}

// BenchmarkFrames measures the time from a key press to its frame, in a run of 100,000 steps. A frame at 60 Hz has 16 ms.
func BenchmarkFrames(b *testing.B) {
	s := showLong(b, 120, 40)
	keys := strings.Fields("right left j j j k 1 j 2 3 right 4 right B right 5 right 6 right + right + tab pgdown pgup ? esc b esc p esc o o o o v M y")
	for i := 0; b.Loop(); i++ {
		if i%len(keys) == 0 {
			s.tree().GoToStep(s.tree().Branch().Len() - 50)
		}
		s.press(keys[i%len(keys)])
		s.Screen()
	}
}

// TestMemory checks that viewing a run of 100,000 steps from start to end takes at most 100 MiB.
func TestMemory(t *testing.T) {
	const most = 100 << 20
	runtime.GC()
	var before, after runtime.MemStats
	runtime.ReadMemStats(&before)
	s := showLong(t, 80, 24)
	if n := s.tree().Branch().Len(); n < 100_000 {
		t.Fatalf("it has only %d steps", n)
	}
	for i := range 50 {
		s.tree().GoToStep(s.tree().Branch().Len() * i / 49)
		s.Screen()
	}
	runtime.GC()
	runtime.ReadMemStats(&after)
	runtime.KeepAlive(s)
	used := int64(after.HeapAlloc) - int64(before.HeapAlloc)
	t.Logf("%d steps take %d MiB", s.tree().Branch().Len(), used>>20)
	if used > most {
		t.Errorf("%d steps take %d MiB", s.tree().Branch().Len(), used>>20)
	}
}
