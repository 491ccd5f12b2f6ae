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

// Mesh is the network between some nodes.
type Mesh struct {
	links  protocols.LinkKind
	ctx    context.Context // ends with the mesh
	cancel context.CancelFunc
	all    sync.WaitGroup

	mu      sync.Mutex
	targets map[protocols.NodeID]string
	ways    map[network.Pair]*way
	wires   map[*wire]struct{}
}

// way holds the state of one direction.
type way struct {
	address    string        // that the sender dials
	healed     chan struct{} // closed when the cut ends; nil if there is none
	flip       bool          // a bit of the next piece
	conditions network.Conditions
	// changed, if not nil, is closed when the conditions change.
	changed chan struct{}
	free    time.Time // when the link has transmitted all that it has taken
}

// wire is one connection from end to end. Its context ends when it is broken, or when one
// direction is over: data still waiting in the other has no receiver.
type wire struct {
	ctx      context.Context
	cancel   context.CancelFunc
	dialer   network.Pair // who dialed whom
	from, to net.Conn
}

// New opens a listener for each ordered pair of nodes, on the loopback interface, in front
// of the nodes' own addresses (host:port). Datagram links carry frames of package network;
// other links carry anything.
func New(links protocols.LinkKind, targets map[protocols.NodeID]string) (*Mesh, error) {
	m := &Mesh{links: links, targets: map[protocols.NodeID]string{}, ways: map[network.Pair]*way{}, wires: map[*wire]struct{}{}}
	m.ctx, m.cancel = context.WithCancel(context.Background())
	for id, address := range targets {
		if err := m.Add(id, address); err != nil {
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
			m.ways[pair] = &way{address: listener.Addr().String()}
			m.all.Go(func() { m.serve(pair, listener, target) })
		}
	}
	m.targets[id] = address
	return nil
}

// Address returns what one node has to dial to reach another, "" if there are no
// such nodes.
func (m *Mesh) Address(from, to protocols.NodeID) (address string) {
	m.change([]network.Pair{{From: from, To: to}}, func(w *way) { address = w.address })
	return address
}

// Cut holds up traffic in some directions. Here and below, directions that are not pairs of
// nodes are ignored.
func (m *Mesh) Cut(pairs ...network.Pair) {
	if len(pairs) > 0 {
		m.change(pairs, func(w *way) { w.healed = cmp.Or(w.healed, make(chan struct{})) })
	}
}

// Heal ends cuts: those of some directions, or all if none is given.
func (m *Mesh) Heal(pairs ...network.Pair) {
	m.change(pairs, func(w *way) {
		if w.healed != nil {
			close(w.healed)
		}
		w.healed = nil
	})
}

// Set gives some directions, or all if none is given, the conditions of a link. On a stream
// each piece that is read is a packet, and none overtakes another.
func (m *Mesh) Set(conditions network.Conditions, pairs ...network.Pair) {
	m.change(pairs, func(w *way) {
		if w.changed != nil {
			close(w.changed)
		}
		w.conditions, w.changed = conditions, nil
	})
}

// Corrupt flips one bit of the next piece in each direction.
func (m *Mesh) Corrupt(pairs ...network.Pair) { m.change(pairs, func(w *way) { w.flip = true }) }

// change calls a function for some directions, or for all if none is given.
func (m *Mesh) change(pairs []network.Pair, change func(*way)) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for pair, w := range m.ways {
		if len(pairs) == 0 || slices.Contains(pairs, pair) {
			change(w)
		}
	}
}

// Break closes all connections between two nodes, whoever dialed them. It returns how many
// there were.
func (m *Mesh) Break(a, b protocols.NodeID) (count int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	for w := range m.wires {
		if w.ctx.Err() == nil && (w.dialer == network.Pair{From: a, To: b} || w.dialer == network.Pair{From: b, To: a}) {
			w.cancel()
			reset(w.from, w.to)
			count++
		}
	}
	return count
}

// reset closes connections without the courtesies of TCP: what is in the sockets is lost.
func reset(conns ...net.Conn) {
	for _, conn := range conns {
		conn.(*net.TCPConn).SetLinger(0)
		conn.Close()
	}
}

// Close ends the mesh: nothing gets through any more.
func (m *Mesh) Close() {
	m.cancel()
	m.all.Wait()
}

// serve takes the connections of one pair, which lead to a target.
func (m *Mesh) serve(pair network.Pair, listener net.Listener, target string) {
	context.AfterFunc(m.ctx, func() { listener.Close() })
	for {
		if conn, err := listener.Accept(); err == nil {
			m.all.Go(func() { m.join(pair, conn, target) })
		} else if !tcp.Rest(m.ctx, 10*time.Millisecond) { // out of descriptors, say
			return
		}
	}
}

// join dials the target and carries bytes both ways until one end closes.
func (m *Mesh) join(pair network.Pair, from net.Conn, target string) {
	dialer := net.Dialer{Timeout: 5 * time.Second}
	to, err := dialer.DialContext(m.ctx, "tcp", target)
	if err != nil {
		reset(from) // as a port where nobody listens
		return
	}
	defer context.AfterFunc(m.ctx, func() { reset(from, to) })()
	w := &wire{dialer: pair, from: from, to: to}
	w.ctx, w.cancel = context.WithCancel(m.ctx)
	m.mu.Lock()
	m.wires[w] = struct{}{}
	m.mu.Unlock()
	carry := m.carryStream
	if m.links == protocols.Datagram {
		carry = m.carryPackets
	}
	var both sync.WaitGroup
	for direction, ends := range map[network.Pair][2]net.Conn{pair: {from, to}, {From: pair.To, To: pair.From}: {to, from}} {
		both.Go(func() {
			carry(w.ctx, direction, ends[0], ends[1])
			ends[1].Close() // the receiver learns of the end after all earlier data
			w.cancel()
		})
	}
	both.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	delete(m.wires, w)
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

// carryStream copies one direction until the sender has finished, or is gone. If it is the
// receiver that is gone, the sender learns of it from the return direction, as over a
// network: the receiver's earlier data is still on its way.
func (m *Mesh) carryStream(ctx context.Context, direction network.Pair, from, to net.Conn) {
	pieces := make(chan piece, underWay)
	go m.read(direction, from, pieces)
	for p := range pieces {
		if m.awaitMTU(ctx, direction, len(p.content)) && m.arrives(ctx, direction, p.due) {
			to.Write(p.content) // to nobody, if it fails
		}
	}
}

// read reads from a sender, and draws the fate of each piece.
func (m *Mesh) read(direction network.Pair, from net.Conn, pieces chan<- piece) {
	defer close(pieces)
	buffer := make([]byte, 64<<10)
	for {
		n, err := from.Read(buffer)
		fate := m.fate(direction, n)
		if fate.Corrupted {
			buffer[n/2] ^= 0x10
		}
		if pieces <- (piece{slices.Clone(buffer[:n]), time.Now().Add(fate.Delay)}); err != nil {
			return
		}
	}
}

// fate draws what happens to so many bytes in one direction. The delays include the time that
// the link is busy.
func (m *Mesh) fate(direction network.Pair, bytes int) network.Transit {
	m.mu.Lock()
	defer m.mu.Unlock()
	w, now := m.ways[direction], time.Now()
	fate := w.conditions.DrawTransit(chance{}, m.links)
	if w.flip && bytes > 0 {
		fate.Corrupted, w.flip = true, false
	}
	busy := max(0, w.free.Sub(now)) + w.conditions.Transmission(uint64(bytes))
	w.free, fate.Delay, fate.DuplicateDelay = now.Add(busy), fate.Delay+busy, fate.DuplicateDelay+busy
	return fate
}

// chance draws without a seed: no seed decides when each piece arrives either.
type chance struct{}

func (chance) Uint64() uint64 { return rand.Uint64() }

// arrives waits until a piece is due, and for as long as its direction is cut. It reports
// false if the context ends meanwhile.
func (m *Mesh) arrives(ctx context.Context, direction network.Pair, due time.Time) bool {
	if delay := time.Until(due); delay > 0 {
		tcp.Rest(ctx, delay)
	}
	for healed := m.cut(direction); healed != nil && ctx.Err() == nil; healed = m.cut(direction) {
		select {
		case <-healed:
		case <-ctx.Done():
		}
	}
	return ctx.Err() == nil
}

// cut returns a channel that is closed when a direction is healed, nil if it is not cut.
func (m *Mesh) cut(direction network.Pair) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	return m.ways[direction].healed
}

// packetOverhead is the size in bytes of the headers of IP and TCP.
const packetOverhead = 40

// exceedsMTU returns nil if so many bytes fit through a direction in one packet. Otherwise it returns
// a channel that is closed when the conditions of that direction change.
func (m *Mesh) exceedsMTU(direction network.Pair, bytes int) <-chan struct{} {
	m.mu.Lock()
	defer m.mu.Unlock()
	w := m.ways[direction]
	if w.conditions.MTU == 0 || uint64(bytes+packetOverhead) <= w.conditions.MTU {
		return nil
	}
	w.changed = cmp.Or(w.changed, make(chan struct{}))
	return w.changed
}

// awaitMTU holds up a stream for as long as its next piece is too large, as TCP does while it
// retransmits in vain. It reports false if the context ends meanwhile.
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
