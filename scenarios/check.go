package scenarios

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"runtime"
	"slices"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// CheckOptions says which of a scenario's runs to model-check, and within which bounds.
type CheckOptions struct {
	// Run is the name of the run to check. If it is empty, the first run is checked.
	Run string
	// Mutant, if not empty, is the name of a known bug to plant in all nodes.
	Mutant string
	// Settings overrides the search bounds in the scenario file's section `check`. An entry such as
	// "crashes": "1" allows at most one crash.
	Settings map[string]string
	// Search sets the number of workers and the limits on states and memory. The zero value
	// uses all processors and has no limits.
	Search explore.Options
}

// CheckResult holds the outcome of model-checking one run of a scenario.
type CheckResult struct {
	// Verdicts says for each property whether it holds, and whether the scenario expected that
	// result.
	Verdicts []verdict.Verdict
	// Bounds describes the runs that were explored. The verdicts hold only within these bounds.
	Bounds []i18n.Message
	// Unexplored lists the kinds of event and the message types that never occurred in the search.
	Unexplored []nodes.Gap
	// OmittedFaults describes the faults that the scenario schedules but the model checker did not
	// inject.
	OmittedFaults []i18n.Message
	// Search holds the number of states, and the shortest path for each violated property.
	Search *explore.Result
	// Model is the model that was checked. It can describe and replay the counterexamples in
	// Search.
	Model *nodes.Model
}

// Check model-checks one run of a scenario. It first simulates the run with seed 1 up to a start
// time, which is options.Settings["from"] or by default just before the first fault. From that
// state it explores every order of events, and lets the later faults happen at any time and at any
// node.
//
// A violated property is not an error. Check returns an error if an option is invalid, if the model
// checker cannot represent the state at the start time, or if ctx ends.
func (l *Lab) Check(ctx context.Context, scenario *Scenario, options CheckOptions) (*CheckResult, error) {
	at := slices.IndexFunc(scenario.Runs, func(run spec.Run) bool { return options.Run == "" || run.Name == options.Run })
	if at < 0 {
		return nil, fmt.Errorf("the scenario %s has no run %q", scenario.Name, options.Run)
	}
	run := scenario.Runs[at]
	if from, ok := options.Settings["from"]; ok { // The default budgets depend on the start.
		run.Check = map[string]string{}
		maps.Copy(run.Check, scenario.Runs[at].Check)
		run.Check["from"] = from
	}
	entry, err := l.ScenarioModel(scenario, &run, options.Mutant)
	if err != nil {
		return nil, err
	}
	model, values, err := entry.Build(options.Settings)
	if err != nil {
		return nil, err
	}
	options.Search.Workers = cmp.Or(options.Search.Workers, runtime.GOMAXPROCS(0))
	search, err := explore.Run(ctx, model, options.Search)
	if err = cmp.Or(err, ctx.Err()); err != nil {
		return nil, err
	}
	cluster := model.(*nodes.Model)
	return &CheckResult{
		Verdicts: l.CheckFindings(&run, search.Findings), Bounds: cluster.Bounds(), Unexplored: cluster.Unexplored(search),
		OmittedFaults: runner.UnexploredFaults(&run, values["from"]), Search: search, Model: cluster,
	}, runner.ReplayFindings(model, search)
}
