package nodes

import (
	"testing"

	"quorumlab/protocols"
)

// If two events shared a key, the search would give one of them the other's cached result.
func TestInputKeysAreDistinct(t *testing.T) {
	events := map[uint32]inputEvent{}
	for peer := protocols.NodeID(1); peer <= maxInputPeer; peer++ {
		for _, instantFsync := range []bool{false, true} {
			for _, e := range []inputEvent{{Kind: inputDisconnect}, {Message: 0}, {Message: 1}, {Message: 1<<(detailBits-1) - 1}} {
				e.Peer, e.InstantFsync = peer, instantFsync
				if other, taken := events[e.Key()]; taken {
					t.Fatalf("the events %+v and %+v have the same key", e, other)
				}
				events[e.Key()] = e
			}
		}
	}
}
