package twopc

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

func TestEitherGuessIsAllowedOnceBothHaveBeenMade(t *testing.T) {
	id, writers := resource.NewID(4, 1), []protocols.NodeID{1, 2, 3}
	branch := resource.Branch{Transaction: id, Participants: writers, Writers: writers, Exclusive: []string{"a"}, Prepared: true}
	for _, guess := range []string{protocols.Abort, protocols.Commit} {
		parameters, _ := protocols.ParameterValues(Protocol(), nil)
		node, err := newNode(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1, 2, 3, 4}, Tick: 1, Parameters: parameters, Machine: kv.NewKV()})
		if err != nil {
			t.Fatal(err)
		}
		n := node.(*Node)
		var out protocols.Effects
		n.Step(0, protocols.Recovered{Disk: protocols.Disk{Log: []protocols.Record{resource.Prepared{Branch: branch}}}}, &out)
		n.Step(0, protocols.Requested{Client: 1, Request: 1, Command: protocols.Resolve{Transaction: uint64(id), Guess: guess}}, &out)
		n.Step(0, protocols.Received{From: 2, Message: txnmanager.AskOutcomeReply{Transaction: id, Guess: resource.Abort}}, &out)
		n.Step(0, protocols.Received{From: 3, Message: txnmanager.AskOutcomeReply{Transaction: id, Guess: resource.Commit}}, &out)
		for i := 0; i < 10 && len(n.Resolutions) > 0; i++ {
			n.Step(0, protocols.TimerFired{Timer: txnmanager.TimerOf("resolve", id)}, &out)
			n.Step(0, protocols.Persisted{Mark: n.Journal.Mark}, &out)
		}
		if len(n.Store.Locks) > 0 {
			t.Errorf("the guess %s leaves the key locked", guess)
		}
	}
}
