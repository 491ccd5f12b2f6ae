package sim

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Choose makes a pending event c, such as the delivery of a message, happen at once instead of at
// its scheduled time. It reports whether that was possible. The event does not happen again at the
// scheduled time. If a node panics or is not deterministic, the error is a *Failure.
func (s *Simulator) Choose(c Choice) (done bool, err error) {
	defer s.recoverPanic(&err)
	if !s.World.Valid(c) {
		return false, nil
	}
	if c.Kind == Sync {
		c.ID = s.nodes[c.Node-1].fsyncs
	}
	s.step.Done = false
	s.choose(c)
	return s.step.Done, s.auditor.failure
}

// Handle gives a running node an event that nothing in the world has caused, such as a forged message. It is for tests,
// because a trace cannot replay the step. The error is that of Choose.
func (s *Simulator) Handle(id protocols.NodeID, event protocols.Event) (err error) {
	defer s.recoverPanic(&err)
	machine := s.World.machine(id)
	if s.auditor.copy = nil; s.Steps < s.config.AuditFirst {
		s.auditor.node, s.auditor.copy = id, s.World.setup.Codec.Clone(machine.Node).(protocols.Node)
	}
	s.step.reset()
	s.step.Number, s.step.Time, s.step.Done = s.Steps+1, s.World.Now, true
	s.World.handle(machine, event, &s.step)
	s.finish()
	return s.auditor.failure
}

// Submit makes an idle client start an extra operation now, besides those planned for it. The
// client tries the nodes in contacts, in order. The argument `number` identifies the operation
// among those of all clients. Submit panics if the client is busy or has planned operations left.
func (s *Simulator) Submit(id protocols.ClientID, contacts []protocols.NodeID, number int, command protocols.Command) {
	client := s.World.client(id)
	if client.Open || client.Next < len(client.Script) {
		panic("sim: Submit needs an idle client")
	}
	submission := Submission{Client: id, Contacts: contacts, Operation: Operation{Number: number, At: s.World.Now, Command: command}}
	s.externalChanges = append(s.externalChanges, ExternalChange{After: s.Steps, Submitted: &submission})
	s.World.submit(&submission)
	s.scheduleInvoke(client)
}

// Postpone delays the pending event c, such as a delivery, a timer or the end of an fsync. It
// returns false if c is not pending or the delay is not positive. On a TCP-like link, later packets
// wait for a postponed one.
func (s *Simulator) Postpone(c Choice, delay time.Duration) bool {
	if c.Kind == Sync && s.World.Valid(c) {
		c.ID = s.nodes[c.Node-1].fsyncs
	}
	if delay <= 0 {
		return false
	}
	if c.Kind == Expire && s.World.Valid(c) {
		if pending, queued := s.postponeTimeout(c, delay); !queued {
			return pending
		}
	}
	at := slices.IndexFunc(s.queue, func(d scheduledChoice) bool { return d.choice == c })
	if at < 0 || s.queue[at].at > Forever-delay {
		return false
	}
	s.queue[at].at += delay
	s.sortQueue()
	return true
}

// sortQueue restores the heap order of the simulator's event queue after the times of some events
// have changed.
func (s *Simulator) sortQueue() { // A sorted slice is a valid heap.
	slices.SortFunc(s.queue, func(a, b scheduledChoice) int {
		if a.before(&b) {
			return -1
		}
		return 1
	})
}
