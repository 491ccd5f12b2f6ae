package zkport

import (
	"net"
	"slices"

	"quorumlab/network/tcp"
)

// Usage is what the clients of a port hold of its shared resources.
type Usage struct {
	Connections, Addresses, Sessionless  int
	ReadSlots, Bodies, Encoders, Waiters int
	InFlight, LargeBytes, OutputBytes    int64
	Pending, QueuedBytes, UnsentBytes    int
	MultiSlots                           int
}

// Usage returns the resources that are in use now.
func (p *Port) Usage() Usage {
	u := Usage{
		ReadSlots: len(p.readSlots), Encoders: 1 - len(p.encodingBuffer), Pending: p.outstanding(),
		MultiSlots: len(p.multiSlots), InFlight: p.inFlight.Load(), LargeBytes: p.largeInFlight.used.Load(), OutputBytes: p.output.used.Load(),
	}
	p.forEachConnection(func(c *connection) {
		u.QueuedBytes += c.queuedBytes
		u.UnsentBytes += c.unsentBytes
	})
	for _, b := range []*budget{&p.output, &p.largeInFlight} {
		b.mu.Lock()
		u.Waiters += max(len(b.waiters), len(b.isWaiting))
		b.mu.Unlock()
	}
	for _, bodies := range []*sharedBodies{&p.bodies, &p.wordBodies} {
		bodies.mu.Lock()
		u.Bodies += len(bodies.byHash)
		bodies.mu.Unlock()
	}
	p.mu.Lock()
	defer p.mu.Unlock()
	u.Connections, u.Addresses, u.Sessionless = len(p.conns), len(p.connsByAddress), p.sessionless.Len()
	return u
}

// BlockLoginThrottle lets no input of a connection without a session pass.
func (p *Port) BlockLoginThrottle() { p.loginThrottle = &tcp.Throttle{} }

// BlockRecordThrottle stops a client for good when it needs a turn for its TLS records.
func (p *Port) BlockRecordThrottle() { p.recordThrottle = &tcp.Throttle{} }

// Accept is Dial for any transport.
func (p *Port) Accept(conn net.Conn, transport Transport) error {
	return p.add(newConnection(p, conn), transport)
}

// HoldEncodingBuffer keeps large responses from being encoded until release is called.
func (p *Port) HoldEncodingBuffer() (release func()) {
	buffer := <-p.encodingBuffer
	return func() { p.encodingBuffer <- buffer }
}

// HasStalledClient reports whether a write to some client is blocked.
func (p *Port) HasStalledClient() bool {
	return slices.ContainsFunc(p.connections(), func(c *connection) bool { return c.socket.stalledSince.Load() != nil })
}
