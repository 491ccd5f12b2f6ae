package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// List provides a package's deliberate bugs for mutation testing. It must be implemented by an
// empty struct type, which is passed to Of as a type parameter. That is how a node with a planted
// bug finds the bug's code: a node's state must be copyable data, and cannot hold a function.
type List interface {
	// Mutants returns the deliberate bugs. It is called at every step, so it should return a
	// package variable.
	Mutants() []protocols.Mutant
}

// Of returns the deliberate bugs, for mutation testing, that the type L lists in its method
// Mutants. It sets the field Wrap of each to a function that plants the bug in a node.
func Of[L List]() []protocols.Mutant {
	var list L
	all := slices.Clone(list.Mutants())
	for i := range all {
		name := all[i].Name
		all[i].Wrap = func(inner protocols.Node) protocols.Node { return &wrapper[L]{Inner: inner, Mutant: name} }
	}
	return all
}

// wrapper is a node with a deliberately planted bug, for mutation testing. It wraps a correct node.
// The type parameter L supplies the list of the protocol's bugs, from which the planted one is
// taken.
type wrapper[L List] protocols.MutantNode

// Step looks up the planted bug by its name, and lets the bug's code handle the event in place of
// the correct node. It panics if there is no such bug.
func (m *wrapper[L]) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	var list L
	all := list.Mutants()
	for i := range all {
		if all[i].Name == m.Mutant {
			all[i].Rule((*protocols.MutantNode)(m), now, event, out)
			return
		}
	}
	panic("mutant: no rule for " + m.Mutant)
}

// Unwrap returns the correct node in which the bug is planted.
func (m *wrapper[L]) Unwrap() protocols.Node { return m.Inner }
