package zkport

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
	p.bodies.mu.Lock()
	u.Bodies = len(p.bodies.byHash)
	p.bodies.mu.Unlock()
	p.mu.Lock()
	defer p.mu.Unlock()
	u.Connections, u.Addresses, u.Sessionless = len(p.conns), len(p.connsByAddress), p.sessionless.Len()
	return u
}

// HoldEncodingBuffer keeps large responses from being encoded until release is called.
func (p *Port) HoldEncodingBuffer() (release func()) {
	buffer := <-p.encodingBuffer
	return func() { p.encodingBuffer <- buffer }
}
