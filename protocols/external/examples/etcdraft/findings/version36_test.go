//go:build raft36

package findings

import (
	"io"
	"log"
	"testing"

	"go.etcd.io/raft/v3"
	pb "go.etcd.io/raft/v3/raftpb"
)

// A deposed leader receives an old MsgReadIndex and its acknowledgement again. That confirms all reads
// that are queued before it, including a new one.
func TestDuplicateConfirmsLaterRead(t *testing.T) {
	check := func(err error) {
		if t.Helper(); err != nil {
			t.Fatal(err)
		}
	}
	nodes, storages := map[uint64]*raft.RawNode{}, map[uint64]*raft.MemoryStorage{}
	ids := []uint64{1, 2, 3}
	for _, id := range ids {
		storages[id] = raft.NewMemoryStorage()
		check(storages[id].ApplySnapshot(pb.Snapshot{Metadata: pb.SnapshotMetadata{Index: 1, Term: 1, ConfState: pb.ConfState{Voters: ids}}}))
		node, err := raft.NewRawNode(&raft.Config{
			ID: id, ElectionTick: 10, HeartbeatTick: 1, Storage: storages[id], MaxInflightMsgs: 8, MaxSizePerMsg: 1 << 20,
			Logger: &raft.DefaultLogger{Logger: log.New(io.Discard, "", 0)},
		})
		check(err)
		nodes[id] = node
	}
	// settle delivers all messages except those of an isolated node, and returns what node 1 has received.
	settle := func(isolated uint64) (received []pb.Message) {
		for range 10 {
			for _, id := range ids {
				ready := nodes[id].Ready()
				check(storages[id].Append(ready.Entries))
				for _, m := range ready.Messages {
					if m.From != isolated && m.To != isolated {
						check(nodes[m.To].Step(m))
					}
					if m.To == 1 {
						received = append(received, m)
					}
				}
				nodes[id].Advance(ready)
			}
		}
		return received
	}
	check(nodes[1].Campaign())
	settle(raft.None)
	nodes[3].ReadIndex([]byte("old"))
	duplicates := settle(raft.None)

	check(nodes[2].Campaign())
	settle(1)
	check(nodes[2].Propose([]byte("x")))
	settle(1)

	nodes[1].ReadIndex([]byte("new"))
	for _, m := range duplicates {
		check(nodes[1].Step(m))
	}
	reads, committed := nodes[1].Ready().ReadStates, nodes[2].Status().Commit
	t.Logf("node 2 has committed index %d, and then node 1 confirms the reads %+v", committed, reads)
	if len(reads) == 0 || reads[0].Index >= committed {
		t.Error("the finding no longer holds")
	}
}
