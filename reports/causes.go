package reports

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/sim"
)

// This file says why a run has a bad figure, from what happened in that run.

// describeErrors says how most of a place's requests in a period have failed.
func (p *place) describeErrors(in period) i18n.Message {
	reasons := slices.Sorted(maps.Keys(p.errors[in]))
	if reasons == nil {
		return i18n.New("report.cause.late")
	}
	reason := slices.MaxFunc(reasons, func(a, b string) int { return cmp.Compare(p.errors[in][a], p.errors[in][b]) })
	if slices.Contains([]string{sim.TimedOut, sim.Crashed, protocols.NotLeader, protocols.NoQuorum, protocols.Busy, protocols.Aborted, protocols.Conflict}, reason) {
		return i18n.New("report.cause.error." + reason)
	}
	return i18n.New("report.cause.error", "Error", reason)
}

// explainUnserved says why a place has lacked service during the faults, at the given time.
func (s *sample) explainUnserved(p *place, at int64) i18n.Message {
	reachable := s.reachableServers(p, at)
	reached, total, isReplaced := len(reachable), len(s.servers), s.electedAt > 0 && s.electedAt < s.during.To
	switch {
	case reached == 0:
		return i18n.New("report.cause.no-node")
	case isReplaced && s.electedAt > at && 2*(s.electedAt-s.during.From) > s.outage(p):
		return i18n.New("report.cause.election", "Time", describeMillis(toMillis(s.electedAt-s.during.From)))
	case s.leader != "" && !isReplaced && !slices.Contains(reachable, s.leader):
		return i18n.New("report.cause.no-takeover", "Leader", s.leader, "Reached", reached)
	case reached < total && s.isSharded:
		return i18n.New("report.cause.shards", "Reached", reached, "Total", total, "Errors", p.describeErrors(duringFault))
	case reached < total:
		return i18n.New("report.cause.reach", "Reached", reached, "Total", total, "Errors", p.describeErrors(duringFault))
	}
	return p.describeErrors(duringFault)
}

// reachableServers returns those that run at the given time, and that no partition keeps from a place.
func (s *sample) reachableServers(p *place, at int64) []string {
	return slices.DeleteFunc(slices.Clone(s.servers), func(node string) bool {
		return slices.ContainsFunc(s.faults, func(f faultlog.FaultSpan) bool {
			isStopped := f.Node == node && (f.Kind == sim.FaultCrash || f.Kind == sim.FaultPause)
			return windowOf(f).Contains(at) && (isStopped || splitsCluster(f) && p.home != "" && sideOf(f, node) != sideOf(f, p.home))
		})
	})
}

// outageFigure returns the outage of a place in the run of s.
func (s *sample) outageFigure(phase *Phase, p *place) figure {
	f := figure{value: toMillis(s.outage(p)), isLowerBound: !p.isOutageOver, place: p.name, moment: moment{phase, s, s.during.From}}
	if outages := p.strip.Outages; outages != nil {
		longest := slices.MaxFunc(outages, func(a, b measure.Window) int { return cmp.Compare(a.To-a.From, b.To-b.From) })
		f.at = max(s.during.From, min(longest.From+s.deadline, (longest.From+longest.To)/2))
		f.cause = s.explainUnserved(p, f.at)
	}
	return f
}

// explainLatency says why the selected requests of a place take long, or get no answer.
func (s *sample) explainLatency(p *place, key waitKey, isUnanswered bool) i18n.Message {
	switch {
	case isUnanswered && key.period == duringFault:
		return s.explainUnserved(p, min(p.slowest[key].at, s.during.To))
	case isUnanswered:
		return p.describeErrors(beforeFault)
	case key.period == duringFault:
		return i18n.New("report.cause.delayed")
	case s.cost == nil: // The row has no targets.
		return i18n.Message{}
	}
	kind, usual := cost.Write, cost.Delays{}
	if key.kind == history.Read {
		kind = cost.Read
	}
	for _, d := range s.cost.Of(kind).Delays {
		if d.Delays > 0 && d.Operations > usual.Operations {
			usual = d
		}
	}
	if usual.Delays == 0 {
		return i18n.New("report.cause.distance")
	}
	return i18n.New("report.cause.delays", "Delays", usual.Delays)
}

// explainLoss says why the run of s has lost writes.
func (s *sample) explainLoss() i18n.Message {
	cause := "overwritten"
	switch {
	case s.isSplit:
		cause = "split"
	case s.promise.lapse == "disk":
		cause = "disk"
	case s.electedAt > 0 && !s.hasHalted:
		cause = "takeover"
	case s.isCopyGone:
		cause = "no-copy"
	}
	return i18n.New("report.cause." + cause)
}

// firstLossTime returns when the first of the lost writes was acknowledged.
func firstLossTime(ops history.History, lostIDs []int) int64 {
	if op := find(ops, func(op *history.Operation) bool { return slices.Contains(lostIDs[:min(1, len(lostIDs))], op.ID) }); op != nil {
		return op.Return
	}
	return 0
}
