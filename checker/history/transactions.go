package history

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/verdict"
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
	// Garbage: a read returned what nobody wrote.
	Garbage Anomaly = "garbage-read"
	// Duplicate: a read returned an element twice.
	Duplicate Anomaly = "duplicate-elements"
	// Incompatible: no order of the elements explains all reads of a list.
	Incompatible Anomaly = "incompatible-order"
	// Internal: a transaction does not see its own last write.
	Internal Anomaly = "internal"
	// G0: transactions overwrite each other's changes in different orders (dirty write).
	G0 Anomaly = "G0"
	// G1a: a read returned what an aborted transaction wrote.
	G1a Anomaly = "G1a"
	// G1b: a read returned a value that its writer later overwrote.
	G1b Anomaly = "G1b"
	// FutureRead: a transaction read what it wrote only later.
	FutureRead Anomaly = "future-read"
	// G1c: information flows in a cycle.
	G1c Anomaly = "G1c"
	// LostUpdate: two transactions read the same version, and both replaced it.
	LostUpdate Anomaly = "lost-update"
	// GSingle: a transaction saw a part of what another one did (read skew).
	GSingle Anomaly = "G-single"
	// GNonadjacent: a cycle with several anti-dependencies, none next to another
	// one, which snapshot isolation forbids (long fork).
	GNonadjacent Anomaly = "G-nonadjacent"
	// G2: any other cycle with several anti-dependencies (write skew). There are no
	// predicates here, so that it is Adya's G2-item.
	G2 Anomaly = "G2-item"
)

// The suffixes of an anomaly's name if it needs real time or session order.
const (
	realtime = "-realtime"
	process  = "-process"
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
	cycles := []Anomaly{G0, G1c, GSingle, GNonadjacent, G2}
	for i := range cycles {
		cycles[i] += realtime
	}
	var forbids []Anomaly
	var levels []Level
	for _, next := range []Level{
		{"read-uncommitted", []Anomaly{Garbage, Duplicate, Incompatible, Internal, G0}},
		{"read-committed", []Anomaly{G1a, G1b, FutureRead, G1c}},
		{"consistent-view", []Anomaly{LostUpdate, GSingle}},
		{"serializable", []Anomaly{GNonadjacent, G2}},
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

// LevelVerdict is the verdict on one level.
type LevelVerdict struct {
	Level   string
	Verdict verdict.Status
	// FoundAnomaly is what violates the level. If the verdict is Unknown, it holds only the
	// explanation why.
	FoundAnomaly
}

// FoundAnomaly is an anomaly with its evidence.
type FoundAnomaly struct {
	Anomaly Anomaly
	// Witness holds the transactions involved, in cycle order for a cycle.
	Witness     History
	Explanation string
}

// checkTransactions is Check for the models append, rw-register and set.
func checkTransactions(ctx context.Context, history History, model Model, options Options) (Result, error) {
	if err := validateTransactions(history); err != nil {
		return Result{}, err
	}
	if err := validateSet(history); model.Name == "set" && err != nil {
		return Result{}, err
	}
	t := newTransactions(history, model, options.Clock)
	t.sessions = options.Sessions
	result := Result{Levels: t.judge(newBudget(ctx, options)), Statements: t.links}
	at := slices.IndexFunc(result.Levels, func(v LevelVerdict) bool {
		return v.Level == cmp.Or(options.Level, result.Levels[strictSerializable].Level)
	})
	if at < 0 {
		return Result{}, fmt.Errorf("unknown level %q", options.Level)
	}
	reads := func(t Operation) bool {
		return t.Outcome == OK && slices.ContainsFunc(t.Steps, func(s Step) bool { return s.Read })
	}
	if slices.ContainsFunc(history, reads) {
		result.Statements = max(result.Statements, 1) // a read may be wrong by itself
	}
	asked := &result.Levels[at]
	result.Verdict, result.Witness, result.Explanation = asked.Verdict, asked.Witness, asked.Explanation
	return result, nil
}

// judge returns the verdict on each level. If a level holds, so do those before it; if it
// is violated, so are those after it. The strictest is checked early, because most good
// histories satisfy it.
func (t *transactions) judge(b *budget) []LevelVerdict {
	verdicts := make([]LevelVerdict, strictSerializable+1)
	for i, level := range Levels() {
		verdicts[i].Level = level.Name
	}
	if t.sessions {
		verdicts[strictSerializable].Level = SessionSerializable
	}
	settle := func(level int, found *FoundAnomaly) {
		if found != nil {
			for i := level; i < len(verdicts); i++ {
				verdicts[i].Verdict, verdicts[i].FoundAnomaly = verdict.Violated, *found
			}
			return
		}
		for i := range verdicts[:level+1] {
			verdicts[i].Verdict, verdicts[i].FoundAnomaly = verdict.Holds, FoundAnomaly{}
		}
	}
	found := t.impossible()
	if found == nil {
		_, found = t.graph(t.outcomes(false), ww)
	}
	if settle(readUncommitted, found); found != nil {
		return verdicts
	}
	found = t.uncommitted()
	committed := t.outcomes(true)
	var g *serialization
	if found == nil {
		g, found = t.graph(committed, ww|wr)
	}
	if settle(readCommitted, found); found != nil {
		return verdicts
	}
	for i := range g.out {
		t.links += len(g.out[i])
	}
	for _, level := range []int{strictSerializable, consistentView, serializable} {
		if verdicts[level].Verdict != "" {
			continue
		}
		b.left = b.all
		judged, found := g.judge(level, committed, verdicts[strictSerializable].Witness, b)
		if judged == verdict.Unknown {
			verdicts[level].Verdict, verdicts[level].Explanation = verdict.Unknown, verdicts[level].Level+": not decided"+b.why()
			continue
		}
		settle(level, found)
	}
	return verdicts
}

// graph returns the graph of the committed transactions, or why every such graph has a
// cycle of the given link kinds.
func (t *transactions) graph(committed []bool, kinds dependencyKind) (*serialization, *FoundAnomaly) {
	orders, found := t.orders(committed)
	if found != nil {
		return nil, found
	}
	g := t.serialize(orders)
	return g, g.cycle(kinds)
}

func validateTransactions(history History) error {
	if err := history.validate("transaction", (*Operation).validateOutcome); err != nil {
		return err
	}
	written := map[element]int{}
	for i := range history {
		t := &history[i]
		for _, step := range t.Steps {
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
func (t *transactions) who(i int) string {
	return fmt.Sprintf("transaction %d of %s", t.txns[i].ID, clientOf(&t.txns[i]))
}

// told says what a read returned, in the words of the model.
func (m Model) told(key string, list []string) string {
	return fmt.Sprintf("%s = [%s]", m.nameOf(key), strings.Join(list, " "))
}
