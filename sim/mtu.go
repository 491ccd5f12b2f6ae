package sim

import (
	"quorumlab/network"
	"quorumlab/protocols"
)

// A link with an MTU (network.Conditions.MTU) is a black hole for larger messages. Like a
// partition, the limit takes effect when a message is due to arrive. A datagram is lost. On a
// stream the sender retransmits in vain, so the message blocks all later ones until the MTU is
// raised or the connection breaks after Config.StreamTimeout.

// oversized reports whether a packet in flight is a message that exceeds its link's MTU.
func (s *Simulator) oversized(from, to protocols.NodeID, packet *network.Packet) bool {
	mtu := s.link(from, to).conditions.MTU
	return mtu > 0 && !packet.Break && s.size(PacketRef{From: from, To: to, ID: packet.ID}) > mtu
}

// applyMTU reports whether the delivery c must not happen because the message exceeds the link's
// MTU. On a UDP-like link, it drops the message. On a TCP-like link the message blocks the
// connection, which is scheduled to break after a timeout.
func (s *Simulator) applyMTU(c Choice) bool {
	l := s.link(c.Node, c.Peer)
	if l.conditions.MTU == 0 {
		return false
	}
	inFlight := s.World.Network.Link(c.Node, c.Peer)
	at, found := inFlight.Index(c.ID)
	if !found {
		return false
	}
	if inFlight.Kind == protocols.Datagram {
		lost := s.oversized(c.Node, c.Peer, &inFlight.Queue[at])
		if lost {
			s.choose(c.withKind(Drop))
		}
		return lost
	}
	first := &inFlight.Queue[0]
	switch {
	case at > 0 && first.ID != l.blocked, !s.oversized(c.Node, c.Peer, first):
		return false
	case inFlight.Breaks > 0:
		// The connection has ended, so nobody retransmits the message any more.
		drop := Choice{Kind: Drop, Node: c.Node, Peer: c.Peer, ID: first.ID}
		s.choose(drop)
		s.advanceStream(&drop)
		return s.applyMTU(c)
	case first.ID != l.blocked:
		l.blocked, l.blockedBreak = first.ID, s.scheduled+1
		s.schedule(s.World.Now+s.config.StreamTimeout, Choice{Kind: Break, Node: c.Node, Peer: c.Peer})
	}
	return at == 0
}

// blockedTooLong reports whether a TCP-like connection must break now because a message larger than
// the MTU is stuck on it. The argument `next` is the event that has become due. The connection must
// break if that event is the timeout that began when the message got stuck, and the message is
// still stuck.
func (s *Simulator) blockedTooLong(next *scheduledChoice) bool {
	c := next.choice
	l, inFlight := s.link(c.Node, c.Peer), s.World.Network.Link(c.Node, c.Peer)
	_, waits := inFlight.Index(l.blocked)
	return l.blockedBreak == next.number && waits && inFlight.Breaks == 0 && s.oversized(c.Node, c.Peer, &inFlight.Queue[0])
}

// retransmit schedules another attempt to deliver a message that has blocked a connection by
// exceeding the MTU. It is called after the link's conditions have changed.
func (s *Simulator) retransmit(from, to protocols.NodeID) {
	l := s.link(from, to)
	if _, waits := s.World.Network.Link(from, to).Index(l.blocked); waits {
		s.schedule(s.World.Now+l.conditions.Delay.Draw(&l.random), Choice{Kind: Deliver, Node: from, Peer: to, ID: l.blocked})
	}
}
