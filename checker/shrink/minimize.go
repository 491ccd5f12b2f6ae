package shrink

import (
	"fmt"
	"slices"
)

// Options bound and watch the work; the zero Options do neither.
type Options struct {
	// MaxTests is the highest number of tests, 0 for no limit.
	MaxTests int
	// Progress, if not nil, is called after every test that made the list
	// smaller or simpler: with its length and the number of tests so far.
	Progress func(left, tests int)
}

// Result is what remains of a failing list.
type Result[T any] struct {
	// Items still fail. They share nothing with the input list.
	Items []T
	// Minimal: tests showed that no single step makes them smaller (simpler). If false, the
	// budget ran out first.
	Minimal bool
	// Tests is how often the predicate was asked.
	Tests int
}

// Minimize leaves out items as long as what remains fails. The list given must
// fail. The result is 1-minimal: leave out any one item and it does not fail
// any more. It need not be the smallest list that fails.
//
// For n items it takes at most 2 log₂ n + 1 tests to find the only one that matters, if
// there is one, and at most n² + 3n tests in the worst case.
func Minimize[T any](items []T, fails func([]T) bool, options Options) Result[T] {
	result := Result[T]{Items: slices.Clone(items), Minimal: true}
	kept := make([]int, len(items)) // the places in items of those that are left
	for i := range kept {
		kept[i] = i
	}
	tested := map[string]bool{}
	// try tests a part of what is left, and goes on with it if it fails.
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
		if options.Progress != nil {
			options.Progress(len(indices), result.Tests)
		}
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

// anyIndex reports whether a number from 0 to n-1 is good, and stops at the first that is.
func anyIndex(n int, predicate func(int) bool) bool {
	for i := range n {
		if predicate(i) {
			return true
		}
	}
	return false
}

func selectItems[T any](items []T, indices []int) []T {
	picked := make([]T, len(indices))
	for i, index := range indices {
		picked[i] = items[index]
	}
	return picked
}
