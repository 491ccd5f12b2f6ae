package nemesis

import (
	"reflect"
	"testing"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

func TestPossibleMemberships(t *testing.T) {
	id := func(ids ...protocols.NodeID) []protocols.NodeID { return ids }
	m := NewMembership(&spec.Run{Cluster: spec.Cluster{Nodes: make([]spec.Node, 5), Members: id(1, 2, 3)}})
	if got := m.Possible(); !reflect.DeepEqual(got, [][]protocols.NodeID{id(1, 2, 3)}) {
		t.Errorf("at the start %v", got)
	}
	note := func(node protocols.NodeID, slot uint64, who ...protocols.NodeID) {
		m.Heard(nil, &sim.Step{Node: node}, &protocols.Note{Kind: protocols.MembershipChanged, Slot: slot, Value: protocols.Reconfigure{Members: who}})
	}
	note(3, 7, 3, 4, 5)
	if got := m.Possible(); !reflect.DeepEqual(got, [][]protocols.NodeID{id(3, 4, 5), id(1, 2, 3)}) {
		t.Errorf("while only one node knows of the new: %v", got)
	}
	note(4, 7, 3, 4, 5)
	note(5, 7, 3, 4, 5)
	if got := m.Possible(); !reflect.DeepEqual(got, [][]protocols.NodeID{id(3, 4, 5), id(1, 2, 3)}) {
		t.Errorf("before the slot from which on the new vote: %v", got)
	}
	for _, node := range id(3, 4, 5) {
		m.Heard(nil, &sim.Step{Node: node}, &protocols.Note{Kind: protocols.Delivered, Slot: 6})
	}
	if got := m.Possible(); !reflect.DeepEqual(got, [][]protocols.NodeID{id(3, 4, 5)}) {
		t.Errorf("nodes that left count: %v", got)
	}
	for _, node := range id(3, 4, 5) {
		note(node, 20, 3, 4)
		note(node, 21, 4, 5)
	}
	if got := m.Possible(); !reflect.DeepEqual(got, [][]protocols.NodeID{id(4, 5), id(3, 4, 5), id(3, 4)}) {
		t.Errorf("while two changes wait to take effect: %v", got)
	}
	for _, node := range id(3, 4, 5) {
		note(node, 22, 3, 4, 5)
		m.Heard(nil, &sim.Step{Node: node}, &protocols.Note{Kind: protocols.Delivered, Slot: 21})
	}
	world, err := sim.NewWorld(&sim.Setup{Names: []string{"n1"}, Protocol: protocols.Protocol{
		Links: protocols.Stream, New: func(protocols.Config) (protocols.Node, error) { return nil, nil },
	}})
	if err != nil {
		t.Fatal(err)
	}
	enough := func(nodes []protocols.NodeID, sets ...[]protocols.NodeID) bool {
		return (&Nemesis{world: world}).canMakeProgress(nodes, sets)
	}
	if enough(id(1, 2, 3), m.Possible()...) || !enough(id(3, 5), m.Possible()...) || enough(id(3, 5), id(3, 5), id(1, 2, 3)) {
		t.Error("quorums are counted wrongly")
	}
}

// After a power failure, all nodes may have forgotten that a change was committed. They still need its quorum.
func TestCommittedMembershipOutlastsRestarts(t *testing.T) {
	before, after := []protocols.NodeID{1, 2, 3}, []protocols.NodeID{1, 2, 3, 4}
	for delivered, want := range map[uint64][][]protocols.NodeID{6: {before}, 7: {before, after}} {
		m := NewMembership(&spec.Run{Cluster: spec.Cluster{Nodes: make([]spec.Node, 4), Members: before}})
		for _, note := range []protocols.Note{
			{Kind: protocols.Delivered, Slot: delivered},
			{Kind: protocols.MembershipChanged, Slot: 7, Value: protocols.Reconfigure{Members: after}},
			{Kind: protocols.MembershipChanged, Value: protocols.Reconfigure{Members: before}},
		} {
			m.Heard(nil, &sim.Step{Node: 3}, &note)
		}
		if got := m.Possible(); !reflect.DeepEqual(got, want) {
			t.Errorf("with slot %d delivered: %v, want %v", delivered, got, want)
		}
	}
}

// A change that a leader proposes for an application may take effect until its slot is decided. The
// nemesis must not destroy a disk that the new members would need.
func TestProposedMembershipIsPossible(t *testing.T) {
	m := NewMembership(&spec.Run{Cluster: spec.Cluster{Nodes: make([]spec.Node, 3), Members: []protocols.NodeID{1, 2, 3}}})
	change := protocols.Requested{Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 3}}}
	for _, test := range []struct {
		note protocols.Note
		want [][]protocols.NodeID
	}{
		{protocols.Note{Kind: protocols.Broadcast, Slot: 7, Value: change}, [][]protocols.NodeID{{1, 2, 3}, {1, 3}}},
		{protocols.Note{Kind: protocols.Delivered, Slot: 6}, [][]protocols.NodeID{{1, 2, 3}, {1, 3}}},
		{protocols.Note{Kind: protocols.Delivered, Slot: 7}, [][]protocols.NodeID{{1, 2, 3}}},
	} {
		m.Heard(nil, &sim.Step{Node: 3}, &test.note)
		if got := m.Possible(); !reflect.DeepEqual(got, test.want) {
			t.Errorf("after %+v: %v, want %v", test.note, got, test.want)
		}
	}
}
