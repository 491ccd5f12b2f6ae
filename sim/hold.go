package sim

import (
	"reflect"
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
	// isCopy has an entry for each datagram that the hold has copied (false), and for each copy
	// (true).
	isCopy map[uint64]bool
}

// holdLinks starts to hold messages, as the HoldLinks fault f says.
func (s *Simulator) holdLinks(f Fault) {
	for _, pair := range f.Pairs {
		l := s.link(pair.From, pair.To)
		l.holds = append(l.holds, hold{fault: &f, isCopy: map[uint64]bool{}})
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

// withhold sets aside the delivery c, which has become due, if a hold applies to its message. It
// reports whether it did. The notice that a stream has broken is held like a message, except by a
// hold of one type.
func (s *Simulator) withhold(c Choice) bool {
	holds := s.link(c.Node, c.Peer).holds
	if len(holds) == 0 {
		return false
	}
	inFlight := s.World.Network.Link(c.Node, c.Peer)
	at, found := inFlight.Index(c.ID)
	if !found {
		return false
	}
	message := inFlight.Queue[at].Message
	for i := range holds {
		h := &holds[i]
		isCopy, isKnown := h.isCopy[c.ID]
		isSelected := !isKnown && h.selects(message)
		if isSelected {
			h.taken++
		}
		if isSelected && h.fault.Copy {
			s.copyForHold(holds, h, c)
		} else if isSelected || isCopy {
			h.deliveries = append(h.deliveries, c)
			return true
		}
	}
	return false
}

// selects reports whether the hold applies to one more message, which is nil for the notice that a
// stream has broken.
func (h *hold) selects(message protocols.Message) bool {
	f := h.fault
	return (f.Count == 0 || h.taken < f.Count) && (f.Message == "" || message != nil && reflect.TypeOf(message).Name() == f.Message)
}

// copyForHold duplicates the datagram of the delivery c, so that the hold `owner` keeps the copy
// back. The link's other holds ignore the copy.
func (s *Simulator) copyForHold(holds []hold, owner *hold, c Choice) {
	owner.isCopy[c.ID] = false
	if s.choose(c.withKind(Duplicate)); !s.step.Done {
		return
	}
	for i := range holds {
		holds[i].isCopy[s.World.Network.LastID] = &holds[i] == owner
	}
}
