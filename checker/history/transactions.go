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

// Isolation is judged as Adya defines it (Weak consistency, 1999) and Elle infers it from
// what clients saw (Kingsbury and Alvaro: Elle: inferring isolation anomalies from
// experimental observations, VLDB 2020). Each value is written once, so a read reveals
// whose write it saw; a list also reveals the order of its writes. This determines which
// transactions precede which, and a cycle is an anomaly: the dependencies it needs show how
// severe it is. Where reads leave the order of versions open, a level is violated if every
// order leads to an anomaly that it forbids.

// Anomaly is a way in which transactions are not isolated, by the name that Adya or
// Elle gave it.
type Anomaly string

// The anomalies. Those with cycles have variants that also need real time or each client's
// own order: their names end with "-realtime" or "-process".
const (
	// garbageRead: a read returned what nobody wrote.
	garbageRead Anomaly = "garbage-read"
	// duplicateElements: a read returned an element twice.
	duplicateElements Anomaly = "duplicate-elements"
	// incompatibleOrder: no order of the elements explains all reads of a list.
	incompatibleOrder Anomaly = "incompatible-order"
	// internalInconsistency: a transaction does not see its own last write.
	internalInconsistency Anomaly = "internal"
	// g0: transactions overwrite each other's changes in different orders (dirty write).
	g0 Anomaly = "G0"
	// g1a: a read returned what an aborted transaction wrote.
	g1a Anomaly = "G1a"
	// g1b: a read returned a value that its writer later overwrote.
	g1b Anomaly = "G1b"
	// futureRead: a transaction read what it wrote only later.
	futureRead Anomaly = "future-read"
	// g1c: information flows in a cycle.
	g1c Anomaly = "G1c"
	// lostUpdate: two transactions read the same version, and both replaced it.
	lostUpdate Anomaly = "lost-update"
	// gSingle: a transaction saw a part of what another one did (read skew).
	gSingle Anomaly = "G-single"
	// gNonadjacent: a cycle with several anti-dependencies, none next to another
	// one, which snapshot isolation forbids (long fork).
	gNonadjacent Anomaly = "G-nonadjacent"
	// g2Item: any other cycle with several anti-dependencies (write skew). There are no
	// predicates here, so that it is Adya's g2Item-item.
	g2Item Anomaly = "G2-item"
)

// The suffixes of an anomaly's name if it needs real time or session order.
const (
	realtimeSuffix = "-realtime"
	processSuffix  = "-process"
)

// SessionSerializable takes the place of the strictest level where no time can be trusted: the
// transactions of each client count in their order (Daudjee and Salem: Lazy database
// replication with ordering guarantees, ICDE 2004).
const SessionSerializable = "strong-session-serializable"

// Level is an isolation level: the anomalies that it forbids.
type Level struct {
	Name    string
	Forbids []Anomaly
}

// Levels lists the levels, each of which forbids what those before it do. They are
// Adya's PL-1, PL-2, PL-2+, PL-3 (with PL-2.99, repeatable read, as there are no
// predicates) and PL-SS.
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

// places of the levels in Levels
const (
	readUncommitted = iota
	readCommitted
	consistentView
	serializable
	strictSerializable
)

// LevelResult is the verdict on one level.
type LevelResult struct {
	Level  string
	Status verdict.Status
	// FoundAnomaly is what violates the level. If the verdict is Unknown, it holds only the
	// explanation why.
	FoundAnomaly
}

// FoundAnomaly is an anomaly with its evidence.
type FoundAnomaly struct {
	Anomaly Anomaly
	// Counterexample holds the transactions involved, in cycle order for a cycle.
	Counterexample History
	Explanation    i18n.Message
}

// checkTransactions is Check for the models append, rw-register and set.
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
		result.Exercised = max(result.Exercised, 1) // a read may be wrong by itself
	}
	asked := &result.Levels[at]
	result.Status, result.Counterexample, result.Explanation = asked.Status, asked.Counterexample, asked.Explanation
	return result, nil
}

// checkLevels returns the verdict on each level. If a level holds, so do those before it; if it
// is violated, so are those after it. The strictest is checked early, because most good
// histories satisfy it.
func (t *isolationChecker) checkLevels(b *budget) []LevelResult {
	verdicts := make([]LevelResult, strictSerializable+1)
	for i, level := range Levels() {
		verdicts[i].Level = level.Name
	}
	if t.sessionOrder {
		verdicts[strictSerializable].Level = SessionSerializable
	}
	settle := func(level int, found *FoundAnomaly) {
		if found != nil {
			for i := level; i < len(verdicts); i++ {
				verdicts[i].Status, verdicts[i].FoundAnomaly = verdict.Violated, *found
			}
			return
		}
		for i := range verdicts[:level+1] {
			verdicts[i].Status, verdicts[i].FoundAnomaly = verdict.Holds, FoundAnomaly{}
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
			verdicts[level].Status, verdicts[level].Explanation = verdict.Unknown, i18n.Plain(verdicts[level].Level+": not decided"+b.why())
			continue
		}
		settle(level, found)
	}
	return verdicts
}

// buildAcyclicGraph returns the graph of the committed transactions, or why every such graph has a
// cycle of the given link kinds.
func (t *isolationChecker) buildAcyclicGraph(committed []bool, kinds dependencyKind) (*dependencyGraph, *FoundAnomaly) {
	orders, found := t.versionOrders(committed)
	if found != nil {
		return nil, found
	}
	g := t.buildGraph(orders)
	return g, g.findCycle(kinds)
}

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
					where = "to " + nameOfKey(step.Key) + " "
				}
				return fmt.Errorf("transaction %d: %q is written %sagain, after transaction %d; each value has to be new", t.ID, step.In, where, other)
			}
			written[e] = t.ID
		}
	}
	return nil
}

// element is a value that was written to a key.
type element struct{ key, text string }

// who names a transaction.
func (t *isolationChecker) who(i int) string {
	return fmt.Sprintf("transaction %d of %s", t.txns[i].ID, clientOf(&t.txns[i]))
}

// told says what a read returned, in the words of the model.
func (m Model) told(key string, list []string) string {
	return fmt.Sprintf("%s = [%s]", m.nameOf(key), strings.Join(list, " "))
}
