package reports

import (
	"cmp"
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

// Model is a consistency model or an isolation level against which a report checks each run.
type Model struct {
	// Name is the name of the property, such as "linearizable".
	Name string `json:"name"`
	// Statement defines the model in English.
	Statement string `json:"statement"`
	// StickyAvailable is true if every node can provide the model during any partition, as long as
	// each client stays with one node (Bailis et al., "Highly Available Transactions", VLDB 2013).
	StickyAvailable bool `json:"sticky_available"`
}

// These constants limit the number of steps in the search for a linearizable or a sequentially
// consistent order of a history's operations. A search that reaches its limit gives the verdict
// "unknown".
const (
	maxLinearizableSteps = 2_000_000
	maxSequentialSteps   = 30_000
	// The order of the commits proves a history of transfers right without a search, and a single transfer refutes a
	// design more clearly than thousands do.
	maxTransferSteps = 20_000
)

// maxCausalOperations is the length of the longest history that is checked for causal consistency, which takes minutes
// for one four times as long. Beyond it, that model holds if the history is linearizable, and is otherwise unknown.
const maxCausalOperations = 5000

// shownLevels names the isolation levels for which a table has room: Adya's PL-1, PL-2, PL-2+, PL-3 and PL-SS.
var shownLevels = []string{"read-uncommitted", readCommitted, "consistent-view", "serializable", history.StrictSerializable}

// readCommitted is the strongest of the levels that a target may name and that lets readers see half a transaction.
const readCommitted = "read-committed"

// isImplied reports whether every history that has the level of isolation stronger has level too.
func isImplied(level, stronger string) bool {
	return level == stronger || slices.ContainsFunc(history.Levels(), func(l history.Level) bool { return l.Name == stronger && slices.Contains(l.Implies, level) })
}

// modelsFor returns the models against which the runs of rows are checked.
func modelsFor(rows []Row) []Model {
	hasTransactions := false
	var targets []string
	for _, row := range rows {
		hasTransactions = hasTransactions || slices.ContainsFunc(row.Phases, func(p Phase) bool { return runner.HasTransactions(p.Run) })
		targets = append(targets, row.Phases[0].Run.Targets.Isolation)
	}
	return modelHierarchy(hasTransactions, targets...)
}

// modelHierarchy returns the consistency models, strongest first. If withIsolation is true, the
// shownLevels and the given ones follow, also strongest first.
func modelHierarchy(withIsolation bool, levels ...string) []Model {
	models := []Model{{Name: property.Linearizable}, {Name: property.Sequential}, {Name: property.Causal, StickyAvailable: true}}
	for _, guarantee := range history.Guarantees() {
		models = append(models, Model{Name: string(guarantee), StickyAvailable: true})
	}
	models = append(models, Model{Name: property.Eventual, StickyAvailable: true})
	for _, level := range slices.Backward(history.Levels()) {
		if withIsolation && slices.Contains(slices.Concat(shownLevels, levels), level.Name) {
			models = append(models, Model{Name: level.Name, StickyAvailable: isImplied(level.Name, readCommitted)})
		}
	}
	for i := range models {
		models[i].Statement = definitionOf(models[i].Name).Statement
	}
	return models
}

func definitionOf(model string) *invariant.Description {
	return find(property.All(), func(d *invariant.Description) bool { return d.Name == model })
}

// checkModels checks a history against each consistency model or isolation level, with a limit on
// the length of each search. It returns the results in the order of the models.
func checkModels(ctx context.Context, h checker.MixedHistory, models []Model) []checker.ModelResult {
	h.Search.MaxSteps, h.MaxSequentialSteps = cmp.Or(h.Search.MaxSteps, maxLinearizableSteps), maxSequentialSteps
	names := mapOf(models, func(m Model) string { return m.Name })
	causal := slices.Index(names, property.Causal)
	if causal < 0 || len(h.History) <= maxCausalOperations {
		return h.CheckModels(ctx, names...)
	}
	results := h.CheckModels(ctx, slices.Delete(names, causal, causal+1)...)
	implied := results[0]
	if implied.Status != verdict.Holds {
		implied = checker.ModelResult{Status: verdict.Unknown, Explanation: i18n.New("report.doubt.undecided")}
	}
	return slices.Insert(results, causal, implied)
}
