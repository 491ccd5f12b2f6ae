package pending

import (
	"slices"
	"strings"
	"testing"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

const tick, timeout = 100 * time.Millisecond, 500 * time.Millisecond

// node has the fields that a protocol would have.
type node struct {
	hasLeader bool
	writes    Writes
	sessions  kv.Sessions
	now       time.Duration
	out       protocols.Effects
}

func newNode() *node {
	return &node{writes: Writes{Timeout: timeout, WaitMax: 2 * timeout, Nodes: 3}, sessions: kv.Sessions{Machine: kv.NewKV()}}
}

func put(client protocols.ClientID, bytes int) protocols.Requested {
	return protocols.Requested{Client: client, Request: 1, Command: kv.Command{Op: kv.Put, Key: "k", Value: strings.Repeat("v", bytes)}}
}

// add submits the requests, and returns the clients whose writes are passed on.
func (n *node) add(requests ...protocols.Requested) (sent []protocols.ClientID) {
	for _, e := range requests {
		n.writes.Add(e, &n.sessions, &n.out)
	}
	n.writes.Submit(n.now, func(w Write) Outcome {
		sent = append(sent, w.Client)
		return Sent
	})
	return sent
}

// wait lets the time pass, and returns the refusals.
func (n *node) wait(d time.Duration) (refusals []string) {
	n.out = nil
	for end := n.now + d; n.now < end; {
		n.now += tick
		n.writes.Tick(n.now, tick, n.hasLeader, &n.out)
	}
	for _, effect := range n.out {
		refusals = append(refusals, effect.(protocols.Reply).Refusal)
	}
	return refusals
}

func expect[T comparable](t *testing.T, what string, got []T, want ...T) {
	t.Helper()
	if !slices.Equal(got, want) {
		t.Errorf("%s: %v, want %v", what, got, want)
	}
}

func TestOperatorsAndServicesPassAFullWindow(t *testing.T) {
	n := newNode()
	expect(t, "sent", n.add(put(1, 10_000), put(2, 10)), 1)
	expect(t, "sent later", n.add(put(0, 10), protocols.Requested{Client: 3, Request: 1, Command: protocols.Reconfigure{}}), 0, 3)
}

func TestWritesThatWaitForDisksLeaveTheWindow(t *testing.T) {
	n := newNode()
	n.add(put(1, 10_000), put(2, 10))
	n.writes.OnReceipt(tick, Receipt{flow.WriteID(1, 1)})
	expect(t, "sent after the receipt", n.add(), 2)
	for range 30 {
		for w := range n.writes.Overdue(tick) {
			if w.Client == 1 {
				t.Fatal("a write that a quorum has received is sent again")
			}
		}
	}
}

func TestBurstWaitsButOverloadIsRefused(t *testing.T) {
	n := newNode()
	n.hasLeader = true
	n.add(put(1, 10_000), put(2, 10))
	expect(t, "within a timeout", n.wait(timeout))
	expect(t, "after it", n.wait(2*tick), protocols.Busy)
	n.add(put(3, 10))
	expect(t, "while the window stays full", n.wait(tick), protocols.Busy)
	n.wait(time.Minute)
	n.writes.Add(put(4, 10), &n.sessions, &n.out)
	expect(t, "when nothing has left it for long", n.wait(timeout), protocols.NoQuorum)
}

func TestOnlyUnsentWritesAreRefused(t *testing.T) {
	n := newNode()
	n.add(put(1, 10))
	n.writes.Restart()
	n.writes.Add(put(2, 10), &n.sessions, &n.out)
	expect(t, "without a leader", n.wait(time.Minute), protocols.NoQuorum)
	if n.writes.Len() > 0 {
		t.Errorf("%+v is never given up", n.writes.Backlog)
	}
}

func TestNewLeaderGetsOnlyWritesThatMayBeRepeated(t *testing.T) {
	n := newNode()
	n.add(put(0, 10), put(1, 10), protocols.Requested{Client: 2, Request: 1, Command: protocols.Reconfigure{}})
	for range n.writes.WaitMax/tick + 1 {
		for w := range n.writes.Overdue(tick) {
			if w.Client == 0 {
				t.Fatal("a write without a session is sent again")
			}
		}
	}
	n.writes.Restart()
	expect(t, "sent again", n.add(), 1)
}

func TestReadGetsNoIndexThatWasRequestedBeforeIt(t *testing.T) {
	n := newNode()
	var reads Reads
	var asked []uint64
	ask := func() {
		if read, ok := reads.NextRequest(1); ok {
			asked = append(asked, read.Number)
		}
	}
	for client := range protocols.ClientID(3) {
		reads.Add(protocols.Requested{Client: client + 1, Request: 1, Command: kv.Command{Op: kv.Get, Key: "k"}})
		ask()
	}
	reads.OnIndex(1, 7)
	ask()
	expect(t, "requests", asked, 1, 3)
	for applied, want := range []int{6: 0, 7: 1, 8: 1} {
		if reads.Answer(uint64(applied), &n.sessions, &n.out); len(n.out) != want {
			t.Errorf("with %d entries applied, %d reads are answered, want %d", applied, len(n.out), want)
		}
	}
}

func TestIndexOfAFailedLeaderHoldsUpNoRead(t *testing.T) {
	var q Reads
	q.Add(protocols.Requested{Client: 1, Request: 1})
	q.OnIndex(1, 50)
	q.Add(protocols.Requested{Client: 2, Request: 1})
	q.OnIndex(2, 1)
	if q.List[0].Index != 1 || q.List[1].Index != 1 {
		t.Errorf("the reads are %+v", q.List)
	}
}
