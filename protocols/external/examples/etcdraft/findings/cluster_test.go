//go:build !raft36

package findings

import (
	"cmp"
	"io"
	"log"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
	"google.golang.org/protobuf/proto"
)

const electionTick = 10

// node is a RawNode with its storage, and what it has produced.
type node struct {
	*raft.RawNode
	config  raft.Config
	storage *raft.MemoryStorage
	members *pb.ConfState
	reads   []raft.ReadState
}

// cluster connects nodes by a network without delay. Node i is nodes[i], so nodes[0] is nil.
type cluster struct {
	t     *testing.T
	nodes []*node
	// drops, if not nil, selects the messages that the network loses.
	drops func(*pb.Message) bool
}

// newCluster starts the nodes 1, 2, … that members lists, and elects node 1.
func newCluster(t *testing.T, config raft.Config, members *pb.ConfState) *cluster {
	c := startNodes(t, config, members)
	c.check(c.nodes[1].Campaign())
	c.settle()
	return c
}

// startNodes is like newCluster, but elects no leader.
func startNodes(t *testing.T, config raft.Config, members *pb.ConfState) *cluster {
	c := &cluster{t: t, nodes: []*node{nil}}
	config.ElectionTick, config.HeartbeatTick = electionTick, 1
	config.MaxInflightMsgs, config.MaxSizePerMsg = cmp.Or(config.MaxInflightMsgs, 8), cmp.Or(config.MaxSizePerMsg, 1<<20)
	config.Logger = &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)}
	for i := range len(members.Voters) + len(members.Learners) {
		storage := raft.NewMemoryStorage()
		c.check(storage.ApplySnapshot(&pb.Snapshot{Metadata: &pb.SnapshotMetadata{Index: new(uint64(1)), Term: new(uint64(1)), ConfState: members}}))
		config.ID, config.Storage = uint64(i+1), storage
		raw, err := raft.NewRawNode(&config)
		c.check(err)
		c.nodes = append(c.nodes, &node{RawNode: raw, config: config, storage: storage, members: members})
	}
	return c
}

func (c *cluster) check(err error) {
	if c.t.Helper(); err != nil {
		c.t.Fatal(err)
	}
}

// handle performs the four steps that the library's doc.go prescribes for a Ready.
func (c *cluster) handle(n *node, ready raft.Ready) {
	if !raft.IsEmptySnap(ready.Snapshot) {
		c.check(n.storage.ApplySnapshot(ready.Snapshot))
	}
	c.check(n.storage.Append(ready.Entries))
	if !raft.IsEmptyHardState(ready.HardState) {
		c.check(n.storage.SetHardState(ready.HardState))
	}
	for _, m := range ready.Messages {
		if c.drops == nil || !c.drops(m) {
			_ = c.nodes[m.GetTo()].Step(m) // A response from a removed node is refused.
		}
	}
	for _, e := range ready.CommittedEntries {
		if change := (&pb.ConfChangeV2{}); e.GetType() == pb.EntryConfChangeV2 {
			c.check(proto.Unmarshal(e.Data, change))
			n.members = n.ApplyConfChange(change)
		}
	}
	n.reads = append(n.reads, ready.ReadStates...)
	n.Advance(ready)
}

// settle handles the Readys of the given nodes, or of all, until there are none.
func (c *cluster) settle(nodes ...*node) {
	if nodes == nil {
		nodes = c.nodes[1:]
	}
	for isBusy := true; isBusy; {
		isBusy = false
		for _, n := range nodes {
			if n.HasReady() {
				c.handle(n, n.Ready())
				isBusy = true
			}
		}
	}
}

// tick lets the given number of ticks pass at all nodes.
func (c *cluster) tick(count int) {
	for range count {
		for _, n := range c.nodes[1:] {
			n.Tick()
		}
		c.settle()
	}
}

// proposeChange proposes a membership change at a node, such as "v4 l1" (add voter 4, demote 1).
func (c *cluster) proposeChange(id uint64, text string) {
	changes, err := pb.ConfChangesFromString(text)
	c.check(err)
	c.check(c.nodes[id].ProposeConfChange(&pb.ConfChangeV2{Changes: changes}))
}

// isolate makes the network lose all messages to and from a node.
func (c *cluster) isolate(id uint64) {
	c.drops = func(m *pb.Message) bool { return m.GetFrom() == id || m.GetTo() == id }
}

// readsStale commits a write at node 2, and reports whether node 1 then confirms a read that misses it.
func (c *cluster) readsStale() bool {
	c.check(c.nodes[2].Propose([]byte("new")))
	c.settle()
	committed := c.nodes[2].Status().GetCommit()
	c.nodes[1].ReadIndex([]byte("read"))
	c.settle()
	reads := c.nodes[1].reads
	c.t.Logf("node 2 has committed index %d, and then node 1 confirms the reads %+v", committed, reads)
	return len(reads) > 0 && reads[0].Index < committed
}
