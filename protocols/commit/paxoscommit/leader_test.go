package paxoscommit

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/kv"
)

// coordinator is n4, which is no acceptor unless F=0. The keys "a", "i", "q" and "z" belong to n1, n2, n3 and n4.
type coordinator struct{ *Node }

var transaction = resource.NewID(4, 1)

func begin(t *testing.T, faults string, commands ...kv.Command) coordinator {
	values := map[string]string{}
	for _, p := range parameters() {
		values[p.Name] = p.Default
	}
	values["ranges"] = "h,p,x"
	values["faults"] = faults
	node, err := newNode(protocols.Config{Self: 4, Nodes: []protocols.NodeID{1, 2, 3, 4}, Tick: time.Second, Machine: kv.NewKV(), Parameters: values})
	if err != nil {
		t.Fatal(err)
	}
	c := coordinator{node.(*Node)}
	c.step(protocols.Recovered{})
	c.step(protocols.Requested{Client: 1, Request: 1, Command: kv.Transaction{Commands: commands}})
	return c
}

func get(key string) kv.Command { return kv.Command{Op: kv.Get, Key: key} }
func put(key string) kv.Command { return kv.Command{Op: kv.Put, Key: key} }

// step handles an event, and completes the disk writes.
func (c coordinator) step(event protocols.Event) (out protocols.Effects) {
	c.Step(0, event, &out)
	for c.DurableMark < c.Journal.Mark {
		c.Step(0, protocols.Persisted{Mark: c.Journal.Mark}, &out)
	}
	return out
}

func (c coordinator) receive(m protocols.Message, senders ...protocols.NodeID) {
	for _, from := range senders {
		c.step(protocols.Received{From: from, Message: m})
	}
}

// timeOut lets one timeout pass, and returns the number of messages that are sent.
func (c coordinator) timeOut() (sent int) {
	for range c.Settings.TimeoutTicks {
		for _, effect := range c.step(protocols.TimerFired{Timer: txnmanager.TimerOf(txnmanager.TimerRetry, transaction)}) {
			if _, ok := effect.(protocols.Send); ok {
				sent++
			}
		}
	}
	return sent
}

func (c coordinator) expect(t *testing.T, phase txnmanager.Phase, ballot Ballot) {
	t.Helper()
	if l := c.Leaders.Find(transaction); l == nil || l.Phase != phase || l.Ballot != ballot {
		t.Fatalf("want %s in ballot %v, but the leader is %+v", phase, ballot, l)
	}
}

// The third acceptor is down, and so is the rival. Nobody else would finish the transaction.
func TestRejectedCoordinatorLeadsAgainOnceAQuorumHasAnswered(t *testing.T) {
	first, rival := protocols.NewBallot(1, 4), protocols.NewBallot(7, 1)
	for _, key := range []string{"i", "z"} {
		for _, phase := range []txnmanager.Phase{Promising, Accepting} {
			for _, isFloor := range []bool{false, true} {
				c := begin(t, "1", put("a"), put(key))
				c.timeOut()
				var answer protocols.Message = Phase1b{Transaction: transaction, Ballot: first}
				if phase == Accepting {
					c.receive(answer, 2, 3)
					answer = Phase2b{Transaction: transaction, Ballot: first, Values: []Value{Aborted, Aborted}}
				}
				c.receive(Nack{Transaction: transaction, Ballot: first}, 3) // It is about an older ballot.
				c.receive(Nack{Transaction: transaction, Ballot: rival, IsFloor: isFloor}, 2)
				c.expect(t, phase, first)
				c.receive(answer, 3)
				if !isFloor {
					c.expect(t, Waiting, first)
					c.timeOut()
				}
				c.expect(t, Promising, rival.After(4))
			}
		}
	}
}

// A reader that has restarted answers a duplicate of Prepare with NO, while the acceptors may choose to commit.
func TestOnlyTheFirstVoteOfAReaderCounts(t *testing.T) {
	c := begin(t, "1", get("a"), put("i"))
	c.receive(txnmanager.Executed{Transaction: transaction}, 1, 2)
	c.receive(Vote{Transaction: transaction, Vote: resource.ReadOnly}, 1)
	c.receive(Vote{Transaction: transaction, Vote: resource.No}, 1)
	c.expect(t, Preparing, 0)
}

func TestReadOnlyTransactionIsForgottenWithItsLastVote(t *testing.T) {
	c := begin(t, "1", get("a"), get("i"))
	c.receive(txnmanager.Executed{Transaction: transaction}, 1, 2)
	c.receive(Vote{Transaction: transaction, Vote: resource.ReadOnly}, 1, 2)
	if len(c.Leaders) > 0 {
		t.Errorf("the coordinator keeps %+v", c.Leaders)
	}
}

func TestOnlyAcceptorIgnoresVotesWhileItAnnouncesAnAbort(t *testing.T) {
	c := begin(t, "0", put("a"), put("i"))
	c.receive(Vote{Transaction: transaction, Vote: resource.No, Answer: txnmanager.Answer{Refusal: protocols.Aborted}}, 1)
	c.expect(t, Announcing, 0)
	c.receive(ProposePrepared{Transaction: transaction, Managers: []protocols.NodeID{1, 2}}, 1, 2)
	if len(c.Acceptors) > 0 {
		t.Errorf("the acceptor holds %+v", c.Acceptors)
	}
}

func TestCoordinatorWaitsLongerForVotesOnCongestedLinks(t *testing.T) {
	c := begin(t, "1", put("a"), put("i"))
	c.Links[1] = txnmanager.Link{Congestion: time.Hour}
	if sent := c.timeOut() + c.timeOut(); sent > 0 || len(c.Quorum) != 3 {
		t.Errorf("%d messages are sent, and later votes go to %v", sent, c.Quorum)
	}
	c.step(protocols.Requested{Client: 2, Request: 1, Command: kv.Transfer("b", "j", 1)})
	c.receive(Phase2b{Transaction: transaction + 1, Values: []Value{Prepared, Prepared}}, 1, 3)
	if sent := c.timeOut(); sent != 2 || len(c.Quorum) != 2 {
		t.Errorf("after another commit %d messages are sent, and later votes go to %v", sent, c.Quorum)
	}
	c.timeOut()
	c.expect(t, Promising, protocols.NewBallot(1, 4))
}

// An acceptor that is cut off from a participant cannot ask whether a transaction has finished.
func TestSpareAcceptorForgetsWithTheNextBallot(t *testing.T) {
	c := begin(t, "1", put("a"), put("i"))
	spare := begin(t, "1", get("z"))
	spare.Self = 3
	spare.receive(Phase1a{Transaction: transaction, Managers: []protocols.NodeID{1, 2}, Ballot: Ballot(0).After(4)}, 4)
	for request, want := range []int{2, 1} {
		if want == 1 {
			c.Leaders = nil // The earlier transactions have finished.
		}
		c.step(protocols.Requested{Client: protocols.ClientID(2 + request), Request: 1, Command: kv.Transaction{Commands: []kv.Command{put("b"), put("j")}}})
		l := &c.Leaders[len(c.Leaders)-1]
		l.Ballot = l.Ballot.After(4)
		if spare.receive(c.phase1a(l), 4); len(spare.Acceptors) != want {
			t.Errorf("the acceptor remembers %d transactions, want %d", len(spare.Acceptors), want)
		}
	}
}
