package reports

import (
	"fmt"
	"slices"

	"quorumlab/checker/linear"
	"quorumlab/checker/verdict"
)

// deadEnd is the share below which a side is said to answer next to nothing.
const deadEnd = 0.1

// reasons explains figures that may surprise. Each reason is a rule on figures; none is
// specific to a protocol.
func (r *Report) reasons(row *RowReport) []string {
	why := []string{row.notOffered()}
	if cut := row.cut(); cut != nil {
		c := parted{cut, cut.side(SideMinority), cut.side(SideMajority), cut.Verdicts[0] != verdict.Violated}
		why = append(why, c.majorityStops(), c.failoverGap(), c.majoritySlow(row.Normal), c.minorityReads(), c.minorityServes())
	}
	if row.Struck != "" { // the phases are those of the contest, not runs of the same names
		why = append(why, row.crashBlocks(), row.crashWaits(), row.slowIsDead(), r.doubtEnds(row))
	}
	why = append(why, row.lostWrites(), row.outrunWrites(), row.unproven(), row.neverStruck())
	return slices.DeleteFunc(why, func(text string) bool { return text == "" })
}

// parted is a phase with a partition. Nothing is known about a side that got no requests.
type parted struct {
	*PhaseReport
	minority, majority *SideReport
	consistent         bool // no violation of linearizability was found
}

func (r *RowReport) notOffered() string {
	for _, p := range r.Phases {
		for _, side := range p.Sides {
			for _, k := range side.Kinds {
				if !k.Offered && k.Available.Of > 0 {
					return fmt.Sprintf("No %s was ever answered, not even without faults: the operation is not supported, and combined figures leave it out.", k.Kind)
				}
			}
		}
	}
	return ""
}

// majorityStops: more than half of the nodes are connected but make no progress.
func (c *parted) majorityStops() string {
	ratio, ok := c.majority.ratio(linear.Write)
	if !ok || ratio >= deadEnd {
		return ""
	}
	return fmt.Sprintf("Even on the side with more than half of the nodes only %s of writes are answered: here a write waits for all nodes, including those that are cut off. Only protocols that count a majority benefit from one.", percentWords(ratio))
}

// failoverGap: the majority side's shortfall is the fail-over time.
func (c *parted) failoverGap() string {
	if medianOf(c.Failover) < 300 || c.majority == nil || c.majority.full() || !c.majority.available() {
		return ""
	}
	return fmt.Sprintf("The majority side answers %s, not all: it took %.0f ms (median) until the first write was answered there. That is the time to notice the silence and elect a new leader.", percentOf(c.majority.All), c.Failover.Median)
}

// slower is the slowdown factor at which something is called slow.
const slower = 5

// majoritySlow: the side that goes on is slow.
func (c *parted) majoritySlow(normal map[linear.Kind]Timing) string {
	for _, kind := range []linear.Kind{linear.Read, linear.Write, linear.Transfer} {
		k, before := c.majority.of(kind), normal[kind]
		if k == nil || k.Latency.P50 == nil || before.P50 == nil || *k.Latency.P50 < slower**before.P50 {
			continue
		}
		return fmt.Sprintf("On the majority side, half of the answered %ss take %s ms or more during the partition, compared with %s ms before: one that contacts unreachable nodes has to time out before it tries others, and meanwhile delays its own session and everybody who needs its locks.",
			kind, digits(*k.Latency.P50), digits(*before.P50))
	}
	return ""
}

// minorityReads: a side that cannot write may read.
func (c *parted) minorityReads() string {
	reads, some := c.minority.ratio(linear.Read)
	writes, known := c.minority.ratio(linear.Write)
	elsewhere, _ := c.majority.ratio(linear.Write)
	if !c.consistent || !some || !known || reads < deadEnd || writes >= deadEnd || elsewhere >= deadEnd {
		return ""
	}
	return fmt.Sprintf("The minority side answers %s of reads, and still nothing is violated: no write can be acknowledged on either side, so what is read there cannot become stale.", percentWords(reads))
}

// minorityServes: a side with few nodes goes on, consistently, for some keys.
func (c *parted) minorityServes() string {
	ratio, ok := c.minority.ratio(linear.Write)
	if !c.consistent || !ok || ratio < deadEnd {
		return ""
	}
	return fmt.Sprintf("The minority side answers %s of writes without harm: a write needs the owners of its key, and for some keys enough of them are on that side. For those keys the other side waits.", percentWords(ratio))
}

func (r *RowReport) lostWrites() string {
	for _, p := range r.Phases {
		if p.Lost.Lost > 0 {
			return fmt.Sprintf("In the %s phase %d of %d acknowledged writes are gone at the end, and nobody overwrote them: the nodes that acknowledged them discarded their state for that of others.", p.Name, p.Lost.Lost, p.Lost.Acknowledged)
		}
	}
	return ""
}

func (r *RowReport) outrunWrites() string {
	outrun := 0
	for _, p := range r.Phases {
		outrun += p.Lost.Outrun
	}
	if outrun == 0 || r.Verdicts[0].Verdict != verdict.Violated {
		return ""
	}
	return fmt.Sprintf("%d acknowledged writes are gone because a concurrent one won. Their order was not guaranteed, so they are counted separately from lost updates.", outrun)
}

// crashBlocks: after a crash, locks held in doubt block progress.
func (r *RowReport) crashBlocks() string {
	p := r.named(PhaseCrash)
	if p == nil || p.InDoubt == nil || p.InDoubt.Longest == nil || p.InDoubt.Longest.Median < 1000 {
		return ""
	}
	return fmt.Sprintf("When a coordinator crashes, other nodes are blocked: a participant that has voted YES cannot tell what was decided, and keeps its locks, for %.1f s at the longest (median; %.1f lock-seconds in all). %.0f requests of others ran into such a lock (median).",
		p.InDoubt.Longest.Median/1000, medianOf(p.InDoubt.LockSeconds), medianOf(p.InDoubt.Bystanders))
}

func medianOf(f *Figure) float64 {
	if f == nil {
		return 0
	}
	return f.Median
}

// crashWaits: after a crash the others wait for the node that is down, always or
// for its keys.
func (r *RowReport) crashWaits() string {
	for _, phase := range []string{PhaseCrash, PhaseOwner} {
		p := r.named(phase)
		ratio, ok := p.side(SideOthers).ratio(linear.Write)
		switch {
		case !ok:
		case ratio < deadEnd:
			return fmt.Sprintf("With one of five nodes down (phase %s) the others answer only %s of writes: each write waits for the node that is down.", phase, percentWords(ratio))
		case ratio < 0.95 && phase == PhaseOwner && p.Copies == nil:
			return fmt.Sprintf("With one of five nodes down (phase %s) the others answer %s of writes: no other node has its keys, so operations on them wait until it is back.", phase, percentWords(ratio))
		}
	}
	return ""
}

// slowIsDead: a slow network is worse than slow.
func (r *RowReport) slowIsDead() string {
	k := r.named(PhaseSlow).side(SideAll).lacking()
	if k == nil {
		return ""
	}
	return fmt.Sprintf("While the network is slow only %s of %ss are answered within the deadline: an operation takes several rounds, those that need the same locks wait for each other or are refused, and a slow node may be mistaken for a dead one.", percentOf(k.Available), k.Kind)
}

// doubtEnds compares the longest doubt after a crash with that of the row in which
// it lasts longest.
func (r *Report) doubtEnds(row *RowReport) string {
	longest, where := 0.0, ""
	for i := range r.Rows {
		if p := r.Rows[i].named(PhaseCrash); p != nil && p.InDoubt != nil {
			if m := medianOf(p.InDoubt.Longest); m > longest {
				longest, where = m, r.Rows[i].Title
			}
		}
	}
	p := row.named(PhaseCrash)
	if p == nil || p.InDoubt == nil || where == row.Title || longest < 1000 || 2*medianOf(p.InDoubt.Longest) > longest {
		return ""
	}
	return fmt.Sprintf("When a coordinator crashes the others decide without it: the longest doubt of a run is %.1f s (median), against %.1f s of %s.",
		medianOf(p.InDoubt.Longest)/1000, longest/1000, where)
}

// unproven: a verdict is unknown.
func (r *RowReport) unproven() string {
	for _, v := range r.Verdicts {
		if v.Unknown > 0 && v.Verdict == verdict.Unknown {
			return fmt.Sprintf("Whether it is %s is not known in %d of %d runs: %s.", v.Model, v.Unknown, v.Runs, v.Why)
		}
	}
	return ""
}

// neverStruck: a phase in which the fault did not take effect in some run.
func (r *RowReport) neverStruck() string {
	for _, p := range r.Phases {
		if len(r.Phases) > 1 && p.Struck < p.Runs {
			return fmt.Sprintf("In the %s phase the fault took effect in %d of %d runs only.", p.Name, p.Struck, p.Runs)
		}
	}
	return ""
}
