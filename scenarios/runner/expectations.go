package runner

import (
	"maps"
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/explore/nodes"
	"quorumlab/scenarios/spec"
)

// Expectations gathers what a run of a scenario expects, from its section `expect` and elsewhere.
func Expectations(run *spec.Run) checker.Expectations {
	section := &run.Expect
	e := checker.Expectations{
		Properties: maps.Clone(section.Properties), Liveness: run.Liveness, Availability: section.Availability,
		Waits: section.Waits, InDoubt: section.InDoubt, Happens: section.Happens, Sometimes: run.Sometimes,
	}
	SubjectOf(run).Expect(run, &e)
	return e
}

// Exploration describes the given run for the checker that turns model-checking results into
// verdicts. The description holds the run's name, its latency limit for operations, its expected
// results, and whether it has faults.
func (r *Runner) Exploration(run *spec.Run) nodes.Exploration {
	return nodes.Exploration{Plan: r.planOf(run), Expect: Expectations(run), HasFaults: run.HasFaults()}
}

// HasTransactions reports whether the clients of a run issue list-append transactions.
func HasTransactions(run *spec.Run) bool {
	return HasOperation(run, func(kind spec.OperationKind) bool { return kind == spec.Transaction })
}

// HasOperation reports whether a run has a scripted or randomly generated client operation of a
// kind for which matches returns true.
func HasOperation(run *spec.Run, matches func(spec.OperationKind) bool) bool {
	return slices.ContainsFunc(run.Script, func(o spec.Operation) bool { return matches(o.Kind) }) ||
		slices.ContainsFunc(run.Random, func(g spec.Generator) bool {
			return slices.ContainsFunc(g.Mix, func(w spec.Weight) bool { return matches(w.Kind) })
		})
}
