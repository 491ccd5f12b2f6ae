package swarm

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// typesMax is about the most types of message that a protocol sends in one exchange.
const typesMax = 7

// SelectiveRounds names a pattern that needs to know nothing of a protocol, not even its leader.
const SelectiveRounds = "selective-rounds"

// drawSelectiveRounds isolates one minority after another, without a pause in which the cluster could repair itself. Meanwhile a type
// of message does not get through, so that exchanges stop halfway. Bano et al. find bugs with such rounds ("Twins", OPODIS 2021).
// If clocks may be wrong, timeouts fire early, and the rounds need not wait for them.
func (s *swarm) drawSelectiveRounds(at time.Duration) time.Duration {
	timeout, start := s.failureTimeout(), at
	firesTimers := s.allows(sim.FaultClock) && !s.can.IsOpaque && !s.OneIn(4)
	s.addBurst(at-timeout/2, timeout)
	var previous protocols.NodeID
	for range 3 + s.Below(4) {
		order := s.shuffleServers()
		if order[0] == previous {
			slices.Reverse(order)
		}
		minority, majority := order[:(len(order)-1)/2], order[(len(order)-1)/2:]
		length, hasElection := s.Between(timeout/4, timeout/2), !s.OneIn(3)
		if hasElection && !firesTimers {
			length = s.Between(3*timeout/2, 5*timeout/2)
		}
		if at+length >= s.until {
			break
		}
		s.add(at, spec.Partition{Cut: Isolate(spec.Targets(minority)...), For: length})
		for _, id := range majority {
			if hasElection && firesTimers && !s.OneIn(4) {
				s.add(at, spec.Fire{Node: spec.Target{Node: id}, Timer: spec.AnyName})
			}
		}
		previous = minority[0]
		at += length
	}
	if at > start && !s.can.IsOpaque {
		all := spec.Cut{Shape: spec.ShapeGroups, Groups: slices.Collect(slices.Chunk(spec.Targets(s.run.Cluster.IDs()), 1))}
		s.holdOneType(start, spec.Hold{Links: all, For: at - start})
	}
	return at + timeout/2
}

// holdOneType adds a hold that applies to one of the types of message that are sent from the given time on.
func (s *swarm) holdOneType(at time.Duration, hold spec.Hold) {
	hold.Only = spec.ThatType
	event := &spec.Event{Send: spec.AnyName, Distinct: true, Count: 1 + s.Below(typesMax)}
	s.addInPeriod(spec.Entry{At: at, On: event, Within: (hold.For / 2).Truncate(time.Microsecond), Action: hold})
}

// drawIsolatedCommit lets requests compete on links that lose and reorder messages, and cuts off a node as soon as it has
// applied one. It cannot tell the others then, who must find that entry from their own votes alone.
func (s *swarm) drawIsolatedCommit(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	s.addBurst(at, timeout/4)
	if s.run.Links.Kind == protocols.Datagram {
		change := spec.ConditionsChange{Loss: new(network.Probability((5 + s.Below(20)) * percent))}
		change.Reorder.Chance = new(network.Probability((20 + s.Below(40)) * percent))
		change.Reorder.Delay = new(network.UniformDelay(0, s.Between(timeout/8, timeout)))
		s.addInPeriod(spec.Entry{At: at, Action: spec.LinksChange{Change: change, For: timeout}})
	}
	event := &spec.Event{Note: string(protocols.Delivered), Count: 1 + s.Below(1+s.Below(4))}
	if !slices.Contains(s.protocol.Notes(), protocols.Delivered) { // One of its types of message announces a commit.
		event = &spec.Event{Send: spec.AnyName, Distinct: true, Count: 1 + s.Below(typesMax)}
	}
	if s.run.Links.Kind == protocols.Datagram && !s.can.IsOpaque {
		// One message that some node sends to the others is outdated when the event releases it.
		outgoing, _ := s.linksOf(thatNode)
		s.holdOneType(at, spec.Hold{Links: spec.Cut{Shape: spec.ShapePairs, Pairs: outgoing}, First: 1, For: timeout, Until: event})
	}
	absence := s.Between(timeout, 3*timeout/2)
	if s.leaderNote() != "" { // The others need time for an election.
		absence *= 2
	}
	s.addInPeriod(spec.Entry{At: at, On: event, Within: timeout, Action: spec.Partition{Cut: s.drawMinorityWith(thatNode), For: absence}})
	return at + absence
}
