package paxos

import (
	"slices"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/compaction"
	"quorumlab/protocols/kv"
)

func (c *cluster) tick(id protocols.NodeID) {
	c.step(id, protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
}

// openWindows gives node 1 the windows of a leader that has measured very fast links.
func (c *cluster) openWindows() {
	n := c.nodes[1]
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
		c.step(id, protocols.Requested{Command: kv.Command{Op: kv.Add, Key: "k", Value: "1"}})
		for range 3 {
			c.tick(id)
		}
		c.drain()
		c.tick(1)
		c.drain()
		if got := c.nodes[1].Sessions.Machine.(*kv.KV).Values["k"]; got != "1" {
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
		count := func() (submits, accepts int) {
			for _, l := range c.queue {
				received, _ := l.event.(protocols.Received)
				switch received.Message.(type) {
				case Forward:
					submits++
				case Accept:
					accepts++
				}
			}
			return submits, accepts
		}
		c.step(2, protocols.Requested{Client: 1, Request: 1, Command: command})
		for range 10 {
			c.tick(2)
		}
		if submits, _ := count(); submits != test.submits {
			t.Errorf("%d bytes are forwarded %d times, want %d", test.bytes, submits, test.submits)
		}
		c.queue = nil
		c.step(1, protocols.Requested{Client: 1, Request: 1, Command: command})
		for range 10 {
			c.nodes[1].Proposer.Silence = make([]uint64, 3)
			c.tick(1)
		}
		if _, accepts := count(); accepts != test.accepts {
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
		c.step(1, protocols.Requested{
			Client: protocols.ClientID(i + 1), Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: value},
		})
	}
	if open := len(c.nodes[1].Proposer.Open); open != 8 {
		t.Errorf("%d MiB are in flight", open)
	}
	most := 0
	for at := 0; at < len(c.queue); at++ {
		c.step(c.queue[at].to, c.queue[at].event)
		most = max(most, len(c.nodes[2].Log.Entries))
	}
	if c.nodes[2].Chosen < 100 || most > 60 {
		t.Errorf("%d are chosen, and up to %d MiB were in the log", c.nodes[2].Chosen, most)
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
		c.step(1, protocols.Received{From: 3, Message: LearnRequest{From: first}})
		defer c.drain()
		if len(c.queue) == 0 {
			return 0
		}
		message := c.queue[0].event.(protocols.Received).Message
		if learn, isRetained := message.(Learn); isRetained { // The slots that follow a fresh transfer are kept.
			return learn.Chosen
		}
		return message.(SnapshotPart).Slot
	}
	for slot := uint64(1); slot <= 3; slot++ {
		c.step(1, protocols.Requested{Client: 1, Request: slot, Command: kv.Command{Op: kv.Put, Key: "k"}})
		c.drain()
		got := served(slot)
		for range 2 {
			c.tick(1)
			c.drain()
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
		c.step(at, protocols.Requested{Client: 9, Request: 1, Command: protocols.TransferLeadership{To: to}})
		for _, effect := range c.out {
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
	c.drain()
	c.step(1, protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: "v"}})
	if got := refusal(1, 3); got != "" {
		t.Errorf("node 3 is to lead: %q", got)
	}
	c.drain()
	if n := c.nodes[3]; !n.isLeader() || n.Chosen != 1 {
		t.Errorf("node 3 is %v, and %d are chosen", n.Proposer.Stage, n.Chosen)
	}
}

// TestSnapshotOfFewerNodes checks that a node restores the same members and disks from a snapshot
// whose author knew fewer nodes.
func TestSnapshotOfFewerNodes(t *testing.T) {
	c := newCluster(t, map[string]string{"snapshot": "1", "retain": "0"})
	c.nodes[1].Disks[2] = 7
	c.step(1, protocols.Requested{Client: 1, Request: 1, Command: kv.Command{Op: kv.Put, Key: "k"}})
	c.drain()
	config := protocols.Config{Self: 2, Nodes: []protocols.NodeID{2, 3, 4, 5}, Members: []protocols.NodeID{2, 3}, Tick: 100, Parameters: map[string]string{}, Machine: kv.NewKV()}
	for _, p := range Protocol().Parameters {
		config.Parameters[p.Name] = p.Default
	}
	c.nodes[1].Configurations[0] = c.nodes[1].newConfiguration(1, 0, []protocols.NodeID{2, 3})
	snapshot := c.nodes[1].takeSnapshot()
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
