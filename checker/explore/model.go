package explore

import (
	"slices"

	"quorumlab/protocols/i18n"
)

// Model is a system that can be explored. Its states are vectors of words, all of the same
// length and free of pointers: the model interns anything bigger than a word, and the word
// names it.
//
// A model is used by several workers at once.
type Model interface {
	// Width returns the number of words of a state.
	Width() int
	// Expander returns a successor generator for one worker.
	Expander() Expander
	// Properties returns the properties to check, at most 64 of them.
	Properties() []Property
	// Kinds names the kinds of step, at most 256 of them.
	Kinds() []string
	// DescribeStep describes the step that a label stands for.
	DescribeStep(label Label) i18n.Message
	// Actor returns the number, from 0, of whoever makes the step.
	Actor(label Label) int
	// Bytes returns the size of what the model has interned.
	Bytes() uint64
}

// Expander computes with states, for one worker at a time.
type Expander interface {
	// Initial adds every initial state. Their labels have no meaning.
	Initial(batch *Batch)
	// Expand adds every successor of a state. Their number and order depend
	// on the state alone.
	Expand(state []uint32, batch *Batch)
	// Matches returns the properties that a state hits, property i as bit i.
	Matches(state []uint32) uint64
}

// Symmetric is an Expander of a model with interchangeable parts.
type Symmetric interface {
	Expander
	// Canonical replaces a state with the representative of all states obtained from it by
	// interchanging such parts.
	Canonical(state []uint32)
}

// Label tells apart the steps of a model: the lowest byte is the kind of the
// step, the rest is the model's.
type Label uint64

// Kind returns the kind of the step, an index of Model.Kinds.
func (l Label) Kind() int { return int(l & 0xff) }

// Expectation says when a property must or must not be hit.
type Expectation uint8

// The expectations.
const (
	// Always: no reachable state may hit it.
	Always Expectation = iota
	// Sometimes: some reachable state must hit it, so that no property holds merely because
	// nothing happens.
	Sometimes
	// Eventually: from every state on, every fair behaviour (Owing) must eventually hit it.
	Eventually
)

// Property is a question about the states of a model.
type Property struct {
	Name string
	// Statement is what holds, in words.
	Statement   i18n.Message
	Expectation Expectation
	// IsCheckedAtEnd: it is also judged on the runs that an Ending model plays on to their end.
	CheckedOnSuffixes bool
}

// VacuityReporter is a model that reports which properties it never puts to the test.
type VacuityReporter interface {
	Model
	// IsVacuous reports this for a property that no state hit; call it after a search.
	IsVacuous(property string) bool
}

// PropertyIndex returns the number of a property of a model, -1 if it has none of
// that name.
func PropertyIndex(m Model, name string) int {
	return slices.IndexFunc(m.Properties(), func(p Property) bool { return p.Name == name })
}
