//go:build unix

package procedures

import (
	"bytes"
	"context"
	"io"
	"net"
	"net/netip"
	"os"
	"slices"
	"sync"
	"syscall"
	"time"
)

// Node N listens at 127.0.0.N. Node M dials it at 127.0.M.N, which tells the network who calls.
const (
	peerPort = iota + 1
	clientPort
	adminPort
)

// The machines that are no nodes. Whoever calls an admin port is the operator.
const (
	clientsHost = iota + 100
	operatorHost
)

const (
	latency     = time.Millisecond
	timePerByte = 100 * time.Nanosecond
)

// network carries connections in memory, and in virtual time.
type network struct {
	mu        sync.Mutex
	listeners map[netip.AddrPort]*listener
	conns     map[*conn]bool
	// Nothing reaches or leaves a paused host until it resumes. A host that is down has no connections.
	isPaused, isDown map[int]bool
	// withholdIn counts down the operator's PUT and POST requests. The one that finds it at 1 goes to withheld.
	withholdIn int
	withheld   *conn
}

func newNetwork() *network {
	return &network{listeners: map[netip.AddrPort]*listener{}, conns: map[*conn]bool{}, isPaused: map[int]bool{}, isDown: map[int]bool{}}
}

func address(caller, host, port int) netip.AddrPort {
	return netip.AddrPortFrom(netip.AddrFrom4([4]byte{127, 0, byte(caller), byte(host)}), uint16(port))
}

func (n *network) setPaused(host int, isPaused bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isPaused[host] = isPaused
	for c := range n.conns {
		c.wake()
	}
}

// setDown also drops the host's connections, with all that is in flight.
func (n *network) setDown(host int, isDown bool) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.isDown[host] = isDown
	for c := range n.conns {
		if isDown && (c.host == host || c.peer.host == host) {
			c.isReset = true
			c.wake()
		}
	}
}

// withhold keeps one of the operator's next requests that change something from arriving.
func (n *network) withhold(ordinal int) {
	n.mu.Lock()
	defer n.mu.Unlock()
	n.withholdIn = ordinal
}

func (n *network) hasWithheld() bool {
	n.mu.Lock()
	defer n.mu.Unlock()
	return n.withheld != nil
}

// deliverWithheld lets a server find that request, as one that was paused finds it in its socket.
func (n *network) deliverWithheld() {
	n.mu.Lock()
	late := n.withheld
	n.withheld = nil
	n.mu.Unlock()
	if late == nil {
		return
	}
	if c, err := n.dial(context.Background(), "tcp", late.RemoteAddr().String()); err == nil {
		defer c.Close()
		c.Write(late.unsent)
		c.SetDeadline(time.Now().Add(time.Second))
		io.Copy(io.Discard, c)
	}
}

func (n *network) listen(_, text string) (net.Listener, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	l := &listener{network: n, address: netip.MustParseAddrPort(text), backlog: make(chan net.Conn, 128)}
	if n.listeners[l.address] != nil {
		return nil, syscall.EADDRINUSE
	}
	n.listeners[l.address] = l
	return l, nil
}

func (n *network) dial(_ context.Context, _, text string) (net.Conn, error) {
	n.mu.Lock()
	defer n.mu.Unlock()
	to := netip.MustParseAddrPort(text)
	caller, host, port := int(to.Addr().As4()[2]), int(to.Addr().As4()[3]), int(to.Port())
	if port == adminPort {
		caller = operatorHost
	} else if caller == 0 {
		caller = clientsHost
	}
	l := n.listeners[address(0, host, port)]
	if l == nil || n.isDown[caller] || n.isDown[host] || len(l.backlog) == cap(l.backlog) {
		return nil, &net.OpError{Op: "dial", Net: "tcp", Err: syscall.ECONNREFUSED}
	}
	near := &conn{network: n, host: caller, port: 50000, changed: make(chan struct{}, 1)}
	far := &conn{network: n, host: host, port: port, changed: make(chan struct{}, 1), peer: near}
	near.peer, n.conns[near], n.conns[far] = far, true, true
	l.backlog <- far
	return near, nil
}

type listener struct {
	*network
	address netip.AddrPort
	backlog chan net.Conn
}

func (l *listener) Addr() net.Addr { return net.TCPAddrFromAddrPort(l.address) }

func (l *listener) Accept() (net.Conn, error) {
	if c, isOpen := <-l.backlog; isOpen {
		return c, nil
	}
	return nil, net.ErrClosed
}

func (l *listener) Close() error {
	l.mu.Lock()
	if l.listeners[l.address] == l {
		delete(l.listeners, l.address)
		close(l.backlog)
	}
	l.mu.Unlock()
	for c := range l.backlog {
		c.Close()
	}
	return nil
}

// conn is one end of a connection. Its writes never wait.
type conn struct {
	*network
	host, port        int
	peer              *conn
	incoming          []segment
	unsent            []byte
	deadline          time.Time
	isClosed, isReset bool
	changed           chan struct{}
}

// A segment without data ends the stream.
type segment struct {
	data    []byte
	arrival time.Time
}

func (c *conn) wake() {
	select {
	case c.changed <- struct{}{}:
	default:
	}
}

func (c *conn) Read(b []byte) (int, error) {
	for {
		count, wait, err := c.tryRead(b)
		if wait == 0 {
			return count, err
		}
		timer := time.NewTimer(wait)
		select {
		case <-c.changed:
		case <-timer.C:
		}
		timer.Stop()
	}
}

func (c *conn) tryRead(b []byte) (count int, wait time.Duration, err error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if wait = time.Hour; !c.deadline.IsZero() {
		wait = time.Until(c.deadline)
	}
	switch {
	case c.isClosed:
		return 0, 0, net.ErrClosed
	case c.isReset:
		return 0, 0, syscall.ECONNRESET
	case wait <= 0:
		return 0, 0, os.ErrDeadlineExceeded
	case len(c.incoming) == 0 || c.isPaused[c.host] || c.isPaused[c.peer.host]:
		return 0, wait, nil
	}
	first := &c.incoming[0]
	if left := time.Until(first.arrival); left > 0 {
		return 0, min(wait, left), nil
	} else if first.data == nil {
		return 0, 0, io.EOF
	}
	count = copy(b, first.data)
	if first.data = first.data[count:]; len(first.data) == 0 {
		c.incoming = c.incoming[1:]
	}
	return count, 0, nil
}

func (c *conn) Write(b []byte) (int, error) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.isClosed || c.isReset {
		return 0, syscall.EPIPE
	}
	if c.host == operatorHost && c.withholdIn > 0 && (bytes.HasPrefix(b, []byte("PUT /")) || bytes.HasPrefix(b, []byte("POST /"))) {
		if c.withholdIn--; c.withholdIn == 0 {
			c.withheld = c
		}
	}
	if c.withheld == c {
		c.unsent = append(c.unsent, b...)
	} else if len(b) > 0 {
		c.send(slices.Clone(b))
	}
	return len(b), nil
}

func (c *conn) send(data []byte) {
	arrival, queue := time.Now().Add(latency), c.peer.incoming
	if len(queue) > 0 && queue[len(queue)-1].arrival.After(arrival) {
		arrival = queue[len(queue)-1].arrival
	}
	c.peer.incoming = append(queue, segment{data, arrival.Add(time.Duration(len(data)) * timePerByte)})
	c.peer.wake()
}

func (c *conn) Close() error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.isClosed = true
	delete(c.conns, c)
	c.send(nil)
	c.wake()
	return nil
}

func (c *conn) SetReadDeadline(t time.Time) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.deadline = t
	c.wake()
	return nil
}

func (c *conn) SetDeadline(t time.Time) error    { return c.SetReadDeadline(t) }
func (c *conn) SetWriteDeadline(time.Time) error { return nil }
func (c *conn) LocalAddr() net.Addr              { return net.TCPAddrFromAddrPort(address(0, c.host, c.port)) }
func (c *conn) RemoteAddr() net.Addr             { return c.peer.LocalAddr() }
