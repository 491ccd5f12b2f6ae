package raft

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestTransfer checks a leadership transfer. It drives one node by hand, because script tests have
// no command for this request.
func TestTransfer(t *testing.T) {
	values := map[string]string{}
	for _, p := range parameters() {
		values[p.Name] = p.Default
	}
	node, err := newNode(protocols.Config{
		Self: 1, Nodes: []protocols.NodeID{1, 2, 3}, Machine: kv.NewJournal(), Tick: time.Second, Parameters: values,
	})
	if err != nil {
		t.Fatal(err)
	}
	n := node.(*Node)
	step := func(event protocols.Event) (out protocols.Effects) {
		n.Step(0, event, &out)
		n.Step(0, protocols.Persisted{Mark: n.Storage.IssuedMark}, &out)
		return out
	}
	expect := func(event protocols.Event, want protocols.Effect) {
		t.Helper()
		if out := step(event); !slices.Contains(out, want) {
			t.Fatalf("%+v leads to %+v, without %+v", event, out, want)
		}
	}
	transfer := func(to protocols.NodeID) protocols.Event {
		return protocols.Requested{Command: protocols.TransferLeadership{To: to}}
	}
	ack := func(index uint64) protocols.Event {
		return protocols.Received{From: 2, Message: AppendReply{Term: 1, Match: Position{1, index}}}
	}
	write := func(client protocols.ClientID) {
		step(protocols.Requested{Client: client, Request: 1, Command: kv.Command{Op: kv.Put, Key: "x"}})
	}

	step(protocols.Recovered{})
	expect(transfer(2), protocols.Reply{Refusal: protocols.NotLeader})
	step(protocols.TimerFired{Timer: electionTimer})
	step(protocols.Received{From: 2, Message: PreVoteReply{Granted: true}})
	step(protocols.Received{From: 2, Message: Vote{Term: 1, For: n.Self}})
	step(ack(1))
	write(1)
	expect(transfer(3), protocols.Reply{Refusal: protocols.NotCaughtUp}) // n3 has acknowledged nothing
	expect(transfer(2), protocols.Reply{})
	expect(transfer(1), protocols.Reply{})
	if n.Leadership.Transferee != 0 {
		t.Fatal("the node has confirmed that it stays the leader, but still hands over")
	}
	expect(transfer(0), protocols.Reply{})
	if write(2); n.Role != Leader || n.Log.last().Index != 2 {
		t.Fatalf("while its successor lags, the node is %v and its log ends at %v", n.Role, n.Log.last())
	}
	expect(ack(2), protocols.Send{To: 2, Message: TimeoutNow{Term: 1}})
	if n.Role != Follower {
		t.Errorf("after the handover the node is %v", n.Role)
	}
}
