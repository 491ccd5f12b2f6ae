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
	// secondHashes holds a second 64-bit hash of each successor, if the search uses 128-bit
	// fingerprints.
	secondHashes []uint64
	// parentLinks records for each successor which state it came from, and which of that state's
	// successors it is.
	parentLinks []uint64
	// parents holds, for each successor, the position of its parent among the states that are
	// expanded into this batch. It is filled only if trackParents is set.
	parents []uint32
	// labels holds, for each successor, the model's identifier of the transition that leads to it.
	// It is filled only if keepLabels is set.
	labels []Label
	// footprints holds, for each step, the process that takes it and those that it affects, if
	// keepLabels is set.
	footprints []Footprint
	// discharged holds, for each step, a bit mask of the fairness constraints that the step
	// fulfills (see Fair). It is filled only if keepLabels is set.
	discharged []uint64

	// useSleepSets is true if the search keeps sleep sets.
	useSleepSets bool
	// actorsToExpand is a bit mask of the processes whose steps Add accepts. It drops the steps of
	// the others.
	actorsToExpand uint32
	// parentSleepSet is the sleep set of the state that is being expanded.
	parentSleepSet uint32
	// sleepSets holds the sleep set of each successor.
	sleepSets []uint32
	// nextFootprint holds the process that takes the next added step and those that the step
	// affects, as SetActor declared them.
	nextFootprint Footprint
	// nextDischarged is a bit mask of the fairness constraints that the next added transition
	// fulfills.
	nextDischarged uint64

	// wide is true if the search uses 128-bit fingerprints. keepLabels is true if Add also records
	// which transition led to each successor.
	wide, keepLabels bool
	// needsActors is true if the search needs to know which process takes each step and which ones
	// the step affects.
	needsActors bool
	// trackParents is true under partial-order reduction, whose cycle proviso needs each
	// successor's parent.
	trackParents bool
	// parentID identifies the state that is being expanded.
	parentID stateID
	// parent is the position of the state that is being expanded among the states that are expanded
	// into this batch.
	parent uint32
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

	// reduced lists the positions of the parent states for which partial-order reduction explored
	// only some of the steps (a persistent set).
	reduced []uint32
	// hasNewSuccessor is 1 for each expanded state that has a successor among the states queued for
	// the next search depth.
	hasNewSuccessor []uint32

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

// newBatch returns an empty buffer for successor states, each a vector of stateLen uint32 values.
// If canonicalize is not nil, the buffer calls it to replace each added state with its
// representative under symmetry reduction.
func newBatch(stateLen int, o *Options, canonicalize func([]uint32)) *Batch {
	return &Batch{
		width: stateLen, seed: o.Seed, wide: o.WideFingerprints, canonical: canonicalize, nextFootprint: globalFootprint, actorsToExpand: allActors,
		words: make([]uint32, 0, initialBatchCapacity*stateLen), fingerprints: make([]uint64, 0, initialBatchCapacity),
		parentLinks: make([]uint64, 0, initialBatchCapacity), trackParents: o.PartialOrder,
	}
}

// reset empties this buffer of successor states. It keeps the running count of generated
// transitions of each kind.
func (b *Batch) reset() {
	b.words, b.fingerprints, b.secondHashes = b.words[:0], b.fingerprints[:0], b.secondHashes[:0]
	b.parentLinks, b.parents, b.sleepSets = b.parentLinks[:0], b.parents[:0], b.sleepSets[:0]
	b.labels, b.footprints, b.discharged, b.nextDischarged = b.labels[:0], b.footprints[:0], b.discharged[:0], 0
	b.discoveries, b.terminal = b.discoveries[:0], 0
	b.count, b.isSorted, b.parent, b.nextIndex = 0, false, 0, 0
}

// beginParent tells the buffer that the states added next are the successors of another state,
// their parent. A buffer collects the successors of several parents in turn, and parentIndex counts
// these parents from 0.
func (b *Batch) beginParent(parentIndex int) { b.parent, b.nextIndex = uint32(parentIndex), 0 }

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
	if b.canonical != nil || b.needsActors || b.keepLabels || b.trackParents {
		if !b.annotate(label) {
			b.nextIndex++
			return
		}
	}
	b.words = b.words[:len(b.words)+b.width]
	b.parentLinks = append(b.parentLinks, b.parentID.link(b.nextIndex))
	b.nextIndex++
	b.count++
	b.kinds[label&0xff]++
}

// annotate does the part of Add that only reductions and labeled graphs need. It returns false if
// the step is asleep, so that its successor is dropped.
func (b *Batch) annotate(label Label) bool {
	owner := globalFootprint
	if b.needsActors {
		owner = b.takeFootprint()
	}
	if b.useSleepSets && !b.admitStep(owner) {
		return false
	}
	if b.canonical != nil {
		b.canonical(b.words[len(b.words) : len(b.words)+b.width])
	}
	if b.keepLabels {
		b.labels, b.footprints, b.discharged = append(b.labels, label), append(b.footprints, owner), append(b.discharged, b.nextDischarged)
		b.nextDischarged = 0
	}
	if b.trackParents {
		b.parents = append(b.parents, b.parent)
	}
	return true
}

// hashStates computes the fingerprints of all successors. Add does not do that, because a processor
// stalls when it reads as one word what the model has just written as two.
func (b *Batch) hashStates() {
	b.fingerprints = slices.Grow(b.fingerprints[:0], b.count)[:b.count]
	fingerprint.HashAll(b.fingerprints, b.words, b.width, b.seed)
	if b.wide {
		b.secondHashes = b.secondHashes[:0]
		for i := range b.count {
			b.secondHashes = append(b.secondHashes, fingerprint.SecondHash(b.state(i), b.seed))
		}
	}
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

// Len returns the number of successor states in this buffer.
func (b *Batch) Len() int { return b.count }

// HasChange reports whether any successor in this buffer, from index firstIndex on, differs from
// state. A model uses it to tell whether the transitions that it just added change anything.
func (b *Batch) HasChange(firstIndex int, state []uint32) bool {
	for i := firstIndex; i < b.count; i++ {
		if !slices.Equal(b.state(i), state) {
			return true
		}
	}
	return false
}

// bytes returns the memory that this buffer of successor states uses.
func (b *Batch) bytes() uint64 {
	recent := 0
	if b.recent != nil {
		recent = 8 * len(b.recent)
	}
	return uint64(recent + 4*(cap(b.words)+cap(b.parents)+cap(b.candidates)+cap(b.order)+cap(b.sleepSets)) +
		8*(cap(b.fingerprints)+cap(b.parentLinks)+cap(b.secondHashes)+cap(b.sortedFingerprints)+cap(b.sortedLinks)+cap(b.labels)))
}

// NeedsActors reports whether the model must call SetActor for each step that it adds to b.
// SetActor says which process takes the step and which processes it affects, for partial-order
// reduction. If NeedsActors is false, the model can skip computing that.
func (b *Batch) NeedsActors() bool { return b.needsActors }
