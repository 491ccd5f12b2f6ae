package expect

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Availability states what share of a client group's operations a scenario expects to succeed in
// time. Only operations that were scheduled while faults lasted count.
type Availability struct {
	// Side is the name of the group of clients, such as those on one side of a partition.
	Side string
	// Kind is the kind of operation that is counted, or "" for all kinds.
	Kind history.Kind
	// Bound is the expected range of the share of successful operations, in millionths.
	Bound Bound
}

// Subject returns a label that says which operations this expected availability applies to: the
// group of clients and the kind of operation, as in "side A, reads". Reports use it to tell several
// availability checks apart.
func (a Availability) Subject() string { return operationsSubject(a.Side, a.Kind) }

// Describe returns a noun phrase for the measurement, such as "availability of side A, reads".
func (a Availability) Describe() i18n.Message {
	var operations i18n.Message
	if a.Kind != "" {
		operations = DescribeOperations("", a.Kind)
	}
	return i18n.New("expect.availability", "Side", a.Side, "Operations", operations)
}

// Wait is a scenario's expected range for the longest latency of successful operations, measured
// from their scheduled start. If the field Since is set, the range applies instead to how long an
// update takes to reach the nodes.
type Wait struct {
	// Side names the group of clients whose latency is measured, or is "" for all clients.
	Side string
	// Kind is the kind of operation whose latency is measured, or "" for all kinds.
	Kind history.Kind
	// Since is the kind of event with which a node reports the start of an update, such as
	// "published". The delay is measured from that event. If Since is empty, client latency is
	// measured instead.
	Since protocols.NoteKind
	// Until is the kind of event with which each node reports that an update has reached it, such
	// as "learned". The event must carry the sequence number (Slot) of that update or of a later
	// one.
	Until protocols.NoteKind
	// Percentile is the percentile of the measured durations that is compared with the bound, in
	// millionths: 990000 is the 99th. 0 means the maximum.
	Percentile int64
	// Bound is the expected range of the maximum duration, or of the chosen percentile, in
	// nanoseconds.
	Bound Bound
}

// Subject returns the name that distinguishes this expectation's verdict from others on latency. It
// gives the client group, the kind of operation and the percentile, as in "side A, reads, 99%".
func (w Wait) Subject() string {
	subject := operationsSubject(w.Side, w.Kind)
	if w.Since != "" {
		subject = string(w.Until) + " after " + string(w.Since)
	}
	if w.Percentile != 0 {
		subject += ", " + Millionths.Format(w.Percentile)
	}
	return subject
}

// Describe returns a noun phrase for the latency or delay that is measured, such as "the longest
// wait of reads at A".
func (w Wait) Describe() i18n.Message {
	share := Millionths.Format(cmp.Or(w.Percentile, FullShare))
	switch {
	case w.Since != "":
		return i18n.New("expect.wait.propagation", "Since", w.Since, "Until", w.Until, "Share", share)
	case w.Percentile != 0:
		return i18n.New("expect.wait.percentile", "Share", share, "Operations", DescribeOperations(w.Side, w.Kind))
	}
	return i18n.New("expect.wait.longest", "Operations", DescribeOperations(w.Side, w.Kind))
}

// InDoubtMeasure names one way to measure blocking in atomic commit, where a participant is in
// doubt from its yes vote until it learns the decision.
type InDoubtMeasure string

// The ways to measure blocking in atomic commit. A participant is in doubt from its yes vote until
// it learns the decision.
const (
	// LongestInDoubt is the longest time between a participant's yes vote and the decision.
	LongestInDoubt InDoubtMeasure = "longest"
	// LockTime measures how long locks were held by participants that waited for a commit decision.
	// It is the sum of all such waits, each multiplied by the number of locks held.
	LockTime InDoubtMeasure = "lock-time"
	// Bystanders is the number of client requests that were blocked by a lock of a transaction in
	// doubt.
	Bystanders InDoubtMeasure = "bystanders"
)

// InDoubt is a scenario's expectation of one measurement of blocking in atomic commit, such as the
// longest time that a participant waits for the decision after voting yes.
type InDoubt struct {
	// Measure says which aspect of blocking in atomic commit is measured, such as the longest wait
	// for a decision. Its text is also the label of the verdict.
	Measure InDoubtMeasure
	// Bound is the expected range of the measurement: a count for blocked requests, and nanoseconds
	// otherwise.
	Bound Bound
}

// Describe returns a noun phrase for the measured aspect of blocking in atomic commit, such as "the
// longest time in doubt".
func (d InDoubt) Describe() i18n.Message {
	return i18n.Lookup("expect.in-doubt."+string(d.Measure), string(d.Measure))
}

// DescribeOperations returns a plural noun phrase for the operations of one kind by the named group
// of clients, such as "reads at A". An empty clientGroup or kind stands for all.
func DescribeOperations(clientGroup string, kind history.Kind) i18n.Message {
	operations := i18n.Lookup("expect.operations."+string(cmp.Or(kind, AnyOperation)), pluralOf(kind))
	if clientGroup == "" {
		return operations
	}
	return i18n.New("expect.event.at", "Event", operations, "Place", clientGroup)
}

// operationsSubject returns the label of a verdict on the operations of one kind by the named group
// of clients, such as "side A, reads". An empty clientGroup or kind stands for all.
func operationsSubject(clientGroup string, kind history.Kind) string {
	subject := "every side"
	if clientGroup != "" {
		subject = "side " + clientGroup
	}
	if kind != "" {
		subject += ", " + pluralOf(kind)
	}
	return subject
}

// pluralOf returns the English plural of a kind of operation.
func pluralOf(kind history.Kind) string {
	if kind == history.CAS {
		return string(kind)
	}
	return string(kind) + "s"
}

// BoundProperty is a scenario's expected range for a measurement, such as availability, restated as
// a property that holds or is violated. The model checker and the listing of the built-in scenarios
// need this form.
type BoundProperty struct {
	// Name identifies the property, as in "availability of side A".
	Name string
	// Title names the property for people, in place of Name.
	Title i18n.Message
	// Statement is a sentence that is true if the property holds.
	Statement i18n.Message
	// Label is a display text that names the measurement and its expected range. It is empty if the
	// property's name is clear enough.
	Label i18n.Message
	// Expected is "holds" if the bound allows a perfect result, and "violated" if the scenario is
	// meant to show a bad one, such as lost availability.
	Expected string
}

// BoundProperties converts a scenario's numeric expectations into named pass/fail properties. The
// expectations are limits on availability, waiting times, the time that transactions stay in doubt,
// and lost writes. For availability, an operation must succeed within the given deadline.
func (e *Expectations) BoundProperties(deadline time.Duration) []BoundProperty {
	var all []BoundProperty
	add := func(name string, bound Bound, title, statement, label i18n.Message) {
		if !slices.ContainsFunc(all, func(p BoundProperty) bool { return p.Name == name }) {
			all = append(all, BoundProperty{Name: name, Title: title, Statement: statement, Label: label, Expected: bound.Expected()})
		}
	}
	addMeasurement := func(name string, measurement i18n.Message, bound Bound) {
		statement := i18n.New("expect.statement.within-bound", "Measurement", measurement, "Bound", bound.Describe())
		if bound.Expected() == Violated {
			statement = i18n.New("expect.statement.never", "Measurement", measurement, "Bound", bound.Describe())
		}
		add(name, bound, measurement, statement, i18n.New("expect.label", "Measurement", measurement, "Bound", bound.Describe()))
	}
	for _, a := range e.Availability {
		statement := i18n.New("expect.statement.share-answered", "Deadline", deadline, "Bound", a.Bound.Describe())
		if a.Bound.Expected() == Violated {
			statement = i18n.New("expect.statement.all-answered", "Deadline", deadline)
		}
		add(PropertyName(property.Availability, a.Subject()), a.Bound, a.Describe(), statement, i18n.Message{})
	}
	for _, w := range e.Waits {
		addMeasurement(PropertyName(property.Waits, w.Subject()), w.Describe(), w.Bound)
	}
	for _, d := range e.InDoubt {
		addMeasurement(PropertyName(property.InDoubt, string(d.Measure)), d.Describe(), d.Bound)
	}
	for _, c := range e.Happens {
		if c.DecidesLoss() {
			add(property.Lost, c.Count, i18n.New("expect.nothing-lost"), i18n.New("expect.statement.nothing-lost"), i18n.Message{})
		}
	}
	return all
}

// PropertyName joins the name of a property and the thing that it was measured for (the subject)
// into one name, such as "availability of side A".
func PropertyName(name, subject string) string {
	switch {
	case subject == "":
		return name
	case name == property.InDoubt:
		return name + ", " + subject
	}
	return name + " of " + subject
}
