package zookeeper

import (
	"fmt"
	"strings"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// These requests are equally small. The first costs most of the budget of newContendedFixture.
var (
	expensiveCreate = tree.Operation{Op: tree.Create, Path: "/large/", Flags: tree.PersistentSequential}
	cheapCreate     = tree.Operation{Op: tree.Create, Path: "/small-", Flags: tree.PersistentSequential}
)

// newContendedFixture returns a leader with a budget, and with the clients 5 to last.
func newContendedFixture(t *testing.T, last protocols.NodeID) *fixture {
	b := newFixture(t)
	for id := protocols.NodeID(5); id <= last; id++ {
		b.connect(id, fmt.Sprint(id))
	}
	b.server.Options.Budget = 4_000_000
	b.call(5, tree.Operation{Op: tree.Create, Path: "/large", Data: strings.Repeat("x", 500_000)}, false)
	b.commit()
	b.next(5)
	return b
}

// commitHeld applies the batches in flight in one step, and returns how many expensive requests they had.
func (b *fixture) commitHeld() int32 {
	before, _ := b.server.tree().Stat("/large")
	held := b.log.Held
	b.log.Held = nil
	for _, command := range held {
		b.log.Replica.Apply(command)
	}
	b.step(protocols.Persisted{})
	after, _ := b.server.tree().Stat("/large")
	return after.NumChildren - before.NumChildren
}

// TestCheapRequestsPassExpensiveOnes checks that a request behind many expensive ones waits for few of them,
// however they are spread over sessions, that no step executes more than one, and that each is executed once.
func TestCheapRequestsPassExpensiveOnes(t *testing.T) {
	for _, test := range []struct{ sessions, requests int }{{1, 120}, {40, 1}, {40, 3}} {
		last := protocols.NodeID(5 + test.sessions)
		b := newContendedFixture(t, last)
		for id := protocols.NodeID(6); id <= last; id++ {
			for range test.requests {
				b.call(id, expensiveCreate, false)
			}
		}
		b.call(5, cheapCreate, false)
		executed, ahead := 0, 0
		for len(b.log.Held) > 0 {
			count := int(b.commitHeld())
			if count > 1 {
				t.Fatalf("%+v: one step executes %d expensive requests", test, count)
			}
			if executed += count; len(b.got[5]) == 0 {
				ahead = executed
			}
		}
		if ahead > 1 || b.next(5).(Response).Result.Code != tree.OK {
			t.Errorf("%+v: the cheap request waits for %d expensive ones, or fails", test, ahead)
		}
		if executed != test.sessions*test.requests || len(b.got[last]) != test.requests || len(b.server.Queue) > 0 {
			t.Errorf("%+v: %d requests are executed, and %d are left", test, executed, len(b.server.Queue))
		}
	}
}

// TestExpensiveRequestsAreNotStarved keeps the batches full of requests that stay within their allowance.
func TestExpensiveRequestsAreNotStarved(t *testing.T) {
	b := newContendedFixture(t, 6)
	b.call(5, expensiveCreate, false)
	for round := 0; len(b.got[5]) == 0; round++ {
		if round > 3*topClass {
			t.Fatalf("the expensive request still waits after %d commits", round)
		}
		for len(b.server.Queue) < 300 {
			b.call(6, cheapCreate, false)
		}
		b.commitHeld()
	}
}

// TestSmallerRequestsStarveNobody keeps the batches full with the smallest requests, from many sessions, each of
// which also has older requests than the victims.
func TestSmallerRequestsStarveNobody(t *testing.T) {
	const firstVictim, last = 25, 34
	for _, bytes := range []int{10, 2000} {
		b := newContendedFixture(t, last)
		b.server.Options.MaxBatchLength = 10
		for id := protocols.NodeID(5); id < firstVictim; id++ {
			for range 30 {
				b.call(id, cheapCreate, false)
			}
		}
		larger := cheapCreate
		larger.Data = strings.Repeat("x", bytes)
		for id := protocols.NodeID(firstVictim); id <= last; id++ {
			b.call(id, larger, false)
		}
		for range 3 * topClass {
			b.commitHeld()
		}
		for id := protocols.NodeID(firstVictim); id <= last; id++ {
			if len(b.got[id]) == 0 {
				t.Errorf("client %d still waits for its write of %d bytes", id, bytes)
			}
		}
	}
}

// TestAbandonedRequestsAreDropped checks that clients who have left cost no more expensive requests, but can
// still close their sessions.
func TestAbandonedRequestsAreDropped(t *testing.T) {
	b := newContendedFixture(t, 7)
	for range 60 {
		b.call(6, expensiveCreate, false)
	}
	b.call(7, tree.Operation{Op: tree.CloseSession}, false)
	b.step(protocols.Disconnected{Peer: 6})
	b.step(protocols.Disconnected{Peer: 7})
	b.commit()
	if stat, _ := b.server.tree().Stat("/large"); stat.NumChildren > 0 || len(b.server.tree().Sessions) != 2 || len(b.server.Queue) > 0 {
		t.Errorf("%d requests are executed and %d are left, with %d sessions", stat.NumChildren, len(b.server.Queue), len(b.server.tree().Sessions))
	}
}

// TestOldBatchesAreFoundInAScheduledQueue commits a batch again after the queue has got another order.
func TestOldBatchesAreFoundInAScheduledQueue(t *testing.T) {
	b := newContendedFixture(t, 6)
	for id := protocols.NodeID(5); id <= 6; id++ {
		for range 200 {
			b.call(id, cheapCreate, false)
		}
	}
	b.commitHeld()
	old := b.log.Held[0]
	for range 10 {
		b.log.Held = []protocols.Command{old}
		b.commitHeld()
	}
	if len(b.got[5]) != 200 || len(b.got[6]) != 200 || len(b.server.Queue) > 0 {
		t.Errorf("the clients have %d and %d answers, and %d requests are left", len(b.got[5]), len(b.got[6]), len(b.server.Queue))
	}
}

// TestWaitingReadsAreLimited checks that one step executes only so many expensive reads, however many clients
// have sent them behind their writes, that it executes all cheap ones, and that the others follow.
func TestWaitingReadsAreLimited(t *testing.T) {
	const clients, reads = 20, 40
	guarded := createWithLongACL("/guarded", 1400)
	b := newFixture(t)
	b.connect(5, "innocent")
	b.step(protocols.Received{From: 5, Message: Request{Operation: guarded}})
	b.commit()
	b.next(5)
	for id := protocols.NodeID(10); id < 10+clients; id++ {
		b.connect(id, fmt.Sprint(id))
	}
	send := func(id protocols.NodeID, path string) {
		b.call(id, tree.Operation{Op: tree.Sync}, false)
		for range reads {
			b.call(id, tree.Operation{Op: tree.GetData, Path: path}, false)
		}
	}
	answers := func() (count int) {
		for id := protocols.NodeID(10); id < 10+clients; id++ {
			count += len(b.got[id]) - 1
		}
		return count
	}
	for id := protocols.NodeID(10); id < 10+clients; id++ {
		send(id, guarded.Path)
	}
	send(5, "/")
	b.commit()
	if answers() > clients*reads/2 || len(b.got[5]) != 1+reads {
		t.Errorf("the commit answers %d expensive and %d cheap reads", answers(), len(b.got[5])-1)
	}
	for range reads {
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
	if answers() != clients*reads || len(b.server.Connections) != 1+clients {
		t.Errorf("in the end %d reads are answered, and %d connections are open", answers(), len(b.server.Connections))
	}
}

// TestExpensiveDueReadsTakeTurns checks that a step does not execute one expensive read for each of very many
// connections, and that those with many do not keep the others waiting.
func TestExpensiveDueReadsTakeTurns(t *testing.T) {
	const first, last, reads = 10, 409, 20
	b := newFixture(t)
	b.connect(5, "owner")
	b.step(protocols.Received{From: 5, Message: Request{Operation: createWithLongACL("/guarded", 1400)}})
	b.commit()
	for id := protocols.NodeID(first); id <= last; id++ {
		b.connect(id, fmt.Sprint(id))
	}
	for id := protocols.NodeID(first); id <= last; id++ {
		b.call(id, tree.Operation{Op: tree.Sync}, false)
		for range reads {
			b.call(id, tree.Operation{Op: tree.GetData, Path: "/guarded"}, false)
		}
	}
	b.commit()
	if len(b.got[last]) != 1 {
		t.Fatalf("the commit answers %d reads of the last client", len(b.got[last])-1)
	}
	for len(b.got[last]) == 1 {
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		if len(b.got[first+reads]) > 3 {
			t.Fatal("a client has three turns before the last has one")
		}
	}
}

// createWithLongACL returns the creation of a znode whose ACL has the given number of addresses.
func createWithLongACL(path string, entries int) tree.Operation {
	create := tree.Operation{Op: tree.Create, Path: path}
	for i := range entries {
		address := tree.Identity{Scheme: "ip", ID: fmt.Sprintf("10.0.%d.%d", i/256, i%256)}
		create.ACL = append(create.ACL, tree.ACL{Permissions: tree.All, Identity: address})
	}
	return create
}

// TestWaitingRequestsAreLimited checks the bound on the requests of open and of closed connections while
// nothing is committed.
func TestWaitingRequestsAreLimited(t *testing.T) {
	large := tree.Operation{Op: tree.SetData, Path: "/", Version: -1, Data: strings.Repeat("x", newFixture(t).server.Options.RequestBytesMax/100)}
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
