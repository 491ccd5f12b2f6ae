package generate

import (
	"maps"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/swarm"
	"quorumlab/scenarios/spec"
)

// A leak shows only in a long run, and only if the logs are compacted within it. Some leak with every
// request, some with every fault, and some for as long as one fault lasts.

// These constants describe the long runs. The times are in failure timeouts.
const (
	// longTimeouts is the length of the period of faults. It is enough for a verdict on bounded-cost.
	longTimeouts = 104
	// One long run in veryLongRuns is veryLongFactor times as long, so that a backoff without a limit
	// outgrows the time for recovery.
	veryLongRuns, veryLongFactor = 12, 5
	// shortLogLength is the most that a long run lets a protocol's settings add to a log.
	shortLogLength = 60
	// longFaultMTU is the size in bytes of the largest message that a faulty link lets through. Heartbeats fit,
	// and most batches and parts of snapshots do not.
	longFaultMTU = 96
)

// isLong reports whether the run has a specialty that looks for leaks.
func (d *draft) isLong() bool { return d.specialty == manyFaults || d.specialty == longFault }

// hasShortLogs reports whether the drawn configuration keeps all its lists short.
func (d *draft) hasShortLogs() bool {
	return slices.Max(append(slices.Sorted(maps.Values(d.guarantees.LengthsMax)), 0)) <= shortLogLength
}

// mayHaveLongFault reports whether the run may have crashes and partitions that the nemesis does not draw.
func (d *draft) mayHaveLongFault() bool {
	return len(d.config.Nodes) > 1 && !d.isRestricted && !d.isFixed("swarm", "until")
}

// drawLongFault adds a fault that lasts for most of the period of faults, or for good. Most leave a quorum.
func (d *draft) drawLongFault(run *spec.Run) {
	node, entry := spec.Target{Node: pick(d, d.config.Nodes...)}, spec.Entry{At: d.between(2*d.timeout, 6*d.timeout)}
	isInterrupting := d.protocol.HasLeader() && d.mayLoseOneNode() && !d.oneIn(3)
	if isInterrupting {
		entry.At = d.drawSlowReturn(run, node)
	}
	if d.protocol.HasLeader() && d.oneIn(3) {
		node, entry.Within = spec.Target{Role: spec.Leader}, 2*d.timeout
	}
	length := d.faultsEnd - entry.At - entry.Within
	outgoing, incoming := d.linksOf(node)
	switch kind := d.below(12); {
	case kind < 3 && isInterrupting:
		entry.Action = spec.Crash{Node: node, Keep: spec.KeepAll, Power: d.oneIn(2)}
	case kind < 3:
		entry.Action = spec.Crash{Node: node, Keep: spec.KeepAll, Power: d.oneIn(2), For: length}
	case kind < 5, kind < 7 && !d.guarantees.ToleratesPartialPartitions && length >= d.liveness:
		entry.Action = spec.Partition{Cut: swarm.Isolate(node), For: length}
	case kind < 7:
		entry.Action = spec.Partition{Cut: spec.Cut{Shape: spec.ShapePairs, Pairs: pick(d, outgoing, incoming, outgoing[:1])}, For: length}
	case kind == 7 && !d.guarantees.NeedsClocks:
		entry.Action = spec.Pause{Node: node, For: length}
	case kind == 8 && d.guarantees.ToleratesGrayFailures:
		entry.Action = spec.DiskFault{Node: node, Hung: true, For: length}
	case kind == 9 && d.guarantees.ToleratesGrayFailures:
		change := spec.ConditionsChange{MTU: new(uint64(longFaultMTU))}
		entry.Action = spec.LinksChange{Pairs: pick(d, outgoing, incoming), Change: change, For: length}
	default:
		entry.Action = spec.Partition{Cut: d.drawCutWithoutQuorum(), For: length}
	}
	run.Timeline = append(run.Timeline, entry)
}

// drawSlowReturn takes a node away for a while, and brings it back over slow links. It returns a time at
// which the node is probably still catching up.
func (d *draft) drawSlowReturn(run *spec.Run, node spec.Target) time.Duration {
	stopAt, absence := d.between(d.timeout, 3*d.timeout), d.between(6*d.timeout, 12*d.timeout)
	outgoing, incoming := d.linksOf(node)
	delay := d.between(d.timeout/8, d.timeout/3)
	slow := spec.ConditionsChange{Delay: new(network.UniformDelay(delay*9/10, delay))}
	run.Timeline = append(run.Timeline,
		spec.Entry{At: stopAt, Action: spec.Crash{Node: node, Keep: spec.KeepAll, For: absence}},
		spec.Entry{At: stopAt + absence, Action: spec.LinksChange{Pairs: slices.Concat(outgoing, incoming), Change: slow, For: 12 * delay}},
	)
	return stopAt + absence + d.between(2*delay, 12*delay)
}

// drawCutWithoutQuorum returns a partition that isolates each voter. Any other servers may stay with the first.
// It lists links, because groups would have to name the applications too, which stay connected.
func (d *draft) drawCutWithoutQuorum() spec.Cut {
	groupOf, groups := map[protocols.NodeID]int{}, 0
	for _, id := range d.config.Nodes {
		if slices.Contains(d.config.Voters(), id) || groups < 2 {
			groupOf[id] = groups
			groups++
		}
	}
	cut := spec.Cut{Shape: spec.ShapePairs}
	for _, from := range d.config.Nodes {
		for _, to := range d.config.Nodes {
			if groupOf[from] != groupOf[to] {
				cut.Pairs = append(cut.Pairs, spec.TargetPair{From: spec.Target{Node: from}, To: spec.Target{Node: to}})
			}
		}
	}
	return cut
}

// drawLongPeriod returns the length of the period of faults in a long run.
func (d *draft) drawLongPeriod() time.Duration {
	if d.oneIn(veryLongRuns) {
		return veryLongFactor * longTimeouts * d.timeout
	}
	return longTimeouts * d.timeout
}
