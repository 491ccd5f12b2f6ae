package sweep

import (
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/property"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// A liveness property holds only in a fair run: one in which the faults are repaired.
// Removing a restart or a heal may therefore make correct code fail, and
// the shrunk run would no longer show the bug. The functions in this file reject such candidates.

// isFair reports whether the result of a candidate is as fair as that of the original run, and fails
// in the same way. Every candidate is fair to a safety property.
func (s *shrinker) isFair(candidate *runner.Result) bool {
	if s.failure.Property == property.FinalReads { // The nodes keep the time that they had to settle.
		quietTime := func(r *runner.Result) time.Duration { return r.FinalReadsAt - r.LastFaultChange() }
		settleTime := checker.FinalSettleTime(new(runner.Expectations(&s.run)), s.run.Deadline)
		return quietTime(candidate) >= min(quietTime(s.original), settleTime) && !hasNewOpenFault(candidate.Faults, s.original.Faults)
	}
	if !property.NeedsEnd(s.failure.Property) {
		return true
	}
	if hasNewOpenFault(candidate.Faults, s.original.Faults) {
		return false
	}
	// Which duty is overdue first may vary, but a node that gives up is another failure than one that is late.
	return s.failure.Property != property.Liveness || isOverdue(s.violationIn(candidate)) == isOverdue(s.violationIn(s.original))
}

// isOverdue reports whether liveness is violated because a time limit has passed.
func isOverdue(v *checker.Verdict) bool { return v.Detail.Has("check.liveness.calm") }

// hasNewOpenFault reports whether one of the faults lasts until the end of its run, although no such
// fault among the original ones does. Only a crash or a partition must affect the same nodes. Any
// other fault is not ended by a repair, but may follow the leader to another node.
func hasNewOpenFault(faults, original []faultlog.FaultSpan) bool {
	unmatched := slices.Clone(original)
	for _, f := range faults {
		if !f.Open {
			continue
		}
		i := slices.IndexFunc(unmatched, func(other faultlog.FaultSpan) bool {
			hasSameNodes := other.Node == f.Node && other.FormatGroups() == f.FormatGroups()
			return other.Open && other.Kind == f.Kind && (hasSameNodes || f.Kind != sim.FaultCrash && f.Kind != sim.FaultPartition)
		})
		if i < 0 {
			return true
		}
		unmatched = slices.Delete(unmatched, i, i+1)
	}
	return false
}
