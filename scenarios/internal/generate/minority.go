package generate

import (
	"slices"

	"quorumlab/network"
	"quorumlab/scenarios/spec"
)

// Some mechanisms act only when one node has been in trouble for a long time, while the others are
// healthy. Random faults are too short for that, and too often hit the others as well. Some
// specialties therefore have a single fault.

// These constants describe a run with a gray node.
const (
	// grayNodeTimeouts is the time by which the gray failure has begun, in failure timeouts.
	grayNodeTimeouts = 10
	// grayMTU is the size in bytes above which a link with a gray failure loses messages.
	grayMTU = 1500
)

// These constants describe a run in which a node catches up. The times are in failure timeouts.
const (
	// catchUpLoadStart is the time at which the node stops and the heavy load begins.
	catchUpLoadStart = 3
	// catchUpLoadTimeouts is the length of the heavy load.
	catchUpLoadTimeouts = 6
	// catchUpTimeouts is the time at which the node's links are fast again.
	catchUpTimeouts = 24
	// catchUpClients is the number of clients that produce the heavy load.
	catchUpClients = 16
	// catchUpWrites is the number of writes that they attempt. It is enough to make a leader compact
	// its log during the transfer of a snapshot.
	catchUpWrites = 2000
)

// mayLoseOneNode reports whether the run may have faults that the nemesis does not draw, and the
// cluster then makes progress without one of its voters.
func (d *draft) mayLoseOneNode() bool {
	voters := d.config.Voters()
	return d.applications == nil && d.node != nil && len(voters) > 2 && d.mayChangeQuorums() &&
		d.protocol.GuaranteesProgress(d.config.Parameters, voters, voters[1:])
}

// drawGrayNode adds a permanent gray failure of one node to run. Either its disk hangs, or its links
// lose large messages in one or both directions.
func (d *draft) drawGrayNode(run *spec.Run) {
	node, entry := d.drawServer(), spec.Entry{At: d.between(0, d.faultsEnd/2)}
	isHung := d.oneIn(3)
	switch {
	case isHung && d.oneIn(3): // An election among empty logs favors the highest ID, and that node cannot lead.
		node, entry.At = spec.Target{Node: slices.Max(d.config.Voters())}, 0
	case d.protocol.HasLeader() && !d.oneIn(6):
		node, entry.Within = spec.Target{Role: spec.Leader}, d.faultsEnd/2
	}
	if isHung {
		entry.Action = spec.DiskFault{Node: node, Hung: true}
	} else {
		outgoing, incoming := d.linksOf(node)
		pairs := pick(d, outgoing, outgoing, incoming, slices.Concat(outgoing, incoming))
		entry.Action = spec.LinksChange{Pairs: pairs, Change: spec.ConditionsChange{MTU: new(uint64(grayMTU))}}
	}
	run.Timeline = append(run.Timeline, entry)
}

// drawCatchUp stops a node when the heavy load begins, and restarts it with slow links. The others
// then keep writing and compacting while the node fetches what it has missed. As in a hasty rolling
// restart, the next node may stop before the first has caught up.
func (d *draft) drawCatchUp(run *spec.Run) {
	node, stopAt := d.drawServer(), catchUpLoadStart*d.timeout
	absence := d.between(d.timeout/4, 2*d.timeout)
	outgoing, incoming := d.linksOf(node)
	delay := d.between(d.timeout/8, d.timeout*3/4)
	slow := spec.ConditionsChange{Delay: new(network.UniformDelay(delay*9/10, delay))}
	run.Timeline = append(run.Timeline,
		spec.Entry{At: stopAt, Action: spec.Crash{Node: node, Keep: spec.KeepAll, For: absence}},
		spec.Entry{At: stopAt, Action: spec.LinksChange{Pairs: slices.Concat(outgoing, incoming), Change: slow, For: d.faultsEnd - stopAt}},
	)
	if next := d.drawServer(); next != node && d.oneIn(2) {
		at := stopAt + absence + d.between(2*d.timeout, 6*d.timeout)
		run.Timeline = append(run.Timeline, spec.Entry{At: at, Action: spec.Crash{Node: next, Keep: spec.KeepAll, For: d.faultsEnd - at}})
	}
}

// drawDistantNode stops a node for so long that it needs a snapshot, and restarts it with links that stay
// slow. Its clients may wait, but it must get that snapshot although the others keep compacting their logs.
func (d *draft) drawDistantNode(run *spec.Run) {
	node, stopAt, absence := d.drawServer(), catchUpLoadStart*d.timeout, d.between(12*d.timeout, 18*d.timeout)
	outgoing, incoming := d.linksOf(node)
	delay := d.between(d.timeout/12, d.timeout/8)
	slow := spec.ConditionsChange{Delay: new(network.UniformDelay(delay*9/10, delay))}
	run.Timeline = append(run.Timeline,
		spec.Entry{At: stopAt, Action: spec.Crash{Node: node, Keep: spec.KeepAll, For: absence}},
		spec.Entry{At: stopAt, Action: spec.LinksChange{Pairs: slices.Concat(outgoing, incoming), Change: slow}},
	)
}

// linksOf returns the links from a node to all other servers, and those in the opposite direction.
func (d *draft) linksOf(node spec.Target) (outgoing, incoming []spec.TargetPair) {
	for _, id := range d.config.Nodes {
		if peer := (spec.Target{Node: id}); peer != node {
			outgoing = append(outgoing, spec.TargetPair{From: node, To: peer})
			incoming = append(incoming, spec.TargetPair{From: peer, To: node})
		}
	}
	return outgoing, incoming
}
