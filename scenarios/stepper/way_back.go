package stepper

// This file leads from a run that the user has changed back to the lesson's caption at which that happened.

// lastCaption returns the stop of the lesson's own run that the user has read last, or the zero value outside a lesson.
// Its number is 0 before the first stop.
func (c *Controller) lastCaption() stopID {
	t := c.Tree
	if b := t.Branch(); b.isAfterIntervention(t.Step()) || !b.Run.HasNarration() {
		return b.leftAt
	}
	last, shown := stopID{branch: t.Origin().Branch}, c.Narration().Text
	for i, stop := range last.branch.Stops() { // A changed run omits the questions, so its numbers differ.
		if stop.Step <= t.Step() {
			last.number = i + 1
		}
		if stop.Step == t.Step() && stop.Text == shown {
			break
		}
	}
	return last
}

// CanReturnToLesson reports whether the command ReturnToLesson is possible.
func (c *Controller) CanReturnToLesson() bool { return c.Tree.Branch().leftAt.branch != nil }

// returnToLesson executes the command ReturnToLesson, which must be possible.
func (c *Controller) returnToLesson() {
	left := c.Tree.Branch().leftAt
	if c.Tree.Enter(left.branch); left.number > 0 {
		c.goToStop(left.number)
	}
}
