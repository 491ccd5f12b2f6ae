package labcmd

import (
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/explain"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
	"quorumlab/tui/command/internal/cli"
)

// checkReport is the result of running the model checker. `check --json` prints it as it is, and
// the text output is made from it.
type checkReport struct {
	Schema     int               `json:"schema"`
	Model      string            `json:"model"`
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
	// POR is true if partial-order reduction was on.
	POR bool `json:"por"`
	// PORMethod is "persistent", "sleep" or "both".
	PORMethod string `json:"por_method,omitempty"`
	// PORIneffective says why partial-order reduction prunes nothing in this model, if that is so.
	PORIneffective i18n.Message `json:"por_ineffective,omitzero"`
	// Search is "breadth", "depth" or "walk".
	Search string `json:"search"`
	// Walk is the scheduler of the random walks.
	Walk     string              `json:"walk,omitempty"`
	Complete bool                `json:"complete"`
	Seed     uint64              `json:"seed"`
	Verdicts []checkVerdict      `json:"verdicts"`
	Coverage []explain.KindCount `json:"coverage"`
	Branches []explain.Branch    `json:"branches,omitempty"`
	// Simulated names the properties that were checked by simulating the rest of the scenario.
	Simulated []string `json:"checked_by_simulation,omitempty"`
	// OmittedFaults describes the faults of the scenario that the search did not inject.
	OmittedFaults []i18n.Message `json:"omitted_faults,omitempty"`
	// Unchecked lists the scenario's expectations that the model checker cannot check, with reasons.
	Unchecked []spec.Unchecked `json:"not_checked,omitempty"`
	// Unexplored lists the kinds of event and the message types that never occurred in the search.
	Unexplored []checkGap `json:"unexplored,omitempty"`
	// NeverTaken names the kinds of step, and the cases in the protocol, that never occurred.
	NeverTaken []string `json:"never_taken"`
	// scenarioVerdicts compares the findings with the scenario's expectations, in the order of
	// Verdicts. It is nil if the model is not from a scenario.
	scenarioVerdicts []verdict.Verdict
}

// checkVerdict is the model checker's result for one property.
type checkVerdict struct {
	Property  string       `json:"property"`
	Statement i18n.Message `json:"statement,omitzero"`
	// Kind is "always", "sometimes" or "eventually".
	Kind   string         `json:"kind"`
	Status verdict.Status `json:"status"`
	// Length is the number of steps in Run.
	Length int `json:"length,omitempty"`
	// Loop is the step after which the remaining steps of Run repeat forever. It is nil if Run ends.
	Loop *int `json:"loop,omitempty"`
	// Detail explains the violation, or says why the property was not exercised.
	Detail i18n.Message `json:"detail,omitzero"`
	// Run is the path to the state that violates or reaches the property.
	Run []explain.Step `json:"run,omitempty"`
	// Outline holds the events of Run that matter to the property.
	Outline []outlineEntry `json:"outline,omitempty"`
	// Stack holds the calls that led to the panic of a node, innermost first.
	Stack []sim.StackFrame `json:"stack,omitempty"`
}

// outlineEntry is one event in the summary of a counterexample.
type outlineEntry struct {
	Step int          `json:"step"`
	Text i18n.Message `json:"text"`
}

// checkGap describes a kind of event, such as a crash or a message type, that never occurred in a
// model-checking search, so that the result says nothing about it.
type checkGap struct {
	Kind string       `json:"kind"`
	Text i18n.Message `json:"text"`
	// Setting is the argument for --set that would include the event, if one is known.
	Setting string `json:"setting,omitempty"`
}

// propertyKinds gives the name that the JSON output uses for each kind of property: invariant,
// reachability goal and liveness.
var propertyKinds = [...]string{explore.Always: "always", explore.Sometimes: "sometimes", explore.Eventually: "eventually"}

// newReport converts the result of a finished model-checking search into the report that the
// command `check` prints.
func (c *modelCheck) newReport(r *explore.Result) *checkReport {
	report := &checkReport{
		Schema: 1, Model: c.name, Parameters: c.values, Result: r, Seconds: r.Elapsed.Seconds(),
		PerSecond: float64(r.Generated) / max(r.Elapsed.Seconds(), 1e-9),
		Workers:   c.flags.Workers, Mutant: c.flags.mutant, Symmetry: c.flags.Symmetry, POR: c.flags.por != "", PORMethod: c.flags.por,
		Search: "breadth", Walk: c.flags.scheduler, Complete: r.IsComplete(), Seed: c.flags.Seed, Verdicts: []checkVerdict{},
	}
	if r.Distinct > 0 { // Random walks store no states.
		report.BytesPerState = float64(r.Bytes) / float64(r.Distinct)
	}
	switch {
	case c.flags.scheduler != "":
		report.Search = "walk"
	case c.flags.dfs:
		report.Search = "depth"
	}
	if model, ok := c.model.(*nodes.Model); ok {
		report.Bounds = model.Bounds()
		for _, gap := range model.Unexplored(r) {
			report.Unexplored = append(report.Unexplored, checkGap{gap.Kind, gap.Text, runner.SettingToInclude(gap, c.values)})
		}
	}
	if model, ok := c.model.(explore.Irreducible); ok && report.POR {
		report.PORIneffective = model.WhyIrreducible()
	}
	for _, f := range r.Findings {
		report.Verdicts = append(report.Verdicts, c.describeFinding(f))
		if f.Property.CheckedOnSuffixes {
			report.Simulated = append(report.Simulated, f.Property.Name)
		}
	}
	if c.run != nil {
		report.OmittedFaults = runner.UnexploredFaults(c.run, c.values["from"])
		report.Unchecked = runner.UncheckedByExploration(*c.run)
		report.scenarioVerdicts = c.lab.CheckFindings(c.run, r.Findings)
	}
	for i, v := range report.scenarioVerdicts { // For a scenario, the checker has the last word on each status.
		if i >= len(r.Findings) {
			report.Verdicts = append(report.Verdicts, checkVerdict{Property: v.Property, Kind: propertyKinds[explore.Always], Detail: v.Detail})
		}
		report.Verdicts[i].Status = v.Status
	}
	report.Coverage, report.Branches, report.NeverTaken = explain.Coverage(r, c.model)
	return report
}

// describeFinding converts the model checker's result for one property into its form for output,
// with the steps of the counterexample and an explanation.
func (c *modelCheck) describeFinding(f explore.Finding) checkVerdict {
	v := checkVerdict{Property: f.Property.Name, Statement: f.Property.Statement, Kind: propertyKinds[f.Property.Expectation], Status: f.Verdict}
	cluster, isCluster := c.model.(*nodes.Model)
	if isCluster && f.Verdict == verdict.Vacuous {
		v.Detail = cluster.WhyVacuous(f.Property.Name)
	}
	if f.Path == nil {
		return v
	}
	v.Run = explain.Path(c.model, f.Path)
	v.Length = len(v.Run)
	if isCluster && f.Verdict == verdict.Violated {
		v.Detail = cluster.DescribeViolation(f.Path, f.Property.Name)
		for _, line := range cluster.Outline(f.Path, f.Property.Name) {
			v.Outline = append(v.Outline, outlineEntry{line.Step, line.Text})
		}
		if failure := cluster.Failure(f.Path); failure != nil && f.Property.Name == property.NoFailure {
			v.Stack = failure.Stack
		}
	}
	if f.Path.Loop > 0 {
		v.Loop = new(f.Path.Loop - 1)
	}
	return v
}

// exitCode returns the process exit code for the model checker's report. Checking a scenario is
// inconclusive if the search could not inject one of the scenario's faults.
func (r *checkReport) exitCode() int {
	if r.scenarioVerdicts != nil {
		code := exitCodeOf(&runner.Report{Verdicts: r.scenarioVerdicts})
		if code == cli.ExitOK && len(r.OmittedFaults) > 0 {
			return cli.ExitInconclusive
		}
		return code
	}
	switch {
	case r.HasFailure():
		return cli.ExitViolated
	case !r.Complete:
		return cli.ExitInconclusive
	}
	return cli.ExitOK
}
