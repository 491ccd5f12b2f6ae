package nemesis

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/events"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// trigger waits for an event for a limited time, independently of the other entries of the
// timeline. It starts a fault that has the keys `on` and `within`, or ends a hold that has `until`.
type trigger struct {
	pattern *spec.Event
	// deadline is the last time at which the event counts.
	deadline time.Duration
	// missing is the number of matching events that must still come.
	missing int
	// names holds the names of the events that have been counted, if the pattern is Distinct.
	names []string
	// entry is the position, from 1, of the timeline entry that the trigger starts, or else 0.
	entry int
	// newTask returns the task to run right after the step of the event.
	newTask func(cause) task
}

// cause describes the event that has triggered a fault, which the fault refers to as `that-node`
// and `that-type`.
type cause struct {
	node protocols.NodeID
	name string
}

// triggerSet observes the steps of a simulation, and fires the triggers whose events happen.
type triggerSet struct {
	nemesis *Nemesis
	// recorder holds the events of the current step only.
	recorder *events.Recorder
	waiting  []trigger
	// hasFired is set when a trigger fires. It interrupts the running simulation.
	hasFired bool
}

// needsTrigger reports whether a timeline entry begins or ends with an event for which it waits
// independently of the other entries.
func needsTrigger(entry spec.Entry) bool {
	hold, _ := entry.Action.(spec.Hold)
	return entry.On != nil && entry.Within > 0 || hold.Until != nil
}

// add makes t wait for its event from now on.
func (s *triggerSet) add(t trigger) {
	if s.recorder == nil {
		s.recorder = events.NewFilter(s.nemesis.world.Setup())
	}
	t.missing = max(t.pattern.Count, 1)
	s.waiting = append(s.waiting, t)
	s.recorder.AddPattern(t.pattern)
}

// Observe schedules the tasks of the triggers whose events happen in the given step, and discards
// the triggers whose time is up.
func (s *triggerSet) Observe(w *sim.World, step *sim.Step) {
	if len(s.waiting) == 0 {
		return
	}
	s.remove(func(t *trigger) bool { return t.deadline < w.Now })
	r := s.recorder
	r.Events, r.StepTimes = r.Events[:0], r.StepTimes[:0]
	r.RecordStep(w, step)
	for k := range r.Events {
		for i := range s.waiting {
			s.count(&s.waiting[i], &r.Events[k])
		}
	}
	if len(r.Events) > 0 {
		s.remove(func(t *trigger) bool { return t.missing == 0 })
	}
}

// remove deletes the triggers for which isOver is true, and their patterns from the recorder.
func (s *triggerSet) remove(isOver func(*trigger) bool) {
	for i := len(s.waiting) - 1; i >= 0; i-- {
		if isOver(&s.waiting[i]) {
			s.waiting = slices.Delete(s.waiting, i, i+1)
			s.recorder.RemovePattern(i)
		}
	}
}

// count counts the event e if t waits for it, and fires t if that was the last one.
func (s *triggerSet) count(t *trigger, e *events.Event) {
	if t.missing == 0 || !s.recorder.IsMatch(e, t.pattern) || slices.Contains(t.names, e.Name) {
		return
	}
	if t.pattern.Distinct {
		t.names = append(t.names, e.Name)
	}
	if t.missing--; t.missing == 0 {
		s.nemesis.schedule(t.newTask(cause{e.Node, e.Name}))
		s.hasFired = true
	}
}

// cancel stops waiting for the event that starts the timeline entry at the given position, from 1.
// It reports whether that entry was waiting.
func (s *triggerSet) cancel(entry int) bool {
	before := len(s.waiting)
	s.remove(func(t *trigger) bool { return t.entry == entry })
	return len(s.waiting) < before
}

// scheduleTrigger makes entry i of the timeline, which has `on` and `within`, wait for its event
// from its time on.
func (n *Nemesis) scheduleTrigger(i int) {
	entry := &n.run.Timeline[i]
	t := trigger{pattern: entry.On, deadline: entry.At + entry.Within, entry: i + 1, newTask: func(c cause) task {
		fault := n.faultTask(i, n.world.Now)
		inject := fault.do
		fault.do = func() error {
			n.cause = c
			return inject()
		}
		return fault
	}}
	n.schedule(task{at: entry.At, entry: i + 1, do: func() error {
		n.triggers.add(t)
		return nil
	}})
}

// expiredEntries describes the faults that waited in vain for as long as their key `within` allows.
func (n *Nemesis) expiredEntries() (expired []i18n.Message) {
	for i := range n.run.Timeline {
		entry := &n.run.Timeline[i]
		wasPlayed := n.config.Simulator != nil || entry.On == nil && !NeedsSimulator(*entry)
		if wasPlayed && entry.Within > 0 && entry.At <= n.world.Now && !n.firings[i].HasFired {
			expired = append(expired, i18n.New("nemesis.skipped.not-in-time", "Entry", entry.Notation(n.run), "Time", entry.At))
		}
	}
	return expired
}
