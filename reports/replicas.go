package reports

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/record"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file measures what the replicas of one run have stored.

// replicaFigures holds one run's part of a ReplicaReport. A nil number was not measured.
type replicaFigures struct {
	divergentPercent, divergenceMillis, convergenceMillis *float64
	isStillDivergent                                      bool
}

// measureReplicas returns how far and for how long the replicas differed in the run of s.
func (s *sample) measureReplicas(truth *record.GroundTruth) replicaFigures {
	if len(truth.Owners) == 0 {
		return replicaFigures{}
	}
	share, longest := truth.Divergence(s.during, s.end)
	after, hasConverged := truth.ConvergenceTime(s.during.To)
	return replicaFigures{
		divergentPercent:  new(100 * share),
		divergenceMillis:  new(toMillis(longest)),
		convergenceMillis: optionalMillis(max(after, s.earlierConvergence(&truth.Replicas)), hasConverged && s.hasHealed()),
		isStillDivergent:  !hasConverged && longest > int64(settleTime),
	}
}

// includeQuietRun replaces the times of a run that has converged by those of a quiet copy, where those are longer.
func (r *replicaFigures) includeQuietRun(quiet replicaFigures) {
	if quiet.divergenceMillis == nil { // Nothing was stored.
		return
	}
	r.divergenceMillis = new(max(*r.divergenceMillis, *quiet.divergenceMillis))
	r.isStillDivergent = quiet.isStillDivergent
	if quiet.convergenceMillis == nil || *quiet.convergenceMillis > *r.convergenceMillis {
		r.convergenceMillis = quiet.convergenceMillis
	}
}

// quietTicks is the least time before the end of a fault at which clients fall silent, so that nodes have stopped retrying.
const quietTicks = 20

// newQuietRuns returns copies of an executed run, one for each of the faults. The clients fall silent for good well before
// the end of that fault, but after a write in it.
//
// Eventual consistency is a promise about the time after the last update (Vogels, "Eventually Consistent",
// 2008). A later request, or one that a node is still retrying, repairs its key. The busier the clients, the sooner the replicas
// would then seem to converge.
func newQuietRuns(result *runner.Result, faults []faultlog.FaultSpan) (runs []*spec.Run) {
	var starts []time.Duration
	for _, fault := range faults {
		from := fault.To
		if first := find(result.Run.Script, func(op *spec.Operation) bool { return op.Kind != spec.Read && op.At >= fault.From }); first != nil {
			silence := max((fault.To-fault.From)/2, quietTicks*result.Run.Cluster.Tick)
			from = min(max(first.At, fault.To-silence), fault.To)
		}
		starts = append(starts, from)
	}
	slices.Sort(starts)
	for _, from := range slices.Compact(starts) {
		run := result.Run
		run.Expect = spec.Expectation{}
		run.Liveness = 0
		run.Until = result.Duration
		run.Script = slices.DeleteFunc(slices.Clone(run.Script), func(op spec.Operation) bool { return op.At > from })
		runs = append(runs, &run)
	}
	return runs
}

// separatesReplicas reports whether a fault can keep replicas from converging for as long as it lasts.
func separatesReplicas(f faultlog.FaultSpan) bool {
	return slices.Contains([]sim.FaultClass{sim.FaultPartition, sim.FaultCrash, sim.FaultPause, sim.FaultHold}, f.Kind)
}

// earlierConvergence returns the longest time for which the replicas differed after any fault, until the next kept them apart.
func (s *sample) earlierConvergence(replicas *measure.Replicas) (longest int64) {
	for _, fault := range s.faults {
		after, _ := replicas.ConvergenceTime(int64(fault.To))
		for _, next := range s.faults {
			if next.To > fault.To && separatesReplicas(next) {
				after = min(after, int64(next.From-fault.To))
			}
		}
		longest = max(longest, min(after, s.end-int64(fault.To)))
	}
	return longest
}

// hasCountedAllLosses reports whether the run of s has lost no other writes than those in its ground truth. Either each write
// was followed until the replicas agreed, or the protocol's promise vouches for it.
func (s *sample) hasCountedAllLosses(result *runner.Result) bool {
	truth := result.GroundTruth
	_, hasConverged := truth.ConvergenceTime(s.during.To)
	if s.promise.keepsWrites && (s.promise.WaitsForAllNodes || s.isSharded) || len(truth.Running) == 0 && truth.BeyondSurvivors != nil {
		return true
	}
	return !truth.HasHalted && (hasConverged && !truth.HasUntracedWrites || s.promise.keepsWrites)
}

// softState returns the longest time for which a read has missed a write that was not lost, or nil if no read could tell.
func softState(ops history.History, lostIDs []int) *float64 {
	ops = slices.Clone(ops)
	for i := range ops {
		if _, isLost := slices.BinarySearch(lostIDs, ops[i].ID); isLost {
			ops[i].Outcome = history.Info
		}
	}
	reads := measure.Staleness(ops)
	if len(reads) == 0 {
		return nil
	}
	return new(toMillis(slices.MaxFunc(reads, func(a, b measure.ReadStaleness) int { return cmp.Compare(a.Age, b.Age) }).Age))
}
