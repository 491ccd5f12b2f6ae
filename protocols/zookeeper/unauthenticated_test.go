package zookeeper

import (
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper/tree"
)

var annsLogin = tree.Operation{Op: tree.Authenticate, Identities: []tree.Identity{{Scheme: "sasl", ID: "ann"}}}

// connectUnauthenticated sends an unauthenticated client's ConnectRequest.
func (b *fixture) connectUnauthenticated(client protocols.NodeID, secret string, session int64, password string) {
	b.step(protocols.Received{From: client, Message: ConnectRequest{Timeout: 2000, Secret: secret, Session: session, Password: password, NeedsLogin: true}})
}

// passTicks lets ticks pass. In each, the server first gets the given events.
func (b *fixture) passTicks(count int, events ...protocols.Event) {
	for range count {
		for _, event := range events {
			b.step(event)
		}
		b.now += b.server.Options.Tick
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
	}
}

func TestPromisedSessionIsOpenedOnce(t *testing.T) {
	b := newFixture(t)
	b.connectUnauthenticated(5, "a", 0, "")
	promised := b.next(5).(ConnectResponse)
	if len(b.log.Held) > 0 {
		t.Fatalf("before the login, the log gets %+v", b.log.Held)
	}
	b.call(5, annsLogin, false)
	opening := b.log.Held[0]
	b.commit()
	b.log.Replica.Apply(opening)
	sessions := b.log.Replica.Sessions
	if got := b.next(5).(Response); got.Result.Code != tree.OK || len(sessions) != 1 || len(sessions[promised.Session].Identities) != 1 {
		t.Fatalf("the login gets %+v, and the sessions are %+v", got, sessions)
	}
	b.step(protocols.Disconnected{Peer: 5})
	b.passTicks(25)
	b.commit()
	b.log.Replica.Apply(opening)
	if len(sessions) != 0 {
		t.Errorf("a late copy revives the expired session: %+v", sessions)
	}
}

func TestClosedPromisedSessionStaysClosed(t *testing.T) {
	b := newFixture(t)
	b.connectUnauthenticated(5, "a", 0, "")
	b.call(5, annsLogin, false)
	opening := b.log.Held[0]
	b.call(5, tree.Operation{Op: tree.CloseSession}, false)
	b.commit()
	restored := tree.New()
	snapshot, err := restored.JoinSnapshot(restored.SplitSnapshot(b.log.Replica.Tree.Snapshot(), 400))
	if err != nil {
		t.Fatal(err)
	}
	restored.Restore(snapshot)
	restored.Apply(opening)
	if len(restored.Sessions) != 0 {
		t.Errorf("a late copy revives the closed session: %+v", restored.Sessions)
	}
}

func TestRequestBeforeThePromiseIsRefused(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a")
	b.connectUnauthenticated(6, "b", session.Session, session.Password)
	b.call(6, tree.Operation{Op: tree.Create, Path: "/a", ACL: tree.OpenACL()}, false)
	b.passTicks(4)
	b.next(6)
	if got := b.next(6).(Response); got.Result.Code != tree.AuthRequired {
		t.Errorf("got %+v", got)
	}
}

func TestLaggingServerDoesNotReportExpiry(t *testing.T) {
	b := newFixture(t)
	b.connectUnauthenticated(5, "b", 1, "a")
	b.log.Replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.CreateSession, Secret: "a", Timeout: 2000}}}})
	b.passTicks(4)
	if got := b.next(5).(ConnectResponse); got.Session != 1 || len(b.log.Held) > 0 {
		t.Errorf("got %+v, and the log %+v", got, b.log.Held)
	}
}

// The client would believe that it still holds its locks.
func TestExpiringSessionIsNotPromised(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a")
	b.step(protocols.Disconnected{Peer: 5})
	for len(b.log.Held) == 0 {
		b.passTicks(1)
	}
	b.connectUnauthenticated(6, "b", session.Session, session.Password)
	b.passTicks(4)
	b.commit()
	b.passTicks(1)
	if got := b.next(6).(ConnectResponse); got.Session != 0 {
		t.Errorf("got %+v", got)
	}
}

// The client would trust its session for longer than the leader keeps it.
func TestPromiseDoesNotLengthenTheTimeout(t *testing.T) {
	b := newFixture(t)
	b.log.Replica.Apply(tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.CreateSession, Secret: "a", Timeout: 1500}}}})
	b.connectUnauthenticated(5, "b", 1, "a")
	b.passTicks(4)
	if got := b.next(5).(ConnectResponse); got.Timeout != 1500 {
		t.Errorf("got %+v", got)
	}
}

func TestSessionLivesDuringASlowLogin(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a")
	b.step(protocols.Disconnected{Peer: 5})
	b.connectUnauthenticated(6, "b", session.Session, session.Password)
	b.passTicks(4)
	b.passTicks(40, protocols.Received{From: 6, Message: Request{Operation: tree.Operation{Op: Ping}}})
	if len(b.log.Held) > 0 {
		t.Errorf("the log gets %+v", b.log.Held)
	}
}

// The session may have expired during the pause, although the longer timeout that the client asks for has not.
func TestPausedServerConfirmsItsLeaderBeforeAPromise(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a")
	b.step(protocols.Received{From: 6, Message: ConnectRequest{Timeout: 30_000, Secret: "b", Session: session.Session, Password: "a", NeedsLogin: true}})
	b.passTicks(1)
	b.now += 15 * b.server.Options.Tick
	if b.passTicks(1); len(b.got[6]) > 0 {
		t.Fatalf("got %+v", b.got[6])
	}
	b.passTicks(1)
	if got := b.next(6).(ConnectResponse); got.Session != session.Session {
		t.Errorf("got %+v", got)
	}
}
