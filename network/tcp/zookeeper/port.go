package zookeeper

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"maps"
	"math"
	"net"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
)

// Config is what a Port needs to know.
type Config struct {
	// TLS is for the listeners that are not Plain. The subject of a client's certificate is one of
	// its identities.
	TLS *tls.Config
	// SuperDigest is the superuser's user:digest, as an ACL names users; "": none.
	SuperDigest string
	// RequireAuth lists the schemes with one of which a client must log in before any other request
	// (enforce.auth.schemes). If it is empty, clients need no login.
	RequireAuth []string
	// AcceptsClients, if not nil, reports whether sessions may begin or continue at this port now.
	AcceptsClients func() bool
	// Words are the four-letter words that are answered; "*" stands for all.
	Words []string
	// Settings are returned when the configuration is requested: lines of name=value.
	Settings string
	// Data is the folder whose size is reported.
	Data string
	// DataLog is the folder of the log, whose size is reported, or "" if the log is in Data.
	DataLog string
	// Audit is given a line for each change that a client asks for; nil: no log.
	Audit  io.Writer
	Limits Limits
	Log    *slog.Logger
}

// Limits bound what clients can make a node hold. A field that is 0 stands for its default;
// the names in brackets are ZooKeeper's.
type Limits struct {
	// Packet is the maximum packet size in bytes (jute.maxbuffer).
	Packet int32
	// Connections is how many there may be in all (maxCnxns), Address how many from one
	// address (maxClientCnxns), where -1 is no limit.
	Connections, Address int
	// Requests is how many may be in progress before a connection that has one of them may send no
	// more (globalOutstandingLimit); RequestBytes is the limit on their total bytes.
	Requests, RequestBytes int
	// Unsent is the bytes of queued answers at which a client may ask no more, and Queue the bytes
	// at which it is dropped. Twice as many may be queued for all clients together.
	Unsent, Queue int
	// Silence is how long a client may go without reading what is sent.
	Silence time.Duration
}

func (l Limits) defaults() Limits {
	return Limits{
		Packet: cmp.Or(l.Packet, jute.PacketMost), Connections: cmp.Or(l.Connections, math.MaxUint16), Address: cmp.Or(l.Address, 60),
		Requests: cmp.Or(l.Requests, 1000), RequestBytes: cmp.Or(l.RequestBytes, tcp.RequestBytes),
		Unsent: cmp.Or(l.Unsent, 1<<20), Queue: cmp.Or(l.Queue, 64<<20),
		Silence: cmp.Or(l.Silence, 30*time.Second),
	}
}

// Port serves the clients of one node. It is made once, and leads to one life of the node
// after the other (Open).
type Port struct {
	config Config
	log    *slog.Logger
	driver atomic.Pointer[tcp.Driver]
	stats  stats
	held   atomic.Int64 // the bytes that wait for all clients; see connection.own

	mu    sync.Mutex
	conns map[*connection]struct{}
	from  map[string]int // how many there are from an address
	// closed: there are to be no more.
	closed bool

	// under are the requests in progress; a connection with more waits for room.
	roomMu            sync.Mutex
	room              sync.Cond
	under, underBytes int
}

// New returns a port that leads nowhere yet.
func New(config Config) *Port {
	config.Limits = config.Limits.defaults()
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	p := &Port{config: config, log: config.Log, conns: map[*connection]struct{}{}, from: map[string]int{}}
	p.room.L = &p.roomMu
	p.stats.began = time.Now()
	p.auditServer("serverStart", "success")
	return p
}

// Open lets the port lead to a node.
func (p *Port) Open(driver *tcp.Driver) { p.driver.Store(driver) }

// Transport says whether the clients of a listener use TLS.
type Transport uint8

// The transports. Unified is ZooKeeper's port unification, for the time in which clients move to TLS.
const (
	Plain   Transport = iota // none does
	Secure                   // all do
	Unified                  // each may or may not
)

// Serve takes connections until the listener is closed, and then returns nil.
func (p *Port) Serve(listener net.Listener, transport Transport) error {
	for pause := time.Duration(0); ; {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		} else if err != nil { // out of descriptors, say
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			p.log.Warn("no client's connection can be accepted", "error", err)
			time.Sleep(pause)
			continue
		}
		pause = 0
		if err := p.add(newConnection(p, conn), transport); err != nil {
			p.stats.rejected.Add(1)
			p.log.Warn("a client was turned away", "address", conn.RemoteAddr().String(), "error", err)
			conn.Close()
		}
	}
}

// Dial connects a client of this process, who has no address.
func (p *Port) Dial() (net.Conn, error) {
	here, there := net.Pipe()
	return here, p.add(newConnection(p, there), Plain)
}

// add serves a connection, unless there are too many.
func (p *Port) add(c *connection, transport Transport) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	limits := &p.config.Limits
	switch {
	case p.closed:
		return net.ErrClosed
	case len(p.conns) >= limits.Connections:
		return errors.New("there are too many connections (maxCnxns)")
	case limits.Address > 0 && p.from[c.address] >= limits.Address:
		return errors.New("there are too many connections from there (maxClientCnxns)")
	}
	p.conns[c] = struct{}{}
	p.from[c.address]++
	go c.run(transport)
	return nil
}

func (p *Port) remove(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	delete(p.conns, c)
	if p.from[c.address]--; p.from[c.address] == 0 {
		delete(p.from, c.address)
	}
}

// connections returns those that are open.
func (p *Port) connections() []*connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.conns))
}

// each calls a function with each connection, the oldest first, while its mu is held.
func (p *Port) each(do func(*connection)) {
	for _, c := range slices.SortedFunc(slices.Values(p.connections()), func(a, b *connection) int { return a.since.Compare(b.since) }) {
		c.mu.Lock()
		do(c)
		c.mu.Unlock()
	}
}

// Close reads no more requests, lets those in progress be answered until the context ends,
// and closes all connections. The listener must be closed first.
func (p *Port) Close(ctx context.Context) {
	defer p.auditServer("serverStop", "invoked")
	p.mu.Lock()
	p.closed = true
	p.mu.Unlock()
	for _, c := range p.connections() {
		c.socket.SetReadDeadline(time.Unix(1, 0)) // see connection.run
	}
	stop := context.AfterFunc(ctx, func() {
		for _, c := range p.connections() {
			c.end(ctx.Err())
		}
	})
	defer stop()
	for _, c := range p.connections() {
		<-c.over
	}
}

// carry counts requests under way, once there is room for them. It reports false if the
// connection is over.
func (p *Port) carry(c *connection, requests, bytes int) bool {
	limits := &p.config.Limits
	p.roomMu.Lock()
	defer p.roomMu.Unlock()
	for first := true; !c.isOver(); first = false {
		if (p.under < limits.Requests || c.isIdle()) && (p.underBytes == 0 || p.underBytes+bytes <= limits.RequestBytes) {
			p.under += requests
			p.underBytes += bytes
			p.room.Signal() // there may be room for another one
			return true
		}
		if first {
			p.stats.throttled.Add(1)
		}
		// If there is no room, some requests are still in progress, and their answers wake the next waiter.
		c.throttled = true
		p.room.Wait()
		c.throttled = false
	}
	return false
}

// answered takes note that requests are no longer under way.
func (p *Port) answered(requests, bytes int) {
	p.roomMu.Lock()
	p.under -= requests
	p.underBytes -= bytes
	p.room.Signal()
	p.roomMu.Unlock()
}

// outstanding returns how many requests are under way.
func (p *Port) outstanding() int {
	p.roomMu.Lock()
	defer p.roomMu.Unlock()
	return p.under
}

// mayJoin reports whether all servers know the addresses of all voters after a membership
// change: a server that does not would have to stop.
func (p *Port) mayJoin(driver *tcp.Driver, change zookeeper.MemberChange) bool {
	var voters []protocols.NodeID
	p.look(func(s server) { voters = s.Voters(change) })
	ctx, cancel := context.WithTimeout(context.Background(), lookWithin)
	defer cancel()
	who, of := driver.Unaware(ctx, voters)
	if who != 0 {
		p.log.Warn("a client cannot change the members", "reason", fmt.Sprintf("node %d was not told where node %d is", who, of),
			"hint", "name it among the peers there (server.N in a zoo.cfg), and have the configuration read again: SIGHUP")
	}
	return who == 0
}
