package history

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
)

// Each element of a set is a separate key: first absent, then present. Each read of a set
// must contain the previous one; then it is enough to link an element with the last read
// that does not show it and the first that does.

// setVersionOrders returns the versions of each element that committed transactions added.
func (t *isolationChecker) setVersionOrders(committed []bool) []versionOrder {
	reads := map[string][]txnRead{}
	for r := range t.reads() {
		reads[r.Key] = append(reads[r.Key], r)
	}
	added := map[string]map[string]bool{} // by key: the elements that no read has shown yet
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

// elementVersionOrders returns the versions of the elements of one set, given its reads by size.
func (t *isolationChecker) elementVersionOrders(key string, unseen map[string]bool, reads []txnRead) []versionOrder {
	var orders []versionOrder
	link := func(text string, without, with []int) {
		e := element{key, text}
		first := &version{element: element{key: key}, writer: initialWriter, readers: without}
		orders = append(orders, versionOrder{{first}, {{element: e, writer: t.writer[e], readers: with}}})
	}
	var before []int // the largest reads so far, which are equal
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
			if unseen[text] {
				delete(unseen, text)
				link(text, before, same)
			}
		}
		before, shown, reads = same, r.Out, reads[n:]
	}
	for _, text := range slices.Sorted(maps.Keys(unseen)) {
		link(text, before, nil)
	}
	return orders
}

// findDifference returns an element that only the smaller of two sets has, and one that only the
// other has; "" if there is none.
func findDifference(smaller, other []string) (lost, more string) {
	in := func(list []string) map[string]bool {
		all := make(map[string]bool, len(list))
		for _, text := range list {
			all[text] = true
		}
		return all
	}
	has := in(other)
	at := slices.IndexFunc(smaller, func(text string) bool { return !has[text] })
	if at < 0 {
		return "", ""
	}
	has = in(smaller)
	return smaller[at], other[slices.IndexFunc(other, func(text string) bool { return !has[text] })]
}

// validateSet makes sure that each transaction is one add or one read.
func validateSet(history History) error {
	for i := range history {
		if len(history[i].MicroOps) != 1 {
			return fmt.Errorf("transaction %d: %d steps; the model set has single adds and reads: try the model append", history[i].ID, len(history[i].MicroOps))
		}
	}
	return nil
}
