package reports

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// A run can show that a design loses writes or violates a model, but not that it never does: that may need another key or
// another instant. So those two targets are met only if the design promises them, and no run contradicts it.

// TargetReport says whether a design has met its scenario's targets in every run.
type TargetReport struct {
	// Status is violated if a target was missed, else unknown if one could not be measured, and else holds.
	Status verdict.Status `json:"status"`
	// Limits lists the targets.
	Limits i18n.Message `json:"limits"`
	// Findings describes each target that was missed or not measured.
	Findings []i18n.Message `json:"findings"`
	// Leaders lists the regions, or else the nodes, in which the leader was when the failures began.
	Leaders []string `json:"leaders,omitempty"`
	// UntriedLeaders lists those of the voters in which it never was for some failure. The status may be another with such a leader.
	UntriedLeaders []string `json:"untried_leaders,omitempty"`
}

// Describe returns the result in sentences.
func (t *TargetReport) Describe() i18n.Message {
	text := i18n.Sentences(i18n.New("report.targets."+string(t.Status)), i18n.Sentences(t.Findings...))
	if t.UntriedLeaders != nil {
		text = i18n.Sentences(text, i18n.New("report.targets.leader", "Places", anyOf(t.Leaders), "Others", anyOf(t.UntriedLeaders)))
	}
	return verdictCell(t.Status, text)
}

func anyOf(names []string) i18n.Message {
	var all []i18n.Message
	for _, name := range names {
		all = append(all, i18n.Plain(name))
	}
	return i18n.Or(all...)
}

// findLeaders returns the values of TargetReport.Leaders and UntriedLeaders. Both are nil if there was no leader.
func (r *Row) findLeaders() (tried, untried []string) {
	for i, phase := range r.Phases {
		placeOf := func(id protocols.NodeID) string {
			return cmp.Or(phase.Run.RegionOf(id), phase.Run.Cluster.Nodes[id-1].Name)
		}
		var places []string
		for _, s := range r.samples[i] {
			if id := s.service().leaderNode; id != 0 {
				places = append(places, placeOf(id))
			}
		}
		for _, id := range phase.Run.Cluster.Voters() {
			if places != nil && !slices.Contains(places, placeOf(id)) {
				untried = append(untried, placeOf(id))
			}
		}
		tried = append(tried, places...)
	}
	slices.Sort(tried)
	slices.Sort(untried)
	return slices.Compact(tried), slices.Compact(untried)
}

func (t *TargetReport) miss(finding, runs i18n.Message) {
	t.Status = verdict.Violated
	t.Findings = append(t.Findings, i18n.New("report.sentence", "Text", qualify(finding, runs)))
}

func (t *TargetReport) leaveOpen(finding i18n.Message) {
	if t.Status == verdict.Holds {
		t.Status = verdict.Unknown
	}
	t.Findings = append(t.Findings, finding)
}

// checkTargets compares the row's runs, which report summarizes, with its targets. It returns nil if there are none.
func (r *Row) checkTargets(report *RowReport) *TargetReport {
	if r.Scenario == nil || r.Phases[0].Run.Targets == (spec.ServiceTargets{}) {
		return nil
	}
	targets := r.Phases[0].Run.Targets
	t := &TargetReport{Status: verdict.Holds, Limits: describeTargets(targets), Findings: []i18n.Message{}}
	t.Leaders, t.UntriedLeaders = r.findLeaders()
	isSupported := r.supportedKinds()
	for _, kind := range slices.Sorted(maps.Keys(isSupported)) {
		if !isSupported[kind] {
			t.miss(i18n.New("report.targets.unsupported", "Operations", kindName(kind)), i18n.Message{})
		}
	}
	latest := 0 // The phase whose failure begins last has the most requests without one.
	for i := range r.Phases {
		if r.samples[i][0].before.To > r.samples[latest][0].before.To {
			latest = i
		}
	}
	t.checkLatency(r.samples[latest], &report.Phases[latest], history.Read, targets.ReadLatency)
	t.checkLatency(r.samples[latest], &report.Phases[latest], history.Write, targets.WriteLatency)
	if (targets.Outage != nil || targets.Convergence != nil) && !slices.ContainsFunc(r.Phases, Phase.hasFaults) {
		t.leaveOpen(i18n.New("report.targets.no-failure"))
	}
	for i, phase := range r.Phases {
		if phase.hasFaults() {
			isIncomplete := func(s sample) bool { return !s.hasPlayedAllFaults || !s.service().hasPlayedAllFaults }
			if slices.ContainsFunc(r.samples[i], isIncomplete) || report.Phases[i].RunsWithFault < report.Phases[i].Runs {
				t.leaveOpen(i18n.New("report.targets.unplayed", "Failure", report.Phases[i].describeName()))
			}
			t.checkOutage(r.samples[i], &report.Phases[i], targets.Outage)
			t.checkConvergence(r.samples[i], &report.Phases[i], targets.Convergence)
		}
		t.checkLostWrites(r.samples[i], &report.Phases[i], targets.LostWrites)
	}
	switch v := report.findVerdict(targets.Consistency); {
	case v == nil:
	case v.Status == verdict.Violated:
		t.miss(i18n.New("report.targets.model", "Model", modelName(v.Model), "Part", v.Violated, "Total", v.Runs), i18n.Message{})
	case v.Status == verdict.Unknown || !report.hasWrites():
		t.leaveOpen(i18n.New("report.targets.model-unknown", "Model", modelName(v.Model)))
	case slices.ContainsFunc(slices.Concat(r.samples...), func(s sample) bool { return !s.isModelPromised(v.Model) }):
		t.leaveOpen(i18n.New("report.targets.model-unpromised", "Model", modelName(v.Model)))
	}
	return t
}

// checkLatency checks the median latency of each group of clients before the faults of one phase.
func (t *TargetReport) checkLatency(samples []sample, p *PhaseReport, kind history.Kind, limit *time.Duration) {
	if limit == nil {
		return
	}
	var slow []i18n.Message
	isSlow := map[uint64]bool{} // The key is a seed.
	groups := slices.DeleteFunc(slices.Clone(p.groups()), func(g SideReport) bool { return g.findKind(kind) == nil })
	isMeasured := len(groups) > 0
	for _, group := range groups {
		k := group.findKind(kind)
		medians := k.LatencyBefore.Median
		isMeasured = isMeasured && medians != nil && (k.Availability.Percent == nil || medians.N >= k.Availability.Percent.N)
		isMeasured = isMeasured && !failsOften(samples, p.grouping(), latencyKey{beforeFault, group.Side, kind})
		if medians == nil || medians.Max <= toMillis(int64(*limit)) {
			continue
		}
		slow = append(slow, i18n.New("report.amount-at", "Amount", describeMillis(medians.Max), "Place", placeName(group.Side)))
		for i, sorted := range sortedLatencies(samples, p.grouping(), latencyKey{beforeFault, group.Side, kind}) {
			if median := percentileMillis(sorted, 500); median != nil && *median > toMillis(int64(*limit)) {
				isSlow[samples[i].seed] = true
			}
		}
	}
	if slow != nil {
		t.miss(i18n.New("report.targets.slow", "Operations", kindName(kind), "Amounts", i18n.And(slow...)),
			describeRuns(samples, func(s *sample) bool { return isSlow[s.seed] }))
	} else if !isMeasured {
		t.leaveOpen(i18n.New("report.targets.no-latency", "Operations", kindName(kind)))
	}
}

// failsOften reports whether over a quarter of some requests have failed. They may be the slow ones, whose clients gave up.
func failsOften(samples []sample, by grouping, key latencyKey) bool {
	failed := sumOf(samples, func(s sample) int { return s.service().groups[by].failures[key] })
	return 3*failed > sumOf(samples, func(s sample) int { return len(s.service().groups[by].latencies[key]) })
}

func (t *TargetReport) checkOutage(samples []sample, p *PhaseReport, limit *time.Duration) {
	if limit == nil {
		return
	}
	isTooLong := func(o *outage) bool { return !o.isGivenUp && o.millis-o.givenUpMillis > toMillis(int64(*limit)) }
	var groups []string
	var longest float64
	var resolution time.Duration
	var outlastsFault, isOpen, isLate bool
	isMeasured := true
	for i := range samples {
		s := samples[i].service()
		isMeasured = isMeasured && s.longestOutage(func(o *outage) bool { return !o.isGivenUp }) != nil
		resolution = max(resolution, s.resolution)
		for _, o := range s.outages {
			// An outage that only the end of the failure has ended would be longer in a longer one.
			outlastsFault = outlastsFault || !o.isGivenUp && (!o.isOver || s.outlastsFault(&o, o.faultsToSurvive))
			isLate = isLate || !o.isGivenUp && o.isLate
			if isTooLong(&o) {
				groups = append(groups, o.groups[p.grouping()])
				longest = max(longest, o.millis-o.givenUpMillis)
				isOpen = isOpen || !o.isOver
			}
		}
	}
	var places []i18n.Message
	for _, group := range slices.Compact(slices.SortedFunc(slices.Values(groups), compareSides)) {
		places = append(places, placeName(group))
	}
	switch {
	case places != nil:
		id := "report.targets.outage"
		if isOpen {
			id = "report.targets.outage-open"
		}
		t.miss(i18n.New(id, "Failure", p.describeName(), "Places", i18n.And(places...), "Time", describeMillis(longest)),
			describeRuns(samples, func(s *sample) bool { return s.longestOutage(isTooLong) != nil }))
	case !isMeasured:
		t.leaveOpen(i18n.New("report.targets.no-outage", "Failure", p.describeName()))
	case outlastsFault:
		t.leaveOpen(i18n.New("report.targets.short-failure", "Failure", p.describeName()))
	case isLate:
		t.leaveOpen(i18n.New("report.targets.late", "Failure", p.describeName()))
	case *limit < resolution:
		t.leaveOpen(i18n.New("report.targets.resolution", "Failure", p.describeName(), "Time", describeMillis(toMillis(int64(resolution)))))
	}
}

// isIdleInFault reports whether no run has put its faults to the test of a write.
func isIdleInFault(samples []sample) bool {
	return !slices.ContainsFunc(samples, func(s sample) bool { return s.hasWritesInFault })
}

func (t *TargetReport) checkLostWrites(samples []sample, p *PhaseReport, limit *int) {
	switch lost := &p.LostWrites; {
	case limit == nil:
	case lost.PerRun != nil && int(lost.PerRun.Max) > *limit:
		t.miss(i18n.New("report.targets.lost", "Failure", p.describeName(), "Count", int(lost.PerRun.Max)),
			describeRuns(samples, func(s *sample) bool { return len(s.lostIDs) > *limit }))
	case lost.InspectedRuns < p.Runs || lost.Acknowledged == 0 || lost.UnsettledRuns > 0 || isIdleInFault(samples):
		t.leaveOpen(i18n.New("report.targets.no-lost", "Failure", p.describeName()))
	case *limit == 0 && slices.ContainsFunc(samples, func(s sample) bool { return !s.promises.durability }):
		t.leaveOpen(i18n.New("report.targets.lost-unpromised", "Failure", p.describeName()))
	}
}

func (t *TargetReport) checkConvergence(samples []sample, p *PhaseReport, limit *time.Duration) {
	if limit == nil {
		return
	}
	// A run that has ended first gives a lower bound.
	millisOf := func(s *sample) *float64 {
		return cmp.Or(s.convergenceMillis, optionalMillis(s.end-s.during.To, s.divergenceMillis != nil && s.hasHealed()))
	}
	switch times := newFigure(samples, "ms", 0, millisOf); {
	case times != nil && times.Max > toMillis(int64(*limit)):
		t.miss(i18n.New("report.targets.convergence", "Failure", p.describeName(), "Time", describeMillis(times.Max)),
			describeRuns(samples, func(s *sample) bool { return millisOf(s) != nil && *millisOf(s) > toMillis(int64(*limit)) }))
	case slices.ContainsFunc(samples, func(s sample) bool { return s.convergenceMillis == nil || !s.promises.convergence }) || isIdleInFault(samples):
		t.leaveOpen(i18n.New("report.targets.no-convergence", "Failure", p.describeName()))
	}
}

// describeTargets lists the given targets.
func describeTargets(targets spec.ServiceTargets) i18n.Message {
	var all []i18n.Message
	names := []string{"read-latency", "write-latency", "outage", "convergence"}
	for i, limit := range []*time.Duration{targets.ReadLatency, targets.WriteLatency, targets.Outage, targets.Convergence} {
		if limit != nil {
			all = append(all, i18n.New("report.limit-of."+names[i], "Limit", describeMillis(toMillis(int64(*limit)))))
		}
	}
	if targets.LostWrites != nil {
		all = append(all, i18n.New("report.limit-of.lost-writes", "Limit", *targets.LostWrites))
	}
	if targets.Consistency != "" {
		all = append(all, modelName(targets.Consistency))
	}
	return i18n.List(all...)
}

// targetSections returns the section that says which designs meet the targets, or nil if there are none.
func (r *Report) targetSections() []section {
	s := section{Level: 2, Class: "sentences targets"}
	var met []i18n.Message
	var common i18n.Message
	for _, row := range r.Rows {
		if row.Targets == nil {
			continue
		}
		entry := item{Term: row.shortName(), Text: row.Targets.Describe()}
		if common = i18n.First(common, row.Targets.Limits); !row.Targets.Limits.Equal(common) {
			entry.Text = i18n.Sentences(entry.Text, i18n.New("report.targets.own", "Limits", row.Targets.Limits))
		}
		s.Items = append(s.Items, entry)
		switch {
		case row.Targets.Status != verdict.Holds:
		case row.Targets.UntriedLeaders != nil:
			met = append(met, i18n.New("report.targets.if-leader", "Design", row.shortName(), "Places", anyOf(row.Targets.Leaders)))
		default:
			met = append(met, row.shortName())
		}
	}
	if s.Items == nil {
		return nil
	}
	s.Note = i18n.New("report.note.targets", "Limits", common)
	if s.Title = i18n.New("report.heading.targets-missed"); met != nil {
		s.Title = i18n.New("report.heading.targets-met", "Designs", i18n.And(met...))
	}
	return []section{s}
}
