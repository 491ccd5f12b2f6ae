package paxos

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/checker/clustertest"
	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

func (c *cluster) tick(id protocols.NodeID) {
	c.Step(id, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
}

// openWindows gives node 1 the windows of a leader that has measured very fast links.
func (c *cluster) openWindows() {
	n := c.Nodes[1]
	n.Writes.Window.Limit = 1 << 30
	for i := range n.Proposer.Peers {
		n.Proposer.Peers[i].Window.Limit = 1 << 30
	}
}

// TestCommandWithoutSessionIsExecutedOnce checks that a command without a client session is never
// forwarded twice, because the leader could not detect the duplicate.
func TestCommandWithoutSessionIsExecutedOnce(t *testing.T) {
	for id := protocols.NodeID(1); id <= 2; id++ {
		c := newCluster(t, nil)
		c.Step(id, protocols.Requested{Command: kv.Command{Op: kv.Add, Key: "k", Value: "1"}})
		for range 3 {
			c.tick(id)
		}
		c.Drain()
		c.tick(1)
		c.Drain()
		if got := c.Nodes[1].Sessions.Machine.(*kv.KV).Values["k"]; got != "1" {
			t.Errorf("asked of node %d it was executed so that the sum is %q", id, got)
		}
	}
}

// TestLargeCommandsAreRepeatedSeldom checks that in ten half ticks without a reply a large command
// is forwarded and proposed only once, while a small one is forwarded at growing intervals, and proposed until its copies add up.
func TestLargeCommandsAreRepeatedSeldom(t *testing.T) {
	for _, test := range []struct{ bytes, submits, accepts int }{{4 << 20, 1, 2}, {10, 4, 18}} {
		c := newCluster(t, nil)
		command := kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", test.bytes)}
		c.Step(2, protocols.Requested{Client: 1, Request: 1, Command: command})
		for range 10 {
			c.tick(2)
		}
		if submits := len(sentOf[Forward](c)); submits != test.submits {
			t.Errorf("%d bytes are forwarded %d times, want %d", test.bytes, submits, test.submits)
		}
		c.Queue = nil
		c.Step(1, protocols.Requested{Client: 1, Request: 1, Command: command})
		for range 10 {
			c.Nodes[1].Proposer.Silence = make([]uint64, 3)
			c.tick(1)
		}
		if accepts := len(sentOf[Accept](c)); accepts != test.accepts {
			t.Errorf("%d bytes are proposed in %d messages, want %d", test.bytes, accepts, test.accepts)
		}
	}
}

// TestLogOfLargeValuesIsCut checks that the log in memory and the values in flight are bounded in
// bytes as well as in slots.
func TestLogOfLargeValuesIsCut(t *testing.T) {
	c := newCluster(t, nil)
	c.openWindows()
	value := strings.Repeat("v", 1<<20)
	for i := range 100 {
		c.Step(1, protocols.Requested{
			Client: protocols.ClientID(i + 1), Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: value},
		})
	}
	if open := len(c.Nodes[1].Proposer.Open); open != 8 {
		t.Errorf("%d MiB are in flight", open)
	}
	most := 0
	for at := 0; at < len(c.Queue); at++ {
		c.Step(c.Queue[at].To, c.Queue[at].Event)
		most = max(most, len(c.Nodes[2].Log.Entries))
	}
	if c.Nodes[2].Chosen < 100 || most > 60 {
		t.Errorf("%d are chosen, and up to %d MiB were in the log", c.Nodes[2].Chosen, most)
	}
}

func TestExpensiveSlotsAreNotRetained(t *testing.T) {
	const slots = 3
	for extraBytes, want := range map[int]uint64{0: 1, compaction.MaxRetainedBytes + 1: slots + 1} {
		n := Node{Chosen: slots, Options: Options{RetainedSlots: slots}}
		n.Log.Compaction.ExtraBytes = extraBytes
		if got := n.firstRetainedSlot(); got != want {
			t.Errorf("after %d extra bytes the log begins at slot %d, want %d", extraBytes, got, want)
		}
	}
}

// TestOutdatedSnapshotIsReleased checks that nodes which already have the offered snapshot, and
// keep requesting later slots, do not prevent a newer snapshot from being offered.
func TestOutdatedSnapshotIsReleased(t *testing.T) {
	c := newCluster(t, map[string]string{"snapshot": "1", "retain": "0"})
	served := func(first uint64) uint64 {
		c.Step(1, protocols.Received{From: 3, Message: LearnRequest{From: first}})
		defer c.Drain()
		if len(c.Queue) == 0 {
			return 0
		}
		message := c.Queue[0].Event.(protocols.Received).Message
		if learn, isRetained := message.(Learn); isRetained { // The slots that follow a fresh transfer are kept.
			return learn.Chosen
		}
		return message.(SnapshotPart).Slot
	}
	for slot := uint64(1); slot <= 3; slot++ {
		c.Step(1, protocols.Requested{Client: 1, Request: slot, Command: kv.Command{Op: kv.Put, Key: "k"}})
		c.Drain()
		got := served(slot)
		for range 2 {
			c.tick(1)
			c.Drain()
			got = max(got, served(slot))
		}
		if got != slot {
			t.Errorf("who has all up to slot %d gets the snapshot after slot %d", slot-1, got)
		}
	}
}

// TestTransfer checks that leadership passes to the requested member without losing commands in
// flight, and that a transfer from a follower or to a non-voter is refused.
func TestTransfer(t *testing.T) {
	c := newCluster(t, nil)
	refusal := func(at, to protocols.NodeID) string {
		c.Step(at, protocols.Requested{Client: 9, Request: 1, Command: protocols.TransferLeadership{To: to}})
		for _, effect := range c.Out {
			if reply, ok := effect.(protocols.Reply); ok {
				return reply.Refusal
			}
		}
		return "none"
	}
	if got := refusal(2, 3); got != protocols.NotLeader {
		t.Errorf("a follower answers %q", got)
	}
	if got := refusal(1, 9); got != protocols.NotCaughtUp {
		t.Errorf("node 9 is to lead: %q", got)
	}
	c.tick(1)
	c.Drain()
	c.Step(1, protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: "v"}})
	if got := refusal(1, 3); got != "" {
		t.Errorf("node 3 is to lead: %q", got)
	}
	c.Drain()
	if n := c.Nodes[3]; !n.isLeader() || n.Chosen != 1 {
		t.Errorf("node 3 is %v, and %d are chosen", n.Proposer.Stage, n.Chosen)
	}
}

// TestSnapshotOfFewerNodes checks that a node restores the same members and disks from a snapshot
// whose author knew fewer nodes.
func TestSnapshotOfFewerNodes(t *testing.T) {
	c := newCluster(t, map[string]string{"snapshot": "1", "retain": "0"})
	c.Nodes[1].Disks[2] = 7
	c.Step(1, protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "k"}})
	c.Drain()
	config := clustertest.Config(Protocol(), 0, 100, nil)
	config.Self, config.Nodes, config.Members = 2, []protocols.NodeID{2, 3, 4, 5}, []protocols.NodeID{2, 3}
	c.Nodes[1].Configurations[0] = c.Nodes[1].newConfiguration(1, 0, []protocols.NodeID{2, 3})
	snapshot := c.Nodes[1].takeSnapshot()
	node, err := Protocol().New(config)
	if err != nil {
		t.Fatal(err)
	}
	var out protocols.Effects
	node.Step(0, protocols.Recovered{Disk: protocols.Disk{First: 2, Meta: Meta{Boots: 1}, Snapshot: snapshot}}, &out)
	if n := node.(*Node); n.latestConfiguration().Voters != 0b11 || !slices.Equal(n.Disks, []uint64{0, 7, 0, 0}) || !slices.Equal(n.latestConfiguration().Members, []Member{{2, 0}, {3, 7}}) {
		t.Errorf("voters %b, disks %v, members %v", n.latestConfiguration().Voters, n.Disks, n.latestConfiguration().Members)
	}
}
