package intern

import (
	"hash/maphash"
	"sync/atomic"
	"unsafe"
)

// Interner numbers contents from 0; equal contents get the same number. K is the content as
// a key, T the data stored for it. Workers may use it concurrently, and looking up known
// contents never blocks. Its zero value is empty.
type Interner[K comparable, T any] struct {
	current atomic.Pointer[internerTable]
	items   Arena[interned[K, T]]
	adding  SpinLock
	bytes   atomic.Uint64 // of keys and contents, beside the items
	_       CacheLinePad
}

// internerTable uses open addressing. A slot is 0 if free; otherwise its lower half is 1 +
// a number and its upper half is part of the key's hash.
type internerTable struct {
	seed  maphash.Seed
	slots []atomic.Uint64
	used  int
}

type interned[K comparable, T any] struct {
	key     K
	content T
}

const internerMin = 16

// find returns a key's number, or reports that it is unknown.
func (n *Interner[K, T]) find(t *internerTable, key K, hash uint64) (id uint32, known bool) {
	if t == nil {
		return 0, false
	}
	for at := int(hash) & (len(t.slots) - 1); ; at = (at + 1) & (len(t.slots) - 1) {
		slot := t.slots[at].Load()
		if slot == 0 {
			return 0, false
		}
		if id := uint32(slot) - 1; slot>>32 == hash>>32 && n.items.At(id).key == key {
			return id, true
		}
	}
}

func (t *internerTable) put(slot uint64, hash uint64) {
	at := int(hash) & (len(t.slots) - 1)
	for t.slots[at].Load() != 0 {
		at = (at + 1) & (len(t.slots) - 1)
	}
	t.slots[at].Store(slot)
	t.used++
}

// grown returns a table with room for one more.
func (n *Interner[K, T]) grown(t *internerTable) *internerTable {
	switch {
	case t == nil:
		return &internerTable{seed: maphash.MakeSeed(), slots: make([]atomic.Uint64, internerMin)}
	case 3*(t.used+1) <= 2*len(t.slots):
		return t
	}
	next := &internerTable{seed: t.seed, slots: make([]atomic.Uint64, 2*len(t.slots))}
	for id := range uint32(t.used) {
		hash := maphash.Comparable(t.seed, n.items.At(id).key)
		next.put(hash>>32<<32|uint64(id+1), hash)
	}
	return next
}

// Intern returns the number of a content, which takes size bytes besides key and content.
// If it is new, make is called to build the stored data.
func (n *Interner[K, T]) Intern(key K, size int, make func() T) uint32 {
	t := n.current.Load()
	var hash uint64
	if t != nil {
		hash = maphash.Comparable(t.seed, key)
		if id, known := n.find(t, key, hash); known {
			return id
		}
	}
	content := make()
	n.adding.Lock()
	defer n.adding.Unlock()
	t = n.grown(n.current.Load())
	hash = maphash.Comparable(t.seed, key)
	id, known := n.find(t, key, hash)
	if !known {
		var item *interned[K, T]
		id, item = n.items.Add()
		*item = interned[K, T]{key, content}
		t.put(hash>>32<<32|uint64(id+1), hash)
		n.bytes.Add(uint64(size))
	}
	n.current.Store(t)
	return id
}

// Bytes is Number for a key that is copied only if the content is new. Here too, it
// takes size bytes in addition.
func Bytes[T any](n *Interner[string, T], key []byte, size int, make func() T) uint32 {
	if t := n.current.Load(); t != nil {
		view := unsafe.String(unsafe.SliceData(key), len(key))
		if id, known := n.find(t, view, maphash.Comparable(t.seed, view)); known {
			return id
		}
	}
	return n.Intern(string(key), len(key)+size, make)
}

// At returns the content of a number.
func (n *Interner[K, T]) At(id uint32) T { return *n.Ref(id) }

// Key returns the key of a number.
func (n *Interner[K, T]) Key(id uint32) K { return n.items.At(id).key }

// Ref returns where it is.
func (n *Interner[K, T]) Ref(id uint32) *T { return &n.items.At(id).content }

// Bytes returns the interner's memory use. Call it only while no worker is running.
func (n *Interner[K, T]) Bytes() uint64 {
	sum := n.bytes.Load() + n.items.Bytes()
	if t := n.current.Load(); t != nil {
		sum += 8 * uint64(len(t.slots))
	}
	return sum
}

// Set is an Interner whose keys are the entire contents.
type Set[K comparable] struct{ Interner[K, struct{}] }

// Intern numbers a value.
func (s *Set[K]) Intern(value K) uint32 {
	return s.Interner.Intern(value, 0, func() struct{} { return struct{}{} })
}

// At returns the value of a number.
func (s *Set[K]) At(id uint32) K { return s.Key(id) }
