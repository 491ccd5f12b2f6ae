package zkport

import (
	"cmp"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// Back-pressure has two stages. The node executes a connection's next request only when there is room
// for it and for its answer (Admit), and the reader reads on only when few requests wait for that
// (awaitRoom). TCP then slows down the client.

const (
	// maxQueuedRequests is how many requests of a client may wait for the node before the server
	// stops reading from the client's socket. It also limits how many requests are read in one
	// batch.
	maxQueuedRequests = 128
	// maxSmallRequestBytes is the size above which a client's request counts as large. Large
	// requests have a lower priority, and their memory is limited separately.
	maxSmallRequestBytes = 16 << 10
	// maxCheapWatchesBytes is the size above which a setWatches has that priority too. It may name a path
	// in five bytes.
	maxCheapWatchesBytes = 1 << 10
	// maxLargeInFlightBytes bounds the total size of the large requests in flight. Writes are
	// replicated in order, so a small write waits for all of these. A few batches suffice to keep
	// the disk busy.
	maxLargeInFlightBytes = 4 << 20
	// reservedLargeBytes is the part of that limit which is left to connections without requests in flight. A
	// request may wait for minutes behind its own connection's expensive ones.
	reservedLargeBytes = 512 << 10
	// minReadSlots is the minimum number of large client requests that the server can hold in
	// memory while they wait for the node, however low its memory limit is.
	minReadSlots = 4
	// readSlotTimeout keeps a slow client from blocking the large requests of others. To bound
	// memory, a connection needs one of a few permits to read a large request. It loses the permit
	// after this time if the client is still sending the request or is not reading its responses, or if
	// the request waits for memory that slow clients hold, or for the client's earlier requests.
	readSlotTimeout = time.Second
	// A multi with a packet of more than maxShortMultiBytes may take megabytes once it is decoded. At most
	// maxDecodedMultis of them wait for the node in that form, and the others as packets.
	maxShortMultiBytes = 64 << 10
	maxDecodedMultis   = 4
)

// budget counts the bytes of memory that clients' requests or responses take, against a limit. The
// limit may be exceeded, because the size of a response is not known in advance. Client connections
// then wait until the count is below the limit again.
type budget struct {
	limit int64
	used  atomic.Int64

	mu sync.Mutex
	// waiters are the client connections that wait for the byte count to fall below the limit.
	waiters []waiter
	// isWaiting is the set of the client connections in waiters.
	isWaiting map[*tcp.Link]bool
	// turns counts the requests that were admitted after a wait, and lastTurn holds that count for the
	// latest of each IP address. Hosts take turns, so one with many connections cannot starve the others.
	turns    uint64
	lastTurn map[string]uint64
}

// waiter is a client connection whose next request waits until a memory limit has room.
type waiter struct {
	link    *tcp.Link
	address string
	// deadline is the time of the waiting request plus its session's timeout. Among waiters whose turn it
	// is, the one with the earliest deadline is resumed first, because its client is the first to give up.
	deadline time.Time
}

// isExhausted reports whether the bytes in use have reached this memory budget's limit.
func (b *budget) isExhausted() bool { return b.used.Load() >= b.limit }

// add adds bytes, which may be negative, to the memory in use. When the total falls below the
// limit, it resumes all client connections that wait for memory.
func (b *budget) add(bytes int) {
	if used := b.used.Add(int64(bytes)); used >= b.limit || used-int64(bytes) < b.limit {
		return
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	slices.SortStableFunc(b.waiters, func(x, y waiter) int {
		return cmp.Or(cmp.Compare(b.lastTurn[x.address], b.lastTurn[y.address]), x.deadline.Compare(y.deadline))
	})
	lastTurn := map[string]uint64{} // Hosts that do not wait are forgotten.
	for _, w := range b.waiters {
		lastTurn[w.address] = b.lastTurn[w.address]
		w.link.Resume()
	}
	b.waiters, b.isWaiting, b.lastTurn = nil, nil, lastTurn
}

// admit enforces b, a memory limit that all ZooKeeper client connections share. It reports whether
// the memory in use is below the limit. If it is not, admit queues the connection c, to be resumed
// once memory has been freed. The caller holds c.mu.
func (b *budget) admit(c *connection) bool {
	request := &c.pending[c.admitted]
	if !request.wasHeldBack && !b.isExhausted() {
		return true
	}
	b.mu.Lock()
	defer b.mu.Unlock()
	if !b.isExhausted() {
		if _, hasWaited := b.lastTurn[c.address]; hasWaited {
			b.turns++
			b.lastTurn[c.address] = b.turns
		}
		return true
	}
	if b.isWaiting == nil {
		b.isWaiting = map[*tcp.Link]bool{}
	}
	if !b.isWaiting[c.link] {
		deadline := request.receivedAt.Add(time.Duration(c.timeout) * time.Millisecond)
		b.waiters, b.isWaiting[c.link] = append(b.waiters, waiter{c.link, c.address, deadline}), true
	}
	return false
}

// forget removes a closed connection from the waiters, which would keep it in memory.
func (b *budget) forget(link *tcp.Link) {
	b.mu.Lock()
	defer b.mu.Unlock()
	if b.isWaiting[link] {
		delete(b.isWaiting, link)
		b.waiters = slices.DeleteFunc(b.waiters, func(w waiter) bool { return w.link == link })
	}
}

// hasWaiters reports whether any client connection is blocked because the server has reached its
// limit on memory for client traffic.
func (b *budget) hasWaiters() bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.waiters) > 0
}

// isAwaitedBy reports whether the connection's next request waits for memory of this budget.
func (b *budget) isAwaitedBy(c *connection) bool {
	b.mu.Lock()
	defer b.mu.Unlock()
	return b.isWaiting[c.link]
}

// partBytes is the approximate memory that each operation of a ZooKeeper multi request takes once
// it is decoded.
const partBytes = 256

// requestBytes returns the size with which a client's request counts against the server's limits.
// That is more than the packet's length for a ZooKeeper multi: a short packet may hold hundreds of
// operations, which cost as much time and memory as a large request.
func requestBytes(packet []byte, call *zookeeper.Request) int {
	return len(packet) + partBytes*len(call.Operation.Parts)
}

// maxGrowthBytes is how much larger than the largest packet a request may be in a message between servers.
// Their frames have room for that and for the rest of a batch. An entry that fitted into no frame would
// stop replication for good.
const maxGrowthBytes = 2 << 20

// replicatedBytes returns an upper bound on the size of a request in a message between servers. That may
// be three times the size of its packet, because each byte of invalid UTF-8 is decoded as U+FFFD.
func replicatedBytes(call *zookeeper.Request) int {
	const operationOverhead, entryOverhead = 48, 16
	size := func(o *tree.Operation) int {
		bytes := operationOverhead + len(o.Path) + len(o.Data)
		for _, entry := range o.ACL {
			bytes += entryOverhead + len(entry.Identity.Scheme) + len(entry.Identity.ID)
		}
		return bytes
	}
	bytes := size(&call.Operation) + len(call.Reconfig.Joining) + len(call.Reconfig.Leaving) + len(call.Reconfig.Members)
	for i := range call.Operation.Parts {
		bytes += size(&call.Operation.Parts[i])
	}
	return bytes
}

// isLarge reports whether the request exceeds maxSmallRequestBytes.
func (r *pendingRequest) isLarge() bool { return r.bytes > maxSmallRequestBytes }

// hasUnboundedAnswer reports whether the request may be expensive even if it is small. That is true
// of listings, such as getChildren, and of setWatches, which can trigger many watch events.
func (r *pendingRequest) hasUnboundedAnswer() bool {
	return r.op.IsListing() || r.op == zookeeper.SetWatches || r.op == zookeeper.SetWatches2
}

// costEstimator is implemented by a node that can say in advance whether a read is expensive.
type costEstimator interface {
	protocols.Node
	// IsExpensive reports whether executing the given operation on the given znode would take much
	// time or memory.
	IsExpensive(op tree.Op, path string) bool
}

// Priority tells the event loop how soon to handle the client's next request. Pings and session
// requests come first, and large requests and expensive reads last.
func (c *connection) Priority(node protocols.Node, message protocols.Message) tcp.Priority {
	c.mu.Lock()
	op, bytes := c.pending[c.admitted].op, c.pending[c.admitted].bytes
	c.mu.Unlock()
	switch {
	case bytes > maxSmallRequestBytes, bytes > maxCheapWatchesBytes && (op == zookeeper.SetWatches || op == zookeeper.SetWatches2):
		return tcp.Bulk
	case op == zookeeper.Ping || op == tree.CreateSession:
		return tcp.Urgent
	case !op.IsListing() && op != tree.Exists && op != tree.GetData:
		return tcp.Normal
	}
	operation := message.(zookeeper.Request).Operation
	isExpensive := op.IsListing()
	if server, ok := protocols.As[costEstimator](node); ok {
		isExpensive = server.IsExpensive(operation.Op, operation.Path)
	}
	if isExpensive {
		return tcp.Bulk
	}
	return tcp.Normal
}

// Admit reports whether the event loop may pass the client's next request to the node now, and if
// so counts it as in flight. It holds the request back while a limit on memory or on requests is
// reached.
func (c *connection) Admit(priority tcp.Priority) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.released {
		// Nobody reads the answer any more, but a client may close its session and its socket at once.
		if priority == tcp.Bulk {
			if !c.hasDroppedRequests {
				c.hasDroppedRequests = true
				c.port.stats.staleRequests.Add(int64(len(c.pending)))
			}
			return false
		}
		c.pending = c.pending[1:]
		return true
	}
	r := &c.pending[c.admitted]
	if c.isHeldBack = !c.mayExecute(r, priority); c.isHeldBack {
		if !r.wasHeldBack {
			r.wasHeldBack = true
			c.port.stats.throttled.Add(1)
		}
		return false
	}
	hadRoom := c.hasRoom()
	if c.admitted++; c.admitted == 1 {
		c.port.stats.waitingSessions.Add(1)
	}
	c.queuedBytes -= r.bytes
	c.port.countInFlight(r, 1)
	if !hadRoom && c.hasRoom() {
		c.progress.Signal()
	}
	return true
}

// mayExecute reports whether the limits on memory and on requests in flight allow the connection's
// next request. If not, the request is retried when memory is freed or one of the connection's
// responses is sent. The caller holds mu.
func (c *connection) mayExecute(r *pendingRequest, priority tcp.Priority) bool {
	p := c.port
	switch {
	case c.isEnded, c.unsentBytes > p.config.Limits.Unsent:
		return false
	case c.admitted > 0 && r.hasUnboundedAnswer():
		// Behind a write, the node would execute it in the step that commits the write, together with
		// such requests of any number of other clients.
		return false
	case c.admitted > 0 && p.inFlight.Load() >= int64(p.config.Limits.Requests):
		return false
	case c.admitted > 0 && r.isLarge() && p.largeInFlight.used.Load()+int64(r.bytes) > max(p.largeInFlight.limit-reservedLargeBytes, reservedLargeBytes):
		return false
	case r.isLarge() && !p.largeInFlight.admit(c):
		return false
	case c.admitted == 0 && c.unsentBytes == 0 && (priority != tcp.Bulk || !r.hasUnboundedAnswer()):
		// Every client may have one small answer, whoever holds the memory for answers.
		return true
	}
	return p.output.admit(c)
}

// countInFlight updates the number and the size of the client requests in flight. sign is 1 to add
// r, and -1 to remove it.
func (p *Port) countInFlight(r *pendingRequest, sign int) {
	p.inFlight.Add(int64(sign))
	if r.isLarge() {
		p.largeInFlight.add(sign * r.bytes)
	}
}

// resume makes the node's event loop retry this client connection's next request, if that request
// had to wait. The caller holds c.mu.
func (c *connection) resume() {
	if c.isHeldBack {
		c.isHeldBack = false
		c.link.Resume()
	}
}

// hasRoom reports whether another request may be read from this client's socket. It is false while
// too many of the client's earlier requests still wait to be handled by the node. The caller holds
// mu.
func (c *connection) hasRoom() bool {
	return len(c.pending)-c.admitted < maxQueuedRequests && c.queuedBytes <= maxSmallRequestBytes
}

// awaitRoom applies backpressure to a ZooKeeper client. It blocks until the client's queue of
// requests has room for more, and reports false if the connection is ended or closed instead.
//
// To bound memory, a connection needs one of a few permits to read a large request. If this
// connection holds permits, awaitRoom releases them after the wait.
func (c *connection) awaitRoom() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !c.hasRoom() && !c.isEnded && !tcp.IsClosed(c.closed) {
		c.progress.Wait()
	}
	c.readSlot.release()
	c.multiSlot.release()
	return !c.isEnded && !tcp.IsClosed(c.closed)
}

// awaitAnswers blocks while the client has unanswered requests. Those may be many and expensive, and a
// long multi must not wait behind them with one of the few permits.
func (c *connection) awaitAnswers() {
	c.awaitsSlot.Store(true)
	defer c.awaitsSlot.Store(false)
	c.await(func() bool { return c.isEnded || len(c.pending) == 0 })
}

// waitsForOwnRequests reports whether the client's large request waits for earlier ones, other than
// for their share of the bytes in flight. The caller holds c.mu.
func (c *connection) waitsForOwnRequests() bool {
	if c.admitted == 0 {
		return false
	}
	isUndecoded := c.admitted == len(c.pending)
	return isUndecoded || !c.pending[0].isLarge() || c.pending[c.admitted].hasUnboundedAnswer()
}

// slot is a connection's claim on one of a semaphore's few permits. The connection's mu guards it.
type slot struct {
	semaphore chan struct{}
	// since is when the connection got its permit, or zero if it has none.
	since time.Time
}

// acquire waits for a permit. It reports false if the connection is closed first.
func (c *connection) acquire(s *slot) bool {
	if tcp.IsClosed(c.closed) { // Otherwise select might prefer a free permit.
		return false
	}
	c.awaitsSlot.Store(true)
	defer c.awaitsSlot.Store(false)
	select {
	case s.semaphore <- struct{}{}:
		c.mu.Lock()
		defer c.mu.Unlock()
		s.since = time.Now()
		return true
	case <-c.closed:
		return false
	}
}

// release gives back the permit, if the connection has one.
func (s *slot) release() {
	if !s.since.IsZero() {
		s.since = time.Time{}
		<-s.semaphore
	}
}

// isHeldFor reports whether the connection has had its permit for at least the given time.
func (s *slot) isHeldFor(duration time.Duration, now time.Time) bool {
	return !s.since.IsZero() && now.Sub(s.since) >= duration
}
