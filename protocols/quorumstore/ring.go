package quorumstore

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
)

// The ring determines which nodes store a key: every node has several positions on a
// circle, a key has one, and the first N distinct nodes clockwise from there are its owners
// (Karger et al. 1997; DeCandia et al. 2007, section 4.2). The nodes after them, in the
// same order, are its fallback nodes. All nodes must compute the same ring.

// Token is one position of a node on the consistent hashing ring (a virtual node in Dynamo).
type Token struct {
	// Position is the token's position on the ring.
	Position uint64
	// Node is the node that owns the token.
	Node protocols.NodeID
}

// tokensPerNode is the number of positions that each node has on the ring. More tokens spread the
// keys more evenly.
const tokensPerNode = 16

// newRing builds the consistent hashing ring. It returns the tokens (virtual nodes) of all the
// given nodes, sorted by their position on the ring.
func newRing(nodes []protocols.NodeID) []Token {
	ring := make([]Token, 0, len(nodes)*tokensPerNode)
	for _, node := range nodes {
		for i := range uint64(tokensPerNode) {
			ring = append(ring, Token{Position: mixBits(uint64(node)<<16 | i), Node: node})
		}
	}
	slices.SortFunc(ring, func(a, b Token) int {
		return cmp.Or(cmp.Compare(a.Position, b.Position), cmp.Compare(a.Node, b.Node))
	})
	return ring
}

// preferenceList returns all members in the order in which they follow a key on the consistent
// hashing ring. The first N are the key's replicas (its owners), and the others are fallback nodes
// that stand in for unreachable replicas.
func (s *Settings) preferenceList(key string) []protocols.NodeID {
	start, _ := slices.BinarySearchFunc(s.Ring, ringPosition(key), func(t Token, at uint64) int {
		return cmp.Compare(t.Position, at)
	})
	return s.walkRing(start)
}

// walkRing returns all members in the order in which they first occur on the consistent hashing
// ring, going clockwise from s.Ring[start]. With regions, the owners are moved to the front.
func (s *Settings) walkRing(start int) []protocols.NodeID {
	order := make([]protocols.NodeID, 0, len(s.Members))
	for i := 0; len(order) < len(s.Members); i++ {
		if node := s.Ring[(start+i)%len(s.Ring)].Node; !slices.Contains(order, node) {
			order = append(order, node)
		}
	}
	return s.placeOwners(order)
}

// owners returns the N nodes that replicate a key.
func (s *Settings) owners(key string) []protocols.NodeID { return s.preferenceList(key)[:s.N] }

// owns reports whether node is one of the N replicas of key.
func (s *Settings) owns(node protocols.NodeID, key string) bool {
	if s.N == len(s.Members) {
		return slices.Contains(s.Members, node)
	}
	return slices.Contains(s.owners(key), node)
}

// ringPosition returns a key's position on the consistent hashing ring.
func ringPosition(key string) uint64 { return mixBits(hashString(hashStart, key)) }

// The offset basis and the prime of the 64-bit FNV-1a hash (Fowler, Noll, Vo).
const (
	hashStart = 14695981039346656037
	hashPrime = 1099511628211
)

// hashString extends an FNV-1a hash with a string and its length.
func hashString(hash uint64, text string) uint64 {
	for i := range len(text) {
		hash = (hash ^ uint64(text[i])) * hashPrime
	}
	return hashNumber(hash, uint64(len(text)))
}

// hashNumber extends an FNV-1a hash with the eight bytes of a number.
func hashNumber(hash, number uint64) uint64 {
	for range 8 {
		hash = (hash ^ number&0xff) * hashPrime
		number >>= 8
	}
	return hash
}

// mixBits applies the finalizer of MurmurHash3, because the upper bits of the FNV hashes of short
// strings differ too little.
func mixBits(hash uint64) uint64 {
	hash = (hash ^ hash>>33) * 0xff51afd7ed558ccd
	hash = (hash ^ hash>>33) * 0xc4ceb9fe1a85ec53
	return hash ^ hash>>33
}
