package zkport

import (
	"reflect"
	"slices"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// The messages that the node sends to a client are queued in its connection until the writer takes them.
// The node never waits for a client; it gets no more requests from one with too much queued.

// Send queues a message from the node for the client, and matches a response with its pending
// request. It reports whether Flush must be called to have the message written.
func (c *connection) Send(message protocols.Message) bool {
	r := outgoingMessage{message: message}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.released {
		return false
	}
	switch m := message.(type) {
	case zookeeper.ConnectResponse:
		c.session, c.timeout = m.Session, m.Timeout
		if m.Timeout > 0 {
			c.socket.timeout.Store(int64(time.Duration(m.Timeout) * time.Millisecond))
		}
		r.request = c.popAnswered()
	case zookeeper.Response:
		if m.Xid == zookeeper.HeartbeatXid && m.Result.Op == zookeeper.Ping {
			c.moveHeartbeatFirst()
		}
		if r.request = c.popAnswered(); r.request.isAnswered {
			c.progress.Signal() // A port that closes waits for the last answer.
			return false
		}
		if m.Result.Op == tree.WhoAmI {
			r.message = hideSkipACL(m)
		}
		if r.request.code != tree.OK {
			r.message = zookeeper.Response{Xid: m.Xid, Zxid: m.Zxid, Result: tree.Result{Code: r.request.code}}
		}
		if r.request.loginResult != nil {
			r.message = r.request.loginResponse(m.Result.Code)
			if r.request.endsConnection() {
				c.closeReason = zookeeper.ReasonAuthFailed
			}
		}
		if r.request.code == tree.AuthRequired { // A client without a login does not even learn the zxid.
			r.message = zookeeper.Response{Xid: m.Xid, Result: tree.Result{Code: r.request.code}}
			c.closeReason = reasonAuthRequired
		}
	case zookeeper.CloseConnection:
		c.closeReason = m.Reason
		c.abandonRequests()
	}
	if size := c.enqueue(r); size > flushBytes {
		c.link.Charge(time.Duration(size) * writeTimePerByte)
	}
	return len(c.out) == 1
}

// abandonRequests is called when the node has ended the connection, and so will answer nothing more. The client
// decides when the socket closes, and until then its requests must not count against the limits that all
// clients share. The caller holds c.mu.
func (c *connection) abandonRequests() {
	c.isEnded = true
	for c.admitted > 0 {
		if request := c.popAnswered(); request.audited != nil {
			c.abandoned = append(c.abandoned, *request)
			c.chargeMemory(request.bytes + decodedBytes(request.audited))
		}
	}
	c.progress.Signal()
}

// enqueue queues a message to be written to the ZooKeeper client, and returns the message's
// approximate size in bytes. The caller holds c.mu.
func (c *connection) enqueue(r outgoingMessage) int {
	unsent, own := messageSizes(r.message)
	switch m := r.message.(type) {
	case zookeeper.Response:
		c.lastZxid = max(c.lastZxid, m.Zxid)
		own += c.keptBytes(r.request, &m.Result)
	case zookeeper.WatchEvent:
		c.lastZxid = max(c.lastZxid, m.Zxid)
	}
	c.unsentBytes += unsent
	c.chargeMemory(own)
	c.out = append(c.out, r)
	return unsent
}

// keptBytes returns the shared memory that may stay in use only because a result waits for the client. The
// caller holds c.mu.
func (c *connection) keptBytes(request *pendingRequest, result *tree.Result) int {
	if request.audited != nil {
		return request.bytes + decodedBytes(request.audited)
	}
	if result.Path != "" || len(result.Parts) > 0 { // These are parts of the request's packet.
		return request.bytes
	}
	if result.Data == "" {
		return 0
	}
	// Reads between writes are all admitted before the first is answered, and each may return another
	// version of a znode. So only the data within the client's own limit counts as the tree's.
	address := reflect.ValueOf(result.Data).Pointer()
	isRepeated := address == c.lastDataAddress
	c.lastDataAddress = address
	if isRepeated || c.unsentBytes <= c.port.config.Limits.Unsent {
		return 0
	}
	return len(result.Data)
}

// aclEntryBytes is the memory that a decoded entry of an ACL takes apart from its texts.
const aclEntryBytes = 40

// decodedBytes returns the memory that an operation may take beyond what requestBytes counts. A path is
// copied if it has invalid UTF-8.
func decodedBytes(o *tree.Operation) int {
	bytes := len(o.Path)
	for _, entry := range o.ACL {
		bytes += aclEntryBytes + len(entry.Identity.Scheme) + len(entry.Identity.ID)
	}
	for i := range o.Parts {
		bytes += decodedBytes(&o.Parts[i])
	}
	return bytes
}

// writeTimePerByte is roughly the processor time that it takes to encode and write one byte of a
// response to a client.
const writeTimePerByte = time.Nanosecond

// chargeMemory adds bytes, which may be negative, to the memory that is counted for this client's
// queued responses, and to the total for all clients. The caller holds c.mu.
func (c *connection) chargeMemory(bytes int) {
	c.ownBytes += bytes
	c.port.output.add(bytes)
}

// moveHeartbeatFirst is called when the node answers a client's ping, which it may do ahead of
// earlier requests. It moves the oldest ping to the front of the list of unanswered requests, so
// that the answer is matched with that ping. The caller holds c.mu.
func (c *connection) moveHeartbeatFirst() {
	at := slices.IndexFunc(c.pending[:c.admitted], func(r pendingRequest) bool {
		// The node has got a ping in the place of a request that the port refuses.
		return r.xid == zookeeper.HeartbeatXid && (r.op == zookeeper.Ping || r.code != tree.OK)
	})
	if at > 0 {
		heartbeat := c.pending[at]
		copy(c.pending[1:at+1], c.pending[:at])
		c.pending[0] = heartbeat
	}
}

// popAnswered is called when the node sends the client a response. It removes and returns the
// request that is being answered, which is the oldest one that was passed to the node. It returns
// an empty request if there is none. The caller holds c.mu.
func (c *connection) popAnswered() *pendingRequest {
	if c.admitted == 0 {
		return &pendingRequest{}
	}
	request := &c.pending[0]
	c.lastAnswered = pendingRequest{op: request.op, xid: request.xid}
	c.pending = c.pending[1:]
	if c.admitted--; c.admitted == 0 {
		c.port.stats.waitingSessions.Add(-1)
	}
	c.port.countInFlight(request, -1)
	c.resume()
	return request
}

// Flush wakes the goroutine that writes the queued messages to the client.
func (c *connection) Flush() {
	tcp.Notify(c.wake)
}

// eventBytes is the approximate memory that a message queued for a client takes, not counting a
// znode's path. All watchers of a change share one watch event.
const eventBytes = 100

// messageSizes returns two approximate sizes, in bytes, of a message to a client. The result
// `total` is the size of the whole message. The result `own` is the extra memory needed to queue
// it. That excludes a znode's data, which the message shares with the server's tree of znodes.
func messageSizes(message protocols.Message) (total, own int) {
	switch m := message.(type) {
	case zookeeper.Response:
		total = 600 + m.Result.Size()
		return total, total - len(m.Result.Data)
	case zookeeper.WatchEvent:
		total = len(m.Change.Path)
	}
	return eventBytes + total, eventBytes + total
}

const (
	// flushBytes is how many bytes of encoded responses are collected before they are written to
	// the client's socket, even if more messages are queued.
	flushBytes = 64 << 10
	// maxReusedMessages is the capacity of the largest slice of outgoing messages that the writer
	// keeps for its next batch.
	maxReusedMessages = 1024
	// maxReusedEncodingBytes is the capacity of the largest encoding buffer that is kept for the
	// next large response.
	maxReusedEncodingBytes = 4 << 20
)

// writeLoop writes the queued messages to the client in batches, until the connection is closed or
// the node stops.
func (c *connection) writeLoop() error {
	w := writer{connection: c}
	var out []outgoingMessage
	for {
		select {
		case <-c.closed:
			return nil
		case <-c.driver.Done():
			return errStopped
		case <-c.wake:
		}
		now := time.Now()
		c.mu.Lock()
		out, c.out = c.out, out[:0]
		unsent := c.unsentBytes
		w.batchBytes, c.writingSince = c.ownBytes, now
		c.stats.add(out, now)
		c.mu.Unlock()
		c.port.stats.count(0, out, now) // The statistics are current before the client sees the response.
		c.audit(out, nil)
		if last, err := w.writeBatch(out); err != nil {
			return err
		} else if last {
			c.socket.sendQueue.Drain()
			return nil
		}
		if clear(out); cap(out) > maxReusedMessages {
			out = nil
		}
		c.mu.Lock()
		c.unsentBytes -= unsent
		c.writingSince = time.Time{}
		c.chargeMemory(-w.batchBytes)
		c.resume()
		if len(c.pending) == 0 {
			c.progress.Signal()
		}
		c.mu.Unlock()
	}
}

// writer encodes the messages for one client and writes them to its socket. It writes large
// responses in pieces or from shared buffers, so its own memory stays small.
type writer struct {
	*connection
	// packets holds the encoded bytes that have yet to be written.
	packets []byte
	// batchBytes is the memory that the messages now being written take. It is a part of the memory
	// that the server counts against this client.
	batchBytes int
}

// writeBatch writes the given responses and watch events to the client. It reports whether one of
// the messages closes the connection.
func (w *writer) writeBatch(out []outgoingMessage) (last bool, err error) {
	for i := range out {
		switch m := out[i].message.(type) {
		case zookeeper.ConnectResponse:
			w.packets = jute.AppendConnectResponse(w.packets, m, w.omitsReadOnly)
		case zookeeper.Response:
			out[i].message = nil // A long list must not stay in memory beside its encoding.
			if err = w.writeResponse(&m); out[i].request.endsConnection() {
				return true, w.flush()
			}
		case zookeeper.WatchEvent:
			w.packets = jute.AppendEvent(w.packets, m)
		case zookeeper.CloseConnection:
			return true, w.flush()
		}
		if err == nil && len(w.packets) >= flushBytes {
			err = w.flush()
		}
		if err != nil {
			return false, err
		}
	}
	return false, w.flush()
}

// flush sends the ZooKeeper client the packets that have been encoded into w's buffer.
func (w *writer) flush() error {
	if len(w.packets) == 0 {
		return nil
	}
	_, err := w.conn.Write(w.packets)
	if w.packets = w.packets[:0]; cap(w.packets) > 4*flushBytes { // A large buffer is rarely needed again.
		w.packets = nil
	}
	return err
}

// writeResponse encodes a response to the client. A small one is only added to the writer's buffer.
// A large one is written to the socket at once, except perhaps for its last bytes, which stay in
// that buffer.
func (w *writer) writeResponse(response *zookeeper.Response) error {
	switch size := response.Result.Size(); {
	case size <= flushBytes:
		w.packets = jute.AppendResponse(slices.Grow(w.packets, size), response)
		return nil
	case response.Result.Op == tree.GetData:
		return w.writeData(response)
	default:
		return w.writeShared(response, size)
	}
}

// writeData writes a response with a znode's data in pieces, directly from the tree's memory.
func (w *writer) writeData(response *zookeeper.Response) error {
	head, tail := jute.SplitDataResponse(response)
	w.packets = append(w.packets, head...)
	data := response.Result.Data
	for ; len(data) > flushBytes; data = data[flushBytes:] {
		w.packets = append(w.packets, data[:flushBytes]...)
		if err := w.flush(); err != nil {
			return err
		}
	}
	w.packets = append(append(w.packets, data...), tail...)
	return nil
}

// writeShared writes a large response to the client. To save memory, clients that are being sent
// equal responses share one encoded copy. resultBytes must be response.Result.Size(). writeShared
// zeroes *response, so that its memory can be freed.
func (w *writer) writeShared(response *zookeeper.Response, resultBytes int) error {
	p := w.port
	var buffer []byte
	select {
	case buffer = <-p.encodingBuffer:
	case <-w.closed:
		return errConnectionClosed
	}
	buffer = jute.AppendResponse(slices.Grow(buffer[:0], resultBytes), response)
	w.packets = append(w.packets, buffer[:jute.ResponseHeaderBytes]...)
	body := p.bodies.acquire(buffer[jute.ResponseHeaderBytes:])
	defer p.bodies.release(body)
	if cap(buffer) > maxReusedEncodingBytes {
		buffer = nil
	}
	p.encodingBuffer <- buffer

	released := resultBytes - len(response.Result.Data)
	*response = zookeeper.Response{}
	w.batchBytes -= released
	w.mu.Lock()
	w.chargeMemory(-released)
	w.body = body
	w.mu.Unlock()
	defer func() {
		w.mu.Lock()
		defer w.mu.Unlock()
		w.body = nil
	}()
	if err := w.flush(); err != nil {
		return err
	}
	_, err := w.conn.Write(body.bytes)
	return err
}
