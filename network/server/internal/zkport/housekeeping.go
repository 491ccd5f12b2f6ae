package zkport

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/tree"
)

// outputHardLimitFactor sets the point at which the server disconnects clients to free memory: when
// the messages queued for clients take this many times their normal limit (Limits.Queue). Only
// watch events can fill the queues that far, because the server delays new requests once the normal
// limit is reached.
const outputHardLimitFactor = 4

// checkInterval is how often client connections are checked for stalls, and how often a blocked
// write to a client is retried.
func (l *Limits) checkInterval() time.Duration { return l.StallTimeout / 8 }

// runHousekeeping periodically checks all client connections for held-back pings and for clients
// that have stopped reading. It returns when the port is closed.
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
		}
		// A client trusts its session while it hears the server. So the node must be running: it is the
		// node that disconnects clients when it loses its leader.
		if len(backlogged) > 0 && p.inspect(func(inspectableServer) {}) {
			for _, c := range backlogged {
				c.answerQueuedHeartbeats(now)
			}
		}
		if p.output.isExhausted() {
			p.reclaimOutput(connections, now)
		}
	}
}

// checkBacklog keeps a client's session from expiring merely because the server is slow. A client
// is backlogged if it still reads its responses, but its requests and pings have been waiting for a
// long time. checkBacklog reports whether that is so, and then tells the node to keep the session
// alive.
//
// It also takes back the connection's permit to read a large request if the client has held it for
// too long, because only a few such permits exist.
func (c *connection) checkBacklog(now time.Time) (isBacklogged bool) {
	interval := c.port.config.Limits.checkInterval()
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.session == 0 || c.released {
		return false
	}
	hasQueued := c.admitted < len(c.pending)
	waits := c.awaitsReadSlot.Load() || hasQueued && now.Sub(c.pending[c.admitted].receivedAt) >= interval
	if isBacklogged = waits && c.socket.stalledFor(now) < 4*interval; isBacklogged {
		c.link.DeliverAhead(zookeeper.Backlogged{})
	}
	if now.Sub(c.readSlotSince) >= readSlotTimeout && (!hasQueued || c.unsentBytes > 0) {
		c.releaseReadSlot()
	}
	return isBacklogged
}

// answerQueuedHeartbeats answers a client's pings directly if they have waited long behind a
// request that flow control holds back. Otherwise the client library would give up the connection:
// it sends a ping after a third of its session timeout, and gives up after another third. The
// node's own answer to such a ping is discarded later.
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
		c.enqueue(outgoingMessage{zookeeper.Response{Xid: r.xid, Zxid: c.stats.lastZxid, Result: tree.Result{Op: r.op}}, new(*r)})
		c.Flush()
	}
}

// reclaimOutput disconnects clients when the memory for queued responses is exhausted. If any
// connection waits for that memory, it disconnects the clients that have stopped reading, without
// waiting for their session timeout. If the memory is at several times its limit, it also
// disconnects the clients with the longest queues.
func (p *Port) reclaimOutput(connections []*connection, now time.Time) {
	excess := p.output.used.Load() - outputHardLimitFactor*p.output.limit
	if excess < 0 && !p.output.hasWaiters() {
		return
	}
	queued := map[*connection]int64{}
	for _, c := range connections {
		c.mu.Lock()
		queued[c] = int64(c.ownBytes)
		c.mu.Unlock()
		if c.socket.stalledFor(now) >= p.config.Limits.StallTimeout {
			excess -= queued[c]
			delete(queued, c)
			c.close(newDropError(reasonOutputLimit, "it accepts no bytes, and other clients need the memory of its answers"))
		}
	}
	slices.SortFunc(connections, func(a, b *connection) int { return cmp.Compare(queued[b], queued[a]) })
	for _, c := range connections {
		if excess < 0 || queued[c] == 0 {
			return
		}
		excess -= queued[c]
		c.close(newDropError(reasonOutputLimit, "it reads watch events more slowly than they occur"))
	}
}
