package plan

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A replicated protocol is safe because any two quorums share a node that remembers. Independent
// faults seldom test that, since the cluster heals between them. In some runs one partition
// therefore follows another at once, so that each quorum has just enough nodes and differs from the
// one before. At the moment of a change, one node may restart or lose its disk.

// changingQuorumFaults lists the kinds of fault that the swarm adds to changing quorums. None of
// them stops a node, so the swarm need not know which nodes are down.
var changingQuorumFaults = []sim.FaultClass{sim.FaultHold, sim.FaultLinks, sim.FaultSlow, sim.FaultMembership, sim.FaultHandover}

// mayChangeQuorums reports whether the run may have partitions and crashes besides those that the
// swarm draws.
func (d *protocolDraft) mayChangeQuorums() bool {
	return len(d.config.Nodes) > 2 && !d.Protocol.Sharded && !d.isRestricted && !d.hasGrayFailures && !d.IsFixed("swarm", "until")
}

// drawChangingQuorums adds a sequence of partitions to run, each of which cuts off a minority.
func (d *protocolDraft) drawChangingQuorums(run *spec.Run) {
	leaderQuarters, restartQuarters, losesDisks := d.Pick(0, 2, 4, 4), d.Pick(0, 0, 2, 4), d.can.DiskRepair && d.OneIn(2)
	deposesNewLeaders := d.Protocol.HasLeader() && d.OneIn(3)
	for at := d.timeout * d.Pick[time.Duration](2, 3); ; {
		length := d.Between(d.timeout/2, 4*d.timeout)
		if at+2*length >= d.faultsEnd {
			return
		}
		entry, first := spec.Entry{At: at}, d.drawServer()
		switch {
		case deposesNewLeaders && !d.OneIn(4): // The new leader has replicated little or nothing.
			first, entry.On, entry.Within = spec.Target{Role: spec.ThatNode}, &spec.Event{Note: string(protocols.Leading)}, length
		case d.Protocol.HasLeader() && d.Below(4) < leaderQuarters:
			first, entry.Within = spec.Target{Role: spec.Leader}, length
		}
		entry.Action = spec.Partition{Cut: d.drawMinority(first), For: length}
		run.Timeline = append(run.Timeline, entry)
		if entry.On != nil && d.OneIn(2) { // There must be an election to wait for.
			run.Timeline = append(run.Timeline, spec.Entry{At: at, Within: length, Action: spec.Partition{Cut: d.drawMinority(spec.Target{Role: spec.Leader}), For: length / 2}})
		}
		if d.Below(4) < restartQuarters {
			d.drawRestart(run, at, losesDisks)
		}
		at += length
	}
}

// drawServer returns a random server that votes at first.
func (d *protocolDraft) drawServer() spec.Target {
	return spec.Target{Node: d.Pick(d.config.Voters()...)}
}

// drawMinority returns a cut between a minority of the voters, which includes first, and the rest.
func (d *protocolDraft) drawMinority(first spec.Target) spec.Cut {
	minority := []spec.Target{first}
	for range (len(d.config.Voters())-1)/2 - 1 {
		if other := d.drawServer(); !slices.Contains(minority, other) {
			minority = append(minority, other)
		}
	}
	return swarm.Isolate(minority...)
}

// drawRestart adds a short outage of a random server at the given time. If mayLoseDisk is true, the
// server may lose data that the others can restore.
func (d *protocolDraft) drawRestart(run *spec.Run, at time.Duration, mayLoseDisk bool) {
	node := d.drawServer()
	add := func(at time.Duration, action spec.Action) {
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: action})
	}
	if mayLoseDisk && d.OneIn(2) {
		add(at, d.Pick(spec.DiskFault{Node: node, IfRecoverable: true, Lost: true},
			spec.DiskFault{Node: node, IfRecoverable: true, Older: d.Between(d.timeout/2, at)},
			spec.DiskFault{Node: node, IfRecoverable: true, Rot: spec.Rot{Records: 1}},
			spec.DiskFault{Node: node, IfRecoverable: true, Rot: spec.Rot{Part: spec.RotSnapshot}},
		))
	}
	add(at, spec.Crash{Node: node, Keep: d.Pick(spec.KeepNone, spec.KeepAll), Power: d.OneIn(2)})
	add(at+d.Between(d.timeout/100, d.timeout/4), spec.Restart{Node: node})
}
