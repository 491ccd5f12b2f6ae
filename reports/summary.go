package reports

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network/version"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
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
		for _, s := range samplesOf(m.rows[i].everyPhase()) {
			r.Steps, r.Runs, r.Failure = r.Steps+s.steps, r.Runs+1, cmp.Or(r.Failure, s.failure)
		}
	}
	for i := range r.Rows {
		r.Bugs = append(r.Bugs, r.findBugs(&r.Rows[i])...)
	}
	r.Questions = m.askQuestions(r.Rows)
	r.Conclusion = r.Questions[0].Conclusion
	return r
}

// connectedReadsMin is the number of reads that a linearizable run needs to say anything about a design without faults.
const connectedReadsMin = 100

// countCheckedReads returns the number of reads that could have shown that they are stale. Those of balances rarely meet a
// transfer, so they count only together with the design's promise.
func (s *sample) countCheckedReads() int {
	if s.hasTransactions && s.promise.covers(property.Linearizable) {
		return sumOf(s.places, func(p place) int { return p.load[history.Read].Answered })
	}
	return len(s.reads)
}

// summarize aggregates the measurements of all runs of this protocol configuration, with a verdict
// on each of the given consistency models.
func (r *Row) summarize(models []Model) RowReport {
	row := RowReport{
		Configuration: r.Configuration, ViolatedInvariants: []string{}, Cost: []CostReport{}, Explanations: []i18n.Message{},
		Visibility: r.summarizeVisibility(), Unsupported: r.unsupportedKinds(),
	}
	if r.Scenario != nil {
		row.Scenario, row.Nodes = r.Scenario.Name, len(r.Phases[0].Run.Servers())
	}
	r.eachSample(func(_ *Phase, s *sample) {
		if s.leader != "" && !slices.Contains(row.Leaders, s.leader) {
			row.Leaders = append(row.Leaders, s.leader)
		}
	})
	for p := range r.Phases {
		row.Phases = append(row.Phases, r.summarizePhase(&r.Phases[p], models))
	}
	for _, s := range samplesOf(r.everyPhase()) {
		for _, name := range s.violatedInvariants {
			if !slices.Contains(row.ViolatedInvariants, name) {
				row.ViolatedInvariants = append(row.ViolatedInvariants, name)
			}
		}
		switch status := s.modelResults[0].Status; {
		case r.Scenario == nil || !s.hasOnlyLinkFaults(): // A history need not record its faults.
		case status == verdict.Violated:
			row.Connected.Violated++
			row.Connected.Runs++
		case status == verdict.Holds && s.countCheckedReads() >= connectedReadsMin:
			row.Connected.Runs++
		}
	}
	row.addCosts(samplesOf(r.Phases))
	row.Verdicts = append(row.Verdicts, summarizeVerdicts(0, models[0].Name, r.everyPhase()))
	for m := 1; m < len(models); m++ {
		row.Verdicts = append(row.Verdicts, summarizeVerdicts(m, models[m].Name, r.Phases))
	}
	row.CAP, row.PACELC = r.classify(&row)
	if r.question == questionTransfers {
		row.Family, row.Outcomes = r.family(), r.summarizeOutcomes()
	}
	row.Cells, row.Targets = r.checkTargets(&row)
	row.explain()
	return row
}

// explain fills in r.Explanations.
func (r *RowReport) explain() {
	if !r.Description.IsZero() {
		r.Explanations = append(r.Explanations, r.Description)
	}
	for _, p := range r.Phases {
		if p.ExpectedViolations != nil {
			r.Explanations = append(r.Explanations, i18n.New("report.why.unsafe", "Failure", phaseName(p.Name), "Names", i18n.List(p.ExpectedViolations...)))
		}
	}
}

// summarizePhase aggregates the runs of one phase. The result has a verdict on each of the models.
func (r *Row) summarizePhase(phase *Phase, models []Model) PhaseReport {
	samples := phase.samples
	p := PhaseReport{
		samples: samples, Name: phase.Name, Runs: len(samples), Sides: summarizePlaces(samples), Timeline: worstSample(samples).timeline(),
		Staleness: summarizeStaleness(samples), InDoubt: summarizeInDoubt(append(r.aimedSamples(phase.Name), samples...)), Replicas: summarizeReplicas(samples),
	}
	if r.isInComparison() {
		p.Title = i18n.New("report.phase-title." + r.question + "." + p.Name)
	}
	for i := range samples {
		s := &samples[i]
		if len(s.faults) > 0 {
			p.RunsWithFault++
		}
		p.HasPartition = p.HasPartition || hasFault(s.faults, sim.FaultPartition)
		p.HasCrash = p.HasCrash || hasFault(s.faults, sim.FaultCrash)
		p.DecidedTxns, p.MixedTxns = p.DecidedTxns+s.decidedTxns, p.MixedTxns+s.mixedTxns
		p.ExpectedViolations = slices.Compact(slices.Sorted(slices.Values(append(p.ExpectedViolations, s.expectedViolations...))))
		p.LostWrites.add(s.lostWrites)
	}
	p.LostWrites.PerRun = newFigure(samples, "writes", 0, (*sample).lostCount)
	for m := range models {
		p.Verdicts = append(p.Verdicts, summarizeVerdicts(m, models[m].Name, []Phase{*phase}).Status)
	}
	return p
}

// lostCount returns the number of lost writes, or nil if none could have been noticed.
func (s *sample) lostCount() *float64 {
	return optional(float64(len(s.lostIDs)), s.lostWrites.isMeasured())
}

// summarizePlaces aggregates, over several runs, what each place has seen.
func summarizePlaces(samples []sample) []SideReport {
	type visit struct {
		*sample
		*place
	}
	visits := map[string][]visit{}
	for i := range samples {
		for k := range samples[i].places {
			p := &samples[i].places[k]
			visits[p.name] = append(visits[p.name], visit{&samples[i], p})
		}
	}
	sides := []SideReport{}
	for _, name := range slices.SortedFunc(maps.Keys(visits), compareSides) {
		places := mapOf(visits[name], func(v visit) *place { return v.place })
		sides = append(sides, SideReport{
			Side: name, Total: newAvailability(places), Kinds: summarizeKinds(places),
			Outage: newFigure(visits[name], "ms", 0, func(v *visit) *float64 { return optionalMillis(v.outage(v.place), v.strip.Place != "") }),
			LostWrites: newFigure(visits[name], "writes", 0, func(v *visit) *float64 {
				return optional(float64(v.place.lostWrites), v.sample.lostWrites.isMeasured())
			}),
		})
	}
	return sides
}

// summarizeKinds aggregates what one place has seen of each kind of request, in several runs.
func summarizeKinds(places []*place) (kinds []KindReport) {
	isRequested := map[history.Kind]bool{}
	for _, p := range places {
		for _, share := range p.shares {
			isRequested[share.Kind] = true
		}
		for key := range p.waits {
			isRequested[key.kind] = true
		}
	}
	for _, kind := range slices.Sorted(maps.Keys(isRequested)) {
		kinds = append(kinds, KindReport{
			Kind: kind, Availability: newAvailability(places, kind),
			Latency: newLatency(places, waitKey{period: duringFault, kind: kind}), LatencyBefore: newLatency(places, waitKey{period: beforeFault, kind: kind}),
		})
	}
	return kinds
}

// add adds the counts of acknowledged and lost writes in other, which come from another run, to
// those in l.
func (l *LostWritesReport) add(other LostWritesReport) {
	l.Acknowledged += other.Acknowledged
	l.Lost += other.Lost
	l.UnsettledRuns += other.UnsettledRuns
	l.InspectedRuns += other.InspectedRuns
	l.LostByReads += other.LostByReads
	l.CheckedByReads += other.CheckedByReads
}

// unsupportedKinds returns the kinds of operation that the row's protocol has rejected as unsupported, and has served in no run.
func (r *Row) unsupportedKinds() (kinds []history.Kind) {
	samples := samplesOf(r.Phases)
	for _, s := range samples {
		kinds = append(kinds, s.unsupportedKinds...)
	}
	return slices.DeleteFunc(slices.Compact(slices.Sorted(slices.Values(kinds))), func(kind history.Kind) bool {
		return slices.ContainsFunc(samples, func(s sample) bool {
			return slices.ContainsFunc(s.places, func(p place) bool { return p.load[kind].Answered > 0 })
		})
	})
}

// summarizeReplicas aggregates how the replicas have differed in several runs. It returns nil if they could not be inspected.
func summarizeReplicas(samples []sample) *ReplicaReport {
	r := &ReplicaReport{
		DivergentKeys: newFigure(samples, "%", 0, func(s *sample) *float64 { return s.divergentPercent }),
		Divergence:    newFigure(samples, "ms", 0, func(s *sample) *float64 { return s.divergenceMillis }),
	}
	if r.Divergence == nil {
		return nil
	}
	for i := range samples {
		r.IsDivergenceOpen = r.IsDivergenceOpen || samples[i].isStillDivergent
		if samples[i].divergenceMillis != nil && samples[i].hasHealed() {
			r.HealedRuns++
		}
	}
	r.Convergence = newFigure(samples, "ms", r.HealedRuns, func(s *sample) *float64 { return s.convergenceMillis })
	return r
}

// summarizeStaleness counts the stale reads of several runs, and aggregates how outdated they were.
// Each sample holds the measurements of one run.
func summarizeStaleness(samples []sample) (r StalenessReport) {
	percentages := make([]*float64, len(samples))
	for i := range samples {
		s, stale := &samples[i], 0
		for _, read := range s.reads {
			if read.K > 0 {
				stale, r.MaxMissedWrites = stale+1, max(r.MaxMissedWrites, read.K)
			}
		}
		r.Reads, r.Stale = r.Reads+len(s.reads), r.Stale+stale
		percentages[i] = mean(100*stale, len(s.reads))
	}
	r.Percent = newFigure(percentages, "%", 0, func(percent **float64) *float64 { return *percent })
	r.PercentInFault = newFigure(samples, "%", 0, (*sample).stalePercent)
	ages := staleAges(samples)
	r.AgeP50, r.AgeP99, r.AgeMax = percentileMillis(ages, 500), percentileMillis(ages, 990), percentileMillis(ages, 1000)
	return r
}

// staleAges returns the known ages of the stale reads in ascending order.
func staleAges(samples []sample) (ages []int64) {
	for i := range samples {
		for _, read := range samples[i].reads {
			if read.K > 0 && read.Age > 0 {
				ages = append(ages, read.Age)
			}
		}
	}
	slices.Sort(ages)
	return ages
}

// stalePercent returns the percentage of stale reads among those that were due during the faults and answered, or nil.
func (s *sample) stalePercent() *float64 {
	stale, answered := sumOf(s.places, func(p place) int { return p.staleReads }), sumOf(s.places, func(p place) int { return p.answeredReads })
	return mean(100*stale, answered)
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

// summarizeVerdicts aggregates the results of the given phases for one consistency model, which is given by its index in
// Report.Models and by its name. The counterexample is the smallest one in the first phase that violates the model;
// ties go to the first seed.
func summarizeVerdicts(modelIndex int, model string, phases []Phase) VerdictReport {
	v := VerdictReport{Model: model, Status: verdict.Holds, ViolatedIn: []PhaseCount{}}
	var whyVacuous i18n.Message
	for p := range phases {
		for _, s := range phases[p].samples {
			result := s.modelResults[modelIndex]
			if result.Vacuous {
				whyVacuous = result.Explanation
				continue
			}
			phase := phases[p].failure()
			count := findOrAppend(&v.ViolatedIn, func(c *PhaseCount) bool { return c.Phase == phase }, PhaseCount{Phase: phase})
			v.Runs, v.Exercised, count.Runs = v.Runs+1, v.Exercised+result.Exercised, count.Runs+1
			switch result.Status {
			case verdict.Violated:
				v.Violated, count.Violated = v.Violated+1, count.Violated+1
				if best := v.Counterexample; best == nil || best.Phase == phase && (best.phase.aim == nil || phases[p].aim != nil) && len(result.Counterexample) < len(best.Operations) {
					v.Counterexample = &Counterexample{
						Phase: phase, Seed: s.seed, Leader: s.placedLeader,
						Explanation: result.Explanation, Key: result.Key, Operations: result.Counterexample.IDs(), phase: &phases[p],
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
