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
	path := &Path{States: r.Initial()[indexes[0]:][:1:1]}
	for i, at := range indexes[1:] {
		states, labels := r.Successors(path.States[i])
		if s.options.Symmetry {
			searched, _ := r.Successors(r.Canonical(path.States[i]))
			kept := r.Canonical(searched[at])
			at = slices.IndexFunc(states, func(state []uint32) bool { return slices.Equal(r.Canonical(state), kept) })
		}
		if at < 0 {
			panic("explore: a step of a path cannot be replayed; the model is not deterministic")
		}
		path.Extend(labels[at], states[at])
	}
	return path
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
