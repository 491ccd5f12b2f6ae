package reports

import (
	"slices"
	"time"

	"quorumlab/checker/faultlog"
	"quorumlab/checker/measure"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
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
	if s.promises.durability && guaranteesOf(result).WaitsForAllNodes {
		return true
	}
	return !truth.HasHalted && (hasConverged && !truth.HasUntracedWrites || s.promises.durability)
}

// promises says what a design guarantees with its parameters.
type promises struct {
	linearizability, durability, convergence bool
	// waivesLinearizability is true if it says that it is not linearizable, whatever happens in the run.
	waivesLinearizability bool
}

// guaranteesOf returns what the protocol of a run declares for its parameters.
func guaranteesOf(result *runner.Result) protocols.Guarantees {
	setup := result.World.Setup()
	if setup.Protocol.Lab.Guarantees == nil {
		return protocols.Guarantees{}
	}
	config := protocols.Config{Self: 1, Nodes: result.Run.Cluster.IDs(), Tick: setup.Tick, Parameters: setup.ParametersWith(nil)}
	return setup.Protocol.Lab.Guarantees(config)
}

// breaksAssumptions reports whether a run may lack what its design needs for safety: intact disks, exact clocks
// for leases, and tombstones that outlast every outage.
func breaksAssumptions(result *runner.Result) bool {
	losesData := len(result.Health.DiskLosses) > 0
	g := guaranteesOf(result)
	hasWrongClocks := hasFault(result.Faults, sim.FaultClock) || len(result.Run.Cluster.Clocks) > 0
	hasDeletes := slices.ContainsFunc(result.Run.Script, func(op spec.Operation) bool { return op.Kind == spec.Delete })
	mayForgetDeletes := hasDeletes && g.TombstoneAge > 0 && (g.TombstoneAge <= result.Duration || hasWrongClocks)
	return losesData || g.NeedsClocks && hasWrongClocks || mayForgetDeletes
}

func hasFault(faults []faultlog.FaultSpan, kind sim.FaultClass) bool {
	return slices.ContainsFunc(faults, func(f faultlog.FaultSpan) bool { return f.Kind == kind })
}

// findPromises returns the promises of a run's design. There are none if it declares none, if a node's parameters
// are edited, or if it has violated an invariant.
func findPromises(result *runner.Result) promises {
	if result.World.Setup().Protocol.Lab.Guarantees == nil || hasFault(result.Faults, sim.FaultEdit) {
		return promises{}
	}
	g := guaranteesOf(result)
	p := promises{
		linearizability: !slices.Contains(g.Waived, property.Linearizable),
		durability:      g.KeepsWrites,
		convergence:     !slices.Contains(g.Waived, property.Convergence),
	}
	if breaksAssumptions(result) {
		return promises{convergence: p.convergence, durability: g.WaitsForAllNodes && len(result.Health.DiskLosses) < len(result.Run.Servers())}
	}
	for _, v := range result.Verdicts {
		if v.Invariant && v.Status == verdict.Violated {
			return promises{}
		}
		if v.Property == "durability" || v.Property == property.Linearizable && v.Status == verdict.Holds {
			p.durability = p.durability || !slices.Contains(g.Waived, v.Property)
		}
	}
	return p
}

// isModelPromised reports whether the design guarantees a consistency model, and the replicas in the run of s agree with that.
func (s *sample) isModelPromised(model string) bool {
	if s.promises.linearizability && len(s.lostIDs) == 0 {
		return true
	}
	return model == property.Eventual && s.promises.convergence && (s.convergenceMillis != nil || !s.hasHealed())
}
