package history

import (
	"cmp"
	"fmt"
	"math/rand/v2"
	"testing"

	"quorumlab/checker/effort"
	"quorumlab/checker/verdict"
)

// drawRegisterHistory returns a history of a register that is right but for a few responses. If values is 0, each write has a value of its own.
func drawRegisterHistory(random *rand.Rand, length, values int) History {
	var h History
	current, known := "", []string{""}
	for id := 1; id <= length; id++ {
		at, next := int64(3*id), fmt.Sprint(id)
		if values > 0 {
			next = known[0] + []string{"", "a", "b", "c"}[random.IntN(values+1)]
		}
		seen, invoke, returned := current, at-random.Int64N(7), at+random.Int64N(7)
		if known = append(known, next); random.IntN(5) == 0 {
			seen = cmp.Or(fmt.Sprint(id + 1)[:random.IntN(5)/4], known[random.IntN(len(known))])
		}
		o := []Operation{
			read(id, uint64(id), seen, invoke, returned), write(id, uint64(id), next, invoke, returned),
			swap(id, uint64(id), seen, next, values == 0 || random.IntN(3) > 0, invoke, returned),
		}[random.IntN(3)]
		if random.IntN(4) == 0 {
			o = info(o)
		}
		if h = append(h, o); o.MayWrite() && (o.Outcome == OK || random.IntN(2) == 0) {
			current = next
		}
	}
	return h
}

func TestDecisionsWithoutSearchAgainstBruteForce(t *testing.T) {
	for _, values := range []int{0, 2, 3} {
		counts := map[verdict.Status]int{}
		for seed := range cmp.Or(*oracleHistories, effort.Of(1000, 3000, 100_000)) {
			random := rand.New(rand.NewPCG(uint64(seed), 3))
			h := drawRegisterHistory(random, 2+random.IntN(7), values)
			status := decideRegister(h)
			if counts[status]++; status == verdict.Unknown && values == 0 || status != verdict.Unknown && bruteForce(h) != (status == verdict.Holds) {
				t.Fatalf("seed %d with %d values is %s:\n%+v", seed, values, status, h)
			}
		}
		if t.Log(counts); min(counts[verdict.Holds], counts[verdict.Violated]) < 50 {
			t.Errorf("with %d values the verdicts %v are too uneven to mean anything", values, counts)
		}
	}
}

// A write that has timed out may explain one late read, but not two with another value between them.
func TestAnUncertainWriteHappensOnce(t *testing.T) {
	h := History{
		write(1, 1, "a", 0, 1), info(write(2, 2, "a", 0, 1)), write(3, 1, "b", 2, 3), read(4, 1, "a", 4, 5), write(5, 1, "b", 6, 7), read(6, 1, "a", 8, 9),
	}
	if whole, part := decideRegister(h), decideRegister(h[:5]); whole != verdict.Violated || part == verdict.Violated {
		t.Errorf("the history is %s, and without its last read %s", whole, part)
	}
}

// A swap that has timed out explains a late read only while the register can still have the value that it expects.
func TestAnUncertainSwapNeedsItsValue(t *testing.T) {
	h := History{
		write(1, 1, "a", 0, 1), info(swap(2, 2, "a", "c", true, 0, 1)), write(3, 1, "c", 2, 3), write(4, 1, "b", 4, 5), read(5, 1, "c", 6, 7),
		info(write(6, 3, "a", 0, 1)),
	}
	if whole, part := decideRegister(h), decideRegister(h[:5]); whole == verdict.Violated || part != verdict.Violated {
		t.Errorf("the history is %s, and without its last write %s", whole, part)
	}
}
