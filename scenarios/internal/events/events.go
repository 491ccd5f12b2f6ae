// Package events records what happens in a simulated run, such as the arrival of a message, and matches
// it with the patterns that a timeline waits for or makes claims about.
package events

import (
	"cmp"
	"fmt"
	"reflect"
	"slices"
	"strings"
	"time"
	"unicode"

	"quorumlab/checker/history"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/support/display"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/sim/narrate"
)

// Event is one thing that happened in a simulated run, such as the arrival of a message. The
// entries of a scenario's timeline can wait for events, which they describe by patterns
// (spec.Event).
type Event struct {
	// Kind says what happened, such as a send or a crash.
	Kind spec.EventKind
	// Name is the message type, note kind, timer, node, client or property that the event is about.
	Name string
	// Step is the number of the simulator step in which it happened.
	Step uint64
	// Node is the node at which the event happened. For an event of a client, it is the node
	// that the client contacted last.
	Node protocols.NodeID
	// fields holds the details of the event. It is nil unless the timeline mentions an event of the
	// same kind and name.
	fields *eventFields
	// IsUsed is true once no further entry may wait for this event.
	IsUsed bool
}

// eventFields holds the details of something that happened in a run, such as the sender of a
// message. A scenario that waits for an event can require particular values for them. Fields that
// do not apply to the event are zero.
type eventFields struct {
	node, from, to protocols.NodeID
	message        protocols.Message
	// note is a milestone that a node has reported, such as an election won.
	note      *protocols.Note
	operation string
	outcome   string
	// value is the value that a client's operation reads or writes.
	value string
}

// sentMessage is a message in flight whose loss would matter to the scenario. Either a scheduled
// entry of the scenario waits for the loss of a message of this type, or the scenario asserts
// something about such a loss.
type sentMessage struct {
	sim.PacketRef
	message protocols.Message
}

// Recorder turns the steps of a simulated run into a list of events, such as a message sent or
// a crash. It keeps the details of those events that one of the scenario's patterns may match.
type Recorder struct {
	// Narrator names nodes and formats values, without abbreviating them.
	Narrator *narrate.Narrator
	// subjects holds the kinds and names of the events that the scenario's timeline waits for, or
	// asserts to happen or not to happen.
	subjects []subject
	// Events holds the events so far, in order. A step's trigger, such as the arrival of a message,
	// comes before the step's other events.
	Events []Event
	// Violations holds the violated properties as events, once the run has been checked.
	Violations []Event
	// StepTimes[i] is the time of step i. Step 0 is the start of the run.
	StepTimes []time.Duration
	inFlight  []sentMessage
	// TimerNames holds the names of the timers that nodes have set so far.
	TimerNames []string
	// keepsOnlyMatches is true if events that match no pattern are not needed, because no claim is
	// checked.
	keepsOnlyMatches bool
	// node is the node that took the current step or crashed in it, or else the one that the step's
	// client contacted last.
	node protocols.NodeID
}

// subject is the kind of an event, and the name of what it is about.
type subject struct {
	kind spec.EventKind
	name string
}

// NewRecorder returns a recorder for the events that a run's timeline mentions.
func NewRecorder(run *spec.Run, setup *sim.Setup) *Recorder {
	r := &Recorder{Narrator: narrate.Of(setup), StepTimes: []time.Duration{0}}
	r.Narrator.MaxValueLength = 0
	for i := range run.Timeline {
		entry := &run.Timeline[i]
		if entry.On != nil {
			r.AddPattern(entry.On)
		}
		for _, claimed := range [][]spec.Event{entry.Claims.Shows, entry.Claims.Never} {
			for k := range claimed {
				r.AddPattern(&claimed[k])
			}
		}
	}
	return r
}

// NewFilter returns a recorder that keeps only the events that its patterns mention.
func NewFilter(setup *sim.Setup) *Recorder {
	r := &Recorder{Narrator: narrate.Of(setup), keepsOnlyMatches: true}
	r.Narrator.MaxValueLength = 0
	return r
}

// AddPattern makes r look for the events that pattern describes.
func (r *Recorder) AddPattern(pattern *spec.Event) {
	kind, name := pattern.Subject()
	r.subjects = append(r.subjects, subject{kind, name})
}

// RemovePattern removes one of r's patterns, which are numbered from 0 in the order of their addition.
func (r *Recorder) RemovePattern(i int) { r.subjects = slices.Delete(r.subjects, i, i+1) }

// needs reports whether r records any events of the given kind. Callers use it to avoid the cost of
// naming an event.
func (r *Recorder) needs(kind spec.EventKind) bool {
	return !r.keepsOnlyMatches || slices.ContainsFunc(r.subjects, func(s subject) bool { return s.kind == kind })
}

// LastStep returns the number of the latest simulator step that r has recorded.
func (r *Recorder) LastStep() uint64 { return uint64(len(r.StepTimes) - 1) }

// FirstEventOf returns the index in r.Events of the first event that happened at or after the given
// simulator step.
func (r *Recorder) FirstEventOf(step uint64) int {
	i, _ := slices.BinarySearchFunc(r.Events, step, func(e Event, step uint64) int { return cmp.Compare(e.Step, step) })
	return i
}

// RecordStep adds to r's list the events of the simulator step that has just happened, such as a
// message being received or a crash.
func (r *Recorder) RecordStep(w *sim.World, step *sim.Step) {
	r.StepTimes = append(r.StepTimes, step.Time)
	node := step.Node
	r.node = cmp.Or(node, step.Stopped, step.Client.Node)
	switch e := step.Event.(type) {
	case protocols.Received:
		if r.needs(spec.EventReceive) {
			r.add(spec.EventReceive, narrate.TypeName(e.Message), eventFields{node: node, from: e.From, to: node, message: e.Message})
		}
		r.inFlight = slices.DeleteFunc(r.inFlight, func(m sentMessage) bool { return m.ID == step.Choice.ID })
	case protocols.TimerFired:
		r.add(spec.EventTimer, e.Timer.Name, eventFields{node: node})
	case protocols.Persisted:
		r.add(spec.EventFsync, r.Narrator.NodeName(node), eventFields{})
	case protocols.Recovered:
		if step.Number > uint64(len(w.Nodes)) { // The first steps boot the nodes.
			r.add(spec.EventRestart, r.Narrator.NodeName(node), eventFields{})
		}
	}
	if step.Stopped != 0 && step.Refusal == "" {
		r.add(spec.EventCrash, r.Narrator.NodeName(step.Stopped), eventFields{})
	}
	if r.needs(spec.EventInvoke) || r.needs(spec.EventReturn) {
		r.recordClient(&step.Client)
	}
	r.recordEffects(step)
	r.inFlight = slices.DeleteFunc(r.inFlight, func(m sentMessage) bool {
		_, isInFlight := w.Network.Link(m.From, m.To).Index(m.ID)
		if !isInFlight {
			r.addLoss(m)
		}
		return !isInFlight
	})
}

// RecordViolations replaces r.Violations by the violations among the verdicts on a finished run.
func (r *Recorder) RecordViolations(verdicts []verdict.Verdict) {
	r.Violations = nil
	for _, v := range verdicts {
		if v.Status == verdict.Violated && v.Measured.IsZero() {
			step := min(cmp.Or(v.Step, r.LastStep()), r.LastStep())
			r.Violations = append(r.Violations, r.newEvent(spec.EventViolation, v.Property, step, eventFields{}))
		}
	}
	slices.SortStableFunc(r.Violations, func(a, b Event) int { return cmp.Compare(a.Step, b.Step) })
}

// recordClient appends the events for the start and the end of a client's operation.
func (r *Recorder) recordClient(c *sim.ClientStep) {
	switch c.Command.(type) {
	case nil, protocols.Reconfigure, protocols.TransferLeadership: // The last two come from the operator.
		return
	}
	var op history.Operation
	record.SetRequest(&op, c.Command)
	client := r.Narrator.ClientName(c.Client)
	fields := eventFields{operation: string(record.KindOf(&op)), value: op.In.Text}
	if c.Invoked {
		r.add(spec.EventInvoke, client, fields)
	}
	if c.Returned {
		if c.Outcome == sim.OK && record.SetResponse(&op, c.Result) && op.Out.Present {
			fields.value = op.Out.Text
		}
		fields.outcome = string(c.Outcome)
		r.add(spec.EventReturn, client, fields)
	}
}

// recordEffects records an event for each message that a node sent in a simulator step, each
// milestone that it reported (protocols.Note), each truncation of its log and each snapshot. A
// message that never entered the network is also recorded as lost.
func (r *Recorder) recordEffects(step *sim.Step) {
	needsSends := r.needs(spec.EventSend) || r.needs(spec.EventLose)
	packets := append(make([]sim.PacketRef, 0, 8), step.Sent...) // With a constant capacity, the slice needs no allocation.
	for _, effect := range step.Effects {
		switch e := effect.(type) {
		case protocols.Send:
			if !needsSends {
				continue
			}
			name := narrate.TypeName(e.Message)
			r.add(spec.EventSend, name, eventFields{node: step.Node, from: step.Node, to: e.To, message: e.Message})
			sent := sentMessage{sim.PacketRef{From: step.Node, To: e.To}, e.Message}
			i := slices.IndexFunc(packets, func(p sim.PacketRef) bool { return !p.Marker && p.To == e.To })
			if i < 0 {
				r.addLoss(sent)
				continue
			}
			sent.ID = packets[i].ID
			packets = slices.Delete(packets, i, i+1)
			if r.isMentioned(spec.EventLose, name) {
				r.inFlight = append(r.inFlight, sent)
			}
		case protocols.SetTimer:
			if !slices.Contains(r.TimerNames, e.Timer.Name) {
				r.TimerNames = append(r.TimerNames, e.Timer.Name)
			}
		case protocols.Note:
			fields := eventFields{node: step.Node}
			if r.isMentioned(spec.EventNote, string(e.Kind)) {
				fields.note = new(e)
			}
			r.add(spec.EventNote, string(e.Kind), fields)
		case protocols.Persist:
			if slices.ContainsFunc(e.Writes, func(w protocols.Write) bool { _, is := w.(protocols.Truncate); return is }) {
				r.add(spec.EventTruncate, r.Narrator.NodeName(step.Node), eventFields{})
			}
			if slices.ContainsFunc(e.Writes, func(w protocols.Write) bool { _, is := w.(protocols.SaveSnapshot); return is }) {
				r.add(spec.EventSnapshot, r.Narrator.NodeName(step.Node), eventFields{})
			}
		}
	}
}

// addLoss appends the event that the network has lost the message m.
func (r *Recorder) addLoss(m sentMessage) {
	r.add(spec.EventLose, narrate.TypeName(m.message), eventFields{node: m.To, from: m.From, to: m.To, message: m.message})
}

// add records an event as part of the latest simulator step. name says which message type, timer or
// the like the event is about.
func (r *Recorder) add(kind spec.EventKind, name string, fields eventFields) {
	if !r.keepsOnlyMatches || r.isMentioned(kind, name) {
		r.Events = append(r.Events, r.newEvent(kind, name, r.LastStep(), fields))
	}
}

// newEvent builds the record of something that happened in the given simulator step.
func (r *Recorder) newEvent(kind spec.EventKind, name string, step uint64, fields eventFields) Event {
	e := Event{Kind: kind, Name: name, Step: step, Node: cmp.Or(fields.node, r.node)}
	if r.isMentioned(kind, name) {
		e.fields = new(fields)
	}
	return e
}

// IsMatch reports whether e is an event that pattern describes. r must have been looking for the
// pattern when e happened. Events are compared only on demand, because that may format a message.
func (r *Recorder) IsMatch(e *Event, pattern *spec.Event) bool {
	return e.fields != nil && HasSubject(pattern, e.Kind, e.Name) && r.matches(pattern, e.fields)
}

// isMentioned reports whether the scenario waits for, or asserts anything about, events of the
// given kind and name.
func (r *Recorder) isMentioned(kind spec.EventKind, name string) bool {
	return slices.ContainsFunc(r.subjects, func(s subject) bool { return s.covers(kind, name) })
}

// covers reports whether s, the subject of a pattern, includes events of the given kind and name.
func (s subject) covers(kind spec.EventKind, name string) bool {
	return s.kind == kind && (s.name == name || s.name == spec.AnyName)
}

// HasSubject reports whether pattern, a scenario's description of an event to watch for, asks for
// events of the given kind and name. A pattern may accept any name. Its other restrictions, such as
// the node, are not checked.
func HasSubject(pattern *spec.Event, kind spec.EventKind, name string) bool {
	wantedKind, wantedName := pattern.Subject()
	return subject{wantedKind, wantedName}.covers(kind, name)
}

// matches reports whether an event that occurred in a run, with the details f, fits p, a scenario's
// description of an event to watch for. It checks each restriction that p sets, such as the node,
// sender, receiver or value, but not the event's kind and name.
func (r *Recorder) matches(p *spec.Event, f *eventFields) bool {
	if !isZeroOr(p.Node, f.node) {
		return false
	}
	for path, want := range p.With {
		if !ContainsWords(r.fieldText(f.message, path), want) {
			return false
		}
	}
	if note := f.note; note != nil {
		return strings.Contains(note.Text, p.Text) && isZeroOr(p.Term, display.Term(note.Term)) &&
			isZeroOr(p.Slot, display.Slot(note.Slot)) && (p.Value == nil || ContainsWords(r.valueOf(f), *p.Value))
	}
	return isZeroOr(p.From, f.from) && isZeroOr(p.To, f.to) && isZeroOr(p.Outcome, f.outcome) &&
		(p.Operation == spec.AnyOperation || isZeroOr(string(p.Operation), f.operation)) && (p.Value == nil || *p.Value == f.value)
}

// valueOf returns the value that an event's note carries, or that its operation reads or writes. A
// note's value is formatted only now, because that is slow and rarely needed.
func (r *Recorder) valueOf(f *eventFields) string {
	if f.note != nil && f.note.Value != nil {
		return r.Narrator.Value(f.note.Value)
	}
	return f.value
}

// isZeroOr reports whether want is the zero value or equals got. It implements optional filters,
// for which zero matches everything.
func isZeroOr[T comparable](want, got T) bool {
	var zero T
	return want == zero || want == got
}

// fieldText formats the field of a message that a path such as "Vote.Ballot" names. It returns ""
// if the message has no such field.
func (r *Recorder) fieldText(message protocols.Message, path string) string {
	if opaque, ok := message.(protocols.OpaqueMessage); ok {
		return opaque.Describe()
	}
	v := reflect.ValueOf(message)
	for name := range strings.SplitSeq(path, ".") {
		if v = reflect.Indirect(v); v.Kind() != reflect.Struct {
			return ""
		}
		if v = v.FieldByName(name); !v.IsValid() {
			return ""
		}
	}
	return r.Narrator.Value(v.Interface())
}

// ContainsWords reports whether text equals want, or contains it as whole words. For example,
// "write x=A" contains "A" and "x=A", but "1.12" does not contain "1.1" or "1".
func ContainsWords(text, want string) bool {
	if text == want {
		return true
	}
	isSeparator := func(r rune) bool {
		return !unicode.IsLetter(r) && !unicode.IsDigit(r) && !strings.ContainsRune(".:-_", r)
	}
	words := func(s string) string { return " " + strings.Join(strings.FieldsFunc(s, isSeparator), " ") + " " }
	wanted := words(want)
	return strings.TrimSpace(wanted) != "" && strings.Contains(words(text), wanted)
}

// Describe formats an event of a run for an error message, in the YAML notation with which a
// scenario file refers to events.
func (r *Recorder) Describe(e *Event) string {
	kind, name, f := e.Kind, e.Name, e.fields
	text, nodeName := fmt.Sprintf("%s: %s", kind, name), r.Narrator.NodeName
	switch {
	case f.message != nil:
		text = fmt.Sprintf("%s: %s, from: %s, to: %s", kind, r.Narrator.Value(f.message), nodeName(f.from), nodeName(f.to))
	case f.node != 0:
		text += ", node: " + nodeName(f.node)
	}
	add := func(key, value string) {
		if value != "" && value != "0" {
			text += ", " + key + ": " + value
		}
	}
	if f.note != nil {
		add("text", f.note.Text)
		add("term", display.Term(f.note.Term))
		add("slot", display.Slot(f.note.Slot))
	}
	add("operation", f.operation)
	add("outcome", f.outcome)
	if value := r.valueOf(f); value != "" {
		text += ", value: " + value
	}
	return "{" + text + "}"
}
