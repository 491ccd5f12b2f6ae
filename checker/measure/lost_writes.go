package measure

import (
	"slices"

	"quorumlab/checker/history"
)

// LostWrites returns the IDs of the acknowledged writes whose values were missing at the last read
// of their key. It considers only writes that ended before that read began and that no other
// operation can have overwritten. The second result is the number of writes that it considered.
func LostWrites(ops history.History) (lost []int, checked int) {
	last := map[string]*history.Operation{}
	for i := range ops {
		op := &ops[i]
		if l := last[op.Key]; op.Kind == history.Read && op.Outcome == history.OK && (l == nil || op.Invoke > l.Invoke) {
			last[op.Key] = op
		}
	}
	for i := range ops {
		op := &ops[i]
		read := last[op.Key]
		if op.Kind != history.Write || op.Outcome != history.OK || read == nil || read.Invoke <= op.Return {
			continue
		}
		isLastWrite := !slices.ContainsFunc(ops, func(o history.Operation) bool {
			changes := o.Kind != history.Read && o.Outcome != history.Fail && (o.Key == op.Key || o.To == op.Key)
			return changes && o.ID != op.ID && (o.Outcome == history.Info || o.Return >= op.Invoke)
		})
		if !isLastWrite {
			continue
		}
		checked++
		if !slices.Contains(read.Out.Siblings(), op.In) {
			lost = append(lost, op.ID)
		}
	}
	slices.Sort(lost)
	return lost, checked
}

// DiscardedWrites returns the IDs of the acknowledged writes that the replicas have thrown away, as after the failover of an
// asynchronous primary, or when the last writer wins after a partition. Unlike LostWrites it also finds those whose keys
// have been written again.
//
// A write is kept if a running node has it at the end, or if a kept write has replaced it knowingly. A replacement is not knowing if
// the new value is the older one, or if it had been acknowledged before a fault ended and arrived only afterwards. A write that all
// replicas had before a later one came is kept too, unless it was made during that same fault. A write that overlaps a kept one in
// time is not counted either, because no order is promised between them. Keys are left out if their values cannot be traced to
// single writes, and then isComplete is false.
func (r *Replicas) DiscardedWrites(ops history.History, faults []history.Fault) (discarded []int, isComplete bool) {
	ops = slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return op.Outcome == history.Fail })
	keys := keyHistories(ops)
	for _, op := range ops {
		if k := keys[op.Key]; op.MayWrite() && (len(k.writes[op.In]) > 1 || !op.In.Present) {
			k.hasDerivedValues = true
		}
	}
	isComplete = !slices.ContainsFunc(ops, func(op history.Operation) bool {
		return op.Outcome == history.OK && op.Kind != history.Read && (op.Kind == history.Txn || keys[op.Key].hasDerivedValues)
	})
	for _, updates := range r.updatesByKey() {
		key := updates[0].Key
		if keys[key] == nil || keys[key].hasDerivedValues {
			continue
		}
		l := lineage{writes: keys[key].writes, faults: faults}
		kept := l.keptWrites(updates, r.Owners[key], r.Running)
		for _, write := range keys[key].acked {
			isConcurrent := func(other *history.Operation) bool { return !write.Precedes(other) && !other.Precedes(write) }
			if !slices.ContainsFunc(kept, isConcurrent) { // A write is concurrent with itself.
				discarded = append(discarded, write.ID)
			}
		}
	}
	slices.Sort(discarded)
	return discarded, isComplete
}

// lineage finds out which writes to one key have replaced which.
type lineage struct {
	writes map[history.Value][]*history.Operation
	faults []history.Fault
}

// writesOf returns the writes of the given values, each of which may hold several concurrent versions.
func (l *lineage) writesOf(values ...history.Value) (writes []*history.Operation) {
	for _, value := range values {
		for _, version := range value.Siblings() {
			writes = append(writes, l.writes[version]...)
		}
	}
	return writes
}

// isDelayed reports whether a fault that had begun by the time since has ended between the acknowledgement of a write and its
// arrival at a replica.
func (l *lineage) isDelayed(write *history.Operation, since, arrival int64) bool {
	return write.Outcome == history.OK && slices.ContainsFunc(l.faults, func(f history.Fault) bool {
		return f.From <= since && write.Return < f.To && f.To <= arrival
	})
}

// keptWrites returns the writes that are kept; see DiscardedWrites.
func (l *lineage) keptWrites(updates []ReplicaValue, owners, running []string) (kept []*history.Operation) {
	type storedWrite struct {
		write *history.Operation
		node  string
	}
	wasStored := map[storedWrite]bool{}
	current := map[string]history.Value{}
	replaced := map[*history.Operation][]*history.Operation{}
	var pending []*history.Operation
	for _, u := range updates {
		before := l.writesOf(append(slices.Clone(u.Applied), current[u.Node])...)
		for _, next := range l.writesOf(u.Value) {
			wasStored[storedWrite{next, u.Node}] = true
			for _, old := range before {
				if old == next || next.Precedes(old) {
					continue
				}
				wasEverywhere := !slices.ContainsFunc(owners, func(node string) bool { return !wasStored[storedWrite{old, node}] })
				if wasEverywhere && !l.isDelayed(next, old.Invoke, u.At) {
					pending = append(pending, old)
				} else if !l.isDelayed(next, u.At, u.At) {
					replaced[next] = append(replaced[next], old)
				}
			}
		}
		current[u.Node] = u.Value
	}
	for _, node := range running {
		pending = append(pending, l.writesOf(current[node])...)
	}
	isKept := map[*history.Operation]bool{}
	for i := 0; i < len(pending); i++ {
		if write := pending[i]; !isKept[write] {
			isKept[write] = true
			kept = append(kept, write)
			pending = append(pending, replaced[write]...)
		}
	}
	return kept
}
