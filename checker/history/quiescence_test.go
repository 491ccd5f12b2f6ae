package history

import (
	"math/rand/v2"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
)

func TestSegmentsOfALinearizableHistoryAreLinearizable(t *testing.T) {
	refuted, divided := 0, 0
	for seed := range effort.Of(2000, 4000, 200_000) {
		random := rand.New(rand.NewPCG(uint64(seed), 5))
		h := sortByInvocation(drawRegisterHistory(random, 2+random.IntN(7), 2+seed%2))
		isLinearizable := bruteForce(h)
		for segment := range quiescentSegments(h) {
			switch holds := bruteForce(segment); {
			case isLinearizable && !holds:
				t.Fatalf("seed %d: the segment %+v\nof %+v", seed, segment, h)
			case !holds:
				refuted++
			case isLinearizable && len(segment) < len(h):
				divided++
			}
		}
	}
	if min(refuted, divided) < 100 {
		t.Errorf("only %d segments were refuted, and %d were parts of a linearizable history", refuted, divided)
	}
}

func TestHardBeginningHidesNoViolation(t *testing.T) {
	var h History
	for i := range 40 { // Every order of these fits, so the search tries them all before it gives up.
		h = append(h, write(i+1, uint64(i+1), string(rune('a'+i%4)), int64(i), int64(100+i)))
		h = append(h, read(i+41, uint64(i+41), string(rune('a'+i%4)), int64(i), int64(100+i)))
	}
	h = append(h, swap(81, 1, "b", "a", true, 200, 201), swap(82, 1, "a", "c", true, 210, 220), swap(83, 2, "a", "d", true, 211, 221))
	options := Options{MaxSteps: 20_000}
	if status := checkObject(h, newBudget(t.Context(), options), nil); status != verdict.Unknown {
		t.Fatalf("the history is too easy: %s", status)
	}
	result, err := Check(t.Context(), h, KV(), options)
	if err != nil || result.Status != verdict.Violated || result.OffendingID != 83 || result.Counterexample[0].Kind != CAS {
		t.Errorf("%+v, %v", result, err)
	}
}
