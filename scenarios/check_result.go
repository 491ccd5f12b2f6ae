package scenarios

import (
	"maps"
	"slices"
	"strings"

	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// CheckResult holds the outcome of model checking. The subject is either one run of a scenario, or
// a model selected by name. Such a model is a small cluster of one of the protocols, or a Go port
// of a published specification, such as one in TLA+.
type CheckResult struct {
	// Name is the name of the model or the scenario.
	Name string
	// Run is the scenario's run that was checked, or nil if there is no scenario.
	Run *spec.Run
	// Mutant is the name of the bug that was planted in all nodes, or "".
	Mutant string
	// Settings holds the values of all the model's parameters, including the defaults.
	Settings explore.Values
	// Properties holds the result for each property, with its counterexample. It begins with one
	// element for each of Search.Findings. Any further elements are expectations of the scenario that
	// the search could not decide.
	Properties []PropertyResult
	// Verdicts says for each element of Properties whether the scenario expected that result. It is
	// nil if there is no scenario.
	Verdicts []verdict.Verdict
	// Bounds describes the runs of a protocol that were explored. The results hold only within these
	// bounds. It is nil if the model is a published specification.
	Bounds []i18n.Message
	// Unexplored lists the kinds of event and the message types that never occurred in the search.
	Unexplored []nodes.Gap
	// MissedSituations lists those of CheckOptions.Situations that never occurred in a complete search.
	MissedSituations []string
	// OmittedFaults describes the faults of Run that the search did not inject, or those that CheckGrowing could not afford.
	OmittedFaults []i18n.Message
	// Growth says what the other searches of CheckGrowing have covered. It is nil for a single search.
	Growth *Growth
	// Unchecked lists the expectations of Run, or the promises of the protocol, that the model checker cannot check, with reasons.
	Unchecked []spec.Unchecked
	// Simulated names the properties that were checked by simulating the rest of the scenario from
	// explored states.
	Simulated []string
	// UnknownTimers lists the timers that the user allowed to fire (in the setting "fires") but
	// that no node set during the search. Their names are probably misspelled.
	UnknownTimers []string
	// Scheduler is that of the random walks if they took the place of an exhaustive search, or else "".
	Scheduler explore.Scheduler
	// Workers is the number of goroutines that an exhaustive search used.
	Workers int
	// Search holds the number of states, and the path to each violation.
	Search *explore.Result
	// Model is the model that was searched. Package checker/explore can describe its paths
	// and its coverage. It is a *nodes.Model unless it is a published specification.
	Model explore.Model
}

// PropertyResult is the model checker's result for one property.
type PropertyResult struct {
	// Property is the name of the property.
	Property string `json:"property"`
	// Statement says in words what the property demands.
	Statement i18n.Message `json:"statement,omitzero"`
	// Kind is "always" for an invariant, "sometimes" for a reachability goal, and "eventually" for a
	// liveness property.
	Kind string `json:"kind"`
	// IsOptional is true for one of a protocol's goals, which need not be reachable.
	IsOptional bool `json:"optional,omitempty"`
	// Status says whether the property holds.
	Status verdict.Status `json:"status"`
	// Length is the number of steps in the counterexample or example (the field Run).
	Length int `json:"length,omitempty"`
	// Loop is the step after which the remaining steps of Run repeat forever. It is nil if Run ends.
	Loop *int `json:"loop,omitempty"`
	// Detail explains the violation, or says why the property was not exercised.
	Detail i18n.Message `json:"detail,omitzero"`
	// Run is the counterexample or example: the steps to a state that violates the property or, for
	// a reachability goal, satisfies it.
	Run []explore.DescribedStep `json:"run,omitempty"`
	// Outline holds the events of Run that matter to the property.
	Outline []nodes.OutlineLine `json:"outline,omitempty"`
	// Stack holds the calls that led to the panic of a node, innermost first.
	Stack []sim.StackFrame `json:"stack,omitempty"`
}

// Status returns the overall outcome of model checking: Violated, Unknown or, if neither applies,
// Holds.
//
// If a scenario was checked, Violated means that a result contradicts the scenario's expectations.
// Unknown means that an expectation is undecided, or that the search left out one of the scenario's
// faults. If a model was checked without a scenario, Violated means that a property fails, and
// Unknown that the search is incomplete, or has missed a situation or a fault.
func (r *CheckResult) Status() verdict.Status {
	failed, undecided := r.Search.HasFailure(), !r.Search.IsComplete() || len(r.MissedSituations) > 0
	if r.Run != nil {
		report := runner.Report{Verdicts: r.Verdicts}
		failed, undecided = !report.Passed(), report.Inconclusive()
	}
	switch {
	case failed:
		return verdict.Violated
	case undecided, len(r.OmittedFaults) > 0:
		return verdict.Unknown
	}
	return verdict.Holds
}

// Counterexample returns the path to the first violated property, as a trace that the commands
// `replay` and `step` can read. It returns nil if no property is violated.
func (r *CheckResult) Counterexample() *explore.Trace {
	for _, f := range r.Search.Findings {
		if f.Verdict == verdict.Violated {
			return explore.NewTrace(r.Name, r.Model, r.Settings, r.Mutant, f.Property.Name, f.Path)
		}
	}
	return nil
}

// FormatSettings formats r.Settings as "name=value, …", sorted by name. It leaves out empty values,
// and the setting that holds a whole scenario file.
func (r *CheckResult) FormatSettings() string {
	var pairs []string
	for _, name := range slices.Sorted(maps.Keys(r.Settings)) {
		if r.Settings[name] != "" && name != "scenario" {
			pairs = append(pairs, name+"="+r.Settings[name])
		}
	}
	return strings.Join(pairs, ", ")
}

// describeSearch fills in the fields of r that explain a finished model-checking search to the
// user, such as its bounds and what it left unexplored. r.Search must hold the result of that
// search.
func (r *CheckResult) describeSearch(l *Lab) {
	if cluster, ok := r.Model.(*nodes.Model); ok {
		r.Bounds, r.Unexplored = cluster.Bounds(), cluster.Unexplored(r.Search)
		for _, name := range cluster.UncheckedPromises() {
			r.Unchecked = append(r.Unchecked, spec.Unchecked{Expectation: name, Reason: i18n.New("run.unchecked.model-lacks-promise")})
		}
		for timer := range strings.SplitSeq(r.Settings["fires"], ",") {
			if timer != "" && !slices.Contains(cluster.TimerNames(), timer) {
				r.UnknownTimers = append(r.UnknownTimers, timer)
			}
		}
	}
	for _, f := range r.Search.Findings {
		r.Properties = append(r.Properties, describeFinding(r.Model, f))
		if f.Property.CheckedOnSuffixes {
			r.Simulated = append(r.Simulated, f.Property.Name)
		}
	}
	if r.Run != nil {
		r.OmittedFaults = runner.UnexploredFaults(r.Run, r.Settings["from"])
		r.Unchecked = l.UncheckedByExploration(*r.Run)
	}
}

// addVerdicts stores in r the verdicts on whether the model checker's findings match a scenario's
// expectations. It copies the status of verdicts[i] to r.Properties[i], and extends r.Properties if
// there are more verdicts than findings.
func (r *CheckResult) addVerdicts(verdicts []verdict.Verdict) {
	r.Verdicts = verdicts
	for i, v := range verdicts {
		if i >= len(r.Search.Findings) {
			r.Properties = append(r.Properties, PropertyResult{Property: v.Property, Kind: propertyKinds[explore.Always], Detail: v.Detail})
		}
		r.Properties[i].Status = v.Status
	}
}

// propertyKinds gives the value of PropertyResult.Kind for each of the model checker's kinds of
// property.
var propertyKinds = [...]string{explore.Always: "always", explore.Sometimes: "sometimes", explore.Eventually: "eventually"}

// describeFinding converts f, the model checker's raw result for one property of model, into a
// PropertyResult with the steps of the counterexample and an explanation.
func describeFinding(model explore.Model, f explore.Finding) PropertyResult {
	p := PropertyResult{Property: f.Property.Name, Statement: f.Property.Statement, Kind: propertyKinds[f.Property.Expectation], Status: f.Verdict}
	p.IsOptional = f.Property.IsOptional
	cluster, isCluster := model.(*nodes.Model)
	if isCluster && f.Verdict == verdict.Vacuous {
		p.Detail = cluster.WhyVacuous(f.Property.Name)
	}
	if f.Path == nil {
		return p
	}
	p.Run = explore.DescribePath(model, f.Path)
	p.Length = len(p.Run)
	if isCluster && f.Verdict == verdict.Violated {
		p.Detail, p.Outline = cluster.DescribeViolation(f.Path, f.Property.Name), cluster.Outline(f.Path, f.Property.Name)
		if failure := cluster.Failure(f.Path); failure != nil && f.Property.Name == property.NoFailure {
			p.Stack = failure.Stack
		}
	}
	if isCluster && f.Verdict == verdict.Reachable {
		p.Detail, _ = cluster.DescribePredicate(f.Path, f.Property.Name)
	}
	if f.Path.Loop > 0 {
		p.Loop = new(f.Path.Loop - 1)
	}
	return p
}
