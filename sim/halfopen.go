package sim

import (
	"quorumlab/network"
	"quorumlab/protocols"
)

// A node that loses power leaves its connections half open, and its peers are not told. The marker
// for each peer is put in flight at once, as after any break, but its delivery is scheduled only
// when the peer has a way of finding out.

// cutPower breaks the connections of a node that is about to lose power. On each connection, a
// random suffix of its messages is lost because it had not left the machine.
func (s *Simulator) cutPower(node protocols.NodeID) {
	n := &s.World.Network
	if n.Kind != protocols.Stream || !s.World.cell(node).Up {
		return
	}
	s.cutting = true
	for i := range s.World.Nodes {
		peer := protocols.NodeID(i + 1)
		if peer == node || !n.Connection(node, peer).Established {
			continue
		}
		l := s.link(node, peer)
		keep := network.Below(&l.random, uint64(n.InFlight(node, peer))+1)
		s.choose(Choice{Kind: Break, Node: node, Peer: peer, Keep: uint32(keep)})
	}
	s.cutting = false
}

// detectHalfOpen schedules the discovery of the half-open connections on which the last step sent a
// message.
func (s *Simulator) probe() {
	for _, effect := range s.step.Effects {
		if send, is := effect.(protocols.Send); is {
			s.reveal(send.To, s.step.Node)
			s.reveal(s.step.Node, send.To)
		}
	}
}

// probeState says how a node has used a half-open connection to a peer that lost power.
type probed uint8

const (
	notProbed   probed = iota
	probedDead         // It sent to a machine that is off, and will time out.
	probedAlive        // It sent to a machine that has restarted, which replies with a reset.
)

// revealPowerLoss schedules the marker on the link from a node that lost power to its peer, after
// one of the two has sent a message to the other.
func (s *Simulator) reveal(from, to protocols.NodeID) {
	l, back := s.link(from, to), s.link(to, from)
	if l.unheard == 0 {
		return
	}
	choice := Choice{Kind: Deliver, Node: from, Peer: to, ID: l.unheard}
	n := &s.World.Network
	_, waits := n.Link(from, to).Index(l.unheard)
	alive := s.World.cell(from).Up && n.Reachable(to, from) && n.Reachable(from, to)
	switch {
	case !waits: // The marker has already been delivered.
		l.unheard = 0
		s.halfOpen--
	case s.step.Node == from: // The restarted node's new messages are queued behind the marker.
		s.schedule(s.World.Now, choice)
		l.unheard = 0
		s.halfOpen--
	case alive && l.probed != probedAlive:
		l.probed = probedAlive
		s.schedule(s.World.Now+back.conditions.Delay.Draw(&back.random)+l.conditions.Delay.Draw(&l.random), choice)
	case !alive && l.probed == notProbed:
		l.probed = probedDead
		s.schedule(s.World.Now+s.config.StreamTimeout, choice)
	}
}

// delayCrashNotice keeps the marker that reports a node's crash from crossing a partition, and
// reports whether it delayed the marker. The peer then learns of the crash when the link heals or
// its own timeout expires.
func (s *Simulator) delayFarewell(next *due) bool {
	c := next.choice
	l := s.link(c.Node, c.Peer)
	switch {
	case l.farewell != c.ID:
		return false
	case l.delayed || s.World.Network.Reachable(c.Node, c.Peer):
		l.farewell, l.delayed = 0, false
		return false
	}
	l.delayed = true
	s.schedule(next.at+s.config.StreamTimeout, c)
	return true
}

// rescheduleTimers moves the timers of a node whose clock is about to get a new drift, because
// their remaining time is measured on that clock.
func (s *Simulator) redraw(node protocols.NodeID, drift int64) {
	now, clock := s.World.Now, s.World.cell(node).Clock
	after := clock
	after.Drift = drift
	moved := false
	for i := range s.queue {
		d := &s.queue[i]
		if d.choice.Kind == Fire && d.choice.Node == node && d.at > now {
			d.at, moved = now+after.Lasts(clock.Advances(d.at-now)), true
		}
	}
	if moved {
		s.sortQueue()
	}
}
