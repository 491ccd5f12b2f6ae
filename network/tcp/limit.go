package tcp

import (
	"container/list"
	"errors"
	"net"
	"sync"
	"time"
)

// connectionList is a bounded set of connections, ordered from the first to be evicted to the last.
type crowd struct {
	mu sync.Mutex
	// conns holds values of type net.Conn.
	conns list.List
}

// add appends a connection to the list. It first closes and removes connections from the front
// until there is room within the given limit.
func (c *crowd) add(conn net.Conn, most int) *list.Element {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.conns.Len() >= most {
		c.conns.Remove(c.conns.Front()).(net.Conn).Close() // The goroutine that serves the connection gets an error.
	}
	return c.conns.PushBack(conn)
}

// remove takes a connection out of the list. It does nothing if the connection was already evicted.
func (c *crowd) remove(place *list.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns.Remove(place)
}

// LimitListener returns a listener that keeps at most maxConnections connections open. A further
// connection closes the one that has been silent longest, so neither a flood nor idle connections
// lock out a client that sends its request right away.
func LimitListener(listener net.Listener, most int) net.Listener {
	return &limited{Listener: listener, most: most}
}

// limitedListener is the listener that LimitListener returns.
type limited struct {
	net.Listener
	most int
	open crowd
}

// Accept implements net.Listener. It fails only when the listener is closed: after any other error,
// such as a lack of descriptors or of memory, it pauses and tries again.
func (l *limited) Accept() (net.Conn, error) {
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		conn, err := l.Listener.Accept()
		if err == nil {
			return &limitedConn{conn, &l.open, l.open.add(conn, l.most)}, nil
		} else if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		time.Sleep(pause)
	}
}

// limitedConn is a connection of a limitedListener. It keeps its place in the listener's eviction
// order up to date.
type limitedConn struct {
	net.Conn
	open  *crowd
	place *list.Element
}

// Read implements net.Conn. Receiving data makes the connection the last to be evicted.
func (c *limitedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.open.mu.Lock()
		c.open.conns.MoveToBack(c.place)
		c.open.mu.Unlock()
	}
	return n, err
}

// Close implements net.Conn.
func (c *limitedConn) Close() error {
	c.open.remove(c.place)
	return c.Conn.Close()
}
