package reports

import (
	"slices"

	"quorumlab/checker/cost"
	"quorumlab/checker/linear"
	"quorumlab/checker/measure"
	"quorumlab/checker/verdict"
)

// steady sums up the latencies without faults, by kind and delay.
func (c *Collected) steady(row int) []SteadyReport {
	reports := []SteadyReport{}
	for _, kind := range []linear.Kind{linear.Read, linear.Write, linear.Transfer} {
		r := SteadyReport{Kind: kind}
		points := make([][]measure.Point, len(c.seeds))
		for p, name := range c.rows[row].Phases {
			delay, steady := delayOf(name)
			if !steady {
				continue
			}
			var took [][]int64
			for s := range c.samples[row][p] {
				sorted := latenciesOf(&c.samples[row][p][s], partBefore, "", kind)
				took = append(took, sorted)
				if median := percentile(sorted, 500); median != nil {
					points[s] = append(points[s], measure.Point{X: float64(delay), Y: *median})
				}
			}
			r.Delays = append(r.Delays, DelayReport{Millis: delay, Latency: timingOf(took)})
		}
		var slopes []float64
		for _, of := range points {
			if slope, ok := measure.Slope(of); ok {
				slopes = append(slopes, slope)
			}
		}
		r.Slope = figureOf(slopes, "ms/ms", len(slopes))
		if r.Slope != nil { // of one delay only there is nothing to compare
			reports = append(reports, r)
		}
	}
	return reports
}

// costs sums up what operations cost, in the phase where that was counted.
func (c *Collected) costs(row int, report *RowReport) {
	at := slices.IndexFunc(c.rows[row].Phases, c.rows[row].costs)
	if at < 0 {
		return
	}
	samples := c.samples[row][at]
	report.Upkeep = over(samples, "messages/s", 0, func(s *sample) *float64 {
		if s.cost == nil || s.end == 0 {
			return nil
		}
		return new(float64(s.cost.Upkeep.Sent()) / (float64(s.end) / 1e9))
	})
	for _, kind := range []string{cost.Read, cost.Write} {
		r := CostReport{Kind: kind}
		each := func(unit string, of func(*cost.Operations) float64) *Figure {
			return over(samples, unit, 0, func(s *sample) *float64 {
				if s.cost == nil {
					return nil
				}
				o := s.cost.Of(kind)
				if o.Answered == 0 {
					return nil
				}
				return new(of(&o) / float64(o.Answered))
			})
		}
		r.Messages = each("messages", func(o *cost.Operations) float64 {
			r.Answered += o.Answered
			return float64(o.Sent())
		})
		r.Bytes = each("bytes", func(o *cost.Operations) (sum float64) {
			for _, m := range o.Messages {
				sum += float64(m.Bytes)
			}
			return sum
		})
		r.Forces = each("forced writes", func(o *cost.Operations) (sum float64) {
			for _, f := range o.Forces {
				sum += float64(f.Count)
			}
			return sum
		})
		r.Delays = over(samples, "message delays", 0, func(s *sample) *float64 {
			if s.cost == nil {
				return nil
			}
			return meanDelays(s.cost.Of(kind).Delays)
		})
		if r.Messages != nil {
			report.Cost = append(report.Cost, r)
		}
	}
}

func meanDelays(delays []cost.Delays) *float64 {
	sum, n := int64(0), int64(0)
	for _, d := range delays {
		sum, n = sum+int64(d.Delays)*d.Operations, n+d.Operations
	}
	if n == 0 {
		return nil
	}
	return new(float64(sum) / float64(n))
}

// verdicts summarizes the verdicts of all phases, and finds the smallest witness in the
// first phase that violates each; ties go to the first seed.
func (c *Collected) verdicts(row int) []VerdictReport {
	var reports []VerdictReport
	for m, model := range c.models {
		v, untested := VerdictReport{Model: model.Name, Verdict: verdict.Holds, Where: []PhaseCount{}}, ""
		for p, name := range c.rows[row].Phases {
			for i := range c.samples[row][p] {
				s := &c.samples[row][p][i]
				j := s.verdicts[m]
				if j.vacuous {
					untested = j.Explanation
					continue
				}
				v.Runs++
				v.Tested += j.Statements
				v.count(name, j.Verdict == verdict.Violated)
				switch j.Verdict {
				case verdict.Violated:
					v.Violated++
					if v.Witness == nil || v.Witness.Phase == name && len(j.Witness) < len(v.Witness.history) {
						v.Witness = witnessOf(name, s.seed, j)
					}
				case verdict.Unknown:
					v.Unknown++
					v.Why = j.Explanation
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
		reports = append(reports, v)
	}
	return reports
}

// withoutFault is the collective name of the fault-free phases.
const withoutFault = "no-fault"

// count adds a run of a phase.
func (v *VerdictReport) count(phase string, violated bool) {
	if _, steady := delayOf(phase); steady {
		phase = withoutFault
	}
	of := entry(&v.Where, func(c *PhaseCount) bool { return c.Phase == phase }, PhaseCount{Phase: phase})
	of.Runs++
	if violated {
		of.Shown++
	}
}

func witnessOf(phase string, seed uint64, j judgement) *Witness {
	w := &Witness{Phase: phase, Seed: seed, Words: j.Explanation, Key: j.Key, history: j.Witness}
	for i := range j.Witness {
		w.Operations = append(w.Operations, j.Witness[i].ID)
	}
	return w
}
