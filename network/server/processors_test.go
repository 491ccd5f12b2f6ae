package server

import (
	"context"
	"runtime"
	"slices"
	"testing"
	"testing/synctest"

	"quorumlab/network/internal/virtualtime"
)

// A node gets all processors at once when one is too few, and returns to one only after a lasting low load.
func TestProcessorsFollowLoad(t *testing.T) {
	low := func(intervals int) []float64 { return slices.Repeat([]float64{0.1}, intervals) }
	var policy processorPolicy
	for _, step := range []struct {
		name    string
		loads   []float64
		usesOne bool
	}{
		{name: "a short low load", loads: low(lowLoadIntervals - 1)},
		{name: "a lasting low load", loads: low(1), usesOne: true},
		{name: "a medium load on one processor", loads: []float64{0.7, 0.7}, usesOne: true},
		{name: "a high load", loads: []float64{0.9}},
		{name: "a medium load on all processors", loads: slices.Repeat([]float64{0.7}, 2*lowLoadIntervals)},
		{name: "an interrupted low load", loads: slices.Concat(low(lowLoadIntervals-1), []float64{3}, low(lowLoadIntervals-1))},
	} {
		usesOne := policy.usesOne
		for _, load := range step.loads {
			if policy.observe(load) {
				usesOne = !usesOne
			}
		}
		if usesOne != step.usesOne || policy.usesOne != usesOne {
			t.Fatalf("after %s the policy is %+v, and its reported changes give %v", step.name, policy, usesOne)
		}
	}
}

// An idle process runs on one processor until the tuning ends, unless the operator has set GOMAXPROCS.
func TestIdleProcessRunsOnOneProcessor(t *testing.T) {
	defer runtime.GOMAXPROCS(runtime.GOMAXPROCS(0))
	runtime.SetDefaultGOMAXPROCS()
	all := runtime.GOMAXPROCS(0)
	for variable, want := range map[string]int{"": 1, "2": all} {
		t.Setenv("GOMAXPROCS", variable)
		synctest.Test(t, func(t *testing.T) {
			ctx, cancel := context.WithCancel(t.Context())
			go tuneProcessors(ctx)
			virtualtime.Sleep(5 * lowLoadIntervals * loadInterval)
			idle := runtime.GOMAXPROCS(0)
			cancel()
			synctest.Wait()
			if after := runtime.GOMAXPROCS(0); idle != want || after != all {
				t.Errorf("with GOMAXPROCS=%q: %d processors while idle and %d afterwards, want %d and %d", variable, idle, after, want, all)
			}
		})
	}
}
