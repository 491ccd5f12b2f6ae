package sim

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
)

// Choose makes a choice now, out of turn: the caller decides, not the seed. Anything
// scheduled for the same event then has no effect. It reports whether the choice was
// enabled. A node that panics or is not deterministic causes an error of type *Failure.
func (s *Simulator) Choose(c Choice) (done bool, err error) {
	defer s.rescue(&err)
	if !s.World.Valid(c) {
		return false, nil
	}
	if c.Kind == Sync {
		c.ID = s.nodes[c.Node-1].forces
	}
	s.step.Done = false
	s.choose(c)
	return s.step.Done, s.auditor.failure
}

// Ask makes an idle client start an operation now, outside its script.
func (s *Simulator) Ask(id protocols.ClientID, contacts []protocols.NodeID, number int, command protocols.Command) {
	client := s.World.client(id)
	if client.Open || client.Next < len(client.Script) {
		panic("sim: a client that is busy is asked to ask")
	}
	asked := Asked{Client: id, Contacts: contacts, Operation: Operation{Number: number, At: s.World.Now, Command: command}}
	s.unseen = append(s.unseen, Unseen{After: s.Steps, Asked: &asked})
	s.World.entrust(&asked)
	s.scheduleInvoke(client)
}

// Hold holds back current and future packets on some links until they are released: they
// are not lost, and unlike with a cut, nothing breaks. Only Choose can still move them.
func (s *Simulator) Hold(pairs []network.Pair) {
	for _, pair := range pairs {
		s.link(pair.From, pair.To).held = true
	}
}

// Release ends Hold: packets that became due meanwhile arrive now.
func (s *Simulator) Release(pairs []network.Pair) {
	for _, pair := range pairs {
		l := s.link(pair.From, pair.To)
		l.held = false
		for _, d := range l.withheld {
			s.schedule(s.World.Now, d.choice)
		}
		l.withheld = nil
	}
}

// Held reports whether Hold is in force on a link.
func (s *Simulator) Held(from, to protocols.NodeID) bool { return s.link(from, to).held }

// withhold keeps back a delivery on a link that is held.
func (s *Simulator) withhold(next *due) bool {
	if next.choice.Kind != Deliver {
		return false
	}
	l := s.link(next.choice.Node, next.choice.Peer)
	if l.held {
		l.withheld = append(l.withheld, *next)
	}
	return l.held
}

// Postpone delays a scheduled choice by a positive duration: a delivery, a timer, the end
// of a force, or a client action. It reports whether the choice was scheduled. Later
// packets on a stream wait for it.
func (s *Simulator) Postpone(c Choice, by time.Duration) bool {
	if c.Kind == Sync && s.World.Valid(c) {
		c.ID = s.nodes[c.Node-1].forces
	}
	if by <= 0 {
		return false
	}
	if c.Kind == Expire && s.World.Valid(c) {
		if pending, queued := s.putOff(c, by); !queued {
			return pending
		}
	}
	at := slices.IndexFunc(s.queue, func(d due) bool { return d.choice == c })
	if at < 0 || s.queue[at].at > Forever-by {
		return false
	}
	s.queue[at].at += by
	s.sortQueue()
	return true
}

// sortQueue restores the heap order after times in the queue have changed.
func (s *Simulator) sortQueue() { // a sorted queue is a heap
	slices.SortFunc(s.queue, func(a, b due) int {
		if a.before(&b) {
			return -1
		}
		return 1
	})
}
