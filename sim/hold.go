package sim

import (
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
)

// A held message stays in flight, as it would in the queue of a router or a proxy. Everything that
// can happen to a message in flight still applies to it: a broken stream loses it, the later
// messages of its stream wait behind it, and it is lost if it is released into a partition or to a
// node that is down. Simulator.Choose can deliver it by hand.

// hold is the effect of one HoldLinks fault on one link.
type hold struct {
	fault *Fault
	// taken counts the messages that the hold has kept back or copied.
	taken uint64
	// deliveries holds the deliveries that are kept back, in the order in which they became due.
	deliveries []Choice
	// began is the number of the step that started the hold.
	began uint64
	// copied holds the IDs of the datagrams that the hold has copied. It is nil unless the fault copies.
	copied map[uint64]bool
}

// heldCopy describes a datagram that a hold has made as a copy of another.
type heldCopy struct {
	// owner is the fault of that hold.
	owner *Fault
	// step is the number of the step that made the copy.
	step uint64
}

// holdLinks starts to hold messages, as the HoldLinks fault f says.
func (s *Simulator) holdLinks(f Fault) {
	if s.usedHolds == nil {
		s.usedHolds = map[string]bool{}
	}
	for _, pair := range f.Pairs {
		l, h := s.link(pair.From, pair.To), hold{fault: &f, began: s.Steps + 1}
		if f.Copy {
			h.copied = map[uint64]bool{}
		}
		if len(l.holds) == 0 {
			l.copies = map[uint64]heldCopy{} // Earlier copies mean nothing to later holds.
		}
		l.holds = append(l.holds, h)
	}
}

// releaseLinks ends the holds with the given name on the given links. The messages that they have
// kept back arrive now. It returns how many of them are still in flight.
func (s *Simulator) releaseLinks(name string, pairs []network.Pair) (released int) {
	for _, pair := range pairs {
		l, inFlight := s.link(pair.From, pair.To), s.World.Network.Link(pair.From, pair.To)
		l.holds = slices.DeleteFunc(l.holds, func(h hold) bool {
			if h.fault.Cut != name {
				return false
			}
			for _, delivery := range h.deliveries {
				s.schedule(s.World.Now, delivery)
				if at, found := inFlight.Index(delivery.ID); found && inFlight.Queue[at].Message != nil {
					released++
				}
			}
			return true
		})
	}
	return released
}

// Held reports whether a HoldLinks fault is in effect on the link from one node to another.
func (s *Simulator) Held(from, to protocols.NodeID) bool { return len(s.link(from, to).holds) > 0 }

// HasHeldMessage reports whether the HoldLinks fault with the given name (Fault.Cut) has kept back a
// message so far.
func (s *Simulator) HasHeldMessage(name string) bool { return s.usedHolds[name] }

// withhold sets aside the delivery c, which has become due, if a hold applies to its message. It
// reports whether it did. The notice that a stream has broken is held like a message, except by a
// hold of one type.
func (s *Simulator) withhold(c Choice) bool {
	l := s.link(c.Node, c.Peer)
	if len(l.holds) == 0 {
		return false
	}
	inFlight := s.World.Network.Link(c.Node, c.Peer)
	at, found := inFlight.Index(c.ID)
	if !found {
		return false
	}
	message, origin := inFlight.Queue[at].Message, l.copies[c.ID] // origin is zero unless the message is a copy.
	typeName := protocols.MessageType(message)
	for i := range l.holds {
		h := &l.holds[i]
		isKnownCopy := h.began < origin.step
		isSelected := !isKnownCopy && h.selects(typeName) && !h.copied[c.ID]
		if isSelected {
			h.taken++
		}
		if isSelected && h.fault.Copy {
			s.copyForHold(l, h, c)
		} else if isSelected || h.fault == origin.owner {
			h.deliveries = append(h.deliveries, c)
			if message != nil {
				s.usedHolds[h.fault.Cut] = true
			}
			return true
		}
	}
	return false
}

// selects reports whether the hold applies to one more message of the named type. The name is "" for
// the notice that a stream has broken.
func (h *hold) selects(typeName string) bool {
	f := h.fault
	return (f.Count == 0 || h.taken < f.Count) && (f.Message == "" || f.Message == typeName)
}

// copyForHold duplicates the datagram of the delivery c, so that the hold `owner` keeps the copy
// back. The other holds that are now on the link l ignore the copy.
func (s *Simulator) copyForHold(l *link, owner *hold, c Choice) {
	owner.copied[c.ID] = true
	if s.choose(c.withKind(Duplicate)); s.step.Done {
		l.copies[s.World.Network.LastID] = heldCopy{owner: owner.fault, step: s.Steps}
	}
}
