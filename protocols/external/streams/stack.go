// Package streams gives an external program connections that behave like TCP.
//
// A Stack is the part of one node's kernel that holds its listeners and connections. Stacks exchange
// Segments over the simulator's stream links, which already deliver in order and report breaks. A
// stack therefore needs no sequence numbers or timers; it adds ports, byte streams and flow
// control. No call blocks: one that would have to wait returns errno.Again.
package streams

import (
	"slices"
	"strconv"
	"strings"

	"quorumlab/protocols"
	"quorumlab/protocols/external/errno"
)

const (
	// BufferSize is the number of bytes that a program can write to a connection before the peer's
	// program has read any.
	BufferSize = 128 << 10
	// backlog is the number of connections that may wait to be accepted. Further ones are refused.
	backlog = 128
	// firstEphemeralPort is the lowest port that a stack assigns by itself.
	firstEphemeralPort = 32768
	// splitOdds is n if one in n segments is split in two, and one in n reads returns only a part.
	splitOdds = 8
)

// Address is one end of a connection.
type Address struct {
	// Node is the node.
	Node protocols.NodeID
	// Port is the port.
	Port uint16
}

// String returns the address with the node's IP address, such as "10.0.0.1:2888".
func (a Address) String() string { return ipAddress(a.Node) + ":" + strconv.Itoa(int(a.Port)) }

// ipAddress returns the IP address of a node.
func ipAddress(node protocols.NodeID) string {
	return "10.0." + strconv.Itoa(int(node>>8)) + "." + strconv.Itoa(int(node&0xff))
}

// Stack holds the listeners and connections of one process.
type Stack struct {
	self protocols.NodeID
	// names holds the names of all nodes in order of ID.
	names []string
	// random returns a random number below n.
	random    func(n int) int
	listeners map[uint16]*Listener
	// conns holds the connections that are neither closed nor reset.
	conns []*Conn
	// portsAssigned counts the ephemeral ports that have been tried.
	portsAssigned int
	outbox        []Outgoing
}

// NewStack returns the stack of a process that starts on the node self. names holds the names of
// all nodes in order of ID. random returns a number below n, and decides where streams are split.
func NewStack(self protocols.NodeID, names []string, random func(n int) int) *Stack {
	return &Stack{self: self, names: names, random: random, listeners: map[uint16]*Listener{}}
}

// resolve parses "HOST:PORT", where HOST is a node's name or IP address, or a name for the own node.
func (s *Stack) resolve(address string) (Address, errno.Code) {
	host, digits, _ := strings.Cut(address, ":")
	port, err := strconv.ParseUint(digits, 10, 16)
	if err != nil {
		return Address{}, errno.Invalid
	}
	for i, name := range s.names {
		if node := protocols.NodeID(i + 1); host == name || host == ipAddress(node) {
			return Address{node, uint16(port)}, errno.Success
		}
	}
	if slices.Contains([]string{"", "localhost", "127.0.0.1", "0.0.0.0"}, host) {
		return Address{s.self, uint16(port)}, errno.Success
	}
	return Address{}, errno.HostUnreachable
}

// freePort returns the next ephemeral port that is not in use. One exists, because a process has
// fewer descriptors than there are such ports.
func (s *Stack) freePort() uint16 {
	for {
		port := uint16(firstEphemeralPort + s.portsAssigned%firstEphemeralPort)
		s.portsAssigned++
		if s.listeners[port] == nil && !slices.ContainsFunc(s.conns, func(c *Conn) bool { return c.Local.Port == port }) {
			return port
		}
	}
}

// Listener accepts the connections to one port.
type Listener struct {
	// Local is the address at which the listener accepts connections.
	Local Address

	stack *Stack
	// waiting holds the established connections that the program has not accepted yet.
	waiting []*Conn
}

// Listen opens a port of the own node. Port 0 selects a free one.
func (s *Stack) Listen(address string) (*Listener, errno.Code) {
	local, code := s.resolve(address)
	switch {
	case code == errno.Invalid:
		return nil, code
	case local.Node != s.self:
		return nil, errno.AddressUnavailable
	case local.Port == 0:
		local.Port = s.freePort()
	case s.listeners[local.Port] != nil:
		return nil, errno.AddressInUse
	}
	s.listeners[local.Port] = &Listener{Local: local, stack: s}
	return s.listeners[local.Port], errno.Success
}

// CanAccept reports whether Accept would return a connection.
func (l *Listener) CanAccept() bool { return len(l.waiting) > 0 }

// Accept returns the oldest waiting connection.
func (l *Listener) Accept() (*Conn, errno.Code) {
	if !l.CanAccept() {
		return nil, errno.Again
	}
	c := l.waiting[0]
	l.waiting = l.waiting[1:]
	return c, errno.Success
}

// Close frees the port, and resets the connections that have not been accepted.
func (l *Listener) Close() {
	delete(l.stack.listeners, l.Local.Port)
	for _, c := range l.waiting {
		c.abort()
	}
}

// Dial begins to connect to an address. The first Read or Write that does not return errno.Again
// tells whether that has succeeded.
func (s *Stack) Dial(address string) (*Conn, errno.Code) {
	remote, code := s.resolve(address)
	if code != errno.Success {
		return nil, code
	}
	c := &Conn{Local: Address{s.self, s.freePort()}, Remote: remote, stack: s, isConnecting: true, credit: BufferSize}
	s.conns = append(s.conns, c)
	c.send(Segment{Kind: Connect})
	return c, errno.Success
}

// Receive handles a segment from a node.
func (s *Stack) Receive(from protocols.NodeID, segment Segment) {
	local, remote := Address{s.self, segment.ToPort}, Address{from, segment.FromPort}
	if at := slices.IndexFunc(s.conns, func(c *Conn) bool { return c.Local == local && c.Remote == remote }); at >= 0 {
		s.conns[at].receive(segment)
		return
	}
	c := &Conn{Local: local, Remote: remote, stack: s, credit: BufferSize}
	l := s.listeners[local.Port]
	switch {
	case segment.Kind == Connect && l != nil && len(l.waiting) < backlog:
		s.conns, l.waiting = append(s.conns, c), append(l.waiting, c)
		c.send(Segment{Kind: Accept})
	case segment.Kind == Connect, segment.Kind == Accept, segment.Kind == Data:
		c.send(Segment{Kind: Reset})
	}
}

// Disconnect resets all connections to a peer, because the link to it has broken. A dial tries once
// more, because the link may have broken before it began, as when the peer lost power and restarted.
func (s *Stack) Disconnect(peer protocols.NodeID) {
	for _, c := range slices.Clone(s.conns) {
		switch {
		case c.Remote.Node != peer:
		case c.isConnecting && !c.hasRedialed && !c.sentClose:
			c.hasRedialed = true
			c.send(Segment{Kind: Connect})
		default:
			c.receive(Segment{Kind: Reset})
		}
	}
}

// send delivers a segment at once if it is for the own node, and otherwise queues it. Consecutive
// writes to a connection share a segment.
func (s *Stack) send(to protocols.NodeID, segment Segment) {
	if to == s.self {
		s.Receive(to, segment)
		return
	}
	for i := len(s.outbox) - 1; i >= 0 && segment.Kind == Data; i-- {
		queued := &s.outbox[i].Segment
		if s.outbox[i].To == to && queued.Kind == Data && queued.FromPort == segment.FromPort && queued.ToPort == segment.ToPort {
			queued.Bytes = append(queued.Bytes, segment.Bytes...)
			return
		}
	}
	segment.Bytes = slices.Clone(segment.Bytes)
	s.outbox = append(s.outbox, Outgoing{to, segment})
}

// TakeOutbox returns the segments that are to be sent, in order, and forgets them. It splits some
// at a random byte, so that their parts arrive at different times or a crash comes between them.
func (s *Stack) TakeOutbox() []Outgoing {
	var taken []Outgoing
	for _, rest := range s.outbox {
		if all := rest.Segment.Bytes; len(all) > 0 {
			if length := s.drawLength(len(all)); length < len(all) {
				first := rest
				first.Segment.Bytes, rest.Segment.Bytes = all[:length], all[length:]
				taken = append(taken, first)
			}
		}
		taken = append(taken, rest)
	}
	s.outbox = s.outbox[:0]
	return taken
}

// drawLength usually returns available, which must be positive, and sometimes less, but at least 1.
func (s *Stack) drawLength(available int) int {
	if s.random(splitOdds) != 0 {
		return available
	}
	return 1 + s.random(available)
}
