// Package intern provides concurrent tables that map values to small numbers, so that a model of
// package explore can represent a large state in a few words. Interner and Set assign the numbers,
// Memo caches functions on them, and Archive saves them in checkpoints.
package intern

import (
	"hash/maphash"
	"sync/atomic"
	"unsafe"
)

// Interner assigns consecutive numbers from 0 to distinct keys of type K, and stores a value of
// type T with each. It is safe for concurrent use, and looking up a known key never blocks. The
// zero value is empty.
type Interner[K comparable, T any] struct {
	current atomic.Pointer[internerTable]
	items   Arena[entry[K, T]]
	// adding is held while a new key is added.
	adding SpinLock
	// bytes is the memory that keys and values refer to outside items.
	bytes atomic.Uint64
	_     CacheLinePad
}

// internerTable is the open-addressing hash table in which an Interner looks up the number of a
// key. A free slot is 0. In a used slot, the high 32 bits are those of the key's hash, and the low
// 32 bits are the key's number plus 1.
type internerTable struct {
	seed  maphash.Seed
	slots []atomic.Uint64
	used  int
}

// entry is a key of an Interner with its value.
type entry[K comparable, T any] struct {
	key     K
	content T
}

// minInternerSlots is the initial number of slots in an Interner's hash table.
const minInternerSlots = 16

// find returns the number that was assigned to a key, and whether the key is in the hash table t.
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

// put stores packedEntry in the first free slot of the probe sequence for hash. packedEntry
// combines the number of an interned key with the upper half of the key's hash.
func (t *internerTable) put(packedEntry uint64, hash uint64) {
	at := int(hash) & (len(t.slots) - 1)
	for t.slots[at].Load() != 0 {
		at = (at + 1) & (len(t.slots) - 1)
	}
	t.slots[at].Store(packedEntry)
	t.used++
}

// tableWithRoom returns the hash table t if it has room for another key, and otherwise a larger
// copy. If t is nil, it returns a new table.
func (n *Interner[K, T]) tableWithRoom(t *internerTable) *internerTable {
	switch {
	case t == nil:
		return &internerTable{seed: maphash.MakeSeed(), slots: make([]atomic.Uint64, minInternerSlots)}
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

// Intern returns the number assigned to key, and assigns the next number if key is new.
//
// For a new key, it stores the result of newValue with it. Concurrent callers may each call
// newValue, but only one result is stored. extraBytes is the memory that the key and the value
// point to, and is added to the reported memory use.
func (n *Interner[K, T]) Intern(key K, extraBytes int, newValue func() T) uint32 {
	t := n.current.Load()
	var hash uint64
	if t != nil {
		hash = maphash.Comparable(t.seed, key)
		if id, known := n.find(t, key, hash); known {
			return id
		}
	}
	content := newValue()
	n.adding.Lock()
	defer n.adding.Unlock()
	t = n.tableWithRoom(n.current.Load())
	hash = maphash.Comparable(t.seed, key)
	id, known := n.find(t, key, hash)
	if !known {
		var item *entry[K, T]
		id, item = n.items.Add()
		*item = entry[K, T]{key, content}
		t.put(hash>>32<<32|uint64(id+1), hash)
		n.bytes.Add(uint64(extraBytes))
	}
	n.current.Store(t)
	return id
}

// Bytes looks up a key, given as a byte slice, in the interning table n, and returns the key's
// number. If the key is new, Bytes copies it, assigns it a number, and stores the result of
// newValue with it. extraBytes is the size of any memory that this value points to; it is added to
// the memory use that the table reports.
func Bytes[T any](n *Interner[string, T], key []byte, extraBytes int, newValue func() T) uint32 {
	if t := n.current.Load(); t != nil {
		view := unsafe.String(unsafe.SliceData(key), len(key))
		if id, known := n.find(t, view, maphash.Comparable(t.seed, view)); known {
			return id
		}
	}
	return n.Intern(string(key), len(key)+extraBytes, newValue)
}

// At returns the value that is stored with the key that has the given number.
func (n *Interner[K, T]) At(id uint32) T { return *n.Ref(id) }

// Key returns the key to which the interner has assigned the given ID.
func (n *Interner[K, T]) Key(id uint32) K { return n.items.At(id).key }

// Ref returns a pointer to the value that is stored under the given ID. The pointer stays valid as
// the interner grows.
func (n *Interner[K, T]) Ref(id uint32) *T { return &n.items.At(id).content }

// Bytes returns the memory that the interned keys, their values and the hash table use. Call it
// only while no other goroutine uses the interner.
func (n *Interner[K, T]) Bytes() uint64 {
	sum := n.bytes.Load() + n.items.Bytes()
	if t := n.current.Load(); t != nil {
		sum += 8 * uint64(len(t.slots))
	}
	return sum
}

// Set assigns consecutive numbers from 0 to distinct values, so that a state can hold a small
// number in place of a large value. It is safe for concurrent use.
type Set[K comparable] struct{ Interner[K, struct{}] }

// Intern returns the number of a value, and assigns the next number if the value is new.
func (s *Set[K]) Intern(value K) uint32 {
	return s.Interner.Intern(value, 0, func() struct{} { return struct{}{} })
}

// At returns the value that was interned under a number.
func (s *Set[K]) At(id uint32) K { return s.Key(id) }

// Len returns the number of interned values. It must not be called while a value is being added.
func (n *Interner[K, T]) Len() int { return n.items.Len() }
