package site

import (
	"slices"
	"time"

	"quorumlab/scenarios/stepper"
)

// playback decides which steps of a run the web page animates. It skips idle time and routine
// steps, such as heartbeats, and shows the other steps in rounds. In one round, messages that are
// in flight together arrive together.
type playback struct {
	showsRoutine bool // showsRoutine is true if no step is skipped for being routine.

	// branch is the simulated run for which the fields notable and stops were computed. The field
	// stops holds the points at which that run shows commentary or a question.
	branch  *stepper.Branch
	notable []int // notable lists the steps that are not routine, and those that caused them.
	stops   []stepper.Stop
}

// These constants keep the web page's animation of a run short. A stop is a step at which the
// scenario shows commentary, and thousands of steps may lie between two stops. If there are more
// than the maximum, the page shows a few steps after one stop and a few before the next, and
// crosses the rest in a few jumps. The maximum is higher if the commentary is anchored, that is,
// tied to events and not only to times. Such a run was written to be watched message by message.
const (
	maxStepsBetweenStops         = 14
	maxStepsBetweenAnchoredStops = 40
	stepsAfterStop               = 3
	stepsBeforeStop              = 6
	jumpsBetweenStops            = 2
)

// minRoundDuration is the least virtual time that one jump of automatic play may span. A jump shows
// a round of nearly simultaneous steps at once, such as the arrivals of one broadcast. If the
// round's first step has an earlier cause, such as the sending of a message, the delay since then
// is added.
const minRoundDuration = 3 * time.Millisecond

// load caches two lists for the run b: the steps worth showing, which excludes routine ones such as
// heartbeats, and the scenario's comments and questions. It does nothing if b is the run that is
// already cached.
func (p *playback) load(b *stepper.Branch) {
	if p.branch == b {
		return
	}
	steps := slices.Clone(b.NotableSteps())
	for _, step := range steps {
		if step > 0 && !b.IsRoutine(step) { // A routine fsync may be what releases a message.
			steps = append(steps, b.Outline(step).Cause)
		}
	}
	slices.Sort(steps)
	p.branch, p.notable, p.stops = b, slices.Compact(steps), b.Stops()
}

// stepsBetween returns the numbers of the steps of the run b that the web page animates, among the
// steps numbered `first` to `last` inclusive.
func (p *playback) stepsBetween(b *stepper.Branch, first, last int) (steps []int) {
	if p.showsRoutine {
		for step := first; step <= last; step++ {
			if o := b.Outline(step); o.Cause > 0 || !b.IsRoutine(step) {
				steps = append(steps, o.Cause, step)
			}
		}
		slices.Sort(steps)
		return slices.DeleteFunc(slices.Compact(steps), func(step int) bool { return step < first })
	}
	p.load(b)
	from, _ := slices.BinarySearch(p.notable, first)
	to, _ := slices.BinarySearch(p.notable, last+1)
	return p.notable[from:max(from, to)]
}

// isAboutMessage reports whether the web page should show m, a routine message such as a heartbeat,
// which it would normally hide. That is so if m's arrival changes something, or if the run b has
// commentary at the step in which m is sent or arrives.
func (p *playback) isAboutMessage(b *stepper.Branch, m *stepper.SceneMessage) bool {
	p.load(b)
	hasStop := slices.ContainsFunc(p.stops, func(s stepper.Stop) bool { return s.Step == m.SentStep || s.Step == m.EndStep && m.EndStep > 0 })
	return hasStop || m.EndStep > 0 && !b.IsRoutine(m.EndStep)
}

// resolve translates a request of the web page into a debugger command. Only the request Advance,
// which asks for the next part of the animation, needs translating. It becomes a jump to the step
// at which that part ends, or the debugger's ordinary forward command (stepper.Next) if that stops
// no later. All other requests are returned unchanged.
func (p *playback) resolve(c *stepper.Controller, request stepper.Command) stepper.Command {
	if c.Tree.IsPlayground() {
		return p.resolveInPlayground(c, request)
	}
	if request.Name != Advance {
		return request
	}
	if step := p.target(c, Advance); step < c.Target(stepper.Next) {
		return stepper.Command{Name: stepper.GoToStep, Number: step}
	}
	return stepper.Command{Name: stepper.Next}
}

// target returns the step to which a navigation command would move the debugger. Unlike
// stepper.Controller.Target, it also accepts Advance, the command for automatic play. Advance moves
// ahead in smaller jumps than Next, and never skips a comment or a question.
func (p *playback) target(c *stepper.Controller, command stepper.CommandName) int {
	if command != Advance {
		return c.Target(command)
	}
	b, step, nextStop := c.Tree.Branch(), c.Tree.Step(), c.Target(stepper.Next)
	ahead := p.stepsBetween(b, step+1, nextStop)
	if len(ahead) == 0 || c.Narration().AwaitsPrediction {
		return nextStop
	}
	start, end := p.stretchAround(b, step)
	done, left := p.stepsBetween(b, start+1, step), p.stepsBetween(b, step+1, end)
	limit := maxStepsBetweenStops
	if b.Run.IsAnchored() || !c.Tree.IsSimulated() {
		limit = maxStepsBetweenAnchoredStops
	}
	if total := len(done) + len(left); total > limit && len(done) >= stepsAfterStop && len(left) > stepsBeforeStop {
		return min(nextStop, left[min(total/jumpsBetweenStops, len(left)-stepsBeforeStop)-1])
	}
	return endOfRound(b, step, ahead)
}

// stretchAround returns the part of the run, between two of the scenario's comments, that contains
// the given step. start is the step of the last comment at or before it, or the start of the run.
// end is the step of the next comment, or the end of the run. If the run has no comments, or the
// user has changed it, b.KeySteps serve as the boundaries instead.
func (p *playback) stretchAround(b *stepper.Branch, step int) (start, end int) {
	p.load(b)
	bounds := b.KeySteps()
	if len(p.stops) > 0 && len(b.Interventions) == 0 {
		bounds = []int{0}
		for _, stop := range p.stops {
			bounds = append(bounds, stop.Step)
		}
		bounds = append(bounds, b.Len())
	}
	after, _ := slices.BinarySearch(bounds, step+1)
	return bounds[after-1], bounds[min(after, len(bounds)-1)]
}

// endOfRound returns the last step of the next round, a group of steps of the run b that the web
// page animates together. `start` is the current step. `ahead` lists the later steps that are to be
// shown, and must not be empty. The round ends before a fault, before the arrival of a message that
// was sent during the round, and before a step that is much later than the round's first step.
func endOfRound(b *stepper.Branch, start int, ahead []int) int {
	isFault := func(o stepper.Outline) bool {
		return slices.Contains([]stepper.StepKind{stepper.StepFault, stepper.StepCrash, stepper.StepPause}, o.Kind)
	}
	end, first := ahead[0], b.Outline(ahead[0])
	deadline := b.Time(end) + minRoundDuration
	if first.Cause > 0 {
		deadline += b.Time(end) - b.Time(first.Cause)
	}
	for _, step := range ahead[1:] {
		if o := b.Outline(step); isFault(first) || isFault(o) || o.Cause > start || b.Time(step) > deadline {
			break
		}
		end = step
	}
	return end
}
