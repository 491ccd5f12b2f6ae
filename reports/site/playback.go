package site

import (
	"slices"
	"time"

	"quorumlab/scenarios/stepper"
)

// playback decides which steps of a run the web page animates. It skips idle time and routine steps, and
// shows the other steps in rounds. In one round, messages that are in flight together arrive together.
type playback struct {
	showsRoutine bool // showsRoutine is true if no step is skipped for being routine.

	branch  *stepper.Branch // branch is the run to which notable and stops belong.
	notable []int           // notable lists the steps that are not routine, and those that caused them.
	stops   []stepper.Stop
}

// A run may have thousands of notable steps between two narrations. If there are too many, playback shows
// the first and the last few, and crosses the rest in a few jumps. The limit is higher in a run whose
// narration is anchored to events, because such a run was written to be watched message by message.
const (
	maxStepsBetweenStops         = 14
	maxStepsBetweenAnchoredStops = 40
	stepsAfterStop               = 3
	stepsBeforeStop              = 6
	jumpsBetweenStops            = 2
)

// minRoundDuration is the virtual time within which steps may belong to one round even if the first of
// them is not the arrival of a message.
const minRoundDuration = 3 * time.Millisecond

// load finds the notable steps and the stops of a run, unless it has done so last time.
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

// stepsBetween returns the steps of a run that playback shows, from first to last inclusive.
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

// isAboutMessage reports whether a run needs a routine message to be seen, because its arrival changes
// something or a narration is shown when it is sent or arrives.
func (p *playback) isAboutMessage(b *stepper.Branch, m *stepper.SceneMessage) bool {
	p.load(b)
	hasStop := slices.ContainsFunc(p.stops, func(s stepper.Stop) bool { return s.Step == m.SentStep || s.Step == m.EndStep && m.EndStep > 0 })
	return hasStop || m.EndStep > 0 && !b.IsRoutine(m.EndStep)
}

// resolve returns the debugger command that carries out a request of the web page. That is the request
// itself, unless it is Advance.
func (p *playback) resolve(c *stepper.Controller, request stepper.Command) stepper.Command {
	if request.Name != Advance {
		return request
	}
	if step := p.target(c, Advance); step < c.Target(stepper.Next) {
		return stepper.Command{Name: stepper.GoToStep, Number: step}
	}
	return stepper.Command{Name: stepper.Next}
}

// target is like stepper.Controller.Target, but also accepts Advance, which never passes a stop.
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

// stretchAround returns the steps of the last narration up to step and of the first one after it, or the
// start or the end of the run if there is none. In a run that has no narration, or that the user has
// changed, all steps at which the command Next stops count instead.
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

// endOfRound returns the last step of the round that follows the step start. ahead lists the steps after
// start that playback shows, and must not be empty. The round ends before a fault, before the arrival
// of a message that was sent during the round, and before a step that comes much later than its first.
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

// stepsAhead returns the steps that playback shows after the current one in a run without stops, such
// as the playground's. The last step of the run does not count, because such a run can be extended.
func (p *playback) stepsAhead(t *stepper.Tree) []int {
	return p.stepsBetween(t.Branch(), t.Step()+1, t.StepCount()-1)
}

// isIdle reports whether playback has nothing more to show in a run without stops.
func (p *playback) isIdle(t *stepper.Tree) bool { return len(p.stepsAhead(t)) == 0 }
