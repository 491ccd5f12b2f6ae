package reports

import (
	"context"
	"maps"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A report gives separate results for groups of clients, called sides, according to how a fault
// affects the node that they use. These are the names of the standard sides. A scenario may define
// its own groups, which replace these except during a partition.
const (
	sideMajority   = "majority"    // The client's node is in a group of more than half of the nodes.
	sideMinority   = "minority"    // The client's node is in any other group of a partition.
	sideFaultyNode = "faulty node" // The fault affects the client's own node.
	sideOtherNodes = "other nodes" // The fault affects another node.
	sideAll        = "all"         // There is no fault, or it affects no particular node.
)

// standardSides lists the groups into which a report divides clients, by how a fault affects their
// node. The groups that should still get answers during the fault come first.
var standardSides = []string{sideMajority, sideOtherNodes, sideAll, sideMinority, sideFaultyNode}

// sample holds the measurements of a single run: one protocol configuration in one situation, such
// as a partition, with one random seed. Times are in nanoseconds unless a name says otherwise. A
// nil number was not measured or did not occur.
type sample struct {
	seed  uint64
	steps uint64
	// faults lists the faults that took effect.
	faults []checker.FaultSpan
	// hasOutage is true if there was a partition or a crash, which may require a failover.
	hasOutage bool
	// before spans the workload before the first fault, and during spans the time from the start of
	// the first fault to the end of the last. Without faults, both span the whole workload.
	before, during measure.Window
	// faultWindows lists the periods in which availability is measured.
	faultWindows []measure.Window
	// workloadEnd is the intended start of the last operation, and end is the end of the run.
	workloadEnd, end int64

	// shares holds the availability by group of clients and kind of operation, and timeline by
	// group and second.
	shares   []measure.SideShare
	timeline []measure.SideTimeline
	// anomalies counts, in the same groups as shares, the answered operations that were stale reads
	// or lost writes.
	anomalies []measure.SideShare
	// capAvailability measures availability as the CAP theorem defines it. It counts the requests
	// to nodes that did not crash, and how many of them eventually succeeded.
	capAvailability measure.Share
	// goodput is the number of successful operations per second before, during and after the fault.
	goodput [3]*float64
	errors  []measure.ErrorCount
	// latencies holds the latencies of the successful operations.
	latencies map[latencyKey][]int64
	// unsupportedKinds lists the kinds of operation that the protocol rejected as unsupported.
	unsupportedKinds                                  []history.Kind
	failoverMillis, recoveryMillis, convergenceMillis *float64

	// reads says how stale each read was.
	reads []measure.ReadStaleness
	// visibility holds the shares of reads that saw a write, by the time since that write. It is
	// nil except in the run that measures how soon writes become visible at other nodes.
	visibility []measure.Share
	// lostIDs holds the IDs of the acknowledged writes that were lost.
	lostIDs []int
	// readsByVersion counts the reads whose returned value was also seen on a replica, so that its
	// place in the key's order of versions is known. staleByVersion counts those of them that are
	// stale according to that order.
	staleByVersion, readsByVersion int
	// maxDivergence is the largest number of distinct values of one key during the fault, minus one.
	maxDivergence *float64
	lostWrites    LostWritesReport
	inDoubt       *checker.InDoubt
	// decidedTxns counts the transactions that some node committed or aborted, and mixedTxns those
	// that one node committed and another aborted.
	decidedTxns, mixedTxns int
	cost                   *cost.Cost

	// modelResults holds the result for each of the report's models, in their order.
	modelResults []checker.ModelResult
	// violatedInvariants names the invariants that the run violated, and failure is a node's panic
	// or nondeterminism. Both leave out what the scenario expects.
	violatedInvariants []string
	failure            *sim.Failure

	// ops is needed only for the plot of latencies, and is kept only for the first seed.
	ops []measure.Operation
}

// latencyKey is the map key by which a run's latencies are grouped: whether the operation was due
// before or during the fault, its client's group (such as the minority side of a partition), and
// its kind.
type latencyKey struct {
	period period
	side   string
	kind   history.Kind
}

// period says whether an operation was due before a run's first fault or during its faults.
type period int

// A report gives separate latencies for these periods of a run: before and during the injected
// fault.
const (
	beforeFault period = iota // In a run without faults, this is the whole run.
	duringFault
)

// measureRun returns the measurements of a simulated run, such as availability and latency, and the
// results of checking its history against the given consistency models.
func measureRun(ctx context.Context, result *runner.Result, seed uint64, models []Model) sample {
	s := sample{
		seed: seed, steps: result.Steps, faults: result.Faults, end: int64(result.Duration),
		ops: scheduledOperations(result), faultWindows: availabilityWindows(result),
	}
	deadline := int64(result.Run.Deadline)
	s.setWindows(s.ops)
	s.measureHistory(s.ops, deadline)
	s.measureNodes(result, deadline)
	s.countAnomalies(s.ops, deadline)
	single, transactions := result.History.SplitTransactions()
	h := checker.MixedHistory{
		KVHistory: checker.KVHistory{
			History: single, Initial: checker.InitialValues(result.Run.Initial), Search: history.Options{Clock: history.Nanoseconds},
			SettleTime: int64(result.SettleTime()), FaultsEnd: result.FaultsEnd(),
		},
		Transactions: transactions, TxnModel: history.ListAppend(),
	}
	for _, v := range result.Verdicts {
		if v.Property == property.Linearizable && v.Status == verdict.Holds {
			h.Linearizable = &checker.ModelResult{Result: history.Result{Status: v.Status, Exercised: int(v.Exercised)}}
		}
		if v.Status != verdict.Violated || v.AsExpected {
			continue
		}
		if v.Invariant {
			s.violatedInvariants = append(s.violatedInvariants, v.Property)
		}
		if v.Property == property.NoFailure {
			s.failure = result.Failure
		}
	}
	s.modelResults = checkModels(ctx, h, models)
	return s
}

// scheduledOperations returns all operations of a run's workload, including those that never
// started, ordered by when they were due. Each is tagged with its client's group, such as the
// minority side of a partition. Deletes count as writes.
func scheduledOperations(result *runner.Result) []measure.Operation {
	ops := make([]measure.Operation, 0, len(result.Run.Script))
	for op := range result.ScheduledOperations() {
		op.Side = clientSide(result, int(op.Session), time.Duration(op.Intended))
		if op.Kind == history.Kind(spec.Delete) {
			op.Kind = history.Write
		} else if workloads.IsRead(&op.Operation) {
			op.Kind = history.Read
		}
		ops = append(ops, op)
	}
	measure.SortByIntendedStart(ops)
	return ops
}

// splitsCluster reports whether a fault is a partition that left the nodes in separate groups.
func splitsCluster(f checker.FaultSpan) bool {
	return f.Kind == sim.FaultPartition && len(f.Groups) > 1
}

// availabilityWindows returns the time intervals over which a run's availability is measured: first
// the intervals of its partitions, and then those of all its faults. Partitions are listed
// separately so that a response that arrives after a partition has healed does not count as service
// during it, even if another fault is still active.
func availabilityWindows(result *runner.Result) []measure.Window {
	partitions := *result
	partitions.Faults = slices.DeleteFunc(slices.Clone(result.Faults), func(f checker.FaultSpan) bool { return !splitsCluster(f) || f.To == f.From })
	if len(partitions.Faults) == 0 {
		return result.FaultWindows()
	}
	return append(partitions.FaultWindows(), result.FaultWindows()...)
}

// clientSide classifies a client by how the faults at time t affect the server that it uses. For
// example, the result is "minority" if that server is on the smaller side of a partition, and
// "faulty node" if the server itself has a fault. If no fault is active at t, the run's first fault
// is used instead. session is the client's number, from 1.
func clientSide(result *runner.Result, session int, t time.Duration) string {
	run, client := &result.Run, &result.Run.Clients[session-1]
	node := run.Cluster.Nodes[client.Nodes[0]-1].Name
	faults := slices.DeleteFunc(slices.Clone(result.Faults), func(f checker.FaultSpan) bool { return t < f.From || t > f.To })
	if len(faults) == 0 {
		faults = result.Faults[:min(1, len(result.Faults))]
	}
	partition := slices.IndexFunc(faults, splitsCluster)
	stopsNode := []sim.FaultClass{sim.FaultCrash, sim.FaultPause, sim.FaultDisk} // These take precedence over a partition.
	isNodeFaulty := slices.ContainsFunc(faults, func(f checker.FaultSpan) bool {
		return f.Node == node && (partition < 0 || slices.Contains(stopsNode, f.Kind))
	})
	switch {
	case partition >= 0 && !isNodeFaulty:
		if slices.ContainsFunc(faults[partition].Groups, func(group []string) bool {
			return slices.Contains(group, node) && 2*len(group) > len(run.Cluster.Nodes)
		}) {
			return sideMajority
		}
		return sideMinority
	case client.Side != "" && client.Side != node:
		return client.Side
	case isNodeFaulty:
		return sideFaultyNode
	case slices.ContainsFunc(faults, func(f checker.FaultSpan) bool { return f.Node != "" }):
		return sideOtherNodes
	}
	return sideAll
}

// setWindows computes the two periods of this run that a report compares: before the faults and
// during them. It also records the time at which the last client operation was scheduled to start.
func (s *sample) setWindows(ops []measure.Operation) {
	start := s.end
	for i := range ops {
		start, s.workloadEnd = min(start, ops[i].Intended), max(s.workloadEnd, ops[i].Intended)
	}
	s.before, s.during = measure.Window{From: start, To: s.end}, measure.Window{From: start, To: s.end}
	if len(s.faults) == 0 {
		return
	}
	s.during = measure.Window{From: int64(s.faults[0].From), To: int64(s.faults[0].To)}
	for _, f := range s.faults {
		s.during.From, s.during.To = min(s.during.From, int64(f.From)), max(s.during.To, int64(f.To))
	}
	s.before.To = max(start, s.during.From-1)
}

// measureHistory takes the measurements that need only the clients' operations: availability,
// goodput, latency, staleness, failover and recovery. An operation counts as available if it
// succeeds within deadline nanoseconds.
func (s *sample) measureHistory(ops []measure.Operation, deadline int64) {
	s.shares = measure.Availability(slices.Values(ops), s.faultWindows, deadline, s.end)
	s.errors = measure.CountErrors(ops, s.during)
	after := measure.Window{From: min(s.during.To+1, s.workloadEnd), To: s.workloadEnd}
	for i, window := range []measure.Window{s.before, s.during, after} {
		s.goodput[i] = optional(measure.Goodput(ops, window))
	}
	s.measureLatencies(ops)
	supported := slices.DeleteFunc(slices.Clone(ops), func(op measure.Operation) bool {
		isUnsupported := op.Error == measure.Unsupported
		if isUnsupported && !slices.Contains(s.unsupportedKinds, op.Kind) {
			s.unsupportedKinds = append(s.unsupportedKinds, op.Kind)
		}
		return isUnsupported
	})
	s.timeline = measure.AvailabilityOverTime(supported, int64(time.Second), deadline, s.end)
	started := make(history.History, 0, len(ops))
	for i := range ops {
		if ops[i].Started {
			started = append(started, ops[i].Operation)
			if ops[i].Kind == history.Write && ops[i].Outcome == history.OK {
				s.lostWrites.Acknowledged++
			}
		}
	}
	s.reads = measure.Staleness(started)
	lost, checked := measure.LostWrites(started)
	s.lostWrites.LostByReads, s.lostWrites.CheckedByReads, s.lostIDs = len(lost), checked, lost
	if len(s.faults) == 0 {
		return
	}
	s.hasOutage = slices.ContainsFunc(s.faults, func(f checker.FaultSpan) bool { return f.Kind == sim.FaultPartition || f.Kind == sim.FaultCrash })
	if s.hasOutage {
		s.failoverMillis = optionalMillis(measure.FailoverTime(ops, s.during, func(op *measure.Operation) bool {
			return op.Kind != history.Read && op.Kind != history.Txn && op.Side != sideMinority && op.Side != sideFaultyNode
		}))
	}
	s.recoveryMillis = optionalMillis(measure.RecoveryTime(supported, s.before, s.during, s.workloadEnd, deadline))
}

// countAnomalies counts the operations that were answered in time during a fault, but were stale
// reads or writes that were later lost.
func (s *sample) countAnomalies(ops []measure.Operation, deadline int64) {
	isAnomaly := map[int]bool{}
	for _, read := range s.reads {
		isAnomaly[read.ID] = read.K > 0
	}
	for _, id := range s.lostIDs {
		isAnomaly[id] = true
	}
	anomalies := slices.DeleteFunc(slices.Clone(ops), func(op measure.Operation) bool { return !op.Started || !isAnomaly[op.ID] })
	s.anomalies = measure.Availability(slices.Values(anomalies), s.faultWindows, deadline, s.end)
}

// measureLatencies records the latency of each successful operation that was due before or during
// a fault. Latency counts from the intended start, which avoids coordinated omission.
func (s *sample) measureLatencies(ops []measure.Operation) {
	s.latencies = map[latencyKey][]int64{}
	for i := range ops {
		op, key := &ops[i], latencyKey{beforeFault, ops[i].Side, ops[i].Kind}
		if !s.before.Contains(op.Intended) {
			key.period = duringFault
		}
		isMeasured := key.period == beforeFault || slices.ContainsFunc(s.faultWindows, func(w measure.Window) bool { return w.Contains(op.Intended) })
		if op.Started && op.Outcome == history.OK && isMeasured {
			s.latencies[key] = append(s.latencies[key], op.Return-op.Intended)
		}
	}
}

// measureNodes takes the measurements of a run that need the nodes' internal state: the costs in
// messages and fsyncs, blocked transactions, lost writes and the divergence of replicas. deadline
// is the time that a request has to get its response, in nanoseconds.
func (s *sample) measureNodes(result *runner.Result, deadline int64) {
	s.inDoubt, s.cost = result.InDoubt, result.Cost
	truth := result.GroundTruth
	if truth == nil {
		return
	}
	s.capAvailability = measure.CAPAvailability(truth.Requests, s.during, deadline, s.end)
	s.decidedTxns, s.mixedTxns = measure.CountOutcomes(truth.Decisions)
	if truth.LostKnown {
		s.lostWrites.Lost, s.lostWrites.Superseded, s.lostWrites.InspectedRuns = len(truth.Lost), len(truth.Superseded), 1
		s.lostIDs = truth.Lost // A last read that misses a write may only be stale.
	}
	s.staleByVersion, s.readsByVersion = measure.StaleByVersion(result.History, truth.ReplicaValues)
	if truth.Owners == nil || len(truth.ReplicaValues) == 0 {
		return
	}
	s.maxDivergence = new(float64(measure.MaxDivergence(measure.Divergence(truth.ReplicaValues, truth.Owners), s.during)))
	isUnchanged := measure.UnchangedKeys(result.History, s.during.To)
	owners := maps.Clone(truth.Owners)
	maps.DeleteFunc(owners, func(key string, _ []string) bool { return !isUnchanged[key] })
	s.convergenceMillis = optionalMillis(measure.ConvergenceTime(measure.Divergence(truth.ReplicaValues, owners), s.during.To))
}
