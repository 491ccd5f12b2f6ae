package streams

import (
	"slices"

	"quorumlab/protocols/external/errno"
)

// Conn is one end of a connection.
type Conn struct {
	// Local is the address of this end.
	Local Address
	// Remote is the address of the other end.
	Remote Address

	stack *Stack
	// isConnecting is true until the peer has answered Connect.
	isConnecting bool
	// hasRedialed is true if Connect has been sent a second time.
	hasRedialed bool
	// failure is errno.Success until the connection is refused or reset.
	failure errno.Code
	// received holds the bytes that have arrived and that the program has not read.
	received []byte
	// credit is the number of bytes that may still be sent.
	credit int
	// unreported is the number of bytes that the program has read since the last Window segment.
	unreported int
	// sentClose and receivedClose are true once this end, or the other, has stopped writing.
	sentClose, receivedClose bool
}

// send sends a segment to the other end.
func (c *Conn) send(segment Segment) {
	segment.FromPort, segment.ToPort = c.Local.Port, c.Remote.Port
	c.stack.send(c.Remote.Node, segment)
}

// receive handles a segment from the other end.
func (c *Conn) receive(segment Segment) {
	switch segment.Kind {
	case Connect: // The peer reuses the port of a connection that it has closed.
		c.abort()
	case Accept:
		c.isConnecting = false
	case Data:
		c.received = append(c.received, segment.Bytes...)
	case Window:
		c.credit += segment.Credit
	case Close:
		c.receivedClose = true
	case Reset:
		c.failure = errno.ConnectionReset
		if c.isConnecting {
			c.failure = errno.ConnectionRefused
		}
		c.forget()
	}
}

// forget removes the connection from its stack, which then answers further data with Reset.
func (c *Conn) forget() {
	c.stack.conns = slices.DeleteFunc(c.stack.conns, func(other *Conn) bool { return other == c })
}

// abort resets both ends of the connection, unless it has failed already.
func (c *Conn) abort() {
	if c.failure == errno.Success {
		c.receive(Segment{Kind: Reset})
		c.send(Segment{Kind: Reset})
	}
}

// CanRead reports whether Read would return something other than errno.Again.
func (c *Conn) CanRead() bool {
	return len(c.received) > 0 || c.receivedClose || c.failure != errno.Success
}

// Read moves some of the received bytes into buffer, and returns their number. When none are left,
// it returns 0 if the peer has stopped writing, or else the reason why the connection has failed.
func (c *Conn) Read(buffer []byte) (int, errno.Code) {
	switch {
	case !c.CanRead():
		return 0, errno.Again
	case len(buffer) == 0, len(c.received) == 0 && c.receivedClose:
		return 0, errno.Success
	case len(c.received) == 0:
		return 0, c.failure
	}
	n := copy(buffer, c.received[:c.stack.drawLength(min(len(buffer), len(c.received)))])
	c.received = c.received[n:]
	c.unreported += n
	if c.unreported >= BufferSize/4 && c.failure == errno.Success {
		c.send(Segment{Kind: Window, Credit: c.unreported})
		c.unreported = 0
	}
	return n, errno.Success
}

// CanWrite reports whether Write would return something other than errno.Again.
func (c *Conn) CanWrite() bool {
	return !c.isConnecting && c.credit > 0 || c.sentClose || c.failure != errno.Success
}

// Write sends as much of data as the buffer has room for, and returns the number of bytes.
func (c *Conn) Write(data []byte) (int, errno.Code) {
	switch {
	case !c.CanWrite():
		return 0, errno.Again
	case c.failure != errno.Success:
		return 0, c.failure
	case c.sentClose:
		return 0, errno.BrokenPipe
	}
	n := min(len(data), c.credit)
	c.credit -= n
	if n > 0 {
		c.send(Segment{Kind: Data, Bytes: data[:n]})
	}
	return n, errno.Success
}

// CloseWrite tells the peer that no more bytes follow. The connection can still be read.
func (c *Conn) CloseWrite() {
	if !c.sentClose && c.failure == errno.Success {
		c.sentClose = true
		c.send(Segment{Kind: Close})
	}
}

// Close releases the connection. The peer can still read what has been written. As in TCP, it then
// gets a reset in place of the end of the stream if this end leaves bytes unread.
func (c *Conn) Close() {
	if len(c.received) > 0 {
		c.abort()
	}
	c.CloseWrite()
	c.forget()
}
