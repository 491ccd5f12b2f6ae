package zookeeper

import (
	"bufio"
	"crypto/rand"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"slices"
	"sync"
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
	socket, conn net.Conn
	// proved are the identities that the connection itself proves.
	proved []tree.Identity
	// loggedIn says that the client has proved an identity of a scheme in Config.RequireAuth.
	loggedIn bool
	address  string // of the client, without its port
	since    time.Time
	reader   *bufio.Reader
	driver   *tcp.Driver // nil until the client has said Hello
	link     *tcp.Link
	brief    bool // see jute.DecodeHello

	once sync.Once
	dead chan struct{} // closed when the connection is over
	over chan struct{} // closed when nothing is left of it
	wake chan struct{} // has a token when there may be something to write

	throttled bool // it waits for room at the port, whose roomMu is held

	mu sync.Mutex
	// sent is where the reader waits until more has been sent.
	sent sync.Cond
	// under are the requests without an answer, in order. The first is the Hello.
	under []asked
	out   []reply
	// unsent is roughly how many bytes are queued for the client, and own how many of them
	// are held for it alone: node contents belong to the tree.
	unsent, own int
	givenUp     bool // own is no longer counted
	listing     bool // one of the requests under way Lists
	// freed counts the requests answered since the last Ring, freedBytes their bytes.
	freed, freedBytes int
	session           int64
	users             []string // who the client is, for the audit log
	timeout           int32
	last              asked // of those that were answered
	figures           figures
}

// asked is a request in progress. The node never sees one that is refused with a code.
type asked struct {
	op    tree.Op
	xid   int32
	bytes int
	at    time.Time
	code  tree.Code
	// audited is what the audit log needs of it, nil if it is not logged.
	audited *tree.Operation
}

// reply is a message for the client, and the request that it answers.
type reply struct {
	message protocols.Message
	asked   asked
}

func newConnection(p *Port, conn net.Conn) *connection {
	address, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	c := &connection{
		port: p, address: address, since: time.Now(), dead: make(chan struct{}), over: make(chan struct{}), wake: make(chan struct{}, 1),
	}
	c.sent.L = &c.mu
	c.socket, c.conn = conn, conn
	c.reader = bufio.NewReaderSize(c.conn, 8<<10)
	return c
}

// end ends the connection, if nothing has yet.
func (c *connection) end(why error) {
	c.once.Do(func() {
		if why != nil {
			c.port.log.Debug("a client's connection ends", "address", c.socket.RemoteAddr().String(), "reason", why)
		}
		close(c.dead)
		c.socket.Close()
		c.mu.Lock()
		c.sent.Signal()
		c.mu.Unlock()
		c.port.roomMu.Lock()
		if c.throttled {
			c.port.room.Broadcast()
		}
		c.port.roomMu.Unlock()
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
	c.socket.SetDeadline(time.Now().Add(greetWithin))
	first, err := c.reader.Peek(4)
	if err == nil && (transport == Secure || transport == Unified && first[0] == tlsHandshake) {
		c.conn = tls.Server(begun{c.socket, c.reader}, c.port.config.TLS)
		c.reader = bufio.NewReaderSize(c.conn, c.reader.Size())
		first, err = c.reader.Peek(4)
	}
	if err == nil {
		if word := string(first); words[word] != nil {
			c.port.answerWord(c, word)
		} else {
			err = c.greet()
		}
	}
	if c.link == nil {
		c.port.remove(c) // before the client can know that it is over
		c.end(err)
		return
	}
	defer c.port.remove(c)
	var writer sync.WaitGroup
	writer.Go(func() { c.end(c.write()) })
	if err == nil {
		err = c.read()
	}
	if errors.Is(err, os.ErrDeadlineExceeded) { // the port closes
		c.await(func() bool { return len(c.under) == 0 && c.unsent == 0 })
	}
	c.end(err)
	writer.Wait()
	c.link.Close()
	c.mu.Lock()
	out, under := c.out, c.under
	for len(c.under) > 0 {
		c.answered()
	}
	c.hold(-c.own)
	c.givenUp = true
	c.mu.Unlock()
	c.audit(out, under) // what the client is never told
	c.Ring()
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
	packet, err := jute.ReadPacket(c.reader, c.port.config.Limits.Packet)
	if err != nil {
		return err
	}
	hello, brief, err := jute.DecodeHello(packet)
	if err != nil {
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
		return errors.New("the node is starting")
	}
	if c.link, err = c.driver.Connect(c); err != nil {
		return err
	}
	c.brief = brief
	c.named(hello.Identities)
	c.conn.SetDeadline(time.Time{})
	return c.deliver([]protocols.Message{hello}, []asked{{op: tree.Enter, bytes: len(packet), at: time.Now()}}, len(packet))
}

// handMost is how many requests are handed on together.
const handMost = 256

// read hands on what the client asks, once it has its Welcome.
func (c *connection) read() error {
	c.await(func() bool { return len(c.under) == 0 })
	var calls []protocols.Message
	var under []asked
	for {
		calls, under = calls[:0], under[:0]
		bytes, now := 0, time.Time{}
		for len(calls) == 0 || len(calls) < handMost && !under[len(under)-1].op.Lists() && jute.HasPacket(c.reader) {
			packet, err := jute.ReadPacket(c.reader, c.port.config.Limits.Packet)
			if err != nil {
				return err
			}
			if now.IsZero() {
				now = time.Now()
			}
			call, err := jute.DecodeCall(packet)
			a := asked{op: call.Operation.Op, xid: call.Xid, bytes: len(packet), at: now, audited: c.port.audited(&call.Operation)}
			switch {
			case err == jute.ErrHeader, err != nil && a.op == tree.Authenticate:
				return err
			case c.lacksLogin(a.op):
				return c.refuseWithoutLogin(calls, under, bytes, a)
			case err != nil:
				a.code = tree.MarshallingError
			case a.op == tree.Reconfigure && !c.port.mayJoin(c.driver, call.Change):
				a.code = tree.BadArguments
			}
			if a.code != tree.OK {
				call = zookeeper.Call{Xid: call.Xid, Operation: tree.Operation{Op: zookeeper.Ping}}
			}
			if a.op == tree.Authenticate {
				call.Operation.Identities = c.prove(call.Operation.Identities[0])
				c.recordLogin(call.Operation.Identities)
				c.mu.Lock()
				c.named(call.Operation.Identities)
				c.mu.Unlock()
			}
			calls, under, bytes = append(calls, call), append(under, a), bytes+len(packet)
		}
		if err := c.deliver(calls, under, bytes); err != nil {
			return err
		}
		clear(calls)
	}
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

// errStopped is why a connection ends whose node stops.
var errStopped = errors.New("the node has stopped")

// deliver gives messages to the node, as soon as there is room and the client takes its
// answers. Only the last of them may be a request that Lists. It waits for the answer to
// the previous one, since its size is not known in advance.
func (c *connection) deliver(messages []protocols.Message, under []asked, bytes int) error {
	lists := under[len(under)-1].op.Lists()
	c.await(func() bool { return c.unsent <= c.port.config.Limits.Unsent && !(lists && c.listing) })
	if !c.port.carry(c, len(under), bytes) {
		return net.ErrClosed
	}
	c.mu.Lock()
	c.under, c.listing = append(c.under, under...), c.listing || lists
	c.figures.received += uint64(len(under))
	c.mu.Unlock()
	c.port.stats.count(len(under), nil, time.Time{})
	if !c.link.Deliver(messages, bytes) {
		return errStopped
	}
	return nil
}

// isIdle reports whether no request is under way.
func (c *connection) isIdle() bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	return len(c.under) == 0
}

// await waits until a condition that sending can change holds, or the connection is over.
func (c *connection) await(until func() bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for !until() && !c.isOver() {
		c.sent.Wait()
	}
}
