package proxy

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"math/rand/v2"
	"net"
	"slices"
	"sync"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Mesh is the network between some nodes.
type Mesh struct {
	targets map[protocols.NodeID]string
	carry   func(w *wire, direction network.Pair, from, to net.Conn)

	mu        sync.Mutex
	changed   sync.Cond // when directions change or the mesh ends
	ways      map[network.Pair]*way
	listeners map[network.Pair]net.Listener
	wires     map[*wire]struct{}
	closed    bool
	all       sync.WaitGroup
	ctx       context.Context
	cancel    context.CancelFunc
}

// way holds the state of one direction.
type way struct {
	cut        bool
	flip       bool // a bit of the next piece
	conditions network.Conditions
	free       time.Time // when the link has transmitted all that it has taken
}

// transmitted returns how long a link takes to transmit this many more bytes.
func (w *way) transmitted(bytes int) time.Duration {
	now := time.Now()
	if w.free.Before(now) {
		w.free = now
	}
	w.free = w.free.Add(w.conditions.Transmission(uint64(bytes)))
	return w.free.Sub(now)
}

// wire is one connection from end to end.
type wire struct {
	dialer   network.Pair // who dialed whom
	from, to net.Conn
	broken   bool
}

// New opens a listener for each ordered pair of nodes, on the loopback interface, in front
// of the nodes' own addresses (host:port). Datagram links carry frames of package network;
// other links carry anything.
func New(links protocols.LinkKind, targets map[protocols.NodeID]string) (*Mesh, error) {
	m := &Mesh{
		targets: map[protocols.NodeID]string{}, ways: map[network.Pair]*way{},
		listeners: map[network.Pair]net.Listener{}, wires: map[*wire]struct{}{},
	}
	m.changed.L = &m.mu
	if m.carry = m.carryStream; links == protocols.Datagram {
		m.carry = m.carryPackets
	}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	for _, id := range slices.Sorted(maps.Keys(targets)) {
		if err := m.Add(id, targets[id]); err != nil {
			m.Close()
			return nil, err
		}
	}
	return m, nil
}

// Add joins a node, which has an address (host:port), with all others.
func (m *Mesh) Add(id protocols.NodeID, address string) error {
	m.mu.Lock()
	defer m.mu.Unlock()
	for other, there := range m.targets {
		for pair, target := range map[network.Pair]string{{From: id, To: other}: there, {From: other, To: id}: address} {
			listener, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				return fmt.Errorf("proxy: %w", err)
			}
			m.listeners[pair], m.ways[pair] = listener, &way{}
			m.all.Go(func() { m.serve(pair, listener, target) })
		}
	}
	m.targets[id] = address
	return nil
}

// Address returns what one node has to dial to reach another, "" if there are no
// such nodes.
func (m *Mesh) Address(from, to protocols.NodeID) string {
	m.mu.Lock()
	defer m.mu.Unlock()
	listener := m.listeners[network.Pair{From: from, To: to}]
	if listener == nil {
		return ""
	}
	return listener.Addr().String()
}

// Cut holds up traffic in some directions. Directions that are not pairs of nodes are
// ignored.
func (m *Mesh) Cut(pairs ...network.Pair) { m.change(pairs, func(w *way) { w.cut = true }) }

// Heal ends cuts: those of some directions, or all if none is given.
func (m *Mesh) Heal(pairs ...network.Pair) { m.change(m.orAll(pairs), func(w *way) { w.cut = false }) }

// Set gives some directions, or all if none is given, the conditions of a stream. Each
// piece that is read is a packet; none overtakes another.
func (m *Mesh) Set(conditions network.Conditions, pairs ...network.Pair) {
	m.change(m.orAll(pairs), func(w *way) { w.conditions = conditions })
}

// Corrupt flips one bit of the next piece that goes one way.
func (m *Mesh) Corrupt(pair network.Pair) {
	m.change([]network.Pair{pair}, func(w *way) { w.flip = true })
}

func (m *Mesh) orAll(pairs []network.Pair) []network.Pair {
	if len(pairs) == 0 {
		return slices.Collect(maps.Keys(m.ways))
	}
	return pairs
}

func (m *Mesh) change(pairs []network.Pair, change func(*way)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, pair := range pairs {
		if w := m.ways[pair]; w != nil {
			change(w)
		}
	}
	m.changed.Broadcast()
}

// Break closes all connections between two nodes, whoever dialed them, without the
// courtesies of TCP: what is in the sockets is lost. It returns how many there were.
func (m *Mesh) Break(a, b protocols.NodeID) int {
	m.mu.Lock()
	defer m.mu.Unlock()
	count := 0
	for w := range m.wires {
		if (w.dialer == network.Pair{From: a, To: b} || w.dialer == network.Pair{From: b, To: a}) {
			m.breakWire(w)
			count++
		}
	}
	return count
}

// breakWire closes both ends; m.mu is held.
func (m *Mesh) breakWire(w *wire) {
	w.broken = true
	delete(m.wires, w)
	for _, conn := range []net.Conn{w.from, w.to} {
		if tcp, ok := conn.(*net.TCPConn); ok {
			tcp.SetLinger(0)
		}
		conn.Close()
	}
	m.changed.Broadcast()
}

// Close ends the mesh: nothing gets through any more.
func (m *Mesh) Close() {
	m.cancel()
	m.mu.Lock()
	m.closed = true
	for _, listener := range m.listeners {
		listener.Close()
	}
	for w := range m.wires {
		m.breakWire(w)
	}
	m.changed.Broadcast()
	m.mu.Unlock()
	m.all.Wait()
}

// serve takes the connections of one pair, which lead to a target.
func (m *Mesh) serve(pair network.Pair, listener net.Listener, target string) {
	for {
		conn, err := listener.Accept()
		if errors.Is(err, net.ErrClosed) {
			return
		}
		if err != nil { // out of descriptors, say
			select {
			case <-m.ctx.Done():
				return
			case <-time.After(10 * time.Millisecond):
				continue
			}
		}
		m.all.Go(func() { m.join(pair, conn, target) })
	}
}

// join dials the target and carries bytes both ways until one end closes.
func (m *Mesh) join(pair network.Pair, from net.Conn, target string) {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	to, err := dialer.DialContext(m.ctx, "tcp", target)
	if err != nil {
		if tcp, ok := from.(*net.TCPConn); ok {
			tcp.SetLinger(0) // as a port where nobody listens
		}
		from.Close()
		return
	}
	w := &wire{dialer: pair, from: from, to: to}
	m.mu.Lock()
	if m.closed {
		m.breakWire(w)
		m.mu.Unlock()
		return
	}
	m.wires[w] = struct{}{}
	m.mu.Unlock()
	var there sync.WaitGroup
	there.Go(func() { m.carry(w, pair, from, to) })
	m.carry(w, network.Pair{From: pair.To, To: pair.From}, to, from)
	there.Wait()
	from.Close()
	to.Close()
}

// end releases a wire once one direction is over: data still waiting in the other has no
// receiver.
func (m *Mesh) end(w *wire) {
	m.mu.Lock()
	defer m.mu.Unlock()
	w.broken = true
	delete(m.wires, w)
	m.changed.Broadcast()
}

// piece is the data from one read, and its earliest arrival time at the other end. The last
// has no content: the sender has finished, or is gone.
type piece struct {
	content []byte
	due     time.Time
}

// underWay is how many pieces may be in flight in one direction of a wire. Further data
// waits at the sender.
const underWay = 256

// carryStream copies one direction. When the sender has finished, or is gone, the receiver
// learns of it after all earlier data has passed. If it is the receiver that is gone, the
// sender learns of it from the return direction, as over a network: the receiver's earlier
// data is still on its way.
func (m *Mesh) carryStream(w *wire, direction network.Pair, from, to net.Conn) {
	defer m.end(w)
	pieces := make(chan piece, underWay)
	go m.read(direction, from, pieces)
	for p := range pieces {
		if !m.arrives(w, direction, p.due) {
			from.Close()
			for range pieces { // lets go of the reader
			}
			return
		}
		to.Write(p.content) // to nobody, if it fails
	}
	to.Close()
}

// read reads from a sender, and draws the fate of each piece.
func (m *Mesh) read(direction network.Pair, from net.Conn, pieces chan<- piece) {
	defer close(pieces)
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		content := slices.Clone(buffer[:n])
		due := time.Now().Add(m.befalls(direction, content))
		if n > 0 {
			pieces <- piece{content, due}
		}
		if err != nil {
			pieces <- piece{nil, due}
			return
		}
	}
}

// befalls draws the fate of a piece in one direction, and returns its delay.
func (m *Mesh) befalls(direction network.Pair, content []byte) time.Duration {
	m.mu.Lock()
	defer m.mu.Unlock()
	state := m.ways[direction]
	fate := state.conditions.Fate(chance{}, protocols.Stream)
	if len(content) > 0 && (fate.Corrupted || state.flip) {
		content[len(content)/2] ^= 0x10
		state.flip = false
	}
	return fate.Delay + state.transmitted(len(content))
}

// arrives waits until a piece is due, and for as long as its direction is cut. It reports
// false if the wire is broken meanwhile.
func (m *Mesh) arrives(w *wire, direction network.Pair, due time.Time) bool {
	if delay := time.Until(due); delay > 0 && !m.wait(delay) {
		return false
	}
	m.mu.Lock()
	defer m.mu.Unlock()
	for m.ways[direction].cut && !w.broken && !m.closed {
		m.changed.Wait()
	}
	return !w.broken && !m.closed
}

// chance draws without a seed: no seed decides when each piece arrives either.
type chance struct{}

func (chance) Uint64() uint64 { return rand.Uint64() }

// wait lets time pass, and reports false if the mesh ends first.
func (m *Mesh) wait(d time.Duration) bool {
	select {
	case <-time.After(d):
		return true
	case <-m.ctx.Done():
		return false
	}
}
