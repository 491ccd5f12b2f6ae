package reports

import (
	"cmp"
	"context"
	"slices"
	"time"

	"quorumlab/checker"
	"quorumlab/checker/history"
	"quorumlab/checker/history/workloads"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// sample holds the measurements of a single run: one protocol configuration in one situation, such
// as a partition, with one random seed. Times are in nanoseconds unless a name says otherwise. A
// nil number was not measured or did not occur.
type sample struct {
	seed  uint64
	steps uint64
	// faults lists the faults that took effect.
	faults []checker.FaultSpan
	// hasPlayedAllFaults is false if a fault of the timeline was skipped, or cut short by the end of the run.
	hasPlayedAllFaults bool
	// before spans the workload before the first fault, and during spans the time from the start of
	// the first fault to the end of the last. Without faults, both span the whole workload.
	before, during measure.Window
	// faultWindows lists the periods in which availability is measured.
	faultWindows []measure.Window
	// workloadEnd is the intended start of the last operation, and end is the end of the run.
	workloadEnd, end int64
	// leader says where the leader was when the faults began, such as "in east". It is empty if there was none.
	leader i18n.Message
	// leaderNode is that leader, or 0.
	leaderNode protocols.NodeID
	// electionMillis is the time from then until another node announced that it led.
	electionMillis *float64

	// groups holds the figures of the clients, for each way of grouping them.
	groups [2]groupFigures
	// probed holds what probes have seen in a second execution of the run, or is nil.
	probed *sample
	// outages is nil unless this sample is that of the probes.
	outages []outage
	// resolution is the length below which the probes may have missed an outage.
	resolution time.Duration
	// hasWritesInFault is true if the workload has tried to change something during the faults.
	hasWritesInFault bool
	// capAvailability measures availability as the CAP theorem defines it. It counts the requests
	// to nodes that did not crash, and how many of them eventually succeeded.
	capAvailability measure.Share
	// goodput is the number of successful operations per second before, during and after the fault.
	goodput [3]*float64
	errors  []measure.ErrorCount
	// unsupportedKinds lists the kinds of operation that the protocol rejected as unsupported.
	unsupportedKinds []history.Kind
	// failoverMillis is the time until the majority of a partition took a write. It compares real servers, which get no probes.
	failoverMillis *float64

	// reads says how stale each read was.
	reads []measure.ReadStaleness
	// visibility holds the shares of reads that saw a write, by the time since that write. It is
	// nil except in the run that measures how soon writes become visible at other nodes.
	visibility []measure.Share
	// lostIDs holds the IDs of the acknowledged writes that were lost.
	lostIDs    []int
	lostWrites LostWritesReport
	promises   promises
	replicaFigures
	inDoubt *checker.InDoubt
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

// A grouping is a way to divide the clients.
type grouping int

const (
	bySide   grouping = iota // See standardSides.
	byRegion                 // This has no figures unless the scenario names regions or sides.
)

// groupFigures holds what each group of clients has seen in a run.
type groupFigures struct {
	// shares holds the availability by group and kind of operation, and timeline by group and second.
	shares   []measure.SideShare
	timeline []measure.SideTimeline
	// anomalies counts, like shares, the answered operations that were stale reads or lost writes.
	anomalies []measure.SideShare
	// latencies holds the latencies of the successful operations.
	latencies map[latencyKey][]int64
	// failures counts the operations that have ended without success before the faults.
	failures map[latencyKey]int
	// lostWrites counts the lost writes of each group in the whole run.
	lostWrites map[string]int
}

// outage is what the probes of one kind have seen from one place; see measure.Outage.
type outage struct {
	// groups holds the group of the place under each grouping.
	groups  [2]string
	kind    history.Kind
	millis  float64
	isOver  bool
	periods []measure.Window
	// isLate is true if most answers during a fault came after the deadline.
	isLate bool
	// faultsToSurvive holds the faults during which the place is not given up.
	faultsToSurvive []checker.FaultSpan
	// isGivenUp is true if the place is given up during all faults. Otherwise, givenUpMillis is the part of millis in which it is.
	isGivenUp     bool
	givenUpMillis float64
}

// latencyKey is the map key by which a run's latencies are grouped: whether the operation was sent
// before or during the fault, its client's group (such as the minority side of a partition), and
// its kind.
type latencyKey struct {
	period period
	side   string
	kind   history.Kind
}

// period says whether an operation was sent before a run's first fault or during its faults.
type period int

// A report gives separate latencies for these periods of a run: before and during the injected
// fault.
const (
	beforeFault period = iota // In a run without faults, this is the whole run.
	duringFault
)

// service returns the sample from which availability is taken.
func (s *sample) service() *sample { return cmp.Or(s.probed, s) }

// hasHealed reports whether the run had faults, and all of them have ended.
func (s *sample) hasHealed() bool {
	return len(s.faults) > 0 && !slices.ContainsFunc(s.faults, func(f checker.FaultSpan) bool { return f.Open })
}

// hasOnlyLinkFaults reports whether nothing has happened in the run but changes of the links' conditions.
func (s *sample) hasOnlyLinkFaults() bool {
	return !slices.ContainsFunc(s.faults, func(f checker.FaultSpan) bool { return f.Kind != sim.FaultLinks })
}

// newSample returns a sample with the faults, the operations and the leader of a run. It removes from result.Faults the
// handovers that precede the other faults, since those only place the leader.
func newSample(result *runner.Result, seed uint64) *sample {
	isLeaderPlaced := false
	for len(result.Faults) > 1 && result.Faults[0].Kind == sim.FaultHandover {
		result.Faults = result.Faults[1:]
		isLeaderPlaced = true
	}
	s := &sample{
		seed: seed, steps: result.Steps, faults: result.Faults, end: int64(result.Duration),
		ops: scheduledOperations(result), faultWindows: availabilityWindows(result),
		hasPlayedAllFaults: result.HasPlayedAllFaults(),
	}
	s.setWindows()
	s.markUnsupported()
	start := result.Duration
	if len(s.faults) > 0 {
		start = s.faults[0].From
	}
	leader := leaderAt(result, start)
	if leader.Node == "" {
		return s
	}
	id := protocols.NodeID(slices.Index(result.Run.Cluster.Names(), leader.Node) + 1)
	side := nodeSide(result, leader.Node, start)
	if side == sideAll {
		side = leader.Node
	}
	if isLeaderPlaced { // The earlier requests had another leader.
		s.before.From = max(s.before.From, int64(leader.At))
	}
	s.leaderNode = id
	s.leader = placeName(cmp.Or(result.Run.RegionOf(id), side))
	for _, note := range slices.Backward(result.Notes) {
		if note.Kind == protocols.Leading && note.Node != leader.Node && note.At > start && s.during.Contains(int64(note.At)) {
			s.electionMillis = new(toMillis(int64(note.At - start)))
		}
	}
	return s
}

// markUnsupported treats all operations of a kind as unsupported if one was refused for that reason, and none has succeeded.
// A client that goes on to a node beyond a partition reports only its timeout there.
func (s *sample) markUnsupported() {
	isRefused, isServed := map[history.Kind]bool{}, map[history.Kind]bool{}
	for _, op := range s.ops {
		isRefused[op.Kind] = isRefused[op.Kind] || op.Error == measure.Unsupported
		isServed[op.Kind] = isServed[op.Kind] || op.Started && op.Outcome == history.OK
	}
	for i, op := range s.ops {
		if isRefused[op.Kind] && !isServed[op.Kind] {
			s.ops[i].Error = measure.Unsupported
		}
	}
}

// measureRun returns the measurements of a run, such as availability and latency, and the results of checking its history
// against the given consistency models.
func measureRun(ctx context.Context, result *runner.Result, seed uint64, models []Model) *sample {
	s := newSample(result, seed)
	s.measureHistory()
	s.measureNodes(result)
	s.measureClients(&result.Run)
	s.check(ctx, result, models)
	return s
}

// measureProbes returns what the probes of a run have seen, and the workload's operations of other kinds.
func measureProbes(result *runner.Result, run *probedRun, interval time.Duration) *sample {
	s := newSample(result, 0)
	probes := slices.DeleteFunc(slices.Clone(s.ops), func(op measure.Operation) bool { return run.placeOf(&op) < 0 })
	period := measure.Window{From: probes[0].Intended, To: probes[len(probes)-1].Intended}
	s.ops = slices.DeleteFunc(s.ops, func(op measure.Operation) bool {
		return run.placeOf(&op) < 0 && (op.Kind == history.Read || op.Kind == history.Write || !period.Contains(op.Intended))
	})
	s.measureClients(&result.Run)
	s.during.To = min(s.during.To, period.To)
	if len(s.faults) == 0 {
		return s
	}
	var faults []measure.Window
	for _, f := range s.faults {
		faults = append(faults, measure.Window{From: int64(f.From), To: int64(f.To)})
	}
	s.resolution = time.Duration(measure.OutageResolution(int64(interval)))
	for i, p := range run.places {
		givenUp, otherFaults := givenUpPeriods(result, &p.client)
		for _, kind := range p.kinds {
			own := slices.DeleteFunc(slices.Clone(probes), func(op measure.Operation) bool { return run.placeOf(&op) != i || op.Kind != history.Kind(kind) })
			periods, isOver := measure.Outage(own, faults, int64(interval))
			side := clientSide(result, &p.client, time.Duration(s.faultWindows[0].From))
			s.outages = append(s.outages, outage{
				groups: [2]string{side, p.client.Side}, kind: history.Kind(kind), isOver: isOver,
				millis:  toMillis(measure.Overlap(periods, measure.Window{From: s.during.From, To: s.end})),
				periods: periods, faultsToSurvive: otherFaults, isLate: s.isMostlyLate(own, result.Run.Deadline),
				isGivenUp: len(otherFaults) == 0, givenUpMillis: toMillis(measure.Overlap(periods, givenUp...)),
			})
		}
	}
	return s
}

// isMostlyLate reports whether, in one of the faults, nearly all answers to the given probes came after the deadline.
func (s *sample) isMostlyLate(probes []measure.Operation, deadline time.Duration) bool {
	return slices.ContainsFunc(s.faults, func(f checker.FaultSpan) bool {
		var share measure.Share
		for _, probe := range probes {
			if probe.Started && probe.Outcome == history.OK && probe.Invoke >= int64(f.From) && probe.Return <= int64(f.To) {
				if share.Total++; probe.Return-probe.Invoke <= int64(deadline) {
					share.Answered++
				}
			}
		}
		return isMostlyUnanswered(share)
	})
}

// settleTime is how long after the last fault reads may disagree without violating eventual consistency, unless the
// replicas are seen to converge later.
const settleTime = 3 * time.Second

// check records the verdicts on a run.
func (s *sample) check(ctx context.Context, result *runner.Result, models []Model) {
	single, transactions := result.History.SplitTransactions()
	h := checker.MixedHistory{
		KVHistory: checker.KVHistory{
			History: single, Initial: checker.InitialValues(result.Run.Initial), Search: history.Options{Clock: history.Nanoseconds},
			SettleTime: int64(settleTime), FaultsEnd: result.FaultsEnd(),
		},
		Transactions: transactions, TxnModel: history.ListAppend(),
	}
	if s.convergenceMillis != nil {
		h.SettleTime = max(h.SettleTime, int64(*s.convergenceMillis*1e6))
	}
	isOutsideDesign := breaksAssumptions(result)
	for _, v := range result.Verdicts {
		v.AsExpected = v.AsExpected || v.Invariant && isOutsideDesign
		if v.Property == property.Linearizable && v.Status == verdict.Holds {
			h.Linearizable = &checker.ModelResult{Result: history.Result{Status: v.Status, Exercised: int(v.Exercised)}}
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
	partitions.Faults = slices.DeleteFunc(slices.Clone(result.Faults), func(f checker.FaultSpan) bool { return !splitsCluster(f) || f.To == f.From })
	if len(partitions.Faults) == 0 {
		return result.FaultWindows()
	}
	return append(partitions.FaultWindows(), result.FaultWindows()...)
}

// setWindows computes the two periods of this run that a report compares: before the faults and
// during them. It also records the time at which the last client operation was scheduled to start.
func (s *sample) setWindows() {
	start := s.end
	for i := range s.ops {
		start, s.workloadEnd = min(start, s.ops[i].Intended), max(s.workloadEnd, s.ops[i].Intended)
	}
	s.before, s.during = measure.Window{From: start, To: s.end}, measure.Window{From: start, To: s.end}
	if len(s.faults) == 0 {
		return
	}
	s.during = measure.Window{From: int64(s.faults[0].From), To: int64(s.faults[0].To)}
	for _, f := range s.faults {
		s.during.From, s.during.To = min(s.during.From, int64(f.From)), max(s.during.To, int64(f.To))
	}
	s.before.To = s.during.From - 1
}

// measureHistory takes the measurements that need only the operations of all clients together.
func (s *sample) measureHistory() {
	s.errors = measure.CountErrors(s.ops, s.during)
	after := measure.Window{From: min(s.during.To+1, s.workloadEnd), To: s.workloadEnd}
	for i, window := range []measure.Window{s.before, s.during, after} {
		s.goodput[i] = optional(measure.Goodput(s.ops, window))
	}
	started := make(history.History, 0, len(s.ops))
	for _, op := range s.ops {
		if op.Error == measure.Unsupported && !slices.Contains(s.unsupportedKinds, op.Kind) {
			s.unsupportedKinds = append(s.unsupportedKinds, op.Kind)
		}
		if op.Kind != history.Read && slices.ContainsFunc(s.faultWindows, func(w measure.Window) bool { return w.Contains(op.Intended) }) {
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

// measureClients fills in s.groups.
func (s *sample) measureClients(run *spec.Run) {
	s.groups[bySide] = s.measureGroups(s.ops, int64(run.Deadline))
	if !hasNamedClients(run) {
		return
	}
	ops := slices.Clone(s.ops)
	for i := range ops {
		ops[i].Side = clientOf(run, &ops[i].Operation).Side
	}
	s.groups[byRegion] = s.measureGroups(ops, int64(run.Deadline))
}

// measureGroups measures the operations by their field Side. One counts as answered if it succeeds within deadline nanoseconds.
func (s *sample) measureGroups(ops []measure.Operation, deadline int64) groupFigures {
	g := groupFigures{latencies: map[latencyKey][]int64{}, failures: map[latencyKey]int{}, lostWrites: map[string]int{}}
	ops = slices.DeleteFunc(slices.Clone(ops), func(op measure.Operation) bool { return op.Error == measure.Unsupported })
	g.shares = measure.Availability(slices.Values(ops), s.faultWindows, deadline, s.end)
	g.timeline = measure.AvailabilityOverTime(ops, int64(time.Second), deadline, s.end)
	isStale := map[int]bool{}
	for _, read := range s.reads {
		isStale[read.ID] = read.K > 0
	}
	var anomalies []measure.Operation
	for _, op := range ops {
		if !op.Started || op.Outcome != history.OK {
			if op.Started && s.before.Contains(op.Return) {
				g.failures[latencyKey{beforeFault, op.Side, op.Kind}]++
			}
			continue
		}
		_, isLost := slices.BinarySearch(s.lostIDs, op.ID)
		if isLost {
			g.lostWrites[op.Side]++
		}
		if isLost || isStale[op.ID] {
			anomalies = append(anomalies, op)
		}
		covers := func(w measure.Window) bool { return w.Contains(op.Invoke) && w.Contains(op.Return) }
		for period, windows := range map[period][]measure.Window{beforeFault: {s.before}, duringFault: s.faultWindows} {
			if key := (latencyKey{period, op.Side, op.Kind}); slices.ContainsFunc(windows, covers) {
				g.latencies[key] = append(g.latencies[key], op.Return-op.Invoke)
			}
		}
	}
	g.anomalies = measure.Availability(slices.Values(anomalies), s.faultWindows, deadline, s.end)
	return g
}

// measureNodes takes the measurements of a run that need the nodes' internal state: the costs in
// messages and fsyncs, blocked transactions, lost writes and the divergence of replicas.
func (s *sample) measureNodes(result *runner.Result) {
	s.inDoubt, s.cost = result.InDoubt, result.Cost
	truth := result.GroundTruth
	if truth == nil {
		return
	}
	s.capAvailability = measure.CAPAvailability(truth.Requests, s.during, int64(result.Run.Deadline), s.end)
	s.decidedTxns, s.mixedTxns = measure.CountOutcomes(truth.Decisions)
	if truth.LostKnown {
		s.lostIDs = truth.Lost    // A last read that misses a write may only be stale.
		if s.hasPlayedAllFaults { // No node is still to return.
			s.lostIDs = slices.Compact(slices.Sorted(slices.Values(slices.Concat(truth.Lost, truth.BeyondSurvivors))))
		}
		s.lostWrites.Lost, s.lostWrites.InspectedRuns = len(s.lostIDs), 1
	}
	s.promises = findPromises(result)
	if !s.hasCountedAllLosses(result) {
		s.lostWrites.UnsettledRuns = 1
	}
	s.replicaFigures = s.measureReplicas(truth)
}
