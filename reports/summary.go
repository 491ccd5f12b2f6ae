package reports

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/linear"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios"
)

// Summary summarizes the collected data; witnesses are not yet traced.
func (c *Collected) Summary(command, code string) *Report {
	r := &Report{Schema: Version, Command: command, Code: code, Recorded: c.history, Bugs: []string{}}
	if len(c.seeds) > 0 {
		r.Seeds = Seeds{c.seeds[0], c.seeds[len(c.seeds)-1], len(c.seeds)}
	}
	for _, m := range c.models {
		at := slices.IndexFunc(scenarios.Properties(), func(d checker.Description) bool { return d.Name == m.Name })
		r.Models = append(r.Models, ModelName{m.Name, scenarios.Properties()[at].Sentence, m.Sticky})
	}
	for i := range c.rows {
		row := c.row(i)
		r.Rows = append(r.Rows, row)
		for p := range c.samples[i] {
			for s := range c.samples[i][p] {
				r.Steps += c.samples[i][p][s].steps
				r.Runs++
			}
		}
	}
	for i := range r.Rows {
		r.explain(&r.Rows[i])
	}
	return r
}

func (c *Collected) row(i int) RowReport {
	row := RowReport{Contender: c.rows[i].Contender, Failing: []string{}, Cost: []CostReport{}, Steady: []SteadyReport{}, Why: []string{}}
	if scenario := c.rows[i].Scenario; scenario != nil {
		row.Scenario = scenario.Name
	}
	for p, name := range c.rows[i].Phases {
		if !strings.HasPrefix(name, phaseSteady) || len(c.rows[i].Phases) == 1 {
			row.Phases = append(row.Phases, c.phase(i, p))
		}
		for _, s := range c.samples[i][p] {
			for _, failing := range s.failing {
				if !slices.Contains(row.Failing, failing) {
					row.Failing = append(row.Failing, failing)
				}
			}
		}
	}
	row.Verdicts = c.verdicts(i)
	row.Normal = map[linear.Kind]Timing{}
	for kind := range c.offered(i) {
		var took [][]int64
		for s := range c.samples[i][0] {
			took = append(took, latenciesOf(&c.samples[i][0][s], partBefore, "", kind))
		}
		row.Normal[kind] = timingOf(took)
	}
	row.Steady = c.steady(i)
	c.costs(i, &row)
	return row
}

func (c *Collected) phase(row, phase int) PhaseReport {
	samples := c.samples[row][phase]
	p := PhaseReport{Name: c.rows[row].Phases[phase], Runs: len(samples), Errors: []measure.ErrorCount{}}
	if c.rows[row].Scenario != nil {
		p.Title = cmp.Or(c.rows[row].run(p.Name).Title, p.Name)
		p.Faults = faultsWords(samples[0].faults)
	}
	var caps []measure.Share
	for i := range samples {
		s := &samples[i]
		if s.struck {
			p.Struck++
		}
		if s.broken {
			p.Broken++
		}
		caps = append(caps, s.cap)
		p.Errors = addErrors(p.Errors, s.errors)
		p.Decided, p.Mixed = p.Decided+s.decided, p.Mixed+s.mixed
	}
	measure.SortErrors(p.Errors)
	p.CAP = availableOf(caps)
	p.Failover = over(samples, "ms", p.Broken, func(s *sample) *float64 { return s.failover })
	p.Recovery = over(samples, "ms", p.Struck, func(s *sample) *float64 { return s.recovery })
	for part := range p.Goodput {
		p.Goodput[part] = over(samples, "ok/s", 0, func(s *sample) *float64 { return s.rates[part] })
	}
	p.Sides = sidesReport(samples, c.offered(row))
	p.Stale, p.Copies, p.Lost, p.InDoubt = staleReport(samples), copiesReport(samples), lostReport(samples), inDoubtReport(samples)
	for m := range c.models {
		p.Verdicts = append(p.Verdicts, verdictOf(samples, m))
	}
	return p
}

func addErrors(sum, more []measure.ErrorCount) []measure.ErrorCount {
	for _, e := range more {
		of := entry(&sum, func(s *measure.ErrorCount) bool { return s.Error == e.Error }, measure.ErrorCount{Error: e.Error})
		of.Fail, of.Info = of.Fail+e.Fail, of.Info+e.Info
	}
	return sum
}

// verdictOf returns the worst verdict of some runs.
func verdictOf(samples []sample, model int) verdict.Judgement {
	worst, judged := verdict.Holds, false
	for i := range samples {
		switch j := samples[i].verdicts[model]; {
		case j.Verdict == verdict.Violated:
			return verdict.Violated
		case j.vacuous:
			continue
		case j.Verdict == verdict.Unknown:
			worst = verdict.Unknown
		}
		judged = true
	}
	if !judged {
		return verdict.Unknown
	}
	return worst
}

// sidesReport sums up by side and kind.
func sidesReport(samples []sample, offered map[linear.Kind]bool) []SideReport {
	type place struct {
		side string
		kind linear.Kind
	}
	var places []place
	for i := range samples {
		for _, s := range samples[i].shares {
			if at := (place{s.Side, s.Kind}); !slices.Contains(places, at) {
				places = append(places, at)
			}
		}
	}
	slices.SortFunc(places, func(a, b place) int {
		return cmp.Or(cmp.Compare(sideRank(a.side), sideRank(b.side)), cmp.Compare(a.side, b.side), cmp.Compare(a.kind, b.kind))
	})
	sides := []SideReport{}
	for _, at := range places {
		if len(sides) == 0 || sides[len(sides)-1].Side != at.side {
			sides = append(sides, SideReport{Side: at.side, All: availableOf(sharesOf(samples, func(s measure.SideShare) bool {
				return s.Side == at.side && offered[s.Kind]
			}))})
		}
		side := &sides[len(sides)-1]
		shares := sharesOf(samples, func(s measure.SideShare) bool { return s.Side == at.side && s.Kind == at.kind })
		var took [][]int64
		for i := range samples {
			took = append(took, latenciesOf(&samples[i], partDuring, at.side, at.kind))
		}
		side.Kinds = append(side.Kinds, KindReport{
			Kind: at.kind, Available: availableOf(shares), Latency: timingOf(took), Offered: offered[at.kind],
		})
	}
	return sides
}

func sideRank(side string) int {
	return slices.Index([]string{SideMinority, SideMajority, SideStruck, SideOthers}, side)
}

// sharesOf returns the shares that counts picks, one per run.
func sharesOf(samples []sample, counts func(measure.SideShare) bool) []measure.Share {
	shares := make([]measure.Share, len(samples))
	for i := range samples {
		for _, s := range samples[i].shares {
			if counts(s) {
				shares[i].Add(s.Share)
			}
		}
	}
	return shares
}

// latenciesOf returns the latencies of a part, side and kind; "" matches any.
func latenciesOf(s *sample, part, side string, kind linear.Kind) []int64 {
	var lists [][]int64
	for _, l := range s.latencies {
		if l.part == part && (side == "" || l.side == side) && (kind == "" || l.kind == kind) {
			lists = append(lists, l.sorted)
		}
	}
	return merged(lists...)
}

// visibleFrom holds the bounds, in milliseconds, of the spans of t-visibility.
var visibleFrom = [...]int64{0, 5, 10, 20, 50, 100, 200, 500, 1000, 2000, 5000, 10000}

func staleReport(samples []sample) StaleReport {
	r := StaleReport{Visible: []VisibleReport{}}
	var ages []int64
	var percents []float64
	seen, reads := make([]int, len(visibleFrom)), make([]int, len(visibleFrom))
	for i := range samples {
		s := &samples[i]
		stale := 0
		for _, read := range s.reads {
			if read.K > 0 {
				stale++
				r.KMax = max(r.KMax, read.K)
				if read.Age > 0 {
					ages = append(ages, read.Age)
				}
			}
			if read.Since < 0 {
				continue
			}
			span, found := slices.BinarySearch(visibleFrom[:], read.Since/int64(time.Millisecond))
			if !found {
				span--
			}
			reads[span]++
			if read.Seen {
				seen[span]++
			}
		}
		r.Reads, r.Stale = r.Reads+len(s.reads), r.Stale+stale
		r.ByVersion, r.ByVersionOf = r.ByVersion+s.staleVersions, r.ByVersionOf+s.of
		if len(s.reads) > 0 {
			percents = append(percents, 100*float64(stale)/float64(len(s.reads)))
		}
	}
	r.Percent = figureOf(percents, "%", len(percents))
	slices.Sort(ages)
	r.AgeP50, r.AgeP99, r.AgeMax = percentile(ages, 500), percentile(ages, 990), percentile(ages, 1000)
	for i, from := range visibleFrom {
		if reads[i] > 0 {
			to := float64(-1)
			if i+1 < len(visibleFrom) {
				to = float64(visibleFrom[i+1])
			}
			r.Visible = append(r.Visible, VisibleReport{float64(from), to, reads[i], seen[i]})
		}
	}
	return r
}

func copiesReport(samples []sample) *CopiesReport {
	diverged := over(samples, "values beyond the first", 0, func(s *sample) *float64 { return s.diverged })
	if diverged == nil {
		return nil
	}
	return &CopiesReport{diverged, over(samples, "ms", diverged.N, func(s *sample) *float64 { return s.convergence })}
}

func lostReport(samples []sample) (sum LostReport) {
	for i := range samples {
		l := &samples[i].lost
		sum.Acknowledged, sum.Lost, sum.Outrun = sum.Acknowledged+l.Acknowledged, sum.Lost+l.Lost, sum.Outrun+l.Outrun
		sum.Runs, sum.ByReads, sum.ByReadsOf = sum.Runs+l.Runs, sum.ByReads+l.ByReads, sum.ByReadsOf+l.ByReadsOf
	}
	return sum
}

func inDoubtReport(samples []sample) *InDoubtReport {
	figure := func(unit string, of func(*scenarios.InDoubt) float64) *Figure {
		return over(samples, unit, 0, func(s *sample) *float64 {
			if s.inDoubt == nil {
				return nil
			}
			return new(of(s.inDoubt))
		})
	}
	open := 0
	r := &InDoubtReport{
		Branches: figure("branches", func(d *scenarios.InDoubt) float64 {
			open += d.Open
			return float64(d.Branches)
		}),
		Longest:     figure("ms", func(d *scenarios.InDoubt) float64 { return 1000 * d.LongestSeconds }),
		LockSeconds: figure("lock-seconds", func(d *scenarios.InDoubt) float64 { return d.LockSeconds }),
		Bystanders:  figure("requests", func(d *scenarios.InDoubt) float64 { return float64(d.Bystanders) }),
	}
	if r.Branches == nil {
		return nil
	}
	r.Open = open
	return r
}

// offered returns the kinds of operation that the protocol supports: those it did not
// refuse as unsupported, or answered at least once, in any phase.
func (c *Collected) offered(row int) map[linear.Kind]bool {
	kinds := map[linear.Kind]bool{}
	for p := range c.samples[row] {
		for i := range c.samples[row][p] {
			run := &c.samples[row][p][i]
			has := func(kind linear.Kind, answered bool) {
				kinds[kind] = kinds[kind] || answered || !slices.Contains(run.refused, kind)
			}
			for _, l := range run.latencies {
				has(l.kind, len(l.sorted) > 0)
			}
			for _, s := range run.shares {
				has(s.Kind, s.Answered > 0)
			}
		}
	}
	return kinds
}

// delayOf returns the one-way delay of a steady phase.
func delayOf(phase string) (int, bool) {
	text, steady := strings.CutPrefix(phase, phaseSteady)
	if !steady {
		return 0, false
	}
	ms, err := strconv.Atoi(strings.TrimSuffix(text, "ms"))
	return ms, err == nil
}
