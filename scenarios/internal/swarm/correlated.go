package swarm

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Some bugs need two faults at the same node within one round trip, which independent draws almost
// never produce. The functions in this file therefore add a second fault that is timed to match the
// first.

// cutLeaderLinks is called when a membership change or a leadership transfer is scheduled for time
// at. With some probability it also schedules a cut of some or all outgoing links of the leader,
// which lasts for duration. Then only some nodes learn of the change, or the leader has to undo it.
func (s *swarm) cutLeaderLinks(at, duration time.Duration) {
	if !s.allows(sim.FaultPartition) || !s.OneIn(2) {
		return
	}
	cut, all := spec.Cut{Shape: spec.ShapePairs}, s.OneIn(3)
	for id := range protocols.NodeID(s.nodes) {
		if all || s.OneIn(2) {
			cut.Pairs = append(cut.Pairs, spec.TargetPair{From: spec.Target{Role: spec.Leader}, To: spec.Target{Node: id + 1}})
		}
	}
	if cut.Pairs != nil {
		s.add(at, spec.Partition{Cut: cut, For: duration})
	}
}

// delayPastRestart is called when node is to crash at time at and stay down for duration. With some
// probability it delays the messages to node for longer than that. The restarted node then receives
// replies to requests that it sent before the crash.
func (s *swarm) delayPastRestart(node protocols.NodeID, at, duration time.Duration) {
	delay := duration + min(duration+100*time.Millisecond, s.run.Swarm.Length.Max)
	from := at - (delay - duration)
	if !s.allows(sim.FaultLinks) || from < s.run.Swarm.From || from+2*delay >= s.until || !s.OneIn(4) {
		return
	}
	slow := network.UniformDelay(delay, delay)
	_, incoming := linksBetween(spec.Target{Node: node}, without(s.run.Cluster.IDs(), node))
	s.add(from, spec.LinksChange{Change: spec.ConditionsChange{Delay: &slow}, Pairs: incoming, For: min(delay, 2*s.run.Swarm.Length.Max)})
}

// transferToLostNode schedules a leadership transfer to a node that has just failed for good,
// before the leader has noticed. failureTime is when that node fails. The transfer can never
// finish, which exposes a leader that waits for it forever. Nothing is scheduled unless leadership
// transfers are among the kinds of fault enabled for this run.
func (s *swarm) transferToLostNode(node protocols.NodeID, failureTime time.Duration) {
	if slices.Contains(s.kinds, sim.FaultHandover) {
		later := s.Between(0, maxTransferDelayTicks*s.run.Cluster.Tick)
		s.add(min(failureTime+later, s.run.Until), spec.Handover{To: spec.Target{Node: node}})
	}
}

// maxTransferDelayTicks applies to a random fault in which a node fails for good and the leader is
// then asked to hand over to that node. It is the longest time between the two events, in ticks of
// the protocol's timer.
const maxTransferDelayTicks = 5
