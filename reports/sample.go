package reports

import (
	"context"
	"maps"
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/measure"
	"quorumlab/checker/measure/cost"
	"quorumlab/checker/record"
	"quorumlab/checker/verdict"
	"quorumlab/scenarios/runner"
	"quorumlab/scenarios/spec"
)

// The sides of a fault. A scenario may name others, but not those of a cut.
const (
	SideMajority = "majority" // reached by more than half of the nodes
	SideMinority = "minority"
	SideStruck   = "struck node"
	SideOthers   = "other nodes"
	SideAll      = "all"
)

// sample is what one run of a phase, with one seed, showed.
type sample struct {
	seed  uint64
	steps uint64
	// struck: a fault took effect; during spans the first fault to the last, and before
	// spans the work preceding the first.
	struck         bool
	broken         bool // by a cut or a crash: something may have to fail over
	during, before measure.Window
	lasting        []measure.Window // while some fault lasted
	works, end     int64

	shares    []measure.SideShare
	cap       measure.Share
	rates     [3]*float64 // answers a second before, during and after the fault
	errors    []measure.ErrorCount
	latencies map[class][]int64 // of those that succeeded
	refused   []history.Kind    // operations that the protocol does not have
	// In milliseconds; nil if it never happened.
	failover, recovery, convergence *float64

	reads             []measure.ReadStaleness
	staleVersions, of int      // of reads, by the order of versions
	diverged          *float64 // nil: there are no copies
	lost              LostReport
	inDoubt           *record.InDoubt
	decided, mixed    int
	cost              *cost.Cost
	verdicts          []judgement // of the models, in their order
	failing           []string    // invariants that are violated, unexpectedly
	levels            []measure.DivergenceLevel
	timeline          []measure.SideTimeline
	// ops are kept for the plots, of one seed only.
	ops    []measure.Operation
	faults []record.FaultSpan
}

// class is one kind of operation on one side, scheduled to start in one part of the run.
type class struct {
	part, side string
	kind       history.Kind
}

// The parts of a run.
const (
	partBefore = "before" // the first fault; all, if there is none
	partDuring = "during"
)

// measured computes the sample of a run.
func measured(ctx context.Context, result *runner.Result, seed uint64, models []Model) sample {
	s := sample{seed: seed, steps: result.Steps, faults: result.Faults, end: int64(result.Duration)}
	ops := operationsOf(result)
	s.windows(ops)
	deadline := int64(result.Run.Deadline)
	s.lasting = lastingOf(result)
	s.clientSide(ops, deadline)
	s.onlooker(result, deadline)
	single, transactions := result.History.SplitTransactions()
	h := newJudged(ctx, single, transactions, history.ListAppend(), record.InitialValues(result.Run.Initial), history.Nanoseconds)
	h.SettleTime, h.FaultsEnd = int64(result.SettleTime()), result.FaultsEnd()
	for _, v := range result.Verdicts {
		if v.Property == linearizable && v.Status == verdict.Holds {
			h.linearizable = &judgement{Result: history.Result{Status: verdict.Holds, Exercised: int(v.Exercised)}}
		}
		if v.Invariant && v.Status == verdict.Violated && !v.AsExpected {
			s.failing = append(s.failing, v.Property)
		}
	}
	s.verdicts, s.ops = h.all(ctx, models), ops
	return s
}

// operationsOf returns what the clients were to do, with their sides.
func operationsOf(result *runner.Result) []measure.Operation {
	ops := make([]measure.Operation, 0, len(result.Run.Script))
	for op := range result.ScheduledOperations() {
		op.Side = sideOf(result, int(op.Session), time.Duration(op.Intended))
		if op.Kind == history.Kind(spec.Delete) {
			op.Kind = history.Write
		}
		ops = append(ops, op)
	}
	measure.SortByIntendedStart(ops)
	return ops
}

// isCut reports whether a fault left the nodes in groups.
func isCut(f record.FaultSpan) bool { return f.Kind == record.Partition && len(f.Groups) > 1 }

// lastingOf returns the windows in which availability is measured. Cuts have their own: an
// answer after the heal says nothing about a side, even if another fault is still active.
func lastingOf(result *runner.Result) []measure.Window {
	cuts := *result
	cuts.Faults = slices.DeleteFunc(slices.Clone(result.Faults), func(f record.FaultSpan) bool { return !isCut(f) || f.To == f.From })
	if len(cuts.Faults) == 0 {
		return result.FaultWindows()
	}
	return append(cuts.FaultWindows(), result.FaultWindows()...)
}

// sideOf returns a client's side at an instant, by the faults active then, or by the first
// fault if none is.
func sideOf(result *runner.Result, session int, at time.Duration) string {
	run, client := &result.Run, &result.Run.Clients[session-1]
	home := run.Cluster.Nodes[client.Nodes[0]-1].Name
	faults := slices.DeleteFunc(slices.Clone(result.Faults), func(f record.FaultSpan) bool { return at < f.From || at > f.To })
	if len(faults) == 0 {
		faults = result.Faults[:min(1, len(result.Faults))]
	}
	cut := slices.IndexFunc(faults, isCut)
	silences := []record.FaultKind{record.Crash, record.Pause, record.Disk}
	struck := slices.ContainsFunc(faults, func(f record.FaultSpan) bool {
		return f.Node == home && (cut < 0 || slices.Contains(silences, f.Kind)) // no cut silenced it
	})
	switch {
	case cut >= 0 && !struck:
		if slices.ContainsFunc(faults[cut].Groups, func(group []string) bool {
			return slices.Contains(group, home) && 2*len(group) > len(run.Cluster.Nodes)
		}) {
			return SideMajority
		}
		return SideMinority
	case client.Side != "" && client.Side != home:
		return client.Side
	case struck:
		return SideStruck
	case slices.ContainsFunc(faults, func(f record.FaultSpan) bool { return f.Node != "" }):
		return SideOthers
	}
	return SideAll
}

// windows finds when faults were active. With no fault, before and during cover all.
func (s *sample) windows(ops []measure.Operation) {
	begins := s.end
	for i := range ops {
		begins, s.works = min(begins, ops[i].Intended), max(s.works, ops[i].Intended)
	}
	s.before, s.during = measure.Window{From: begins, To: s.end}, measure.Window{From: begins, To: s.end}
	for i, f := range s.faults {
		if i == 0 {
			s.struck, s.during = true, measure.Window{From: int64(f.From), To: int64(f.To)}
		}
		s.during.From, s.during.To = min(s.during.From, int64(f.From)), max(s.during.To, int64(f.To))
	}
	if s.struck {
		s.before.To = max(begins, s.during.From-1)
	}
}

// clientSide computes what a history alone can show.
func (s *sample) clientSide(ops []measure.Operation, deadline int64) {
	s.shares = measure.Availability(slices.Values(ops), s.lasting, deadline, s.end)
	s.errors = measure.CountErrors(ops, s.during)
	for i, part := range []measure.Window{s.before, s.during, {From: min(s.during.To+1, s.works), To: s.works}} {
		s.rates[i] = known(measure.Goodput(ops, part))
	}
	s.takeLatencies(ops)
	offered := slices.DeleteFunc(slices.Clone(ops), func(op measure.Operation) bool {
		unsupported := op.Error == measure.Unsupported
		if unsupported && !slices.Contains(s.refused, op.Kind) {
			s.refused = append(s.refused, op.Kind)
		}
		return unsupported
	})
	s.timeline = measure.AvailabilityOverTime(offered, int64(time.Second), deadline, s.end)
	recordedOps := make(history.History, 0, len(ops))
	for i := range ops {
		if ops[i].Started {
			recordedOps = append(recordedOps, ops[i].Operation)
			if ops[i].Kind == history.Write && ops[i].Outcome == history.OK {
				s.lost.Acknowledged++
			}
		}
	}
	s.reads = measure.Staleness(recordedOps)
	lost, of := measure.LostWrites(recordedOps)
	s.lost.ByReads, s.lost.ByReadsOf = len(lost), of
	if !s.struck {
		return
	}
	stands := func(op *measure.Operation) bool {
		return op.Kind != history.Read && op.Kind != history.Txn && op.Side != SideMinority && op.Side != SideStruck
	}
	s.broken = slices.ContainsFunc(s.faults, func(f record.FaultSpan) bool {
		return f.Kind == record.Partition || f.Kind == record.Crash
	})
	if s.broken {
		s.failover = knownMillis(measure.FailoverTime(ops, s.during, stands))
	}
	s.recovery = knownMillis(measure.RecoveryTime(offered, s.before, s.during, s.works, deadline))
}

func (s *sample) takeLatencies(ops []measure.Operation) {
	s.latencies = map[class][]int64{}
	for i := range ops {
		op, of := &ops[i], class{partBefore, ops[i].Side, ops[i].Kind}
		if !s.before.Contains(op.Intended) {
			of.part = partDuring
		}
		counts := of.part == partBefore || slices.ContainsFunc(s.lasting, func(w measure.Window) bool { return w.Contains(op.Intended) })
		if op.Started && op.Outcome == history.OK && counts {
			s.latencies[of] = append(s.latencies[of], op.Return-op.Intended)
		}
	}
}

// onlooker computes what only an observer of all nodes knows.
func (s *sample) onlooker(result *runner.Result, deadline int64) {
	s.inDoubt, s.cost = result.InDoubt, result.Cost
	truth := result.GroundTruth
	if truth == nil {
		return
	}
	s.cap = measure.CAPAvailability(truth.Requests, s.during, deadline, s.end)
	s.decided, s.mixed = measure.CountOutcomes(truth.Decisions)
	if truth.LostKnown {
		s.lost.Lost, s.lost.Outrun, s.lost.Runs = len(truth.Lost), len(truth.Superseded), 1
	}
	holdings := truth.ReplicaValues
	s.staleVersions, s.of = measure.StaleByVersion(result.History, holdings)
	if truth.Owners == nil || len(holdings) == 0 {
		return
	}
	s.levels = measure.Divergence(holdings, truth.Owners)
	s.diverged = new(float64(measure.MaxDivergence(s.levels, s.during)))
	quiet := measure.UnchangedKeys(result.History, s.during.To)
	kept := maps.Clone(truth.Owners)
	maps.DeleteFunc(kept, func(key string, _ []string) bool { return !quiet[key] })
	s.convergence = knownMillis(measure.ConvergenceTime(measure.Divergence(holdings, kept), s.during.To))
}
