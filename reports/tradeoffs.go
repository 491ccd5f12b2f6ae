package reports

import (
	"slices"
	"time"

	"quorumlab/checker/history"
	"quorumlab/checker/property"
	"quorumlab/checker/verdict"
	"quorumlab/protocols"
	"quorumlab/protocols/i18n"
	"quorumlab/scenarios/spec"
)

// These are the values of RowReport.CAP.
const (
	capCP      = "CP"
	capAP      = "AP"
	capNeither = "neither"
)

// addedPartitionTicks is the length of the partition that a report adds. It is several times the usual timeouts.
const addedPartitionTicks = 100

// newPartitionRun returns the experiment that classifies a design whose scenario has no partition with requests on both
// sides. Every node gets a client, and the first region or node is cut off.
func newPartitionRun(design spec.Run) *spec.Run {
	var clients []spec.Client
	var ids []protocols.ClientID
	var isolated []spec.Target
	servers := design.Servers()
	isOneRegion := design.RegionOf(1) == design.RegionOf(servers[len(servers)-1].ID)
	for _, node := range servers {
		clients = append(clients, spec.Client{
			Name: "at-" + node.Name, Nodes: []protocols.NodeID{node.ID}, Region: design.RegionOf(node.ID), Side: node.Name, Timeout: 2 * design.Deadline,
		})
		ids = append(ids, protocols.ClientID(node.ID))
		if node.ID == 1 || !isOneRegion && design.RegionOf(node.ID) == design.RegionOf(1) {
			isolated = append(isolated, spec.Target{Node: node.ID})
		}
	}
	run, ready := newExperiment(design, "added-partition", clients)
	length := max(addedPartitionTicks*run.Cluster.Tick, 10*run.Deadline)
	cut := spec.Cut{Shape: spec.ShapeGroups, Groups: [][]spec.Target{isolated, {{Role: spec.Rest}}}}
	run.FailureAt = ready + length/10
	run.Timeline = append(run.Timeline, spec.Entry{At: run.FailureAt, Action: spec.Partition{Cut: cut, For: length}})
	run.Until = run.FailureAt + length + 2*run.Deadline
	run.Random = []spec.Generator{{
		From: ready, Until: run.FailureAt + length, Interval: max(length/30, time.Millisecond), Clients: ids,
		Keys: []string{"cap1", "cap2", "cap3"}, Mix: []spec.Weight{{Kind: spec.Read, Weight: 1}, {Kind: spec.Write, Weight: 1}},
	}}
	return &run
}

// classify returns what the runs of a row say about it in the terms of CAP and PACELC. report must have its verdicts.
func (r *Row) classify(report *RowReport) (class string, pacelc PACELC) {
	isAvailable, isKnown := isAvailableInPartition(samplesOf(r.Phases), r.Scenario == nil || len(r.Phases[0].Run.Random) == 0)
	if !isKnown || isAvailable && r.Phases[0].samples[0].promise.covers(property.Linearizable) { // Then no request has needed the other side.
		isAvailable, isKnown = isAvailableInPartition(samplesOf(r.experiments), false)
	}
	pacelc = PACELC{Partition: "?", Else: "?"}
	isAny := func(matches func(*promise) bool) bool {
		return slices.ContainsFunc(samplesOf(r.everyPhase()), func(s sample) bool { return matches(&s.promise) })
	}
	switch status := report.linearizability().Status; {
	case !isKnown:
	case isAvailable:
		class, pacelc.Partition = capAP, "A"
	case status == verdict.Violated || isAny(func(p *promise) bool { return p.waives(property.Linearizable) }):
		class, pacelc.Partition = capNeither, "–"
	case status == verdict.Holds && !isAny(func(p *promise) bool { return !p.covers(property.Linearizable) }):
		class, pacelc.Partition = capCP, "C"
	}
	// A quick answer alone decides nothing: a read under a lease is both quick and consistent.
	if report.Connected.Violated > 0 {
		pacelc.Else = "L"
	} else if report.Connected.Runs > 0 {
		pacelc.Else = "C"
	}
	pacelc.Label = "P" + pacelc.Partition + "/E" + pacelc.Else
	return class, pacelc
}

// isAvailableInPartition reports whether the service went on or came back at every place, in every partition that split the
// nodes. isKnown is false if no place lacked it, and no partition had writes on two sides. In a script, such as the
// proof of the theorem, it is enough that one side writes and another reads.
func isAvailableInPartition(samples []sample, isScript bool) (isAvailable, isKnown bool) {
	for i := range samples {
		s := &samples[i]
		for _, fault := range s.faults {
			if !splitsCluster(fault) {
				continue
			}
			sides := map[int]bool{}
			for k := range s.places {
				p := &s.places[k]
				if p.isDown(s.faults, fault) {
					continue
				}
				if s.isUnservedDuring(p, fault) {
					return false, true
				}
				if p.home != "" && (isScript && p.shares != nil || p.waits[waitKey{period: duringFault, kind: history.Write}] != nil) {
					sides[sideOf(fault, p.home)] = true
				}
			}
			isKnown = isKnown || len(sides) > 1 && s.hasWritesInFault
		}
	}
	return isKnown, isKnown
}

// findBugs returns a sentence for each result in a row that only a bug can cause. One is a violated invariant of the
// protocol. The other contradicts the CAP theorem: a strong consistency model held although every request succeeded on
// both sides of a partition.
func (r *Report) findBugs(row *RowReport) []i18n.Message {
	var bugs []i18n.Message
	p := row.partitionPhase()
	isConclusive := row.isInComparison() && row.question == questionReplicas && p != nil && p.RunsWithFault == p.Runs // Another workload may never read across the partition.
	if isConclusive && findGroup(p.Sides, sideMinority).isFullyWritable() && findGroup(p.Sides, sideMajority).isFullyWritable() {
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

// isFullyWritable reports whether all requests of this group of clients succeeded in time, and some were writes.
func (s *SideReport) isFullyWritable() bool {
	return s.findKind(history.Write) != nil && s.Total.AllAnswered()
}

// hasWrites reports whether any operation has changed the data. Without one, every design looks consistent.
func (r *RowReport) hasWrites() bool {
	return slices.ContainsFunc(r.Phases, func(p PhaseReport) bool {
		return p.LostWrites.Acknowledged > 0 || slices.ContainsFunc(p.Sides, func(s SideReport) bool {
			return s.hasServed(history.Txn)
		})
	})
}

func (s *SideReport) hasServed(kind history.Kind) bool {
	k := s.findKind(kind)
	return k != nil && k.Latency.N+k.LatencyBefore.N > 0
}
