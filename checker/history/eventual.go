package history

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Eventual consistency (Vogels: Eventually consistent, 2009): once writes have stopped and
// the system has had time to settle, all reads of a key return the same value, and one that
// was written. No finite history can refute an "eventually", so the caller supplies the
// time.

// EventualOptions of CheckEventual.
type EventualOptions struct {
	// Initial holds the values of keys before the history; a key that is not
	// in it was absent.
	Initial map[string]Value
	Clock   Clock
	// FaultsEnd is an instant from which nothing disturbs the system any more, 0
	// if nothing ever did.
	FaultsEnd int64
	// SettleTime is the time allowed, from then and from the end of a key's last write, until
	// all reads of the key agree.
	SettleTime int64
}

// CheckEventual judges a history. A write of unknown outcome may take effect at any time,
// so a key is not judged if a late read returned such a write's value. If no read is late
// enough, the verdict is Unknown. An error means that the history is not valid.
func CheckEventual(history History, options EventualOptions) (Result, error) {
	if err := history.Validate(); err != nil {
		return Result{}, err
	}
	result := Result{Status: verdict.Holds}
	for _, part := range history.splitByObject() {
		if options.checkObject(sortByInvocation(part), &result); result.Status == verdict.Violated {
			return result, nil
		}
	}
	if result.Exercised == 0 && result.Explanation.IsZero() {
		result.Status = verdict.Unknown
		result.Explanation = i18n.Plain("eventual: nothing was read late enough, when all had been quiet for a while")
	}
	return result, nil
}

// checkObject judges the operations of keys that belong together.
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
			result.Explanation = i18n.Plain(fmt.Sprintf("eventual: %s, of which it is not known when it was written", o.Clock.tell(read)))
			return
		}
		result.Exercised++
		first[read.Key] = cmp.Or(first[read.Key], read)
		switch before := first[read.Key]; {
		case o.Initial[read.Key] != read.Out && !wasWritten(ops, read):
			result.Status, result.Counterexample = verdict.Violated, History{*read}
			result.Explanation = i18n.Plain(fmt.Sprintf("eventual: %s, which nobody wrote", o.Clock.tell(read)))
			return
		case before.Out != read.Out:
			result.Status, result.Counterexample = verdict.Violated, History{*before, *read}
			result.Explanation = i18n.Plain(fmt.Sprintf("eventual: %s, but %s, though all had been quiet since %s",
				o.Clock.tell(before), o.Clock.tell(read), o.Clock.instant(quiet)))
			return
		}
	}
}

// mayReadIndeterminateWrite reports whether what was read may come from a write of unknown fate.
func mayReadIndeterminateWrite(ops History, read *Operation) bool {
	return slices.ContainsFunc(ops, func(op Operation) bool {
		v, writes := op.writtenValue()
		return op.Outcome == Info && op.mayChangeState() && (!writes || op.Key == read.Key && v == read.Out)
	})
}

// wasWritten reports whether the value read, or each of its siblings, was written. Values derived
// from others (appends, transfers) are not checked.
func wasWritten(ops History, read *Operation) bool {
	return !slices.ContainsFunc(read.Out.Siblings(), func(sibling Value) bool {
		return !slices.ContainsFunc(ops, func(op Operation) bool {
			v, writes := op.writtenValue()
			return op.Kind == Append || op.Kind == Transfer || writes && op.Key == read.Key && (v == sibling || v == read.Out)
		})
	})
}
