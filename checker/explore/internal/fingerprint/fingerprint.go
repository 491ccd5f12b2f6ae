// Package fingerprint provides the fast, non-cryptographic hash functions with which the model
// checker identifies states.
package fingerprint

import "math/bits"

// KeyA, KeyB and keyC are the multipliers of the hash functions: odd numbers without a regular bit
// pattern. KeyA has the leading digits of e, and KeyB those of the golden ratio.
const (
	KeyA = 0xadf85458a2bb4a9b
	KeyB = 0x9e3779b97f4a7c15
	keyC = 0xd8b7fd33f1c2b8a5
)

// Fold returns the exclusive or of the two halves of the 128-bit product of a and b.
func Fold(a, b uint64) uint64 {
	high, low := bits.Mul64(a, b)
	return high ^ low
}

// Mix scrambles x with a one-to-one function in which every output bit depends on every input bit.
func Mix(x uint64) uint64 {
	x ^= x >> 32
	x *= KeyA
	x ^= x >> 29
	x *= KeyB
	return x ^ x>>32
}

// Hash returns a 64-bit hash of a state vector. It is one-to-one for vectors of up to two elements,
// so these never collide.
func Hash(state []uint32, seed uint64) uint64 {
	switch len(state) {
	case 1:
		return Mix(uint64(state[0]) ^ seed)
	case 2:
		return Mix(uint64(state[0]) | uint64(state[1])<<32 ^ seed)
	}
	h := seed
	for len(state) >= 2 {
		h = Fold(h^(uint64(state[0])|uint64(state[1])<<32), KeyA)
		h ^= h << 7
		state = state[2:]
	}
	if len(state) == 1 {
		h = Fold(h^uint64(state[0]), keyC)
	}
	return Mix(h)
}

// HashAll sets hashes[i] to the Hash of the i'th state vector in words, each of which has width
// elements. It replaces the hash 0 by 1, because 0 marks an empty slot in a table.
func HashAll(hashes []uint64, words []uint32, width int, seed uint64) {
	if width == 2 { // Hash is not inlined, and the call would take longer than hashing one word.
		for i := range hashes {
			hashes[i] = max(Mix(uint64(words[2*i])|uint64(words[2*i+1])<<32^seed), 1)
		}
		return
	}
	for i := range hashes {
		hashes[i] = max(Hash(words[i*width:(i+1)*width], seed), 1)
	}
}

// SecondHash returns a 64-bit hash of a state vector that is independent of Hash. The two together
// form a 128-bit hash.
func SecondHash(state []uint32, seed uint64) uint64 {
	h := seed ^ keyC
	for _, word := range state {
		h = Mix(h*KeyB + uint64(word) + KeyA)
	}
	return h
}
