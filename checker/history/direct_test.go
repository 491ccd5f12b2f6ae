package history

import (
	"context"
	"strconv"
	"testing"

	"pgregory.net/rapid"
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
