package reports

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/verdict"
	"quorumlab/sim/render"
)

// steady sums up the latencies without faults, by kind and delay.
func (r *Row) steady() []SteadyReport {
	reports := []SteadyReport{}
	for _, kind := range []history.Kind{history.Read, history.Write, history.Transfer} {
		steady := SteadyReport{Kind: kind}
		points := make([][]measure.Point, len(r.samples[0]))
		for p, name := range r.Phases {
			delay, is := delayOf(name)
			if !is {
				continue
			}
			took := latenciesOf(r.samples[p], partBefore, "", kind)
			for s, sorted := range took {
				if median := percentile(sorted, 500); median != nil {
					points[s] = append(points[s], measure.Point{X: float64(delay), Y: *median})
				}
			}
			steady.Delays = append(steady.Delays, DelayReport{Millis: delay, Latency: timingOf(took)})
		}
		steady.Slope = over(points, "ms/ms", 0, func(of *[]measure.Point) *float64 { return known(measure.Slope(*of)) })
		if steady.Slope != nil { // of one delay only there is nothing to compare
			reports = append(reports, steady)
		}
	}
	return reports
}

// costKinds are the kinds of operation whose costs are reported.
var costKinds = []string{cost.Read, cost.Write}

// addCosts sums up what operations cost in the runs where that was counted.
func (r *RowReport) addCosts(samples []sample) {
	samples = slices.DeleteFunc(slices.Clone(samples), func(s sample) bool { return s.cost == nil || s.end == 0 })
	r.Upkeep = over(samples, "messages/s", 0, func(s *sample) *float64 {
		return new(float64(s.cost.Background.MessageCount()) / (float64(s.end) / 1e9))
	})
	for _, kind := range costKinds {
		var answered int64
		means := make([][4]*float64, len(samples)) // per operation, of each run
		for i := range samples {
			o := samples[i].cost.Of(kind)
			answered += o.Answered
			means[i] = [...]*float64{
				quotient(o.MessageCount(), o.Answered),
				quotient(total(o.Messages, func(m cost.Messages) int64 { return m.Bytes }), o.Answered),
				quotient(total(o.Fsyncs, func(f cost.Fsyncs) int64 { return f.Count }), o.Answered),
				quotient(total(o.Delays, func(d cost.Delays) int64 { return int64(d.Delays) * d.Operations }), total(o.Delays, func(d cost.Delays) int64 { return d.Operations })),
			}
		}
		figure := func(i int, unit string) *Figure {
			return over(means, unit, 0, func(of *[4]*float64) *float64 { return of[i] })
		}
		if answered > 0 {
			r.Cost = append(r.Cost, CostReport{kind, answered, figure(0, "messages"), figure(1, "bytes"), figure(2, "forced writes"), figure(3, "message delays")})
		}
	}
}

// verdictOn summarizes the verdicts on the m'th model in some phases, and finds the smallest
// witness in the first phase that violates it; ties go to the first seed.
func verdictOn(m int, model string, phases []string, samples [][]sample) VerdictReport {
	v, untested := VerdictReport{Model: model, Verdict: verdict.Holds, Where: []PhaseCount{}}, ""
	for p := range samples {
		for _, s := range samples[p] {
			j := s.verdicts[m]
			if j.vacuous {
				untested = render.English(j.Explanation)
				continue
			}
			phase := phases[p]
			if _, steady := delayOf(phase); steady {
				phase = withoutFault
			}
			count := entry(&v.Where, func(c *PhaseCount) bool { return c.Phase == phase }, PhaseCount{Phase: phase})
			v.Runs, v.Tested, count.Runs = v.Runs+1, v.Tested+j.Exercised, count.Runs+1
			switch j.Status {
			case verdict.Violated:
				v.Violated, count.Shown = v.Violated+1, count.Shown+1
				if v.Witness == nil || v.Witness.Phase == phases[p] && len(j.Counterexample) < len(v.Witness.Operations) {
					v.Witness = &Witness{Phase: phases[p], Seed: s.seed, Words: render.English(j.Explanation), Key: j.Key, Operations: j.Counterexample.IDs()}
				}
			case verdict.Unknown:
				v.Unknown, v.Why = v.Unknown+1, render.English(j.Explanation)
			}
		}
	}
	v.Where = slices.DeleteFunc(v.Where, func(c PhaseCount) bool { return c.Shown == 0 })
	switch {
	case v.Violated > 0:
		v.Verdict, v.Why = verdict.Violated, ""
	case v.Runs == 0:
		v.Verdict, v.Why = verdict.Unknown, untested
	case v.Unknown > 0:
		v.Verdict = verdict.Unknown
	}
	return v
}

// withoutFault is the collective name of the fault-free phases.
const withoutFault = "no-fault"
