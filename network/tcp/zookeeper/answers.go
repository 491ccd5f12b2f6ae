package zookeeper

import (
	"cmp"
	"errors"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// What the node sends to a client is queued in its connection until the writer takes it.
// The node never waits for a client; a client with too much queued is disconnected.

// errSlow ends a connection whose client does not read what it is sent.
var errSlow = errors.New("the client does not take what it is sent")

// Send implements tcp.Client.
func (c *connection) Send(message protocols.Message) bool {
	r := reply{message: message}
	defer c.port.shed()
	c.mu.Lock()
	defer c.mu.Unlock()
	switch m := message.(type) {
	case zookeeper.Welcome:
		c.session, c.timeout = m.Session, m.Timeout
		r.asked = c.answered()
	case zookeeper.Answer:
		if r.asked = c.answered(); r.asked.code != tree.OK {
			r.message = zookeeper.Answer{Xid: m.Xid, Zxid: m.Zxid, Result: tree.Result{Code: r.asked.code}}
		}
		if r.asked.code == tree.AuthRequired { // A client without a login does not even learn the zxid.
			r.message = zookeeper.Answer{Xid: m.Xid, Result: tree.Result{Code: r.asked.code}}
		}
	}
	unsent, own := sizes(message)
	c.unsent += unsent
	if c.hold(own); c.own > c.port.config.Limits.Queue {
		c.giveUp()
	}
	c.out = append(c.out, r)
	return len(c.out) == 1 || c.freed == 1
}

// hold counts bytes that are kept on the client's account, or no longer are; mu is held.
func (c *connection) hold(bytes int) {
	if !c.givenUp {
		c.own += bytes
		c.port.held.Add(int64(bytes))
	}
}

// giveUp ends the connection soon, and counts its memory as free already; mu is held.
func (c *connection) giveUp() {
	c.hold(-c.own)
	c.givenUp = true
	go c.end(errSlow) // which may take its time
}

// queuesMost is how many full queues may wait for all clients together.
const queuesMost = 2

// shed disconnects the clients with the most queued, as long as the total is too large.
func (p *Port) shed() {
	most := queuesMost * int64(p.config.Limits.Queue)
	if p.held.Load() <= most {
		return
	}
	own := map[*connection]int{}
	p.each(func(c *connection) { own[c] = c.own })
	for _, c := range slices.SortedFunc(maps.Keys(own), func(a, b *connection) int { return cmp.Or(own[b]-own[a], b.since.Compare(a.since)) }) {
		if p.held.Load() <= most {
			return
		}
		c.mu.Lock()
		c.giveUp()
		c.mu.Unlock()
	}
}

// answered removes the answered request; mu is held. There is none left if the connection
// is over.
func (c *connection) answered() asked {
	if len(c.under) == 0 {
		return asked{}
	}
	c.last = c.under[0]
	c.under = c.under[1:]
	c.listing = c.listing && !c.last.op.Lists()
	c.freed++
	c.freedBytes += c.last.bytes
	return c.last
}

// Ring implements tcp.Client.
func (c *connection) Ring() {
	c.mu.Lock()
	freed, bytes := c.freed, c.freedBytes
	c.freed, c.freedBytes = 0, 0
	c.mu.Unlock()
	c.port.answered(freed, bytes)
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// sizes returns about how many bytes a message has, and how many of them are its own.
func sizes(message protocols.Message) (all, own int) {
	switch m := message.(type) {
	case zookeeper.Answer:
		all = 600 + m.Result.Size()
		return all, all - len(m.Result.Data)
	case zookeeper.Event:
		all = len(m.Change.Path)
	}
	return 200 + all, 200 + all
}

// writeFrom is the size in bytes at which queued data is written even if more follows.
const writeFrom = 64 << 10

// write sends the node's messages, batching all that are queued.
func (c *connection) write() error {
	var packets []byte
	var out []reply
	for {
		select {
		case <-c.dead:
			return nil
		case <-c.driver.Done():
			return errStopped
		case <-c.wake:
		}
		now := time.Now()
		c.mu.Lock()
		if c.givenUp {
			c.mu.Unlock()
			return errSlow
		}
		out, c.out = c.out, out[:0]
		unsent, own := c.unsent, c.own
		c.figures.add(out, now)
		c.mu.Unlock()
		c.port.stats.count(0, out, now) // before a client can know
		c.audit(out, nil)
		for i := range out {
			last := c.append(&packets, &out[i])
			if last || i == len(out)-1 || len(packets) >= writeFrom {
				c.socket.SetWriteDeadline(now.Add(c.port.config.Limits.Silence))
				if _, err := c.conn.Write(packets); err != nil || last {
					return err
				}
				packets = packets[:0]
			}
		}
		if clear(out); cap(packets) > 4*writeFrom { // a large one is rare
			packets = nil
		}
		c.mu.Lock()
		c.unsent -= unsent
		c.hold(-own)
		c.sent.Signal()
		c.mu.Unlock()
	}
}

// append appends a message's packet, and reports whether it is the last.
func (c *connection) append(packets *[]byte, r *reply) (last bool) {
	switch m := r.message.(type) {
	case zookeeper.Welcome:
		*packets = jute.AppendWelcome(*packets, m, c.brief)
	case zookeeper.Answer:
		*packets = jute.AppendAnswer(slices.Grow(*packets, m.Result.Size()), &m)
		return m.Result.Code == tree.AuthRequired
	case zookeeper.Event:
		*packets = jute.AppendEvent(*packets, m)
	case zookeeper.Bye:
		return true
	}
	return false
}
