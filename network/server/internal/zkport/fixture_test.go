package zkport_test

import (
	"bufio"
	"context"
	"net"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"quorumlab/network/internal/virtualtime"
	"quorumlab/network/server/internal/zkport"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	service "quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// runInVirtualTime runs a test with a fake clock, and fails it if a goroutine or a resource outlives
// the port. The port has no listener, so clients must connect in memory.
func runInVirtualTime(t *testing.T, config zkport.Config, test func(*testing.T, *fixture)) {
	synctest.Test(t, func(t *testing.T) {
		s := &fixture{t: t, port: zkport.New(config)}
		s.startNode()
		t.Cleanup(func() {
			receive(t, s.closePort(0))
			synctest.Wait()
			if sessions := len(s.node.hellos); s.isNodeRunning() && len(s.node.gone) != sessions {
				t.Errorf("the node learned of %d disconnections, want %d", len(s.node.gone), sessions)
			}
			s.driver.Close()
			s.wantUsage(zkport.Usage{})
		})
		test(t, s)
	})
}

// startNode directs the port to a new fakeNode.
func (s *fixture) startNode() {
	node, config := newFakeNode(s.t)
	driver, err := tcp.Start(config)
	if err != nil {
		s.t.Fatal(err)
	}
	s.node, s.driver = node, driver
	s.port.SetDriver(driver)
}

func (s *fixture) isNodeRunning() bool { return !isDone(s.driver.Done()) }

// pauseNode blocks the node's event loop until resume is called.
func (s *fixture) pauseNode() (resume func()) {
	ctx, resume := context.WithCancel(s.t.Context())
	go s.driver.Inspect(context.Background(), func(protocols.Node, time.Duration) { <-ctx.Done() })
	synctest.Wait()
	return resume
}

// closePort begins to close the port. The channel is closed when Close has returned.
func (s *fixture) closePort(timeout time.Duration) <-chan struct{} {
	done := make(chan struct{})
	go func() {
		defer close(done)
		ctx, cancel := context.WithTimeout(context.Background(), timeout)
		defer cancel()
		s.port.Close(ctx)
	}()
	synctest.Wait()
	return done
}

// isDone reports whether done is closed once all other goroutines are blocked.
func isDone(done <-chan struct{}) bool {
	synctest.Wait()
	select {
	case <-done:
		return true
	default:
		return false
	}
}

// advance moves the fake clock, and waits until all other goroutines are blocked.
func advance(d time.Duration) {
	virtualtime.Sleep(d)
	synctest.Wait()
}

func wantEqual[T comparable](t testing.TB, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s: got %+v, want %+v", what, got, want)
	}
}

func (s *fixture) wantUsage(want zkport.Usage) {
	s.t.Helper()
	wantEqual(s.t, "resources in use", s.port.Usage(), want)
}

// wantIdle checks that so many sessions are connected, and that they hold nothing else.
func (s *fixture) wantIdle(sessions int) {
	s.t.Helper()
	synctest.Wait()
	s.wantUsage(zkport.Usage{Connections: sessions, Addresses: min(sessions, 1)})
}

// pipe connects a client in memory, without a session.
func (s *fixture) pipe() *client {
	s.t.Helper()
	conn, err := s.port.Dial()
	if err != nil {
		s.t.Fatal(err)
	}
	return s.newClient(conn)
}

func (s *fixture) newClient(conn net.Conn) *client {
	s.t.Cleanup(func() { conn.Close() })
	conn.SetDeadline(time.Now().Add(waitTimeout))
	return &client{s.t, conn, bufio.NewReader(conn)}
}

// send writes packets in the background, and waits until the server has done all that it can.
func (c *client) send(packets ...[]byte) {
	go c.conn.Write(slices.Concat(packets...))
	synctest.Wait()
}

// sendEvents has the node send watch events of 100 bytes to a client. The first client has the index 0.
func (s *fixture) sendEvents(index, count int) {
	s.node.mu.Lock()
	s.node.held = slices.Repeat([]protocols.Send{{To: protocols.NodeID(65535 - index), Message: service.WatchEvent{}}}, count)
	s.node.mu.Unlock()
	s.finishWrites()
	synctest.Wait()
}

func connectRequest() []byte {
	return jute.AppendConnectRequest(nil, service.ConnectRequest{Timeout: 60_000})
}

func heartbeat() []byte { return call(service.HeartbeatXid, service.Ping) }

func setData(xid int32, size int) []byte {
	return jute.AppendRequest(nil, &service.Request{Xid: xid, Operation: tree.Operation{Op: tree.SetData, Path: "/a", Data: strings.Repeat("x", size)}})
}

// scriptedListener is a listener whose Accept is a function.
type scriptedListener struct {
	net.Listener
	accept func() (net.Conn, error)
}

func (l scriptedListener) Accept() (net.Conn, error) { return l.accept() }

// serve has the port accept one connection.
func (s *fixture) serve(conn net.Conn, transport zkport.Transport) {
	isAccepted := false
	s.port.Serve(scriptedListener{accept: func() (net.Conn, error) {
		if isAccepted {
			return nil, net.ErrClosed
		}
		isAccepted = true
		return conn, nil
	}}, transport)
}

// count returns how often text has been written.
func (j *journal) count(text string) int { return strings.Count(strings.Join(j.lines(), "\n"), text) }
