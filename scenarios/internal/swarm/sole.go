package swarm

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Some mechanisms act only when one node has been in trouble for a long time, while the others are healthy. Independent
// faults are too short for that, and too often hit the others as well. A run that has one of the patterns in this file
// therefore has no other fault.

// These are the names of the patterns that fill the period of faults alone.
const (
	GrayNode    = "gray-node"
	CatchUp     = "catch-up"
	DistantNode = "distant-node"
	LongFault   = "long-fault"
	Rollback    = "unnoticed-rollback"
)

// timeoutWithin returns the unit of a pattern that begins at the given time and lasts count units. It is the failure
// timeout, or less if the period of faults is too short.
func (s *swarm) timeoutWithin(at, count time.Duration) time.Duration {
	return min(s.declaredTimeout(), (s.until-at)/count).Truncate(time.Microsecond)
}

// drawVoter returns a random server that votes at first.
func (s *swarm) drawVoter() spec.Target {
	voters := votersOf(s.run, s.protocol)
	return spec.Target{Node: s.Pick(voters...)}
}

// slowLinksOf returns a fault that delays a node's messages in both directions. With a length of 0 it never ends.
func (s *swarm) slowLinksOf(node spec.Target, delay, length time.Duration) spec.LinksChange {
	slow := spec.ConditionsChange{Delay: new(network.UniformDelay(delay*9/10, delay))}
	return spec.LinksChange{Pairs: slices.Concat(s.linksOf(node)), Change: slow, For: length}
}

// drawGrayNode gives one node, usually the leader, a permanent gray failure. Either its disk hangs, or its links
// lose large messages in one or both directions.
func (s *swarm) drawGrayNode(at time.Duration) time.Duration {
	half := (s.until - at) / 2
	node, entry := s.drawVoter(), spec.Entry{At: at + s.Between(0, half)}
	isHung := s.OneIn(3)
	switch {
	case isHung && s.OneIn(3): // An election among empty logs favors the highest ID, and that node cannot lead.
		node.Node = slices.Max(votersOf(s.run, s.protocol))
		entry.At = at
	case s.protocol.HasLeader() && !s.OneIn(6):
		node = currentLeader
		entry.Within = half
	}
	if isHung {
		entry.Action = spec.DiskFault{Node: node, Hung: true}
	} else {
		outgoing, incoming := s.linksOf(node)
		pairs := s.Pick(outgoing, outgoing, incoming, slices.Concat(outgoing, incoming))
		entry.Action = spec.LinksChange{Pairs: pairs, Change: spec.ConditionsChange{MTU: new(uint64(swarmMTU))}}
	}
	s.addEntry(entry)
	return s.until
}

// DepartureTimeouts is the number of failure timeouts after which CatchUp and DistantNode stop their node.
const DepartureTimeouts = 3

// drawCatchUp stops a node, and restarts it with slow links. The others keep writing and compacting while it fetches what
// it has missed. As in a hasty rolling restart, the next node may stop before the first has caught up.
func (s *swarm) drawCatchUp(at time.Duration) time.Duration {
	timeout := s.timeoutWithin(at, 12)
	at += DepartureTimeouts * timeout
	node, absence := s.drawVoter(), s.Between(timeout/4, 2*timeout)
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll, For: absence})
	s.add(at, s.slowLinksOf(node, s.Between(timeout/8, timeout*3/4), s.until-at))
	if next := s.drawVoter(); next != node && s.OneIn(2) {
		at += absence + s.Between(2*timeout, 6*timeout)
		s.add(at, spec.Crash{Node: next, Keep: spec.KeepAll, For: s.until - at})
	}
	return s.until
}

// drawDistantNode stops a node for so long that it needs a snapshot, and restarts it with links that stay
// slow. Its clients may wait, but it must get that snapshot although the others keep compacting their logs.
func (s *swarm) drawDistantNode(at time.Duration) time.Duration {
	timeout := s.timeoutWithin(at, 22)
	at += DepartureTimeouts * timeout
	node := s.drawVoter()
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll, For: s.Between(12*timeout, 18*timeout)})
	s.add(at, s.slowLinksOf(node, s.Between(timeout/12, timeout/8), 0))
	return s.until
}

// longFaultMTU is the size in bytes of the largest message that a link lets through in a long fault. Heartbeats fit,
// and most batches and parts of snapshots do not.
const longFaultMTU = 96

// drawLongFault adds a fault that lasts for most of the period of faults, or for good. Most leave a quorum.
func (s *swarm) drawLongFault(at time.Duration) time.Duration {
	timeout, guarantees := s.timeoutWithin(at, 40), GuaranteesOf(s.run, s.protocol, s.run.Parameters)
	node, entry := s.drawServer(), spec.Entry{At: at + s.Between(2*timeout, 6*timeout)}
	mayLoseNode := s.protocol.HasLeader() && s.protocol.Lab.Applications == 0 && s.progressesWithout(s.drawVoter().Node)
	isInterrupting := mayLoseNode && s.allows(sim.FaultLinks) && !s.OneIn(3)
	if isInterrupting {
		entry.At = s.drawSlowReturn(node, at, timeout)
	}
	if s.protocol.HasLeader() && s.OneIn(3) {
		node = currentLeader
		entry.Within = 2 * timeout
	}
	length := s.until - entry.At - entry.Within
	outgoing, incoming := s.linksOf(node)
	kind := s.Below(12)
	switch {
	case kind < 3 && isInterrupting:
		entry.Action = spec.Crash{Node: node, Keep: spec.KeepAll, Power: s.OneIn(2)}
	case kind < 3:
		entry.Action = spec.Crash{Node: node, Keep: spec.KeepAll, Power: s.OneIn(2), For: length}
	case kind < 5, kind < 7 && !guarantees.ToleratesPartialPartitions && length >= s.run.Liveness:
		entry.Action = spec.Partition{Cut: Isolate(node), For: length}
	case kind < 7:
		entry.Action = spec.Partition{Shape: spec.ShapePairs, Pairs: s.Pick(outgoing, incoming, outgoing[:1]), For: length}
	case kind == 7 && !guarantees.NeedsClocks:
		entry.Action = spec.Pause{Node: node, For: length}
	case kind == 8 && guarantees.ToleratesGrayFailures:
		entry.Action = spec.DiskFault{Node: node, Hung: true, For: length}
	case kind == 9 && guarantees.ToleratesGrayFailures:
		change := spec.ConditionsChange{MTU: new(uint64(longFaultMTU))}
		entry.Action = spec.LinksChange{Pairs: s.Pick(outgoing, incoming), Change: change, For: length}
	}
	if entry.Action == nil || !s.allows(entry.Action.Kind()) {
		entry.Action = spec.Partition{Cut: s.cutWithoutQuorum(), For: length}
	}
	s.addEntry(entry)
	return s.until
}

// drawSlowReturn takes a node away for a while, and brings it back over slow links. It returns a time at
// which the node is probably still catching up.
func (s *swarm) drawSlowReturn(node spec.Target, at, timeout time.Duration) time.Duration {
	at += s.Between(timeout, 3*timeout)
	absence, delay := s.Between(6*timeout, 12*timeout), s.Between(timeout/8, timeout/3)
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll, For: absence})
	s.add(at+absence, s.slowLinksOf(node, delay, 12*delay))
	return at + absence + s.Between(2*delay, 12*delay)
}

// cutWithoutQuorum returns a partition that isolates each voter. Any other servers may stay with the first.
// It lists links, because groups would have to name the applications too, which stay connected.
func (s *swarm) cutWithoutQuorum() spec.Cut {
	servers := s.run.Cluster.IDs()[:s.servers()]
	groupOf, groups := map[protocols.NodeID]int{}, 0
	for _, id := range servers {
		if slices.Contains(s.run.Cluster.Voters(), id) || groups < 2 {
			groupOf[id] = groups
			groups++
		}
	}
	cut := spec.Cut{Shape: spec.ShapePairs}
	for _, from := range servers {
		for _, to := range servers {
			if groupOf[from] != groupOf[to] {
				cut.Pairs = append(cut.Pairs, spec.TargetPair{From: spec.Target{Node: from}, To: spec.Target{Node: to}})
			}
		}
	}
	return cut
}

// drawRollback restores older disks without the nodes' knowledge. A minority is away while the others go on. Then
// these stop, and just enough of them to form a quorum with that minority return with older disks. The rest, which
// remember what has been forgotten, return last.
//
// No protocol is safe then. One that detects the divergence must serve again, and its replicas must converge. One that
// halts instead must do so without a panic or a storm of messages.
func (s *swarm) drawRollback(at time.Duration) time.Duration {
	timeout := s.timeoutWithin(at, 24)
	voters := spec.Targets(s.shuffleVoters())
	minority := (len(voters) - 1) / 2
	backupAt := at + s.Between(2*timeout, 5*timeout)
	rollbackAt := backupAt + s.Between(2*timeout, 8*timeout)
	restartAt := rollbackAt + timeout/10
	stop := func(nodes []spec.Target, from, until time.Duration) {
		for _, node := range nodes {
			s.add(from, spec.Crash{Node: node, Keep: spec.KeepAll})
			s.add(until, spec.Restart{Node: node})
		}
	}
	stop(voters[:minority], backupAt, restartAt)
	if s.OneIn(2) { // The forgotten period then begins with an election.
		stop(voters[minority:], backupAt, backupAt+timeout/10)
	}
	stop(voters[minority:2*minority], rollbackAt, restartAt+s.Between(0, 10*timeout))
	for _, node := range voters[2*minority:] {
		s.add(rollbackAt, spec.DiskFault{Node: node, Older: rollbackAt - backupAt, Unnoticed: true})
		s.add(restartAt, spec.Restart{Node: node})
	}
	if GuaranteesOf(s.run, s.protocol, s.run.Parameters).DetectsDivergence {
		s.disturbRepair(restartAt, s.Between(timeout/2, 2*timeout))
	}
	return s.until
}

// disturbRepair may add a fault that hits a node while it replaces its diverged log, from the given time on. The node is
// either cut off for the given length when it notices the divergence, or has links that lose messages.
func (s *swarm) disturbRepair(from, length time.Duration) {
	switch {
	case s.allows(sim.FaultPartition) && s.OneIn(3):
		s.addEntry(spec.Entry{
			At: from, On: &spec.Event{Note: string(protocols.Diverged)}, Within: s.until - from - length,
			Action: spec.Partition{Cut: s.drawMinorityWith(thatNode), For: length},
		})
	case s.allows(sim.FaultLinks) && s.run.Links.Kind == protocols.Datagram && s.OneIn(2):
		lossy := spec.ConditionsChange{Loss: new(network.Probability(spec.OneMillion / 5))}
		s.add(from, spec.LinksChange{Change: lossy, For: s.until - from})
	}
}
