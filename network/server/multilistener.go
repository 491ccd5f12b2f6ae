package server

import (
	"errors"
	"net"
	"sync"
)

// multiListener accepts the connections of several listeners.
type multiListener struct {
	listeners []net.Listener
	accepted  chan acceptResult
	closed    chan struct{}
	closeOnce sync.Once
}

// acceptResult holds the results of one call of Accept.
type acceptResult struct {
	conn net.Conn
	err  error
}

// joinListeners returns a listener for all connections of the given ones, of which there is at least
// one. Closing it closes them.
func joinListeners(listeners []net.Listener) net.Listener {
	if len(listeners) == 1 {
		return listeners[0]
	}
	m := &multiListener{listeners: listeners, accepted: make(chan acceptResult), closed: make(chan struct{})}
	for _, listener := range listeners {
		go m.forward(listener)
	}
	return m
}

// forward passes on what one listener accepts, until that listener or m is closed.
func (m *multiListener) forward(listener net.Listener) {
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		select {
		case m.accepted <- acceptResult{conn, err}:
		case <-m.closed:
			if err == nil {
				conn.Close()
			}
			return
		}
	}
}

// Accept implements net.Listener.
func (m *multiListener) Accept() (net.Conn, error) {
	select {
	case result := <-m.accepted:
		return result.conn, result.err
	case <-m.closed:
		return nil, net.ErrClosed
	}
}

// Close implements net.Listener.
func (m *multiListener) Close() (err error) {
	m.closeOnce.Do(func() {
		close(m.closed)
		for _, listener := range m.listeners {
			err = errors.Join(err, listener.Close())
		}
	})
	return err
}

// Addr returns the address of the first listener.
func (m *multiListener) Addr() net.Addr { return m.listeners[0].Addr() }
