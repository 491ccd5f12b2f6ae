package history

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// isQueueOrLock reports whether ops, the operations on one object, are queue or lock operations.
func isQueueOrLock(ops History) bool {
	return len(ops) > 0 && slices.Contains([]Kind{Enqueue, Dequeue, Acquire, Release}, ops[0].Kind)
}

// prepareQueueOrLock returns the queue or lock operations that the search for a linearization
// needs, each with a finite return time. It drops failed operations, and two kinds of operation
// with an unknown outcome.
//
// The first is an enqueue whose element no dequeue returned. The second is an acquire that no
// successful release by the same session follows. No response depends on either, so the search may
// assume that they never took effect.
func prepareQueueOrLock(ops History) History {
	dequeued, released := map[string]bool{}, map[uint64]int64{}
	for i := range ops {
		switch op := &ops[i]; {
		case op.Outcome != OK:
		case op.Kind == Dequeue && op.Out.Present:
			dequeued[op.Out.Text] = true
		case op.Kind == Release:
			last, known := released[op.Session]
			if !known || op.Return > last {
				released[op.Session] = op.Return
			}
		}
	}
	kept := slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool {
		last, releases := released[op.Session]
		return op.Outcome == Fail || op.Outcome == Info &&
			(op.Kind == Enqueue && !dequeued[op.In.Text] || op.Kind == Acquire && (!releases || last < op.Invoke))
	})
	completeIndeterminate(kept)
	return kept
}

// queueOrLockState is the state of a queue or of a lock during the search for a linearization.
type queueOrLockState struct {
	elements     int    // elements is the index of the queue's contents in queueOrLock.queues.
	infoDequeues int    // infoDequeues counts the indeterminate dequeues linearized so far.
	locked       bool   // locked is true while a session holds the lock.
	holder       uint64 // holder is the session that holds the lock.
	token        int64  // token is the last fencing token, or math.MinInt64 if there was none.
}

// queueOrLock is the sequential specification of a FIFO queue or of a lock.
type queueOrLock struct {
	// elements maps the queue's elements to small integers. Only the register's table of values is
	// used, not its operations.
	elements *register
	// queues gives a number to each distinct content of the queue, listed oldest element first, so
	// that a search state can hold just that number.
	queues vectorInterner[valueID]
	// dequeueRanks maps the ID of each dequeue with an unknown outcome to its position among such
	// dequeues, in invocation order. They are interchangeable, so the search for a linearization
	// tries them in that order only.
	dequeueRanks map[int]int
	// dequeueIntervals holds the invocation and return time of each element's dequeue, for elements
	// that are enqueued once and dequeued at most once. Both times are Never if the element
	// certainly stays in the queue.
	dequeueIntervals map[valueID][2]int64
}

// newQueueOrLock returns the sequential specification against which the given queue or lock
// operations are checked for linearizability.
func newQueueOrLock(ops History) *queueOrLock {
	o := &queueOrLock{elements: newRegister(), dequeueRanks: map[int]int{}, dequeueIntervals: map[valueID][2]int64{}}
	o.queues.intern(nil)
	enqueues, dequeues := map[valueID]int{}, map[valueID]int{}
	for _, op := range sortByInvocation(slices.Clone(ops)) {
		switch {
		case op.Kind == Enqueue:
			enqueues[o.elements.intern(op.In)]++
		case op.Kind == Dequeue && op.Outcome == Info:
			o.dequeueRanks[op.ID] = len(o.dequeueRanks)
		case op.Kind == Dequeue && op.Out.Present:
			dequeues[o.elements.intern(op.Out)]++
			o.dequeueIntervals[o.elements.intern(op.Out)] = [2]int64{op.Invoke, op.Return}
		}
	}
	for _, element := range slices.Sorted(maps.Keys(enqueues)) {
		switch {
		case enqueues[element] > 1 || dequeues[element] > 1:
			delete(o.dequeueIntervals, element)
		case dequeues[element] == 0 && len(o.dequeueRanks) == 0:
			o.dequeueIntervals[element] = [2]int64{Never, Never}
		}
	}
	return o
}

// apply executes op on the queue or lock. It reports whether the recorded response is possible in
// state s, and returns the next state. An indeterminate acquire or release that is impossible in s
// has no effect.
func (q *queueOrLock) apply(s queueOrLockState, op *Operation) (bool, queueOrLockState) {
	queue, known := q.queues.vectors[s.elements], op.Outcome == OK
	switch op.Kind {
	case Enqueue:
		element := q.elements.intern(op.In)
		if q.wouldOvertake(queue, element) {
			return false, s
		}
		s.elements = q.queues.intern(append(slices.Clip(queue), element))
	case Dequeue:
		oldest := absentID
		if len(queue) > 0 {
			oldest, queue = queue[0], queue[1:]
		}
		if known && oldest != q.elements.intern(op.Out) || !known && s.infoDequeues != q.dequeueRanks[op.ID] {
			return false, s
		}
		if s.elements = q.queues.intern(queue); !known {
			s.infoDequeues++
		}
	case Acquire:
		fenced := known && op.Out.Present
		if s.locked || fenced && parseToken(op.Out) <= s.token {
			return !known, s
		}
		if s.locked, s.holder = true, op.Session; fenced {
			s.token = parseToken(op.Out)
		}
	case Release:
		if !s.locked || s.holder != op.Session {
			return !known, s
		}
		s.locked, s.holder = false, 0
	}
	return true, s
}

// wouldOvertake reports whether, in the history, the given element was dequeued strictly before
// some element that is already in the given queue. Enqueuing it now would then violate FIFO order,
// so the search for a linearization can backtrack early.
func (q *queueOrLock) wouldOvertake(queue []valueID, element valueID) bool {
	own, known := q.dequeueIntervals[element]
	return known && slices.ContainsFunc(queue, func(earlier valueID) bool {
		other, known := q.dequeueIntervals[earlier]
		return known && own[1] < other[0]
	})
}

// searchModel returns the model of the queue or lock that Porcupine uses to search for a
// linearization.
func (q *queueOrLock) searchModel() porcupine.Model {
	return newPorcupineModel(queueOrLockState{token: math.MinInt64}, q.apply, func(s queueOrLockState) int { return s.elements })
}

// displayModel returns the Porcupine model for the HTML visualization, which shows each state as
// the queue's contents or the lock's holder.
func (q *queueOrLock) displayModel(render func(i18n.Message) string) porcupine.Model {
	model := q.searchModel()
	model.DescribeState = func(state any) string {
		s := state.(queueOrLockState)
		if s.locked {
			return render(i18n.New("history.state.locked", "Session", s.holder))
		}
		var elements []string
		for _, id := range q.queues.vectors[s.elements] {
			elements = append(elements, q.elements.values[id].Text)
		}
		if elements == nil {
			return render(i18n.New("history.state.empty-or-free"))
		}
		return fmt.Sprintf("%q", elements)
	}
	return model
}

// input returns op unchanged, because the Porcupine model of a queue or lock takes operations as
// they are.
func (q *queueOrLock) input(op *Operation) any { return op }

// parseToken returns the number in a fencing token. Operation.Validate has checked its syntax.
func parseToken(v Value) int64 {
	n, _ := strconv.ParseInt(v.Text, 10, 64)
	return n
}

// IsFencingToken reports whether text is a valid fencing token: a 64-bit decimal integer without a plus
// sign.
func IsFencingToken(text string) bool {
	_, err := strconv.ParseInt(text, 10, 64)
	return err == nil && !strings.HasPrefix(text, "+")
}

// queueOrLockGroups returns groups of operation IDs that can be removed together from a
// counterexample: all operations on one queue element, each acquire with the next release in its
// session, and all lock operations of one session.
func queueOrLockGroups(ops History) [][]int {
	var elements grouping[string]
	var sessions grouping[uint64]
	var pairs [][]int
	last := map[uint64]int{}
	for i := range ops {
		op := &ops[i]
		switch {
		case op.Kind == Enqueue || op.Kind == Dequeue && op.Out.Present:
			elements.add(elementOf(op), op.ID)
		case op.Kind == Acquire || op.Kind == Release:
			if at, known := last[op.Session]; known && op.Kind == Release && ops[at].Kind == Acquire {
				pairs = append(pairs, []int{ops[at].ID, op.ID})
			}
			last[op.Session] = i
			sessions.add(op.Session, op.ID)
		}
	}
	return slices.Concat(elements.ids, pairs, sessions.ids)
}

// isOwnerlessLock reports whether ops are operations on a lock that any of their clients may release,
// because they share one session, and that has no fencing tokens.
func isOwnerlessLock(ops History) bool {
	return !ops.contains(func(op *Operation) bool {
		return op.Kind != Acquire && op.Kind != Release || op.Session != ops[0].Session || op.Out.Present
	})
}

// lockSuffix returns the history of an ownerless lock without the given operations, which must be all
// that succeeded by some time. If they have one acquire more than releases, the last acquire stays.
// The boolean is false if their numbers differ otherwise.
//
// The suffix is linearizable if ops is. In a linearization of ops, acquires and releases alternate.
// The remaining operations that it places by that time are still in flight then, so they can all move
// to that time and alternate there, which leaves the lock in the same state.
func lockSuffix(ops, finished History) (History, bool) {
	isRemoved, surplus, lastAcquire := finished.idSet(), 0, 0
	for i := range finished {
		if finished[i].Kind == Acquire {
			surplus, lastAcquire = surplus+1, finished[i].ID
		} else {
			surplus--
		}
	}
	if surplus == 1 {
		delete(isRemoved, lastAcquire)
	}
	return ops.filter(func(op *Operation) bool { return !isRemoved[op.ID] }), surplus == 0 || surplus == 1
}

// dropEarlyLockOps returns a short suffix of ops, the history of an ownerless lock, that is still not
// linearizable. It keeps the operation offenderID.
func dropEarlyLockOps(ops History, offenderID int, b *budget) History {
	returned := sortedByReturn(ops)
	offender := slices.IndexFunc(returned, func(op Operation) bool { return op.ID == offenderID })
	// The cuts are close together near the offender, and ever farther apart before it.
	for count := offender; count > 0 && b.ctx.Err() == nil; count -= 1 + (offender-count)/8 {
		suffix, isSound := lockSuffix(ops, returned[:count])
		if !isSound || checkObject(suffix, b.withLimit(b.limit), nil) != verdict.Violated {
			continue
		}
		if suffix.contains(func(op *Operation) bool { return op.Kind == Release }) {
			return suffix
		}
		// Without a release, no response can depend on an acquire whose outcome is unknown.
		return suffix.filter(func(op *Operation) bool { return op.Outcome == OK })
	}
	return ops
}

// explainOmittedReleases says why the counterexample of an ownerless lock may lack releases that seem
// to explain the offender's response. It returns the empty message if it lacks none.
func explainOmittedReleases(ops, counterexample History, offender *Operation) i18n.Message {
	isShown := counterexample.idSet()
	isOmitted := func(op *Operation) bool {
		return op.Kind == Release && op.Outcome == OK && op.Return < offender.Return && !isShown[op.ID]
	}
	if !isOwnerlessLock(ops) || !ops.contains(isOmitted) {
		return i18n.Message{}
	}
	return i18n.New("history.lock.omitted-releases")
}

// keepDequeuesUnknown finishes a minimized counterexample for a queue. Both arguments hold the same
// operations. In `shrunk`, those that were still in flight have an unknown outcome; in `restored`,
// they have their real outcomes.
//
// The result has the real outcomes, except for any dequeue that returned an element whose enqueue
// was removed by minimization. Such a dequeue keeps its unknown outcome, because it would otherwise
// look like a different bug.
func keepDequeuesUnknown(restored, shrunk History) History {
	for i := range restored {
		op := &restored[i]
		enqueued := slices.ContainsFunc(shrunk, func(other Operation) bool {
			return other.Kind == Enqueue && other.In == op.Out
		})
		if op.Kind == Dequeue && op.Out.Present && !enqueued {
			*op = *shrunk.WithID(op.ID)
		}
	}
	return restored
}

// elementOf returns the element that an Enqueue added or a Dequeue returned.
func elementOf(op *Operation) string {
	if op.Kind == Enqueue {
		return op.In.Text
	}
	return op.Out.Text
}

// isSoundQueueOrLockReduction is used while minimizing a history of a queue or lock that is not
// linearizable. It reports whether the history ops may be cut down to the given subset without
// creating a violation that the original did not have. It is safe to remove all operations on an
// element, dequeues that found the queue empty, all operations of a session, or an acquire together
// with the release that certainly matches it.
func isSoundQueueOrLockReduction(ops, subset History) bool {
	kept, keptElements, sessions := map[int]bool{}, map[string]bool{}, map[uint64]bool{}
	for i := range subset {
		op := &subset[i]
		kept[op.ID], sessions[op.Session] = true, true
		if op.Kind == Enqueue || op.Out.Present {
			keptElements[elementOf(op)] = true
		}
	}
	pending := map[uint64]*Operation{} // each session's previous operation
	overlapping := map[uint64]bool{}   // sessions whose operations may overlap
	for _, op := range sortByInvocation(slices.Clone(ops)) {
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
			// The session's previous acquire was removed, so this must be its removed release.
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
