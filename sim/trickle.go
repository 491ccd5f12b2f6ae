package sim

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// A message is delivered whole, but on a link with a limited bandwidth its bytes arrive one segment after the other. A
// protocol that measures silence on bytes is told so (protocols.Receiving), as it is by a real server.

// segmentBytes is the size of an Ethernet frame's payload. Nothing smaller arrives in pieces.
const segmentBytes = 1500

// scheduleTrickle schedules the reports about a packet whose bytes arrive between the two times.
func (s *Simulator) scheduleTrickle(packet PacketRef, first, last time.Duration) {
	setup := s.World.setup
	if last-first <= setup.Tick/2 || !setup.Protocol.Timeouts.CountsBytes || int(max(packet.From, packet.To)) > setup.Servers() {
		return
	}
	interval := setup.Protocol.Timeouts.ReceivingInterval(setup.ParametersWith(s.World.edits[packet.To].Parameters), setup.Tick)
	interval = max(interval, s.link(packet.From, packet.To).conditions.Transmission(segmentBytes))
	for at := first + interval; at < last; at += interval {
		s.schedule(at, Choice{Kind: Trickle, Node: packet.From, Peer: packet.To, ID: packet.ID, Keep: uint32(interval.Milliseconds())})
	}
}

// admitTrickle reports whether the report c, which has become due, may happen. Only the scheduler knows of power losses, MTUs and
// holds. A link that has become faster has also moved its reports closer together than they claim.
func (s *Simulator) admitTrickle(c *Choice) bool {
	l, inFlight := s.link(c.Node, c.Peer), s.World.Network.Link(c.Node, c.Peer)
	at, found := inFlight.Index(c.ID)
	if !found || s.nodes[c.Node-1].hasNoPower || s.World.Now < l.nextTrickle {
		return false
	}
	if s.isReady(c.Peer) {
		l.nextTrickle = s.World.Now + time.Duration(c.Keep)*time.Millisecond
	}
	packet := &inFlight.Queue[at]
	isHeld := func(h hold) bool { return !h.fault.Copy && h.selects(protocols.MessageType(packet.Message)) }
	return !s.oversized(c.Node, c.Peer, packet) && !slices.ContainsFunc(l.holds, isHeld)
}

// trickle tells the receiver of the packet that c names that its bytes arrive, if they can.
func (w *World) trickle(c *Choice, step *Step) {
	receiver, inFlight := w.machine(c.Peer), w.Network.Link(c.Node, c.Peer)
	at, found := inFlight.Index(c.ID)
	isNext := found && (at == 0 || inFlight.Kind == protocols.Datagram)
	isListening := w.setup.Protocol.Timeouts.CountsBytes && receiver.Up && !receiver.Paused
	if step.Done = isNext && isListening && w.Network.Reachable(c.Node, c.Peer); step.Done {
		w.handle(receiver, protocols.Receiving{From: c.Node, Elapsed: time.Duration(c.Keep) * time.Millisecond}, step)
	}
}
