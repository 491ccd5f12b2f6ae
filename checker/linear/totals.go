package linear

import (
	"cmp"
	"context"
	"fmt"
	"maps"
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
	if model.Name == Counter().Name {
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

// sums adds up amounts by time.
type sums []sum

type sum struct{ time, total int64 }

func (s *sums) add(time, amount int64) { *s = append(*s, sum{time, amount}) }

// done sorts by time and turns amounts into totals.
func (s sums) done() {
	slices.SortFunc(s, func(a, b sum) int { return cmp.Compare(a.time, b.time) })
	for i := 1; i < len(s); i++ {
		s[i].total += s[i-1].total
	}
}

// before returns the total of what came before a time.
func (s sums) before(time int64) int64 {
	at, _ := slices.BinarySearchFunc(s, time, func(a sum, time int64) int { return cmp.Compare(a.time, time) })
	if at == 0 {
		return 0
	}
	return s[at-1].total
}

// counter holds one counter's adds, invoked and surely completed, by sign.
type counter struct{ invoked, over [2]sums }

func (t *totals) counters() (Result, error) {
	counters := map[string]*counter{}
	for i := range t.history {
		op := &t.history[i]
		if len(op.Steps) != 1 {
			return Result{}, fmt.Errorf("operation %d: %d steps, expected one add or one read", op.ID, len(op.Steps))
		}
		step := op.Steps[0]
		if counters[step.Key] == nil {
			counters[step.Key] = &counter{}
		}
		n, err := amount(op, step.In)
		if err != nil {
			return Result{}, err
		}
		if step.Read || op.Outcome == Fail {
			continue
		}
		sign := 0
		if n < 0 {
			sign = 1
		}
		counters[step.Key].invoked[sign].add(op.Invoke, n)
		if op.Outcome == OK {
			counters[step.Key].over[sign].add(op.Return, n)
		}
	}
	for _, key := range slices.Sorted(maps.Keys(counters)) {
		c := counters[key]
		for sign := range 2 {
			c.invoked[sign].done()
			c.over[sign].done()
		}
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
		c := counters[op.Steps[0].Key]
		// An operation that ends as a read begins is concurrent with it.
		least := c.over[0].before(op.Invoke) + c.invoked[1].before(op.Return+1)
		most := c.over[1].before(op.Invoke) + c.invoked[0].before(op.Return+1)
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
		if sum != total || !sameAccounts(first, op) {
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

// sameAccounts reports whether two reads are of the same accounts.
func sameAccounts(a, b *Operation) bool {
	keys := func(op *Operation) []string {
		var keys []string
		for _, step := range op.Steps {
			keys = append(keys, step.Key)
		}
		slices.Sort(keys)
		return keys
	}
	return slices.Equal(keys(a), keys(b))
}
