package history

import "slices"

// An operation of unknown outcome is costly: it stays possible until the end of the
// history, so a search must consider it at every point after its invocation, and k of them
// multiply the work by up to 2^k. This file gets rid of most of them without changing any
// verdict.
//
// Words used: an operation *writes* the value that the key has after it took
// effect, and *observes* the value that its answer shows the key to have had.

// writtenValue returns the value that an operation writes, if it does or may.
func (o *Operation) writtenValue() (Value, bool) {
	switch {
	case o.Outcome == Fail:
	case o.Kind == Write, o.Kind == CAS && (o.Outcome == Info || o.Swapped):
		return o.In, true
	}
	return Value{}, false
}

// MayWrite reports whether an operation put its value In into its key, or may have.
func (o *Operation) MayWrite() bool {
	_, writes := o.writtenValue()
	return writes
}

// observedValue returns the value that an operation observes, if it does or may.
func (o *Operation) observedValue() (Value, bool) {
	switch {
	case o.Kind == Read && o.Outcome == OK:
		return o.Out, true
	case o.Kind == CAS && (o.Outcome == Info || o.Outcome == OK && o.Swapped):
		return o.Expected, true
	}
	return Value{}, false
}

// observedValues returns the values that operations on one key observe, or may.
func (h History) observedValues() map[Value]bool {
	observed := map[Value]bool{}
	for i := range h {
		if v, ok := h[i].observedValue(); ok {
			observed[v] = true
		}
	}
	return observed
}

// isFailedComparison reports a comparison that was made and failed. It observes that
// the key did not have a value.
func (o *Operation) isFailedComparison() bool {
	return o.Kind == CAS && o.Outcome == OK && !o.Swapped
}

// dependsOnUnobservedWrites reports whether a write can matter although nobody observes its
// value: a failed comparison may have needed any other value than its own, and
// an append builds on the value.
func dependsOnUnobservedWrites(ops History) bool {
	return hasAppend(ops) || slices.ContainsFunc(ops, func(op Operation) bool { return op.isFailedComparison() })
}

func hasAppend(ops History) bool {
	return slices.ContainsFunc(ops, func(op Operation) bool { return op.Kind == Append })
}

// prepare returns the operations of one object that the search needs, all closed. They are
// linearizable if and only if the given ones are.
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

// dropIneffective drops operations that surely did not happen, and reads whose answer is
// unknown: they change nothing and may answer anything.
func dropIneffective(ops History) History {
	return slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool {
		return op.Outcome == Fail || op.Kind == Read && op.Outcome == Info
	})
}

// dropUnobservedWrites drops the operations of unknown outcome that write a value
// which no operation observes, unless dependsOnUnobservedWrites.
//
// Lemma, also used by admissible: an order with them yields one without them. Let D be
// operations that write values which no operation outside D observes, and let no kept
// operation be an append or a failed comparison. Take an order of all operations. Where the
// last effective write before a point is in D, the operation at that point observes
// nothing: it is a Write, or a CAS of unknown outcome that compares with another value and
// so does nothing. Move every such CAS to the end: it is open, so nothing has to come after
// it, and nobody sees what it does there. Remove D. At every point where an operation
// observes, the last effective write is then the same as before, so the rest is an order.
// Conversely, operations of unknown outcome are open too, and an order without them becomes
// one with them by putting them at its end.
//
// It uses up what it is given.
func dropUnobservedWrites(ops History) History {
	unsure := slices.ContainsFunc(ops, func(op Operation) bool { return op.Outcome == Info })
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
		ops = kept // a CAS that was dropped no longer observes
	}
}

// completeIndeterminate lets every operation of unknown outcome return at the end of the history:
// porcupine silently misjudges an operation without a return. Intervals are closed, so it
// may still come after all others.
func completeIndeterminate(ops History) {
	if len(ops) == 0 {
		return
	}
	end := ops[0].Invoke
	for i := range ops {
		end = max(end, ops[i].Invoke)
		if ops[i].Outcome == OK {
			end = max(end, ops[i].Return)
		}
	}
	for i := range ops {
		if ops[i].Outcome == Info {
			ops[i].Return = end
		}
	}
}
