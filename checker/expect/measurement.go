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

// Availability bounds the share of a side's operations that succeed within the run's deadline,
// among those that were scheduled while faults lasted.
type Availability struct {
	// Side is the label of a group of clients, such as those on one side of a partition.
	Side string
	// Kind is the kind of operation that is counted, or "" for all kinds.
	Kind history.Kind
	// Bound is the bound on the share, in Millionths.
	Bound Bound
}

// Subject returns the name that identifies the bound's verdict, such as "side A, reads".
func (a Availability) Subject() string { return operationsSubject(a.Side, a.Kind) }

// Wait bounds the longest latency of successful operations, measured from their scheduled start.
// If Since is set, it bounds instead how long an update takes to reach the nodes.
type Wait struct {
	// Side is the label of the clients whose operations count, or "" for all clients.
	Side string
	// Kind is the kind of operation that counts, or "" for all kinds.
	Kind history.Kind
	// Since is the kind of note that starts the clock, such as "published".
	Since protocols.NoteKind
	// Until is the kind of note that stops the clock for each node, such as "learned". The note
	// must have the slot of the Since note, or a later one.
	Until protocols.NoteKind
	// Percentile is the share of the fastest waits that count, in millionths. 0 means all.
	Percentile int64
	// Bound is the bound on the longest wait that counts, in Nanoseconds.
	Bound Bound
}

// Subject returns the name that identifies the bound's verdict, such as "side A, reads, 99%".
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

// Describe returns a noun phrase for the measurement, such as "the longest wait of reads at A".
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

// InDoubtMeasure names one measurement of how transactions were blocked in doubt.
type InDoubtMeasure string

// The measurements of transactions in doubt.
const (
	// LongestInDoubt is the longest time between a participant's yes vote and the decision.
	LongestInDoubt InDoubtMeasure = "longest"
	// LockTime is the sum of all times in doubt, each multiplied by the number of locks held.
	LockTime InDoubtMeasure = "lock-time"
	// Bystanders is the number of other requests that ran into a lock held in doubt.
	Bystanders InDoubtMeasure = "bystanders"
)

// InDoubt bounds one measurement of transactions in doubt.
type InDoubt struct {
	// Measure says what is measured. It is also the subject of the verdict.
	Measure InDoubtMeasure
	// Bound is in Times for Bystanders, and in Nanoseconds otherwise.
	Bound Bound
}

// Describe returns a noun phrase for the measurement, such as "the longest time in doubt".
func (d InDoubt) Describe() i18n.Message {
	return i18n.Lookup("expect.in-doubt."+string(d.Measure), string(d.Measure))
}

// DescribeOperations returns a plural noun phrase such as "reads at A". An empty side or kind
// stands for all.
func DescribeOperations(side string, kind history.Kind) i18n.Message {
	operations := i18n.Lookup("expect.operations."+string(cmp.Or(kind, AnyOperation)), pluralOf(kind))
	if side == "" {
		return operations
	}
	return i18n.New("expect.event.at", "Event", operations, "Place", side)
}

// operationsSubject returns the subject of a verdict on the operations of a side and kind.
func operationsSubject(side string, kind history.Kind) string {
	subject := "every side"
	if side != "" {
		subject = "side " + side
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

// BoundProperty is a bound on a measurement, restated as a property that holds or is violated.
// The model checker and the list of lessons treat bounds in this form.
type BoundProperty struct {
	// Name is the name of the property, as returned by PropertyName.
	Name string
	// Statement is a sentence that is true if the property holds.
	Statement i18n.Message
	// Label names the measurement and its bound for people. It is empty if Name is clear enough.
	Label i18n.Message
	// Expected is Holds or Violated; see Bound.Expected.
	Expected string
}

// BoundProperties returns the bounds on availability, waits, time in doubt and lost writes as
// properties. The deadline is the time within which an operation must succeed to count as available.
func (e *Expectations) BoundProperties(deadline time.Duration) []BoundProperty {
	var all []BoundProperty
	add := func(name string, bound Bound, statement, label i18n.Message) {
		if !slices.ContainsFunc(all, func(p BoundProperty) bool { return p.Name == name }) {
			all = append(all, BoundProperty{Name: name, Statement: statement, Label: label, Expected: bound.Expected()})
		}
	}
	addMeasurement := func(name string, measurement i18n.Message, bound Bound) {
		statement := i18n.New("expect.statement.within-bound", "Measurement", measurement, "Bound", bound.Describe())
		if bound.Expected() == Violated {
			statement = i18n.New("expect.statement.never", "Measurement", measurement, "Bound", bound.Describe())
		}
		add(name, bound, statement, i18n.New("expect.label", "Measurement", measurement, "Bound", bound.Describe()))
	}
	for _, a := range e.Availability {
		statement := i18n.New("expect.statement.share-answered", "Deadline", deadline, "Bound", a.Bound.Describe())
		if a.Bound.Expected() == Violated {
			statement = i18n.New("expect.statement.all-answered", "Deadline", deadline)
		}
		add(PropertyName(property.Availability, a.Subject()), a.Bound, statement, i18n.Message{})
	}
	for _, w := range e.Waits {
		addMeasurement(PropertyName(property.Waits, w.Subject()), w.Describe(), w.Bound)
	}
	for _, d := range e.InDoubt {
		addMeasurement(PropertyName(property.InDoubt, string(d.Measure)), d.Describe(), d.Bound)
	}
	for _, c := range e.Happens {
		if c.DecidesLoss() {
			add(property.Lost, c.Count, i18n.New("expect.statement.nothing-lost"), i18n.Message{})
		}
	}
	return all
}

// PropertyName joins the property and the subject of a verdict into one name, such as
// "availability of side A".
func PropertyName(name, subject string) string {
	switch {
	case subject == "":
		return name
	case name == property.InDoubt:
		return name + ", " + subject
	}
	return name + " of " + subject
}
