package socketio

import (
	"net"
	"time"
)

const (
	// maxUnsentBytes is about how much a write may leave in the kernel beyond what the receiver has room for.
	// The default is several megabytes.
	maxUnsentBytes = 128 << 10
	// maxLingeringBytes may still await their acknowledgement when a connection is closed in order, and
	// lingerTimeout is how long the kernel then keeps them.
	maxLingeringBytes = 16 << 10
	lingerTimeout     = 5 * time.Second
	// receiveBufferBytes replaces a size that grows to several megabytes for a fast sender. The kernel doubles it.
	receiveBufferBytes = 256 << 10
	// drainTimeout is how long a receiver may take to get the last bytes of a connection.
	drainTimeout = 30 * time.Second
)

// SendQueue is what the kernel has yet to deliver on a TCP connection. After an ordinary Close it stays in
// memory for minutes, where no limit on connections counts it. The zero value is always empty.
type SendQueue struct{ socket *net.TCPConn }

// LimitQueues keeps both queues of socket short, and returns its send queue. socket may be nil.
func LimitQueues(socket *net.TCPConn) SendQueue {
	if socket != nil {
		limitUnsent(socket, maxUnsentBytes)
		socket.SetReadBuffer(receiveBufferBytes)
	}
	return SendQueue{socket}
}

// HasBacklog reports whether the queue holds anything unsent, or more than a few kilobytes that are on their way.
func (q SendQueue) HasBacklog() bool { return q.socket != nil && hasBacklog(q.socket) }

// Drain waits until there is no backlog or the connection is closed, but for at most 30 s.
func (q SendQueue) Drain() {
	deadline := time.Now().Add(drainTimeout)
	// The kernel has no event for an empty queue.
	for pause := time.Millisecond; q.HasBacklog() && time.Now().Before(deadline); pause = min(2*pause, 50*time.Millisecond) {
		time.Sleep(pause)
	}
}

// DiscardBacklog makes Close reset the connection if there is a backlog, which frees its memory. Otherwise
// it limits how long the kernel tries to deliver the rest.
func (q SendQueue) DiscardBacklog() {
	if q.HasBacklog() {
		q.socket.SetLinger(0)
	} else if q.socket != nil {
		limitRetransmission(q.socket, lingerTimeout)
	}
}
