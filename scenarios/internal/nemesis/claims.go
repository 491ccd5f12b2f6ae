package nemesis

import (
	"cmp"
	"iter"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// Playback says how a run followed its scenario's timeline, the list of faults and commentary: when
// each entry took place, and up to which entry the commentary matches what happened.
type Playback struct {
	// Firings says, for each entry of the timeline, whether and when it took place.
	Firings []Firing
	// ValidEntries is the number of entries at the start of the timeline that took place in order,
	// and whose assertions about the run are true. Commentary from later entries must not be shown.
	ValidEntries int
	// Failure says what is wrong with the first invalid entry, and what happened instead. It is
	// zero if nothing is known to be wrong.
	Failure i18n.Message
	// FailureStep is the simulation step from which the commentary no longer matches the run, if
	// Failure is set.
	FailureStep uint64
}

// Playback reports when each entry of the scenario's timeline took place, and how many entries went
// as the scenario says. It is for use before the run's properties are checked, so its count of
// valid entries stops at the first entry that waits for a property violation. CheckedPlayback
// covers the rest.
func (n *Nemesis) Playback() Playback { return n.playback(false) }

// CheckedPlayback reports, for a finished run, when each entry of the scenario's timeline (its list
// of faults and commentary) took place, and how many entries went as the scenario says. Unlike the
// method Playback, it covers the entries that wait for a property to be violated. It finds those
// violations in verdicts.
func (n *Nemesis) CheckedPlayback(verdicts []verdict.Verdict) Playback {
	if s := n.sequence; s != nil {
		s.violations = nil
		for _, v := range verdicts {
			if v.Status == verdict.Violated && v.Measured.IsZero() {
				step := min(cmp.Or(v.Step, s.lastStep()), s.lastStep())
				s.violations = append(s.violations, s.newEvent(spec.EventViolation, v.Property, step, eventFields{}))
			}
		}
		slices.SortStableFunc(s.violations, func(a, b event) int { return cmp.Compare(a.step, b.step) })
		s.fireAtViolations()
	}
	return n.playback(true)
}

// playback checks that the run went as its scenario's timeline says. The timeline lists actions,
// such as crashes, and commentary for the reader, which may make checkable claims about the run.
// playback stops at the first entry that did not happen in order or that makes a false claim.
// isChecked says whether the run's properties have been checked yet. If not, playback also stops at
// the first entry that is triggered by the violation of a property.
func (n *Nemesis) playback(isChecked bool) Playback {
	p, s := Playback{Firings: slices.Clone(n.firings)}, n.sequence
	if s == nil { // On real processes, narration ends where it waits for an event or makes a claim.
		NeedsSimulator := func(e spec.Entry) bool { return e.On != nil || e.Claims.HasClaims() }
		if p.ValidEntries = slices.IndexFunc(n.run.Timeline, NeedsSimulator); p.ValidEntries < 0 {
			p.ValidEntries = len(n.run.Timeline)
		}
		return p
	}
	var since stepRange // since holds the steps after the previous narration, up to the latest.
	for i := range s.entries {
		entry, firing := &s.entries[i], p.Firings[i]
		if !isChecked && entry.On != nil && entry.On.Violation != "" {
			break
		}
		if entry.IsNarration() && firing.Step > since.last {
			since = stepRange{since.last + 1, firing.Step}
		}
		failure := s.checkOrder(i)
		if failure.IsZero() && entry.IsNarration() {
			failure = s.checkClaims(i, since, isChecked)
		}
		if !failure.IsZero() {
			p.Failure = i18n.New("timeline.failure", "Entry", entry.Summary(n.run), "Reason", failure)
			p.FailureStep = max(firing.Step, s.stepBefore(i), 1)
			break
		}
		p.ValidEntries++
	}
	return p
}

// stepRange holds the steps from first to last, inclusive.
type stepRange struct{ first, last uint64 }

// checkOrder checks that entry i of the scenario's timeline took place, and no earlier than entry
// i-1. It returns the zero Message if so, and otherwise says what went wrong.
func (s *sequence) checkOrder(i int) i18n.Message {
	entry, firing, before := &s.entries[i], s.nemesis.firings[i], s.stepBefore(i)
	switch {
	case !firing.HasFired && entry.On != nil && !s.hasCome(i):
		first, _ := slices.BinarySearch(s.stepTimes, entry.At)
		steps := stepRange{max(before, uint64(first)), s.lastStep()}
		return i18n.New("timeline.never-came", "Event", entry.On.Notation(s.nemesis.run), "Step", steps.first, "Instead", s.describeInstead(entry.On, steps))
	case !firing.HasFired:
		return i18n.New("timeline.not-reached")
	case firing.Step < before:
		return i18n.New("timeline.too-early", "Time", entry.At, "Previous", s.nemesis.firings[i-1].Time)
	}
	return i18n.Message{}
}

// hasCome reports whether entry i of the scenario's timeline is a fault that is due but still
// queued. That happens if the fault needs a leader and the cluster has none.
func (s *sequence) hasCome(i int) bool {
	return slices.ContainsFunc(s.nemesis.tasks, func(t task) bool { return t.entry == i+1 })
}

// checkClaims verifies what the commentary in entry i of the timeline asserts: that certain events
// did or did not happen within steps, and that the nodes are in certain states. It describes the
// first false assertion, or returns the zero Message. isChecked says that the run is over and its
// properties have been checked. Until then, assertions that a property was violated are skipped.
func (s *sequence) checkClaims(i int, steps stepRange, isChecked bool) i18n.Message {
	claims, run := &s.entries[i].Claims, s.nemesis.run
	for k := range claims.Shows {
		pattern := &claims.Shows[k]
		if len(s.find(pattern, steps)) < max(pattern.Count, 1) && (isChecked || pattern.Violation == "") {
			return i18n.New("timeline.not-shown", "Event", pattern.Notation(run), "First", steps.first, "Last", steps.last, "Instead", s.describeInstead(pattern, steps))
		}
	}
	for k := range claims.Never {
		if found := s.find(&claims.Never[k], steps); found != nil {
			return i18n.New("timeline.happened", "Event", claims.Never[k].Notation(run), "Found", s.describeEvent(&found[0]))
		}
		// Protocols do not declare their timers, so only the whole run can show that a name is mistyped.
		if name := claims.Never[k].Timer; isChecked && name != "" && name != spec.AnyName && !slices.Contains(s.timerNames, name) {
			return i18n.New("timeline.unknown-timer", "Timer", name, "Names", i18n.List(s.timerNames...))
		}
	}
	var failure i18n.Message
	for _, check := range s.stateChecks[i] {
		if check.step <= s.nemesis.firings[i].Step || len(s.stateChecks[i]) == 1 {
			failure = check.failure
		}
	}
	if failure.IsZero() {
		return failure
	}
	return i18n.New("timeline.wrong-state", "Step", s.nemesis.firings[i].Step, "Difference", failure)
}

// eventsIn yields the events of a simulated run that happened in the given range of steps and are
// of the kind that pattern names, such as a send or a crash.
func (s *sequence) eventsIn(pattern *spec.Event, steps stepRange) iter.Seq[event] {
	kind, _ := pattern.Subject()
	all := s.violations
	if kind != spec.EventViolation {
		all = s.events[s.firstEventOf(steps.first):]
	}
	return func(yield func(event) bool) {
		for i := range all {
			if e := &all[i]; steps.first <= e.step && e.step <= steps.last && e.kind == kind && !yield(*e) {
				return
			}
		}
	}
}

// find returns the events in the given steps that match pattern, or nil if there are none.
func (s *sequence) find(pattern *spec.Event, steps stepRange) (found []event) {
	for e := range s.eventsIn(pattern, steps) {
		if s.isMatch(&e, pattern) {
			found = append(found, e)
		}
	}
	return found
}

// maxEventsListed limits how many events are listed in the error that says that a run does not
// match its scenario's commentary.
const maxEventsListed = 3

// describeInstead helps to explain why an event that a scenario expects, given by pattern, is
// missing from a range of steps. It describes what happened instead: the event happened too few
// times, it happened at another step, or only other events of its kind did.
func (s *sequence) describeInstead(pattern *spec.Event, steps stepRange) i18n.Message {
	if found := s.find(pattern, steps); found != nil {
		return i18n.New("timeline.instead.only", "Events", s.describeEvents(found))
	}
	if later := s.find(pattern, stepRange{steps.last + 1, s.lastStep()}); later != nil {
		return i18n.New("timeline.instead.later", "Step", later[0].step)
	}
	if earlier := s.find(pattern, stepRange{0, steps.last}); earlier != nil {
		return i18n.New("timeline.instead.earlier", "Step", earlier[len(earlier)-1].step)
	}
	var similar []event
	var names []string
	for e := range s.eventsIn(pattern, steps) {
		if hasSubject(pattern, e.kind, e.name) {
			similar = append(similar, e)
		} else if !slices.Contains(names, e.name) {
			names = append(names, e.name)
		}
	}
	kind, _ := pattern.Subject()
	switch {
	case similar != nil:
		return i18n.New("timeline.instead.only", "Events", s.describeEvents(similar))
	case names != nil:
		return i18n.New("timeline.instead.others", "Kind", string(kind), "Names", i18n.List(names...))
	}
	return i18n.New("timeline.instead.nothing", "Kind", string(kind))
}

// describeEvents returns a text that lists the first few of the given events of a simulated run,
// such as arrivals of messages. It ends with "…" if there are more.
func (r *eventRecorder) describeEvents(events []event) i18n.Message {
	var listed []i18n.Message
	for _, e := range events[:min(len(events), maxEventsListed)] {
		listed = append(listed, r.describeEvent(&e))
	}
	if len(events) > maxEventsListed {
		listed = append(listed, i18n.Plain("…"))
	}
	return i18n.List(listed...)
}

// describeEvent formats an event that the timeline mentions for an error message, with its details
// and the number of the simulator step in which it happened.
func (r *eventRecorder) describeEvent(e *event) i18n.Message {
	return i18n.New("timeline.event", "Event", r.describe(e.kind, e.name, e.fields), "Step", e.step)
}
