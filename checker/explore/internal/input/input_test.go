package input

import (
	"testing"

	"quorumlab/protocols"
)

// If two events shared a key, the search would give one of them the other's cached result.
func TestInputKeysAreDistinct(t *testing.T) {
	events := map[uint32]Event{}
	for peer := protocols.NodeID(1); peer <= MaxPeer; peer++ {
		for _, instantFsync := range []bool{false, true} {
			for _, e := range []Event{{Kind: Disconnect}, {Message: 0}, {Message: 1}, {Message: 1<<(DetailBits-1) - 1}} {
				e.Peer, e.InstantFsync = peer, instantFsync
				if other, taken := events[e.Key()]; taken {
					t.Fatalf("the events %+v and %+v have the same key", e, other)
				}
				events[e.Key()] = e
			}
		}
	}
}
