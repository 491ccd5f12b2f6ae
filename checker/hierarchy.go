package checker

import (
	"context"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// MixedHistory is a client history that may contain both key-value operations and transactions. It
// is used to find out which consistency models and isolation levels a run satisfies, regardless of
// what its scenario expects.
type MixedHistory struct {
	// KVHistory holds the reads, writes and other operations that are not list-append transactions.
	// Its Search.MaxSteps limits the search for a linearization.
	KVHistory
	// MaxSequentialSteps limits the search for a sequentially consistent order.
	MaxSequentialSteps int
	// Transactions lists the transactions, which are checked against the isolation levels.
	Transactions history.History
	// TxnModel is the data type that the transactions operate on, such as history.ListAppend().
	TxnModel history.Model
	// Linearizable is the result on linearizability if an earlier check has produced it, or else nil.
	Linearizable *ModelResult
}

// ModelResult is the result of checking a history against one consistency model or isolation level.
type ModelResult struct {
	// Result holds the status, with an explanation unless the model holds.
	history.Result
	// Vacuous is true if nothing in the history could have violated the model. The status is then unknown.
	Vacuous bool
}

// CheckModels checks the history against the named consistency models and isolation levels, and
// returns one result for each. The names must be ordered strongest first. If a weak model is
// violated, the stronger ones that imply it reuse its counterexample; only linearizability always
// gets its own. A malformed history gives unknown results.
func (h MixedHistory) CheckModels(ctx context.Context, models ...string) []ModelResult {
	c := hierarchyChecker{MixedHistory: h, registers: withoutTransferKeys(h.History)}
	if len(h.Transactions) > 0 {
		c.isolation, c.isolationErr = history.Check(ctx, h.Transactions, h.TxnModel, history.Options{Clock: h.Search.Clock})
	}
	results := make([]ModelResult, len(models))
	for i, model := range slices.Backward(models) {
		for k := i + 1; k < len(models) && model != property.Linearizable; k++ {
			if results[k].Status == verdict.Violated && impliesModel(model, models[k]) {
				results[i] = results[k]
				break
			}
		}
		if results[i].Status == "" {
			results[i] = c.check(ctx, model)
		}
	}
	return results
}

// impliesModel takes the names of two consistency models or isolation levels. It reports whether
// every history that satisfies the first also satisfies the second. It is false if the names are
// equal.
func impliesModel(stronger, weaker string) bool {
	isSessionGuarantee := slices.Contains(history.Guarantees(), history.Guarantee(weaker))
	switch stronger {
	case property.Linearizable:
		return isSessionGuarantee || weaker == property.Sequential || weaker == property.Causal || weaker == property.Eventual
	case property.Sequential:
		return isSessionGuarantee || weaker == property.Causal
	case property.Causal:
		return isSessionGuarantee
	}
	level, _ := history.LevelByName(stronger) // Any other name implies no level.
	return isIsolationLevel(weaker) && slices.Contains(level.Implies, weaker)
}

// isIsolationLevel reports whether CheckModels applies the named model to transactions. It applies causal to single keys.
func isIsolationLevel(name string) bool {
	return name != property.Causal && slices.ContainsFunc(history.Levels(), func(level history.Level) bool { return level.Name == name })
}

// hierarchyChecker checks one history against several consistency models and isolation levels. It
// holds the intermediate results that those checks share.
type hierarchyChecker struct {
	MixedHistory
	// registers holds the key-value operations, except those on keys that bank transfers touch.
	registers history.History
	// isolation is the result of checking the transactions against all isolation levels.
	isolation history.Result
	// isolationErr is not nil if the transactions are malformed.
	isolationErr error
}

// check checks the history against one consistency model or isolation level. Models weaker than
// linearizability are checked only on the keys that no bank transfer touches.
func (c *hierarchyChecker) check(ctx context.Context, model string) ModelResult {
	h := c.KVHistory
	h.History = c.registers
	switch {
	case isIsolationLevel(model):
		return c.isolationResult(model)
	case len(c.History) == 0 && len(c.Transactions) > 0:
		return vacuousResult(i18n.New("hierarchy.only-transactions"))
	case model == property.Linearizable:
		return c.checkLinearizable(ctx)
	case model == property.Sequential && c.Linearizable != nil && c.Linearizable.Status == verdict.Holds:
		return *c.Linearizable // Linearizability implies sequential consistency.
	case model == property.Sequential:
		h.Search.MaxSteps = c.MaxSequentialSteps
	case model == property.Eventual:
		if h.Search.Clock == history.LineNumbers {
			return vacuousResult(i18n.New("hierarchy.no-times"))
		}
		h.History = keysReadTwice(c.registers, c.FaultsEnd+c.SettleTime)
		result := h.modelResult(ctx, model)
		result.Vacuous = result.Status == verdict.Unknown && result.Exercised == 0
		return result
	}
	return h.modelResult(ctx, model)
}

// checkLinearizable checks that the history is linearizable. It checks the plain reads and writes
// before the bank transfers between accounts, because a counterexample with plain reads and writes
// is easier to read.
func (c *hierarchyChecker) checkLinearizable(ctx context.Context) ModelResult {
	if c.Linearizable != nil {
		return *c.Linearizable
	}
	h := c.KVHistory
	h.History = c.registers
	if result := h.modelResult(ctx, property.Linearizable); result.Status == verdict.Violated {
		return result
	}
	return c.modelResult(ctx, property.Linearizable)
}

// isolationResult returns the result of checking the transactions against the named isolation level.
func (c *hierarchyChecker) isolationResult(name string) ModelResult {
	switch {
	case len(c.Transactions) == 0:
		return vacuousResult(i18n.New("hierarchy.no-transactions"))
	case c.isolationErr != nil:
		return malformedResult(c.isolationErr)
	}
	level := c.isolation.Levels[slices.IndexFunc(c.isolation.Levels, func(l history.LevelResult) bool { return l.Level == name })]
	if level.Status == verdict.Holds && c.isolation.Exercised == 0 {
		return vacuousResult(i18n.New("hierarchy.no-dependencies"))
	}
	return ModelResult{
		Status: level.Status, Counterexample: level.Counterexample, Explanation: level.Explanation, Exercised: c.isolation.Exercised,
	}
}

// modelResult checks the history against the named consistency model. The result is unknown if the
// history is malformed, and vacuous if nothing in the history could have violated the model.
func (h KVHistory) modelResult(ctx context.Context, model string) ModelResult {
	result, err := h.CheckModel(ctx, model)
	if err != nil {
		return malformedResult(err)
	}
	if result.Status == verdict.Holds && result.Exercised == 0 {
		return vacuousResult(i18n.New("hierarchy.not-exercised"))
	}
	return ModelResult{Result: result}
}

// vacuousResult returns the result for a consistency model or isolation level that nothing in the
// history could have violated.
func vacuousResult(reason i18n.Message) ModelResult {
	return ModelResult{Status: verdict.Unknown, Explanation: reason, Vacuous: true}
}

// malformedResult returns the result of a consistency check that could not run because the history
// of client operations is malformed. Its status is Unknown, and its explanation quotes err.
func malformedResult(err error) ModelResult {
	return ModelResult{Status: verdict.Unknown, Explanation: i18n.New("hierarchy.malformed", "Error", err.Error())}
}

// keysReadTwice returns the operations on those keys that had at least two successful reads invoked
// at or after startTime. Only on such keys can two reads disagree.
func keysReadTwice(ops history.History, startTime int64) history.History {
	reads := map[string]int{}
	for i := range ops {
		if op := &ops[i]; (op.Kind == history.Read || op.Found.Present) && op.Outcome == history.OK && op.Invoke >= startTime {
			reads[op.Key]++
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return reads[op.Key] <= 1 })
}

// withoutTransferKeys returns ops without the operations on keys that serve as accounts in bank
// transfers. The checks for models weaker than linearizability must skip those keys: they match
// each read with the write of the same value, but no operation writes an account's balance
// directly.
func withoutTransferKeys(ops history.History) history.History {
	isAccount := map[string]bool{}
	for i := range ops {
		if op := &ops[i]; op.Kind == history.Transfer {
			isAccount[op.Key], isAccount[op.To] = true, true
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return isAccount[op.Key] })
}
