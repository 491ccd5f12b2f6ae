package tcp

import (
	"container/list"
	"errors"
	"net"
	"sync"
	"time"
)

// crowd is a bounded set of connections, in the order in which they would be evicted.
type crowd struct {
	mu    sync.Mutex
	conns list.List // of net.Conn
}

// add gives a connection the last place. It closes the first ones, so that at most so many stay.
func (c *crowd) add(conn net.Conn, most int) *list.Element {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.conns.Len() >= most {
		c.conns.Remove(c.conns.Front()).(net.Conn).Close() // whoever serves it finds out
	}
	return c.conns.PushBack(conn)
}

// remove frees a place, unless its connection was evicted.
func (c *crowd) remove(place *list.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns.Remove(place)
}

// LimitListener returns a listener that limits how many connections are open at once. A
// further one replaces the connection that has been silent longest, so neither a flood nor
// idle connections lock out a client that asks right away.
func LimitListener(listener net.Listener, most int) net.Listener {
	return &limited{Listener: listener, most: most}
}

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

type limitedConn struct {
	net.Conn
	open  *crowd
	place *list.Element
}

// Read implements net.Conn.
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
