package history

import "quorumlab/checker/verdict"

// If a value that somebody read was written only once, more is known about every order than
// the sessions imply: the write precedes the reader, with no other write of the key between
// them. So another write that must precede the reader must precede the write too, and one
// that must follow the write follows the reader (Gibbons and Korach, "Testing Shared
// Memories", 1997, call it the read-mapping). This is the same puzzle as for transactions
// on registers, and is solved the same way: its conclusions cut the search short, and if it
// has no solution there is no order.

// forcedMost bounds the operations of a puzzle, which takes a bit for each pair of them.
const forcedMost = 2048

// sight lists the readers and writers of a key's value.
type sight struct {
	keyed
	observers []int // that surely saw it
	writers   []int // that write it, or may
	// unseen and unwritten count those of them that have no place yet.
	unseen, unwritten int
}

// look records who writes and who sees what.
func (s *ordering) look() {
	s.sightOf = map[keyed]*sight{}
	s.sees, s.makes = make([]*sight, len(s.ops)), make([]*sight, len(s.ops))
	of := func(key string, v Value) *sight {
		at := keyed{key, v}
		if s.sightOf[at] == nil {
			s.sightOf[at] = &sight{keyed: at}
			s.sights = append(s.sights, s.sightOf[at])
		}
		return s.sightOf[at]
	}
	for i := range s.ops {
		op := &s.ops[i]
		if v, ok := op.observes(); ok && op.Outcome == OK {
			s.sees[i] = of(op.Key, v)
			s.sees[i].observers = append(s.sees[i].observers, i)
			s.sees[i].unseen++
		}
		if v, ok := op.writes(); ok {
			s.makes[i] = of(op.Key, v)
			s.makes[i].writers = append(s.makes[i].writers, i)
			s.makes[i].unwritten++
		}
	}
}

// hides reports whether an operation would permanently overwrite a value that somebody has
// yet to see.
func (s *ordering) hides(i int, before valueID) bool {
	now := s.sightOf[keyed{s.ops[i].Key, s.cell.values[before]}]
	if now == nil || now.unwritten > 0 {
		return false
	}
	left := now.unseen
	if s.sees[i] == now {
		left--
	}
	return left > 0
}

// force decides, as far as it can, which operations precede which, and makes them wait.
// There may be no order (impossible); if it chose an order where any was allowed, there may
// be another.
func (s *ordering) force(initial map[string]Value) (impossible, decided bool) {
	if len(s.ops) > forcedMost {
		return false, false
	}
	p := s.puzzle(initial)
	switch p.solve(s.budget.of(s.budget.all)) {
	case verdict.Violated:
		return true, false
	case verdict.Holds:
		decided = true
	}
	clear(s.waits)
	for i, later := range p.links {
		s.after[i] = nil
		for _, l := range later {
			s.after[i] = append(s.after[i], l.to)
			s.waits[l.to]++
		}
	}
	return false, decided
}

// puzzle asks for an order of each key's writes that surely happened. An operation that saw
// a value written only once, or an initial value, is known to have read it from there.
func (s *ordering) puzzle(initial map[string]Value) *puzzle {
	p := &puzzle{links: make([][]link, len(s.ops)), anti: true}
	add := func(a, b int) { p.links[a] = append(p.links[a], link{from: a, to: b}) }
	for a := range s.after {
		for _, b := range s.after[a] {
			add(a, b)
		}
	}
	versions := map[string][]*version{}
	for i, made := range s.makes {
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
			if s.makes[other.writer] != made {
				p.open = append(p.open, [2]*version{other, v})
			}
		}
		versions[made.key] = append(versions[made.key], v)
	}
	for _, seen := range s.sights {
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
