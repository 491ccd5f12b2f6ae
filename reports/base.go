package reports

import (
	"slices"

	"quorumlab/checker/history"
	"quorumlab/protocols/i18n"
)

// This file has the tables for BASE (Pritchett, "BASE: An Acid Alternative", 2008), and those for each failure.

// groupNames returns the groups of clients in the main phases of the given rows.
func groupNames(rows []*RowReport) (names []string) {
	for _, row := range rows {
		for _, group := range row.mainPhase().groups() {
			names = append(names, group.Side)
		}
	}
	return slices.Compact(slices.SortedFunc(slices.Values(names), compareSides))
}

// baseSections returns the table that says how basically available, soft and eventually consistent each store is in its main
// phase. It returns nil if there is no store whose nodes could be inspected.
func (r *Report) baseSections() []section {
	stores, _ := r.groups()
	if len(stores) == 0 || r.Recorded {
		return nil
	}
	names := groupNames(stores)
	t := section{Class: "compact wide base", Columns: columns("base"), Note: i18n.New("report.note.base")}
	for _, name := range names {
		t.Columns = append(t.Columns, i18n.New("report.column.basically-available", "Side", sideName(name)))
	}
	t.Columns = append(t.Columns, columns("soft-state", "converges", "fresh-reads", "lost-per-run")...)
	for _, row := range stores {
		p := row.mainPhase()
		cells := []i18n.Message{row.shortName()}
		for _, name := range names {
			cells = append(cells, findGroup(p.groups(), name).describeWorking(row.overviewKinds()))
		}
		t.Rows = append(t.Rows, append(cells, p.Replicas.describeDivergence(), p.Replicas.describeConvergence(), row.describeFreshness(), p.LostWrites.describePerRun()))
	}
	return []section{t}
}

// DescribeBASE returns one sentence with the row's soft state and eventual consistency, or nothing if its replicas could not be inspected.
func (r *RowReport) DescribeBASE() i18n.Message {
	replicas := r.mainPhase().Replicas
	if replicas == nil || replicas.HealedRuns == 0 {
		return i18n.Message{}
	}
	return i18n.New("report.base.summary", "Divergence", replicas.describeDivergence(), "Convergence", replicas.describeConvergence())
}

// describeWorking says which of the given kinds of operation a group of clients could use during the faults, and how fast.
func (s *SideReport) describeWorking(kinds []history.Kind) i18n.Message {
	if s == nil {
		return noValue
	}
	var working []i18n.Message
	for _, k := range s.Kinds {
		if k.Availability.Percent == nil || k.Availability.Answered == 0 && k.Latency.Median == nil || !slices.Contains(kinds, k.Kind) {
			continue
		}
		working = append(working, i18n.New("report.base.working", "Operations", kindName(k.Kind),
			"Percent", k.Availability.Percent.describePercent(), "Millis", k.Latency.Median.describeMillis()))
	}
	return i18n.First(i18n.List(working...), i18n.New("report.base.nothing"))
}

func (r *ReplicaReport) describeDivergence() i18n.Message {
	switch {
	case r == nil:
		return noValue
	case r.DivergentKeys.Max == 0:
		return i18n.New("report.base.no-divergence")
	case r.IsDivergenceOpen:
		return i18n.New("report.base.divergence-open", "Percent", r.DivergentKeys.describePercent(), "Time", r.Divergence.describeLongest())
	}
	return i18n.New("report.base.divergence", "Percent", r.DivergentKeys.describePercent(), "Time", r.Divergence.describeLongest())
}

func (r *ReplicaReport) describeConvergence() i18n.Message {
	switch {
	case r == nil || r.HealedRuns == 0:
		return noValue
	case r.Convergence == nil:
		return i18n.New("report.base.not-converged")
	case r.Convergence.Missing > 0:
		return i18n.Or(r.Convergence.describeTime(), i18n.New("report.base.not-converged"))
	}
	return r.Convergence.describeTime()
}

// describeFreshness gives the chance of a fresh read just after a write, and the time from which no read has missed one.
func (r *RowReport) describeFreshness() i18n.Message {
	if len(r.Visibility) == 0 {
		return noValue
	}
	describe := func(b VisibilityBucket) i18n.Message {
		return i18n.New("report.base.fresh", "Percent", percentCell(b.Fresh, b.Reads), "Time", describeMillis((b.FromMillis+b.ToMillis)/2))
	}
	for i, b := range slices.Backward(r.Visibility) {
		if b.Fresh < b.Reads {
			return i18n.List(describe(r.Visibility[0]), describe(r.Visibility[min(i+1, len(r.Visibility)-1)]))
		}
	}
	return percentCell(1, 1)
}

// describePerRun returns the number of writes that a run has lost.
func (l *LostWritesReport) describePerRun() i18n.Message {
	return atLeast(l.PerRun.describeCount(), l.UnsettledRuns > 0)
}

// atLeast marks a figure as a lower bound if isOpen is true.
func atLeast(figure i18n.Message, isOpen bool) i18n.Message {
	if isOpen {
		return i18n.New("report.at-least", "Value", figure)
	}
	return figure
}

// failureSection returns a table for each phase, with the latency, the outage and the lost writes of each design and each
// group of clients. It is folded unless the scenario names the groups.
func (r *Report) failureSection() section {
	s := section{Level: 2, Title: i18n.New("report.heading.failures"), Note: i18n.New("report.note.failures"), IsFolded: true}
	for i, phase := range r.Rows[0].Phases {
		t := section{Level: 3, Class: "compact wide"}
		t.Columns = columns("design", "clients", "read-before-during", "write-before-during", "read-outage", "write-outage", "lost-per-run")
		if phase.Name != phaseMain {
			t.Title = phaseName(phase.Name)
		}
		for _, row := range r.Rows {
			p, name := &row.Phases[i], row.shortName()
			s.IsFolded = s.IsFolded && len(p.Regions) == 0
			for _, group := range p.groups() {
				reads, writes := group.findKind(history.Read), group.findKind(history.Write)
				t.Rows = append(t.Rows, []i18n.Message{
					name, sideName(group.Side), reads.describeLatencies(), writes.describeLatencies(), reads.describeOutage(), writes.describeOutage(),
					atLeast(group.LostWrites.describeCount(), p.LostWrites.UnsettledRuns > 0),
				})
				name = i18n.Message{}
			}
		}
		s.Parts = append(s.Parts, t)
	}
	return s
}

func (k *KindReport) describeLatencies() i18n.Message {
	if k == nil {
		return noValue
	}
	return i18n.New("report.before-during", "Before", k.LatencyBefore.Median.describeMillis(), "During", k.Latency.Median.describeMillis())
}

func (k *KindReport) describeOutage() i18n.Message {
	if k == nil {
		return noValue
	}
	return atLeast(k.Outage.describeSeconds(), k.IsOutageOpen)
}
