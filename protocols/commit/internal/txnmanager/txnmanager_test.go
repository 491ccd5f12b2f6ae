package txnmanager_test

import (
	"fmt"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

// The coordinator replies to a client only if the outcome of the client's request is certain.
func TestClientRequestReply(t *testing.T) {
	nodes := []protocols.NodeID{1, 2}
	ownership := resource.Ownership{Nodes: nodes, Bounds: []string{"h"}}
	done, earlier := txnmanager.Answer{Results: []kv.Result{{Swapped: true}}}, txnmanager.Answer{Duplicate: true, Results: []kv.Result{{Value: "then"}}}
	for name, c := range map[string]struct {
		answers  []txnmanager.Answer // of n1, n2
		decision resource.Decision
		want     string
	}{
		"committed":                              {[]txnmanager.Answer{done, done}, resource.Commit, "{{}{}}"},
		"committed, and one result is not known": {[]txnmanager.Answer{done}, resource.Commit, "nothing"},
		"committed, and no result is known":      {nil, resource.Commit, "nothing"},
		"aborted":                                {[]txnmanager.Answer{done}, resource.Abort, "refused: abort"},
		"refused":                                {[]txnmanager.Answer{done, {Refusal: protocols.Conflict}}, resource.Abort, "refused: conflict"},
		"duplicate at all participants":          {[]txnmanager.Answer{earlier, earlier}, resource.Abort, "{{then}{then}}"},
		"duplicate at one participant":           {[]txnmanager.Answer{earlier, {Refusal: protocols.Conflict}}, resource.Abort, "nothing"},
		"superseded by a later request":          {[]txnmanager.Answer{{Superseded: true}}, resource.Abort, "nothing"},
	} {
		parts, conditional, err := ownership.Split(kv.Transfer("a", "z", 1))
		if err != nil {
			t.Fatal(err)
		}
		e := txnmanager.ClientRequest{Client: 1, Request: 1, Parts: parts, Conditional: conditional}
		for i, answer := range c.answers {
			e.RecordAnswer(nodes[i], answer)
		}
		var out protocols.Effects
		e.Reply(c.decision, &out)
		if got := describeReply(out); got != c.want {
			t.Errorf("%s: the reply is %s, want %s", name, got, c.want)
		}
		if complete := e.Result() != nil; complete != (len(c.answers) == 2 && c.answers[1].Results != nil) {
			t.Errorf("%s: the result is known: %v", name, complete)
		}
	}
	var out protocols.Effects
	(&txnmanager.ClientRequest{}).Reply(resource.Commit, &out) // The request was made before a restart.
	if len(out) > 0 {
		t.Errorf("a transaction without a client replied %v", out)
	}
}

// A participant that refuses returns results only for the commands that it executed before the
// failure. The coordinator must not try to join such partial results.
func TestReplyToRefusalWithPartialResults(t *testing.T) {
	e := txnmanager.ClientRequest{
		Client: 1, Request: 1, Conditional: true,
		Parts: []resource.Part{{Node: 1, Commands: make([]kv.Command, 2), Indices: []int{0, 1}}},
	}
	e.RecordAnswer(1, txnmanager.Answer{Refusal: protocols.Aborted, Results: make([]kv.Result, 1)})
	var out protocols.Effects
	e.Reply(resource.Abort, &out)
	if got := describeReply(out); got != "refused: abort" {
		t.Errorf("the reply is %s", got)
	}
}

// describeReply returns a short description of the first reply in out.
func describeReply(out protocols.Effects) string {
	if len(out) == 0 {
		return "nothing"
	}
	reply := out[0].(protocols.Reply)
	if reply.Refusal != "" {
		return "refused: " + reply.Refusal
	}
	text := ""
	for _, r := range reply.Result.(kv.TransactionResult).Results {
		text += "{" + r.Value + "}"
	}
	return "{" + text + "}"
}

// An outbox sends a message only after all records that were forced before it are durable.
func TestOutboxWaitsForForces(t *testing.T) {
	var s txnmanager.Site
	var p txnmanager.Outbox
	var out protocols.Effects
	s.SendWhenDurable(&p, 2, "at once", &out)
	s.Force(&p, 1, "a", "first", &out)
	s.SendWhenDurable(&p, 2, "after a", &out)
	s.Force(&p, 1, "b", "second", &out)
	s.SendWhenDurable(&p, 2, "after b", &out)
	for _, mark := range []uint64{1, 2} {
		s.DurableMark = mark
		s.FlushOutbox(&p, &out)
	}
	got := ""
	for _, effect := range out {
		switch e := effect.(type) {
		case protocols.Send:
			got += fmt.Sprint(e.Message, "; ")
		case protocols.Persist:
			got += fmt.Sprintf("write %d; ", e.Mark)
		}
	}
	if want := "at once; write 1; write 2; after a; after b; "; got != want || len(p.Messages) > 0 {
		t.Errorf("%s\nwant\n%s\nheld: %v", got, want, p.Messages)
	}
}

func TestTableIsSortedByTransaction(t *testing.T) {
	var list txnmanager.Table[txnmanager.ParticipantState]
	for _, count := range []uint64{5, 2, 9} {
		list.Add(txnmanager.ParticipantState{Transaction: resource.NewID(1, count)})
	}
	for i := 1; i < len(list); i++ {
		if list[i-1].Transaction >= list[i].Transaction {
			t.Fatalf("%v", list)
		}
	}
	var out protocols.Effects
	if list.Find(resource.NewID(1, 2)) == nil || list.Find(resource.NewID(1, 3)) != nil {
		t.Errorf("found wrongly in %v", list)
	}
	list.RemoveAndCancel(resource.NewID(1, 3), "t", &out)
	if len(out) > 0 || len(list) != 3 {
		t.Errorf("removing a missing entry had an effect: %v", out)
	}
	list.RemoveAndCancel(resource.NewID(1, 2), "t", &out)
	if list.Find(resource.NewID(1, 2)) != nil || len(out) != 1 {
		t.Errorf("the entry or its timer remains: %v", out)
	}
}

func TestBallotsIncreaseAndNameTheirLeader(t *testing.T) {
	first := protocols.NewBallot(1, 3)
	next := first.After(2)
	if next <= first || next.Leader() != 2 || next.String() != "2.2" || next.After(3) == next.After(2) {
		t.Errorf("%v, %v", first, next)
	}
}

func TestOnlyTheOldestDecisionsAreRepeatedToASilentNode(t *testing.T) {
	var leaders txnmanager.Table[txnmanager.LeaderState]
	for seq := range uint64(100) {
		leaders.Add(txnmanager.LeaderState{Transaction: resource.NewID(1, seq+1), Phase: txnmanager.Announcing, Retries: 1, Unanswered: []protocols.NodeID{2}})
	}
	leaders[0].MarkAnswered(2)
	leaders[99].Unanswered = []protocols.NodeID{2, 3}
	for i := range leaders {
		id := leaders[i].Transaction
		if txnmanager.IsResendDeferred(leaders, id, 2) != (i > 16) || txnmanager.IsResendDeferred(leaders, id, 3) {
			t.Errorf("decision %d is wrongly repeated or deferred", i)
		}
	}
}
