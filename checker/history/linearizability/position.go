package linearizability

import (
	"cmp"
	"reflect"
	"slices"

	"quorumlab/checker/history"
)

// status says what a search still has to do with an operation.
type status uint8

const (
	// required is the status of an operation whose response has not been explained.
	required status = iota
	// optional is the status of an operation that may still take effect, but need not.
	optional
	// removed is the status of an operation that has taken effect, or never will.
	removed
)

// entry is an operation in a search.
type entry[I, O any] struct {
	*Operation[I, O]
	status status
	// previous and next link the entries that are not removed, in the order of their invocations.
	previous, next *entry[I, O]
	// bit is the entry's place in the sets of a position. Operations that overlap have different
	// bits, so the size of a set depends on the concurrency, and not on the length of the history.
	bit int
	// sameInput is the last indeterminate operation before this indeterminate one that has the same input.
	sameInput *entry[I, O]
	// hasKeptState is true if the operation has been seen to leave a state as it was.
	hasKeptState bool
}

// position holds the status of every operation on an object.
type position[I, O any] struct {
	// head precedes the first entry that is not removed.
	head *entry[I, O]
	// byReturn holds the operations that returned, in that order. The first that is not removed has
	// the index due. Only an operation that is invoked by the time when it returns can come next.
	byReturn []*entry[I, O]
	due      int
	// An entry's bit in explained flips when it ceases to be required, and its bit in spare is set
	// while it is optional. Together with due, the two sets determine every status.
	explained, spare []uint64
}

// newPosition returns the position before the first of ops, which are sorted by invocation.
func newPosition[I, O any](ops []Operation[I, O]) position[I, O] {
	entries := make([]entry[I, O], len(ops)+2) // The first and the last are the ends of the list.
	p := position[I, O]{head: &entries[0], byReturn: make([]*entry[I, O], 0, len(ops))}
	for i := range entries[1:] {
		entries[i].next, entries[i+1].previous = &entries[i+1], &entries[i]
	}
	var indeterminate []*entry[I, O]
	for i := range ops {
		e := &entries[i+1]
		if e.Operation = &ops[i]; e.Outcome == history.OK {
			p.byReturn = append(p.byReturn, e)
		} else {
			indeterminate = append(indeterminate, e)
		}
	}
	invoked := slices.Clone(p.byReturn)
	slices.SortStableFunc(p.byReturn, func(a, b *entry[I, O]) int { return cmp.Compare(a.Return, b.Return) })
	bits, returned := 0, p.byReturn
	for _, e := range invoked {
		if returned[0].Return < e.Invoke {
			e.bit, returned = returned[0].bit, returned[1:]
		} else {
			e.bit, bits = bits, bits+1
		}
	}
	words := (bits+len(indeterminate))/64 + 1
	p.explained, p.spare = make([]uint64, words), make([]uint64, words)
	lastWithInput := map[[2]any]*entry[I, O]{}
	for i, e := range indeterminate {
		e.bit = bits + i
		p.set(e, optional)
		if reflect.ValueOf(&e.Input).Elem().Comparable() {
			input := [2]any{e.Input, fingerprintOf(e.Input)} // The fingerprint tells 0.0 from -0.0.
			e.sameInput, lastWithInput[input] = lastWithInput[input], e
		}
	}
	return p
}

// isComplete reports whether every response has been explained.
func (p *position[I, O]) isComplete() bool { return p.due == len(p.byReturn) }

// candidateAfter returns the first entry after e that can come next, or nil.
func (p *position[I, O]) candidateAfter(e *entry[I, O]) *entry[I, O] {
	if e = e.next; e.Operation == nil || !p.isComplete() && e.Invoke > p.byReturn[p.due].Return {
		return nil
	}
	return e
}

// set changes the status of e. Changes must be undone in the reverse order, because a removed
// entry keeps its links (Knuth, "Dancing Links", 2000).
func (p *position[I, O]) set(e *entry[I, O], to status) {
	word, mask := e.bit/64, uint64(1)<<(e.bit%64)
	if (e.status == required) != (to == required) {
		p.explained[word] ^= mask
	}
	if (e.status == optional) != (to == optional) {
		p.spare[word] ^= mask
	}
	if to == removed {
		e.previous.next, e.next.previous = e.next, e.previous
	} else if e.status == removed {
		e.previous.next, e.next.previous = e, e
	}
	e.status = to
}

// change is what is needed to undo a call of advance.
type change struct {
	status status
	due    int
}

// advance raises the status of e.
func (p *position[I, O]) advance(e *entry[I, O], to status) change {
	before := change{e.status, p.due}
	p.set(e, to)
	for !p.isComplete() && p.byReturn[p.due].status == removed {
		p.due++
	}
	return before
}

func (p *position[I, O]) undo(e *entry[I, O], before change) {
	p.set(e, before.status)
	p.due = before.due
}
