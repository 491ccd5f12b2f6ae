package reports

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// outageCell returns the longest outage of a place that is not given up.
func (r *Row) outageCell(limit *float64) Cell {
	c := newCell(measureOutage, limit)
	c.doubt(!slices.ContainsFunc(r.Phases, Phase.hasFaults), "no-failure")
	r.eachSample(func(phase *Phase, s *sample) {
		isMeasured := false
		for k := range s.places {
			p := &s.places[k]
			if p.isGivenUp() || p.strip.Place == "" {
				continue
			}
			isMeasured, c.resolution = true, toMillis(s.deadline)
			c.offer(s.outageFigure(phase, p))
			if len(s.faults) > 0 && limit != nil {
				c.doubt(toMillis(p.resolution) > *limit, "resolution")
				c.doubt(!p.isOutageOver, "ended-first")
				c.doubt(s.outlastsFault(p, p.faultsToSurvive), "short-failure")
				c.doubt(s.hasOnlyBriefFaults(), "brief-failure")
				c.doubt(hasUntestedKind(phase.samples, p), "requests")
				c.doubt(s.failsLate(p, int64(*limit*1e6)), "late")
			}
		}
		c.doubt(s.isEveryPlaceGivenUp(), "given-up")
		c.doubt(!isMeasured, "requests")
	})
	return c
}

func (s *sample) isEveryPlaceGivenUp() bool {
	return s.places != nil && !slices.ContainsFunc(s.places, func(p place) bool { return !p.isGivenUp() })
}

// hasUntestedKind reports whether a place has sent some kind of request in the second half of the faults of no run.
func hasUntestedKind(samples []sample, p *place) bool {
	return slices.ContainsFunc(p.kinds, func(kind history.Kind) bool {
		return !slices.ContainsFunc(samples, func(s sample) bool {
			return slices.ContainsFunc(s.places, func(other place) bool { return other.name == p.name && slices.Contains(other.lateKinds, kind) })
		})
	})
}

// retriesMax is how often a longer run repeats a place's request at most.
const retriesMax = 30

// newLongerRun returns a copy of a run that has ended during an outage shorter than its target, or else nil. In the copy
// each such place repeats its last failed request until the target has passed.
func (s *sample) newLongerRun(result *runner.Result) *spec.Run {
	run, limit := result.Run, result.Run.Targets.Outage
	if limit == nil {
		return nil
	}
	run.Expect, run.Liveness, run.Script = spec.Expectation{}, 0, slices.Clone(run.Script)
	for k := range s.places {
		p := &s.places[k]
		if p.lastFailed == 0 || p.isOutageOver || p.isGivenUp() || s.outage(p) > int64(*limit) {
			continue
		}
		again := run.Script[p.lastFailed-1]
		pause := max(longestWait(&run.Clients[again.Client-1])+run.Deadline, *limit/retriesMax)
		for at := result.Duration + pause; at <= result.Duration+*limit+2*pause; at += pause {
			again.At, p.retries = at, append(p.retries, len(run.Script)+1)
			run.Script, run.Until = append(run.Script, again), max(run.Until, at+pause)
		}
	}
	if len(run.Script) == len(result.Run.Script) {
		return nil
	}
	return &run
}

// includeLongerRun extends each place's last outage to the last of its retries that came before any answer.
func (s *sample) includeLongerRun(longer *runner.Result) {
	ops := slices.Collect(longer.ScheduledOperations())
	for k := range s.places {
		p := &s.places[k]
		known := s.outage(p)
		for _, id := range p.retries {
			op := find(ops, func(op *measure.Operation) bool { return op.ID == id })
			if op.Wait() <= s.deadline {
				break
			}
			p.lastingOutage = known + op.Intended - p.strip.Outages[len(p.strip.Outages)-1].To
		}
	}
}

// outage returns for how long the place has lacked service since the faults began, except while it was given up.
func (s *sample) outage(p *place) int64 {
	total := measure.Overlap(p.strip.Outages, measure.Window{From: s.during.From, To: s.end})
	if p.isGivenUp() {
		return total
	}
	return max(p.lastingOutage, total-measure.Overlap(p.strip.Outages, p.givenUp...))
}

// outlastsFault reports whether the outages of a place take up over two thirds of one of the given faults. The service
// has then hardly come back by itself. Beside a longer fault, one that is shorter than the deadline does not count.
func (s *sample) outlastsFault(p *place, faults []faultlog.FaultSpan) bool {
	var windows []measure.Window
	var longest int64
	for _, f := range faults {
		w := measure.Window{From: int64(f.From), To: min(int64(f.To), s.workloadEnd)}
		windows = append(windows, w)
		longest = max(longest, w.To-w.From)
	}
	return slices.ContainsFunc(windows, func(w measure.Window) bool {
		return w.To-w.From >= min(longest, s.deadline) && 3*measure.Overlap(p.strip.Outages, w) > 2*(w.To-w.From)
	})
}

// hasOnlyBriefFaults reports whether the faults have lasted so briefly that requests may just have waited for their end.
func (s *sample) hasOnlyBriefFaults() bool {
	longest := slices.MaxFunc(s.faults, func(a, b faultlog.FaultSpan) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
	return longest.To > longest.From && int64(longest.To-longest.From) < 2*s.deadline
}

// failsLate reports whether an outage of a place has begun while nodes were away, but over the given time after the last
// fault had. A few keys may then have lacked service all along, and have rarely been requested.
func (s *sample) failsLate(p *place, after int64) bool {
	return slices.ContainsFunc(p.strip.Outages, func(outage measure.Window) bool {
		at := time.Duration(outage.From)
		isRecent := func(change time.Duration) bool { return change <= at && at-change <= time.Duration(after) }
		return slices.ContainsFunc(p.faultsToSurvive, func(f faultlog.FaultSpan) bool {
			return separatesReplicas(f) && f.From <= at && outage.From+s.deadline < int64(f.To)
		}) && !slices.ContainsFunc(s.faults, func(f faultlog.FaultSpan) bool { return isRecent(f.From) || isRecent(f.To) })
	})
}
