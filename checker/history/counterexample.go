package history

import (
	"cmp"
	"slices"
	"sort"

	"quorumlab/checker/verdict"
)

// A counterexample must be small, and it must prove that the full history is not linearizable.
// Deleting arbitrary operations would prove nothing, because every read looks wrong without the
// write that it saw. This file therefore makes only two kinds of cut, both of which are sound:
//
//   - It cuts the history off at some time. Operations that had not returned by then become
//     indeterminate, and later ones are removed. A linearization of the full history, cut at that
//     time, is a linearization of the prefix.
//   - It removes operations that no remaining operation depends on (see isSoundReduction), or the
//     beginning of the history of a lock without owners (see lockSuffix).

// maxReduceSteps limits the steps of each of the many linearizability checks that are made while a
// counterexample is shrunk. Reaching the limit does no harm, except that the counterexample stays
// larger.
const maxReduceSteps = 400_000

// refutedSteps replaces the limit of every search if the violation has needed none. A part of the history then nearly always
// needs none either, unless it is linearizable.
const refutedSteps = 20_000

// findCounterexample shrinks ops, the history of one object that is not linearizable. It returns
// the first operation whose response cannot be explained, and a small subset of ops that is still
// not linearizable.
func findCounterexample(ops History, b *budget) (Operation, History) {
	returned := sortedByReturn(ops)
	if decideRegister(ops) == verdict.Violated {
		b = b.withLimit(min(b.limit, refutedSteps))
	}
	// A longer prefix only has more constraints, so binary search finds the shortest prefix that is
	// not linearizable. The longest prefix is the full history.
	at := sort.Search(len(returned)-1, func(i int) bool {
		return b.ctx.Err() == nil && checkObject(prefixUntil(ops, returned[i]), b.withLimit(b.limit), nil) == verdict.Violated
	})
	offender := returned[at]
	part := prefixUntil(ops, offender)
	small := b.withLimit(min(b.limit, maxReduceSteps))
	if isOwnerlessLock(part) {
		part = dropEarlyLockOps(part, offender.ID, small)
	}
	part = reduce(part, offender.ID, small)
	if b.ctx.Err() != nil {
		return offender, part
	}
	// Restore the outcomes that prefixUntil made indeterminate. That only adds constraints, so the
	// result is still a violation.
	in := part.idSet()
	restored := ops.filter(func(op *Operation) bool { return in[op.ID] })
	if isQueueOrLock(part) {
		restored = keepDequeuesUnknown(restored, part)
	}
	return offender, sortByInvocation(restored)
}

// sortedByReturn returns the successful operations, sorted by return time. Only their responses can
// reveal a violation.
func sortedByReturn(ops History) History {
	known := ops.filter(func(op *Operation) bool { return op.Outcome == OK })
	slices.SortFunc(known, func(a, b Operation) int { return compareReturns(&a, &b) })
	return known
}

// compareReturns orders operations by return time, and then by ID.
func compareReturns(a, b *Operation) int {
	return cmp.Or(cmp.Compare(a.Return, b.Return), cmp.Compare(a.ID, b.ID))
}

// prefixUntil cuts the history ops off at the return of the operation `last`. Operations that were
// still in flight at that moment get an unknown outcome. Operations that were invoked later, and
// failed ones, are omitted.
func prefixUntil(ops History, last Operation) History {
	part := ops.filter(func(op *Operation) bool { return op.Invoke <= last.Return && op.Outcome != Fail })
	for i := range part {
		if op := &part[i]; op.Outcome == OK && compareReturns(op, &last) > 0 {
			op.Outcome, op.Out, op.Swapped = Info, Value{}, false
		}
	}
	return part
}

// reduce shrinks ops, a history that is not linearizable, by delta debugging (Zeller and
// Hildebrandt, 2002). It removes operations for as long as the rest still proves the violation. It
// never removes offenderID, the operation whose response cannot be explained. b limits the number
// of search steps.
func reduce(ops History, offenderID int, b *budget) History {
	work := b.withLimit(maxReduceWork)
	if len(ops) > longHistoryOps && !isQueueOrLock(ops) {
		ops = removeGroups(ops, offenderID, groupByKind(ops), b, work)
	}
	for !work.exhausted() {
		before := len(ops)
		if isQueueOrLock(ops) {
			ops = removeGroups(ops, offenderID, queueOrLockGroups(ops), b, work)
		} else {
			ops = removeGroups(ops, offenderID, groupByValue(ops), b, work)
		}
		ops = removeGroups(ops, offenderID, singletonGroups(ops), b, work)
		if len(ops) == before {
			break
		}
	}
	return ops
}

// maxReduceWork limits the operations in all the histories that are tried while one counterexample is shrunk.
const maxReduceWork = 3_000_000

// longHistoryOps is the length from which a counterexample is first shrunk by whole kinds of operation.
const longHistoryOps = 200

// groupByKind returns the IDs of the failed comparisons, of the reads, and of the swaps. Each of those keeps writes from being removed.
func groupByKind(ops History) [][]int {
	groups := make([][]int, 3)
	for i := range ops {
		if kind := slices.Index([]bool{ops[i].isFailedComparison(), ops[i].Kind == Read, ops[i].Kind == CAS}, true); kind >= 0 {
			groups[kind] = append(groups[kind], ops[i].ID)
		}
	}
	return groups
}

// groupByValue groups operation IDs by the value that the operations write or observe, for
// shrinking a counterexample. All operations on a value can be removed together, whereas removing
// only its write would create a false violation.
func groupByValue(ops History) [][]int {
	var byValue grouping[Value]
	for i := range ops {
		written, writes := ops[i].writtenValue()
		if writes {
			byValue.add(written, ops[i].ID)
		}
		if observed, observes := ops[i].observedValue(); observes && !(writes && observed == written) {
			byValue.add(observed, ops[i].ID)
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

// singletonGroups returns the ID of each operation in a slice of its own. With these groups,
// removeGroups can shrink a counterexample by single operations.
func singletonGroups(ops History) [][]int {
	groups := make([][]int, len(ops))
	for i := range ops {
		groups[i] = []int{ops[i].ID}
	}
	return groups
}

// removeGroups shrinks ops, a history that is not linearizable, and returns the smaller history. It
// tries to remove groups of operations, first many groups at a time and then fewer. A removal is
// kept if the remaining operations still prove the violation. Each group is a list of operation
// IDs. offenderID is the operation whose response cannot be explained, and is never removed. b
// limits each search, and work the operations in all attempts.
func removeGroups(ops History, offenderID int, groups [][]int, b, work *budget) History {
	for size := max(1, len(groups)/2); ; size /= 2 {
		for from := 0; from < len(groups) && work.spend(len(ops)); {
			to := min(from+size, len(groups))
			rest := withoutGroups(ops, groups[from:to], offenderID)
			if len(rest) < len(ops) && isSoundReduction(ops, rest) && checkObject(rest, b.withLimit(b.limit), nil) == verdict.Violated {
				ops = rest
				groups = slices.Delete(groups, from, to)
				continue
			}
			from = to
		}
		if size <= 1 {
			return ops
		}
	}
}

// withoutGroups returns ops without the operations whose IDs are in one of groups, except that it
// always keeps the operation offenderID.
func withoutGroups(ops History, groups [][]int, offenderID int) History {
	removed := make(map[int]bool)
	for _, group := range groups {
		for _, id := range group {
			removed[id] = id != offenderID
		}
	}
	return ops.filter(func(op *Operation) bool { return !removed[op.ID] })
}

// isSoundReduction reports whether a counterexample may be shrunk from the history ops to the given
// subset of it. That is so if a linearizability violation in the subset proves one in ops, because
// no remaining operation depends on a removed one.
//
// A read can always be removed. A write can be removed if no remaining operation observes its
// value, and none is an append or a CAS with a failed comparison. The proof is at
// dropUnobservedWrites.
func isSoundReduction(ops, subset History) bool {
	if isQueueOrLock(ops) {
		return isSoundQueueOrLockReduction(ops, subset)
	}
	kept, observed := subset.idSet(), subset.observedValues()
	hides, joined := dependsOnUnobservedWrites(subset), spansKeys(ops)
	for i := range ops {
		op := &ops[i]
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
