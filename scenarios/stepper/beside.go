package stepper

import (
	"slices"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim/trace"
)

// This file keeps two runs on one timeline, and moves along it from one request or fault to the next.

// placeBeside gives b, which has not been executed, the scenario's run with the given index to show beside it. That is
// not possible if the index is negative, or if b has an intervention that the other run cannot repeat.
func (b *Branch) placeBeside(run int) {
	runs := b.source.Scenario.Runs
	if run < 0 || b.source.TracedRuns != nil && !slices.Contains(b.source.TracedRuns, runs[run].Name) {
		return
	}
	interventions, ok := portable(b.Interventions)
	hasSameNodes := slices.Equal(runs[run].Cluster.Names(), runs[b.runIndex].Cluster.Names())
	if ok && (len(interventions) == 0 || hasSameNodes && takesRequests(&runs[run]) == takesRequests(&runs[b.runIndex])) {
		b.beside = &Branch{source: b.source, runIndex: run, Name: runs[run].Name, Interventions: interventions}
	}
}

// portable returns interventions without the numbers of their steps, so that another design can repeat them. ok is false
// if one of them has no time of its own, as when it concerns a single message.
func portable(interventions []trace.Intervention) (timed []trace.Intervention, ok bool) {
	for _, intervention := range interventions {
		if !waitsForTime(&intervention) {
			return nil, false
		}
		intervention.After = 0
		timed = append(timed, intervention)
	}
	return timed, true
}

// Beside returns a view of the run beside the current one, at the same time, or nil if there is none.
func (t *Tree) Beside() *Tree {
	t.besideView = t.besideAt(t.besideView, t.Started().Now())
	return t.besideView
}

// besideAt is like Beside for the given time. It reuses the view earlier, which may be nil.
func (t *Tree) besideAt(earlier *Tree, now time.Duration) *Tree {
	other := t.Branch().beside
	if other == nil {
		return nil
	}
	return viewOf(earlier, Position{other, max(other.openingStep, other.StepAt(now))}, now)
}

// showBeside executes the command ShowBeside.
func (c *Controller) showBeside(name string) []Task {
	t, current := c.Tree, c.Tree.Branch()
	b := t.newRoot(current.runIndex, name, current.Interventions)
	switch other := t.Scenario.RunIndex(name); {
	case !t.IsSimulated() || name != "" && (other < 0 || other == current.runIndex):
		c.Notice = i18n.New("stepper.notice.no-such-branch")
	case name != "" && b.beside == nil:
		c.Refuse(i18n.New("stepper.refusal.not-repeatable"))
	default:
		return c.replaceBranch(b)
	}
	return nil
}

// replaceBranch returns the tasks that execute b, and show it at the time that the user is viewing.
func (c *Controller) replaceBranch(b *Branch) []Task {
	return StartTask(c, i18n.New("stepper.activity.branching"), b.executeAndCheck, func(b *Branch, err error) []Task {
		if c.setError(err) {
			return nil
		}
		t := c.Tree
		before, now := t.Position(), t.Now()
		if t.Enter(b); b.source == before.Branch.source && now == before.Branch.Time(before.Step)+time.Nanosecond {
			t.GoToStep(before.Step) // The run is the same, and so are its stops.
		} else if b.lastActionTime() < before.Branch.lastActionTime() {
			t.GoToTime(restTime)
		} else {
			t.GoToTime(now)
		}
		return c.applyFilter()
	})
}

// lastActionTime returns the time of the user's last intervention in a playground, or 0.
func (b *Branch) lastActionTime() (last time.Duration) {
	for _, intervention := range b.Interventions {
		last = max(last, intervention.At)
	}
	return last
}

// Moments returns the times at which the clusters have reacted to a request or a fault, in ascending order. Each is
// the time of the next one, or a rest after the last. The first precedes them all. The run must have been checked.
func (t *Tree) Moments() (moments []time.Duration) {
	for b := t.Branch(); b != nil; b = b.beside {
		for _, a := range b.allActions() {
			if a.aimedAt == 0 {
				moments = append(moments, max(a.time, time.Nanosecond))
			}
		}
	}
	slices.Sort(moments)
	last := time.Duration(0)
	if len(moments) > 0 {
		last = moments[len(moments)-1]
	}
	return slices.Compact(append(moments, max(last, min(last+restTime, t.Branch().endTime))))
}

// followsMoments reports whether Next and Previous move between Tree.Moments. A lesson has its narration instead.
func (c *Controller) followsMoments() bool {
	t := c.Tree
	return t.IsPlayground() || c.Level() == spec.Values && t.IsSimulated() && !t.Branch().Run.HasNarration()
}

// nextMoment returns the time to which Next moves, or 0 if it follows no moments. After the last one comes the end of the run.
func (c *Controller) nextMoment() time.Duration {
	if !c.followsMoments() {
		return 0
	}
	for _, moment := range append(c.Tree.Moments(), c.Tree.Branch().endTime) {
		if moment > c.Tree.Now() {
			return moment
		}
	}
	return 0
}

// previousMoment returns the time to which Previous moves. A playground stays at its first moment, with a running cluster.
func (c *Controller) previousMoment() (previous time.Duration) {
	moments := c.Tree.Moments()
	if c.Tree.IsPlayground() {
		previous = min(moments[0], c.Tree.Now())
	}
	return max(previous, lastBelow(moments, c.Tree.Now()))
}

// showsResultsAtOnce reports whether the user sees the result of an intervention, and not the messages that lead to it.
func (c *Controller) showsResultsAtOnce() bool {
	return c.Level() == spec.Values || c.SkipsReactions && c.Tree.IsPlayground()
}

// settle moves on until the clusters have reacted to the user's last intervention, unless the user watches the messages.
// A lesson goes on with its own timeline, so there it waits only for the answer to a request.
func (c *Controller) settle() {
	t := c.Tree
	switch b := t.Branch(); {
	case !c.showsResultsAtOnce():
	case len(b.Interventions) > 0 && isAimed(b.Interventions[len(b.Interventions)-1]): // Repairs may precede it.
		t.GoToTime(slices.Max(t.Moments()))
	case c.nextMoment() > 0:
		t.GoToTime(c.nextMoment())
	case len(b.Interventions) > 0 && b.Interventions[len(b.Interventions)-1].Request != nil:
		var answered time.Duration
		for ; b != nil; b = b.beside {
			ids := b.requestIDs()
			if f := b.outcomeOf(ids[len(ids)-1]); f != nil {
				answered = max(answered, b.Time(f.returnStep))
			}
		}
		t.GoToTime(max(t.Now(), answered+time.Nanosecond))
	}
}

// moveAmongShown executes the command MoveShown.
func (t *Tree) moveAmongShown(n int) {
	b := t.Branch()
	if b.beside == nil {
		t.GoToStep(moveAlong(b.NotableSteps(), t.Step(), n))
		return
	}
	times := []time.Duration{time.Nanosecond}
	for ; b != nil; b = b.beside {
		for _, step := range b.NotableSteps() {
			times = append(times, min(b.Time(step)+time.Nanosecond, t.Branch().endTime))
		}
	}
	slices.Sort(times)
	if t.GoToTime(moveAlong(slices.Compact(times), t.Now(), n)); t.Now() == time.Nanosecond {
		t.GoToStep(0)
	}
}

// moveAlong returns the element of sorted that is n elements after from, or before it if n is negative. from need not be an element.
func moveAlong[T int | time.Duration](sorted []T, from T, n int) T {
	i, isElement := slices.BinarySearch(sorted, from)
	if !isElement && n > 0 {
		i--
	}
	return sorted[max(0, min(i+max(-len(sorted), min(n, len(sorted))), len(sorted)-1))]
}
