package nodes

import (
	"testing"

	"quorumlab/protocols"
)

// If two inputs shared a key, the search would give one of them the other's cached result.
func TestInputKeysAreDistinct(t *testing.T) {
	inputs := map[uint32]input{}
	for peer := protocols.NodeID(1); peer <= maxClusterSize; peer++ {
		for _, instantFsync := range []bool{false, true} {
			for _, a := range []input{{kind: inputDisconnect}, {message: 0}, {message: 1}, {message: 1<<(detailBits-1) - 1}} {
				a.peer, a.instantFsync = peer, instantFsync
				if other, taken := inputs[inputKey(a)]; taken {
					t.Fatalf("the inputs %+v and %+v have the same key", a, other)
				}
				inputs[inputKey(a)] = a
			}
		}
	}
}
