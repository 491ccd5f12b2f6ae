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
		states, labels := r.Next(path.States[i])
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
		next, _ := s.Next(state)
		return next[turn]
	}
	next, _, _ := s.Pending(state, turn&^reducedTurn>>reducedActor)
	return next[turn&(1<<reducedActor-1)]
}
