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

// checked returns a run of a check: a backup answers a stale read.
func checked(t *testing.T, prompt string) (*nodes.Model, *stepper.Tree) {
	t.Helper()
	lab, err := lab()
	if err != nil {
		t.Fatal(err)
	}
	entries, err := lab.ProtocolModels("")
	if err != nil {
		t.Fatal(err)
	}
	for _, entry := range entries {
		if entry.Name != "primarybackup" {
			continue
		}
		model, values, err := entry.Make(map[string]string{
			"nodes": "2", "clients": "2", "operations": "2", "reads": "local", "replication": "async", "crashes": "1", "cuts": "1", "breaks": "0", "calls": prompt, "disks": prompt, "start": "boot",
		})
		if err != nil {
			t.Fatal(err)
		}
		result, err := explore.Run(context.Background(), model, explore.Options{Workers: 1, Stop: true})
		if err != nil {
			t.Fatal(err)
		}
		for _, f := range result.Findings {
			if f.Verdict == verdict.Violated {
				found := explore.NewTrace(entry.Name, model, values, "", f.Property.Name, f.Path)
				source, err := stepper.NewModelSource(nil, model.(*nodes.Model), found)
				if err != nil {
					t.Fatal(err)
				}
				result, err := stepper.NewTree(context.Background(), source, 0)
				if err != nil {
					t.Fatal(err)
				}
				return model.(*nodes.Model), result
			}
		}
	}
	t.Fatal("nothing is violated")
	return nil, nil
}

// TestChecked goes through the run of a check, does something else in it, and saves
// that as a run of the model.
func TestChecked(t *testing.T) {
	for _, prompt := range []string{"any", "prompt"} {
		t.Run(prompt, func(t *testing.T) { testChecked(t, prompt) })
	}
}

func testChecked(t *testing.T, prompt string) {
	model, result := checked(t, prompt)
	line := result.Branch()
	v := line.Violations()[0]
	if v.ViolatedAt != line.Len() {
		t.Fatalf("of %d steps %+v is violated at %d", line.Len(), v.Verdict, v.ViolatedAt)
	}
	checkCalls(t, line, prompt)
	var hashes []uint64
	for step := range line.Len() + 1 {
		result.GoToStep(step)
		hashes = append(hashes, result.Hash())
	}
	if result.GoToStep(2); result.Hash() != hashes[2] {
		t.Error("step 2 has another hash")
	}
	acts := 0
	for _, item := range result.Inbox() {
		intervention, why := item.Intervention(stepper.Deliver)
		if why != "" {
			continue
		}
		at := result.Position()
		err := try(result, intervention)
		if errors.Is(err, stepper.ErrImpossible) {
			continue
		}
		if err != nil {
			t.Fatal(err)
		}
		acts++
		// What is prompt happens in steps of its own.
		if step := result.Step(); step != result.Branch().Len() || step <= at.Step || prompt == "any" && step > at.Step+1 {
			t.Errorf("%s leads to step %d of %d", item.Label, result.Step(), result.Branch().Len())
		}
		result.GoTo(at)
	}
	result.GoToStep(0)
	crash, _ := result.Crash(1)
	if err := try(result, crash); err != nil {
		t.Fatal(err)
	}
	cut, _ := result.Split([]int{0, 1})
	if err := try(result, cut); err != nil {
		t.Fatal(err)
	}
	if err := try(result, cut); !errors.Is(err, stepper.ErrImpossible) {
		t.Errorf("beyond the model's bounds: %v", err)
	}
	var file bytes.Buffer
	if err := result.Save(context.Background(), result.Branch(), &file); err != nil {
		t.Fatal(err)
	}
	again, err := explore.ReadTrace(&file)
	if err != nil {
		t.Fatal(err)
	}
	path, err := explore.Retrace(model, again)
	if err != nil || len(path.Steps) > result.Branch().Len() || prompt == "any" && len(path.Steps) < result.Branch().Len() || acts == 0 {
		t.Errorf("saved and read again: %v, %d acts", err, acts)
	}
	if p := result.Branch().Properties(result.Step()); len(p) == 0 || p[0].State == stepper.Violated && p[0].Property != property.Linearizable {
		t.Errorf("found %+v", p)
	}
}

// checkCalls: what the clients asked is told as of any run, and which answer does not fit.
func checkCalls(t *testing.T, line *stepper.Branch, prompt string) {
	t.Helper()
	calls := line.Operations(line.Len(), 10)
	offending := 0
	for _, c := range calls {
		if c.Invoke < 1 || c.Return > line.Len() || c.Return > 0 && (c.Return < c.Invoke || c.Outcome == "") {
			t.Errorf("%s: %+v", prompt, c)
		}
		if c.Violates != "" {
			offending++
			if c.Violates != property.Linearizable || c.Return != line.Len() || c.Point != 0 {
				t.Errorf("%s: the answer that does not fit: %+v, of %d steps", prompt, c, line.Len())
			}
		} else if c.Return > 0 && (c.Point < c.Invoke || c.Point > c.Return) {
			t.Errorf("%s: takes effect beyond its ends: %+v", prompt, c)
		}
	}
	if len(calls) < 2 || offending != 1 {
		t.Errorf("%s: %d calls, %d offend", prompt, len(calls), offending)
	}
	if early := line.Operations(calls[0].Invoke, 10); len(early) != 1 || early[0].Outcome != "" && early[0].Return > calls[0].Invoke {
		t.Errorf("%s: at first %+v", prompt, early)
	}
}
