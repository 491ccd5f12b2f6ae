package socketio

// A TryWriter is a connection that can write without waiting. The connections that Wrap replaces are
// TryWriters; a TLS connection on top of one is not.
type TryWriter interface {
	// TryWrite writes as much of b as the kernel accepts at once, and returns that number of bytes. It
	// ignores the deadline. It returns 0 if the connection is broken, which the next Write reports.
	TryWrite(b []byte) int
}
