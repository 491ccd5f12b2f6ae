package paxos

import (
	"testing"

	"quorumlab/protocols"
)

// TestRepairedWaitsForEveryConfiguration checks a node that was added with its old disk, just before
// its new disk was accepted. It cannot vote on the slot between the two changes.
func TestRepairedWaitsForEveryConfiguration(t *testing.T) {
	n := &Node{Self: 2, Position: 1, Nodes: []protocols.NodeID{1, 2}, Disks: make([]uint64, 2), Incarnation: Incarnation{Disk: 1}}
	n.Configurations = []Configuration{n.newConfiguration(1, 0, n.Nodes[:1]), n.newConfiguration(19, 3, n.Nodes)}
	n.Disks[n.Position] = n.Incarnation.Disk
	n.Configurations = append(n.Configurations, n.newConfiguration(20, 4, n.Nodes))
	for _, n.Chosen = range []uint64{4, 18, 19} {
		if got, want := n.Repaired(), n.Chosen == 19; got != want {
			t.Errorf("with %d slots chosen, Repaired is %t", n.Chosen, got)
		}
	}
}

func TestAppliedChangeIsAnsweredHoweverLateItTakesEffect(t *testing.T) {
	c := newCluster(t, nil)
	n := c.nodes[2]
	n.Writes = []PendingWrite{{Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}, Submitted: true, ReplyAfter: n.Chosen + 1}}
	for range 10 * n.requestTimeout() {
		n.clientsOnTick(0, &protocols.Effects{})
	}
	n.Chosen++
	var out protocols.Effects
	if n.finishWrites(&out); len(out) != 1 {
		t.Errorf("the effects are %v, want the reply", out)
	}
}
