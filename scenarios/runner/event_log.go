package runner

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Event is one line of the human-readable log of a run: a fault, a notable action of a node, or
// commentary by the scenario's author.
type Event struct {
	// At is the virtual time of the event.
	At time.Duration `json:"at"`
	// Kind says where the event comes from.
	Kind EventKind `json:"kind"`
	// Text describes the event. Narration and questions are plain text from the scenario.
	Text i18n.Message `json:"text"`
	// Choices holds the possible answers if the event is a question for the reader (QuestionEvent).
	Choices []spec.Choice `json:"choices,omitempty"`
	// Step is the number of the step that caused the event, or 0 if no single step did. Narration
	// that is anchored to events comes after its step.
	Step uint64 `json:"-"`
	// IsDetail is true if the event is a routine step of the protocol that the run is not about: the
	// scenario does not expect it, and no verdict cites it. Commands show it only with --verbose.
	IsDetail bool `json:"-"`
	// isElection is true if this line reports that a node has become the leader. In a lesson that
	// goes as narrated, every election is routine.
	isElection bool
	// routineNote is the kind of protocol event that this line reports, if every healthy run has
	// one, such as the first election. It is empty for all other lines.
	routineNote protocols.NoteKind
	// isLockHandoff is true if this line reports that a client has acquired or released a
	// distributed lock.
	isLockHandoff bool
	// isPreemption is true if this line reports that goroutines may pause, or no longer do.
	isPreemption bool
}

// EventKind classifies the lines of a run's human-readable log, for example as faults or as client
// operations.
type EventKind string

// The kinds of line in the human-readable log of a run.
const (
	// NarrationEvent is a line of commentary, from a `say` entry of the scenario.
	NarrationEvent EventKind = "say"
	// QuestionEvent is a question to the reader, from an `ask` entry of the scenario.
	QuestionEvent EventKind = "ask"
	// FaultEvent is a fault, its repair, or a request for a membership change or a leadership
	// transfer.
	FaultEvent EventKind = "fault"
	// NoteEvent is a notable action of a node, such as winning an election.
	NoteEvent EventKind = "note"
	// ClientEvent is the start or the end of a client operation.
	ClientEvent EventKind = "client"
)

// eventLog is an observer that builds the human-readable log of a run, from its faults and from
// notable protocol events such as elections.
type eventLog struct {
	narrator *narrate.Narrator
	events   []Event
}

// add appends a line to the human-readable log of a run, and records which simulator step caused
// it.
func (l *eventLog) add(step *sim.Step, kind EventKind, text i18n.Message) {
	l.events = append(l.events, Event{At: step.Time, Step: step.Number, Kind: kind, Text: text})
}

// Observe implements sim.Observer. It logs faults, crashes, restarts and pauses.
func (l *eventLog) Observe(_ *sim.World, step *sim.Step) {
	kind := step.Choice.Kind
	if step.Stopped != 0 && step.Time == 0 && step.Refusal == "" {
		l.add(step, FaultEvent, i18n.New("run.event.down-at-start", "Node", l.narrator.NodeName(step.Stopped)))
	} else if step.Fault != nil || step.Stopped != 0 || kind == sim.Restart && step.Time > 0 || kind == sim.Pause || kind == sim.Resume {
		l.add(step, FaultEvent, l.narrator.Disruption(step))
		l.events[len(l.events)-1].isPreemption = step.Fault != nil && step.Fault.Kind == sim.PreemptNode
	}
}

// observeNote logs a note, a milestone that a node reports, if it helps to explain the course of
// the run. Examples are winning an election and acquiring a lock.
func (l *eventLog) observeNote(w *sim.World, step *sim.Step, note *protocols.Note) {
	brief := func(term uint64) i18n.Message {
		return l.narrator.NodeNote(step.Node, &protocols.Note{Kind: note.Kind, Text: note.Text, Term: term})
	}
	switch note.Kind {
	case protocols.Synchronized:
		if w.Setup().Protocol.Lab.Applications == 0 { // Otherwise the run is about the applications, not the servers.
			l.addOncePerFault(step, note.Kind, brief(0))
		}
	case protocols.LockAcquired, protocols.LockReleased:
		l.events = append(l.events, Event{At: step.Time, Step: step.Number, Kind: NoteEvent, Text: brief(0), isLockHandoff: true})
	case protocols.Leading:
		event := Event{At: step.Time, Step: step.Number, Kind: NoteEvent, Text: brief(note.Term), isElection: true}
		if !slices.ContainsFunc(l.events, func(e Event) bool { return e.Kind == FaultEvent || e.routineNote == note.Kind }) {
			event.routineNote = note.Kind
		}
		l.events = append(l.events, event)
	case guest.Preempted:
		l.events = append(l.events, Event{At: step.Time, Step: step.Number, Kind: NoteEvent, Text: l.narrator.NodeNote(step.Node, note), routineNote: note.Kind})
	case protocols.Halted:
		l.add(step, NoteEvent, brief(0))
	case protocols.Heuristic, protocols.HeuristicDamage:
		text := l.narrator.NodeNote(step.Node, note)
		if e, ok := step.Event.(protocols.Received); ok { // A coordinator gets one such message from each participant.
			text = i18n.New("run.event.with-sender", "Event", text, "Sender", l.narrator.NodeName(e.From))
		}
		l.add(step, NoteEvent, text)
	}
}

// addOncePerFault adds text to the run's human-readable log, for a milestone that even healthy runs
// have, such as a node catching up with the leader. It does nothing if the same text has been
// logged since the last fault.
func (l *eventLog) addOncePerFault(step *sim.Step, kind protocols.NoteKind, text i18n.Message) {
	for _, event := range slices.Backward(l.events) {
		if event.Kind == FaultEvent {
			break
		}
		if event.Text.Equal(text) {
			return
		}
	}
	l.events = append(l.events, Event{At: step.Time, Step: step.Number, Kind: NoteEvent, Text: text, routineNote: kind})
}

// condensed returns the lines of the run's human-readable log, with each long sequence of lock
// acquisitions and releases shortened to the first four, an ellipsis and the last two. citedSteps
// lists the simulator steps that verdicts refer to, whose lines are always kept.
func (l *eventLog) condensed(citedSteps []uint64) (events []Event) {
	const first, last = 4, 2
	handoffs := 0
	for _, event := range l.events {
		events = append(events, event)
		if !event.isLockHandoff || slices.Contains(citedSteps, event.Step) {
			handoffs = 0
		} else if handoffs++; handoffs > first+1+last {
			ellipsis := len(events) - last - 2
			events[ellipsis].Text = i18n.New("run.event.more-lock-handoffs")
			events = slices.Delete(events, ellipsis+1, ellipsis+2)
		}
	}
	return events
}

// Pause says that a goroutine of a program has been preempted.
type Pause struct {
	guest.Pause
	// Node is the node at which that has happened.
	Node protocols.NodeID
	// At is the virtual time.
	At time.Duration
	// Step is the number of the step.
	Step uint64
}

// listedPausesMax is the most pauses of goroutines that count as main events of a run.
const listedPausesMax = 8

// listedPauses returns the pauses that may explain a run's first violation: of those that begin before it, the
// ones that end last.
// Those of the violating node come first. nodes holds the node of each step.
func (r *Result) listedPauses(all []Pause, nodes stepNodes) []Pause {
	var first uint64
	for _, v := range r.Verdicts {
		if v.Fails() && v.Step > 0 && (first == 0 || v.Step < first) {
			first = v.Step
		}
	}
	pauses := slices.DeleteFunc(slices.Clone(all), func(p Pause) bool { return p.Step > first })
	slices.SortStableFunc(pauses, func(a, b Pause) int { return cmp.Compare(b.At+b.Length, a.At+a.Length) })
	var own, others []Pause
	for _, p := range pauses {
		if p.Node == nodes[first] {
			own = append(own, p)
		} else {
			others = append(others, p)
		}
	}
	return append(own, others...)[:min(len(pauses), listedPausesMax)]
}

// stepNodes maps the number of a step to the node that has taken it, or that its client has asked.
type stepNodes map[uint64]protocols.NodeID

// Observe implements sim.Observer.
func (s stepNodes) Observe(_ *sim.World, step *sim.Step) {
	s[step.Number] = cmp.Or(step.Node, step.Client.Node)
}

// events returns the human-readable log of a run that has ended, ordered by SortEvents. The log
// includes the scenario's commentary for the reader, up to the first timeline entry that did not
// match the run; playback says which entry that is. Repetitive lines are abridged, except those of
// citedSteps, the simulator steps that verdicts refer to. Of the pauses of goroutines, only the given ones are no detail.
func (x *Execution) events(playback *nemesis.Playback, citedSteps []uint64, pauses []Pause) []Event {
	var events []Event
	for i, firing := range playback.Firings[:playback.ValidEntries] {
		text, choices, ok := x.run.Timeline[i].Narration()
		event := Event{At: firing.Time, Step: firing.Step, Kind: NarrationEvent, Text: i18n.Plain(text), Choices: choices}
		if choices != nil {
			event.Kind = QuestionEvent
		}
		if ok {
			events = append(events, event)
		}
	}
	if playback.HasDeparted {
		events = append(events, Event{At: playback.DepartureTime, Step: playback.FailureStep - 1, Kind: NarrationEvent, Text: playback.Failure})
	}
	isNarrated := len(events) > 0 && x.run.IsAnchored() && !x.run.IsTimelineWaived && playback.Failure.IsZero()
	for _, event := range x.log.condensed(citedSteps) {
		if isNarrated && event.isElection {
			event.routineNote = protocols.Leading
		}
		if event.routineNote == guest.Preempted && slices.ContainsFunc(pauses, func(p Pause) bool { return p.Step == event.Step }) {
			event.routineNote = ""
		} else if event.isPreemption && len(pauses) > 0 {
			event.routineNote = guest.Preempted
		}
		event.IsDetail = event.routineNote != "" && !slices.Contains(citedSteps, event.Step) && !x.expectsNote(event.routineNote)
		events = append(events, event)
	}
	if x.applications != nil {
		events = append(events, x.applications.Summary(x.World().Now)...)
	}
	SortEvents(x.run, events)
	return events
}

// IsNarration reports whether the event is commentary or a question by the scenario's author.
func (e *Event) IsNarration() bool { return e.Kind == NarrationEvent || e.Kind == QuestionEvent }

// SortEvents sorts the lines of a run's event log by time. Lines with the same time normally keep
// their order. But if the scenario ties its faults and commentary to events and not only to fixed
// times (spec.Run.IsAnchored), such lines are sorted by simulator step. Commentary then comes after
// the step that it describes.
func SortEvents(run *spec.Run, events []Event) {
	isAnchored := run.IsAnchored()
	rank := func(e *Event) uint64 {
		switch {
		case !isAnchored:
			return 0
		case e.IsNarration():
			return 2*e.Step + 1
		}
		return 2 * e.Step
	}
	slices.SortStableFunc(events, func(a, b Event) int { return cmp.Or(cmp.Compare(a.At, b.At), cmp.Compare(rank(&a), rank(&b))) })
}

// expectsNote reports whether the scenario's `happens` section, its list of events that must occur,
// mentions the given kind of note. A note is a milestone that a node reports, such as winning an
// election.
func (x *Execution) expectsNote(kind protocols.NoteKind) bool {
	return slices.ContainsFunc(x.run.Expect.Happens, func(c expect.Condition) bool { return c.Note == kind })
}
