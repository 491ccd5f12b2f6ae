package recipes

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// TestProxyForwardsAgain checks that a request in flight moves to another backend when its
// connection breaks, and that a late response to an earlier request is ignored.
func TestProxyForwardsAgain(t *testing.T) {
	r := Proxy{Backends: []protocols.NodeID{2, 3, 4}, FailTimeout: time.Second}
	step := func(event protocols.Event) (out protocols.Effects) {
		r.Step(0, event, &out)
		return out
	}
	first, ask := sent[ServiceRequest](t, step(protocols.Requested{Client: 7, Request: 1}))
	if other, again := sent[ServiceRequest](t, step(protocols.Disconnected{Peer: first})); other == first || again != ask {
		t.Errorf("when %d is gone it asks %d for %v", first, other, again)
	}
	if out := step(protocols.Received{From: 3, Message: ServiceResponse{Client: 7, Request: 1}}); len(out) != 1 {
		t.Errorf("it does not hand the answer on: %v", out)
	}
	if kept, _ := sent[ServiceRequest](t, step(protocols.Requested{Client: 8, Request: 1})); kept == first {
		t.Errorf("it asks %d, which is gone", kept)
	}
	step(protocols.TimerFired{Timer: protocols.Timer{Name: timerFailTimeout, Key: uint64(first)}})
	if back, _ := sent[ServiceRequest](t, step(protocols.Requested{Client: 7, Request: 2})); back != first {
		t.Errorf("the client's requests go to %d, and went to %d before that was gone", back, first)
	}
	if out := step(protocols.Received{From: 3, Message: ServiceResponse{Client: 7, Request: 1}}); len(out) != 0 {
		t.Errorf("it hands on the answer to an earlier request: %v", out)
	}
}

// TestThrottleShedsOnlyReads checks that with a full queue a read gets an empty result at once,
// while a write waits for its turn.
func TestThrottleShedsOnlyReads(t *testing.T) {
	g := Throttle{Service: &WebServer{Sessions: kv.NewKV()}, ServiceTime: time.Second, MaxQueue: 2}
	var out protocols.Effects
	ask := func(client protocols.ClientID, op kv.Op) {
		g.Step(0, protocols.Requested{Client: client, Request: 1, Command: kv.Command{Op: op, Key: "x", Value: "1"}}, &out)
	}
	answered := func() (clients []protocols.ClientID) {
		for _, effect := range out {
			if reply, ok := effect.(protocols.Reply); ok {
				clients = append(clients, reply.Client)
			}
		}
		return clients
	}
	ask(1, kv.Get)
	ask(2, kv.Get)
	ask(3, kv.Get)
	ask(4, kv.Put)
	if got := answered(); !slices.Equal(got, []protocols.ClientID{3}) {
		t.Fatalf("with two in the line %v are answered at once, not only the third reader", got)
	}
	for range 3 {
		g.Step(0, protocols.TimerFired{Timer: timerServed}, &out)
	}
	if got := answered(); !slices.Equal(got, []protocols.ClientID{3, 1, 2, 4}) {
		t.Errorf("they are served in the order %v", got)
	}
}
