package history

import (
	"fmt"
	"maps"
	"slices"

	"quorumlab/sim/render"
)

// queueOrLockGroups groups the queue or lock operations that can be removed together: all on one
// element, each acquire with the next release in its session, and all of a session.
func queueOrLockGroups(part History) [][]int {
	var elements grouping[string]
	var sessions grouping[uint64]
	var pairs [][]int
	last := map[uint64]int{}
	for i := range part {
		op := &part[i]
		switch {
		case op.Kind == Enqueue || op.Kind == Dequeue && op.Out.Present:
			elements.add(elementOf(op), op.ID)
		case op.Kind == Acquire || op.Kind == Release:
			if at, known := last[op.Session]; known && op.Kind == Release && part[at].Kind == Acquire {
				pairs = append(pairs, []int{part[at].ID, op.ID})
			}
			last[op.Session] = i
			sessions.add(op.Session, op.ID)
		}
	}
	return slices.Concat(elements.ids, pairs, sessions.ids)
}

// keepDequeuesUnknown leaves a dequeue after the offender unknown, as it is in part, if its result
// was not needed; otherwise the result would seem to come from nowhere.
func keepDequeuesUnknown(restored, part History) History {
	for i := range restored {
		op := &restored[i]
		enqueued := slices.ContainsFunc(part, func(other Operation) bool {
			return other.Kind == Enqueue && other.In == op.Out
		})
		at := slices.IndexFunc(part, func(other Operation) bool { return other.ID == op.ID })
		if op.Kind == Dequeue && op.Out.Present && !enqueued {
			*op = part[at]
		}
	}
	return restored
}

// elementOf is the element that an operation shows.
func elementOf(op *Operation) string {
	if op.Kind == Enqueue {
		return op.In.Text
	}
	return op.Out.Text
}

// isSoundQueueOrLockReduction is admissible for queues and locks: an order of part stays valid without
// an element and all operations that show it, without answers that the queue was empty,
// without a session, and without a release and the acquire that surely matches it.
func isSoundQueueOrLockReduction(part, rest History) bool {
	kept, keptElements, sessions := map[int]bool{}, map[string]bool{}, map[uint64]bool{}
	for i := range rest {
		op := &rest[i]
		kept[op.ID], sessions[op.Session] = true, true
		if op.Kind == Enqueue || op.Out.Present {
			keptElements[elementOf(op)] = true
		}
	}
	pending := map[uint64]*Operation{} // a session's operation before
	overlapping := map[uint64]bool{}   // sessions that are not surely sequential
	for _, op := range sortByInvocation(slices.Clone(part)) {
		before := pending[op.Session]
		pending[op.Session] = &op
		removed := !kept[op.ID]
		overlapping[op.Session] = overlapping[op.Session] || op.Outcome != OK || before != nil && before.Return >= op.Invoke
		switch {
		case op.Kind == Enqueue || op.Kind == Dequeue && op.Out.Present:
			if removed && keptElements[elementOf(&op)] {
				return false
			}
		case op.Kind == Dequeue:
			if removed && op.Outcome == Info {
				return false
			}
		case !sessions[op.Session]:
		case before != nil && !kept[before.ID] && before.Kind == Acquire:
			// The acquire of a pair was removed: this must be its release.
			if !removed || op.Kind != Release || overlapping[op.Session] {
				return false
			}
		case removed && (op.Kind != Acquire || overlapping[op.Session]):
			return false
		}
	}
	for _, session := range slices.Sorted(maps.Keys(pending)) {
		last := pending[session]
		if sessions[session] && last.Kind == Acquire && !kept[last.ID] {
			return false
		}
	}
	return true
}

// dequeueReason and lockReason say why the answer of a queue or lock is impossible, if a
// plain fact of the history shows it.
func dequeueReason(ops History, offender *Operation, clock Clock) string {
	var enqueues, others []*Operation
	for i := range ops {
		op := &ops[i]
		switch {
		case op.ID == offender.ID || elementOf(op) != offender.Out.Text:
		case op.Kind == Enqueue && op.Outcome != Fail:
			enqueues = append(enqueues, op)
		case op.Kind == Dequeue && op.Outcome == OK && op.Out.Present && op.Return < offender.Return:
			others = append(others, op)
		}
	}
	switch {
	case len(enqueues) == 0:
		return "nobody enqueued that"
	case len(enqueues) == 1 && enqueues[0].Invoke > offender.Return:
		return fmt.Sprintf("%s by %s was invoked only %s", render.English(enqueues[0].DescribeRequest()), who(enqueues[0]), clock.at(enqueues[0].Invoke))
	case len(enqueues) == 1 && len(others) > 0:
		return fmt.Sprintf("it was enqueued once, and dequeue by %s %s had returned it", who(others[0]), clock.span(others[0]))
	}
	return ""
}

func lockReason(ops, counterexample History, offender *Operation, clock Clock) string {
	if offender.Kind == Release && !slices.ContainsFunc(ops, func(op Operation) bool {
		return op.Kind == Acquire && op.Outcome != Fail && op.Session == offender.Session && op.Invoke <= offender.Return
	}) {
		return "that client had never acquired it"
	}
	for i := range counterexample {
		op := &counterexample[i]
		if op.Kind != Acquire || op.Outcome != OK || offender.Kind != Acquire || op.Return >= offender.Invoke {
			continue
		}
		if op.Out.Present && offender.Out.Present && parseToken(op.Out) > parseToken(offender.Out) {
			return fmt.Sprintf("acquire by %s had returned the higher token %s %s", who(op), op.Out.Text, clock.at(op.Return))
		}
		if !slices.ContainsFunc(ops, func(other Operation) bool {
			return other.Kind == Release && other.Outcome != Fail && other.Session == op.Session &&
				other.Invoke <= offender.Return && other.Return >= op.Invoke
		}) {
			return fmt.Sprintf("%s held it since an acquire that had returned %s, and had not released it", who(op), clock.at(op.Return))
		}
	}
	return ""
}
