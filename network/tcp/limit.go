package tcp

import (
	"errors"
	"net"
	"sync"
	"sync/atomic"
	"syscall"
	"time"
)

// LimitListener returns a listener that limits how many connections are open at once. A
// further one replaces the connection that has been silent longest, so neither a flood nor
// idle connections lock out a client that asks right away.
func LimitListener(listener net.Listener, most int) net.Listener {
	return &limited{Listener: listener, most: most, open: map[*limitedConn]struct{}{}}
}

type limited struct {
	net.Listener
	most int
	mu   sync.Mutex
	open map[*limitedConn]struct{}
}

// Accept implements net.Listener.
func (l *limited) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	c := &limitedConn{Conn: conn, listener: l}
	c.heard.Store(time.Now().UnixNano())
	l.mu.Lock()
	defer l.mu.Unlock()
	if len(l.open) >= l.most {
		quietest := l.quietest()
		quietest.Conn.Close() // whoever serves it finds out, and closes it, too
		delete(l.open, quietest)
	}
	l.open[c] = struct{}{}
	return c, nil
}

// quietest returns the connection that has been silent longest; mu is held.
func (l *limited) quietest() *limitedConn {
	var quietest *limitedConn
	for c := range l.open {
		if quietest == nil || c.heard.Load() < quietest.heard.Load() {
			quietest = c
		}
	}
	return quietest
}

type limitedConn struct {
	net.Conn
	listener *limited
	heard    atomic.Int64 // when something came, in nanoseconds
}

// Read implements net.Conn.
func (c *limitedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.heard.Store(time.Now().UnixNano())
	}
	return n, err
}

// Close implements net.Conn.
func (c *limitedConn) Close() error {
	c.listener.mu.Lock()
	delete(c.listener.open, c)
	c.listener.mu.Unlock()
	return c.Conn.Close()
}

// SyscallConn implements syscall.Conn, if the connection beneath does.
func (c *limitedConn) SyscallConn() (syscall.RawConn, error) {
	if under, ok := c.Conn.(syscall.Conn); ok {
		return under.SyscallConn()
	}
	return nil, errors.ErrUnsupported
}
