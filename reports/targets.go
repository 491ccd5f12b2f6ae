package reports

import (
	"cmp"
	"math"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/network"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A run can show that a design loses writes or violates a model, but not that it never does: that may need another key or
// another instant. So those two targets are met only if the design promises them, and no run contradicts it.

// These are the values of Cell.Measure, in the order of the table's columns.
const (
	measureLoad        = "load"
	measureRead        = "read-latency"
	measureWrite       = "write-latency"
	measureOutage      = "outage"
	measureInDoubt     = "in-doubt"
	measureLost        = "lost-writes"
	measureStale       = "stale-reads"
	measureConsistency = "consistency"
	measureSoftState   = "soft-state"
	measureConvergence = "convergence"
)

// Cell is the worst figure of a design for one measure, over all failures, places, leaders and seeds.
type Cell struct {
	// Measure is the key of a target, or "load", "in-doubt", "stale-reads" or "soft-state".
	Measure string `json:"measure"`
	// Value is in milliseconds for a time, and counts writes or violating runs. It is a percentage of the requests that
	// fail for the load, of the reads for stale reads, and of the keys for the soft state. It is nil if nothing was measured.
	Value *float64 `json:"value"`
	// IsLowerBound is true if the true figure may be higher. A latency is then that of requests without an answer.
	IsLowerBound bool `json:"lower_bound,omitempty"`
	// Limit is the target, in the unit of Value, or nil.
	Limit *float64 `json:"limit,omitempty"`
	// Status says whether the target was met. It is "" if there is none.
	Status verdict.Status `json:"status,omitempty"`
	// Doubt says why the figure does not show that a target is met.
	Doubt i18n.Message `json:"doubt,omitzero"`
	// Phase names the failure from which the figure comes.
	Phase string `json:"phase,omitempty"`
	// Place names the clients, if the figure is that of some.
	Place string `json:"place,omitempty"`
	// Leader names the node that led when the failure began, or is "".
	Leader string `json:"leader,omitempty"`
	// Seed is that of the run, or of the first of those whose latencies were pooled.
	Seed uint64 `json:"seed,omitempty"`

	// heading names the measure, and target says which requests or what limit it is about.
	heading, target i18n.Message
	// resolution is the value below which figures cannot be told apart.
	resolution float64
}

// TargetReport says whether a design has met its scenario's targets in every run.
type TargetReport struct {
	// Status is violated if a target was missed, else unknown if one could not be measured, and else holds.
	Status verdict.Status `json:"status"`
	// Findings describes each target that was missed or not measured.
	Findings []i18n.Message `json:"findings"`
}

// Describe returns the findings as one text.
func (t *TargetReport) Describe() i18n.Message { return i18n.Clauses(t.Findings...) }

// offer makes a figure of one run the cell's, if it is the worst so far.
func (c *Cell) offer(value float64, isLowerBound bool, phase *Phase, s *sample, place string) {
	if c.Value == nil || value > *c.Value {
		c.Value, c.IsLowerBound = &value, isLowerBound
		c.Phase, c.Place, c.Leader, c.Seed = phase.Name, place, s.leader, s.seed
	}
}

// doubt records why the figure cannot be relied on, if isDoubtful is true and there is no earlier reason.
func (c *Cell) doubt(isDoubtful bool, reason string) {
	if isDoubtful && c.Doubt.IsZero() {
		c.Doubt = i18n.New("report.doubt." + reason)
	}
}

// setStatus compares the cell with its limit.
func (c *Cell) setStatus() {
	c.doubt(c.Value == nil, "requests")
	switch {
	case c.Limit == nil:
		c.Doubt = i18n.Message{}
	case c.Value != nil && *c.Value > *c.Limit:
		c.Status, c.Doubt = verdict.Violated, i18n.Message{}
	case !c.Doubt.IsZero():
		c.Status = verdict.Unknown
	default:
		c.Status = verdict.Holds
	}
}

func millisOf(d *time.Duration) *float64 {
	if d == nil {
		return nil
	}
	return new(toMillis(int64(*d)))
}

// checkTargets returns the worst figures of the row's runs, which report summarizes, and what they say about its targets.
// That is nil if it has none.
func (r *Row) checkTargets(report *RowReport) ([]Cell, *TargetReport) {
	var targets spec.ServiceTargets
	if r.Scenario != nil {
		targets = r.Phases[0].Run.Targets
	}
	cells := []Cell{
		r.loadCell(report, targets != spec.ServiceTargets{}),
		r.latencyCell(measureRead, []history.Kind{history.Read}, targets.ReadLatency),
		r.latencyCell(measureWrite, r.writeKinds(), targets.WriteLatency),
		r.outageCell(millisOf(targets.Outage)),
		r.inDoubtCell(report),
		r.lostCell(targets.LostWrites),
		r.worstCell(measureStale, (*sample).stalePercent),
		r.consistencyCell(report, targets.Consistency),
		r.worstCell(measureSoftState, func(s *sample) *float64 { return s.divergentPercent }),
		r.convergenceCell(millisOf(targets.Convergence)),
	}
	t := &TargetReport{Status: verdict.Holds, Findings: []i18n.Message{}}
	for i := range cells {
		c := &cells[i]
		for _, phase := range append(slices.Clip(r.Phases), *r.healthyPhase()) {
			for _, s := range phase.samples {
				c.doubt(phase.hasFaults() && (!s.hasPlayedAllFaults || len(s.faults) == 0), "unplayed")
				c.doubt(s.isLeaderMisplaced, "leader")
			}
		}
		if c.setStatus(); c.Status == "" || c.Status == verdict.Holds {
			continue
		}
		if t.Findings = append(t.Findings, c.DescribeFinding()); t.Status != verdict.Violated {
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

// worstCell returns the highest figure of any run.
func (r *Row) worstCell(name string, figureOf func(*sample) *float64) Cell {
	c := newCell(name, nil)
	r.eachSample(func(phase *Phase, s *sample) {
		if figure := figureOf(s); figure != nil {
			c.offer(*figure, false, phase, s, "")
		}
	})
	return c
}

// inDoubtCell returns the longest time for which a participant was in doubt. If nodes crash, only those runs count,
// because every commit protocol may block in a partition.
func (r *Row) inDoubtCell(report *RowReport) Cell {
	hasCrash := report.crashPhase().HasCrash
	c := r.worstCell(measureInDoubt, func(s *sample) *float64 {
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
		place string
		kind  history.Kind
		measure.Share
	}
	var pools []pool
	for i := range phase.samples {
		s := &phase.samples[i]
		for _, p := range s.places {
			for _, kind := range p.kinds {
				isSame := func(other *pool) bool {
					return other.first.leader == s.leader && other.place == p.name && other.kind == kind
				}
				findOrAppend(&pools, isSame, pool{first: s, place: p.name, kind: kind}).Add(p.load[kind])
			}
		}
	}
	for _, p := range pools {
		if failed := p.Total - p.Answered; failed == 1 && p.Answered > 0 {
			c.offer(0, false, phase, p.first, p.place)
		} else if p.Total > 0 {
			c.offer(*mean(100*failed, p.Total), false, phase, p.first, p.place)
		}
	}
	if report.Unsupported != nil {
		c.Value, c.Phase = new(100.0), ""
	}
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
func (r *Row) latencyCell(name string, kinds []history.Kind, target *spec.LatencyTarget) Cell {
	c, goal := newCell(name, nil), *cmp.Or(target, &spec.LatencyTarget{Percentile: spec.Median})
	if target != nil {
		c.Limit = millisOf(&goal.Limit)
	}
	c.target = describeLatencyTarget(goal, c.Limit)
	for _, kind := range kinds {
		c.offerLatency(r.healthyPhase(), waitKey{beforeFault, kind}, goal.Percentile)
		for p := range r.Phases {
			if goal.DuringFailure && r.Phases[p].hasFaults() {
				c.offerLatency(&r.Phases[p], waitKey{duringFault, kind}, goal.Percentile)
			}
		}
	}
	r.eachSample(func(_ *Phase, s *sample) {
		c.doubt(goal.DuringFailure && !slices.ContainsFunc(s.places, func(p place) bool { return !p.isGivenUp() }), "requests")
	})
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
		place string
		waits []int64
	}
	offer := func(p pool) {
		sorted := slices.Sorted(slices.Values(p.waits))
		rank := (int64(len(sorted))*int64(percentile) + int64(network.Certain) - 1) / int64(network.Certain)
		c.offer(toMillis(sorted[rank-1]), sorted[rank-1] == history.Never, phase, p.first, p.place)
	}
	needed := int(math.Ceil(float64(network.Certain) / float64(cmp.Or(network.Certain-percentile, network.Certain))))
	var pools []pool
	for i := range phase.samples {
		s := &phase.samples[i]
		for _, p := range s.places {
			if key.period == duringFault && p.isGivenUp() || !slices.Contains(p.kinds, key.kind) {
				continue
			}
			c.doubt(key.period == duringFault && p.missesFault, "requests")
			all := findOrAppend(&pools, func(other *pool) bool { return other.place == p.name && other.first.leader == s.leader }, pool{first: s, place: p.name})
			if all.waits = append(all.waits, p.waits[key]...); len(p.waits[key]) >= ownPercentileFactor*needed {
				offer(pool{s, p.name, p.waits[key]})
			}
		}
	}
	for _, p := range pools {
		if c.doubt(len(p.waits) < needed, "requests"); len(p.waits) > 0 {
			offer(p)
		}
	}
}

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
			c.offer(toMillis(s.outage(p)), !p.isOutageOver, phase, s, p.name)
			if len(s.faults) > 0 && limit != nil {
				c.doubt(toMillis(p.resolution) > *limit, "resolution")
				c.doubt(!p.isOutageOver || s.outlastsFault(p, p.faultsToSurvive) || s.hasOnlyBriefFaults(), "short-failure")
				c.doubt(hasUntestedKind(phase.samples, p), "requests")
				c.doubt(s.failsLate(p, int64(*limit*1e6)), "late")
			}
		}
		c.doubt(!isMeasured, "requests")
	})
	return c
}

// hasUntestedKind reports whether a place has sent some kind of request in the second half of the faults of no run.
func hasUntestedKind(samples []sample, p *place) bool {
	return slices.ContainsFunc(p.kinds, func(kind history.Kind) bool {
		return !slices.ContainsFunc(samples, func(s sample) bool {
			return slices.ContainsFunc(s.places, func(other place) bool { return other.name == p.name && slices.Contains(other.lateKinds, kind) })
		})
	})
}

// lostCell returns the most writes that one run has lost.
func (r *Row) lostCell(limit *int) Cell {
	c := newCell(measureLost, nil)
	if limit != nil {
		c = newCell(measureLost, new(float64(*limit)))
	}
	r.eachSample(func(phase *Phase, s *sample) {
		isOpen := s.lostWrites.InspectedRuns == 0 || s.lostWrites.UnsettledRuns > 0
		if count := s.lostCount(); count != nil {
			c.offer(*count, isOpen, phase, s, "")
		}
		c.doubt(isIdle(phase.samples), "requests")
		c.doubt(limit != nil && *limit == 0 && !s.promises.durability, "unpromised")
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
	if v.Status != verdict.Unknown {
		c.Value = new(float64(v.Violated))
	}
	if example := v.Counterexample; example != nil {
		c.Phase, c.Seed = example.Phase, example.Seed
	}
	c.IsLowerBound = v.Status == verdict.Holds && r.waivesLinearizability() && v.Model == property.Linearizable
	c.doubt(v.Unknown > 0, "undecided")
	c.doubt(!report.hasWrites(), "requests")
	r.eachSample(func(_ *Phase, s *sample) { c.doubt(!s.isModelPromised(v.Model), "unpromised") })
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
		if s.convergenceMillis != nil {
			c.offer(*s.convergenceMillis, false, phase, s, "")
		} else if s.divergenceMillis != nil && s.hasHealed() { // The run has ended first.
			c.offer(toMillis(s.end-s.during.To), true, phase, s, "")
		}
		c.doubt(isIdle(phase.samples), "requests")
		c.doubt(s.convergenceMillis == nil, "unsettled")
		c.doubt(!s.promises.convergence, "unpromised")
	})
	return c
}

func newCell(name string, limit *float64) Cell {
	c := Cell{Measure: name, Limit: limit}
	if name != measureConsistency {
		c.heading = i18n.New("report.measure." + name)
	}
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

func (c *Cell) isMissed() bool { return c.Status == verdict.Violated }

// OpenTargets returns the cells that keep it from being known whether the design meets its targets. There are none if it misses one.
func (r *RowReport) OpenTargets() []Cell {
	return slices.DeleteFunc(slices.Clone(r.Cells), func(c Cell) bool { return c.Status != verdict.Unknown || r.Targets.Status != verdict.Unknown })
}
