package tcp

import (
	"container/list"
	"errors"
	"net"
	"sync"
	"time"
)

// connectionList is a bounded set of connections, ordered from the first to be evicted to the last.
type connectionList struct {
	mu sync.Mutex
	// conns holds values of type net.Conn.
	conns list.List
}

// add appends conn to the list and returns its element. It first closes and removes connections
// from the front until fewer than maxConnections remain.
func (c *connectionList) add(conn net.Conn, maxConnections int) *list.Element {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.conns.Len() >= maxConnections {
		c.conns.Remove(c.conns.Front()).(net.Conn).Close() // The goroutine that serves the connection gets an error.
	}
	return c.conns.PushBack(conn)
}

// remove takes a connection out of the list. It does nothing if the connection was already evicted.
func (c *connectionList) remove(element *list.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns.Remove(element)
}

// LimitListener returns a listener that keeps at most maxConnections connections open. A further
// connection closes the one that has been silent longest, so neither a flood nor idle connections
// lock out a client that sends its request right away.
func LimitListener(listener net.Listener, maxConnections int) net.Listener {
	return &limitedListener{Listener: listener, maxConnections: maxConnections}
}

// limitedListener is a listener that keeps a bounded number of connections open. To make room for a
// new one, it closes the one that has been silent longest.
type limitedListener struct {
	net.Listener
	maxConnections int
	open           connectionList
}

// Accept implements net.Listener. It fails only when the listener is closed: after any other error,
// such as a lack of descriptors or of memory, it pauses and tries again.
func (l *limitedListener) Accept() (net.Conn, error) {
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		conn, err := l.Listener.Accept()
		if err == nil {
			return &limitedConn{conn, &l.open, l.open.add(conn, l.maxConnections)}, nil
		} else if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		time.Sleep(pause)
	}
}

// limitedConn is a connection from a listener that limits how many are open. At the limit, the
// listener closes the connection that has been silent for the longest time. Whenever a limitedConn
// receives data, it moves itself to the end of the listener's list of candidates for closing.
type limitedConn struct {
	net.Conn
	open    *connectionList
	element *list.Element
}

// Read implements net.Conn. It also marks the connection as recently active when data arrives. A
// listener with too many connections closes the one that has been silent longest.
func (c *limitedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.open.mu.Lock()
		c.open.conns.MoveToBack(c.element)
		c.open.mu.Unlock()
	}
	return n, err
}

// Close implements net.Conn.
func (c *limitedConn) Close() error {
	c.open.remove(c.element)
	return c.Conn.Close()
}
