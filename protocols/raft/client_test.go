package raft

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

func TestWriteWaitsWhileTooManyEntriesAreUncommitted(t *testing.T) {
	values, _ := protocols.ParameterValues(Protocol(), nil) // The defaults are valid.
	node, err := newNode(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1}, Machine: kv.NewKV(), Tick: time.Second, Parameters: values})
	if err != nil {
		t.Fatal(err)
	}
	n := node.(*Node)
	n.Writes.Window.Limit = 1 << 30
	step := func(event protocols.Event) { n.Step(0, event, new(protocols.Effects)) }
	step(protocols.Recovered{})
	step(protocols.TimerFired{Timer: electionTimer})
	step(protocols.Persisted{Mark: n.Storage.IssuedMark})
	for i := range uint64(maxUncommittedEntries) { // With the no-op, that is one too many.
		step(protocols.Requested{Request: i, Command: kv.Command{Op: kv.Put, Key: "x"}})
	}
	for _, want := range []uint64{maxUncommittedEntries, maxUncommittedEntries + 1} {
		step(protocols.Persisted{Mark: n.Storage.IssuedMark})
		if n.CommitIndex != want {
			t.Fatalf("%d entries are committed, want %d", n.CommitIndex, want)
		}
		step(protocols.TimerFired{Timer: retryTimer})
	}
}
