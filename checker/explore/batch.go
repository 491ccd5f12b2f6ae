package explore

import (
	"slices"

	"quorumlab/checker/explore/internal/fingerprint"
)

// Batch collects the successors of states. An Expander fills it: Next returns space for
// one, and Done adds it.
type Batch struct {
	width     int
	seed      uint64
	canonical func(state []uint32)

	words   []uint32    // the successors, one after the other
	prints  []uint64    // their fingerprints
	second  []uint64    // and 64 bits more, if wide
	origins []uint64    // of each: the parent's place, and how many of its siblings came before it
	parents []uint32    // of each: its parent's number in the block, if it matters
	labels  []Label     // if they are kept
	owners  []footprint // likewise
	served  []uint64    // likewise: the classes of what is owed that it serves

	// For sleep sets: the actors to expand and those asleep in the parent; those asleep in
	// each successor; and the actor of the next successor, and the actors it touches.
	sleepy       bool
	todo, asleep uint32
	sleeps       []uint32
	next         footprint
	serves       uint64 // what the next one serves

	wide, keepLabels bool
	attributing      bool  // it matters whose the steps are
	reducible        bool  // it matters which parents have been expanded in part only
	base             place // of the parent
	parent, siblings uint32
	count            int
	kinds            [256]uint64

	// The parents that hit a property that was still wanted, and how many have no successor.
	hits     []hit
	terminal uint64

	// The parents that were only partly explored, and those that have a successor yet to be
	// expanded.
	reduced, open []uint32

	// The successors ordered by group, with their fingerprints and origins: those of group
	// g are order[start[g]:start[g+1]]. Once they have been visited, each fingerprint is
	// replaced by the outcome of the visit.
	order         []uint32
	sorted, comes []uint64
	start         [groupCount + 1]uint32
	grouped       bool
}

// batchFirst is a batch's initial capacity, in successors.
const batchFirst = 64

// newBatch returns a batch for states of a width.
func newBatch(width int, o *Options, canonical func([]uint32)) *Batch {
	return &Batch{
		width: width, seed: o.Seed, wide: o.WideFingerprints, canonical: canonical, next: nobodys, todo: allActors,
		words: make([]uint32, 0, batchFirst*width), prints: make([]uint64, 0, batchFirst),
		origins: make([]uint64, 0, batchFirst), reducible: o.PartialOrder,
	}
}

// reset empties the batch but keeps the counts per kind.
func (b *Batch) reset() {
	b.words, b.prints, b.second = b.words[:0], b.prints[:0], b.second[:0]
	b.origins, b.parents, b.sleeps = b.origins[:0], b.parents[:0], b.sleeps[:0]
	b.labels, b.owners, b.served, b.serves = b.labels[:0], b.owners[:0], b.served[:0], 0
	b.hits, b.terminal = b.hits[:0], 0
	b.count, b.grouped, b.parent, b.siblings = 0, false, 0, 0
}

// from says whose successors come now.
func (b *Batch) from(parent int) { b.parent, b.siblings = uint32(parent), 0 }

// Reserve returns the room for one more successor. The caller sets every word of
// it and calls Done.
func (b *Batch) Reserve() []uint32 {
	end := len(b.words) + b.width
	if end > cap(b.words) {
		grown := make([]uint32, len(b.words), max(end+end/2, batchFirst*b.width))
		copy(grown, b.words)
		b.words = grown
	}
	return b.words[end-b.width : end : end]
}

// Add adds the successor that was written into the room.
func (b *Batch) Add(label Label) {
	room := b.words[len(b.words) : len(b.words)+b.width]
	if b.canonical != nil {
		b.canonical(room)
	}
	print := fingerprint.Hash(room, b.seed)
	if print == 0 {
		print = 1 // 0 marks an empty slot
	}
	owner := nobodys
	if b.attributing {
		owner = b.owner()
	}
	if b.sleepy && !b.awake(owner) {
		b.siblings++
		return
	}
	if b.wide {
		b.second = append(b.second, fingerprint.SecondHash(room, b.seed))
	}
	if b.keepLabels {
		b.labels, b.owners, b.served = append(b.labels, label), append(b.owners, owner), append(b.served, b.serves)
		b.serves = 0
	}
	b.words = b.words[:len(b.words)+b.width]
	b.prints = append(b.prints, print)
	b.origins = append(b.origins, b.base.origin(b.siblings))
	if b.reducible {
		b.parents = append(b.parents, b.parent)
	}
	b.siblings++
	b.count++
	b.kinds[label&0xff]++
}

// state returns the i'th successor.
func (b *Batch) state(i int) []uint32 { return b.words[i*b.width : (i+1)*b.width] }

// group sorts the successors by group, unless already sorted; the sort is stable.
func (b *Batch) group() {
	if b.grouped {
		return
	}
	b.grouped = true
	b.start = [groupCount + 1]uint32{}
	for _, print := range b.prints {
		b.start[print>>groupShift+1]++
	}
	for g := range groupCount {
		b.start[g+1] += b.start[g]
	}
	if cap(b.order) < b.count {
		b.order = make([]uint32, b.count, cap(b.prints))
		b.sorted = make([]uint64, b.count, cap(b.prints))
		b.comes = make([]uint64, b.count, cap(b.prints))
	}
	b.order, b.sorted, b.comes = b.order[:b.count], b.sorted[:b.count], b.comes[:b.count]
	next := b.start
	for i, print := range b.prints {
		g := print >> groupShift
		at := next[g]
		next[g]++
		b.order[at], b.sorted[at], b.comes[at] = uint32(i), print, b.origins[i]
	}
}

// initial fills the batch with the initial states. No step leads to them, so none
// counts as taken.
func (b *Batch) initial(e Expander) {
	e.Initial(b)
	b.kinds = [256]uint64{}
}

// Len returns the number of successors.
func (b *Batch) Len() int { return b.count }

// HasChange reports whether any successor from this index on differs from the state.
func (b *Batch) HasChange(from int, state []uint32) bool {
	for i := from; i < b.count; i++ {
		if !slices.Equal(b.state(i), state) {
			return true
		}
	}
	return false
}

func (b *Batch) bytes() uint64 {
	return uint64(4*(cap(b.words)+cap(b.parents)+cap(b.order)+cap(b.sleeps)) +
		8*(cap(b.prints)+cap(b.origins)+cap(b.second)+cap(b.sorted)+cap(b.comes)+cap(b.labels)))
}

// NeedsActors reports whether calls to By matter.
func (b *Batch) NeedsActors() bool { return b.attributing }
