package runner

import (
	"slices"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
)

// TestSearchFindsMutants checks that each mutant with its own bounds has a counterexample of the recorded
// length, which the simulator can repeat. Unless QUORUMLAB_LARGE=1 is set, it covers only the mutant
// of each protocol that has the shortest counterexample. For these it also checks that the control
// run violates nothing up to that depth; `check --mutant all` in .ci/run has all control runs.
func TestSearchFindsMutants(t *testing.T) {
	shortest := map[string]protocols.Mutant{} // by protocol
	var checked []protocols.Mutant
	for _, m := range catalog.All().Mutants() {
		if m.Check.Violates == "" {
			if m.Check.SkipReason == "" && m.Check.DefaultModel == "" {
				t.Errorf("%s: nothing tells which world shows it", m.Name)
			}
			continue
		}
		checked = append(checked, m)
		if other, ok := shortest[m.CheckedProtocol()]; !ok || m.Check.Steps < other.Check.Steps {
			shortest[m.CheckedProtocol()] = m
		}
	}
	for _, m := range checked {
		isShortest := shortest[m.CheckedProtocol()].Name == m.Name
		if !isShortest && !effort.Long() {
			continue
		}
		model := mutantModel(t, m, m.Name)
		r := searchModel(t, model, explore.Options{Workers: 1, StopAtViolation: true, MaxStates: 2_000_000})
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
		if !isShortest {
			continue
		}
		control := mutantModel(t, m, "")
		r = searchModel(t, control, explore.Options{Workers: 1, MaxDepth: m.Check.Steps + 1})
		for _, f := range r.Findings {
			if f.Verdict == verdict.Violated {
				t.Errorf("%s: the control run violates %s", m.Name, f.Property.Name)
			}
		}
	}
}

// mutantModel returns the model with the recorded bounds of a mutant. The bug is planted unless
// name is empty.
func mutantModel(t *testing.T, m protocols.Mutant, name string) *nodes.Model {
	t.Helper()
	protocol, err := catalog.All().Lookup(m.CheckedProtocol())
	if err != nil {
		t.Fatal(err)
	}
	if name == "" { // the control run
		m.Wrap = nil
	}
	entry, err := newTestLab(t).protocolModel(protocol, m)
	if err != nil {
		t.Fatal(err)
	}
	model, _, err := entry.Build(nil)
	if err != nil {
		t.Fatalf("%s: %v", m.Name, err)
	}
	return model.(*nodes.Model)
}

// TestSearchChecksLocks checks that the search notices a participant which voted YES before its
// fsync, and therefore has no locks after a restart.
func TestSearchChecksLocks(t *testing.T) {
	for mutant, want := range map[string]verdict.Status{"2pc-yes-before-prepared": verdict.Violated, "": verdict.Unknown} {
		model := buildModel(t, definitionOf(t, "twopc", mutant), nil)
		r := searchModel(t, model, explore.Options{Workers: 1, MaxDepth: 8})
		at := slices.IndexFunc(r.Findings, func(f explore.Finding) bool { return f.Property.Name == "in-doubt-locks" })
		if f := r.Findings[at]; f.Verdict != want {
			t.Errorf("%q: %s %s, want %s", mutant, f.Property.Name, f.Verdict, want)
		}
	}
}
