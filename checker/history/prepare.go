package history

import "slices"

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
	return hasAppend(ops) || slices.ContainsFunc(ops, func(op Operation) bool { return op.isFailedComparison() })
}

// hasAppend reports whether any of the operations is an Append.
func hasAppend(ops History) bool {
	return slices.ContainsFunc(ops, func(op Operation) bool { return op.Kind == Append })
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
	return slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool {
		return op.Outcome == Fail || op.Kind == Read && op.Outcome == Info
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
		ops = kept // Repeat, because a dropped CAS no longer observes its expected value.
	}
}

// completeIndeterminate sets the return time of every operation with an unknown outcome to the end
// of the history. The linearizability checker Porcupine gives wrong results for an operation that
// never returns. Its time intervals are closed, so such an operation can still be linearized after
// all others.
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
