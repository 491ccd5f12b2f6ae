package zkport

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// outputHardLimitFactor sets the point at which the server disconnects clients to free memory: when
// the messages queued for clients take this many times their normal limit (Limits.Queue). Only
// watch events and the requests in flight can fill the queues that far, because the server delays new
// requests once the normal limit is reached.
const outputHardLimitFactor = 4

// slowReadTimeout is the time after which a client that has not read one batch of messages counts as slow.
func (l *Limits) slowReadTimeout() time.Duration { return 2 * l.StallTimeout }

// checkInterval is how often client connections are checked for stalls, and how often a blocked
// write to a client is retried.
func (l *Limits) checkInterval() time.Duration { return l.StallTimeout / 8 }

// runHousekeeping periodically checks all client connections for pings whose handling was
// postponed, and for clients that have stopped reading their responses. It returns when the client
// port is closed.
func (p *Port) runHousekeeping() {
	ticker := time.NewTicker(p.config.Limits.checkInterval())
	defer ticker.Stop()
	for {
		select {
		case <-p.stopped:
			return
		case <-ticker.C:
		}
		connections, now := p.connections(), time.Now()
		var backlogged []*connection
		for _, c := range connections {
			if c.checkBacklog(now) {
				backlogged = append(backlogged, c)
			}
			if c.blocksMultis(now) {
				c.close(newDropError(reasonNotReading, "its multi waits for unread answers, and other clients need its memory"))
			}
		}
		// A client trusts its session while it hears the server. So the node must be running: it is the
		// node that disconnects clients when it loses its leader.
		if len(backlogged) > 0 && p.inspect(func(inspectableServer) {}) {
			for _, c := range backlogged {
				c.answerQueuedHeartbeats(now)
			}
		}
		p.auditOmissions(summaryInterval)
		if p.output.isExhausted() {
			p.reclaimOutput(connections, now)
		}
	}
}

// checkBacklog keeps a client's session from expiring merely because the server is slow. It reports
// whether the client is backlogged: the client still reads responses, but its requests and pings
// have long been waiting for the server. If so, it tells the node to keep the session alive.
//
// checkBacklog also keeps one client from blocking others. Only a few connections at a time get a
// permit to read a large request, and a connection that has held its permit for too long loses it.
func (c *connection) checkBacklog(now time.Time) (isBacklogged bool) {
	interval := c.port.config.Limits.checkInterval()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session == 0 || c.released {
		return false
	}
	hasQueued := c.admitted < len(c.pending)
	waits := c.awaitsSlot.Load() || hasQueued && now.Sub(c.pending[c.admitted].receivedAt) >= interval
	if isBacklogged = waits && c.socket.stalledFor(now) < 4*interval; isBacklogged {
		c.link.DeliverAhead(zookeeper.Backlogged{})
	}
	isSending := !hasQueued && !c.awaitsSlot.Load()
	if c.readSlot.isHeldFor(readSlotTimeout, now) && (isSending || c.unsentBytes > 0 || c.waitsForOwnRequests() || c.port.output.isAwaitedBy(c)) {
		c.readSlot.release()
	}
	return isBacklogged
}

// blocksMultis reports whether the client has long held one of the permits to decode a long multi, all of
// which are taken, because it does not read its responses, or others do not.
func (c *connection) blocksMultis(now time.Time) bool {
	limits := &c.port.config.Limits
	c.mu.Lock()
	defer c.mu.Unlock()
	if !c.multiSlot.isHeldFor(limits.StallTimeout, now) || len(c.port.multiSlots) < maxDecodedMultis {
		return false
	}
	// The slow readers for whom it waits are dropped first.
	return c.unsentBytes > limits.Unsent || c.multiSlot.isHeldFor(limits.slowReadTimeout()+limits.StallTimeout, now) && c.port.output.isAwaitedBy(c)
}

// answerQueuedHeartbeats answers a client's pings directly, bypassing the node's event loop, if
// they have waited long behind a request that flow control holds back. Otherwise the client library
// would abandon the connection: it sends a ping after a third of its session timeout, and gives up
// after another third. When the event loop later answers the same ping, that second answer is
// discarded.
func (c *connection) answerQueuedHeartbeats(now time.Time) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.released || c.unsentBytes > 0 { // The client hears the server anyway.
		return
	}
	waitMax := time.Duration(c.timeout) * time.Millisecond / 12
	for i := c.admitted; i < len(c.pending); i++ {
		r := &c.pending[i]
		if r.op != zookeeper.Ping || r.xid != zookeeper.HeartbeatXid || r.code != tree.OK || r.isAnswered || now.Sub(r.receivedAt) < waitMax {
			continue
		}
		r.isAnswered = true
		c.enqueue(outgoingMessage{zookeeper.Response{Xid: r.xid, Zxid: c.lastZxid, Result: tree.Result{Op: r.op}}, new(*r)})
		c.Flush()
	}
}

// holder is a connection with the memory that its queued messages take.
type holder struct {
	*connection
	bytes int64
}

// reclaimOutput frees memory when the responses queued for clients have exhausted their memory
// limit. If any connection is waiting for that memory, the clients that have stopped reading are
// disconnected before their session timeout, and slow ones may keep only half of it. If the queued
// responses take several times the limit, the clients with the longest queues are disconnected too.
func (p *Port) reclaimOutput(connections []*connection, now time.Time) {
	limits := &p.config.Limits
	excess, slowExcess := p.output.used.Load()-outputHardLimitFactor*p.output.limit, -p.output.limit/2
	if excess < 0 && !p.output.hasWaiters() {
		return
	}
	var all, slow []holder
	for _, c := range connections {
		c.mu.Lock()
		h := holder{c, int64(c.ownBytes + p.bodies.share(c.body))}
		isSlow := !c.writingSince.IsZero() && now.Sub(c.writingSince) >= limits.slowReadTimeout()
		c.mu.Unlock()
		if c.socket.stalledFor(now) >= limits.StallTimeout {
			excess -= h.bytes
			c.close(newDropError(reasonOutputLimit, "it accepts no bytes, and other clients need the memory of its answers"))
			continue
		}
		if all = append(all, h); isSlow {
			slow, slowExcess = append(slow, h), slowExcess+h.bytes
		}
	}
	excess -= dropLargest(slow, slowExcess, "it reads slowly, and other clients need the memory of its answers")
	dropLargest(all, excess, "it reads watch events more slowly than they occur")
}

// dropLargest disconnects the largest holders that are still connected, until more than excess bytes are
// freed, and returns that number. It drops nobody if excess is negative.
func dropLargest(holders []holder, excess int64, cause string) (freed int64) {
	slices.SortFunc(holders, func(a, b holder) int { return cmp.Compare(b.bytes, a.bytes) })
	for _, h := range holders {
		if freed > excess || h.bytes == 0 {
			break
		}
		if !tcp.IsClosed(h.closed) {
			freed += h.bytes
			h.close(newDropError(reasonOutputLimit, cause))
		}
	}
	return freed
}
