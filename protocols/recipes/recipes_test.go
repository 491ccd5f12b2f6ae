package recipes

import (
	"slices"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/kv"
)

// sent returns the only message among effects.
func sent[T any](t *testing.T, out protocols.Effects) (to protocols.NodeID, message T) {
	t.Helper()
	found := false
	for _, effect := range out {
		if send, ok := effect.(protocols.Send); ok {
			if found {
				t.Fatalf("more than one message: %v", out)
			}
			message, found = send.Message.(T)
			to = send.To
		}
	}
	if !found {
		t.Fatalf("no %T among %v", message, out)
	}
	return to, message
}

// TestRestartedApplicationIsNewClient checks that an application gets a new client ID at each boot,
// even with a new disk, and ignores responses to earlier incarnations.
func TestRestartedApplicationIsNewClient(t *testing.T) {
	disk, last := protocols.Disk{}, protocols.ClientID(0)
	for boot, kept := range []bool{true, true, false, true} {
		if !kept {
			disk = protocols.Disk{Serial: disk.Serial + 1}
		}
		c := ServiceClient{Self: 4, Servers: []protocols.NodeID{1, 2, 3}, Timeout: time.Second}
		var out protocols.Effects
		c.Step(0, protocols.Recovered{Disk: disk}, &out)
		disk.Apply(out[0].(protocols.Persist).Writes[0])
		if _, ready := c.Step(0, protocols.Persisted{Mark: 1}, &out); !ready || !c.IsIdle() {
			t.Fatal("the client is not ready although its incarnation is on disk")
		}
		out = nil
		c.Submit(kv.Command{Op: kv.Get, Key: "x"}, &out)
		first, ask := sent[ServiceRequest](t, out)
		if ask.Client <= last || ask.Client <= protocols.MaxClientID {
			t.Errorf("boot %d uses client ID %d, the previous boot used %d", boot, ask.Client, last)
		}
		if _, ready := c.Step(0, protocols.Received{From: 1, Message: ServiceResponse{Client: last, Request: ask.Request}}, &out); ready {
			t.Error("the client accepts a response to an earlier incarnation")
		}
		out = nil
		c.Step(0, protocols.TimerFired{Timer: timerRetry}, &out)
		if second, again := sent[ServiceRequest](t, out); second == first || again != ask {
			t.Errorf("without an answer of %d it asks %d for %v", first, second, again)
		}
		last = ask.Client
	}
}

// TestResourceForgetsNoToken checks that a resource accepts a token only once it is on disk, and
// remembers it after a crash.
func TestResourceForgetsNoToken(t *testing.T) {
	r := Resource{Fenced: true}
	var out protocols.Effects
	write := func(token uint64) protocols.Effects {
		out = nil
		r.Step(0, protocols.Received{From: 4, Message: Write{Token: token}}, &out)
		return out
	}
	noted := func(out protocols.Effects) (kinds []protocols.NoteKind) {
		for _, effect := range out {
			if note, ok := effect.(protocols.Note); ok {
				kinds = append(kinds, note.Kind)
			}
		}
		return kinds
	}
	persist, ok := write(5)[0].(protocols.Persist)
	if !ok || noted(out) != nil {
		t.Fatalf("a new token is let in before it is on the disk: %v", out)
	}
	var disk protocols.Disk
	disk.Apply(persist.Writes[0])
	r = Resource{Fenced: true}
	r.Step(0, protocols.Recovered{Disk: disk}, &out)
	if got := noted(write(4)); len(got) != 1 || got[0] != TokenRejected {
		t.Errorf("after a crash an older token: %v", got)
	}
	if got := noted(write(5)); len(got) != 1 || got[0] != protocols.TokenAccepted {
		t.Errorf("after a crash the same token: %v", got)
	}
	r = Resource{Fenced: true}
	r.Step(0, protocols.Recovered{Disk: protocols.Disk{MetaDamaged: true}}, &out)
	if got := write(4); len(got) > 0 {
		t.Errorf("an older token, when the highest one is unreadable: %v", got)
	}
	r = Resource{}
	write(5)
	if got := noted(write(4)); len(got) != 1 || got[0] != protocols.TokenAccepted || r.HighestToken != 5 {
		t.Errorf("without fencing an older token gives %v, and the highest is %d", got, r.HighestToken)
	}
}

// TestClocksMayShowAnything checks that a job's schedule works with a clock that is far behind or
// negative.
func TestClocksMayShowAnything(t *testing.T) {
	o := JobTarget{Interval: FixedInterval(time.Second)}
	for _, now := range []time.Duration{-10 * time.Second, 0, 3 * time.Second, -time.Second} {
		var out protocols.Effects
		o.Step(now, protocols.Recovered{}, &out)
		if next := out[len(out)-1].(protocols.SetTimer).Min; next <= 0 {
			t.Errorf("at %v the next instant is %v away", now, next)
		}
	}
}

// TestTriggerRepeatsWhatFailed checks that a trigger reruns the latest failed instant, or else the
// latest instant.
func TestTriggerRepeatsWhatFailed(t *testing.T) {
	row := Row{Instant: 5}
	for _, run := range []struct {
		instant time.Duration
		failure string
		again   time.Duration
	}{{1, "", 5}, {2, "full", 2}, {3, "", 2}, {4, "full", 4}, {4, "", 2}, {2, "", 5}} {
		row.Running = run.instant
		row.endRun(0, run.failure)
		if !row.ApplyCommand("trigger") || row.Rerun != run.again {
			t.Errorf("after instant %d (%q) it is done again for %d, and must be for %d", run.instant, run.failure, row.Rerun, run.again)
		}
	}
	if row.ApplyCommand("tigger") {
		t.Error("it obeys what is no order")
	}
}

// TestBrokerDeliversAtLeastOnce checks that a broker acknowledges a message only once it is on
// disk, and redelivers it after crashes and timeouts until the consumer responds.
func TestBrokerDeliversAtLeastOnce(t *testing.T) {
	const producer, consumer = 1, 2
	var disk protocols.Disk
	b := &Broker{RedeliveryInterval: time.Second}
	step := func(event protocols.Event, want ...protocols.NodeID) {
		t.Helper()
		var out protocols.Effects
		var got []protocols.NodeID
		b.Step(0, event, &out)
		for _, effect := range out {
			switch e := effect.(type) {
			case protocols.Send:
				got = append(got, e.To)
			case protocols.Persist:
				disk.Apply(e.Writes[0])
			}
		}
		if !slices.Equal(got, want) {
			t.Errorf("after %T it sends to %v, want %v", event, got, want)
		}
	}
	step(protocols.Received{From: producer, Message: Publish{To: consumer, Request: PostingRequest{Posting: Posting{Transfer: 7}}}})
	step(protocols.TimerFired{Timer: timerRedeliver})
	step(protocols.Persisted{Mark: 1}, producer, consumer)
	step(protocols.TimerFired{Timer: timerRedeliver}, consumer)
	b = &Broker{RedeliveryInterval: time.Second}
	step(protocols.Recovered{Disk: disk}, producer, consumer)
	step(protocols.Received{From: consumer, Message: PostingResponse{Transfer: 7}})
	step(protocols.TimerFired{Timer: timerRedeliver})
}
