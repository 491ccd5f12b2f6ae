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
)

// maxCausalOperations is the length of the longest history that is checked for causal consistency, which takes minutes
// for one four times as long. Beyond it, that model holds if the history is linearizable, and is otherwise unknown.
const maxCausalOperations = 5000

// shownLevels names the isolation levels for which a table has room: Adya's PL-1, PL-2, PL-2+, PL-3 and PL-SS.
var shownLevels = []string{"read-uncommitted", "read-committed", "consistent-view", "serializable", history.StrictSerializable}

// modelHierarchy returns the consistency models, strongest first. If withIsolation is true, the
// isolation levels follow, also strongest first.
func modelHierarchy(withIsolation bool) []Model {
	models := []Model{{Name: property.Linearizable}, {Name: property.Sequential}, {Name: property.Causal, StickyAvailable: true}}
	for _, guarantee := range history.Guarantees() {
		models = append(models, Model{Name: string(guarantee), StickyAvailable: true})
	}
	models = append(models, Model{Name: property.Eventual, StickyAvailable: true})
	if withIsolation {
		for _, level := range slices.Backward(shownLevels) {
			models = append(models, Model{Name: level, StickyAvailable: level == "read-uncommitted" || level == "read-committed"})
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
	h.Search.MaxSteps, h.MaxSequentialSteps = maxLinearizableSteps, maxSequentialSteps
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
