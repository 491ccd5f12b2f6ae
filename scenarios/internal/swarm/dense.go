package swarm

import (
	"slices"
	"time"

	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Dense names a pattern of blind moves that follow each other before the cluster has recovered.
const Dense = "dense"

// denseKinds lists the kinds of fault that may accompany the partitions. A clock's fault is a timer that fires early.
var denseKinds = []sim.FaultClass{sim.FaultCrash, sim.FaultHold, sim.FaultDisk, sim.FaultClock, sim.FaultMembership}

// drawDense fills the whole period with moves. A move is a few faults at one node and one moment. Each run has its own kinds
// of fault. In half of the runs of a protocol with a leader, the moves follow the elections, and otherwise the clock.
func (s *swarm) drawDense(time.Duration) time.Duration {
	kinds := slices.DeleteFunc(slices.Clone(denseKinds), func(kind sim.FaultClass) bool { return !s.allows(kind) || s.OneIn(2) })
	if s.leaderNote() != "" && s.OneIn(2) {
		s.drawMovesAtElections(kinds)
	} else {
		s.drawMovesInTime(kinds)
	}
	return s.until
}

// drawMovesInTime aims each move at the leader, at a random node, or at the node at which an event has just happened.
func (s *swarm) drawMovesInTime(kinds []sim.FaultClass) {
	timeout := s.failureTimeout()
	gapMax, eventQuarters := timeout<<s.Below(3)/2, s.Below(5)
	for at := s.Between(timeout/2, 2*timeout); at < s.until; at += s.Between(0, gapMax) {
		move, node := spec.Entry{At: at}, s.drawServer()
		if s.Below(4) < eventQuarters {
			move.On, move.Within, node = s.drawEvent(), gapMax, thatNode
		} else if s.leaderNote() != "" && s.OneIn(2) {
			move.Within, node = timeout/8, currentLeader
		}
		for _, kind := range append(kinds, sim.FaultPartition) {
			if s.OneIn(2) {
				s.addDenseFault(kind, move, node, s.LogUniform(timeout/4, 4*timeout))
			}
		}
	}
}

// drawMovesAtElections heals the network whenever a node has won an election, and cuts off the winner instead. No leader
// commits its first entry then, so the next one may lack it.
func (s *swarm) drawMovesAtElections(kinds []sim.FaultClass) {
	const electionsMax = 3 // A move cannot be removed without shifting all later ones, so more would shrink badly.
	timeout := s.failureTimeout()
	longest := 4 * timeout
	for election := range electionsMax {
		move := spec.Entry{On: &spec.Event{Note: s.leaderNote(), Count: 1 + election}, Within: s.until - longest - time.Microsecond}
		if move.Within <= 0 {
			return
		}
		s.addEntry(spec.Entry{On: move.On, Within: move.Within, Action: spec.Heal{All: true}})
		s.addDenseFault(sim.FaultPartition, move, thatNode, s.Between(longest/2, longest))
		for _, kind := range kinds {
			if kind == sim.FaultMembership || s.OneIn(3) {
				s.addDenseFault(kind, move, thatNode, s.LogUniform(timeout/4, longest))
			}
		}
	}
}

// addDenseFault adds a fault of the given kind and length at a node. move says when it starts.
func (s *swarm) addDenseFault(kind sim.FaultClass, move spec.Entry, node spec.Target, length time.Duration) {
	switch {
	case kind == sim.FaultCrash && s.run.Swarm.MaxDown == s.nodes: // Which nodes will be down is not known yet.
		move.Action = spec.Crash{Node: node, Keep: s.drawKeep(), Power: s.OneIn(2), For: s.LogUniform(length/64, length)}
	case kind == sim.FaultHold:
		move.Action = s.drawHold(&move, node, length)
	case kind == sim.FaultDisk:
		move.Action = spec.DiskFault{Node: node, Slow: new(s.Between(length/64, length)), For: length}
	case kind == sim.FaultClock && !s.can.IsOpaque:
		move.Action = spec.Fire{Node: s.drawServer(), Timer: spec.AnyName}
	case kind == sim.FaultMembership && s.OneIn(3):
		move.Action = spec.Reconfigure{Add: []spec.Target{{Role: spec.Spare}}, MinMembers: 1}
	case kind == sim.FaultMembership:
		move.Action = spec.Reconfigure{Remove: []spec.Target{{Role: spec.AnyNode}}, MinMembers: 2}
	case kind == sim.FaultPartition && s.OneIn(4):
		move.Action = spec.Partition{Cut: s.drawCutAround(node), For: length}
	case kind == sim.FaultPartition:
		move.Action = spec.Partition{Cut: s.drawMinorityWith(node), For: length}
	}
	s.addInPeriod(move)
}
