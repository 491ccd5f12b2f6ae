package stepper_test

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/stepper"
	"quorumlab/sim/render"
)

// openController returns a controller at the start of the run of cap-partition that has a stale read.
func openController(t *testing.T) *stepper.Controller {
	t.Helper()
	c := stepper.NewController(t.Context(), stepper.Config{Source: openUnchecked(t, "cap-partition", 1).Source, Render: render.English})
	if stepper.RunTasks(c.Open(1, 0)); c.Err != nil {
		t.Fatal(c.Err)
	}
	return c
}

// TestNextRevealsBeforeItMoves checks that Next stays at a question until the answer has been shown.
func TestNextRevealsBeforeItMoves(t *testing.T) {
	c := openController(t)
	for !c.Narration().AwaitsPrediction {
		if stepper.RunTasks(c.Do(stepper.Command{Name: stepper.Next})); c.Tree.Step() == c.Tree.StepCount() {
			t.Fatal("the run asks no question")
		}
	}
	question := c.Tree.Step()
	stepper.RunTasks(c.Do(stepper.Command{Name: stepper.Next}))
	if c.Tree.Step() != question || c.Narration().AwaitsPrediction || c.StopsPlayback() {
		t.Errorf("after Next at step %d, the step is %d and the narration is %+v", question, c.Tree.Step(), c.Narration())
	}
}

// TestPropertiesAreTheCheckersVerdicts checks that the stepper shows the checker's verdicts
// unchanged, both as planned and on a branch, where the scenario's expectations do not apply.
func TestPropertiesAreTheCheckersVerdicts(t *testing.T) {
	c := openController(t)
	for _, name := range []stepper.CommandName{stepper.NextViolation, stepper.PreventFault} {
		stepper.RunTasks(c.Do(stepper.Command{Name: name}))
		isSame := func(p stepper.PropertyProgress, v verdict.Verdict) bool { return reflect.DeepEqual(p.Verdict, v) }
		// The verdict on the narration is shown only if it is violated.
		isHidden := func(v verdict.Verdict) bool { return v.Property == property.Timeline && v.Status != verdict.Violated }
		want := slices.DeleteFunc(slices.Clone(c.Tree.Branch().Result().Verdicts), isHidden)
		if !slices.EqualFunc(c.Tree.Properties(), want, isSame) {
			t.Errorf("after %s, the properties differ from the verdicts", name)
		}
	}
	if !c.Notice.Has("stepper.notice.no-longer-violated") {
		t.Errorf("without the partition, the notice is %v", c.Notice)
	}
	for _, p := range c.Tree.Properties() {
		if p.Expected != "" || !p.AsExpected {
			t.Errorf("on a branch, %s has an expectation: %+v", p.Property, p.Verdict)
		}
	}
}

// TestLaterTaskReplacesEarlier checks that only the last of two concurrent interventions creates a branch.
func TestLaterTaskReplacesEarlier(t *testing.T) {
	c := openController(t)
	c.Do(stepper.Command{Name: stepper.GoToStep, Number: 5})
	first := c.Do(stepper.Command{Name: stepper.Crash, Node: 1})
	second := c.Do(stepper.Command{Name: stepper.Crash, Node: 2})
	stepper.RunTasks(append(second, first...))
	if c.Tree.IsCrashed(1) || !c.Tree.IsCrashed(2) || len(c.Tree.Branches()) != 2 || !c.Activity().IsZero() {
		t.Errorf("there are %d branches, and the interventions are %+v", len(c.Tree.Branches()), c.Tree.Branch().Interventions)
	}
}
