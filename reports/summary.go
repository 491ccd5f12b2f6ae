package reports

import (
	"cmp"
	"fmt"
	"slices"
	"strings"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/scenarios/runner"
)

// Summarize summarizes the collected data; witnesses are not yet traced.
func (c *Measurements) Summarize(command, lang string) *Report {
	r := &Report{Schema: Version, Command: command, Code: runner.CodeVersion(), Lang: lang, Recorded: c.history, Models: c.models, Bugs: []string{}}
	if len(c.seeds) > 0 {
		r.Seeds = Seeds{c.seeds[0], c.seeds[len(c.seeds)-1], len(c.seeds)}
	}
	for i := range c.rows {
		r.Rows = append(r.Rows, c.rows[i].report(c.models))
		for _, s := range slices.Concat(c.rows[i].samples...) {
			r.Steps, r.Runs = r.Steps+s.steps, r.Runs+1
		}
	}
	for i := range r.Rows {
		r.explain(&r.Rows[i])
	}
	return r
}

// report sums up all samples of a row.
func (r *Row) report(models []Model) RowReport {
	row := RowReport{Configuration: r.Configuration, Failing: []string{}, Cost: []CostReport{}, Steady: r.steady(), Why: []string{}, Normal: map[history.Kind]Timing{}}
	if r.Scenario != nil {
		row.Scenario = r.Scenario.Name
	}
	for p, name := range r.Phases {
		if !strings.HasPrefix(name, phaseSteady) || len(r.Phases) == 1 {
			row.Phases = append(row.Phases, r.phase(p, models))
		}
		for _, s := range r.samples[p] {
			for _, failing := range s.failing {
				entry(&row.Failing, func(name *string) bool { return *name == failing }, failing)
			}
		}
		if r.costs(name) {
			row.addCosts(r.samples[p])
		}
	}
	for m := range models {
		row.Verdicts = append(row.Verdicts, verdictOn(m, models[m].Name, r.Phases, r.samples))
	}
	for kind := range r.offered() {
		row.Normal[kind] = timingOf(latenciesOf(r.samples[0], partBefore, "", kind))
	}
	return row
}

func (r *Row) phase(phase int, models []Model) PhaseReport {
	samples := r.samples[phase]
	p := PhaseReport{Name: r.Phases[phase], Runs: len(samples), Errors: []measure.ErrorCount{}}
	if r.Scenario != nil {
		p.Title = cmp.Or(r.run(p.Name).Title, p.Name)
		p.Faults = faultsWords(samples[0].faults)
	}
	for i := range samples {
		s := &samples[i]
		if s.struck {
			p.Struck++
		}
		if s.broken {
			p.Broken++
		}
		for _, e := range s.errors {
			sum := entry(&p.Errors, func(sum *measure.ErrorCount) bool { return sum.Error == e.Error }, measure.ErrorCount{Error: e.Error})
			sum.Fail, sum.Info = sum.Fail+e.Fail, sum.Info+e.Info
		}
		p.Decided, p.Mixed = p.Decided+s.decided, p.Mixed+s.mixed
		l := &p.Lost
		l.Acknowledged, l.Lost, l.Outrun = l.Acknowledged+s.lost.Acknowledged, l.Lost+s.lost.Lost, l.Outrun+s.lost.Outrun
		l.Runs, l.ByReads, l.ByReadsOf = l.Runs+s.lost.Runs, l.ByReads+s.lost.ByReads, l.ByReadsOf+s.lost.ByReadsOf
	}
	measure.SortErrors(p.Errors)
	p.CAP = availableOf(samples, func(s *sample) measure.Share { return s.cap })
	p.Failover = over(samples, "ms", p.Broken, func(s *sample) *float64 { return s.failover })
	p.Recovery = over(samples, "ms", p.Struck, func(s *sample) *float64 { return s.recovery })
	for part := range p.Goodput {
		p.Goodput[part] = over(samples, "ok/s", 0, func(s *sample) *float64 { return s.rates[part] })
	}
	p.Sides, p.Stale, p.InDoubt = sidesReport(samples, r.offered()), staleReport(samples), inDoubtReport(samples)
	if diverged := over(samples, "values beyond the first", 0, func(s *sample) *float64 { return s.diverged }); diverged != nil {
		p.Copies = &CopiesReport{diverged, over(samples, "ms", diverged.N, func(s *sample) *float64 { return s.convergence })}
	}
	for m := range models {
		p.Verdicts = append(p.Verdicts, verdictOn(m, "", r.Phases[phase:], r.samples[phase:phase+1]).Verdict)
	}
	return p
}

// sidesReport sums up by side and kind.
func sidesReport(samples []sample, offered map[history.Kind]bool) []SideReport {
	kinds := map[string][]history.Kind{} // by side
	for i := range samples {
		for _, s := range samples[i].shares {
			kinds[s.Side] = append(kinds[s.Side], s.Kind)
		}
	}
	sides := []SideReport{}
	for name, asked := range kinds {
		available := func(counts func(history.Kind) bool) Available {
			return availableOf(samples, func(run *sample) (sum measure.Share) {
				for _, s := range run.shares {
					if s.Side == name && counts(s.Kind) {
						sum.Add(s.Share)
					}
				}
				return sum
			})
		}
		side := SideReport{Side: name, All: available(func(k history.Kind) bool { return offered[k] })}
		for _, kind := range slices.Compact(slices.Sorted(slices.Values(asked))) {
			side.Kinds = append(side.Kinds, KindReport{
				Kind: kind, Available: available(func(k history.Kind) bool { return k == kind }),
				Latency: timingOf(latenciesOf(samples, partDuring, name, kind)), Offered: offered[kind],
			})
		}
		sides = append(sides, side)
	}
	order := []string{SideMinority, SideMajority, SideStruck, SideOthers}
	slices.SortFunc(sides, func(a, b SideReport) int {
		return cmp.Or(slices.Index(order, a.Side)-slices.Index(order, b.Side), cmp.Compare(a.Side, b.Side))
	})
	return sides
}

// latenciesOf returns the sorted latencies of a part, side and kind, for each run; the side "" matches any.
func latenciesOf(samples []sample, part, side string, kind history.Kind) [][]int64 {
	runs := make([][]int64, len(samples))
	for i := range samples {
		for of, took := range samples[i].latencies {
			if of.part == part && (side == "" || of.side == side) && of.kind == kind {
				runs[i] = append(runs[i], took...)
			}
		}
		slices.Sort(runs[i])
	}
	return runs
}

// visibleFrom holds the bounds, in milliseconds, of the spans of t-visibility.
var visibleFrom = []float64{0, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10000}

func staleReport(samples []sample) (r StaleReport) {
	for i, to := range append(visibleFrom[1:], -1) { // the last span has no end
		r.Visible = append(r.Visible, VisibleReport{FromMillis: visibleFrom[i], ToMillis: to})
	}
	var ages []int64
	r.Percent = over(samples, "%", 0, func(s *sample) *float64 {
		before := r.Stale
		for _, read := range s.reads {
			if read.K > 0 {
				r.Stale, r.KMax = r.Stale+1, max(r.KMax, read.K)
			}
			if read.K > 0 && read.Age > 0 {
				ages = append(ages, read.Age)
			}
			if span := find(r.Visible, func(v *VisibleReport) bool { return millis(read.SinceLatest) < v.ToMillis || v.ToMillis < 0 }); read.SinceLatest >= 0 {
				if span.Reads++; read.SawLatest {
					span.Seen++
				}
			}
		}
		r.Reads, r.ByVersion, r.ByVersionOf = r.Reads+len(s.reads), r.ByVersion+s.staleVersions, r.ByVersionOf+s.of
		return quotient(100*(r.Stale-before), len(s.reads))
	})
	slices.Sort(ages)
	r.AgeP50, r.AgeP99, r.AgeMax = percentile(ages, 500), percentile(ages, 990), percentile(ages, 1000)
	r.Visible = slices.DeleteFunc(r.Visible, func(v VisibleReport) bool { return v.Reads == 0 })
	return r
}

func inDoubtReport(samples []sample) *InDoubtReport {
	samples = slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return s.inDoubt == nil })
	if len(samples) == 0 {
		return nil
	}
	return &InDoubtReport{
		Branches:    over(samples, "branches", 0, func(s *sample) *float64 { return new(float64(s.inDoubt.Branches)) }),
		Longest:     over(samples, "ms", 0, func(s *sample) *float64 { return new(1000 * s.inDoubt.LongestSeconds) }),
		LockSeconds: over(samples, "lock-seconds", 0, func(s *sample) *float64 { return &s.inDoubt.LockSeconds }),
		Bystanders:  over(samples, "requests", 0, func(s *sample) *float64 { return new(float64(s.inDoubt.Bystanders)) }),
		Open:        total(samples, func(s sample) int { return s.inDoubt.Open }),
	}
}

// offered returns the kinds of operation that the protocol supports: those it did not
// refuse as unsupported, or answered at least once, in any phase.
func (r *Row) offered() map[history.Kind]bool {
	kinds := map[history.Kind]bool{}
	for _, run := range slices.Concat(r.samples...) {
		for of := range run.latencies {
			kinds[of.kind] = true
		}
		for _, s := range run.shares {
			kinds[s.Kind] = kinds[s.Kind] || s.Answered > 0 || !slices.Contains(run.refused, s.Kind)
		}
	}
	return kinds
}

// delayOf returns the one-way delay of a steady phase.
func delayOf(phase string) (ms int, steady bool) {
	_, err := fmt.Sscanf(phase, phaseSteady+"%dms", &ms)
	return ms, err == nil
}
