package runner

import (
	"slices"

	"quorumlab/checker"
	"quorumlab/checker/expect"
	"quorumlab/checker/explore/nodes"
	"quorumlab/checker/history"
	"quorumlab/scenarios/spec"
)

// Expectations converts what a run of a scenario expects to the form that package checker takes.
func Expectations(run *spec.Run) checker.Expectations {
	e := checker.Expectations{Properties: make(map[string]string, len(run.Expect.Properties)), Liveness: run.Liveness}
	for name, expected := range run.Expect.Properties {
		e.Properties[name] = string(expected)
	}
	for _, a := range run.Expect.Availability {
		e.Availability = append(e.Availability, convertAvailability(a))
	}
	for _, w := range run.Expect.Waits {
		e.Waits = append(e.Waits, convertWait(w))
	}
	for _, field := range inDoubtFields(&run.Expect.InDoubt) {
		if *field.bound != nil {
			e.InDoubt = append(e.InDoubt, expect.InDoubt{Measure: field.measure, Bound: convertBound(**field.bound, field.unit)})
		}
	}
	for _, c := range run.Expect.Happens {
		e.Happens = append(e.Happens, convertCondition(run, c))
	}
	for _, c := range run.Sometimes {
		e.Sometimes = append(e.Sometimes, convertCondition(run, c))
	}
	if run.Program != nil {
		e.Workload, e.WorkloadSettleTime = run.Program.Workload, run.Program.Settle
		e.Stats = convertStats(run.Expect.Stats)
	}
	return e
}

// Exploration describes the given run for the checker that turns model-checking results into
// verdicts. The description holds the run's name, its latency limit for operations, its expected
// results, and whether it has faults.
func Exploration(run *spec.Run) nodes.Exploration {
	return nodes.Exploration{Plan: planOf(run), Expect: Expectations(run), HasFaults: HasFaults(run)}
}

// convertBound converts b, a scenario's limit on a measurement, to the checker's type. unit is the
// unit of b's numbers.
func convertBound(b spec.Bound, unit expect.Unit) expect.Bound {
	return expect.Bound{Relation: expect.Relation(b.Relation), Value: b.Value, Tolerance: b.Tolerance, Unit: unit}
}

// convertAvailability converts a scenario's expectation about the share of successful client
// operations to the type that package checker uses.
func convertAvailability(a spec.AvailabilityExpectation) expect.Availability {
	return expect.Availability{Side: a.Side, Kind: history.Kind(a.Kind), Bound: convertBound(a.Bound, expect.Millionths)}
}

// statField describes one field of a spec.StatsExpectation.
type statField struct {
	name  expect.StatName
	bound **spec.Bound
	unit  expect.Unit
}

// statFields returns all fields of s.
func statFields(s *spec.StatsExpectation) []statField {
	return []statField{
		{expect.OKFraction, &s.OKFraction, expect.Millionths},
		{expect.MessagesPerOperation, &s.MessagesPerOperation, expect.Times},
		{expect.MedianStableLatency, &s.MedianLatency, expect.Nanoseconds},
		{expect.P95StableLatency, &s.P95Latency, expect.Nanoseconds},
		{expect.P99StableLatency, &s.P99Latency, expect.Nanoseconds},
		{expect.MaxStableLatency, &s.MaxLatency, expect.Nanoseconds},
	}
}

// convertStats converts a scenario's bounds on Maelstrom's measurements to the checker's type.
func convertStats(s spec.StatsExpectation) (stats []expect.Stat) {
	for _, field := range statFields(&s) {
		if *field.bound != nil {
			stats = append(stats, expect.Stat{Name: field.name, Bound: convertBound(**field.bound, field.unit)})
		}
	}
	return stats
}

// convertWait converts a scenario's limit on latency to the checker's type.
func convertWait(w spec.WaitExpectation) expect.Wait {
	return expect.Wait{
		Side: w.Side, Kind: history.Kind(w.Kind), Since: w.Since, Until: w.Until, Percentile: w.Of,
		Bound: convertBound(w.Bound, expect.Nanoseconds),
	}
}

// convertCondition converts a scenario's requirement that some event occurs to the checker's type,
// which refers to nodes and clients by name.
func convertCondition(run *spec.Run, c spec.Condition) expect.Condition {
	converted := expect.Condition{
		Phrase: c.Phrase, Note: c.Note, Operation: history.Kind(c.Operation), Fault: string(c.Fault), Lost: c.Lost,
		Text: c.Text, Side: c.Side, Outcome: history.Outcome(c.Outcome), Value: c.Value, During: expect.Phase(c.During),
		Count: convertBound(c.Count, expect.Times),
	}
	if c.Node != 0 {
		converted.Node = run.Cluster.Nodes[c.Node-1].Name
	}
	if c.Client != 0 {
		converted.Client = run.Clients[c.Client-1].Name
	}
	return converted
}

// inDoubtField describes one optional key of a scenario's section `in-doubt`. That section sets
// limits on blocking in atomic commit, such as how long a participant that has voted YES waits for
// the decision. The field `bound` points to where the key's limit is stored.
type inDoubtField struct {
	measure expect.InDoubtMeasure
	unit    expect.Unit
	bound   **spec.Bound
}

// inDoubtFields returns pointers to all of a scenario's limits on in-doubt transactions, in the
// order in which their verdicts are reported.
func inDoubtFields(d *spec.InDoubtExpectation) []inDoubtField {
	return []inDoubtField{
		{expect.LongestInDoubt, expect.Nanoseconds, &d.Longest},
		{expect.LockTime, expect.Nanoseconds, &d.LockTime},
		{expect.Bystanders, expect.Times, &d.Bystanders},
	}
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
