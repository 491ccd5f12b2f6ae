package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/internal/depgraph"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// LevelResult is the outcome of checking one isolation level.
type LevelResult struct {
	// Level is the name of the isolation level. If Options.Allow or Options.Forbid changed the level,
	// the changes follow, as in "serializable -G2-item" for an anomaly that is no longer forbidden
	// and "read-committed +lost-update" for one that is.
	Level string
	// Title is the name of the level for people, such as "serializable, allowing G2-item".
	Title i18n.Message
	// Requested is true for the level that the options selected, which determines the overall status.
	Requested bool
	// Status says whether the isolation level holds or is violated. It is Unknown if the search for
	// a valid order of the transactions reached its step limit or was cancelled.
	Status verdict.Status
	// Anomaly names the way in which the isolation level is violated, such as "G1a". It is ""
	// unless Status is Violated.
	Anomaly Anomaly
	// Counterexample holds the transactions that violate the isolation level. Those of Cycle come
	// first, in its order. Any others show that no other order of the writes avoids a cycle.
	Counterexample History
	// Cycle is the dependency cycle that violates the level. It is empty if the anomaly is not a cycle.
	Cycle []Dependency
	// Explanation describes how the isolation level is violated, or says why it could not be
	// decided. If the level holds only because of Options.Allow, it says which violations were allowed.
	Explanation i18n.Message
}

// Dependency is an edge of a cycle. It says that one transaction must precede another.
type Dependency struct {
	// From is the ID of the transaction that must come first.
	From int `json:"from"`
	// To is the ID of the transaction that must follow it.
	To int `json:"to"`
	// Kind is Elle's name for the reason: "ww", "wr", "rw", "process" or "realtime".
	Kind string `json:"kind"`
	// Key is the key of the write that To made (ww), that To read (wr), or that To made and From
	// missed (rw). It is "" for the other kinds.
	Key string `json:"key,omitempty"`
	// Value is the value of that write.
	Value string `json:"value,omitempty"`
}

// finding is the result of checking one level, as a LevelResult without a Level.
type finding struct {
	LevelResult
	// isCertain is true if the anomaly exists in every order of the writes. It then violates every
	// level that forbids it, and not only the one that was being checked.
	isCertain bool
}

// checkTransactions checks a history of transactions on lists, registers or sets against all
// isolation levels. The overall status is that of the level that the options select, by default the
// strictest.
func checkTransactions(ctx context.Context, history History, model Model, options Options) (Result, error) {
	levels, requested, err := selectLevels(&options)
	if err != nil {
		return Result{}, err
	}
	if err := history.validateEach("transaction", (*Operation).validateOutcome); err != nil {
		return Result{}, err
	}
	t := newIsolationChecker(ctx, history, model, options)
	if err := t.indexWrites(); err != nil {
		return Result{}, err
	}
	t.indexReads()
	results := t.checkLevels(levels, requested)
	r := &results[requested]
	result := Result{Status: r.Status, Counterexample: r.Counterexample, Cycle: r.Cycle, Explanation: r.Explanation, Levels: results}
	if r.Requested = true; r.Status == verdict.Holds && levels[requested].isAdjusted {
		r.Explanation = levels[requested].explainAllowed(results)
	}
	if slices.ContainsFunc(results, func(r LevelResult) bool { return r.Level == "read-committed" && r.Status == verdict.Holds }) {
		result.Exercised = t.view(true).CountDependencies()
	}
	result.Exercised = max(result.Exercised, min(len(t.reads), 1)) // Even a single read can be an anomaly.
	if options.CountsAnomalies && slices.ContainsFunc(results, func(r LevelResult) bool { return r.Status == verdict.Violated }) {
		standard := len(slices.DeleteFunc(slices.Clone(levels), func(l Level) bool { return l.isAdjusted }))
		result.Anomalies = t.countAnomalies(levels[:standard], results)
	}
	return result, nil
}

// selectLevels returns the levels to check, and the index of the one that decides the overall
// status. If the options allow or forbid anomalies, that is an additional level at the end.
func selectLevels(options *Options) (levels []Level, requested int, err error) {
	levels = slices.DeleteFunc(Levels(), func(l Level) bool { return options.SessionOrder && l.NeedsRealTime() })
	level, err := LevelByName(cmp.Or(options.Level, levels[len(levels)-1].Name))
	if err != nil {
		return nil, 0, err
	}
	adjusted, err := level.adjust(options.Allow, options.Forbid)
	if err != nil {
		return nil, 0, err
	}
	isRealTime := func(a Anomaly) bool { return strings.HasSuffix(string(a), realtimeSuffix) }
	if at := slices.IndexFunc(adjusted.forbidden, isRealTime); options.SessionOrder && at >= 0 {
		return nil, 0, fmt.Errorf("%s depends on real time, which is being ignored", adjusted.forbidden[at])
	}
	if options.SessionOrder && slices.ContainsFunc(adjusted.Forbids, isRealTime) {
		return nil, 0, fmt.Errorf("%s depends on real time, which is being ignored; try %s", level.Name, SessionSerializable)
	}
	if adjusted.isAdjusted {
		return append(levels, adjusted), len(levels), nil
	}
	return levels, slices.IndexFunc(levels, func(l Level) bool { return l.Name == level.Name }), nil
}

// otherLevelsDivisor divides the limit on search steps for the levels that were not requested, so
// that they cannot multiply the time of a check.
const otherLevelsDivisor = 4

// checkLevels returns the result for each level. It checks the requested level first, and then the
// others from the strictest down, because a level that holds settles all that it implies.
func (t *isolationChecker) checkLevels(levels []Level, requested int) []LevelResult {
	results := make([]LevelResult, len(levels))
	order := []int{requested}
	for i := range slices.Backward(levels) {
		if i != requested {
			order = append(order, i)
		}
	}
	for done, i := range order {
		if results[i].Status != "" {
			continue
		}
		t.options.reportProgress("check", done, len(levels))
		steps := t.budget.limit
		if i != requested && results[requested].Status != verdict.Unknown {
			steps = max(steps/otherLevelsDivisor, 1)
		}
		found := t.checkLevel(levels[i], t.budget.withLimit(steps))
		for j, other := range levels {
			if isOpen := results[j].Status == "" || results[j].Status == verdict.Unknown; isOpen && found.settles(levels[i], other) {
				results[j] = found.LevelResult
			}
		}
	}
	for i, level := range levels {
		for j, weaker := range slices.Backward(levels[:i]) {
			if slices.Contains(level.Implies, weaker.Name) && level.prefers(&results[j], &results[i]) {
				results[i] = results[j]
			}
		}
		results[i].Level, results[i].Title = level.Name, level.title()
	}
	return results
}

// settles reports whether f, the result of the level checked, is also the result of another level.
func (f *finding) settles(checked, other Level) bool {
	switch {
	case slices.Equal(checked.Forbids, other.Forbids):
		return true
	case f.Status == verdict.Holds:
		return slices.Contains(checked.Implies, other.Name)
	case other.isAdjusted:
		return false // The cycle may have an allowed name once all its dependencies are known.
	}
	// A level that allows G1a does not count the same transactions as committed.
	return f.isCertain && other.forbids(f.Anomaly) && other.forbids(g1a) == checked.forbids(g1a)
}

// prefers reports whether the result of a weaker level should replace l's own. The violation of a
// weaker level is the more severe one, so it is shown unless its cycle is longer. It also decides l
// if l's own search did not finish.
func (l Level) prefers(weaker, own *LevelResult) bool {
	isShort := len(weaker.Cycle) == 0 || len(weaker.Counterexample) <= len(own.Counterexample)
	return weaker.Status == verdict.Violated && (own.Status == verdict.Unknown || l.forbids(weaker.Anomaly) && isShort)
}

// edgesPerStep is the number of edges of the dependency graph whose visit counts as one search step.
const edgesPerStep = 64

// edgeSpender returns a function that takes visited edges from the budget, reports the progress now
// and then, and returns whether the search may go on.
func (t *isolationChecker) edgeSpender(b *budget) func(edges int) bool {
	unpaidEdges := 0
	return func(edges int) bool {
		steps := (unpaidEdges + edges) / edgesPerStep
		unpaidEdges = (unpaidEdges + edges) % edgesPerStep
		if (b.remaining-steps)>>progressShift != b.remaining>>progressShift {
			t.options.reportProgress("search", b.limit-b.remaining, b.limit)
		}
		return b.spend(steps)
	}
}

// unknownFinding returns the finding that a level could not be decided, for the given reason.
func unknownFinding(why i18n.Message) finding {
	return finding{Status: verdict.Unknown, Explanation: why}
}

// checkLevel checks one level within the given budget.
func (t *isolationChecker) checkLevel(level Level, b *budget) finding {
	for _, anomaly := range level.Forbids {
		if found := t.readAnomalies[anomaly]; found != nil {
			return *found
		}
	}
	view := t.view(level.forbids(g1a))
	switch {
	case b.exhausted():
		return unknownFinding(b.explainUnknown())
	case view.incompatible != nil && level.forbids(incompatibleOrder):
		return *view.incompatible
	case view.lostUpdate != nil && level.forbids(lostUpdate):
		return *view.lostUpdate
	case t.model.Name == "set" && level.strongerRule().Order == 0 && level.strongerRule().Class <= depgraph.SingleCycles:
		// An operation on a set either reads or writes, so a cycle needs two RW or the order in time.
		return finding{Status: verdict.Holds}
	}
	graph, spend := &view.History, t.edgeSpender(b)
	if t.model.Name == "set" && level.weakerRule().Class < depgraph.NonadjacentCycles {
		if graph = t.withAllSetReads(graph, level.strongerRule(), spend); graph == nil {
			return unknownFinding(b.explainUnknown())
		}
	}
	result, rule := checkCycles(graph, level, spend)
	switch {
	case result.Status == verdict.Violated:
		return *t.explainCycle(level, rule, result)
	case result.Status == verdict.Unknown && !b.exhausted():
		return unknownFinding(i18n.New("history.unknown.allowed-G0"))
	case result.Status == verdict.Unknown && rule.Selects != nil:
		return unknownFinding(i18n.Sentences(b.explainUnknown(), i18n.New("history.unknown.allowed-cycles")))
	case result.Status == verdict.Unknown:
		return unknownFinding(b.explainUnknown())
	}
	return finding{Status: verdict.Holds}
}

// checkCycles looks for a cycle that the level forbids, and also returns the rule that decided. The
// slow search for exactly these cycles is needed only if the history satisfies the next weaker rule
// that can be checked quickly, but not the next stronger one.
func checkCycles(history *depgraph.History, level Level, spend func(int) bool) (depgraph.Result, depgraph.Rule) {
	weaker, stronger := level.weakerRule(), level.strongerRule()
	isExact := weaker.Class == stronger.Class && weaker.Order == stronger.Order && !weaker.ExemptsUpdaters
	if result := history.Check(weaker, spend); isExact || result.Status != verdict.Holds {
		return result, weaker
	}
	if result := history.Check(stronger, spend); result.Status != verdict.Violated {
		return result, stronger
	}
	exact := level.exactRule()
	return history.Check(exact, spend), exact
}

// progressShift is the binary logarithm of the number of steps or transactions between two reports
// of progress.
const progressShift = 12
