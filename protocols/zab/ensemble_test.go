package zab

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/codec"
)

// newServingCluster returns a cluster of size nodes that all serve in one epoch.
func newServingCluster(t *testing.T, size int, set map[string]string) *testCluster {
	t.Helper()
	w := newTestCluster(t, 1, size, set)
	w.Boot(w.IDs...)
	if !w.runUntil(5*time.Second, w.allServe) {
		t.Fatal("no epoch was established")
	}
	return w
}

// request sends a command to the node at and returns the reply, or nil if none arrives within 3 s.
func (w *testCluster) request(at protocols.NodeID, client protocols.ClientID, request uint64, command protocols.Command) *protocols.Reply {
	var found *protocols.Reply
	w.onReply = func(_ protocols.NodeID, reply protocols.Reply) {
		if reply.Client == client && reply.Request == request {
			found = &reply
		}
	}
	w.Step(at, protocols.Requested{Client: client, Request: request, Command: command})
	w.runUntil(3*time.Second, func() bool { return found != nil })
	return found
}

// mustIncrement sends client 1's increment to the node at, and fails the test unless the result is
// want.
func (w *testCluster) mustIncrement(t *testing.T, at protocols.NodeID, request uint64, want int) {
	t.Helper()
	reply := w.request(at, 1, request, increment{})
	if reply == nil || reply.Refusal != "" || reply.Result != want {
		t.Fatalf("write %d at node %d: %v", request, at, reply)
	}
}

// otherNode returns the first node of w that differs from not.
func otherNode(w *testCluster, not protocols.NodeID) protocols.NodeID {
	if w.IDs[0] == not {
		return w.IDs[1]
	}
	return w.IDs[0]
}

// TestOrphan checks that a leader that crashes with a transaction that no other node has must
// truncate its log when it returns.
func TestOrphan(t *testing.T) {
	for _, more := range []bool{false, true} {
		w := newServingCluster(t, 3, nil)
		leader := w.leader()
		w.mustIncrement(t, leader, 1, 1)
		w.stall(w.linksOf(leader)...)
		w.Step(leader, protocols.Requested{Client: 2, Request: 1, Command: increment{}})
		w.run(50 * time.Millisecond)
		w.Crash(leader, 0)
		w.resume(w.linksOf(leader)...)
		if !w.runUntil(5*time.Second, func() bool { return w.leader() != 0 }) {
			t.Fatal("no new leader")
		}
		want := "synchronized TRUNC"
		if more {
			w.mustIncrement(t, w.leader(), 2, 2)
			want = "synchronized TRUNC+DIFF"
		}
		before := w.notes[want]
		w.Boot(leader)
		if !w.runUntil(5*time.Second, w.allServe) {
			t.Fatal("the old leader does not come back")
		}
		if w.notes[want] == before {
			t.Fatalf("no %s: %v", want, w.notes)
		}
		w.run(time.Second)
		log := w.Node(w.leader()).History.Entries
		for _, id := range w.IDs {
			if got := w.Node(id).History.Entries; len(got) != len(log) || len(w.Machine(id).Disk.Durable.Log) != len(log) {
				t.Fatalf("node %d has %v, the leader %v", id, got, log)
			}
		}
	}
}

func TestLateJoiner(t *testing.T) {
	w := newTestCluster(t, 1, 3, nil)
	w.Boot(1)
	w.Boot(2)
	if !w.runUntil(5*time.Second, func() bool { return w.leader() != 0 }) {
		t.Fatal("no leader among two of three")
	}
	w.run(time.Second)
	for i := range 20 {
		w.mustIncrement(t, 1, uint64(i+1), i+1)
	}
	epoch := w.Node(1).CurrentEpoch
	w.Boot(3)
	if !w.runUntil(2*time.Second, w.allServe) {
		t.Fatal("the late joiner does not serve")
	}
	if got := w.Node(3).CurrentEpoch; got != epoch || w.notes["synchronized DIFF"] == 0 {
		t.Fatalf("it joined epoch %d of %d: %v", got, epoch, w.notes)
	}
	w.mustIncrement(t, 3, 21, 21)
}

// TestQuorumLoss checks that an isolated leader steps down within syncLimit and refuses requests,
// and that it serves no stale read before.
func TestQuorumLoss(t *testing.T) {
	w := newServingCluster(t, 3, nil)
	leader := w.leader()
	w.mustIncrement(t, leader, 1, 1)
	w.stall(w.linksOf(leader)...)
	began := w.World.Now
	if reply := w.request(leader, 2, 1, readCount{}); reply == nil || reply.Refusal != protocols.NoQuorum {
		t.Fatalf("a leader without a quorum answers a read with %v", reply)
	}
	if limit := 7 * testTick; w.World.Now-began > limit || w.Node(leader).Role != Looking {
		t.Fatalf("after %v the old leader is %v", w.World.Now-began, w.Node(leader).Role)
	}
	if reply := w.request(leader, 2, 2, increment{}); reply == nil || reply.Refusal != protocols.NoQuorum {
		t.Fatalf("it answers a write with %v", reply)
	}
	if !w.runUntil(5*time.Second, func() bool { return w.leader() != 0 }) {
		t.Fatal("the majority has no leader")
	}
	w.mustIncrement(t, w.leader(), 2, 2)
}

// TestLocalReads checks that an isolated follower returns a stale value with reads=local.
func TestLocalReads(t *testing.T) {
	w := newServingCluster(t, 3, map[string]string{"reads": "local"})
	w.mustIncrement(t, 1, 1, 1)
	w.run(time.Second)
	follower := otherNode(w, w.leader())
	w.stall(w.linksOf(follower)...)
	w.mustIncrement(t, w.leader(), 2, 2)
	if reply := w.request(follower, 2, 1, readCount{}); reply == nil || reply.Result != 1 {
		t.Fatalf("local read: %v", reply)
	}
}

func TestReadsAtEveryNode(t *testing.T) {
	w := newServingCluster(t, 5, nil)
	w.mustIncrement(t, 1, 1, 1)
	for _, id := range w.IDs {
		if reply := w.request(id, 2, uint64(id), readCount{}); reply == nil || reply.Result != 1 {
			t.Fatalf("node %d reads %v", id, reply)
		}
	}
}

func TestRetryAtAnotherNode(t *testing.T) {
	w := newServingCluster(t, 3, nil)
	w.mustIncrement(t, 1, 1, 1)
	w.mustIncrement(t, 2, 1, 1)
	w.crash(w.leader(), -1)
	if !w.runUntil(5*time.Second, func() bool { return w.leader() != 0 }) {
		t.Fatal("no new leader")
	}
	w.mustIncrement(t, w.leader(), 1, 1)
	w.mustIncrement(t, w.leader(), 2, 2)
}

// TestAllCrash checks that acknowledged writes survive a crash of all nodes, and that the restored
// log is delivered only in the new epoch.
func TestAllCrash(t *testing.T) {
	w := newServingCluster(t, 3, nil)
	for i := range 5 {
		w.mustIncrement(t, 2, uint64(i+1), i+1)
	}
	for _, id := range w.IDs {
		w.crash(id, 0)
	}
	w.Boot(w.IDs...)
	for _, id := range w.IDs {
		if got := w.Node(id).History.Committed(); got != 0 {
			t.Fatalf("node %d delivers %v before any leader", id, got)
		}
	}
	if !w.runUntil(5*time.Second, w.allServe) {
		t.Fatal("no epoch after all crashed")
	}
	w.mustIncrement(t, 3, 6, 6)
}

// TestPlainData checks that a node can be cloned and encoded at any moment, and that the clone can
// take its place.
func TestPlainData(t *testing.T) {
	types := Protocol().Types.With(codec.ByGoName((*counterMachine)(nil), increment{}, readCount{}))
	codec, err := codec.NewCodec(types)
	if err != nil {
		t.Fatal(err)
	}
	w := newTestCluster(t, 3, 3, nil)
	w.Boot(w.IDs...)
	c := newClientGroup(w, 3)
	for range 200 {
		w.run(20 * time.Millisecond)
		id := w.IDs[w.random.IntN(3)]
		original := w.Node(id)
		clone := codec.Clone(original).(*Node)
		if string(codec.Canonical(clone)) != string(codec.Canonical(original)) {
			t.Fatal("a clone has other bytes")
		}
		w.Machine(id).Node = clone
	}
	if c.writes == 0 || c.reads == 0 {
		t.Fatal("nothing happened")
	}
}

func TestConfigErrors(t *testing.T) {
	good := func() protocols.Config {
		config := testConfig(nil)
		config.Self, config.Machine = 1, &counterMachine{}
		return config
	}
	if _, err := Protocol().New(good()); err != nil {
		t.Fatal(err)
	}
	for name, spoil := range map[string]func(*protocols.Config){
		"self":         func(c *protocols.Config) { c.Self = 9 },
		"order":        func(c *protocols.Config) { c.Nodes = []protocols.NodeID{2, 1, 3} },
		"twice":        func(c *protocols.Config) { c.Nodes = []protocols.NodeID{1, 1, 3} },
		"machine":      func(c *protocols.Config) { c.Machine = nil },
		"tick":         func(c *protocols.Config) { c.Tick = 0 },
		"reads":        func(c *protocols.Config) { c.Parameters["reads"] = "dirty" },
		"syncLimit":    func(c *protocols.Config) { c.Parameters["syncLimit"] = "0" },
		"initLimit":    func(c *protocols.Config) { c.Parameters["initLimit"] = "-1" },
		"finalizeWait": func(c *protocols.Config) { c.Parameters["finalizeWait"] = "soon" },
		"counterMax":   func(c *protocols.Config) { c.Parameters["counterMax"] = "4294967296" },
	} {
		config := good()
		spoil(&config)
		if node, err := Protocol().New(config); err == nil || node != nil {
			t.Errorf("%s: no error", name)
		}
	}
}
