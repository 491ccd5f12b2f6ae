// Package claims checks what the narration of a lesson claims about its run: which events happen,
// which never do, and in which states the nodes are.
package claims

import (
	"iter"
	"slices"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/events"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Checker checks the claims of one simulated run.
type Checker struct {
	*events.Recorder
	run   *spec.Run
	world *sim.World
	// stateChecks[i] records whether the nodes were in the state that entry i claims with its YAML
	// key `state`. The results are ordered by step.
	stateChecks [][]stateCheck
}

// NewChecker returns a checker for a run that takes place in world, and whose steps recorder gets.
func NewChecker(run *spec.Run, world *sim.World, recorder *events.Recorder) *Checker {
	return &Checker{Recorder: recorder, run: run, world: world, stateChecks: make([][]stateCheck, len(run.Timeline))}
}

// StepRange holds consecutive steps of a run.
type StepRange struct {
	// First is the first step in the range.
	First uint64
	// Last is the last step in the range.
	Last uint64
}

// Check verifies what the commentary in entry i of the timeline asserts: that certain events
// did or did not happen within steps, and that the nodes are in certain states. It describes the
// first false assertion, or returns the zero Message. isChecked says that the run is over and its
// properties have been checked. Until then, assertions that a property was violated are skipped.
// firedAt is the step after which the entry took place.
func (c *Checker) Check(i int, firedAt uint64, steps StepRange, isChecked bool) i18n.Message {
	claims, run := &c.run.Timeline[i].Claims, c.run
	for k := range claims.Shows {
		pattern := &claims.Shows[k]
		if len(c.find(pattern, steps)) < max(pattern.Count, 1) && (isChecked || pattern.Violation == "") {
			return i18n.New("timeline.not-shown", "Event", pattern.Notation(run), "First", steps.First, "Last", steps.Last, "Instead", c.DescribeInstead(pattern, steps))
		}
	}
	for k := range claims.Never {
		if found := c.find(&claims.Never[k], steps); found != nil {
			return i18n.New("timeline.happened", "Event", claims.Never[k].Notation(run), "Found", c.describeEvent(&found[0]))
		}
		// Protocols do not declare their timers, so only the whole run can show that a name is mistyped.
		if name := claims.Never[k].Timer; isChecked && name != "" && name != spec.AnyName && !slices.Contains(c.TimerNames, name) {
			return i18n.New("timeline.unknown-timer", "Timer", name, "Names", i18n.List(c.TimerNames...))
		}
	}
	var failure i18n.Message
	for _, check := range c.stateChecks[i] {
		if check.step <= firedAt || len(c.stateChecks[i]) == 1 {
			failure = check.failure
		}
	}
	if failure.IsZero() {
		return failure
	}
	return i18n.New("timeline.wrong-state", "Step", firedAt, "Difference", failure)
}

// eventsIn yields the events of a simulated run that happened in the given range of steps and are
// of the kind that pattern names, such as a send or a crash.
func (c *Checker) eventsIn(pattern *spec.Event, steps StepRange) iter.Seq[events.Event] {
	kind, _ := pattern.Subject()
	all := c.Violations
	if kind != spec.EventViolation {
		all = c.Events[c.FirstEventOf(steps.First):]
	}
	return func(yield func(events.Event) bool) {
		for i := range all {
			if e := &all[i]; steps.First <= e.Step && e.Step <= steps.Last && e.Kind == kind && !yield(*e) {
				return
			}
		}
	}
}

// find returns the events in the given steps that match pattern, or nil if there are none.
func (c *Checker) find(pattern *spec.Event, steps StepRange) (found []events.Event) {
	for e := range c.eventsIn(pattern, steps) {
		if c.IsMatch(&e, pattern) {
			found = append(found, e)
		}
	}
	return found
}

// maxEventsListed limits how many events are listed in the error that says that a run does not
// match its scenario's commentary.
const maxEventsListed = 3

// DescribeInstead helps to explain why an event that a scenario expects, given by pattern, is
// missing from a range of steps. It describes what happened instead: the event happened too few
// times, it happened at another step, or only other events of its kind did.
func (c *Checker) DescribeInstead(pattern *spec.Event, steps StepRange) i18n.Message {
	if found := c.find(pattern, steps); found != nil {
		return i18n.New("timeline.instead.only", "Events", c.describeEvents(found))
	}
	if later := c.find(pattern, StepRange{steps.Last + 1, c.LastStep()}); later != nil {
		return i18n.New("timeline.instead.later", "Step", later[0].Step)
	}
	if earlier := c.find(pattern, StepRange{0, steps.Last}); earlier != nil {
		return i18n.New("timeline.instead.earlier", "Step", earlier[len(earlier)-1].Step)
	}
	var similar []events.Event
	var names []string
	for e := range c.eventsIn(pattern, steps) {
		if events.HasSubject(pattern, e.Kind, e.Name) {
			similar = append(similar, e)
		} else if !slices.Contains(names, e.Name) {
			names = append(names, e.Name)
		}
	}
	kind, _ := pattern.Subject()
	switch {
	case similar != nil:
		return i18n.New("timeline.instead.only", "Events", c.describeEvents(similar))
	case names != nil:
		return i18n.New("timeline.instead.others", "Kind", string(kind), "Names", i18n.List(names...))
	}
	return i18n.New("timeline.instead.nothing", "Kind", string(kind))
}

// describeEvents returns a text that lists the first few of the given events of a simulated run,
// such as arrivals of messages. It ends with "…" if there are more.
func (c *Checker) describeEvents(all []events.Event) i18n.Message {
	var listed []i18n.Message
	for _, e := range all[:min(len(all), maxEventsListed)] {
		listed = append(listed, c.describeEvent(&e))
	}
	if len(all) > maxEventsListed {
		listed = append(listed, i18n.Plain("…"))
	}
	return i18n.List(listed...)
}

// describeEvent formats an event that the timeline mentions for an error message, with its details
// and the number of the simulator step in which it happened.
func (c *Checker) describeEvent(e *events.Event) i18n.Message {
	return i18n.New("timeline.event", "Event", c.Describe(e), "Step", e.Step)
}
