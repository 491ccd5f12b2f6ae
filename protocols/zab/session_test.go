package zab

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestRetryAfterSessionExpiry checks that a second copy of a request is not executed if the session
// has expired in between. A new retry is refused. A copy that was already proposed gets the
// result of the first.
func TestRetryAfterSessionExpiry(t *testing.T) {
	p := newNodeDriver(t, 3, protocols.Disk{}, nil)
	p.finishWrite()
	p.lead(1)
	p.receive(1, Request{Epoch: 1, Client: 5, Request: 1, Command: increment{}})
	p.step(protocols.Requested{Command: kv.Expire{Clients: []kv.EndedSession{{Client: 5, Request: 1}}}})
	p.step(protocols.Requested{Client: 5, Request: 1, Command: increment{}})
	p.finishWrite()
	p.finishWrite()
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 3)})
	if got := slices.DeleteFunc(effectsOf[protocols.Reply](p), func(r protocols.Reply) bool { return r.Client != 5 }); len(got) != 1 || got[0].Result != 1 {
		t.Fatalf("the replies are %+v", got)
	}
	p.step(protocols.Requested{Client: 5, Request: 1, Command: increment{}})
	p.expectReply(protocols.Reply{Client: 5, Request: 1, Refusal: protocols.SessionExpired})
	if p.node.Sessions.Machine.(*counterMachine).Count != 1 || p.node.Writes.Len() != 0 {
		t.Fatalf("executed %d times, waiting %v", p.node.Sessions.Machine.(*counterMachine).Count, p.node.Writes)
	}
	p.step(protocols.Requested{Client: 5, Request: 2, Command: increment{}})
	p.finishWrite()
	p.receive(1, Ack{Epoch: 1, Zxid: makeZxid(1, 4)})
	p.expectReply(protocols.Reply{Client: 5, Request: 2, Result: 2})
}

// TestSessionsExpire checks that only the leader expires sessions, through the log, and that a new
// leader restarts their timeouts.
func TestSessionsExpire(t *testing.T) {
	w := newServingCluster(t, 3, map[string]string{"sessionTimeout": "20"})
	w.mustIncrement(t, 1, 1, 1)
	sessions := func() (open int) {
		for _, id := range w.IDs {
			open += len(w.Node(id).Sessions.Open)
		}
		return open
	}
	w.run(time.Second)
	if sessions() != 3 {
		t.Fatal("a session is not everywhere")
	}
	w.crash(w.leader(), -1)
	if !w.runUntil(3*time.Second, func() bool { return w.leader() != 0 }) {
		t.Fatal("no new leader")
	}
	w.Boot(w.IDs...)
	began := w.World.Now
	if !w.runUntil(5*time.Second, func() bool { return sessions() == 0 }) {
		t.Fatalf("%d sessions never end", sessions())
	}
	if silent := w.World.Now - began; silent < 18*testTick || silent > 26*testTick {
		t.Fatalf("a session of 20 ticks ends %v after the new leader began", silent)
	}
	if reply := w.request(2, 1, 1, increment{}); reply == nil || reply.Refusal != protocols.SessionExpired {
		t.Fatalf("a request from before is answered with %v", reply)
	}
	w.mustIncrement(t, 2, 2, 2)
}

// TestReadsKeepSessions checks that reads keep a session alive, at any node and in either read
// mode.
func TestReadsKeepSessions(t *testing.T) {
	for _, reads := range []string{"sync", "local"} {
		w := newServingCluster(t, 3, map[string]string{"sessionTimeout": "5", "reads": reads})
		w.mustIncrement(t, 1, 1, 1)
		for i := range 30 {
			w.request(w.IDs[i/10], 1, uint64(i+2), readCount{})
			w.run(2 * testTick)
		}
		w.mustIncrement(t, 1, 1, 1)
		w.run(10 * testTick)
		if reply := w.request(1, 1, 1, increment{}); reply == nil || reply.Refusal != protocols.SessionExpired {
			t.Fatalf("%s: after the last read the session goes on: %v", reads, reply)
		}
	}
}

func TestReadsThatShareAReadIndexKeepTheirSessions(t *testing.T) {
	w := newServingCluster(t, 3, map[string]string{"sessionTimeout": "5", "readWindow": "1"})
	follower := otherNode(w, w.leader())
	w.mustIncrement(t, follower, 1, 1)
	for i := range uint64(10) {
		for _, client := range []protocols.ClientID{2, 1, 3} {
			w.Step(follower, protocols.Requested{Client: client, Request: i + 2, Command: readCount{}})
		}
		w.run(2 * testTick)
	}
	w.mustIncrement(t, follower, 1, 1)
}
