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
)

// found returns the run that breaks or reaches a property of a reference model.
func found(t *testing.T, name string, set map[string]string, property string) (explore.Model, *explore.Trace) {
	t.Helper()
	all := reference.All()
	entry := &all[slices.IndexFunc(all, func(e explore.Entry) bool { return e.Name == name })]
	model, values, err := entry.Make(set)
	if err != nil {
		t.Fatal(err)
	}
	result, err := explore.Run(context.Background(), model, explore.Options{Workers: 1})
	if err != nil {
		t.Fatal(err)
	}
	at := explore.PropertyNamed(model, property)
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
	result, err := stepper.NewTree(context.Background(), source, 0)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

// TestModels goes through a run of every reference model that has steps, takes every other step
// that there is, and saves and opens what came of it.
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
			model, read := found(t, c.name, c.set, c.property)
			result := openModel(t, model, read)
			line := result.Branch()
			if len(read.Steps) == 0 || line.Len() != len(read.Steps) {
				t.Fatalf("%d steps of %d", line.Len(), len(read.Steps))
			}
			v := line.Violations()
			if ok := len(v) > 0; ok != c.violated || ok && (v[0].Property != c.property || v[0].ViolatedAt != line.Len()) {
				t.Errorf("violated %v: %+v", ok, v)
			}
			for step := range line.Len() {
				result.GoToStep(step)
				if !slices.ContainsFunc(result.Inbox(), func(i stepper.InboxItem) bool { return i.NextStep == step+1 }) {
					t.Errorf("step %d is none of those that are possible", step+1)
				}
				if row := result.Row(step + 1); row.Text != read.Steps[step] || result.World().Setup().Name(row.Node) == "" {
					t.Errorf("step %d: %+v", step+1, row)
				}
				tryNext(t, result, model)
			}
		})
	}
}

// tryNext takes each of the steps that are possible where one stands, and goes back.
func tryNext(t *testing.T, result *stepper.Tree, model explore.Model) {
	t.Helper()
	at := result.Position()
	for _, item := range result.Inbox() {
		intervention, why := item.Intervention(stepper.Deliver)
		if why != "" {
			t.Fatal(why)
		}
		if err := try(result, intervention); err != nil {
			t.Fatal(err)
		}
		if result.Step() != at.Step+1 || result.Row(result.Step()).Text != item.Label {
			t.Fatalf("step %d, %s: now at step %d", at.Step, item.Label, result.Step())
		}
		var file bytes.Buffer
		if err := result.Save(context.Background(), result.Branch(), &file); err != nil {
			t.Fatal(err)
		}
		read, err := explore.ReadTrace(&file)
		if err != nil {
			t.Fatal(err)
		}
		again := openModel(t, model, read)
		if again.GoToStep(at.Step + 1); again.Hash() != result.Hash() {
			t.Errorf("step %d, %s: saved and opened it is another", at.Step, item.Label)
		}
		if !result.Undo() || result.Position() != at {
			t.Fatal("undo leads elsewhere")
		}
	}
}

// TestDamaged: a trace that is none of the model is refused with its step.
func TestDamaged(t *testing.T) {
	model, read := found(t, "twophase", nil, "commit")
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
