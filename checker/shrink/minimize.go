package shrink

import (
	"fmt"
	"slices"
)

// Options configures [Minimize]. The zero value sets no limit.
type Options struct {
	// MaxTests limits how many sublists the minimizer tries, to see whether they still cause the
	// failure. 0 means no limit.
	MaxTests int
}

// Result is the outcome of [Minimize].
type Result[T any] struct {
	// Items is the shortest list found that still causes the failure. It is a new slice.
	Items []T
	// Minimal is true if removing any single item makes the failure disappear. It is false if the
	// limit on the number of tests was reached first.
	Minimal bool
	// Tests is the number of candidate lists that were tested for the failure.
	Tests int
}

// Minimize shrinks a list of items that causes a failure. It removes items for as long as the
// function `fails` returns true for the rest. Unless options.MaxTests is reached, the result is
// 1-minimal: it stops failing if any one item is removed. It need not be the shortest failing list.
// For n items, Minimize needs at most 2 log₂ n + 1 tests if a single item causes the failure, and
// at most n² + 3n tests in the worst case.
func Minimize[T any](items []T, fails func([]T) bool, options Options) Result[T] {
	result := Result[T]{Items: slices.Clone(items), Minimal: true}
	kept := make([]int, len(items)) // the indices of the remaining items
	for i := range kept {
		kept[i] = i
	}
	tested := map[string]bool{}
	// try tests the items with the given indices, and keeps only those if they fail.
	try := func(indices []int) bool {
		key := fmt.Sprint(indices)
		if tested[key] {
			return false
		}
		if options.MaxTests > 0 && result.Tests == options.MaxTests {
			result.Minimal = false
			return false
		}
		tested[key] = true
		result.Tests++
		if !fails(selectItems(items, indices)) {
			return false
		}
		kept, result.Items = indices, selectItems(items, indices)
		return true
	}
	for parts := 2; len(kept) > 0 && result.Minimal; {
		parts = min(parts, len(kept))
		start := func(part int) int { return len(kept) * part / parts }
		only := func(part int) bool { return try(kept[start(part):start(part+1)]) }
		without := func(part int) bool { return try(slices.Concat(kept[:start(part)], kept[start(part+1):])) }
		switch {
		case parts > 1 && anyIndex(parts, only):
			parts = 2
		case anyIndex(parts, without):
			parts = max(parts-1, 2)
		case parts == len(kept):
			return result
		default:
			parts *= 2
		}
	}
	return result
}

// anyIndex reports whether predicate is true for some number from 0 to n-1. It stops at the first
// such number.
func anyIndex(n int, predicate func(int) bool) bool {
	for i := range n {
		if predicate(i) {
			return true
		}
	}
	return false
}

// selectItems returns a new slice of the items at the given indices.
func selectItems[T any](items []T, indices []int) []T {
	picked := make([]T, len(indices))
	for i, index := range indices {
		picked[i] = items[index]
	}
	return picked
}
