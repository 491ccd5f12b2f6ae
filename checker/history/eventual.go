package history

import (
	"cmp"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// EventualOptions configures [CheckEventual].
type EventualOptions struct {
	// Initial holds the keys' initial values. Other keys start absent.
	Initial map[string]Value
	// Clock is the unit of all times in the history and in these options.
	Clock Clock
	// FaultsEnd is the time at which the last fault ended, or 0 if there was no fault.
	FaultsEnd int64
	// SettleTime is how long replicas may take to converge. It is counted from the end of the last
	// fault or of a key's last write, whichever is later.
	SettleTime int64
}

// CheckEventual checks eventual consistency (Vogels, "Eventually consistent", 2009): once writes
// and faults have stopped and options.SettleTime has passed, all reads of a key must return the
// same value, and that value must be initial or have been written. The caller supplies the time
// because no finite history can refute "eventually".
//
// The status is Unknown if no read is late enough, or if a late read may have returned the value
// of an indeterminate write, which can take effect at any time. CheckEventual returns an error if
// the history is invalid.
func CheckEventual(history History, options EventualOptions) (Result, error) {
	if err := history.Validate(); err != nil {
		return Result{}, err
	}
	result := Result{Status: verdict.Holds}
	for _, part := range history.withFoundValuesAsReads().splitByObject() {
		if options.checkObject(sortByInvocation(part), &result); result.Status == verdict.Violated {
			return result, nil
		}
	}
	if result.Exercised == 0 && result.Status == verdict.Holds {
		result.Status, result.Explanation = verdict.Unknown, i18n.New("history.eventual.no-late-read")
	}
	return result, nil
}

// checkObject checks that the reads in ops agree once writes and faults have stopped for long
// enough, and updates result. ops holds the operations on one key, or on keys that bank transfers
// connect, sorted by invocation.
func (o *EventualOptions) checkObject(ops History, result *Result) {
	quiet := o.FaultsEnd
	for i := range ops {
		if op := &ops[i]; op.mayChangeState() && op.Return != Never {
			quiet = max(quiet, op.Return)
		}
	}
	first := map[string]*Operation{}
	for i := range ops {
		read := &ops[i]
		if read.Kind != Read || read.Outcome != OK || read.Invoke < quiet+o.SettleTime {
			continue
		}
		if mayReadIndeterminateWrite(ops, read) {
			result.Status = verdict.Unknown
			result.Explanation = withDistinctTimes(i18n.New("history.eventual.indeterminate-write", "Event", o.Clock.describe(read)))
			return
		}
		result.Exercised++
		first[read.Key] = cmp.Or(first[read.Key], read)
		switch before := first[read.Key]; {
		case o.Initial[read.Key] != read.Out && !wasWritten(ops, read):
			result.Status, result.Counterexample = verdict.Violated, History{*read}
			result.Explanation = withDistinctTimes(i18n.New("history.unwritten-value", "Event", o.Clock.describe(read)))
			return
		case before.Out != read.Out:
			result.Status, result.Counterexample = verdict.Violated, History{*before, *read}
			result.Explanation = withDistinctTimes(i18n.New("history.eventual.diverged",
				"First", o.Clock.describe(before), "Second", o.Clock.describe(read), "At", o.Clock.at(quiet)))
			return
		}
	}
}

// mayReadIndeterminateWrite reports whether the given read may have returned the effect of an
// operation whose outcome is unknown, such as a write that timed out.
func mayReadIndeterminateWrite(ops History, read *Operation) bool {
	return slices.ContainsFunc(ops, func(op Operation) bool {
		v, writes := op.writtenValue()
		return op.Outcome == Info && op.mayChangeState() && (!writes || op.Key == read.Key && v == read.Out)
	})
}

// wasWritten reports whether the value that the given read returned was written by one of ops. If
// the read returned several concurrent versions, each must have been written. The result is always
// true if ops includes an append or a bank transfer, because those produce values that no operation
// wrote literally.
func wasWritten(ops History, read *Operation) bool {
	return !slices.ContainsFunc(read.Out.Siblings(), func(sibling Value) bool {
		return !slices.ContainsFunc(ops, func(op Operation) bool {
			v, writes := op.writtenValue()
			return op.Kind == Append || op.Kind == Transfer || writes && op.Key == read.Key && (v == sibling || v == read.Out)
		})
	})
}
