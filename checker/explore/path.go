package explore

import "slices"

// path finds the run that led to a state. The origins name its ancestors; the run itself is
// rebuilt from the initial state, with the labels. Under symmetry the ancestors are
// representatives, but the run is one of the unreduced model, so it can be replayed without
// knowing about symmetry.
func (s *search) path(at place) *Path {
	var turns []int
	for {
		p, turn, inner := parent(s.groups[at.group()].origins.at(at.number()))
		turns = append(turns, turn)
		if !inner {
			break
		}
		at = p
	}
	slices.Reverse(turns)
	return s.again(turns)
}

// again makes a run again: it takes the initial state with turn turns[0], then its
// successor with turn turns[1], and so on.
func (s *search) again(turns []int) *Path {
	r := NewStepper(s.model)
	canon := func(state []uint32) []uint32 { // its representative in the search
		if s.options.Symmetry {
			return r.Canonical(state)
		}
		return state
	}
	path := &Path{States: r.Initial()[turns[0]:][:1:1]}
	for i, at := range turns[1:] {
		states, labels := r.Successors(path.States[i])
		if s.options.Symmetry || at&reducedTurn != 0 {
			kept := canon(r.successor(canon(path.States[i]), at))
			at = slices.IndexFunc(states, func(state []uint32) bool { return slices.Equal(canon(state), kept) })
		}
		if at < 0 {
			panic("explore: a step of a run cannot be made again")
		}
		path.States, path.Steps = append(path.States, states[at]), append(path.Steps, labels[at])
	}
	return path
}

// successor returns the one with this turn.
func (s *Stepper) successor(state []uint32, turn int) []uint32 {
	if turn&reducedTurn == 0 {
		next, _ := s.Successors(state)
		return next[turn]
	}
	next, _, _ := s.ActorSuccessors(state, turn&^reducedTurn>>reducedActor)
	return next[turn&(1<<reducedActor-1)]
}

// Demonstrates reports whether a run violates the property with this index: its last state or its
// ending hits a forbidden property, or a liveness property is never reached and nothing else can happen.
// For a reachability property, it reports whether the last state reaches it.
func Demonstrates(m Model, path *Path, property int) bool {
	expander := m.Expander()
	hits := func(state []uint32) bool { return expander.Matches(state)>>property&1 != 0 }
	last := path.States[len(path.States)-1]
	if p := m.Properties()[property]; p.Expectation != Eventually {
		return hits(last) || !SuffixViolation(m, path, p.Name).IsZero()
	}
	if path.Loop > 0 {
		return !slices.ContainsFunc(path.States[path.Loop-1:], hits)
	}
	next, _ := NewStepper(m).Successors(last)
	return !hits(last) && len(next) == 0
}
