// Package applications is the kit of what uses ZooKeeper or a store: the recipes, such as locks and job schedulers, the
// fuzzers, and the model of ZooKeeper that checks their requests.
package applications

import (
	"cmp"
	"slices"

	"quorumlab/checker/property"
	"quorumlab/checker/zkmodel"
	"quorumlab/protocols"
	"quorumlab/protocols/recipes"
	"quorumlab/protocols/support/registry"
	"quorumlab/protocols/zookeeper/fuzzer"
	"quorumlab/scenarios/internal/plan"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// Kit returns the applications, with their mutants, monitors and generated runs.
func Kit() runner.Kit {
	a := &runner.Applications{
		Names: recipes.Names(), Properties: []string{property.ZooKeeperModel}, Types: recipes.Types(),
		Add: recipes.WithApplications, Standalone: []protocols.Protocol{recipes.Databases()}, Users: map[string]int{"lock": 2}, NewMeter: newMeter, Actions: fuzzerActions,
	}
	for _, recipe := range recipes.All() {
		a.Invariants = append(a.Invariants, recipe.Invariants...)
	}
	for _, invariant := range a.Invariants {
		a.Properties = append(a.Properties, invariant.Name)
	}
	return runner.Kit{
		Catalog: registry.Catalog{OtherMutants: recipes.Mutants(), OtherTypes: a.Types}, Applications: a,
		Monitors: zkmodel.Monitors(), Outliners: []plan.Outliner{{Draw: drawRecipeRun}},
	}
}

func fuzzerActions(w *sim.World) (count int, selecting func([]int) map[string]string) {
	var actions fuzzer.Selection
	for i := range w.Nodes {
		if client, ok := protocols.As[*fuzzer.Client](w.Nodes[i].Node); ok {
			actions = append(actions, client.Taken()...)
		}
	}
	slices.SortStableFunc(actions, func(a, b fuzzer.Action) int { return cmp.Compare(a.Number, b.Number) })
	return len(actions), func(indexes []int) map[string]string {
		var kept fuzzer.Selection
		for _, i := range indexes {
			kept = append(kept, actions[i])
		}
		return map[string]string{fuzzer.ActionsParameter: kept.String()}
	}
}
