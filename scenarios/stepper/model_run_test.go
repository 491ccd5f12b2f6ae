package stepper_test

import (
	"bytes"
	"context"
	"errors"
	"testing"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/stepper"
)

// openCounterexample returns a run that the model checker found, in which a backup serves a stale
// read.
func openCounterexample(t *testing.T, prompt string) (*nodes.Model, *stepper.Tree) {
	t.Helper()
	entries, err := lab().ProtocolModels("")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.Name != "primarybackup" {
			continue
		}
		model, values, err := entry.Build(map[string]string{
			"nodes": "2", "clients": "2", "operations": "2", "reads": "local", "replication": "async", "crashes": "1", "cuts": "1", "breaks": "0", "calls": prompt, "disks": prompt, "start": "boot",
		})
		if err != nil {
			t.Fatal(err)
		}
		result, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, StopAtViolation: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range result.Findings {
			if f.Verdict == verdict.Violated {
				found := explore.NewTrace(entry.Name, model, values, "", f.Property.Name, f.Path)
				return model.(*nodes.Model), openModel(t, model, found)
			}
		}
	}
	t.Fatal("nothing is violated")
	return nil, nil
}

// TestModelRun steps through a counterexample, intervenes in it, and saves the branch as a run of
// the model.
func TestModelRun(t *testing.T) {
	for _, prompt := range []string{"any", "prompt"} {
		t.Run(prompt, func(t *testing.T) { testModelRun(t, prompt) })
	}
}

func testModelRun(t *testing.T, prompt string) {
	model, tree := openCounterexample(t, prompt)
	branch := tree.Branch()
	v := branch.Violations()[0]
	if v.ViolatedAt != branch.Len() {
		t.Fatalf("of %d steps %+v is violated at %d", branch.Len(), v.Verdict, v.ViolatedAt)
	}
	checkOperations(t, branch, prompt)
	var hashes []uint64
	for step := range branch.Len() + 1 {
		tree.GoToStep(step)
		hashes = append(hashes, tree.Hash())
	}
	if tree.GoToStep(2); tree.Hash() != hashes[2] {
		t.Error("step 2 has another hash")
	}
	acts := 0
	for _, item := range tree.Inbox() {
		intervention, refusal := item.Intervention(stepper.Deliver)
		if !refusal.IsZero() {
			continue
		}
		at := tree.Position()
		err := intervene(tree, intervention)
		if errors.Is(err, stepper.ErrImpossible) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		acts++
		// Prompt calls and disks take additional simulator steps.
		if step := tree.Step(); step != tree.Branch().Len() || step <= at.Step || prompt == "any" && step > at.Step+1 {
			t.Errorf("%s leads to step %d of %d", item.Label, tree.Step(), tree.Branch().Len())
		}
		tree.GoTo(at)
	}
	tree.GoToStep(0)
	crash, _ := interventionFor(tree, stepper.Command{Name: stepper.Crash, Node: 1})
	if err := intervene(tree, crash); err != nil {
		t.Fatal(err)
	}
	cut, _ := interventionFor(tree, partition(0, 1))
	if err := intervene(tree, cut); err != nil {
		t.Fatal(err)
	}
	if err := intervene(tree, cut); !errors.Is(err, stepper.ErrImpossible) {
		t.Errorf("beyond the model's bounds: %v", err)
	}
	var file bytes.Buffer
	if err := tree.Save(context.Background(), tree.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	again, err := explore.ReadTrace(&file)
	if err != nil {
		t.Fatal(err)
	}
	path, err := explore.ReplayTrace(model, again)
	if err != nil || len(path.Steps) > tree.Branch().Len() || prompt == "any" && len(path.Steps) < tree.Branch().Len() || acts == 0 {
		t.Errorf("saved and read again: %v, %d acts", err, acts)
	}
	if p := tree.Branch().Properties(tree.Step()); len(p) == 0 || p[0].State == stepper.Violated && p[0].Property != property.Linearizable {
		t.Errorf("found %+v", p)
	}
}

// checkOperations checks the steps and linearization points of the operations, and that exactly one
// violates linearizability.
func checkOperations(t *testing.T, branch *stepper.Branch, prompt string) {
	t.Helper()
	calls := branch.Operations(branch.Len(), 10)
	offending := 0
	for _, c := range calls {
		if c.Invoke < 1 || c.Return > branch.Len() || c.Return > 0 && (c.Return < c.Invoke || c.Response.IsZero()) {
			t.Errorf("%s: %+v", prompt, c)
		}
		if c.Violates != "" {
			offending++
			if c.Violates != property.Linearizable || c.Return != branch.Len() || c.Point != 0 {
				t.Errorf("%s: the answer that does not fit: %+v, of %d steps", prompt, c, branch.Len())
			}
		} else if c.Return > 0 && (c.Point < c.Invoke || c.Point > c.Return) {
			t.Errorf("%s: takes effect beyond its ends: %+v", prompt, c)
		}
	}
	if len(calls) < 2 || offending != 1 {
		t.Errorf("%s: %d calls, %d offend", prompt, len(calls), offending)
	}
	if early := branch.Operations(calls[0].Invoke, 10); len(early) != 1 || !early[0].Response.IsZero() && early[0].Return > calls[0].Invoke {
		t.Errorf("%s: at first %+v", prompt, early)
	}
}
