package nodes

import (
	"slices"

	"quorumlab/protocols"
)

// What is left out, and why it may be.
//
// Prompt calls. Linearizability is harder to satisfy when an operation takes less time:
// there is less room for others between its beginning and its end. So if any run violates
// it, so does one in which each request arrives as soon as its client begins, and each
// answer as soon as it is given; the nodes behave the same. (A client that may give up is
// different: its request begins at once, but may arrive late.) There are fewer client
// histories, but the same verdicts.
//
// Effectless datagrams. A state with a datagram in flight can do everything the state
// without it can, because a datagram need never arrive. So if its delivery changes nothing
// else, the resulting state shows nothing new. Delivery is tried again when the node has
// changed. For the same reason, datagrams are lost only to let timers fire when nothing
// else can happen.
//
// Prompt hints are a bound: only one arrival order of an election's votes is explored. No
// safety proof depends on who wins, but what the winner encounters does matter, so runs are
// left out. With prompt hints, partial-order reduction omits nothing: the messages in
// flight then decide what comes next.
//
// Prompt disks are a bound: a node gets no events while its disk is busy. Once no more
// crashes are possible, a disk completion is part of the step that issued the work: nothing
// else can happen at the node between the two, and other nodes' steps commute.

// atomic reports whether disks complete at once what they are given.
func (x *expander) atomic() bool {
	return !x.starting && x.config.Limits.PromptDisks && !x.spends(usedCrashes, x.budgets.Crashes)
}

// waits reports whether a node is given nothing until its disk is done.
func (x *expander) waits(id protocols.NodeID) bool {
	return x.waiting>>(id-1)&1 != 0
}

// deliverHint adds the delivery of the first hint under way, and reports whether
// there is one.
func (x *expander) deliverHint() bool {
	datagrams := x.config.Protocol.Links == protocols.Datagram
	for i, to := range x.ids {
		if (x.ups&^x.waiting)>>i&1 == 0 {
			continue
		}
		for j := range x.nodes {
			from := protocols.NodeID(j + 1)
			if from == to {
				continue
			}
			at, direction := x.pairAt(min(from, to), max(from, to)), towards(to, from)
			if x.now[at]&(pairHinting<<direction) == 0 {
				continue
			}
			if !datagrams && x.deliver(at, from, to, direction, 0) {
				return true
			}
			for n, item := range x.pairOf(x.now[at]).queues[direction] {
				if datagrams && x.hint(item-1) && x.deliver(at, from, to, direction, n) {
					return true
				}
			}
		}
	}
	return false
}

// hint reports whether a message comes first.
func (m *Model) hint(message uint32) bool { return m.config.Limits.AllHints || m.advisory(message) }

func (m *Model) advisory(message uint32) bool {
	_, ok := m.messages.At(message).(protocols.Advisory)
	return ok
}

// lossless reports whether losing a datagram shows nothing new.
func (x *expander) lossless() bool { return x.effectless && x.budgets.Idle == 0 }

// settle has the disks complete what they were given, if no crash can come any
// more.
func (x *expander) settle(s *situation) {
	if !x.config.Limits.PromptDisks || used(*s.budgets(), usedCrashes) < x.budgets.Crashes {
		return
	}
	s.atomic = true
	for _, id := range x.ids {
		if both := cellUp | cellSyncing; s.cell(id)&both == both {
			s.apply(id, s.react(id, act{kind: sync}))
		}
	}
}

// idle reports whether a step had no observable effect.
func (o *outcome) idle() bool {
	return o.send(0) == 0 && o.emitted == 0 && (o.rare == nil || len(o.replies) == 0 && o.broken == "")
}

// expandTimers adds the timers that may fire: at any time within one budget, or within a
// second budget if nothing else can happen.
func (x *expander) expandTimers() {
	field := usedTimers
	switch {
	case x.starting:
	case !x.busy && x.config.AtLast:
		x.expandIdle()
		return
	case !x.busy && x.spends(usedIdle, x.budgets.Idle):
		field = usedIdle
	case !x.spends(usedTimers, x.budgets.Timers):
		return
	}
	for _, id := range x.ids {
		if !x.waits(id) && id != x.without {
			x.fire(id, field)
		}
	}
}

func (x *expander) fire(id protocols.NodeID, field int) {
	for i, timer := range x.content(id).Timers {
		if only := x.config.Limits.Fires; len(only) > 0 && !slices.Contains(only, timer.Name) && !x.starting {
			continue
		}
		s, number := x.begin(), x.timers.Number(timer)
		s.apply(id, s.react(id, act{kind: fire, timer: number}))
		if !x.starting {
			x.spend(field)
		}
		x.done(kindFire, int(id), i, number)
	}
}
