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
// state is a vector of stateLen uint32 values.
func newCollisionAudit(stateLen int) *collisionAudit {
	return &collisionAudit{width: stateLen, offsets: map[uint64]int{}}
}

// check stores a full copy of a state under its hash, and panics if a different state has the same
// hash. isNew says whether the visited set saw the hash for the first time; check also panics if
// that is wrong.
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
