package zab

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
)

func TestLeaderWaitsForEachWrite(t *testing.T) {
	p := newNodeDriver(t, 3, diskOf(3, 3, txn(3, 1)), nil)
	p.finishWrite()
	p.receive(1, FollowerInfo{Attempt: 7, AcceptedEpoch: 5}) // node 1 settled first
	p.electLeader(3)
	if got := sent[LeaderInfo](p); got != nil {
		t.Fatalf("%v sent before acceptedEpoch is on disk", got)
	}
	p.finishWrite()
	p.expectSent(LeaderInfo{Attempt: 7, Epoch: 6})
	p.receive(1, AckEpoch{Attempt: 7, Epoch: 6, CountsForQuorum: true, CurrentEpoch: 3})
	p.expectSent(Diff{Attempt: 7, Epoch: 6})
	p.expectSent(Propose{Epoch: 6, Transaction: txn(3, 1)})
	p.expectSent(NewLeader{Attempt: 7, Epoch: 6, Zxid: makeZxid(3, 1)})
	p.receive(1, AckNewLeader{Attempt: 7, Epoch: 6, Zxid: makeZxid(3, 1)})
	if p.node.isServing() {
		t.Fatal("the epoch is established before the leader's currentEpoch is on disk")
	}
	p.finishWrite()
	p.expectSent(UpToDate{Attempt: 7, Epoch: 6, Committed: makeZxid(3, 1)})
	if !p.hasNote(protocols.Leading) || !p.hasNote(protocols.Delivered) {
		t.Fatalf("the leader does not deliver its initial history: %v", p.out)
	}
}

// TestLeaderRecordsHistoryFirst checks that a leader writes currentEpoch only after its history.
// The end of its log is not yet on disk when a quorum acknowledges the epoch.
func TestLeaderRecordsHistoryFirst(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.node.AcceptedEpoch = 1
	transaction := txn(1, 1)
	p.node.appendLog(&transaction, transaction, &p.out)
	p.electLeader(3)
	p.receive(1, FollowerInfo{Attempt: 7})
	p.finishWrite() // the transaction
	p.node.Storage.Waiting = append(p.node.Storage.Waiting, protocols.Append{Record: txn(1, 2)})
	p.node.Storage.Queued++
	p.node.Storage.LogWrite = p.node.Storage.Queued
	p.node.History.Entries = append(p.node.History.Entries, Entry{Zxid: makeZxid(1, 2), Transaction: txn(1, 2)})
	p.finishWrite() // acceptedEpoch
	p.receive(1, AckEpoch{Attempt: 7, Epoch: 2, CountsForQuorum: true})
	if p.node.CurrentEpoch != 0 || p.node.Leading.HistoryDurable {
		t.Fatal("currentEpoch is written before the history")
	}
	p.finishWrite()
	if p.node.CurrentEpoch != 2 {
		t.Fatal("currentEpoch is not written after the history")
	}
}

func TestLeaderCountsOnlyPromises(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.electLeader(3)
	p.receive(1, FollowerInfo{Attempt: 7})
	p.finishWrite()
	p.receive(1, AckEpoch{Attempt: 7, Epoch: 1}) // accepted from another leader
	if p.node.Phase != Discovery {
		t.Fatal("a node counts for two leaders of one epoch")
	}
	p.receive(2, FollowerInfo{Attempt: 8})
	p.expectSent(LeaderInfo{Attempt: 8, Epoch: 1})
	p.receive(2, AckEpoch{Attempt: 6, Epoch: 1, CountsForQuorum: true})
	p.receive(2, AckEpoch{Attempt: 8, Epoch: 2, CountsForQuorum: true})
	if p.node.Phase != Discovery {
		t.Fatal("an ACKEPOCH of another attempt or epoch counts")
	}
	p.receive(2, AckEpoch{Attempt: 8, Epoch: 1, CountsForQuorum: true})
	if p.node.Phase != Synchronization || len(sent[NewLeader](p)) != 2 {
		t.Fatalf("with a quorum the leader sends %v", p.out)
	}
}

func TestLeaderRefusesBetterHistory(t *testing.T) {
	for _, ack := range []AckEpoch{
		{Attempt: 7, Epoch: 4, CountsForQuorum: true, CurrentEpoch: 3},
		{Attempt: 7, Epoch: 4, CountsForQuorum: true, CurrentEpoch: 2, LastZxid: makeZxid(2, 2)},
	} {
		p := newNodeDriver(t, 3, diskOf(2, 2, txn(2, 1)), nil)
		p.finishWrite()
		p.electLeader(3)
		p.receive(1, FollowerInfo{Attempt: 7, AcceptedEpoch: 3})
		p.finishWrite()
		p.receive(1, ack)
		p.expectSent(Close{Attempt: 7})
		if p.node.Phase == Synchronization {
			t.Errorf("the leader synchronizes after %v", ack)
		}
	}
}

func TestEarlyFollowerIsRejected(t *testing.T) {
	p := newNodeDriver(t, 1, protocols.Disk{}, nil)
	p.receive(2, FollowerInfo{Attempt: 7})
	p.electLeader(3)
	p.expectSent(Close{Attempt: 7})
	p.receive(2, FollowerInfo{Attempt: 8})
	p.expectSent(Close{Attempt: 8})
}

func TestLeaderStepsDownForHigherEpoch(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(2, FollowerInfo{Attempt: 8, AcceptedEpoch: 2})
	p.expectSent(Close{Attempt: 7})
	p.expectSent(Close{Attempt: 8})
	if p.node.Role != Looking {
		t.Fatalf("the leader is %v", p.node.Role)
	}
}

// TestLateLearner checks that the leader drops a learner that answers pings but makes no progress.
func TestLateLearner(t *testing.T) {
	for name, answer := range map[string]func(p *nodeDriver){
		"never promises": func(*nodeDriver) {},
		"never adopts":   func(p *nodeDriver) { p.receive(2, AckEpoch{Attempt: 8, Epoch: 1}) },
		"never acknowledges": func(p *nodeDriver) {
			p.receive(2, AckEpoch{Attempt: 8, Epoch: 1})
			p.receive(2, AckNewLeader{Attempt: 8, Epoch: 1})
			p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
			p.finishWrite()
			p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 1)})
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := newNodeDriver(t, 3, protocols.Disk{}, nil)
			p.finishWrite()
			p.lead(1)
			p.receive(2, FollowerInfo{Attempt: 8})
			answer(p)
			for half := 0; p.node.Leading.Learners[1].Stage != 0; half++ {
				if half > 2*(catchup.StallTimeouts*5+2) || p.node.Role != LeadingFollowers {
					t.Fatalf("after %d half ticks the leader is %v and the learner still there", half, p.node.Role)
				}
				p.receive(1, Pong{Epoch: 1, Round: p.node.Leading.Round})
				p.receive(2, Pong{Epoch: 1, Round: p.node.Leading.Round})
				p.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
			}
			p.expectSent(Close{Attempt: 8})
		})
	}
}

func TestGroupCommit(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	persists := 0
	for i := range 10 {
		p.step(protocols.Requested{Client: protocols.ClientID(i + 1), Request: 1, Command: increment{}})
		persists += len(effectsOf[protocols.Persist](p))
	}
	if persists != 1 || len(p.persist.Writes) != 1 {
		t.Fatalf("%d writes begun while one is in flight", persists)
	}
	p.finishWrite()
	if len(p.persist.Writes) != 9 {
		t.Fatalf("the next write carries %d of 9 transactions", len(p.persist.Writes))
	}
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 10)})
	if got := p.node.Leading.Committed; got != makeZxid(1, 1) {
		t.Fatalf("committed up to %v with one record on the leader's disk", got)
	}
	p.finishWrite()
	p.expectSent(Commit{Epoch: 1, Zxid: makeZxid(1, 10)})
	if got := effectsOf[protocols.Reply](p); len(got) != 9 || got[8].Result != 10 {
		t.Fatalf("answered %v", got)
	}
}

func TestRetryIsExecutedOnce(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(1, Request{Epoch: 1, Client: 5, Request: 1, Command: increment{}})
	p.step(protocols.Requested{Client: 5, Request: 1, Command: increment{}}) // before it is committed
	p.finishWrite()
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 2)})
	p.expectReply(protocols.Reply{Client: 5, Request: 1, Result: 1})
	p.finishWrite()
	if got := effectsOf[protocols.Reply](p); !p.hasNote(protocols.Delivered) || got != nil {
		t.Fatalf("the second transaction is answered with %v", got)
	}
	p.step(protocols.Requested{Client: 5, Request: 1, Command: increment{}}) // and after
	p.expectReply(protocols.Reply{Client: 5, Request: 1, Result: 1})
	p.step(protocols.Requested{Client: 5, Request: 0, Command: increment{}}) // long gone
	if len(p.out) != 0 || len(p.node.History.Entries) != 2 || p.node.Sessions.Machine.(*counterMachine).Count != 1 {
		t.Fatalf("retries leave %v and do %v", p.node.History, p.out)
	}
}

func TestReadNeedsARoundBegunAfterIt(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(1, Pong{Epoch: 1, Round: p.node.Leading.Round}) // No round is open now.
	first := p.node.Leading.Round + 1
	p.step(protocols.Requested{Client: 1, Request: 1, Command: readCount{}})
	p.expectSent(Ping{Epoch: 1, Round: first})
	p.step(protocols.Requested{Client: 2, Request: 1, Command: readCount{}})
	p.receive(1, ReadIndex{Epoch: 1, Number: 4})
	p.receive(1, Pong{Epoch: 1, Round: first})
	p.expectReply(protocols.Reply{Client: 1, Request: 1, Result: 0})
	p.expectSent(Ping{Epoch: 1, Round: first + 1})
	if len(effectsOf[protocols.Reply](p)) != 1 || sent[ReadIndexReply](p) != nil {
		t.Fatalf("a round begun before a read confirms it: %v", p.out)
	}
	p.receive(1, Pong{Epoch: 1, Round: first + 1})
	p.expectReply(protocols.Reply{Client: 2, Request: 1, Result: 0})
	p.expectSent(ReadIndexReply{Epoch: 1, Number: 4})
}

func TestRequestsWhenLeaderIsLost(t *testing.T) {
	for name, boot := range map[string]func() *nodeDriver{
		"leader": func() *nodeDriver {
			p := newNodeDriver(t, 3, protocols.Disk{}, nil)
			p.finishWrite()
			p.lead(1)
			return p
		},
		"follower": func() *nodeDriver {
			p := newNodeDriver(t, 1, protocols.Disk{}, nil)
			p.finishWrite()
			p.join(1)
			return p
		},
	} {
		t.Run(name, func(t *testing.T) {
			p := boot()
			p.step(protocols.Requested{Client: 1, Request: 1, Command: increment{}})
			p.step(protocols.Requested{Client: 2, Request: 1, Command: readCount{}})
			p.step(protocols.Disconnected{Peer: 4 - p.node.Self})
			want := protocols.Reply{Client: 2, Request: 1, Refusal: protocols.NoQuorum}
			if got := effectsOf[protocols.Reply](p); len(got) != 1 || got[0] != want {
				t.Fatalf("answered %v: a write's outcome is unknown, a read did nothing", got)
			}
			p.step(protocols.Requested{Client: 3, Request: 1, Command: increment{}})
			p.expectReply(protocols.Reply{Client: 3, Request: 1, Refusal: protocols.NoQuorum})
		})
	}
}

// Reports that were delayed in the link must not make a deposed leader believe that it still leads.
func TestAnswersToBytesProveOnlyTheTimeThatTheyTook(t *testing.T) {
	p := newLeader(t)
	pingedAt := time.Minute
	p.now = pingedAt
	p.receive(1, Pong{Epoch: 1, Round: p.node.Leading.Round})
	p.fireTick()
	p.receive(1, Pong{Epoch: 1, Round: p.node.Leading.Round})
	p.now += time.Minute
	for range 4 {
		p.receive(1, StillReceiving{Epoch: 1, Elapsed: p.node.Options.Tick / 2})
	}
	if proven := pingedAt + 2*p.node.Options.Tick; !p.node.HasLedSince(proven) || p.node.HasLedSince(proven+1) {
		t.Errorf("the leader relies on %+v, want %v", p.node.Leading.Learners[0].Contact, proven)
	}
}
