package runner

import (
	"maps"
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/catalog"
	"quorumlab/scenarios/internal/search"
	"quorumlab/sim"
)

// definitionOf returns what `check` builds the models of a protocol from.
func definitionOf(t *testing.T, protocol, mutant string) *explore.Definition {
	t.Helper()
	entries, err := newTestLab(t).ProtocolModels(mutant)
	if err != nil {
		t.Fatal(err)
	}
	return &entries[slices.IndexFunc(entries, func(e explore.Definition) bool { return e.Name == protocol })]
}

func buildModel(t *testing.T, definition *explore.Definition, set map[string]string) *nodes.Model {
	t.Helper()
	model, _, err := definition.Build(set)
	if err != nil {
		t.Fatal(err)
	}
	return model.(*nodes.Model)
}

// defaultModel returns the model of a protocol with the defaults of `check` and the given settings.
func defaultModel(t *testing.T, protocol string, set map[string]string) *nodes.Model {
	t.Helper()
	return buildModel(t, definitionOf(t, protocol, ""), set)
}

// unlimitedModel returns the model of a protocol with only the given settings, without the
// protocol's default bounds and limits.
func unlimitedModel(t *testing.T, protocol string, set map[string]string) *nodes.Model {
	t.Helper()
	all := map[string]string{}
	for _, parameter := range search.AllSettings(must(catalog.All().Lookup(protocol)), nil) {
		all[parameter.Name] = parameter.Default
	}
	maps.Copy(all, set)
	return defaultModel(t, protocol, all)
}

func searchModel(t *testing.T, model explore.Model, options explore.Options) *explore.Result {
	t.Helper()
	r, err := explore.Run(t.Context(), model, options)
	if err != nil {
		t.Fatal(err)
	}
	return r
}

// randomWalk returns a path of at most the given length from the initial state.
func randomWalk(stepper *explore.Stepper, random sim.Random, length int) *explore.Path {
	path := &explore.Path{States: stepper.Initial()}
	for i := range length {
		states, labels := stepper.Successors(path.States[i])
		if len(states) == 0 {
			break
		}
		at := int(random.Uint64() % uint64(len(states)))
		path.States, path.Steps = append(path.States, states[at]), append(path.Steps, labels[at])
	}
	return path
}

// TestSmallModels searches small models completely, and checks that the simulator can repeat each
// counterexample.
func TestSmallModels(t *testing.T) {
	for _, test := range []struct {
		protocol string
		set      map[string]string
		violated string // "" if all holds
		steps    int    // of the shortest run
	}{
		{protocol: "primarybackup", set: map[string]string{"nodes": "2", "clients": "2", "operations": "2"}},
		{protocol: "primarybackup", set: map[string]string{"nodes": "2", "clients": "1", "operations": "2", "crashes": "1", "breaks": "1"}},
		{
			protocol: "primarybackup", violated: "linearizable", steps: 8,
			set: map[string]string{"nodes": "2", "clients": "2", "operations": "2", "reads": "local", "replication": "async"},
		},
		{protocol: "zab", set: map[string]string{"nodes": "2", "timers": "3", "clients": "1"}},
		{protocol: "zab", set: map[string]string{"nodes": "1", "timers": "3", "operations": "2", "crashes": "1"}},
		{protocol: "twopc", set: map[string]string{"nodes": "2", "crashes": "1"}},
		{protocol: "primarybackup", set: map[string]string{"nodes": "2", "clients": "2", "breaks": "1", "cuts": "1"}},
	} {
		model := unlimitedModel(t, test.protocol, test.set)
		for workers := 1; workers <= 2; workers++ {
			r := searchModel(t, model, explore.Options{Workers: workers})
			for _, f := range r.Findings {
				want := verdict.Holds
				switch {
				case f.Property.Name == test.violated:
					want = verdict.Violated
					if len(f.Path.Steps) != test.steps {
						t.Errorf("%s %v: %s in %d steps, want %d", test.protocol, test.set, test.violated, len(f.Path.Steps), test.steps)
					}
				case f.Property.Expectation == explore.Sometimes:
					want = verdict.Reachable
				}
				if f.Verdict != want && !(want == verdict.Holds && isClean(f)) {
					t.Errorf("%s %v: %s %s, want %s", test.protocol, test.set, f.Property.Name, f.Verdict, want)
				}
				if f.Path != nil {
					if err := model.Replay(f.Path); err != nil {
						t.Errorf("%s %v: %v", test.protocol, test.set, err)
					}
				}
			}
		}
	}
}

// isClean reports whether a complete search found no problem with a property.
func isClean(f explore.Finding) bool {
	switch f.Verdict {
	case verdict.Holds, verdict.Vacuous, verdict.Reachable:
		return true
	}
	return false
}

// TestModelsMatchTheSimulator takes random walks through the model of every protocol, and repeats
// them in the simulator.
func TestModelsMatchTheSimulator(t *testing.T) {
	for _, protocol := range catalog.All().Protocols {
		set := map[string]string{
			"nodes": "3", "clients": "2", "operations": "2", "timers": "15", "crashes": "3", "losses": "2", "damage": "2", "edits": "2", "expirations": "2", "cuts": "3",
			"ticks": "15", "skew": "30%",
		}
		if protocol.SupportsReconfigure {
			set["members"], set["changes"] = "2", "3"
		}
		if protocol.NewMachine != nil { // two of the nodes are applications
			set["nodes"] = "5"
		}
		budgets := []string{"drops", "duplicates"}
		if protocol.Links == "stream" {
			budgets = []string{"breaks"}
		}
		for _, budget := range budgets {
			set[budget] = "3"
		}
		model := unlimitedModel(t, protocol.Name, set)
		stepper := explore.NewStepper(model)
		kinds := make([]int, len(model.Kinds()))
		for walk := range effort.Of(4, 4, 30) {
			path := randomWalk(stepper, sim.Stream(uint64(walk), "walk", 0), 120)
			for _, label := range path.Steps {
				kinds[label.Kind()]++
			}
			if err := model.Replay(path); err != nil {
				t.Fatalf("%s, walk %d: %v", protocol.Name, walk, err)
			}
		}
		for _, kind := range []string{"deliver", "fire", "crash", "heal"} {
			if kinds[slices.Index(model.Kinds(), kind)] == 0 {
				t.Errorf("%s: steps %d of kinds %v show little", protocol.Name, kinds, model.Kinds())
			}
		}
	}
}

// TestReplyCountsForTheNewTerm checks a reply in the very step that establishes a leader. The reply
// belongs to that term, so a later leader of a lower term need not have delivered the request.
func TestReplyCountsForTheNewTerm(t *testing.T) {
	model := defaultModel(t, "paxos", map[string]string{"contacts": "all"})
	r := searchModel(t, model, explore.Options{Workers: 2, MaxDepth: effort.Of(16, 16, 22)})
	for _, f := range r.Findings {
		if f.Verdict == verdict.Violated {
			t.Errorf("%s is violated in %d steps", f.Property.Name, len(f.Path.Steps))
		}
	}
}
