package shrink_test

import (
	"fmt"
	"math/bits"
	"slices"
	"testing"

	"pgregory.net/rapid"

	"quorumlab/checker/shrink"
)

// failure is a predicate on lists of numbers, which models how a bug depends on a list of faults.
type failure struct {
	name  string
	fails func([]int) bool
}

func drawFailure(t *rapid.T, items []int) failure {
	some := rapid.SliceOfDistinct(rapid.IntRange(0, max(len(items)-1, 0)), rapid.ID[int]).Draw(t, "some")
	switch rapid.IntRange(0, 4).Draw(t, "shape") {
	case 0:
		return failure{"needs all of some", func(list []int) bool { return containsAll(list, some) }}
	case 1:
		other := rapid.IntRange(0, max(len(items)-1, 0)).Draw(t, "other")
		return failure{"needs some, or another one", func(list []int) bool {
			return containsAll(list, some) || slices.Contains(list, other)
		}}
	case 2:
		least := rapid.IntRange(0, len(items)).Draw(t, "least")
		return failure{"needs a number of any", func(list []int) bool { return len(list) >= least }}
	case 3:
		// Not monotone: a part of what fails may be all right, and a part of
		// that fail again.
		return failure{"is even", func(list []int) bool { return len(list)%2 == len(items)%2 }}
	default:
		salt := rapid.Uint64().Draw(t, "salt")
		return failure{"is arbitrary", func(list []int) bool {
			if len(list) == len(items) {
				return true
			}
			hash := salt
			for _, item := range list {
				hash = (hash ^ uint64(item+1)) * 0x9e3779b97f4a7c15
				hash ^= hash >> 29
			}
			return hash%3 == 0
		}}
	}
}

func containsAll(list, some []int) bool {
	return !slices.ContainsFunc(some, func(item int) bool { return !slices.Contains(list, item) })
}

// recorder wraps a predicate and records its calls.
type recorder struct {
	asked map[string]int
	empty []int // how many were kept when the empty list was asked about
	kept  int
	tests int
}

func (r *recorder) watch(fails func([]int) bool) func([]int) bool {
	r.asked = map[string]int{}
	return func(list []int) bool {
		r.tests++
		r.asked[fmt.Sprint(list)]++
		if len(list) == 0 {
			r.empty = append(r.empty, r.kept)
		}
		failed := fails(slices.Clone(list))
		if failed {
			r.kept = len(list)
		}
		clear(list) // the predicate may do with it what it likes
		return failed
	}
}

func numbers(n int) []int {
	items := make([]int, n)
	for i := range items {
		items[i] = i
	}
	return items
}

func TestMinimizeKeepsItsPromises(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		items := numbers(rapid.IntRange(0, 40).Draw(t, "items"))
		f := drawFailure(t, items)
		if !f.fails(items) {
			t.Skip("does not fail to begin with")
		}
		r := &recorder{kept: len(items)}
		outcome := shrink.Minimize(items, r.watch(f.fails), shrink.Options{})

		if !slices.Equal(items, numbers(len(items))) {
			t.Fatal("the list given was changed")
		}
		if !f.fails(outcome.Items) {
			t.Fatalf("%s: %v does not fail", f.name, outcome.Items)
		}
		if !slices.IsSorted(outcome.Items) || len(slices.Compact(slices.Clone(outcome.Items))) != len(outcome.Items) {
			t.Fatalf("%v is no subsequence", outcome.Items)
		}
		for i := range outcome.Items {
			if without := slices.Delete(slices.Clone(outcome.Items), i, i+1); f.fails(without) {
				t.Fatalf("%s: %v fails, and so does %v", f.name, outcome.Items, without)
			}
		}
		if !outcome.Minimal {
			t.Fatal("minimal, without a budget, but it does not say so")
		}
		if n := len(items); outcome.Tests != r.tests || r.tests > n*n+3*n {
			t.Fatalf("%d tests of %d items, said to be %d", r.tests, n, outcome.Tests)
		}
		for list, times := range r.asked {
			if times > 1 || list == fmt.Sprint(items) {
				t.Fatalf("asked %d times about %s", times, list)
			}
		}
		if len(r.empty) > 0 && r.empty[0] != 1 {
			t.Fatalf("asked about the empty list while %d were left", r.empty[0])
		}
	})
}

func TestMinimizeWithinABudget(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		items := numbers(rapid.IntRange(0, 30).Draw(t, "items"))
		f := drawFailure(t, items)
		if !f.fails(items) {
			t.Skip("does not fail to begin with")
		}
		whole := shrink.Minimize(items, f.fails, shrink.Options{})
		budget := rapid.IntRange(1, whole.Tests+2).Draw(t, "budget")
		r := &recorder{}
		outcome := shrink.Minimize(items, r.watch(f.fails), shrink.Options{MaxTests: budget})
		if r.tests > budget || outcome.Tests != r.tests {
			t.Fatalf("budget %d, %d tests, said to be %d", budget, r.tests, outcome.Tests)
		}
		if !f.fails(outcome.Items) {
			t.Fatalf("%v does not fail", outcome.Items)
		}
		if enough := budget >= whole.Tests; outcome.Minimal != enough {
			t.Fatalf("minimal: %v, with %d of %d tests", outcome.Minimal, budget, whole.Tests)
		}
		if outcome.Minimal && !slices.Equal(outcome.Items, whole.Items) {
			t.Fatalf("%v, without a budget %v", outcome.Items, whole.Items)
		}
	})
}

// TestMinimizeFindsOneItemFast checks that a single failing item is found by bisection.
func TestMinimizeFindsOneItemFast(t *testing.T) {
	for _, n := range []int{1, 2, 3, 64, 1000, 4097} {
		for _, wanted := range []int{0, n / 3, n - 1} {
			outcome := shrink.Minimize(numbers(n), func(list []int) bool { return slices.Contains(list, wanted) }, shrink.Options{})
			if !slices.Equal(outcome.Items, []int{wanted}) {
				t.Errorf("of %d: %v, want %d", n, outcome.Items, wanted)
			}
			if most := 2*bits.Len(uint(n-1)) + 1; outcome.Tests > most {
				t.Errorf("of %d: %d tests, want at most %d", n, outcome.Tests, most)
			}
		}
	}
}

// TestMinimizeExampleOfThePaper uses Zeller and Hildebrandt's example, in which changes 1, 7 and 8
// of eight fail together.
func TestMinimizeExampleOfThePaper(t *testing.T) {
	outcome := shrink.Minimize([]int{1, 2, 3, 4, 5, 6, 7, 8}, func(list []int) bool {
		return containsAll(list, []int{1, 7, 8})
	}, shrink.Options{})
	if !slices.Equal(outcome.Items, []int{1, 7, 8}) {
		t.Errorf("%v", outcome.Items)
	}
}

func TestMinimizeToNothing(t *testing.T) {
	for _, n := range []int{0, 1, 5} {
		outcome := shrink.Minimize(numbers(n), func([]int) bool { return true }, shrink.Options{})
		if len(outcome.Items) != 0 || !outcome.Minimal {
			t.Errorf("of %d: %+v", n, outcome)
		}
	}
}
