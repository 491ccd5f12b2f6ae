package ensemble_test

import (
	"slices"
	"testing"

	"quorumlab/network/server/adminapi"
	"quorumlab/network/server/ensemble"
	"quorumlab/protocols"
)

// TestLeaderKnowsTheMembers checks that a follower which has not applied the last membership change
// is not believed. The next change would otherwise undo that one.
func TestLeaderKnowsTheMembers(t *testing.T) {
	before, after := []protocols.NodeID{1, 2, 3}, []protocols.NodeID{1, 2, 3, 4}
	status := ensemble.Status{Nodes: []ensemble.NodeStatus{
		{Report: &adminapi.Status{Epoch: 2, Members: before}},
		{Report: &adminapi.Status{Epoch: 2, Members: after, Leading: true}},
		{Report: &adminapi.Status{Epoch: 2, Members: before}},
	}}
	if members, leader := status.MembersAndLeader(); !slices.Equal(members, after) || leader != &status.Nodes[1] {
		t.Errorf("the members are %v, and the leader is %+v", members, leader)
	}
}
