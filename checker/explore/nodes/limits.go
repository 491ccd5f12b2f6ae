package nodes

import (
	"slices"

	"quorumlab/protocols"
)

// This file implements the Limits. Two of them hide no violation, and two are real bounds.
//
// InstantCalls hides nothing. A shorter operation leaves less room for others between its
// invocation and its return, which makes linearizability harder to satisfy. So if any run violates
// it, then so does a run in which requests and replies take no time, and the nodes behave the same
// in both. (While a client may still time out, its request can arrive late.)
//
// SkipNoOpDatagrams hides nothing. A datagram need never arrive, so a state with a datagram in
// flight can do everything that the same state without it can. A delivery that changes nothing
// else therefore leads to nothing new, and is tried again once the receiver has changed. For the
// same reason, datagrams are dropped only if that lets an idle timer fire.
//
// AdvisoryFirst is a bound, because only one arrival order of an election's votes is explored. No
// safety proof depends on who wins, but the log that the winner has does matter. With this limit
// partial-order reduction skips nothing, since the messages in flight decide which step is next.
//
// BlockOnFsync is a bound, because a node gets no input while its disk is busy. Once the crash
// budget is used up, an fsync completes within the step that starts it. Nothing else could happen
// at that node in between, and the steps of other nodes commute with it.

// fsyncsAreInstant reports whether an fsync completes within the step that starts it.
func (x *expander) fsyncsAreInstant() bool {
	return !x.inWarmUp && x.config.Limits.BlockOnFsync && !x.hasBudget(usedCrashes, x.budgets.Crashes)
}

// isBlocked reports whether a node gets no input until its running fsync completes.
func (x *expander) isBlocked(id protocols.NodeID) bool {
	return x.blockedNodes>>(id-1)&1 != 0
}

// deliverFirstAdvisory adds the successor state in which the first message with priority, such as
// an election vote, has arrived. It goes through the links in a fixed order, so that only one order
// of such messages is explored. It reports false if none can arrive.
func (x *expander) deliverFirstAdvisory() bool {
	datagrams := x.config.Protocol.Links == protocols.Datagram
	for i, to := range x.ids {
		if (x.upNodes&^x.blockedNodes)>>i&1 == 0 {
			continue
		}
		for j := range x.nodeCount {
			from := protocols.NodeID(j + 1)
			if from == to {
				continue
			}
			at, direction := x.linkIndex(min(from, to), max(from, to)), directionTo(to, from)
			if x.current[at]&(linkHasAdvisory<<direction) == 0 {
				continue
			}
			if !datagrams && x.deliver(at, from, to, direction, 0) {
				return true
			}
			for n, item := range x.linkOf(x.current[at]).queues[direction] {
				if datagrams && x.hasPriority(item-1) && x.deliver(at, from, to, direction, n) {
					return true
				}
			}
		}
	}
	return false
}

// hasPriority reports whether the message with the given ID is one of those that the search
// delivers first and in a fixed order, to save states.
func (m *Model) hasPriority(message uint32) bool {
	return m.config.Limits.FixedDeliveryOrder || m.isAdvisory(message)
}

// isAdvisory reports whether the protocol declares the message with the given ID as advisory, like
// a vote in an election. The search may deliver such messages in one fixed order to save states.
func (m *Model) isAdvisory(message uint32) bool {
	_, ok := m.messages.At(message).(protocols.Advisory)
	return ok
}

// dropsAreRedundant reports whether the search can skip the loss of datagrams, because leaving a
// datagram in flight forever covers the same behaviors.
func (m *Model) dropsAreRedundant() bool {
	return m.skipsNoOpDatagrams() && m.config.Budgets.IdleTimers == 0
}

// skipsNoOpDatagrams reports whether the search leaves a datagram in flight for as long as its
// delivery would change nothing.
func (m *Model) skipsNoOpDatagrams() bool {
	return m.config.Limits.SkipNoOpDatagrams && m.config.Protocol.Links == protocols.Datagram && !m.config.CheckLiveness
}

// completeFsyncs finishes all running fsyncs in the state s at once, if the run has used up its
// allowed crashes. Without a further crash the timing of an fsync no longer matters, so this saves
// states. It does nothing unless Limits.BlockOnFsync is set.
func (x *expander) completeFsyncs(s *mutableState) {
	if !x.config.Limits.BlockOnFsync || budgetUsed(*s.budgets(), usedCrashes) < x.budgets.Crashes {
		return
	}
	s.instantFsync = true
	for _, id := range x.ids {
		if both := nodeUp | nodeSyncing; s.nodeWord(id)&both == both {
			s.apply(id, s.transitionOf(id, input{kind: inputFsync}))
		}
	}
}

// isSilent reports whether a node's step had no effect outside the node: it sent no message or
// reply, reported nothing to the invariants, and violated nothing.
func (o *transition) isSilent() bool {
	return o.send(0) == 0 && o.observation == 0 && (o.rareEffects == nil || len(o.replies) == 0 && o.violation.IsZero())
}

// expandTimers adds a successor state for each timer that may fire. A run has two limits on timer
// firings. A firing counts against Budgets.IdleTimers if the cluster has nothing else to do and
// that limit is not yet reached, and against Budgets.Timers otherwise.
func (x *expander) expandTimers() {
	field := usedTimers
	switch {
	case x.inWarmUp:
	case !x.hasRoutineStep && x.config.CheckLiveness:
		x.expandIdle()
		return
	case !x.hasRoutineStep && x.hasBudget(usedIdle, x.budgets.IdleTimers):
		field = usedIdle
	case !x.hasBudget(usedTimers, x.budgets.Timers):
		return
	}
	for _, id := range x.ids {
		if !x.isBlocked(id) && id != x.frozenNode {
			x.expandNodeTimers(id, field)
		}
	}
}

// expandNodeTimers adds a successor state for the firing of each timer of node id. Firings are
// limited per run, so each increments a counter in the model state. counterShift is that counter's
// bit offset: usedTimers or usedIdle.
func (x *expander) expandNodeTimers(id protocols.NodeID, counterShift int) {
	for i, timer := range x.node(id).Timers {
		if only := x.config.Limits.TimerNames; len(only) > 0 && !slices.Contains(only, timer.Name) && !x.inWarmUp {
			continue
		}
		s, number := x.beginStep(), x.timers.Intern(timer)
		s.apply(id, s.transitionOf(id, input{kind: inputTimer, timer: number}))
		if !x.inWarmUp {
			x.useBudget(counterShift)
		}
		x.finishStep(kindFire, int(id), i, number)
	}
}
