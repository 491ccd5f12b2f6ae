package runner

import (
	"context"
	"maps"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/explore"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/checker/invariant"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/internal/search"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// protocolHistoryChecks returns the historyChecks of a protocol's own model. A user's protocol is asked only for what it
// promises with that configuration. The built-in stores are also checked for what they waive, to show where they break it.
func (r *Runner) protocolHistoryChecks(protocol protocols.Protocol, config protocols.Config) *nodes.HistoryChecks {
	var run spec.Run
	if search.UsesTransactions(protocol) {
		run.Script = []spec.Operation{{Kind: spec.Transaction}, {Kind: spec.Read}}
	}
	if protocol.Lab.Guarantees == nil || r.ReliesOnStepRules(protocol) {
		return historyChecks(&run)
	}
	guarantees := protocol.Lab.Guarantees(config)
	run.Expect.Properties = map[string]string{}
	for _, name := range guarantees.Extra {
		run.Expect.Properties[name] = expect.Holds
	}
	checks := historyChecks(&run, guarantees.Waived...)
	checks.Promises = guarantees.Extra
	return checks
}

// historyChecks returns the checks, such as linearizability, that the model checker applies to the
// client history in every state. They follow from the expectations and the workload of run, which may be empty.
func historyChecks(run *spec.Run, waived ...string) *nodes.HistoryChecks {
	expected := Expectations(run)
	models, levels := expected.SafetyModels(), []string(nil)
	if HasTransactions(run) {
		levels = expected.IsolationLevels()
		if !HasOperation(run, func(kind spec.OperationKind) bool { return kind != spec.Transaction }) {
			models = nil
		}
	}
	isWaived := func(name string) bool { return slices.Contains(waived, name) }
	models, levels = slices.DeleteFunc(models, isWaived), slices.DeleteFunc(levels, isWaived)
	checks := &nodes.HistoryChecks{Initial: record.InitialValues(run.Initial)}
	for _, name := range slices.Concat(models, levels) {
		checks.Properties = append(checks.Properties, findProperty(property.All(), name))
	}
	checks.Record = func(op *history.Operation, command protocols.Command, result protocols.Result) {
		if record.SetRequest(op, command); result != nil {
			record.SetResponse(op, result)
		}
	}
	checks.Check = func(setup *sim.Setup, ops history.History) (results []nodes.HistoryVerdict) {
		verdicts := checker.CheckPrefix(ops, checks.Initial, models, levels)
		if setup.Protocol.Lab.Service != nil && !isWaived(property.Linearizable) { // Linearizability is the first model.
			verdicts[0] = checker.CheckService(context.Background(), setup, ops, history.Options{Clock: history.StepNumbers})
		}
		for _, v := range verdicts {
			result := nodes.HistoryVerdict{Exercised: !v.IsVacuous()}
			if v.Status == verdict.Violated {
				result.Violation = v.Detail
			}
			results = append(results, result)
		}
		return results
	}
	return checks
}

// findProperty looks up a property by name among the descriptions, and converts it to the model
// checker's type. The name must be present.
func findProperty(descriptions []invariant.Description, name string) explore.Property {
	at := slices.IndexFunc(descriptions, func(d invariant.Description) bool { return d.Name == name })
	return explore.Property{Name: name, Statement: descriptions[at].Describe()}
}

// suffixProperties returns the properties that the model checker can check only by simulating the
// rest of a run from an explored state. They are the run's limits on measurements such as latency,
// and those of its expected properties that depend on timing or on the final state.
func (r *Runner) suffixProperties(run *spec.Run) (properties []explore.Property) {
	protocol, _ := r.vocabulary.Protocol(run)
	descriptions := append(invariant.All(protocol), property.All()...)
	for _, name := range slices.Sorted(maps.Keys(run.Expect.Properties)) {
		at := protocols.IndexOfInvariant(protocol.Lab.Invariants, name)
		if run.Expect.Properties[name] != expect.Any && (property.NeedsEnd(name) || at >= 0 && invariant.IsCheckedAtEnd(protocol.Lab.Invariants[at])) {
			properties = append(properties, findProperty(descriptions, name))
		}
	}
	expected := Expectations(run)
	for _, bound := range expected.BoundProperties(run.Deadline) {
		properties = append(properties, explore.Property{Name: bound.Name, Statement: bound.Statement})
	}
	return properties
}

// CheckFindings compares findings, the model checker's result for each property, with what run
// expects, and returns one verdict for each, in order. It appends an inconclusive verdict for each
// expected property that the search could not check, and another if the search exercised no
// property.
func (r *Runner) CheckFindings(run *spec.Run, findings []explore.Finding) []verdict.Verdict {
	return nodes.CheckFindings(r.Exploration(run), findings, func(name string) i18n.Message { return r.whyNotSearched(run, name) })
}

// whyNotSearched explains why the model checker has no result for the named property of a run. It
// returns the zero Message if there is no particular reason.
func (r *Runner) whyNotSearched(run *spec.Run, name string) i18n.Message {
	if slices.ContainsFunc(r.suffixProperties(run), func(p explore.Property) bool { return p.Name == name }) {
		return i18n.New("model.no-suffixes")
	}
	protocol, _ := r.vocabulary.Protocol(run)
	if at := protocols.IndexOfInvariant(protocol.Lab.Invariants, name); at >= 0 {
		why, _ := invariant.WhyUnknown(protocol.Lab.Invariants[at], nodes.MissingEvidence())
		return why
	}
	return r.WhyNeverSearched(name)
}

// WhyNeverSearched says why the model checker cannot check a property of whole runs, or returns the zero Message if it can.
func (r *Runner) WhyNeverSearched(name string) i18n.Message {
	switch {
	case name == property.Workload, name == property.FinalReads:
		return i18n.New("invariant.no-clients")
	case r.Specification != nil && name == r.Specification.Property:
	case slices.ContainsFunc(r.Monitors, func(m record.MonitorDefinition) bool { return m.Property == name }):
		return i18n.New("invariant.simulator-only")
	}
	return i18n.Message{}
}
