// Package wasinet gives stream connections to a Go program that runs as a simulated node, compiled
// with GOOS=wasip1 GOARCH=wasm. The scenario must allow them:
//
//	protocol: {program: node.wasm, streams: true}
//
// An address is "NODE:PORT", such as "n1:2888". A node also has the IP address 10.0.0.ID, where IDs
// count from 1. The hosts "", "localhost" and "127.0.0.1" mean the program's own node. Listeners
// and connections report their addresses as a *net.TCPAddr, and their errors as a *net.OpError, as
// package net does.
//
// WASI has only one thread, so a blocking read of standard input would stop the goroutines that
// serve the connections. Read the lab's messages from this file instead of os.Stdin:
//
//	syscall.SetNonblock(0, true)
//	input := os.NewFile(0, "stdin")
//
// This package imports only the standard library. The folder protocols/external/examples/hashicorpraft
// shows how another module gives it to a library as its transport.
//
// Package network/wasi describes the system calls behind this package, and protocols/external how
// the connections behave under faults. Outside the simulator, Listen and Dial fail.
package wasinet

import (
	"context"
	"errors"
	"io"
	"io/fs"
	"net"
	"net/netip"
	"os"
	"strconv"
	"strings"
	"syscall"
	"time"
)

// Listen accepts connections at an address of the program's own node, such as ":2888". Port 0
// selects a free port.
func Listen(address string) (net.Listener, error) {
	s, err := open("/net/listen/" + address)
	if err != nil {
		return nil, opError("listen", nil, err)
	}
	return listener{s}, nil
}

// Dial connects to an address. It waits until the peer has accepted or refused the connection, or
// until ctx ends. The connection has the method CloseWrite, like a *net.TCPConn.
func Dial(ctx context.Context, address string) (net.Conn, error) {
	s, err := open("/net/dial/" + address)
	if err != nil {
		return nil, opError("dial", nil, err)
	}
	stop := context.AfterFunc(ctx, func() { s.file.Close() })
	err = retry(s.raw.Write, func(fd int) error {
		_, err := syscall.Write(fd, nil) // An empty write reports whether the connection is established.
		return err
	})
	if !stop() {
		err = ctx.Err()
	}
	if err != nil {
		s.file.Close()
		return nil, opError("dial", s.remote, err)
	}
	return conn{s}, nil
}

// DialTimeout is like Dial, but waits at most for the given time. As in package net, 0 means no limit.
func DialTimeout(address string, timeout time.Duration) (net.Conn, error) {
	if timeout == 0 {
		return Dial(context.Background(), address)
	}
	ctx, cancel := context.WithTimeout(context.Background(), timeout)
	defer cancel()
	return Dial(ctx, address)
}

// socket is an open descriptor of a listener or a connection.
type socket struct {
	file *os.File
	raw  syscall.RawConn
	// local and remote are the addresses of the two ends. A listener has no remote address.
	local, remote net.Addr
}

// open creates a socket by opening one of the host's special paths.
func open(path string) (*socket, error) {
	fd, err := syscall.Open(path, syscall.O_RDWR, 0)
	if err == syscall.ENOENT {
		return nil, errors.New("the node has no streams; they need `streams: true` in the scenario's protocol, or --streams")
	}
	if err != nil {
		return nil, err
	}
	return newSocket(fd)
}

// newSocket registers a descriptor with Go's poller, and asks the host for its addresses.
func newSocket(fd int) (*socket, error) {
	if err := syscall.SetNonblock(fd, true); err != nil {
		return nil, err
	}
	s := &socket{file: os.NewFile(uintptr(fd), "socket")}
	text, err := os.ReadFile("/net/address/" + strconv.Itoa(fd))
	if err == nil {
		s.raw, err = s.file.SyscallConn()
	}
	if err != nil {
		s.file.Close()
		return nil, err
	}
	local, remote, isConnection := strings.Cut(strings.TrimSpace(string(text)), " ")
	s.local = net.TCPAddrFromAddrPort(netip.MustParseAddrPort(local))
	if isConnection {
		s.remote = net.TCPAddrFromAddrPort(netip.MustParseAddrPort(remote))
	}
	return s, nil
}

// retry repeats a system call until it does not return EAGAIN. wait is the method Read or Write of
// a syscall.RawConn, which lets other goroutines run until the descriptor is ready.
func retry(wait func(func(uintptr) bool) error, call func(fd int) error) (err error) {
	waitErr := wait(func(fd uintptr) bool {
		err = call(int(fd))
		return err != syscall.EAGAIN
	})
	if waitErr != nil { // No deadline is set while retry runs, so the descriptor has been closed.
		return net.ErrClosed
	}
	return err
}

// opError converts an error of package os into the one that package net would return.
func opError(op string, address net.Addr, err error) error {
	if err == nil || err == io.EOF {
		return err
	}
	if inner, ok := errors.AsType[*fs.PathError](err); ok {
		err = inner.Err
	}
	if err == fs.ErrClosed {
		err = net.ErrClosed
	}
	return &net.OpError{Op: op, Net: "tcp", Addr: address, Err: err}
}

// Close closes the socket, and interrupts the calls that wait on it.
func (s *socket) Close() error { return opError("close", s.local, s.file.Close()) }

// listener implements net.Listener.
type listener struct{ *socket }

// Addr returns the address at which the listener accepts connections.
func (l listener) Addr() net.Addr { return l.local }

// Accept waits for the next connection.
func (l listener) Accept() (net.Conn, error) {
	var accepted int
	err := retry(l.raw.Read, func(fd int) (err error) {
		accepted, _, err = syscall.Accept(fd)
		return err
	})
	if err != nil {
		return nil, opError("accept", l.local, err)
	}
	s, err := newSocket(accepted)
	if err != nil {
		return nil, opError("accept", l.local, err)
	}
	return conn{s}, nil
}

// conn implements net.Conn.
type conn struct{ *socket }

// Read waits for bytes from the peer. It may return fewer than the peer wrote at once.
func (c conn) Read(buffer []byte) (int, error) {
	n, err := c.file.Read(buffer)
	return n, opError("read", c.remote, err)
}

// Write sends bytes to the peer. It waits while the connection's buffer is full.
func (c conn) Write(data []byte) (int, error) {
	n, err := c.file.Write(data)
	return n, opError("write", c.remote, err)
}

// CloseWrite makes the peer read io.EOF after the bytes written so far. The peer can still write.
func (c conn) CloseWrite() error {
	var err error
	if c.raw.Control(func(fd uintptr) { err = syscall.Shutdown(int(fd), syscall.SHUT_WR) }) != nil {
		err = net.ErrClosed
	}
	return opError("close", c.remote, err)
}

// LocalAddr returns the address of this end of the connection.
func (c conn) LocalAddr() net.Addr { return c.local }

// RemoteAddr returns the address of the peer's end of the connection.
func (c conn) RemoteAddr() net.Addr { return c.remote }

// SetDeadline sets the time after which reads and writes fail.
func (c conn) SetDeadline(t time.Time) error { return c.file.SetDeadline(t) }

// SetReadDeadline sets the time after which reads fail.
func (c conn) SetReadDeadline(t time.Time) error { return c.file.SetReadDeadline(t) }

// SetWriteDeadline sets the time after which writes fail.
func (c conn) SetWriteDeadline(t time.Time) error { return c.file.SetWriteDeadline(t) }
