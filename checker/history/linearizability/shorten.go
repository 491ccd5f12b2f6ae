package linearizability

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// check checks whether ops is linearizable from any of the given states. Shortening mostly has to
// refute, so it uses only the pruning strategy.
func (m *machine[S, I, O]) check(starts []S, ops []Operation[I, O]) verdict.Status {
	s := search[S, I, O]{machine: *m, prunes: true}
	return s.run(starts, ops)
}

// shortestPrefix returns the shortest beginning of ops that it can prove not to be linearizable. A
// search has refuted ops, and could explain the given number of responses. isMinimal is true if
// every shorter beginning is linearizable.
func (m *machine[S, I, O]) shortestPrefix(ops []Operation[I, O], explained int) (shortest []Operation[I, O], isMinimal bool) {
	var returns []int64
	for _, op := range ops {
		if op.Outcome == history.OK {
			returns = append(returns, op.Return)
		}
	}
	slices.Sort(returns)
	// The search saw no operation that was invoked after the response at which it failed. So it has
	// also refuted the beginning in which all that it saw have returned.
	low, high := explained, explained
	for _, op := range ops {
		if op.Outcome == history.OK && op.Invoke <= returns[low] {
			at, _ := slices.BinarySearch(returns, op.Return)
			high = max(high, at)
		}
	}
	// That response is nearly always the impossible one, so the bisection tries it first.
	for middle := low; low < high && !m.isExhausted(); middle = (low + high) / 2 {
		switch m.check([]S{m.model.Initial}, until(ops, returns[middle])) {
		case verdict.Violated:
			high = middle
		case verdict.Holds:
			low = middle + 1
		}
	}
	return until(ops, returns[high]), low == high
}

// shortestSuffix replaces as much as it can of the beginning of ops, which is not linearizable and
// is sorted by invocation, by the states that this beginning can lead to. Dropping operations
// would prove nothing, because a read looks wrong without the write that it saw.
func (m *machine[S, I, O]) shortestSuffix(ops []Operation[I, O]) ([]S, []Operation[I, O]) {
	initial := []S{m.model.Initial}
	// A single response says little, so the suffix also shows a few operations that led to it.
	const lengthMin = 4
	for length := lengthMin; length < len(ops) && !m.isExhausted(); length *= 2 {
		cut := ops[len(ops)-length].Invoke - 1
		var states []S
		s := search[S, I, O]{machine: *m, prunes: true, onComplete: func(found []S) { states = m.union(states, found) }}
		s.run(initial, until(ops, cut))
		if suffix := after(ops, cut); len(states) > 0 && m.check(states, suffix) == verdict.Violated {
			return states, suffix
		}
	}
	return initial, ops
}

// until returns the history as it was known at the given time.
func until[I, O any](ops []Operation[I, O], time int64) []Operation[I, O] {
	var prefix []Operation[I, O]
	for _, op := range ops {
		if op.Return > time {
			op.Outcome = history.Info
		}
		if op.Invoke <= time {
			prefix = append(prefix, op)
		}
	}
	return prefix
}

// after returns the operations that can take effect after the given time. Those that were invoked
// earlier become indeterminate, because they may have taken effect already.
func after[I, O any](ops []Operation[I, O], time int64) []Operation[I, O] {
	var suffix []Operation[I, O]
	for _, op := range ops {
		if op.Outcome == history.OK && op.Return <= time {
			continue
		}
		if op.Invoke <= time {
			op.Outcome = history.Info
		}
		suffix = append(suffix, op)
	}
	return suffix
}
