package reports

import (
	"cmp"
	"math"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// TargetReport says whether a design has met its scenario's targets in every run.
type TargetReport struct {
	// Status is violated if a target was missed, else unknown if one could not be measured, and else holds.
	Status verdict.Status `json:"status"`
	// Findings describes each target that was missed or not measured.
	Findings []i18n.Message `json:"findings"`
}

// Describe returns the findings as one text.
func (t *TargetReport) Describe() i18n.Message { return i18n.Clauses(t.Findings...) }

// checkTargets returns the worst figures of the row's runs, which report summarizes, and what they say about its targets.
// That is nil if it has none.
func (r *Row) checkTargets(report *RowReport) ([]Cell, *TargetReport) {
	var targets spec.ServiceTargets
	if r.Scenario != nil {
		targets = r.Phases[0].Run.Targets
	}
	cells := []Cell{
		r.loadCell(report, targets != spec.ServiceTargets{}),
		r.latencyCell(measureRead, targets.ReadLatency, history.Read),
		r.latencyCell(measureWrite, targets.WriteLatency, r.writeKinds()...),
		r.outageCell(millisOf(targets.Outage)),
		r.inDoubtCell(report),
		r.lostCell(targets.LostWrites),
		r.worstCell(measureStale, r.eachSample, (*sample).stalePercent),
		r.consistencyCell(report, targets.Consistency),
		r.worstCell(measureSoftState, r.eachRun, func(s *sample) *float64 { return s.softStateMillis }),
		r.convergenceCell(millisOf(targets.Convergence)),
		r.latencyCell(measureTransfer, targets.TransferLatency, r.transferKind()),
		r.allOrNothingCell(targets.AllOrNothing),
		r.halfVisibleCell(millisOf(targets.HalfVisible)),
		r.lockedCell(millisOf(targets.Locked)),
		r.isolationCell(report, targets.Isolation),
		r.servedCell(targets.Served),
	}
	t := &TargetReport{Status: verdict.Holds, Findings: []i18n.Message{}}
	for i := range cells {
		c := &cells[i]
		for _, phase := range append(slices.Clip(r.Phases), *r.healthyPhase()) {
			for _, s := range phase.samples {
				c.doubt(c.Measure != measureLoad && phase.hasFaults() && (!s.hasPlayedAllFaults || len(s.faults) == 0), "unplayed")
				c.doubt(s.isLeaderMisplaced, "leader")
			}
		}
		if c.setStatus(); c.Status == "" || c.Status == verdict.Holds {
			continue
		}
		if t.Findings = append(t.Findings, c.describeFinding()); t.Status != verdict.Violated {
			t.Status = c.Status
		}
	}
	if targets == (spec.ServiceTargets{}) {
		return cells, nil
	}
	return cells, t
}

// eachSample calls visit for every run of the row's phases.
func (r *Row) eachSample(visit func(*Phase, *sample)) {
	for p := range r.Phases {
		for i := range r.Phases[p].samples {
			visit(&r.Phases[p], &r.Phases[p].samples[i])
		}
	}
}

// eachRun is like eachSample, and begins with the runs in which a failure is aimed at one transfer.
func (r *Row) eachRun(visit func(*Phase, *sample)) {
	for p := range r.aimed {
		visit(&r.aimed[p], &r.aimed[p].samples[0])
	}
	r.eachSample(visit)
}

// worstCell returns the highest figure of the runs that each visits.
func (r *Row) worstCell(name string, each func(func(*Phase, *sample)), figureOf func(*sample) *float64) Cell {
	c := newCell(name, nil)
	each(func(phase *Phase, s *sample) {
		if value := figureOf(s); value != nil {
			c.offer(figure{value: *value, moment: moment{phase: phase, sample: s}})
		}
	})
	return c
}

// inDoubtCell returns the longest time for which a participant was in doubt. If nodes crash, only those runs count,
// because every commit protocol may block in a partition.
func (r *Row) inDoubtCell(report *RowReport) Cell {
	hasCrash := report.crashPhase().HasCrash
	c := r.worstCell(measureInDoubt, r.eachRun, func(s *sample) *float64 {
		if s.inDoubt == nil || hasCrash && !hasFault(s.faults, sim.FaultCrash) {
			return nil
		}
		return new(1000 * s.inDoubt.LongestSeconds)
	})
	if hasCrash {
		c.target = i18n.New("report.measure.in-doubt.note")
	}
	return c
}

// failingPercentMax is the percentage of the requests that may fail without any failure, as on links that lose some.
// A design that fails more does not carry the load, whatever its targets are.
const failingPercentMax = 10.0

// loadCell returns the highest percentage of one place's requests of one kind that were not served without a failure.
// A single one among others may be chance.
func (r *Row) loadCell(report *RowReport, hasTargets bool) Cell {
	c, phase := newCell(measureLoad, optional(failingPercentMax, hasTargets)), r.healthyPhase()
	type pool struct {
		first *sample
		place *place
		kind  history.Kind
		measure.Share
	}
	var pools []pool
	for i := range phase.samples {
		s := &phase.samples[i]
		for k, p := range s.places {
			for _, kind := range p.kinds {
				isSame := func(other *pool) bool {
					return other.first.leader == s.leader && other.place.name == p.name && other.kind == kind
				}
				findOrAppend(&pools, isSame, pool{first: s, place: &s.places[k], kind: kind}).Add(p.load[kind])
			}
		}
	}
	for _, p := range pools {
		f := figure{place: p.place.name, cause: p.place.describeErrors(beforeFault), moment: moment{phase, p.first, p.place.slowest[waitKey{kind: p.kind}].at}}
		if failed := p.Total - p.Answered; failed == 1 && p.Answered > 0 {
			c.offer(f)
		} else if p.Total > 0 {
			f.value = *mean(100*failed, p.Total)
			c.offer(f)
		}
	}
	if report.Unsupported != nil {
		c.Value, c.Phase, c.Place, c.Leader, c.moment = new(100.0), "", "", "", moment{}
		c.Cause = i18n.New("report.cause.unsupported", "Kinds", i18n.And(mapOf(report.Unsupported, kindName)...))
	}
	return c
}

// servedCell returns the lowest percentage of a place's requests that have succeeded during a partition that has not cut it off.
// In the question on transfers only those count. limit may be nil.
func (r *Row) servedCell(limit *network.Probability) Cell {
	c := newCell(measureServed, nil)
	if limit != nil {
		c.Limit = new(100 * float64(*limit) / float64(network.Certain))
	}
	type pool struct {
		moment
		place *place
		measure.Share
	}
	var pools []pool
	hasPartition := false
	r.eachSample(func(phase *Phase, s *sample) {
		hasPartition = hasPartition || hasFault(s.faults, sim.FaultPartition)
		c.doubt(hasFault(s.faults, sim.FaultPartition) && s.isEveryPlaceGivenUp(), "given-up")
		for k := range s.places {
			p := &s.places[k]
			if !hasFault(s.faults, sim.FaultPartition) || !p.isInLargestSide || p.isGivenUp() {
				continue
			}
			isSame := func(other *pool) bool {
				return other.phase == phase && other.sample.leader == s.leader && other.place.name == p.name
			}
			all := findOrAppend(&pools, isSame, pool{moment: moment{phase, s, s.during.From}, place: p})
			for _, share := range p.shares {
				if r.question != questionTransfers || share.Kind == r.transferKind() {
					all.Add(share.Share)
					all.at = max(all.at, min(all.place.slowest[waitKey{period: duringFault, kind: share.Kind}].at, all.sample.during.To))
				}
			}
		}
	})
	for _, p := range pools {
		if p.Total == 0 {
			continue
		}
		low, high := confidenceInterval(p.Answered, p.Total)
		c.offer(figure{value: *mean(100*p.Answered, p.Total), place: p.place.name, cause: p.sample.explainUnserved(p.place, p.at), moment: p.moment})
		c.atBest = new(min(100*high, *cmp.Or(c.atBest, new(100.0))))
		c.doubt(limit != nil && p.Answered < p.Total && 100*low < *c.Limit, "chance")
	}
	c.doubt(!hasPartition, "no-partition")
	return c
}

// healthyPhase returns the phase with the most requests before any fault. A row with targets has one without faults.
func (r *Row) healthyPhase() *Phase {
	if healthy := find(r.experiments, func(p *Phase) bool { return p.Name == phaseHealthy }); healthy != nil {
		return healthy
	}
	latest := &r.Phases[0]
	for p := range r.Phases {
		if r.Phases[p].samples[0].before.To > latest.samples[0].before.To {
			latest = &r.Phases[p]
		}
	}
	return latest
}

// writeKinds returns the kinds of request to which a target for writes applies: all but reads. The built-in comparison has
// only plain writes in common.
func (r *Row) writeKinds() []history.Kind {
	if r.isInComparison() {
		return []history.Kind{history.Write}
	}
	return []history.Kind{history.Write, history.CAS, history.Transfer, history.Txn, history.Request}
}

// latencyCell returns the highest percentile of the latency of one of the kinds at any place. target may be nil.
func (r *Row) latencyCell(name string, target *spec.LatencyTarget, kinds ...history.Kind) Cell {
	c, goal := newCell(name, nil), *cmp.Or(target, &spec.LatencyTarget{Percentile: spec.Median})
	if target != nil {
		c.Limit = millisOf(&goal.Limit)
	}
	c.target = describeLatencyTarget(goal, c.Limit)
	for _, kind := range kinds {
		c.offerLatency(r.healthyPhase(), waitKey{beforeFault, kind, name == measureTransfer}, goal.Percentile)
		for p := range r.Phases {
			if goal.DuringFailure && r.Phases[p].hasFaults() {
				c.offerLatency(&r.Phases[p], waitKey{duringFault, kind, name == measureTransfer}, goal.Percentile)
			}
		}
	}
	r.eachSample(func(_ *Phase, s *sample) {
		c.doubt(goal.DuringFailure && s.isEveryPlaceGivenUp(), "given-up")
	})
	c.doubt(name == measureTransfer && c.Value == nil, "transfers")
	c.doubt(goal.DuringFailure && !slices.ContainsFunc(r.Phases, Phase.hasFaults), "no-failure")
	return c
}

// ownPercentileFactor says how many times the requests that a percentile needs a single run must have to count alone.
const ownPercentileFactor = 5

// offerLatency offers a percentile of the selected requests at each place: of all runs with the same leader together,
// and of each single run that has enough of them.
func (c *Cell) offerLatency(phase *Phase, key waitKey, percentile network.Probability) {
	type pool struct {
		first *sample
		place *place
		waits []int64
	}
	offer := func(p pool) {
		sorted := slices.Sorted(slices.Values(p.waits))
		rank := (int64(len(sorted))*int64(percentile) + int64(network.Certain) - 1) / int64(network.Certain)
		f := figure{value: toMillis(sorted[rank-1]), isLowerBound: sorted[rank-1] == history.Never, place: p.place.name}
		f.cause, f.moment = p.first.explainLatency(p.place, key, f.isLowerBound), moment{phase, p.first, p.place.slowest[key].at}
		c.offer(f)
	}
	needed := int(math.Ceil(float64(network.Certain) / float64(cmp.Or(network.Certain-percentile, network.Certain))))
	var pools []pool
	for i := range phase.samples {
		s := &phase.samples[i]
		for k := range s.places {
			p := &s.places[k]
			if key.period == duringFault && p.isGivenUp() || !slices.Contains(p.kinds, key.kind) || key.isAcross && !s.hasTransferredAcross(key.kind) {
				continue
			}
			c.doubt(key.period == duringFault && p.missesFault, "requests")
			all := findOrAppend(&pools, func(other *pool) bool { return other.place.name == p.name && other.first.leader == s.leader }, pool{first: s, place: p})
			if all.waits = append(all.waits, p.waits[key]...); len(p.waits[key]) >= ownPercentileFactor*needed {
				offer(pool{s, p, p.waits[key]})
			}
		}
	}
	for _, p := range pools {
		if c.doubt(len(p.waits) < needed, "requests"); len(p.waits) > 0 {
			offer(p)
		}
	}
}

// lostCell returns the most writes that one run has lost.
func (r *Row) lostCell(limit *int) Cell {
	c := newCell(measureLost, nil)
	if limit != nil {
		c = newCell(measureLost, new(float64(*limit)))
	}
	r.eachRun(func(phase *Phase, s *sample) {
		isOpen, count := s.lostWrites.InspectedRuns == 0 || s.lostWrites.UnsettledRuns > 0, s.lostCount()
		if phase.aim != nil && s.lostIDs == nil { // One transfer can refute, and no more.
			return
		}
		if count != nil {
			c.offer(figure{value: *count, isLowerBound: isOpen, cause: s.explainLoss(), moment: moment{phase, s, max(s.lostAt, s.during.From)}})
		}
		c.doubt(isIdle(phase.samples), "requests")
		c.requirePromise(s, limit == nil || *limit > 0 || s.promise.keepsWrites)
		c.doubt(s.hasHalted, "halted")
		c.doubt(s.hasUntracedWrites, "untraced")
		c.doubt(s.lostWrites.InspectedRuns == 0, "opaque")
		c.doubt(isOpen, "unsettled")
	})
	return c
}

// isIdle reports whether no run has sent a write during its faults, or has had one acknowledged.
func isIdle(samples []sample) bool {
	return !slices.ContainsFunc(samples, func(s sample) bool { return s.hasWritesInFault }) ||
		!slices.ContainsFunc(samples, func(s sample) bool { return s.lostWrites.Acknowledged > 0 })
}

// consistencyCell returns the number of runs that have violated a model, or linearizability if that is "".
func (r *Row) consistencyCell(report *RowReport, model string) Cell {
	c := newCell(measureConsistency, optional(0, model != ""))
	v := report.findVerdict(cmp.Or(model, property.Linearizable))
	if strict := report.findVerdict(history.StrictSerializable); model == "" && strict != nil && !slices.ContainsFunc(samplesOf(r.Phases), func(s sample) bool { return !s.modelResults[0].Vacuous }) {
		v = strict // The workload has only transactions.
	}
	c.heading = i18n.New("report.column.model", "Model", modelName(v.Model))
	if v.Status == verdict.Holds {
		c.Value = new(0.0)
	}
	if v.Model == property.Linearizable || v.Model == history.StrictSerializable {
		r.eachRun(func(phase *Phase, s *sample) {
			if s.isSplit {
				c.offerHarm("split", moment{phase, s, s.brokenAt})
			}
		})
	}
	if c.offerCounterexample(v.Counterexample); v.Violated > 0 {
		c.Value = new(float64(v.Violated))
	}
	c.doubt(v.Unknown > 0, "undecided")
	c.doubt(!report.hasWrites(), "requests")
	r.eachSample(func(_ *Phase, s *sample) { c.requirePromise(s, s.isModelPromised(v.Model)) })
	return c
}

// convergenceCell returns the longest time for which the replicas have differed after a failure.
func (r *Row) convergenceCell(limit *float64) Cell {
	c := newCell(measureConvergence, limit)
	c.doubt(!slices.ContainsFunc(r.Phases, Phase.hasFaults), "no-failure")
	r.eachSample(func(phase *Phase, s *sample) {
		if !phase.hasFaults() {
			return
		}
		if at := (moment{phase, s, s.during.To}); s.convergenceMillis != nil {
			c.offer(figure{value: *s.convergenceMillis, cause: i18n.New("report.cause.catching-up"), moment: at})
		} else if s.divergenceMillis != nil && s.hasHealed() { // The run has ended first.
			c.offer(figure{value: toMillis(s.end - s.during.To), isLowerBound: true, cause: i18n.New("report.cause.diverged"), moment: at})
		}
		c.doubt(isIdle(phase.samples), "requests")
		c.doubt(s.convergenceMillis == nil, "unsettled")
		c.requirePromise(s, !s.promise.waives(property.Convergence))
	})
	return c
}

// cell returns the row's cell for a measure.
func (r *RowReport) cell(name string) *Cell {
	return find(r.Cells, func(c *Cell) bool { return c.Measure == name })
}

// findVerdict returns the row's verdict on the named model, or nil if it was not checked.
func (r *RowReport) findVerdict(model string) *VerdictReport {
	return find(r.Verdicts, func(v *VerdictReport) bool { return v.Model == model })
}
