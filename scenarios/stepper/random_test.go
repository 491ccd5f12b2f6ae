package stepper_test

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/trace"
)

// walker performs random user actions on a tree, and remembers the hash of every position that it
// visits.
type walker struct {
	*stepper.Tree
	seen map[stepper.Position]uint64
	acts int
}

// act makes an intervention unless it was refused, and checks where the new branch forks.
func (w *walker) act(t *rapid.T, intervention trace.Intervention, refusal i18n.Message) {
	if !refusal.IsZero() {
		return
	}
	from := w.Position()
	err := intervene(w.Tree, intervention)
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
			intervention, refusal := item.Intervention(rapid.SampledFrom(stepper.ItemCommands()).Draw(t, "command"))
			w.act(t, intervention, refusal)
		},
		"crash": func(t *rapid.T) {
			intervention, refusal := interventionFor(w.Tree, stepper.Command{Name: stepper.Crash, Node: node(t)})
			w.act(t, intervention, refusal)
		},
		"restart": func(t *rapid.T) {
			intervention, refusal := interventionFor(w.Tree, stepper.Command{Name: stepper.Restart, Node: node(t)})
			w.act(t, intervention, refusal)
		},
		"cut": func(t *rapid.T) {
			intervention, refusal := interventionFor(w.Tree, stepper.Command{Name: stepper.Isolate, Node: node(t)})
			w.act(t, intervention, refusal)
		},
		"heal": func(t *rapid.T) {
			intervention, refusal := interventionFor(w.Tree, stepper.Command{Name: stepper.HealLinks})
			w.act(t, intervention, refusal)
		},
		"undo": func(t *rapid.T) { w.Undo() },
		"redo": func(t *rapid.T) { w.Redo() },
		"branch": func(t *rapid.T) {
			b := rapid.SampledFrom(w.Branches()).Draw(t, "branch")
			w.GoTo(stepper.Position{Branch: b, Step: w.Step()})
		},
	}
}

// TestRandomWalks checks that a position has the same hash however it is reached, and that the
// resulting branches replay when saved as traces.
func TestRandomWalks(t *testing.T) {
	acts := 0
	rapid.Check(t, func(t *rapid.T) {
		scenario := rapid.SampledFrom([]string{"cap-partition", "quorum-rw", "3pc-partition", "zab-leader-crash"}).Draw(t, "scenario")
		w := &walker{Tree: openUnchecked(t, scenario, 0), seen: map[stepper.Position]uint64{}}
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
