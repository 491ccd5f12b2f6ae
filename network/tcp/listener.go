package tcp

import (
	"bytes"
	"container/list"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/netip"
	"sync"
	"sync/atomic"
	"time"

	"quorumlab/network/internal/socketio"
)

// connectionList is a bounded set of connections, ordered from the first to be evicted to the last.
type connectionList struct {
	mu sync.Mutex
	// conns holds values of type net.Conn.
	conns list.List
	// protected holds the connections that count too, but are never evicted.
	protected map[*list.Element]bool
	// knownHosts, if not nil, returns the results of addressOf for the hosts that are expected to connect.
	knownHosts func() map[netip.Addr]bool
}

// chooseVictim returns the connection that must make room. A flood from many addresses has no busiest host,
// so all unknown hosts count as one before a known host loses a connection. The caller holds c.mu.
func (c *connectionList) chooseVictim() *list.Element {
	victim := FirstOfBusiestHost(&c.conns, remoteHost)
	if c.knownHosts == nil {
		return victim
	}
	known := c.knownHosts()
	knownHost := func(conn net.Conn) string {
		if host := remoteHost(conn); known[addressOf(host)] {
			return host
		}
		return ""
	}
	if knownHost(victim.Value.(net.Conn)) == "" {
		return victim
	}
	return firstOfBusiestNetwork(&c.conns, knownHost, 128) // Peers often share a network.
}

// add appends conn to the list and returns its element. It first closes and removes connections
// until fewer than maxConnections remain.
func (c *connectionList) add(conn net.Conn, maxConnections int) *list.Element {
	c.mu.Lock()
	defer c.mu.Unlock()
	for c.conns.Len()+len(c.protected) >= maxConnections {
		c.conns.Remove(c.chooseVictim()).(net.Conn).Close() // The goroutine that serves the connection gets an error.
	}
	return c.conns.PushBack(conn)
}

// protect exempts a connection from eviction, unless it is closed or maxProtected others are exempt.
func (c *connectionList) protect(element *list.Element, maxProtected int) {
	c.mu.Lock()
	defer c.mu.Unlock()
	before := c.conns.Len()
	if len(c.protected) < maxProtected {
		c.conns.Remove(element)
	}
	if c.conns.Len() < before {
		c.protected[element] = true
	}
}

// FirstOfBusiestHost returns the connection to close when there are too many: the first of the host that
// has the most at the front of the list. A flood thus displaces its own connections. The list holds values of
// type C, and must not be empty. host returns an IP address. A host can have all addresses of an IPv6 network,
// or share it with others, so the busiest network is chosen first, and then the busiest address in it.
func FirstOfBusiestHost[C any](connections *list.List, host func(C) string) *list.Element {
	return firstOfBusiestNetwork(connections, host, networkBits)
}

// firstOfBusiestNetwork is FirstOfBusiestHost for IPv6 networks whose prefixes have the given number of bits.
func firstOfBusiestNetwork[C any](connections *list.List, host func(C) string, bits int) *list.Element {
	const sample = 256 // This bounds the time that a flood costs.
	last := connections.Front()
	for range min(sample, connections.Len()) - 1 {
		last = last.Next()
	}
	type tally struct {
		connections, ofBusiestAddress int
		victim                        *list.Element
	}
	byAddress, byNetwork := map[netip.Addr]int{}, map[netip.Prefix]tally{}
	var busiest tally
	for e := last; e != nil; e = e.Prev() {
		address := addressOf(host(e.Value.(C)))
		byAddress[address]++
		network := byNetwork[networkOf(address, bits)]
		network.connections++
		if byAddress[address] >= network.ofBusiestAddress {
			network.ofBusiestAddress = byAddress[address]
			network.victim = e
		}
		byNetwork[networkOf(address, bits)] = network
		if network.connections >= busiest.connections {
			busiest = network
		}
	}
	return busiest.victim
}

// addressOf returns the IP address in host. All that have none get the zero value, and so count as one host.
func addressOf(host string) netip.Addr {
	address, _ := netip.ParseAddr(host)
	return address.Unmap().WithZone("")
}

// networkBits is the length of the prefix of IPv6 addresses that one host usually has all of.
const networkBits = 64

// networkOf returns an IPv4 address itself, and the first bits of an IPv6 address.
func networkOf(address netip.Addr, bits int) netip.Prefix {
	network, _ := address.Prefix(min(address.BitLen(), bits))
	return network
}

// remoteHost returns the IP address of a connection's other end.
func remoteHost(conn net.Conn) string {
	host, _, _ := net.SplitHostPort(conn.RemoteAddr().String())
	return host
}

// remove takes a connection out of the list. It does nothing if the connection was already evicted.
func (c *connectionList) remove(element *list.Element) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.conns.Remove(element)
	delete(c.protected, element)
}

// LimitListener returns a listener that keeps at most maxConnections connections open. A further
// connection closes the one that has been silent longest among those of the host with the most. So neither
// a flood nor idle connections lock out a client that sends its request right away.
func LimitListener(listener net.Listener, maxConnections int) *LimitedListener {
	return &LimitedListener{Listener: listener, maxConnections: maxConnections, open: connectionList{protected: map[*list.Element]bool{}}}
}

// LimitedListener is a listener that keeps a bounded number of connections open. To make room for a
// new one, it closes the one that has been silent longest.
type LimitedListener struct {
	net.Listener
	maxConnections int
	open           connectionList
}

// CloseConnections closes all open connections. Unlike the Close of a TLS connection on top of one, this
// never waits for a caller who reads nothing.
func (l *LimitedListener) CloseConnections() {
	l.open.mu.Lock()
	defer l.open.mu.Unlock()
	for element := l.open.conns.Front(); element != nil; element = element.Next() {
		element.Value.(net.Conn).Close()
	}
	for element := range l.open.protected {
		element.Value.(net.Conn).Close()
	}
}

// Accept implements net.Listener. It fails only when the listener is closed: after any other error,
// such as a lack of descriptors or of memory, it pauses and tries again.
func (l *LimitedListener) Accept() (net.Conn, error) {
	for pause := 5 * time.Millisecond; ; pause = min(2*pause, time.Second) {
		conn, err := l.Listener.Accept()
		if err == nil {
			socket, _ := findLayer[*net.TCPConn](conn)
			c := discardingConn{conn, socketio.LimitQueues(socket)}
			return &limitedConn{discardingConn: c, open: &l.open, element: l.open.add(c, l.maxConnections), maxProtected: l.maxConnections / 2}, nil
		} else if errors.Is(err, net.ErrClosed) {
			return nil, err
		}
		time.Sleep(pause)
	}
}

// discardingConn is a connection that leaves nothing in the kernel's memory when it is closed.
type discardingConn struct {
	net.Conn
	sendQueue socketio.SendQueue
}

// Close implements net.Conn.
func (c discardingConn) Close() error {
	c.sendQueue.DiscardBacklog()
	return c.Conn.Close()
}

// limitedConn is a connection from a listener that limits how many are open. At the limit, the
// listener closes the connection that has been silent for the longest time. Whenever a limitedConn
// receives data, it moves itself to the end of the listener's list of candidates for closing.
type limitedConn struct {
	discardingConn
	open    *connectionList
	element *list.Element
	// maxProtected is how many of the listener's connections Protect may exempt from eviction.
	maxProtected int
	// isDraining is true once Close has found a backlog.
	isDraining atomic.Bool
}

// Protect keeps a LimitListener from closing conn to make room, unless half of its connections are
// protected already, and exempts conn from the throttle of a ThrottleListener. It is for a client that has
// logged in. conn may use TLS on top of those listeners.
func Protect(conn net.Conn) {
	if limited, ok := findLayer[*limitedConn](conn); ok {
		limited.open.protect(limited.element, limited.maxProtected)
	}
	if throttled, ok := findLayer[*throttledConn](conn); ok {
		throttled.isExempt.Store(true)
	}
}

// findLayer returns conn or the connection below it that has the type C. A layer of another package reveals
// the one below it as tls.Conn does.
func findLayer[C net.Conn](conn net.Conn) (layer C, ok bool) {
	switch c := conn.(type) {
	case C:
		return c, true
	case interface{ NetConn() net.Conn }:
		return findLayer[C](c.NetConn())
	case *unifiedConn:
		return findLayer[C](c.Conn)
	case replayConn:
		return findLayer[C](c.Conn)
	case *limitedConn:
		return findLayer[C](c.Conn)
	case *throttledConn:
		return findLayer[C](c.Conn)
	}
	return layer, false
}

// Read implements net.Conn. It also marks the connection as recently active when data arrives. A
// listener with too many connections closes the one that has been silent longest.
func (c *limitedConn) Read(b []byte) (int, error) {
	n, err := c.Conn.Read(b)
	if n > 0 {
		c.open.mu.Lock()
		c.open.conns.MoveToBack(c.element)
		c.open.mu.Unlock()
	}
	return n, err
}

// Close implements net.Conn. A connection whose last bytes are still to be sent keeps its place for a
// while, but Close does not wait for that.
func (c *limitedConn) Close() error {
	if !c.sendQueue.HasBacklog() {
		return c.release()
	}
	if !c.isDraining.Swap(true) {
		go func() {
			c.sendQueue.Drain()
			c.release()
		}()
	}
	return c.SetDeadline(time.Unix(1, 0)) // This ends the calls that are in progress.
}

// release closes the connection and frees its place.
func (c *limitedConn) release() error {
	c.open.remove(c.element)
	return c.discardingConn.Close()
}

// UnifiedListener returns a listener whose clients choose whether they use TLS, which ZooKeeper
// calls port unification. The client must send first.
func UnifiedListener(listener net.Listener, config *tls.Config) net.Listener {
	return &unifiedListener{listener, config}
}

// unifiedListener accepts connections with and without TLS.
type unifiedListener struct {
	net.Listener
	config *tls.Config
}

// Accept implements net.Listener. It does not wait for the client's first bytes.
func (l *unifiedListener) Accept() (net.Conn, error) {
	conn, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	return &unifiedConn{Conn: conn, config: l.config}, nil
}

// unifiedConn is an incoming connection that uses TLS if its first bytes begin a TLS handshake.
type unifiedConn struct {
	net.Conn
	config *tls.Config
	// reader is nil until the first bytes have been read.
	reader io.Reader
	// secured is nil unless the connection has turned out to use TLS.
	secured atomic.Pointer[tls.Conn]
}

// tlsPrefix is the start of a TLS handshake: the type of its record, and the major version.
var tlsPrefix = []byte{0x16, 0x03}

// Read implements net.Conn.
func (c *unifiedConn) Read(b []byte) (int, error) {
	if c.reader == nil {
		first := make([]byte, len(tlsPrefix))
		if _, err := io.ReadFull(c.Conn, first); err != nil {
			return 0, err
		}
		c.reader = io.MultiReader(bytes.NewReader(first), c.Conn)
		if bytes.Equal(first, tlsPrefix) {
			c.secured.Store(tls.Server(replayConn{c.Conn, c.reader}, c.config))
			c.reader = c.secured.Load()
		}
	}
	return c.reader.Read(b)
}

// Write implements net.Conn.
func (c *unifiedConn) Write(b []byte) (int, error) { return c.outer().Write(b) }

// Close implements net.Conn.
func (c *unifiedConn) Close() error { return c.outer().Close() }

// outer returns the TLS connection if there is one, and otherwise the socket.
func (c *unifiedConn) outer() net.Conn {
	if secured := c.secured.Load(); secured != nil {
		return secured
	}
	return c.Conn
}

// replayConn is a connection whose reader repeats the bytes that were already taken from it.
type replayConn struct {
	net.Conn
	reader io.Reader
}

// Read implements net.Conn.
func (c replayConn) Read(b []byte) (int, error) { return c.reader.Read(b) }
