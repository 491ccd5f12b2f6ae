package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/internal/cycles"
)

// maxCycleCandidates bounds the edges for which a shortest cycle is sought, and thus the time spent
// on a history that is wrong throughout.
const maxCycleCandidates = 1000

// findCycle returns a shortest cycle of statements that includes at least one of the
// guarantee's own, or nil if there is none.
func (s *sessionChecker) findCycle() []constraint {
	best := s.findCycleIn(s.writeConstraints)
	for _, session := range slices.Sorted(maps.Keys(s.states)) {
		own, all := s.states[session].readConstraints, maps.Clone(s.writeConstraints)
		for _, pair := range own.sortedPairs() {
			st := own[pair]
			if old, stated := all[pair]; !stated || old.isWeakerThan(st.fromGuarantee, st.evidence) {
				all[pair] = st
			}
		}
		found := s.findCycleIn(all)
		if found != nil && (best == nil || evidenceCount(found) < evidenceCount(best)) {
			best = found
		}
	}
	return best
}

// sortedPairs returns the pairs that have statements, in order.
func (k constraintSet) sortedPairs() [][2]int {
	return slices.SortedFunc(maps.Keys(k), func(a, b [2]int) int {
		return cmp.Or(cmp.Compare(a[0], b[0]), cmp.Compare(a[1], b[1]))
	})
}

// findCycleIn looks for a cycle in one session's statements. A statement without operations
// says that the initial value is the oldest.
func (s *sessionChecker) findCycleIn(all constraintSet) []constraint {
	newer := make([][]constraint, len(s.values)) // by value
	pairs := all.sortedPairs()
	for _, pair := range pairs {
		newer[pair[0]] = append(newer[pair[0]], all[pair])
	}
	for id, k := range s.values {
		if s.writer[id] != initialWriter {
			continue
		}
		newer[id] = nil
		for other := range s.values {
			if other != id && s.values[other].key == k.key {
				st := all[[2]int{id, other}]
				st.from, st.to = id, other
				newer[id] = append(newer[id], st)
			}
		}
	}
	component := cycles.Components(newer, constraint.target)
	var closing []constraint
	for _, pair := range pairs {
		if all[pair].fromGuarantee && component[pair[0]] == component[pair[1]] {
			closing = append(closing, all[pair])
		}
	}
	return lightestCycle(closing, func(st constraint) []constraint {
		return cycles.ShortestPath(newer, constraint.target, st.to, func(last constraint) bool { return last.to == st.from })
	}, evidenceCount)
}

// lightestCycle returns a lightest cycle among those that begin with one of the given edges and
// continue with a path back; nil if there is no edge. No cycle weighs less than 2.
func lightestCycle[E any](closing []E, back func(E) []E, weight func([]E) int) []E {
	var best []E
	for _, edge := range closing[:min(len(closing), maxCycleCandidates)] {
		if found := append([]E{edge}, back(edge)...); best == nil || weight(found) < weight(best) {
			best = found
		}
		if weight(best) == 2 {
			break
		}
	}
	return best
}

// evidenceCount counts the operations a cycle rests on.
func evidenceCount(cycle []constraint) int {
	n := 0
	for _, st := range cycle {
		n += len(st.evidence)
	}
	return n
}

// counterexample returns the operations of a cycle.
func (s *sessionChecker) counterexample(cycle []constraint) History {
	var places []int
	for _, st := range cycle {
		places = append(places, st.evidence...)
	}
	return s.operationsAt(places)
}

// explain says why a cycle cannot be.
func (s *sessionChecker) explain(cycle []constraint) string {
	reasons, key := make([]string, len(cycle)), nameOfKey(s.values[cycle[0].from].key)
	for i, st := range cycle {
		from, to := s.values[st.from].value, s.values[st.to].value
		if len(st.evidence) == 0 {
			reasons[i] = fmt.Sprintf("%v is the initial value of %s, and thus older than %v", from, key, to)
			continue
		}
		reasons[i] = fmt.Sprintf("%s, so %v must be at least as new as %v", s.because(st.evidence), to, from)
	}
	return fmt.Sprintf("%s: %s", s.guarantee, strings.Join(reasons, ", but "))
}

// because lists operations, in the order in which one led to the other.
func (s *sessionChecker) because(why []int) string {
	var words []string
	for _, i := range why {
		words = append(words, s.clock.tell(&s.ops[i]))
	}
	return strings.Join(words, ", then ")
}

// tell names an operation with its key, its answer and its interval.
func (c Clock) tell(op *Operation) string {
	did := fmt.Sprintf("wrote %v to", op.In)
	switch op.Kind {
	case Read:
		did = fmt.Sprintf("read %v of", op.Out)
	case CAS:
		did = fmt.Sprintf("swapped %v for %v of", op.Expected, op.In)
	}
	return fmt.Sprintf("%s %s %s %s", who(op), did, nameOfKey(op.Key), c.span(op))
}
