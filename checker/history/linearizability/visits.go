package linearizability

import "slices"

// duesPerTable is the number of values of position.due that share a table of visits. A search stays
// long in one period of a history, and a small table stays in the processor's cache.
const duesPerTable = 8

// visitTable holds positions that a search has reached, with their states.
type visitTable[S any] struct {
	// last maps a hash to 1 + the index of the last visit with it.
	last   map[uint64]int32
	visits []visit[S]
	// sets holds the sets spare and explained of each visit.
	sets []uint64
}

type visit[S any] struct {
	states stateSet[S]
	// previous is 1 + the index of the previous visit with the same hash, or 0.
	previous, due int32
}

// recordVisit records the current position with the given states. It returns false if an earlier
// visit makes this one needless, or if the budget is exhausted.
func (s *search[S, I, O]) recordVisit(states stateSet[S]) bool {
	t, words := &s.visited[s.due/duesPerTable], len(s.spare)
	hash := mix(mix(states.hash, uint64(s.due)), s.explained...)
	if !s.prunes {
		hash = mix(hash, s.spare...)
	}
	last, compared := t.last[hash], 0
	for i := last; i > 0; i = t.visits[i-1].previous {
		v, sets := &t.visits[i-1], t.sets[2*words*int(i-1):]
		if compared++; s.prunes && !isSubset(s.spare, sets) {
			continue
		}
		var hasSameStates bool
		if v.states.several == nil && states.several == nil { // Without a hash, this case takes most of the time.
			hasSameStates = s.model.Equal(v.states.only, states.only)
		} else {
			hasSameStates = s.areEqual(v.states, states)
		}
		if hasSameStates && int(v.due) == s.due && isSubset(s.spare, sets) && slices.Equal(s.explained, sets[words:2*words]) {
			s.spend(compared * words * comparisonCost)
			return false
		}
	}
	if !s.spend(compared*words*comparisonCost + len(states.all())*storageCost + 2*words*stepCost) {
		return false
	}
	if t.last == nil {
		t.last = map[uint64]int32{}
	}
	if len(t.visits) == cap(t.visits) { // Doubling copies far less than append does.
		room := max(len(t.visits), duesPerTable)
		t.visits, t.sets = slices.Grow(t.visits, room), slices.Grow(t.sets, 2*words*room)
	}
	t.visits = append(t.visits, visit[S]{states, last, int32(s.due)})
	t.sets = append(append(t.sets, s.spare...), s.explained...)
	t.last[hash] = int32(len(t.visits))
	return true
}

// mix adds words to a hash. The multiplier is from the finalizer of MurmurHash3.
func mix(hash uint64, words ...uint64) uint64 {
	for _, word := range words {
		hash = (hash^hash>>33)*0xff51afd7ed558ccd + word
	}
	return hash
}

func isSubset(a, b []uint64) bool {
	for i, word := range a {
		if word&^b[i] != 0 {
			return false
		}
	}
	return true
}
