package stepper_test

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/scenarios/stepper"
)

func openRunOf(t *testing.T, name string, run int) *stepper.Controller {
	t.Helper()
	scenario, err := lab().LoadBuiltin(name)
	if err != nil {
		t.Fatal(err)
	}
	c := stepper.NewController(t.Context(), stepper.Config{Source: &stepper.Source{Lab: lab(), Scenario: scenario, Seed: 1}})
	if stepper.RunTasks(c.Open(run, 0)); c.Err != nil {
		t.Fatal(c.Err)
	}
	return c
}

// Both the command and the menu of runs lead back, from every caption, and also after a second intervention.
func TestWayBackLeadsToTheCaptionThatWasLeft(t *testing.T) {
	next := stepper.Command{Name: stepper.Next}
	for name, run := range map[string]int{"2pc-commit": 0, "cap-partition": 2} {
		c := openRunOf(t, name, run)
		own := c.Tree.Branch()
		for number := range own.Stops() {
			for _, back := range []stepper.Command{{Name: stepper.ReturnToLesson}, {Name: stepper.ShowBranch, Number: slices.Index(c.Tree.Branches(), own)}} {
				mustDo(t, c, stepper.Command{Name: stepper.GoToStop, Number: number + 1})
				left := c.Narration()
				if mustDo(t, c, atNode(stepper.Crash, 1)); !c.HasJustIntervened() {
					t.Fatalf("%s, caption %d: the crash cannot be undone", name, number+1)
				}
				if !c.Tree.IsFinished() && c.Tree.Step() < c.Tree.StepCount() {
					mustDo(t, c, next)
				}
				mustDo(t, c, atNode(stepper.Crash, 2), goToEnd, back)
				if got := c.Narration(); c.Tree.Branch() != own || got.Number != left.Number || !got.IsAtStop {
					t.Fatalf("%s: %s leads from caption %d to %d", name, back.Name, left.Number, got.Number)
				}
				if c.CanReturnToLesson() || c.HasJustIntervened() || !c.HasUnsavedWork() {
					t.Fatalf("%s: the way back or Undo is still offered, or the crash is forgotten", name)
				}
			}
		}
	}
}

func TestSavedExperimentOpensAtItsMoment(t *testing.T) {
	c := openPlayground(t, stepper.DefaultPlayground())
	mustDo(t, c, twoAgainstThree, atNode(stepper.Write, 3), atNode(stepper.Read, 1))
	for range c.Tree.Moments() {
		file, _ := c.Tree.Experiment()
		scenario, err := lab().Parse("experiment", strings.NewReader(file))
		if err != nil {
			t.Fatal(err)
		}
		for _, source := range []*stepper.Source{stepper.OpenExperiment(lab(), scenario, 1), {Lab: lab(), Scenario: scenario, Seed: 1}} {
			opened := stepper.NewController(t.Context(), stepper.Config{Source: source})
			if stepper.RunTasks(opened.Open(0, 0)); opened.Tree.Now() != c.Tree.Now() {
				t.Errorf("saved at %v, opened at %v", c.Tree.Now(), opened.Tree.Now())
			}
		}
		mustDo(t, c, stepper.Command{Name: stepper.Previous})
	}
}
