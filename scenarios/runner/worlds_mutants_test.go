package runner

import (
	"context"
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
)

// TestWorldsShowMutants: each mutant is found, by a run of
// the recorded length that the simulator makes too, and as deep as that its twin
// breaks nothing. The usual run looks at one mutant in four; .ci/run has them all in its
// phase mutants, too.
func TestWorldsShowMutants(t *testing.T) {
	for i, m := range catalog.All().Mutants() {
		if m.Check.Violates == "" {
			if m.Check.SkipReason == "" {
				t.Errorf("%s: nothing tells which world shows it", m.Name)
			}
			continue
		}
		if i%effort.Of(16, 4, 1) != 0 {
			continue
		}
		model := mutantWorld(t, m, m.Name)
		r, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, Stop: true, StatesMax: 2_000_000})
		if err != nil {
			t.Fatal(err)
		}
		at := slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Property.Name == m.Check.Violates })
		if at < 0 || r.Findings[at].Verdict != verdict.Violated {
			t.Errorf("%s: %s is not broken in %d states", m.Name, m.Check.Violates, r.Distinct)
			continue
		}
		path := r.Findings[at].Path
		if len(path.Steps) != m.Check.Steps {
			t.Errorf("%s: %d steps, recorded are %d", m.Name, len(path.Steps), m.Check.Steps)
		}
		if err := model.Replay(path); err != nil {
			t.Errorf("%s: %v", m.Name, err)
		}
		twin := mutantWorld(t, m, "")
		r, err = explore.Run(context.Background(), twin, explore.Options{Workers: 1, DepthMax: m.Check.Steps + 1})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range r.Findings {
			if f.Verdict == verdict.Violated {
				t.Errorf("%s: its twin breaks %s", m.Name, f.Property.Name)
			}
		}
	}
}

func mutantWorld(t *testing.T, m protocols.Mutant, name string) *nodes.Model {
	t.Helper()
	protocol, err := catalog.All().Lookup(m.CheckedProtocol())
	if err != nil {
		t.Fatal(err)
	}
	if name == "" { // its twin
		m.Wrap = nil
	}
	entry, err := newTestLab(t).protocolModel(protocol, m)
	if err != nil {
		t.Fatal(err)
	}
	model, _, err := entry.Make(nil)
	if err != nil {
		t.Fatalf("%s: %v", m.Name, err)
	}
	return model.(*nodes.Model)
}

// TestWorldsAskResources: who has voted YES on a record that is not on its disk has
// no locks when it restarts.
func TestWorldsAskResources(t *testing.T) {
	for mutant, want := range map[string]verdict.Status{"2pc-yes-before-prepared": verdict.Violated, "": verdict.Unknown} {
		entries, err := newTestLab(t).ProtocolModels(mutant)
		if err != nil {
			t.Fatal(err)
		}
		at := slices.IndexFunc(entries, func(e explore.Entry) bool { return e.Name == "twopc" })
		model, _, err := entries[at].Make(nil)
		if err != nil {
			t.Fatal(err)
		}
		r, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, DepthMax: 8})
		if err != nil {
			t.Fatal(err)
		}
		at = slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Property.Name == "in-doubt-locks" })
		if f := r.Findings[at]; f.Verdict != want {
			t.Errorf("%q: %s %s, want %s", mutant, f.Property.Name, f.Verdict, want)
		}
	}
}
