package reports

import (
	"cmp"
	"fmt"
	"slices"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
)

// deadEnd is the share below which a side is said to answer next to nothing; slower is the
// factor at which something is called slow.
const deadEnd, slower = 0.1, 5

// explainFigures explains the figures of a row that may surprise. Each reason is a rule on
// figures; none is specific to a protocol.
func (r *Report) explainFigures(row *RowReport) {
	if kind := row.notOffered(); kind != "" {
		row.because("No %s was ever answered, not even without faults: the operation is not supported, and combined figures leave it out.", kind)
	}
	if cut := row.cut(); cut != nil {
		row.explainCut(cut)
	}
	if row.Struck != "" { // the phases are those of the contest, not runs of the same names
		r.explainContest(row)
	}
	if p := find(row.Phases, func(p *PhaseReport) bool { return p.Lost.Lost > 0 }); p != nil {
		row.because("In the %s phase %d of %d acknowledged writes are gone at the end, and nobody overwrote them: the nodes that acknowledged them discarded their state for that of others.", p.Name, p.Lost.Lost, p.Lost.Acknowledged)
	}
	if outrun := total(row.Phases, func(p PhaseReport) int { return p.Lost.Outrun }); outrun > 0 && row.Verdicts[0].Verdict == verdict.Violated {
		row.because("%d acknowledged writes are gone because a concurrent one won. Their order was not guaranteed, so they are counted separately from lost updates.", outrun)
	}
	if v := find(row.Verdicts, func(v *VerdictReport) bool { return v.Unknown > 0 && v.Verdict == verdict.Unknown }); v != nil {
		row.because("Whether it is %s is not known in %d of %d runs: %s.", v.Model, v.Unknown, v.Runs, v.Why)
	}
	if p := find(row.Phases, func(p *PhaseReport) bool { return p.Struck < p.Runs }); p != nil && len(row.Phases) > 1 {
		row.because("In the %s phase the fault took effect in %d of %d runs only.", p.Name, p.Struck, p.Runs)
	}
}

// because adds a reason.
func (r *RowReport) because(format string, args ...any) {
	r.Why = append(r.Why, fmt.Sprintf(format, args...))
}

// notOffered returns a kind of operation that was asked for and is not supported, or "".
func (r *RowReport) notOffered() history.Kind {
	for _, p := range r.Phases {
		for _, side := range p.Sides {
			if k := find(side.Kinds, func(k *KindReport) bool { return !k.Offered && k.Available.Total > 0 }); k != nil {
				return k.Kind
			}
		}
	}
	return ""
}

// explainCut explains a phase with a partition. Nothing is known about a side that got no requests.
func (r *RowReport) explainCut(cut *PhaseReport) {
	minority, majority := cut.side(SideMinority), cut.side(SideMajority)
	elsewhere, asked := majority.ratio(history.Write)
	if asked && elsewhere < deadEnd {
		r.because("Even on the side with more than half of the nodes only %s of writes are answered: here a write waits for all nodes, including those that are cut off. Only protocols that count a majority benefit from one.", percentWords(elsewhere))
	}
	if cut.Failover.median() >= 300 && majority != nil && !majority.full() && majority.available() {
		r.because("The majority side answers %s, not all: it took %.0f ms (median) until the first write was answered there. That is the time to notice the silence and elect a new leader.", percentOf(majority.All), cut.Failover.Median)
	}
	for _, kind := range []history.Kind{history.Read, history.Write, history.Transfer} {
		if k, before := majority.of(kind), r.Normal[kind].P50; k != nil && k.Latency.P50 != nil && before != nil && *k.Latency.P50 >= slower**before {
			r.because("On the majority side, half of the answered %ss take %s ms or more during the partition, compared with %s ms before: one that contacts unreachable nodes has to time out before it tries others, and meanwhile delays its own session and everybody who needs its locks.",
				kind, digits(*k.Latency.P50), digits(*before))
			break
		}
	}
	reads, _ := minority.ratio(history.Read)
	switch writes, asked := minority.ratio(history.Write); {
	case !asked || cut.Verdicts[0] == verdict.Violated:
	case writes >= deadEnd:
		r.because("The minority side answers %s of writes without harm: a write needs the owners of its key, and for some keys enough of them are on that side. For those keys the other side waits.", percentWords(writes))
	case reads >= deadEnd && elsewhere < deadEnd:
		r.because("The minority side answers %s of reads, and still nothing is violated: no write can be acknowledged on either side, so what is read there cannot become stale.", percentWords(reads))
	}
}

// explainContest explains the crashes and the slow network of the contest.
func (r *Report) explainContest(row *RowReport) {
	doubt := row.crashDoubt()
	if doubt.Longest.median() >= 1000 {
		row.because("When a coordinator crashes, other nodes are blocked: a participant that has voted YES cannot tell what was decided, and keeps its locks, for %.1f s at the longest (median; %.1f lock-seconds in all). %.0f requests of others ran into such a lock (median).",
			doubt.Longest.Median/1000, doubt.LockSeconds.median(), doubt.Bystanders.median())
	}
	for _, phase := range []string{PhaseCrash, PhaseOwner} {
		p := row.named(phase)
		if ratio, asked := p.side(SideOthers).ratio(history.Write); asked && ratio < deadEnd {
			row.because("With one of five nodes down (phase %s) the others answer only %s of writes: each write waits for the node that is down.", phase, percentWords(ratio))
			break
		} else if asked && ratio < 0.95 && phase == PhaseOwner && p.Copies == nil {
			row.because("With one of five nodes down (phase %s) the others answer %s of writes: no other node has its keys, so operations on them wait until it is back.", phase, percentWords(ratio))
		}
	}
	if k := row.named(PhaseSlow).side(SideAll).lacking(); k != nil {
		row.because("While the network is slow only %s of %ss are answered within the deadline: an operation takes several rounds, those that need the same locks wait for each other or are refused, and a slow node may be mistaken for a dead one.", percentOf(k.Available), k.Kind)
	}
	worst := slices.MaxFunc(r.Rows, func(a, b RowReport) int {
		return cmp.Compare(a.crashDoubt().Longest.median(), b.crashDoubt().Longest.median())
	})
	if longest := worst.crashDoubt().Longest.median(); doubt.Longest != nil && longest >= 1000 && 2*doubt.Longest.Median <= longest {
		row.because("When a coordinator crashes the others decide without it: the longest doubt of a run is %.1f s (median), against %.1f s of %s.",
			doubt.Longest.Median/1000, longest/1000, worst.Title)
	}
}

// crashDoubt returns the cost of being in doubt after a coordinator's crash; it has no figures if nobody was.
func (r *RowReport) crashDoubt() InDoubtReport {
	if p := r.named(PhaseCrash); p != nil && p.InDoubt != nil {
		return *p.InDoubt
	}
	return InDoubtReport{}
}
