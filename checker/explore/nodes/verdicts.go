package nodes

import (
	"cmp"
	"context"
	"maps"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/explore"
	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
)

// Exploration holds what a scenario expects when it is model-checked. The model checker tries other
// schedules and faults than those that the scenario plans.
type Exploration struct {
	// Plan holds the name of the scenario's run, and the time within which client operations must
	// succeed.
	record.Plan
	// Expect lists the properties and measurements that the scenario expects of the run.
	Expect expect.Expectations
	// HasFaults is true if the scenario plans at least one fault in this run.
	HasFaults bool
}

// Expected maps each property or measurement that the scenario mentions to the result that the
// model checker should find: "holds", "violated" or "any". If the scenario has faults, its targets
// for availability and latency need not hold. The reason is that the scenario set those targets for
// faults on particular nodes, whereas the model checker tries faults on every node. A requirement
// that no acknowledged write is lost still applies.
func (e *Exploration) Expected() map[string]string {
	expected := map[string]string{}
	maps.Copy(expected, e.Expect.Properties)
	for _, bound := range e.Expect.BoundProperties(e.Deadline) {
		expected[bound.Name] = bound.Expected
		if e.HasFaults && bound.Name != property.Lost && bound.Expected == expect.Holds {
			expected[bound.Name] = expect.Any
		}
		// The search lets requests overlap that the scenario keeps apart, so one may meet another's lock.
		if bound.Name == expect.PropertyName(property.InDoubt, string(expect.Bystanders)) && bound.Expected == expect.Holds {
			expected[bound.Name] = expect.Any
		}
	}
	for _, c := range e.Expect.Happens {
		if c.RequiresGoal() {
			expected[protocols.Goal{Name: c.Goal}.String()] = expect.Holds
		}
	}
	return expected
}

// CheckFindings turns the model checker's results into verdicts, by comparing them with the
// scenario's expectations in e. It returns one verdict for each element of findings, in order. If
// an expected violation was not found, the verdict is unknown, because the violation may lie beyond
// the limits of the search.
//
// A property that the scenario requires but that is missing from findings gets an unknown verdict
// at the end. whyUnchecked supplies the explanation for such a verdict, or returns an empty
// message.
func CheckFindings(e Exploration, findings []explore.Finding, whyUnchecked func(property string) i18n.Message) []verdict.Verdict {
	var verdicts []verdict.Verdict
	expectations, hasOperations := e.Expected(), false
	for _, f := range findings {
		expected, named := expectations[f.Property.Name]
		v := verdict.Verdict{Run: e.Name, Property: f.Property.Name, Status: f.Verdict, Exercised: 1, Named: named}
		switch {
		case v.Status == verdict.Reachable:
			v.Status = verdict.Holds
		case v.Status == verdict.Unreachable, v.Status == verdict.Holds && expected == expect.Violated,
			v.Status == verdict.Vacuous && named && expected != expect.Any:
			v.Status = verdict.Unknown
		}
		if f.Property.IsOptional && !named {
			expected = expect.Any
		}
		v.Expect(cmp.Or(expected, expect.Holds))
		verdicts = append(verdicts, v)
		// A model with clients asks whether their requests can be answered.
		hasOperations = hasOperations || f.Property.Expectation == explore.Sometimes && !f.Property.IsOptional
	}
	for _, name := range slices.Sorted(maps.Keys(expectations)) {
		if expectations[name] != expect.Any && !slices.ContainsFunc(verdicts, func(v verdict.Verdict) bool { return v.Property == name }) {
			reason := i18n.First(whyUnchecked(name), i18n.New("check.explore.not-exercised"))
			verdicts = append(verdicts, verdict.Verdict{
				Run: e.Name, Property: name, Status: verdict.Unknown, Expected: expectations[name], Named: true,
				Detail: i18n.New("check.explore.use-sweep", "Reason", reason),
			})
		}
	}
	return append(verdicts, checker.CheckNotIdle(&e.Plan, &e.Expect, hasOperations, verdicts)...)
}

// Path is one execution that the model checker has found, such as a counterexample, with the data
// needed to give verdicts on it.
type Path struct {
	// Model is the transition system that the model checker explored to find this execution.
	Model explore.Model
	// Path holds the states and steps of the execution.
	Path *explore.Path
	// StepNumbers[i] is the step number that the user sees for the transition to state i of the
	// execution. It can differ from i, because one transition of a model may be shown as several
	// simulator steps.
	StepNumbers []int
	// History is the client history of the execution, starting with the writes of the initial
	// values. It is nil if the model has no clients.
	History history.History
	// Expected is expect.Holds if every property is expected to hold on this execution, and "" if
	// nothing is expected.
	Expected string
}

// CheckPath returns a verdict for each safety property of a model on one of its executions, and for
// each liveness property that the execution violates.
func CheckPath(p Path) []verdict.Verdict {
	var verdicts []verdict.Verdict
	expander := p.Model.Expander()
	for i, definition := range p.Model.Properties() {
		v := verdict.Verdict{Run: "check", Property: definition.Name, Status: verdict.Holds, Expected: p.Expected, Invariant: true}
		violate := func(state int, detail i18n.Message) {
			v.Status, v.Step, v.Detail = verdict.Violated, uint64(p.StepNumbers[state]), detail
		}
		switch {
		case definition.Expectation == explore.Always:
			for state := 0; state < len(p.Path.States) && v.Status == verdict.Holds; state++ {
				if expander.Matches(p.Path.States[state])>>i&1 != 0 {
					violate(state, i18n.New("check.path.violates", "Statement", definition.Statement))
				}
			}
		case definition.Expectation != explore.Eventually || !explore.Demonstrates(p.Model, p.Path, i):
			continue
		case p.Path.Loop > 0:
			violate(len(p.Path.Steps), i18n.New("check.path.loops", "From", p.StepNumbers[p.Path.Loop-1]+1, "Statement", definition.Statement))
		default:
			violate(len(p.Path.Steps), i18n.New("check.path.deadlocks", "Statement", definition.Statement))
		}
		if v.Property == property.Linearizable && v.Status == verdict.Violated {
			result, _ := history.Check(context.Background(), p.History, history.KV(), history.Options{}) // A malformed history names no operation.
			v.Operation = result.OffendingID
		}
		v.AsExpected = v.Status == verdict.Holds
		verdicts = append(verdicts, v)
	}
	return verdicts
}
