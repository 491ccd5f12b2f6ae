package history

import (
	"fmt"
	"iter"
	"maps"
	"slices"

	"quorumlab/protocols/i18n"
)

// This file analyses what transactions read and wrote: it finds what no execution explains,
// and otherwise each key's versions with their writers and readers.

// isolationChecker is a history of transactions being judged.
type isolationChecker struct {
	txns  History // by invocation
	clock Clock
	model Model
	// sessionOrder: session order counts rather than real time.
	sessionOrder bool
	// writer holds each element's writer, final whether it was its transaction's last write
	// to the key.
	writer          map[element]int
	isFinalWrite    map[element]bool
	numDependencies int // how much orders two transactions
}

func newIsolationChecker(history History, model Model, clock Clock) *isolationChecker {
	t := &isolationChecker{
		txns: sortByInvocation(slices.Clone(history)), clock: clock, model: model,
		writer: map[element]int{}, isFinalWrite: map[element]bool{},
	}
	for i := range t.txns {
		steps := t.txns[i].MicroOps
		for at, step := range steps {
			if !step.Read {
				t.writer[element{step.Key, step.In}] = i
				_, again := lastWrite(steps[at+1:], step.Key)
				t.isFinalWrite[element{step.Key, step.In}] = !again
			}
		}
	}
	return t
}

// lastWrite returns what steps wrote to a key last.
func lastWrite(steps []MicroOp, key string) (text string, wrote bool) {
	for _, step := range slices.Backward(steps) {
		if step.Key == key && !step.Read {
			return step.In, true
		}
	}
	return "", false
}

// txnRead is one read of a transaction whose answer is known.
type txnRead struct {
	txn, index int // the place of its step
	MicroOp
}

// lastElement returns the last-written element that a read returned.
func (r *txnRead) lastElement() (e element, some bool) {
	if len(r.Out) == 0 {
		return element{}, false
	}
	return element{r.Key, r.Out[len(r.Out)-1]}, true
}

// reads yields each read whose answer is known.
func (t *isolationChecker) reads() iter.Seq[txnRead] {
	return func(yield func(txnRead) bool) {
		for i := range t.txns {
			for at, step := range t.txns[i].MicroOps {
				if t.txns[i].Outcome == OK && step.Read && !yield(txnRead{i, at, step}) {
					return
				}
			}
		}
	}
}

// newFinding makes an anomaly of some transactions.
func (t *isolationChecker) newFinding(anomaly Anomaly, explanation string, txns ...int) *FoundAnomaly {
	found := FoundAnomaly{Anomaly: anomaly, Explanation: i18n.Plain(string(anomaly) + ": " + explanation)}
	for _, i := range txns {
		found.Counterexample = append(found.Counterexample, t.txns[i])
	}
	return &found
}

// findImpossibleRead looks for reads that no execution explains at any level.
func (t *isolationChecker) findImpossibleRead() *FoundAnomaly {
	longestValid := map[string][]string{} // by key: the longest list of which all is known
	for r := range t.reads() {
		who, saw := t.who(r.txn), t.model.told(r.Key, r.Out)
		known := longestValid[r.Key]
		if shared := min(len(known), len(r.Out)); !slices.Equal(known[:shared], r.Out[:shared]) {
			known = nil
		}
		if len(r.Out) > len(known) {
			seen := make(map[string]bool, len(r.Out))
			for _, text := range r.Out {
				if _, written := t.writer[element{r.Key, text}]; !written {
					return t.newFinding(garbageRead, fmt.Sprintf("%s read %s, and nobody wrote %q", who, saw, text), r.txn)
				}
				if seen[text] {
					return t.newFinding(duplicateElements, fmt.Sprintf("%s read %s, with %q twice", who, saw, text), r.txn)
				}
				seen[text] = true
			}
			if len(r.Out) > len(longestValid[r.Key]) {
				longestValid[r.Key] = r.Out
			}
		}
		own, wrote := lastWrite(t.txns[r.txn].MicroOps[:r.index], r.Key)
		if last, some := r.lastElement(); wrote && (!some || last.text != own) {
			return t.newFinding(internalInconsistency, fmt.Sprintf("%s read %s, though it had written %q itself before", who, saw, own), r.txn)
		}
	}
	return nil
}

// findDirtyRead looks for reads of aborted or not yet committed writes.
func (t *isolationChecker) findDirtyRead() *FoundAnomaly {
	for r := range t.reads() {
		who, saw := t.who(r.txn), t.model.told(r.Key, r.Out)
		for _, text := range r.Out {
			if by := t.writer[element{r.Key, text}]; t.txns[by].Outcome == Fail {
				return t.newFinding(g1a, fmt.Sprintf("%s read %s, but %s, which wrote %q, was aborted", who, saw, t.who(by), text), r.txn, by)
			}
		}
		for _, later := range t.txns[r.txn].MicroOps[r.index:] {
			if !later.Read && later.Key == r.Key && slices.Contains(r.Out, later.In) {
				return t.newFinding(futureRead, fmt.Sprintf("%s read %s, but wrote %q only later", who, saw, later.In), r.txn)
			}
		}
		last, some := r.lastElement()
		if by := t.writer[last]; some && by != r.txn && !t.isFinalWrite[last] {
			final, _ := lastWrite(t.txns[by].MicroOps, r.Key)
			return t.newFinding(g1b, fmt.Sprintf("%s read %s, but %s, which wrote %q, went on to write %q",
				who, saw, t.who(by), last.text, final), r.txn, by)
		}
	}
	return nil
}

// version is what a committed transaction left in a key.
type version struct {
	element
	writer  int // initially: the first version, which nobody wrote
	readers []int
}

// versionOrder is the history of a key: groups of versions, each of which precedes all
// versions of the next group. No read reveals the order within a group.
type versionOrder [][]*version

// longestReads returns the longest list read for each key, or how reads contradict each other.
// Uncommitted elements do not count: a transaction that may read them may see them vanish.
func (t *isolationChecker) longestReads(committed []bool) (map[string]txnRead, *FoundAnomaly) {
	longest := map[string]txnRead{}
	if t.model.Name != "append" {
		return longest, nil
	}
	for r := range t.reads() {
		vanishes := func(text string) bool { return !committed[t.writer[element{r.Key, text}]] }
		if slices.ContainsFunc(r.Out, vanishes) {
			r.Out = slices.DeleteFunc(slices.Clone(r.Out), vanishes)
		}
		known := longest[r.Key]
		if shared := min(len(known.Out), len(r.Out)); !slices.Equal(known.Out[:shared], r.Out[:shared]) {
			return nil, t.newFinding(incompatibleOrder, fmt.Sprintf("%s read %s, but %s read %s",
				t.who(known.txn), t.model.told(r.Key, known.Out), t.who(r.txn), t.model.told(r.Key, r.Out)), known.txn, r.txn)
		}
		if len(r.Out) > len(known.Out) {
			longest[r.Key] = r
		}
	}
	for _, key := range slices.Sorted(maps.Keys(longest)) {
		if found := t.findReorderedAppend(longest[key]); found != nil {
			return nil, found
		}
	}
	return longest, nil
}

// findReorderedAppend looks for list elements that are out of their transaction's append order, or
// that skip one of its earlier appends.
func (t *isolationChecker) findReorderedAppend(r txnRead) *FoundAnomaly {
	next := map[int]int{} // by transaction: its step that is still to come
	for _, text := range r.Out {
		by := t.writer[element{r.Key, text}]
		steps := t.txns[by].MicroOps
		at := next[by]
		for steps[at].Read || steps[at].Key != r.Key {
			at++
		}
		if steps[at].In != text {
			return t.newFinding(incompatibleOrder, fmt.Sprintf("%s read %s, but %s appended %q before %q",
				t.who(r.txn), t.model.told(r.Key, r.Out), t.who(by), steps[at].In, text), r.txn, by)
		}
		next[by] = at + 1
	}
	return nil
}

// committedTxns reports which transactions are committed: those that are OK and, if seen is set,
// those of unknown outcome that had any write read. Nobody can tell whether the others
// happened, so they can be left out.
func (t *isolationChecker) committedTxns(includeObserved bool) []bool {
	committed := make([]bool, len(t.txns))
	for i := range t.txns {
		committed[i] = t.txns[i].Outcome == OK
	}
	if includeObserved {
		for r := range t.reads() {
			for _, text := range r.Out {
				committed[t.writer[element{r.Key, text}]] = true
			}
		}
	}
	return committed
}

// versionOrders returns the versions of each key that committed transactions left, by key.
func (t *isolationChecker) versionOrders(committed []bool) ([]versionOrder, *FoundAnomaly) {
	if t.model.Name == "set" {
		return t.setVersionOrders(committed), nil
	}
	longest, found := t.longestReads(committed)
	if found != nil {
		return nil, found
	}
	orders, of := map[string]versionOrder{}, map[element]*version{}
	open := map[string][]*version{}
	key := func(name string) {
		if orders[name] == nil {
			orders[name] = versionOrder{{{element: element{key: name}, writer: initialWriter}}}
		}
	}
	for _, name := range slices.Sorted(maps.Keys(longest)) {
		key(name)
		for _, text := range longest[name].Out {
			e := element{name, text}
			of[e] = &version{element: e, writer: t.writer[e]}
			orders[name] = append(orders[name], []*version{of[e]})
		}
	}
	for i := range t.txns {
		for _, step := range t.txns[i].MicroOps {
			key(step.Key)
			e := element{step.Key, step.In}
			if !step.Read && t.isFinalWrite[e] && of[e] == nil && committed[i] {
				of[e] = &version{element: e, writer: i}
				open[step.Key] = append(open[step.Key], of[e])
			}
		}
	}
	for r := range t.reads() {
		v := orders[r.Key][0][0]
		if last, some := r.lastElement(); some {
			v = of[last]
		}
		// A version that is not committed is not in the order.
		if v != nil && v.writer != r.txn && (len(v.readers) == 0 || v.readers[len(v.readers)-1] != r.txn) {
			v.readers = append(v.readers, r.txn)
		}
	}
	var all []versionOrder
	for _, name := range slices.Sorted(maps.Keys(orders)) {
		order := orders[name]
		if len(open[name]) > 0 {
			order = append(order, open[name])
		}
		all = append(all, order)
	}
	return all, nil
}
