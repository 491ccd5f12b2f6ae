package tcp_test

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
)

func TestMessagesArriveInOrderBothWays(t *testing.T) {
	l := newTestCluster(t, 3, protocols.Stream, nil)
	l.send(1, 2, "a", "b", bigMessage{strings.Repeat("x", 1<<20)}, "c")
	l.expectEvents(2, "1:a", "1:b", "1:1048576 bytes", "1:c")
	l.send(2, 1, "d")
	l.send(3, 1, "e")
	l.nodes[1].until(t, "both", func(got []string) bool { return len(got) == 2 })
	if s := l.drivers[1].Stats(); !s.Peers[0].Connected || s.Peers[0].Connects != 1 || s.Peers[0].Sent != 4 {
		t.Errorf("%+v", s)
	}
}

// If both nodes dial at once, exactly one connection remains, and no message is lost. Each round has its own
// cluster, because a late handshake from an earlier round may break a new connection.
func TestSimultaneousDials(t *testing.T) {
	for round := range 30 {
		t.Run(fmt.Sprint(round), dialSimultaneously)
	}
}

func dialSimultaneously(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, nil)
	done := make(chan struct{})
	go func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
		defer cancel()
		l.drivers[2].Request(ctx, 2, 1, effectsCommand{protocols.Effects{protocols.Send{To: 1, Message: "x"}}})
	}()
	l.send(1, 2, "a")
	<-done
	l.nodes[1].until(t, "x", func(got []string) bool { return len(got) == 1 })
	l.nodes[2].until(t, "a", func(got []string) bool { return len(got) == 1 })
	l.mesh.Break(1, 2)
	for id, want := range map[protocols.NodeID][]string{1: {"2:x", "2:-"}, 2: {"1:a", "1:-"}} {
		got := l.nodes[id].until(t, "the break", func(got []string) bool { return len(got) >= 2 })
		if !slices.Equal(got, want) {
			t.Fatalf("node %d got %v, want %v", id, got, want)
		}
	}
}

// On datagram links the node is not told of a broken connection, and messages that cannot be sent
// are dropped.
func TestDatagramsAreLostSilently(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Datagram, func(c *tcp.Config) { c.Limits.MaxFrameBytes = 1 << 12 })
	l.crash(2)
	l.send(1, 2, "lost")
	l.restart(2)
	l.send(1, 2, bigMessage{strings.Repeat("x", 1<<13)})
	for len(l.nodes[2].recordedEvents()) == 0 {
		l.send(1, 2, "a")
	}
	for _, got := range l.nodes[2].recordedEvents() {
		if got != "1:a" && got != "1:lost" { // it may have waited for the restart
			t.Fatalf("got %q", got)
		}
	}
	if got := l.nodes[1].recordedEvents(); len(got) > 0 {
		t.Errorf("the sender heard %v", got)
	}
}

// A message of package bootstrap is never skipped, even on a datagram link. If it cannot be sent,
// the connection breaks, and both nodes start their exchange again.
func TestUnsentBootstrapMessageBreaksADatagramLink(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Datagram, func(c *tcp.Config) { c.Limits.MaxFrameBytes = 1 << 12 })
	l.send(1, 2, "a")
	l.expectEvents(2, "1:a")
	l.send(1, 2, bootstrap.Hello{Nodes: make([]protocols.NodeID, 1<<13)})
	l.waitUntil("the connection broke", func() bool { return l.drivers[1].Stats().Peers[0].Breaks > 0 })
}

// The queue for a peer that reads nothing stays within its limit and one step, and then the connection breaks.
func TestQueueIsBounded(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) { c.Limits.MaxQueueBytes, c.Limits.MaxMailboxBytes = 1<<16, 1<<16 })
	l.send(1, 2, "a")
	l.expectEvents(2, "1:a")
	release := l.nodes[2].hold()
	for range 10_000 {
		l.send(1, 2, bigMessage{strings.Repeat("x", 1<<12)})
		if p := l.drivers[1].Stats().Peers[0]; p.Queued > 1<<16+1<<13 {
			t.Fatalf("%d bytes wait", p.Queued)
		}
		if len(l.nodes[1].recordedEvents()) > 0 {
			break
		}
	}
	l.nodes[1].until(t, "the break", func(got []string) bool { return slices.Contains(got, "2:-") })
	release()
	got := l.nodes[2].until(t, "the break", func(got []string) bool { return slices.Contains(got, "1:-") })
	for _, word := range got[1:slices.Index(got, "1:-")] {
		if word != "1:4096 bytes" {
			t.Fatalf("got %q", word)
		}
	}
	l.send(1, 2, "b")
	l.nodes[2].until(t, "b", func(got []string) bool { return got[len(got)-1] == "1:b" })
}

// TestOverflowWhileDialingLeavesNoGap checks that a node is told of a message that did not fit into
// the queue before there was a connection, and that the messages before it are dropped, too.
func TestOverflowWhileDialingLeavesNoGap(t *testing.T) {
	release := make(chan struct{})
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		c.Limits.MaxQueueBytes = 1 << 12
		c.Dial = func(ctx context.Context, address string) (net.Conn, error) {
			<-release
			return new(net.Dialer).DialContext(ctx, "tcp", address)
		}
	})
	l.send(1, 2, "a", bigMessage{strings.Repeat("x", 1<<13)}, "b")
	close(release)
	l.expectEvents(1, "2:-")
	l.send(1, 2, "c")
	l.expectEvents(2, "1:c")
}

// TestSilentPeerIsDisconnected checks that a connection ends if the peer sends no keep-alives.
func TestSilentPeerIsDisconnected(t *testing.T) {
	t.Parallel()
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) {
		if c.Self == 1 {
			c.Limits.SilenceTimeout = 150 * time.Millisecond
		} else {
			c.Limits.KeepAlive = time.Hour
			c.Limits.SilenceTimeout = 4 * time.Hour
		}
	})
	l.send(2, 1, "a")
	l.expectEvents(1, "2:a", "2:-")
}

func TestAMessageThatNoFrameHoldsBreaksTheStream(t *testing.T) {
	l := newTestCluster(t, 2, protocols.Stream, func(c *tcp.Config) { c.Limits.MaxFrameBytes = 1 << 12 })
	l.send(1, 2, "a")
	l.expectEvents(2, "1:a")
	l.send(1, 2, bigMessage{strings.Repeat("x", 1<<13)})
	l.expectEvents(1, "2:-")
	l.expectEvents(2, "1:a", "1:-")
}

// startSingleNode starts the driver of a node without peers.
func startSingleNode(t *testing.T, node protocols.Node, disk tcp.Disk, clock func() time.Duration) *tcp.Driver {
	t.Helper()
	codec, err := codec.NewCodec()
	if err != nil {
		t.Fatal(err)
	}
	d, err := tcp.Start(tcp.Config{
		Cluster: "test", Self: 1, Links: protocols.Stream, Node: node, Codec: codec, Disk: disk, Clock: clock,
	})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { d.Close() })
	return d
}

// requestEffects makes the scriptedNode of a driver emit the given effects, and returns its
// response.
func requestEffects(d *tcp.Driver, request uint64, effects ...protocols.Effect) tcp.Response {
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	return d.Request(ctx, 1, request, effectsCommand{effects})
}

func TestTimersFireWithinTheirRange(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := time.Now()
		node := newScriptedNode()
		d := startSingleNode(t, node, &disk{}, func() time.Duration { return time.Since(origin) })
		timer := func(name string, from, to time.Duration) protocols.SetTimer {
			return protocols.SetTimer{Timer: protocols.Timer{Name: name}, Min: from, Max: to}
		}
		seen := map[time.Duration]bool{}
		for i := range uint64(20) {
			begin := time.Now()
			requestEffects(
				d, i, timer("a", 20*time.Millisecond, 30*time.Millisecond), timer("b", 10*time.Second, 10*time.Second),
				timer("c", 0, 0), timer("d", time.Millisecond, time.Millisecond),
				timer("d", time.Minute, time.Minute), protocols.CancelTimer{Timer: protocols.Timer{Name: "d"}},
			)
			got := node.until(t, "a", func(got []string) bool { return len(got) > int(2*i) && got[len(got)-1] == "timer a" })
			if took := time.Since(begin); took < 20*time.Millisecond || took > 30*time.Millisecond {
				t.Fatalf("fired after %v", took)
			} else {
				seen[took] = true
			}
			if got[len(got)-2] != "timer c" || len(got) != int(2*i+2) {
				t.Fatalf("got %v", got)
			}
		}
		if len(seen) < 2 {
			t.Error("the instant is always the same")
		}
		begin := time.Now()
		node.until(t, "b", func(got []string) bool { return got[len(got)-1] == "timer b" })
		if took := time.Since(begin).Round(time.Second); took != 10*time.Second {
			t.Errorf("set anew, b fired after %v", took)
		}
		d.Close()
	})
}

// A timer that is set again fires at its new deadline, whether that is earlier or later.
func TestRestartedTimerForgetsItsDeadline(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		origin := time.Now()
		node := newScriptedNode()
		d := startSingleNode(t, node, &disk{}, func() time.Duration { return time.Since(origin) })
		for i, want := range []time.Duration{time.Second, 3 * time.Second} {
			begin, timer := time.Now(), protocols.Timer{Name: "a"}
			first := protocols.SetTimer{Timer: timer, Min: 2 * time.Second, Max: 2 * time.Second}
			requestEffects(d, uint64(i), first, protocols.SetTimer{Timer: timer, Min: want, Max: want})
			node.until(t, "the timer", func(got []string) bool { return len(got) > i })
			if took := time.Since(begin); took != want {
				t.Errorf("the timer fired after %v, want %v", took, want)
			}
		}
		d.Close()
	})
}

func TestDiskReportsSyncsAndFailure(t *testing.T) {
	node, disk := newScriptedNode(), &disk{}
	d := startSingleNode(t, node, disk, nil)
	requestEffects(d, 1, persist(7, "a"))
	node.until(t, "the mark", func(got []string) bool { return len(got) == 1 && got[0] == "mark 7" })
	release := node.hold()
	answer := make(chan tcp.Response, 1)
	go func() { answer <- requestEffects(d, 2, persist(8, "b")) }()
	release()
	if a := <-answer; a.Err != nil || a.Result != "done" {
		t.Errorf("%+v", a)
	}
	reason := errors.New("no space left on device")
	disk.tell(0, reason)
	<-d.Done()
	if err := d.Close(); !errors.Is(err, reason) {
		t.Errorf("stopped because of %v", err)
	}
	if a := requestEffects(d, 3); !errors.Is(a.Err, tcp.ErrStopped) {
		t.Errorf("asked after the end: %+v", a)
	}
	if d.Inspect(context.Background(), func(protocols.Node, time.Duration) {}) {
		t.Error("the node was looked at after the end")
	}
}

func TestHaltedNodeStopsTheDriver(t *testing.T) {
	d := startSingleNode(t, newScriptedNode(), &disk{}, nil)
	requestEffects(d, 1, protocols.Note{Kind: protocols.Halted, Text: "the metadata is damaged"})
	<-d.Done()
	if halted, ok := errors.AsType[*tcp.HaltedError](d.Close()); !ok || halted.Reason != "the metadata is damaged" {
		t.Errorf("stopped because of %v", d.Close())
	}
}

// assertingNode is a node that replies to a request, and then fails an assertion.
type assertingNode struct{}

func (*assertingNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	if e, ok := event.(protocols.Requested); ok {
		out.Reply(e.Client, e.Request, nil)
		protocols.Assert(false, "the term never decreases")
	}
}

func TestFailedAssertionStopsTheDriver(t *testing.T) {
	d := startSingleNode(t, &assertingNode{}, &disk{}, nil)
	if response := requestEffects(d, 1); response.Err == nil {
		t.Error("the failed step's reply was sent")
	}
	<-d.Done()
	if halted, ok := errors.AsType[*tcp.HaltedError](d.Close()); !ok || halted.Reason != "assertion failed: the term never decreases" {
		t.Errorf("stopped because of %v", d.Close())
	}
}

// silentNode is a node that refuses the command "refuse" and never answers any other.
type silentNode struct {
	unanswered chan struct{} // unanswered gets a value for each request that the node leaves unanswered.
}

func (n *silentNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	e, ok := event.(protocols.Requested)
	switch {
	case ok && e.Command == "refuse":
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
	case ok:
		n.unanswered <- struct{}{}
	}
}

func TestRequestOutcomes(t *testing.T) {
	node := &silentNode{unanswered: make(chan struct{})}
	d := startSingleNode(t, node, &disk{}, nil)
	ctx, cancel := context.WithCancel(context.Background())
	first := make(chan tcp.Response, 2)
	go func() { first <- d.Request(ctx, 1, 1, "wait") }()
	<-node.unanswered
	if a := d.Request(context.Background(), 1, 2, "refuse"); a.Refusal != protocols.NoQuorum {
		t.Errorf("%+v", a)
	}
	cancel()
	if a := <-first; !errors.Is(a.Err, tcp.ErrUnknown) {
		t.Errorf("called off: %+v", a)
	}
	// Two callers wait for one request. A single refusal could be meant for either of them.
	go func() { first <- d.Request(context.Background(), 1, 3, "wait") }()
	<-node.unanswered
	go func() { first <- d.Request(context.Background(), 1, 3, "refuse") }()
	for range 2 {
		if a := <-first; !errors.Is(a.Err, tcp.ErrUnknown) {
			t.Errorf("one of two: %+v", a)
		}
	}
	go func() { first <- d.Request(context.Background(), 1, 4, "wait") }()
	<-node.unanswered
	d.Close()
	if a := <-first; !errors.Is(a.Err, tcp.ErrUnknown) {
		t.Errorf("stopped: %+v", a)
	}
}

func TestRequestsAreBounded(t *testing.T) {
	node := newScriptedNode()
	codec, err := codec.NewCodec()
	if err != nil {
		t.Fatal(err)
	}
	d, err := tcp.Start(tcp.Config{
		Cluster: "test", Self: 1, Links: protocols.Stream, Node: node, Codec: codec,
		Disk: &disk{}, Limits: tcp.Limits{MaxRequests: 1},
	})
	if err != nil {
		t.Fatal(err)
	}
	defer d.Close()
	release := node.hold()
	done := make(chan tcp.Response, 1)
	go func() { done <- requestEffects(d, 1) }()
	for d.Stats().Requests == 0 {
		if len(done) > 0 {
			t.Fatal(<-done)
		}
	}
	if a := requestEffects(d, 2); !errors.Is(a.Err, tcp.ErrBusy) {
		t.Errorf("the second is not refused: %+v", a)
	}
	release()
	if a := <-done; a.Err != nil {
		t.Errorf("%+v", a)
	}
}

// The node gets the offset of the wall clock before anything else, and again when that clock is
// set.
func TestWallClockIsReported(t *testing.T) {
	var set atomic.Int64
	offsets := make(chan time.Duration, 1000)
	l := newTestCluster(t, 1, protocols.Stream, func(c *tcp.Config) {
		c.Clock = func() time.Duration { return time.Duration(time.Now().UnixNano() - set.Load() - int64(time.Hour)) }
		c.WallClockCommand = func(ahead time.Duration) protocols.Command {
			offsets <- ahead.Round(time.Minute)
			return effectsCommand{}
		}
	})
	if got := <-offsets; got != time.Hour {
		t.Errorf("at the start it is %v ahead", got)
	}
	set.Store(int64(time.Hour))
	l.drivers[1].Inspect(t.Context(), func(protocols.Node, time.Duration) {})
	var last time.Duration
	for len(offsets) > 0 {
		last = <-offsets
	}
	if last != 2*time.Hour {
		t.Errorf("after it was set it is %v ahead", last)
	}
}
