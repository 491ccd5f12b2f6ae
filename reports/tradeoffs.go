package reports

import (
	"fmt"

	"quorumlab/checker/history"
	"quorumlab/checker/verdict"
	"quorumlab/protocols/i18n"
)

// minAvailability is the share of each kind of operation that must succeed within the deadline for
// the service to count as available to a group of clients, such as one side of a partition.
const minAvailability = 0.8

// isAvailable reports whether the group of clients that s describes, such as those on one side of a
// partition, found the system available. That requires at least 80% of each supported kind of
// operation to have succeeded in time. A nil s stands for a group that made no requests, and counts
// as available.
func (s *SideReport) isAvailable() bool { return s.findUnavailableKind() == nil }

// findUnavailableKind returns the first supported kind of operation, such as write, of which less
// than 80% succeeded in time. It considers the group of clients that s describes, such as those on
// one side of a partition. It returns nil if there is no such kind or s is nil.
func (s *SideReport) findUnavailableKind() *KindReport {
	if s == nil {
		return nil
	}
	return find(s.Kinds, func(k *KindReport) bool {
		ratio, ok := s.successRatio(k.Kind)
		return ok && ratio < minAvailability
	})
}

// isFullyAvailable reports whether the group of clients that s describes, such as those on one side
// of a partition, made requests and all of those requests succeeded in time.
func (s *SideReport) isFullyAvailable() bool { return s != nil && s.Total.AllAnswered() }

// isFullyWritable reports whether all requests of this group of clients succeeded in time, and some
// were writes.
func (s *SideReport) isFullyWritable() bool {
	writes, _ := s.successRatio(history.Write)
	return s.isFullyAvailable() && writes > 0
}

// interpret draws conclusions from the measurements in row, the results of one protocol
// configuration. It stores in row the PACELC classification, a summary of what the protocol
// sacrificed, and explanations of surprising values. Results that only a bug can cause are added to
// r.Bugs.
func (r *Report) interpret(row *RowReport) {
	row.PACELC, row.Tradeoff = row.classify(), r.describeTradeoff(row)
	r.explainFigures(row)
	r.Bugs = append(r.Bugs, r.findBugs(row)...)
}

// classify derives this protocol configuration's PACELC classification, such as "PA/EL", from its
// measurements.
func (r *RowReport) classify() PACELC {
	p, partitionReason := r.classifyPartition()
	e, elseReason := r.classifyElse()
	return PACELC{Label: "P" + p + "/E" + e, Partition: p, Else: e, Reason: i18n.Sentences(partitionReason, elseReason)}
}

// classifyPartition returns the "P" half of this protocol configuration's PACELC classification,
// and a sentence that justifies it. The letter says what the protocol kept during a partition:
// availability ("A"), consistency ("C"), neither ("–"), or unknown ("?").
func (r *RowReport) classifyPartition() (letter string, reason i18n.Message) {
	p := r.partitionPhase()
	if p == nil {
		return "?", i18n.New("report.pacelc.no-partition")
	}
	threshold := formatPercent(minAvailability)
	switch {
	case p.findSide(sideMinority).isAvailable() && p.findSide(sideMajority).isAvailable():
		return "A", i18n.New("report.pacelc.available", "Percent", threshold)
	case p.Verdicts[0] == verdict.Violated:
		return "–", i18n.New("report.pacelc.neither", "Percent", threshold)
	case p.Verdicts[0] == verdict.Unknown:
		return "?", i18n.New("report.pacelc.undecided", "Percent", threshold)
	}
	return "C", i18n.New("report.pacelc.consistent", "Percent", threshold)
}

// classifyElse returns the "E" half of this protocol configuration's PACELC classification, which
// covers operation without faults, and a sentence that justifies it. The letter is "L" (latency) if
// a node answers its client without waiting for any other node, or if a run without faults is not
// linearizable. Otherwise it is "C" (consistency), or "?" if that was not measured.
func (r *RowReport) classifyElse() (letter string, reason i18n.Message) {
	if len(r.DelaySensitivity) == 0 {
		return "?", i18n.New("report.pacelc.no-delays")
	}
	for _, s := range r.DelaySensitivity {
		if s.Kind != history.Transfer && s.Slope != nil && s.Slope.Median < 1 {
			return "L", i18n.New("report.pacelc.local", "Operations", kindName(s.Kind), "Delays", fmt.Sprintf("%.2f", s.Slope.Median))
		}
	}
	if c := r.violationsWithoutFaults(); c != nil {
		return "L", i18n.New("report.pacelc.inconsistent", "Violated", c.Violated, "Runs", c.Runs)
	}
	return "C", i18n.New("report.pacelc.waits")
}

// violationsWithoutFaults returns how many runs without faults were not linearizable, or nil if all
// of them were.
func (r *RowReport) violationsWithoutFaults() *PhaseCount {
	return find(r.linearizability().ViolatedIn, func(c *PhaseCount) bool { return c.Phase == phaseNoFault })
}

// findBugs returns a sentence for each result in row, the results of one protocol configuration,
// that only a bug can cause. There are two kinds. One is a violated invariant of the protocol. The
// other contradicts the CAP theorem: a strong consistency model held although every request
// succeeded on both sides of a partition.
func (r *Report) findBugs(row *RowReport) []i18n.Message {
	var bugs []i18n.Message
	p := row.partitionPhase()
	if p != nil && p.RunsWithFault == p.Runs && p.findSide(sideMinority).isFullyWritable() && p.findSide(sideMajority).isFullyWritable() {
		for i, m := range r.Models {
			if !m.StickyAvailable && p.Verdicts[i] == verdict.Holds {
				bugs = append(bugs, i18n.New("report.bug.contradicts-cap", "Row", row.ID, "Model", modelName(m.Name)))
			}
		}
	}
	for _, name := range row.ViolatedInvariants {
		bugs = append(bugs, i18n.New("report.bug.invariant", "Row", row.ID, "Invariant", name))
	}
	return bugs
}
