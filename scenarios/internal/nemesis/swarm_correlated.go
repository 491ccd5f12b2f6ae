package nemesis

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// Some errors need two faults at the same node within one round trip, which independent draws
// almost never produce. So a swarm sometimes aims a second fault at the first. These draws have
// a stream of their own, and leave the rest of a seed's timeline as it is.

// sometimes reports true once in so many times.
func (s *swarm) sometimes(times uint64) bool { return network.Below(&s.extras, times) == 0 }

// mute cuts some or all of the leader's outgoing links as it is asked to change the members, or to hand
// over. Then only some nodes hear of it, such as the old members or the new ones, or the leader must
// undo it later.
func (s *swarm) mute(at, lasts time.Duration) {
	if !s.allows(spec.FaultPartition) || !s.sometimes(2) {
		return
	}
	cut, all := spec.Cut{Shape: spec.ShapePairs}, s.sometimes(3)
	for id := range protocols.NodeID(s.nodes) {
		if all || s.sometimes(2) {
			cut.Pairs = append(cut.Pairs, spec.TargetPair{From: spec.Target{Role: spec.Leader}, To: spec.Target{Node: id + 1}})
		}
	}
	if cut.Pairs != nil {
		s.add(at, spec.Partition{Cut: cut, For: lasts})
	}
}

// delayPastRestart delays the messages to a node that is about to crash for longer than it stays down: its
// next life gets the answers to what this one has asked.
func (s *swarm) delayPastRestart(node protocols.NodeID, at, lasts time.Duration) {
	delay := lasts + min(lasts+100*time.Millisecond, s.run.Swarm.Length.Max)
	from := at - (delay - lasts)
	if !s.allows(spec.FaultLinks) || from < s.run.Swarm.From || from+2*delay >= s.until || !s.sometimes(4) {
		return
	}
	slow := network.UniformDelay(delay, delay)
	change := spec.LinksChange{Change: spec.ConditionsChange{Delay: &slow}, For: min(delay, 2*s.run.Swarm.Length.Max)}
	for id := range protocols.NodeID(s.nodes) {
		if id+1 != node {
			change.Pairs = append(change.Pairs, spec.TargetPair{From: spec.Target{Node: id + 1}, To: spec.Target{Node: node}})
		}
	}
	s.add(from, change)
}

// interrupt cuts a node off right after a message of a drawn type, during a fault or the recovery
// from it. A cut at a drawn instant hardly ever falls between two phases of an election.
func (s *swarm) interrupt(at, lasts time.Duration) {
	names := spec.MessageNames(s.protocol)
	if !s.aims || !s.allows(spec.FaultPartition) || s.run.Program != nil || len(names) == 0 || s.nodes < 2 {
		return
	}
	below := func(n int) int { return int(network.Below(&s.cuts, uint64(n))) }
	if below(2) == 0 {
		at += lasts
	}
	if at+lasts < s.until {
		alone := spec.Cut{Shape: spec.ShapeGroups, Groups: [][]spec.Target{{{Node: protocols.NodeID(1 + below(s.nodes))}}, {{Role: spec.Rest}}}}
		s.add(at, spec.Partition{Cut: alone, For: lasts, After: names[below(len(names))]})
	}
}

// handOverTo names a node as the next leader just after it was lost for good, before the leader has
// noticed. The handover can never finish, and no later fault frees a leader that keeps waiting for it.
func (s *swarm) handOverTo(node protocols.NodeID, lost time.Duration) {
	if slices.Contains(s.kinds, spec.FaultHandover) {
		later := network.Between(&s.extras, 0, handoverTicksMax*s.run.Cluster.Tick).Truncate(time.Microsecond)
		s.add(min(lost+later, s.run.Until), spec.Handover{To: spec.Target{Node: node}})
	}
}

// handoverTicksMax is the longest delay, in ticks, between the loss of the node and that handover.
const handoverTicksMax = 5
