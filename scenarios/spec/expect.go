package spec

import (
	"cmp"
	"iter"
	"maps"
	"reflect"
	"slices"

	"quorumlab/protocols"
)

// Verdict is what is expected of a property.
type Verdict string

// The verdicts a scenario may expect.
const (
	Holds    Verdict = "holds"
	Violated Verdict = "violated"
	Any      Verdict = "any" // judged and shown, but not demanded
)

func (v Verdict) choices() []string { return texts(Holds, Violated, Any) }

// Expectation is what a run must show. The invariants of the protocol are
// expected to hold where Properties does not say otherwise.
type Expectation struct {
	// Properties has the properties' names as keys. They stand beside the keys below.
	Properties map[string]Verdict
	// Share of the operations answered in time while there were faults, by side: a bound such as 100%, ">= 99%" or "97% ± 0.5%", or one for each kind {read: 100%, write: 0%}.
	Availability availability `yaml:"availability"`
	// Bounds on the longest time from when an operation was due to its answer, or on how
	// long something took to spread.
	Waits []WaitExpectation `yaml:"waits"`
	// Bounds on the cost of being in doubt, for atomic commitment protocols.
	InDoubt InDoubtExpectation `yaml:"in-doubt,omitempty"`
	// What must happen, so that the run does not pass vacuously.
	Happens []Condition `yaml:"happens"`
}

// HasMeasurements reports whether it bounds anything that is measured or counted.
func (e *Expectation) HasMeasurements() bool {
	return len(e.Availability)+len(e.Waits)+len(e.Happens) > 0 || e.InDoubt != InDoubtExpectation{}
}

// AvailabilityExpectation bounds the share of operations answered ok within Run.Deadline,
// among those due while faults lasted or, if none lasted, from the first fault on.
type AvailabilityExpectation struct {
	Side  string
	Kind  OperationKind // "": all kinds together
	Bound Bound         // of parts per million: 100% is 1_000_000
}

// WaitExpectation bounds the longest time that an operation eventually answered ok took
// from when it was due. With Since and Until it bounds the time from a note to the
// resulting notes of other nodes.
type WaitExpectation struct {
	// The side of the client. Default: each.
	Side string `yaml:"side,omitempty"`
	// The kind of operation. Default: each.
	Kind OperationKind `yaml:"operation,omitempty"`
	// A kind of note, such as published, that starts the time, instead of an operation.
	Since protocols.NoteKind `yaml:"since,omitempty" as:"name"`
	// The kind of note, such as learned, that ends it for each node: the first one with
	// the same slot or a later one.
	Until protocols.NoteKind `yaml:"until,omitempty" as:"name"`
	// The share that counts, such as 99%: the slowest are left out. Default 100%.
	Of int64 `yaml:"of,omitempty" as:"share"`
	// A bound on the longest time, such as ">= 4s".
	Bound Bound `yaml:"longest" jsonschema:"required" as:"duration"`
}

// InDoubtExpectation bounds what being in doubt cost, that is the time between a participant's YES and the
// decision.
type InDoubtExpectation struct {
	// The longest time that a participant was in doubt about a transaction, such as ">= 5s".
	Longest *Bound `yaml:"longest,omitempty" as:"duration"`
	// The sum of all those times, each as often as locks were held.
	LockTime *Bound `yaml:"lock-time,omitempty" as:"duration"`
	// How many requests of others ran into a lock that was held in doubt, such as ">= 1".
	Bystanders *Bound `yaml:"bystanders,omitempty" as:"whole"`
}

// Condition is something that must happen in a run, so that it does not pass
// vacuously: the number of things that match must meet Count. Exactly one of
// Note, Operation, Fault and Lost is set; the other fields narrow it down, unless they are
// zero. The forms below tell what each means.
type Condition struct {
	Phrase    string
	Note      protocols.NoteKind
	Operation OperationKind // AnyOperation: of every kind
	Fault     FaultKind     // that took effect
	Lost      bool          // acknowledged writes that are gone at the end without having been overwritten
	Text      string
	Node      protocols.NodeID
	Side      string
	Client    protocols.ClientID
	Outcome   string
	Value     *string
	During    Phase
	Count     Bound
}

// conditionForms are the keys that the fields of Condition have.
var conditionForms = []form{{"note", noteForm{}}, {"operation", outcomeForm{}}, {"fault", faultForm{}}, {"lost", lostForm{}}}

// conditionBase is what all conditions but `lost` share.
type conditionBase struct {
	// The condition in words, for reports.
	Phrase string `yaml:"phrase,omitempty"`
	// How often, such as 3, ">= 2" or "100 ± 5". Default ">= 1".
	Count Bound `yaml:"count" as:"whole"`
}

type noteForm struct {
	conditionBase
	// Kind of the note, such as leading, synchronized or halted.
	Note protocols.NoteKind `yaml:"note" jsonschema:"required" as:"name"`
	// What the note's text contains.
	Text string `yaml:"text,omitempty"`
	// The node that makes it. Default: any.
	Node protocols.NodeID `yaml:"node,omitempty"`
	// When.
	During Phase `yaml:"during,omitempty"`
}

type outcomeForm struct {
	conditionBase
	// Kind of the operation, or any.
	Operation OperationKind `yaml:"operation" jsonschema:"required"`
	// Side of the client.
	Side string `yaml:"side,omitempty"`
	// Name of the client.
	Client protocols.ClientID `yaml:"client,omitempty"`
	// How it ended: ok, fail (certainly not executed) or info (unknown).
	Outcome string `yaml:"outcome,omitempty" as:"ok|fail|info"`
	// What it read or wrote.
	Value *string `yaml:"value,omitempty"`
	// When it began.
	During Phase `yaml:"during,omitempty"`
}

type faultForm struct {
	conditionBase
	// Kind of the fault.
	Fault FaultKind `yaml:"fault" jsonschema:"required"`
}

type lostForm struct {
	// The condition in words, for reports.
	Phrase string `yaml:"phrase,omitempty"`
	// How many acknowledged writes are gone at the end, such as 0 or ">= 1".
	Count Bound `yaml:"lost" jsonschema:"required" as:"whole"`
}

// Phase is a part of a run's time.
type Phase string

// The phases. Those of one kind of fault have the name of that FaultKind.
const (
	Always          Phase = ""
	BeforeFaults    Phase = "before"    // before the first fault
	DuringFaults    Phase = "faults"    // from the first fault to the end of the last
	AfterFaults     Phase = "after"     // after the end of the last fault
	DuringPartition Phase = "partition" // while some link is cut
	DuringCrash     Phase = "crash"     // while some node is down
	DuringPause     Phase = "pause"     // while some node is paused
)

func (p Phase) choices() []string {
	return texts(BeforeFaults, DuringFaults, AfterFaults, DuringPartition, DuringCrash, DuringPause)
}

func (e *Expectation) decode(d *decoder, t *tree) {
	if t.kind != kindMapping {
		d.fail(t.place, t.describe(), "a mapping such as {linearizable: holds}", "")
		return
	}
	keys := d.keys(e)
	known, properties := &tree{kind: kindMapping, place: t.place}, &tree{kind: kindMapping, place: t.place}
	judged := slices.Clone(d.vocabulary.Properties)
	for _, i := range d.protocol.Lab.Invariants {
		judged = append(judged, i.Name)
	}
	for _, entry := range t.entries {
		switch {
		case slices.Contains(keys, entry.key):
			known.entries = append(known.entries, entry)
		case slices.Contains(judged, entry.key):
			properties.entries = append(properties.entries, entry)
		}
	}
	d.checkKeys(t, "property", append(judged, keys...))
	if d.structure(known, e) {
		d.into(properties, &e.Properties)
	}
}

func (e *Expectation) encode(en encoder) *tree {
	t := en.value(reflect.ValueOf(&e.Properties).Elem(), "")
	t.entries = append(t.entries, en.structure(e).entries...)
	return t
}

// lay lays another section of `expect` over what is expected already.
func (e *Expectation) lay(over Expectation) {
	if e.Properties == nil {
		e.Properties = over.Properties
	}
	maps.Copy(e.Properties, over.Properties)
	e.Availability = slices.DeleteFunc(e.Availability, func(old AvailabilityExpectation) bool {
		return slices.ContainsFunc(over.Availability, func(a AvailabilityExpectation) bool {
			return a.Side == old.Side && (a.Kind == old.Kind || a.Kind == "" || old.Kind == "")
		})
	})
	e.Availability = append(e.Availability, over.Availability...)
	e.Waits = append(e.Waits, over.Waits...)
	old, new := e.InDoubt, over.InDoubt
	e.InDoubt = InDoubtExpectation{cmp.Or(new.Longest, old.Longest), cmp.Or(new.LockTime, old.LockTime), cmp.Or(new.Bystanders, old.Bystanders)}
	e.Happens = append(e.Happens, over.Happens...)
}

// availability is written by side: one bound for all kinds, or one for each.
type availability []AvailabilityExpectation

func (a *availability) decode(d *decoder, t *tree) {
	if !d.isMapping(t) {
		return
	}
	for _, side := range t.entries {
		if d.meaning {
			d.side(side.key, side.place)
		}
		if side.value.kind != kindMapping {
			*a = append(*a, AvailabilityExpectation{Side: side.key, Bound: d.bound(side.value, "share")})
			continue
		}
		d.checkKeys(side.value, "operation", operationKinds())
		for _, kind := range side.value.entries {
			*a = append(*a, AvailabilityExpectation{side.key, OperationKind(kind.key), d.bound(kind.value, "share")})
		}
	}
}

func (a *availability) encode(encoder) *tree {
	t := object()
	for _, e := range *a {
		if e.Kind == "" {
			t.put(e.Side, e.Bound.encode("share"))
			continue
		}
		if t.entry(e.Side) == nil {
			t.put(e.Side, object())
		}
		t.entry(e.Side).value.put(string(e.Kind), e.Bound.encode("share"))
	}
	return t
}

func (w *WaitExpectation) decode(d *decoder, t *tree) {
	if !d.structure(t, w) {
		return
	}
	if w.Kind == AnyOperation {
		w.Kind = ""
	}
	if t.entry("side") != nil {
		d.side(w.Side, t.at("side"))
	}
	if (w.Since == "") != (w.Until == "") {
		d.fail(t.place, "only one of `since` and `until`", "both, or neither", "")
	}
	d.note(t, "since", w.Since)
	d.note(t, "until", w.Until)
}

// note checks the kind of note that a key names.
func (d *decoder) note(t *tree, key string, kind protocols.NoteKind) {
	if known := d.protocol.Notes(); kind != "" && d.protocol.Name != "" && !slices.Contains(known, kind) {
		d.unknown(t.at(key), "note", string(kind), texts(known...))
	}
}

// All yields the bounds that are set, by their keys.
func (d *InDoubtExpectation) All() iter.Seq2[string, Bound] {
	return func(yield func(string, Bound) bool) {
		for i, bound := range []*Bound{d.Longest, d.LockTime, d.Bystanders} {
			if bound != nil && !yield([]string{"longest", "lock-time", "bystanders"}[i], *bound) {
				return
			}
		}
	}
}

func (c *Condition) decode(d *decoder, t *tree) {
	c.Count = Bound{Relation: AtLeast, Value: 1}
	c.Lost = d.oneOf(t, conditionForms, c) == "lost"
	if !d.meaning {
		return
	}
	d.note(t, "note", c.Note)
	if t.entry("side") != nil {
		d.side(c.Side, t.at("side"))
	}
}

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
	return e.oneOf(key, conditionForms, c)
}
