package protocols

import (
	"math"
	"slices"
	"time"

	"quorumlab/protocols/i18n"
)

// Invariant is a property that every execution of a protocol must have. A protocol either supplies
// its own check, in the field Always or NewWatcher, or refers to a built-in check by name, with
// StandardInvariants.
type Invariant struct {
	// Name identifies the invariant in scenarios and verdicts, such as "log-matching".
	Name string
	// Statement states the property in one English sentence.
	Statement string
	// Source cites the paper or documentation that defines the property.
	Source string
	// Always must be true in every state of the cluster. An invariant about the order of events needs Notes and
	// NewWatcher instead.
	Always Predicate
	// Notes lists the kinds of protocol event, as reported by the nodes, that the check needs to
	// see.
	Notes []NoteKind
	// NewWatcher returns a new checker of this invariant for one run.
	NewWatcher func() Watcher
	// Timed is true if the invariant limits how long something may take. It cannot be checked where
	// there is no global clock, as in the model checker.
	Timed bool
	// IsStepRule is true if the invariant is a rule that the protocol checks at each step of a node.
	// Package steprule creates such invariants, and the simulator and the model checker check them.
	IsStepRule bool
}

// StandardInvariants returns references to the built-in invariants with the given names, for a
// protocol to list among its own. Package checker/invariant implements them, and `quorumlab list
// invariants` shows their names.
func StandardInvariants(names ...string) []Invariant {
	list := make([]Invariant, len(names))
	for i, name := range names {
		list[i].Name = name
	}
	return list
}

// IndexOfInvariant returns the index of the invariant with the given name, or -1 if there is none.
func IndexOfInvariant(invariants []Invariant, name string) int {
	return slices.IndexFunc(invariants, func(i Invariant) bool { return i.Name == name })
}

// HasInvariant reports whether the protocol has an invariant with this name.
func (p Protocol) HasInvariant(name string) bool {
	return IndexOfInvariant(p.Lab.Invariants, name) >= 0
}

// Watcher checks an invariant during one execution of a protocol. It observes notes, the milestones
// that nodes report, such as an election won. Like a Node, a Watcher must be deterministic, and be
// a pointer to a struct of exported plain data. It is part of every state that the model checker
// explores, so it should store only what later verdicts depend on.
type Watcher interface {
	// Observe processes one event that a node has reported. exercised is true if the event could
	// have violated the invariant. violation is empty unless it did. Observe is not called again
	// after a violation.
	Observe(note NoteEvent) (exercised bool, violation i18n.Message)
}

// LivenessWatcher checks a liveness property, such as "a leader is eventually elected". Its Observe
// method never returns a violation, and only tracks which events are still expected. Once the
// cluster has been free of faults for long enough, the checker calls Pending to ask whether any is
// missing. If the faults never stop, the property is not checked in that run.
type LivenessWatcher interface {
	Watcher
	// Pending describes the event that is still missing, and returns the time from which it has
	// been expected, which may be NeverDue. The description is empty if nothing is missing.
	Pending() (missing i18n.Message, since time.Duration)
}

// NeverDue is the time that a LivenessWatcher gives for a missing event that cannot be expected, because
// the run has broken an assumption of the protocol. The property then counts as not checked in that run.
const NeverDue = time.Duration(math.MaxInt64)

// StopWatcher is a Watcher that must know when a node loses its memory.
type StopWatcher interface {
	Watcher
	// ObserveStop is called when a node crashes or halts.
	ObserveStop(node NodeID)
}

// NoteEvent is a Note, a protocol event that a node reports to the checkers, together with that
// node and the time.
type NoteEvent struct {
	Note
	// Node is the node that emitted the note.
	Node NodeID
	// Name is the name of that node in the scenario, such as "n1".
	Name string
	// Step is the number of the simulation step in which the node emitted the note. It is 0 in the
	// model checker.
	Step uint64
	// Time is the time since the start of the run. It is 0 in the model checker.
	Time time.Duration
}
