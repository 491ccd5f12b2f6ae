package zkport

import (
	"bufio"
	"container/list"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"os"
	"slices"
	"sync"
	"sync/atomic"
	"syscall"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// connection is a client's connection. One goroutine reads it, another writes.
type connection struct {
	port *Port
	// socket is what was accepted. The reader and the writer use conn, which is the socket or TLS
	// on top of it.
	socket *socket
	conn   net.Conn
	// proved are the identities that the connection itself proves.
	proved []tree.Identity
	// loggedIn says that the client has proved an identity of a scheme in Config.RequireAuth.
	loggedIn bool
	address  string // of the client, without its port
	since    time.Time
	reader   *bufio.Reader
	driver   *tcp.Driver // nil until the client has said Hello
	link     *tcp.Link
	brief    bool // see jute.DecodeConnectRequest

	once sync.Once
	dead chan struct{} // closed when the connection is over
	over chan struct{} // closed when nothing is left of it
	wake chan struct{} // has a token when there may be something to write

	// sessionless is the connection's place in Port.sessionless, or nil. The port's mu guards it.
	sessionless *list.Element
	// awaitsReadSlot is true while the reader waits for its turn to read a large request.
	awaitsReadSlot atomic.Bool

	mu sync.Mutex
	// sent is where the reader waits until there is room, or until all requests are answered.
	sent sync.Cond
	// under are the requests without an answer, in order. The first is the Hello.
	under []asked
	// admitted is how many of them the node has got. The others wait for their turn.
	admitted int
	// queuedBytes is the size of the requests that wait for their turn.
	queuedBytes int
	// isHeldBack is true if the next request was not admitted, and the link was not resumed since.
	isHeldBack bool
	// readSlotSince is when the connection got its token in Port.readSlots, or zero if it has none.
	readSlotSince time.Time
	out           []reply
	// unsent is roughly how many bytes are queued for the client, and own how many of them
	// are held for it alone: node contents belong to the tree.
	unsent, own int
	// givenUp is true once the connection is over and no longer counts against the port's limits.
	givenUp bool
	// byeReason is why the last queued message ends the connection, or "".
	byeReason zookeeper.Reason
	session   int64
	users     []string // who the client is, for the audit log
	timeout   int32
	last      asked // of those that were answered
	figures   figures
}

// asked is a request in progress. The node never sees one that is refused with a code.
type asked struct {
	op    tree.Op
	xid   int32
	bytes int
	at    time.Time
	code  tree.Code
	// wasHeldBack is true if the request was counted as throttled.
	wasHeldBack bool
	// isAnswered is true for a heartbeat that the port has answered while it waited for the node.
	isAnswered bool
	// audited is what the audit log needs of it, nil if it is not logged.
	audited *tree.Operation
}

// reply is a message for the client, and the request that it answers.
type reply struct {
	message protocols.Message
	// asked is nil for an Event or a Bye. It is a pointer because millions of events may be queued.
	asked *asked
}

func newConnection(p *Port, conn net.Conn) *connection {
	address, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	c := &connection{
		port: p, address: address, since: time.Now(), dead: make(chan struct{}), over: make(chan struct{}), wake: make(chan struct{}, 1),
	}
	c.sent.L = &c.mu
	c.socket = &socket{Conn: conn, retryInterval: p.config.Limits.checkInterval()}
	c.socket.timeout.Store(int64(greetWithin))
	c.conn = c.socket
	c.reader = bufio.NewReaderSize(c.conn, 8<<10)
	return c
}

// end ends the connection, if nothing has yet.
func (c *connection) end(why error) {
	c.once.Do(func() {
		c.reportEnd(why)
		close(c.dead)
		c.socket.Close()
		c.mu.Lock()
		c.sent.Signal()
		c.mu.Unlock()
	})
}

func (c *connection) isOver() bool {
	select {
	case <-c.dead:
		return true
	default:
		return false
	}
}

// greetWithin is how long a client may take to say what it wants.
const greetWithin = 10 * time.Second

// run serves the client until the connection is over.
func (c *connection) run(transport Transport) {
	defer close(c.over)
	c.socket.SetReadDeadline(time.Now().Add(greetWithin))
	first, err := c.reader.Peek(4)
	if err == nil && (transport == Secure || transport == Unified && first[0] == tlsHandshake) {
		c.conn = tls.Server(begun{c.socket, c.reader}, c.port.config.TLS)
		c.reader = bufio.NewReaderSize(c.conn, c.reader.Size())
		first, err = c.reader.Peek(4)
	}
	if err == nil {
		if word := string(first); words[word] != nil {
			err = c.port.answerWord(c, word)
		} else {
			err = c.greet()
		}
	}
	if c.link == nil {
		c.port.remove(c) // before the client can know that it is over
		c.end(c.explainHandshakeError(err))
		return
	}
	defer c.port.remove(c)
	var writer sync.WaitGroup
	writer.Go(func() { c.end(c.write()) })
	err = c.read()
	if errors.Is(err, os.ErrDeadlineExceeded) { // the port closes
		c.await(func() bool { return len(c.under) == 0 && c.unsent == 0 })
		err = errStopped
	}
	c.end(err)
	writer.Wait()
	c.mu.Lock()
	out, under := c.out, c.under
	for c.admitted > 0 {
		c.answered()
	}
	c.hold(-c.own)
	c.releaseReadSlot()
	c.out, c.givenUp = nil, true
	c.mu.Unlock()
	c.link.Close()
	c.audit(out, under) // what the client is never told
}

// explainHandshakeError returns a dropError if it was the server that ended a connection without a
// session, and otherwise the error itself.
func (c *connection) explainHandshakeError(err error) error {
	_, isDrop := errors.AsType[*dropError](err)
	secured, isTLS := c.conn.(*tls.Conn)
	switch {
	case err == nil || isDrop || errors.Is(err, io.EOF) || errors.Is(err, syscall.ECONNRESET):
		return err
	case errors.Is(err, os.ErrDeadlineExceeded) && time.Since(c.since) < greetWithin: // Close moved the deadline.
		return errStopped
	case errors.Is(err, os.ErrDeadlineExceeded):
		return dropFor(reasonConnectTimeout, "it requested no session within "+greetWithin.String())
	case isTLS && !secured.ConnectionState().HandshakeComplete:
		return dropFor(reasonTLSFailed, err.Error())
	}
	return err
}

// tlsHandshake is the first byte of TLS. A packet whose length began with it would have 369 MB.
const tlsHandshake = 0x16

// begun is a connection whose first bytes were read.
type begun struct {
	net.Conn
	reader *bufio.Reader
}

// Read implements net.Conn.
func (b begun) Read(into []byte) (int, error) { return b.reader.Read(into) }

// greet hands on the client's Hello.
func (c *connection) greet() error {
	// A Hello has about 50 bytes. The low limit keeps connections without a session from taking memory.
	if length, _ := jute.PeekLength(c.reader); length < 0 || length > min(smallRequestBytesMax, c.port.config.Limits.Packet) {
		return dropFor(reasonMalformed, "its first bytes are not ZooKeeper's protocol; HTTP is served at the admin address")
	}
	packet, err := jute.ReadPacket(c.reader, c.port.config.Limits.Packet)
	if err != nil {
		return err
	}
	hello, brief, err := jute.DecodeConnectRequest(packet)
	if err != nil {
		return dropFor(reasonMalformed, err.Error())
	}
	if err := c.port.promote(c); err != nil {
		return err
	}
	secret := make([]byte, 16)
	rand.Read(secret) // it never fails
	hello.Secret = string(secret)
	hello.Identities = []tree.Identity{{Scheme: "ip", ID: c.address}}
	if secured, ok := c.conn.(*tls.Conn); ok {
		if shown := secured.ConnectionState().PeerCertificates; len(shown) > 0 {
			hello.Identities = append(hello.Identities, tree.Identity{Scheme: "x509", ID: shown[0].Subject.String()})
		}
	}
	c.proved = hello.Identities
	c.recordLogin(c.proved)
	if accepts := c.port.config.AcceptsClients; accepts != nil && !accepts() {
		return errAwaitsRestore
	}
	if c.driver = c.port.driver.Load(); c.driver == nil {
		return dropFor(reasonNotRunning, "the node is starting")
	}
	if c.link, err = c.driver.Connect(c, c); err != nil {
		return errConnectionLimit
	}
	c.brief = brief
	c.named(hello.Identities)
	c.conn.SetReadDeadline(time.Time{})
	c.deliver([]protocols.Message{hello}, []asked{{op: tree.CreateSession, bytes: len(packet), at: time.Now()}}, len(packet))
	return nil
}

// readPacket reads a request. For a large one it first waits for a read slot.
func (c *connection) readPacket() ([]byte, error) {
	limit := c.port.config.Limits.Packet
	switch length, err := jute.PeekLength(c.reader); {
	case err != nil:
		return nil, err
	case length < 0 || length > limit:
		return nil, dropFor(reasonPacketTooLarge, fmt.Sprintf("a packet has %d bytes, and the limit is %d (jute.maxbuffer)", length, limit))
	case length > smallRequestBytesMax && !c.acquireReadSlot():
		return nil, errConnectionOver
	}
	return jute.ReadPacket(c.reader, limit)
}

// read hands on what the client asks, once it has its Welcome.
func (c *connection) read() error {
	c.await(func() bool { return len(c.under) == 0 })
	var calls []protocols.Message
	var under []asked
	for c.awaitRoom(); !c.isOver(); c.awaitRoom() {
		calls, under = calls[:0], under[:0]
		bytes, now := 0, time.Time{}
		for len(calls) == 0 || len(calls) < queuedRequestsMax && bytes <= smallRequestBytesMax && jute.HasPacket(c.reader) {
			packet, err := c.readPacket()
			if err != nil {
				return err
			}
			if now.IsZero() {
				now = time.Now()
			}
			call, err := jute.DecodeRequest(packet)
			a := asked{op: call.Operation.Op, xid: call.Xid, bytes: requestBytes(packet, &call), at: now, audited: c.port.audited(&call.Operation)}
			switch {
			case err == jute.ErrHeader, err != nil && a.op == tree.Authenticate:
				return dropFor(reasonMalformed, err.Error())
			case c.lacksLogin(a.op):
				return c.refuseWithoutLogin(calls, under, bytes, a)
			case err != nil:
				a.code = tree.MarshallingError
			case a.op == tree.Reconfigure && !c.port.mayJoin(c.driver, call.Reconfig):
				a.code = tree.BadArguments
			}
			if a.code != tree.OK {
				call = zookeeper.Request{Xid: call.Xid, Operation: tree.Operation{Op: zookeeper.Ping}}
			}
			if a.op == tree.Authenticate {
				call.Operation.Identities = c.prove(call.Operation.Identities[0])
				c.recordLogin(call.Operation.Identities)
				c.mu.Lock()
				c.named(call.Operation.Identities)
				c.mu.Unlock()
			}
			calls, under, bytes = append(calls, call), append(under, a), bytes+a.bytes
		}
		c.deliver(calls, under, bytes)
		clear(calls)
	}
	return errConnectionOver
}

// prove returns the identity that a client's claim proves: for a password, which goes no
// further, the user with its digest. It is nobody if nothing is proved.
func (c *connection) prove(said tree.Identity) []tree.Identity {
	switch said.Scheme {
	case "ip", "x509": // as in ZooKeeper: the connection proves these, whatever the client says
		return slices.DeleteFunc(slices.Clone(c.proved), func(who tree.Identity) bool { return who.Scheme != said.Scheme })
	case "digest":
		who := []tree.Identity{{Scheme: "digest", ID: digestOf(said.ID)}}
		if c.port.IsSuperuser(said.ID) {
			who = append(who, tree.Identity{Scheme: "super"})
		}
		return who
	}
	return nil
}

var (
	// errStopped is why a connection ends whose node stops.
	errStopped = dropFor(reasonNotRunning, "the node stops or restarts")
	// errConnectionOver ends the reader or the writer of a connection that has ended for another reason.
	errConnectionOver = net.ErrClosed
)

// deliver queues requests for the node. The sum of their sizes is bytes.
func (c *connection) deliver(messages []protocols.Message, under []asked, bytes int) {
	c.mu.Lock()
	c.under = append(c.under, under...)
	c.queuedBytes += bytes
	c.figures.received += uint64(len(under))
	c.mu.Unlock()
	c.port.stats.count(len(under), nil, time.Time{})
	c.link.Deliver(messages)
}

// await waits until a condition that sending can change holds, or the connection is over.
func (c *connection) await(until func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !until() && !c.isOver() {
		c.sent.Wait()
	}
}
