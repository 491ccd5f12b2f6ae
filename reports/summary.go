package reports

import (
	"cmp"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/verdict"
	"quorumlab/network/version"
	"quorumlab/protocols/i18n"
)

// Summarize aggregates the measurements of all runs into a report in the language lang. commandLine
// is recorded as the command that reproduces the report. Summarize writes no files; Write does
// that.
func (m *Measurements) Summarize(commandLine, lang string) *Report {
	r := &Report{
		Schema: schemaVersion, Command: commandLine, CodeVersion: version.Commit(), Lang: lang,
		Recorded: m.isRecorded, Models: m.models, Bugs: []i18n.Message{}, Partition: m.partitionRows(),
	}
	if len(m.seeds) > 0 {
		r.Seeds = SeedRange{m.seeds[0], m.seeds[len(m.seeds)-1], len(m.seeds)}
	}
	for i := range m.rows {
		r.Rows = append(r.Rows, m.rows[i].summarize(m.models))
		for _, s := range slices.Concat(m.rows[i].samples...) {
			r.Steps, r.Runs, r.Failure = r.Steps+s.steps, r.Runs+1, cmp.Or(r.Failure, s.failure)
		}
	}
	for i := range r.Rows {
		r.interpret(&r.Rows[i])
	}
	return r
}

// summarize aggregates the measurements of all runs of this protocol configuration, with a verdict
// on each of the given consistency models.
func (r *Row) summarize(models []Model) RowReport {
	row := RowReport{
		Configuration: r.Configuration, ViolatedInvariants: []string{}, Cost: []CostReport{}, Explanations: []i18n.Message{},
		DelaySensitivity: r.summarizeSensitivity(), BaselineLatency: map[history.Kind]Latency{},
	}
	if r.Scenario != nil {
		row.Scenario = r.Scenario.Name
	}
	row.Visibility = summarizeVisibility(slices.Concat(r.samples...))
	for p, name := range r.Phases {
		if !strings.HasPrefix(name, steadyPrefix) || len(r.Phases) == 1 {
			row.Phases = append(row.Phases, r.summarizePhase(p, models))
		}
		for _, s := range r.samples[p] {
			for _, name := range s.violatedInvariants {
				if !slices.Contains(row.ViolatedInvariants, name) {
					row.ViolatedInvariants = append(row.ViolatedInvariants, name)
				}
			}
		}
		if r.countsCostIn(name) {
			row.addCosts(r.samples[p])
		}
	}
	if !r.isInComparison() {
		row.IsCommitProtocol = slices.ContainsFunc(row.Phases, func(p PhaseReport) bool { return p.InDoubt != nil })
	}
	for m := range models {
		row.Verdicts = append(row.Verdicts, summarizeVerdicts(m, models[m].Name, r.Phases, r.samples))
	}
	for kind := range r.supportedKinds() {
		row.BaselineLatency[kind] = newLatency(sortedLatencies(r.samples[0], beforeFault, "", kind))
	}
	return row
}

// summarizePhase aggregates, over all random seeds, this protocol configuration's measurements in
// the simulated situation r.Phases[phaseIndex], such as a partition. The result has a verdict on
// each of the consistency models in models.
func (r *Row) summarizePhase(phaseIndex int, models []Model) PhaseReport {
	samples := r.samples[phaseIndex]
	p := PhaseReport{Name: r.Phases[phaseIndex], Runs: len(samples), Errors: []measure.ErrorCount{}}
	if r.Scenario != nil {
		p.Title, p.Faults = i18n.Plain(cmp.Or(r.findRun(p.Name).Title, p.Name)), describeFaults(samples[0].faults)
	}
	if r.isInComparison() {
		p.Title.ID = "report.phase-title." + p.Name
	}
	for i := range samples {
		s := &samples[i]
		if len(s.faults) > 0 {
			p.RunsWithFault++
		}
		if s.hasOutage {
			p.RunsWithOutage++
		}
		for _, e := range s.errors {
			sum := findOrAppend(&p.Errors, func(sum *measure.ErrorCount) bool { return sum.Error == e.Error }, measure.ErrorCount{Error: e.Error})
			sum.Fail, sum.Info = sum.Fail+e.Fail, sum.Info+e.Info
		}
		p.DecidedTxns, p.MixedTxns = p.DecidedTxns+s.decidedTxns, p.MixedTxns+s.mixedTxns
		p.LostWrites.add(s.lostWrites)
	}
	measure.SortErrors(p.Errors)
	p.CAPAvailability = newAvailability(samples, func(s *sample) measure.Share { return s.capAvailability })
	p.Failover = newFigure(samples, "ms", p.RunsWithOutage, func(s *sample) *float64 { return s.failoverMillis })
	p.Recovery = newFigure(samples, "ms", p.RunsWithFault, func(s *sample) *float64 { return s.recoveryMillis })
	for i := range p.Goodput {
		p.Goodput[i] = newFigure(samples, "ok/s", 0, func(s *sample) *float64 { return s.goodput[i] })
	}
	p.Sides, p.Staleness, p.InDoubt = summarizeSides(samples, r.supportedKinds()), summarizeStaleness(samples), summarizeInDoubt(samples)
	if divergence := newFigure(samples, "extra values", 0, func(s *sample) *float64 { return s.maxDivergence }); divergence != nil {
		p.Replicas = &ReplicaReport{divergence, newFigure(samples, "ms", divergence.N, func(s *sample) *float64 { return s.convergenceMillis })}
	}
	for m := range models {
		p.Verdicts = append(p.Verdicts, summarizeVerdicts(m, models[m].Name, r.Phases[phaseIndex:], r.samples[phaseIndex:phaseIndex+1]).Status)
	}
	return p
}

// add adds the counts of acknowledged and lost writes in other, which come from another run, to
// those in l.
func (l *LostWritesReport) add(other LostWritesReport) {
	l.Acknowledged += other.Acknowledged
	l.Lost += other.Lost
	l.Superseded += other.Superseded
	l.InspectedRuns += other.InspectedRuns
	l.LostByReads += other.LostByReads
	l.CheckedByReads += other.CheckedByReads
}

// supportedKinds reports, for each kind of operation that clients requested, whether the protocol
// in this row of the report supports it. A kind counts as unsupported only if, in every run that
// tried it, some such operation was rejected as unsupported and none succeeded.
func (r *Row) supportedKinds() map[history.Kind]bool {
	isSupported := map[history.Kind]bool{}
	for _, run := range slices.Concat(r.samples...) {
		for key := range run.latencies {
			isSupported[key.kind] = true
		}
		for _, s := range run.shares {
			isSupported[s.Kind] = isSupported[s.Kind] || s.Answered > 0 || !slices.Contains(run.unsupportedKinds, s.Kind)
		}
	}
	return isSupported
}

// summarizeSides aggregates, over several runs, the availability and latency while faults lasted.
// Each sample holds the measurements of one run. There is a result for each kind of operation and
// each group of clients, such as the minority side of a partition.
func summarizeSides(samples []sample, isSupported map[history.Kind]bool) []SideReport {
	kindsBySide := map[string][]history.Kind{}
	for i := range samples {
		for _, s := range samples[i].shares {
			kindsBySide[s.Side] = append(kindsBySide[s.Side], s.Kind)
		}
	}
	sides := []SideReport{}
	for name, kinds := range kindsBySide {
		availabilityOf := func(includes func(history.Kind) bool) Availability {
			return newAvailability(samples, func(run *sample) (sum measure.Share) {
				for _, s := range run.shares {
					if s.Side == name && includes(s.Kind) {
						sum.Add(s.Share)
					}
				}
				return sum
			})
		}
		side := SideReport{Side: name, Total: availabilityOf(func(k history.Kind) bool { return isSupported[k] })}
		for _, kind := range slices.Compact(slices.Sorted(slices.Values(kinds))) {
			side.Kinds = append(side.Kinds, KindReport{
				Kind: kind, Availability: availabilityOf(func(k history.Kind) bool { return k == kind }),
				Latency: newLatency(sortedLatencies(samples, duringFault, name, kind)), Supported: isSupported[kind],
				Anomalies: sumOf(samples, func(run sample) int {
					return cmp.Or(find(run.anomalies, func(s *measure.SideShare) bool { return s.Side == name && s.Kind == kind }), &measure.SideShare{}).Answered
				}),
			})
		}
		sides = append(sides, side)
	}
	order := []string{sideMinority, sideMajority, sideFaultyNode, sideOtherNodes}
	slices.SortFunc(sides, func(a, b SideReport) int {
		return cmp.Or(slices.Index(order, a.Side)-slices.Index(order, b.Side), cmp.Compare(a.Side, b.Side))
	})
	return sides
}

// sortedLatencies returns the sorted latencies, in nanoseconds, of one kind of operation, with one
// slice for each run. Each of samples holds the measurements of one run. runPeriod selects the
// operations before or during the faults. side selects a group of clients, such as the "minority"
// of a partition, or all clients if it is "".
func sortedLatencies(samples []sample, runPeriod period, side string, kind history.Kind) [][]int64 {
	runs := make([][]int64, len(samples))
	for i := range samples {
		for key, latencies := range samples[i].latencies {
			if key.period == runPeriod && (side == "" || key.side == side) && key.kind == kind {
				runs[i] = append(runs[i], latencies...)
			}
		}
		slices.Sort(runs[i])
	}
	return runs
}

// summarizeStaleness counts the stale reads of several runs, and aggregates how outdated they were.
// Each sample holds the measurements of one run.
func summarizeStaleness(samples []sample) (r StalenessReport) {
	var ages []int64
	percentages := make([]*float64, len(samples))
	for i := range samples {
		s, stale := &samples[i], 0
		for _, read := range s.reads {
			if read.K > 0 {
				stale, r.MaxMissedWrites = stale+1, max(r.MaxMissedWrites, read.K)
			}
			if read.K > 0 && read.Age > 0 {
				ages = append(ages, read.Age)
			}
		}
		r.Reads, r.Stale = r.Reads+len(s.reads), r.Stale+stale
		r.StaleByVersion, r.ReadsByVersion = r.StaleByVersion+s.staleByVersion, r.ReadsByVersion+s.readsByVersion
		percentages[i] = mean(100*stale, len(s.reads))
	}
	r.Percent = newFigure(percentages, "%", 0, func(percent **float64) *float64 { return *percent })
	slices.Sort(ages)
	r.AgeP50, r.AgeP99, r.AgeMax = percentileMillis(ages, 500), percentileMillis(ages, 990), percentileMillis(ages, 1000)
	return r
}

// summarizeInDoubt aggregates, over several runs, how long prepared participants were blocked
// waiting for a transaction's outcome. Each sample holds the measurements of one run. It returns
// nil if no run measured that.
func summarizeInDoubt(samples []sample) *InDoubtReport {
	samples = slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return s.inDoubt == nil })
	if len(samples) == 0 {
		return nil
	}
	worst := slices.MaxFunc(samples, func(a, b sample) int { return cmp.Compare(a.inDoubt.LongestSeconds, b.inDoubt.LongestSeconds) })
	return &InDoubtReport{
		WorstMillis:     1000 * worst.inDoubt.LongestSeconds,
		Branches:        newFigure(samples, "branches", 0, func(s *sample) *float64 { return new(float64(s.inDoubt.Branches)) }),
		Longest:         newFigure(samples, "ms", 0, func(s *sample) *float64 { return new(1000 * s.inDoubt.LongestSeconds) }),
		LockSeconds:     newFigure(samples, "lock-seconds", 0, func(s *sample) *float64 { return &s.inDoubt.LockSeconds }),
		BlockedRequests: newFigure(samples, "requests", 0, func(s *sample) *float64 { return new(float64(s.inDoubt.Bystanders)) }),
		Unresolved:      sumOf(samples, func(s sample) int { return s.inDoubt.Open }),
	}
}

// summarizeSensitivity computes how this protocol configuration's latency grows with the network
// delay, for each kind of operation, from the simulations without faults. It omits a kind that was
// measured at fewer than two delays.
func (r *Row) summarizeSensitivity() []SensitivityReport {
	all := []SensitivityReport{}
	for _, kind := range []history.Kind{history.Read, history.Write, history.Transfer} {
		sensitivity := SensitivityReport{Kind: kind}
		pointsBySeed := make([][]measure.Point, len(r.samples[0]))
		for p, name := range r.Phases {
			delay, ok := steadyDelay(name)
			if !ok {
				continue
			}
			latencies := sortedLatencies(r.samples[p], beforeFault, "", kind)
			for s, sorted := range latencies {
				if median := percentileMillis(sorted, 500); median != nil {
					pointsBySeed[s] = append(pointsBySeed[s], measure.Point{X: float64(delay), Y: *median})
				}
			}
			sensitivity.Delays = append(sensitivity.Delays, LatencyAtDelay{DelayMillis: delay, Latency: newLatency(latencies)})
		}
		sensitivity.Slope = newFigure(pointsBySeed, "ms/ms", 0, func(points *[]measure.Point) *float64 { return optional(measure.Slope(*points)) })
		if sensitivity.Slope != nil {
			all = append(all, sensitivity)
		}
	}
	return all
}

// costKinds lists the kinds of operation for which a report gives the cost in messages and fsyncs.
var costKinds = []string{cost.Read, cost.Write}

// addCosts fills in this protocol configuration's messages, bytes and fsyncs per operation, and its
// rate of messages that no request caused. Each sample holds the measurements of one run, and those
// in which costs were not counted are ignored.
func (r *RowReport) addCosts(samples []sample) {
	samples = slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return s.cost == nil || s.end == 0 })
	r.BackgroundMessages = newFigure(samples, "messages/s", 0, func(s *sample) *float64 {
		return new(float64(s.cost.Background.MessageCount()) / (float64(s.end) / 1e9))
	})
	type meanCost struct{ messages, bytes, fsyncs, delays *float64 }
	for _, kind := range costKinds {
		var answered int64
		means := make([]meanCost, len(samples))
		for i := range samples {
			c := samples[i].cost.Of(kind)
			answered += c.Answered
			delays := sumOf(c.Delays, func(d cost.Delays) int64 { return int64(d.Delays) * d.Operations })
			means[i] = meanCost{
				messages: mean(c.MessageCount(), c.Answered),
				bytes:    mean(sumOf(c.Messages, func(m cost.Messages) int64 { return m.Bytes }), c.Answered),
				fsyncs:   mean(sumOf(c.Fsyncs, func(f cost.Fsyncs) int64 { return f.Count }), c.Answered),
				delays:   mean(delays, sumOf(c.Delays, func(d cost.Delays) int64 { return d.Operations })),
			}
		}
		if answered > 0 {
			r.Cost = append(r.Cost, CostReport{
				Kind: kind, Answered: answered,
				Messages:      newFigure(means, "messages", 0, func(m *meanCost) *float64 { return m.messages }),
				Bytes:         newFigure(means, "bytes", 0, func(m *meanCost) *float64 { return m.bytes }),
				Fsyncs:        newFigure(means, "fsyncs", 0, func(m *meanCost) *float64 { return m.fsyncs }),
				MessageDelays: newFigure(means, "message delays", 0, func(m *meanCost) *float64 { return m.delays }),
			})
		}
	}
}

// summarizeVerdicts aggregates the results of many runs for one consistency model, which is given
// by its index in Report.Models and by its name. The parameter phases names the simulated
// situations, such as "partition". samples[i][j] holds the measurements of phases[i] with the j-th
// seed.
//
// The reported counterexample is the smallest one in the first situation that violates the model;
// ties go to the first seed.
func summarizeVerdicts(modelIndex int, model string, phases []string, samples [][]sample) VerdictReport {
	v := VerdictReport{Model: model, Status: verdict.Holds, ViolatedIn: []PhaseCount{}}
	var whyVacuous i18n.Message
	for p := range samples {
		for _, s := range samples[p] {
			result := s.modelResults[modelIndex]
			if result.Vacuous {
				whyVacuous = result.Explanation
				continue
			}
			phase := phases[p]
			if _, isSteady := steadyDelay(phase); isSteady || phase == phaseJitter && len(s.faults) == 0 {
				phase = phaseNoFault
			}
			count := findOrAppend(&v.ViolatedIn, func(c *PhaseCount) bool { return c.Phase == phase }, PhaseCount{Phase: phase})
			v.Runs, v.Exercised, count.Runs = v.Runs+1, v.Exercised+result.Exercised, count.Runs+1
			switch result.Status {
			case verdict.Violated:
				v.Violated, count.Violated = v.Violated+1, count.Violated+1
				if best := v.Counterexample; best == nil || best.Phase == phases[p] && len(result.Counterexample) < len(best.Operations) {
					v.Counterexample = &Counterexample{
						Phase: phases[p], Seed: s.seed, Explanation: result.Explanation, Key: result.Key, Operations: result.Counterexample.IDs(),
					}
				}
			case verdict.Unknown:
				v.Unknown, v.UnknownReason = v.Unknown+1, result.Explanation
			}
		}
	}
	v.ViolatedIn = slices.DeleteFunc(v.ViolatedIn, func(c PhaseCount) bool { return c.Violated == 0 })
	switch {
	case v.Violated > 0:
		v.Status, v.UnknownReason = verdict.Violated, i18n.Message{}
	case v.Runs == 0:
		v.Status, v.UnknownReason = verdict.Unknown, whyVacuous
	case v.Unknown > 0:
		v.Status = verdict.Unknown
	}
	return v
}
