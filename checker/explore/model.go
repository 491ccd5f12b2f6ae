package explore

import (
	"slices"

	"quorumlab/protocols/i18n"
)

// Model is a transition system that the model checker can explore. Every state is a vector of
// uint32 values, all of the same length. A model with larger data, such as a node's log, keeps it
// in a table of its own (interns it) and stores only the index in the state. A Model must be safe
// for concurrent use.
type Model interface {
	// Width returns the number of words of a state.
	Width() int
	// Expander returns a successor generator for one worker.
	Expander() Expander
	// Properties returns the properties to check, at most 64 of them.
	Properties() []Property
	// Kinds returns the names of the kinds of step, which TLA+ calls actions. There may be at most
	// 256.
	Kinds() []string
	// DescribeStep describes, for people, the step that label identifies.
	DescribeStep(label Label) i18n.Message
	// Actor returns the number of the process, counted from 0, that takes the step that label
	// identifies.
	Actor(label Label) int
	// Bytes returns the memory used by the values that the model has interned.
	Bytes() uint64
}

// Expander generates the initial and successor states of a model, and evaluates the model's
// properties in a state. Each worker goroutine of a search has its own, so it need not be safe for
// concurrent use.
type Expander interface {
	// Initial adds every initial state to the batch. The step identifiers passed to Batch.Add are
	// ignored.
	Initial(batch *Batch)
	// Expand adds every successor of a state to the batch. The number and order of the successors
	// must depend only on the state.
	Expand(state []uint32, batch *Batch)
	// Matches returns the properties that a state matches, with property i as bit i. A state
	// matches an Always property if it violates it, and a Sometimes or Eventually property if it
	// satisfies it.
	Matches(state []uint32) uint64
}

// Symmetric is implemented by a model's successor generator to support symmetry reduction. That
// requires the model to have interchangeable parts, such as identical servers.
type Symmetric interface {
	Expander
	// Canonical replaces a state with the representative of all states obtained from it by
	// interchanging such parts.
	Canonical(state []uint32)
}

// Label is a model's compact identifier for one step (transition). The lowest byte is the kind of
// the step, an index into Model.Kinds, and the model defines the other bits.
type Label uint64

// Kind returns which kind of transition (in TLA+, which action) l identifies, as an index into
// Model.Kinds.
func (l Label) Kind() int { return int(l & 0xff) }

// Expectation is the kind of a property: an invariant (Always), a reachability goal (Sometimes) or
// a liveness property (Eventually). The names come from the Stateright model checker.
type Expectation uint8

// These are the kinds of property.
const (
	// Always marks an invariant, which must be true in every reachable state.
	Always Expectation = iota
	// Sometimes marks a condition that must be true in some reachable state. It shows that the
	// invariants do not hold merely because nothing happens.
	Sometimes
	// Eventually marks a liveness property. From every reachable state, every fair behavior (see
	// Fair) must lead to a state in which it is true. Unlike in Stateright, it is therefore "always
	// eventually".
	Eventually
)

// Property is a named condition on the states of a model. Expander.Matches evaluates it.
type Property struct {
	// Name identifies the property within its model.
	Name string
	// Statement says in one sentence what the property claims.
	Statement i18n.Message
	// Expectation says in which states the property must be true.
	Expectation Expectation
	// CheckedOnSuffixes is true if the property is also checked on simulated runs that continue
	// from explored states (see SuffixSimulator).
	CheckedOnSuffixes bool
	// IsOptional is true for a Sometimes property that may be unreachable without that being a failure.
	IsOptional bool
}

// VacuityReporter is a model that can tell when an invariant held vacuously: the search never
// reached a situation in which the invariant could have failed.
type VacuityReporter interface {
	Model
	// IsVacuous reports whether the search never exercised the named property. It is called after a
	// complete search, for invariants that no state violated.
	IsVacuous(property string) bool
}

// PropertyIndex returns the index of the named property in m.Properties(), or -1 if there is none.
func PropertyIndex(m Model, name string) int {
	return slices.IndexFunc(m.Properties(), func(p Property) bool { return p.Name == name })
}
