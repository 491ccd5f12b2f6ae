package zkport

import (
	"errors"
	"net"
	"os"
	"sync/atomic"
	"time"

	"quorumlab/network/internal/socketio"
)

// socket wraps a client's TCP connection so that a write times out only if it makes no progress at
// all. A client that merely reads slowly is not disconnected. TLS must run on top of this wrapper,
// because TLS cannot continue a write that has timed out.
type socket struct {
	net.Conn
	sendQueue socketio.SendQueue
	// retryInterval is how often a blocked write is retried. The kernel wakes a writer only when
	// much of the send buffer is free, so only a retry notices the progress of a slow reader.
	retryInterval time.Duration
	// timeout is how long the client may accept no bytes, as a time.Duration.
	timeout atomic.Int64
	// stalledSince is when the client last accepted bytes of a blocked write, or nil if none is blocked.
	stalledSince atomic.Pointer[time.Time]
}

// Write writes to the client. It times out only if the client accepts no bytes at all for the
// socket's timeout.
func (s *socket) Write(bytes []byte) (written int, err error) {
	if conn, ok := s.Conn.(socketio.TryWriter); ok { // Most writes do not wait, and so need no deadline.
		if written = conn.TryWrite(bytes); written == len(bytes) {
			return written, nil
		}
	}
	var progress time.Time
	for now := time.Now(); ; {
		s.SetWriteDeadline(now.Add(s.retryInterval))
		n, err := s.Conn.Write(bytes[written:])
		if written += n; !errors.Is(err, os.ErrDeadlineExceeded) {
			if !progress.IsZero() {
				s.stalledSince.Store(nil)
			}
			return written, err
		}
		now = time.Now()
		if n > 0 || progress.IsZero() {
			progress = now
			s.stalledSince.Store(new(now))
		}
		if timeout := time.Duration(s.timeout.Load()); now.Sub(progress) >= timeout {
			return written, newDropError(reasonNotReading, "it accepted no bytes for "+timeout.String())
		}
	}
}

// Close closes the connection, and discards what the client has not made room for.
func (s *socket) Close() error {
	s.sendQueue.DiscardBacklog()
	return s.Conn.Close()
}

// stalledFor returns for how long the client has accepted none of the bytes that wait for it.
func (s *socket) stalledFor(now time.Time) time.Duration {
	if since := s.stalledSince.Load(); since != nil {
		return now.Sub(*since)
	}
	return 0
}
