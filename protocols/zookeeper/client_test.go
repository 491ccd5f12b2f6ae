package zookeeper

import (
	"reflect"
	"slices"
	"testing"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
	"quorumlab/protocols/zookeeper/tree"
)

// TestClientRetriesOnlyConflicts checks that a Client retries a write after a conflict, and refuses
// one that can never succeed.
func TestClientRetriesOnlyConflicts(t *testing.T) {
	for _, c := range []struct {
		part  tree.Result
		again bool
	}{
		{tree.Result{Op: tree.SetData, Code: tree.BadVersion}, true},
		{tree.Result{Op: tree.Create, Code: tree.NodeExists}, true},
		{tree.Result{Op: tree.Delete, Code: tree.NoNode}, true},
		{tree.Result{Op: tree.Create, Code: tree.NoNode}, true}, // what was above it is gone
		{tree.Result{Op: tree.Delete, Code: tree.BadArguments}, false},
	} {
		client := Client{Pending: []PendingCommand{{Client: 1, Request: 2, Command: kv.Command{Op: kv.Put, Key: "a//b"}, Xid: 3, Writing: true}}}
		var out protocols.Effects
		client.onResponse(0, &Response{Xid: 3, Result: tree.Result{Op: tree.Multi, Parts: []tree.Result{c.part}}}, &out)
		if again := len(client.Pending) == 1 && client.Pending[0].Xid == 0 && len(out) == 0; again != c.again {
			t.Errorf("after %+v it tries again: %v", c.part, again)
		}
		if !c.again && (len(out) != 1 || out[0].(protocols.Reply).Refusal != protocols.Unsupported) {
			t.Errorf("after %+v the client is told %+v", c.part, out)
		}
	}
}

// TestClientDropsAbandonedCommands checks that a user who times out and retries adds no requests to
// those in flight, and that only the user's latest command is executed after them.
func TestClientDropsAbandonedCommands(t *testing.T) {
	for _, losesConnection := range []bool{false, true} {
		client := Client{SkipSync: true, Session: Session{Servers: []protocols.NodeID{1}, Server: 1, Connected: true}}
		var out protocols.Effects
		receive := func(m protocols.Message) { client.Step(0, protocols.Received{From: 1, Message: m}, &out) }
		respond := func(data string) {
			receive(Response{Xid: client.Session.LastXid, Result: tree.Result{Parts: []tree.Result{{Data: data}}}})
		}
		for _, request := range []uint64{1, 1, 2, 4, 3} {
			client.Step(0, protocols.Requested{Client: 7, Request: request, Command: kv.Command{Op: kv.Get, Key: "k"}}, &out)
		}
		if count := len(client.Session.Pending); count != 1 {
			t.Fatalf("%d requests are in flight, want 1", count)
		}
		if losesConnection {
			receive(CloseConnection{})
			receive(ConnectResponse{Secret: client.Session.secret(), Session: 5})
		} else {
			respond("stale")
		}
		respond("fresh")
		want := protocols.Reply{Client: 7, Request: 4, Result: kv.Result{Found: true, Value: "fresh"}}
		if last := out[len(out)-1]; !reflect.DeepEqual(last, want) || len(client.Pending) > 0 {
			t.Errorf("connection lost: %v: the last effect is %+v, want %+v; pending: %+v", losesConnection, last, want, client.Pending)
		}
	}
}

// TestSessionReportsOnlyWatchedVersions checks that a read of a znode outside the recursive watch is
// hidden from the invariant watch-all, because that znode changes without watch events.
func TestSessionReportsOnlyWatchedVersions(t *testing.T) {
	paths := []string{"/keys", "/keys/a", "/keysmith", "/zookeeper"}
	request, response := Request{Operation: tree.Operation{Op: tree.MultiRead}}, Response{}
	for _, path := range paths {
		request.Operation.Parts = append(request.Operation.Parts, tree.Operation{Op: tree.GetData, Path: path})
		response.Result.Parts = append(response.Result.Parts, tree.Result{Op: tree.GetData})
	}
	for watch, want := range map[string][]string{"": nil, "/": paths, "/keys": paths[:2]} {
		var out protocols.Effects
		(&Session{RecursiveWatch: watch}).noteResponse(&request, &response, &out)
		var reported []string
		for _, effect := range out {
			if note, _ := effect.(protocols.Note); note.Kind == VersionRead {
				reported = append(reported, note.Text)
			}
		}
		if !slices.Equal(reported, want) {
			t.Errorf("with a watch on %q the session reports %v, want %v", watch, reported, want)
		}
	}
}

// TestSessionWaitsAfterAllServersFail checks that a session reports a lost connection, tries the
// other servers at once, and waits if none accepts it.
func TestSessionWaitsAfterAllServersFail(t *testing.T) {
	s := Session{Self: 4, Servers: []protocols.NodeID{1, 2, 3}, Timeout: 2000}
	var out protocols.Effects
	s.Step(0, protocols.Recovered{}, &out)
	s.Step(0, protocols.Received{From: s.Server, Message: ConnectResponse{Secret: s.secret(), Timeout: 2000, Session: 7}}, &out)
	for i := range 4 {
		events, _ := s.Step(0, protocols.Disconnected{Peer: s.Server}, &out)
		if first := len(events) == 1; first != (i == 0) {
			t.Errorf("after loss %d the client gets the events %v", i+1, events)
		}
		if waits := s.Server == 0; waits != (i == 3) {
			t.Errorf("after loss %d it waits: %v", i+1, waits)
		}
	}
	if s.Step(0, protocols.TimerFired{Timer: timerSession}, &out); s.Server == 0 {
		t.Error("it waits for ever")
	}
}

// TestRestartedClientGetsItsOwnSession checks that a client does not get the session that it had
// requested before a crash, if that request is committed late.
func TestRestartedClientGetsItsOwnSession(t *testing.T) {
	b := newFixture(t)
	for _, timeout := range []int32{2000, 3000} {
		b.now += b.server.Options.Tick
		s := Session{Self: 4, Servers: []protocols.NodeID{1}, Timeout: timeout}
		var out protocols.Effects
		s.Step(b.now, protocols.Recovered{}, &out)
		b.step(protocols.Received{From: s.Self, Message: out[0].(protocols.Send).Message})
	}
	b.commit()
	if response := b.next(4).(ConnectResponse); response.Timeout != 3000 {
		t.Errorf("the second incarnation got the session of the first: %+v", response)
	}
}
