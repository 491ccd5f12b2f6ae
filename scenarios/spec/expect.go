package spec

import (
	"maps"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/protocols"
	"quorumlab/sim"
)

// verdictWords lists the verdicts that a scenario file may expect for a property.
var verdictWords = []string{expect.Holds, expect.Violated, expect.Any}

// Expectation holds the expected results of a run. The protocol's invariants are expected to hold
// unless Properties says otherwise.
type Expectation struct {
	// Properties holds the expected verdicts by property name. In a file these names are keys of
	// the same mapping as the keys below.
	Properties map[string]string
	// Availability bounds, for each side, the share of operations that succeeded within the
	// deadline during faults. A bound is 100%, ">= 99%" or "97% ± 0.5%", or one per kind, such as
	// {read: 100%, write: 0%}.
	Availability []expect.Availability `yaml:"availability"`
	// Waits bounds the longest latency of operations, or the time that an update takes to reach
	// other nodes.
	Waits []expect.Wait `yaml:"waits"`
	// InDoubt bounds the cost of in-doubt transactions in atomic commitment protocols.
	InDoubt []expect.InDoubt `yaml:"in-doubt,omitempty"`
	// Stats bounds what Maelstrom measures, such as messages per operation. It needs a program.
	Stats []expect.Stat `yaml:"stats,omitempty"`
	// Happens lists events that must occur, so that the run cannot pass vacuously.
	Happens []expect.Condition `yaml:"happens"`
}

// waitForm holds the YAML keys of an expect.Wait.
type waitForm struct {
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
	// Percentile is the percentile to bound, such as 99%. Default 100%.
	Percentile int64 `yaml:"of,omitempty" as:"share"`
	// Bound limits the longest time, such as ">= 4s".
	Bound expect.Bound `yaml:"longest" jsonschema:"required" as:"duration"`
}

// inDoubtForm holds the YAML keys that bound the cost of in-doubt transactions. Each key is the name
// of an expect.InDoubtMeasure.
type inDoubtForm struct {
	// Longest bounds the longest time for which a participant was in doubt, such as ">= 5s".
	Longest *expect.Bound `yaml:"longest,omitempty" as:"duration"`
	// LockTime bounds the sum of all in-doubt times, each multiplied by the number of locks held.
	LockTime *expect.Bound `yaml:"lock-time,omitempty" as:"duration"`
	// Bystanders bounds the number of other requests that hit a lock of an in-doubt transaction,
	// such as ">= 1".
	Bystanders *expect.Bound `yaml:"bystanders,omitempty" as:"whole"`
}

// conditionForms lists the kinds of event that a scenario can require to happen, each with its YAML
// keys: a note (a milestone that a node reports), a client operation, a fault, a goal, or a lost write.
var conditionForms = []form{{"note", noteForm{}}, {"operation", outcomeForm{}}, {"fault", faultForm{}}, {"goal", goalForm{}}, {"lost", lostForm{}}}

// conditionBase holds the YAML keys that are common to a scenario's requirements that some event
// occurs: a description and a number of occurrences. Requirements on lost writes do not use it.
type conditionBase struct {
	// Phrase describes the condition in reports.
	Phrase string `yaml:"phrase,omitempty"`
	// Count bounds the number of occurrences, such as 3, ">= 2" or "100 ± 5". Default ">= 1".
	Count expect.Bound `yaml:"count" as:"whole"`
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
	Node string `yaml:"node,omitempty" as:"name"`
	// During is the phase of the run in which the note is emitted.
	During expect.Phase `yaml:"during,omitempty"`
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
	Client string `yaml:"client,omitempty" as:"name"`
	// Outcome is ok, fail (certainly not executed) or info (unknown).
	Outcome string `yaml:"outcome,omitempty" as:"ok|fail|info"`
	// Value is the value that the operation read or wrote.
	Value *string `yaml:"value,omitempty"`
	// During is the phase of the run in which the operation began.
	During expect.Phase `yaml:"during,omitempty"`
}

// faultForm is the struct into which a scenario's expectation is decoded from YAML, if it requires
// that a fault of some kind takes effect.
type faultForm struct {
	conditionBase
	// Fault is the kind of fault.
	Fault sim.FaultClass `yaml:"fault" jsonschema:"required"`
}

// goalForm holds the YAML keys with which a scenario requires the cluster to reach one of the protocol's goals.
type goalForm struct {
	conditionBase
	// Goal is the name of a goal that the protocol defines. It counts whenever its predicate becomes true.
	Goal string `yaml:"goal" jsonschema:"required" as:"name"`
}

// lostForm holds the YAML keys with which a scenario says how many acknowledged writes it expects
// to be lost.
type lostForm struct {
	// Phrase describes the condition in reports.
	Phrase string `yaml:"phrase,omitempty"`
	// Count bounds the number of acknowledged writes that are missing at the end, such as 0 or ">=
	// 1".
	Count expect.Bound `yaml:"lost" jsonschema:"required" as:"whole"`
}

// phaseWords lists the periods of a run to which a scenario file can restrict an expected event. A
// period during which one kind of fault is in effect is named after that kind.
var phaseWords = toStrings(expect.BeforeFaults, expect.DuringFaults, expect.AfterFaults, "partition", "crash", "pause")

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
	if d.decodeStructs(known, e) && len(properties.entries) > 0 {
		e.Properties = map[string]string{}
		for _, entry := range properties.entries {
			e.Properties[entry.key] = d.word(entry.value, verdictWords)
		}
	}
	if d.resolving && !d.run.Capabilities().HasOwnWorkload && t.entry("stats") != nil {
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
	t := en.encodeCopy(e.Properties)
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
	e.Availability = slices.DeleteFunc(e.Availability, func(old expect.Availability) bool {
		return slices.ContainsFunc(override.Availability, func(a expect.Availability) bool {
			return a.Side == old.Side && (a.Kind == old.Kind || a.Kind == "" || old.Kind == "")
		})
	})
	e.Availability = append(e.Availability, override.Availability...)
	e.Waits = append(e.Waits, override.Waits...)
	e.InDoubt = mergeBounds(e.InDoubt, override.InDoubt, keysOf(&inDoubtForm{}), func(d expect.InDoubt) string { return string(d.Measure) })
	e.Stats = mergeBounds(e.Stats, override.Stats, keysOf(&statsForm{}), func(s expect.Stat) string { return string(s.Name) })
	e.Happens = append(e.Happens, override.Happens...)
}

// availability reads the expected availability from the YAML mapping t. Each key names a group of
// clients, and its value is one bound, or one bound per kind of operation.
func (d *decoder) availability(t *tree) (all []expect.Availability) {
	if !d.requireMapping(t) {
		return nil
	}
	for _, side := range t.entries {
		if d.resolving {
			d.validateSide(side.key, side.position)
		}
		if side.value.kind != kindMapping {
			all = append(all, expect.Availability{Side: side.key, Bound: d.bound(side.value, "share")})
			continue
		}
		d.validateKeys(side.value, "operation", operationKinds())
		for _, kind := range side.value.entries {
			all = append(all, expect.Availability{Side: side.key, Kind: history.Kind(kind.key), Bound: d.bound(kind.value, "share")})
		}
	}
	return all
}

// encodeAvailability returns a YAML mapping from each group of clients either to one bound on the
// share of operations that succeed, or to a bound for each kind of operation.
func encodeAvailability(all []expect.Availability) *tree {
	t := newMapping()
	for _, e := range all {
		if e.Kind == "" {
			t.put(e.Side, encodeBound(e.Bound, "share"))
			continue
		}
		if t.entry(e.Side) == nil {
			t.put(e.Side, newMapping())
		}
		t.entry(e.Side).value.put(string(e.Kind), encodeBound(e.Bound, "share"))
	}
	return t
}

// wait reads a scenario's limit on latency from the YAML node t. It reports an error if the limit
// names an unknown group of clients, or an event that the protocol never reports.
func (d *decoder) wait(t *tree) (w expect.Wait) {
	if !d.decodeForm(t, &waitForm{}, &w) {
		return w
	}
	if w.Kind == expect.AnyOperation {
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
	return w
}

// validateNoteKind reports an error if the protocol never emits a note of the given kind. A note is
// a milestone that a node reports, such as becoming the leader. The error points to key in the YAML
// mapping t.
func (d *decoder) validateNoteKind(t *tree, key string, kind protocols.NoteKind) {
	if known := d.protocol.Notes(); kind != "" && d.protocol.Name != "" && !slices.Contains(known, kind) {
		d.failUnknown(t.at(key), "note", string(kind), toStrings(known...))
	}
}

// inDoubt reads the bounds on the cost of in-doubt transactions from the YAML mapping t.
func (d *decoder) inDoubt(t *tree) (all []expect.InDoubt) {
	for key, bound := range d.decodeBounds(t, &inDoubtForm{}) {
		all = append(all, expect.InDoubt{Measure: expect.InDoubtMeasure(key), Bound: bound})
	}
	return all
}

// encodeInDoubt is the inverse of decoder.inDoubt.
func encodeInDoubt(all []expect.InDoubt) *tree {
	t := newMapping()
	for _, d := range all {
		t.putBound(&inDoubtForm{}, string(d.Measure), d.Bound)
	}
	return t
}

// condition reads an event that the scenario requires to happen from the YAML node t. By default
// the event must occur at least once.
func (d *decoder) condition(t *tree) (c expect.Condition) {
	c.Count = expect.Bound{Relation: expect.AtLeast, Value: 1}
	c.Lost = d.decodeVariant(t, conditionForms, &c) == "lost"
	if !d.resolving {
		return c
	}
	if c.Node != "" {
		d.node(child(t, "node"))
	}
	if c.Client != "" {
		d.client(child(t, "client"))
	}
	d.validateNoteKind(t, "note", c.Note)
	if t.entry("goal") != nil && d.protocol.Name != "" {
		switch known := namesOf(d.protocol.Lab.Goals, func(g protocols.Goal) string { return g.Name }); {
		case len(known) == 0:
			d.report(t.at("goal"), "unknown goal "+quote(c.Goal)+": "+d.protocol.Name+" has no goals", "")
		case !slices.Contains(known, c.Goal):
			d.failUnknown(t.at("goal"), "goal", c.Goal, known)
		}
	}
	if t.entry("side") != nil {
		d.validateSide(c.Side, t.at("side"))
	}
	return c
}

// condition returns an event that the scenario requires to happen as a YAML mapping.
func (e encoder) condition(c *expect.Condition) *tree {
	key := "lost"
	switch {
	case c.Note != "":
		key = "note"
	case c.Operation != "":
		key = "operation"
	case c.Fault != "":
		key = "fault"
	case c.Goal != "":
		key = "goal"
	}
	return e.encodeVariant(key, conditionForms, c)
}

// statsForm holds the YAML keys that bound what Maelstrom measures in a run of an external program.
// Each key is an expect.StatName. The bounds cover the whole run, and also apply under random faults.
type statsForm struct {
	// OKFraction bounds the share of all operations that succeed, such as 100% or ">= 90%".
	OKFraction *expect.Bound `yaml:"ok-fraction,omitempty" as:"share"`
	// MessagesPerOperation bounds the messages between servers per operation, such as "< 30".
	MessagesPerOperation *expect.Bound `yaml:"msgs-per-op,omitempty" as:"whole"`
	// MedianLatency bounds the median stable latency of broadcast or g-set, such as "< 400ms".
	MedianLatency *expect.Bound `yaml:"median-latency,omitempty" as:"duration"`
	// P95Latency bounds the quantile 0.95 of the stable latencies.
	P95Latency *expect.Bound `yaml:"p95-latency,omitempty" as:"duration"`
	// P99Latency bounds the quantile 0.99 of the stable latencies.
	P99Latency *expect.Bound `yaml:"p99-latency,omitempty" as:"duration"`
	// MaxLatency bounds the longest stable latency.
	MaxLatency *expect.Bound `yaml:"max-latency,omitempty" as:"duration"`
}

// stats reads the bounds on Maelstrom's measurements from the YAML mapping t.
func (d *decoder) stats(t *tree) (all []expect.Stat) {
	for key, bound := range d.decodeBounds(t, &statsForm{}) {
		all = append(all, expect.Stat{Name: expect.StatName(key), Bound: bound})
	}
	return all
}

// encodeStats is the inverse of decoder.stats.
func encodeStats(all []expect.Stat) *tree {
	t := newMapping()
	for _, s := range all {
		t.putBound(&statsForm{}, string(s.Name), s.Bound)
	}
	return t
}
