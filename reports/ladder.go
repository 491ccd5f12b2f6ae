package reports

import (
	"context"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
)

// Model is a consistency model: a step of the ladder of verdicts.
type Model struct {
	Name    string `json:"name"`
	Meaning string `json:"meaning"`
	// Sticky: every answering node can provide it under any cut, as long as clients stay
	// with their nodes (Bailis et al., "Highly Available Transactions", VLDB 2013).
	// Stronger models cannot; seeing one while all sides of a cut answer everything is a
	// bug in the lab.
	Sticky bool `json:"sticky_available"`
	// Isolation: it applies to transactions on lists, and to nothing else.
	Isolation bool `json:"-"`
	// Implies names the weaker models that follow from it.
	Implies []string `json:"-"`
}

// linearizable is the name of the strongest model.
const linearizable = property.Linearizable

// Models returns the ladder, the strongest first.
func Models() []Model {
	var sessions []string
	for _, g := range history.Guarantees() {
		sessions = append(sessions, string(g))
	}
	models := []Model{
		{Name: linearizable, Implies: append([]string{property.Sequential, property.Causal, property.Eventual}, sessions...)},
		{Name: property.Sequential, Implies: append([]string{property.Causal}, sessions...)},
		{Name: property.Causal, Sticky: true, Implies: sessions},
	}
	for _, name := range append(sessions, property.Eventual) {
		models = append(models, Model{Name: name, Sticky: true})
	}
	return models
}

// ladderOf returns the ladder with the meaning of each model and, if clients do transactions,
// the isolation levels after it.
func ladderOf(transactions bool) []Model {
	models, after := Models(), len(Models())
	var weaker []string
	for _, level := range history.Levels() {
		if transactions {
			sticky := level.Name == "read-uncommitted" || level.Name == "read-committed"
			models = slices.Insert(models, after, Model{Name: level.Name, Sticky: sticky, Isolation: true, Implies: weaker})
		}
		weaker = append(weaker, level.Name)
	}
	for i := range models {
		models[i].Meaning = find(property.All(), func(d *invariant.Description) bool { return d.Name == models[i].Name }).Statement
	}
	return models
}

// judged is a history to be judged.
type judged struct {
	checker.KVHistory
	// plain is the history without transfers or anything touching their keys.
	plain history.History
	// linearizable is the verdict on that, if it is known already.
	linearizable *judgement
	// transactions are those on lists; isolation is the verdict on them.
	transactions history.History
	isolation    history.Result
	invalid      error // of the transactions
}

// judgement is a verdict on one history. Vacuous: nothing could have violated it.
type judgement struct {
	history.Result
	vacuous bool
}

func unknown(words string, vacuous bool) judgement {
	return judgement{history.Result{Status: verdict.Unknown, Explanation: i18n.Plain(words)}, vacuous}
}

// The bounds of the searches; beyond them a verdict is unknown.
const (
	linearSteps     = 2_000_000
	sequentialSteps = 30_000
)

// settle is how long reads may take to agree, in a history about which nothing else is
// known.
const settle = int64(2e9)

// newJudged prepares a history. Its transactions are judged by the model.
func newJudged(ctx context.Context, single, transactions history.History, model history.Model, initial map[string]history.Value, clock history.Clock) *judged {
	h := &judged{
		KVHistory: checker.KVHistory{History: single, Initial: initial, Search: history.Options{MaxSteps: linearSteps, Clock: clock}, SettleTime: settle},
		plain:     plainOf(single), transactions: transactions,
	}
	if len(transactions) > 0 {
		h.isolation, h.invalid = history.Check(ctx, transactions, model, history.Options{Clock: clock})
	}
	return h
}

// by judges by a model. Weaker models are checked on the plain keys only.
func (h *judged) by(ctx context.Context, m *Model) judgement {
	seen := h.KVHistory
	seen.History = h.plain
	switch {
	case m.Isolation:
		return h.level(m.Name)
	case len(h.History) == 0 && len(h.transactions) > 0:
		return unknown("transactions on lists are judged by levels of isolation", true)
	case m.Name == linearizable:
		return h.inOrder(ctx)
	case m.Name == property.Sequential && h.linearizable != nil && h.linearizable.Status == verdict.Holds: // and so this, too
		return *h.linearizable
	case m.Name == property.Sequential:
		seen.Search.MaxSteps = sequentialSteps
	case m.Name == property.Eventual:
		if seen.Search.Clock == history.LineNumbers {
			return unknown("the history has no times, and eventual is a matter of time", true)
		}
		seen.History = readTwice(h.plain, h.FaultsEnd+h.SettleTime)
		j := judge(ctx, seen, m.Name)
		j.vacuous = j.Status == verdict.Unknown && j.Exercised == 0
		return j
	}
	return judge(ctx, seen, m.Name)
}

func judge(ctx context.Context, seen checker.KVHistory, model string) judgement {
	found, err := seen.CheckModel(ctx, model)
	if err != nil {
		return unknown(err.Error(), false)
	}
	if found.Status == verdict.Holds && found.Exercised == 0 {
		return unknown("nothing in it could have violated that", true)
	}
	return judgement{Result: found}
}

// inOrder judges whether the history is linearizable. It looks at the keys without
// transfers first: what is wrong with a register is easier to see than what is wrong with
// a balance.
func (h *judged) inOrder(ctx context.Context) judgement {
	if h.linearizable != nil {
		return *h.linearizable
	}
	seen := h.KVHistory
	seen.History = h.plain
	j := judge(ctx, seen, linearizable)
	if j.Status != verdict.Violated {
		j = judge(ctx, h.KVHistory, linearizable)
	}
	return j
}

// level judges whether the transactions on lists keep a level of isolation.
func (h *judged) level(name string) judgement {
	switch {
	case len(h.transactions) == 0:
		return unknown("it has no transactions on lists", true)
	case h.invalid != nil:
		return unknown(h.invalid.Error(), false)
	}
	at := slices.IndexFunc(h.isolation.Levels, func(v history.LevelResult) bool { return v.Level == name })
	found := h.isolation.Levels[at]
	if found.Status == verdict.Holds && h.isolation.Exercised == 0 {
		return unknown("no list transaction observed another one", true)
	}
	return judgement{Result: history.Result{Status: found.Status, Counterexample: found.Counterexample, Explanation: found.Explanation, Exercised: h.isolation.Exercised}}
}

// all judges by all models, the weakest first: violating one violates all that imply it.
func (h *judged) all(ctx context.Context, models []Model) []judgement {
	found := make([]judgement, len(models))
	for i, m := range slices.Backward(models) {
		for k := i + 1; k < len(models) && m.Name != linearizable && found[i].Status == ""; k++ {
			if found[k].Status == verdict.Violated && slices.Contains(m.Implies, models[k].Name) {
				found[i] = found[k]
			}
		}
		if found[i].Status == "" {
			found[i] = h.by(ctx, &m)
		}
	}
	return found
}

// readTwice leaves out the keys read at most once after a given instant: nobody can
// disagree about them.
func readTwice(ops history.History, from int64) history.History {
	reads := map[string]int{}
	for i := range ops {
		if op := &ops[i]; op.Kind == history.Read && op.Outcome == history.OK && op.Invoke >= from {
			reads[op.Key]++
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return reads[op.Key] <= 1 })
}

// plainOf leaves out transfers and everything that touches their keys: the weaker models
// cannot be judged on balances that nobody wrote. A violation on some of the keys is a
// violation overall.
func plainOf(ops history.History) history.History {
	moved := map[string]bool{}
	for i := range ops {
		if op := &ops[i]; op.Kind == history.Transfer {
			moved[op.Key], moved[op.To] = true, true
		}
	}
	return slices.DeleteFunc(slices.Clone(ops), func(op history.Operation) bool { return moved[op.Key] })
}

// transacts reports whether a row's clients do transactions on lists.
func (r Row) transacts() bool {
	return slices.ContainsFunc(r.Phases, func(phase string) bool { return runner.HasTransactions(r.run(phase)) })
}
