package liveness

import (
	"maps"
	"slices"
	"strconv"
	"time"

	"quorumlab/checker/record"
	"quorumlab/network"
	"quorumlab/protocols"
)

// timing holds what the scenario and the protocol declare about time. No node has a say in it.
type timing struct {
	// timeout is the failure timeout.
	timeout time.Duration
	// shortest is that, or the time that a node has for joining a leader if that is shorter.
	shortest time.Duration
	// settling is the time within which the protocol finishes its pending work, or 0 if it declares none.
	settling time.Duration
	// commitLatency is the longest time that a round trip and two fsyncs take without faults.
	commitLatency time.Duration
	// usualResponse is the time that a forwarded request typically takes over the slowest link.
	usualResponse time.Duration
	// fsync is the longest time that a disk takes, and clientRoundTrip the longest between a client and its node.
	fsync, clientRoundTrip time.Duration
	// toleratedLatency is the longest such time for which the timeouts suffice, or 0 if the protocol does not say.
	toleratedLatency time.Duration
	// narrowest is the link with the least bandwidth.
	narrowest network.Conditions
	// isDeclared is true if the run is simulated, and the protocol declares its timeouts.
	isDeclared bool
}

func timingOf(run *record.MonitoredRun) timing {
	setup := run.Setup
	timeouts := setup.Protocol.Timeouts
	t := timing{timeout: run.FailureTimeout(), isDeclared: !run.Real && (timeouts.Failure != "" || timeouts.Latencies != nil)}
	t.shortest = t.timeout
	if ticks, err := strconv.Atoi(setup.Parameters[timeouts.Join]); err == nil {
		t.shortest = min(t.timeout, time.Duration(ticks)*setup.Tick)
	}
	if settleTicks := setup.Protocol.Lab.SettleTicks; settleTicks != nil {
		t.settling = time.Duration(settleTicks(setup.Parameters)) * setup.Tick
	}
	var delay, usualDelay time.Duration
	for from := range protocols.NodeID(len(setup.Names)) {
		for to := range protocols.NodeID(len(setup.Names)) {
			link := run.Faults.NormalLink(from+1, to+1)
			delay = max(delay, link.LongestDelay())
			usualDelay = max(usualDelay, link.Delay.Typical())
			if link.Bandwidth > 0 && (t.narrowest.Bandwidth == 0 || link.Bandwidth < t.narrowest.Bandwidth) {
				t.narrowest = link
			}
		}
	}
	t.fsync = run.Fsync.Longest()
	t.clientRoundTrip = 2 * run.ClientDelay.Longest()
	t.commitLatency = 2 * (delay + t.fsync)
	t.usualResponse = 4*usualDelay + 2*(run.Fsync.Typical()+run.ClientDelay.Typical())
	if timeouts.Latencies == nil {
		return t
	}
	minimums := timeouts.Latencies(setup.Parameters)
	for i, name := range slices.Sorted(maps.Keys(minimums)) {
		ticks, _ := strconv.Atoi(setup.Parameters[name]) // The protocol has accepted the value.
		if tolerated := time.Duration(ticks-2) * setup.Tick / time.Duration(minimums[name]); i == 0 || tolerated < t.toleratedLatency {
			t.toleratedLatency = tolerated
		}
	}
	return t
}

// envelopeBytes is an estimate of what the messages of one request add to its command.
const envelopeBytes = 200

// latencyOf returns the commit latency of a command of the given size.
func (t *timing) latencyOf(bytes int) time.Duration {
	return t.commitLatency + 2*t.narrowest.Transmission(uint64(bytes+envelopeBytes))
}

// occupancyOf returns for how long such a command keeps others from using the links and a disk.
func (t *timing) occupancyOf(bytes int) time.Duration {
	return t.fsync + 2*t.narrowest.Transmission(uint64(bytes+envelopeBytes))
}

// areTimeoutsSufficient reports whether the protocol promises that no timeout expires without a fault, if no command
// exceeds the given size (see protocols.Timeouts.Latencies).
func (t *timing) areTimeoutsSufficient(bytes int) bool {
	return t.isDeclared && t.toleratedLatency > 0 && t.latencyOf(bytes) <= t.toleratedLatency
}
