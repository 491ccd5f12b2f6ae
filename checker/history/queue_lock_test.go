package history

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// hasValidOrder is the brute-force checker for one queue or lock. It reports whether the operations
// in rest can follow those in done in some valid order.
func hasValidOrder(done, rest []Operation, lock bool) bool {
	sure := 0
	for i, next := range rest {
		if next.Outcome == OK {
			sure++
		}
		if !mayBeNext(next, rest) {
			continue
		}
		tried := append(slices.Clone(done), next)
		if isValidOrder(tried, lock) && hasValidOrder(tried, append(slices.Clone(rest[:i]), rest[i+1:]...), lock) {
			return true
		}
	}
	return sure == 0
}

// isValidOrder reports whether executing the operations in the given order produces their recorded
// responses.
func isValidOrder(order []Operation, lock bool) bool {
	var queue []Value
	var holders []uint64
	var tokens []string
	for _, op := range order {
		known := op.Outcome == OK
		switch op.Kind {
		case Enqueue:
			queue = append(queue, op.In)
		case Dequeue:
			first := Value{}
			if len(queue) > 0 {
				first, queue = queue[0], queue[1:]
			}
			if known && op.Out != first {
				return false
			}
		case Acquire:
			if len(holders) > 0 {
				return false
			}
			holders = append(holders, op.Session)
			if known && op.Out.Present {
				tokens = append(tokens, op.Out.Text)
			}
		case Release:
			if len(holders) == 0 || holders[0] != op.Session {
				return false
			}
			holders = nil
		}
	}
	return slices.IsSorted(tokens) && len(slices.Compact(tokens)) == len(tokens) // of one digit each
}

func oracleOf(history History) bool {
	byKey := map[string][]Operation{}
	for _, op := range history {
		if op.Outcome != Fail {
			byKey[op.Key] = append(byKey[op.Key], op)
		}
	}
	for _, ops := range byKey {
		if !hasValidOrder(nil, ops, ops[0].Kind == Acquire) {
			return false
		}
	}
	return true
}

// drawQueueOrLockHistory generates a tiny history of queue or lock operations.
func drawQueueOrLockHistory(t *rapid.T, model Model) History {
	var history History
	keys := []string{"", "x"}[:rapid.SampledFrom([]int{1, 1, 1, 2}).Draw(t, "keys")]
	clock := map[uint64]int64{} // most sessions are sequential
	for i := range rapid.IntRange(1, 6).Draw(t, "operations") {
		op := Operation{
			ID: i + 1, Session: uint64(rapid.IntRange(1, 3).Draw(t, "session")), Kind: rapid.SampledFrom(model.Kinds).Draw(t, "kind"),
			Key:     rapid.SampledFrom(keys).Draw(t, "key"),
			Outcome: rapid.SampledFrom([]Outcome{OK, OK, OK, OK, Info, Fail}).Draw(t, "outcome"),
		}
		if rapid.IntRange(0, 3).Draw(t, "apart") > 0 {
			op.Invoke = clock[op.Session]
		}
		op.Invoke += int64(rapid.IntRange(0, 4).Draw(t, "pause"))
		op.Return = op.Invoke + int64(rapid.IntRange(0, 6).Draw(t, "length"))
		clock[op.Session] = op.Return + 1
		value := Value{}
		if n := rapid.IntRange(0, 3).Draw(t, "value"); n > 0 {
			value = Some(fmt.Sprint(n))
		}
		switch {
		case op.Kind == Enqueue:
			op.In = Some(fmt.Sprint(rapid.IntRange(1, 3).Draw(t, "element")))
		case op.Kind != Release && op.Outcome == OK:
			op.Out = value
		}
		if op.Outcome == Info && rapid.Bool().Draw(t, "open") {
			op.Return = Never
		}
		history = append(history, op)
	}
	return history
}

// TestQueuesAndLocksAgainstBruteForce compares Check with the brute-force checker, and requires
// every counterexample to be a violation by itself that contains the offending operation.
func TestQueuesAndLocksAgainstBruteForce(t *testing.T) {
	for _, model := range []Model{mustModel("queue"), mustModel("lock")} {
		seen := map[verdict.Status]int{}
		checkManyTimes(t, func(t *rapid.T) {
			history := drawQueueOrLockHistory(t, model)
			result := mustCheck(t, history, model)
			seen[result.Status]++
			if oracleOf(history) != (result.Status == verdict.Holds) {
				t.Fatalf("%s, but the oracle says otherwise, of %+v", result.Status, history)
			}
			if result.Status != verdict.Violated {
				return
			}
			if oracleOf(result.Counterexample) {
				t.Fatalf("counterexample %+v is linearizable", result.Counterexample)
			}
			offends := false
			for _, op := range result.Counterexample {
				offends = offends || op.ID == result.OffendingID
				if !slices.ContainsFunc(history, func(o Operation) bool { return o.ID == op.ID && o.Key == result.Key }) {
					t.Fatalf("counterexample has %+v, which the history has not", op)
				}
			}
			if !offends || result.Explanation.IsZero() {
				t.Fatalf("offender %d is not in %+v: %q", result.OffendingID, result.Counterexample, render.English(result.Explanation))
			}
		})
		if total := seen[verdict.Holds] + seen[verdict.Violated]; seen[verdict.Holds]*6 < total || seen[verdict.Violated]*6 < total {
			t.Errorf("%s: verdicts %v: too much of one to mean anything", model.Name, seen)
		}
	}
}

// TestQueueOrLockReductionIsSound checks that a linearizable history stays linearizable under every
// reduction that isSoundReduction accepts.
func TestQueueOrLockReductionIsSound(t *testing.T) {
	useful := 0
	checkManyTimes(t, func(t *rapid.T) {
		part := dropFails(drawQueueOrLockHistory(t, rapid.SampledFrom([]Model{mustModel("queue"), mustModel("lock")}).Draw(t, "model")))
		part = slices.DeleteFunc(part, func(op Operation) bool { return op.Key != "" })
		var rest History
		for i := range part {
			if rapid.Bool().Draw(t, "kept") {
				rest = append(rest, part[i])
			}
		}
		if len(part) == 0 || len(rest) == len(part) || !isSoundReduction(part, rest) {
			return
		}
		useful++
		if oracleOf(part) && !oracleOf(rest) {
			t.Fatalf("%+v is linearizable, %+v is not", part, rest)
		}
	})
	if useful < 50 {
		t.Errorf("only %d times admissible", useful)
	}
}

// TestLongQueue checks a history with many concurrent enqueues that are dequeued only at the end,
// so that a wrong order shows only much later.
func TestLongQueue(t *testing.T) {
	var history History
	n := effort.Of(100, 400, 400)
	for i := range n {
		at := int64(i / 5 * 10)
		history = append(history, Operation{ID: i + 1, Session: uint64(i % 5), Kind: Enqueue, In: Some(fmt.Sprint(i)), Invoke: at, Return: at + 9, Outcome: OK})
	}
	for i := range n {
		element := i/5*5 + 4 - i%5
		at := int64(10*n + 2*i)
		history = append(history, Operation{ID: n + i + 1, Session: 9, Kind: Dequeue, Out: Some(fmt.Sprint(element)), Invoke: at, Return: at + 1, Outcome: OK})
	}
	if result := mustCheck(t, history, mustModel("queue")); result.Status != verdict.Holds {
		t.Errorf("%s: %s", result.Status, render.English(result.Explanation))
	}
	history[2*n-1].Out = Some("3")
	if result := mustCheck(t, history, mustModel("queue")); result.Status != verdict.Violated || len(result.Counterexample) != 3 {
		t.Errorf("%s: %d operations: %s", result.Status, len(result.Counterexample), render.English(result.Explanation))
	}
}

// TestLockSuffixIsSound checks that each suffix of a linearizable history of an ownerless lock is
// linearizable too.
func TestLockSuffixIsSound(t *testing.T) {
	useful := 0
	for seed := range effort.Of(300, 1500, 50_000) {
		random := rand.New(rand.NewPCG(uint64(seed), 3))
		ops := make(History, 3+random.IntN(5))
		for i := range ops { // The operations alternate at the times 0, 3, 6 and so on.
			ops[i] = Operation{
				ID: i + 1, Kind: []Kind{Acquire, Release}[i%2], Outcome: []Outcome{OK, OK, OK, OK, Info}[random.IntN(5)],
				Invoke: int64(3*i - random.IntN(8)), Return: int64(3*i + random.IntN(8)),
			}
		}
		returned := sortedByReturn(ops)
		for count := 1; count < len(returned); count++ {
			if suffix, isSound := lockSuffix(ops, returned[:count]); isSound {
				if useful++; !oracleOf(suffix) {
					t.Fatalf("seed %d: %+v is linearizable, %+v is not", seed, ops, suffix)
				}
			}
		}
	}
	if useful < 100 {
		t.Errorf("only %d suffixes", useful)
	}
}

// TestCounterexampleOfOwnerlessLock checks a long history in which all operations overlap others.
func TestCounterexampleOfOwnerlessLock(t *testing.T) {
	var history History
	for i := range 401 {
		history = append(history, Operation{ID: i + 1, Kind: []Kind{Acquire, Release}[i%2], Outcome: OK, Invoke: int64(3 * i), Return: int64(3*i + 4)})
	}
	history = append(history, Operation{ID: 402, Kind: Acquire, Outcome: OK, Invoke: 1202, Return: 1210})
	result := mustCheck(t, history, mustModel("lock"))
	if !slices.Equal(result.Counterexample.IDs(), []int{401, 402}) || !result.Explanation.Has("history.lock.omitted-releases") {
		t.Errorf("%s: %v", result.Status, result.Counterexample.IDs())
	}
}
