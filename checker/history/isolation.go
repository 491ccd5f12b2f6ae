package history

import (
	"cmp"
	"context"
	"errors"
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
	// decided.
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

// finding is a violation, as a LevelResult without a Level.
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
	if results[1].Status == verdict.Holds { // That is read-committed.
		result.Exercised = t.view(true).CountDependencies()
	}
	result.Exercised = max(result.Exercised, min(len(t.reads), 1)) // Even a single read can be an anomaly.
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
	if options.SessionOrder && slices.ContainsFunc(adjusted.Forbids, isRealTime) {
		return nil, 0, fmt.Errorf("%s depends on real time, which is being ignored; try %s", adjusted.Name, SessionSerializable)
	}
	if adjusted.Name != level.Name {
		return append(levels, adjusted), len(levels), nil
	}
	return levels, slices.IndexFunc(levels, func(l Level) bool { return l.Name == level.Name }), nil
}

// specialCases returns the anomalies that are reported under a name of their own, although they also
// meet Adya's definition of a.
func specialCases(a Anomaly) []Anomaly {
	switch a {
	case g2Item:
		return []Anomaly{lostUpdate, gSingle, gNonadjacent}
	case gSingle:
		return []Anomaly{lostUpdate}
	}
	return nil
}

// adjust returns a level that differs from l by the given anomalies. Its name lists the differences. To
// forbid an anomaly also forbids its special cases, unless those are allowed.
func (l Level) adjust(allow, forbid []Anomaly) (Level, error) {
	adjusted := Level{Name: l.Name, Forbids: slices.Clone(l.Forbids)}
	for i, given := range slices.Concat(allow, forbid) {
		anomalies, err := ParseAnomalies([]string{string(given)})
		if err != nil {
			return Level{}, err
		}
		for _, a := range anomalies {
			specials := specialCases(a)
			if a == writeSkew {
				a = g2Item
			}
			switch at := slices.Index(adjusted.Forbids, a); {
			case i < len(allow) && at >= 0:
				adjusted.Name, adjusted.Forbids = adjusted.Name+" -"+string(a), slices.Delete(adjusted.Forbids, at, at+1)
			case i < len(allow) && (a == fracturedRead || a == causalityViolation) && l.forbids(gSingle):
				return Level{}, fmt.Errorf("%s reports %s as G-single; allow that instead", l.Name, a)
			case i >= len(allow) && slices.Contains(allow, a):
				return Level{}, fmt.Errorf("%s is both allowed and forbidden", a)
			case i >= len(allow) && at < 0:
				adjusted.Name, adjusted.Forbids = adjusted.Name+" +"+string(a), append(adjusted.Forbids, a)
			}
			for _, special := range specials {
				if i >= len(allow) && !slices.Contains(allow, special) && !adjusted.forbids(special) {
					adjusted.Forbids = append(adjusted.Forbids, special)
				}
			}
		}
	}
	if (adjusted.forbids(fracturedRead) || adjusted.forbids(causalityViolation)) && !adjusted.forbids(g0, g1c, fracturedRead) {
		return Level{}, errors.New("fractured-read can be forbidden only with G0 and G1c, and causality-violation only with all three")
	}
	return adjusted, nil
}

// forbids reports whether the level forbids all the given anomalies.
func (l Level) forbids(anomalies ...Anomaly) bool {
	return !slices.ContainsFunc(anomalies, func(a Anomaly) bool { return !slices.Contains(l.Forbids, a) })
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
		b := t.budget.withLimit(t.budget.limit)
		if i != requested && results[requested].Status != verdict.Unknown {
			b = b.withLimit(max(b.limit/otherLevelsDivisor, 1))
		}
		found := t.checkLevel(levels[i], b)
		results[i] = found.LevelResult
		for j, other := range levels {
			// A level that allows G1a does not count the same transactions as committed.
			isViolated := found.isCertain && other.forbids(found.Anomaly) && other.forbids(g1a) == levels[i].forbids(g1a) && other.Implies != nil
			holds := found.Status == verdict.Holds && slices.Contains(levels[i].Implies, other.Name)
			isSame := slices.Equal(other.Forbids, levels[i].Forbids)
			if (results[j].Status == "" || results[j].Status == verdict.Unknown) && (isViolated || holds || isSame) {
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
		results[i].Level = level.Name
	}
	return results
}

// prefers reports whether the result of a weaker level should replace l's own. The violation of a
// weaker level is the more severe one, so it is shown unless its cycle is longer.
func (l Level) prefers(weaker, own *LevelResult) bool {
	isShort := len(weaker.Cycle) == 0 || len(weaker.Counterexample) <= len(own.Counterexample)
	return weaker.Status == verdict.Violated && (own.Status == verdict.Unknown || l.forbids(weaker.Anomaly) && isShort)
}

// edgesPerStep is the number of edges of the dependency graph whose visit counts as one search step.
const edgesPerStep = 64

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
		return finding{LevelResult: LevelResult{Status: verdict.Unknown, Explanation: b.explainUnknown()}}
	case view.incompatible != nil && level.forbids(incompatibleOrder):
		return *view.incompatible
	case view.lostUpdate != nil && level.forbids(lostUpdate):
		return *view.lostUpdate
	}
	work := 0
	spend := func(edges int) bool {
		steps := (work+edges)/edgesPerStep - work/edgesPerStep
		if work += edges; steps > 0 && (b.remaining-steps)>>progressShift != b.remaining>>progressShift {
			t.options.reportProgress("search", b.limit-b.remaining, b.limit)
		}
		return b.spend(steps)
	}
	within, around, isExact := level.rules()
	result, rule := view.Check(within, spend), within
	if !isExact && result.Status == verdict.Holds {
		if result, rule = view.Check(around, spend), around; result.Status != verdict.Holds && !t.hasOnlyForbiddenCycles(level, result) {
			rule = level.selectingRule(within)
			result = view.Check(rule, spend)
		}
	}
	switch {
	case result.Status == verdict.Violated:
		return *t.explainCycle(level, rule, result)
	case result.Status == verdict.Unknown && !b.exhausted():
		return finding{LevelResult: LevelResult{Status: verdict.Unknown, Explanation: i18n.New("history.unknown.allowed-G0")}}
	case result.Status == verdict.Unknown:
		return finding{LevelResult: LevelResult{Status: verdict.Unknown, Explanation: b.explainUnknown()}}
	}
	return finding{LevelResult: LevelResult{Status: verdict.Holds}}
}

// hasOnlyForbiddenCycles reports whether a result is a violation all of whose cycles the level
// forbids. An anti-dependency on a key that the reader also wrote does not count, because in the
// actual order of the writes it may be part of a lost update or another allowed anomaly.
func (t *isolationChecker) hasOnlyForbiddenCycles(level Level, result depgraph.Result) bool {
	isAmbiguous := func(d depgraph.Dependency) bool {
		return d.Kind == depgraph.RW && slices.ContainsFunc(t.txns[d.From].MicroOps, func(step MicroOp) bool {
			return !step.Read && step.Key == t.keys[d.Version.Key].name
		})
	}
	all := append([][]depgraph.Dependency{result.Cycle}, result.Others...)
	return result.Status == verdict.Violated && !slices.ContainsFunc(all, func(cycle []depgraph.Dependency) bool {
		return !level.forbids(classifyCycle(cycle, kindsOf(cycle)), classifyCycle(cycle, kindsOf(all...))) || slices.ContainsFunc(cycle, isAmbiguous)
	})
}

// progressShift is the binary logarithm of the number of steps or transactions between two reports
// of progress.
const progressShift = 12

// classOf returns the least class of cycles that includes an anomaly, and the order in time that the
// anomaly needs. The class is NoCycles if the anomaly is not a cycle.
func classOf(anomaly Anomaly) (depgraph.Class, depgraph.Kind) {
	var order depgraph.Kind
	name, isRealTime := strings.CutSuffix(string(anomaly), realtimeSuffix)
	name, isProcess := strings.CutSuffix(name, processSuffix)
	if isRealTime {
		order = depgraph.Realtime
	} else if isProcess {
		order = depgraph.Process
	}
	switch Anomaly(name) {
	case g0:
		return depgraph.WriteCycles, order
	case g1c:
		return depgraph.FlowCycles, order
	case fracturedRead:
		return depgraph.FracturedReads, order
	case causalityViolation:
		return depgraph.CausalCycles, order
	case lostUpdate, gSingle:
		return depgraph.SingleCycles, order
	case gNonadjacent:
		return depgraph.NonadjacentCycles, order
	case g2Item:
		return depgraph.AllCycles, order
	}
	return depgraph.NoCycles, 0
}

// rules returns two rules that can be checked quickly: within forbids only cycles that the level
// forbids, and around forbids all of them. isExact is true if they are the same, as they are unless
// the level was adjusted.
func (l Level) rules() (within, around depgraph.Rule, isExact bool) {
	for _, anomaly := range l.Forbids {
		class, order := classOf(anomaly)
		around.Class, around.Order = max(around.Class, class), max(around.Order, order)
	}
	var needed []Anomaly
	for _, anomaly := range []Anomaly{g0, g1c, fracturedRead, causalityViolation, gSingle, gNonadjacent, g2Item} {
		class, _ := classOf(anomaly)
		if class == depgraph.FracturedReads || class == depgraph.CausalCycles {
			if l.forbids(anomaly) {
				within.Class = class
			}
			continue
		}
		if !l.forbids(anomaly) || anomaly == gSingle && !l.forbids(lostUpdate) {
			break
		}
		within.Class, needed = class, append(needed, anomaly)
	}
	switch {
	case within.Class == depgraph.NoCycles || within.Class == depgraph.FracturedReads || within.Class == depgraph.CausalCycles:
	case l.forbids(withOrderedCycles(needed, realtimeSuffix)...):
		within.Order = depgraph.Realtime
	case l.forbids(withOrderedCycles(needed, processSuffix)...):
		within.Order = depgraph.Process
	}
	return within, around, within.Class == around.Class && within.Order == around.Order
}

// selectingRule returns the rule that forbids exactly the cycles that the level forbids, but is slow
// to check. within is the first result of rules.
func (l Level) selectingRule(within depgraph.Rule) depgraph.Rule {
	rule := depgraph.Rule{Class: min(within.Class, depgraph.CausalCycles)}
	for _, anomaly := range l.Forbids {
		_, order := classOf(anomaly)
		rule.Order |= order
	}
	if rule.Class > depgraph.FlowCycles && within.Class > depgraph.CausalCycles {
		rule.Class = depgraph.FlowCycles // Forbids covers the cycles with one anti-dependency.
	}
	rule.Forbids = func(cycle []depgraph.Dependency) bool { return l.forbids(classifyCycle(cycle, kindsOf(cycle))) }
	return rule
}
