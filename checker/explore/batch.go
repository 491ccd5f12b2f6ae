package explore

import (
	"slices"

	"quorumlab/checker/explore/internal/fingerprint"
)

// Batch collects the states that an Expander generates. For each state, the Expander calls Reserve,
// fills in the words, and calls Add.
type Batch struct {
	width     int
	seed      uint64
	canonical func(state []uint32)

	// words holds the successors, one after the other.
	words []uint32
	// fingerprints holds the fingerprint of each successor.
	fingerprints []uint64
	// secondHashes holds the other 64 bits of each fingerprint, if fingerprints are wide.
	secondHashes []uint64
	// parentLinks holds the parent link of each successor.
	parentLinks []uint64
	// parents holds the index of each successor's parent in its block, if trackParents is set.
	parents []uint32
	// labels holds the label of each successor, if keepLabels is set.
	labels []Label
	// footprints holds the footprint of each step, if keepLabels is set.
	footprints []footprint
	// discharged holds the fairness obligations that each step discharges, if keepLabels is set.
	discharged []uint64

	// useSleepSets is true if the search keeps sleep sets.
	useSleepSets bool
	// actorsToExpand is the set of actors whose steps Add accepts.
	actorsToExpand uint32
	// parentSleepSet is the sleep set of the state that is being expanded.
	parentSleepSet uint32
	// sleepSets holds the sleep set of each successor.
	sleepSets []uint32
	// nextFootprint is the footprint that SetActor declared for the next successor.
	nextFootprint footprint
	// nextDischarged holds the obligations that SetDischarged declared for the next successor.
	nextDischarged uint64

	wide, keepLabels bool
	// needsActors is true if the footprints of steps are used.
	needsActors bool
	// trackParents is true under partial-order reduction, whose cycle proviso needs each
	// successor's parent.
	trackParents bool
	// parentID identifies the state that is being expanded.
	parentID stateID
	// parent is the index of that state in its block.
	parent uint32
	// nextIndex is the successor index that the next successor gets.
	nextIndex uint32
	count     int
	kinds     [256]uint64

	// discoveries lists the expanded states that match a property without an earlier discovery.
	discoveries []discovery
	// terminal counts the expanded states that have no successor.
	terminal uint64

	// reduced lists the parents for which only a persistent set was explored.
	reduced []uint32
	// hasNewSuccessor is 1 for each parent that has a successor in the next level.
	hasNewSuccessor []uint32

	// order lists the successors by shard. Those of shard g are
	// order[shardStart[g]:shardStart[g+1]].
	order []uint32
	// sortedFingerprints holds the fingerprints in that order. Insertion replaces each with an
	// insertOutcome.
	sortedFingerprints []uint64
	// sortedLinks holds the parent links in that order.
	sortedLinks []uint64
	shardStart  [shardCount + 1]uint32
	isSorted    bool
}

// initialBatchCapacity is a batch's initial capacity, in successors.
const initialBatchCapacity = 64

// newBatch returns an empty batch for states of the given number of words. If canonical is not nil,
// Add applies it to every state.
func newBatch(width int, o *Options, canonical func([]uint32)) *Batch {
	return &Batch{
		width: width, seed: o.Seed, wide: o.WideFingerprints, canonical: canonical, nextFootprint: globalFootprint, actorsToExpand: allActors,
		words: make([]uint32, 0, initialBatchCapacity*width), fingerprints: make([]uint64, 0, initialBatchCapacity),
		parentLinks: make([]uint64, 0, initialBatchCapacity), trackParents: o.PartialOrder,
	}
}

// reset empties the batch but keeps the counts per kind.
func (b *Batch) reset() {
	b.words, b.fingerprints, b.secondHashes = b.words[:0], b.fingerprints[:0], b.secondHashes[:0]
	b.parentLinks, b.parents, b.sleepSets = b.parentLinks[:0], b.parents[:0], b.sleepSets[:0]
	b.labels, b.footprints, b.discharged, b.nextDischarged = b.labels[:0], b.footprints[:0], b.discharged[:0], 0
	b.discoveries, b.terminal = b.discoveries[:0], 0
	b.count, b.isSorted, b.parent, b.nextIndex = 0, false, 0, 0
}

// beginParent starts the successors of the state with the given index in its block.
func (b *Batch) beginParent(parent int) { b.parent, b.nextIndex = uint32(parent), 0 }

// Reserve returns the space for the next successor. The caller must set every word and then call
// Add.
func (b *Batch) Reserve() []uint32 {
	end := len(b.words) + b.width
	if end > cap(b.words) {
		grown := make([]uint32, len(b.words), max(end+end/2, initialBatchCapacity*b.width))
		copy(grown, b.words)
		b.words = grown
	}
	return b.words[end-b.width : end : end]
}

// Add adds the successor that the caller has written into the space from Reserve. The label
// identifies the step that leads to it.
func (b *Batch) Add(label Label) {
	successor := b.words[len(b.words) : len(b.words)+b.width]
	if b.canonical != nil {
		b.canonical(successor)
	}
	hash := fingerprint.Hash(successor, b.seed)
	if hash == 0 {
		hash = 1 // 0 marks an empty slot
	}
	owner := globalFootprint
	if b.needsActors {
		owner = b.takeFootprint()
	}
	if b.useSleepSets && !b.admitStep(owner) {
		b.nextIndex++
		return
	}
	if b.wide {
		b.secondHashes = append(b.secondHashes, fingerprint.SecondHash(successor, b.seed))
	}
	if b.keepLabels {
		b.labels, b.footprints, b.discharged = append(b.labels, label), append(b.footprints, owner), append(b.discharged, b.nextDischarged)
		b.nextDischarged = 0
	}
	b.words = b.words[:len(b.words)+b.width]
	b.fingerprints = append(b.fingerprints, hash)
	b.parentLinks = append(b.parentLinks, b.parentID.link(b.nextIndex))
	if b.trackParents {
		b.parents = append(b.parents, b.parent)
	}
	b.nextIndex++
	b.count++
	b.kinds[label&0xff]++
}

// state returns the i'th successor.
func (b *Batch) state(i int) []uint32 { return b.words[i*b.width : (i+1)*b.width] }

// sortByShard sorts the successors by the shard of their fingerprints, with a stable counting sort.
// A second call does nothing.
func (b *Batch) sortByShard() {
	if b.isSorted {
		return
	}
	b.isSorted = true
	b.shardStart = [shardCount + 1]uint32{}
	for _, hash := range b.fingerprints {
		b.shardStart[hash>>shardShift+1]++
	}
	for g := range shardCount {
		b.shardStart[g+1] += b.shardStart[g]
	}
	if cap(b.order) < b.count {
		b.order = make([]uint32, b.count, cap(b.fingerprints))
		b.sortedFingerprints = make([]uint64, b.count, cap(b.fingerprints))
		b.sortedLinks = make([]uint64, b.count, cap(b.fingerprints))
	}
	b.order, b.sortedFingerprints, b.sortedLinks = b.order[:b.count], b.sortedFingerprints[:b.count], b.sortedLinks[:b.count]
	next := b.shardStart
	for i, hash := range b.fingerprints {
		g := hash >> shardShift
		at := next[g]
		next[g]++
		b.order[at], b.sortedFingerprints[at], b.sortedLinks[at] = uint32(i), hash, b.parentLinks[i]
	}
}

// addInitial fills the batch with the initial states, which do not count as steps.
func (b *Batch) addInitial(e Expander) {
	e.Initial(b)
	b.kinds = [256]uint64{}
}

// Len returns the number of successors.
func (b *Batch) Len() int { return b.count }

// HasChange reports whether any successor with an index of at least from differs from the given
// state.
func (b *Batch) HasChange(from int, state []uint32) bool {
	for i := from; i < b.count; i++ {
		if !slices.Equal(b.state(i), state) {
			return true
		}
	}
	return false
}

func (b *Batch) bytes() uint64 {
	return uint64(4*(cap(b.words)+cap(b.parents)+cap(b.order)+cap(b.sleepSets)) +
		8*(cap(b.fingerprints)+cap(b.parentLinks)+cap(b.secondHashes)+cap(b.sortedFingerprints)+cap(b.sortedLinks)+cap(b.labels)))
}

// NeedsActors reports whether the search uses the arguments of SetActor. If not, an Expander can
// skip computing them.
func (b *Batch) NeedsActors() bool { return b.needsActors }
