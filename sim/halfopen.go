package sim

import (
	"quorumlab/network"
	"quorumlab/protocols"
)

// A node that loses power leaves its connections half open, and its peers are not told. A marker,
// the pseudo-packet that reports a broken connection, is put in flight to each peer at once. Its
// delivery is scheduled only when the peer has a way of finding out.

// cutPower breaks the connections of a node that is about to lose power. On each connection, a
// random number of the node's latest messages are lost, as if they had not left the machine yet.
func (s *Simulator) cutPower(node protocols.NodeID) {
	n := &s.World.Network
	if n.Kind != protocols.Stream || !s.World.machine(node).Up {
		return
	}
	s.cuttingPower = true
	for i := range s.World.Nodes {
		peer := protocols.NodeID(i + 1)
		if peer == node || !n.Connection(node, peer).Established {
			continue
		}
		l := s.link(node, peer)
		keep := network.Below(&l.random, uint64(n.InFlight(node, peer))+1)
		s.choose(Choice{Kind: Break, Node: node, Peer: peer, Keep: uint32(keep)})
	}
	s.cuttingPower = false
}

// isRefusalWithoutPower reports whether a call is the news of a crash that a machine without power cannot send.
func (s *Simulator) isRefusalWithoutPower(id uint64) bool {
	calls := s.World.Calls
	for i := len(calls) - 1; i >= 0; i-- {
		if calls[i].ID == id {
			return calls[i].Refusal == Crashed && s.nodes[calls[i].Node-1].hasNoPower
		}
	}
	return false
}

// detectHalfOpen checks whether a node has just sent a message on a half-open connection, one whose
// other end lost power without closing it. If so, it schedules the moment at which the sender
// learns that the connection is broken.
func (s *Simulator) detectHalfOpen() {
	for _, effect := range s.step.Effects {
		if send, is := effect.(protocols.Send); is {
			s.revealPowerLoss(send.To, s.step.Node)
			s.revealPowerLoss(s.step.Node, send.To)
		}
	}
}

// probeState tracks a half-open TCP connection, whose other end has lost power. It says whether the
// surviving node has sent anything to that peer since, because only by sending can the node
// discover that the connection is broken.
type probeState uint8

// These are the states of a half-open connection, as seen by a node whose peer has lost power.
const (
	// notProbed means that the node has sent nothing on the connection since its peer lost power.
	notProbed probeState = iota
	// probedDead means that the node has sent to a peer that is off or unreachable, and will time
	// out.
	probedDead
	// probedAlive means that the node has sent to a peer that has restarted and replies with a
	// reset.
	probedAlive
)

// revealPowerLoss simulates how a half-open TCP connection is detected. The node `victim` has lost
// power, and its peer `survivor` still considers their connection open. When either node sends to
// the other, revealPowerLoss schedules the moment at which the survivor learns that the connection
// is broken. It does nothing if there was no such power loss, or if the survivor already knows.
func (s *Simulator) revealPowerLoss(victim, survivor protocols.NodeID) {
	l, back := s.link(victim, survivor), s.link(survivor, victim)
	if l.powerLossMarker == 0 {
		return
	}
	choice := Choice{Kind: Deliver, Node: victim, Peer: survivor, ID: l.powerLossMarker}
	n := &s.World.Network
	_, waits := n.Link(victim, survivor).Index(l.powerLossMarker)
	alive := s.World.machine(victim).Up && n.Reachable(survivor, victim) && n.Reachable(victim, survivor)
	switch {
	case !waits: // The marker has already been delivered.
		l.powerLossMarker = 0
		s.halfOpen--
	case s.step.Node == victim: // The restarted node's new messages are queued behind the marker.
		s.schedule(s.World.Now, choice)
		l.powerLossMarker = 0
		s.halfOpen--
	case alive && l.probe != probedAlive:
		l.probe = probedAlive
		s.schedule(s.World.Now+back.conditions.Delay.Draw(&back.random)+l.conditions.Delay.Draw(&l.random), choice)
	case !alive && l.probe == notProbed:
		l.probe = probedDead
		s.schedule(s.World.Now+s.config.StreamTimeout, choice)
	}
}

// delayCrashNotice keeps a node from learning of a peer's crash while a partition separates them.
// next is a delivery that has become due. If next is the notification of such a crash,
// delayCrashNotice postpones it until the link heals or the connection times out, and returns true.
func (s *Simulator) delayCrashNotice(next *scheduledChoice) bool {
	c := next.choice
	l := s.link(c.Node, c.Peer)
	switch {
	case l.crashNotice != c.ID:
		return false
	case l.delayed || s.World.Network.Reachable(c.Node, c.Peer):
		l.crashNotice, l.delayed = 0, false
		return false
	}
	l.delayed = true
	s.schedule(next.at+s.config.StreamTimeout, c)
	return true
}

// rescheduleTimers recomputes when a node's timers will fire, just before the rate of its clock
// changes to the given drift. This is needed because a timer's remaining time is measured on that
// clock.
func (s *Simulator) rescheduleTimers(node protocols.NodeID, drift int64) {
	now, clock := s.World.Now, s.World.machine(node).Clock
	after := clock
	after.Drift = drift
	moved := false
	for i := range s.queue {
		d := &s.queue[i]
		if d.choice.Kind == Fire && d.choice.Node == node && d.at > now {
			d.at, moved = now+after.TimeToAdvance(clock.AdvanceIn(d.at-now)), true
		}
	}
	if moved {
		s.sortQueue()
	}
}
