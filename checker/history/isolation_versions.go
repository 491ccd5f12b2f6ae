package history

import (
	"cmp"
	"fmt"
	"iter"
	"maps"
	"slices"

	"quorumlab/protocols/i18n"
)

// This file finds the anomalies that single reads reveal, and infers the order of each key's
// versions together with their writers and readers.

// isolationChecker checks a history of transactions against the isolation levels. Transactions
// are identified by their index in txns.
type isolationChecker struct {
	// txns holds the transactions, sorted by invocation.
	txns  History
	clock Clock
	model Model
	// sessionOrder is true if the strictest isolation level must respect only the order within each
	// client session, instead of real time.
	sessionOrder bool
	// writer maps each written pair of key and value to the index of the transaction that wrote it.
	writer map[element]int
	// isFinalWrite is true for a pair of key and value that is its transaction's last write to that
	// key.
	isFinalWrite map[element]bool
	// numDependencies counts the edges of the dependency graph. It is reported as a measure of how
	// much the history tested.
	numDependencies int
}

// newIsolationChecker returns a checker of isolation levels for the transactions in the given
// history. The checker holds a sorted copy of the transactions and an index of their writes.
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

// lastWrite returns the last value that the given micro-operations write to key, and whether they
// write to it at all.
func lastWrite(microOps []MicroOp, key string) (text string, wrote bool) {
	for _, step := range slices.Backward(microOps) {
		if step.Key == key && !step.Read {
			return step.In, true
		}
	}
	return "", false
}

// txnRead is one read within a successful transaction.
type txnRead struct {
	// txn is the index of the reading transaction among the transactions being checked.
	txn   int
	index int // index is the position of the read in the transaction's MicroOps.
	MicroOp
}

// lastElement returns the last element of the list that this read returned. That element identifies
// the version of the key that the read saw. The boolean is false if the list is empty.
func (r *txnRead) lastElement() (e element, ok bool) {
	if len(r.Out) == 0 {
		return element{}, false
	}
	return element{r.Key, r.Out[len(r.Out)-1]}, true
}

// reads iterates over all reads of the transactions with the outcome OK.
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

// readsWithNewElements is like reads, and also yields each read's result without the prefix that it
// shares with the previous read of the key. Reads of a growing list repeat nearly all its elements,
// so looking up each of them would take most of the time of the check.
func (t *isolationChecker) readsWithNewElements() iter.Seq2[txnRead, []string] {
	return func(yield func(txnRead, []string) bool) {
		previous := map[string][]string{}
		for r := range t.reads() {
			if !yield(r, withoutSharedPrefix(r.Out, previous[r.Key])) {
				return
			}
			previous[r.Key] = r.Out
		}
	}
}

// withoutSharedPrefix returns list from the first element on in which it differs from other.
func withoutSharedPrefix(list, other []string) []string {
	i := 0
	for i < min(len(list), len(other)) && list[i] == other[i] {
		i++
	}
	return list[i:]
}

// findImpossibleRead returns the first read of a list that violates every isolation level, or nil.
// Such a read returns an element that nobody appended, returns an element twice, or misses its own
// transaction's write.
func (t *isolationChecker) findImpossibleRead() *finding {
	// lastIndex holds the index at which each element was last read. That is also its index in the
	// prefix that a read shares with the previous one, if it is in that prefix.
	lastIndex := map[element]int{}
	for r, added := range t.readsWithNewElements() {
		for i := len(r.Out) - len(added); i < len(r.Out); i++ {
			e := element{r.Key, r.Out[i]}
			if _, written := t.writer[e]; !written {
				return t.newFinding(garbageRead, i18n.New("history.isolation.unwritten", "Read", t.describeRead(r), "Value", Some(e.text).describe()), r.txn)
			}
			if earlier := lastIndex[e]; earlier < i && r.Out[earlier] == e.text {
				return t.newFinding(duplicateElements, i18n.New("history.isolation.duplicate", "Read", t.describeRead(r), "Value", Some(e.text).describe()), r.txn)
			}
			lastIndex[e] = i
		}
		own, wrote := lastWrite(t.txns[r.txn].MicroOps[:r.index], r.Key)
		if last, some := r.lastElement(); wrote && (!some || last.text != own) {
			return t.newFinding(internalInconsistency, i18n.New("history.isolation.own-write", "Read", t.describeRead(r), "Value", Some(own).describe()), r.txn)
		}
	}
	return nil
}

// findDirtyRead returns the first read of an aborted write (G1a), of an intermediate write (G1b) or
// of its own transaction's later write. It returns nil if there is none.
func (t *isolationChecker) findDirtyRead() *finding {
	for r, added := range t.readsWithNewElements() {
		for _, text := range added {
			if by := t.writer[element{r.Key, text}]; t.txns[by].Outcome == Fail {
				return t.newFinding(g1a, i18n.New("history.isolation.aborted", "Read", t.describeRead(r),
					"Writer", t.describeTxn(by), "Value", Some(text).describe()), r.txn, by)
			}
		}
		for _, later := range t.txns[r.txn].MicroOps[r.index:] {
			if !later.Read && later.Key == r.Key && slices.Contains(r.Out, later.In) {
				return t.newFinding(futureRead, i18n.New("history.isolation.future", "Read", t.describeRead(r), "Value", Some(later.In).describe()), r.txn)
			}
		}
		last, some := r.lastElement()
		if by := t.writer[last]; some && by != r.txn && !t.isFinalWrite[last] {
			final, _ := lastWrite(t.txns[by].MicroOps, r.Key)
			return t.newFinding(g1b, i18n.New("history.isolation.intermediate", "Read", t.describeRead(r),
				"Writer", t.describeTxn(by), "Value", Some(last.text).describe(), "Final", Some(final).describe()), r.txn, by)
		}
	}
	return nil
}

// version is one state of a key, identified by the value whose write or append created it.
type version struct {
	element
	writer  int   // writer is the index of the writing transaction, or initialWriter.
	readers []int // readers holds the indices of the other transactions that read this version.
}

// versionOrder is the known order of one key's versions, as a sequence of groups. Every version in
// a group precedes all versions in the next group. The order within a group is unknown.
type versionOrder [][]*version

// longestReads returns the longest read of each key in a list-append history, which gives the order
// of that list's elements. It returns an anomaly instead if some other read is not a prefix of the
// longest. Uncommitted elements are ignored, because an isolation level that allows reading them
// also allows them to vanish.
func (t *isolationChecker) longestReads(committed []bool) (map[string]txnRead, *finding) {
	longest := map[string]txnRead{}
	if t.model.Name != "append" {
		return longest, nil
	}
	for r := range t.reads() {
		vanishes := func(text string) bool { return !committed[t.writer[element{r.Key, text}]] }
		known := longest[r.Key]
		if slices.ContainsFunc(withoutSharedPrefix(r.Out, known.Out), vanishes) {
			r.Out = slices.DeleteFunc(slices.Clone(r.Out), vanishes)
		}
		if shared := min(len(known.Out), len(r.Out)); !slices.Equal(known.Out[:shared], r.Out[:shared]) {
			return nil, t.newFinding(incompatibleOrder,
				i18n.New("history.isolation.reads-differ", "First", t.describeRead(known), "Second", t.describeRead(r)), known.txn, r.txn)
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

// findReorderedAppend checks the list that the read r returned. It returns an anomaly if the
// elements that one transaction appended appear out of order, or if one of them appears while an
// earlier one is missing. Otherwise it returns nil.
func (t *isolationChecker) findReorderedAppend(r txnRead) *finding {
	next := map[int]int{} // by transaction, the index of its next unmatched micro-operation
	for _, text := range r.Out {
		by := t.writer[element{r.Key, text}]
		steps := t.txns[by].MicroOps
		at := next[by]
		for steps[at].Read || steps[at].Key != r.Key {
			at++
		}
		if steps[at].In != text {
			return t.newFinding(incompatibleOrder, i18n.New("history.isolation.reordered", "Read", t.describeRead(r),
				"Writer", t.describeTxn(by), "First", Some(steps[at].In).describe(), "Second", Some(text).describe()), r.txn, by)
		}
		next[by] = at + 1
	}
	return nil
}

// committedTxns returns, for each transaction, whether the check treats it as committed. A
// transaction counts as committed if its client saw it succeed. If includeObserved is true, a
// transaction also counts if some read saw one of its writes. Any other transaction with an unknown
// outcome had no visible effect, and is treated as aborted.
func (t *isolationChecker) committedTxns(includeObserved bool) []bool {
	committed := make([]bool, len(t.txns))
	for i := range t.txns {
		committed[i] = t.txns[i].Outcome == OK
	}
	if includeObserved {
		for r, added := range t.readsWithNewElements() {
			for _, text := range added {
				committed[t.writer[element{r.Key, text}]] = true
			}
		}
	}
	return committed
}

// versionOrders infers the order in which the committed versions of each key were written. The
// result is sorted by key. committed[i] says whether t.txns[i] committed. If the reads of a list
// contradict each other, the method returns that anomaly instead.
func (t *isolationChecker) versionOrders(committed []bool) ([]versionOrder, *finding) {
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

// The rest of this file handles the model set. Each element is treated as a key of its own with two
// versions, absent and present. When the reads of a set are sorted by size, each must contain the
// previous one. It is then enough to relate an element to the last reads that lack it and the first
// reads that contain it.

// setVersionOrders infers the order of each key's versions, for a history whose transactions add
// elements to sets and read them. It treats each element that a committed transaction added as a
// key of its own, with the two versions "absent" and "present". committed[i] says whether t.txns[i]
// committed.
func (t *isolationChecker) setVersionOrders(committed []bool) []versionOrder {
	reads := map[string][]txnRead{}
	for r := range t.reads() {
		reads[r.Key] = append(reads[r.Key], r)
	}
	added := map[string]map[string]bool{} // the committed elements of each set
	for i := range t.txns {
		for _, step := range t.txns[i].MicroOps {
			if added[step.Key] == nil {
				added[step.Key] = map[string]bool{}
			}
			if !step.Read && committed[i] {
				added[step.Key][step.In] = true
			}
		}
	}
	var orders []versionOrder
	for _, key := range slices.Sorted(maps.Keys(added)) {
		slices.SortStableFunc(reads[key], func(a, b txnRead) int { return cmp.Compare(len(a.Out), len(b.Out)) })
		orders = append(orders, t.elementVersionOrders(key, added[key], reads[key])...)
	}
	return orders
}

// elementVersionOrders lets the isolation check treat the set stored under key like a group of
// registers. Each element becomes a register with two versions, "absent" and then "present". The
// result records, for each element, which reads saw which version.
//
// The map `added` holds the elements that committed transactions added, and is modified. The reads
// must be sorted by the size of their results. If two reads each contain an element that the other
// lacks, the function stops early, because these two elements already prove a violation.
func (t *isolationChecker) elementVersionOrders(key string, added map[string]bool, reads []txnRead) []versionOrder {
	var orders []versionOrder
	link := func(text string, without, with []int) {
		e := element{key, text}
		first := &version{element: element{key: key}, writer: initialWriter, readers: without}
		orders = append(orders, versionOrder{{first}, {{element: e, writer: t.writer[e], readers: with}}})
	}
	var before []int // the transactions of the largest reads so far, which all returned shown
	var shown []string
	for len(reads) > 0 {
		n := 1
		for n < len(reads) && len(reads[n].Out) == len(reads[0].Out) {
			n++
		}
		same, r := []int{}, reads[0]
		for _, other := range reads[:n] {
			if lost, more := findDifference(r.Out, other.Out); lost != "" {
				link(lost, []int{other.txn}, []int{r.txn})
				link(more, []int{r.txn}, []int{other.txn})
				return orders
			}
			same = append(same, other.txn)
		}
		if lost, more := findDifference(shown, r.Out); lost != "" {
			link(lost, []int{r.txn}, before)
			link(more, before, []int{r.txn})
			return orders
		}
		for _, text := range r.Out {
			if added[text] {
				delete(added, text)
				link(text, before, same)
			}
		}
		before, shown, reads = same, r.Out, reads[n:]
	}
	for _, text := range slices.Sorted(maps.Keys(added)) {
		link(text, before, nil)
	}
	return orders
}

// findDifference returns an element that is only in set a, and one that is only in set b. b must be
// at least as large as a. Both results are "" if a is a subset of b.
func findDifference(a, b []string) (onlyInA, onlyInB string) {
	in := func(list []string) map[string]bool {
		all := make(map[string]bool, len(list))
		for _, text := range list {
			all[text] = true
		}
		return all
	}
	has := in(b)
	at := slices.IndexFunc(a, func(text string) bool { return !has[text] })
	if at < 0 {
		return "", ""
	}
	has = in(a)
	return a[at], b[slices.IndexFunc(b, func(text string) bool { return !has[text] })]
}

// validateSet checks the form of a history of operations on sets. It returns an error unless every
// transaction consists of exactly one add or one read.
func validateSet(history History) error {
	for i := range history {
		if len(history[i].MicroOps) != 1 {
			return fmt.Errorf("transaction %d has %d micro-operations, but the model set has single adds and reads; try the model append", history[i].ID, len(history[i].MicroOps))
		}
	}
	return nil
}
