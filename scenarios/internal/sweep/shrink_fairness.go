package sweep

import (
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/property"
	"quorumlab/scenarios/runner"
	"quorumlab/sim"
)

// A liveness property holds only in a fair run: one in which the faults are repaired and clients keep
// trying. Removing a restart, a heal or the clients' retries may therefore make correct code fail, and
// the shrunk run would no longer show the bug. The functions in this file reject such candidates.

// retriesMin is the number of late requests that a client keeps in a run that fails to terminate. A
// single request may fail in a healthy cluster, for example by being the first on a broken connection.
const retriesMin = 3

// isFair reports whether the result of a candidate is as fair as that of the original run, and fails
// in the same way. Every candidate is fair to a safety property.
func (s *shrinker) isFair(candidate *runner.Result) bool {
	if !property.NeedsEnd(s.failure.Property) {
		return true
	}
	if hasNewOpenFault(candidate.Faults, s.original.Faults) {
		return false
	}
	if s.failure.Property != property.Termination {
		return true
	}
	if s.lacksRepair(candidate) || s.lacksRepair(s.original) { // Such a failure needs no request.
		return s.lacksRepair(candidate) == s.lacksRepair(s.original)
	}
	before := countLateRequests(s.original)
	for client, count := range countLateRequests(candidate) {
		if 0 < count && count < retriesMin && (count < before[client] || before[client] == 0) {
			return false
		}
	}
	return true
}

// lacksRepair reports whether a run that fails to terminate does so because a damaged disk is not
// repaired in time.
func (s *shrinker) lacksRepair(result *runner.Result) bool {
	return s.violationIn(result).Detail.Has("check.termination.not-repaired")
}

// hasNewOpenFault reports whether one of the faults lasts until the end of its run, although no such
// fault among the original ones does. Only a crash or a partition must affect the same nodes. Any
// other fault is not ended by a repair, but may follow the leader to another node.
func hasNewOpenFault(faults, original []checker.FaultSpan) bool {
	unmatched := slices.Clone(original)
	for _, f := range faults {
		if !f.Open {
			continue
		}
		i := slices.IndexFunc(unmatched, func(other checker.FaultSpan) bool {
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

// countLateRequests returns, for each client, the number of requests that were in flight in the
// second half of the time allowed for recovery. Only those count against termination.
func countLateRequests(result *runner.Result) []int {
	counts := make([]int, len(result.Run.Clients))
	from, limit := result.LastFaultChange(), result.Run.Liveness
	for i := range result.History {
		op := &result.History[i]
		invoked, returned := time.Duration(op.Invoke), time.Duration(op.Return)
		if from <= invoked && invoked < from+limit && returned >= from+limit/2 {
			counts[op.Session-1]++
		}
	}
	return counts
}
