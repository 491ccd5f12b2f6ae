package measure

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/checker/history"
)

// DivergenceLevel is how far apart copies are, from an instant on.
type DivergenceLevel struct {
	At int64
	// Extra is the number of distinct values among a key's copies, minus one, maximized
	// over all keys. 0: all copies agree.
	Extra int
}

// Divergence returns how far apart the copies of some keys are, at each instant at which
// that changes. keepers names the nodes that keep each relevant key; a down node does not
// count, and a running node that lacks a value that others have differs from them.
func Divergence(holdings []ReplicaValue, keepers map[string][]string) []DivergenceLevel {
	held := map[string]map[string]history.Value{} // by key and node
	up := map[string]bool{}
	var levels []DivergenceLevel
	for i, h := range holdings {
		up[h.Node] = !h.Down
		if h.Down {
			for _, key := range slices.Sorted(maps.Keys(held)) {
				delete(held[key], h.Node)
			}
		} else {
			if held[h.Key] == nil {
				held[h.Key] = map[string]history.Value{}
			}
			held[h.Key][h.Node] = h.Value
		}
		if i+1 < len(holdings) && holdings[i+1].At == h.At {
			continue
		}
		most := 0
		for _, key := range slices.Sorted(maps.Keys(held)) {
			most = max(most, apart(keepers[key], held[key], up))
		}
		if len(levels) == 0 && most > 0 || len(levels) > 0 && levels[len(levels)-1].Extra != most {
			levels = append(levels, DivergenceLevel{h.At, most})
		}
	}
	return levels
}

// apart counts the values of a key held by its running keepers, minus one.
func apart(keepers []string, held map[string]history.Value, up map[string]bool) int {
	var values []history.Value
	for _, node := range keepers {
		if v := held[node]; up[node] && !slices.Contains(values, v) {
			values = append(values, v)
		}
	}
	return max(0, len(values)-1)
}

// ConvergenceTime returns how long after an instant the copies still differed, 0 if
// they did not; ok is false if they differ at the end.
func ConvergenceTime(levels []DivergenceLevel, healed int64) (after int64, ok bool) {
	ok = true
	for i, l := range levels {
		if l.Extra > 0 {
			ok = i+1 < len(levels)
			continue
		}
		after = max(after, l.At-healed)
	}
	return max(0, after), ok
}

// MaxDivergence returns the greatest divergence in a window.
func MaxDivergence(levels []DivergenceLevel, during Window) int {
	most := 0
	for i, l := range levels {
		ends := during.To
		if i+1 < len(levels) {
			ends = levels[i+1].At - 1
		}
		if l.At <= during.To && ends >= during.From {
			most = max(most, l.Extra)
		}
	}
	return most
}

// UnchangedKeys returns the keys not written from an instant on: those for which it makes sense to
// ask when their copies converge.
func UnchangedKeys(ops history.History, from int64) map[string]bool {
	quiet := map[string]bool{}
	for i := range ops {
		if op := &ops[i]; op.Kind == history.Write && op.Outcome != history.Fail {
			quiet[op.Key] = true
		}
	}
	for i := range ops {
		op := &ops[i]
		if op.Kind != history.Read && op.Outcome != history.Fail && op.Invoke >= from {
			quiet[op.Key] = false
			if op.Kind == history.Transfer {
				quiet[op.To] = false
			}
		}
	}
	return quiet
}

// LostWrites returns the IDs of acknowledged writes that were never overwritten yet are
// missing from the last read of their key, begun after all writes to it were over: the lost
// updates that clients can detect. of is the number of writes that such a read can check.
func LostWrites(ops history.History) (lost []int, of int) {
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
		alone := !slices.ContainsFunc(ops, func(o history.Operation) bool {
			changes := o.Kind != history.Read && o.Outcome != history.Fail && (o.Key == op.Key || o.To == op.Key)
			return changes && o.ID != op.ID && (o.Outcome == history.Info || o.Return >= op.Invoke)
		})
		if !alone {
			continue
		}
		of++
		if !slices.Contains(read.Out.Siblings(), op.In) {
			lost = append(lost, op.ID)
		}
	}
	slices.Sort(lost)
	return lost, of
}

// CountOutcomes counts the transactions that nodes decided, and those that one node committed and
// another aborted.
func CountOutcomes(decisions []Decision) (decided, mixed int) {
	type fate struct{ commit, abort bool }
	fates := map[uint64]fate{}
	for _, d := range decisions {
		f := fates[d.Transaction]
		was := f.commit && f.abort
		f.commit, f.abort = f.commit || d.Commit, f.abort || !d.Commit
		if f.commit && f.abort && !was {
			mixed++
		}
		fates[d.Transaction] = f
	}
	return len(fates), mixed
}

// Spread summarizes a figure over several runs: the median and the quartiles of their
// values, one per run.
type Spread struct {
	Median float64 `json:"median"`
	Low    float64 `json:"q1"`
	High   float64 `json:"q3"`
	N      int     `json:"n"` // of runs
}

// SpreadOf summarizes values, leaving out those that are not finite. ok is false if none is
// left.
func SpreadOf(values []float64) (spread Spread, ok bool) {
	sorted := slices.DeleteFunc(slices.Clone(values), func(v float64) bool { return v-v != 0 }) // NaN, Inf
	if len(sorted) == 0 {
		return Spread{}, false
	}
	slices.SortFunc(sorted, cmp.Compare[float64])
	return Spread{quantile(sorted, 2), quantile(sorted, 1), quantile(sorted, 3), len(sorted)}, true
}

// quantile returns the quarters'th quartile, between two values if need be.
func quantile(sorted []float64, quarters int) float64 {
	at := (len(sorted) - 1) * quarters
	whole, part := at/4, at%4
	if part == 0 {
		return sorted[whole]
	}
	return sorted[whole] + (sorted[whole+1]-sorted[whole])*float64(part)/4
}
