package runner

import (
	"bytes"
	"fmt"
	"io"
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/refine"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/catalog"
	"quorumlab/protocols/codec"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/internal/search"
	"quorumlab/sim"
	"quorumlab/sim/render"
)

// OneValuePerSlot is a protocol's own invariant, which says that all notes about one slot have the
// same text.
type OneValuePerSlot struct {
	Known map[uint64]protocols.NoteEvent
	Never string // a text that no note may have, or ""
}

// Observe implements protocols.Watcher.
func (w *OneValuePerSlot) Observe(said protocols.NoteEvent) (tested bool, violation i18n.Message) {
	before, known := w.Known[said.Slot]
	switch {
	case said.Text == w.Never:
		return true, i18n.Plain(fmt.Sprintf("%s says %s of %s at step %d", said.Name, said.Text, display.Slot(said.Slot), said.Step))
	case !known:
		w.Known[said.Slot] = said
	case before.Text != said.Text:
		return true, i18n.Plain(fmt.Sprintf("%s says %s, %s said %s", said.Name, said.Text, before.Name, before.Text))
	}
	return known, i18n.Message{}
}

// TestSearchChecksOwnInvariants checks that an invariant which a protocol defines itself is checked
// like a standard one.
func TestSearchChecksOwnInvariants(t *testing.T) {
	p, err := catalog.All().Lookup("twopc")
	if err != nil {
		t.Fatal(err)
	}
	for _, never := range []string{"", protocols.Commit} {
		p.Lab.Invariants = append(p.Lab.Invariants, protocols.Invariant{
			Name: "never " + never, Statement: "In one place there is one thing.", Notes: []protocols.NoteKind{protocols.Decided},
			NewWatcher: func() protocols.Watcher { return &OneValuePerSlot{map[uint64]protocols.NoteEvent{}, never} },
		})
	}
	codec, err := codec.NewCodec(catalog.All().Types(), sim.Types(), nodes.Types(), refine.Types(), codec.ByGoName(&OneValuePerSlot{}))
	if err != nil {
		t.Fatal(err)
	}
	_, values, err := definitionOf(t, "twopc", "").Build(map[string]string{"nodes": "2"})
	if err != nil {
		t.Fatal(err)
	}
	model, err := search.ProtocolModel(search.Subject{Protocol: p, Codec: codec}).New(values)
	if err != nil {
		t.Fatal(err)
	}
	r := searchModel(t, model, explore.Options{Workers: 2})
	if f := r.Findings[explore.PropertyIndex(model, "never ")]; f.Verdict != verdict.Holds {
		t.Errorf("%+v", f)
	}
	f := r.Findings[explore.PropertyIndex(model, "never commit")]
	if f.Verdict != verdict.Violated {
		t.Fatalf("%+v", f)
	}
	if why := render.English(model.(*nodes.Model).DescribeViolation(f.Path, "never commit")); !strings.Contains(why, " says commit of ") || strings.HasSuffix(why, " 0") {
		t.Error(why)
	}
}

// TestLivenessInvariantsNeedAFinalState checks that a liveness invariant is checked in states where
// nothing more can happen, and is vacuous if there is no such state.
func TestLivenessInvariantsNeedAFinalState(t *testing.T) {
	lab := newTestLab(t)
	for _, test := range []struct {
		scenario, run string
		want          verdict.Status
	}{
		{"outbox", "once", verdict.Holds},
		{"outbox", "lost", verdict.Violated},
		{"audit", "main", verdict.Vacuous}, // The auditor never stops, so no state is final.
	} {
		scenario := loadBuiltin(t, test.scenario)
		run, err := findRun(scenario, test.run)
		if err != nil {
			t.Fatal(err)
		}
		entry, err := lab.ScenarioModel(scenario, run, "")
		if err != nil {
			t.Fatal(err)
		}
		search := func(o explore.Options, from io.Reader) (depth int) {
			model, _, err := entry.Build(map[string]string{"endings": "0"}) // A suffix would exercise the invariant.
			if err != nil {
				t.Fatal(err)
			}
			var r *explore.Result
			if from == nil {
				r, err = explore.Run(t.Context(), model, o)
			} else {
				r, err = explore.Resume(t.Context(), model, o, from)
			}
			if err != nil {
				t.Fatal(err)
			}
			f := r.Findings[explore.PropertyIndex(model, "settled")]
			if r.IsComplete() && f.Verdict != test.want {
				t.Errorf("%s, %s, %+v: settled is %s, want %s", test.scenario, test.run, o, f.Verdict, test.want)
			}
			if reason := model.(*nodes.Model).WhyVacuous("settled"); reason.IsZero() {
				t.Error("nothing says what puts it to the test")
			}
			return r.Depth
		}
		depth := search(explore.Options{Workers: 1}, nil)
		search(explore.Options{Workers: 2}, nil)
		var kept bytes.Buffer
		search(explore.Options{Workers: 1, MaxDepth: depth - 1, Checkpoint: &explore.CheckpointOptions{
			IsDue: func() bool { return false }, Write: func(write func(io.Writer) error) error { return write(&kept) },
		}}, nil)
		search(explore.Options{Workers: 2, Checkpoint: &explore.CheckpointOptions{IsDue: func() bool { return false }}}, &kept)
	}
}
