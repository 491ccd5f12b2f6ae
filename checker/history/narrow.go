package history

import (
	"cmp"
	"math"
	"slices"
)

// narrowPasses bounds the passes of narrow; fewer are still correct, but slow the search.
// Each pass carries a bound over one more link of a chain of CAS.
const narrowPasses = 8

// narrow shortens intervals where values reveal the order.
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
func narrow(ops History) {
	if hasAppend(ops) {
		return
	}
	n := newNarrowing(ops)
	for range narrowPasses {
		changed := false
		for i := range ops {
			w := n.writer(n.observed[i])
			if w != nobody && w != i && ops[i].Outcome == OK && narrowPair(&ops[w], &ops[i]) {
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

// narrowing is the work of narrow.
type narrowing struct {
	ops History
	// written and observed hold, by operation, its value, nil if it has none.
	written, observed []*writing
	first             *writing // of the value that a key has at first
	blocks            []block
	of                []int // by operation, the place of its block, else nowhere
}

// writing records a value's writers: their number, and one of them. This does not change as
// more is learned about the operations.
type writing struct{ writers, writer int }

const (
	nobody  = -1
	nowhere = -1
)

func newNarrowing(ops History) *narrowing {
	n := &narrowing{ops: ops, first: &writing{}, of: make([]int, len(ops))}
	values := map[Value]*writing{{}: n.first}
	find := func(v Value, is bool) *writing {
		if is && values[v] == nil {
			values[v] = &writing{}
		}
		if !is {
			return nil
		}
		return values[v]
	}
	for i := range ops {
		written := find(ops[i].writes())
		if written != nil {
			written.writers, written.writer = written.writers+1, i
		}
		n.written, n.observed = append(n.written, written), append(n.observed, find(ops[i].observes()))
	}
	return n
}

// writer returns the only writer of a non-initial value, or nobody if there is not exactly
// one.
func (n *narrowing) writer(value *writing) int {
	if value == nil || value == n.first || value.writers != 1 {
		return nobody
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
	returnMin int64 // one member surely took effect by then
	invokeMax int64 // one member surely did not take effect before
}

// listBlocks lists the blocks. The reads of the initial value form one too, if nobody
// writes that value; it precedes all others.
func (n *narrowing) listBlocks() {
	n.blocks = n.blocks[:0]
	places := map[*writing]int{}
	for i := range n.ops {
		op, value := &n.ops[i], n.observed[i]
		in := op.Kind == Read && (n.writer(value) != nobody || value == n.first && value.writers == 0)
		if op.Kind != Read {
			value = n.written[i]
			in = n.writer(value) == i && (op.Kind == Write || op.Outcome == OK)
		}
		if n.of[i] = nowhere; !in {
			continue
		}
		at, known := places[value]
		if !known {
			at = len(n.blocks)
			places[value] = at
			n.blocks = append(n.blocks, block{returnMin: math.MaxInt64, invokeMax: math.MinInt64})
		}
		n.of[i] = at
		b := &n.blocks[at]
		b.returnMin, b.invokeMax = min(b.returnMin, op.Return), max(b.invokeMax, op.Invoke)
	}
	if at, some := places[n.first]; some {
		n.blocks[at].returnMin = math.MinInt64
	}
}

// narrowBlocks narrows every block by those that surely come before and after it, and
// reports whether anything changed. A block comes before another if its returnMin is less
// than the other's invokeMax.
func (n *narrowing) narrowBlocks() bool {
	n.listBlocks()
	reversed := make([]block, len(n.blocks)) // in time
	for i, b := range n.blocks {
		reversed[i] = block{returnMin: ^b.invokeMax, invokeMax: ^b.returnMin}
	}
	after, until := latestBefore(n.blocks), latestBefore(reversed)
	changed := false
	for i, at := range n.of {
		if at != nowhere && narrowTo(&n.ops[i], after[at], ^until[at]) {
			changed = true
		}
	}
	return changed
}

// latestBefore returns, for each block, the latest invokeMax of the blocks before it. These
// are contiguous when sorted by returnMin. The latest of them counts, or the second latest
// if the latest is the block itself.
func latestBefore(blocks []block) []int64 {
	byReturn, byInvoke := make([]int, len(blocks)), make([]int, len(blocks))
	for i := range blocks {
		byReturn[i], byInvoke[i] = i, i
	}
	slices.SortFunc(byReturn, func(a, b int) int { return cmp.Compare(blocks[a].returnMin, blocks[b].returnMin) })
	slices.SortFunc(byInvoke, func(a, b int) int { return cmp.Compare(blocks[a].invokeMax, blocks[b].invokeMax) })
	latest := make([]int64, len(blocks))
	first, second, next := -1, int64(math.MinInt64), 0
	for _, b := range byInvoke {
		for ; next < len(blocks) && blocks[byReturn[next]].returnMin < blocks[b].invokeMax; next++ {
			switch at := byReturn[next]; {
			case first < 0:
				first = at
			case blocks[at].invokeMax > blocks[first].invokeMax:
				first, second = at, blocks[first].invokeMax
			default:
				second = max(second, blocks[at].invokeMax)
			}
		}
		if latest[b] = second; first >= 0 && first != b {
			latest[b] = blocks[first].invokeMax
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
