package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Zoo is an empty type that stands for a list of mutants. A node's state cannot hold a
// function, so the wrapper finds its rule through its type.
type Zoo interface {
	// Mutants is called at every step, so it returns a list that is made once.
	Mutants() []protocols.Mutant
}

// Of returns the mutants of a zoo, each with its Wrap.
func Of[Z Zoo]() []protocols.Mutant {
	var zoo Z
	all := slices.Clone(zoo.Mutants())
	for i := range all {
		name := all[i].Name
		all[i].Wrap = func(inner protocols.Node) protocols.Node { return &Node[Z]{Inner: inner, Mutant: name} }
	}
	return all
}

// Node is a node that errs by the rule of one mutant of Z.
type Node[Z Zoo] protocols.MutantNode

// Step implements protocols.Node.
func (m *Node[Z]) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	var zoo Z
	all := zoo.Mutants()
	for i := range all {
		if all[i].Name == m.Mutant {
			all[i].Rule((*protocols.MutantNode)(m), now, event, out)
			return
		}
	}
	panic("mutant: no rule for " + m.Mutant)
}

// Unwrap returns the node that errs (protocols.As).
func (m *Node[Z]) Unwrap() protocols.Node { return m.Inner }
