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

// Isolation levels are defined as by Adya ("Weak consistency", 1999), and inferred from the
// clients' observations as by Elle (Kingsbury and Alvaro, "Elle: inferring isolation anomalies from
// experimental observations", VLDB 2020). Each value is written only once, so a read reveals whose
// write it saw, and a read of a list also reveals the order of the writes. That yields dependencies
// between transactions. A cycle of dependencies is an anomaly, and the kinds of its edges say which
// one. Where the reads leave the order of versions open, a level is violated if every order leads
// to an anomaly that the level forbids.

// Anomaly is the name that Adya or Elle gives to a violation of isolation: "garbage-read",
// "duplicate-elements", "incompatible-order", "internal", "G0", "G1a", "G1b", "future-read", "G1c",
// "lost-update", "G-single", "G-nonadjacent" or "G2-item". The name of a cycle ends in "-realtime"
// or "-process" if the cycle depends on real-time order or on session order.
type Anomaly string

// The violations of transaction isolation that the checker detects, from the most severe to the
// least.
const (
	// garbageRead means that a read returned a value that no transaction wrote.
	garbageRead Anomaly = "garbage-read"
	// duplicateElements means that a read returned an element twice.
	duplicateElements Anomaly = "duplicate-elements"
	// incompatibleOrder means that no single order of a list's elements explains all reads of it.
	incompatibleOrder Anomaly = "incompatible-order"
	// internalInconsistency means that a transaction did not see its own latest write.
	internalInconsistency Anomaly = "internal"
	// g0 (dirty write) is a cycle of write-write dependencies.
	g0 Anomaly = "G0"
	// g1a (aborted read) means that a read returned a write of an aborted transaction.
	g1a Anomaly = "G1a"
	// g1b (intermediate read) means that a read returned a value that its writer later overwrote in
	// the same transaction.
	g1b Anomaly = "G1b"
	// futureRead means that a transaction read a value that it wrote only later.
	futureRead Anomaly = "future-read"
	// g1c (circular information flow) is a cycle of write-write and write-read dependencies.
	g1c Anomaly = "G1c"
	// lostUpdate means that two transactions read the same version of a key and both replaced it.
	lostUpdate Anomaly = "lost-update"
	// gSingle (read skew) is a cycle with exactly one anti-dependency.
	gSingle Anomaly = "G-single"
	// gNonadjacent (such as a long fork) is a cycle with several anti-dependencies, no two of which
	// are adjacent. Snapshot isolation forbids it.
	gNonadjacent Anomaly = "G-nonadjacent"
	// g2Item (such as write skew) is any other cycle with several anti-dependencies. Histories have
	// no predicate reads, so Adya's G2 and G2-item coincide.
	g2Item Anomaly = "G2-item"
)

// These suffixes are added to the name of an isolation anomaly if its dependency cycle needs
// real-time order or session order.
const (
	realtimeSuffix = "-realtime"
	processSuffix  = "-process"
)

// SessionSerializable names the isolation level that replaces strict serializability if
// Options.SessionOrder is set. It requires a serial order that keeps the order of each session
// (Daudjee and Salem, "Lazy database replication with ordering guarantees", ICDE 2004).
const SessionSerializable = "strong-session-serializable"

// Level is an isolation level, defined by the anomalies that it forbids.
type Level struct {
	// Name is the level's name in Elle, such as "read-committed".
	Name string
	// Forbids lists all anomalies that violate the level, including those of weaker levels.
	Forbids []Anomaly
}

// Levels returns the isolation levels from the weakest to the strictest: read-uncommitted,
// read-committed, consistent-view, serializable and strict-serializable. They are Adya's PL-1,
// PL-2, PL-2+, PL-3 and PL-SS. Without predicate reads, repeatable read (PL-2.99) equals
// serializable.
func Levels() []Level {
	cycles := []Anomaly{g0, g1c, gSingle, gNonadjacent, g2Item}
	for i := range cycles {
		cycles[i] += realtimeSuffix
	}
	var forbids []Anomaly
	var levels []Level
	for _, next := range []Level{
		{"read-uncommitted", []Anomaly{garbageRead, duplicateElements, incompatibleOrder, internalInconsistency, g0}},
		{"read-committed", []Anomaly{g1a, g1b, futureRead, g1c}},
		{"consistent-view", []Anomaly{lostUpdate, gSingle}},
		{"serializable", []Anomaly{gNonadjacent, g2Item}},
		{"strict-serializable", cycles},
	} {
		forbids = append(slices.Clip(forbids), next.Forbids...)
		levels = append(levels, Level{next.Name, forbids})
	}
	return levels
}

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
	for i, level := range Levels() {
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
