package nemesis

import (
	"slices"
	"time"

	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Firing says when an entry of the timeline took place.
type Firing struct {
	// HasFired is false if the entry did not take place. The other fields are then zero.
	HasFired bool
	// Step is the number of steps that the run had taken by then. The steps of a fault come after
	// it. Step is 0 on real processes, and for narration in a timeline that is not anchored.
	Step uint64
	// Time is the virtual time at which the entry took place.
	Time time.Duration
}

// sequence plays an anchored timeline (spec.Run.IsAnchored) in the simulator, in which an entry may
// wait for the entry before it and then for an event. Narration fires during the step that it waits
// for, and a fault right after that step.
type sequence struct {
	*eventRecorder
	nemesis *Nemesis
	entries []spec.Entry
	// waits holds the entries whose predecessor has fired, and whose event has not come yet.
	waits []wait
	// dueFaults holds the indexes of the faults to inject before the run takes another step.
	dueFaults []int
	// isCancelled[i] is true if a user has cancelled entry i. The entry then fires without effect.
	isCancelled []bool
	// stateChecks[i] holds the results of checking the claim `state` of entry i, ordered by step.
	stateChecks [][]stateCheck
	// violationWaits holds the indexes of the entries that wait for a violation. These entries, and
	// those that follow them, fire only once the run has been checked.
	violationWaits []int
	// violations holds the violated properties as events, once the run has been checked.
	violations []event
}

// wait is an entry of the timeline that waits for an event.
type wait struct {
	entry int
	// next is the index of the first event that the entry has not yet examined.
	next int
	// missing is the number of matching events that must still come.
	missing int
}

// stateCheck is the result of checking a claim about the nodes' state. It is valid from its step
// until the next stateCheck.
type stateCheck struct {
	step uint64
	// failure says how the state differs from the claim. It is zero if the claim is true.
	failure i18n.Message
}

// newSequence schedules the entries of n's timeline that have a time of their own, and starts the
// first entry.
func newSequence(n *Nemesis) *sequence {
	count := len(n.run.Timeline)
	s := &sequence{
		eventRecorder: newEventRecorder(n.run, n.world.Setup()), nemesis: n, entries: n.run.Timeline,
		isCancelled: make([]bool, count), stateChecks: make([][]stateCheck, count),
	}
	for i := range s.entries {
		if i == 0 || !s.followsPrevious(i) {
			s.begin(i, 0, 0)
		}
	}
	return s
}

// followsPrevious reports whether entry i waits for the entry before it. That includes an entry
// with the same time as the one before it, so that the two keep their order.
func (s *sequence) followsPrevious(i int) bool {
	if i >= len(s.entries) {
		return false
	}
	entry, previous := &s.entries[i], &s.entries[i-1]
	disk, _ := entry.Action.(spec.DiskFault)
	return entry.FollowsPrevious || entry.At == previous.At && previous.On == nil && disk.Older == 0
}

// begin starts entry i, whose predecessor fired after the given step. If the entry waits for an
// event, the events from index firstEvent on count.
func (s *sequence) begin(i int, step uint64, firstEvent int) {
	n, entry := s.nemesis, &s.entries[i]
	switch {
	case entry.On != nil && entry.On.Violation != "":
		s.violationWaits = append(s.violationWaits, i)
		s.checkStatesAfterViolations()
	case entry.On != nil:
		s.waits = append(s.waits, wait{i, firstEvent, max(entry.On.Count, 1)})
	case !entry.IsNarration() && (entry.At > n.world.Now || !n.hasBooted):
		n.scheduleFault(i, entry.At)
	case entry.IsNarration() && entry.At-1 > n.world.Now:
		// Narration comes before the events of its instant, so that the next entry can wait for them.
		n.schedule(task{at: entry.At - 1, do: func() error {
			s.fire(i, s.lastStep(), len(s.events))
			return nil
		}})
	default:
		s.fire(i, step, firstEvent)
	}
}

// fire makes entry i take place after the given step. Narration fires at once, and a fault is
// queued. firstEvent is the index of the first event for which the next entry may wait.
func (s *sequence) fire(i int, step uint64, firstEvent int) {
	entry := &s.entries[i]
	if !entry.IsNarration() {
		s.dueFaults = append(s.dueFaults, i)
		return
	}
	at := max(entry.At, s.stepTimes[step])
	s.nemesis.firings[i] = Firing{HasFired: true, Step: step, Time: at}
	if s.stateChecks[i] == nil {
		s.checkState(i)
	}
	if s.followsPrevious(i + 1) {
		s.begin(i+1, step, firstEvent)
	}
}

// injectFault calls inject to carry out entry i, unless a user has cancelled it, and starts the next
// entry. That entry may wait for an event of the fault itself, such as the crash.
func (s *sequence) injectFault(i int, inject func() error) (err error) {
	follows := s.followsPrevious(i + 1)
	if follows && s.entries[i+1].On != nil {
		s.begin(i+1, s.lastStep(), len(s.events))
	}
	firstEvent := len(s.events)
	if !s.isCancelled[i] {
		err = inject()
	}
	if follows && s.entries[i+1].On == nil {
		s.begin(i+1, s.lastStep(), firstEvent)
		s.matchEvents()
	}
	return err
}

// injectDueFault injects the first of s.dueFaults. If the fault needs a leader and there is none, it
// is scheduled instead.
func (s *sequence) injectDueFault() error {
	n, i := s.nemesis, s.dueFaults[0]
	s.dueFaults = s.dueFaults[1:]
	t := n.faultTask(i, n.world.Now)
	if n.isWaitingForLeader(t) {
		n.schedule(t)
		return nil
	}
	return t.do()
}

// cancel keeps entry i from having an effect, and reports whether it is a fault that was still to
// come.
func (s *sequence) cancel(i int) bool {
	isPending := !s.entries[i].IsNarration() && !s.nemesis.firings[i].HasFired && !s.isCancelled[i]
	s.isCancelled[i] = true
	return isPending
}

// Observe records the events of a step, and fires the entries that waited for them.
func (s *sequence) Observe(w *sim.World, step *sim.Step) {
	s.recordStep(w, step)
	s.checkStatesAfterViolations()
	s.matchEvents()
}

// matchEvents fires the waiting entries whose events have come. An entry that fires may start
// another wait, which can end at another event of the same step.
func (s *sequence) matchEvents() {
	for i := 0; i < len(s.waits); {
		w := &s.waits[i]
		entry := &s.entries[w.entry]
		for ; w.next < len(s.events) && w.missing > 0; w.next++ {
			if e := &s.events[w.next]; !e.isUsed && s.stepTimes[e.step] >= entry.At && slices.Contains(e.patterns, entry.On) {
				w.missing--
			}
		}
		if w.missing > 0 {
			i++
			continue
		}
		index, step := w.entry, s.events[w.next-1].step
		s.waits = slices.Delete(s.waits, i, i+1)
		s.fire(index, step, s.markUsed(step, entry.On))
	}
}

// markUsed keeps later entries from waiting for the events of a step that match pattern, and for
// the message or timer that caused the step. A broadcast thus ends only one wait. markUsed returns
// the index of the step's first event.
func (s *sequence) markUsed(step uint64, pattern *spec.Event) (first int) {
	first = s.firstEventOf(step)
	for k := first; k < len(s.events) && s.events[k].step == step; k++ {
		e := &s.events[k]
		isCause := e.kind == spec.EventReceive || e.kind == spec.EventTimer || e.kind == spec.EventFsync
		e.isUsed = e.isUsed || isCause || slices.Contains(e.patterns, pattern)
	}
	return first
}

// checkState checks the claim `state` of entry i against the nodes as they are now, and records the
// result if it has changed.
func (s *sequence) checkState(i int) {
	check := stateCheck{s.lastStep(), s.compareState(s.entries[i].Claims.State)}
	if checks := s.stateChecks[i]; checks == nil || !checks[len(checks)-1].failure.Equal(check.failure) {
		s.stateChecks[i] = append(checks, check)
	}
}

// checkStatesAfterViolations checks the claims `state` of the entries that fire at or after a
// violation. It is called at every step, because the step of a violation is known only afterwards.
func (s *sequence) checkStatesAfterViolations() {
	for _, first := range s.violationWaits {
		for i := first; i == first || s.followsPrevious(i); i++ {
			s.checkState(i)
		}
	}
}

// fireAtViolations fires the entries that wait for a violation, and the narration that follows
// them. s.violations must be complete.
func (s *sequence) fireAtViolations() {
	for len(s.violationWaits) > 0 {
		i := s.violationWaits[0]
		entry, from := &s.entries[i], s.stepBefore(i)
		matching := slices.DeleteFunc(slices.Clone(s.violations), func(e event) bool {
			return e.step < from || s.stepTimes[e.step] < entry.At || !slices.Contains(e.patterns, entry.On)
		})
		s.violationWaits = s.violationWaits[1:]
		if count := max(entry.On.Count, 1); len(matching) >= count {
			step := matching[count-1].step
			s.fire(i, step, s.firstEventOf(step))
			s.matchEvents()
		}
	}
}

// stepBefore returns the step at which the entry before entry i fired, or 0 if there is none.
func (s *sequence) stepBefore(i int) uint64 {
	if i == 0 {
		return 0
	}
	return s.nemesis.firings[i-1].Step
}

// dependsOnEvent reports, for each entry of a timeline, whether it waits for an event or follows an
// entry that does. The other entries take place at their time At.
func dependsOnEvent(timeline []spec.Entry) []bool {
	depends := make([]bool, len(timeline))
	for i, entry := range timeline {
		depends[i] = entry.On != nil || entry.FollowsPrevious && i > 0 && depends[i-1]
	}
	return depends
}
