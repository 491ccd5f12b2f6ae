package reports

import (
	"cmp"
	"context"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/faultlog"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/property"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// sample holds the measurements of a single run: one design under one failure, with one leader and one seed. Times
// are in nanoseconds unless a name says otherwise. A nil number was not measured or did not occur.
type sample struct {
	seed uint64
	// placedLeader is the node that the report has asked to lead, or 0.
	placedLeader protocols.NodeID
	// leader names the node that led when the faults began, or is "".
	leader string
	// isLeaderMisplaced is true if that was another node than placedLeader.
	isLeaderMisplaced bool
	// electedAt is when another node first led after the faults had begun, or 0.
	electedAt int64
	servers   []string
	steps     uint64
	// faults lists the faults that took effect, without the set-up.
	faults []faultlog.FaultSpan
	// hasPlayedAllFaults is false if a fault of the timeline was skipped, or cut short by the end of the run.
	hasPlayedAllFaults bool
	// before spans the time from the end of the set-up to the first fault, and during that from the start of
	// the first fault to the end of the last. Without faults, both span all the time after the set-up.
	before, during measure.Window
	// faultWindows lists the periods in which availability is measured.
	faultWindows []measure.Window
	// workloadStart and workloadEnd are when the first and the last request were due, and end is the end of the run.
	workloadStart, workloadEnd, end int64
	// deadline is the latency above which a request counts as unanswered.
	deadline int64
	// settling is the run's settlingTime.
	settling time.Duration

	places []place
	// hasWritesInFault is true if the workload has tried to change something during the faults.
	hasWritesInFault bool
	// unsupportedKinds lists the kinds of operation that the protocol rejected as unsupported.
	unsupportedKinds []history.Kind
	// failoverMillis is the time until the majority of a partition took a write.
	failoverMillis *float64

	// reads says how stale each read was, in the order of their IDs.
	reads []measure.ReadStaleness
	// visibility holds the shares of reads that saw a write, by the time since that write. It is
	// nil except in the run that measures how soon writes become visible at other nodes.
	visibility []measure.Share
	// lostIDs holds the IDs of the acknowledged writes that were lost, in order.
	lostIDs    []int
	lostWrites LostWritesReport
	// hasHalted and hasUntracedWrites say why more may be lost; see record.GroundTruth.
	hasHalted, hasUntracedWrites bool
	// lostAt is when the first of them was acknowledged.
	lostAt int64
	// isCopyGone is true if some of them are lost because no running node has a copy.
	isCopyGone bool
	// softStateMillis is the longest time for which a read has missed a write that was not lost.
	softStateMillis *float64
	promise         promise
	// isSharded is true if each key is on one node.
	isSharded bool
	replicaFigures
	transferFigures
	inDoubt *record.InDoubt
	// decidedTxns counts the transactions that some node committed or aborted, and mixedTxns those
	// that one node committed and another aborted.
	decidedTxns, mixedTxns int
	cost                   *cost.Cost

	// modelResults holds the result for each of the report's models, in their order, or only for the first.
	modelResults []checker.ModelResult
	// violatedInvariants names the invariants that the run violated, and failure is a node's panic
	// or nondeterminism. Both leave out what the scenario expects.
	violatedInvariants []string
	failure            *sim.Failure
	// expectedViolations names the invariants that the run violated as its scenario expects, or under faults that
	// the design does not promise to survive.
	expectedViolations []string

	// ops is needed only for the plot of latencies, and is kept only for the first seed.
	ops []measure.Operation
}

// hasHealed reports whether the run had faults, and all of them have ended.
func (s *sample) hasHealed() bool {
	return len(s.faults) > 0 && !slices.ContainsFunc(s.faults, func(f faultlog.FaultSpan) bool { return f.Open })
}

// hasOnlyLinkFaults reports whether nothing has happened in the run but changes of the links' conditions.
func (s *sample) hasOnlyLinkFaults() bool {
	return !slices.ContainsFunc(s.faults, func(f faultlog.FaultSpan) bool { return f.Kind != sim.FaultLinks })
}

// withoutSetUp returns a copy of a result that lists only the faults of its failure, and the time at which it was ready for them.
func withoutSetUp(result *runner.Result) (failed *runner.Result, ready time.Duration) {
	failed = new(*result)
	var setUp []faultlog.FaultSpan
	setUp, failed.Faults = splitFaults(result)
	start := result.Duration
	if len(failed.Faults) > 0 {
		start = failed.Faults[0].From
	}
	return failed, readyTime(result, setUp, start)
}

// newSample returns a sample with the faults, the operations and the leader of a run.
func newSample(result *runner.Result, seed uint64) *sample {
	failed, ready := withoutSetUp(result)
	s := &sample{
		seed: seed, steps: result.Steps, faults: failed.Faults, end: int64(result.Duration), deadline: int64(result.Run.Deadline),
		ops: scheduledOperations(failed), faultWindows: availabilityWindows(failed), hasPlayedAllFaults: result.HasPlayedAllFaults(),
	}
	s.setWindows(int64(ready))
	s.markUnsupported()
	s.leader, s.servers = leaderAt(result, time.Duration(s.before.To)).Node, runner.NodeNames(&result.Run)[:len(result.Run.Servers())]
	if note := find(result.Notes, func(n *record.Note) bool {
		return n.Kind == protocols.Leading && int64(n.At) > s.before.To && n.Node != s.leader
	}); note != nil {
		s.electedAt = int64(note.At)
	}
	return s
}

// markUnsupported treats all operations of a kind as unsupported if one was refused for that reason, and none has succeeded.
// A client that goes on to a node beyond a partition reports only its timeout there.
func (s *sample) markUnsupported() {
	isRefused, isServed := map[history.Kind]bool{}, map[history.Kind]bool{}
	for _, op := range s.ops {
		isRefused[op.Kind] = isRefused[op.Kind] || op.Error == protocols.Unsupported
		isServed[op.Kind] = isServed[op.Kind] || op.Started && op.Outcome == history.OK
	}
	for i, op := range s.ops {
		if isRefused[op.Kind] && !isServed[op.Kind] {
			s.ops[i].Error = protocols.Unsupported
		}
	}
}

// measureRun returns the measurements of a run, such as availability and latency.
func measureRun(result *runner.Result, seed uint64) *sample {
	s := newSample(result, seed)
	s.promise, s.isSharded = findPromise(result), result.World.Setup().Protocol.Sharded
	s.settling = settlingTime(result.World.Setup())
	s.measureHistory()
	s.measureNodes(result)
	s.softStateMillis, s.lostAt = softState(result.History, s.lostIDs), firstLossTime(result.History, s.lostIDs)
	failed, _ := withoutSetUp(result)
	places, indexes := findPlaces(failed)
	s.measurePlaces(places, func(op *measure.Operation) int { return indexes[clientOf(&result.Run, &op.Operation).ID-1] })
	return s
}

// measurePlaces fills in s.places. indexOf returns the index of a request's place.
func (s *sample) measurePlaces(places []place, indexOf func(*measure.Operation) int) {
	requests := make([][]measure.Operation, len(places))
	for i := range s.ops {
		if op := &s.ops[i]; op.Error != protocols.Unsupported {
			requests[indexOf(op)] = append(requests[indexOf(op)], *op)
		}
	}
	for i := range places {
		if requests[i] != nil {
			s.measurePlace(&places[i], requests[i])
			s.places = append(s.places, places[i])
		}
	}
	slices.SortStableFunc(s.places, func(a, b place) int { return compareSides(a.name, b.name) })
}

// isAnomaly reports whether an operation is a stale read, or a write that was lost later.
func (s *sample) isAnomaly(op *measure.Operation) bool {
	_, isLost := slices.BinarySearch(s.lostIDs, op.ID)
	i, isRead := slices.BinarySearchFunc(s.reads, op.ID, func(r measure.ReadStaleness, id int) int { return cmp.Compare(r.ID, id) })
	return isLost || isRead && s.reads[i].K > 0
}

// settleTime is how long after the last fault reads may disagree without violating eventual consistency, unless the
// replicas are seen to converge later.
const settleTime = 3 * time.Second

// check records the verdicts on a run, whose history is ops. maxSteps limits the search for a linearization, unless it is 0.
func (s *sample) check(ctx context.Context, result *runner.Result, ops history.History, models []Model, maxSteps int) {
	single, transactions := ops.SplitTransactions()
	h := checker.MixedHistory{
		History: single, Initial: record.InitialValues(result.Run.Initial), Search: history.Options{Clock: history.Nanoseconds, MaxSteps: maxSteps},
		SettleTime: int64(settleTime), FaultsEnd: result.FaultsEnd(),
		Transactions: transactions, TxnModel: history.ListAppend(),
	}
	if s.convergenceMillis != nil {
		h.SettleTime = max(h.SettleTime, int64(*s.convergenceMillis*1e6))
	}
	for _, v := range result.Verdicts {
		v.AsExpected = v.AsExpected || v.Invariant && s.promise.excuses(v.Property)
		if v.Property == property.Linearizable && v.Status == verdict.Holds {
			h.Linearizable = &checker.ModelResult{Status: v.Status, Exercised: int(v.Exercised)}
		}
		if v.Status == verdict.Violated && v.AsExpected && v.Invariant {
			s.expectedViolations = append(s.expectedViolations, v.Property)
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
}

// clientOf returns the client that has sent an operation, at the node where it then was.
func clientOf(run *spec.Run, op *history.Operation) *spec.Client {
	client := &run.Clients[op.Session-1]
	for i := range run.Clients {
		if moved := &run.Clients[i]; moved.SameAs == client.Name && run.Cluster.Nodes[moved.Nodes[0]-1].Name == op.Node {
			return moved
		}
	}
	return client
}

// scheduledOperations returns all operations of a run's workload, including those that never
// started, ordered by when they were due. Each is tagged with its client's side, such as the
// minority of a partition. Deletes count as writes.
func scheduledOperations(result *runner.Result) []measure.Operation {
	ops := make([]measure.Operation, 0, len(result.Run.Script))
	for op := range result.ScheduledOperations() {
		op.Side = clientSide(result, clientOf(&result.Run, &op.Operation), time.Duration(op.Intended))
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

// availabilityWindows returns the time intervals over which a run's availability is measured: first
// the intervals of its partitions, and then those of all its faults. Partitions are listed
// separately so that a response that arrives after a partition has healed does not count as service
// during it, even if another fault is still active.
func availabilityWindows(result *runner.Result) []measure.Window {
	partitions := *result
	partitions.Faults = slices.DeleteFunc(slices.Clone(result.Faults), func(f faultlog.FaultSpan) bool { return !splitsCluster(f) || f.To == f.From })
	if len(partitions.Faults) == 0 {
		return result.FaultWindows()
	}
	return append(partitions.FaultWindows(), result.FaultWindows()...)
}

// setWindows computes the two periods of this run that a report compares: from the time ready until the faults, and during them.
func (s *sample) setWindows(ready int64) {
	if len(s.ops) > 0 {
		s.workloadStart, s.workloadEnd = s.ops[0].Intended, s.ops[len(s.ops)-1].Intended
	}
	s.before = measure.Window{From: max(ready, s.workloadStart), To: s.end}
	s.during = s.before
	if len(s.faults) == 0 {
		return
	}
	s.during = windowOf(s.faults[0])
	for _, f := range s.faults {
		s.during.From, s.during.To = min(s.during.From, int64(f.From)), max(s.during.To, int64(f.To))
	}
	s.before.To = s.during.From - 1
}

// measureHistory takes the measurements that need only the operations of all clients together.
func (s *sample) measureHistory() {
	started := make(history.History, 0, len(s.ops))
	for _, op := range s.ops {
		if op.Error == protocols.Unsupported && !slices.Contains(s.unsupportedKinds, op.Kind) {
			s.unsupportedKinds = append(s.unsupportedKinds, op.Kind)
		}
		if op.Kind != history.Read && contains(s.faultWindows, op.Intended) {
			s.hasWritesInFault = true
		}
		if op.Started {
			started = append(started, op.Operation)
		}
		if op.Started && (op.MayWrite() || op.Swapped) && op.Outcome == history.OK {
			s.lostWrites.Acknowledged++
		}
	}
	s.reads = measure.Staleness(started)
	s.lostIDs, s.lostWrites.CheckedByReads = measure.LostWrites(started)
	s.lostWrites.LostByReads = len(s.lostIDs)
	s.failoverMillis = optionalMillis(measure.FailoverTime(s.ops, s.during, func(op *measure.Operation) bool {
		return op.Kind != history.Read && op.Kind != history.Txn && op.Side == sideMajority
	}))
}

// measureNodes takes the measurements of a run that need the nodes' internal state: the costs in
// messages and fsyncs, blocked transactions, lost writes and the divergence of replicas.
func (s *sample) measureNodes(result *runner.Result) {
	s.inDoubt, s.cost = result.InDoubt, result.Cost
	truth := result.GroundTruth
	if truth == nil {
		return
	}
	if s.decidedTxns, s.mixedTxns = measure.CountOutcomes(truth.Decisions); s.isSharded && s.promise.family() == familyBASE {
		s.mixedTxns, s.inDoubt = 0, nil // It aborts by undoing what has committed, and its reservations block nobody.
	}
	if truth.LostKnown {
		s.lostIDs = truth.Lost    // A last read that misses a write may only be stale.
		if s.hasPlayedAllFaults { // No node is still to return.
			s.lostIDs = slices.Compact(slices.Sorted(slices.Values(slices.Concat(truth.Lost, truth.BeyondSurvivors))))
			s.isCopyGone = len(truth.BeyondSurvivors) > 0
		}
		s.lostWrites.Lost, s.lostWrites.InspectedRuns = len(s.lostIDs), 1
	}
	if !s.hasCountedAllLosses(result) {
		s.lostWrites.UnsettledRuns, s.hasHalted, s.hasUntracedWrites = 1, truth.HasHalted, truth.HasUntracedWrites
	}
	s.replicaFigures, s.transferFigures = s.measureReplicas(truth), s.measureTransfers(result)
}

func windowOf(f faultlog.FaultSpan) measure.Window {
	return measure.Window{From: int64(f.From), To: int64(f.To)}
}
