package zookeeper

import (
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

// TestReadOnly checks that a server without a leader serves reads to clients that opt in and
// refuses their writes, and that they get normal sessions once there is a leader.
func TestReadOnly(t *testing.T) {
	b := newFixture(t)
	b.server.Options.ReadOnly = true
	before := b.connect(5, "a")
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x", Data: "1"}, false)
	holder := b.connect(8, "h")
	b.call(8, tree.Operation{Op: tree.Create, Path: "/lock", Flags: tree.Ephemeral}, false)
	b.commit()
	b.tick()
	b.server.Replicator = &fakeFollower{fakeLog: b.log}
	connect := func(client protocols.NodeID, h ConnectRequest) protocols.Message {
		b.got[client] = nil
		h.Timeout = 2000
		b.step(protocols.Received{From: client, Message: h})
		b.commit()
		return b.next(client)
	}
	b.step(protocols.Persisted{})
	if _, over := connect(6, ConnectRequest{Secret: "b", ReadOnly: true}).(CloseConnection); !over {
		t.Error("an election makes the server read-only")
	}
	b.now += 3 * time.Second
	b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	if role := b.server.Status().Role; role != "read-only" {
		t.Errorf("its role is %q", role)
	}
	if _, over := connect(6, ConnectRequest{Secret: "c"}).(CloseConnection); !over {
		t.Error("who did not ask for it is served")
	}
	kept := connect(5, ConnectRequest{Secret: "d", ReadOnly: true, Session: before.Session, Password: before.Password}).(ConnectResponse)
	own := connect(6, ConnectRequest{Secret: "e", ReadOnly: true}).(ConnectResponse)
	if !kept.ReadOnly || kept.Session != before.Session || !own.ReadOnly || own.Session >= 0 {
		t.Errorf("the sessions are %+v and %+v", kept, own)
	}
	if wrong := connect(7, ConnectRequest{Secret: "f", ReadOnly: true, Session: before.Session, Password: "x"}).(ConnectResponse); wrong.Session != 0 {
		t.Errorf("a wrong password opens %+v", wrong)
	}
	if _, over := connect(8, ConnectRequest{Secret: "i", ReadOnly: true, Session: holder.Session, Password: holder.Password}).(CloseConnection); !over {
		t.Error("the holder of a lock stays connected while its session may expire")
	}
	for _, client := range []protocols.NodeID{5, 6} {
		b.call(client, tree.Operation{Op: tree.GetData, Path: "/x"}, true)
		b.call(client, tree.Operation{Op: tree.SetData, Path: "/x", Version: -1}, false)
		read, write := b.next(client).(Response), b.next(client).(Response)
		if read.Result.Data != "1" || write.Result.Code != tree.NotReadOnly {
			t.Errorf("it reads %+v and writes %+v", read.Result, write.Result)
		}
	}
	b.server.Replicator = b.log
	b.step(protocols.Persisted{})
	if _, over := b.next(6).(CloseConnection); !over {
		t.Error("clients go on reading only")
	}
	if full := connect(6, ConnectRequest{Secret: "g", ReadOnly: true, Session: own.Session, Password: own.Password}).(ConnectResponse); full.ReadOnly || full.Session <= 0 {
		t.Errorf("then the session is %+v", full)
	}
}

// A replicator without seals, such as Paxos, may know a leader long before it has caught up with it.
func TestRestartedServerServesNothingUntilItHasCaughtUp(t *testing.T) {
	b := newFixture(t)
	b.server.Options.ReadOnly = true
	isReadOnlyAlone := func() bool {
		b.log.Led = 0
		b.step(protocols.Persisted{})
		b.now += 3 * time.Second
		b.tick()
		return b.server.Status().Role == "read-only"
	}
	if isReadOnlyAlone() {
		t.Error("it serves the tree with which it has started")
	}
	b.log.Led = 1
	b.step(protocols.Persisted{})
	b.tick()
	if !isReadOnlyAlone() {
		t.Error("it serves nothing although a probe was answered")
	}
	b.log.Replica.Restore(tree.New().Snapshot())
	if isReadOnlyAlone() {
		t.Error("it serves a snapshot that may not be on its disk")
	}
}

// sealableLog is a replicator without a leader whose log is sealed at its start.
type sealableLog struct {
	*fakeLog
	Seals int
}

func (l *sealableLog) IsSealed() bool             { return true }
func (l *sealableLog) SealLog(*protocols.Effects) { l.Seals++ }

func TestSealedLogIsServedAndSealedAgainWhenIdle(t *testing.T) {
	b := newFixture(t)
	log := &sealableLog{fakeLog: b.log}
	b.log.Led, b.server.Replicator, b.server.Options.ReadOnly = 0, log, true
	b.log.Replica.Restore(tree.New().Snapshot())
	b.step(protocols.Recovered{})
	b.now += 3 * time.Second
	for range 3 {
		b.log.Replica.Zxid++
		b.tick()
	}
	if role := b.server.Status().Role; role != "read-only" || log.Seals > 0 {
		t.Errorf("the role is %q, and a changing log was sealed %d times", role, log.Seals)
	}
	if b.tick(); log.Seals != 1 {
		t.Errorf("an idle log was sealed %d times", log.Seals)
	}
}

// The ACL of the root may have been revoked while the server was down.
func TestSealedLogDoesNotCountAsCaughtUpForLogins(t *testing.T) {
	b := newFixture(t)
	b.log.Led, b.server.Replicator, b.server.Options.ReadOnly = 0, &sealableLog{fakeLog: b.log}, true
	b.step(protocols.Recovered{})
	b.now += 3 * time.Second
	b.tick()
	if status := b.server.Status(); status.Role != "read-only" || status.HasCaughtUp {
		t.Errorf("without a word from a quorum, the role is %q, and the server has caught up: %t", status.Role, status.HasCaughtUp)
	}
}

// A server without a copy forgets the others' offers when it restarts, and would then serve its empty tree.
func TestLogIsNotSealedBeforeATakeover(t *testing.T) {
	b := newTakeoverFixture(t, noCopy)
	log := &sealableLog{fakeLog: b.log}
	b.server.Replicator, b.server.Options.ReadOnly = log, true
	b.step(protocols.Received{From: 1, Message: copyAt(7)})
	for range 4 {
		b.tick()
	}
	if !b.server.HasCaughtUp || log.Seals > 0 {
		t.Errorf("caught up: %v; the log was sealed %d times", b.server.HasCaughtUp, log.Seals)
	}
}

// Whoever knows a session's ID could otherwise keep the server busy, and so delay the election.
func TestReadOnlyRefusalListsNoZnodes(t *testing.T) {
	b := newFixture(t)
	holder := b.connect(5, "a")
	refuse := func() {
		b.server.connectReadOnly(b.now, 6, &ConnectRequest{Session: holder.Session}, new(protocols.Effects))
	}
	var allocations []float64
	for _, count := range []int{1, 100} {
		for range count {
			b.call(5, tree.Operation{Op: tree.Create, Path: "/e", Flags: tree.EphemeralSequential}, false)
		}
		b.commit()
		allocations = append(allocations, testing.AllocsPerRun(5, refuse))
	}
	if allocations[1] > allocations[0] {
		t.Errorf("the allocations grow with the session's znodes: %v", allocations)
	}
}
