package plan

import (
	"slices"
	"strings"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// writeSwarm writes the section `swarm`, from which the faults are drawn. The latencies have been drawn to fit the timeouts.
func (d *protocolDraft) writeSwarm() {
	var kinds []string
	for _, kind := range sim.FaultClasses() {
		if d.allows(kind) {
			kinds = append(kinds, string(kind))
		}
	}
	gapMax := d.timeout * d.Pick[time.Duration](1, 2, 4, 8)
	lengthMax := d.timeout * d.Pick[time.Duration](1, 2, 3, 4, 6)
	nodes := len(d.config.Nodes)
	section := spec.Mapping{
		"faults", kinds, "from", d.timeout, "until", d.faultsEnd, "fixed-timing", true,
		"every",
		[]time.Duration{max(gapMax/10, time.Millisecond), gapMax},
		"last",
		[]time.Duration{max(d.timeout/10, time.Millisecond), lengthMax},
		"down", d.Pick(nodes, nodes, max(1, (nodes-1)/2)),
	}
	if d.hasGrayFailures {
		section = append(section, "gray", []string{string(spec.GrayHungDisk), string(spec.GrayMTU)})
	}
	d.Set("swarm", section)
}

// allows reports whether the swarm may draw faults of the given kind.
func (d *protocolDraft) allows(kind sim.FaultClass) bool {
	switch {
	case d.isRestricted && !slices.Contains(d.guarantees.ToleratedFaults, string(kind)):
		return false
	case !d.can.Tolerates(string(kind)):
		return false
	case d.specialty == rollout && (kind == sim.FaultEdit || kind == sim.FaultMembership): // Either might undo the operator's work.
		return false
	case kind == sim.FaultEdit: // Crashes bring edits too, but only this kind changes the tick.
		return d.isOverloaded
	}
	return true
}

// outlineFaults settles which faults are to be drawn, and schedules those that the run has of its own.
func (d *protocolDraft) outlineFaults(o *Outline) {
	run, settings := &o.Run, &o.Run.Swarm
	allowsDrift := !d.IsFixed("swarm.faults") || slices.Contains(settings.Faults, sim.FaultClock)
	d.fitSwarm(settings)
	d.choosePatterns(run)
	changesQuorums := d.mayChangeQuorums() && !d.hasOwnFaults() && d.OneIn(3) && settings.Patterns == nil
	if pattern := specialties[d.ownFaults].pattern; pattern != "" {
		settings.Patterns, settings.From = []string{pattern}, 0
		if d.ownFaults == dense || d.ownFaults == damagedLog {
			settings.Length.Max, settings.MaxDown = 3*d.timeout, len(d.config.Nodes) // A pattern takes its times from this length.
		}
	} else if d.hasOwnFaults() {
		settings.Faults = nil
	} else if !d.IsFixed("swarm.faults") {
		settings.Faults = weighFaults(settings.Faults, changesQuorums)
	}
	d.drawRollout(run) // This must come first, so that its edit at time 0 precedes the first start.
	d.drawTuning(run)
	if d.guarantees.NeedsClocks && d.guarantees.DriftMax > 0 && allowsDrift {
		d.drawDrift(run)
	}
	if changesQuorums {
		settings.Every.Max = max(settings.Every.Max, 4*d.timeout)
		d.drawChangingQuorums(run)
	}
	hasOneCopy := len(d.config.Voters()) == 1 && !d.Protocol.Sharded // Replication promises nothing once that is gone.
	mayRepair := d.can.DiskRepair || d.applications != nil
	o.KeepsData = hasOneCopy || !mayRepair && !d.can.DiskLoss // A protocol that can neither repair nor halt does not handle a loss.
	o.HaltsAtDataLoss = !mayRepair && !d.Protocol.Sharded && !d.IsFixed("liveness")
	o.KeepsConfiguration = d.specialty == rollout
	o.VariesSuccessors, o.WaitingEnd = true, d.probesEnd
	if d.interruptsEveryTransfer() && !d.IsFixed("liveness") {
		run.Liveness = 0
	}
}

// One run in patternRuns has patterns in place of independent faults. Of an adapted library only the outcome
// is seen, and no rule is checked at its steps, so a bug shows only if the run goes on to exploit it. It
// therefore gets patterns in one run of libraryPatternRuns. A new protocol without step rules gets them in two further runs of patternRuns.
const patternRuns, libraryPatternRuns = 4, 2

// choosePatterns may give run patterns of faults. It sets their times, also if the user has chosen them.
func (d *protocolDraft) choosePatterns(run *spec.Run) {
	runs := patternRuns
	_, isLibrary := protocols.As[protocols.OpaqueNode](d.node)
	if isLibrary {
		runs = libraryPatternRuns
	}
	settings := &run.Swarm
	random := sim.Stream(d.Seed, "patterns "+d.Protocol.Name, 0)
	switch lot := random.Below(runs); {
	case !d.mayChoosePatterns() || d.hasGrayFailures || d.hasOwnFaults():
	case lot == 1 && d.isNewProtocol() && swarm.CheckPattern(swarm.SelectiveRounds, run, d.combined) == nil:
		settings.Patterns = []string{swarm.SelectiveRounds}
	case lot == 2 && d.isNewProtocol():
		settings.Patterns = swarm.ChooseExploits(run, d.combined, d.Seed)
	case lot == 0:
		settings.Patterns = swarm.ChoosePatterns(run, d.combined, d.Seed)
		if d.IsFixed("links", "clients", "workload") {
			settings.Patterns = slices.DeleteFunc(settings.Patterns, swarm.AddsLoad)
		}
	}
	d.hasAddedLoad = slices.ContainsFunc(settings.Patterns, swarm.AddsLoad)
	if d.hasAddedLoad && d.hasSmallChunks() && run.Liveness > 0 && !d.IsFixed("liveness") {
		d.allowForLargeSnapshot(run)
	}
	if len(settings.Patterns) == 0 {
		settings.Patterns = nil
		return
	}
	if !d.IsFixed("swarm.from", "swarm.every", "swarm.last", "swarm.down") {
		settings.From = 2 * d.timeout
		settings.Every.Max = max(d.timeout, settings.Every.Min)
		settings.Length.Max = 3 * d.timeout
		settings.MaxDown = len(run.Cluster.Nodes)
	}
}

// mayChoosePatterns reports whether the cluster and the overrides leave room for a pattern. A list of faults only limits the choice.
func (d *protocolDraft) mayChoosePatterns() bool {
	fixesTimes := slices.ContainsFunc(d.Overrides, func(override string) bool {
		return SetsAny(override, "swarm", "until") && !SetsAny(override, "swarm.faults")
	})
	return len(d.config.Nodes) > 2 && !fixesTimes && (!d.isRestricted || d.guarantees.LimitsFaults())
}

// isDrawn reports whether the run's faults are drawn from a list with the given kind.
func (d *protocolDraft) isDrawn(kind sim.FaultClass) bool {
	if list, isFixed := d.Values["swarm.faults"]; isFixed {
		return strings.Contains(list, string(kind))
	}
	return d.allows(kind)
}

// isNewProtocol reports whether the protocol is neither an adapted library, nor a built-in one with rules for its steps.
func (d *protocolDraft) isNewProtocol() bool {
	_, isLibrary := protocols.As[protocols.OpaqueNode](d.node)
	return !isLibrary && !d.planner.lab.ReliesOnStepRules(d.Protocol)
}

// hasSmallChunks reports whether the run sends snapshots in many small chunks.
func (d *protocolDraft) hasSmallChunks() bool {
	return slices.ContainsFunc(d.combined.Parameters, func(p protocols.Parameter) bool {
		value := d.parameters[p.Name]
		return value != p.Default && slices.Contains(strings.Fields(d.Protocol.Lab.SweepTransferValues[p.Name]), value)
	})
}

// interruptsEveryTransfer reports whether the run has a large snapshot, and settings that replace the leader after a few
// writes. Each leader begins the transfer anew, so it may never end. Such a run is a good test of safety only.
func (d *protocolDraft) interruptsEveryTransfer() bool {
	splitsLargeValues := d.hasGrayFailures && d.hasSmallChunks()
	return d.guarantees.ElectsWithoutFault && (d.hasManyKeys() || d.hasAddedLoad || splitsLargeValues)
}

// addedLoadChunks is the number of chunks in a snapshot with the values of added clients, if chunks are as small as
// generated runs make them.
const addedLoadChunks = 400

// allowForLargeSnapshot lengthens the time for recovery, and the probes in it, by a round trip for each of those chunks.
// The next is sent only after an answer.
func (d *protocolDraft) allowForLargeSnapshot(run *spec.Run) {
	transfer := addedLoadChunks * 2 * d.delayMax
	run.Liveness += transfer
	run.Until += transfer
	for i := range run.Random {
		if load := &run.Random[i]; load.Until >= d.faultsEnd+d.liveness {
			load.Until += transfer
		}
	}
}

// weighFaults returns the list from which the swarm draws the kinds of fault, given the allowed
// ones. The kinds that make nodes lose messages or state expose most bugs, and are listed twice. If
// the run has changing quorums, only the kinds that go with them are listed.
func weighFaults(allowed []sim.FaultClass, changesQuorums bool) (kinds []sim.FaultClass) {
	for _, kind := range allowed {
		if changesQuorums && !slices.Contains(changingQuorumFaults, kind) {
			continue
		}
		kinds = append(kinds, kind)
		switch kind {
		case sim.FaultPartition, sim.FaultHold, sim.FaultCrash, sim.FaultDisk, sim.FaultMembership:
			kinds = append(kinds, kind)
		}
	}
	return kinds
}

// leaseExpiryTimeouts is the length of the period of faults in a run about leases, in failure timeouts.
const leaseExpiryTimeouts = 40

// drawDrift lets the clocks drift as much as the protocol tolerates. The worst case for a lease is a
// slow clock at its holder and fast clocks elsewhere, so most changes are of that kind. In a
// run about leases the holder is then cut off, so that its lease runs out during an election.
func (d *protocolDraft) drawDrift(run *spec.Run) {
	fast := int64(d.guarantees.DriftMax * (spec.OneMillion / 100))
	set := func(at time.Duration, node spec.Target, drift int64) {
		entry := spec.Entry{At: at, Action: spec.ClockFault{Node: node, Drift: &drift}}
		if node.Role == spec.Leader {
			entry.Within = 2 * d.timeout // It would otherwise wait for a leader until after the faults.
		}
		run.Timeline = append(run.Timeline, entry)
	}
	end := min(d.faultsEnd, run.Until)
	for at, period := time.Duration(0), time.Duration(0); at+2*d.timeout < end; at += period {
		period = d.timeout * d.Pick[time.Duration](2, 4)
		isWorst := d.Protocol.HasLeader() && !d.OneIn(4)
		for _, id := range d.config.Nodes {
			if isWorst {
				set(at, spec.Target{Node: id}, fast)
			} else {
				set(at, spec.Target{Node: id}, d.Pick(-fast, 0, fast))
			}
		}
		if isWorst {
			set(at, spec.Target{Role: spec.Leader}, -fast)
		}
		if isWorst && d.ownFaults == leaseExpiry && at > 0 && at+2*d.timeout+period < end {
			cut := d.drawMinority(spec.Target{Role: spec.Leader})
			run.Timeline = append(run.Timeline, spec.Entry{At: at, Within: 2 * d.timeout, Action: spec.Partition{Cut: cut, For: period}})
			period += 2 * d.timeout
		}
	}
}
