package zkport

import (
	"cmp"
	"container/list"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"hash/maphash"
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
	// address (maxClientCnxns), where -1 is no limit. The port has at most SpareConnections
	// more sockets than Connections.
	Connections, Address int
	// Requests is how many the node may have before it gets no more from a connection that has one of
	// them (globalOutstandingLimit).
	Requests int
	// DefaultMaxRequestBytes bounds the large requests that are read ahead of the node.
	RequestBytes int
	// Unsent is the bytes of a client's queued answers above which its requests wait.
	Unsent int
	// Queue is the bytes of all clients' queued answers from which requests wait, unless their answer
	// is small and the only one of its connection.
	Queue int
	// Silence is how long a client may accept no bytes while other clients wait because of Queue. At
	// other times the limit is its session timeout.
	Silence time.Duration
}

// SpareConnections is how many connections a full port accepts beyond Limits.Connections. They get no
// session, but a health check by a four-letter word is answered.
const SpareConnections = 32

func (l Limits) defaults() Limits {
	return Limits{
		Packet: cmp.Or(l.Packet, jute.DefaultMaxPacketBytes), Connections: cmp.Or(l.Connections, math.MaxUint16), Address: cmp.Or(l.Address, 60),
		Requests: cmp.Or(l.Requests, 1000), RequestBytes: cmp.Or(l.RequestBytes, tcp.DefaultMaxRequestBytes),
		Unsent: cmp.Or(l.Unsent, 256<<10), Queue: cmp.Or(l.Queue, 128<<20),
		Silence: cmp.Or(l.Silence, 2*time.Second),
	}
}

// Port serves the clients of one node. It is made once, and leads to one life of the node
// after the other (Open).
type Port struct {
	config Config
	log    *slog.Logger
	driver atomic.Pointer[tcp.Driver]
	stats  stats
	// stopped is closed when the port has closed all connections.
	stopped chan struct{}

	drops        *dropCounters
	expiries     eventCounter
	acceptErrors *tcp.LimitedLog

	// inFlight is the number of requests that the node has got and not answered.
	inFlight atomic.Int64
	// largeInFlight counts the bytes of the large ones among them.
	largeInFlight budget
	// readSlots has a token for each large request that is being read, or waits for the node.
	readSlots chan struct{}
	// output counts the memory of all queued messages: each connection's own, and bodies.
	output budget
	bodies sharedBodies
	// encodingBuffer holds the one buffer in which large answers are encoded. Hundreds of writers that
	// encode at once would leave the node's loop no processor.
	encodingBuffer chan []byte

	// statuses, listings and wordAnswers let concurrent requests for a report share one.
	statuses    coalescer[zookeeper.Status]
	listings    coalescer[zookeeper.Dump]
	wordAnswers map[string]*coalescer[[]byte]

	mu    sync.Mutex
	conns map[*connection]struct{}
	from  map[string]int // how many there are from an address
	// sessionless holds the connections that have not requested a session, the oldest first.
	sessionless list.List
	// closed: there are to be no more.
	closed bool
}

// New returns a port that leads nowhere yet. The caller must close it.
func New(config Config) *Port {
	config.Limits = config.Limits.defaults()
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	limits := &config.Limits
	p := &Port{
		config: config, log: config.Log, stopped: make(chan struct{}), conns: map[*connection]struct{}{}, from: map[string]int{},
		drops:          newDropCounters(config.Log),
		expiries:       eventCounter{log: tcp.NewLimitedLog(config.Log, slog.LevelInfo, "a session expired", expiryLinesMax)},
		acceptErrors:   tcp.NewLimitedLog(config.Log, slog.LevelWarn, "no client's connection can be accepted", 1),
		largeInFlight:  budget{limit: int64(min(limits.RequestBytes, largeInFlightBytesMax))},
		readSlots:      make(chan struct{}, max(readSlotsMin, limits.RequestBytes/int(limits.Packet))),
		output:         budget{limit: int64(limits.Queue)},
		encodingBuffer: make(chan []byte, 1),
		wordAnswers:    map[string]*coalescer[[]byte]{},
	}
	p.bodies = sharedBodies{budget: &p.output, seed: maphash.MakeSeed(), byHash: map[uint64]*sharedBody{}}
	p.encodingBuffer <- nil
	for word := range words {
		p.wordAnswers[word] = new(coalescer[[]byte])
	}
	go p.runHousekeeping()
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
			p.acceptErrors.Log("error", err)
			time.Sleep(pause)
			continue
		}
		pause = 0
		p.add(newConnection(p, conn), transport) // It reports a refusal itself.
	}
}

// Dial connects a client of this process, who has no address.
func (p *Port) Dial() (net.Conn, error) {
	here, there := net.Pipe()
	return here, p.add(newConnection(p, there), Plain)
}

// add serves a connection, or closes it and returns why.
func (p *Port) add(c *connection, transport Transport) error {
	displaced, err := p.register(c)
	if displaced != nil {
		displaced.end(errConnectionLimit)
	}
	if err != nil {
		c.end(err)
		return err
	}
	go c.run(transport)
	return nil
}

var (
	errConnectionLimit = dropFor(reasonConnectionLimit, "the limit is maxCnxns, or what the limit on open files allows (ulimit -n)")
	errAddressLimit    = dropFor(reasonAddressLimit, "the limit is maxClientCnxns")
)

// register counts a new connection. If there are too many, it takes the place of the oldest one that
// has not requested a session, so connections that send nothing lock nobody out.
func (p *Port) register(c *connection) (displaced *connection, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	limits := &p.config.Limits
	switch {
	case p.closed:
		return nil, errStopped
	case limits.Address > 0 && p.from[c.address] >= limits.Address:
		return nil, errAddressLimit
	case len(p.conns) >= limits.Connections+SpareConnections:
		displaced = p.sessionless.Front().Value.(*connection)
		p.unregister(displaced)
	}
	p.conns[c] = struct{}{}
	p.from[c.address]++
	c.sessionless = p.sessionless.PushBack(c)
	return displaced, nil
}

// promote counts a connection among those with a session, unless there are too many.
func (p *Port) promote(c *connection) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.sessionless == nil || len(p.conns)-p.sessionless.Len() >= p.config.Limits.Connections {
		return errConnectionLimit
	}
	p.sessionless.Remove(c.sessionless)
	c.sessionless = nil
	return nil
}

func (p *Port) remove(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unregister(c)
}

// unregister stops counting a connection, unless it was displaced already. The caller holds mu.
func (p *Port) unregister(c *connection) {
	if _, counted := p.conns[c]; !counted {
		return
	}
	delete(p.conns, c)
	if p.from[c.address]--; p.from[c.address] == 0 {
		delete(p.from, c.address)
	}
	if c.sessionless != nil {
		p.sessionless.Remove(c.sessionless)
		c.sessionless = nil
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
	defer p.flushLogs()
	p.mu.Lock()
	if !p.closed {
		defer close(p.stopped)
	}
	p.closed = true
	p.mu.Unlock()
	for _, c := range p.connections() {
		c.socket.SetReadDeadline(time.Unix(1, 0)) // see connection.run
	}
	stop := context.AfterFunc(ctx, func() {
		for _, c := range p.connections() {
			c.end(errStopped)
		}
	})
	defer stop()
	for _, c := range p.connections() {
		<-c.over
	}
}

// outstanding returns how many requests were read and have no answer.
func (p *Port) outstanding() (requests int) {
	for _, c := range p.connections() {
		c.mu.Lock()
		requests += len(c.under)
		c.mu.Unlock()
	}
	return requests
}

// mayJoin reports whether all servers know the addresses of all voters after a membership
// change: a server that does not would have to stop.
func (p *Port) mayJoin(driver *tcp.Driver, change zookeeper.ReconfigRequest) bool {
	var voters []protocols.NodeID
	p.look(func(s server) { voters = s.Voters(change) })
	ctx, cancel := context.WithTimeout(context.Background(), lookWithin)
	defer cancel()
	who, of := driver.FindMissingAddress(ctx, voters)
	if who != 0 {
		p.log.Warn("a client cannot change the members", "reason", fmt.Sprintf("node %d was not told where node %d is", who, of),
			"hint", "name it among the peers there (server.N in a zoo.cfg), and have the configuration read again: SIGHUP")
	}
	return who == 0
}
