package tcp

import (
	"context"
	"hash/crc32"
	"io"
	"net"
	"runtime"
	"sync/atomic"
)

// Go's scheduler has no priorities, and gives each runnable goroutine up to 10 ms. If a thousand connections
// have input that takes long to handle, as a TLS handshake does, the event loop waits for seconds at each
// turn, and the other nodes take it for dead. So such connections queue up at a Throttle, where they do not
// compete for processors.

// A Throttle lets only a few goroutines pass in each round of Go's scheduler. Hosts take turns, so a flood
// mostly delays itself. Nobody waits while a processor is idle. The work that follows each pass must be short.
// The zero value lets nobody pass.
type Throttle struct {
	// permits is the semaphore that all callers need.
	permits chan struct{}
	// hostPermits limits how many of one host's callers wait for permits. The index is a hash of the host.
	hostPermits [64]chan struct{}
}

// NewThrottle returns a Throttle that suits the number of processors.
func NewThrottle() *Throttle {
	width := 2 * runtime.GOMAXPROCS(0)
	t := &Throttle{permits: make(chan struct{}, width)}
	for i := range t.hostPermits {
		t.hostPermits[i] = make(chan struct{}, width)
	}
	return t
}

// Pass waits for the turn of a connection from host, an IP address. It returns net.ErrClosed if closed is
// closed first.
func (t *Throttle) Pass(host string, closed <-chan struct{}) error {
	hash := crc32.ChecksumIEEE(networkOf(addressOf(host), networkBits).Addr().AsSlice())
	for _, semaphore := range [...]chan struct{}{t.hostPermits[hash%uint32(len(t.hostPermits))], t.permits} {
		select {
		case semaphore <- struct{}{}:
			defer func() { <-semaphore }()
		case <-closed:
			return net.ErrClosed
		}
	}
	runtime.Gosched() // The permits are held until the goroutines that are runnable now have had their turn.
	return nil
}

// throttledConn is a connection that passes a Throttle whenever it has received data.
type throttledConn struct {
	net.Conn
	throttle *Throttle
	// isExempt is true once the other end has logged in.
	isExempt atomic.Bool
	// reader is Conn, with a limit during a TLS handshake. Only the reading goroutine uses it.
	reader io.Reader
	// ctx ends when the connection is closed.
	ctx    context.Context
	cancel context.CancelFunc
}

func (t *Throttle) wrap(conn net.Conn) *throttledConn {
	ctx, cancel := context.WithCancel(context.Background())
	return &throttledConn{Conn: conn, reader: conn, throttle: t, ctx: ctx, cancel: cancel}
}

// Read implements net.Conn.
func (c *throttledConn) Read(b []byte) (int, error) {
	n, err := c.reader.Read(b)
	if n > 0 && !c.isExempt.Load() {
		if err := c.throttle.Pass(remoteHost(c), c.ctx.Done()); err != nil {
			return 0, err
		}
	}
	return n, err
}

// Close implements net.Conn.
func (c *throttledConn) Close() error {
	c.cancel()
	return c.Conn.Close()
}

// AfterClose arranges for f to be called once conn is closed at this end, if conn comes from a ThrottleListener.
// It may use TLS and a LimitListener on top of that.
func AfterClose(conn net.Conn, f func()) {
	if throttled, ok := findLayer[*throttledConn](conn); ok {
		context.AfterFunc(throttled.ctx, f)
	}
}

// MaxTLSHandshakeBytes suffices for a long chain of certificates. Package tls would read 256 kB, which can
// take 20 MB to parse.
const MaxTLSHandshakeBytes = 32 << 10

// LimitHandshake makes conn end after MaxTLSHandshakeBytes, unless lift is called first. It is for the callbacks
// of a TLS handshake on conn, and does nothing unless conn comes from a ThrottleListener.
func LimitHandshake(conn net.Conn) (lift func()) {
	throttled, ok := findLayer[*throttledConn](conn)
	if !ok {
		return func() {}
	}
	throttled.reader = io.LimitReader(throttled.Conn, MaxTLSHandshakeBytes)
	return func() { throttled.reader = throttled.Conn }
}

// ThrottleListener returns a listener whose connections share a Throttle for their input, each until Protect
// is called for it. A LimitListener belongs on top of it, so that an evicted connection leaves the queue.
func ThrottleListener(listener net.Listener) net.Listener {
	return &throttledListener{listener, NewThrottle()}
}

type throttledListener struct {
	net.Listener
	throttle *Throttle
}

// Accept implements net.Listener.
func (l *throttledListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return l.throttle.wrap(conn), nil
}
