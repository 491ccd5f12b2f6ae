package protocols

import (
	"slices"
	"time"

	"quorumlab/protocols/i18n"
)

// Invariant is a property that every run of a protocol must have. Those that several
// protocols share are known to the checker by name (Shared). Those of a single protocol
// are in its folder.
type Invariant struct {
	Name string
	// Statement states the property, Source says where it comes from.
	Statement, Source string
	// Notes are the kinds of note that it needs.
	Notes []NoteKind
	// NewWatcher returns a Watcher that has heard nothing.
	NewWatcher func() Watcher
	// Timed: it is about how long something takes, and unknown where no true time is shown.
	Timed bool
}

// StandardInvariants returns the invariants with these names, which the checker knows.
func StandardInvariants(names ...string) []Invariant {
	list := make([]Invariant, len(names))
	for i, name := range names {
		list[i].Name = name
	}
	return list
}

// Named returns the index of the invariant with a name, -1 if there is none.
func Named(invariants []Invariant, name string) int {
	return slices.IndexFunc(invariants, func(i Invariant) bool { return i.Name == name })
}

// HasInvariant reports whether the protocol has an invariant with this name.
func (p Protocol) HasInvariant(name string) bool { return Named(p.Lab.Invariants, name) >= 0 }

// Watcher checks the notes of one run against an Invariant. Like a node it is
// deterministic, and a pointer to exported plain data: its state is part of an explored
// state, so it keeps no more than later verdicts need, and no order that is irrelevant to
// them.
type Watcher interface {
	// Observe takes a note. tested reports that the invariant could have been violated, and
	// violation says in words how it was, "" if it was not. After a violation it is not
	// called again.
	Observe(said NoteEvent) (exercised bool, violation i18n.Message)
}

// LivenessWatcher is a Watcher that waits for a note which is due once all has been well for long
// enough. Where that cannot be known it is not asked, and is untested: its Hear only
// reports whether there is anything to ask.
type LivenessWatcher interface {
	Watcher
	// Pending says in words what has not been noted, "" if nothing is missing, and since
	// when it is due.
	Pending() (missing i18n.Message, since time.Duration)
}

// NoteEvent is a note with its node and time. In exploration Step and Time are 0.
type NoteEvent struct {
	Note
	Node NodeID
	Name string // what people call the node
	Step uint64
	Time time.Duration
}
