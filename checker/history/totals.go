package history

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"slices"
	"strconv"

	"quorumlab/checker/verdict"
)

// Counters and banks are judged by sums, as in Jepsen: a counter lies between what was
// surely added before a read and what may have been added by the time it ended; the
// accounts of a bank have the same total in every read, and none is below zero.

// amountMax bounds the numbers in a history, so that sums are exact.
const amountMax = 1 << 40

// amount reads an integer; absent means 0.
func amount(op *Operation, text string) (int64, error) {
	n, err := strconv.ParseInt(cmp.Or(text, "0"), 10, 64)
	if err != nil || n < -amountMax || n > amountMax {
		return 0, fmt.Errorf("operation %d: found %q, expected a whole number of at most 13 digits", op.ID, text)
	}
	return n, nil
}

// totals is a history of counters or accounts being judged.
type totals struct {
	history History
	model   Model
	clock   Clock
	budget  *budget
	checked int // reads
}

func checkTotals(ctx context.Context, history History, model Model, options Options) (Result, error) {
	t := &totals{history: byInvocation(slices.Clone(history)), model: model, clock: options.Clock, budget: newBudget(ctx, options)}
	judge := t.bank
	if model.Name == "counter" {
		judge = t.counters
	}
	result, err := judge()
	result.Statements = t.checked
	switch {
	case err != nil:
	case result.Explanation != "":
		result.Verdict = verdict.Violated
	case t.budget.spent():
		result.Verdict, result.Explanation = verdict.Unknown, model.Name+": not decided"+t.budget.why()
	default:
		result.Verdict = verdict.Holds
	}
	return result, err
}

// bound is how the least and the greatest value that a counter may have change at a time.
// Once its list is summed up, it has these values themselves.
type bound struct{ time, least, most int64 }

// bounds lists the changes that come with the invocations, or the returns, of a counter's adds.
type bounds []bound

// sum sorts by time and turns changes into totals.
func (b bounds) sum() {
	slices.SortFunc(b, func(x, y bound) int { return cmp.Compare(x.time, y.time) })
	for i := 1; i < len(b); i++ {
		b[i].least, b[i].most = b[i].least+b[i-1].least, b[i].most+b[i-1].most
	}
}

// before returns the total of what came before a time.
func (b bounds) before(time int64) bound {
	at, _ := slices.BinarySearchFunc(b, time, func(x bound, time int64) int { return cmp.Compare(x.time, time) })
	if at == 0 {
		return bound{}
	}
	return b[at-1]
}

func (t *totals) counters() (Result, error) {
	invoked, over := map[string]bounds{}, map[string]bounds{}
	for i := range t.history {
		op := &t.history[i]
		if len(op.Steps) != 1 {
			return Result{}, fmt.Errorf("operation %d: %d steps, expected one add or one read", op.ID, len(op.Steps))
		}
		step := op.Steps[0]
		n, err := amount(op, step.In)
		if err != nil {
			return Result{}, err
		}
		if !step.Read && op.Outcome != Fail {
			invoked[step.Key] = append(invoked[step.Key], bound{op.Invoke, min(n, 0), max(n, 0)})
		}
		if !step.Read && op.Outcome == OK {
			over[step.Key] = append(over[step.Key], bound{op.Return, max(n, 0), min(n, 0)})
		}
	}
	for _, key := range t.history.Keys() {
		invoked[key].sum()
		over[key].sum()
	}
	for i := range t.history {
		op := &t.history[i]
		if !op.Steps[0].Read || op.Outcome != OK || !t.budget.spend(1) {
			continue
		}
		t.checked++
		value, err := amount(op, slices.Concat(op.Steps[0].Out, []string{""})[0])
		if err != nil {
			return Result{}, err
		}
		// An operation that ends as a read begins is concurrent with it.
		surely, maybe := over[op.Steps[0].Key].before(op.Invoke), invoked[op.Steps[0].Key].before(op.Return+1)
		least, most := surely.least+maybe.least, surely.most+maybe.most
		if value < least || value > most {
			return Result{
				Key: op.Steps[0].Key, Offender: op.ID, Witness: t.counted(op, value, value < least),
				Explanation: fmt.Sprintf("%s read %d of %s %s, but by what was added it was between %d and %d",
					who(op), value, t.model.nameOf(op.Steps[0].Key), t.clock.span(op), least, most),
			}, nil
		}
	}
	return Result{}, nil
}

// counted returns an out-of-bounds read of a counter, preceded by enough adds to show that.
func (t *totals) counted(read *Operation, value int64, low bool) History {
	var witness History
	sum := int64(0)
	for i := range t.history {
		op := &t.history[i]
		n, _ := amount(op, op.Steps[0].In) // was looked at before
		over := op.Outcome == OK && op.Return < read.Invoke && op.Steps[0].Key == read.Steps[0].Key
		if over && (low && n > 0 && sum <= value || !low && n < 0 && sum >= value) {
			sum += n
			witness = append(witness, *op)
		}
	}
	return append(witness, *read)
}

func (t *totals) bank() (Result, error) {
	var first *Operation
	total := int64(math.MinInt64)
	for i := range t.history {
		op := &t.history[i]
		if op.Kind != Txn || op.Outcome != OK || !t.budget.spend(1) {
			continue
		}
		sum := int64(0)
		for _, step := range op.Steps {
			if !step.Read || len(step.Out) > 1 {
				return Result{}, fmt.Errorf("operation %d is no read of balances; the model bank has those, and transfers", op.ID)
			}
			if len(step.Out) == 0 {
				return t.wrong(fmt.Sprintf("%s found no balance of %s %s", who(op), t.model.nameOf(step.Key), t.clock.span(op)), op), nil
			}
			n, err := amount(op, step.Out[0])
			if err != nil {
				return Result{}, err
			}
			if n < 0 {
				return t.wrong(fmt.Sprintf("%s found a balance of %d in %s %s", who(op), n, t.model.nameOf(step.Key), t.clock.span(op)), op), nil
			}
			sum += n
		}
		if t.checked++; first == nil {
			first, total = op, sum
		}
		if sum != total || !slices.Equal(History{*first}.Keys(), History{*op}.Keys()) || len(first.Steps) != len(op.Steps) {
			return t.wrong(fmt.Sprintf("%s found %d in %d accounts %s, but %s %d in %d %s",
				who(op), sum, len(op.Steps), t.clock.span(op), who(first), total, len(first.Steps), t.clock.span(first)), first, op), nil
		}
	}
	return Result{}, nil
}

func (t *totals) wrong(explanation string, ops ...*Operation) Result {
	result := Result{Explanation: explanation, Offender: ops[len(ops)-1].ID}
	for _, op := range ops {
		result.Witness = append(result.Witness, *op)
	}
	return result
}
