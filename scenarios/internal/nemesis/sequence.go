package nemesis

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/claims"
	"quorumlab/scenarios/internal/events"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Firing says when an entry of a scenario's timeline, such as a fault or a line of commentary, took
// place in a run.
type Firing struct {
	// HasFired is false if the entry did not take place. The other fields are then zero.
	HasFired bool
	// Step is the number of simulator steps that the run had taken when the entry took place. If
	// the entry is a fault, injecting it takes further steps. Step is 0 in a run on real processes,
	// and for commentary in a timeline that uses only fixed times (see spec.Run.IsAnchored).
	Step uint64
	// Time is the virtual time at which the entry took place.
	Time time.Duration
	// Node is the node that `that-node` stood for in the entry, or 0.
	Node protocols.NodeID
	// Name is the type of message that `that-type` stood for in the entry, if it uses that word.
	Name string
}

// sequence executes a scenario's timeline, its list of faults and commentary, if that list is tied
// to events and not only to times (spec.Run.IsAnchored). An entry may wait first for the previous
// entry, and then for an event such as the arrival of a message. Then the entry fires: commentary
// in the simulator step of the event, and a fault right after that step.
type sequence struct {
	*events.Recorder
	nemesis *Nemesis
	entries []spec.Entry
	claims  *claims.Checker
	// waits holds the entries whose predecessor has fired, and whose event has not come yet.
	waits []wait
	// dueFaults holds the indexes of the faults to inject before the run takes another step.
	dueFaults []int
	// isCancelled[i] is true if a user has cancelled entry i. The entry then fires without effect.
	isCancelled []bool
	// violationWaits holds the indexes of the entries that wait for a violation. These entries, and
	// those that follow them, fire only once the run has been checked.
	violationWaits []int
}

// wait tracks an entry of the scenario's timeline, such as a fault, that is waiting for an event,
// such as the third Prepare message. The field entry is its index in the timeline.
type wait struct {
	entry int
	// next is the index of the first recorded event that has not yet been compared with the awaited
	// one.
	next int
	// missing is the number of matching events that must still come.
	missing int
}

// newSequence returns a sequence that plays n's timeline, the scenario's list of faults and
// commentary. It activates the first entry, and every entry that does not have to wait for the one
// before it.
func newSequence(n *Nemesis) *sequence {
	recorder := events.NewRecorder(n.run, n.world.Setup())
	s := &sequence{
		Recorder: recorder, nemesis: n, entries: n.run.Timeline, claims: claims.NewChecker(n.run, n.world, recorder),
		isCancelled: make([]bool, len(n.run.Timeline)),
	}
	for i := range s.entries {
		if i == 0 || !s.followsPrevious(i) {
			s.begin(i, 0, 0)
		}
	}
	return s
}

// followsPrevious reports whether entry i of the scenario's list of faults and commentary must wait
// until entry i-1 has taken place. That includes the case that both are scheduled for the same
// time, so that they keep their order.
func (s *sequence) followsPrevious(i int) bool {
	if i >= len(s.entries) {
		return false
	}
	entry, previous := &s.entries[i], &s.entries[i-1]
	disk, _ := entry.Action.(spec.DiskFault)
	return entry.FollowsPrevious || entry.At == previous.At && previous.On == nil && disk.Older == 0
}

// begin activates entry i of the scenario's timeline, its list of faults and commentary. The entry
// takes place now, is scheduled for its time, or starts to wait for a triggering event, such as the
// arrival of a message. Only events in s.Events[firstEvent:] can trigger it. The parameter `step`
// is the number of the simulator step after which the previous entry took place.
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
			s.fire(i, s.LastStep(), len(s.Events))
			return nil
		}})
	default:
		s.fire(i, step, firstEvent)
	}
}

// fire triggers entry i of the scenario's timeline after the given simulator step. If the entry is
// a fault, it is queued in s.dueFaults. If it is commentary (text for the user), it counts as shown
// at once. Entry i+1 may then begin to wait for the event that triggers it, ignoring the events
// before s.Events[firstEvent].
func (s *sequence) fire(i int, step uint64, firstEvent int) {
	entry := &s.entries[i]
	if !entry.IsNarration() {
		s.dueFaults = append(s.dueFaults, i)
		return
	}
	at := max(entry.At, s.StepTimes[step])
	s.nemesis.firings[i] = Firing{HasFired: true, Step: step, Time: at}
	if !s.claims.HasCheckedState(i) {
		s.claims.CheckState(i)
	}
	if s.followsPrevious(i + 1) {
		s.begin(i+1, step, firstEvent)
	}
}

// injectFault calls inject to carry out the fault in entry i of the scenario's timeline, unless the
// user has cancelled the fault. If entry i+1 follows entry i, it is activated too. An entry that
// waits for an event is activated before the injection, so that it can match the fault's own
// events, such as the crash.
func (s *sequence) injectFault(i int, inject func() error) (err error) {
	follows := s.followsPrevious(i + 1)
	if follows && s.entries[i+1].On != nil {
		s.begin(i+1, s.LastStep(), len(s.Events))
	}
	firstEvent := len(s.Events)
	if !s.isCancelled[i] {
		err = inject()
	}
	if follows && s.entries[i+1].On == nil {
		s.begin(i+1, s.LastStep(), firstEvent)
		s.matchEvents()
	}
	return err
}

// injectDueFault removes the first fault from s.dueFaults and injects it. If the fault needs a
// leader and the cluster has none, it is queued to wait for one.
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

// cancel disables entry i of the scenario's timeline. It reports whether the entry is a fault that
// had been neither injected nor cancelled yet.
func (s *sequence) cancel(i int) bool {
	isPending := !s.entries[i].IsNarration() && !s.nemesis.firings[i].HasFired && !s.isCancelled[i]
	s.isCancelled[i] = true
	return isPending
}

// Observe records what happened in a step of the simulator, such as the arrival of a message. It
// then triggers the faults and commentary of the scenario's timeline that were waiting for those
// events.
func (s *sequence) Observe(w *sim.World, step *sim.Step) {
	s.RecordStep(w, step)
	s.checkStatesAfterViolations()
	s.matchEvents()
}

// matchEvents triggers each entry of the timeline that was waiting for an event, such as the
// arrival of a message, that has now happened. The next entry may then begin to wait, and may be
// triggered in the same call by another event of the same step.
func (s *sequence) matchEvents() {
	for i := 0; i < len(s.waits); {
		w := &s.waits[i]
		entry := &s.entries[w.entry]
		for ; w.next < len(s.Events) && w.missing > 0; w.next++ {
			if e := &s.Events[w.next]; !e.IsUsed && s.StepTimes[e.Step] >= entry.At && s.IsMatch(e, entry.On) {
				w.missing--
			}
		}
		if w.missing > 0 {
			i++
			continue
		}
		index, step := w.entry, s.Events[w.next-1].Step
		s.waits = slices.Delete(s.waits, i, i+1)
		s.fire(index, step, s.markUsed(step, entry.On))
	}
}

// markUsed consumes the events that have just triggered an entry of the timeline, so that they
// cannot trigger a later entry too. These are all events of the given step that match pattern, such
// as every send of one broadcast, and the message, timer or fsync that caused the step. markUsed
// returns the index in s.Events of the step's first event.
func (s *sequence) markUsed(step uint64, pattern *spec.Event) (first int) {
	first = s.FirstEventOf(step)
	for k := first; k < len(s.Events) && s.Events[k].Step == step; k++ {
		e := &s.Events[k]
		isCause := e.Kind == spec.EventReceive || e.Kind == spec.EventTimer || e.Kind == spec.EventFsync
		e.IsUsed = e.IsUsed || isCause || s.IsMatch(e, pattern)
	}
	return first
}

// checkStatesAfterViolations checks what the scenario's commentary claims about the nodes' state
// (the YAML key `state`). It covers the timeline entries that wait for a property violation, and
// those that follow them. It must be called at every step, because the step of a violation is known
// only after the run.
func (s *sequence) checkStatesAfterViolations() {
	for _, first := range s.violationWaits {
		for i := first; i == first || s.followsPrevious(i); i++ {
			s.claims.CheckState(i)
		}
	}
}

// fireAtViolations triggers those entries of a scenario's timeline (its list of faults and
// commentary) that wait for a property violation, and the commentary that follows them. It is
// called after the run has been checked, when s.Violations lists all violations.
func (s *sequence) fireAtViolations() {
	for len(s.violationWaits) > 0 {
		i := s.violationWaits[0]
		entry, from := &s.entries[i], s.stepBefore(i)
		matching := slices.DeleteFunc(slices.Clone(s.Violations), func(e events.Event) bool {
			return e.Step < from || s.StepTimes[e.Step] < entry.At || !s.IsMatch(&e, entry.On)
		})
		s.violationWaits = s.violationWaits[1:]
		if count := max(entry.On.Count, 1); len(matching) >= count {
			step := matching[count-1].Step
			s.fire(i, step, s.FirstEventOf(step))
			s.matchEvents()
		}
	}
}

// stepBefore returns the simulator step at which entry i-1 of the scenario's timeline took place,
// or 0 if i is 0.
func (s *sequence) stepBefore(i int) uint64 {
	if i == 0 {
		return 0
	}
	return s.nemesis.firings[i-1].Step
}

// dependsOnEvent reports, for each entry of a scenario's timeline (its list of faults and
// commentary), whether the entry's time is unknown before the run. That is so if the entry waits
// for an event, such as the arrival of a message, or directly follows an entry whose time is
// unknown. All other entries take place at the fixed time Entry.At.
func dependsOnEvent(timeline []spec.Entry) []bool {
	depends := make([]bool, len(timeline))
	for i, entry := range timeline {
		depends[i] = entry.On != nil || entry.FollowsPrevious && i > 0 && depends[i-1]
	}
	return depends
}
