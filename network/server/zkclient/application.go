// Package zkclient is the project's one client for ZooKeeper's wire protocol. It works with
// quorumlab's servers and with ZooKeeper 3.6 or later.
//
// The session logic (pings, fail-over, restoring watches) is zookeeper.Session, the same code that the
// simulator runs. An [Application] connects any node that embeds such a session, for example a lock
// recipe, to real sockets and timers. A [Client] is an Application with a blocking API on top.
package zkclient

import (
	"bufio"
	"bytes"
	"context"
	"math/rand/v2"
	"net"
	"sync"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
	"quorumlab/protocols/zookeeper/tree"
)

// An Application runs a ZooKeeper client program against real servers. The program is written as a
// protocols.Node that contains a zookeeper.Session, so the simulator can run it too. The
// Application sends its messages over TCP, and runs its timers on the real clock. The exported
// fields must not change once Run has been called.
type Application struct {
	// Clock returns the time that the client program sees. The default is the time since the
	// machine was booted.
	Clock func() time.Duration
	// OnNote, if not nil, is called with each report that the client program makes about itself, in
	// order.
	OnNote func(protocols.Note)
	// AfterStep, if not nil, is called each time that the client program has handled an event.
	AfterStep func()
	// Access holds the TLS configuration, the login and the ACL for new znodes.
	Access Access
	// OnLoginRejected, if not nil, is called with an Error each time that a server rejects the login.
	OnLoginRejected func(error)

	node protocols.Node
	// addressOf returns the host:port to dial for one of the session's servers, or "" for any other ID.
	addressOf func(protocols.NodeID) string
	// goroutines counts the readers and writers of the connections.
	goroutines sync.WaitGroup

	// mu guards the remaining fields, and is held while the client program handles an event.
	mu      sync.Mutex
	stopped bool
	// deadlines holds the time at which each of the client program's timers fires.
	deadlines map[protocols.Timer]time.Time
	// nextWakeup is when the client program's earliest timer is due. The Go timer wakeup fires
	// then.
	nextWakeup  time.Time
	wakeup      *time.Timer
	connections map[protocols.NodeID]*connection
	// queued is true if a request for a server has been queued since the lock was taken.
	queued bool
	// effects is a reused buffer for the messages and timers that the client program requests.
	effects protocols.Effects
}

// connection is a TCP connection to a server, from the moment at which it is dialed. Application.mu
// guards its fields.
type connection struct {
	// close closes the connection, or cancels the dial.
	close context.CancelFunc
	// socket is nil until the server has answered the session handshake.
	socket net.Conn
	// pendingOps holds the operations of the unanswered calls, in order. A response can be decoded only
	// if its operation is known.
	pendingOps []tree.Op
	// unsent holds the encoded requests that wait to be written. spare is an idle buffer that takes
	// its place while they are being written.
	unsent, spare []byte
	// isWriting is true while a goroutine is writing to the socket.
	isWriting bool
}

// closeTimeout is how long a client program, when it stops, waits for the ZooKeeper server to close
// its session.
const closeTimeout = 2 * time.Second

// maxResponseBytes is the size of the largest packet that is accepted from a server.
const maxResponseBytes = 16 * jute.DefaultMaxPacketBytes

// sessionTimer is the timer with which a zookeeper.Session schedules its pings and reconnections.
var sessionTimer = protocols.Timer{Name: "session"}

// NewSession returns the client's side of a ZooKeeper session that requests timeout as its session
// timeout. The session knows the servers by the IDs 1 to serverCount. It starts with a random
// server, which spreads many clients over the cluster.
func NewSession(serverCount int, timeout time.Duration) zookeeper.Session {
	session := zookeeper.Session{Self: protocols.NodeID(rand.Uint32()), Timeout: int32(timeout.Milliseconds())}
	for i := range serverCount {
		session.Servers = append(session.Servers, protocols.NodeID(i+1))
	}
	return session
}

// NewApplication returns an Application, which runs a client program against real ZooKeeper
// servers. node is that program, written like a simulated node. It must have obtained its ZooKeeper
// session from NewSession. servers[i-1] is the address, as host:port, of the server with ID i.
func NewApplication(node protocols.Node, servers []string) *Application {
	return newApplication(node, func(id protocols.NodeID) string {
		if id < 1 || int(id) > len(servers) {
			return ""
		}
		return servers[id-1]
	})
}

// newApplication returns a runner for a ZooKeeper client program. It calls addressOf for a server's
// host:port each time that the program connects.
func newApplication(node protocols.Node, addressOf func(protocols.NodeID) string) *Application {
	a := &Application{
		Clock: tcp.BootTime, node: node, addressOf: addressOf,
		deadlines: map[protocols.Timer]time.Time{}, connections: map[protocols.NodeID]*connection{},
	}
	a.wakeup = time.AfterFunc(time.Hour, func() { a.withLock(func() {}) })
	return a
}

// Run drives the program that this Application hosts, such as a holder of a lock, against real
// ZooKeeper servers until ctx is canceled. It then closes the program's session, so that its
// ephemeral znodes disappear at once. Run must be called only once.
func (a *Application) Run(ctx context.Context) {
	a.withLock(func() { a.step(protocols.Recovered{}) })
	<-ctx.Done()
	a.withLock(func() {
		a.stopped = true
		clear(a.deadlines)
		for server, c := range a.connections {
			a.send(server, zookeeper.Request{Operation: tree.Operation{Op: tree.CloseSession}}) // The server then disconnects.
			if c.socket == nil {
				c.close()
			}
			time.AfterFunc(closeTimeout, c.close)
		}
	})
	a.wakeup.Stop()
	a.goroutines.Wait()
}

// Do lets another goroutine access the ZooKeeper client program that a runs. It calls f while the
// program is not handling any event. Afterwards it sends the messages and sets the timers that f
// has added to out. Do does nothing once the Application has stopped.
func (a *Application) Do(f func(now time.Duration, out *protocols.Effects)) {
	a.withLock(func() { a.apply(f) })
}

// withLock fires overdue timers and calls f, with a.mu held. It then sends the ZooKeeper server the
// requests that the timers or f have queued. It does nothing once the Application has stopped.
func (a *Application) withLock(f func()) {
	if a.runLocked(f) {
		a.flush()
	}
}

// runLocked calls f with a.mu held, unless a has been stopped. It reports whether requests to the
// ZooKeeper server were queued during the call, which the caller must then flush. Overdue timers
// fire before f, so that a process that was paused first learns that its ZooKeeper session may have
// expired.
func (a *Application) runLocked(f func()) (needsFlush bool) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if a.stopped {
		return false
	}
	a.queued = false
	a.fireDueTimers()
	f()
	if next := a.fireDueTimers(); !next.Equal(a.nextWakeup) {
		a.nextWakeup = next
		a.wakeup.Reset(time.Until(next))
	}
	return a.queued
}

// flush writes the queued requests to their sockets. It does not hold a.mu while it writes, so that a server
// which reads slowly cannot block responses and timers. If another goroutine is writing to a connection
// already, that goroutine also takes the new requests.
func (a *Application) flush() {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, c := range a.connections {
		if c.isWriting {
			continue
		}
		for c.isWriting = true; len(c.unsent) > 0; {
			batch := c.unsent
			c.unsent = c.spare[:0]
			a.mu.Unlock()
			c.socket.Write(batch) // After a write error the reader fails, too.
			a.mu.Lock()
			c.spare = batch
		}
		c.isWriting = false
	}
}

// fireDueTimers fires all timers that are due, in order, and returns the deadline of the next one.
func (a *Application) fireDueTimers() time.Time {
	for {
		var first protocols.Timer
		now := time.Now()
		earliest := now.Add(time.Hour)
		for timer, deadline := range a.deadlines {
			if deadline.Before(earliest) {
				first, earliest = timer, deadline
			}
		}
		if earliest.After(now) {
			return earliest
		}
		delete(a.deadlines, first)
		a.step(protocols.TimerFired{Timer: first})
	}
}

// step passes an event to the application, a program that runs as a ZooKeeper client. It then sends
// the messages and sets the timers that the application requests.
func (a *Application) step(event protocols.Event) {
	a.apply(func(now time.Duration, out *protocols.Effects) { a.node.Step(now, event, out) })
}

// apply runs f, one step of a ZooKeeper client program. It passes f the current time and a buffer
// for actions, and then sends the messages and sets the timers that f has added to that buffer.
func (a *Application) apply(f func(now time.Duration, out *protocols.Effects)) {
	a.effects = a.effects[:0]
	f(a.Clock(), &a.effects)
	for _, effect := range a.effects {
		switch e := effect.(type) {
		case protocols.Send:
			a.send(e.To, e.Message)
		case protocols.Note:
			if a.OnNote != nil {
				a.OnNote(e)
			}
		case protocols.SetTimer:
			a.deadlines[e.Timer] = time.Now().Add(e.Min + rand.N(e.Max-e.Min+1))
		case protocols.CancelTimer:
			delete(a.deadlines, e.Timer)
		}
	}
	if a.AfterStep != nil {
		a.AfterStep()
	}
}

// send queues a message for a server, without blocking. A ConnectRequest opens a new connection,
// and a CloseConnection closes the current one.
func (a *Application) send(server protocols.NodeID, message protocols.Message) {
	switch m := message.(type) {
	case zookeeper.ConnectRequest:
		a.disconnect(server)
		if address := a.addressOf(server); address != "" {
			ctx, cancel := context.WithCancel(context.Background())
			c := &connection{close: cancel}
			a.connections[server] = c
			a.goroutines.Go(func() { a.runConnection(ctx, server, address, c, m) })
		}
	case zookeeper.CloseConnection:
		a.disconnect(server)
	case zookeeper.Request:
		if c := a.connections[server]; c != nil && c.socket != nil {
			if m.Xid != zookeeper.HeartbeatXid { // The response to a ping may overtake other responses.
				c.pendingOps = append(c.pendingOps, m.Operation.Op)
			}
			m.Operation = a.Access.withACL(m.Operation)
			c.unsent = jute.AppendRequest(c.unsent, &m)
			a.queued = true
		}
	}
}

// disconnect closes this ZooKeeper client's connection to a server, if there is one. The code that
// uses the connection gets no event for the closing.
func (a *Application) disconnect(server protocols.NodeID) {
	if c := a.connections[server]; c != nil {
		c.close()
		delete(a.connections, server)
	}
}

// runConnection dials a server, sends the session handshake, and passes each packet that arrives to
// the client program. When the connection breaks, the program gets a Disconnected event.
func (a *Application) runConnection(ctx context.Context, server protocols.NodeID, address string, c *connection, hello zookeeper.ConnectRequest) {
	defer c.close()
	defer a.withLock(func() {
		if a.connections[server] == c {
			a.disconnect(server)
			a.step(protocols.Disconnected{Peer: server})
		}
	})
	socket, err := a.Access.dial(ctx, address)
	if err != nil {
		return
	}
	context.AfterFunc(ctx, func() { socket.Close() })
	socket.Write(jute.AppendConnectRequest(nil, hello)) // After a write error the next read fails, too.
	for reader, isWelcome := bufio.NewReader(socket), true; ; isWelcome = false {
		packet, err := jute.ReadPacket(reader, maxResponseBytes)
		if err == nil && isWelcome && a.Access.SASL {
			packet = bytes.Clone(packet) // The login's reads reuse the reader's buffer.
			err = a.logInBySASL(socket, reader, packet)
		}
		if err != nil {
			return
		}
		needsFlush := a.runLocked(func() {
			if a.connections[server] == c {
				a.onPacket(server, c, socket, packet, hello.Secret)
			}
		})
		if needsFlush {
			a.goroutines.Go(a.flush) // The reader must not block on a write.
		}
	}
}

// onPacket passes a packet from a server to the client program. The login is handled here, so the
// program sees neither its request nor its response.
func (a *Application) onPacket(server protocols.NodeID, c *connection, socket net.Conn, packet []byte, secret string) {
	if c.socket != nil && isLoginResponse(packet) {
		response, err := jute.DecodeResponse(packet, tree.Authenticate)
		if response.Result.Code == tree.AuthFailed && a.OnLoginRejected != nil {
			a.OnLoginRejected(Error{tree.AuthFailed})
		}
		if err != nil || response.Result.Code != tree.OK {
			a.disconnect(server) // The responses that follow are for a client without the login.
			a.step(protocols.Disconnected{Peer: server})
		}
		return
	}
	message, err := c.decode(socket, packet, secret)
	if err != nil {
		c.close()
		return
	}
	welcome, isWelcome := message.(zookeeper.ConnectResponse)
	if isWelcome && welcome.Session != 0 { // The login must precede the request that restores the watches.
		c.unsent = a.Access.appendLogin(c.unsent)
		a.queued = a.queued || len(c.unsent) > 0
	}
	a.step(protocols.Received{From: server, Message: message})
	if isWelcome {
		// The session's timer is still the deadline of the handshake. Firing it early makes the session
		// schedule its first ping, which would otherwise be too late for the response.
		a.step(protocols.TimerFired{Timer: sessionTimer})
	}
}

// decode returns the message in a packet from a ZooKeeper server.
//
// A connection's first packet is the response to the session handshake. For that packet, decode
// also stores socket in c, so that requests can be sent from now on. It also copies secret, a value
// from the client's handshake request, into the returned response. The client matches the response
// to its request by that value, but ZooKeeper's wire format does not carry it.
func (c *connection) decode(socket net.Conn, packet []byte, secret string) (protocols.Message, error) {
	if c.socket == nil {
		c.socket = socket
		welcome, err := jute.DecodeConnectResponse(packet)
		welcome.Secret = secret
		return welcome, err
	}
	switch {
	case jute.IsEvent(packet):
		return jute.DecodeEvent(packet)
	case jute.IsHeartbeat(packet):
		return jute.DecodeResponse(packet, zookeeper.Ping)
	case len(c.pendingOps) == 0:
		return nil, jute.ErrHeader
	}
	op := c.pendingOps[0]
	c.pendingOps = c.pendingOps[1:]
	return jute.DecodeResponse(packet, op)
}
