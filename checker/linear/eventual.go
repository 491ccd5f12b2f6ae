package linear

import (
	"fmt"
	"slices"

	"quorumlab/checker/verdict"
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
	// Quiet is an instant from which nothing disturbs the system any more, 0
	// if nothing ever did.
	Quiet int64
	// Settle is the time allowed, from then and from the end of a key's last write, until
	// all reads of the key agree.
	Settle int64
}

// CheckEventual judges a history. A write of unknown outcome may take effect at any time,
// so a key is not judged if a late read returned such a write's value. If no read is late
// enough, the verdict is Unknown. An error means that the history is not valid.
func CheckEventual(history History, options EventualOptions) (Result, error) {
	if err := history.Validate(); err != nil {
		return Result{}, err
	}
	result := Result{Verdict: verdict.Holds}
	for _, part := range history.parts() {
		e := eventually{ops: byInvocation(part), options: options}
		e.judge(&result)
		if result.Verdict == verdict.Violated {
			return result, nil
		}
	}
	if result.Statements == 0 && result.Explanation == "" {
		result.Verdict = verdict.Unknown
		result.Explanation = "eventual: nothing was read late enough, when all had been quiet for a while"
	}
	return result, nil
}

// eventually judges the operations of keys that belong together.
type eventually struct {
	ops     History
	options EventualOptions
}

func (e *eventually) judge(result *Result) {
	from := e.options.Quiet
	for i := range e.ops {
		if op := &e.ops[i]; op.changes() && op.Return != Never {
			from = max(from, op.Return)
		}
	}
	from += e.options.Settle
	first := map[string]*Operation{}
	for i := range e.ops {
		read := &e.ops[i]
		if read.Kind != Read || read.Outcome != OK || read.Invoke < from {
			continue
		}
		if e.unsure(read) {
			result.Verdict = verdict.Unknown
			result.Explanation = fmt.Sprintf("eventual: %s, of which it is not known when it was written", e.options.Clock.tell(read))
			return
		}
		result.Statements++
		if !e.written(read) {
			result.Verdict, result.Witness = verdict.Violated, History{*read}
			result.Explanation = fmt.Sprintf("eventual: %s, which nobody wrote", e.options.Clock.tell(read))
			return
		}
		before := first[read.Key]
		if before == nil {
			first[read.Key] = read
			continue
		}
		if before.Out != read.Out {
			result.Verdict, result.Witness = verdict.Violated, History{*before, *read}
			result.Explanation = fmt.Sprintf("eventual: %s, but %s, though all had been quiet since %s",
				e.options.Clock.tell(before), e.options.Clock.tell(read), e.options.Clock.instant(from-e.options.Settle))
			return
		}
	}
}

// unsure: what was read may come from a write of unknown fate.
func (e *eventually) unsure(read *Operation) bool {
	return slices.ContainsFunc(e.ops, func(op Operation) bool {
		v, writes := op.writes()
		return op.Outcome == Info && op.changes() && (!writes || op.Key == read.Key && v == read.Out)
	})
}

// written: the value read was written or was there initially; values derived from others
// (appends, transfers, siblings) are not checked.
func (e *eventually) written(read *Operation) bool {
	if e.options.Initial[read.Key] == read.Out {
		return true
	}
	made := slices.ContainsFunc(e.ops, func(op Operation) bool { return op.Kind == Append || op.Kind == Transfer })
	if made {
		return true
	}
	for _, part := range read.Out.Values() {
		if !slices.ContainsFunc(e.ops, func(op Operation) bool {
			v, writes := op.writes()
			return writes && op.Key == read.Key && (v == part || v == read.Out)
		}) {
			return false
		}
	}
	return true
}
