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
	// bytesPerCost is how many bytes of the state itself add 1 to that.
	bytesPerCost = 4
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
	states []S
	// hash is the sum of the states' hashes, or 0 if those are slow.
	hash uint64
}

// machine runs a model on sets of states, and pays for every call of the model. Once the budget is
// exhausted, no operation is possible and no states are equal.
type machine[S, I, O any] struct {
	*budget
	model *completeModel[S, I, O]
	// successors holds the result of the last step. Most results are dropped, and so need no memory of their own.
	successors []S
}

// newSet returns the set of the given states.
func (m *machine[S, I, O]) newSet(distinct ...S) stateSet[S] {
	if m.model.isHashSlow {
		return stateSet[S]{states: distinct}
	}
	return stateSet[S]{distinct, m.hashOf(distinct)}
}

func (m *machine[S, I, O]) hashOf(states []S) (sum uint64) {
	for i := range states {
		sum += m.model.hash(&states[i])
	}
	return sum
}

// step returns the states that can follow op, and reports whether there are any. The next step
// overwrites them, unless they have gone through keep.
func (m *machine[S, I, O]) step(from stateSet[S], op *Operation[I, O]) (stateSet[S], bool) {
	to := m.successors[:0]
	for i := range from.states {
		if !m.spend(stepCost) || m.isExhausted() {
			return stateSet[S]{}, false
		}
		distinct := len(to)
		if m.model.Step == nil {
			to = append(to, m.model.NondeterministicStep(from.states[i], op.Input, op.knownOutput())...)
		} else {
			var correct O
			to = slices.Grow(to, 1)[:distinct+1]
			if to[distinct], correct = m.model.Step(from.states[i], op.Input); op.Outcome == history.OK && !m.model.areOutputsEqual(correct, op.Output) {
				to = to[:distinct]
			}
		}
		if len(to) > 1 { // The model's slice has been copied, because another search may call it while this one pauses.
			to = m.union(to[:distinct], to[distinct:])
		}
	}
	if m.successors = to; len(to) == 1 && len(from.states) == 1 && isCopy(&to[0], &from.states[0]) {
		return from, true // A read needs no hash and no memory.
	}
	return m.newSet(to...), len(to) > 0
}

// keep returns a set that no step overwrites.
func (m *machine[S, I, O]) keep(set stateSet[S]) stateSet[S] {
	if cap(m.successors) > 0 && &set.states[0] == &m.successors[:1][0] {
		set.states = slices.Clone(set.states)
	}
	return set
}

// union appends to distinct the states that it lacks.
func (m *machine[S, I, O]) union(distinct, states []S) []S {
	for i := 0; i < len(states) && !m.isExhausted(); i++ {
		if len(distinct) == 0 || !m.contains(distinct, &states[i]) && m.spend(stepCost) {
			distinct = append(distinct, states[i:i+1]...)
		}
	}
	return distinct
}

func (m *machine[S, I, O]) contains(states []S, state *S) bool {
	for i := 0; i < len(states) && m.spend(comparisonCost); i++ {
		if isCopy(&states[i], state) || m.model.equal(&states[i], state) {
			return true
		}
	}
	return false
}

func (m *machine[S, I, O]) areEqual(a, b stateSet[S]) bool {
	if a.hash != b.hash || len(a.states) != len(b.states) {
		return false
	}
	for i := range a.states {
		if !m.contains(b.states, &a.states[i]) {
			return false
		}
	}
	return true
}
