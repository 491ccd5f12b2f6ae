package linearizability

import (
	"context"
	"slices"

	"quorumlab/checker/history"
)

// The costs of the work in a search. Their ratios are about those of the times with a simple model.
const (
	comparisonCost = 1
	stepCost       = 4
	// storageCost is the cost of a state that is kept. It is what bounds the memory.
	storageCost = 40 * stepCost
)

// budget limits work, which is measured by the costs above.
type budget struct {
	ctx context.Context
	// remaining is negative once the limit is exceeded.
	remaining int64
	// wait, if not nil, pauses the work until remaining has been raised, or returns false if it never will be.
	wait func(struct{}) bool
}

// spend pays for work, and reports whether it is within the limit.
func (b *budget) spend(cost int) bool {
	b.remaining -= int64(cost)
	return b.remaining >= 0 || b.waitForMore()
}

func (b *budget) waitForMore() bool {
	for b.remaining < 0 && b.wait != nil && b.wait(struct{}{}) {
	}
	return b.remaining >= 0
}

// isExhausted reports whether the limit has been exceeded or the context is done.
func (b *budget) isExhausted() bool { return b.remaining < 0 || b.ctx.Err() != nil }

// stateSet holds the distinct states that an object can have after some sequence of operations.
// With such sets as its states, every model is deterministic.
type stateSet[S any] struct {
	// only is the state of a set with one, which thus needs no allocation. several is nil in that case.
	only    S
	several *[]S
	// hash is the sum of the states' hashes, or 0 if the model has none.
	hash uint64
}

func (s stateSet[S]) all() []S {
	if s.several == nil {
		return []S{s.only}
	}
	return *s.several
}

// machine runs a model on sets of states, and pays for every call of the model. Once the budget is
// exhausted, no operation is possible and no states are equal.
type machine[S, I, O any] struct {
	*budget
	model *completeModel[S, I, O]
}

// newSet returns the set of at least one state.
func (m machine[S, I, O]) newSet(distinct ...S) (set stateSet[S]) {
	if len(distinct) == 1 {
		set.only = distinct[0]
	} else {
		set.several = new(slices.Clone(distinct))
	}
	if m.model.Hash != nil {
		for _, state := range distinct {
			set.hash += m.model.Hash(state)
		}
	}
	return set
}

// step returns the states that can follow op, and reports whether there are any.
func (m machine[S, I, O]) step(from stateSet[S], op *Operation[I, O]) (stateSet[S], bool) {
	to := make([]S, 0, 1)
	for _, state := range from.all() {
		if !m.spend(stepCost) || m.isExhausted() {
			return stateSet[S]{}, false
		}
		if m.model.Step == nil {
			to = m.union(to, m.model.NondeterministicStep(state, op.Input, op.knownOutput())...)
		} else if next, correct := m.model.Step(state, op.Input); op.Outcome != history.OK || m.model.areOutputsEqual(correct, op.Output) {
			to = m.union(to, next)
		}
	}
	if len(to) == 0 {
		return stateSet[S]{}, false
	}
	return m.newSet(to...), true
}

// union appends to distinct the states that it lacks.
func (m machine[S, I, O]) union(distinct []S, states ...S) []S {
	for _, state := range states {
		if len(distinct) == 0 || !m.contains(distinct, state) && m.spend(stepCost) {
			distinct = append(distinct, state)
		}
	}
	return distinct
}

func (m machine[S, I, O]) contains(states []S, state S) bool {
	for i := 0; i < len(states) && m.spend(comparisonCost); i++ {
		if m.model.Equal(states[i], state) {
			return true
		}
	}
	return false
}

func (m machine[S, I, O]) areEqual(a, b stateSet[S]) bool {
	if a.hash != b.hash || len(a.all()) != len(b.all()) {
		return false
	}
	for _, state := range a.all() {
		if !m.contains(b.all(), state) {
			return false
		}
	}
	return true
}
