package history

import (
	"context"
	"slices"
	"strconv"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// Classification says which of the three classic consistency models a short history of registers
// satisfies. Each model implies the next.
type Classification struct {
	// Linearizable has the order that proves linearizability, or the operations that refute it.
	Linearizable Result
	// Sequential is the same for sequential consistency.
	Sequential Result
	// Causal says whether the history is one of causal memory. It has no order, since each client may have its own.
	Causal Result
}

// Classify checks a history of registers, or one of FIFO queues, against linearizability, sequential consistency and causal
// memory. initial holds the keys' initial values; other keys start absent. It is meant for histories of up to
// a few dozen operations. It returns an error if the history is invalid or mixes the two.
func Classify(ctx context.Context, history History, initial map[string]Value, options Options) (c Classification, err error) {
	history = history.withFoundValuesAsReads()
	all := slices.Concat(InitialWrites(initial, history), history)
	model := KV()
	if isQueueOrLock(history) {
		model = mustModel("queue")
	}
	if c.Linearizable, err = checkProperty(ctx, all, model, options); err != nil {
		return c, err
	}
	if c.Linearizable.Status == verdict.Holds {
		points, err := linearize(ctx, all, model, options)
		for _, p := range points {
			if p.id >= 0 {
				c.Linearizable.Order = append(c.Linearizable.Order, p.id)
			}
		}
		c.Sequential, c.Causal = c.Linearizable, Result{Status: verdict.Holds}
		return c, err
	}
	if other, _ := history.firstNonRegisterKind(); other != "" {
		c.Sequential = tryInterleavings(history, initial, newBudget(ctx, options))
	} else {
		c.Sequential, err = CheckSequential(ctx, history, initial, options)
	}
	if err != nil || c.Sequential.Status == verdict.Holds {
		c.Causal.Status = verdict.Holds
		return c, err
	}
	c.Causal = checkCausalExactly(ctx, history, initial)
	return c, ctx.Err()
}

// stepsPerInterleaving is what one attempt to extend an interleaving costs, in steps of a search.
const stepsPerInterleaving = 50

// tryInterleavings decides sequential consistency for the operations that CheckSequential lacks, such as those of a
// queue. It extends an order by one operation at a time, for as long as that order is a legal history.
func tryInterleavings(history History, initial map[string]Value, b *budget) Result {
	ops := sortByInvocation(dropIneffective(history))
	order, isPlaced := InitialWrites(initial, nil), make([]bool, len(ops))
	first := len(order)
	var extend func() bool
	extend = func() bool {
		for i := range ops {
			if isPlaced[i] || !followsPlaced(ops, isPlaced, i) || !b.spend(stepsPerInterleaving) {
				continue
			}
			order, isPlaced[i] = append(order, atTime(ops[i], int64(2*len(order)))), true
			if checkObject(order.objectHistory(ops[i].Key), b.withLimit(b.limit), nil) == verdict.Holds && extend() {
				return true
			}
			order, isPlaced[i] = order[:len(order)-1], false
		}
		return len(order) == first+len(ops)
	}
	switch {
	case extend():
		return Result{Status: verdict.Holds, Order: order[first:].IDs()}
	case b.exhausted():
		return Result{Status: verdict.Unknown, Explanation: b.explainUnknown()}
	}
	return Result{Status: verdict.Violated, Counterexample: ops, Explanation: explainSequential(ops)}
}

// followsPlaced reports whether all operations that precede ops[i] in its session have been placed.
func followsPlaced(ops History, isPlaced []bool, i int) bool {
	for k := range i {
		if !isPlaced[k] && ops[k].Session == ops[i].Session && precedesInSession(&ops[k], &ops[i]) {
			return false
		}
	}
	return true
}

// atTime returns op as if it had run from the given time to the next.
func atTime(op Operation, at int64) Operation {
	op.Invoke, op.Return = at, at+1
	return op
}

// maxReadMappings limits in how many ways checkCausalExactly pairs reads with writes of the same value.
const maxReadMappings = 20_000

// checkCausalExactly decides whether a history of reads and writes is one of causal memory. CheckCausal
// alone would ignore a read whose value is written twice, or only later. So every way of pairing the reads with
// writes is tried, each as a history with distinct values in which no read precedes its write.
func checkCausalExactly(ctx context.Context, history History, initial map[string]Value) Result {
	ops := sortByInvocation(dropIneffective(history))
	if at := slices.IndexFunc(ops, func(op Operation) bool { return op.Kind != Read && op.Kind != Write }); at >= 0 {
		return Result{Status: verdict.Unknown, Explanation: i18n.New("history.causal.only-registers")}
	}
	candidates, mappings := make([][]int, len(ops)), 1
	for i := range ops {
		if candidates[i] = possibleWriters(ops, i, initial); len(candidates[i]) == 0 {
			return causalViolation(ops[i : i+1])
		}
		if mappings *= len(candidates[i]); mappings > maxReadMappings {
			return Result{Status: verdict.Unknown, Explanation: i18n.New("history.causal.too-ambiguous")}
		}
	}
	involved, writerOf := map[int]bool{}, make([]int, len(ops))
	for number := 0; number < mappings && ctx.Err() == nil; number++ {
		for i, rest := 0, number; i < len(ops); i++ {
			writerOf[i] = candidates[i][rest%len(candidates[i])]
			rest /= len(candidates[i])
		}
		counterexample := checkReadMapping(ops, writerOf)
		if counterexample == nil {
			return Result{Status: verdict.Holds}
		}
		for _, id := range counterexample {
			involved[id] = true
		}
	}
	return causalViolation(ops.filter(func(op *Operation) bool { return involved[op.ID] }))
}

// causalViolation returns the result for operations that cannot all occur in causal memory.
func causalViolation(ops History) Result {
	return Result{Status: verdict.Violated, Counterexample: ops, Explanation: i18n.New("history.causal.no-views", "Sessions", describeSessions(ops))}
}

// possibleWriters returns the indices of the writes whose value ops[i] may have read, where initialWriter stands
// for the initial value. For a write it returns only i.
func possibleWriters(ops History, i int, initial map[string]Value) (writers []int) {
	read := &ops[i]
	if read.Kind == Write {
		return []int{i}
	}
	if read.Out == initial[read.Key] {
		writers = append(writers, initialWriter)
	}
	for k := range ops {
		if ops[k].Kind == Write && ops[k].Key == read.Key && ops[k].In == read.Out {
			writers = append(writers, k)
		}
	}
	return writers
}

// checkReadMapping checks causal memory if each read ops[i] has seen the write ops[writerOf[i]]. It returns the
// IDs of the operations that violate it, or nil.
func checkReadMapping(ops History, writerOf []int) (counterexample []int) {
	var renamed History
	isPlaced := make([]bool, len(ops))
	isReady := func(i int) bool {
		return !isPlaced[i] && followsPlaced(ops, isPlaced, i) && (writerOf[i] == i || writerOf[i] == initialWriter || isPlaced[writerOf[i]])
	}
	for len(renamed) < len(ops) {
		i := 0
		for i < len(ops) && !isReady(i) {
			i++
		}
		if i == len(ops) { // The remaining operations wait for each other.
			for k := range ops {
				if !isPlaced[k] {
					counterexample = append(counterexample, ops[k].ID)
				}
			}
			return counterexample
		}
		isPlaced[i] = true
		renamed = append(renamed, withWriter(atTime(ops[i], int64(2*len(renamed))), writerOf[i]))
	}
	if result, _ := CheckCausal(renamed, nil, Nanoseconds); result.Status == verdict.Violated { // The history is valid.
		return result.Counterexample.IDs()
	}
	return nil
}

// withWriter returns op with a value that only the given write has.
func withWriter(op Operation, writer int) Operation {
	value := Some(strconv.Itoa(writer))
	switch {
	case op.Kind == Write:
		op.In = value
	case writer == initialWriter:
		op.Out = Value{}
	default:
		op.Out = value
	}
	return op
}
