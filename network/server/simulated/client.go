package main

import (
	"bufio"
	"context"
	"encoding/binary"
	"math/rand/v2"
	"net"
	"slices"
	"time"

	"quorumlab/network/server/simulated/realserver"
	"quorumlab/network/tcp"
	"quorumlab/network/wasi/wasinet"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
)

// sessionTimeout is the timeout of the clients' sessions, in milliseconds.
const sessionTimeout = 3000

// lengthBytes is the size of the length that precedes every packet.
const lengthBytes = 4

// headerBytes is the size of the xid and the operation with which every request begins.
const headerBytes = 8

// client drives a node that uses a zookeeper.Session. It turns the node's messages into the bytes
// of ZooKeeper's wire protocol and back, and checks the session's guarantees.
type client struct {
	machine *machine
	// name is the client's name in violations.
	name string
	node protocols.Node
	// onReply is called with each Reply of the node.
	onReply func(protocols.Reply)
	timers  map[protocols.Timer]*time.Timer
	// invariants holds ZooKeeper's invariants, and watchers their watchers at the same index.
	invariants []protocols.Invariant
	watchers   []protocols.Watcher
	// current is the connection in use, or nil.
	current *connection
	// cutsRequests is true if the client sometimes leaves out the last byte of a request.
	cutsRequests bool
}

// connection is one connection of a client to a server.
type connection struct {
	server protocols.NodeID
	// secret is the Secret of the ConnectRequest, which is not sent over the wire.
	secret string
	// hasSession is true once the ConnectResponse has arrived.
	hasSession bool
	// unanswered holds the requests other than heartbeats that have no response yet, in order.
	unanswered []zookeeper.Request
	// heartbeats counts the heartbeats that have no response yet.
	heartbeats int
	// unwritten holds the bytes that wait for the writer, and wake wakes the writer.
	unwritten []byte
	wake      chan struct{}
	close     context.CancelFunc
	// relay follows the connection through the port. It is nil if the server is on another machine.
	relay *relay
}

// newClient returns a client for a node that has not had any event.
func (m *machine) newClient(name string, node protocols.Node) *client {
	c := &client{machine: m, name: name, node: node, timers: map[protocols.Timer]*time.Timer{}, invariants: realserver.ClientInvariants()}
	for _, invariant := range c.invariants {
		c.watchers = append(c.watchers, invariant.NewWatcher())
	}
	return c
}

// start boots the node once the servers have had a moment to open their ports.
func (c *client) start() {
	time.AfterFunc(50*time.Millisecond, func() {
		locked(func() { c.step(protocols.Recovered{}) })
	})
}

// step passes an event to the node, and carries out its effects.
func (c *client) step(event protocols.Event) {
	var effects protocols.Effects
	c.node.Step(tcp.BootTime(), event, &effects)
	for _, effect := range effects {
		switch e := effect.(type) {
		case protocols.Send:
			c.send(e)
		case protocols.SetTimer:
			c.setTimer(e)
		case protocols.Reply:
			c.onReply(e)
		case protocols.Note:
			c.check(e)
		}
	}
}

// setTimer starts or restarts one of the node's timers.
func (c *client) setTimer(e protocols.SetTimer) {
	var timer *time.Timer
	timer = time.AfterFunc(e.Min+rand.N(e.Max-e.Min+1), func() {
		mu.Lock()
		defer mu.Unlock()
		if c.timers[e.Timer] == timer {
			c.step(protocols.TimerFired{Timer: e.Timer})
		}
	})
	if old := c.timers[e.Timer]; old != nil {
		old.Stop()
	}
	c.timers[e.Timer] = timer
}

// check passes a note of the session to the watchers that need it.
func (c *client) check(note protocols.Note) {
	for i, invariant := range c.invariants {
		if !slices.Contains(invariant.Notes, note.Kind) {
			continue
		}
		if exercised, violation := c.watchers[i].Observe(protocols.NoteEvent{Note: note, Name: c.name}); exercised || !violation.IsZero() {
			c.machine.reportCheck(invariant.Name, violation)
		}
	}
}

// send opens or closes the connection, or queues a request on it.
func (c *client) send(e protocols.Send) {
	switch message := e.Message.(type) {
	case zookeeper.CloseConnection:
		c.disconnect()
	case zookeeper.ConnectRequest:
		c.disconnect()
		ctx, cancel := context.WithCancel(context.Background())
		c.current = &connection{server: e.To, secret: message.Secret, wake: make(chan struct{}, 1), close: cancel}
		c.current.relay = c.machine.newRelay(c.name, e.To, &message)
		c.current.unwritten = jute.AppendConnectRequest(nil, message)
		go c.run(ctx, c.current)
	case zookeeper.Request:
		conn := c.current
		if message.Xid == zookeeper.HeartbeatXid {
			conn.heartbeats++
		} else {
			conn.unanswered = append(conn.unanswered, message)
		}
		packet := jute.AppendRequest(nil, &message)
		// A request keeps its header, because the port rightly drops a client that cuts it.
		if c.cutsRequests && message.Operation.Path != "" && rand.N(40) == 0 && len(packet) > lengthBytes+headerBytes {
			packet = packet[:len(packet)-1]
			binary.BigEndian.PutUint32(packet, uint32(len(packet)-lengthBytes))
		}
		if conn.unwritten = append(conn.unwritten, packet...); conn.relay != nil {
			conn.relay.onClientSent(packet[lengthBytes:])
		}
		tcp.Notify(conn.wake)
	}
}

// disconnect closes the current connection, if there is one, without telling the node.
func (c *client) disconnect() {
	if c.current != nil {
		if c.current.close(); c.current.relay != nil {
			c.current.relay.isClosed = true
		}
		c.current = nil
	}
}

// run dials a server, and passes its packets to the node until the connection ends.
func (c *client) run(ctx context.Context, conn *connection) {
	if socket, err := wasinet.Dial(ctx, c.machine.names[conn.server-1]+clientPort); err == nil {
		context.AfterFunc(ctx, func() { socket.Close() })
		go conn.write(ctx, socket)
		reader := bufio.NewReader(socket)
		for c.receive(conn, reader) {
		}
	}
	mu.Lock()
	defer mu.Unlock()
	if c.current == conn {
		if conn.relay != nil {
			conn.relay.onPortClosed(c.machine.isShuttingDown)
		}
		c.disconnect()
		c.step(protocols.Disconnected{Peer: conn.server})
	}
}

// write writes the queued bytes until ctx ends. Now and then it stops for a moment in the middle
// of a packet.
func (conn *connection) write(ctx context.Context, socket net.Conn) {
	for ctx.Err() == nil {
		var bytes []byte
		if locked(func() { bytes, conn.unwritten = conn.unwritten, nil }); len(bytes) == 0 {
			select {
			case <-conn.wake:
			case <-ctx.Done():
			}
			continue
		}
		// If a write fails, the reader sees the end of the connection, too.
		if rand.N(8) == 0 {
			size := 1 + rand.N(len(bytes))
			socket.Write(bytes[:size])
			bytes = bytes[size:]
			if conn.relay != nil {
				conn.relay.pause(time.Millisecond)
			} else {
				time.Sleep(time.Millisecond)
			}
		}
		socket.Write(bytes)
	}
}

// receive reads one packet and passes it to the node. It reports whether the connection goes on.
func (c *client) receive(conn *connection, reader *bufio.Reader) bool {
	if length, err := jute.PeekLength(reader); err == nil && (length < 4 || length > 4*jute.DefaultMaxPacketBytes) {
		violation := i18n.New("realserver.session.bad-length", "Client", c.name, "Length", length)
		locked(func() { c.machine.reportCheck(realserver.SessionOrder, violation) })
		return false
	}
	if length, _ := jute.PeekLength(reader); conn.relay != nil && (rand.N(100) == 0 || length > 10_000 && rand.N(8) == 0) && c.machine.isBusy() {
		locked(func() { conn.relay.wasSlow = true })
		conn.relay.pause(rand.N(300 * time.Millisecond))
	}
	packet, err := jute.ReadPacket(reader, 4*jute.DefaultMaxPacketBytes)
	mu.Lock()
	defer mu.Unlock()
	if err != nil || c.current != conn {
		return false
	}
	if conn.relay != nil {
		c.machine.reportCheck(realserver.PortRelay, conn.relay.onClientReceived(packet, conn.hasSession))
	}
	message, violation, err := conn.decode(packet)
	if err != nil {
		violation = i18n.New("realserver.session.malformed", "Error", err.Error())
	}
	if c.machine.reportCheck(realserver.SessionOrder, violation); !violation.IsZero() {
		return false
	}
	if response, is := message.(zookeeper.Response); is {
		c.machine.lastZxid = max(c.machine.lastZxid, response.Zxid)
	}
	c.step(protocols.Received{From: conn.server, Message: message})
	return true
}

// decode decodes the server's next packet. It returns a violation for a response that is not due.
func (conn *connection) decode(packet []byte) (message protocols.Message, violation i18n.Message, err error) {
	switch xid := int32(binary.BigEndian.Uint32(packet)); {
	case !conn.hasSession:
		response, err := jute.DecodeConnectResponse(packet)
		response.Secret, conn.hasSession = conn.secret, true
		return response, violation, err
	case jute.IsEvent(packet):
		message, err = jute.DecodeEvent(packet)
	case jute.IsHeartbeat(packet) && conn.heartbeats > 0:
		conn.heartbeats--
		message, err = jute.DecodeResponse(packet, zookeeper.Ping)
	case len(conn.unanswered) == 0 || conn.unanswered[0].Xid != xid:
		violation = i18n.New("realserver.session.out-of-order", "Xid", xid)
	default:
		message, err = jute.DecodeResponse(packet, conn.unanswered[0].Operation.Op)
		conn.unanswered = conn.unanswered[1:]
	}
	return message, violation, err
}
