package history

import (
	"cmp"
	"slices"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// AnomalyCount says how often a history of transactions has one kind of anomaly.
type AnomalyCount struct {
	// Anomaly is the kind.
	Anomaly Anomaly
	// Count is the number of wrong reads, or else that of cycles or pairs of reads that have no transaction in common.
	Count int
	// IsLowerBound is true if counting has stopped before it has found them all.
	IsLowerBound bool
	// Explanation describes one of them.
	Explanation i18n.Message
}

// countedTxnsMax limits the work of counting anomalies, in which each case takes a pass over all transactions.
const countedTxnsMax = 1_000_000

// countAnomalies returns the kinds of anomaly, those of the weaker levels first. results holds the result for each of the levels.
// It finds one violation after another, and each time leaves its transactions out of the history.
func (t *isolationChecker) countAnomalies(levels []Level, results []LevelResult) (counts []AnomalyCount) {
	countOf := func(r *LevelResult) *AnomalyCount {
		if !slices.ContainsFunc(counts, func(c AnomalyCount) bool { return c.Anomaly == r.Anomaly }) {
			counts = append(counts, AnomalyCount{Anomaly: r.Anomaly, Explanation: r.Explanation})
		}
		return &counts[slices.IndexFunc(counts, func(c AnomalyCount) bool { return c.Anomaly == r.Anomaly })]
	}
	for _, anomaly := range levels[len(levels)-1].Forbids {
		if found := t.readAnomalies[anomaly]; found != nil {
			countOf(&found.LevelResult).Count = t.readCounts[anomaly]
		}
	}
	exact, indexes := len(counts), map[int]int{}
	for i, txn := range t.txns {
		indexes[txn.ID] = i
	}
	t.readAnomalies, t.isLeftOut = nil, make([]bool, len(t.txns))
	passes, steps := countedTxnsMax/max(len(t.txns), 1000), t.budget.withLimit(max(t.budget.limit/otherLevelsDivisor, 1))
	isComplete := true
	for i, level := range levels {
		for status := results[i].Status; status == verdict.Violated && isComplete; passes-- {
			found := finding{Status: verdict.Unknown}
			if passes > 0 {
				found = t.checkLevel(level, steps)
			}
			if status, isComplete = found.Status, found.Status != verdict.Unknown; status == verdict.Violated {
				countOf(&found.LevelResult).Count++
				for _, id := range found.culprits() {
					t.isLeftOut[indexes[id]], t.views = true, [2]*versionView{}
				}
			}
		}
	}
	for i := range counts[exact:] {
		counts[exact+i].IsLowerBound = !isComplete
	}
	for i := range results { // The cases of a milder kind may all overlap with those of a more severe one.
		if results[i].Status == verdict.Violated && countOf(&results[i]).Count == 0 {
			c := countOf(&results[i])
			c.Count, c.IsLowerBound = 1, true
			if at := slices.IndexFunc(results[:i], func(r LevelResult) bool { return slices.Equal(r.culprits(), results[i].culprits()) }); at >= 0 {
				c.Explanation = i18n.New("history.anomaly-again", "Anomaly", string(results[at].Anomaly))
			}
		}
	}
	return counts
}

// culprits returns the sorted IDs of the transactions of the result's cycle, or of its counterexample if it has no cycle.
func (r *LevelResult) culprits() []int {
	ids := r.Counterexample[:cmp.Or(len(r.Cycle), len(r.Counterexample))].IDs()
	slices.Sort(ids)
	return ids
}

// Frontier returns the strongest levels that hold, the weakest that are violated, and the weakest that are undecided. It leaves out
// a level that Options.Allow or Options.Forbid has changed.
func (r *Result) Frontier() (holding, violated, undecided []LevelResult) {
	levels := map[string]Level{}
	for _, level := range Levels() {
		levels[level.Name] = level
	}
	for _, result := range r.Levels {
		own, isStandard := levels[result.Level]
		isCovered := slices.ContainsFunc(r.Levels, func(other LevelResult) bool {
			if result.Status == verdict.Holds {
				return other.Status == verdict.Holds && slices.Contains(levels[other.Level].Implies, own.Name)
			}
			return other.Status == result.Status && slices.Contains(own.Implies, other.Level)
		})
		switch {
		case !isStandard || isCovered:
		case result.Status == verdict.Holds:
			holding = append(holding, result)
		case result.Status == verdict.Violated:
			violated = append(violated, result)
		default:
			undecided = append(undecided, result)
		}
	}
	return holding, violated, undecided
}
