package measure

import (
	"cmp"
	"slices"

	"quorumlab/checker/history"
)

// DivergenceLevel is one point in a time series of how much the replicas disagree. Its value holds
// until the time of the next point.
type DivergenceLevel struct {
	// At is the time, in nanoseconds, at which the replicas began to disagree by this amount.
	At int64
	// Extra is the number of distinct values, minus one, of the key on which the replicas disagree
	// most. It is 0 if all replicas agree.
	Extra int
}

// Divergence returns a time series of how much the replicas disagree, with a point for each change.
// updates must be in order of time. replicas maps each key of interest to the nodes that should
// store it. Nodes that are down are ignored, and a missing value counts as a distinct value.
func Divergence(updates []ReplicaValue, replicas map[string][]string) []DivergenceLevel {
	current := map[string]map[string]history.Value{} // The current values, by key and node.
	up := map[string]bool{}
	var keys []string         // the keys of current
	extra := map[string]int{} // the result of countExtraValues, by key
	var levels []DivergenceLevel
	for i, update := range updates {
		changed := []string{update.Key}
		if !update.Down && current[update.Key] == nil {
			current[update.Key] = map[string]history.Value{}
			keys = append(keys, update.Key)
		}
		if update.Down || !up[update.Node] {
			changed = keys
		}
		up[update.Node] = !update.Down
		if !update.Down {
			current[update.Key][update.Node] = update.Value
		}
		for _, key := range changed {
			if update.Down {
				delete(current[key], update.Node)
			}
			extra[key] = countExtraValues(replicas[key], current[key], up)
		}
		if i+1 < len(updates) && updates[i+1].At == update.At {
			continue
		}
		highest := 0
		for _, key := range keys {
			highest = max(highest, extra[key])
		}
		if len(levels) == 0 && highest > 0 || len(levels) > 0 && levels[len(levels)-1].Extra != highest {
			levels = append(levels, DivergenceLevel{update.At, highest})
		}
	}
	return levels
}

// countExtraValues returns the number of distinct values that the running replicas of a key have,
// minus one. replicas names the nodes that store the key, and current holds each node's value.
func countExtraValues(replicas []string, current map[string]history.Value, up map[string]bool) int {
	var values []history.Value
	for _, node := range replicas {
		if v := current[node]; up[node] && !slices.Contains(values, v) {
			values = append(values, v)
		}
	}
	return max(0, len(values)-1)
}

// ConvergenceTime returns for how many nanoseconds the replicas went on disagreeing after a fault
// ended at faultEnd, or 0 if they already agreed. levels is the time series of their disagreement.
// ok is false if they still disagree at the end of the series.
func ConvergenceTime(levels []DivergenceLevel, faultEnd int64) (after int64, ok bool) {
	ok = true
	for i, l := range levels {
		if l.Extra > 0 {
			ok = i+1 < len(levels)
			continue
		}
		after = max(after, l.At-faultEnd)
	}
	return max(0, after), ok
}

// MaxDivergence takes a time series of how much the replicas disagree, and returns its maximum
// during the window. That is the largest number of distinct values that any key had at once, minus
// one.
func MaxDivergence(levels []DivergenceLevel, window Window) int {
	highest := 0
	for i, l := range levels {
		ends := window.To
		if i+1 < len(levels) {
			ends = levels[i+1].At - 1
		}
		if l.At <= window.To && ends >= window.From {
			highest = max(highest, l.Extra)
		}
	}
	return highest
}

// UnchangedKeys returns the keys on which replicas can be expected to have converged. A key maps to
// true if it was written before the time quietFrom, and no operation that could change it began
// after that time. quietFrom is in nanoseconds.
func UnchangedKeys(ops history.History, quietFrom int64) map[string]bool {
	unchanged := map[string]bool{}
	for i := range ops {
		if op := &ops[i]; op.Kind == history.Write && op.Outcome != history.Fail {
			unchanged[op.Key] = true
		}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind != history.Read && op.Outcome != history.Fail && op.Invoke >= quietFrom {
			unchanged[op.Key] = false
			if op.Kind == history.Transfer {
				unchanged[op.To] = false
			}
		}
	}
	return unchanged
}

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

// CountOutcomes returns the number of transactions that some node decided, and the number of those
// that one node committed and another aborted.
func CountOutcomes(decisions []Decision) (decided, mixed int) {
	type outcome struct{ commit, abort bool }
	outcomes := map[uint64]outcome{}
	for _, d := range decisions {
		f := outcomes[d.Transaction]
		was := f.commit && f.abort
		f.commit, f.abort = f.commit || d.Commit, f.abort || !d.Commit
		if f.commit && f.abort && !was {
			mixed++
		}
		outcomes[d.Transaction] = f
	}
	return len(outcomes), mixed
}

// Spread summarizes the values that a metric had in several runs.
type Spread struct {
	// Median is the median of the metric over the runs.
	Median float64 `json:"median"`
	// Low is the first quartile.
	Low float64 `json:"q1"`
	// High is the third quartile.
	High float64 `json:"q3"`
	// N is the number of runs whose values the median and quartiles summarize.
	N int `json:"n"`
}

// SpreadOf returns the median and the quartiles of the finite numbers in values. ok is false if
// there are none.
func SpreadOf(values []float64) (spread Spread, ok bool) {
	sorted := slices.DeleteFunc(slices.Clone(values), func(v float64) bool { return v-v != 0 }) // v-v is NaN for NaN and infinities.
	if len(sorted) == 0 {
		return Spread{}, false
	}
	slices.SortFunc(sorted, cmp.Compare[float64])
	return Spread{quartile(sorted, 2), quartile(sorted, 1), quartile(sorted, 3), len(sorted)}, true
}

// quartile returns the first, second or third quartile of sorted, for n = 1, 2 or 3. It
// interpolates linearly between values.
func quartile(sorted []float64, n int) float64 {
	at := (len(sorted) - 1) * n
	index, part := at/4, at%4
	if part == 0 {
		return sorted[index]
	}
	return sorted[index] + (sorted[index+1]-sorted[index])*float64(part)/4
}
