package linearizability

import "quorumlab/checker/verdict"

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

// search looks for a linearization of the operations on one object.
type search[S, I, O any] struct {
	machine[S, I, O]
	position[I, O]
	prunes bool
	// onComplete, if not nil, gets the states at the end of each linearization, and the search goes on.
	onComplete func(states []S)
	// path leads from the first position to the current one.
	path []frame[S, I, O]
	// furthest is the highest value that due has had.
	furthest int
	visited  []visitTable[S]
}

// move is an operation, and the states after it.
type move[S, I, O any] struct {
	entry *entry[I, O]
	to    stateSet[S]
}

// frame is a position on the path: the move that has led to it, and how far the moves from it have been tried.
type frame[S, I, O any] struct {
	move[S, I, O]
	before change
	// tried is the last candidate that has been tried, or nil if the search has just arrived.
	tried *entry[I, O]
	// isListed is true if only the moves in rest are left.
	isListed bool
	rest     []move[S, I, O]
}

// run checks whether ops, which are sorted by invocation, are linearizable from any of the distinct states.
func (s *search[S, I, O]) run(starts []S, ops []Operation[I, O]) verdict.Status {
	s.position, s.visited = newPosition(ops), make([]visitTable[S], len(ops)/duesPerTable+1)
	s.path = make([]frame[S, I, O], 1, len(ops)+1)
	s.path[0].to = s.newSet(starts...)
	for s.spend(len(ops) * stepCost); s.remaining >= 0 && len(s.path) > 0; {
		f := &s.path[len(s.path)-1]
		s.furthest = max(s.furthest, s.due)
		if f.tried == nil && s.isComplete() {
			if s.onComplete == nil {
				return verdict.Holds
			}
			s.onComplete(f.to.states)
		}
		if !s.extend(f) {
			if s.path = s.path[:len(s.path)-1]; f.entry != nil {
				s.undo(f.entry, f.before)
			}
		}
	}
	if s.isExhausted() {
		return verdict.Unknown
	}
	return verdict.Violated
}

// extend makes the next move from f, which ends the path. It returns false if none is left.
func (s *search[S, I, O]) extend(f *frame[S, I, O]) bool {
	if f.tried == nil {
		if f.tried = s.head; s.prunes && s.extendWithoutEffect(f) {
			return true
		}
	}
	for !f.isListed && s.remaining >= 0 {
		e := s.candidateAfter(f.tried)
		if e == nil {
			f.isListed, f.rest = true, s.optionalMoves(f.to)
			break
		}
		if f.tried = e; s.prunes && (!s.spend(comparisonCost) || e.status != required) {
			continue
		}
		if to, fits := s.step(f.to, e.Operation); fits && s.prunes && s.areEqual(f.to, to) {
			e.hasKeptState, f.isListed = true, true
			return s.try(e, optional, f.to)
		} else if fits && s.try(e, removed, to) {
			return true
		}
	}
	if len(f.rest) == 0 {
		return false
	}
	next := f.rest[0]
	f.rest = f.rest[1:]
	s.path = append(s.path, frame[S, I, O]{move: next, before: s.advance(next.entry, removed)})
	return true
}

// extendWithoutEffect makes the move that the pruning strategy tries first, if there is one.
func (s *search[S, I, O]) extendWithoutEffect(f *frame[S, I, O]) bool {
	// Likely reads come first, because one that fits leaves no alternatives.
	for e := s.candidateAfter(s.head); e != nil && s.spend(comparisonCost); e = s.candidateAfter(e) {
		if e.status == required && e.hasKeptState {
			if to, fits := s.step(f.to, e.Operation); fits && s.areEqual(f.to, to) {
				f.isListed = true
				return s.try(e, optional, f.to)
			}
		}
	}
	return !s.isComplete() && s.byReturn[s.due].status == optional && s.try(s.byReturn[s.due], removed, f.to)
}

// optionalMoves returns the last resort of the pruning strategy. It records all these visits before the search
// follows any, which thus skips a longer way to the same states, such as two writes in place of the second.
func (s *search[S, I, O]) optionalMoves(from stateSet[S]) (moves []move[S, I, O]) {
	for e := s.candidateAfter(s.head); s.prunes && e != nil && s.spend(comparisonCost); e = s.candidateAfter(e) {
		if e.status != optional || e.sameInput != nil && e.sameInput.status != removed {
			continue
		}
		if to, fits := s.step(from, e.Operation); fits && !s.areEqual(from, to) {
			before := s.advance(e, removed)
			if kept, isNew := s.recordVisit(to); isNew {
				moves = append(moves, move[S, I, O]{e, kept})
			}
			s.undo(e, before)
		}
	}
	return moves
}

// try gives e a new status and extends the path, unless an earlier visit makes that needless.
func (s *search[S, I, O]) try(e *entry[I, O], to status, set stateSet[S]) bool {
	before := s.advance(e, to)
	kept, isNew := s.recordVisit(set)
	if isNew {
		s.path = append(s.path, frame[S, I, O]{entry: e, to: kept, before: before})
	} else {
		s.undo(e, before)
	}
	return isNew
}
