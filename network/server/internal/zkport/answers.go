package zkport

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// What the node sends to a client is queued in its connection until the writer takes it.
// The node never waits for a client; it gets no more requests from one with too much queued.

// Send implements tcp.Client.
func (c *connection) Send(message protocols.Message) bool {
	r := reply{message: message}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.givenUp {
		return false
	}
	switch m := message.(type) {
	case zookeeper.ConnectResponse:
		c.session, c.timeout = m.Session, m.Timeout
		if m.Timeout > 0 {
			c.socket.timeout.Store(int64(time.Duration(m.Timeout) * time.Millisecond))
		}
		r.asked = c.answered()
	case zookeeper.Response:
		if m.Xid == zookeeper.HeartbeatXid && m.Result.Op == zookeeper.Ping {
			c.moveHeartbeatFirst()
		}
		if r.asked = c.answered(); r.asked.isAnswered {
			c.sent.Signal() // A port that closes waits for the last answer.
			return false
		}
		if r.asked.code != tree.OK {
			r.message = zookeeper.Response{Xid: m.Xid, Zxid: m.Zxid, Result: tree.Result{Code: r.asked.code}}
		}
		if r.asked.code == tree.AuthRequired { // A client without a login does not even learn the zxid.
			r.message = zookeeper.Response{Xid: m.Xid, Result: tree.Result{Code: r.asked.code}}
			c.byeReason = reasonAuthRequired
		}
	case zookeeper.CloseConnection:
		c.byeReason = m.Reason
	}
	if size := c.enqueue(r); size > writeFrom {
		c.link.Charge(time.Duration(size) * writeTimePerByte)
	}
	return len(c.out) == 1
}

// enqueue queues a message for the writer, and returns about how many bytes it has. The caller holds mu.
func (c *connection) enqueue(r reply) int {
	unsent, own := sizes(r.message)
	c.unsent += unsent
	c.hold(own)
	c.out = append(c.out, r)
	return unsent
}

// writeTimePerByte is roughly the processor time that encoding and writing an answer take.
const writeTimePerByte = time.Nanosecond

// hold counts bytes that are kept on the client's account, or no longer are; mu is held.
func (c *connection) hold(bytes int) {
	c.own += bytes
	c.port.output.add(bytes)
}

// moveHeartbeatFirst moves the oldest unanswered heartbeat to the front of the requests, because the
// node may answer it ahead of them. The caller holds mu.
func (c *connection) moveHeartbeatFirst() {
	at := slices.IndexFunc(c.under[:c.admitted], func(r asked) bool {
		// The node has got a ping in the place of a request that the port refuses.
		return r.xid == zookeeper.HeartbeatXid && (r.op == zookeeper.Ping || r.code != tree.OK)
	})
	if at > 0 {
		heartbeat := c.under[at]
		copy(c.under[1:at+1], c.under[:at])
		c.under[0] = heartbeat
	}
}

// answered removes the answered request; mu is held.
func (c *connection) answered() *asked {
	if c.admitted == 0 {
		return &asked{}
	}
	request := &c.under[0]
	c.last, c.under = *request, c.under[1:]
	c.admitted--
	c.port.countInFlight(request, -1)
	c.resume()
	return request
}

// Flush implements tcp.Client.
func (c *connection) Flush() {
	select {
	case c.wake <- struct{}{}:
	default:
	}
}

// eventBytes is about the memory of a queued message without its texts. Watchers share their Event.
const eventBytes = 100

// sizes returns about how many bytes a message has, and how many of them are its own.
func sizes(message protocols.Message) (all, own int) {
	switch m := message.(type) {
	case zookeeper.Response:
		all = 600 + m.Result.Size()
		return all, all - len(m.Result.Data)
	case zookeeper.WatchEvent:
		all = len(m.Change.Path)
	}
	return eventBytes + all, eventBytes + all
}

const (
	// writeFrom is the size in bytes at which queued data is written even if more follows.
	writeFrom = 64 << 10
	// reusedRepliesMax is the capacity of the largest list of replies whose memory is used again.
	reusedRepliesMax = 1024
	// reusedEncodingBytesMax is the capacity of the largest encoding buffer that is used again.
	reusedEncodingBytesMax = 4 << 20
)

// write sends the node's messages, batching all that are queued.
func (c *connection) write() error {
	w := writer{connection: c}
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
		out, c.out = c.out, out[:0]
		unsent := c.unsent
		w.batchBytes = c.own
		c.figures.add(out, now)
		c.mu.Unlock()
		c.port.stats.count(0, out, now) // before a client can know
		c.audit(out, nil)
		if last, err := w.writeBatch(out); last || err != nil {
			return err
		}
		if clear(out); cap(out) > reusedRepliesMax {
			out = nil
		}
		c.mu.Lock()
		c.unsent -= unsent
		c.hold(-w.batchBytes)
		c.resume()
		if len(c.under) == 0 {
			c.sent.Signal()
		}
		c.mu.Unlock()
	}
}

// writer encodes and writes the messages of a connection. Its own memory is a small multiple of
// writeFrom, however large the answers are.
type writer struct {
	*connection
	// packets holds the encoded bytes that have yet to be written.
	packets []byte
	// batchBytes is the part of connection.own that the messages being written account for.
	batchBytes int
}

// writeBatch writes messages, and reports whether one of them ends the connection.
func (w *writer) writeBatch(out []reply) (last bool, err error) {
	for i := range out {
		switch m := out[i].message.(type) {
		case zookeeper.ConnectResponse:
			w.packets = jute.AppendConnectResponse(w.packets, m, w.brief)
		case zookeeper.Response:
			out[i].message = nil // A long list must not stay in memory beside its encoding.
			if err = w.writeAnswer(&m); m.Result.Code == tree.AuthRequired {
				return true, w.flush()
			}
		case zookeeper.WatchEvent:
			w.packets = jute.AppendEvent(w.packets, m)
		case zookeeper.CloseConnection:
			return true, w.flush()
		}
		if err == nil && len(w.packets) >= writeFrom {
			err = w.flush()
		}
		if err != nil {
			return false, err
		}
	}
	return false, w.flush()
}

func (w *writer) flush() error {
	if len(w.packets) == 0 {
		return nil
	}
	_, err := w.conn.Write(w.packets)
	if w.packets = w.packets[:0]; cap(w.packets) > 4*writeFrom { // a large one is rare
		w.packets = nil
	}
	return err
}

// writeAnswer writes an answer, or leaves all or the end of it in packets.
func (w *writer) writeAnswer(a *zookeeper.Response) error {
	switch size := a.Result.Size(); {
	case size <= writeFrom:
		w.packets = jute.AppendResponse(slices.Grow(w.packets, size), a)
		return nil
	case a.Result.Op == tree.GetData:
		return w.writeData(a)
	default:
		return w.writeShared(a, size)
	}
}

// writeData writes a node's data piece by piece from the memory of the tree.
func (w *writer) writeData(a *zookeeper.Response) error {
	head, tail := jute.SplitDataResponse(a)
	w.packets = append(w.packets, head...)
	data := a.Result.Data
	for ; len(data) > writeFrom; data = data[writeFrom:] {
		w.packets = append(w.packets, data[:writeFrom]...)
		if err := w.flush(); err != nil {
			return err
		}
	}
	w.packets = append(append(w.packets, data...), tail...)
	return nil
}

// writeShared writes a large answer, whose Result has the given Size, from memory that it shares with
// equal answers to other clients. It clears the answer.
func (w *writer) writeShared(a *zookeeper.Response, size int) error {
	p := w.port
	var buffer []byte
	select {
	case buffer = <-p.encodingBuffer:
	case <-w.dead:
		return errConnectionOver
	}
	buffer = jute.AppendResponse(slices.Grow(buffer[:0], size), a)
	w.packets = append(w.packets, buffer[:jute.ResponseHeaderBytes]...)
	body := p.bodies.acquire(buffer[jute.ResponseHeaderBytes:])
	defer p.bodies.release(body)
	if cap(buffer) > reusedEncodingBytesMax {
		buffer = nil
	}
	p.encodingBuffer <- buffer

	released := size - len(a.Result.Data)
	*a = zookeeper.Response{}
	w.batchBytes -= released
	w.mu.Lock()
	w.hold(-released)
	w.mu.Unlock()
	if err := w.flush(); err != nil {
		return err
	}
	_, err := w.conn.Write(body.bytes)
	return err
}
