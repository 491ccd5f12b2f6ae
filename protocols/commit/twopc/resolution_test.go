package twopc

import (
	"reflect"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

// recoverNode returns node 1 of three after its start from the given disk.
func recoverNode(t *testing.T, disk protocols.Disk) *Node {
	parameters, _ := protocols.ParameterValues(Protocol(), nil)
	node, err := newNode(protocols.Config{Self: 1, Nodes: []protocols.NodeID{1, 2, 3}, Tick: 1, Parameters: parameters, Machine: kv.NewKV()})
	if err != nil {
		t.Fatal(err)
	}
	node.Step(0, protocols.Recovered{Disk: disk}, &protocols.Effects{})
	return node.(*Node)
}

func TestGuessesOfEarlierVersionsAreRecovered(t *testing.T) {
	open, wrong, right := resource.NewID(3, 1), resource.NewID(3, 2), resource.NewID(3, 3)
	n := recoverNode(t, protocols.Disk{
		Snapshot: resource.Snapshot{
			Finished: map[resource.ID]resource.Decision{open: resource.Abort, wrong: resource.Abort, right: resource.Abort},
			Checkpoint: Checkpoint{Heuristics: []resource.Heuristic{
				{Transaction: open, Local: resource.Abort},
				{Transaction: wrong, Local: resource.Abort},
				{Transaction: right, Local: resource.Abort, Global: resource.Abort},
			}},
		},
		Log: []protocols.Record{resource.HeuristicResolved{Transaction: wrong, Decision: resource.Commit}},
	})
	want := []protocols.InDoubt{
		{Transaction: uint64(open), Guess: protocols.Abort, WaitsFor: []protocols.NodeID{3}},
		{Transaction: uint64(wrong), Guess: protocols.Abort, Outcome: protocols.Commit},
	}
	if got := n.ListInDoubt(); !reflect.DeepEqual(got, want) || len(n.InDoubt) != 1 {
		t.Errorf("got %v, want %v; the node asks about %v", got, want, n.InDoubt)
	}
}

func TestResolveGuessesOnlyAsALastResort(t *testing.T) {
	id := resource.NewID(3, 1)
	writers := []protocols.NodeID{1, 2}
	branch := resource.Branch{Transaction: id, Participants: writers, Writers: writers, Exclusive: []string{"a"}, Prepared: true}
	silent := []protocols.NodeID{3}
	for name, c := range map[string]struct {
		guess  string
		answer protocols.Message // Node 2 sends it.
		want   protocols.Resolution
	}{
		"no consent":     {"", txnmanager.AskOutcomeReply{Transaction: id}, protocols.Resolution{Status: protocols.StillInDoubt, Silent: silent}},
		"consent":        {"abort", txnmanager.AskOutcomeReply{Transaction: id}, protocols.Resolution{Status: protocols.Guessed, Decision: "abort", Silent: silent}},
		"known outcome":  {"abort", Decide{Transaction: id, Decision: resource.Commit}, protocols.Resolution{Status: protocols.NotInDoubt, Decision: "commit"}},
		"opposite guess": {"abort", txnmanager.AskOutcomeReply{Transaction: id, Guess: resource.Commit}, protocols.Resolution{Status: protocols.GuessRefused, Decision: "commit", Silent: silent}},
	} {
		n := recoverNode(t, protocols.Disk{Log: []protocols.Record{resource.Prepared{Branch: branch}}})
		var out protocols.Effects
		n.Step(0, protocols.Requested{Client: 1, Request: 1, Command: protocols.Resolve{Transaction: uint64(id), Guess: c.guess}}, &out)
		n.Step(0, protocols.Received{From: 2, Message: c.answer}, &out)
		for len(n.Resolutions) > 0 {
			n.Step(0, protocols.TimerFired{Timer: txnmanager.TimerOf("resolve", id)}, &out)
			n.Step(0, protocols.Persisted{Mark: n.Journal.Mark}, &out)
		}
		var got []protocols.Result
		for _, effect := range out {
			if reply, ok := effect.(protocols.Reply); ok {
				got = append(got, reply.Result)
			}
		}
		isFree := c.want.Status == protocols.Guessed || c.want.Status == protocols.NotInDoubt
		if !reflect.DeepEqual(got, []protocols.Result{c.want}) || isFree != (len(n.Store.Locks) == 0) {
			t.Errorf("%s: got %v with the locks %v, want %v", name, got, n.Store.Locks, c.want)
		}
	}
}
