package zkport

import (
	"bufio"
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

// Application runs a node that uses the service through a zookeeper.Session as a process of
// its own: it is the client-side driver. The node is the one that the simulator runs, and
// the servers may also be ZooKeeper's own.
type Application struct {
	Node protocols.Node
	// Servers are the addresses of the session's servers, by the node id it knows them by.
	Servers map[protocols.NodeID]string
	// Clock is what the node's clock shows: the time since the machine was booted, if nobody changes it.
	Clock func() time.Duration
	// Noted gets the node's notes, in order, and Stepped is called after each of its steps. Either may be nil.
	Noted   func(protocols.Note)
	Stepped func()

	readers sync.WaitGroup // of the lines

	mu     sync.Mutex // held while the node runs
	done   bool
	timers map[protocols.Timer]time.Time // when each is due
	alarm  *time.Timer                   // rings when the first is due, and has locked fire it
	lines  map[protocols.NodeID]*line
}

// line is a connection to a server, or the attempt to make one.
type line struct {
	hangUp context.CancelFunc
	conn   net.Conn // nil until the Welcome
	// asked are the calls without an answer, in order: what an answer means depends on them.
	asked []tree.Op
}

// farewell is how long a server has to end the session of an application that is done.
const farewell = 2 * time.Second

// NewApplication makes an Application that has yet to run.
func NewApplication(node protocols.Node, servers map[protocols.NodeID]string) *Application {
	a := &Application{Node: node, Servers: servers, Clock: tcp.BootTime, timers: map[protocols.Timer]time.Time{}, lines: map[protocols.NodeID]*line{}}
	a.alarm = time.AfterFunc(time.Hour, func() { a.locked(func() {}) })
	return a
}

// Run runs the node until the context ends, and then closes the session, so that nobody has to wait
// for its end. It is called once.
func (a *Application) Run(ctx context.Context) {
	a.locked(func() { a.step(protocols.Recovered{}) })
	<-ctx.Done()
	a.locked(func() {
		a.done = true
		clear(a.timers)
		for server, l := range a.lines {
			a.send(server, zookeeper.Call{Operation: tree.Operation{Op: tree.CloseSession}}) // answered by hanging up
			if l.conn == nil {
				l.hangUp()
			}
			time.AfterFunc(farewell, l.hangUp)
		}
	})
	a.readers.Wait()
}

// Do runs a function between two steps of a node that is running.
func (a *Application) Do(act func(now time.Duration, out *protocols.Effects)) {
	a.locked(func() { a.act(act) })
}

// locked does something to the node, unless it is done. Due timers fire before that: a process that
// was paused first does what it was about to do, and then handles new events.
func (a *Application) locked(do func()) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if !a.done {
		a.due()
		do()
		a.alarm.Reset(a.due())
	}
}

// due fires all due timers, in order, and returns the time until the next is due.
func (a *Application) due() time.Duration {
	for {
		var first protocols.Timer
		at := time.Now().Add(time.Hour)
		for timer, due := range a.timers {
			if due.Before(at) {
				first, at = timer, due
			}
		}
		if wait := time.Until(at); wait > 0 {
			return wait
		}
		delete(a.timers, first)
		a.step(protocols.TimerFired{Timer: first})
	}
}

// step gives the node an event.
func (a *Application) step(event protocols.Event) {
	a.act(func(now time.Duration, out *protocols.Effects) { a.Node.Step(now, event, out) })
}

// act runs a function on the node and carries out its effects.
func (a *Application) act(act func(now time.Duration, out *protocols.Effects)) {
	var out protocols.Effects
	act(a.Clock(), &out)
	for _, effect := range out {
		switch e := effect.(type) {
		case protocols.Send:
			if _, serves := a.Servers[e.To]; serves {
				a.send(e.To, e.Message)
			}
		case protocols.Note:
			if a.Noted != nil {
				a.Noted(e)
			}
		case protocols.SetTimer:
			a.timers[e.Timer] = time.Now().Add(e.Min + rand.N(e.Max-e.Min+1))
		case protocols.CancelTimer:
			delete(a.timers, e.Timer)
		}
	}
	if a.Stepped != nil {
		a.Stepped()
	}
}

// send hands a server a message. A Hello begins a new connection, and a Bye ends the present one.
func (a *Application) send(server protocols.NodeID, message protocols.Message) {
	switch m := message.(type) {
	case zookeeper.Hello:
		a.drop(server)
		ctx, cancel := context.WithCancel(context.Background())
		l := &line{hangUp: cancel}
		a.lines[server] = l
		a.readers.Go(func() { a.connect(ctx, server, l, m) })
	case zookeeper.Bye:
		a.drop(server)
	case zookeeper.Call:
		if l := a.lines[server]; l != nil && l.conn != nil {
			if m.Xid != zookeeper.HeartbeatXid { // The answer to a heartbeat may come out of order.
				l.asked = append(l.asked, m.Operation.Op)
			}
			l.conn.Write(jute.AppendCall(nil, &m)) // an error shows where the connection is read
		}
	}
}

func (a *Application) drop(server protocols.NodeID) {
	if l := a.lines[server]; l != nil {
		l.hangUp()
		delete(a.lines, server)
	}
}

// connect makes a connection, and passes on what arrives until it ends.
func (a *Application) connect(ctx context.Context, server protocols.NodeID, l *line, hello zookeeper.Hello) {
	defer a.locked(func() {
		if a.lines[server] == l {
			a.drop(server)
			a.step(protocols.Disconnected{Peer: server})
		}
	})
	conn, err := new(net.Dialer).DialContext(ctx, "tcp", a.Servers[server])
	if err != nil {
		return
	}
	defer conn.Close()
	defer context.AfterFunc(ctx, func() { conn.Close() })()
	conn.Write(jute.AppendHello(nil, hello)) // an error shows below
	from := bufio.NewReader(conn)
	for {
		packet, err := jute.ReadPacket(from, jute.PacketMost)
		if err != nil {
			return
		}
		a.locked(func() {
			if a.lines[server] != l {
				return
			}
			message, err := l.read(conn, packet, hello.Secret)
			if err != nil {
				l.hangUp()
				return
			}
			a.step(protocols.Received{From: server, Message: message})
			if _, begins := message.(zookeeper.Welcome); begins {
				// Its timer was set for a server that does not greet. With that timer it would ping so late
				// that the answer had only a few milliseconds; woken now, it works out when to ping.
				a.step(protocols.TimerFired{Timer: protocols.Timer{Name: "session"}})
			}
		})
	}
}

// read returns what a packet means: the first is a Welcome, which the session recognizes by its secret.
func (l *line) read(conn net.Conn, packet []byte, secret string) (protocols.Message, error) {
	if l.conn == nil {
		l.conn = conn
		welcome, err := jute.DecodeWelcome(packet)
		welcome.Secret = secret
		return welcome, err
	}
	switch {
	case jute.IsEvent(packet):
		return jute.DecodeEvent(packet)
	case jute.IsHeartbeat(packet):
		return jute.DecodeAnswer(packet, zookeeper.Ping)
	case len(l.asked) == 0:
		return nil, jute.ErrHeader
	}
	op := l.asked[0]
	l.asked = l.asked[1:]
	return jute.DecodeAnswer(packet, op)
}
