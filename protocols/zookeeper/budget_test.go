package zookeeper

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// TestBudgetAwaitsAllServers checks that no entry has a budget while a server might not know budgets, and
// that every entry has one afterwards, even at a leader that has only a snapshot and hears from nobody.
func TestBudgetAwaitsAllServers(t *testing.T) {
	start := func() *fixture {
		b := newFixture(t)
		b.server.Servers, b.server.Options.Budget = []protocols.NodeID{1, 2, 3}, tree.DefaultBudget
		b.server.Members = b.server.Servers
		return b
	}
	expect := func(b *fixture, when string, want bool) {
		t.Helper()
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		b.step(protocols.Received{From: 5, Message: ConnectRequest{Secret: when}})
		if _, got := b.log.Held[0].(tree.BudgetedBatch); got != want {
			t.Errorf("%s, the leader proposes a %T", when, b.log.Held[0])
		}
		b.commit()
	}
	b := start()
	b.step(protocols.Received{From: 2, Message: AcceptsBudget{}})
	expect(b, "without a report of server 3", false)
	b.step(protocols.Disconnected{Peer: 2})
	b.step(protocols.Received{From: 3, Message: AcceptsBudget{}})
	expect(b, "after a restart of server 2", false)
	b.step(protocols.Received{From: 2, Message: AcceptsBudget{}})
	expect(b, "with all reports", true)

	next, replica := start(), b.log.Replica
	snapshot, err := replica.JoinSnapshot(replica.SplitSnapshot(replica.Snapshot(), 1000))
	if err != nil {
		t.Fatal(err)
	}
	next.log.Replica.Tree.Restore(snapshot)
	expect(next, "after a snapshot", true)

	follower := start()
	follower.log.Led = 2
	follower.step(protocols.Persisted{})
	if message := follower.next(2); message != (AcceptsBudget{}) {
		t.Errorf("a follower tells its new leader %+v", message)
	}
}

func TestBudgetAwaitsNoServerThatHasLeft(t *testing.T) {
	observer := ServerSpec{ID: 2, Address: "b:1:2", Observer: true}
	for name, test := range map[string]struct {
		specs                  []ServerSpec
		isConnected, hasBudget bool
	}{
		"has left":                 {hasBudget: true},
		"is a configured observer": {specs: []ServerSpec{{ID: 1, Address: "a:1:2"}, observer}},
		"is connected":             {isConnected: true},
	} {
		b := newFixture(t)
		b.server.Servers, b.server.Members = []protocols.NodeID{1, 2}, []protocols.NodeID{1}
		b.server.Options.Budget, b.server.Options.Specs = tree.DefaultBudget, test.specs
		if test.isConnected {
			b.step(protocols.Received{From: 2, Message: TouchSessions{}})
		}
		b.passTicks(1)
		if got := b.server.Status().HasBudget; got != test.hasBudget {
			t.Errorf("if a server without a report %s, HasBudget is %v", name, got)
		}
	}
}

// TestExpensiveRequestsGoLast checks that a request behind many expensive ones neither fails nor waits for
// all of them, and that each is executed once even if the old batch is committed again.
func TestExpensiveRequestsGoLast(t *testing.T) {
	const expensive = 2 * maxPipelinedOperations
	b := newFixture(t)
	b.connect(5, "attacker")
	b.connect(6, "innocent")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/large", Data: strings.Repeat("x", 100_000)}, false)
	b.server.Options.Budget, b.server.IsBudgetAgreed = 1_000_000, true
	for range expensive {
		b.call(5, tree.Operation{Op: tree.Create, Path: "/large/", Flags: tree.PersistentSequential}, false)
	}
	b.call(6, tree.Operation{Op: tree.Create, Path: "/small"}, false)
	apply := func(command protocols.Command) {
		b.log.Held = nil
		b.log.Replica.Apply(command)
		b.step(protocols.Persisted{})
	}
	apply(b.log.Held[0])
	first := b.log.Held[0]
	apply(first)
	if len(b.got[5]) != 2 || len(b.got[6]) != 0 {
		t.Fatalf("one batch answers %d expensive requests, and %d others", len(b.got[5])-1, len(b.got[6]))
	}
	apply(b.log.Held[0])
	if answer := b.next(6).(Response); answer.Result.Code != tree.OK {
		t.Errorf("the other client gets %+v", answer)
	}
	b.commit()
	if stat, _ := b.server.tree().Stat("/large"); stat.NumChildren != expensive || len(b.got[5]) != 1+expensive || len(b.server.Queue) > 0 {
		t.Errorf("%d children and %d answers, and %d requests are left", stat.NumChildren, len(b.got[5]), len(b.server.Queue))
	}
}

// TestReorderedQueueFindsOldBatch checks that an operation leaves the queue wherever it has been moved.
func TestReorderedQueueFindsOldBatch(t *testing.T) {
	b := newFixture(t)
	first := b.connect(5, "a").Session
	b.connect(6, "b")
	b.call(5, tree.Operation{Op: tree.Sync}, false)
	for range 2 * maxPipelinedOperations {
		b.call(6, tree.Operation{Op: tree.Sync}, false)
	}
	b.server.resubmitPostponed(first)
	if b.commit(); len(b.server.Queue) > 0 {
		t.Errorf("the queue keeps %+v", b.server.Queue)
	}
}

// TestEventsAreLimited checks that a watcher either gets all events of a huge multi or is disconnected.
func TestEventsAreLimited(t *testing.T) {
	const watchers, writes = 100, 3000
	b := newFixture(t)
	b.connect(5, "writer")
	b.connect(6, "elsewhere")
	watch := func(client protocols.NodeID, path string) {
		b.step(protocols.Received{From: client, Message: Request{Operation: tree.Operation{Op: AddWatch}, WatchRequest: WatchRequest{Path: path}}})
		b.next(client)
	}
	watch(6, "/other")
	for id := protocols.NodeID(10); id < 10+watchers; id++ {
		b.connect(id, fmt.Sprint(id))
		watch(id, "/")
	}
	multi := tree.Operation{Op: tree.Multi}
	for range writes {
		multi.Parts = append(multi.Parts, tree.Operation{Op: tree.SetData, Path: "/", Version: -1})
	}
	b.call(5, multi, false)
	b.commit()
	for id := protocols.NodeID(10); id < 10+watchers; id++ {
		if got := b.got[id]; len(got) >= writes || got[len(got)-1] != (CloseConnection{Reason: ReasonTooManyEvents}) {
			t.Fatalf("watcher %d gets %d messages, the last %+v", id, len(got), got[len(got)-1])
		}
	}
	if answer := b.next(5).(Response); answer.Result.Failed() || len(b.server.Connections) != 2 || len(b.server.Watches.ByPath) != 1 {
		t.Errorf("the multi has the code %d, and %d connections are left", answer.Result.Code, len(b.server.Connections))
	}
}

// TestWaitingRequestsAreLimited checks the bound on the requests of open and of closed connections while
// nothing is committed.
func TestWaitingRequestsAreLimited(t *testing.T) {
	large := tree.Operation{Op: tree.SetData, Path: "/", Version: -1, Data: strings.Repeat("x", maxRequestBytes/100)}
	for _, leaves := range []bool{false, true} {
		b := newFixture(t)
		b.connect(5, "attacker")
		b.connect(6, "innocent")
		for range 101 {
			b.call(5, large, false)
		}
		b.call(6, tree.Operation{Op: tree.Sync}, false)
		if leaves {
			b.step(protocols.Disconnected{Peer: 5})
		}
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		if !leaves && b.next(5) != (CloseConnection{Reason: ReasonTooManyRequests}) || len(b.server.Queue) != 2 {
			t.Errorf("with leaves=%v, the queue has %d operations", leaves, len(b.server.Queue))
		}
		if b.commit(); b.next(6).(Response).Result.Code != tree.OK {
			t.Errorf("with leaves=%v, the other client's request fails", leaves)
		}
	}
}

// replayingLog applies a long log in one step, and records how many outcomes the replica then holds.
type replayingLog struct {
	fakeLog
	kept int
}

func (l *replayingLog) Step(time.Duration, protocols.Event, *protocols.Effects) {
	for range 10 {
		l.Replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.CreateSession}}}})
	}
	l.kept = len(l.Replica.Outcomes)
}

func TestReplayKeepsNoOutcomes(t *testing.T) {
	log := &replayingLog{fakeLog: fakeLog{Replica: &Replica{Tree: *tree.New()}}}
	server := &Server{Self: 1, Replicator: log}
	server.Step(0, protocols.Recovered{}, new(protocols.Effects))
	if log.kept > 0 || log.Replica.Zxid != 10 {
		t.Errorf("at zxid %d, the replica holds %d outcomes", log.Replica.Zxid, log.kept)
	}
}
