package explore

import "math/bits"

// The visited states are divided into groups by the highest bits of their fingerprints.
// Only one worker handles a group at a time.
const (
	groupBits  = 6
	groupCount = 1 << groupBits
	groupShift = 64 - groupBits
)

// table is a set of fingerprints: open addressing with linear probing. Its slots lie in
// segments that never move and are never freed, so a table grows in place: it never holds
// two copies, and gets each page from the system once. Probes never wrap around: the last
// ones continue past the home slots.
type table struct {
	slots  []*segment
	second []*segment // 64 bits more of each, if the table is wide
	number []*segment // a number of each, if the table is numbered
	homes  int        // the slots at which searches begin
	used   int
	limit  int // it grows when so many are used
	stash  []stashed

	wide, numbered bool
}

// segment is a run of slots.
type segment [segmentSlots]uint64

const (
	segmentBits  = 6
	segmentSlots = 1 << segmentBits
	segmentMask  = segmentSlots - 1
)

// stashed is an entry between its old slot and its new one.
type stashed struct {
	print, second, number uint64
	home                  int
}

// A table grows by a fraction of its size when it is four-fifths full, so that it is never
// less than three-fifths full.
const (
	tableGrowth = 4
	tailSlots   = segmentSlots / 4
)

// home returns the slot at which the probe for a fingerprint begins. At any table size, a
// greater fingerprint never has an earlier home.
func (t *table) home(print uint64) int {
	high, _ := bits.Mul64(print<<groupBits, uint64(t.homes))
	return int(high)
}

func (t *table) slot(at int) *uint64 { return in(t.slots, at) }

func in(column []*segment, at int) *uint64 { return &column[at>>segmentBits][at&segmentMask] }

// grow makes room for at least one more.
func (t *table) grow() {
	before := len(t.slots)
	for range 1 + before/tableGrowth {
		t.extend()
	}
	t.homes = len(t.slots)*segmentSlots - tailSlots
	t.limit = t.homes * 4 / 5
	// All entries move up, starting from the last slot. One that would move less far than
	// its current distance from home waits until its new home is reached.
	t.stash = t.stash[:0]
	for number := before - 1; number >= 0; number-- {
		segment := t.slots[number]
		for i := segmentMask; i >= 0; i-- {
			at := number<<segmentBits | i
			print := segment[i]
			if print != 0 {
				segment[i] = 0
				moved := stashed{print: print, home: t.home(print)}
				if t.wide {
					moved.second = *in(t.second, at)
				}
				if t.numbered {
					moved.number = *in(t.number, at)
				}
				if len(t.stash) == 0 && moved.home >= at {
					t.settle(moved)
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

// unstash settles entries whose home is this slot or later.
func (t *table) unstash(at int) {
	kept := t.stash[:0]
	for _, moved := range t.stash {
		if moved.home >= at {
			t.settle(moved)
		} else {
			kept = append(kept, moved)
		}
	}
	t.stash = kept
}

// extend adds slots behind the last.
func (t *table) extend() {
	t.slots = append(t.slots, new(segment))
	if t.wide {
		t.second = append(t.second, new(segment))
	}
	if t.numbered {
		t.number = append(t.number, new(segment))
	}
}

// end returns the number of slots.
func (t *table) end() int { return len(t.slots) * segmentSlots }

// settle puts an entry known to be new into the first free slot at or after its home.
func (t *table) settle(moved stashed) {
	at := moved.home
	for ; *t.slot(at) != 0; at++ {
		if at+1 == t.end() {
			t.extend()
		}
	}
	*t.slot(at) = moved.print
	if t.wide {
		*in(t.second, at) = moved.second
	}
	if t.numbered {
		*in(t.number, at) = moved.number
	}
}

// insert adds a fingerprint, with 64 more bits if the table is wide. It returns its slot,
// valid until the next insertion, and whether it is new.
func (t *table) insert(print, second uint64) (at int, fresh bool) {
	if t.used >= t.limit {
		t.grow()
	}
	for at = t.home(print); ; at++ {
		if at == t.end() {
			t.extend()
		}
		switch slot := t.slot(at); {
		case *slot == 0:
			*slot = print
			if t.wide {
				*in(t.second, at) = second
			}
			t.used++
			return at, true
		case *slot == print && (!t.wide || *in(t.second, at) == second):
			return at, false
		}
	}
}

// visit inserts the fingerprint of a successor.
func (t *table) visit(b *Batch, at int) (slot int, fresh bool) {
	var second uint64
	if t.wide {
		second = b.second[at]
	}
	return t.insert(b.prints[at], second)
}

// insertEach is insert for many; it appends the indexes of the new fingerprints to fresh,
// and replaces the others with 0.
func (t *table) insertEach(prints []uint64, fresh []uint32) []uint32 {
next:
	for i, print := range prints {
		if t.used >= t.limit {
			t.grow()
		}
		for at := t.home(print); ; at++ {
			if at == t.end() {
				t.extend()
			}
			switch slot := t.slot(at); *slot {
			case print:
				prints[i] = 0
				continue next
			case 0:
				*slot = print
				t.used++
				fresh = append(fresh, uint32(i))
				continue next
			}
		}
	}
	return fresh
}

// touch prefetches the slots at which probes begin, all at once, so that they are already
// on their way from memory when needed one by one.
func (t *table) touch(prints []uint64) uint64 {
	var sum uint64
	if len(t.slots) == 0 {
		return 0
	}
	for _, print := range prints {
		sum += *t.slot(t.home(print))
	}
	return sum
}

func (t *table) bytes() uint64 {
	const segmentBytes = 8*segmentSlots + 8 // and the pointer to it
	return segmentBytes * uint64(len(t.slots)+len(t.second)+len(t.number))
}
