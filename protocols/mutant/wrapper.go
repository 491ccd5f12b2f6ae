package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// List is an empty struct type whose method returns a list of mutants. A node's state cannot hold a
// function, so a wrapper finds its rule through this type parameter.
type List interface {
	// Mutants returns the list. It is called at every step, so it should return a package variable.
	Mutants() []protocols.Mutant
}

// Of returns the mutants of L, each with its Wrap function set.
func Of[L List]() []protocols.Mutant {
	var list L
	all := slices.Clone(list.Mutants())
	for i := range all {
		name := all[i].Name
		all[i].Wrap = func(inner protocols.Node) protocols.Node { return &wrapper[L]{Inner: inner, Mutant: name} }
	}
	return all
}

// wrapper is a node that makes each step by the rule of one mutant of L.
type wrapper[L List] protocols.MutantNode

// Step implements protocols.Node.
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

// Unwrap returns the correct node, for protocols.As.
func (m *wrapper[L]) Unwrap() protocols.Node { return m.Inner }
