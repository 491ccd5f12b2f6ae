package measure

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/checker/history"
)

// ReadStaleness describes how stale the result of one read was, in the terms of Bailis et al.,
// "Probabilistically Bounded Staleness" (VLDB 2012).
type ReadStaleness struct {
	// ID is the ID of the read in the history.
	ID int
	// K is the number of writes that were acknowledged before the read began and are newer than
	// the value it returned (k-staleness). It is 0 if the read was not stale.
	K int
	// Age is how long the returned value had been out of date when the read began, in nanoseconds
	// (t-staleness). It is measured from the earliest acknowledgement of a newer write.
	Age int64
}

// Staleness measures how stale the result of each successful read in ops was. The results are
// ordered by the reads' IDs.
//
// A read is stale if it missed a newer write that had been acknowledged. A write is newer than a
// value only if it began after that value had been acknowledged or read, so concurrent writes never
// make a read stale. A read is omitted if its value cannot be traced to a single write, as with
// account balances, lists, and values that were written twice.
func Staleness(ops history.History) []ReadStaleness {
	keys := keyHistories(ops)
	var reads []ReadStaleness
	for i := range ops {
		op := &ops[i]
		k := keys[op.Key]
		if op.Kind != history.Read || op.Outcome != history.OK || k.hasDerivedValues {
			continue
		}
		settled, known := k.visibleTime(op.Out)
		if !known {
			continue
		}
		reads = append(reads, k.measureRead(op, settled))
	}
	slices.SortFunc(reads, func(a, b ReadStaleness) int { return cmp.Compare(a.ID, b.ID) })
	return reads
}

// keyHistory summarizes when each value of one key was written and seen, so that the staleness of
// reads can be measured.
type keyHistory struct {
	// hasDerivedValues is true if a bank transfer or an append changes the key, so that a value
	// cannot be traced to one write.
	hasDerivedValues bool
	// acked holds the acknowledged writes.
	acked []*history.Operation
	// writes holds the operations that may have written each value.
	writes map[history.Value][]*history.Operation
	// visibleBy holds the earliest time at which each value was acknowledged or read.
	visibleBy map[history.Value]int64
}

// keyHistories returns the summary of the operations on each key.
func keyHistories(ops history.History) map[string]*keyHistory {
	keys := map[string]*keyHistory{}
	for i := range ops {
		op := &ops[i]
		historyOf(keys, op.Key).add(op)
		if op.Kind == history.Transfer {
			historyOf(keys, op.To).hasDerivedValues = true
		}
	}
	return keys
}

// historyOf returns the summary of the operations on a key, and adds an empty one to the map if the
// key is new.
func historyOf(keys map[string]*keyHistory, key string) *keyHistory {
	if keys[key] == nil {
		keys[key] = &keyHistory{writes: map[history.Value][]*history.Operation{}, visibleBy: map[history.Value]int64{}}
	}
	return keys[key]
}

// add records an operation on this key, for measuring stale reads: the value that the operation
// wrote or read, and the time by which it had done so.
func (k *keyHistory) add(op *history.Operation) {
	switch {
	case op.Kind == history.Transfer || op.Kind == history.Append:
		k.hasDerivedValues = true
	case op.MayWrite():
		k.writes[op.In] = append(k.writes[op.In], op)
		if op.Outcome == history.OK {
			k.acked = append(k.acked, op)
			k.markVisible(op.In, op.Return)
		}
	case op.Kind == history.Read && op.Outcome == history.OK:
		for _, v := range op.Out.Siblings() {
			k.markVisible(v, op.Return)
		}
	}
}

// markVisible records that the write of value v had taken effect no later than visibleAt, in
// nanoseconds.
func (k *keyHistory) markVisible(v history.Value, visibleAt int64) {
	if before, known := k.visibleBy[v]; !known || visibleAt < before {
		k.visibleBy[v] = visibleAt
	}
}

// visibleTime returns the time by which the write of a value had certainly taken effect. If v holds
// several concurrent versions, it returns the latest such time; for a value that no operation
// wrote, it returns math.MinInt64. It reports false if several operations wrote the value.
func (k *keyHistory) visibleTime(v history.Value) (int64, bool) {
	latest := int64(math.MinInt64)
	for _, v := range v.Siblings() {
		switch len(k.writes[v]) {
		case 0:
		case 1:
			latest = max(latest, k.visibleBy[v])
		default:
			return 0, false
		}
	}
	return latest, true
}

// measureRead returns how stale the value that a read returned was. The parameter writtenBy is a
// time, in nanoseconds, at which that value had certainly been written already. Writes that were
// invoked after this time count as newer than the value.
func (k *keyHistory) measureRead(read *history.Operation, writtenBy int64) ReadStaleness {
	r := ReadStaleness{ID: read.ID}
	for _, w := range k.acked {
		if w.Return < read.Invoke && w.Invoke > writtenBy {
			r.K++
			r.Age = max(r.Age, read.Invoke-w.Return)
		}
	}
	return r
}

// Visibility measures how soon writes become visible to reads (t-visibility in Bailis et al.). Each key in ops must be
// written once and read once, because a read may repair the replicas that a second one asks.
//
// The result has count elements. Element i covers the reads that began between i and i+1 intervals after the write of
// their key was acknowledged. Total counts these reads, and Answered those that returned the written value.
func Visibility(ops history.History, interval int64, count int) []Share {
	writes := map[string]*history.Operation{}
	for i := range ops {
		if op := &ops[i]; op.Kind == history.Write && op.Outcome == history.OK {
			writes[op.Key] = op
		}
	}
	shares := make([]Share, count)
	for _, read := range ops {
		write := writes[read.Key]
		if read.Kind != history.Read || read.Outcome != history.OK || write == nil || read.Invoke <= write.Return {
			continue
		}
		if at := (read.Invoke - write.Return - 1) / interval; at < int64(count) {
			shares[at].count(slices.Contains(read.Out.Siblings(), write.In))
		}
	}
	return shares
}
