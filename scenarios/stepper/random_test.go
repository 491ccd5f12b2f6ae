package stepper_test

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// walker does anything that a person may do, and remembers what every place
// looked like.
type walker struct {
	*stepper.Tree
	seen map[stepper.Position]uint64
	acts int
}

// act does what can be done; the rest must say why it cannot.
func (w *walker) act(t *rapid.T, intervention trace.Intervention, why string) {
	if why != "" {
		return
	}
	from := w.Position()
	err := try(w.Tree, intervention)
	if err != nil && !errors.Is(err, stepper.ErrImpossible) {
		t.Fatal(err)
	}
	if err == nil {
		w.acts++
		if w.Branch().Parent != from.Branch || w.Branch().Fork < from.Step {
			t.Fatalf("from step %d one came to a line that leaves at %d", from.Step, w.Branch().Fork)
		}
	}
}

func (w *walker) actions() map[string]func(*rapid.T) {
	node := func(t *rapid.T) protocols.NodeID {
		return protocols.NodeID(rapid.IntRange(1, len(w.World().Nodes)).Draw(t, "node"))
	}
	return map[string]func(*rapid.T){
		"": func(t *rapid.T) {
			hash, known := w.seen[w.Position()]
			if now := w.Hash(); known && hash != now {
				t.Fatalf("step %d of %s has hash %x, and had %x", w.Step(), w.Branch().Name, now, hash)
			}
			w.seen[w.Position()] = w.Hash()
		},
		"go":   func(t *rapid.T) { w.GoToStep(rapid.IntRange(0, w.Branch().Len()).Draw(t, "to")) },
		"move": func(t *rapid.T) { w.GoToStep(w.Step() + rapid.IntRange(-3, 3).Draw(t, "by")) },
		"item": func(t *rapid.T) {
			items := w.Inbox()
			if len(items) == 0 {
				t.Skip("nothing is to come")
			}
			item := rapid.SampledFrom(items).Draw(t, "item")
			intervention, why := item.Intervention(rapid.SampledFrom(stepper.Actions()).Draw(t, "verb"))
			w.act(t, intervention, why)
		},
		"crash": func(t *rapid.T) {
			intervention, why := w.Crash(node(t))
			w.act(t, intervention, why)
		},
		"restart": func(t *rapid.T) {
			intervention, why := w.Restart(node(t))
			w.act(t, intervention, why)
		},
		"cut": func(t *rapid.T) {
			intervention, why := w.Cut(network.Isolate(len(w.World().Nodes), node(t)))
			w.act(t, intervention, why)
		},
		"heal": func(t *rapid.T) {
			intervention, why := w.Heal()
			w.act(t, intervention, why)
		},
		"undo": func(t *rapid.T) { w.Undo() },
		"redo": func(t *rapid.T) { w.Redo() },
		"branch": func(t *rapid.T) {
			l := rapid.SampledFrom(w.Branches()).Draw(t, "branch")
			w.GoTo(stepper.Position{Branch: l, Step: w.Step()})
		},
	}
}

// TestRandomWalks: however one comes to a place, it looks the same; and the
// branches that come of it, saved as traces, replay.
func TestRandomWalks(t *testing.T) {
	acts := 0
	rapid.Check(t, func(t *rapid.T) {
		scenario := rapid.SampledFrom([]string{"cap-partition", "quorum-rw", "3pc-partition", "zab-leader-crash"}).Draw(t, "scenario")
		w := &walker{Tree: began(t, scenario, 0), seen: map[stepper.Position]uint64{}}
		t.Repeat(w.actions())
		acts += w.acts
		branches := w.Branches()
		var file bytes.Buffer
		if err := w.Save(context.Background(), branches[len(branches)-1], &file); err != nil {
			t.Fatal(err)
		}
		if _, err := w.Lab.Replay(context.Background(), &file); err != nil {
			t.Fatalf("it does not replay: %v", err)
		}
	})
	if !testing.Short() && acts < 20 {
		t.Errorf("only %d acts were tried", acts)
	}
}
