package history

import "quorumlab/checker/verdict"

// If a value that somebody read was written only once, more is known about every order than
// the sessions imply: the write precedes the reader, with no other write of the key between
// them. So another write that must precede the reader must precede the write too, and one
// that must follow the write follows the reader (Gibbons and Korach, "Testing Shared
// Memories", 1997, call it the read-mapping). This is the same puzzle as for transactions
// on registers, and is solved the same way: its conclusions cut the search short, and if it
// has no solution there is no order.

// maxPolygraphOps bounds the operations of a puzzle, which takes a bit for each pair of them.
const maxPolygraphOps = 2048

// valueUsage lists the readers and writers of a key's value.
type valueUsage struct {
	keyValue
	observers []int // that surely saw it
	writers   []int // that write it, or may
	// unplacedObservers and unwritten count those of them that have no place yet.
	unplacedObservers, unplacedWriters int
}

// indexValues records who writes and who sees what.
func (s *sequentialSearch) indexValues() {
	s.usageOf = map[keyValue]*valueUsage{}
	s.observedBy, s.writtenBy = make([]*valueUsage, len(s.ops)), make([]*valueUsage, len(s.ops))
	of := func(key string, v Value) *valueUsage {
		at := keyValue{key, v}
		if s.usageOf[at] == nil {
			s.usageOf[at] = &valueUsage{keyValue: at}
			s.usages = append(s.usages, s.usageOf[at])
		}
		return s.usageOf[at]
	}
	for i := range s.ops {
		op := &s.ops[i]
		if v, ok := op.observedValue(); ok && op.Outcome == OK {
			s.observedBy[i] = of(op.Key, v)
			s.observedBy[i].observers = append(s.observedBy[i].observers, i)
			s.observedBy[i].unplacedObservers++
		}
		if v, ok := op.writtenValue(); ok {
			s.writtenBy[i] = of(op.Key, v)
			s.writtenBy[i].writers = append(s.writtenBy[i].writers, i)
			s.writtenBy[i].unplacedWriters++
		}
	}
}

// overwritesNeededValue reports whether an operation would permanently overwrite a value that somebody has
// yet to see.
func (s *sequentialSearch) overwritesNeededValue(i int, before valueID) bool {
	now := s.usageOf[keyValue{s.ops[i].Key, s.register.values[before]}]
	if now == nil || now.unplacedWriters > 0 {
		return false
	}
	left := now.unplacedObservers
	if s.observedBy[i] == now {
		left--
	}
	return left > 0
}

// inferOrder decides, as far as it can, which operations precede which, and makes them wait.
// There may be no order (impossible); if it chose an order where any was allowed, there may
// be another.
func (s *sequentialSearch) inferOrder(initial map[string]Value) (impossible, decided bool) {
	if len(s.ops) > maxPolygraphOps {
		return false, false
	}
	p := s.buildPolygraph(initial)
	switch p.solve(s.budget.withLimit(s.budget.limit)) {
	case verdict.Violated:
		return true, false
	case verdict.Holds:
		decided = true
	}
	clear(s.unplacedPredecessors)
	for i, later := range p.edges {
		s.successors[i] = nil
		for _, l := range later {
			s.successors[i] = append(s.successors[i], l.to)
			s.unplacedPredecessors[l.to]++
		}
	}
	return false, decided
}

// buildPolygraph asks for an order of each key's writes that surely happened. An operation that saw
// a value written only once, or an initial value, is known to have read it from there.
func (s *sequentialSearch) buildPolygraph(initial map[string]Value) *polygraph {
	p := &polygraph{edges: make([][]edge, len(s.ops)), antiDependenciesAreEdges: true}
	add := func(a, b int) { p.edges[a] = append(p.edges[a], edge{from: a, to: b}) }
	for a := range s.successors {
		for _, b := range s.successors[a] {
			add(a, b)
		}
	}
	versions := map[string][]*version{}
	for i, made := range s.writtenBy {
		if made == nil {
			continue
		}
		v := &version{writer: i}
		if len(made.writers) == 1 && made.value != initial[made.key] {
			v.readers = made.observers
		}
		if s.ops[i].Outcome != OK && len(v.readers) == 0 {
			continue // it may never have happened
		}
		for _, reader := range v.readers {
			add(i, reader)
		}
		for _, other := range versions[made.key] {
			if s.writtenBy[other.writer] != made {
				p.choices = append(p.choices, [2]*version{other, v})
			}
		}
		versions[made.key] = append(versions[made.key], v)
	}
	for _, seen := range s.usages {
		if len(seen.writers) > 0 || seen.value != initial[seen.key] {
			continue
		}
		for _, reader := range seen.observers {
			for _, v := range versions[seen.key] {
				if v.writer != reader {
					add(reader, v.writer)
				}
			}
		}
	}
	return p
}
