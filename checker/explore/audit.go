package explore

import (
	"fmt"
	"slices"
)

// collisionAudit keeps full copies of the states in one shard of the visited set, which normally
// holds only their hashes (fingerprints). It detects two different states with the same hash.
type collisionAudit struct {
	width int
	// offsets maps a fingerprint to the start of its state in words.
	offsets map[uint64]int
	words   []uint32
}

// newCollisionAudit returns an empty store of full states, for detecting hash collisions. Each
// state is a vector of uint32 values, and the argument is its length.
func newCollisionAudit(width int) *collisionAudit {
	return &collisionAudit{width: width, offsets: map[uint64]int{}}
}

// check stores a full copy of a state under its hash, and panics if a different state has the same
// hash. The argument isNew is whether the visited set took the state to be new. If that is wrong,
// check panics too.
func (a *collisionAudit) check(hash uint64, state []uint32, isNew bool) {
	at, known := a.offsets[hash]
	if known == isNew {
		panic("explore: the table of visited states lost a fingerprint")
	}
	if isNew {
		a.offsets[hash] = len(a.words)
		a.words = append(a.words, state...)
		return
	}
	if other := a.words[at : at+a.width]; !slices.Equal(other, state) {
		panic(fmt.Sprintf("explore: two states share the fingerprint %016x: %x and %x", hash, other, state))
	}
}

// bytes estimates the memory that the stored states and their index use.
func (a *collisionAudit) bytes() uint64 { return 4*uint64(cap(a.words)) + 24*uint64(len(a.offsets)) }
