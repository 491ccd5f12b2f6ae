package linearizability

import "slices"

// duesPerTable is the number of values of position.due that share a table of visits. A search stays
// long in one period of a history, and a small table stays in the processor's cache.
const duesPerTable = 8

// unhashedVisitsMax is how many states a position must have had before a slow hash is worth its time.
const unhashedVisitsMax = 8

// visitTable holds positions that a search has reached, with their states.
type visitTable[S any] struct {
	// slots is a hash table with linear probing, and is at most half full. A map would need two lookups for a new visit.
	slots  []slot
	visits []visit[S]
	// sets holds the sets spare and explained of each visit.
	sets []uint64
}

type slot struct {
	hash uint64
	// last is 1 + the index of the last visit with the hash, or 0 if the slot is free.
	last int32
}

type visit[S any] struct {
	states []S
	// previous is 1 + the index of the previous visit with the same hash, or 0.
	previous, due int32
}

// recordVisit records the current position with the given states, and returns the copy of them that it
// keeps. isNew is false if an earlier visit makes this one needless, or if the budget is exhausted.
func (s *search[S, I, O]) recordVisit(set stateSet[S]) (kept stateSet[S], isNew bool) {
	t, words := &s.visited[s.due/duesPerTable], len(s.spare)
	hash := mix(mix(set.hash, uint64(s.due)), s.explained...)
	if !s.prunes {
		hash = mix(hash, s.spare...)
	}
	if len(t.visits) == len(t.slots)/2 {
		t.grow(words)
	}
	slot := t.find(hash)
	compared, isNeedless := s.compareVisits(t, slot.last, set)
	if !isNeedless && s.model.isHashSlow && compared >= unhashedVisitsMax {
		hash = mix(hash, s.hashOf(set.states))
		slot = t.find(hash)
		_, isNeedless = s.compareVisits(t, slot.last, set)
	}
	if isNeedless || !s.spend(len(set.states)*s.model.keepingCost+2*words*stepCost) {
		return kept, false
	}
	kept = s.keep(set)
	t.visits = append(t.visits, visit[S]{kept.states, slot.last, int32(s.due)})
	t.sets = append(append(t.sets, s.spare...), s.explained...)
	slot.hash, slot.last = hash, int32(len(t.visits))
	return kept, true
}

// compareVisits reports whether the visit last, or an earlier one with its hash, makes the current one needless.
func (s *search[S, I, O]) compareVisits(t *visitTable[S], last int32, set stateSet[S]) (compared int, isNeedless bool) {
	words := len(s.spare)
	for i := last; i > 0 && !isNeedless; i = t.visits[i-1].previous {
		v, sets := &t.visits[i-1], t.sets[2*words*int(i-1):]
		if compared++; s.prunes && !isSubset(s.spare, sets) {
			continue
		}
		var hasSameStates bool
		if len(v.states) == 1 && len(set.states) == 1 { // Without a hash, this case takes most of the time.
			hasSameStates = s.model.equal(&v.states[0], &set.states[0])
		} else {
			hasSameStates = s.areEqual(stateSet[S]{v.states, set.hash}, set)
		}
		isNeedless = hasSameStates && int(v.due) == s.due && isSubset(s.spare, sets) && slices.Equal(s.explained, sets[words:2*words])
	}
	s.spend(compared * words * comparisonCost)
	return compared, isNeedless
}

// find returns the slot that has the hash, or else a free one for it.
func (t *visitTable[S]) find(hash uint64) *slot {
	for i := mix(hash, 0) >> 32; ; i++ {
		if s := &t.slots[i&uint64(len(t.slots)-1)]; s.last == 0 || s.hash == hash {
			return s
		}
	}
}

// grow doubles the room for visits, whose sets have the given number of words.
func (t *visitTable[S]) grow(words int) {
	room, old := max(len(t.visits), duesPerTable), t.slots
	t.visits, t.sets = slices.Grow(t.visits, room), slices.Grow(t.sets, 2*words*room)
	t.slots = make([]slot, 2*(len(t.visits)+room))
	for _, s := range old {
		if s.last != 0 {
			*t.find(s.hash) = s
		}
	}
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
