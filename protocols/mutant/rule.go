package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Step holds the arguments of one step of a mutated node.
type Step struct {
	*protocols.MutantNode
	// Now is the reading of the node's clock.
	Now time.Duration
	// Event is the event that Run passes to the correct node. A rule may replace it.
	Event protocols.Event
	// Out collects the effects of the step.
	Out *protocols.Effects
}

// Run lets the correct node make the step. It returns the effects that the node appended, which the
// rule may change in place.
func (s Step) Run() protocols.Effects {
	first := len(*s.Out)
	s.Inner.Step(s.Now, s.Event, s.Out)
	return (*s.Out)[first:]
}

// Around returns a rule that calls the given function in place of each step of a node of type N.
// The function usually calls Step.Run. Nodes of other types, such as a scenario's applications, run
// unchanged.
func Around[N protocols.Node](rule func(n N, s Step)) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		if n, ok := m.Inner.(N); ok {
			rule(n, Step{m, now, event, out})
		} else {
			m.Inner.Step(now, event, out)
		}
	}
}

// Before returns a rule that calls change before each step of a node of type N. The node receives
// the event that change returns; if that is nil, the event is dropped.
func Before[N protocols.Node](change func(n N, event protocols.Event) protocols.Event) protocols.MutantRule {
	return Around(func(n N, s Step) {
		if s.Event = change(n, s.Event); s.Event != nil {
			s.Run()
		}
	})
}

// AlterState returns a rule that modifies a node of type N before each step, for example to
// override a setting.
func AlterState[N protocols.Node](change func(n N)) protocols.MutantRule {
	return Before(func(n N, event protocols.Event) protocols.Event {
		change(n)
		return event
	})
}

// After returns a rule that calls change after each step of a node of type N. The function may
// modify the node and the effects of the step.
func After[N protocols.Node](change func(n N, event protocols.Event, effects *protocols.Effects)) protocols.MutantRule {
	return Around(func(n N, s Step) {
		first := len(*s.Out)
		effects := s.Run()
		change(n, s.Event, &effects)
		*s.Out = append((*s.Out)[:first], effects...)
	})
}

// IgnoreDiskLoss is a rule that hides from a node that its disk has been replaced, by resetting
// Disk.Serial to 0.
var IgnoreDiskLoss = Before(func(_ protocols.Node, event protocols.Event) protocols.Event {
	if recovered, boots := event.(protocols.Recovered); boots {
		recovered.Disk.Serial = 0
		return recovered
	}
	return event
})

// AlterReceived returns a rule that modifies every message of type M before the node receives it.
func AlterReceived[M any](change func(message *M)) protocols.MutantRule {
	return Before(func(_ protocols.Node, event protocols.Event) protocols.Event { return ForgeReceived(event, change) })
}

// ForgeReceived returns the event with its message modified by change, if it delivers a message of
// type M. It returns any other event unchanged.
func ForgeReceived[M any](event protocols.Event, change func(*M)) protocols.Event {
	if message, ok := ReceivedMessage[M](event); ok {
		change(&message)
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

// AlterSent returns a rule that modifies every message of type M that the node sends.
func AlterSent[M any](change func(message *M)) protocols.MutantRule {
	return After(func(_ protocols.Node, _ protocols.Event, effects *protocols.Effects) { ForgeSent(*effects, change) })
}

// ForgeSent applies change to every message of type M that the effects send.
func ForgeSent[M any](effects protocols.Effects, change func(*M)) {
	for i := range effects {
		send, _ := effects[i].(protocols.Send)
		if message, ok := send.Message.(M); ok {
			change(&message)
			effects[i] = protocols.Send{To: send.To, Message: message}
		}
	}
}

// RewriteWrites replaces the writes of every Persist among the effects with the result of change,
// which receives a copy of them.
func RewriteWrites(effects protocols.Effects, change func([]protocols.Write) []protocols.Write) {
	for i := range effects {
		if persist, ok := effects[i].(protocols.Persist); ok {
			persist.Writes = change(slices.Clone(persist.Writes))
			effects[i] = persist
		}
	}
}

// RewriteMeta applies change to the metadata of every SetMeta among the effects. It panics if the
// metadata is not of type M.
func RewriteMeta[M any](effects protocols.Effects, change func(*M)) {
	RewriteWrites(effects, func(writes []protocols.Write) []protocols.Write {
		for i := range writes {
			if set, ok := writes[i].(protocols.SetMeta); ok {
				meta := set.Meta.(M)
				change(&meta)
				writes[i] = protocols.SetMeta{Meta: meta}
			}
		}
		return writes
	})
}

// IsAppend reports whether a write is a protocols.Append.
func IsAppend(w protocols.Write) bool {
	_, ok := w.(protocols.Append)
	return ok
}

// OmitWrites removes the writes of type W. It is meant as an argument of RewriteWrites.
func OmitWrites[W protocols.Write](writes []protocols.Write) []protocols.Write {
	return slices.DeleteFunc(writes, func(w protocols.Write) bool {
		_, is := w.(W)
		return is
	})
}

// IgnoreFsyncErrors returns a rule under which a node of type N continues after a failed fsync, as
// PostgreSQL did before 2019. In every seventh Persist, the appended records are replaced on disk
// by the record lost. If counts is not nil, only Persists with a write that it matches are counted.
func IgnoreFsyncErrors[N protocols.Node](lost protocols.Record, counts func(protocols.Write) bool) protocols.MutantRule {
	const every = 7
	return Around(func(_ N, s Step) {
		RewriteWrites(s.Run(), func(writes []protocols.Write) []protocols.Write {
			if counts != nil && !slices.ContainsFunc(writes, counts) {
				return writes
			}
			s.Numbers[0]++ // Numbers[0] counts the Persists.
			for i := range writes {
				if s.Numbers[0]%every == 0 && IsAppend(writes[i]) {
					writes[i] = protocols.Append{Record: lost}
				}
			}
			return writes
		})
	})
}

// SkipFsync returns a rule that reports a Persist as complete at once if early selects its writes.
// It does not do so while the node is waiting for an earlier Persist.
func SkipFsync(early func(m *protocols.MutantNode, writes []protocols.Write) bool) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		switch e := event.(type) {
		case protocols.Recovered:
			m.Following, m.Forged, m.Honest, m.Done = false, 0, 0, 0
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
				if m.Honest > m.Done || !early(m, e.Writes) {
					m.Honest = e.Mark
					continue
				}
				m.Forged = e.Mark
				m.Inner.Step(now, protocols.Persisted{Mark: e.Mark}, out)
			}
		}
	}
}
