package proxy

import (
	"cmp"
	"context"
	"fmt"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/network/tcp"
	"quorumlab/protocols"
)

// A Mesh is a TCP proxy between every two nodes of a cluster, whose links can be made to fail. It
// is safe for concurrent use.
type Mesh struct {
	kind protocols.LinkKind
	// ctx is canceled when the mesh is closed.
	ctx        context.Context
	cancel     context.CancelFunc
	goroutines sync.WaitGroup

	mu sync.Mutex
	// targets holds each node's own address, to which the proxy forwards.
	targets     map[protocols.NodeID]string
	links       map[network.Pair]*link
	connections map[*connection]struct{}
}

// link holds the state of one direction between two nodes, which all connections between them
// share.
type link struct {
	// address is the proxy's listening address that the sender dials to reach the receiver.
	address string
	// healed is a channel that is closed when the link, which is now cut, is restored. It is nil if
	// the link is not cut.
	healed chan struct{}
	// corruptNext is true if one bit is to be flipped in the next data that the proxy reads on this
	// link.
	corruptNext bool
	conditions  network.Conditions
	// changed, if not nil, is closed when the link's delay, loss or other conditions change.
	changed chan struct{}
	// busyUntil is when the link will have transmitted all data that it has accepted.
	busyUntil time.Time
}

// connection is one proxied TCP connection. Its context is canceled when it is reset, or when one
// of its directions has ended, because the data that waits in the other direction then has no
// receiver.
type connection struct {
	ctx    context.Context
	cancel context.CancelFunc
	// pair holds the node that dialed as From, and the node that it wanted to reach as To.
	pair network.Pair
	// from is the accepted connection, and to is the one that the proxy dialed.
	from, to net.Conn
}

// New returns a fault-injecting proxy between nodes. targets holds the address (host:port) at which
// each node listens. New opens a loopback listener for each ordered pair of nodes.
//
// If kind is protocols.Datagram, the nodes must send the length-prefixed frames of package network.
// Stream links may carry any bytes.
func New(kind protocols.LinkKind, targets map[protocols.NodeID]string) (*Mesh, error) {
	m := &Mesh{kind: kind, targets: map[protocols.NodeID]string{}, links: map[network.Pair]*link{}, connections: map[*connection]struct{}{}}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	for id, address := range targets {
		if err := m.Add(id, address); err != nil {
			m.Close()
			return nil, err
		}
	}
	return m, nil
}

// Add sets up TCP proxies in both directions between a new node and each node that was added
// before. address is the new node's own address, as host:port.
func (m *Mesh) Add(id protocols.NodeID, address string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for other, otherAddress := range m.targets {
		for pair, target := range map[network.Pair]string{{From: id, To: other}: otherAddress, {From: other, To: id}: address} {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return fmt.Errorf("proxy: %w", err)
			}
			m.links[pair] = &link{address: listener.Addr().String()}
			m.goroutines.Go(func() { m.acceptLoop(pair, listener, target) })
		}
	}
	m.targets[id] = address
	return nil
}

// Address returns the proxy's address that one node must dial to reach another. It returns "" if
// either node is unknown.
func (m *Mesh) Address(from, to protocols.NodeID) (address string) {
	m.forEachLink([]network.Pair{{From: from, To: to}}, func(w *link) { address = w.address })
	return address
}

// Cut blocks the traffic on the one-way links in pairs until Heal is called for them. It ignores a
// pair that names an unknown node.
func (m *Mesh) Cut(pairs ...network.Pair) {
	if len(pairs) > 0 {
		m.forEachLink(pairs, func(w *link) { w.healed = cmp.Or(w.healed, make(chan struct{})) })
	}
}

// Heal lets traffic flow again on the given one-way links, which a partition has cut. Without
// arguments it heals all links.
func (m *Mesh) Heal(pairs ...network.Pair) {
	m.forEachLink(pairs, func(w *link) {
		if w.healed != nil {
			close(w.healed)
		}
		w.healed = nil
	})
}

// Set gives the one-way links in pairs new conditions, such as delay and loss. If pairs is empty,
// it changes all links. On stream links, the conditions apply to each chunk of bytes that the proxy
// reads, and the chunks stay in order.
func (m *Mesh) Set(conditions network.Conditions, pairs ...network.Pair) {
	m.forEachLink(pairs, func(w *link) {
		if w.changed != nil {
			close(w.changed)
		}
		w.conditions, w.changed = conditions, nil
	})
}

// Corrupt flips one bit in the next data that the proxy forwards in each of the given directions.
func (m *Mesh) Corrupt(pairs ...network.Pair) {
	m.forEachLink(pairs, func(w *link) { w.corruptNext = true })
}

// forEachLink calls visit, with m.mu held, for the one-way link of each of pairs, or for all links
// if pairs is empty.
func (m *Mesh) forEachLink(pairs []network.Pair, visit func(*link)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for pair, w := range m.links {
		if len(pairs) == 0 || slices.Contains(pairs, pair) {
			visit(w)
		}
	}
}

// Break closes all connections between two nodes, whoever dialed them. It returns how many
// there were.
func (m *Mesh) Break(a, b protocols.NodeID) (count int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for w := range m.connections {
		if w.ctx.Err() == nil && (w.pair == network.Pair{From: a, To: b} || w.pair == network.Pair{From: b, To: a}) {
			w.cancel()
			reset(w.from, w.to)
			count++
		}
	}
	return count
}

// reset closes connections with a TCP RST, which discards the data in their socket buffers.
func reset(conns ...net.Conn) {
	for _, conn := range conns {
		conn.(*net.TCPConn).SetLinger(0)
		conn.Close()
	}
}

// Close shuts down the proxy between the nodes: it closes all listeners and connections, and waits
// for the proxy's goroutines.
func (m *Mesh) Close() {
	m.cancel()
	m.goroutines.Wait()
}

// acceptLoop accepts the connections that node pair.From dials to reach node pair.To. It forwards
// each to target, the address at which pair.To really listens.
func (m *Mesh) acceptLoop(pair network.Pair, listener net.Listener, target string) {
	context.AfterFunc(m.ctx, func() { listener.Close() })
	for {
		if conn, err := listener.Accept(); err == nil {
			m.goroutines.Go(func() { m.forward(pair, conn, target) })
		} else if !tcp.Sleep(m.ctx, 10*time.Millisecond) { // The process may be out of file descriptors.
			return
		}
	}
}

// forward proxies a connection that was accepted from node pair.From. It dials target, the real
// address of node pair.To, and copies data in both directions until one end closes.
func (m *Mesh) forward(pair network.Pair, from net.Conn, target string) {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	to, err := dialer.DialContext(m.ctx, "tcp", target)
	if err != nil {
		reset(from) // The dialer sees a reset, as from a closed port.
		return
	}
	defer context.AfterFunc(m.ctx, func() { reset(from, to) })()
	w := &connection{pair: pair, from: from, to: to}
	w.ctx, w.cancel = context.WithCancel(m.ctx)
	m.mu.Lock()
	m.connections[w] = struct{}{}
	m.mu.Unlock()
	carry := m.copyStream
	if m.kind == protocols.Datagram {
		carry = m.copyPackets
	}
	var both sync.WaitGroup
	for direction, ends := range map[network.Pair][2]net.Conn{pair: {from, to}, {From: pair.To, To: pair.From}: {to, from}} {
		both.Go(func() {
			carry(w.ctx, direction, ends[0], ends[1])
			ends[1].Close() // The receiver sees the end after all earlier data.
			w.cancel()
		})
	}
	both.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.connections, w)
}

// chunk is the data of one read from a sender, with the earliest time at which it may be delivered.
// The last chunk of a connection is empty, and stands for its end.
type chunk struct {
	content []byte
	due     time.Time
}

// maxChunksInFlight limits the data that the proxy between two nodes holds back in one direction of
// a connection. A chunk is the data that one read from the socket returned. Further data waits at
// the sender.
const maxChunksInFlight = 256

// copyStream copies one direction of a connection until the sender closes it. It ignores write
// errors: as on a real network, the sender learns that the receiver is gone from the opposite
// direction, after the receiver's earlier data.
func (m *Mesh) copyStream(ctx context.Context, direction network.Pair, from, to net.Conn) {
	chunks := make(chan chunk, maxChunksInFlight)
	go m.readChunks(direction, from, chunks)
	for p := range chunks {
		if m.awaitMTU(ctx, direction, len(p.content)) && m.awaitDelivery(ctx, direction, p.due) {
			to.Write(p.content) // If the receiver is gone, the data is discarded.
		}
	}
}

// readChunks reads from the proxied connection `from` until it ends, and sends each piece of data
// to the channel `chunks`. Each piece gets a random delay and is perhaps corrupted, according to
// the settings of the link that `direction` names.
func (m *Mesh) readChunks(direction network.Pair, from net.Conn, chunks chan<- chunk) {
	defer close(chunks)
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer[:m.chunkBytes(direction, len(buffer))])
		transit := m.drawTransit(direction, n)
		if transit.Corrupted {
			buffer[n/2] ^= 0x10
		}
		if chunks <- (chunk{slices.Clone(buffer[:n]), time.Now().Add(transit.Delay)}); err != nil {
			return
		}
	}
}

// chunkBytes returns how much of a stream may travel in one piece, up to limit. A thin link delivers steadily, and large
// pieces would look like silence in between.
func (m *Mesh) chunkBytes(direction network.Pair, limit int) int {
	const segmentBytes, chunksPerSecond = 1500, 50
	m.mu.Lock()
	defer m.mu.Unlock()
	conditions := &m.links[direction].conditions
	if conditions.Bandwidth == 0 || conditions.MTU > 0 { // An MTU applies to whole pieces.
		return limit
	}
	return int(min(max(conditions.Bandwidth/chunksPerSecond, segmentBytes), uint64(limit)))
}

// drawTransit decides at random whether a packet of the given size is lost, corrupted or duplicated
// on a one-way link, and how long it is delayed. The delay includes the time for which the link is
// still busy with earlier packets.
func (m *Mesh) drawTransit(direction network.Pair, bytes int) network.Transit {
	m.mu.Lock()
	defer m.mu.Unlock()
	w, now := m.links[direction], time.Now()
	transit := w.conditions.DrawTransit(unseededSource{}, m.kind)
	if w.corruptNext && bytes > 0 {
		transit.Corrupted, w.corruptNext = true, false
	}
	busy := max(0, w.busyUntil.Sub(now)) + w.conditions.Transmission(uint64(bytes))
	w.busyUntil, transit.Delay, transit.DuplicateDelay = now.Add(busy), transit.Delay+busy, transit.DuplicateDelay+busy
	return transit
}

// unseededSource is a source of random numbers without a seed. A seed would not make the timing of
// real connections reproducible.
type unseededSource struct{}

// Uint64 returns a random number.
func (unseededSource) Uint64() uint64 { return rand.Uint64() }

// awaitDelivery delays data that travels on a one-way link, which the argument `direction`
// identifies. It blocks until the time `due`, and then for as long as the link is cut. It returns
// false if ctx is canceled meanwhile.
func (m *Mesh) awaitDelivery(ctx context.Context, direction network.Pair, due time.Time) bool {
	if delay := time.Until(due); delay > 0 {
		tcp.Sleep(ctx, delay)
	}
	for healed := m.currentCut(direction); healed != nil && ctx.Err() == nil; healed = m.currentCut(direction) {
		select {
		case <-healed:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// currentCut returns a channel that is closed when the given one-way link is no longer cut. It
// returns nil if the link is not cut now.
func (m *Mesh) currentCut(direction network.Pair) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.links[direction].healed
}

// packetOverhead is the size in bytes of the headers of IP and TCP.
const packetOverhead = 40

// exceedsMTU returns nil if a payload of the given size fits the MTU of the given one-way link.
// Otherwise it returns a channel that is closed when that link's settings change, so that the
// caller can check again.
func (m *Mesh) exceedsMTU(direction network.Pair, bytes int) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	w := m.links[direction]
	if w.conditions.MTU == 0 || uint64(bytes+packetOverhead) <= w.conditions.MTU {
		return nil
	}
	w.changed = cmp.Or(w.changed, make(chan struct{}))
	return w.changed
}

// awaitMTU blocks for as long as data of the given size exceeds the MTU of the given one-way link,
// as TCP does while it retransmits in vain. It reports false if ctx is canceled meanwhile.
func (m *Mesh) awaitMTU(ctx context.Context, direction network.Pair, bytes int) bool {
	for changed := m.exceedsMTU(direction, bytes); changed != nil; changed = m.exceedsMTU(direction, bytes) {
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
	return true
}
