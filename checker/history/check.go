package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/anishathalye/porcupine"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// DefaultMaxSteps is the default bound of a check: a few seconds and a gigabyte for one key in
// the worst case.
const DefaultMaxSteps = 5_000_000

// firstPassDivisor is the divisor for the steps each key gets before any gets the full budget.
const firstPassDivisor = 50

// lazySearchDivisor is the divisor for the additional steps of the lazy search (ledger.searchLazily).
const lazySearchDivisor = 4

// Options of a check.
type Options struct {
	// MaxSteps bounds the search on each key: how often the model may be asked
	// whether one operation can come next. Unlike a time it gives the same
	// verdict on every machine. 0 means DefaultMaxSteps.
	MaxSteps int
	// Clock says what the times of the history are, for the explanation.
	Clock Clock
	// SessionOrder: transactions are ordered by each client's order rather than by real time.
	SessionOrder bool
	// Level is the isolation level that transactions are to keep, the strictest of
	// Levels if it is "". (All are judged: see Result.Levels.)
	Level string
}

// Result is the verdict on a history and what it rests on.
type Result struct {
	Status verdict.Status
	// Key is a key that is violated (Violated; others may be too, but the search ends
	// there) or undecided (Unknown). Among keys that are equally easy to find, it is the
	// first by name.
	Key string
	// OffendingID is the ID of the read or CAS whose answer made the history non-linearizable:
	// without it and everything after it, the key's history can be ordered. It is in
	// Witness.
	OffendingID int
	// Counterexample is a small part of the key's history, by invocation, that is
	// not linearizable by itself and proves that the whole is not. It is
	// empty unless Violated.
	Counterexample History
	// Undecided lists the keys on which the bound was met or that the
	// context left no time for.
	Undecided []string
	// Explanation says it in words, one sentence, "" if the verdict is Holds.
	Explanation i18n.Message
	// Levels holds, for transactions, the verdict on each level, in the order of Levels.
	Levels []LevelResult
	// Exercised counts the evidence behind a check other than linearizability. If it is 0,
	// nothing could have been violated. It counts a session guarantee's statements; the
	// reads whose source causality identifies, whose total is known, or that came late
	// enough to be final; or the constraints that order two transactions.
	Exercised int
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
	if model.ChecksIsolation() {
		return checkTransactions(ctx, history, model, options)
	} else if !model.ChecksLinearizability() {
		return checkTotals(ctx, history, model, options)
	}
	if err := cmp.Or(history.Validate(), model.validateHistory(history)); err != nil {
		return Result{}, err
	}
	result := Result{Status: verdict.Holds}
	total := newBudget(ctx, options)
	pending := history.splitByObject()
	for _, part := range pending {
		sortByInvocation(part)
	}
	// A key that is hard to decide must not hide one that is plainly violated,
	// so first all keys get a small share of the steps.
	for _, steps := range [...]int{total.limit / firstPassDivisor, total.limit} {
		var undecided []History
		for _, part := range pending {
			switch checkObject(part, total.withLimit(max(steps, 1))) {
			case verdict.Holds:
			case verdict.Violated:
				offender, counterexample := findCounterexample(part, total)
				result.Status, result.Key = verdict.Violated, offender.Key
				result.OffendingID, result.Counterexample = offender.ID, counterexample
				result.Explanation = i18n.Plain(explain(part, counterexample, offender, options.Clock))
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
		result.Status, result.Key = verdict.Unknown, result.Undecided[0]
		result.Explanation = i18n.Plain(explainUnknown(result.Undecided, total))
	}
	return result, nil
}

// checkObject judges the operations of one key. It is the plain search: it stops
// at the first order that is found.
func checkObject(ops History, b *budget) verdict.Status {
	if b.exhausted() {
		return verdict.Unknown
	}
	c, prepared, operations := toPorcupineHistory(ops)
	if l, joined := c.(*accounts); joined && l.searchLazily(prepared, operations, b.withLimit(b.remaining/lazySearchDivisor)) {
		return verdict.Holds
	}
	// No timeout of porcupine's own: it is a wall clock, and leaves its
	// goroutine running. The budget ends the search.
	found := porcupine.CheckOperations(b.limitModel(c.searchModel()), operations)
	switch {
	case b.exhausted():
		return verdict.Unknown
	case found:
		return verdict.Holds
	}
	return verdict.Violated
}

// toPorcupineHistory prepares the operations of one key for porcupine.
func toPorcupineHistory(ops History) (specification, History, []porcupine.Operation) {
	prepared := sortByInvocation(prepare(ops))
	c := newSpecification(prepared)
	operations := make([]porcupine.Operation, len(prepared))
	for i := range prepared {
		operations[i] = toPorcupine(c, &prepared[i], &prepared[i], 0)
	}
	return c, prepared, operations
}

// sortByInvocation sorts operations, in place, into one order that does not depend
// on how the history was recorded.
func sortByInvocation(ops History) History {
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
