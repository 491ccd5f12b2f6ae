//go:build !raft36

package findings

import (
	"slices"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// asyncCluster has three voters with AsyncStorageWrites. Node i is nodes[i].
type asyncCluster struct {
	*cluster
	// stalled is the node whose append thread makes no progress, or 0.
	stalled uint64
	// applied holds the data of the entries that each node has applied, without the empty ones.
	applied map[uint64][]string
}

// settle routes messages as the section "Usage with Asynchronous Storage Writes" of doc.go prescribes,
// until there are none.
func (c *asyncCluster) settle() {
	for slices.ContainsFunc(c.nodes[1:], (*node).HasReady) {
		for _, n := range c.nodes[1:] {
			if n.HasReady() {
				c.route(n, n.Ready().Messages)
			}
		}
	}
}

// route passes the messages of a node to its storage threads and to the network.
func (c *asyncCluster) route(n *node, messages []*pb.Message) {
	for _, m := range messages {
		switch to := m.GetTo(); {
		case to == raft.LocalAppendThread && n.config.ID == c.stalled:
		case to == raft.LocalAppendThread:
			c.check(n.storage.Append(m.Entries))
			if m.GetTerm() != 0 {
				c.check(n.storage.SetHardState(&pb.HardState{Term: m.Term, Vote: m.Vote, Commit: m.Commit}))
			}
			c.route(n, m.Responses)
		case to == raft.LocalApplyThread:
			for _, e := range m.Entries {
				if len(e.Data) > 0 {
					c.applied[n.config.ID] = append(c.applied[n.config.ID], string(e.Data))
				}
			}
			c.route(n, m.Responses)
		case to == n.config.ID || c.drops == nil || !c.drops(m):
			c.check(c.nodes[to].Step(m))
		}
	}
}

// A candidate can win with the votes of the others alone, and then leads before its term is durable. After
// a crash it wins the same term again, and creates other entries with the same term and index.
func TestLeaderOfAnUnsyncedTermIsElectedAgain(t *testing.T) {
	members := &pb.ConfState{Voters: []uint64{1, 2, 3}}
	c := &asyncCluster{cluster: startNodes(t, raft.Config{AsyncStorageWrites: true}, members), applied: map[uint64][]string{}}
	first := c.nodes[1]

	c.stalled = 1
	c.drops = func(m *pb.Message) bool { return m.GetType() == pb.MsgApp && m.GetTo() == 3 }
	c.check(first.Campaign())
	c.settle()
	c.check(first.Propose([]byte("before the crash")))
	c.settle()

	var err error
	first.RawNode, err = raft.NewRawNode(&first.config)
	c.check(err)
	c.stalled = 0
	c.isolate(2)
	c.check(first.Campaign())
	c.settle()
	c.check(first.Propose([]byte("after the crash")))
	c.settle()

	c.drops = nil
	first.Tick()
	c.settle()
	t.Logf("the nodes have applied %q", [][]string{c.applied[1], c.applied[2], c.applied[3]})
	if len(c.applied[2]) == 0 || slices.Equal(c.applied[1], c.applied[2]) {
		t.Error("the finding no longer holds")
	}
}
