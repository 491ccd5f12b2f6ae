package history

import (
	"fmt"
	"maps"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/anishathalye/porcupine"
)

// isQueueOrLock reports whether operations are those of a queue or lock.
func isQueueOrLock(ops History) bool {
	return len(ops) > 0 && slices.Contains([]Kind{Enqueue, Dequeue, Acquire, Release}, ops[0].Kind)
}

// prepareQueueOrLock is prepare for queues and locks. An unknown operation that did not happen
// goes at the end of an order, where it affects nobody.
//
// An unknown enqueue is unnecessary if no answer shows its element: the dequeue that took
// it can go at the end too. So is an unknown acquire if its session does not surely release
// later: nobody could have got the lock after it without an unknown release, and without
// both the lock is just as free.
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

// queueOrLockState is the state of a queue or a lock.
type queueOrLockState struct {
	elements     int // by their number in object.queues
	infoDequeues int // how many unknown dequeues have happened
	locked       bool
	holder       uint64
	token        int64 // the last one given out, the least number if none was
}

// queueOrLock is the specification of a queue or lock.
type queueOrLock struct {
	elements *register // the elements
	queues   vectorInterner[valueID]
	// dequeueRanks numbers the unknown dequeues by invocation. They are interchangeable, so any
	// order with them can be changed to put the earliest first.
	dequeueRanks map[int]int
	// dequeueIntervals holds, for each element enqueued once and dequeued at most once, when its
	// dequeue was invoked and returned; Never if it surely stays.
	dequeueIntervals map[valueID][2]int64
}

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

// apply is the specification. An unknown operation does nothing where it cannot happen.
func (o *queueOrLock) apply(s queueOrLockState, op *Operation) (bool, queueOrLockState) {
	queue, known := o.queues.vectors[s.elements], op.Outcome == OK
	switch op.Kind {
	case Enqueue:
		element := o.elements.intern(op.In)
		if o.wouldOvertake(queue, element) {
			return false, s
		}
		s.elements = o.queues.intern(append(slices.Clip(queue), element))
	case Dequeue:
		oldest := absentID
		if len(queue) > 0 {
			oldest, queue = queue[0], queue[1:]
		}
		if known && oldest != o.elements.intern(op.Out) || !known && s.infoDequeues != o.dequeueRanks[op.ID] {
			return false, s
		}
		if s.elements = o.queues.intern(queue); !known {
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

// wouldOvertake reports whether an element enqueued now would, by its dequeue's times, leave
// before one already in the queue: no order can continue that way.
func (o *queueOrLock) wouldOvertake(queue []valueID, element valueID) bool {
	own, known := o.dequeueIntervals[element]
	return known && slices.ContainsFunc(queue, func(earlier valueID) bool {
		other, known := o.dequeueIntervals[earlier]
		return known && own[1] < other[0]
	})
}

func (o *queueOrLock) searchModel() porcupine.Model { return o.displayModel() }

func (o *queueOrLock) displayModel() porcupine.Model {
	return newPorcupineModel(queueOrLockState{token: math.MinInt64}, o.apply, func(s queueOrLockState) int { return s.elements }, func(s queueOrLockState) string {
		if s.locked {
			return fmt.Sprintf("held by client %d", s.holder)
		}
		var elements []string
		for _, id := range o.queues.vectors[s.elements] {
			elements = append(elements, o.elements.values[id].Text)
		}
		if elements == nil {
			return "empty or free"
		}
		return fmt.Sprintf("%q", elements)
	})
}

func (o *queueOrLock) input(op *Operation) any { return op }

// parseToken is the number of a fencing token, which validate has looked at.
func parseToken(v Value) int64 {
	n, _ := strconv.ParseInt(v.Text, 10, 64)
	return n
}

// isToken reports whether a text is a fencing token.
func isToken(text string) bool {
	_, err := strconv.ParseInt(text, 10, 64)
	return err == nil && !strings.HasPrefix(text, "+")
}
