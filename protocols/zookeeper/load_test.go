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

// TestBackloggedClientKeepsItsSession checks that Backlogged messages keep a session alive. When
// the session later expires, the client learns the reason and the leader reports it once.
func TestBackloggedClientKeepsItsSession(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a").Session
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x", Flags: tree.Ephemeral}, false)
	b.commit()
	b.next(5)
	const backlog = 10 * time.Second
	for ; b.now < 2*backlog && len(b.got[5]) == 0; b.now += 100 * time.Millisecond {
		if b.now < backlog {
			b.step(protocols.Received{From: 5, Message: Backlogged{}})
		}
		b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		b.commit()
	}
	if bye := b.next(5).(CloseConnection); b.now < backlog || bye.Reason != ReasonSessionExpired {
		t.Errorf("the connection ended after %v with %+v", b.now, bye)
	}
	if want := []protocols.Note{{Kind: SessionExpired, Term: uint64(session), Value: 1}}; !slices.Equal(b.notes, want) {
		t.Errorf("the notes are %+v, want %+v", b.notes, want)
	}
}

func TestExpiryInStepsIsReportedOnce(t *testing.T) {
	b := newFixture(t)
	session := b.connect(5, "a").Session
	b.call(5, tree.Operation{Op: tree.Create, Path: "/x", Flags: tree.Ephemeral}, false)
	b.commit()
	znodes := b.server.tree()
	known := znodes.Sessions[session]
	expiry := tree.Batch{Entries: []tree.Entry{{Operation: tree.Operation{Op: tree.ExpireSession, Session: session, Attachment: known.Attachment}}}}
	beforeExpiry := znodes.Snapshot()
	b.log.Held = append(b.log.Held, expiry)
	b.commit()
	znodes.Restore(beforeExpiry)
	delete(znodes.Sessions, session) // This is what remains if the first step cannot afford the znode.
	b.passTicks(1)
	b.commit()
	if len(b.notes) != 1 || znodes.EphemeralCount() > 0 {
		t.Errorf("%d znodes are left, and the notes are %+v", znodes.EphemeralCount(), b.notes)
	}
}

// TestCloseConnectionHasReason checks that a server says why it closes a connection.
func TestCloseConnectionHasReason(t *testing.T) {
	connect := func(b *fixture, from protocols.NodeID, h ConnectRequest) {
		b.step(protocols.Received{From: from, Message: h})
	}
	for want, provoke := range map[Reason]func(*fixture, ConnectResponse){
		ReasonSessionClosed:  func(b *fixture, _ ConnectResponse) { b.call(5, tree.Operation{Op: tree.CloseSession}, false) },
		ReasonUnimplemented:  func(b *fixture, _ ConnectResponse) { b.call(5, tree.Operation{Op: 999}, false) },
		ReasonStateReplaced:  func(b *fixture, _ ConnectResponse) { b.log.Replica.Restore(nil); b.step(protocols.Persisted{}) },
		ReasonClientAhead:    func(b *fixture, _ ConnectResponse) { connect(b, 5, ConnectRequest{Secret: "b", LastZxid: 1000}) },
		ReasonSessionExpired: func(b *fixture, _ ConnectResponse) { connect(b, 5, ConnectRequest{Secret: "b", Session: 1000}) },
		ReasonAuthFailed:     func(b *fixture, w ConnectResponse) { connect(b, 5, ConnectRequest{Secret: "b", Session: w.Session}) },
		ReasonSessionMoved: func(b *fixture, w ConnectResponse) {
			connect(b, 6, ConnectRequest{Secret: "b", Session: w.Session, Password: w.Password})
		},
		ReasonNoLeader: func(b *fixture, _ ConnectResponse) {
			b.log.Led = 0
			b.step(protocols.Persisted{})
			b.now += 2 * time.Second
			b.step(protocols.TimerFired{Timer: protocols.Timer{Name: timerTick}})
		},
	} {
		b := newFixture(t)
		provoke(b, b.connect(5, "a"))
		b.commit()
		if !slices.ContainsFunc(b.got[5], func(m protocols.Message) bool { bye, _ := m.(CloseConnection); return bye.Reason == want }) {
			t.Errorf("the client got %+v, want a Bye for %s", b.got[5], want)
		}
	}
}

// TestIsExpensive checks that listing children is expensive if they are many or have long names.
func TestIsExpensive(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	paths := []string{"/few", "/few/a", "/long", "/long/" + strings.Repeat("x", maxCheapListBytes), "/many"}
	for i := range 2000 {
		paths = append(paths, fmt.Sprint("/many/", i))
	}
	for _, path := range paths {
		b.call(5, tree.Operation{Op: tree.Create, Path: path}, false)
		b.commit()
	}
	for path, want := range map[string]bool{"/": false, "/few": false, "/missing": false, "/long": true, "/many": true} {
		if got := b.server.IsExpensive(tree.GetChildren, path); got != want {
			t.Errorf("listing %s is expensive: %v, want %v", path, got, want)
		}
	}
}

func TestReadsOfALongACLAreExpensiveOnceOneWasSlow(t *testing.T) {
	b := newFixture(t)
	b.connect(5, "a")
	address := []tree.Identity{{Scheme: "ip", ID: "10.0.0.1"}}
	b.call(5, tree.Operation{Op: tree.Authenticate, Identities: address}, false)
	var acl []tree.ACL
	for i := range 1000 {
		acl = append(acl, tree.ACL{Permissions: tree.Read, Identity: tree.Identity{Scheme: "ip", ID: fmt.Sprint("10.1.", i/256, ".", i%256)}})
	}
	b.step(protocols.Received{From: 5, Message: Request{Operation: tree.Operation{Op: tree.Create, Path: "/long", ACL: acl}}})
	for range 2 {
		b.commit()
	}
	b.call(5, tree.Operation{Op: tree.Exists, Path: "/long"}, false)
	for _, op := range []tree.Op{tree.Exists, tree.GetData, tree.GetChildren} {
		if !b.server.IsExpensive(op, "/long") || b.server.IsExpensive(op, "/") {
			t.Errorf("the cost of the operation %v does not follow the length of the ACL", op)
		}
	}
}
