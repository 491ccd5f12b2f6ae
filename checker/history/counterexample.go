package history

import (
	"cmp"
	"slices"

	"quorumlab/checker/verdict"
)

// A counterexample must be small, and it must prove that the full history is not linearizable.
// Deleting arbitrary operations would prove nothing, because every read looks wrong without the
// write that it saw. This file therefore makes only two kinds of cut, both of which are sound:
//
//   - It cuts the history off at some time. Operations that had not returned by then become
//     indeterminate, and later ones are removed. A linearization of the full history, cut at that
//     time, is a linearization of the prefix.
//   - It removes operations that no remaining operation depends on (see isSoundReduction).

// maxReduceSteps limits the steps of each of the many linearizability checks that are made while a
// counterexample is shrunk. Reaching the limit does no harm, except that the counterexample stays
// larger.
const maxReduceSteps = 400_000

// findCounterexample takes the operations on one key or group of keys that are not linearizable,
// and shrinks them. It returns the first operation whose response cannot be explained, and a subset
// that is still not linearizable. No operation or group of related operations can be removed from
// that subset.
func findCounterexample(ops History, b *budget) (Operation, History) {
	returned := sortedByReturn(ops)
	// A longer prefix only has more constraints, so binary search finds the shortest prefix that is
	// not linearizable. The longest prefix is the full history.
	at, _ := slices.BinarySearchFunc(returned[:len(returned)-1], true, func(op Operation, _ bool) int {
		if checkObject(prefixUntil(ops, op), b.withLimit(b.limit)) == verdict.Violated {
			return 0
		}
		return -1
	})
	offender := returned[at]
	part := prefixUntil(ops, offender)
	part = reduce(part, offender.ID, b.withLimit(min(b.limit, maxReduceSteps)))
	// Restore the outcomes that prefixUntil made indeterminate. That only adds constraints, so the
	// result is still a violation.
	in := part.idSet()
	restored := slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return !in[op.ID] })
	if isQueueOrLock(part) {
		restored = keepDequeuesUnknown(restored, part)
	}
	return offender, sortByInvocation(restored)
}

// sortedByReturn returns the successful operations, sorted by return time. Only their responses can
// reveal a violation.
func sortedByReturn(ops History) History {
	known := slices.DeleteFunc(slices.Clone(ops), func(op Operation) bool { return op.Outcome != OK })
	slices.SortFunc(known, func(a, b Operation) int { return compareReturns(&a, &b) })
	return known
}

// compareReturns orders operations by return time, and then by ID.
func compareReturns(a, b *Operation) int {
	return cmp.Or(cmp.Compare(a.Return, b.Return), cmp.Compare(a.ID, b.ID))
}

// prefixUntil returns the history as it was known at the moment when the given operation returned.
// Operations that were still in flight get an unknown outcome. Later and failed operations are
// omitted.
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

// reduce shrinks a history that is not linearizable by delta debugging (Zeller and Hildebrandt,
// 2002). It removes operations for as long as the rest still proves the violation. The second
// argument is the ID of the operation whose response cannot be explained, which is never removed.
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

// groupByValue groups operation IDs by the value that the operations write or observe, for
// shrinking a counterexample. All operations on a value can be removed together, whereas removing
// only its write would create a false violation.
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

// grouping collects operation IDs into groups by a key of type K. The groups are in the order in
// which their keys first appeared.
type grouping[K comparable] struct {
	indexOf map[K]int // indexOf maps a key to the index of its group in ids.
	ids     [][]int
}

// add adds an operation ID to the group with the given key.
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

// singletonGroups returns one group for each operation, which contains only that operation's ID.
func singletonGroups(part History) [][]int {
	groups := make([][]int, len(part))
	for i := range part {
		groups[i] = []int{part[i].ID}
	}
	return groups
}

// removeGroups shrinks a counterexample by trying to remove the given groups of operation IDs,
// first many groups at a time and then fewer. It keeps each removal after which the rest is still
// not linearizable, and returns the remaining operations. The second argument is the ID of the
// violating operation, which is never removed.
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

// withoutGroups returns the given operations except those whose IDs are in one of the groups. The
// last argument is the ID of the violating operation, which is always kept.
func withoutGroups(part History, groups [][]int, offender int) History {
	removed := make(map[int]bool)
	for _, group := range groups {
		for _, id := range group {
			removed[id] = id != offender
		}
	}
	return slices.DeleteFunc(slices.Clone(part), func(op Operation) bool { return removed[op.ID] })
}

// isSoundReduction reports whether a counterexample to linearizability may be shrunk from the first
// set of operations to the second, a subset. It may if no remaining operation depends on a removed
// one, because a violation in the subset then proves one in the whole. A read can always be
// removed. A write can if the subset never observes its value and has no append or failed CAS; see
// the lemma at dropUnobservedWrites.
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
