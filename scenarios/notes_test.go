package scenarios_test

import (
	"context"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// spoken is an observer that looks for notes of which the protocol says nothing.
type spoken struct {
	t     *testing.T
	known []protocols.NoteKind
}

func (s *spoken) Observe(w *sim.World, step *sim.Step) {
	for _, effect := range step.Effects {
		if note, ok := effect.(protocols.Note); ok && !slices.Contains(s.known, note.Kind) {
			s.t.Errorf("%s notes %q, which is neither a milestone nor rare", w.Setup().Protocol.Name, note.Kind)
			s.known = append(s.known, note.Kind)
		}
	}
}

// TestNotesAreKnown: a protocol tells all kinds of note that its nodes make, so that a
// scenario which names another is wrong.
func TestNotesAreKnown(t *testing.T) {
	lab := newLab(t)
	for scenario, run := range someRuns(t, lab) {
		running, err := lab.Prepare(scenario, run, runner.Options{Seed: 1, SkipHash: true})
		if err != nil {
			t.Fatal(err)
		}
		running.Watch(&spoken{t, running.World().Setup().Protocol.Notes()})
		if err := running.Execute(context.Background()); err != nil {
			t.Error(err)
		}
	}
}
