package labcmd

import (
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// checkReport is the result of running the model checker. `check --json` prints it as it is, and
// the text output is made from it.
type checkReport struct {
	Schema int    `json:"schema"`
	Model  string `json:"model"`
	// Run is the name of the model, if it is one of a protocol's small models.
	Run        string            `json:"run,omitempty"`
	Parameters map[string]string `json:"parameters"`
	// Bounds describes which runs of a protocol were explored.
	Bounds []i18n.Message `json:"bounds,omitempty"`
	*explore.Result
	Seconds       float64 `json:"seconds"`
	PerSecond     float64 `json:"generated_per_second"`
	BytesPerState float64 `json:"bytes_per_state"`
	Workers       int     `json:"workers"`
	Mutant        string  `json:"mutant,omitempty"`
	Symmetry      bool    `json:"symmetry"`
	// Search is "breadth" or "walk".
	Search string `json:"search"`
	// Walk is the scheduler of the random walks.
	Walk       string                     `json:"walk,omitempty"`
	Complete   bool                       `json:"complete"`
	Seed       uint64                     `json:"seed"`
	Properties []scenarios.PropertyResult `json:"verdicts"`
	Coverage   []explore.KindCount        `json:"coverage"`
	Branches   []explore.Branch           `json:"branches,omitempty"`
	// Simulated names the properties that were checked by simulating the rest of the scenario.
	Simulated []string `json:"checked_by_simulation,omitempty"`
	// MissedSituations lists what the model exists for, but what never occurred.
	MissedSituations []string `json:"missed_situations,omitempty"`
	// OmittedFaults describes the faults of the scenario that the search did not inject.
	OmittedFaults []i18n.Message `json:"omitted_faults,omitempty"`
	// Growth says what the other searches have covered, if the protocol declares no bounds.
	Growth *scenarios.Growth `json:"growth,omitempty"`
	// Unchecked lists the expectations or promises that the model checker cannot check, with reasons.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
	// Unexplored lists the kinds of event and the message types that never occurred in the search.
	Unexplored []checkGap `json:"unexplored,omitempty"`
	// NeverTaken names the kinds of step, and the cases in the protocol, that never occurred.
	NeverTaken []string `json:"never_taken"`
}

// checkGap describes a kind of event, such as a crash or a message type, that never occurred in a
// model-checking search, so that the result says nothing about it.
type checkGap struct {
	Kind string       `json:"kind"`
	Text i18n.Message `json:"text"`
	// Setting is the argument for --set that would include the event, if one is known.
	Setting string `json:"setting,omitempty"`
}

// newCheckGaps adds to each gap the change of the given settings that would close it.
func newCheckGaps(gaps []nodes.Gap, settings explore.Values) (converted []checkGap) {
	for _, gap := range gaps {
		converted = append(converted, checkGap{gap.Kind, gap.Text, runner.SettingToInclude(gap, settings)})
	}
	return converted
}

// newCheckReport converts the model checker's result into the form that the command `check` prints.
func newCheckReport(result *scenarios.CheckResult, flags checkFlags) *checkReport {
	r := result.Search
	report := &checkReport{
		Schema: 1, Model: result.Name, Parameters: result.Settings, Bounds: result.Bounds, Result: r,
		Seconds: r.Elapsed.Seconds(), PerSecond: float64(r.Generated) / max(r.Elapsed.Seconds(), 1e-9),
		Workers: result.Workers, Mutant: result.Mutant, Symmetry: flags.Symmetry,
		Search: "breadth", Walk: string(result.Scheduler), Complete: r.IsComplete(), Seed: flags.Seed,
		Properties: append([]scenarios.PropertyResult{}, result.Properties...),
		Simulated:  result.Simulated, OmittedFaults: result.OmittedFaults, Unchecked: result.Unchecked,
		MissedSituations: result.MissedSituations, Growth: result.Growth,
	}
	if r.Distinct > 0 { // Random walks store no states.
		report.BytesPerState = float64(r.Bytes) / float64(r.Distinct)
	}
	if result.Scheduler != "" {
		report.Search = "walk"
	}
	report.Unexplored = newCheckGaps(result.Unexplored, result.Settings)
	report.Coverage, report.Branches, report.NeverTaken = explore.Coverage(r, result.Model)
	return report
}

// smallModelsReport is the result of exploring the small models of a protocol. `check PROTOCOL --json`
// prints it as it is.
type smallModelsReport struct {
	Schema int    `json:"schema"`
	Model  string `json:"model"`
	scenarios.CombinedCheck
	// Unexplored lists the timers and the kinds of event that occurred in none of the models.
	Unexplored []checkGap `json:"unexplored,omitempty"`
	// Models holds the result of each model that was explored.
	Models []*checkReport `json:"models"`

	gaps nodes.CommonGaps
}

// add merges the result of the model with the given name into r, and returns that model's own report.
func (r *smallModelsReport) add(name string, result *scenarios.CheckResult, flags checkFlags) *checkReport {
	model := newCheckReport(result, flags)
	model.Run = name
	r.Schema, r.Model = model.Schema, model.Model
	r.Add(result)
	r.Models = append(r.Models, model)
	if cluster, ok := result.Model.(*nodes.Model); ok {
		r.gaps.Add(cluster, result.Search)
		r.Unexplored = newCheckGaps(r.gaps.List(), result.Settings)
	}
	return model
}
