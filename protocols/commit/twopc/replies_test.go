package twopc_test

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/twopc"
	"quorumlab/protocols/kv"
)

// The coordinator remembers only the latest kv.SessionLimit replies, both in memory and in a
// snapshot.
func TestRepliesAreBounded(t *testing.T) {
	made, err := twopc.Protocol().New(config(func(c *protocols.Config) { c.Parameters["snapshot_every"] = "0" }))
	if err != nil {
		t.Fatal(err)
	}
	node := made.(*twopc.Node)
	disk := protocols.Disk{First: 1}
	const clients = 3 * kv.SessionLimit
	for client := 1; client <= clients; client++ {
		disk.Log = append(disk.Log, twopc.Decision{
			Transaction: resource.NewID(1, uint64(client)), Decision: resource.Commit,
			Client: protocols.ClientID(client), Request: 1, Result: kv.Result{Value: "done"},
		}, twopc.End{Transaction: resource.NewID(1, uint64(client))})
	}
	var out protocols.Effects
	node.Step(0, protocols.Recovered{Disk: disk}, &out)
	if kept := len(node.Replies.Open); kept != kv.SessionLimit {
		t.Errorf("%d answers are remembered, want %d", kept, kv.SessionLimit)
	}
	ask := func(client protocols.ClientID) protocols.Effects {
		var out protocols.Effects
		node.Step(time.Second, protocols.Requested{
			Client: client, Request: 1, Command: kv.Transfer("a", "b", 1),
		}, &out)
		return out
	}
	if out := ask(clients); len(out) != 1 || out[0] != (protocols.Reply{Client: clients, Request: 1, Result: kv.Result{Value: "done"}}) {
		t.Errorf("the newest client got %v", out)
	}
	if checkpoint := node.Checkpoint().(twopc.Checkpoint); len(checkpoint.Replies) != kv.SessionLimit || len(checkpoint.Decisions) != 0 {
		t.Errorf("a snapshot has %d answers and %d decisions", len(checkpoint.Replies), len(checkpoint.Decisions))
	}
	for _, effect := range ask(1) {
		if _, ok := effect.(protocols.Reply); ok {
			t.Error("the oldest client got a reply that should have been forgotten")
		}
	}
}
