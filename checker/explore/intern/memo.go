package intern

import (
	"math/bits"
	"sync/atomic"
	"unsafe"

	"quorumlab/checker/explore/internal/fingerprint"
)

// Memo remembers a number for a pair of numbers. Reading it takes no lock, so
// that workers do not wait for each other over what is already known. Its zero
// value is empty.
type Memo struct {
	current atomic.Pointer[memoTable]
	_       CacheLinePad
	writing SpinLock
	used    int
	_       CacheLinePad
}

// memoTable is open addressing.
type memoTable []memoSlot

// memoSlot stores key and value together: a lookup mostly waits for memory, and this way
// only once. The value is written before the key.
type memoSlot struct {
	key   atomic.Uint64
	value uint32
}

const memoMin = 64

func memoKey(a, b uint32) uint64 { return (uint64(a)<<32 | uint64(b)) + 1 }

// memoLine is how many slots share a line of the processor's cache.
const memoLine = 4

// find returns the slot of a key, or the free slot where it would go. Entries with the same
// first number are usually read together, so as many as fit share a line chosen by that
// number; the rest go anywhere.
func (t memoTable) find(key uint64) (slot *memoSlot, known bool) {
	at := int(fingerprint.Fold(key>>32, fingerprint.KeyB)) & (len(t) - memoLine)
	for probed := 1; ; probed++ {
		slot := &t[at]
		switch slot.key.Load() {
		case key:
			return slot, true
		case 0:
			return slot, false
		}
		at = (at + 1) & (len(t) - 1)
		if probed == memoLine {
			at = int(fingerprint.Fold(key, fingerprint.KeyB)) & (len(t) - 1)
		}
	}
}

// Get returns what is remembered for a pair.
func (m *Memo) Get(a, b uint32) (uint32, bool) {
	t := m.current.Load()
	if t == nil {
		return 0, false
	}
	slot, known := t.find(memoKey(a, b))
	if !known {
		return 0, false
	}
	return slot.value, true
}

// Put stores a number for a pair. Two calls for one pair store the same number. The two
// numbers of a pair are never both the maximum.
func (m *Memo) Put(a, b, value uint32) {
	m.writing.Lock()
	defer m.writing.Unlock()
	t := m.current.Load()
	if t == nil || 3*(m.used+1) > 2*len(*t) {
		t = t.grown()
		m.current.Store(t)
	}
	key := memoKey(a, b)
	if slot, known := t.find(key); !known {
		slot.value = value
		slot.key.Store(key)
		m.used++
	}
}

// GetOrCompute returns what is remembered for a pair; if nothing is, it is computed and remembered.
func (m *Memo) GetOrCompute(a, b uint32, compute func() uint32) uint32 {
	value, known := m.Get(a, b)
	if !known {
		value = compute()
		m.Put(a, b, value)
	}
	return value
}

func (t *memoTable) grown() *memoTable {
	if t == nil {
		next := make(memoTable, memoMin)
		return &next
	}
	next := make(memoTable, 2*len(*t))
	for i := range *t {
		before := &(*t)[i]
		if key := before.key.Load(); key != 0 {
			slot, _ := next.find(key)
			slot.value = before.value
			slot.key.Store(key)
		}
	}
	return &next
}

// Bytes returns the size of the memo.
func (m *Memo) Bytes() uint64 {
	if t := m.current.Load(); t != nil {
		return uint64(unsafe.Sizeof(memoSlot{})) * uint64(len(*t))
	}
	return 0
}

// Arena holds items that never move and are named by number. Workers may read
// an item that another has added, once they know its number. Its zero value is
// empty; Add is for one goroutine at a time.
//
// Each piece is twice as big as the previous one, so a small arena takes little memory and
// a big one has few pieces.
type Arena[T any] struct {
	pieces [arenaPieces][]T
	_      CacheLinePad
	count  int
	_      CacheLinePad
}

const (
	arenaBits   = 4 // the first piece has 1<<arenaBits items
	arenaPieces = 32 - arenaBits
)

// arenaPlace returns the piece of an item, and its place in it.
func arenaPlace(number uint32) (piece int, at uint32) {
	piece = bits.Len32(number>>arenaBits+1) - 1
	return piece, number - (1<<piece-1)<<arenaBits
}

// At returns an item.
func (a *Arena[T]) At(number uint32) *T {
	piece, at := arenaPlace(number)
	return &a.pieces[piece][at]
}

// Add adds an item, which has the zero value until the caller fills it.
func (a *Arena[T]) Add() (number uint32, item *T) {
	number = uint32(a.count)
	piece, at := arenaPlace(number)
	if at == 0 {
		a.pieces[piece] = make([]T, 1<<(piece+arenaBits))
	}
	a.count++
	return number, &a.pieces[piece][at]
}

// Len returns the number of items.
func (a *Arena[T]) Len() int { return a.count }

// Bytes returns the size of its pieces. Do not call it during an Add.
func (a *Arena[T]) Bytes() uint64 {
	if a.count == 0 {
		return 0
	}
	last, _ := arenaPlace(uint32(a.count - 1))
	return (2<<last - 1) << arenaBits * uint64(unsafe.Sizeof(*new(T)))
}
