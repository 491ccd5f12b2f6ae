package history

import (
	"iter"
	"math"
	"slices"

	"quorumlab/checker/verdict"
)

// The search goes through a history from its beginning, and may never get past a hard part. But a moment at which no
// successful operation is in flight divides every linearization. Of all that came before, only the register's value matters
// then, and the operations with an unknown outcome. So each segment between two such moments can be refuted by itself.

// segmentStepsMin is the number of search steps that even the shortest segment gets.
const segmentStepsMin = 2000

// findViolatedSegment returns a result of quiescentSegments that is not linearizable, or nil if it finds none. The segments
// share the steps of b by their lengths.
func findViolatedSegment(ops History, b *budget) History {
	copies := b.withLimit(b.limit) // Each segment repeats all earlier operations with an unknown outcome.
	for segment, ownOps := range quiescentSegments(ops) {
		if len(segment) == len(ops) || !copies.spend(len(segment)) {
			break
		}
		steps := min(b.limit, segmentStepsMin+b.limit/len(ops)*ownOps)
		if checkObject(segment, b.withLimit(steps), nil) == verdict.Violated {
			return segment
		}
	}
	return nil
}

// quiescentSegments yields histories that are linearizable if ops is, each with the number of operations that it is about.
// Before those it has the earlier ones that may have left the register's value, a swap in the form of a write. ops must be sorted by
// invocation. Nothing is yielded unless they are a register's.
func quiescentSegments(ops History) iter.Seq2[History, int] {
	return func(yield func(History, int) bool) {
		if !isRegister(ops) {
			return
		}
		var lastWrites, uncertain, current History
		yieldCurrent := func() bool {
			return yield(sortByInvocation(slices.Concat(lastWrites, uncertain, current)), len(current))
		}
		busyUntil := int64(math.MinInt64)
		for _, op := range ops {
			if op.Invoke > busyUntil && len(current) > 0 {
				if !yieldCurrent() {
					return
				}
				lastWrites = possiblyLastWrites(append(lastWrites, current...))
				current = nil
			}
			if op.Outcome == OK {
				current = append(current, op)
				busyUntil = max(busyUntil, op.Return)
			} else if op.Outcome == Info && op.Kind != Read {
				uncertain = append(uncertain, op)
			}
		}
		if len(current) > 0 {
			yieldCurrent()
		}
	}
}

// possiblyLastWrites returns the writes and swaps among successful operations that no other certainly follows, all as writes.
func possiblyLastWrites(ops History) History {
	writes := ops.filter(func(op *Operation) bool { return op.Kind == Write || op.Swapped })
	lastInvoke := int64(math.MinInt64)
	for i := range writes {
		writes[i].Kind = Write
		writes[i].Expected, writes[i].Swapped = Value{}, false
		lastInvoke = max(lastInvoke, writes[i].Invoke)
	}
	return writes.filter(func(op *Operation) bool { return op.Return >= lastInvoke })
}
