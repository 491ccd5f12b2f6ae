package site

import (
	"slices"

	"quorumlab/scenarios/stepper"
)

// isPlayground reports whether the page shows a playground. An exported one is a run like any other.
func (b *viewBuilder) isPlayground() bool { return !b.isExport && b.controller.Tree.IsPlayground() }

// resolveInPlayground is like resolve for a playground, whose stops are the moments at which it has come to rest.
// Two clusters advance step by step, because they are shown as lists and not as animations.
func (p *playback) resolveInPlayground(c *stepper.Controller, request stepper.Command) stepper.Command {
	if request.Name != Advance {
		return request
	}
	t, stop := c.Tree, c.Target(stepper.Next)
	moments := t.Moments()
	next, _ := slices.BinarySearch(moments, t.Now()+1)
	if other := t.Beside(); other != nil {
		isBusy := func(t *stepper.Tree) bool {
			steps, _ := slices.BinarySearch(t.Branch().NotableSteps(), t.Step()+1)
			return steps < len(t.Branch().NotableSteps()) && t.Branch().Time(t.Branch().NotableSteps()[steps]) < moments[next]
		}
		if next < len(moments) && (isBusy(t) || isBusy(other)) {
			return stepper.Command{Name: stepper.MoveShown, Number: 1}
		}
	} else if ahead := p.stepsBetween(t.Branch(), t.Step()+1, min(stop, t.StepCount()-1)); len(ahead) > 0 {
		return stepper.Command{Name: stepper.GoToStep, Number: endOfRound(t.Branch(), t.Step(), ahead)}
	}
	return stepper.Command{Name: stepper.Next}
}

// isIdle reports whether a playground has reacted to the reader's last action.
func isIdle(t *stepper.Tree) bool { return t.Now() >= slices.Max(t.Moments()) }
