package spec

import (
	"reflect"
	"slices"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/support/lazyregexp"
)

// Event describes something that can happen in a run, such as the arrival of a message. An entry of
// the timeline can wait for an event, and narration can claim that an event did or did not happen.
// Exactly one of the fields from Send to Violation is set. The other fields, where not zero,
// restrict which events match.
type Event struct {
	// Send is the type of a message that a node sends, such as Prepare, or `any`.
	Send string `yaml:"send,omitempty" as:"name"`
	// Receive is the type of a message that a node receives, or `any`.
	Receive string `yaml:"receive,omitempty" as:"name"`
	// Lose is the type of a message that the network loses, or `any`.
	Lose string `yaml:"lose,omitempty" as:"name"`
	// Note is the kind of a milestone that a node reports, such as leading or chosen, or `any`.
	Note string `yaml:"note,omitempty" as:"name"`
	// Timer is the name of a timer that fires.
	Timer string `yaml:"timer,omitempty"`
	// Truncate is the node that removes the end of its log, or `any`.
	Truncate string `yaml:"truncate,omitempty" as:"name"`
	// Snapshot is the node that begins to write a snapshot, or `any`.
	Snapshot string `yaml:"snapshot,omitempty" as:"name"`
	// Fsync is the node whose fsync completes, or `any`.
	Fsync string `yaml:"fsync,omitempty" as:"name"`
	// Crash is the node that crashes, or `any`.
	Crash string `yaml:"crash,omitempty" as:"name"`
	// Restart is the node that starts again after a crash, or `any`.
	Restart string `yaml:"restart,omitempty" as:"name"`
	// Invoke is the client that begins an operation, or `any`.
	Invoke string `yaml:"invoke,omitempty" as:"name"`
	// Return is the client whose operation ends, or `any`.
	Return string `yaml:"return,omitempty" as:"name"`
	// Violation is the property that becomes violated, or `any`. Only narration can wait for it.
	Violation string `yaml:"violation,omitempty" as:"name"`

	// Node is the node at which the event happens. That is the sender for `send`, and the receiver
	// for `receive` and `lose`.
	Node protocols.NodeID `yaml:"node,omitempty"`
	// From is the sender of the message.
	From protocols.NodeID `yaml:"from,omitempty"`
	// To is the receiver of the message.
	To protocols.NodeID `yaml:"to,omitempty"`
	// With gives fields of the message as `quorumlab step` prints them, such as {Ballot: 1.1}. Whole
	// words of a longer text suffice. Outer.Inner names a field of a field.
	With map[string]string `yaml:"with,omitempty"`
	// Text is a substring that the note's text must contain.
	Text string `yaml:"text,omitempty"`
	// Term is the note's term, epoch or ballot, such as 2 or 1.1.
	Term string `yaml:"term,omitempty"`
	// Slot is the note's log index, zxid or transaction, such as 3 or "1:2".
	Slot string `yaml:"slot,omitempty"`
	// Operation is the kind of the client's operation, such as read or write.
	Operation OperationKind `yaml:"operation,omitempty"`
	// Outcome is ok, fail (certainly not executed) or info (unknown).
	Outcome string `yaml:"outcome,omitempty" as:"ok|fail|info"`
	// Value is the value that the operation wrote or read, or whole words of the note's value.
	Value *string `yaml:"value,omitempty"`
	// Count selects the nth such event in `on`, and requires at least n of them in `shows`.
	// Default 1.
	Count int `yaml:"count,omitempty" above0:"a count"`
	// Distinct counts only the first message of each type, or the first note of each kind. With
	// {send: any, distinct: true, count: 3} a fault waits for the third different type of message.
	Distinct bool `yaml:"distinct,omitempty"`
}

// EventKind says which kind of occurrence in a run an Event describes. Its values are the YAML keys
// that scenario files use, such as "send".
type EventKind string

// The kinds of event for which an entry of a timeline can wait.
const (
	EventSend      EventKind = "send"
	EventReceive   EventKind = "receive"
	EventLose      EventKind = "lose"
	EventNote      EventKind = "note"
	EventTimer     EventKind = "timer"
	EventTruncate  EventKind = "truncate"
	EventSnapshot  EventKind = "snapshot"
	EventFsync     EventKind = "fsync"
	EventCrash     EventKind = "crash"
	EventRestart   EventKind = "restart"
	EventInvoke    EventKind = "invoke"
	EventReturn    EventKind = "return"
	EventViolation EventKind = "violation"
)

// AnyName stands for every node, client, property, type of message or kind of note in an Event.
const AnyName = "any"

// eventForms lists each kind of event that a scenario can refer to, such as a send or a crash, with
// the YAML keys that may accompany it. The key `count` is allowed for all kinds, and is not listed.
var eventForms = []form{
	{string(EventSend), messageKeys},
	{string(EventReceive), messageKeys},
	{string(EventLose), messageKeys},
	{string(EventNote), []string{"node", "text", "term", "slot", "value", "distinct"}},
	{string(EventTimer), []string{"node"}},
	{string(EventTruncate), nil},
	{string(EventSnapshot), nil},
	{string(EventFsync), nil},
	{string(EventCrash), nil},
	{string(EventRestart), nil},
	{string(EventInvoke), []string{"operation", "value"}},
	{string(EventReturn), []string{"operation", "outcome", "value"}},
	{string(EventViolation), nil},
}

// messageKeys lists the YAML keys with which a scenario's timeline narrows down the message that it
// waits for, such as by sender or receiver.
var messageKeys = []string{"node", "from", "to", "with", "distinct"}

// Subject returns the kind of the event and the name of what it is about. For the YAML {send:
// Prepare}, these are "send" and "Prepare".
func (e *Event) Subject() (kind EventKind, name string) {
	names := []string{e.Send, e.Receive, e.Lose, e.Note, e.Timer, e.Truncate, e.Snapshot, e.Fsync, e.Crash, e.Restart, e.Invoke, e.Return, e.Violation}
	for i, name := range names { // The names are in the order of eventForms.
		if name != "" {
			return EventKind(eventForms[i].key), name
		}
	}
	return "", ""
}

// Notation formats the event as a scenario file would have it, such as "{send: Prepare, from: n1}".
// run supplies the names of the nodes.
func (e *Event) Notation(run *Run) string {
	return encoder{run}.encodeStructs(e).notation()
}

// decode reads an event pattern, such as "n1 receives a Prepare", from the YAML mapping t. It
// rejects keys that do not fit the kind of event, and names, such as those of nodes, that do not
// exist in the scenario's run.
func (e *Event) decode(d *decoder, t *tree) {
	f, ok := d.chooseForm(t, eventForms)
	if !ok {
		return
	}
	options, _ := f.fields.([]string)
	before := len(d.problems)
	d.rejectUnknownKeys(t, "key", slices.Concat([]string{f.key}, options, []string{"count"}))
	if len(d.problems) > before || !d.decodeStructs(t, e) {
		return
	}
	kind, name := e.Subject()
	where := child(t, f.key).position
	switch kind {
	case "":
		d.fail(where, "an empty text", "a name", "")
	case EventSend, EventReceive, EventLose:
		if name != AnyName || e.With != nil {
			d.validateMessage(where, name, child(t, "with"))
		}
		e.validateEnds(d, t)
	case EventNote:
		e.validateNumbers(d, t)
		if name != AnyName {
			d.validateNoteKind(t, f.key, protocols.NoteKind(name))
		}
	case EventTruncate, EventSnapshot, EventFsync, EventCrash, EventRestart:
		d.requireKnown(where, "node", name, append(d.run.Cluster.Names(), AnyName))
	case EventInvoke, EventReturn:
		d.requireKnown(where, "client", name, append(clientNames(d.run.Clients), AnyName))
	case EventViolation:
		d.requireKnown(where, "property", name, append(d.propertyNames(), AnyName))
	}
}

// validateEnds reports an error if e, a pattern that matches messages, names two different senders
// or two different receivers. That can happen because the YAML key `node` is a synonym of `from` in
// a `send` event, and of `to` in other events. t is the event's YAML mapping.
func (e *Event) validateEnds(d *decoder, t *tree) {
	key, end := "to", e.To
	if e.Send != "" {
		key, end = "from", e.From
	}
	if e.Node != 0 && end != 0 && e.Node != end {
		d.report(t.at("node"), "`node` means the same as `"+key+"` here, but names another node", "leave out `node`")
	}
}

var (
	// termSyntax matches a term, an epoch or a ballot as display.Term formats it.
	termSyntax = lazyregexp.New(`^\d+(\.\d+)?$`)
	// slotSyntax matches a log index, a zxid or a transaction as display.Slot formats it.
	slotSyntax = lazyregexp.New(`^\d+(:\d+|\.\d+( of n\d+)?)?$`)
)

// validateNumbers reports an error if the term or the log position (slot) in this event pattern is
// malformed. Such a pattern would match nothing, so an assertion that the event never happens would
// always pass. t is the event's YAML mapping.
func (e *Event) validateNumbers(d *decoder, t *tree) {
	if e.Term != "" && !termSyntax().MatchString(e.Term) {
		d.fail(child(t, "term").position, quote(e.Term), "a term such as 2, or a ballot such as 1.1", "")
	}
	if e.Slot != "" && !slotSyntax().MatchString(e.Slot) {
		d.fail(child(t, "slot").position, quote(e.Slot), `a log index such as 3, a zxid such as "1:2", or a transaction such as 1.4`, "")
	}
}

// validateMessage checks a message type that a scenario names. It reports an error if neither the
// protocol nor the applications that run on top of it, such as a lock client, have a type with that
// name. The parameter `with` is an optional YAML mapping from field names to values, and the type
// must have all of these fields.
func (d *decoder) validateMessage(where position, name string, with *tree) {
	if d.validateListedMessage(where, name, with) {
		return
	}
	var known []string
	var types []reflect.Type // Types of different packages may share a name.
	available := d.protocol.Types
	if len(d.run.Applications) > 0 {
		available = d.vocabulary.ApplicationTypes.With(available)
	}
	for _, value := range available {
		t := withoutPointer(reflect.TypeOf(value))
		if known = append(known, t.Name()); t.Name() == name {
			types = append(types, t)
		}
	}
	slices.Sort(known)
	if types == nil && d.protocol.Name != "" {
		d.failUnknown(where, "message type", name, slices.Compact(known))
	}
	if types == nil || with == nil {
		return
	}
	var fields []string
	for _, t := range types {
		fields = appendFieldPaths(fields, t, "")
	}
	slices.Sort(fields)
	if len(fields) == 0 {
		d.report(with.position, "the message "+name+" has no fields", "")
		return
	}
	d.rejectUnknownKeys(with, "field", slices.Compact(fields))
}

// validateListedMessage compares a name with the protocol's Lab.Messages, if those are all the messages
// of the run. It reports whether nothing is left to check, which is also so for a protocols.OpaqueMessage.
func (d *decoder) validateListedMessage(where position, name string, with *tree) (isDecided bool) {
	var known []string
	for _, message := range d.protocol.Lab.Messages {
		if known = append(known, protocols.MessageType(message)); known[len(known)-1] != name {
			continue
		}
		_, isOpaque := message.(protocols.OpaqueMessage)
		if isOpaque && with != nil {
			d.rejectUnknownKeys(with, "field", []string{"Description"})
		}
		return isOpaque
	}
	if known == nil || len(d.run.Applications) > 0 {
		return false
	}
	d.failUnknown(where, "message type", name, known)
	return true
}

// maxFieldDepth is the most names that a path to a field of a message may have, as in A.B.C.
const maxFieldDepth = 3

// appendFieldPaths appends to paths the names of the fields of t, and of their fields in turn, as
// in "Vote.Ballot". Each path begins with prefix.
func appendFieldPaths(paths []string, t reflect.Type, prefix string) []string {
	if t = withoutPointer(t); t.Kind() != reflect.Struct || strings.Count(prefix, ".") == maxFieldDepth {
		return paths
	}
	for _, f := range reflect.VisibleFields(t) {
		if f.IsExported() {
			paths = appendFieldPaths(append(paths, prefix+f.Name), f.Type, prefix+f.Name+".")
		}
	}
	return paths
}

// withoutPointer returns the type that t points to, or t if it is not a pointer.
func withoutPointer(t reflect.Type) reflect.Type {
	if t.Kind() == reflect.Pointer {
		return t.Elem()
	}
	return t
}

// Claims holds the assertions that a scenario attaches to a line of commentary or to a question, so
// that the text can be checked against what really happens in the run. If one is false, the check
// named `timeline` fails.
type Claims struct {
	// Shows lists events that happened after the previous narration or question, up to this one.
	Shows []Event `yaml:"shows,omitempty" as:"several"`
	// Never lists events that did not happen after the previous narration or question, up to this one.
	Never []Event `yaml:"never,omitempty" as:"several"`
	// State says, by node name, what the picture of the cluster shows at this point.
	State map[string]NodeState `yaml:"state,omitempty"`
	// Explains marks narration that only explains, and does not say that anything happens.
	Explains bool `yaml:"explains,omitempty"`
}

// HasClaims reports whether c, a part of a scenario's commentary, asserts anything that can be
// checked against the run, such as that some event happened.
func (c *Claims) HasClaims() bool { return len(c.Shows)+len(c.Never)+len(c.State) > 0 }

// NodeState is a claim about what the picture of a run shows of one node. Fields that are zero
// claim nothing.
type NodeState struct {
	// Status is up, down or paused.
	Status string `yaml:"status,omitempty" as:"up|down|paused"`
	// Role is the node's role in English, such as leader or acceptor.
	Role string `yaml:"role,omitempty"`
	// Term is the node's term or epoch, or the ballot that it has promised, such as 2 or 1.1.
	Term string `yaml:"term,omitempty"`
	// Log lists all cells of the node's log, such as [no-op, A]. Whole words of a cell suffice, so
	// A stands for x=A.
	Log []string `yaml:"log,omitempty"`
	// Terms lists the term, epoch or ballot of each cell of the log, such as [1, 1, 2].
	Terms []string `yaml:"terms,omitempty"`
	// Committed is the number of cells of the log that the node knows to be committed.
	Committed *int `yaml:"committed,omitempty"`
	// State is the English line below the role in a commit protocol, such as "voted yes".
	State string `yaml:"state,omitempty"`
	// Data gives the values of keys in the node's store, such as {x: A}. An empty text stands for a
	// key that does not exist.
	Data map[string]string `yaml:"data,omitempty"`
	// Facts gives further values that the picture shows, by their English names, such as {vote: n1}.
	Facts map[string]string `yaml:"facts,omitempty"`
}

// validate reports mistakes in the claims that a scenario's commentary makes about the run: an
// unknown node or an empty claim under the key `state`, and a count under the key `never`. t is the
// YAML of the timeline entry that has the claims.
func (c *Claims) validate(d *decoder, t *tree) {
	if state := child(t, "state"); state != nil {
		d.validateKeys(state, "node", d.run.Cluster.Names())
		for _, name := range d.run.Cluster.Names() {
			if claim, isClaimed := c.State[name]; isClaimed && reflect.ValueOf(claim).IsZero() {
				d.report(state.at(name), "the state of "+name+" claims nothing", "give a key such as `role` or `log`")
			}
		}
	}
	if slices.ContainsFunc(c.Never, func(e Event) bool { return e.Count != 0 }) {
		d.report(t.at("never"), "an event in `never` cannot have a `count`", "")
	}
}

// IsAnchored reports whether the run's timeline, its list of faults and commentary, is tied to what
// happens and not only to fixed times. That is so if some entry waits for the previous one, or has
// Claims (assertions about the run). The entries must then take place in the listed order, which
// the check named `timeline` verifies.
func (r *Run) IsAnchored() bool { return slices.ContainsFunc(r.Timeline, isAnchored) }

// isAnchored reports whether e, a scheduled action or comment in a scenario, depends on what
// happens in the run and not only on a fixed time. That is so if e waits for the entry before it,
// or if any field of e.Claims (its assertions about the run) is set.
func isAnchored(e Entry) bool { return e.FollowsPrevious || e.Claims.HasClaims() || e.Claims.Explains }

// orderEntries checks that the entries of a scenario's timeline can take place in the order of
// their list, and reports an error for each that cannot. An entry without a time waits for the
// previous entry. The time At of every waiting entry is raised to at least that of its predecessor.
// items[i] is the YAML from which entries[i] was decoded.
func (d *decoder) orderEntries(entries []Entry, items []*tree) {
	var previous Entry
	isAfterViolation := false
	for i := range entries {
		e, t := &entries[i], items[i]
		if i == 0 && e.FollowsPrevious && e.On == nil && !e.IsNarration() {
			d.failIfResolving(t.position, "no `at`", "the key \"at\" or \"on\", because no entry comes before this one", "")
		}
		if e.Within > 0 {
			d.report(t.at("within"), "`within` is not allowed in a timeline that is played in the order of its list",
				"give every entry an `at`, and every entry with `on` a `within`")
		}
		if t.entry("at") == nil { // This includes a crash that waits for an fsync.
			e.FollowsPrevious = true
		}
		if e.FollowsPrevious {
			e.At = max(e.At, previous.At)
		} else if e.At < previous.At {
			d.failIfResolving(child(t, "at").position, e.At.String(), "a time from "+previous.At.String()+" on",
				"a timeline that waits for events is played in the order of its list")
		}
		isAfterViolation = e.FollowsPrevious && (isAfterViolation || e.On != nil && e.On.Violation != "")
		if isAfterViolation && !e.IsNarration() {
			d.report(t.position, "only narration can wait for a violation, which is known only after the run", "give this entry an `at` and no `on`")
		}
		if disk, _ := e.Action.(DiskFault); disk.Older > 0 && e.FollowsPrevious {
			d.report(t.at("older"), "`older` needs a fixed time", "give this entry an `at` and no `on`")
		}
		previous = *e
	}
}
