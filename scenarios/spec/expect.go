package spec

import (
	"cmp"
	"iter"
	"maps"
	"reflect"
	"slices"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// Verdict is the expected result of checking a property.
type Verdict string

// The verdicts a scenario may expect.
const (
	Holds    Verdict = "holds"
	Violated Verdict = "violated"
	Any      Verdict = "any" // checked and shown, but either result is accepted
)

// choices returns the verdicts that a scenario file may expect for a property.
func (v Verdict) choices() []string { return toStrings(Holds, Violated, Any) }

// Expectation holds the expected results of a run. The protocol's invariants are expected to hold
// unless Properties says otherwise.
type Expectation struct {
	// Properties holds the expected verdicts by property name. In a file these names are keys of
	// the same mapping as the keys below.
	Properties map[string]Verdict
	// Availability bounds, for each side, the share of operations that succeeded within the
	// deadline during faults. A bound is 100%, ">= 99%" or "97% ± 0.5%", or one per kind, such as
	// {read: 100%, write: 0%}.
	Availability availabilityBounds `yaml:"availability"`
	// Waits bounds the longest latency of operations, or the time that an update takes to reach
	// other nodes.
	Waits []WaitExpectation `yaml:"waits"`
	// InDoubt bounds the cost of in-doubt transactions in atomic commitment protocols.
	InDoubt InDoubtExpectation `yaml:"in-doubt,omitempty"`
	// Stats bounds what Maelstrom measures, such as messages per operation. It needs a program.
	Stats StatsExpectation `yaml:"stats,omitempty"`
	// Happens lists events that must occur, so that the run cannot pass vacuously.
	Happens []Condition `yaml:"happens"`
}

// HasMeasurements reports whether e expects anything besides verdicts on properties: a bound on
// availability, on latency, on the cost of in-doubt transactions, or on how often an event occurs.
func (e *Expectation) HasMeasurements() bool {
	return len(e.Availability)+len(e.Waits)+len(e.Happens) > 0 || e.InDoubt != InDoubtExpectation{} || e.Stats != StatsExpectation{}
}

// AvailabilityExpectation is a scenario's limit on the share of operations that succeeded within
// the run's deadline. It counts the operations that were due during faults or, if all faults were
// instantaneous, from the first fault on.
type AvailabilityExpectation struct {
	// Side names the group of clients (Client.Side) whose operations are counted.
	Side string
	// Kind selects the operations. The empty kind selects all operations together.
	Kind OperationKind
	// Bound limits the share, in parts per million.
	Bound Bound
}

// WaitExpectation is a scenario's limit on the latency of successful operations, measured from
// their scheduled start. If Since and Until are set, it instead limits how long an update takes to
// spread: from the time when one node reports the milestone Since, such as "published", until the
// others report Until, such as "learned".
type WaitExpectation struct {
	// Side selects the clients by their side. Default: all sides.
	Side string `yaml:"side,omitempty"`
	// Kind selects the kind of operation. Default: all kinds.
	Kind OperationKind `yaml:"operation,omitempty"`
	// Since is the kind of note that starts the measured time, such as published. With it, notes
	// are measured instead of operations.
	Since protocols.NoteKind `yaml:"since,omitempty" as:"name"`
	// Until is the kind of note that ends the measured time on each node, such as learned. The
	// first such note with the same or a later slot counts.
	Until protocols.NoteKind `yaml:"until,omitempty" as:"name"`
	// Of is the percentile to bound, such as 99%. Default 100%.
	Of int64 `yaml:"of,omitempty" as:"share"`
	// Bound limits the longest time, such as ">= 4s".
	Bound Bound `yaml:"longest" jsonschema:"required" as:"duration"`
}

// InDoubtExpectation bounds the cost of in-doubt transactions. A participant is in doubt from its
// YES vote until it learns the decision.
type InDoubtExpectation struct {
	// Longest bounds the longest time for which a participant was in doubt, such as ">= 5s".
	Longest *Bound `yaml:"longest,omitempty" as:"duration"`
	// LockTime bounds the sum of all in-doubt times, each multiplied by the number of locks held.
	LockTime *Bound `yaml:"lock-time,omitempty" as:"duration"`
	// Bystanders bounds the number of other requests that hit a lock of an in-doubt transaction,
	// such as ">= 1".
	Bystanders *Bound `yaml:"bystanders,omitempty" as:"whole"`
}

// Condition describes an event that a scenario requires to occur in a run, so that the run cannot
// pass vacuously. Exactly one of the fields Note, Operation, Fault and Lost is set, and says what
// kind of event is meant. The other fields, where not zero, restrict which events match. The number
// of matching events must satisfy Count.
type Condition struct {
	// Phrase describes the condition in reports. It may be empty.
	Phrase string
	// Note matches the milestones of this kind that nodes report, such as becoming the leader.
	Note protocols.NoteKind
	// Operation matches the operations of this kind, or all operations if it is AnyOperation.
	Operation OperationKind
	// Fault matches the faults of this kind that took effect.
	Fault sim.FaultClass
	// Lost matches acknowledged writes that are missing at the end although nothing overwrote them.
	Lost bool
	// Text is a substring that a note's text must contain.
	Text string
	// Node is the node that must emit the note.
	Node protocols.NodeID
	// Side names the group of clients (Client.Side) that must issue the operation.
	Side string
	// Client is the operation's client.
	Client protocols.ClientID
	// Outcome is the operation's outcome: "ok", "fail" or "info".
	Outcome string
	// Value is the value that the operation read or wrote.
	Value *string
	// During is the phase in which the note was emitted or the operation began.
	During Phase
	// Count bounds the number of matching events.
	Count Bound
}

// conditionForms lists the kinds of event that a scenario can require to happen, each with its YAML
// keys: a note (a milestone that a node reports), a client operation, a fault, or a lost write.
var conditionForms = []form{{"note", noteForm{}}, {"operation", outcomeForm{}}, {"fault", faultForm{}}, {"lost", lostForm{}}}

// conditionBase holds the YAML keys that are common to a scenario's requirements that some event
// occurs: a description and a number of occurrences. Requirements on lost writes do not use it.
type conditionBase struct {
	// Phrase describes the condition in reports.
	Phrase string `yaml:"phrase,omitempty"`
	// Count bounds the number of occurrences, such as 3, ">= 2" or "100 ± 5". Default ">= 1".
	Count Bound `yaml:"count" as:"whole"`
}

// noteForm holds the YAML keys with which a scenario requires a note to occur. A note is a
// milestone that a node reports, such as becoming the leader.
type noteForm struct {
	conditionBase
	// Note is the kind of note, such as leading, synchronized or halted.
	Note protocols.NoteKind `yaml:"note" jsonschema:"required" as:"name"`
	// Text is a substring that the note's text must contain.
	Text string `yaml:"text,omitempty"`
	// Node is the node that emits the note. Default: any node.
	Node protocols.NodeID `yaml:"node,omitempty"`
	// During is the phase of the run in which the note is emitted.
	During Phase `yaml:"during,omitempty"`
}

// outcomeForm holds the YAML keys with which a scenario requires certain client operations to
// occur, such as failed writes.
type outcomeForm struct {
	conditionBase
	// Operation is the kind of operation, or any.
	Operation OperationKind `yaml:"operation" jsonschema:"required"`
	// Side is the side of the operation's client.
	Side string `yaml:"side,omitempty"`
	// Client is the name of the operation's client.
	Client protocols.ClientID `yaml:"client,omitempty"`
	// Outcome is ok, fail (certainly not executed) or info (unknown).
	Outcome string `yaml:"outcome,omitempty" as:"ok|fail|info"`
	// Value is the value that the operation read or wrote.
	Value *string `yaml:"value,omitempty"`
	// During is the phase of the run in which the operation began.
	During Phase `yaml:"during,omitempty"`
}

// faultForm is the struct into which a scenario's expectation is decoded from YAML, if it requires
// that a fault of some kind takes effect.
type faultForm struct {
	conditionBase
	// Fault is the kind of fault.
	Fault sim.FaultClass `yaml:"fault" jsonschema:"required"`
}

// lostForm holds the YAML keys with which a scenario says how many acknowledged writes it expects
// to be lost.
type lostForm struct {
	// Phrase describes the condition in reports.
	Phrase string `yaml:"phrase,omitempty"`
	// Count bounds the number of acknowledged writes that are missing at the end, such as 0 or ">=
	// 1".
	Count Bound `yaml:"lost" jsonschema:"required" as:"whole"`
}

// Phase is a period of a run, defined by the faults in effect, such as before the first fault or
// during a partition.
type Phase string

// These are the periods of a run to which an expected event can be restricted. A period during
// which one kind of fault is in effect is named after that kind.
const (
	Always          Phase = ""
	BeforeFaults    Phase = "before"    // before the first fault
	DuringFaults    Phase = "faults"    // from the first fault to the end of the last
	AfterFaults     Phase = "after"     // after the end of the last fault
	DuringPartition Phase = "partition" // while some link is cut
	DuringCrash     Phase = "crash"     // while some node is down
	DuringPause     Phase = "pause"     // while some node is paused
)

// choices returns the names by which a scenario file can refer to periods of a run, such as
// "before" or "partition".
func (p Phase) choices() []string {
	return toStrings(BeforeFaults, DuringFaults, AfterFaults, DuringPartition, DuringCrash, DuringPause)
}

// decode reads one run's expected results from the YAML mapping t, whose keys are names of
// properties, with their expected verdicts, and kinds of measurement, with their bounds.
func (e *Expectation) decode(d *decoder, t *tree) {
	if t.kind != kindMapping {
		d.fail(t.position, t.describe(), "a mapping such as {linearizable: holds}", "")
		return
	}
	keys := keysOf(e)
	known, properties := &tree{kind: kindMapping, position: t.position}, &tree{kind: kindMapping, position: t.position}
	propertyNames := d.propertyNames()
	for _, entry := range t.entries {
		switch {
		case slices.Contains(keys, entry.key):
			known.entries = append(known.entries, entry)
		case slices.Contains(propertyNames, entry.key):
			properties.entries = append(properties.entries, entry)
		}
	}
	d.validateKeys(t, "property", append(propertyNames, keys...))
	if d.decodeStructs(known, e) {
		d.decodeInto(properties, &e.Properties)
	}
	if d.resolving && d.run.Program == nil && t.entry("stats") != nil {
		d.report(t.at("stats"), "`stats` applies only to an external program", "use `availability` or `waits`")
	}
}

// propertyNames returns the names of all properties that can be checked in the run being decoded,
// including the protocol's invariants.
func (d *decoder) propertyNames() []string {
	names := slices.Clone(d.vocabulary.Properties)
	for _, i := range d.protocol.Lab.Invariants {
		names = append(names, i.Name)
	}
	return names
}

// encode returns a run's expected verdicts and bounds as one YAML mapping.
func (e *Expectation) encode(en encoder) *tree {
	t := en.encodeValue(reflect.ValueOf(&e.Properties).Elem(), "")
	t.entries = append(t.entries, en.encodeStructs(e).entries...)
	return t
}

// merge adds the expected results in override to e. Where both give a verdict for the same
// property, or the same limit on availability or on in-doubt transactions, override wins. Limits on
// latency and required events are kept from both.
func (e *Expectation) merge(override Expectation) {
	if e.Properties == nil {
		e.Properties = override.Properties
	}
	maps.Copy(e.Properties, override.Properties)
	e.Availability = slices.DeleteFunc(e.Availability, func(old AvailabilityExpectation) bool {
		return slices.ContainsFunc(override.Availability, func(a AvailabilityExpectation) bool {
			return a.Side == old.Side && (a.Kind == old.Kind || a.Kind == "" || old.Kind == "")
		})
	})
	e.Availability = append(e.Availability, override.Availability...)
	e.Waits = append(e.Waits, override.Waits...)
	old, new := e.InDoubt, override.InDoubt
	e.InDoubt = InDoubtExpectation{cmp.Or(new.Longest, old.Longest), cmp.Or(new.LockTime, old.LockTime), cmp.Or(new.Bystanders, old.Bystanders)}
	e.Stats.merge(override.Stats)
	e.Happens = append(e.Happens, override.Happens...)
}

// availabilityBounds holds a scenario's expected shares of successful operations, from the key
// `availability`. For each group of clients, a file gives one bound for all operations or one bound
// per kind of operation.
type availabilityBounds []AvailabilityExpectation

// decode reads the expected availability from the YAML mapping t. Each key names a group of
// clients, and its value is one bound, or one bound per kind of operation.
func (a *availabilityBounds) decode(d *decoder, t *tree) {
	if !d.requireMapping(t) {
		return
	}
	for _, side := range t.entries {
		if d.resolving {
			d.validateSide(side.key, side.position)
		}
		if side.value.kind != kindMapping {
			*a = append(*a, AvailabilityExpectation{Side: side.key, Bound: d.bound(side.value, "share")})
			continue
		}
		d.validateKeys(side.value, "operation", operationKinds())
		for _, kind := range side.value.entries {
			*a = append(*a, AvailabilityExpectation{side.key, OperationKind(kind.key), d.bound(kind.value, "share")})
		}
	}
}

// encode returns, as YAML, the share of operations that a scenario expects to succeed. The YAML
// maps each group of clients either to one bound on that share, or to a bound for each kind of
// operation.
func (a *availabilityBounds) encode(encoder) *tree {
	t := newMapping()
	for _, e := range *a {
		if e.Kind == "" {
			t.put(e.Side, e.Bound.encode("share"))
			continue
		}
		if t.entry(e.Side) == nil {
			t.put(e.Side, newMapping())
		}
		t.entry(e.Side).value.put(string(e.Kind), e.Bound.encode("share"))
	}
	return t
}

// decode reads a scenario's limit on latency from the YAML node t. It reports an error if the limit
// names an unknown group of clients, or an event that the protocol never reports.
func (w *WaitExpectation) decode(d *decoder, t *tree) {
	if !d.decodeStructs(t, w) {
		return
	}
	if w.Kind == AnyOperation {
		w.Kind = ""
	}
	if t.entry("side") != nil {
		d.validateSide(w.Side, t.at("side"))
	}
	if (w.Since == "") != (w.Until == "") {
		d.fail(t.position, "only one of `since` and `until`", "both, or neither", "")
	}
	d.validateNoteKind(t, "since", w.Since)
	d.validateNoteKind(t, "until", w.Until)
}

// validateNoteKind reports an error if the protocol never emits a note of the given kind. A note is
// a milestone that a node reports, such as becoming the leader. The error points to key in the YAML
// mapping t.
func (d *decoder) validateNoteKind(t *tree, key string, kind protocols.NoteKind) {
	if known := d.protocol.Notes(); kind != "" && d.protocol.Name != "" && !slices.Contains(known, kind) {
		d.failUnknown(t.at(key), "note", string(kind), toStrings(known...))
	}
}

// All yields the YAML key and the value of each limit that the scenario puts on the cost of
// in-doubt transactions.
func (d *InDoubtExpectation) All() iter.Seq2[string, Bound] {
	return func(yield func(string, Bound) bool) {
		for i, bound := range []*Bound{d.Longest, d.LockTime, d.Bystanders} {
			if bound != nil && !yield([]string{"longest", "lock-time", "bystanders"}[i], *bound) {
				return
			}
		}
	}
}

// decode reads an event that the scenario requires to happen from the YAML node t. By default the
// event must occur at least once.
func (c *Condition) decode(d *decoder, t *tree) {
	c.Count = Bound{Relation: AtLeast, Value: 1}
	c.Lost = d.decodeVariant(t, conditionForms, c) == "lost"
	if !d.resolving {
		return
	}
	d.validateNoteKind(t, "note", c.Note)
	if t.entry("side") != nil {
		d.validateSide(c.Side, t.at("side"))
	}
}

// encode returns an event that the scenario requires to happen as a YAML mapping.
func (c *Condition) encode(e encoder) *tree {
	key := "lost"
	switch {
	case c.Note != "":
		key = "note"
	case c.Operation != "":
		key = "operation"
	case c.Fault != "":
		key = "fault"
	}
	return e.encodeVariant(key, conditionForms, c)
}

// StatsExpectation bounds what Maelstrom measures in a run of an external program. The bounds cover
// the whole run, and also apply under random faults.
type StatsExpectation struct {
	// OKFraction bounds the share of all operations that succeed, such as 100% or ">= 90%".
	OKFraction *Bound `yaml:"ok-fraction,omitempty" as:"share"`
	// MessagesPerOperation bounds the messages between servers per operation, such as "< 30".
	MessagesPerOperation *Bound `yaml:"msgs-per-op,omitempty" as:"whole"`
	// MedianLatency bounds the median stable latency of broadcast or g-set, such as "< 400ms".
	MedianLatency *Bound `yaml:"median-latency,omitempty" as:"duration"`
	// P95Latency bounds the quantile 0.95 of the stable latencies.
	P95Latency *Bound `yaml:"p95-latency,omitempty" as:"duration"`
	// P99Latency bounds the quantile 0.99 of the stable latencies.
	P99Latency *Bound `yaml:"p99-latency,omitempty" as:"duration"`
	// MaxLatency bounds the longest stable latency.
	MaxLatency *Bound `yaml:"max-latency,omitempty" as:"duration"`
}

// merge replaces the bounds of s by those that override has.
func (s *StatsExpectation) merge(override StatsExpectation) {
	*s = StatsExpectation{
		cmp.Or(override.OKFraction, s.OKFraction), cmp.Or(override.MessagesPerOperation, s.MessagesPerOperation),
		cmp.Or(override.MedianLatency, s.MedianLatency), cmp.Or(override.P95Latency, s.P95Latency),
		cmp.Or(override.P99Latency, s.P99Latency), cmp.Or(override.MaxLatency, s.MaxLatency),
	}
}
