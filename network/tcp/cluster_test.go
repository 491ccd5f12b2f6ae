package tcp_test

import (
	"context"
	"fmt"
	"log/slog"
	"net"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/bootstrap"
	"quorumlab/protocols/codec"
	"quorumlab/scenarios/cluster/proxy"
)

// testTimeout is how long a test waits for something that must happen.
const testTimeout = 20 * time.Second

// scriptedNode is a node that emits the effects in its requests, and records all its other events.
type scriptedNode struct {
	mu sync.Mutex
	// events lists the events, such as "2:hello" for a message from node 2 and "2:-" for a
	// disconnection.
	events []string
	// history is like events, but also lists each sent message, as in ">2:hello".
	history []string
	// changed gets a token when an event is recorded.
	changed chan struct{}
	// gate, if not nil, blocks every step until it is closed.
	gate chan struct{}
	// late holds effects that are added to the step that gate is blocking.
	late *[]protocols.Effect
}

// effectsCommand is the command that makes a scriptedNode emit the given effects.
type effectsCommand struct{ effects protocols.Effects }

// sizedCommand is a command whose value is its size in bytes.
type sizedCommand int

// Size implements protocols.Sized.
func (h sizedCommand) Size() int { return int(h) }

func newScriptedNode() *scriptedNode { return &scriptedNode{changed: make(chan struct{}, 1)} }

func (p *scriptedNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	p.mu.Lock()
	gate := p.gate
	p.mu.Unlock()
	if gate != nil {
		<-gate
		p.mu.Lock()
		if p.late != nil {
			*out = append(*out, *p.late...)
			p.late = nil
		}
		p.mu.Unlock()
	}
	var word string
	switch e := event.(type) {
	case protocols.Received:
		word = fmt.Sprintf("%d:%v", e.From, e.Message)
	case protocols.Disconnected:
		word = fmt.Sprintf("%d:-", e.Peer)
	case protocols.TimerFired:
		word = "timer " + e.Timer.Name
	case protocols.Persisted:
		word = fmt.Sprint("mark ", e.Mark)
	case protocols.Requested:
		if o, ok := e.Command.(effectsCommand); ok {
			*out = append(*out, o.effects...)
		}
		p.mu.Lock()
		for _, effect := range *out {
			if sent, ok := effect.(protocols.Send); ok {
				p.history = append(p.history, fmt.Sprintf(">%d:%v", sent.To, sent.Message))
			}
		}
		p.mu.Unlock()
		out.Reply(e.Client, e.Request, "done")
		return
	case protocols.Recovered:
		return
	}
	p.mu.Lock()
	p.events = append(p.events, word)
	p.history = append(p.history, word)
	p.mu.Unlock()
	select {
	case p.changed <- struct{}{}:
	default:
	}
}

// hold blocks the node's next step until the returned function is called.
func (p *scriptedNode) hold() (release func()) {
	gate := make(chan struct{})
	p.mu.Lock()
	p.gate = gate
	p.mu.Unlock()
	return func() {
		p.mu.Lock()
		p.gate = nil
		p.mu.Unlock()
		close(gate)
	}
}

// recordedEvents returns a copy of the events that the node has recorded.
func (p *scriptedNode) recordedEvents() []string {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Clone(p.events)
}

// until waits until the recorded events satisfy a condition, and returns them. what describes the
// condition in the failure message.
func (p *scriptedNode) until(t testing.TB, what string, enough func(got []string) bool) []string {
	t.Helper()
	limit := time.After(testTimeout)
	for {
		got := p.recordedEvents()
		if enough(got) {
			return got
		}
		select {
		case <-p.changed:
		case <-limit:
			t.Fatalf("waited for %s; got %v", what, got)
		}
	}
}

// testCluster is a set of scripted nodes with their drivers, connected through a proxy that can
// inject faults.
type testCluster struct {
	t       testing.TB
	links   protocols.LinkKind
	limits  tcp.Limits
	mesh    *proxy.Mesh
	listen  map[protocols.NodeID]string
	codec   *codec.Codec
	nodes   map[protocols.NodeID]*scriptedNode
	drivers map[protocols.NodeID]*tcp.Driver
	request uint64
	change  func(*tcp.Config)
}

// fastLimits returns limits with short retries and keep-alives, so that tests do not wait long.
func fastLimits() tcp.Limits {
	return tcp.Limits{
		HandshakeTimeout: 2 * time.Second, KeepAlive: 50 * time.Millisecond, SilenceTimeout: testTimeout,
		MinBackoff: time.Millisecond, MaxBackoff: 20 * time.Millisecond,
	}
}

func newTestCluster(t testing.TB, nodes int, links protocols.LinkKind, change func(*tcp.Config)) *testCluster {
	t.Helper()
	codec, err := codec.NewCodec(codec.ByGoName(bigMessage{}), bootstrap.Types())
	if err != nil {
		t.Fatal(err)
	}
	l := &testCluster{
		t: t, links: links, limits: fastLimits(), codec: codec, listen: map[protocols.NodeID]string{},
		nodes: map[protocols.NodeID]*scriptedNode{}, drivers: map[protocols.NodeID]*tcp.Driver{}, change: change,
	}
	var listeners []net.Listener
	for i := range nodes {
		listener := l.listener("127.0.0.1:0")
		listeners = append(listeners, listener)
		l.listen[protocols.NodeID(i+1)] = listener.Addr().String()
	}
	if l.mesh, err = proxy.New(protocols.Stream, l.listen); err != nil {
		t.Fatal(err)
	}
	for i, listener := range listeners {
		l.start(protocols.NodeID(i+1), listener)
	}
	t.Cleanup(func() {
		for _, d := range l.drivers {
			d.Close()
		}
		l.mesh.Close()
	})
	return l
}

func (l *testCluster) listener(address string) net.Listener {
	l.t.Helper()
	listener, err := net.Listen("tcp", address)
	if err != nil {
		l.t.Fatal(err)
	}
	return listener
}

// start starts a new scriptedNode and its driver.
func (l *testCluster) start(id protocols.NodeID, listener net.Listener) {
	l.t.Helper()
	peers := map[protocols.NodeID]string{}
	for other := range l.listen {
		if other != id {
			peers[other] = l.mesh.Address(id, other)
		}
	}
	l.nodes[id] = newScriptedNode()
	config := tcp.Config{
		Cluster: "test", Format: "words", Self: id, Peers: peers, Links: l.links, Node: l.nodes[id],
		Codec: l.codec, Disk: &disk{}, Listener: listener, Limits: l.limits,
	}
	config.Log = slog.New(slog.NewTextHandler(testWriter{l.t}, &slog.HandlerOptions{Level: slog.LevelInfo})).With("node", id)
	if l.change != nil {
		l.change(&config)
	}
	d, err := tcp.Start(config)
	if err != nil {
		l.t.Fatal(err)
	}
	l.drivers[id] = d
}

func (l *testCluster) crash(id protocols.NodeID) {
	l.t.Helper()
	if err := l.drivers[id].Close(); err != nil {
		l.t.Fatal(err)
	}
}

func (l *testCluster) restart(id protocols.NodeID) {
	l.t.Helper()
	l.start(id, l.listener(l.listen[id]))
}

// emit makes a node emit the given effects, and waits until it has done so.
func (l *testCluster) emit(id protocols.NodeID, effects ...protocols.Effect) {
	l.t.Helper()
	l.request++
	ctx, cancel := context.WithTimeout(context.Background(), testTimeout)
	defer cancel()
	if a := l.drivers[id].Request(ctx, 1, l.request, effectsCommand{effects}); a.Err != nil {
		l.t.Fatalf("node %d: %v", id, a.Err)
	}
}

func (l *testCluster) send(from, to protocols.NodeID, messages ...protocols.Message) {
	l.t.Helper()
	var effects []protocols.Effect
	for _, message := range messages {
		effects = append(effects, protocols.Send{To: to, Message: message})
	}
	l.emit(from, effects...)
}

// expectEvents waits until a node has recorded as many events as want has, and compares the two.
func (l *testCluster) expectEvents(id protocols.NodeID, want ...string) {
	l.t.Helper()
	got := l.nodes[id].until(l.t, strings.Join(want, " "), func(got []string) bool { return len(got) >= len(want) })
	if !slices.Equal(got, want) {
		l.t.Fatalf("node %d got %v, want %v", id, got, want)
	}
}

// waitUntil polls a condition until it holds, and fails the test after testTimeout.
func (l *testCluster) waitUntil(what string, happened func() bool) {
	l.t.Helper()
	ticker := time.NewTicker(time.Millisecond)
	defer ticker.Stop()
	for limit := time.Now().Add(testTimeout); !happened(); <-ticker.C {
		if time.Now().After(limit) {
			l.t.Fatalf("waited until %s", what)
		}
	}
}

// bigMessage is a message that is printed as its size.
type bigMessage struct{ Text string }

func (b bigMessage) String() string { return fmt.Sprintf("%d bytes", len(b.Text)) }

// testWriter is an io.Writer that passes log lines to a test's log.
type testWriter struct{ t testing.TB }

func (w testWriter) Write(line []byte) (int, error) {
	w.t.Log(strings.TrimSpace(string(line)))
	return len(line), nil
}
