package explore

import "slices"

// pathTo returns the path by which the search first reached the given state. It follows the stored
// parent references back to an initial state, and then replays the steps. Even under symmetry
// reduction the result is a path of the unreduced model.
func (s *search) pathTo(id stateID) *Path {
	var indexes []int
	for {
		p, index, hasParent := splitLink(s.shards[id.shard()].parentLinks.at(id.number()))
		indexes = append(indexes, index)
		if !hasParent {
			break
		}
		id = p
	}
	slices.Reverse(indexes)
	return s.replayIndexes(indexes)
}

// replayIndexes builds a path from successor indexes. The first index selects the initial state,
// and each further index selects a successor of the previous state.
func (s *search) replayIndexes(indexes []int) *Path {
	r := NewStepper(s.model)
	canon := func(state []uint32) []uint32 { // its representative in the search
		if s.options.Symmetry {
			return r.Canonical(state)
		}
		return state
	}
	path := &Path{States: r.Initial()[indexes[0]:][:1:1]}
	for i, at := range indexes[1:] {
		states, labels := r.Successors(path.States[i])
		if s.options.Symmetry || at&reducedFlag != 0 {
			kept := canon(r.successor(canon(path.States[i]), at))
			at = slices.IndexFunc(states, func(state []uint32) bool { return slices.Equal(canon(state), kept) })
		}
		if at < 0 {
			panic("explore: a step of a path cannot be replayed; the model is not deterministic")
		}
		path.States, path.Steps = append(path.States, states[at]), append(path.Steps, labels[at])
	}
	return path
}

// successor returns one successor of state. Normally index is its position in the order in which
// the model generates successors. If partial-order reduction kept the steps of only one process in
// this state, index has the bit reducedFlag set. Its other bits then give that process and the
// position among that process's successors.
func (s *Stepper) successor(state []uint32, index int) []uint32 {
	if index&reducedFlag == 0 {
		next, _ := s.Successors(state)
		return next[index]
	}
	next, _, _ := s.ActorSuccessors(state, index&^reducedFlag>>actorShift)
	return next[index&(1<<actorShift-1)]
}

// Demonstrates reports whether path is valid evidence for the verdict on m.Properties()[property].
//
// For an invariant, the last state must violate it, or a simulation that continues from that state
// must. For a reachability goal, the path must reach the goal. For a liveness property, the path
// must end in a cycle or a dead end in which the goal is never true.
func Demonstrates(m Model, path *Path, property int) bool {
	expander := m.Expander()
	matches := func(state []uint32) bool { return expander.Matches(state)>>property&1 != 0 }
	last := path.States[len(path.States)-1]
	if p := m.Properties()[property]; p.Expectation != Eventually {
		return matches(last) || !SuffixViolation(m, path, p.Name).IsZero()
	}
	if path.Loop > 0 {
		return !slices.ContainsFunc(path.States[path.Loop-1:], matches)
	}
	next, _ := NewStepper(m).Successors(last)
	return !matches(last) && len(next) == 0
}
