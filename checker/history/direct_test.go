package history

import (
	"context"
	"strconv"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/verdict"
)

// TestDirectSearchAgainstBruteForce requires that the direct search never accepts a history that is
// not linearizable, and that it accepts most others.
func TestDirectSearchAgainstBruteForce(t *testing.T) {
	linearizable, found := 0, 0
	checkManyTimes(t, func(t *rapid.T) {
		history := drawHistory(t, mustModel("cas"))
		isEasy := len(withoutEasyKeys(history, newBudget(context.Background(), Options{}))) == 0
		if bruteForce(history) {
			linearizable++
		} else if isEasy {
			t.Fatalf("accepted, but the oracle says otherwise, of %+v", history)
		}
		if isEasy {
			found++
		}
	})
	if found*4 < linearizable*3 {
		t.Errorf("found an order for only %d of %d linearizable histories", found, linearizable)
	}
}

// BenchmarkDirectSearch checks 500 writes, each of which overlaps with a read of its value and with
// the next write.
func BenchmarkDirectSearch(b *testing.B) {
	var history History
	for i := range 500 {
		value, at := Some(strconv.Itoa(i)), int64(10*i)
		history = append(history,
			Operation{ID: 2 * i, Kind: Write, In: value, Invoke: at, Return: at + 15, Outcome: OK},
			Operation{ID: 2*i + 1, Kind: Read, Out: value, Invoke: at + 1, Return: at + 12, Outcome: OK})
	}
	for b.Loop() {
		if len(withoutEasyKeys(history, newBudget(context.Background(), Options{}))) > 0 {
			b.Fatal("no order found")
		}
	}
}

// TestLikelyOrderIsNeverBelieved gives Check random orders for histories with transfers. The verdict
// must always be that of the oracle.
func TestLikelyOrderIsNeverBelieved(t *testing.T) {
	checkManyTimes(t, func(t *rapid.T) {
		history := drawHistory(t, KV())
		order := rapid.Permutation(history.IDs()).Draw(t, "order")
		order = order[:rapid.IntRange(0, len(order)).Draw(t, "listed")]
		result, err := Check(context.Background(), history, KV(), Options{LikelyOrder: order})
		if err != nil || bruteForce(history) != (result.Status == verdict.Holds) {
			t.Fatalf("%s, error %v, but the oracle says otherwise, of %+v", result.Status, err, history)
		}
	})
}

// TestLikelyOrderSavesTheSearch has 40 transfers with an unknown outcome, of which a read shows
// every second one.
func TestLikelyOrderSavesTheSearch(t *testing.T) {
	history := History{{ID: 100, Kind: Write, Key: "a", In: Some(strconv.FormatInt(1<<41, 10)), Outcome: OK}}
	var order []int
	moved := int64(0)
	for i := range 40 {
		history = append(history, Operation{ID: i, Kind: Transfer, Key: "a", To: "b", Amount: 1 << i, Invoke: 1, Return: Never, Outcome: Info})
		if i%2 == 0 {
			order, moved = append(order, i), moved+1<<i
		}
	}
	history = append(history, Operation{ID: 101, Kind: Read, Key: "b", Out: Some(strconv.FormatInt(moved, 10)), Invoke: 2, Return: 3, Outcome: OK})
	for want, options := range map[verdict.Status]Options{verdict.Unknown: {MaxSteps: 1000}, verdict.Holds: {MaxSteps: 1000, LikelyOrder: order}} {
		if result, err := Check(context.Background(), history, KV(), options); err != nil || result.Status != want {
			t.Errorf("%s, error %v, want %s", result.Status, err, want)
		}
	}
}
