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

// Counters and banks are checked by their sums, as in Jepsen. A read of a counter must lie between
// the bounds given by the adds that certainly preceded it and the adds that may have. Every read of
// a bank must show the same total, and no negative balance.

// maxAmount is the largest absolute value of a number in a counter or bank history. The limit keeps
// sums from overflowing.
const maxAmount = 1 << 40

// parseAmount parses an integer that occurs in op, and treats "" as 0. It returns an error if the
// text is not an integer or exceeds maxAmount.
func parseAmount(op *Operation, text string) (int64, error) {
	n, err := strconv.ParseInt(cmp.Or(text, "0"), 10, 64)
	if err != nil || n < -maxAmount || n > maxAmount {
		return 0, fmt.Errorf("operation %d: found %q, expected an integer of at most 13 digits", op.ID, text)
	}
	return n, nil
}

// totalsChecker checks a history of operations on a counter or on bank accounts, by testing whether
// the sums that reads return are possible.
type totalsChecker struct {
	history      History // history is sorted by invocation.
	model        Model
	options      Options
	budget       *budget
	checkedReads int
}

// checkTotals checks a history of a counter or a bank by its sums. A read of a counter must lie
// within the bounds that the adds allow, and all reads of a bank must show the same total.
func checkTotals(ctx context.Context, history History, model Model, options Options) (Result, error) {
	t := &totalsChecker{history: sortByInvocation(slices.Clone(history)), model: model, options: options, budget: newBudget(ctx, options)}
	check := t.checkBank
	if model.Name == "counter" {
		check = t.checkCounters
	}
	result, err := check()
	result.Exercised = t.checkedReads
	switch {
	case err != nil:
	case !result.Explanation.IsZero():
		result.Status, result.Explanation = verdict.Violated, withDistinctTimes(result.Explanation)
	case t.budget.exhausted():
		result.Status, result.Explanation = verdict.Unknown, t.budget.explainUnknown()
	default:
		result.Status = verdict.Holds
	}
	return result, err
}

// counterBound says by how much the lowest and the highest possible value of a counter change at
// one time. For example, invoking an add of 5 raises upper by 5, and its success raises lower by 5.
// After counterBounds.accumulate, the fields hold the sums of all changes up to that time.
type counterBound struct{ time, lower, upper int64 }

// counterBounds is a timeline of the lowest and highest value that a counter can have, given the
// additions so far. The checker keeps two such timelines: one with an entry for each invocation of
// an addition, and one with an entry for each return.
type counterBounds []counterBound

// accumulate turns a list of changes to a counter's lowest and highest possible value into a
// timeline of those bounds. It sorts the entries by time, and replaces each by the sum of the
// changes up to it.
func (b counterBounds) accumulate() {
	slices.SortFunc(b, func(x, y counterBound) int { return cmp.Compare(x.time, y.time) })
	for i := 1; i < len(b); i++ {
		b[i].lower, b[i].upper = b[i].lower+b[i-1].lower, b[i].upper+b[i-1].upper
	}
}

// before returns the least and the most that clients' additions can have added to a counter
// strictly before the given time, according to the timeline b. b.accumulate must have been called,
// so that the elements of b are running totals.
func (b counterBounds) before(time int64) counterBound {
	at, _ := slices.BinarySearchFunc(b, time, func(x counterBound, time int64) int { return cmp.Compare(x.time, time) })
	if at == 0 {
		return counterBound{}
	}
	return b[at-1]
}

// checkCounters looks for a read of a counter whose value is too low or too high for the adds made
// so far. It returns the zero Result if there is none, and an error if an operation is not a single
// add or read of an integer.
func (t *totalsChecker) checkCounters() (Result, error) {
	invoked, over := map[string]counterBounds{}, map[string]counterBounds{}
	for i := range t.history {
		op := &t.history[i]
		if len(op.MicroOps) != 1 {
			return Result{}, fmt.Errorf("operation %d has %d micro-operations, expected one add or one read", op.ID, len(op.MicroOps))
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
				Explanation: i18n.New("history.counter.out-of-bounds", "Client", op.ClientName(), "Value", value,
					"Key", t.model.keyName(op.MicroOps[0].Key), "When", t.options.Clock.when(op), "Min", least, "Max", most),
			}, nil
		}
	}
	return Result{}, nil
}

// counterCounterexample builds the counterexample for a read that returned an impossible value of a
// counter. The counterexample has enough completed additions to rule out that value, followed by
// the read. tooLow is true if the value is too low, and false if it is too high.
func (t *totalsChecker) counterCounterexample(read *Operation, value int64, tooLow bool) History {
	var counterexample History
	sum := int64(0)
	for i := range t.history {
		op := &t.history[i]
		n, _ := parseAmount(op, op.MicroOps[0].In) // checkCounters has validated the number.
		over := op.Outcome == OK && op.Return < read.Invoke && op.MicroOps[0].Key == read.MicroOps[0].Key
		if over && (tooLow && n > 0 && sum <= value || !tooLow && n < 0 && sum >= value) {
			sum += n
			counterexample = append(counterexample, *op)
		}
	}
	return append(counterexample, *read)
}

// checkBank checks the transactions that read all bank accounts at once. Such a read is a violation
// if a balance is missing or negative, or if its set of accounts or its total differs from that of
// the first such read. The options can allow negative balances, and prescribe the total.
// checkBank returns the zero Result if there is no violation, and an error if
// a transaction is not a read of integer balances.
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
				return Result{}, fmt.Errorf("operation %d is not a read of balances; the model bank has only those and transfers", op.ID)
			}
			if len(step.Out) == 0 {
				return t.violation(i18n.New("history.bank.missing-balance", "Client", op.ClientName(),
					"Key", quoteKey(step.Key), "When", t.options.Clock.when(op)), op), nil
			}
			n, err := parseAmount(op, step.Out[0])
			if err != nil {
				return Result{}, err
			}
			if n < 0 && !t.options.AllowNegativeBalances {
				return t.violation(i18n.New("history.bank.negative-balance", "Client", op.ClientName(), "Balance", n,
					"Key", quoteKey(step.Key), "When", t.options.Clock.when(op)), op), nil
			}
			sum += n
		}
		if t.checkedReads++; first == nil {
			first, total = op, sum
		}
		if want := t.options.TotalAmount; want != nil && sum != *want {
			return t.violation(i18n.New("history.bank.wrong-total", "Found", t.describeTotal(op, sum), "Total", *want), op), nil
		}
		if len(op.MicroOps) == 0 {
			return t.violation(i18n.New("history.bank.no-accounts", "Client", op.ClientName(), "When", t.options.Clock.when(op)), op), nil
		}
		if sum != total || !slices.Equal(History{*first}.Keys(), History{*op}.Keys()) || len(first.MicroOps) != len(op.MicroOps) {
			return t.violation(i18n.New("history.bank.reads-differ",
				"First", t.describeTotal(first, total), "Second", t.describeTotal(op, sum)), first, op), nil
		}
	}
	return Result{}, nil
}

// describeTotal returns part of the explanation of a violation in a history of bank transfers. The
// text says when the given operation read all accounts, and what total their balances had.
func (t *totalsChecker) describeTotal(read *Operation, total int64) i18n.Message {
	return i18n.New("history.bank.total", "Client", read.ClientName(), "Total", total,
		"Count", len(read.MicroOps), "When", t.options.Clock.when(read))
}

// violation returns a failed Result with the given explanation and with ops as its counterexample.
// It names the last of them as the offending operation.
func (t *totalsChecker) violation(explanation i18n.Message, ops ...*Operation) Result {
	result := Result{Explanation: explanation, OffendingID: ops[len(ops)-1].ID}
	for _, op := range ops {
		result.Counterexample = append(result.Counterexample, *op)
	}
	return result
}
