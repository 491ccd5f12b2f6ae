package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// These constants are the indices of the isolation levels in the result of Levels.
const (
	readUncommitted = iota
	readCommitted
	consistentView
	serializable
	strictSerializable
)

// LevelResult is the outcome of checking one isolation level.
type LevelResult struct {
	// Level is the name of the isolation level.
	Level string
	// Status says whether the isolation level holds or is violated. It is Unknown if the search for
	// a valid order of the transactions reached its step limit.
	Status verdict.Status
	// Anomaly names the way in which the isolation level is violated, such as "G1a". It is ""
	// unless Status is Violated.
	Anomaly Anomaly
	// Counterexample holds the transactions that violate the isolation level. If they form a
	// dependency cycle, they are in cycle order.
	Counterexample History
	// Explanation describes how the isolation level is violated, or says why it could not be
	// decided.
	Explanation i18n.Message
}

// finding is an anomaly that was found in a history, with the transactions that show it.
type finding struct {
	Anomaly        Anomaly
	Counterexample History
	Explanation    i18n.Message
}

// checkTransactions checks a history of transactions on lists, registers or sets against all
// isolation levels. The overall status is that of the level that the options select, by default the
// strictest.
func checkTransactions(ctx context.Context, history History, model Model, options Options) (Result, error) {
	if err := validateTransactions(history); err != nil {
		return Result{}, err
	}
	if err := validateSet(history); model.Name == "set" && err != nil {
		return Result{}, err
	}
	t := newIsolationChecker(history, model, options.Clock)
	t.sessionOrder = options.SessionOrder
	result := Result{Levels: t.checkLevels(newBudget(ctx, options)), Exercised: t.numDependencies}
	at := slices.IndexFunc(result.Levels, func(v LevelResult) bool {
		return v.Level == cmp.Or(options.Level, result.Levels[strictSerializable].Level)
	})
	if at < 0 {
		return Result{}, fmt.Errorf("unknown level %q", options.Level)
	}
	reads := func(t Operation) bool {
		return t.Outcome == OK && slices.ContainsFunc(t.MicroOps, func(s MicroOp) bool { return s.Read })
	}
	if slices.ContainsFunc(history, reads) {
		result.Exercised = max(result.Exercised, 1) // Even a single read can be an anomaly.
	}
	asked := &result.Levels[at]
	result.Status, result.Counterexample, result.Explanation = asked.Status, asked.Counterexample, asked.Explanation
	return result, nil
}

// checkLevels returns the result for each isolation level. If a level holds, so do the weaker ones,
// and if it is violated, so are the stricter ones. The strictest level is checked before the
// intermediate ones, because most correct histories satisfy it.
func (t *isolationChecker) checkLevels(b *budget) []LevelResult {
	verdicts := make([]LevelResult, strictSerializable+1)
	for i, level := range ScenarioLevels() {
		verdicts[i].Level = level.Name
	}
	if t.sessionOrder {
		verdicts[strictSerializable].Level = SessionSerializable
	}
	settle := func(level int, found *finding) {
		if found != nil {
			for i := level; i < len(verdicts); i++ {
				verdicts[i] = LevelResult{verdicts[i].Level, verdict.Violated, found.Anomaly, found.Counterexample, found.Explanation}
			}
			return
		}
		for i := range verdicts[:level+1] {
			verdicts[i] = LevelResult{Level: verdicts[i].Level, Status: verdict.Holds}
		}
	}
	found := t.findImpossibleRead()
	if found == nil {
		_, found = t.buildAcyclicGraph(t.committedTxns(false), ww)
	}
	if settle(readUncommitted, found); found != nil {
		return verdicts
	}
	found = t.findDirtyRead()
	committed := t.committedTxns(true)
	var g *dependencyGraph
	if found == nil {
		g, found = t.buildAcyclicGraph(committed, ww|wr)
	}
	if settle(readCommitted, found); found != nil {
		return verdicts
	}
	for i := range g.out {
		t.numDependencies += len(g.out[i])
	}
	for _, level := range []int{strictSerializable, consistentView, serializable} {
		if verdicts[level].Status != "" {
			continue
		}
		b.remaining = b.limit
		status, found := g.checkLevel(level, committed, verdicts[strictSerializable].Counterexample, b)
		if status == verdict.Unknown {
			verdicts[level].Status, verdicts[level].Explanation = verdict.Unknown, b.explainUnknown()
			continue
		}
		settle(level, found)
	}
	return verdicts
}

// buildAcyclicGraph builds the dependency graph of the committed transactions, and checks it for
// cycles. committed[i] says whether t.txns[i] committed. Only dependencies of the given kinds count
// toward a cycle. The second result is nil if all is well. It describes an anomaly if there is a
// cycle, or if the reads contradict each other.
func (t *isolationChecker) buildAcyclicGraph(committed []bool, kinds dependencyKind) (*dependencyGraph, *finding) {
	orders, found := t.versionOrders(committed)
	if found != nil {
		return nil, found
	}
	g := t.buildGraph(orders)
	return g, g.findCycle(kinds)
}

// validateTransactions returns an error if a transaction has a duplicate ID or an invalid outcome,
// or if a value is written to the same key twice.
func validateTransactions(history History) error {
	if err := history.validateEach("transaction", (*Operation).validateOutcome); err != nil {
		return err
	}
	written := map[element]int{}
	for i := range history {
		t := &history[i]
		for _, step := range t.MicroOps {
			if step.Read {
				continue
			}
			e := element{step.Key, step.In}
			if other, twice := written[e]; twice {
				where := ""
				if step.Key != "" {
					where = "to " + quoteKey(step.Key) + " "
				}
				return fmt.Errorf("transaction %d: %q is written %sagain, after transaction %d; each value must be unique", t.ID, step.In, where, other)
			}
			written[e] = t.ID
		}
	}
	return nil
}

// element identifies one write by its key and the value that was written or appended.
type element struct{ key, text string }

// txnName returns the short name, such as "T7", of the i-th transaction of the history being
// checked.
func (t *isolationChecker) txnName(i int) string { return fmt.Sprintf("T%d", t.txns[i].ID) }

// describeTxn names transaction i together with its client, as in "T7 (client 2)".
func (t *isolationChecker) describeTxn(i int) i18n.Message {
	return i18n.New("history.txn", "Name", t.txnName(i), "Client", clientName(&t.txns[i]))
}

// describeRead returns a clause such as "transaction T7 (client 2) read x = [1 2]".
func (t *isolationChecker) describeRead(r txnRead) i18n.Message {
	return i18n.New("history.txn-read", "Txn", t.describeTxn(r.txn), "Result", t.model.describeRead(r.Key, r.Out))
}

// newFinding builds the report of an isolation anomaly. txns gives the transactions involved, by
// their positions in the history being checked. The report's explanation is the anomaly's name,
// followed by the text in detail.
func (t *isolationChecker) newFinding(anomaly Anomaly, detail i18n.Message, txns ...int) *finding {
	heading := string(anomaly)
	if strings.HasSuffix(heading, realtimeSuffix) || strings.HasSuffix(heading, processSuffix) {
		heading = "ordered-cycle"
	}
	explanation := i18n.New("history.anomaly."+heading, "Name", anomaly, "Detail", detail)
	found := &finding{Anomaly: anomaly, Explanation: withDistinctTimes(explanation)}
	for _, i := range txns {
		found.Counterexample = append(found.Counterexample, t.txns[i])
	}
	return found
}
