package plan

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/expect"
	"quorumlab/checker/liveness"
	"quorumlab/checker/property"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// schedule holds the latencies of a run and the times at which its periods end.
type schedule struct {
	// timeout is how long a node waits for a silent peer.
	timeout time.Duration
	// delayMax is the longest delay of a message on a healthy link.
	delayMax time.Duration
	// fsyncMax is the longest fsync of a healthy disk.
	fsyncMax time.Duration
	// faultsEnd is the time at which the faults and the dense load end.
	faultsEnd time.Duration
	// probesEnd is the time until which clients test whether the cluster serves again.
	probesEnd time.Duration
	// quietEnd is the end of the period without requests that follows.
	quietEnd time.Duration
	// liveness is the time after faultsEnd within which the cluster must serve again.
	liveness time.Duration
	// isOverloaded is true if links and disks are too slow for the timeouts, so that only safety is
	// required.
	isOverloaded bool
	// isRestricted is true if the run has only the faults under which the protocol's conditional
	// guarantees hold.
	isRestricted bool
	// hasGrayFailures is true if disks may hang and links may lose large messages.
	hasGrayFailures bool
	// isSteady is true if the load goes on after the faults, so that nodes must recover while clients write.
	isSteady bool
	// hasAddedLoad is true if a pattern adds clients, whose work may outlast the faults.
	hasAddedLoad bool
	// ownFaults is the specialty whose faults replace the usual ones, or noSpecialty.
	ownFaults specialty
}

// These constants set the lengths of a run's periods.
const (
	// grayLivenessTimeouts is the number of failure timeouts within which a cluster usually overcomes
	// a gray failure, and sends a snapshot to a distant node. It takes longer if it must do both.
	grayLivenessTimeouts = 40
	// One run in steadyRuns has load until its end.
	steadyRuns = 5
	// rolloutRecoveryTicks is the time within which a rollout usually takes effect, and rolloutSettleTicks that
	// after which the liveness invariants are decided.
	rolloutRecoveryTicks, rolloutSettleTicks = 40, 55
)

// drawSchedule draws the latencies, and the lengths of the run's periods.
func (d *protocolDraft) drawSchedule() {
	d.drawLongerTick()
	d.timeout = d.Protocol.Timeouts.Unit(d.config.Parameters, d.config.Tick)
	d.isRestricted = slices.ContainsFunc(d.guarantees.Conditional, d.isChecked) && !d.IsFixed("swarm.faults") && !d.OneIn(4)
	d.isRestricted = d.isRestricted || d.guarantees.LimitsFaults() && !d.IsFixed("swarm.faults")
	d.chooseOwnFaults()
	d.isOverloaded = !d.isRestricted && !d.hasOwnFaults() && !d.isLong() && !d.IsFixed("liveness") && d.OneIn(5)
	d.hasGrayFailures = d.guarantees.ToleratesGrayFailures && !d.isRestricted && !d.isOverloaded && !d.IsFixed("swarm.faults", "swarm.patterns") &&
		(d.OneIn(25) && !d.hasOwnFaults() || d.specialty == grayFailures || d.ownFaults == grayNode)

	latency := d.toleratedLatency() / d.Pick[time.Duration](1, 1, 2, 4, 16)
	// A snapshot of many keys takes over a hundred round trips, and a slow election outlasts any lease.
	if d.hasManyKeys() || d.ownFaults == leaseExpiry {
		latency = d.toleratedLatency() / 16
	}
	if d.isOverloaded {
		latency = d.timeout / d.Pick[time.Duration](1, 2, 2)
	}
	d.delayMax = max(latency/2*d.Pick[time.Duration](1, 3, 5, 7, 9)/10, 50*time.Microsecond)
	d.fsyncMax = max(latency/2-d.delayMax, 50*time.Microsecond)

	d.faultsEnd = d.timeout * d.Pick[time.Duration](8, 12, 16, 24, 32)
	if d.isLong() {
		d.faultsEnd = d.drawLongPeriod()
	} else if d.hasOwnFaults() {
		d.faultsEnd = specialties[d.ownFaults].timeouts * d.timeout
	}
	d.isSteady = (d.hasManyKeys() || d.OneIn(steadyRuns)) && !d.isOverloaded && !d.hasGrayFailures && d.ownFaults != rollback
	d.isSteady = d.isSteady && (d.Protocol.HasLeader() || d.guarantees.ToleratesOverload) // Proposers without a leader may duel for as long as it lasts.
	if until, err := time.ParseDuration(d.Values["swarm.until"]); err == nil && until > d.timeout {
		d.faultsEnd = until
	}
	d.probesEnd, d.liveness = d.faultsEnd+6*d.timeout, liveness.RecoveryTimeouts*d.timeout
	if d.hasManyKeys() { // A node needs a second snapshot if the leader changes during the first.
		d.liveness *= 2
	}
	if within, err := time.ParseDuration(d.Values["liveness.within"]); err == nil {
		d.liveness = max(d.liveness, within)
	}
	d.quietEnd = d.probesEnd + 4*d.timeout // Convergence needs three deadlines without a write.
}

// allowForBacklog lengthens the time for recovery if the load has so many log entries that working
// them off could take longer. The clients may still have all their operations to send when the faults
// end, and a node that has lost its log gains on the leader only once they are done. Without batching
// and pipelining, each of the two takes a round trip for each entry.
func (d *protocolDraft) allowForBacklog(entries int) {
	if !d.isOverloaded { // Such a run has no limit.
		d.liveness = max(d.liveness, 2*time.Duration(entries)*CommitLatency(d.delayMax, d.fsyncMax))
	}
}

// writeLength writes the length of the run, and the deadline for a client's operation.
func (d *protocolDraft) writeLength() {
	d.Set("until", d.faultsEnd+d.liveness*3/2, "deadline", d.timeout)
}

// drawLongerTick may lengthen the tick of a run in which a disk hangs or a leader cannot commit for
// long. Nodes give up on those after a fixed time, which with long ticks comes before other timeouts.
func (d *protocolDraft) drawLongerTick() {
	stalls := d.specialty == grayFailures || d.specialty == grayNode || d.specialty == catchUp
	if stalls && d.guarantees.ToleratesGrayFailures && d.applications == nil && !d.IsFixed("cluster.tick") {
		d.config.Tick *= d.Pick[time.Duration](1, 1, 1, 3, 5, 6, 8)
	}
}

// hasManyKeys reports whether the run starts with so many keys that a snapshot has many parts.
func (d *protocolDraft) hasManyKeys() bool {
	return d.specialty == manyKeys || d.ownFaults == catchUp || d.ownFaults == distantNode
}

// toleratedLatency returns the longest commit latency for which the protocol's timeouts suffice.
func (d *protocolDraft) toleratedLatency() time.Duration {
	tick := d.config.Tick
	if d.Protocol.Timeouts.Latencies == nil || d.isRestricted {
		return tick
	}
	longest := 2 * tick
	minimums := d.Protocol.Timeouts.Latencies(d.config.Parameters)
	for _, name := range slices.Sorted(maps.Keys(minimums)) {
		ticks, _ := strconv.Atoi(d.config.Parameters[name]) // The protocol has accepted the value.
		// A timer that counts ticks may fire up to a tick early.
		longest = min(longest, max(time.Duration(ticks-1)*tick, tick/2)/time.Duration(minimums[name]))
	}
	return longest
}

// isChecked reports whether a run of the drawn cluster has a verdict on the named property, although
// its scenario does not mention it.
func (d *protocolDraft) isChecked(name string) bool {
	return name == property.Linearizable || name == property.StrictestIsolation() || d.combined.HasInvariant(name)
}

// expect makes run expect what its configuration promises, except where an override says otherwise.
func (d *protocolDraft) expect(run *spec.Run) {
	expected, waived := map[string]string{}, slices.Concat(d.guarantees.Waived, d.rollout.Waived)
	if !d.isRestricted && !d.IsFixed("swarm.faults") || !d.toleratesAll(run.Swarm.Faults) || d.IsFixed(latencyPaths...) {
		waived = slices.Concat(waived, d.guarantees.Conditional)
	}
	if d.IsSafetyOnly {
		waived = slices.Concat(waived, d.progressProperties())
	}
	if d.isOverloaded {
		waived = slices.Concat(waived, []string{property.Liveness, property.Convergence})
		if d.Protocol.HasLeader() { // There may never be one.
			waived = slices.Concat(waived, d.progressProperties())
		}
	}
	if d.hasGrayFailures || d.isSteady { // Clients write until the early end of such a run, which leaves no time to converge.
		waived = slices.Concat(waived, []string{property.Convergence})
	}
	if _, hasClients := d.applications[clientApplication]; len(d.applications) > 1 || d.applications != nil && !hasClients {
		waived = slices.Concat(waived, []string{property.Convergence}) // The other applications write until the end.
	}
	if slices.Contains(waived, property.Linearizable) {
		waived = slices.Concat(waived, noteRulesOf(d.planner.lab, d.Protocol))
	}
	for _, name := range d.guarantees.Extra {
		expected[name] = expect.Holds
	}
	if delete(expected, property.Convergence); d.can.Convergence && !slices.Contains(waived, property.Convergence) {
		expected[property.Convergence] = expect.Holds
	}
	if d.isOverloaded || d.IsSafetyOnly || slices.Contains(waived, property.Liveness) { // Requests may then pile up.
		delete(expected, property.BoundedCost)
	}
	for _, name := range waived {
		if d.isChecked(name) {
			expected[name] = expect.Any
		}
	}
	run.Expect.Properties = spec.Overlay(expected, run.Expect.Properties)
	if run.Liveness == 0 && !slices.Contains(waived, property.Liveness) {
		run.Liveness = d.liveness
	}
}

// toleratesAll reports whether the conditional guarantees hold under all the given kinds of fault.
func (d *protocolDraft) toleratesAll(kinds []sim.FaultClass) bool {
	return !slices.ContainsFunc(kinds, func(kind sim.FaultClass) bool { return !slices.Contains(d.guarantees.ToleratedFaults, string(kind)) })
}
