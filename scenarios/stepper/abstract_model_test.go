package stepper_test

import (
	"bytes"
	"context"
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/reference"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// findTrace returns a reference model and the trace that violates or reaches one of its properties.
func findTrace(t *testing.T, name string, set map[string]string, property string) (explore.Model, *explore.Trace) {
	t.Helper()
	all := reference.All()
	entry := &all[slices.IndexFunc(all, func(e explore.Definition) bool { return e.Name == name })]
	model, values, err := entry.Build(set)
	if err != nil {
		t.Fatal(err)
	}
	result, err := explore.Run(context.Background(), model, explore.Options{Workers: 1})
	if err != nil {
		t.Fatal(err)
	}
	at := explore.PropertyIndex(model, property)
	if at < 0 || result.Findings[at].Path == nil {
		t.Fatalf("%s: no run shows %s", name, property)
	}
	return model, explore.NewTrace(name, model, values, "", property, result.Findings[at].Path)
}

func openModel(t *testing.T, model explore.Model, trace *explore.Trace) *stepper.Tree {
	t.Helper()
	source, err := stepper.NewModelSource(nil, model, trace)
	if err != nil {
		t.Fatal(err)
	}
	return openSource(t, source, 0)
}

// TestModels steps through a run of each reference model, takes every alternative step, and saves
// and reopens the result.
func TestModels(t *testing.T) {
	for _, c := range []struct {
		name, property string
		set            map[string]string
		violated       bool
	}{
		{"twophase", "commit", nil, false},
		{"tcommit", "commit", nil, false},
		{"paxos-spec", "chosen", nil, false},
		{"paxoscommit-spec", "commit", map[string]string{"rms": "1"}, false},
		{"zab-spec", "committed", nil, false},
		{"register-single", "linearizable", map[string]string{"servers": "2"}, true},
		{"register-abd", "value chosen", nil, false},
		{"register-paxos", "value chosen", map[string]string{"clients": "1"}, false},
	} {
		t.Run(c.name, func(t *testing.T) {
			model, read := findTrace(t, c.name, c.set, c.property)
			tree := openModel(t, model, read)
			branch := tree.Branch()
			if len(read.Steps) == 0 || branch.Len() != len(read.Steps) {
				t.Fatalf("%d steps of %d", branch.Len(), len(read.Steps))
			}
			v := branch.Violations()
			if ok := len(v) > 0; ok != c.violated || ok && (v[0].Property != c.property || v[0].ViolatedAt != branch.Len()) {
				t.Errorf("violated %v: %+v", ok, v)
			}
			for step := range branch.Len() {
				tree.GoToStep(step)
				if !slices.ContainsFunc(tree.Inbox(), func(i stepper.InboxItem) bool { return i.NextStep == step+1 }) {
					t.Errorf("step %d is none of those that are possible", step+1)
				}
				if row := tree.Row(step + 1); render.English(row.Text) != read.Steps[step] || tree.World().Setup().Name(row.Node) == "" {
					t.Errorf("step %d: %+v", step+1, row)
				}
				tryNext(t, tree, model)
			}
		})
	}
}

// tryNext takes each step that is enabled at the current position, and undoes it again.
func tryNext(t *testing.T, tree *stepper.Tree, model explore.Model) {
	t.Helper()
	at := tree.Position()
	for _, item := range tree.Inbox() {
		intervention, refusal := item.Intervention(stepper.Deliver)
		if !refusal.IsZero() {
			t.Fatal(refusal)
		}
		if err := intervene(tree, intervention); err != nil {
			t.Fatal(err)
		}
		if tree.Step() != at.Step+1 || !tree.Row(tree.Step()).Text.Equal(item.Label) {
			t.Fatalf("step %d, %s: now at step %d", at.Step, item.Label, tree.Step())
		}
		var file bytes.Buffer
		if err := tree.Save(context.Background(), tree.Branch(), &file); err != nil {
			t.Fatal(err)
		}
		read, err := explore.ReadTrace(&file)
		if err != nil {
			t.Fatal(err)
		}
		again := openModel(t, model, read)
		if again.GoToStep(at.Step + 1); again.Hash() != tree.Hash() {
			t.Errorf("step %d, %s: saved and opened it is another", at.Step, item.Label)
		}
		if !tree.Undo() || tree.Position() != at {
			t.Fatal("undo leads elsewhere")
		}
	}
}

// TestInvalidTraceIsRejected checks that a trace that is not a run of the model gives an error that
// names the step.
func TestInvalidTraceIsRejected(t *testing.T) {
	model, read := findTrace(t, "twophase", nil, "commit")
	for _, change := range []func(*explore.Trace){
		func(t *explore.Trace) { t.Steps[1] = "TMCommit" },
		func(t *explore.Trace) { t.Loop = 1 },
		func(t *explore.Trace) { t.Loop = 99 },
		func(t *explore.Trace) { t.Loop = -1 },
	} {
		other := *read
		other.Steps = slices.Clone(read.Steps)
		change(&other)
		if _, err := stepper.NewModelSource(nil, model, &other); err == nil || !strings.Contains(err.Error(), "step") {
			t.Errorf("%+v: %v", other, err)
		}
	}
}
