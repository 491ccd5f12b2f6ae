package history

import (
	"cmp"
	"slices"

	"quorumlab/checker/verdict"
)

// A witness must not only be small, it must prove that the whole history is
// violated. Deleting operations at will does not: without the write that it
// saw, every read looks wrong. Two cuts are sound, and only they are made:
//
//   - in time: what a client had not heard by some instant is unknown, what was
//     invoked later did not happen. An order of the whole, cut there, is an
//     order of the part.
//   - of operations that no kept operation needs (see needless).

// maxReduceSteps bounds each of the many searches that make a witness smaller; one
// that meets the bound only leaves the witness larger.
const maxReduceSteps = 400_000

// findCounterexample takes one key's operations that violate the model. It returns the operation
// whose answer caused the violation, and a subset that still violates it and from which no
// operation, and no value with all its writers and readers, can be removed.
func findCounterexample(ops History, b *budget) (Operation, History) {
	returned := sortedByReturn(ops)
	// The prefixes grow more and more constrained, so the first violated one
	// is found by bisection. The last is the whole history.
	at, _ := slices.BinarySearchFunc(returned[:len(returned)-1], true, func(op Operation, _ bool) int {
		if checkObject(prefixUntil(ops, op), b.withLimit(b.limit)) == verdict.Violated {
			return 0
		}
		return -1
	})
	offender := returned[at]
	part := prefixUntil(ops, offender)
	part = reduce(part, offender.ID, b.withLimit(min(b.limit, maxReduceSteps)))
	// Restore the part's original operations: outcomes that the cut in time made unknown
	// are known again, which only adds constraints.
	in := part.idSet()
	restored := slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return !in[op.ID] })
	if isQueueOrLock(part) {
		restored = keepDequeuesUnknown(restored, part)
	}
	return offender, sortByInvocation(restored)
}

// sortedByReturn lists the operations with a known outcome in the order of their
// return. A violation always shows with one of their answers.
func sortedByReturn(ops History) History {
	known := slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return op.Outcome != OK })
	slices.SortFunc(known, func(a, b Operation) int { return compareReturns(&a, &b) })
	return known
}

func compareReturns(a, b *Operation) int {
	return cmp.Or(cmp.Compare(a.Return, b.Return), cmp.Compare(a.ID, b.ID))
}

// prefixUntil is the history up to and including the return of last.
func prefixUntil(ops History, last Operation) History {
	var part History
	for _, op := range ops {
		if op.Invoke > last.Return || op.Outcome == Fail {
			continue
		}
		if op.Outcome == OK && compareReturns(&op, &last) > 0 {
			op.Outcome, op.Out, op.Swapped = Info, Value{}, false
		}
		part = append(part, op)
	}
	return part
}

// reduce takes away operations, never the offender, as long as the rest is
// admissible and still violated (delta debugging: Zeller & Hildebrandt 2002).
func reduce(part History, offender int, b *budget) History {
	for {
		before := len(part)
		if isQueueOrLock(part) {
			part = removeGroups(part, offender, queueOrLockGroups(part), b)
		} else {
			part = removeGroups(part, offender, groupByValue(part), b)
		}
		part = removeGroups(part, offender, singletonGroups(part), b)
		if len(part) == before {
			return part
		}
	}
}

// groupByValue groups operation IDs by the value they write or observe. Removing a value as a
// whole is sound where removing only its write is not.
func groupByValue(part History) [][]int {
	var byValue grouping[Value]
	for i := range part {
		written, writes := part[i].writtenValue()
		if writes {
			byValue.add(written, part[i].ID)
		}
		if observed, observes := part[i].observedValue(); observes && !(writes && observed == written) {
			byValue.add(observed, part[i].ID)
		}
	}
	return byValue.ids
}

// grouping collects IDs by what their operations have in common, in the order in which that
// is first met.
type grouping[K comparable] struct {
	indexOf map[K]int
	ids     [][]int
}

func (g *grouping[K]) add(key K, id int) {
	at, known := g.indexOf[key]
	if !known {
		if g.indexOf == nil {
			g.indexOf = map[K]int{}
		}
		at = len(g.ids)
		g.indexOf[key], g.ids = at, append(g.ids, nil)
	}
	g.ids[at] = append(g.ids[at], id)
}

// singletonGroups makes every operation a group.
func singletonGroups(part History) [][]int {
	groups := make([][]int, len(part))
	for i := range part {
		groups[i] = []int{part[i].ID}
	}
	return groups
}

// removeGroups tries to take away runs of groups, first long ones, then shorter.
func removeGroups(part History, offender int, groups [][]int, b *budget) History {
	for size := max(1, len(groups)/2); ; size /= 2 {
		for from := 0; from < len(groups); {
			to := min(from+size, len(groups))
			rest := withoutGroups(part, groups[from:to], offender)
			if len(rest) < len(part) && isSoundReduction(part, rest) && checkObject(rest, b.withLimit(b.limit)) == verdict.Violated {
				part = rest
				groups = slices.Delete(groups, from, to)
				continue
			}
			from = to
		}
		if size <= 1 {
			return part
		}
	}
}

// withoutGroups returns the operations that are in none of the groups.
func withoutGroups(part History, groups [][]int, offender int) History {
	removed := make(map[int]bool)
	for _, group := range groups {
		for _, id := range group {
			removed[id] = id != offender
		}
	}
	return slices.DeleteFunc(slices.Clone(part), func(op Operation) bool { return removed[op.ID] })
}

// isSoundReduction reports whether a violation in rest, a subset of part, proves one in part:
// everything that was removed must be unnecessary.
//
// A pure observer is unnecessary: an order stays valid without it. So is a writer of v, by
// the lemma at dropUnobservedWrites, if rest neither observes v nor dependsOnUnobservedWrites.
func isSoundReduction(part, rest History) bool {
	if isQueueOrLock(part) {
		return isSoundQueueOrLockReduction(part, rest)
	}
	kept, observed := rest.idSet(), rest.observedValues()
	hides, joined := dependsOnUnobservedWrites(rest), spansKeys(part)
	for i := range part {
		op := &part[i]
		if kept[op.ID] {
			continue
		}
		v, writes := op.writtenValue()
		if op.Kind == Append || joined && op.mayChangeState() {
			return false
		}
		if !writes {
			continue
		}
		if observed[v] || hides {
			return false
		}
	}
	return true
}
