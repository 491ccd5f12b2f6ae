package runner

import (
	"maps"
	"runtime"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/sim"
)

// TestLimitsHideNothing compares searches with and without the limits that should hide no
// violation. The verdicts and the reachable node states must be equal. Only instant calls may leave
// out some client histories.
func TestLimitsHideNothing(t *testing.T) {
	for _, test := range []struct {
		protocol string
		set      map[string]string
		limit    map[string]string
	}{
		{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "operations": "2", "reads": "local", "replication": "async"}, map[string]string{"calls": "prompt"}},
		{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "operations": "2"}, map[string]string{"calls": "prompt"}},
		{"primarybackup", map[string]string{"nodes": "2", "clients": "2", "crashes": "1", "breaks": "1"}, map[string]string{"calls": "prompt"}},
		{"zab", map[string]string{"nodes": "2", "timers": "1", "clients": "1"}, map[string]string{"calls": "prompt"}},
		{"zab", map[string]string{"clients": "2", "operations": "2", "start": "rest"}, map[string]string{"calls": "prompt"}},
		{"twopc", map[string]string{"nodes": "2", "crashes": "1", "drops": "1"}, map[string]string{"effectless": "skipped"}},
		{"twopc", map[string]string{"nodes": "2", "timers": "2", "drops": "1"}, map[string]string{"effectless": "skipped"}},
		{"twopc", map[string]string{"nodes": "3", "duplicates": "1"}, map[string]string{"effectless": "skipped"}},
		{"quorumstore", map[string]string{"clients": "1", "duplicates": "1"}, map[string]string{"effectless": "skipped", "calls": "prompt"}},
	} {
		nodes := 3
		if n, ok := test.set["nodes"]; ok {
			nodes = int(n[0] - '0')
		}
		limited := maps.Clone(test.set)
		maps.Copy(limited, test.limit)
		whole, parts := searchAndRecord(t, unlimitedModel(t, test.protocol, test.set), nodes)
		model := unlimitedModel(t, test.protocol, limited)
		less, fewer := searchAndRecord(t, model, nodes)
		if less.Distinct >= whole.Distinct {
			t.Errorf("%s %v %v: %d states, without limits %d", test.protocol, test.set, test.limit, less.Distinct, whole.Distinct)
		}
		// Interned numbers differ between models, so only the counts can be compared.
		if count := countNodes(fewer); count != countNodes(parts) {
			t.Errorf("%s %v %v: %d states of nodes, without limits %d", test.protocol, test.set, test.limit, count, countNodes(parts))
		}
		for i, f := range whole.Findings {
			if f.Verdict != less.Findings[i].Verdict {
				t.Errorf("%s %v %v: %s %s, without limits %s", test.protocol, test.set, test.limit, f.Property.Name, less.Findings[i].Verdict, f.Verdict)
			}
			if path := less.Findings[i].Path; path != nil {
				if err := model.Replay(path); err != nil {
					t.Errorf("%s %v %v: %v", test.protocol, test.set, test.limit, err)
				}
			}
		}
		t.Logf("%s %v: %d, with %v %d", test.protocol, test.set, whole.Distinct, test.limit, less.Distinct)
	}
}

func countNodes(parts map[[2]int]bool) int {
	count := 0
	for part := range parts {
		if part[0] >= 0 {
			count++
		}
	}
	return count
}

// TestLimitedModelsMatchTheSimulator takes random walks through models with all limits, and repeats
// them in the simulator.
func TestLimitedModelsMatchTheSimulator(t *testing.T) {
	for _, protocol := range catalog.All().Protocols {
		for _, start := range []string{"boot", "rest", "leader"} {
			if start == "leader" && protocol.Name != "zab" && protocol.Name != "paxos" {
				continue
			}
			set := map[string]string{"disks": "prompt", "calls": "prompt", "hints": "prompt", "effectless": "skipped"}
			maps.Copy(set, map[string]string{
				"clients": "2", "operations": "2", "timers": "3", "idle": "15", "crashes": "2", "cuts": "1", "start": start,
			})
			if protocol.Links == protocols.Stream {
				set["breaks"] = "2"
			} else {
				set["drops"], set["duplicates"] = "2", "2"
			}
			model := unlimitedModel(t, protocol.Name, set)
			stepper := explore.NewStepper(model)
			for walk := range effort.Of(1, 1, 20) {
				path := randomWalk(stepper, sim.Stream(uint64(walk), "limited walk", 0), 100)
				if err := model.Replay(path); err != nil {
					t.Fatalf("%s from %s, walk %d: %v", protocol.Name, start, walk, err)
				}
			}
		}
	}
}

// TestDefaultModels searches the default model of each protocol, and repeats each counterexample in
// the simulator. The slowest models need QUORUMLAB_LARGE=1.
func TestDefaultModels(t *testing.T) {
	for _, test := range []struct {
		protocol string
		set      map[string]string
		violated string
		steps    int
		large    bool
	}{
		{protocol: "twopc", large: true},
		{protocol: "threepc", violated: "ac1", steps: 13, large: true},
		{protocol: "threepc", set: map[string]string{"cuts": "0", "crashes": "1", "idle": "3"}},
		{protocol: "paxoscommit", large: true},
		{protocol: "quorumstore", large: true},
		{protocol: "quorumstore", set: map[string]string{"writeback": "off"}, violated: "linearizable", steps: 9},
		{protocol: "primarybackup", set: map[string]string{"breaks": "0"}, large: true},
		{protocol: "zab", set: map[string]string{"breaks": "0"}},
		{protocol: "paxos", set: map[string]string{"crashes": "0"}},
	} {
		if test.large && !effort.Long() || testing.Short() && test.set["idle"] == "" {
			continue
		}
		model := defaultModel(t, test.protocol, test.set)
		r := searchModel(t, model, explore.Options{Workers: 2})
		if !r.IsComplete() {
			t.Errorf("%s %v: not all was explored", test.protocol, test.set)
		}
		for _, f := range r.Findings {
			if (f.Verdict == verdict.Violated) != (f.Property.Name == test.violated) || f.Verdict == verdict.Unreachable {
				t.Errorf("%s %v: %s %s", test.protocol, test.set, f.Property.Name, f.Verdict)
			}
			if f.Property.Name == test.violated && len(f.Path.Steps) != test.steps {
				t.Errorf("%s %v: %s in %d steps, want %d", test.protocol, test.set, f.Property.Name, len(f.Path.Steps), test.steps)
			}
		}
		t.Logf("%s %v: %d distinct, %d generated in %v", test.protocol, test.set, r.Distinct, r.Generated, r.Elapsed)
	}
}

// TestModelMemoryEstimate checks that a search uses about as much memory as it reports.
func TestModelMemoryEstimate(t *testing.T) {
	if testing.Short() {
		t.Skip("under the race detector all takes more memory")
	}
	for _, protocol := range []string{"zab", "twopc"} {
		defaultModel(t, protocol, nil) // The first model of a process also loads what all share.
		before := heapBytes()
		model := defaultModel(t, protocol, nil)
		searchModel(t, model, explore.Options{Workers: 2, MaxStates: 200_000})
		taken, said := float64(heapBytes()-before), float64(model.Bytes())
		if said < 0.7*taken || said > 1.2*taken {
			t.Errorf("%s says %.1f MB and takes %.1f", protocol, said/1e6, taken/1e6)
		}
	}
}

// heapBytes returns the number of bytes that are in use on the heap.
func heapBytes() uint64 {
	runtime.GC()
	runtime.GC() // The second collection frees the contents of sync.Pools.
	var now runtime.MemStats
	runtime.ReadMemStats(&now)
	return now.HeapAlloc
}

// searchAndRecord searches a model, and returns the result and the visited parts of states, each as a node's index, or -1 for
// the history, and an interned number. In a state the nodes come first, and the history is the third word from the end.
func searchAndRecord(t *testing.T, m explore.Model, nodes int) (*explore.Result, map[[2]int]bool) {
	t.Helper()
	parts := map[[2]int]bool{}
	record := func(words []uint32) {
		for i, word := range words[:nodes] {
			parts[[2]int{i, int(word)}] = true
		}
		parts[[2]int{-1, int(words[len(words)-3])}] = true
	}
	r := searchModel(t, m, explore.Options{Workers: 1, Visit: record})
	return r, parts
}
