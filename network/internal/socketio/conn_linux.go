//go:build !race

package socketio

import (
	"errors"
	"io"
	"net"
	"os"
	"sync"
	"syscall"
	"unsafe"
)

// maxCallBytes limits the bytes of one system call, because the garbage collector cannot interrupt it.
const maxCallBytes = 256 << 10

// Wrap returns a connection that behaves like conn. If that is not a *net.TCPConn, it is conn itself.
func Wrap(conn net.Conn) net.Conn {
	socket, ok := conn.(*net.TCPConn)
	if !ok {
		return conn
	}
	raw, err := socket.SyscallConn()
	if err != nil {
		return conn
	}
	c := &tcpConn{Conn: conn, control: raw.Control}
	c.reads.init("read", syscall.SYS_READ, raw.Read)
	c.writes.init("write", syscall.SYS_WRITE, raw.Write)
	c.writeOnce = func(socket uintptr) { c.writes.tryCall(socket) }
	return c
}

// tcpConn is a TCP connection with its own Read and Write.
type tcpConn struct {
	net.Conn
	reads, writes direction
	// control calls its argument with the socket, unless that is closed. It neither waits nor has a deadline.
	control func(func(socket uintptr)) error
	// writeOnce makes the current call of writes, whether the socket is ready or not.
	writeOnce func(socket uintptr)
}

// Read implements net.Conn.
func (c *tcpConn) Read(b []byte) (int, error) {
	if len(b) == 0 {
		return 0, nil
	}
	c.reads.mu.Lock()
	defer c.reads.mu.Unlock()
	n, err := c.reads.transfer(c, b)
	if n == 0 && err == nil {
		return 0, io.EOF
	}
	return n, err
}

// Write implements net.Conn.
func (c *tcpConn) Write(b []byte) (written int, err error) {
	c.writes.mu.Lock()
	defer c.writes.mu.Unlock()
	for written < len(b) && err == nil {
		var n int
		n, err = c.writes.transfer(c, b[written:])
		written += n
	}
	return written, err
}

// TryWrite implements TryWriter.
func (c *tcpConn) TryWrite(b []byte) int {
	if len(b) == 0 || !c.writes.mu.TryLock() {
		return 0
	}
	defer c.writes.mu.Unlock()
	c.writes.buffer = b[:min(len(b), maxCallBytes)]
	err := c.control(c.writeOnce)
	c.writes.buffer = nil
	if err != nil || c.writes.errno != 0 {
		return 0
	}
	return c.writes.transferred
}

// direction makes either the reads or the writes of a socket. It holds the arguments and results of
// the current call, because a closure for each call would be allocated.
type direction struct {
	// name and number identify the system call.
	name   string
	number uintptr
	// retry calls its argument with the socket, and again whenever the socket becomes ready, until
	// the argument returns true.
	retry func(func(socket uintptr) bool) error
	// attempt is the method value of tryCall.
	attempt func(socket uintptr) bool

	// mu guards the remaining fields.
	mu          sync.Mutex
	buffer      []byte
	transferred int
	errno       syscall.Errno
}

// init prepares d to make the system call with the given name and number.
func (d *direction) init(name string, number uintptr, retry func(func(uintptr) bool) error) {
	d.name, d.number, d.retry, d.attempt = name, number, retry, d.tryCall
}

// transfer waits until conn is ready, and reads or writes some of b, which must not be empty. Its
// errors are those of package net. The caller holds d.mu.
func (d *direction) transfer(conn net.Conn, b []byte) (int, error) {
	d.buffer = b[:min(len(b), maxCallBytes)]
	err := d.retry(d.attempt)
	d.buffer = nil
	switch {
	case err != nil:
		err = errors.Unwrap(err) // It is a *net.OpError that names a raw operation.
	case d.errno != 0:
		err = os.NewSyscallError(d.name, d.errno)
	default:
		return d.transferred, nil
	}
	return 0, &net.OpError{Op: d.name, Net: "tcp", Source: conn.LocalAddr(), Addr: conn.RemoteAddr(), Err: err}
}

// tryCall makes the system call, and reports false if the socket was not ready. A raw call is safe
// because package net makes all its sockets non-blocking, and keeps this one open meanwhile. The
// kernel gets only the address and the length of d.buffer, as it does from syscall.Read.
func (d *direction) tryCall(socket uintptr) bool {
	for {
		n, _, errno := syscall.RawSyscall(d.number, socket, uintptr(unsafe.Pointer(&d.buffer[0])), uintptr(len(d.buffer)))
		if errno != syscall.EINTR {
			d.transferred, d.errno = int(n), errno
			return errno != syscall.EAGAIN
		}
	}
}
