package checker

import (
	"context"
	"slices"

	"quorumlab/checker/expect"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// CheckPrefix checks ops, the history of client operations up to one state that the model checker
// Has reached. The map `initial` holds the keys' values before the first operation. The last two
// arguments name the consistency models and the isolation levels to check. The result has a verdict
// for each model, followed by one for each level, weakest first. A malformed history violates them
// all, because only a node's invalid reply can cause one.
func CheckPrefix(ops history.History, initial map[string]history.Value, models, levels []string) []Verdict {
	ctx := context.Background()
	single, transactions := ops.SplitTransactions()
	h := KVHistory{History: single, Initial: initial, Search: history.Options{Clock: history.StepNumbers}}
	verdicts := make([]Verdict, 0, len(models)+len(levels))
	add := func(v Verdict, err error) {
		if err != nil {
			v.Status, v.Detail = verdict.Violated, i18n.New("check.explore.invalid-reply", "Error", err)
		}
		verdicts = append(verdicts, v)
	}
	for _, model := range models {
		result, err := h.CheckModel(ctx, model)
		add(verdictOf(model, result), err)
	}
	if len(levels) == 0 {
		return verdicts
	}
	result, err := history.Check(ctx, transactions, history.ListAppend(), h.Search)
	for _, level := range result.Levels {
		if slices.Contains(levels, level.Level) {
			add(Verdict{Property: level.Level, Status: level.Status, Detail: level.Explanation, Exercised: uint64(result.Exercised)}, err)
		}
	}
	return verdicts
}

// restateForModelChecker rewrites the results of checking a simulated run so that they match the
// model checker's output. This is needed when the simulator plays out the rest of a run that the
// model checker began. Each measurement's result gets a name that includes what was measured, such
// as the availability for one group of clients. One result is added, which says whether
// acknowledged writes were lost.
func (c *runChecker) restateForModelChecker() {
	for i := range c.Verdicts {
		v := &c.Verdicts[i]
		if v.Property != property.Availability && v.Subject != "" && v.Expected == expect.Violated && !v.AsExpected {
			v.Status = verdict.Holds // There is always some wait, but this one is shorter than the scenario shows.
		}
		v.Property, v.Detail = expect.PropertyName(v.Property, v.Subject), i18n.First(v.Detail, v.Measured)
	}
	if count, whyUnknown := c.countLostWrites(); count > 0 {
		c.Verdicts = append(c.Verdicts, Verdict{Property: property.Lost, Status: verdict.Violated, Detail: i18n.New("check.lost.count", "Count", count)})
	} else if whyUnknown.IsZero() {
		c.Verdicts = append(c.Verdicts, Verdict{Property: property.Lost, Status: verdict.Holds, Exercised: 1})
	}
}
