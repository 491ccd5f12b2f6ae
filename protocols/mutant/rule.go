package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Step holds the arguments of one call to the Step method of a node in which a bug is planted for
// mutation testing. The code that plants the bug may alter them before it passes them to the
// wrapped, correct node.
type Step struct {
	*protocols.MutantNode
	// Now is the reading of the node's clock.
	Now time.Duration
	// Event is the event that Run passes to the correct node. The code that plants the bug may
	// replace it.
	Event protocols.Event
	// Out collects the effects of the step.
	Out *protocols.Effects
}

// Run passes s.Event to the correct node, around which a deliberate bug is wrapped for mutation
// testing. It returns the node's outputs, such as messages and disk writes. The bug's code may
// change these outputs in place.
func (s Step) Run() protocols.Effects {
	first := len(*s.Out)
	s.Inner.Step(s.Now, s.Event, s.Out)
	return (*s.Out)[first:]
}

// Around plants a bug for mutation testing: whenever a node of type N is to handle an event,
// handler is called instead. handler usually calls Step.Run to let the node handle the event
// correctly. Nodes of other types run unchanged.
func Around[N protocols.Node](handler func(n N, s Step)) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		if n, ok := m.Inner.(N); ok {
			handler(n, Step{m, now, event, out})
		} else {
			m.Inner.Step(now, event, out)
		}
	}
}

// Before plants a bug for mutation testing: every event for a node of type N first goes through
// alter. The node receives the event that alter returns; if that is nil, the event is dropped.
func Before[N protocols.Node](alter func(n N, event protocols.Event) protocols.Event) protocols.MutantRule {
	return Around(func(n N, s Step) {
		s.Event = alter(n, s.Event)
		if s.Event != nil {
			s.Run()
		}
	})
}

// AlterState plants a bug for mutation testing: alter modifies a node of type N before each event
// that the node handles, for example to override a setting.
func AlterState[N protocols.Node](alter func(n N)) protocols.MutantRule {
	return Before(func(n N, event protocols.Event) protocols.Event {
		alter(n)
		return event
	})
}

// After plants a bug for mutation testing: alter is called each time a node of type N has handled
// an event. It may modify the node and the node's outputs (effects).
func After[N protocols.Node](alter func(n N, event protocols.Event, effects *protocols.Effects)) protocols.MutantRule {
	return Around(func(n N, s Step) {
		first := len(*s.Out)
		effects := s.Run()
		alter(n, s.Event, &effects)
		*s.Out = append((*s.Out)[:first], effects...)
	})
}

// IgnoreDiskLoss is a deliberate bug for mutation testing. A node normally learns at startup, from
// its disk's serial number, that the disk has been replaced. This bug resets that number, so that
// the node does not notice.
var IgnoreDiskLoss = Before(func(_ protocols.Node, event protocols.Event) protocols.Event {
	if recovered, boots := event.(protocols.Recovered); boots {
		recovered.Disk.Serial = 0
		return recovered
	}
	return event
})

// AlterReceived plants a bug by modifying every message of type M before the node receives it.
func AlterReceived[M any](alter func(message *M)) protocols.MutantRule {
	return Before(func(_ protocols.Node, event protocols.Event) protocols.Event { return ForgeReceived(event, alter) })
}

// ForgeReceived helps to plant bugs. If the event delivers a message of type M, it returns the
// event after the function alter has modified that message. It returns any other event unchanged.
func ForgeReceived[M any](event protocols.Event, alter func(*M)) protocols.Event {
	if message, ok := ReceivedMessage[M](event); ok {
		alter(&message)
		return protocols.Received{From: event.(protocols.Received).From, Message: message}
	}
	return event
}

// ReceivedMessage returns the message that an event delivers, and reports whether it is of type M.
func ReceivedMessage[M any](event protocols.Event) (message M, ok bool) {
	received, _ := event.(protocols.Received)
	message, ok = received.Message.(M)
	return message, ok
}

// AlterSent plants a bug by modifying every message of type M that the node sends.
func AlterSent[M any](alter func(message *M)) protocols.MutantRule {
	return After(func(_ protocols.Node, _ protocols.Event, effects *protocols.Effects) { ForgeSent(*effects, alter) })
}

// ForgeSent helps to plant bugs. It finds every outgoing message of type M in a node's outputs
// (effects), and calls the function alter to modify it in place.
func ForgeSent[M any](effects protocols.Effects, alter func(*M)) {
	for i := range effects {
		send, _ := effects[i].(protocols.Send)
		if message, ok := send.Message.(M); ok {
			alter(&message)
			effects[i] = protocols.Send{To: send.To, Message: message}
		}
	}
}

// RewriteWrites changes what a node writes to disk, to plant a bug. It replaces each batch of disk
// writes in effects, the node's outputs, by the result of calling alter on a copy of the batch.
func RewriteWrites(effects protocols.Effects, alter func([]protocols.Write) []protocols.Write) {
	for i := range effects {
		if persist, ok := effects[i].(protocols.Persist); ok {
			persist.Writes = alter(slices.Clone(persist.Writes))
			effects[i] = persist
		}
	}
}

// RewriteMeta helps to plant bugs. It finds every metadata record, such as a term and vote, among
// the disk writes in a node's outputs (effects), and calls the function alter to modify it. It
// panics if such a record is not of type M.
func RewriteMeta[M any](effects protocols.Effects, alter func(*M)) {
	RewriteWrites(effects, func(writes []protocols.Write) []protocols.Write {
		for i := range writes {
			if set, ok := writes[i].(protocols.SetMeta); ok {
				meta := set.Meta.(M)
				alter(&meta)
				writes[i] = protocols.SetMeta{Meta: meta}
			}
		}
		return writes
	})
}

// IsAppend reports whether a disk write appends a record to the log.
func IsAppend(w protocols.Write) bool {
	_, ok := w.(protocols.Append)
	return ok
}

// OmitWrites returns the disk writes without those of type W. Passing it to RewriteWrites plants a
// bug in which a node fails to persist something.
func OmitWrites[W protocols.Write](writes []protocols.Write) []protocols.Write {
	return slices.DeleteFunc(writes, func(w protocols.Write) bool {
		_, is := w.(W)
		return is
	})
}

// IgnoreFsyncErrors plants the bug that a node of type N continues after a failed fsync, as
// PostgreSQL did before 2019. To simulate the lost data, the log records in every seventh batch of
// disk writes are replaced by the given garbage record. If the function `filter` is not nil, only
// batches in which it accepts some write are counted.
func IgnoreFsyncErrors[N protocols.Node](garbage protocols.Record, filter func(protocols.Write) bool) protocols.MutantRule {
	const every = 7
	return Around(func(_ N, s Step) {
		RewriteWrites(s.Run(), func(writes []protocols.Write) []protocols.Write {
			if filter != nil && !slices.ContainsFunc(writes, filter) {
				return writes
			}
			s.Numbers[0]++ // Numbers[0] counts the Persists.
			for i := range writes {
				if s.Numbers[0]%every == 0 && IsAppend(writes[i]) {
					writes[i] = protocols.Append{Record: garbage}
				}
			}
			return writes
		})
	})
}

// SkipFsync returns a rule that plants a bug for mutation testing: the node does not wait for an
// fsync. If shouldSkip returns true for a batch of disk writes, the node is told at once that the
// batch is durable. Batches are not skipped while the node is still waiting for the fsync of an
// earlier one.
func SkipFsync(shouldSkip func(m *protocols.MutantNode, writes []protocols.Write) bool) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		switch e := event.(type) {
		case protocols.Recovered:
			m.Following = false
			m.Forged = 0
			m.Honest = 0
			m.Done = 0
		case protocols.Persisted:
			m.Done = e.Mark
			if e.Mark <= m.Forged {
				return // The node has already been told.
			}
		}
		seen := len(*out)
		m.Inner.Step(now, event, out)
		for ; seen < len(*out); seen++ {
			switch e := (*out)[seen].(type) {
			case protocols.Note:
				if e.Kind == protocols.Role {
					m.Following = e.Text == "following"
				}
			case protocols.Persist:
				if m.Honest > m.Done || !shouldSkip(m, e.Writes) {
					m.Honest = e.Mark
					continue
				}
				m.Forged = e.Mark
				m.Inner.Step(now, protocols.Persisted{Mark: e.Mark}, out)
			}
		}
	}
}
