package history

import (
	"cmp"
	"math"
	"slices"
)

// maxNarrowPasses bounds the passes of narrow; fewer are still correct, but slow the search.
// Each pass carries a bound over one more link of a chain of CAS.
const maxNarrowPasses = 8

// narrowIntervals shortens intervals where values reveal the order.
//
// Writers: if only w writes v, and the key does not start with v, then w precedes every
// operation that surely observes v. So w precedes everything that begins after the first of
// those observers returned, and may be taken to have returned by then; and no observer
// precedes an operation that had returned when w was invoked. If w is a CAS of unknown
// outcome, it did swap.
//
// Blocks: in every order, w and the reads of v are consecutive, with no other effective
// write between them. So for two values, all operations on one precede all operations on
// the other, and if one operation surely precedes one of the other value's, all do.
// (Gibbons and Korach, "Testing Shared Memories", 1997, decide registers by this alone.)
//
// An append may produce any value, so nothing is known if there is one.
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

// narrower is the work of narrow.
type narrower struct {
	ops History
	// written and observed hold, by operation, its value, nil if it has none.
	written, observed []*valueWriters
	initial           *valueWriters // of the value that a key has at first
	blocks            []block
	blockOf           []int // by operation, the place of its block, else nowhere
}

// valueWriters records a value's writers: their number, and one of them. This does not change as
// more is learned about the operations.
type valueWriters struct{ count, writer int }

const (
	noWriter = -1
	noBlock  = -1
)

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

// soleWriter returns the only writer of a non-initial value, or nobody if there is not exactly
// one.
func (n *narrower) soleWriter(value *valueWriters) int {
	if value == nil || value == n.initial || value.count != 1 {
		return noWriter
	}
	return value.writer
}

// narrowPair uses the fact that writer precedes observer, and reports whether that added
// anything. If the times contradict it, the search will find that.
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

// block holds the operations on one value: its only writer and all reads of it.
type block struct {
	minReturn int64 // one member surely took effect by then
	maxInvoke int64 // one member surely did not take effect before
}

// listBlocks lists the blocks. The reads of the initial value form one too, if nobody
// writes that value; it precedes all others.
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

// narrowBlocks narrows every block by those that surely come before and after it, and
// reports whether anything changed. A block comes before another if its minReturn is less
// than the other's maxInvoke.
func (n *narrower) narrowBlocks() bool {
	n.listBlocks()
	reversed := make([]block, len(n.blocks)) // in time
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

// latestBefore returns, for each block, the latest maxInvoke of the blocks before it. These
// are contiguous when sorted by minReturn. The latest of them counts, or the second latest
// if the latest is the block itself.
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

// narrowTo cuts an interval, down to one of its ends if nothing would be left:
// then the history is violated, and the search finds that soon.
func narrowTo(op *Operation, after, until int64) bool {
	changed := false
	if after = min(after, op.Return); after > op.Invoke {
		op.Invoke, changed = after, true
	}
	if until = max(until, op.Invoke); until < op.Return {
		op.Return, changed = until, true
	}
	return changed
}
