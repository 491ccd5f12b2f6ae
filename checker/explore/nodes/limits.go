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
// safety proof depends on who wins, but the log that the winner has does matter.
//
// BlockOnFsync is a bound, because a node gets no input while its disk is busy. Once the crash
// budget is used up, an fsync completes within the step that starts it. Nothing else could happen
// at that node in between, and the steps of other nodes commute with it. But a predicate
// could see the state in between, so with one the fsync stays a step of its own.

// fsyncsAreInstant reports whether an fsync completes within the step that starts it.
func (x *expander) fsyncsAreInstant() bool {
	return !x.inWarmUp && x.completesFsyncsAtOnce(x.current[len(x.current)-1])
}

// completesFsyncsAtOnce reports whether no crash can interrupt an fsync any more, after the faults that
// faultCounts holds, and no other event either.
func (m *Model) completesFsyncsAtOnce(faultCounts uint32) bool {
	limits := &m.config.Limits
	return limits.BlockOnFsync && (limits.Uncounted || len(m.predicates) == 0 && budgetUsed(faultCounts, usedCrashes) >= m.config.Budgets.Crashes)
}

// isBlocked reports whether, in the model state being expanded, the node is waiting for an fsync
// and can handle no other event until that completes.
func (x *expander) isBlocked(id protocols.NodeID) bool {
	return x.blockedNodes>>(id-1)&1 != 0
}

// deliverFirstAdvisory adds the successor state in which one advisory message has been delivered,
// and reports false if there is none to deliver. An advisory message, such as a pre-vote, affects
// only liveness. The first one in a fixed order of the links is taken, so that the search explores
// only one order of such messages.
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

// isAdvisory reports whether the protocol declares that the message with the given ID affects only
// liveness and not safety, as a reply to a Raft pre-vote does. The search may deliver such messages
// in one fixed order to save states.
func (m *Model) isAdvisory(message uint32) bool {
	_, ok := m.messages.At(message).(protocols.Advisory)
	return ok
}

// dropsAreRedundant reports whether the model checker need not explore steps that drop a datagram,
// because leaving the datagram in flight forever covers the same behaviors.
func (m *Model) dropsAreRedundant() bool {
	return m.skipsNoOpDatagrams() && m.config.Budgets.IdleTimers == 0
}

// skipsNoOpDatagrams reports whether the model checker prunes deliveries of datagrams that would
// have no effect on the receiver. Such a datagram stays in flight until its delivery would change
// something.
func (m *Model) skipsNoOpDatagrams() bool {
	return m.config.Limits.SkipNoOpDatagrams && m.config.Protocol.Links == protocols.Datagram && !m.config.CheckLiveness
}

// completeFsyncs finishes all running fsyncs in the state s at once, if the limit on crashes has
// been reached. Without a further crash the timing of an fsync no longer matters, so the model
// checker has fewer states to explore. It does nothing unless Limits.BlockOnFsync is set.
func (x *expander) completeFsyncs(s *mutableState) {
	if !x.completesFsyncsAtOnce(*s.budgets()) {
		return
	}
	s.instantFsync = true
	for _, id := range x.ids {
		if both := nodeUp | nodeSyncing; s.nodeWord(id)&both == both {
			s.apply(id, s.transitionOf(id, inputEvent{Kind: inputFsync}))
		}
	}
}

// isSilent reports whether a node's step had no effect outside the node. Such a step sends no
// message or reply, emits no event for the invariant checkers, and violates no invariant.
func (o *transition) isSilent() bool {
	return o.send(0) == 0 && o.observation == 0 && (o.rareEffects == nil || len(o.replies) == 0 && o.violation.IsZero())
}

// expandTimers adds a successor state for each timer that may fire. The model checker limits how
// many timers fire in one run, with two allowances. A firing while the cluster has nothing else to
// do is charged to Budgets.IdleTimers, until that is used up. Any other firing is charged to
// Budgets.Timers.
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
		if !x.isBlocked(id) {
			x.expandNodeTimers(id, field)
		}
	}
}

// expandNodeTimers adds one successor state for each pending timer of the given node, in which that
// timer has fired. The model checker limits how many timers fire in a run, so each firing
// increments a counter in the model state. counterShift selects the counter by its bit offset,
// which is usedTimers or usedIdle.
func (x *expander) expandNodeTimers(id protocols.NodeID, counterShift int) {
	for i, timer := range x.node(id).Timers {
		if only := x.config.Limits.TimerNames; len(only) > 0 && !slices.Contains(only, timer.Name) && !x.inWarmUp {
			continue
		}
		s, number := x.beginStep(), x.timers.Intern(timer)
		s.apply(id, s.transitionOf(id, inputEvent{Kind: inputTimer, Timer: number}))
		if !x.inWarmUp {
			x.useBudget(counterShift)
		}
		x.finishStep(kindFire, int(id), i, number)
	}
}
