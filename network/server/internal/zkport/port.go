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

	"quorumlab/network/internal/bufferpool"
	"quorumlab/network/server/internal/metric"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
	"quorumlab/protocols/support/hint"
	"quorumlab/protocols/zookeeper"
	"quorumlab/protocols/zookeeper/jute"
)

// Config configures a Port, which serves ZooKeeper's clients for one node.
type Config struct {
	// TLS is the TLS configuration for client connections that are encrypted. The subject of a
	// client's certificate becomes one of the identities that ACLs are checked against.
	TLS *tls.Config
	// SuperDigest is the user:digest of the superuser, or "" if there is none.
	SuperDigest string
	// SuperSubject is the subject of the client certificate that passes all ACLs, or "" if there is none.
	SuperSubject string
	// RequireAuth lists the schemes with one of which a client must log in before any other request
	// (enforce.auth.schemes). If it is empty, clients need no login.
	RequireAuth []string
	// SASL configures logins by SASL.
	SASL SASL
	// SkipACL lets every client of this port pass all ACLs (skipACL).
	SkipACL bool
	// AcceptsClients, if not nil, reports whether sessions may begin or continue at this port now.
	AcceptsClients func() bool
	// Words lists the four-letter words that are answered; "*" stands for all.
	Words []string
	// Settings is the response to the four-letter word conf, as lines of name=value.
	Settings string
	// Data is the node's data folder, whose size the four-letter word dirs reports.
	Data string
	// DataLog is the folder of the write-ahead log, whose size the four-letter word dirs reports.
	// It is "" if the log is in the node's data folder.
	DataLog string
	// Audit, if not nil, receives a line for each change that a client requests.
	Audit io.Writer
	// UsesPrometheusNames makes mntr name the parts of a summary as ZooKeeper does when it has the
	// PrometheusMetricsProvider: fsynctime_sum in the place of sum_fsynctime.
	UsesPrometheusNames bool
	// DigestMismatches, if not nil, returns how often the node's data has differed from the leader's.
	DigestMismatches func() uint64
	// Limits bounds the resources that clients can use.
	Limits Limits
	// Log receives the port's log. If it is nil, nothing is logged.
	Log *slog.Logger
}

// Limits bounds the connections and the memory that clients can make a node hold. A field that is 0
// stands for its default. The names in parentheses are those of ZooKeeper's settings.
type Limits struct {
	// Packet is the maximum packet size in bytes (jute.maxbuffer).
	Packet int32
	// Connections is the maximum number of client connections with a session (maxCnxns). A few more
	// (SpareConnections) are accepted, but get no session.
	Connections int
	// PerAddress is the maximum number of connections from one IP address, or -1 for no limit
	// (maxClientCnxns).
	PerAddress int
	// Requests limits the requests in flight of all clients (globalOutstandingLimit). At the limit,
	// only a connection without a request in flight may submit another.
	Requests int
	// RequestBytes bounds the total size of the large requests that are read from sockets before
	// the node is ready for them.
	RequestBytes int
	// Unsent is the size, in bytes, of one client's queued responses above which its further
	// requests wait.
	Unsent int
	// Queue limits the total size, in bytes, of the responses that are queued for all clients.
	// Above it, further requests wait. The exception is a request whose response is small and would
	// be the only one queued for its client.
	Queue int
	// StallTimeout is how long a client may read nothing before it is disconnected, if other
	// clients are waiting for the memory that its queued responses take. If none is waiting, the
	// client's session timeout applies instead. A client that reads slowly has twice as long.
	StallTimeout time.Duration
}

// SpareConnections is how many client connections are accepted beyond the configured maximum. They
// get no session, but a health check by one of ZooKeeper's four-letter words is answered.
const SpareConnections = 32

// withDefaults returns the limits with each zero field replaced by its default.
func (l Limits) withDefaults() Limits {
	return Limits{
		Packet: cmp.Or(l.Packet, jute.DefaultMaxPacketBytes), Connections: cmp.Or(l.Connections, math.MaxUint16), PerAddress: cmp.Or(l.PerAddress, 60),
		Requests: cmp.Or(l.Requests, 1000), RequestBytes: cmp.Or(l.RequestBytes, tcp.DefaultMaxRequestBytes),
		Unsent: cmp.Or(l.Unsent, 256<<10), Queue: cmp.Or(l.Queue, 128<<20),
		StallTimeout: cmp.Or(l.StallTimeout, 2*time.Second),
	}
}

// A Port serves ZooKeeper's client protocol for one node. It outlives restarts of the node within
// one process; SetDriver connects it to the node after each start.
type Port struct {
	config Config
	log    *slog.Logger
	driver atomic.Pointer[tcp.Driver]
	stats  portStats
	// servingSince is when the server began to serve clients with a quorum, or nil before that.
	servingSince atomic.Pointer[time.Time]
	// nodeStats holds the statistics that do not concern clients.
	nodeStats nodeStats
	// stopped is closed when the port has closed all connections.
	stopped chan struct{}

	// drops counts the connections that the server has closed or refused, by reason.
	drops *dropCounters
	// expiries counts and logs the sessions that expire.
	expiries         eventCounter
	acceptErrors     *tcp.LimitedLog
	saslFailures     *tcp.LimitedLog
	earlyLogins      *tcp.LimitedLog
	auditErrors      *tcp.LimitedLog
	reconfigRefusals *tcp.LimitedLog
	// unauthenticatedLines limits the audit lines for requests that lack a required login, and anonymousLines
	// those for other failures of clients without any login.
	unauthenticatedLines, anonymousLines lineLimit

	// loginThrottle paces the input of connections without a session, and recordThrottle the TLS records of the
	// others.
	loginThrottle, recordThrottle *tcp.Throttle

	// inFlight is the number of requests that were passed to the node and are not yet answered.
	inFlight atomic.Int64
	// largeInFlight counts the bytes of the large requests in flight.
	largeInFlight budget
	// readSlots is a semaphore that bounds the number of large requests that are being read or wait
	// for the node.
	readSlots chan struct{}
	// multiSlots is a semaphore that bounds the number of long multis that are decoded and wait for the node.
	multiSlots chan struct{}
	// reconfigSlot is the one permit to check a membership change. It guards nextReconfig, the earliest time for that.
	reconfigSlot chan struct{}
	nextReconfig time.Time
	// packetBuffers holds the buffers for requests that do not fit into a connection's own.
	packetBuffers bufferpool.Pool
	// output counts the memory of all queued responses and watch events, including large responses
	// that several clients share.
	output budget
	// bodies holds the large responses that are being written, with equal ones stored only once.
	bodies sharedBodies
	// wordBodies is like bodies for the answers to four-letter words. It has a budget of its own, because
	// anybody can ask for those and read them slowly.
	wordBodies sharedBodies
	// encodingBuffer holds the one buffer in which large responses are encoded, so only one is
	// encoded at a time. Hundreds of goroutines that encoded at once would leave no processor for
	// the node's event loop.
	encodingBuffer chan []byte

	// statuses lets concurrent monitoring requests share one reading of the node's status.
	statuses metric.Coalescer[zookeeper.Status]
	// listings lets concurrent monitoring requests share one dump of the node's sessions and
	// watches.
	listings metric.Coalescer[listing]
	// nextStatus and nextListing are the earliest times for the next computation of statuses and of
	// listings. Only those computations use them.
	nextStatus, nextListing time.Time
	// wordAnswers lets concurrent requests for the same four-letter monitoring command, such as
	// "mntr", share one response.
	wordAnswers map[string]*metric.Coalescer[*sharedBody]

	mu    sync.Mutex
	conns map[*connection]struct{}
	// connsByAddress counts the connections from each IP address.
	connsByAddress map[string]int
	// sessionless holds the connections that have not requested a session or lack a required login,
	// the oldest first.
	sessionless list.List
	// handshakeBytes is the input of all unfinished TLS handshakes.
	handshakeBytes int
	// running counts the connections that have not released their resources yet, including those that are
	// no longer in conns. It is added to only while the port is not closed.
	running sync.WaitGroup
	// closed is true once Close was called, after which no connection is accepted.
	closed bool
}

// New returns a server for ZooKeeper's clients. It rejects sessions until SetDriver connects it to
// a running node. The caller must close it.
func New(config Config) *Port {
	config.Limits = config.Limits.withDefaults()
	if config.Log == nil {
		config.Log = slog.New(slog.DiscardHandler)
	}
	limits := &config.Limits
	p := &Port{
		config: config, log: config.Log, stopped: make(chan struct{}), conns: map[*connection]struct{}{}, connsByAddress: map[string]int{},
		drops:                newDropCounters(config.Log),
		expiries:             eventCounter{log: tcp.NewLimitedLog(config.Log, slog.LevelInfo, "a session expired", maxExpiryLines)},
		acceptErrors:         tcp.NewLimitedLog(config.Log, slog.LevelWarn, "no client's connection can be accepted", 1),
		saslFailures:         tcp.NewLimitedLog(config.Log, slog.LevelWarn, "a client's SASL login failed", maxDropLines),
		earlyLogins:          tcp.NewLimitedLog(config.Log, slog.LevelWarn, "a client's clock is ahead, so its login by Kerberos could be replayed after a restore", maxDropLines),
		auditErrors:          tcp.NewLimitedLog(config.Log, slog.LevelError, "the audit log cannot be written", 2),
		reconfigRefusals:     tcp.NewLimitedLog(config.Log, slog.LevelWarn, "a client cannot change the members", maxDropLines),
		unauthenticatedLines: lineLimit{burst: 30, interval: time.Minute},
		anonymousLines:       lineLimit{burst: 1000, interval: time.Second},
		loginThrottle:        tcp.NewThrottle(),
		recordThrottle:       tcp.NewThrottle(),
		largeInFlight:        budget{limit: int64(min(limits.RequestBytes, maxLargeInFlightBytes))},
		readSlots:            make(chan struct{}, max(minReadSlots, limits.RequestBytes/int(limits.Packet))),
		multiSlots:           make(chan struct{}, maxDecodedMultis),
		reconfigSlot:         make(chan struct{}, 1),
		output:               budget{limit: int64(limits.Queue)},
		encodingBuffer:       make(chan []byte, 1),
		wordAnswers:          map[string]*metric.Coalescer[*sharedBody]{},
	}
	p.bodies = sharedBodies{budget: &p.output, seed: maphash.MakeSeed(), byHash: map[uint64]*sharedBody{}}
	p.wordBodies = sharedBodies{budget: &budget{limit: int64(limits.Queue)}, seed: maphash.MakeSeed(), byHash: map[uint64]*sharedBody{}}
	p.encodingBuffer <- nil
	for word := range fourLetterWords {
		p.wordAnswers[word] = new(metric.Coalescer[*sharedBody])
	}
	for _, word := range config.Words {
		if word != "*" && fourLetterWords[word] == nil { // ZooKeeper accepts such a list too.
			p.log.Warn("an allowed four-letter word does not exist", "word", word, "hint", hint.For(word, slices.Sorted(maps.Keys(fourLetterWords))))
		}
	}
	go p.runHousekeeping()
	p.stats.startTime = time.Now()
	p.auditServer("serverStart", "success")
	return p
}

// SetDriver directs new connections to the given event loop. It must be called at each start or
// restart of the node.
func (p *Port) SetDriver(driver *tcp.Driver) { p.driver.Store(driver) }

// Transport says whether the clients of a listener use TLS.
type Transport uint8

// The ways in which a listener can use TLS. Unified is ZooKeeper's port unification, which is meant
// for the period in which clients migrate to TLS.
const (
	Plain   Transport = iota // No client uses TLS.
	Secure                   // All clients use TLS.
	Unified                  // Each client chooses.
)

// Serve accepts ZooKeeper clients until listener is closed, and then returns nil. transport says
// whether the clients use TLS.
func (p *Port) Serve(listener net.Listener, transport Transport) error {
	for pause := time.Duration(0); ; {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return nil
		} else if err != nil { // The process may be out of file descriptors.
			pause = min(max(2*pause, 5*time.Millisecond), time.Second)
			p.acceptErrors.Log("error", err)
			time.Sleep(pause)
			continue
		}
		pause = 0
		p.add(newConnection(p, conn), transport) // It reports a refusal itself.
	}
}

// Dial returns the client's end of an in-memory connection to the port. Unlike a socket it has no
// buffer, which lets tests control exactly what a client has read.
func (p *Port) Dial() (net.Conn, error) {
	here, there := net.Pipe()
	return here, p.add(newConnection(p, there), Plain)
}

// add starts serving a new connection from a ZooKeeper client. If the server cannot take the
// connection, add closes it and returns the reason.
func (p *Port) add(c *connection, transport Transport) error {
	displaced, err := p.register(c)
	if displaced != nil {
		displaced.close(errConnectionLimit)
	}
	if err != nil {
		c.close(err)
		return err
	}
	go c.run(transport)
	return nil
}

var (
	// errConnectionLimit is the reason for rejecting a client when the server has too many
	// connections in total.
	errConnectionLimit = newDropError(reasonConnectionLimit, "the limit is maxCnxns, or what the limit on open files allows (ulimit -n)")
	// errAddressLimit is the reason for rejecting a client whose IP address has too many
	// connections.
	errAddressLimit = newDropError(reasonAddressLimit, "the limit is maxClientCnxns")
)

// register counts the new client connection c against the limits on open connections. If the server
// is full, register evicts a connection without a session, so that idle connections and unauthenticated clients cannot
// lock out clients. It returns the evicted connection for the caller to close.
func (p *Port) register(c *connection) (displaced *connection, err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.closed {
		return nil, errStopped
	}
	if displaced, err = p.chooseVictim(c.address); err != nil {
		return nil, err
	}
	if displaced != nil {
		p.unregister(displaced)
	}
	p.running.Add(1)
	p.conns[c] = struct{}{}
	p.connsByAddress[c.address]++
	c.sessionless = p.sessionless.PushBack(c)
	return displaced, nil
}

// hasRoomForSession reports whether the limit on connections with a session allows one more. The caller
// holds p.mu.
func (p *Port) hasRoomForSession() bool {
	return len(p.conns)-p.sessionless.Len() < p.config.Limits.Connections
}

// checkSessionLimit returns the error that promote would return now.
func (p *Port) checkSessionLimit() error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if !p.hasRoomForSession() {
		return errConnectionLimit
	}
	return nil
}

// promote is called when a client has requested a session and has any login that is required. From then on
// its connection counts against the limit on connections with a session. promote returns an error if that
// limit has been reached.
func (p *Port) promote(c *connection) error {
	p.mu.Lock()
	defer p.mu.Unlock()
	if c.sessionless == nil || !p.hasRoomForSession() {
		return errConnectionLimit
	}
	p.sessionless.Remove(c.sessionless)
	c.sessionless = nil
	c.isPromoted = true
	return nil
}

// remove stops counting a client's connection against the limits on open connections.
func (p *Port) remove(c *connection) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.unregister(c)
}

// unregister stops counting a client's connection against the limits on open connections. It does
// nothing if the connection has already been evicted to make room for another. The caller holds
// p.mu.
func (p *Port) unregister(c *connection) {
	if _, counted := p.conns[c]; !counted {
		return
	}
	delete(p.conns, c)
	p.releaseHandshake(c)
	if p.connsByAddress[c.address]--; p.connsByAddress[c.address] == 0 {
		delete(p.connsByAddress, c.address)
	}
	if c.sessionless != nil {
		p.sessionless.Remove(c.sessionless)
		c.sessionless = nil
	}
}

// connections returns the open connections, in no particular order.
func (p *Port) connections() []*connection {
	p.mu.Lock()
	defer p.mu.Unlock()
	return slices.Collect(maps.Keys(p.conns))
}

// forEachConnection calls visit for each open client connection, the oldest first, with that
// connection's mutex held.
func (p *Port) forEachConnection(visit func(*connection)) {
	for _, c := range slices.SortedFunc(slices.Values(p.connections()), func(a, b *connection) int { return a.acceptedAt.Compare(b.acceptedAt) }) {
		c.mu.Lock()
		visit(c)
		c.mu.Unlock()
	}
}

// Close shuts down the port that serves ZooKeeper clients. It stops reading requests, waits until
// those in progress are answered or ctx ends, and closes all connections. Later connections are
// refused. If the node is stalled or a peer is silent, Close may return a few seconds after ctx has
// ended, when the inspections and reconfig checks that had begun have timed out.
func (p *Port) Close(ctx context.Context) {
	defer p.auditServer("serverStop", "invoked")
	defer p.auditOmissions(0)
	defer p.flushLogs()
	p.mu.Lock()
	if !p.closed {
		defer close(p.stopped)
	}
	p.closed = true
	p.mu.Unlock()
	for _, c := range p.connections() {
		c.socket.SetReadDeadline(time.Unix(1, 0)) // This ends the reader; see connection.run.
	}
	stop := context.AfterFunc(ctx, func() {
		for _, c := range p.connections() {
			c.close(errStopped)
		}
	})
	defer stop()
	p.running.Wait()
}

// outstanding returns the number of requests that were read from clients and are not yet answered.
func (p *Port) outstanding() (requests int) {
	for _, c := range p.connections() {
		c.mu.Lock()
		requests += len(c.pending)
		c.mu.Unlock()
	}
	return requests
}

// allVotersKnown reports whether every server knows the address of every node that would vote after
// a membership change. A server that did not could not follow that node.
//
// Any client can ask for this check, which connects to each peer. File descriptors are reserved for only one
// such connection per peer, and a node that runs out of them stops. So the checks take turns.
func (c *connection) allVotersKnown(change zookeeper.ReconfigRequest) bool {
	p := c.port
	c.mu.Lock()
	c.readSlot.release() // With a silent peer the queue is slow, and the large requests of others must not wait for it.
	c.mu.Unlock()
	turn := slot{semaphore: p.reconfigSlot}
	if !c.acquire(&turn) {
		return false
	}
	defer turn.release()
	var voters []protocols.NodeID
	if !p.inspectPaced(&p.nextReconfig, func(s inspectableServer) { voters = s.VotersToConfigure(change) }) {
		p.reconfigRefusals.Log("reason", "the node is too busy to check the change", "hint", "try again")
		return false
	}
	ctx, cancel := context.WithTimeout(context.Background(), inspectTimeout)
	defer cancel()
	node, unknownPeer := c.driver.FindMissingAddress(ctx, voters)
	if node != 0 {
		p.reconfigRefusals.Log("reason", fmt.Sprintf("node %d does not know the address of node %d", node, unknownPeer),
			"hint", "add it to that node's peers (server.N in a zoo.cfg), and then send that node SIGHUP")
	}
	return node == 0
}
