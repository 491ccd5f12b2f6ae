package zkport_test

import (
	"bufio"
	"context"
	"errors"
	"io"
	"log/slog"
	"net"
	"os"
	"reflect"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/codec"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// waitTimeout is how long a test waits for what must happen.
const waitTimeout = 20 * time.Second

// fakeNode is a server whose one node "/a" has some data, and that tells what it got. A write,
// and what the client asks behind it, it answers only when it is told to.
type fakeNode struct {
	data   string
	status service.Status
	voters []protocols.NodeID
	mu     sync.Mutex
	hellos []service.ConnectRequest
	calls  []service.Request
	held   []protocols.Send
	asked  chan int32 // the xids of calls
	gone   chan protocols.NodeID
	// backlogged gets a token for a Backlogged, if it has room.
	backlogged chan struct{}
	// onStatus, onDump and onVoters, if not nil, are called by Status, Dump and VotersToConfigure.
	onStatus, onDump, onVoters func()
}

func (p *fakeNode) Step(_ time.Duration, event protocols.Event, out *protocols.Effects) {
	p.mu.Lock()
	defer p.mu.Unlock()
	switch e := event.(type) {
	case protocols.Requested: // the writes are done
		for _, send := range p.held {
			out.Send(send.To, send.Message)
		}
		p.held = nil
		out.Reply(e.Client, e.Request, nil)
	case protocols.Disconnected:
		p.gone <- e.Peer
	case protocols.Received:
		switch m := e.Message.(type) {
		case service.ConnectRequest:
			p.hellos = append(p.hellos, m)
			if m.Session == 13 {
				out.Send(e.From, service.ConnectResponse{})
				out.Send(e.From, service.CloseConnection{})
				return
			}
			out.Send(e.From, service.ConnectResponse{Timeout: m.Timeout, Session: 7, Password: m.Secret})
		case service.Backlogged:
			select {
			case p.backlogged <- struct{}{}:
			default:
			}
		case service.Request:
			p.calls = append(p.calls, m)
			answer := service.Response{Xid: m.Xid, Zxid: 5, Result: tree.Result{Op: m.Operation.Op}}
			switch m.Operation.Op {
			case tree.GetData:
				answer.Result.Data = p.data
			case tree.GetChildren:
				answer.Result.Children = []string{p.data, m.Operation.Path}
			}
			p.asked <- m.Xid
			behind := slices.ContainsFunc(p.held, func(held protocols.Send) bool { return held.To == e.From })
			if behind && m.Xid != service.HeartbeatXid || m.Operation.Op == tree.SetData {
				p.held = append(p.held, protocols.Send{To: e.From, Message: answer})
				return
			}
			if m.Watch {
				out.Send(e.From, service.WatchEvent{Zxid: 5, Change: tree.Change{Kind: tree.DataChanged, Path: m.Operation.Path}})
			}
			out.Send(e.From, answer)
			if m.Operation.Op == tree.CloseSession {
				out.Send(e.From, service.CloseConnection{})
			}
		}
	}
}

func (p *fakeNode) Role() string { return p.status.Role }

func (p *fakeNode) Status() service.Status {
	if p.onStatus != nil {
		p.onStatus()
	}
	return p.status
}

func (p *fakeNode) VotersToConfigure(service.ReconfigRequest) []protocols.NodeID {
	if p.onVoters != nil {
		p.onVoters()
	}
	return p.voters
}

func (p *fakeNode) Dump() service.Dump {
	if p.onDump != nil {
		p.onDump()
	}
	return service.Dump{
		Timeouts:   map[service.SessionID]int32{7: 5000, 8: 6000},
		Ephemerals: map[service.SessionID][]string{7: {"/a", "/b"}},
		Watched:    map[service.SessionID][]string{7: {"/b", "/a"}, 8: {"/a"}},
	}
}

// fixture is a node with its port.
type fixture struct {
	t       testing.TB
	node    *fakeNode
	driver  *tcp.Driver
	port    *zkport.Port
	address string
}

// newFakeNode returns a fakeNode and the configuration of a driver for it.
func newFakeNode(t testing.TB) (*fakeNode, tcp.Config) {
	t.Helper()
	codec, err := codec.NewCodec()
	if err != nil {
		t.Fatal(err)
	}
	node := &fakeNode{data: "x", asked: make(chan int32, 1<<16), gone: make(chan protocols.NodeID, 100), backlogged: make(chan struct{}, 1)}
	node.status = service.Status{Role: "leader", Leader: 1, Zxid: 0x500000001, Nodes: 6, Watches: 3, Watchers: 2, WatchedPaths: 2}
	return node, tcp.Config{Cluster: "test", Self: 1, Links: protocols.Stream, Node: node, Codec: codec, Disk: disk{}}
}

func newFixture(t testing.TB, config zkport.Config) *fixture {
	t.Helper()
	node, driverConfig := newFakeNode(t)
	s := start(t, config, driverConfig)
	s.node = node
	return s
}

// start starts a node with its port.
func start(t testing.TB, config zkport.Config, node tcp.Config) *fixture {
	t.Helper()
	s := &fixture{t: t}
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	config.Log = slog.New(slog.NewTextHandler(testWriter{t}, &slog.HandlerOptions{Level: slog.LevelDebug}))
	s.port, s.address = zkport.New(config), listener.Addr().String()
	node.Observers = append(node.Observers, s.port.Observe)
	if s.driver, err = tcp.Start(node); err != nil {
		t.Fatal(err)
	}
	s.port.SetDriver(s.driver)
	served := make(chan error, 1)
	transport := zkport.Plain
	if config.TLS != nil {
		transport = zkport.Secure
	}
	go func() { served <- s.port.Serve(listener, transport) }()
	t.Cleanup(func() {
		listener.Close()
		if err := <-served; err != nil {
			t.Error(err)
		}
		ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
		defer cancel()
		s.port.Close(ctx)
		s.driver.Close()
		s.wantUsage(zkport.Usage{})
	})
	return s
}

// gets waits until the node has got a call.
func (s *fixture) gets(xid int32) {
	s.t.Helper()
	for limit := time.After(waitTimeout); ; {
		select {
		case got := <-s.node.asked:
			if got == xid {
				return
			}
		case <-limit:
			s.t.Fatalf("the node did not get call %d", xid)
		}
	}
}

// finishWrites has the node answer the writes so far.
func (s *fixture) finishWrites() {
	s.t.Helper()
	ctx, cancel := context.WithTimeout(context.Background(), waitTimeout)
	defer cancel()
	if a := s.driver.Request(ctx, 1, 1, "go on"); a.Err != nil {
		s.t.Fatal(a.Err)
	}
}

// client is one that speaks the bytes.
type client struct {
	t    testing.TB
	conn net.Conn
	in   *bufio.Reader
}

func (s *fixture) dial() *client {
	s.t.Helper()
	conn, err := net.Dial("tcp", s.address)
	if err != nil {
		s.t.Fatal(err)
	}
	s.t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(waitTimeout))
	return &client{s.t, conn, bufio.NewReader(conn)}
}

func (s *fixture) connect(hello service.ConnectRequest) (*client, service.ConnectResponse) {
	s.t.Helper()
	c := s.dial()
	c.write(jute.AppendConnectRequest(nil, hello))
	welcome, err := jute.DecodeConnectResponse(c.read())
	if err != nil {
		s.t.Fatal(err)
	}
	return c, welcome
}

func (c *client) write(packet []byte) {
	c.t.Helper()
	if _, err := c.conn.Write(packet); err != nil {
		c.t.Fatal(err)
	}
}

func (c *client) read() []byte {
	c.t.Helper()
	packet, err := jute.ReadPacket(c.in, 64<<20)
	if err != nil {
		c.t.Fatal(err)
	}
	return slices.Clone(packet)
}

func (c *client) answer(op tree.Op) service.Response {
	c.t.Helper()
	answer, err := jute.DecodeResponse(c.read(), op)
	if err != nil {
		c.t.Fatal(err)
	}
	return answer
}

// ends waits until the server has closed the connection.
func (c *client) ends() {
	c.t.Helper()
	if rest, err := io.ReadAll(c.in); errors.Is(err, os.ErrDeadlineExceeded) || len(rest) > 0 {
		c.t.Fatalf("the connection ended with %q, %v", rest, err)
	}
}

func call(xid int32, op tree.Op) []byte {
	return jute.AppendRequest(nil, &service.Request{Xid: xid, Operation: tree.Operation{Op: op, Path: "/a", Identities: []tree.Identity{{}}}})
}

// A client is greeted, asks several things at once, and is answered in order.
func TestDialogue(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c, welcome := s.connect(service.ConnectRequest{Timeout: 5000, LastZxid: 3})
	hello := s.node.hellos[0]
	if welcome.Session != 7 || welcome.Timeout != 5000 || len(hello.Secret) != 16 || welcome.Password != hello.Secret || hello.LastZxid != 3 {
		t.Errorf("%+v for %+v", welcome, hello)
	}
	if want := []tree.Identity{{Scheme: "ip", ID: "127.0.0.1"}}; !reflect.DeepEqual(hello.Identities, want) {
		t.Errorf("the client is %v, want %v", hello.Identities, want)
	}
	if _, other := s.connect(service.ConnectRequest{}); other.Password == welcome.Password {
		t.Error("two sessions have one password")
	}
	watch := jute.AppendRequest(nil, &service.Request{Xid: 2, Operation: tree.Operation{Op: tree.GetData, Path: "/a"}, Watch: true})
	c.write(slices.Concat(call(1, tree.GetData), watch, call(3, tree.CloseSession)))
	if got := c.answer(tree.GetData); got.Xid != 1 || got.Zxid != 5 || got.Result.Data != "x" {
		t.Errorf("%+v", got)
	}
	packet := c.read()
	if event, err := jute.DecodeEvent(packet); err != nil || !jute.IsEvent(packet) || event.Change.Path != "/a" {
		t.Errorf("%+v, %v", event, err)
	}
	if got := c.answer(tree.GetData); got.Xid != 2 {
		t.Errorf("%+v", got)
	}
	if got := c.answer(tree.CloseSession); got.Xid != 3 {
		t.Errorf("%+v", got)
	}
	c.ends()
	if id := <-s.node.gone; id != 65535 {
		t.Errorf("client %d is gone", id)
	}
}

// The client of an expired session is notified, and its connection is closed.
func TestSessionIsOver(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c, welcome := s.connect(service.ConnectRequest{Session: 13})
	if welcome.Session != 0 {
		t.Errorf("%+v", welcome)
	}
	c.ends()
}

// A heartbeat that the node answers early does not take the place of the requests before it.
func TestHeartbeatAnsweredEarly(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c, _ := s.connect(service.ConnectRequest{})
	malformed := []byte("\x00\x00\x00\x09\x00\x00\x00\x02\x00\x00\x00\x01x")
	c.write(slices.Concat(call(1, tree.SetData), malformed, call(service.HeartbeatXid, service.Ping)))
	if got := c.answer(service.Ping); got.Xid != service.HeartbeatXid || got.Result.Code != tree.OK {
		t.Errorf("first answer: %+v", got)
	}
	s.finishWrites()
	if got := c.answer(tree.SetData); got.Xid != 1 || got.Result.Code != tree.OK {
		t.Errorf("second answer: %+v", got)
	}
	if got := c.answer(0); got.Xid != 2 || got.Result.Code != tree.MarshallingError {
		t.Errorf("third answer: %+v", got)
	}
}

// What makes no sense is answered in its turn, and nothing of it reaches the node.
func TestMalformedRequest(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c, _ := s.connect(service.ConnectRequest{})
	c.write(slices.Concat(call(1, tree.SetData), []byte("\x00\x00\x00\x09\x00\x00\x00\x02\x00\x00\x00\x01x"), call(3, tree.GetData)))
	s.gets(3)
	s.finishWrites()
	if got := c.answer(tree.SetData); got.Xid != 1 || got.Result.Code != tree.OK {
		t.Errorf("%+v", got)
	}
	if got := c.answer(0); got.Xid != 2 || got.Zxid != 5 || got.Result.Code != tree.MarshallingError {
		t.Errorf("%+v", got)
	}
	if got := c.answer(tree.GetData); got.Xid != 3 || got.Result.Code != tree.OK {
		t.Errorf("%+v", got)
	}
	for _, call := range s.node.calls {
		if call.Operation.Op == tree.Create {
			t.Errorf("the node got %+v", call)
		}
	}
	for _, packet := range []string{
		"\x00\x00\x00\x04\x00\x00\x00\x01",                 // no operation
		"\x00\x00\x00\x08\x00\x00\x00\x01\x00\x00\x00\x64", // an authentication without anything
		"\x00\x10\x00\x00", "\xff\xff\xff\xff",             // no lengths
	} {
		c, _ := s.connect(service.ConnectRequest{})
		c.write([]byte(packet))
		c.ends()
	}
	c = s.dial()
	c.write([]byte("GET / HTTP/1.1\r\n\r\n"))
	c.ends()
}

// When many requests are under way a connection that has some waits; one that has none does
// not, and so is answered.
func TestRequestsInFlight(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Requests: 10}})
	busy, _ := s.connect(service.ConnectRequest{})
	for xid := range int32(11) {
		busy.write(call(xid, tree.SetData))
	}
	other, _ := s.connect(service.ConnectRequest{})
	other.write(call(100, tree.GetData))
	other.answer(tree.GetData)
	s.gets(9) // the next one comes only now
	s.finishWrites()
	s.gets(10)
	s.finishWrites()
	for xid := range int32(11) {
		if got := busy.answer(tree.SetData); got.Xid != xid {
			t.Fatalf("%+v instead of answer %d", got, xid)
		}
	}
}

// The unanswered requests of a closed connection no longer count against the limits of all clients.
func TestClosedConnectionFreesItsLimits(t *testing.T) {
	const size = 32 << 10
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{Requests: 2, RequestBytes: size}})
	large := jute.AppendRequest(nil, &service.Request{Xid: 1, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: strings.Repeat("x", size)}})
	for range 2 { // Each client reaches both limits.
		c, _ := s.connect(service.ConnectRequest{})
		c.write(slices.Concat(large, call(2, tree.SetData)))
		s.gets(2)
		c.conn.Close()
		receive(t, s.node.gone)
	}
}

// Too many connections from one address are turned away; those that are there stay.
func TestConnectionsOfAnAddress(t *testing.T) {
	s := newFixture(t, zkport.Config{Limits: zkport.Limits{PerAddress: 2}})
	first, _ := s.connect(service.ConnectRequest{})
	second, _ := s.connect(service.ConnectRequest{})
	s.dial().ends()
	s.wantDrops(map[string]float64{"too_many_connections_from_address": 1})
	second.conn.Close()
	<-s.node.gone
	first.write(call(1, tree.GetData))
	first.answer(tree.GetData)
}

// A port that closes lets requests under way be answered.
func TestClose(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c, _ := s.connect(service.ConnectRequest{})
	c.write(slices.Concat(call(1, tree.SetData), call(2, tree.GetData)))
	s.gets(2)
	closed := make(chan struct{})
	go func() {
		defer close(closed)
		s.port.Close(t.Context())
	}()
	s.finishWrites()
	for _, op := range []tree.Op{tree.SetData, tree.GetData} {
		if got := c.answer(op); got.Result.Code != tree.OK {
			t.Errorf("%+v", got)
		}
	}
	c.ends()
	<-closed
}

// When the node stops its clients look for another one.
func TestNodeStops(t *testing.T) {
	s := newFixture(t, zkport.Config{})
	c, _ := s.connect(service.ConnectRequest{})
	s.driver.Close()
	c.ends()
	c = s.dial()
	c.write(jute.AppendConnectRequest(nil, service.ConnectRequest{}))
	c.ends()
}

// disk keeps nothing.
type disk struct{}

func (disk) Recover(func(uint64, error)) (protocols.Disk, error) { return protocols.Disk{}, nil }
func (disk) Persist(protocols.Persist)                           {}
func (disk) Close() error                                        { return nil }

// testWriter writes a log into that of a test.
type testWriter struct{ t testing.TB }

func (w testWriter) Write(line []byte) (int, error) {
	w.t.Log(strings.TrimSpace(string(line)))
	return len(line), nil
}
