package history

import (
	"cmp"
	"maps"
	"math"
	"slices"
)

// Nearly all histories of a sweep are linearizable, and their values are unique, so that the reads
// reveal the order of the writes. This file finds such an order directly, in about a tenth of the
// time that it takes to prepare a history for Porcupine and search there. It can only prove that a
// key is linearizable. Every key for which it finds no order gets the complete search.

// directStepsPerOperation limits the direct search, which remembers no states and could otherwise
// take exponential time. A step is one look at an operation.
const directStepsPerOperation = 64

// directOperation is a Read, Write or CAS in the form that the direct search uses.
type directOperation struct {
	// invoke and deadline are the earliest and the latest time at which the operation can take
	// effect. The deadline is Never if the outcome is unknown.
	invoke, deadline int64
	// required is the value that the key must have, and excluded is the value that it must not
	// have. written is the value that the operation stores. Each is nil if there is none.
	required, excluded, written *directValue
	// next is the operation that was invoked next, among those that are not yet placed.
	next *directOperation
}

// directValue stands for one value of one key.
type directValue struct {
	// observers counts the successful operations that require the value and are not yet placed.
	observers int32
	// writers counts the operations that store the value and are not yet placed.
	writers int32
}

// directSearch is a depth-first search for a linearization of the operations on one key.
type directSearch struct {
	// operations holds all operations of the key that may have taken effect.
	operations []directOperation
	// values maps the texts that the operations mention to their counters, which are in the slice
	// counters. absent has the counters of the absent Value.
	values   map[string]*directValue
	counters []directValue
	absent   directValue
	// first is the earliest operation that is not yet placed.
	first *directOperation
	// remainingOK counts the successful operations that are not yet placed.
	remainingOK int
	// remainingSteps is negative once the search has given up.
	remainingSteps int
}

// withoutEasyKeys returns the operations on those keys for which the direct search finds no
// linearization. b limits the search on each key. A history with other operations than Read, Write
// and CAS is returned as it is.
func withoutEasyKeys(h History, b *budget) History {
	byKey := map[string][]*Operation{}
	for i := range h {
		op := &h[i]
		if op.Kind != Read && op.Kind != Write && op.Kind != CAS {
			return h
		}
		byKey[op.Key] = append(byKey[op.Key], op)
	}
	var rest History
	for _, key := range slices.Sorted(maps.Keys(byKey)) {
		if ops := byKey[key]; b.exhausted() || !isEasilyLinearized(ops, b.limit) {
			rest = slices.Grow(rest, len(ops))
			for _, op := range ops {
				rest = append(rest, *op)
			}
		}
	}
	return rest
}

// isEasilyLinearized reports whether the direct search finds a linearization of the operations on
// one key within maxSteps steps. It sorts ops by invocation.
func isEasilyLinearized(ops []*Operation, maxSteps int) bool {
	slices.SortStableFunc(ops, func(a, b *Operation) int { return cmp.Compare(a.Invoke, b.Invoke) })
	s := directSearch{
		operations: make([]directOperation, 0, len(ops)), values: make(map[string]*directValue, len(ops)/2),
		counters: make([]directValue, 0, len(ops)), remainingSteps: min(maxSteps, directStepsPerOperation*len(ops)),
	}
	for _, op := range ops {
		if op.Outcome == OK || op.MayWrite() {
			s.add(op)
		}
	}
	for i := range slices.Backward(s.operations) {
		// A write with an unknown outcome is left out if nobody saw its value: it never happened.
		if op := &s.operations[i]; op.deadline != Never || op.written.observers > 0 {
			op.next, s.first = s.first, op
		}
	}
	return s.placeRest(&s.absent)
}

// add appends op to s.operations, and counts it as an observer and as a writer of its values.
func (s *directSearch) add(op *Operation) {
	added := directOperation{invoke: op.Invoke, deadline: op.Deadline()}
	if v, observes := op.observedValue(); observes {
		added.required = s.value(v)
	} else if op.isFailedComparison() {
		added.excluded = s.value(op.Expected)
	}
	if v, writes := op.writtenValue(); writes {
		added.written = s.value(v)
	}
	s.count(&added, +1)
	s.operations = append(s.operations, added)
}

// value returns the counters that stand for v. Equal values get the same pointer.
func (s *directSearch) value(v Value) *directValue {
	if !v.Present {
		return &s.absent
	}
	counters := s.values[v.Text]
	if counters == nil {
		s.counters = append(s.counters, directValue{}) // If this moves the slice, older pointers stay valid.
		counters = &s.counters[len(s.counters)-1]
		s.values[v.Text] = counters
	}
	return counters
}

// count adds change to the counters of operations that are not yet placed, for op.
func (s *directSearch) count(op *directOperation, change int32) {
	if op.written != nil {
		op.written.writers += change
	}
	if op.deadline != Never {
		s.remainingOK += int(change)
		if op.required != nil {
			op.required.observers += change
		}
	}
}

// placeRest reports whether it finds an order for the remaining operations, given the key's current
// value. An operation that changes nothing is placed as soon as it fits, because that rules out no
// order.
func (s *directSearch) placeRest(current *directValue) bool {
	if s.remainingOK == 0 {
		return true
	}
	// An operation can be next only if no other one had to take effect before it was invoked.
	latest := int64(math.MaxInt64)
	for link := &s.first; *link != nil && (*link).invoke <= latest; link = &(*link).next {
		if s.remainingSteps--; s.remainingSteps < 0 {
			return false
		}
		if op := *link; op.written == nil && op.fits(current) {
			return s.placeNext(link, current)
		}
		latest = min(latest, (*link).deadline)
	}
	for link := &s.first; *link != nil && (*link).invoke <= latest && s.remainingSteps >= 0; link = &(*link).next {
		if op := *link; op.written != nil && op.fits(current) && s.placeNext(link, current) {
			return true
		}
	}
	return false
}

// placeNext places the operation that link points to, and then the rest. If that fails, it restores
// the state of the search and returns false.
func (s *directSearch) placeNext(link **directOperation, current *directValue) bool {
	op := *link
	*link = op.next
	s.count(op, -1)
	next := cmp.Or(op.written, current)
	losesValue := next != current && current.observers > 0 && current.writers == 0
	if !losesValue && s.placeRest(next) {
		return true
	}
	s.count(op, +1)
	*link = op
	return false
}

// fits reports whether the operation's response is right for the key's current value.
func (o *directOperation) fits(current *directValue) bool {
	return (o.required == nil || o.required == current) && o.excluded != current
}
