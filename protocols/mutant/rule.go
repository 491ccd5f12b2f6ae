package mutant

import (
	"slices"
	"time"

	"quorumlab/protocols"
)

// Step holds the arguments of one step of a node with a planted bug. The code that plants the bug
// may alter them before it runs the correct node.
type Step struct {
	*protocols.MutantNode
	// Now is the reading of the node's clock.
	Now time.Duration
	// Event is the event that Run passes to the correct node. A rule may replace it.
	Event protocols.Event
	// Out collects the effects of the step.
	Out *protocols.Effects
}

// Run lets the correct node handle the event. It returns the effects that the node produced, which
// the caller may change in place to plant a bug.
func (s Step) Run() protocols.Effects {
	first := len(*s.Out)
	s.Inner.Step(s.Now, s.Event, s.Out)
	return (*s.Out)[first:]
}

// Around plants a bug by calling the given function in place of each step of a node of type N. The
// function usually calls Step.Run to execute the correct step. Nodes of other types, such as a
// scenario's applications, run unchanged.
func Around[N protocols.Node](rule func(n N, s Step)) protocols.MutantRule {
	return func(m *protocols.MutantNode, now time.Duration, event protocols.Event, out *protocols.Effects) {
		if n, ok := m.Inner.(N); ok {
			rule(n, Step{m, now, event, out})
		} else {
			m.Inner.Step(now, event, out)
		}
	}
}

// Before plants a bug by calling the function change before each step of a node of type N. The node
// receives the event that the function returns; if that is nil, the event is dropped.
func Before[N protocols.Node](change func(n N, event protocols.Event) protocols.Event) protocols.MutantRule {
	return Around(func(n N, s Step) {
		if s.Event = change(n, s.Event); s.Event != nil {
			s.Run()
		}
	})
}

// AlterState plants a bug by modifying a node of type N before each of its steps, for example to
// override a setting.
func AlterState[N protocols.Node](change func(n N)) protocols.MutantRule {
	return Before(func(n N, event protocols.Event) protocols.Event {
		change(n)
		return event
	})
}

// After plants a bug by calling the function change after each step of a node of type N. The
// function may modify the node and the effects of the step.
func After[N protocols.Node](change func(n N, event protocols.Event, effects *protocols.Effects)) protocols.MutantRule {
	return Around(func(n N, s Step) {
		first := len(*s.Out)
		effects := s.Run()
		change(n, s.Event, &effects)
		*s.Out = append((*s.Out)[:first], effects...)
	})
}

// IgnoreDiskLoss plants a bug for mutation testing: it resets the disk's serial number at startup,
// so that the node does not notice that its disk has been replaced.
var IgnoreDiskLoss = Before(func(_ protocols.Node, event protocols.Event) protocols.Event {
	if recovered, boots := event.(protocols.Recovered); boots {
		recovered.Disk.Serial = 0
		return recovered
	}
	return event
})

// AlterReceived plants a bug by modifying every message of type M before the node receives it.
func AlterReceived[M any](change func(message *M)) protocols.MutantRule {
	return Before(func(_ protocols.Node, event protocols.Event) protocols.Event { return ForgeReceived(event, change) })
}

// ForgeReceived applies the function change to the message that an event delivers, if that message
// has type M, and returns the modified event. It returns any other event unchanged.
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

// AlterSent plants a bug by modifying every message of type M that the node sends.
func AlterSent[M any](change func(message *M)) protocols.MutantRule {
	return After(func(_ protocols.Node, _ protocols.Event, effects *protocols.Effects) { ForgeSent(*effects, change) })
}

// ForgeSent applies the function change, in place, to every message of type M that a node's effects
// send.
func ForgeSent[M any](effects protocols.Effects, change func(*M)) {
	for i := range effects {
		send, _ := effects[i].(protocols.Send)
		if message, ok := send.Message.(M); ok {
			change(&message)
			effects[i] = protocols.Send{To: send.To, Message: message}
		}
	}
}

// RewriteWrites alters what a node's step writes to disk. It passes a copy of each batch of disk
// writes among the effects to the function change, and uses the result instead.
func RewriteWrites(effects protocols.Effects, change func([]protocols.Write) []protocols.Write) {
	for i := range effects {
		if persist, ok := effects[i].(protocols.Persist); ok {
			persist.Writes = change(slices.Clone(persist.Writes))
			effects[i] = persist
		}
	}
}

// RewriteMeta applies the function change to every metadata record that the effects write to disk.
// It panics if such a record is not of type M.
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
// PostgreSQL did before 2019. In every seventh batch of disk writes, each appended log record is
// replaced by the first argument, which stands for lost data. If the second argument is not nil,
// only batches with a write that it accepts are counted.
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

// SkipFsync plants the bug that a node does not wait for an fsync: a batch of disk writes is
// reported as durable at once if the given function returns true for it. That does not happen while
// the node is waiting for an earlier batch.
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
