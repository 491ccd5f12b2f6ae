package tcp_test

import (
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// admission gives a text message the priority that its name says. Each bulk message uses up a time
// slice, and so does finding the priority of an unclear one.
type admission struct {
	link *tcp.Link
	// isClosed makes all messages wait.
	isClosed atomic.Bool
	// hasGrown makes all messages but pings bulk messages.
	hasGrown atomic.Bool
	// lastAdmitted is the priority of the latest call of Admit.
	lastAdmitted atomic.Uint32
	// onAdmit, if not nil, is called in the loop for each decision.
	onAdmit func(admitted bool)
}

func (a *admission) Priority(_ protocols.Node, message protocols.Message) tcp.Priority {
	switch name := message.(string); {
	case strings.HasPrefix(name, "ping"):
		return tcp.Urgent
	case strings.HasPrefix(name, "bulk"), a.hasGrown.Load():
		return tcp.Bulk
	case name == "unclear":
		a.link.Charge(time.Second)
	}
	return tcp.Normal
}

func (a *admission) Admit(priority tcp.Priority) bool {
	admitted := !a.isClosed.Load()
	a.lastAdmitted.Store(uint32(priority))
	if priority == tcp.Bulk {
		a.link.Charge(time.Second)
	}
	if a.onAdmit != nil {
		a.onAdmit(admitted)
	}
	return admitted
}

func (l *testCluster) connectClient() *admission {
	l.t.Helper()
	a := &admission{}
	var err error
	if a.link, err = l.drivers[1].Connect(&recordingClient{}, a); err != nil {
		l.t.Fatal(err)
	}
	return a
}

// What arrives during an expensive request goes before the next one: first the mailbox, then pings,
// then cheap requests. Clients with expensive requests take turns, and each client keeps its order.
func TestExpensiveRequestsGoLast(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, nil)
	first, second, reader, idle := l.connectClient(), l.connectClient(), l.connectClient(), l.connectClient()
	first.onAdmit = func(bool) {
		first.onAdmit = nil
		reader.link.Deliver([]protocols.Message{"read"})
		idle.link.Deliver([]protocols.Message{"ping"})
		idle.link.DeliverAhead("mailbox")
	}
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) { // so that both arrive in one round
		first.link.Deliver([]protocols.Message{"bulk1", "bulk2", "ping"})
		second.link.Deliver([]protocols.Message{"bulk1", "bulk2"})
	})
	l.expectEvents(1, "65535:bulk1", "65532:mailbox", "65532:ping", "65533:read", "65534:bulk1", "65535:bulk2", "65535:ping", "65534:bulk2")
}

// A client that sends many cheap requests does not make another one wait for all of them.
func TestClientsTakeTurns(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, nil)
	busy, other := l.connectClient(), l.connectClient()
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) {
		busy.link.Deliver(slices.Repeat([]protocols.Message{"read"}, 1000))
		other.link.Deliver([]protocols.Message{"read"})
	})
	got := l.nodes[1].until(t, "all requests", func(got []string) bool { return len(got) == 1001 })
	if place := slices.Index(got, "65534:read"); place > 100 {
		t.Errorf("the other client waited for %d requests", place)
	}
}

// The first client's read takes a whole time slice, and so ends its turn. By the next round, the message of
// the second has become expensive.
func TestPrioritiesAreOnlyEstimates(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, nil)
	slow, growing, other := l.connectClient(), l.connectClient(), l.connectClient()
	slow.onAdmit = func(bool) {
		slow.onAdmit = nil
		slow.link.Charge(time.Second)
		growing.hasGrown.Store(true)
	}
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) {
		slow.link.Deliver([]protocols.Message{"read1", "read2"})
		growing.link.Deliver([]protocols.Message{"list"})
		other.link.Deliver([]protocols.Message{"read"})
	})
	got := l.nodes[1].until(t, "all requests", func(got []string) bool { return len(got) == 4 })
	if slices.Index(got, "65533:read") > slices.Index(got, "65535:read2") {
		t.Errorf("the slow client has kept its turn: %q", got)
	}
	if growing.lastAdmitted.Load() != uint32(tcp.Bulk) {
		t.Error("the message that has become expensive is admitted as a cheap one")
	}
}

// A bulk message counts as a second, so the next waits for cheap ones that need many time slices.
func TestCheapRequestsGetAsMuchTimeAsExpensiveOnes(t *testing.T) {
	const reads = 20
	l := newTestCluster(t, 1, protocols.Stream, nil)
	expensive, cheap := l.connectClient(), l.connectClient()
	cheap.onAdmit = func(bool) { cheap.link.Charge(5 * time.Millisecond) }
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) {
		expensive.link.Deliver([]protocols.Message{"bulk1", "bulk2"})
		cheap.link.Deliver(slices.Repeat([]protocols.Message{"read"}, reads))
	})
	got := l.nodes[1].until(t, "all requests", func(got []string) bool { return len(got) == reads+2 })
	if slices.Index(got, "65535:bulk1") != 1 || got[reads+1] != "65535:bulk2" {
		t.Errorf("the order is %q", got)
	}
}

func TestClosedLinkDoesNotWaitBehindExpensiveRequests(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, nil)
	first, second, leaving := l.connectClient(), l.connectClient(), l.connectClient()
	leaving.isClosed.Store(true)
	first.onAdmit = func(bool) { leaving.link.Close() }
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) {
		for _, c := range []*admission{first, second, leaving} {
			c.link.Deliver([]protocols.Message{"bulk"})
		}
	})
	l.expectEvents(1, "65535:bulk", "65533:-", "65534:bulk")
	second.link.Deliver([]protocols.Message{"bulk"}) // This is behind the old place of the closed link.
	l.expectEvents(1, "65535:bulk", "65533:-", "65534:bulk", "65534:bulk")
}

// If priorities take long to find, the loop does not find them all before it serves anybody.
func TestFindingPrioritiesHasATimeSlice(t *testing.T) {
	const unclear = 200
	l := newTestCluster(t, 1, protocols.Stream, nil)
	var clients []*admission
	for range unclear + 1 {
		clients = append(clients, l.connectClient())
	}
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) {
		for _, c := range clients[:unclear] {
			c.link.Deliver([]protocols.Message{"unclear"})
		}
		clients[unclear].link.Deliver([]protocols.Message{"ping"})
	})
	got := l.nodes[1].until(t, "all requests", func(got []string) bool { return len(got) == unclear+1 })
	if strings.HasSuffix(got[0], "ping") {
		t.Error("the priority of the last client was found before the first was served")
	}
}

// Messages that are not admitted wait for Resume and hold up nobody else. They are dropped if the
// client leaves.
func TestMessagesWaitForAdmission(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, nil)
	held, other := l.connectClient(), l.connectClient()
	refused := make(chan bool, 10)
	held.onAdmit = func(admitted bool) {
		if !admitted {
			refused <- true
		}
	}
	held.isClosed.Store(true)
	held.link.Deliver([]protocols.Message{"a", "b"})
	<-refused
	other.link.Deliver([]protocols.Message{"c"})
	l.expectEvents(1, "65534:c")
	held.isClosed.Store(false)
	held.link.Resume()
	l.expectEvents(1, "65534:c", "65535:a", "65535:b")
	held.isClosed.Store(true)
	held.link.Deliver([]protocols.Message{"d"})
	held.link.Close()
	l.expectEvents(1, "65534:c", "65535:a", "65535:b", "65535:-")
	held.link.DeliverAhead("late")
	other.link.Deliver([]protocols.Message{"e"})
	l.expectEvents(1, "65534:c", "65535:a", "65535:b", "65535:-", "65534:e")
}

// The node gets a client's messages once each and in order, even if more arrive while the rest of
// an earlier batch is held back.
func TestHeldBackMessagesKeepTheirOrder(t *testing.T) {
	l := newTestCluster(t, 1, protocols.Stream, nil)
	client := l.connectClient()
	later := []protocols.Message{"d", "e"}
	client.onAdmit = func(admitted bool) {
		client.isClosed.Store(admitted && len(later) > 0)
		if !admitted {
			client.link.Deliver(later[:1])
			later = later[1:]
		}
	}
	client.link.Deliver([]protocols.Message{"a", "b", "c"})
	l.expectEvents(1, "65535:a", "65535:b", "65535:c", "65535:d", "65535:e")
}
