package zkport

import (
	"bufio"
	"cmp"
	"container/list"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"quorumlab/network/internal/socketio"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// connection is the connection of one ZooKeeper client. One goroutine reads its requests, and
// another writes its responses.
type connection struct {
	port *Port
	// socket is the accepted TCP connection. Requests and responses pass through conn, which is the
	// socket or TLS on top of it.
	socket *socket
	conn   net.Conn
	// identities holds the identities that the connection itself proves: the client's IP address,
	// and the subject of its certificate.
	identities []tree.Identity
	// pendingLogin is nil unless the client has yet to prove an identity of a scheme in Config.RequireAuth.
	pendingLogin *pendingLogin
	// isPromoted is true once Port.promote has succeeded. Only the reading goroutine uses it.
	isPromoted bool
	// sasl is the state of the client's login by SASL.
	sasl saslLogin
	// address is the client's IP address.
	address string
	// acceptedAt is when the connection was accepted.
	acceptedAt time.Time
	reader     *bufio.Reader
	// driver is the event loop that runs the node. It is nil until the client has requested a
	// session.
	driver *tcp.Driver
	// link carries the client's requests to the node's event loop. It is nil until the client has
	// requested a session.
	link *tcp.Link
	// omitsReadOnly is true for an old client whose handshake lacks the read-only flag, and whose
	// response must lack it, too.
	omitsReadOnly bool

	// once makes sure that the connection is closed only once.
	once sync.Once
	// closed is closed when the connection has been closed, for whatever reason.
	closed chan struct{}
	// wake holds a token when there may be queued messages to write to the client.
	wake chan struct{}

	// sessionless is the connection's entry in the list of connections that have not requested a
	// session or lack a required login, or nil. Port.mu guards it.
	sessionless *list.Element
	// handshakeBytes is the connection's part of Port.handshakeBytes. Port.mu guards it.
	handshakeBytes int
	// awaitsSlot is true while the connection waits for a permit to read, decode or check a request.
	awaitsSlot atomic.Bool

	mu sync.Mutex
	// progress wakes the goroutine that reads from the client when requests have been passed to the
	// node or answered, so that it may be able to read more.
	progress sync.Cond
	// pending holds the unanswered requests, in order. The first request of a connection is its
	// handshake.
	pending []pendingRequest
	// admitted is the number of pending requests that were passed to the node. The others wait for
	// their turn.
	admitted int
	// queuedBytes is the size of the requests that have been read but not yet passed to the node.
	queuedBytes int
	// isHeldBack is true if a limit keeps the client's next request from the node, and the event
	// loop has not been asked to retry it yet.
	isHeldBack bool
	// readSlot is the permit to read a large request, and multiSlot that to decode a long multi.
	readSlot, multiSlot slot
	// out holds the messages that wait to be written to the client.
	out []outgoingMessage
	// unsentBytes is the approximate size of the messages that are queued for the client.
	unsentBytes int
	// ownBytes is the part of unsentBytes that is held in memory for this client alone. It excludes
	// most znode data, which responses share with the server's tree of znodes.
	ownBytes int
	// writingSince is when the writer took the messages that it is writing, or zero if it is idle.
	writingSince time.Time
	// body is the large response that is being written, or nil.
	body *sharedBody
	// lastDataAddress is the address of the znode data that was queued last. A pointer would keep the data in
	// memory. Equal Stats would prove nothing, since the tree copies some data, and two znodes may have the same.
	lastDataAddress uintptr
	// isEnded is true once the node has ended the connection, and abandoned holds the audited requests that
	// it had then yet to answer.
	isEnded   bool
	abandoned []pendingRequest
	// released is true once the connection is closed and no longer counts against the limits that
	// all clients share.
	released bool
	// hasDroppedRequests is true once the requests that a closed connection left behind are counted.
	hasDroppedRequests bool
	// closeReason is set once a message has been queued that ends the connection, and says why it
	// ends. Until then it is "".
	closeReason zookeeper.Reason
	// session is the ID of the client's ZooKeeper session, or 0 before the handshake is answered.
	session int64
	// users holds the names by which the audit log identifies the client.
	users auditUsers
	// timeout is the session's timeout in milliseconds.
	timeout int32
	// lastZxid is the highest zxid in a response or a watch event for the client.
	lastZxid int64
	// lastAnswered holds the opcode and the xid of the request that was answered last.
	lastAnswered pendingRequest
	stats        requestStats
}

// pendingRequest is a client's request that has been read and is not yet answered.
type pendingRequest struct {
	op    tree.Op
	xid   int32
	bytes int
	// receivedAt is when the request was read.
	receivedAt time.Time
	// code, if not OK, is the error with which the request is rejected before it reaches the node.
	// The node then gets a ping in its place, so that the error is sent in the right order.
	code tree.Code
	// wasHeldBack is true if a limit has delayed the request, and it has been counted in the
	// statistics of throttled requests.
	wasHeldBack bool
	// isAnswered is true for a ping that was answered early, while it was still queued behind other
	// requests.
	isAnswered bool
	// audited is a copy of the operation for the audit log, or nil if the request is not audited.
	audited *tree.Operation
	// loginResult is the result of a step of a SASL login or of an unauthenticated client's Authenticate, and nil for
	// any other request.
	loginResult *tree.Result
}

// outgoingMessage is a message that is queued for a client, with the request that it answers.
type outgoingMessage struct {
	message protocols.Message
	// request is nil for a watch event, and for the message that closes the connection. It is a
	// pointer because millions of events may be queued.
	request *pendingRequest
}

// newConnection returns the state for a client's socket that has just been accepted.
func newConnection(p *Port, conn net.Conn) *connection {
	address, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	c := &connection{
		port: p, address: address, acceptedAt: time.Now(), closed: make(chan struct{}), wake: make(chan struct{}, 1),
	}
	c.progress.L = &c.mu
	c.readSlot.semaphore, c.multiSlot.semaphore = p.readSlots, p.multiSlots
	tcpConn, _ := conn.(*net.TCPConn)
	c.socket = &socket{Conn: socketio.Wrap(conn), sendQueue: socketio.LimitQueues(tcpConn), retryInterval: p.config.Limits.checkInterval()}
	c.socket.timeout.Store(int64(handshakeTimeout))
	c.conn = c.socket
	c.reader = bufio.NewReaderSize(c.conn, 8<<10)
	return c
}

// close closes the connection and logs the cause. Only the first call has an effect.
func (c *connection) close(cause error) {
	c.once.Do(func() {
		c.reportClose(cause)
		close(c.closed)
		c.socket.Close()
		c.mu.Lock()
		c.progress.Signal()
		c.mu.Unlock()
	})
}

// handshakeTimeout is how long a new client may take to send a four-letter word, or to request a session
// and, if that is required, to log in.
const handshakeTimeout = 10 * time.Second

// setReadDeadline sets the socket's read deadline, unless the port is closing. Port.Close ends the
// reader by a deadline in the past, which must not be replaced.
func (c *connection) setReadDeadline(deadline time.Time) {
	c.port.mu.Lock()
	defer c.port.mu.Unlock()
	if !c.port.closed {
		c.socket.SetReadDeadline(deadline)
	}
}

// run serves the connection until it is closed, and then releases its resources. The first four
// bytes decide whether it is TLS, a four-letter word or a session.
func (c *connection) run(transport Transport) {
	defer c.port.running.Done()
	c.setReadDeadline(time.Now().Add(handshakeTimeout))
	first, err := c.reader.Peek(4)
	if err == nil && (transport == Secure || transport == Unified && first[0] == tlsHandshake) {
		if err = c.startTLS(); err == nil {
			first, err = c.reader.Peek(4)
		}
	}
	if err == nil {
		if word := string(first); fourLetterWords[word] != nil {
			if err = c.port.answerWord(c, word); err == nil {
				c.socket.sendQueue.Drain()
			}
		} else {
			err = c.handshake()
		}
	}
	if c.link == nil {
		c.port.remove(c) // The slot is free before the client sees the connection close.
		c.close(c.explainHandshakeError(err))
		return
	}
	defer c.port.remove(c)
	var writer sync.WaitGroup
	writer.Go(func() { c.close(c.writeLoop()) })
	err = c.readLoop()
	if c.pendingLogin != nil {
		c.pendingLogin.deadline.Stop()
	}
	if errors.Is(err, os.ErrDeadlineExceeded) { // Port.Close has moved the deadline.
		c.await(func() bool { return len(c.pending) == 0 && c.unsentBytes == 0 })
		c.socket.sendQueue.Drain()
		err = errStopped
	}
	c.close(err)
	writer.Wait()
	c.mu.Lock()
	out, unanswered := c.out, slices.Concat(c.abandoned, c.pending)
	for c.admitted > 0 {
		c.popAnswered()
	}
	c.chargeMemory(-c.ownBytes)
	c.readSlot.release()
	c.multiSlot.release()
	c.out, c.released = nil, true
	c.mu.Unlock()
	c.port.output.forget(c.link)
	c.port.largeInFlight.forget(c.link)
	c.link.Close()
	c.audit(out, unanswered) // These responses will never be sent.
}

// explainHandshakeError takes the error that ended a client's connection before it had a session.
// If the server gave up on the client, for example after a timeout or a failed TLS handshake, it
// returns a dropError that names the reason for logs and metrics. Any other error is returned
// unchanged.
func (c *connection) explainHandshakeError(err error) error {
	_, isDrop := errors.AsType[*dropError](err)
	tlsConn, isTLS := c.conn.(*tls.Conn)
	switch {
	case err == nil || isDrop || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET):
		return err
	case errors.Is(err, os.ErrDeadlineExceeded) && time.Since(c.acceptedAt) < handshakeTimeout: // Close moved the deadline.
		return errStopped
	case errors.Is(err, os.ErrDeadlineExceeded):
		return newDropError(reasonConnectTimeout, "it requested no session within "+handshakeTimeout.String())
	case isTLS && !tlsConn.ConnectionState().HandshakeComplete:
		return newDropError(reasonTLSFailed, err.Error())
	}
	return err
}

// tlsHandshake is the first byte of a TLS connection. It cannot be mistaken for the start of a
// ZooKeeper packet, which would then have 369 MB.
const tlsHandshake = 0x16

// handshake reads the client's request for a session and passes it to the node. It adds the
// identities that the connection itself proves: the client's IP address and the subject of its TLS
// certificate.
func (c *connection) handshake() error {
	// A Hello has about 50 bytes. The low limit keeps connections without a session from taking memory.
	if length, _ := jute.PeekLength(c.reader); length < 0 || length > min(maxPacketBytesBeforeLogin, c.port.config.Limits.Packet) {
		return newDropError(reasonMalformed, "its first bytes are not ZooKeeper's protocol; HTTP is served at the admin address")
	}
	packet, err := jute.ReadPacket(c.reader, c.port.config.Limits.Packet)
	if err != nil {
		return err
	}
	hello, brief, err := jute.DecodeConnectRequest(packet)
	if err != nil {
		return newDropError(reasonMalformed, err.Error())
	}
	secret := make([]byte, jute.PasswordBytes)
	rand.Read(secret) // This function never fails.
	hello.Secret = string(secret)
	hello.Password = strings.Clone(hello.Password) // The log must not keep a padded packet.
	hello.Identities = []tree.Identity{{Scheme: "ip", ID: c.address}}
	if tlsConn, ok := c.conn.(*tls.Conn); ok {
		if certificates := tlsConn.ConnectionState().PeerCertificates; len(certificates) > 0 {
			subject, err := formatSubject(certificates[0].RawSubject)
			if err != nil {
				return newDropError(reasonMalformed, err.Error())
			}
			hello.Identities = append(hello.Identities, c.port.identitiesOfSubject(subject)...)
		}
	}
	c.identities = hello.Identities
	lacksLogin := len(c.port.config.RequireAuth) > 0 && !c.port.isRequiredLogin(c.identities)
	// A password of another length is wrong, and its bytes have no place in the log.
	hello.NeedsLogin = lacksLogin || hello.Session > 0 && len(hello.Password) != jute.PasswordBytes
	if lacksLogin {
		err = c.port.checkSessionLimit()
	} else {
		err = c.port.promote(c)
	}
	if err != nil {
		return err
	}
	c.port.stats.sessionRequests.Add(1)
	if accepts := c.port.config.AcceptsClients; accepts != nil && !accepts() {
		return errAwaitsRestore
	}
	if c.driver = c.port.driver.Load(); c.driver == nil {
		return newDropError(reasonNotRunning, "the node is starting")
	}
	if c.link, err = c.driver.Connect(c, c); err != nil {
		return errConnectionLimit
	}
	c.omitsReadOnly = brief
	c.addAuditUsers(hello.Identities)
	if c.port.config.SkipACL {
		hello.Identities = append(slices.Clip(hello.Identities), skipACLIdentity)
	}
	if lacksLogin {
		c.awaitLogin()
	}
	c.setReadDeadline(time.Time{})
	c.deliver([]protocols.Message{hello}, []pendingRequest{{op: tree.CreateSession, bytes: len(packet), receivedAt: time.Now()}}, len(packet))
	return nil
}

// readPacket reads one request from the client. Before it reads a large request, it waits for one
// of the few permits that bound the memory of such requests. A packet that is longer than the
// reader's buffer is read into one from the port's pool, which the caller finds in *pooled.
func (c *connection) readPacket(pooled *[]byte) ([]byte, error) {
	limit := c.port.config.Limits.Packet
	length, err := jute.PeekLength(c.reader)
	if err == nil && c.pendingLogin != nil {
		err = c.admitPacketBeforeLogin(length)
	}
	switch {
	case err != nil:
		return nil, err
	case length < 0 || length > limit:
		return nil, newDropError(reasonPacketTooLarge, fmt.Sprintf("a packet has %d bytes, and the limit is %d (jute.maxbuffer)", length, limit))
	case length > maxSmallRequestBytes && !c.acquire(&c.readSlot):
		return nil, errConnectionClosed
	case !jute.HasPacket(c.reader):
		*pooled = c.port.packetBuffers.Get()
	}
	packet, err := jute.ReadPacketInto(c.reader, pooled, limit)
	if err == nil && length > maxShortMultiBytes && jute.IsMulti(packet) {
		c.awaitAnswers()
		if !c.acquire(&c.multiSlot) {
			return nil, errConnectionClosed
		}
	}
	return packet, err
}

// readLoop waits until the handshake is answered, and then passes the client's requests to the node
// in batches, until the connection is closed.
func (c *connection) readLoop() error {
	c.await(func() bool { return len(c.pending) == 0 })
	var calls []protocols.Message
	var requests []pendingRequest
	for c.awaitRoom() {
		calls, requests = calls[:0], requests[:0]
		bytes, now := 0, time.Time{}
		for len(calls) == 0 || len(calls) < maxQueuedRequests && bytes <= maxSmallRequestBytes && jute.HasPacket(c.reader) {
			var pooled []byte
			packet, err := c.readPacket(&pooled)
			if err != nil {
				return err
			}
			if now.IsZero() {
				now = time.Now()
			}
			call, err := jute.DecodeRequest(packet)
			a := pendingRequest{op: call.Operation.Op, xid: call.Xid, bytes: requestBytes(packet, &call), receivedAt: now, audited: c.port.copyForAudit(&call.Operation)}
			c.port.packetBuffers.Put(pooled) // The request was decoded from a copy.
			switch {
			case err == jute.ErrHeader, err != nil && (a.op == tree.Authenticate || a.op == jute.SASL):
				return newDropError(reasonMalformed, err.Error())
			case a.op == jute.SASL:
				call, a.loginResult = c.stepSASL(call.Operation.Data)
			case a.op == tree.Authenticate:
				call, a.loginResult = c.addAuth(call)
			case c.pendingLogin != nil: // As in ZooKeeper, even a ping needs the login.
				a.code = tree.AuthRequired
			case err != nil:
				a.code = tree.MarshallingError
			case !a.op.IsListing() && replicatedBytes(&call) > int(c.port.config.Limits.Packet)+maxGrowthBytes:
				a.code = tree.BadArguments
			case a.op == tree.Reconfigure && !c.allVotersKnown(call.Reconfig):
				a.code = tree.BadArguments
			}
			if a.code != tree.OK {
				call = zookeeper.Request{Xid: call.Xid, Operation: tree.Operation{Op: zookeeper.Ping}}
			}
			calls, requests, bytes = append(calls, call), append(requests, a), bytes+a.bytes
			if a.endsConnection() {
				c.deliver(calls, requests, bytes)
				<-c.closed // Nothing that follows may be executed.
				return nil
			}
		}
		c.deliver(calls, requests, bytes)
		clear(calls)
		clear(requests)
	}
	_, err := io.Copy(io.Discard, c.reader) // This notices when the client leaves, or the port closes.
	return cmp.Or(err, io.EOF)
}

// authenticate returns the identities that a client's authentication request proves, or none if it
// proves nothing. A password is turned into its digest here, so that it never reaches the node.
func (c *connection) authenticate(claim tree.Identity) []tree.Identity {
	switch claim.Scheme {
	case "ip", "x509": // As in ZooKeeper, the connection proves these, whatever the client claims.
		return slices.DeleteFunc(slices.Clone(c.identities), func(who tree.Identity) bool { return who.Scheme != claim.Scheme })
	case "digest":
		who := []tree.Identity{{Scheme: "digest", ID: digestOf(claim.ID)}}
		if c.port.IsSuperuser(claim.ID) {
			who = append(who, tree.Identity{Scheme: "super"})
		}
		return who
	}
	return nil
}

var (
	// errStopped closes a connection because its node stops or restarts.
	errStopped = newDropError(reasonNotRunning, "the node stops or restarts")
	// errConnectionClosed ends the reader or the writer of a connection that was closed for another
	// reason.
	errConnectionClosed = net.ErrClosed
)

// deliver queues a batch of the client's requests for the server's event loop. The two slices have
// one element per request: messages holds the decoded request, and requests holds the bookkeeping
// that the connection keeps until it has responded. totalBytes is the size of the batch.
func (c *connection) deliver(messages []protocols.Message, requests []pendingRequest, totalBytes int) {
	c.mu.Lock()
	c.pending = append(c.pending, requests...)
	c.queuedBytes += totalBytes
	c.stats.received += uint64(len(requests))
	c.mu.Unlock()
	c.port.stats.count(len(requests), nil, time.Time{})
	c.link.Deliver(messages)
}

// await blocks until done returns true or the connection is closed. It calls done with c.mu held,
// at first and each time that c.progress is signaled.
func (c *connection) await(done func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !done() && !tcp.IsClosed(c.closed) {
		c.progress.Wait()
	}
}
