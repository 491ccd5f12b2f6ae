package explore

import "math/bits"

// The set of visited states is divided into shardCount shards by the highest bits of each state's
// hash, so that workers can insert in parallel.
const (
	shardBits  = 6
	shardCount = 1 << shardBits
	shardShift = 64 - shardBits
)

// fingerprintTable is a set of state hashes (fingerprints), with open addressing and linear
// probing. Its slots lie in segments that never move, so the table grows in place and never holds
// two copies. Probes do not wrap around, but continue into extra slots at the end.
type fingerprintTable struct {
	slots []*segment
	// secondHashes holds the other half of each fingerprint, if fingerprints have 128 bits.
	secondHashes []*segment
	// numbers holds the number of each fingerprint's state, if the field numbered is set.
	numbers []*segment
	// homeSlots is the number of slots at which a probe can begin.
	homeSlots int
	used      int
	// limit is the number of used slots at which the table grows.
	limit int
	// stash holds the entries that wait to be reinserted while the table grows.
	stash []movingEntry

	// wide is true if fingerprints have 128 bits. numbered is true if the table stores a state
	// number with each fingerprint.
	wide, numbered bool
}

// segment is a fixed-size array of hash table slots. The table of visited states grows by adding
// segments, so that it is never copied.
type segment [segmentSlots]uint64

// These constants give the number of slots in one segment of the hash table, and split a slot's
// index into a segment and an offset.
const (
	segmentBits  = 6
	segmentSlots = 1 << segmentBits
	segmentMask  = segmentSlots - 1
)

// movingEntry is a hash table entry that has been removed from its old slot while the table grows,
// and not yet put into its new slot.
type movingEntry struct {
	// hash is a visited state's fingerprint, and second is its other half if fingerprints have 128
	// bits. number is the state's number, if the table stores such numbers.
	hash, second, number uint64
	// home is the slot of the grown table at which linear probing for this entry begins.
	home int
}

// These constants tune the hash table of visited states. When it is four-fifths full, it grows by
// about 1/tableGrowth of its size. Its last tailSlots slots only take the overflow of probes that
// began earlier.
//
// A table of fewer than smallTableSegments segments doubles instead, as soon as it is half full. That
// shortens the probes and moves each entry less often, and costs less than 32 MB for all shards.
const (
	smallTableSegments = 1 << 10
	tableGrowth        = 4
	tailSlots          = segmentSlots / 4
)

// home returns the slot at which linear probing for a hash begins. The mapping preserves order at
// every table size: if a < b, then home(a) <= home(b).
func (t *fingerprintTable) home(hash uint64) int {
	high, _ := bits.Mul64(hash<<shardBits, uint64(t.homeSlots))
	return int(high)
}

// slot returns a pointer to the hash table slot with the given index.
func (t *fingerprintTable) slot(at int) *uint64 { return slotIn(t.slots, at) }

// slotIn returns a pointer to the slot with the given index, in a hash table that is stored as a
// list of fixed-size arrays.
func slotIn(segments []*segment, at int) *uint64 { return &segments[at>>segmentBits][at&segmentMask] }

// grow enlarges the table (see tableGrowth), and moves the entries to their new slots in place.
func (t *fingerprintTable) grow() {
	before := len(t.slots)
	isSmall := before < smallTableSegments
	added := 1 + before/tableGrowth
	if isSmall {
		added = max(1, before)
	}
	for range added {
		t.extend()
	}
	t.homeSlots = len(t.slots)*segmentSlots - tailSlots
	t.limit = t.homeSlots * 4 / 5
	if len(t.slots) < smallTableSegments {
		t.limit = t.homeSlots / 2
	}
	// The entries move to higher slots, starting with the last. An entry whose new home is below
	// its current slot waits in the stash until the scan has passed that home.
	t.stash = t.stash[:0]
	for number := before - 1; number >= 0; number-- {
		segment := t.slots[number]
		for i := segmentMask; i >= 0; i-- {
			at := number<<segmentBits | i
			hash := segment[i]
			if hash != 0 {
				segment[i] = 0
				moved := movingEntry{hash: hash, home: t.home(hash)}
				if t.wide {
					moved.second = *slotIn(t.secondHashes, at)
				}
				if t.numbered {
					moved.number = *slotIn(t.numbers, at)
				}
				if len(t.stash) == 0 && moved.home >= at {
					t.reinsert(moved)
					continue
				}
				t.stash = append(t.stash, moved)
			}
			if len(t.stash) > 0 {
				t.unstash(at)
			}
		}
	}
}

// unstash puts back into the hash table some of the entries that were set aside while the table
// grows. It reinserts every such entry whose hash now maps to a slot with an index of at least
// minSlot.
func (t *fingerprintTable) unstash(minSlot int) {
	kept := t.stash[:0]
	for _, moved := range t.stash {
		if moved.home >= minSlot {
			t.reinsert(moved)
		} else {
			kept = append(kept, moved)
		}
	}
	t.stash = kept
}

// extend grows this hash table of visited states by one segment, a fixed-size block of empty slots.
func (t *fingerprintTable) extend() {
	t.slots = append(t.slots, new(segment))
	if t.wide {
		t.secondHashes = append(t.secondHashes, new(segment))
	}
	if t.numbered {
		t.numbers = append(t.numbers, new(segment))
	}
}

// slotCount returns the number of slots, used or empty, in this hash table of visited states.
func (t *fingerprintTable) slotCount() int { return len(t.slots) * segmentSlots }

// reinsert puts back an entry that was taken out while the table grows. It uses the first free slot
// on the entry's probe sequence.
func (t *fingerprintTable) reinsert(moved movingEntry) {
	at := moved.home
	for ; *t.slot(at) != 0; at++ {
		if at+1 == t.slotCount() {
			t.extend()
		}
	}
	*t.slot(at) = moved.hash
	if t.wide {
		*slotIn(t.secondHashes, at) = moved.second
	}
	if t.numbered {
		*slotIn(t.numbers, at) = moved.number
	}
}

// insert adds a state's hash to the table. secondHash is the other half of a 128-bit hash, if the
// table uses those. It returns the index of the slot, which is valid until the next insertion, and
// whether the hash is new.
func (t *fingerprintTable) insert(hash, secondHash uint64) (at int, isNew bool) {
	if t.used >= t.limit {
		t.grow()
	}
	for at = t.home(hash); ; at++ {
		if at == t.slotCount() {
			t.extend()
		}
		switch slot := t.slot(at); {
		case *slot == 0:
			*slot = hash
			if t.wide {
				*slotIn(t.secondHashes, at) = secondHash
			}
			t.used++
			return at, true
		case *slot == hash && (!t.wide || *slotIn(t.secondHashes, at) == secondHash):
			return at, false
		}
	}
}

// insertEach inserts 64-bit hashes into the table, and overwrites with 0 each element of hashes
// that was already present. It appends the indexes of the other elements to newIndexes, and returns
// the extended slice.
func (t *fingerprintTable) insertEach(hashes []uint64, newIndexes []uint32) []uint32 {
next:
	for i, hash := range hashes {
		if t.used >= t.limit {
			t.grow()
		}
		for at := t.home(hash); ; at++ {
			if at == t.slotCount() {
				t.extend()
			}
			switch slot := t.slot(at); *slot {
			case hash:
				hashes[i] = 0
				continue next
			case 0:
				*slot = hash
				t.used++
				newIndexes = append(newIndexes, uint32(i))
				continue next
			}
		}
	}
	return newIndexes
}

// prefetch reads the slots at which the probes for the given hashes begin, so that the memory
// accesses overlap before the insertions need them. The returned sum only keeps the compiler from
// removing the reads.
func (t *fingerprintTable) prefetch(hashes []uint64) uint64 {
	var sum uint64
	if len(t.slots) == 0 {
		return 0
	}
	for _, hash := range hashes {
		sum += *t.slot(t.home(hash))
	}
	return sum
}

// bytes returns the memory that the table uses.
func (t *fingerprintTable) bytes() uint64 {
	const segmentBytes = 8*segmentSlots + 8 // and the pointer to it
	return segmentBytes * uint64(len(t.slots)+len(t.secondHashes)+len(t.numbers))
}
