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

// onObject reports whether operations are those of a queue or lock.
func onObject(ops History) bool {
	return len(ops) > 0 && slices.Contains([]Kind{Enqueue, Dequeue, Acquire, Release}, ops[0].Kind)
}

// prepareObject is prepare for queues and locks. An unknown operation that did not happen
// goes at the end of an order, where it affects nobody.
//
// An unknown enqueue is unnecessary if no answer shows its element: the dequeue that took
// it can go at the end too. So is an unknown acquire if its session does not surely release
// later: nobody could have got the lock after it without an unknown release, and without
// both the lock is just as free.
func prepareObject(ops History) History {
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
	closeOpen(kept)
	return kept
}

// objectState is the state of a queue or a lock.
type objectState struct {
	elements int // by their number in object.queues
	taken    int // how many unknown dequeues have happened
	held     bool
	holder   uint64
	token    int64 // the last one given out, the least number if none was
}

// object is the specification of a queue or lock.
type object struct {
	cell   *cell // the elements
	queues numbering[valueID]
	// ranks numbers the unknown dequeues by invocation. They are interchangeable, so any
	// order with them can be changed to put the earliest first.
	ranks map[int]int
	// leaves holds, for each element enqueued once and dequeued at most once, when its
	// dequeue was invoked and returned; Never if it surely stays.
	leaves map[valueID][2]int64
}

func newObject(ops History) *object {
	o := &object{cell: newCell(), ranks: map[int]int{}, leaves: map[valueID][2]int64{}}
	o.queues.number(nil)
	enqueues, dequeues := map[valueID]int{}, map[valueID]int{}
	for _, op := range byInvocation(slices.Clone(ops)) {
		switch {
		case op.Kind == Enqueue:
			enqueues[o.cell.id(op.In)]++
		case op.Kind == Dequeue && op.Outcome == Info:
			o.ranks[op.ID] = len(o.ranks)
		case op.Kind == Dequeue && op.Out.Present:
			dequeues[o.cell.id(op.Out)]++
			o.leaves[o.cell.id(op.Out)] = [2]int64{op.Invoke, op.Return}
		}
	}
	for _, element := range slices.Sorted(maps.Keys(enqueues)) {
		switch {
		case enqueues[element] > 1 || dequeues[element] > 1:
			delete(o.leaves, element)
		case dequeues[element] == 0 && len(o.ranks) == 0:
			o.leaves[element] = [2]int64{Never, Never}
		}
	}
	return o
}

// apply is the specification. An unknown operation does nothing where it cannot happen.
func (o *object) apply(s objectState, op *Operation) (bool, objectState) {
	queue, known := o.queues.vectors[s.elements], op.Outcome == OK
	switch op.Kind {
	case Enqueue:
		element := o.cell.id(op.In)
		if o.tooLate(queue, element) {
			return false, s
		}
		s.elements = o.queues.number(append(slices.Clip(queue), element))
	case Dequeue:
		oldest := absentID
		if len(queue) > 0 {
			oldest, queue = queue[0], queue[1:]
		}
		if known && oldest != o.cell.id(op.Out) || !known && s.taken != o.ranks[op.ID] {
			return false, s
		}
		if s.elements = o.queues.number(queue); !known {
			s.taken++
		}
	case Acquire:
		fenced := known && op.Out.Present
		if s.held || fenced && tokenOf(op.Out) <= s.token {
			return !known, s
		}
		if s.held, s.holder = true, op.Session; fenced {
			s.token = tokenOf(op.Out)
		}
	case Release:
		if !s.held || s.holder != op.Session {
			return !known, s
		}
		s.held, s.holder = false, 0
	}
	return true, s
}

// tooLate reports whether an element enqueued now would, by its dequeue's times, leave
// before one already in the queue: no order can continue that way.
func (o *object) tooLate(queue []valueID, element valueID) bool {
	own, known := o.leaves[element]
	return known && slices.ContainsFunc(queue, func(earlier valueID) bool {
		other, known := o.leaves[earlier]
		return known && own[1] < other[0]
	})
}

func (o *object) searched() porcupine.Model { return o.replayed() }

func (o *object) replayed() porcupine.Model {
	return modelOf(objectState{token: math.MinInt64}, o.apply, func(s objectState) int { return s.elements }, func(s objectState) string {
		if s.held {
			return fmt.Sprintf("held by client %d", s.holder)
		}
		var elements []string
		for _, id := range o.queues.vectors[s.elements] {
			elements = append(elements, o.cell.values[id].Text)
		}
		if elements == nil {
			return "empty or free"
		}
		return fmt.Sprintf("%q", elements)
	})
}

func (o *object) input(op *Operation) any { return op }

// tokenOf is the number of a fencing token, which validate has looked at.
func tokenOf(v Value) int64 {
	n, _ := strconv.ParseInt(v.Text, 10, 64)
	return n
}

// isToken reports whether a text is a fencing token.
func isToken(text string) bool {
	_, err := strconv.ParseInt(text, 10, 64)
	return err == nil && !strings.HasPrefix(text, "+")
}
