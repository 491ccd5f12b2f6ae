package reports

import (
	"slices"
	"strings"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// describeTradeoff returns one sentence that says what a protocol configuration gave up, according
// to its results in row: consistency, isolation, availability or progress. If it gave up nothing,
// or the runs do not show what, the sentence says so.
func (r *Report) describeTradeoff(row *RowReport) i18n.Message {
	losses := slices.Concat(row.describeLostConsistency(), row.describeLostWrites(), row.describeLostIsolation())
	for _, p := range row.Phases {
		if p.MixedTxns > 0 {
			losses = append(losses, i18n.New("report.loss.atomicity", "Part", p.MixedTxns, "Total", p.DecidedTxns))
			break
		}
		if len(losses) == 0 && len(p.ExpectedViolations) > 0 {
			losses = append(losses, i18n.New("report.loss.safety", "Names", strings.Join(p.ExpectedViolations, ", ")))
		}
	}
	if p := row.crashPhase(); p.InDoubt != nil && p.InDoubt.WorstMillis >= toMillis(int64(checker.LongInDoubt)) {
		losses = append(losses, i18n.New("report.loss.progress", "Failure", p.describeName(), "Seconds", p.InDoubt.Longest.describeSeconds()))
	}
	if !r.Recorded {
		losses = append(losses, row.describeLostAvailability()...)
	}
	switch v := row.linearizability(); {
	case len(losses) > 0:
		return i18n.New("report.tradeoff.gave-up", "Losses", i18n.And(losses...), "Remark", row.describeRecovery())
	case !row.HasEvidence():
		return i18n.New("report.tradeoff.no-requests")
	case v.Runs > 0 && v.Status == verdict.Unknown:
		return i18n.New("report.tradeoff.undecided")
	case v.Runs > 0 && r.Recorded:
		return i18n.New("report.tradeoff.linearizable")
	}
	return i18n.New("report.tradeoff.nothing", "Remark", row.describeRecovery())
}

// describeLostConsistency returns a phrase about the row's stale reads, or nil if linearizability was not violated.
func (r *RowReport) describeLostConsistency() []i18n.Message {
	if r.linearizability().Status != verdict.Violated {
		return nil
	}
	evidence := i18n.New("report.evidence.not-linearizable")
	if stale := r.mainPhase().Staleness.PercentInFault; stale != nil && stale.Max > 0 {
		evidence = i18n.New("report.evidence.stale", "Percent", stale.describePercent())
	}
	if r.Connected.Violated > 0 {
		return []i18n.Message{i18n.New("report.loss.consistency-always", "Evidence", evidence)}
	}
	return []i18n.Message{i18n.New("report.loss.consistency", "Evidence", evidence)}
}

// describeLostWrites returns a phrase with the most writes that one run has lost: in the main phase, or else in the first
// that has lost any. It returns nil if none has.
func (r *RowReport) describeLostWrites() []i18n.Message {
	for i, p := range append([]PhaseReport{*r.mainPhase()}, r.Phases...) {
		var failure i18n.Message
		if i > 0 {
			failure = p.describeName()
		}
		switch lost := p.LostWrites.PerRun; {
		case lost == nil || lost.Max == 0:
		case p.LostWrites.InspectedRuns == 0: // The nodes may still hold these writes.
			return []i18n.Message{i18n.New("report.loss.missing", "Count", int(lost.Max))}
		default:
			return []i18n.Message{i18n.New("report.loss.durability", "Count", int(lost.Max), "Failure", failure)}
		}
	}
	return nil
}

// describeLostIsolation returns a phrase that names the weakest isolation level that this protocol
// configuration violated, or nil if it violated none. It also returns nil for a store that is not
// linearizable, since the phrase would add little.
func (r *RowReport) describeLostIsolation() []i18n.Message {
	if r.linearizability().Status == verdict.Violated {
		return nil
	}
	for _, level := range shownLevels {
		if v := r.findVerdict(level); v != nil && v.Status == verdict.Violated {
			return []i18n.Message{i18n.New("report.loss.isolation", "Level", modelName(level))}
		}
	}
	return nil
}

// describeLostAvailability returns a phrase that names the groups of clients that lacked service in the main phase, or nil.
func (r *RowReport) describeLostAvailability() []i18n.Message {
	p := r.mainPhase()
	var outcomes []i18n.Message
	for _, outcome := range p.Outcomes {
		var places []i18n.Message
		for _, group := range outcome.Groups {
			if s := serviceOf([]SideReport{group}, r.overviewKinds()...); !group.isAvailable(r.overviewKinds()) || !p.IsProbed && s.Answered < s.Total {
				places = append(places, i18n.New("report.place-with-service", "Place", placeName(group.Side), "Service", r.describeService(group)))
			}
		}
		if places != nil {
			outcomes = append(outcomes, qualify(i18n.And(places...), outcome.Description))
		}
	}
	if outcomes == nil {
		return nil
	}
	return []i18n.Message{i18n.New("report.loss.availability", "Places", i18n.Clauses(outcomes...))}
}

// describeService says in a few words which share of a group's requests was answered in time.
func (r *RowReport) describeService(group SideReport) i18n.Message {
	groups := []SideReport{group}
	all, reads, writes := serviceOf(groups, r.overviewKinds()...), serviceOf(groups, history.Read), serviceOf(groups, history.Write)
	switch {
	case slices.Equal(r.overviewKinds(), []history.Kind{history.Transfer}):
		return i18n.New("report.service.transfers", "Percent", percentCell(all.Answered, all.Total))
	case all.Answered == 0:
		return i18n.New("report.service.none")
	case all.Answered == all.Total: // A share leaves out the answers that came after the fault.
		return i18n.New("report.service.paused")
	case writes.Total > 0 && writes.Answered == 0 && reads.Answered == all.Answered:
		return i18n.New("report.service.only-reads", "Percent", percentCell(reads.Answered, reads.Total))
	}
	return i18n.New("report.service.some", "Percent", percentCell(all.Answered, all.Total))
}

// describeRecovery returns a clause with the longest outage of those clients that count as served in the main phase. It
// returns the zero Message if they had none.
func (r *RowReport) describeRecovery() i18n.Message {
	var longest float64
	var place i18n.Message
	for _, outcome := range r.mainPhase().Outcomes {
		for _, group := range outcome.Groups {
			for _, k := range group.Kinds {
				if k.Outage != nil && k.Outage.Max > longest && group.isAvailable(r.overviewKinds()) {
					longest, place = k.Outage.Max, placeName(group.Side)
				}
			}
		}
	}
	if longest == 0 {
		return i18n.Message{}
	}
	return i18n.New("report.remark.outage", "Place", place, "Seconds", formatSeconds(longest))
}
