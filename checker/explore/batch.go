package explore

import (
	"slices"

	"quorumlab/checker/explore/internal/fingerprint"
)

// Batch is the buffer into which a model writes the initial or successor states that it generates.
// For each state, the model calls Reserve, fills in the returned slice, and calls Add.
type Batch struct {
	// width is the number of uint32 values in one state.
	width int
	// seed is the seed of the hash function that computes a state's fingerprint.
	seed uint64
	// canonical, if not nil, rewrites a state to its representative under symmetry reduction.
	canonical func(state []uint32)

	// words holds the successors, one after the other.
	words []uint32
	// fingerprints holds the fingerprint of each successor, once hashStates has been called.
	fingerprints []uint64
	// parentLinks records for each successor which state it came from, and which of that state's
	// successors it is.
	parentLinks []uint64
	// labels holds, for each successor, the model's identifier of the transition that leads to it.
	// It is filled only if keepLabels is set.
	labels []Label
	// discharged holds, for each step, a bit mask of the fairness constraints that the step
	// fulfills (see Fair). It is filled only if keepLabels is set.
	discharged []uint64

	// nextDischarged is a bit mask of the fairness constraints that the next added transition
	// fulfills.
	nextDischarged uint64

	// keepLabels is true if Add also records which transition led to each successor.
	keepLabels bool
	// parentID identifies the state that is being expanded.
	parentID stateID
	// nextIndex is the position that the next successor gets among the successors of its parent.
	nextIndex uint32
	// count is the number of successors in the buffer.
	count int
	// kinds counts the generated transitions, indexed by Label.Kind.
	kinds [256]uint64

	// discoveries lists the expanded states that are the first to violate an invariant or to
	// satisfy a reachability goal.
	discoveries []discovery
	// terminal counts the expanded states that have no successor.
	terminal uint64

	// recent, if not nil, holds the fingerprints of earlier successors. It is kept when the buffer is
	// emptied.
	recent *recentFingerprints
	// candidates lists the indexes of the successors that must be looked up in the visited set: all
	// of them, except duplicates that were found in recent.
	candidates []uint32
	// order lists the candidates, sorted by the shard of the visited set to which they
	// belong. Those of shard g are order[shardStart[g]:shardStart[g+1]].
	order []uint32
	// sortedFingerprints holds the successors' fingerprints, sorted by shard of the visited set.
	// Insertion into that set overwrites each fingerprint with an insertOutcome, which says whether
	// the state must be expanded.
	sortedFingerprints []uint64
	// sortedLinks holds the elements of parentLinks, sorted by shard.
	sortedLinks []uint64
	shardStart  [shardCount + 1]uint32
	isSorted    bool
}

// recentFingerprints is a direct-mapped cache of fingerprints. States that are expanded one after the
// other share most of their successors, because independent steps commute. A duplicate that is found
// here costs no access to the visited set, which is too large for the processor's caches.
type recentFingerprints [1 << 15]uint64

// initialBatchCapacity is the number of successor states for which a new successor buffer has room.
const initialBatchCapacity = 64

// newBatch returns an empty batch for states of stateLen words, which it hashes with the given seed.
func newBatch(stateLen int, seed uint64) *Batch {
	return &Batch{
		width: stateLen, seed: seed,
		words: make([]uint32, 0, initialBatchCapacity*stateLen), fingerprints: make([]uint64, 0, initialBatchCapacity),
		parentLinks: make([]uint64, 0, initialBatchCapacity),
	}
}

// reset empties this buffer of successor states. It keeps the running count of generated
// transitions of each kind.
func (b *Batch) reset() {
	b.words, b.fingerprints, b.parentLinks = b.words[:0], b.fingerprints[:0], b.parentLinks[:0]
	b.labels, b.discharged, b.nextDischarged = b.labels[:0], b.discharged[:0], 0
	b.discoveries, b.terminal = b.discoveries[:0], 0
	b.count, b.isSorted, b.nextIndex = 0, false, 0
}

// beginParent tells the buffer that the states added next are the successors of the given state.
func (b *Batch) beginParent(id stateID) { b.parentID, b.nextIndex = id, 0 }

// Reserve returns the slice into which the caller writes the next successor state. The caller must
// set every element and then call Add.
func (b *Batch) Reserve() []uint32 {
	end := len(b.words) + b.width
	if end > cap(b.words) {
		grown := make([]uint32, len(b.words), max(end+end/2, initialBatchCapacity*b.width))
		copy(grown, b.words)
		b.words = grown
	}
	return b.words[end-b.width : end : end]
}

// Add appends the successor state that the caller has written into the slice returned by Reserve.
// label is a number, chosen by the model, that identifies the step leading to this state.
func (b *Batch) Add(label Label) {
	if b.canonical != nil {
		b.canonical(b.words[len(b.words) : len(b.words)+b.width])
	}
	if b.keepLabels {
		b.labels = append(b.labels, label)
		b.discharged = append(b.discharged, b.nextDischarged)
		b.nextDischarged = 0
	}
	b.words = b.words[:len(b.words)+b.width]
	b.parentLinks = append(b.parentLinks, b.parentID.link(b.nextIndex))
	b.nextIndex++
	b.count++
	b.kinds[label&0xff]++
}

// hashStates computes the fingerprints of all successors. Add does not do that, because a processor
// stalls when it reads as one word what the model has just written as two.
func (b *Batch) hashStates() {
	b.fingerprints = slices.Grow(b.fingerprints[:0], b.count)[:b.count]
	fingerprint.HashAll(b.fingerprints, b.words, b.width, b.seed)
}

// state returns the i'th successor state in this buffer.
func (b *Batch) state(i int) []uint32 { return b.words[i*b.width : (i+1)*b.width] }

// sortByShard groups the buffered states by the shard of the visited set to which their hashes
// belong, so that shards can be filled in parallel. The sort is stable, and a second call does
// nothing.
func (b *Batch) sortByShard() {
	if b.isSorted {
		return
	}
	b.isSorted = true
	b.hashStates()
	if cap(b.order) < b.count {
		b.candidates = make([]uint32, b.count, cap(b.fingerprints))
		b.order = make([]uint32, b.count, cap(b.fingerprints))
		b.sortedFingerprints = make([]uint64, b.count, cap(b.fingerprints))
		b.sortedLinks = make([]uint64, b.count, cap(b.fingerprints))
	}
	b.selectCandidates()
	b.shardStart = [shardCount + 1]uint32{}
	for _, i := range b.candidates {
		b.shardStart[b.fingerprints[i]>>shardShift+1]++
	}
	for g := range shardCount {
		b.shardStart[g+1] += b.shardStart[g]
	}
	n := len(b.candidates)
	b.order, b.sortedFingerprints, b.sortedLinks = b.order[:n], b.sortedFingerprints[:n], b.sortedLinks[:n]
	next := b.shardStart
	for _, i := range b.candidates {
		hash := b.fingerprints[i]
		g := hash >> shardShift
		at := next[g]
		next[g]++
		b.order[at], b.sortedFingerprints[at], b.sortedLinks[at] = i, hash, b.parentLinks[i]
	}
}

// remember adds a visited state to b.recent, so that steps which lead back to it are dropped early.
func (b *Batch) remember(visited []uint32) {
	if b.recent != nil {
		hash := fingerprint.Hash(visited, b.seed)
		b.recent[hash%uint64(len(b.recent))] = hash
	}
}

// selectCandidates fills b.candidates, which must have room for all successors. The first occurrence
// of a state is always a candidate, so the results of the search do not depend on b.recent.
func (b *Batch) selectCandidates() {
	candidates, recent := b.candidates[:b.count], b.recent
	if recent == nil {
		for i := range candidates {
			candidates[i] = uint32(i)
		}
		b.candidates = candidates
		return
	}
	n := 0
	for i, hash := range b.fingerprints {
		slot := &recent[hash%uint64(len(recent))]
		candidates[n] = uint32(i)
		difference := *slot ^ hash
		n += int((difference | -difference) >> 63) // It adds 1 if they differ, without an unpredictable branch.
		*slot = hash
	}
	b.candidates = candidates[:n]
}

// addInitial fills this buffer with a model's initial states, which e generates. They are not
// counted as generated transitions.
func (b *Batch) addInitial(e Expander) {
	e.Initial(b)
	b.kinds = [256]uint64{}
}

// bytes returns the memory that this buffer of successor states uses.
func (b *Batch) bytes() uint64 {
	recent := 0
	if b.recent != nil {
		recent = 8 * len(b.recent)
	}
	return uint64(recent + 4*(cap(b.words)+cap(b.candidates)+cap(b.order)) +
		8*(cap(b.fingerprints)+cap(b.parentLinks)+cap(b.sortedFingerprints)+cap(b.sortedLinks)+cap(b.labels)))
}
