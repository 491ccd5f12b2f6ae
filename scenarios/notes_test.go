package scenarios_test

import (
	"context"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// undeclaredNoteFinder is an observer that fails the test for each kind of note that is not in
// known.
type undeclaredNoteFinder struct {
	t     *testing.T
	known []protocols.NoteKind
}

func (s *undeclaredNoteFinder) Observe(w *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && !slices.Contains(s.known, note.Kind) {
			s.t.Errorf("%s notes %q, which is neither a milestone nor rare", w.Setup().Protocol.Name, note.Kind)
			s.known = append(s.known, note.Kind)
		}
	}
}

// A protocol must declare every kind of note that its nodes emit, because the parser rejects a
// scenario that names any other kind.
func TestNotesAreKnown(t *testing.T) {
	lab := newLab(t)
	for scenario, run := range representativeRuns(t, lab) {
		running, err := lab.Prepare(scenario, run, runner.Options{Seed: 1, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		running.Watch(&undeclaredNoteFinder{t, running.World().Setup().Protocol.Notes()})
		if err := running.Execute(context.Background()); err != nil {
			t.Error(err)
		}
	}
}
