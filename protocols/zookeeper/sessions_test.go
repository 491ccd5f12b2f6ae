package zookeeper

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// tickOnly lets one tick pass, and commits nothing.
func (b *fixture) tickOnly() {
	b.now += b.server.Options.Tick
	b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
}

// distantLog is a replicator whose answers to probes take some time.
type distantLog struct {
	*fakeLog
	Latency time.Duration
	Probes  []SentProbe
}

func (l *distantLog) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, _ := event.(protocols.Requested); e.Command == (tree.Probe{}) {
		l.Probes = append(l.Probes, SentProbe{Request: e.Request, SentAt: now})
	} else {
		l.fakeLog.Step(now, event, out)
	}
	for ; len(l.Probes) > 0 && now >= l.Probes[0].SentAt+l.Latency; l.Probes = l.Probes[1:] {
		out.Reply(0, l.Probes[0].Request, nil)
	}
}

// TestLateProbeRepliesCount checks that a server keeps a client with a session of 2 s as long as
// the leader's answers are less than a third of that old, however many probes were sent since.
func TestLateProbeRepliesCount(t *testing.T) {
	for latency, kept := range map[time.Duration]bool{
		200 * time.Millisecond: true,
		500 * time.Millisecond: true,
		700 * time.Millisecond: false,
		time.Hour:              false,
	} {
		b := newFixture(t)
		b.server.Replicator = &distantLog{fakeLog: b.log, Latency: latency}
		b.connect(5, "a")
		for range 200 {
			b.call(5, tree.Operation{Op: Ping}, false)
			b.tickOnly()
		}
		if _, connected := b.server.Connections[5]; connected != kept {
			t.Errorf("with answers after %v the client is connected: %v, want %v", latency, connected, kept)
		}
		if limit := 10_000/3/100 + 1; len(b.server.Probes) > limit {
			t.Errorf("with answers after %v the server remembers %d probes, want at most %d", latency, len(b.server.Probes), limit)
		}
	}
}

// TestManySessionsExpireTogether checks that sessions beyond one batch do not wait for another timeout.
func TestManySessionsExpireTogether(t *testing.T) {
	const sessions = 20_000
	b := newFixture(t)
	for i := range sessions {
		enter := tree.Operation{Op: tree.CreateSession, Secret: fmt.Sprint(i), Timeout: 2000}
		b.log.Replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: enter}}})
	}
	for b.now < 2*time.Second {
		b.tickOnly()
		b.commit()
	}
	if left := len(b.server.tree().Sessions); left != sessions {
		t.Fatalf("only %d of %d sessions lasted for their timeout", left, sessions)
	}
	b.tickOnly()
	b.tickOnly()
	for _, command := range b.log.Held {
		if length := len(command.(tree.BudgetedBatch).Entries); length > b.server.Options.MaxBatchLength {
			t.Errorf("a batch has %d entries", length)
		}
	}
	b.commit()
	if left := len(b.server.tree().Sessions); left != 0 {
		t.Errorf("%d sessions are left two ticks after their timeout", left)
	}
}

// replyingLog is a replicator that replies to a batch in the step after the test has applied it.
type replyingLog struct {
	*fakeLog
	Requests []uint64
}

func (l *replyingLog) Step(now time.Duration, event protocols.Event, out *protocols.Effects) {
	for ; len(l.Requests) > len(l.Held); l.Requests = l.Requests[1:] {
		out.Reply(0, l.Requests[0], nil)
	}
	held := len(l.Held)
	l.fakeLog.Step(now, event, out)
	if len(l.Held) > held {
		l.Requests = append(l.Requests, event.(protocols.Requested).Request)
	}
}

// TestManyExpiredNodesGoTogether checks that nodes beyond one batch do not wait for another
// interval, and that only one batch of them is in flight at a time.
func TestManyExpiredNodesGoTogether(t *testing.T) {
	const nodes = 35
	b := newFixture(t)
	b.server.Replicator = &replyingLog{fakeLog: b.log}
	b.server.Options.MaxBatchLength, b.server.Options.ContainerInterval = 10, time.Minute
	b.connect(5, "a")
	before := b.server.tree().Nodes.Count
	for i := range nodes {
		b.call(5, tree.Operation{Op: tree.CreateTTL, Path: fmt.Sprint("/n", i), Flags: tree.WithTTL, TTL: 1}, false)
	}
	b.call(5, tree.Operation{Op: tree.CloseSession}, false)
	b.commit()
	if created := b.server.tree().Nodes.Count - before; created != nodes {
		t.Fatalf("%d of %d nodes were created", created, nodes)
	}
	for b.now < time.Minute && len(b.log.Held) == 0 {
		b.tickOnly()
	}
	if len(b.log.Held) != 1 {
		t.Fatalf("%d batches are in flight, want 1", len(b.log.Held))
	}
	b.commit()
	if left := b.server.tree().Nodes.Count - before; left != 0 {
		t.Errorf("%d expired nodes are left", left)
	}
}

// TestSlowBatchIsSubmittedOnce checks that a follower waits for a slow commit, but submits its
// batch again at once if the connection to the leader breaks.
func TestSlowBatchIsSubmittedOnce(t *testing.T) {
	b := newFixture(t)
	b.server.Self, b.server.Servers, b.log.Writes.Timeout = 2, []protocols.NodeID{1, 2}, 2*time.Second
	b.step(protocols.Received{From: 7, Message: ConnectRequest{Timeout: 6000, Secret: "s"}})
	for b.now < 2500*time.Millisecond {
		b.tickOnly()
	}
	if submitted := len(b.got[1]); submitted != 1 {
		t.Fatalf("a batch was submitted %d times in 2.5 s", submitted)
	}
	b.step(protocols.Disconnected{Peer: 1})
	b.tickOnly()
	if submitted := len(b.got[1]); submitted != 2 {
		t.Errorf("after a broken connection a batch was submitted %d times in all, want 2", submitted)
	}
}

// TestHeartbeatOvertakesSlowWrite checks that only a heartbeat is answered ahead of a write, and
// only when it has to wait for a tick.
func TestHeartbeatOvertakesSlowWrite(t *testing.T) {
	for slow, want := range map[bool][]int32{false: {1, HeartbeatXid, 2}, true: {HeartbeatXid, 1, 2}} {
		b := newFixture(t)
		b.connect(5, "a")
		b.call(5, tree.Operation{Op: tree.Create, Path: "/x"}, false)
		b.step(protocols.Received{From: 5, Message: Request{Xid: HeartbeatXid, Operation: tree.Operation{Op: Ping}}})
		b.call(5, tree.Operation{Op: Ping}, false)
		if slow {
			b.tickOnly()
		}
		b.commit()
		var got []int32
		for _, message := range b.got[5] {
			got = append(got, message.(Response).Xid)
		}
		if !slices.Equal(got, want) {
			t.Errorf("with a slow commit (%v) the answers are %v, want %v", slow, got, want)
		}
	}
}

// TestSlowDeletionIsNotRepeated checks that the leader proposes the deletion of an expired znode again
// only when the first proposal may be lost, however often it searches for such znodes.
func TestSlowDeletionIsNotRepeated(t *testing.T) {
	b := newFixture(t)
	b.server.Options.ContainerInterval = b.server.Options.Tick
	b.connect(5, "secret")
	b.call(5, tree.Operation{Op: tree.CreateTTL, Path: "/a", Flags: tree.WithTTL, TTL: 1}, false)
	b.commit()
	for range retryTicks + 5 {
		b.now += b.server.Options.Tick
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
	if len(b.log.Held) != 2 {
		t.Errorf("the deletion was proposed %d times, want once and one retry", len(b.log.Held))
	}
}

func TestContainerIsDeletedWhileTheClockIsNegative(t *testing.T) {
	b := newFixture(t)
	b.now = -time.Hour
	b.step(protocols.Recovered{})
	b.connect(5, "secret")
	b.call(5, tree.Operation{Op: tree.CreateContainer, Path: "/c", Flags: tree.Container}, false)
	b.call(5, tree.Operation{Op: tree.Create, Path: "/c/x"}, false)
	b.call(5, tree.Operation{Op: tree.Delete, Path: "/c/x", Version: -1}, false)
	for range 3 {
		b.now += b.server.Options.Tick
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		b.commit()
	}
	if _, exists := b.server.tree().Stat("/c"); exists {
		t.Error("the empty container still exists")
	}
}

// TestPostponedDeletionsAreProposedAgain checks that deletions which the budget of their batch has left
// over do not wait for the next search.
func TestPostponedDeletionsAreProposedAgain(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "secret")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/large", Data: strings.Repeat("x", 100_000)}, false)
	for _, path := range []string{"/large/a", "/large/b", "/large/c", "/small"} {
		b.call(5, tree.Operation{Op: tree.CreateTTL, Path: path, Flags: tree.WithTTL, TTL: 1}, false)
	}
	b.commit()
	b.server.Options.Budget, b.server.tree().Budget = 1_000_000, 1_000_000
	b.passTicks(2) // The second search finds the same znodes.
	for len(b.log.Held) > 0 {
		b.log.Replica.Apply(b.log.Held[0])
		b.log.Held = b.log.Held[1:]
		b.server.onOwnReply(protocols.Reply{Request: b.server.DeletionRequest})
		b.step(protocols.Persisted{})
	}
	if left := b.server.tree().Owned.Count; left > 0 {
		t.Errorf("%d expired znodes are left", left)
	}
}
