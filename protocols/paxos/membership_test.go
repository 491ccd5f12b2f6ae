package paxos

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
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

// A service makes no other change while it waits, so its request must not be dropped like that of a client.
func TestSlowChangeOfAServiceIsAnswered(t *testing.T) {
	c := newCluster(t, map[string]string{"alpha": "1"})
	n := c.Nodes[1]
	c.Step(1, protocols.Requested{Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}})
	for range 16 * n.Options.ElectionTimeout {
		n.clientsOnTick(0, &protocols.Effects{})
	}
	if n.Writes.Len() != 1 {
		t.Fatalf("these requests wait: %v", n.Writes)
	}
	c.Drain()
	if n.Writes.Len() != 0 || len(n.latestConfiguration().Members) != 2 {
		t.Errorf("the members are %v, and these requests wait: %v", n.latestConfiguration().Members, n.Writes)
	}
}

// The service's change lists all members, so it would undo an operator's change that it has not seen.
func TestChangeOfAServiceDoesNotUndoAnother(t *testing.T) {
	c := newCluster(t, map[string]string{"alpha": "1"})
	n := c.Nodes[1]
	c.Step(1, protocols.Requested{Client: 1, Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}})
	c.Step(1, protocols.Requested{Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 2, 3}}})
	c.Drain()
	n.clientsOnTick(0, &protocols.Effects{})
	if n.Writes.Len() != 0 || len(n.latestConfiguration().Members) != 2 {
		t.Errorf("the members are %v, and these requests wait: %v", n.latestConfiguration().Members, n.Writes)
	}
}

func TestReelectedLeaderForgetsALostChangeOfItsService(t *testing.T) {
	c := newCluster(t, nil)
	n := c.Nodes[1]
	change := protocols.Requested{Request: 1, Command: protocols.Reconfigure{Members: []protocols.NodeID{1, 2}}}
	n.Writes.Sent = []pending.Write{{Requested: change, IsSent: true}}
	n.stepDown("the test says so", &protocols.Effects{})
	c.Step(1, protocols.TimerFired{Timer: protocols.Timer{Name: timerElection}})
	c.Drain()
	if !n.isLeader() || n.Writes.Len() > 0 {
		t.Errorf("it leads: %t, and these requests wait: %v", n.isLeader(), n.Writes)
	}
}
