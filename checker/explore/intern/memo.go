package intern

import (
	"math/bits"
	"sync/atomic"
	"unsafe"

	"quorumlab/checker/explore/internal/fingerprint"
)

// Memo caches a function from two numbers to a number. It is safe for concurrent use, and reading
// takes no lock. The zero value is empty.
type Memo struct {
	current atomic.Pointer[memoTable]
	_       CacheLinePad
	writing SpinLock
	used    int
	_       CacheLinePad
}

// memoTable is the hash table of a Memo. It uses open addressing, and its length is a power of two.
type memoTable []memoSlot

// memoSlot is one entry of the hash table of a memoized function. The key and the value are
// adjacent, so that a lookup causes one cache miss. The value is written before the key, so a
// reader that sees the key also sees the value.
type memoSlot struct {
	key   atomic.Uint64
	value uint32
}

// minMemoSlots is the initial number of slots in a Memo's hash table.
const minMemoSlots = 64

// memoKey packs the two arguments of a memoized function into one hash table key. It adds 1,
// because 0 marks a free slot.
func memoKey(a, b uint32) uint64 { return (uint64(a)<<32 | uint64(b)) + 1 }

// slotsPerCacheLine is how many slots of a Memo's hash table share a line of the processor's cache.
const slotsPerCacheLine = 4

// find returns the hash table slot that holds the given key, or else the free slot where the key
// belongs. The result `known` says which is the case. A key packs a pair of numbers (a, b). Pairs
// with the same first number are often read together, so probing starts in a cache line that
// depends on that number alone. If that line is full, probing continues at the hash of the whole
// key.
func (t memoTable) find(key uint64) (slot *memoSlot, known bool) {
	at := int(fingerprint.Fold(key>>32, fingerprint.KeyB)) & (len(t) - slotsPerCacheLine)
	for probed := 1; ; probed++ {
		slot := &t[at]
		switch slot.key.Load() {
		case key:
			return slot, true
		case 0:
			return slot, false
		}
		at = (at + 1) & (len(t) - 1)
		if probed == slotsPerCacheLine {
			at = int(fingerprint.Fold(key, fingerprint.KeyB)) & (len(t) - 1)
		}
	}
}

// Get returns the value that is cached for the pair (a, b), and whether there is one.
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

// Put caches a value for the pair (a, b). All calls for one pair must pass the same value, and a
// and b must not both be math.MaxUint32.
func (m *Memo) Put(a, b, value uint32) {
	m.writing.Lock()
	defer m.writing.Unlock()
	t := m.current.Load()
	if t == nil || 3*(m.used+1) > 2*len(*t) {
		t = t.doubled()
		m.current.Store(t)
	}
	key := memoKey(a, b)
	if slot, known := t.find(key); !known {
		slot.value = value
		slot.key.Store(key)
		m.used++
	}
}

// GetOrCompute returns the value that is cached for the pair (a, b). If there is none, it calls
// compute and caches the result.
func (m *Memo) GetOrCompute(a, b uint32, compute func() uint32) uint32 {
	value, known := m.Get(a, b)
	if !known {
		value = compute()
		m.Put(a, b, value)
	}
	return value
}

// doubled returns a copy of the table with twice as many slots, or a new table if t is nil.
func (t *memoTable) doubled() *memoTable {
	if t == nil {
		next := make(memoTable, minMemoSlots)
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

// Bytes returns the memory that this cache's hash table uses.
func (m *Memo) Bytes() uint64 {
	if t := m.current.Load(); t != nil {
		return uint64(unsafe.Sizeof(memoSlot{})) * uint64(len(*t))
	}
	return 0
}

// Arena is an append-only array whose items never move. Only one goroutine at a time may call Add,
// but others may meanwhile read the items whose numbers they know. The zero value is empty.
//
// Each chunk is twice as large as the previous one, so a small arena uses little memory and a large
// one has few chunks.
type Arena[T any] struct {
	chunks [arenaChunks][]T
	_      CacheLinePad
	count  int
	_      CacheLinePad
}

// These constants give the size of an Arena's first chunk, and the number of chunks, each twice as
// large as the last, that 32-bit item numbers need.
const (
	arenaBits   = 4 // The first chunk has 1<<arenaBits items.
	arenaChunks = 32 - arenaBits
)

// locateItem finds an item of an Arena, an append-only array that is allocated in chunks. Given the
// item's number, it returns the index of the chunk and the item's index within that chunk.
func locateItem(number uint32) (chunk int, at uint32) {
	chunk = bits.Len32(number>>arenaBits+1) - 1
	return chunk, number - (1<<chunk-1)<<arenaBits
}

// At returns a pointer to the item with the given number.
func (a *Arena[T]) At(number uint32) *T {
	chunk, at := locateItem(number)
	return &a.chunks[chunk][at]
}

// Add appends a zero item to the arena, and returns its number and a pointer through which the
// caller fills it in.
func (a *Arena[T]) Add() (number uint32, item *T) {
	number = uint32(a.count)
	chunk, at := locateItem(number)
	if at == 0 {
		a.chunks[chunk] = make([]T, 1<<(chunk+arenaBits))
	}
	a.count++
	return number, &a.chunks[chunk][at]
}

// Len returns the number of items.
func (a *Arena[T]) Len() int { return a.count }

// Bytes returns how many bytes the arena has allocated for its items. It must not be called
// concurrently with Arena.Add.
func (a *Arena[T]) Bytes() uint64 {
	if a.count == 0 {
		return 0
	}
	last, _ := locateItem(uint32(a.count - 1))
	return (2<<last - 1) << arenaBits * uint64(unsafe.Sizeof(*new(T)))
}
