package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"quorumlab/checker/internal/depgraph"
	"quorumlab/protocols/i18n"
)

// This file finds the anomalies that single reads reveal, and infers the order of each key's
// versions together with their writers and readers. Transactions, keys and writes are numbered once,
// so that a history of millions of operations needs few pointers and few lookups of strings.

// noWrite stands in for the number of a write where there is none.
const noWrite = -1

// isolationChecker checks a history of transactions against the isolation levels. Transactions
// are identified by their index in txns.
type isolationChecker struct {
	// txns holds the transactions, sorted by invocation.
	txns    []*Operation
	model   Model
	options Options
	budget  *budget
	// keys holds the keys in the order of their first use, and keyNumbers their indices by name.
	keys       []txnKey
	keyNumbers map[string]int32
	// writes and reads hold all writes, and the reads of successful transactions, in order.
	writes []txnWrite
	reads  []txnRead
	// isObserved says, for each transaction, whether some read returned one of its writes.
	isObserved []bool
	// readAnomalies holds the first instance of each anomaly that a single read reveals.
	readAnomalies map[Anomaly]*finding
	// readCounts counts all instances of those.
	readCounts map[Anomaly]int
	// isLeftOut, if not nil, marks the transactions that a view treats as if they had never run.
	isLeftOut []bool
	// views holds the results of view for false and for true, or nil.
	views [2]*versionView
}

// txnKey holds what is known about one key.
type txnKey struct {
	name string
	// writes holds the number of the write of each value.
	writes map[string]int32
	// lastWrite is the number of the last write of the key that a pass over the history has reached.
	lastWrite int32
	// texts is the result of an earlier read, and elements holds the numbers of its writes. Reads of
	// a growing list repeat nearly all its elements, and share the memory for them.
	texts    []string
	elements []int32
}

// txnWrite is one write or append.
type txnWrite struct {
	// txn is the writing transaction, index the position in its MicroOps, and key the key's number.
	txn, index, key int32
	// previous and next are the neighboring writes of the key in the same transaction, or noWrite.
	previous, next int32
	// readAt is the index at which a read last returned the value.
	readAt int32
}

// txnRead is one read within a successful transaction.
type txnRead struct {
	// elements holds the numbers of the writes that the read returned, without repetitions.
	elements []int32
	// txn is the reading transaction, index the position in its MicroOps, and key the key's number.
	txn, index, key int32
	// isInvalid is true if the result is no state of the key that the transaction could have seen.
	// Such a read is an anomaly of its own, and causes no dependencies.
	isInvalid bool
}

// newIsolationChecker returns a checker for the transactions in the given history.
func newIsolationChecker(ctx context.Context, history History, model Model, options Options) *isolationChecker {
	t := &isolationChecker{
		txns: history.inInvocationOrder(), model: model, options: options, budget: newBudget(ctx, options),
		keyNumbers: map[string]int32{}, isObserved: make([]bool, len(history)), readAnomalies: map[Anomaly]*finding{}, readCounts: map[Anomaly]int{},
	}
	numReads, numWrites := 0, 0
	for i := range history {
		for j := range history[i].MicroOps {
			if history[i].MicroOps[j].Read {
				numReads++
			} else {
				numWrites++
			}
		}
	}
	t.reads, t.writes = make([]txnRead, 0, numReads), make([]txnWrite, 0, numWrites)
	return t
}

// proceed reports the progress of a pass over the history, and returns false if the context is done.
func (t *isolationChecker) proceed(phase string, done, total int) bool {
	if done%(1<<progressShift) == 0 {
		t.options.reportProgress(phase, done, total)
	}
	return !t.budget.exhausted()
}

// keyNumber returns the number of a key, and gives it one if it has none.
func (t *isolationChecker) keyNumber(name string) int32 {
	number, isKnown := t.keyNumbers[name]
	if !isKnown {
		number = int32(len(t.keys))
		t.keyNumbers[name], t.keys = number, append(t.keys, txnKey{name: name, lastWrite: noWrite})
	}
	return number
}

// valueOf returns the value of a write.
func (t *isolationChecker) valueOf(write int32) string {
	return t.txns[t.writes[write].txn].MicroOps[t.writes[write].index].In
}

// indexWrites fills t.writes. It returns an error if a value is written to the same key twice.
func (t *isolationChecker) indexWrites() error {
	for i := 0; i < len(t.txns) && t.proceed("writes", i, len(t.txns)); i++ {
		for at, step := range t.txns[i].MicroOps {
			if step.Read {
				continue
			}
			w := txnWrite{txn: int32(i), index: int32(at), key: t.keyNumber(step.Key), previous: noWrite, next: noWrite}
			key, number := &t.keys[w.key], int32(len(t.writes))
			if other, isTwice := key.writes[step.In]; isTwice {
				where := ""
				if step.Key != "" {
					where = "to " + quoteKey(step.Key) + " "
				}
				return fmt.Errorf("transaction %d: %q is written %sagain, after transaction %d; each value must be unique",
					t.txns[i].ID, step.In, where, t.txns[t.writes[other].txn].ID)
			}
			if key.lastWrite == noWrite {
				key.writes = map[string]int32{}
			} else if t.writes[key.lastWrite].txn == w.txn {
				w.previous, t.writes[key.lastWrite].next = key.lastWrite, number
			}
			key.writes[step.In], key.lastWrite, t.writes = number, number, append(t.writes, w)
		}
	}
	return nil
}

// indexReads fills t.reads, t.isObserved and t.readAnomalies.
func (t *isolationChecker) indexReads() {
	for i := range t.keys {
		t.keys[i].lastWrite = noWrite
	}
	var write int32 // the number of the next write
	for i := 0; i < len(t.txns) && t.proceed("reads", i, len(t.txns)); i++ {
		for at, step := range t.txns[i].MicroOps {
			if !step.Read {
				t.keys[t.writes[write].key].lastWrite = write
				write++
			} else if t.txns[i].Outcome == OK {
				r := txnRead{txn: int32(i), index: int32(at), key: t.keyNumber(step.Key)}
				t.resolveElements(&r, step.Out)
				t.checkOwnWrites(&r, write)
				t.reads = append(t.reads, r)
			}
		}
	}
	for i := range t.keys {
		t.keys[i].writes = nil // The maps take more memory than anything else.
	}
}

// report records an anomaly of a read, unless there is one of that name already. id and args make
// its description, and write is the write that it concerns, or noWrite.
func (t *isolationChecker) report(anomaly Anomaly, r *txnRead, write int32, id string, args ...any) {
	if t.readCounts[anomaly]++; t.readAnomalies[anomaly] != nil {
		return
	}
	txns := []int32{r.txn}
	args = slices.Concat([]any{"Read", t.describeRead(r)}, args)
	if write != noWrite {
		txns = append(txns, t.writes[write].txn)
		args = slices.Insert(args, 2, "Writer", any(t.describeTxn(txns[1])), "Value", any(Some(t.valueOf(write)).describe()))
	}
	t.readAnomalies[anomaly] = t.newFinding(anomaly, i18n.New(id, args...), txns...)
}

// resolveElements sets r.elements to the writes of the given values. It reports values that nobody
// wrote, that occur twice, or whose writer aborted.
func (t *isolationChecker) resolveElements(r *txnRead, texts []string) {
	key := &t.keys[r.key]
	shared := 0
	for shared < min(len(texts), len(key.texts)) && texts[shared] == key.texts[shared] {
		shared++
	}
	if r.elements = key.elements[:shared]; shared == len(texts) {
		return
	}
	if shared < len(key.elements) {
		r.elements = slices.Clip(r.elements) // Other reads still use the rest.
	}
	for _, text := range texts[shared:] {
		number, isWritten := key.writes[text]
		if !isWritten {
			t.report(garbageRead, r, noWrite, "history.isolation.unwritten", "Value", Some(text).describe())
			r.isInvalid = r.isInvalid || t.model.Name == "rw-register"
			continue
		}
		w := &t.writes[number]
		if int(w.readAt) < len(r.elements) && r.elements[w.readAt] == number {
			t.report(duplicateElements, r, noWrite, "history.isolation.duplicate", "Value", Some(text).describe())
			continue
		}
		if t.isObserved[w.txn] = true; t.txns[w.txn].Outcome == Fail {
			t.report(g1a, r, number, "history.isolation.aborted")
		}
		w.readAt, r.elements = int32(len(r.elements)), append(r.elements, number)
	}
	if key.texts, key.elements = texts, r.elements; len(texts) != len(r.elements) {
		key.texts, key.elements = nil, nil
	}
}

// checkOwnWrites reports a read that misses its transaction's latest write, that returns one of its
// later writes, or that returns an intermediate write of another transaction. next is the number of
// the first write after the read.
func (t *isolationChecker) checkOwnWrites(r *txnRead, next int32) {
	last := r.lastElement()
	if own := t.keys[r.key].lastWrite; own != noWrite && t.writes[own].txn == r.txn && last != own {
		t.report(internalInconsistency, r, noWrite, "history.isolation.own-write", "Value", Some(t.valueOf(own)).describe())
		r.isInvalid = true
	}
	for later := next; int(later) < len(t.writes) && t.writes[later].txn == r.txn; later++ {
		if at := t.writes[later].readAt; int(at) < len(r.elements) && r.elements[at] == later {
			t.report(futureRead, r, noWrite, "history.isolation.future", "Value", Some(t.valueOf(later)).describe())
			r.isInvalid = true
		}
	}
	if last != noWrite && t.writes[last].txn != r.txn && t.writes[last].next != noWrite {
		t.report(g1b, r, last, "history.isolation.intermediate", "Final", Some(t.valueOf(t.finalWrite(last))).describe())
	}
}

// lastElement returns the write that identifies the version that the read saw, or noWrite.
func (r *txnRead) lastElement() int32 {
	if len(r.elements) == 0 {
		return noWrite
	}
	return r.elements[len(r.elements)-1]
}

// finalWrite returns the last write of the same transaction to the same key.
func (t *isolationChecker) finalWrite(write int32) int32 {
	for t.writes[write].next != noWrite {
		write = t.writes[write].next
	}
	return write
}

// versionRead returns the write whose version a read depends on, or noWrite for the initial version.
// If G1b is allowed, a read of an intermediate write depends on its writer's final write.
func (t *isolationChecker) versionRead(r *txnRead) int32 {
	last := r.lastElement()
	if last == noWrite || t.writes[last].txn == r.txn {
		return last
	}
	return t.finalWrite(last)
}

// readsBefore implements depgraph.History.ReadsBefore.
func (t *isolationChecker) readsBefore(txn int32, first, second *depgraph.Version) bool {
	at, _ := slices.BinarySearchFunc(t.reads, txn, func(r txnRead, txn int32) int { return cmp.Compare(r.txn, txn) })
	hasReadFirst := false
	for ; at < len(t.reads) && t.reads[at].txn == txn; at++ {
		key, write := t.reads[at].key, t.versionRead(&t.reads[at])
		if hasReadFirst && key == second.Key && write == second.Write {
			return true
		}
		hasReadFirst = hasReadFirst || key == first.Key && write == first.Write
	}
	return false
}

// versionView holds the versions of all keys, for one choice of the committed transactions.
type versionView struct {
	depgraph.History
	// incompatible and lostUpdate are the first instances of these anomalies, or nil.
	incompatible, lostUpdate *finding
}

// view returns the versions that the committed transactions wrote. A transaction counts as
// committed if its client saw it succeed or, if includeObserved is true, if its outcome is unknown
// and a read saw one of its writes. The view is incomplete if the context is done.
func (t *isolationChecker) view(includeObserved bool) *versionView {
	which := 0
	if includeObserved {
		which = 1
	}
	if t.views[which] != nil {
		return t.views[which]
	}
	view := &versionView{}
	t.views[which] = view
	if t.budget.exhausted() {
		return view
	}
	if t.isLeftOut != nil {
		t.reads = slices.DeleteFunc(t.reads, func(r txnRead) bool { return t.isLeftOut[r.txn] })
	}
	view.Txns, view.IsLists = make([]depgraph.Txn, len(t.txns)), t.model.Name == "append"
	view.ReadsBefore = t.readsBefore
	for i, txn := range t.txns {
		isCommitted := txn.Outcome == OK || includeObserved && txn.Outcome == Info && t.isObserved[i]
		isCommitted = isCommitted && (t.isLeftOut == nil || !t.isLeftOut[i])
		view.Txns[i] = depgraph.Txn{Invoke: txn.Invoke, Return: txn.Return, Session: txn.Session, IsOK: txn.Outcome == OK, IsCommitted: isCommitted}
	}
	if t.model.Name == "set" {
		t.addSetVersions(view)
	} else {
		t.addVersions(view)
		t.findLostUpdate(view)
	}
	return view
}

// addVersions fills view.Orders for a history of lists or registers, with one order for each key.
func (t *isolationChecker) addVersions(view *versionView) {
	versions := make([]depgraph.Version, len(t.writes)+len(t.keys)) // by write, and then the initial ones
	isVersion := make([]bool, len(t.writes))
	view.Orders = make([]depgraph.Order, len(t.keys))
	add := func(write int32) {
		w := &t.writes[write]
		versions[write], isVersion[write] = depgraph.Version{Writer: w.txn, Key: w.key, Write: write}, true
		view.Orders[w.key].Versions = append(view.Orders[w.key].Versions, &versions[write])
	}
	longest, isIncompatible := t.longestReads(view)
	for key := range t.keys {
		initial := &versions[len(t.writes)+key]
		*initial = depgraph.Version{Writer: depgraph.NoWriter, Key: int32(key), Write: noWrite}
		elements := longest[key].elements
		view.Orders[key] = depgraph.Order{Versions: append(make([]*depgraph.Version, 0, len(elements)+2), initial), Known: 1 + len(elements)}
		for _, write := range elements {
			if earlier := t.writes[write].previous; earlier != noWrite && !isVersion[earlier] && view.incompatible == nil {
				view.incompatible = t.explainReorderedAppend(&longest[key], earlier, write)
			}
			add(write)
		}
	}
	for write, w := range t.writes {
		if !isVersion[write] && w.next == noWrite && view.Txns[w.txn].IsCommitted {
			add(int32(write))
		}
	}
	for i := 0; i < len(t.reads) && t.proceed("versions", i, len(t.reads)); i++ {
		r := &t.reads[i]
		v := &versions[len(t.writes)+int(r.key)]
		if write := t.versionRead(r); write != noWrite {
			if v = &versions[write]; !isVersion[write] {
				continue
			}
		}
		switch {
		case r.isInvalid || isIncompatible[i]:
		case v.Writer == r.txn:
			v.IsReadByWriter = true
		case len(v.Readers) == 0 || v.Readers[len(v.Readers)-1] != r.txn:
			v.Readers = append(v.Readers, r.txn)
		}
	}
}

// longestReads returns the longest read of each list, which gives the order of its elements, and
// says for each read whether it contradicts that order. Uncommitted elements are left out, because an
// isolation level that allows reading them also allows them to vanish.
func (t *isolationChecker) longestReads(view *versionView) (longest []txnRead, isIncompatible []bool) {
	longest, isIncompatible = make([]txnRead, len(t.keys)), make([]bool, len(t.reads))
	vanishes := func(write int32) bool { return !view.Txns[t.writes[write].txn].IsCommitted }
	for i := 0; view.IsLists && i < len(t.reads) && !t.budget.exhausted(); i++ {
		r, known := t.reads[i], &longest[t.reads[i].key]
		shared := 0
		for shared < min(len(r.elements), len(known.elements)) && r.elements[shared] == known.elements[shared] {
			shared++
		}
		if slices.ContainsFunc(r.elements[shared:], vanishes) {
			r.elements = slices.DeleteFunc(slices.Clone(r.elements), vanishes)
		}
		if n := min(len(known.elements), len(r.elements)); !slices.Equal(known.elements[shared:n], r.elements[shared:n]) {
			if isIncompatible[i] = true; view.incompatible == nil {
				detail := i18n.New("history.isolation.reads-differ", "First", t.describeRead(known), "Second", t.describeRead(&r))
				view.incompatible = t.newFinding(incompatibleOrder, detail, known.txn, r.txn)
			}
		} else if len(r.elements) > len(known.elements) {
			*known = r
		}
	}
	return longest, isIncompatible
}

// findLostUpdate sets view.lostUpdate if two transactions read the same version of a key and both
// wrote that key. Whichever of them came second missed the other's write.
func (t *isolationChecker) findLostUpdate(view *versionView) {
	// written holds each transaction's version of the current key, or else one of an earlier key, or nil.
	written := make([]*depgraph.Version, len(t.txns))
	for _, order := range view.Orders {
		for _, v := range order.Versions[1:] {
			written[v.Writer] = v
		}
		for _, v := range order.Versions {
			var first *depgraph.Version
			for _, reader := range v.Readers {
				switch own := written[reader]; {
				case own == nil || own.Key != v.Key:
				case first == nil:
					first = own
				default:
					view.lostUpdate = t.explainLostUpdate(v, first, own)
					return
				}
			}
		}
	}
}

// addSetVersions fills view.Orders for a history of sets. Each element that a committed transaction
// added is treated as a key of its own with two versions, absent and present.
func (t *isolationChecker) addSetVersions(view *versionView) {
	reads, added := make([][]txnRead, len(t.keys)), make([][]int32, len(t.keys))
	vanishes := func(write int32) bool { return !view.Txns[t.writes[write].txn].IsCommitted }
	for i := 0; i < len(t.reads) && t.proceed("versions", i, len(t.reads)); i++ {
		r := t.reads[i]
		r.elements = slices.DeleteFunc(slices.Sorted(slices.Values(r.elements)), vanishes)
		reads[r.key] = append(reads[r.key], r)
	}
	for write, w := range t.writes {
		if !vanishes(int32(write)) {
			added[w.key] = append(added[w.key], int32(write))
		}
	}
	for key := range t.keys {
		slices.SortStableFunc(reads[key], func(a, b txnRead) int { return cmp.Compare(len(a.elements), len(b.elements)) })
		t.addElementVersions(view, added[key], reads[key])
	}
}

// addElementVersions adds the versions of the elements of one set. added holds their writes, and the
// reads are sorted by size. Each read must contain the previous one, so it is enough to relate an
// element to the last reads that lack it and the first that contain it. If two reads each contain an
// element that the other lacks, the function stops early, because those already prove a violation.
func (t *isolationChecker) addElementVersions(view *versionView, added []int32, reads []txnRead) {
	link := func(writes, without, with []int32) {
		for _, write := range writes {
			w := &t.writes[write]
			absent := &depgraph.Version{Writer: depgraph.NoWriter, Key: w.key, Write: noWrite, Readers: without}
			present := &depgraph.Version{Writer: w.txn, Key: w.key, Write: write, Readers: with}
			view.Orders = append(view.Orders, depgraph.Order{Versions: []*depgraph.Version{absent, present}, Known: 2})
		}
		if len(writes) > 0 {
			view.Orders[len(view.Orders)-len(writes)].NumAlike = len(writes) - 1
		}
	}
	var previous txnRead
	var before []int32 // the transactions that read the same as previous
	for len(reads) > 0 && !t.budget.exhausted() {
		var same []int32
		first := reads[0]
		for last := previous; len(reads) > 0 && len(reads[0].elements) == len(first.elements); last, reads = reads[0], reads[1:] {
			r := reads[0]
			if lost := difference(last.elements, r.elements); len(lost) > 0 {
				link(lost[:1], []int32{r.txn}, []int32{last.txn})
				link(difference(r.elements, last.elements)[:1], []int32{last.txn}, []int32{r.txn})
				return
			}
			same = append(same, r.txn)
		}
		link(difference(first.elements, previous.elements), before, same)
		before, previous = same, first
	}
	link(difference(added, previous.elements), before, nil)
}

// setReadCost is the work of relating one read of a set to one element, in visited edges.
const setReadCost = 8

// withAllSetReads returns a history of sets in which each element has all its readers, or nil if spend refuses the work. The few
// that addSetVersions gives it suffice only if the rule forbids long forks.
func (t *isolationChecker) withAllSetReads(sparse *depgraph.History, rule depgraph.Rule, spend func(int) bool) *depgraph.History {
	needsMisses := rule.Class > depgraph.FlowCycles || rule.SessionClass != depgraph.NoCycles
	if needsMisses && !spend(setReadCost*len(t.writes)*len(t.reads)) {
		return nil
	}
	h := &depgraph.History{Txns: sparse.Txns, ReadsBefore: sparse.ReadsBefore}
	versions := make([][]*depgraph.Version, len(t.writes))
	for write, w := range t.writes {
		if h.Txns[w.txn].IsCommitted {
			versions[write] = []*depgraph.Version{{Writer: depgraph.NoWriter, Key: w.key, Write: noWrite}, {Writer: w.txn, Key: w.key, Write: int32(write)}}
			h.Orders = append(h.Orders, depgraph.Order{Versions: versions[write], Known: 2})
		}
	}
	lastReaders := make([]int, len(t.writes)) // These count from 1.
	for i, r := range t.reads {
		for _, write := range r.elements {
			if versions[write] != nil {
				versions[write][1].Readers = append(versions[write][1].Readers, r.txn)
			}
			lastReaders[write] = i + 1
		}
		for write := 0; needsMisses && write < len(t.writes); write++ {
			if t.writes[write].key == r.key && versions[write] != nil && lastReaders[write] != i+1 {
				versions[write][0].Readers = append(versions[write][0].Readers, r.txn)
			}
		}
	}
	return h
}

// difference returns the numbers that are in a but not in b. Both must be sorted.
func difference(a, b []int32) []int32 {
	var only []int32
	for _, number := range a {
		for len(b) > 0 && b[0] < number {
			b = b[1:]
		}
		if len(b) == 0 || b[0] != number {
			only = append(only, number)
		}
	}
	return only
}
