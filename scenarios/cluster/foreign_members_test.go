package cluster

import (
	"slices"
	"testing"

	"quorumlab/protocols"
)

// A new member is added before an old one is removed, but a member with a lost disk is removed first.
func TestOrderOfMemberChanges(t *testing.T) {
	f := &foreignCluster{members: []protocols.NodeID{1, 2, 3}, wanted: []protocols.NodeID{2, 3, 4}}
	f.replaceMember(2)
	for _, want := range [][]protocols.NodeID{{1, 3}, {1, 3, 2}, {1, 3, 2, 4}, {3, 2, 4}, nil} {
		id, members := f.nextChange()
		if !slices.Equal(members, want) {
			t.Fatalf("the change of node %d leads to %v, want %v", id, members, want)
		}
		f.members, f.leaving = members, without(f.leaving, id)
	}
}
