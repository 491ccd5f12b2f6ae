package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Step is a step that a mutant is asked to make.
type Step struct {
	*protocols.MutantNode
	Now   time.Duration
	Event protocols.Event
	Out   *protocols.Effects
}

// Take has the correct node make the step. It returns the new effects, to be changed in place.
func (s Step) Take() protocols.Effects {
	first := len(*s.Out)
	s.Inner.Step(s.Now, s.Event, s.Out)
	return (*s.Out)[first:]
}

// Around leaves each step of a node of type N to rule, which usually calls Take. Other nodes,
// such as the applications of a scenario, do not err.
func Around[N protocols.Node](rule func(n N, s Step)) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		if n, ok := m.Inner.(N); ok {
			rule(n, Step{m, now, event, out})
		} else {
			m.Inner.Step(now, event, out)
		}
	}
}

// Before changes a node of type N, or its input, before each step: the node gets the event
// that change returns, or none if that is nil.
func Before[N protocols.Node](change func(n N, event protocols.Event) protocols.Event) protocols.MutantRule {
	return Around(func(n N, s Step) {
		if s.Event = change(n, s.Event); s.Event != nil {
			s.Take()
		}
	})
}

// Alters changes a node of type N before each step: its settings.
func Alters[N protocols.Node](change func(n N)) protocols.MutantRule {
	return Before(func(n N, event protocols.Event) protocols.Event {
		change(n)
		return event
	})
}

// After changes a node of type N after each step, or the effects of that step.
func After[N protocols.Node](change func(n N, event protocols.Event, effects *protocols.Effects)) protocols.MutantRule {
	return Around(func(n N, s Step) {
		first := len(*s.Out)
		effects := s.Take()
		change(n, s.Event, &effects)
		*s.Out = append((*s.Out)[:first], effects...)
	})
}

// TakesDiskForNew treats every disk as the one that the cluster started with.
var TakesDiskForNew = Before(func(_ protocols.Node, event protocols.Event) protocols.Event {
	if recovered, boots := event.(protocols.Recovered); boots {
		recovered.Disk.Serial = 0
		return recovered
	}
	return event
})

// Hears forges the messages of type M that a node gets.
func Hears[M any](change func(message *M)) protocols.MutantRule {
	return Before(func(_ protocols.Node, event protocols.Event) protocols.Event { return ForgeReceived(event, change) })
}

// ForgeReceived returns an event with its message changed, if it delivers one of type M.
func ForgeReceived[M any](event protocols.Event, change func(*M)) protocols.Event {
	if message, ok := Gets[M](event); ok {
		change(&message)
		return protocols.Received{From: event.(protocols.Received).From, Message: message}
	}
	return event
}

// Gets returns the message that an event delivers, if it is of type M.
func Gets[M any](event protocols.Event) (message M, ok bool) {
	received, _ := event.(protocols.Received)
	message, ok = received.Message.(M)
	return message, ok
}

// Says forges the messages of type M that a node sends.
func Says[M any](change func(message *M)) protocols.MutantRule {
	return After(func(_ protocols.Node, _ protocols.Event, effects *protocols.Effects) { ForgeSent(*effects, change) })
}

// ForgeSent changes the messages of type M among effects.
func ForgeSent[M any](effects protocols.Effects, change func(*M)) {
	for i := range effects {
		send, _ := effects[i].(protocols.Send)
		if message, ok := send.Message.(M); ok {
			change(&message)
			effects[i] = protocols.Send{To: send.To, Message: message}
		}
	}
}

// Rewrite changes what the Persists among effects write. The writes are copies.
func Rewrite(effects protocols.Effects, change func([]protocols.Write) []protocols.Write) {
	for i := range effects {
		if persist, ok := effects[i].(protocols.Persist); ok {
			persist.Writes = change(slices.Clone(persist.Writes))
			effects[i] = persist
		}
	}
}

// RewriteMeta changes the metadata, of type M, that the Persists among effects write.
func RewriteMeta[M any](effects protocols.Effects, change func(*M)) {
	Rewrite(effects, func(writes []protocols.Write) []protocols.Write {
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

// IsAppend reports whether a write adds to the log.
func IsAppend(w protocols.Write) bool {
	_, ok := w.(protocols.Append)
	return ok
}

// Omits keeps writes of type W off the disk.
func Omits[W protocols.Write](writes []protocols.Write) []protocols.Write {
	return slices.DeleteFunc(writes, func(w protocols.Write) bool {
		_, is := w.(W)
		return is
	})
}

// LoseForces makes a node of type N continue after its disk fails to force the log: the
// records of one force in seven are replaced by lost, and the node has them only in memory.
// Unless counts is nil, only forces that write something it matches are counted.
func LoseForces[N protocols.Node](lost protocols.Record, counts func(protocols.Write) bool) protocols.MutantRule {
	const every = 7
	return Around(func(_ N, s Step) {
		Rewrite(s.Take(), func(writes []protocols.Write) []protocols.Write {
			if counts != nil && !slices.ContainsFunc(writes, counts) {
				return writes
			}
			s.Numbers[0]++ // counts the forces
			for i := range writes {
				if s.Numbers[0]%every == 0 && IsAppend(writes[i]) {
					writes[i] = protocols.Append{Record: lost}
				}
			}
			return writes
		})
	})
}

// Hasty tells a node at once that the writes which early selects are durable, unless it
// still waits for an earlier one.
func Hasty(early func(m *protocols.MutantNode, writes []protocols.Write) bool) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		switch e := event.(type) {
		case protocols.Recovered:
			m.Following, m.Forged, m.Honest, m.Done = false, 0, 0, 0
		case protocols.Persisted:
			m.Done = e.Mark
			if e.Mark <= m.Forged {
				return // the node knows it already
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
