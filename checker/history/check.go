package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/verdict"
)

// StepsDefault is the default bound of a check: a few seconds and a gigabyte for one key in
// the worst case.
const StepsDefault = 5_000_000

// firstShare is the divisor for the steps each key gets before any gets the full budget.
const firstShare = 50

// lazyShare is the divisor for the additional steps of the lazy search (ledger.findsLazily).
const lazyShare = 4

// Options of a check.
type Options struct {
	// Steps bounds the search on each key: how often the model may be asked
	// whether one operation can come next. Unlike a time it gives the same
	// verdict on every machine. 0 means StepsDefault.
	Steps int
	// Clock says what the times of the history are, for the explanation.
	Clock Clock
	// Sessions: transactions are ordered by each client's order rather than by real time.
	Sessions bool
	// Level is the isolation level that transactions are to keep, the strictest of
	// Levels if it is "". (All are judged: see Result.Levels.)
	Level string
}

// Result is the verdict on a history and what it rests on.
type Result struct {
	Verdict verdict.Status
	// Key is a key that is violated (Violated; others may be too, but the search ends
	// there) or undecided (Unknown). Among keys that are equally easy to find, it is the
	// first by name.
	Key string
	// Offender is the ID of the read or CAS whose answer made the history non-linearizable:
	// without it and everything after it, the key's history can be ordered. It is in
	// Witness.
	Offender int
	// Witness is a small part of the key's history, by invocation, that is
	// not linearizable by itself and proves that the whole is not. It is
	// empty unless Violated.
	Witness History
	// Undecided lists the keys on which the bound was met or that the
	// context left no time for.
	Undecided []string
	// Explanation says it in words, one sentence, "" if the verdict is Holds.
	Explanation string
	// Levels holds, for transactions, the verdict on each level, in the order of Levels.
	Levels []LevelVerdict
	// Statements counts the evidence behind a check other than linearizability. If it is 0,
	// nothing could have been violated. It counts a session guarantee's statements; the
	// reads whose source causality identifies, whose total is known, or that came late
	// enough to be final; or the constraints that order two transactions.
	Statements int
}

// Check judges whether a history is linearizable: whether on each key, or on all
// keys that transfers join, all
// operations can be put in one order that the model allows and that keeps
// every operation after all that had returned before it was invoked.
//
// The context ends the check early with Unknown, unless a violation was found
// by then. An error means that the history is not valid or not of this model.
//
// For a transactional model it judges instead whether the transactions satisfy an isolation level.
func Check(ctx context.Context, history History, model Model, options Options) (Result, error) {
	if model.Transactional() {
		return checkTransactions(ctx, history, model, options)
	} else if !model.Linearizable() {
		return checkTotals(ctx, history, model, options)
	}
	if err := cmp.Or(history.Validate(), model.fits(history)); err != nil {
		return Result{}, err
	}
	result := Result{Verdict: verdict.Holds}
	whole := newBudget(ctx, options)
	pending := history.parts()
	for _, part := range pending {
		byInvocation(part)
	}
	// A key that is hard to decide must not hide one that is plainly violated,
	// so first all keys get a small share of the steps.
	for _, steps := range [...]int{whole.all / firstShare, whole.all} {
		var undecided []History
		for _, part := range pending {
			switch judge(part, whole.of(max(steps, 1))) {
			case verdict.Holds:
			case verdict.Violated:
				offender, witness := witnessOf(part, whole)
				result.Verdict, result.Key = verdict.Violated, offender.Key
				result.Offender, result.Witness = offender.ID, witness
				result.Explanation = explain(part, witness, offender, options.Clock)
				return result, nil
			case verdict.Unknown:
				undecided = append(undecided, part)
			}
		}
		pending = undecided
	}
	for _, part := range pending {
		result.Undecided = append(result.Undecided, part[0].Key)
	}
	if len(result.Undecided) > 0 {
		result.Verdict, result.Key = verdict.Unknown, result.Undecided[0]
		result.Explanation = explainUnknown(result.Undecided, whole)
	}
	return result, nil
}

// judge judges the operations of one key. It is the plain search: it stops
// at the first order that is found.
func judge(ops History, b *budget) verdict.Status {
	if b.spent() {
		return verdict.Unknown
	}
	c, prepared, operations := specified(ops)
	if l, joined := c.(*ledger); joined && l.findsLazily(prepared, operations, b.of(b.left/lazyShare)) {
		return verdict.Holds
	}
	// No timeout of porcupine's own: it is a wall clock, and leaves its
	// goroutine running. The budget ends the search.
	found := porcupine.CheckOperations(b.within(c.searched()), operations)
	switch {
	case b.spent():
		return verdict.Unknown
	case found:
		return verdict.Holds
	}
	return verdict.Violated
}

// specified prepares the operations of one key for porcupine.
func specified(ops History) (specification, History, []porcupine.Operation) {
	prepared := byInvocation(prepare(ops))
	c := specify(prepared)
	operations := make([]porcupine.Operation, len(prepared))
	for i := range prepared {
		operations[i] = toPorcupine(c, &prepared[i], &prepared[i], 0)
	}
	return c, prepared, operations
}

// byInvocation sorts operations, in place, into one order that does not depend
// on how the history was recorded.
func byInvocation(ops History) History {
	slices.SortFunc(ops, func(a, b Operation) int {
		return cmp.Or(cmp.Compare(a.Invoke, b.Invoke), cmp.Compare(a.Return, b.Return), cmp.Compare(a.ID, b.ID))
	})
	return ops
}

// explainUnknown says why keys were not decided.
func explainUnknown(keys []string, b *budget) string {
	names := make([]string, min(len(keys), 3))
	for i := range names {
		names[i] = nameOfKey(keys[i])
	}
	where := strings.Join(names, ", ")
	if more := len(keys) - len(names); more > 0 {
		where += fmt.Sprintf(" and %d more", more)
	}
	return "not decided for " + where + b.why()
}
