package history

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Counters and banks are judged by sums, as in Jepsen: a counter lies between what was
// surely added before a read and what may have been added by the time it ended; the
// accounts of a bank have the same total in every read, and none is below zero.

// maxAmount bounds the numbers in a history, so that sums are exact.
const maxAmount = 1 << 40

// parseAmount reads an integer; absent means 0.
func parseAmount(op *Operation, text string) (int64, error) {
	n, err := strconv.ParseInt(cmp.Or(text, "0"), 10, 64)
	if err != nil || n < -maxAmount || n > maxAmount {
		return 0, fmt.Errorf("operation %d: found %q, expected a whole number of at most 13 digits", op.ID, text)
	}
	return n, nil
}

// totalsChecker is a history of counters or accounts being judged.
type totalsChecker struct {
	history      History
	model        Model
	clock        Clock
	budget       *budget
	checkedReads int // reads
}

func checkTotals(ctx context.Context, history History, model Model, options Options) (Result, error) {
	t := &totalsChecker{history: sortByInvocation(slices.Clone(history)), model: model, clock: options.Clock, budget: newBudget(ctx, options)}
	check := t.checkBank
	if model.Name == "counter" {
		check = t.checkCounters
	}
	result, err := check()
	result.Exercised = t.checkedReads
	switch {
	case err != nil:
	case !result.Explanation.IsZero():
		result.Status = verdict.Violated
	case t.budget.exhausted():
		result.Status, result.Explanation = verdict.Unknown, i18n.Plain(model.Name+": not decided"+t.budget.why())
	default:
		result.Status = verdict.Holds
	}
	return result, err
}

// counterBound is how the least and the greatest value that a counter may have change at a time.
// Once its list is summed up, it has these values themselves.
type counterBound struct{ time, lower, upper int64 }

// counterBounds lists the changes that come with the invocations, or the returns, of a counter's adds.
type counterBounds []counterBound

// accumulate sorts by time and turns changes into totals.
func (b counterBounds) accumulate() {
	slices.SortFunc(b, func(x, y counterBound) int { return cmp.Compare(x.time, y.time) })
	for i := 1; i < len(b); i++ {
		b[i].lower, b[i].upper = b[i].lower+b[i-1].lower, b[i].upper+b[i-1].upper
	}
}

// before returns the total of what came before a time.
func (b counterBounds) before(time int64) counterBound {
	at, _ := slices.BinarySearchFunc(b, time, func(x counterBound, time int64) int { return cmp.Compare(x.time, time) })
	if at == 0 {
		return counterBound{}
	}
	return b[at-1]
}

func (t *totalsChecker) checkCounters() (Result, error) {
	invoked, over := map[string]counterBounds{}, map[string]counterBounds{}
	for i := range t.history {
		op := &t.history[i]
		if len(op.MicroOps) != 1 {
			return Result{}, fmt.Errorf("operation %d: %d steps, expected one add or one read", op.ID, len(op.MicroOps))
		}
		step := op.MicroOps[0]
		n, err := parseAmount(op, step.In)
		if err != nil {
			return Result{}, err
		}
		if !step.Read && op.Outcome != Fail {
			invoked[step.Key] = append(invoked[step.Key], counterBound{op.Invoke, min(n, 0), max(n, 0)})
		}
		if !step.Read && op.Outcome == OK {
			over[step.Key] = append(over[step.Key], counterBound{op.Return, max(n, 0), min(n, 0)})
		}
	}
	for _, key := range t.history.Keys() {
		invoked[key].accumulate()
		over[key].accumulate()
	}
	for i := range t.history {
		op := &t.history[i]
		if !op.MicroOps[0].Read || op.Outcome != OK || !t.budget.spend(1) {
			continue
		}
		t.checkedReads++
		value, err := parseAmount(op, slices.Concat(op.MicroOps[0].Out, []string{""})[0])
		if err != nil {
			return Result{}, err
		}
		// An operation that ends as a read begins is concurrent with it.
		surely, maybe := over[op.MicroOps[0].Key].before(op.Invoke), invoked[op.MicroOps[0].Key].before(op.Return+1)
		least, most := surely.lower+maybe.lower, surely.upper+maybe.upper
		if value < least || value > most {
			return Result{
				Key: op.MicroOps[0].Key, OffendingID: op.ID, Counterexample: t.counterCounterexample(op, value, value < least),
				Explanation: i18n.Plain(fmt.Sprintf("%s read %d of %s %s, but by what was added it was between %d and %d",
					who(op), value, t.model.nameOf(op.MicroOps[0].Key), t.clock.span(op), least, most)),
			}, nil
		}
	}
	return Result{}, nil
}

// counterCounterexample returns an out-of-bounds read of a counter, preceded by enough adds to show that.
func (t *totalsChecker) counterCounterexample(read *Operation, value int64, low bool) History {
	var counterexample History
	sum := int64(0)
	for i := range t.history {
		op := &t.history[i]
		n, _ := parseAmount(op, op.MicroOps[0].In) // was looked at before
		over := op.Outcome == OK && op.Return < read.Invoke && op.MicroOps[0].Key == read.MicroOps[0].Key
		if over && (low && n > 0 && sum <= value || !low && n < 0 && sum >= value) {
			sum += n
			counterexample = append(counterexample, *op)
		}
	}
	return append(counterexample, *read)
}

func (t *totalsChecker) checkBank() (Result, error) {
	var first *Operation
	total := int64(math.MinInt64)
	for i := range t.history {
		op := &t.history[i]
		if op.Kind != Txn || op.Outcome != OK || !t.budget.spend(1) {
			continue
		}
		sum := int64(0)
		for _, step := range op.MicroOps {
			if !step.Read || len(step.Out) > 1 {
				return Result{}, fmt.Errorf("operation %d is no read of balances; the model bank has those, and transfers", op.ID)
			}
			if len(step.Out) == 0 {
				return t.violation(fmt.Sprintf("%s found no balance of %s %s", who(op), t.model.nameOf(step.Key), t.clock.span(op)), op), nil
			}
			n, err := parseAmount(op, step.Out[0])
			if err != nil {
				return Result{}, err
			}
			if n < 0 {
				return t.violation(fmt.Sprintf("%s found a balance of %d in %s %s", who(op), n, t.model.nameOf(step.Key), t.clock.span(op)), op), nil
			}
			sum += n
		}
		if t.checkedReads++; first == nil {
			first, total = op, sum
		}
		if sum != total || !slices.Equal(History{*first}.Keys(), History{*op}.Keys()) || len(first.MicroOps) != len(op.MicroOps) {
			return t.violation(fmt.Sprintf("%s found %d in %d accounts %s, but %s %d in %d %s",
				who(op), sum, len(op.MicroOps), t.clock.span(op), who(first), total, len(first.MicroOps), t.clock.span(first)), first, op), nil
		}
	}
	return Result{}, nil
}

func (t *totalsChecker) violation(explanation string, ops ...*Operation) Result {
	result := Result{Explanation: i18n.Plain(explanation), OffendingID: ops[len(ops)-1].ID}
	for _, op := range ops {
		result.Counterexample = append(result.Counterexample, *op)
	}
	return result
}
