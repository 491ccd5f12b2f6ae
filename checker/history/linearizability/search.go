package linearizability

import (
	"iter"
	"unsafe"

	"quorumlab/checker/verdict"
)

// A search places one operation after another, backtracks when none fits, and never continues twice
// from the same position and states (Lowe, "Testing for Linearizability", 2017). It has two strategies.
//
// The plain one tries the operations in the order of their invocations, as Porcupine does.
//
// The pruning one has four rules, none of which needs to know the model:
//
//   - An operation that fits without changing the state, such as a read, becomes optional, and no
//     alternative to that is tried. It is not removed, because it may be a write of the current
//     value, whose effect is needed later. An indeterminate operation is optional from the start.
//   - An optional operation is placed only where it changes the state, and as a last resort.
//   - A position is skipped if the search has seen one that differs only in having more optional
//     operations left, because whatever is possible from the first is possible from the second.
//   - Indeterminate operations with the same input are placed in the order of their invocations.
//
// Pruning saves exponential work where every order must be refuted. But a valid order is found by
// luck, and the plain strategy has more of it if, say, timed-out appends took effect at once.

// stackBytesMax is about the most that the recursion puts on one stack. Go ends a program whose stack exceeds a gigabyte.
const stackBytesMax = 16 << 20

// search looks for a linearization of the operations on one object.
type search[S, I, O any] struct {
	machine[S, I, O]
	position[I, O]
	prunes bool
	// onComplete, if not nil, gets the states at the end of each linearization, and the search goes on.
	onComplete func(states []S)
	// stackBytes estimates the size of the current stack.
	stackBytes int
	// furthest is the highest value that due has had.
	furthest int
	visited  []visitTable[S]
}

// run checks whether ops, which are sorted by invocation, are linearizable from any of the distinct states.
func (s *search[S, I, O]) run(starts []S, ops []Operation[I, O]) verdict.Status {
	s.position, s.visited = newPosition(ops), make([]visitTable[S], len(ops)/duesPerTable+1)
	switch {
	case s.spend(len(ops)*stepCost) && s.extend(s.newSet(starts...)):
		return verdict.Holds
	case s.isExhausted():
		return verdict.Unknown
	}
	return verdict.Violated
}

// extend reports whether the remaining operations have a valid order.
func (s *search[S, I, O]) extend(from stateSet[S]) bool {
	s.furthest = max(s.furthest, s.due)
	switch {
	case s.isComplete() && s.onComplete == nil:
		return true
	case s.isComplete():
		s.onComplete(from.all())
	}
	if s.prunes {
		return s.extendPruning(from)
	}
	for e := s.candidateAfter(s.head); e != nil && s.remaining >= 0; e = s.candidateAfter(e) {
		if to, fits := s.step(from, e.Operation); fits && s.try(e, removed, to) {
			return true
		}
	}
	return false
}

// extendPruning is extend for the pruning strategy.
func (s *search[S, I, O]) extendPruning(from stateSet[S]) bool {
	// Likely reads come first, because one that fits leaves no alternatives.
	for e := s.candidateAfter(s.head); e != nil && s.spend(comparisonCost); e = s.candidateAfter(e) {
		if e.status == required && e.hasKeptState {
			if to, fits := s.step(from, e.Operation); fits && s.areEqual(from, to) {
				return s.try(e, optional, from)
			}
		}
	}
	if !s.isComplete() && s.byReturn[s.due].status == optional && s.try(s.byReturn[s.due], removed, from) {
		return true
	}
	for e := s.candidateAfter(s.head); e != nil && s.spend(comparisonCost); e = s.candidateAfter(e) {
		if e.status != required {
			continue
		}
		if to, fits := s.step(from, e.Operation); fits && s.areEqual(from, to) {
			e.hasKeptState = true
			return s.try(e, optional, from)
		} else if fits && s.try(e, removed, to) {
			return true
		}
	}
	return s.extendByOptional(from)
}

// extendByOptional tries each optional operation. It records all these visits before it follows
// any, so that the search skips a longer way to the same states, such as two writes in place of the second.
func (s *search[S, I, O]) extendByOptional(from stateSet[S]) bool {
	type move struct {
		entry *entry[I, O]
		to    stateSet[S]
	}
	var moves []move
	for e := s.candidateAfter(s.head); e != nil && s.spend(comparisonCost); e = s.candidateAfter(e) {
		if e.status != optional || e.sameInput != nil && e.sameInput.status != removed {
			continue
		}
		if to, fits := s.step(from, e.Operation); fits && !s.areEqual(from, to) {
			before := s.advance(e, removed)
			if s.recordVisit(to) {
				moves = append(moves, move{e, to})
			}
			s.undo(e, before)
		}
	}
	for _, m := range moves {
		if s.follow(m.entry, s.advance(m.entry, removed), m.to) {
			return true
		}
	}
	return false
}

// try gives e a new status, and reports whether a valid order follows from there and from the given states.
func (s *search[S, I, O]) try(e *entry[I, O], to status, states stateSet[S]) bool {
	before := s.advance(e, to)
	if s.recordVisit(states) {
		return s.follow(e, before, states)
	}
	s.undo(e, before)
	return false
}

// follow extends the order after e has advanced, and then takes that back.
func (s *search[S, I, O]) follow(e *entry[I, O], before change, states stateSet[S]) (found bool) {
	used := s.stackBytes
	if s.stackBytes += 1024 + 32*int(unsafe.Sizeof(states)); s.stackBytes <= stackBytesMax || used == 0 {
		found = s.extend(states)
	} else {
		found = s.extendOnNewStack(states)
	}
	s.stackBytes = used
	s.undo(e, before)
	return found
}

// extendOnNewStack is extend in a coroutine, which passes on a panic of the model.
func (s *search[S, I, O]) extendOnNewStack(states stateSet[S]) (found bool) {
	s.stackBytes = 0
	run, stop := iter.Pull(func(func(struct{}) bool) { found = s.extend(states) })
	defer stop()
	run()
	return found
}
