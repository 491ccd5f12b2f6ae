package history

import (
	"cmp"
	"math"
	"slices"
)

// An indeterminate operation is expensive. It can take effect until the end of the history, so the
// search must consider it at every point after its invocation, and k such operations multiply the
// work by up to 2^k. This file removes most of them without changing any verdict.
//
// An operation "writes" the value that the key has after the operation took effect. It "observes"
// the value that the key must have had, according to its response.

// writtenValue returns the value that a Write or CAS stored or may have stored. The boolean is
// false for all other operations, and for those that certainly stored nothing.
func (o *Operation) writtenValue() (Value, bool) {
	switch {
	case o.Outcome == Fail:
	case o.Kind == Write, o.Kind == CAS && (o.Outcome == Info || o.Swapped):
		return o.In, true
	}
	return Value{}, false
}

// MayWrite reports whether the operation is a Write or CAS that stored its new value, or may have.
func (o *Operation) MayWrite() bool {
	_, writes := o.writtenValue()
	return writes
}

// observedValue returns the value that the key had when the operation took effect: the result of a
// successful Read, or the expected value of a CAS that swapped or may have. The boolean is false
// for all other operations.
func (o *Operation) observedValue() (Value, bool) {
	switch {
	case o.Kind == Read && o.Outcome == OK:
		return o.Out, true
	case o.Kind == CAS && (o.Outcome == Info || o.Outcome == OK && o.Swapped):
		return o.Expected, true
	}
	return Value{}, false
}

// observedValues returns the set of values that the reads of h returned, or that its CAS operations
// found or may have found.
func (h History) observedValues() map[Value]bool {
	observed := map[Value]bool{}
	for i := range h {
		if v, ok := h[i].observedValue(); ok {
			observed[v] = true
		}
	}
	return observed
}

// withFoundValuesAsReads replaces each failed comparison that names the value that it found by a read of that value,
// which says more. The read keeps Found, so that it is not described as one that the client has sent. It does not change h.
func (h History) withFoundValuesAsReads() History {
	isRead := func(op *Operation) bool {
		return op.isFailedComparison() && op.Found.Present && op.Found != op.Expected
	}
	if !h.contains(isRead) {
		return h
	}
	h = slices.Clone(h)
	for i := range h {
		if op := &h[i]; isRead(op) {
			op.Kind, op.Out, op.Expected, op.In = Read, op.Found, Value{}, Value{}
		}
	}
	return h
}

// isFailedComparison reports whether the operation is a CAS that was executed and found a value
// other than the expected one.
func (o *Operation) isFailedComparison() bool {
	return o.Kind == CAS && o.Outcome == OK && !o.Swapped
}

// dependsOnUnobservedWrites reports whether a write can affect the responses of the given
// operations although none of them observes its value. Two kinds of operation make that possible: a
// CAS whose comparison failed, which any different value explains, and an append, which builds on
// the previous value.
func dependsOnUnobservedWrites(ops History) bool {
	return hasAppend(ops) || ops.contains(func(op *Operation) bool { return op.isFailedComparison() })
}

// hasAppend reports whether any of the operations is an Append.
func hasAppend(ops History) bool {
	return ops.contains(func(op *Operation) bool { return op.Kind == Append })
}

// prepare speeds up the search for a linearization of the operations on one object. It returns a
// copy without the operations that cannot matter, such as failed ones, and with a finite return
// time for each. For a register it also tightens the time intervals. The result is linearizable if
// and only if the input is.
func prepare(ops History) History {
	if isQueueOrLock(ops) {
		return prepareQueueOrLock(ops)
	}
	if spansKeys(ops) {
		kept := dropIneffective(ops)
		completeIndeterminate(kept)
		return kept
	}
	kept := dropUnobservedWrites(dropIneffective(ops))
	completeIndeterminate(kept)
	narrowIntervals(kept)
	return kept
}

// dropIneffective returns a copy of ops without failed operations, and without reads whose outcome
// is unknown. Those change nothing and have no response to explain.
func dropIneffective(ops History) History {
	return ops.filter(func(op *Operation) bool {
		return op.Outcome != Fail && (op.Kind != Read || op.Outcome != Info)
	})
}

// dropUnobservedWrites speeds up the search for a linearization. It removes from ops, in place,
// each write with an unknown outcome whose value no operation observes. It does nothing if ops has
// an append or a CAS with a failed comparison, because those can depend on a value without
// revealing it.
//
// Lemma: removing a set D of unobserved writes keeps a history linearizable. In a linearization,
// the first remaining operation after a write in D observes nothing. So it is either a Write, or a
// CAS with an unknown outcome that had no effect and can move to the end. Without D, every read
// therefore still follows the same write. Conversely, writes with an unknown outcome can be added
// back at the end of any linearization.
func dropUnobservedWrites(ops History) History {
	unsure := ops.contains(func(op *Operation) bool { return op.Outcome == Info })
	if !unsure || dependsOnUnobservedWrites(ops) {
		return ops
	}
	for {
		observed := ops.observedValues()
		kept := slices.DeleteFunc(ops, func(op Operation) bool {
			v, writes := op.writtenValue()
			return writes && !observed[v] && op.Outcome == Info
		})
		if len(kept) == len(ops) {
			return kept
		}
		ops = kept // Repeat, because a dropped CAS no longer observes its expected value.
	}
}

// completeIndeterminate sets the return time of every operation with an unknown outcome to the end
// of the history. The linearizability checker Porcupine gives wrong results for an operation that
// never returns. Its time intervals are closed, so such an operation can still be linearized after
// all others.
func completeIndeterminate(ops History) {
	end := ops.lastKnownTime()
	for i := range ops {
		if ops[i].Outcome == Info {
			ops[i].Return = end
		}
	}
}

// lastKnownTime returns the time of the last invocation or successful return.
func (h History) lastKnownTime() int64 {
	end := int64(math.MinInt64)
	for i := range h {
		if end = max(end, h[i].Invoke); h[i].Outcome == OK {
			end = max(end, h[i].Return)
		}
	}
	return end
}

// maxNarrowPasses limits how often the operations' time intervals are tightened before the search
// for a linearization. Each pass propagates a time bound across one more CAS in a chain. Fewer
// passes would still be correct, but would slow the search.
const maxNarrowPasses = 8

// narrowIntervals speeds up the search for a linearization of a register's operations. Where the
// values reveal the order of two operations, it shortens their time intervals in place. This does
// not change whether ops is linearizable. Let w be the only write of a value v that is not the
// initial value. Two rules apply.
//
// First, w precedes every operation that certainly observes v. So w's return moves up to the
// earliest return of these operations, and none of them starts before w. If w is a CAS with an
// unknown outcome, it must have swapped.
//
// Second, no other write can come between w and the reads of v, so they form a block. If one
// operation of block A certainly precedes one of block B, then all of A precedes all of B (Gibbons
// and Korach, "Testing Shared Memories", 1997).
//
// An append may produce any value, so a history with appends is left unchanged.
func narrowIntervals(ops History) {
	if hasAppend(ops) {
		return
	}
	n := newNarrower(ops)
	for range maxNarrowPasses {
		changed := false
		for i := range ops {
			w := n.soleWriter(n.observed[i])
			if w != noWriter && w != i && ops[i].Outcome == OK && narrowPair(&ops[w], &ops[i]) {
				changed = true
			}
		}
		if n.narrowBlocks() {
			changed = true
		}
		if !changed {
			return
		}
	}
}

// narrower tightens the time intervals of a register's operations where their values reveal their
// order, which speeds up the search for a linearization.
type narrower struct {
	ops History
	// written[i] describes all writers of the value that ops[i] writes, and observed[i] all writers
	// of the value that it observes. An entry is nil if there is no such value.
	written, observed []*valueWriters
	// initial describes the operations that restore the register's initial state, in which it has
	// no value.
	initial *valueWriters
	// blocks holds groups of operations that must be adjacent in any linearization, such as a write
	// and the reads of its value.
	blocks  []block
	blockOf []int // blockOf gives each operation's index in blocks, or noBlock.
}

// valueWriters describes the operations that write one particular value.
type valueWriters struct {
	count int // count is the number of such operations.
	// writer is the index, in the history, of one of those operations.
	writer int
}

// These constants take the place of an index where there is nothing to refer to.
const (
	// noWriter is used in place of the index of the operation that wrote a value, if the value does
	// not have exactly one writer.
	noWriter = -1
	// noBlock marks an operation that belongs to no block. If a value was written exactly once,
	// that write and all reads of the value form a block.
	noBlock = -1
)

// newNarrower indexes the values that the operations on a register write and read. The returned
// narrower uses this index to shorten the time interval in which each operation can have taken
// effect, which speeds up the search for a linearization.
func newNarrower(ops History) *narrower {
	n := &narrower{ops: ops, initial: &valueWriters{}, blockOf: make([]int, len(ops))}
	values := map[Value]*valueWriters{{}: n.initial}
	find := func(v Value, is bool) *valueWriters {
		if is && values[v] == nil {
			values[v] = &valueWriters{}
		}
		if !is {
			return nil
		}
		return values[v]
	}
	for i := range ops {
		written := find(ops[i].writtenValue())
		if written != nil {
			written.count, written.writer = written.count+1, i
		}
		n.written, n.observed = append(n.written, written), append(n.observed, find(ops[i].observedValue()))
	}
	return n
}

// soleWriter returns the index of the only operation that writes a value. It returns noWriter if
// the value is the initial one or does not have exactly one writer.
func (n *narrower) soleWriter(value *valueWriters) int {
	if value == nil || value == n.initial || value.count != 1 {
		return noWriter
	}
	return value.writer
}

// narrowPair shortens the intervals of a write and of an operation that observed its value, using
// the fact that the write came first. It reports whether it changed anything. If the times
// contradict that order, it leaves the violation for the search to find.
func narrowPair(writer, observer *Operation) bool {
	if writer.Invoke > observer.Return {
		return false
	}
	changed := writer.Outcome == Info || writer.Return > observer.Return || observer.Invoke < writer.Invoke
	if writer.Kind == CAS && writer.Outcome == Info {
		writer.Swapped = true
	}
	writer.Outcome = OK
	writer.Return = min(writer.Return, observer.Return)
	observer.Invoke = max(observer.Invoke, writer.Invoke)
	return changed
}

// block holds the time bounds of the operations on one value, which are its only write and all
// reads of it. These operations are consecutive in every linearization.
type block struct {
	minReturn int64 // minReturn is the earliest return time among the operations.
	maxInvoke int64 // maxInvoke is the latest invocation time among the operations.
}

// listBlocks groups the operations on a register into blocks, and computes the time bounds of each.
// A block consists of the write of a value that is written only once, and all reads of that value.
// If no operation writes the initial value, the reads of that value form a block too, which
// precedes all others.
func (n *narrower) listBlocks() {
	n.blocks = n.blocks[:0]
	places := map[*valueWriters]int{}
	for i := range n.ops {
		op, value := &n.ops[i], n.observed[i]
		in := op.Kind == Read && (n.soleWriter(value) != noWriter || value == n.initial && value.count == 0)
		if op.Kind != Read {
			value = n.written[i]
			in = n.soleWriter(value) == i && (op.Kind == Write || op.Outcome == OK)
		}
		if n.blockOf[i] = noBlock; !in {
			continue
		}
		at, known := places[value]
		if !known {
			at = len(n.blocks)
			places[value] = at
			n.blocks = append(n.blocks, block{minReturn: math.MaxInt64, maxInvoke: math.MinInt64})
		}
		n.blockOf[i] = at
		b := &n.blocks[at]
		b.minReturn, b.maxInvoke = min(b.minReturn, op.Return), max(b.maxInvoke, op.Invoke)
	}
	if at, some := places[n.initial]; some {
		n.blocks[at].minReturn = math.MinInt64
	}
}

// narrowBlocks tightens the operations' time intervals, and reports whether anything changed. It
// uses the fact that a value's only write and its reads form an uninterrupted block in any
// linearization. If an operation of block A returned before one of block B was invoked, all of A
// precedes all of B.
func (n *narrower) narrowBlocks() bool {
	n.listBlocks()
	reversed := make([]block, len(n.blocks)) // the same blocks with time running backwards
	for i, b := range n.blocks {
		reversed[i] = block{minReturn: ^b.maxInvoke, maxInvoke: ^b.minReturn}
	}
	after, until := latestBefore(n.blocks), latestBefore(reversed)
	changed := false
	for i, at := range n.blockOf {
		if at != noBlock && narrowTo(&n.ops[i], after[at], ^until[at]) {
			changed = true
		}
	}
	return changed
}

// latestBefore computes a lower bound on the time at which the operations of each block can take
// effect. A block is a value's only write together with all reads of that value. A block's bound is
// the latest invocation time in any block that must be linearized before it, or math.MinInt64 if
// there is no such block.
func latestBefore(blocks []block) []int64 {
	byReturn, byInvoke := make([]int, len(blocks)), make([]int, len(blocks))
	for i := range blocks {
		byReturn[i], byInvoke[i] = i, i
	}
	slices.SortFunc(byReturn, func(a, b int) int { return cmp.Compare(blocks[a].minReturn, blocks[b].minReturn) })
	slices.SortFunc(byInvoke, func(a, b int) int { return cmp.Compare(blocks[a].maxInvoke, blocks[b].maxInvoke) })
	latest := make([]int64, len(blocks))
	first, second, next := -1, int64(math.MinInt64), 0
	for _, b := range byInvoke {
		for ; next < len(blocks) && blocks[byReturn[next]].minReturn < blocks[b].maxInvoke; next++ {
			switch at := byReturn[next]; {
			case first < 0:
				first = at
			case blocks[at].maxInvoke > blocks[first].maxInvoke:
				first, second = at, blocks[first].maxInvoke
			default:
				second = max(second, blocks[at].maxInvoke)
			}
		}
		if latest[b] = second; first >= 0 && first != b {
			latest[b] = blocks[first].maxInvoke
		}
	}
	return latest
}

// narrowTo shrinks the interval between op's invocation and return so that it lies within
// [earliest, latest], and reports whether it changed. If the two intervals do not overlap, op's
// interval shrinks to whichever of its own ends is nearer. The history is then not linearizable,
// and the linearizability search finds that out quickly.
func narrowTo(op *Operation, earliest, latest int64) bool {
	changed := false
	if earliest = min(earliest, op.Return); earliest > op.Invoke {
		op.Invoke, changed = earliest, true
	}
	if latest = max(latest, op.Invoke); latest < op.Return {
		op.Return, changed = latest, true
	}
	return changed
}
