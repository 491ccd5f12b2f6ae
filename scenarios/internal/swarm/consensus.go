package swarm

import (
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
)

// A seed of an external program takes about a second, and the lab sees only the outcome of a bug.
// Independent faults rarely expose one in so few seeds. Three in four seeds of a program with
// `consensus: true` therefore get fault sequences, in which each fault builds on the one before, and
// bursts of requests that go with them. The sequences were written with the first findings in
// hashicorp/raft in mind, so they may miss bugs of other kinds.

// faultSequence schedules related faults from the given time on, and returns when the next may begin.
type faultSequence func(at time.Duration) time.Duration

// currentLeader is the node that leads when a fault is due.
var currentLeader = spec.Target{Role: spec.Leader}

// isConsensusProgram reports whether the nodes are an external program that reports its leaders.
func (s *swarm) isConsensusProgram() bool { return s.run.Program != nil && s.run.Program.Consensus }

// electionTime estimates how long a cluster needs to replace its leader. The lab does not know a
// program's timeouts, so this is the length of the scenario's longest fault.
func (s *swarm) electionTime() time.Duration { return s.run.Swarm.Length.Max }

// drawSequences fills the period of faults with sequences. Each seed uses at most three kinds of them.
func (s *swarm) drawSequences() {
	settings := &s.run.Swarm
	s.from, s.until, s.kinds = settings.From, settings.Until, settings.Faults
	if s.oneIn(2) { // In a fast cluster, a new leader can commit before the old one notices.
		s.run.Links.Default.Delay = network.UniformDelay(100*time.Microsecond, s.logUniform(time.Millisecond, 8*time.Millisecond))
		s.run.Cluster.Disk.Latency = network.UniformDelay(100*time.Microsecond, s.logUniform(time.Millisecond, 4*time.Millisecond))
	}
	all := []faultSequence{s.drawDisturbedElection, s.drawAbsence}
	if s.allows(spec.FaultHandover) {
		all = append(all, s.drawUnnoticedTransfer)
	}
	if s.allows(spec.FaultMembership) {
		all = append(all, s.drawInterruptedChange)
	}
	chosen := []faultSequence{all[s.below(len(all))], all[s.below(len(all))], all[s.below(len(all))]}
	for at := s.from; at < s.until; at += s.drawGap(1) {
		at = chosen[s.below(len(chosen))](at)
	}
}

// drawDisturbedElection causes an election, and injects faults at the nodes that write their term or
// vote in it.
func (s *swarm) drawDisturbedElection(at time.Duration) time.Duration {
	election := s.electionTime()
	if s.allows(spec.FaultHandover) && s.oneIn(2) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: spec.Target{Role: spec.Follower}}})
	} else {
		s.addOutage(currentLeader, at, s.between(election/4, election))
		at += election / 8 // The fsyncs of the old term are over by then.
	}
	for range 1 + s.below(4) {
		s.addFaultAfter(&spec.Event{Fsync: spec.AnyName, Count: 1 + s.below(10)}, at, election)
	}
	if s.oneIn(2) {
		s.addFaultAfter(&spec.Event{Note: string(protocols.Leading)}, at, election)
	}
	return at + s.between(election/4, election)
}

// drawAbsence takes a node out while the others commit many entries. The node is often the leader,
// whose last entries are then never committed. When it returns, it may be disturbed while it catches
// up, and may be made the leader, which then has to bring a new member up to date.
func (s *swarm) drawAbsence(at time.Duration) time.Duration {
	election, node := s.electionTime(), spec.Target{Node: s.drawNode()}
	if !s.oneIn(4) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: node}})
		at += election / 3
	}
	length := s.between(election, 2*election)
	s.addBurst(at-election/16, election/4)
	s.addOutage(node, at, length)
	at += length
	s.addBurst(at-election/2, election/2)
	if s.oneIn(2) {
		s.addFaultAfter(&spec.Event{Fsync: s.run.Cluster.Nodes[node.Node-1].Name, Count: 1 + s.below(8)}, at, election)
	}
	if s.oneIn(4) {
		return at
	}
	at += s.between(election/8, election)
	s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: node}})
	at += s.between(election/8, election/3)
	s.addInPeriod(spec.Entry{At: at, Action: spec.Reconfigure{Add: []spec.Target{{Role: spec.Spare}}, MinMembers: 1}})
	return at
}

// drawUnnoticedTransfer transfers leadership, and holds or cuts the links to the old leader, so that
// it still takes itself for the leader during a burst of requests.
func (s *swarm) drawUnnoticedTransfer(at time.Duration) time.Duration {
	election := s.electionTime()
	transfer := at + election/16
	s.addBurst(transfer, election/3)
	if s.oneIn(2) {
		for id := range protocols.NodeID(s.nodes) {
			link := spec.Cut{Shape: spec.ShapePairs, Pairs: []spec.TargetPair{{From: spec.Target{Node: id + 1}, To: currentLeader}}}
			from := transfer - s.logUniform(100*time.Microsecond, election/16)
			s.addInPeriod(spec.Entry{At: from, Action: spec.Hold{Links: link, For: s.between(election/8, election/3)}})
		}
	} else {
		s.addInPeriod(spec.Entry{
			At: transfer, On: &spec.Event{Fsync: spec.AnyName, Count: 1 + s.below(3)}, Within: election / 8,
			Action: spec.Partition{Cut: s.drawMinorityWith(currentLeader), For: s.between(election/4, election/2)},
		})
	}
	s.addInPeriod(spec.Entry{At: transfer, Action: spec.Handover{To: spec.Target{Role: spec.Follower}}})
	return transfer + election/3
}

// drawInterruptedChange changes the voters, down to a single one, and often injects a fault while the
// change is being written.
func (s *swarm) drawInterruptedChange(at time.Duration) time.Duration {
	election, change := s.electionTime(), s.drawMembershipChange()
	if s.oneIn(2) {
		change = spec.Reconfigure{Members: spec.Targets(s.shuffleNodes()[:1+s.below(s.nodes)]), MinMembers: 1}
	}
	s.addInPeriod(spec.Entry{At: at, Action: change})
	for range s.below(3) {
		s.addFaultAfter(&spec.Event{Fsync: spec.AnyName, Count: 1 + s.below(12)}, at, election/2)
	}
	return at + s.between(0, election/2)
}

// addOutage cuts off, crashes or pauses a node, as far as the scenario allows that.
func (s *swarm) addOutage(node spec.Target, at, length time.Duration) {
	entry := spec.Entry{At: at}
	switch {
	case s.allows(spec.FaultPartition) && !s.oneIn(3):
		entry.Action = spec.Partition{Cut: s.drawMinorityWith(node), For: length}
	case !s.reserveDowntime(s.drawNode(), at, length): // Any node stands in for one that is not known yet.
		return // Too many nodes would be down.
	case s.allows(spec.FaultPause) && s.oneIn(3):
		entry.Action = spec.Pause{Node: node, For: length}
	case s.allows(spec.FaultCrash):
		entry.Action = spec.Crash{Node: node, Keep: s.drawKeep(), For: length}
	}
	s.addInPeriod(entry)
}

// drawMinorityWith returns the cut that separates a node, alone or with a random other, from the rest.
func (s *swarm) drawMinorityWith(node spec.Target) spec.Cut {
	group := []spec.Target{node}
	if other := (spec.Target{Node: s.drawNode()}); s.nodes > 3 && other != node && s.oneIn(2) {
		group = append(group, other)
	}
	return spec.Cut{Shape: spec.ShapeGroups, Groups: [][]spec.Target{group, {{Role: spec.Rest}}}}
}

// addFaultAfter schedules a random fault for the node at which the event happens, if it happens
// between at and at+within.
func (s *swarm) addFaultAfter(event *spec.Event, at, within time.Duration) {
	entry, longest := spec.Entry{At: at, On: event, Within: within}, s.run.Swarm.Length.Max
	length := s.logUniform(time.Millisecond, longest)
	if s.oneIn(2) {
		length = s.between(longest/4, longest)
	}
	if s.allows(spec.FaultDisk) && s.oneIn(4) { // The others go on, perhaps in a later term, during one fsync.
		entry.Action = spec.DiskFault{Node: thatNode, Slow: new(s.between(longest/8, longest)), For: length}
	} else {
		entry.Action = s.drawAimedAction(&entry, thatNode, length)
	}
	s.addInPeriod(entry)
}

// addInPeriod schedules a fault, unless there is none, the scenario does not allow its kind, or it
// might outlast the period of faults. A fault that needs a leader waits only briefly for one.
func (s *swarm) addInPeriod(entry spec.Entry) {
	if entry.Action == nil || !s.allows(entry.Action.Kind()) {
		return
	}
	if entry.On == nil && nemesis.NeedsLeader(entry.Action) {
		entry.Within = max(time.Millisecond, s.run.Swarm.Length.Min)
	}
	if entry.At+entry.Within+nemesis.LengthOf(entry.Action) < s.until {
		s.entries = append(s.entries, entry)
	}
}

// burstFactor is how many times the usual number of requests a burst adds.
const burstFactor = 4

// addBurst makes the clients that are active at the given time send more requests for a while.
func (s *swarm) addBurst(at, length time.Duration) {
	for _, g := range s.run.Random {
		if g.From <= at && at+length <= min(g.Until, s.until) {
			g.From, g.Until, g.Interval = at, at+length, g.Interval/burstFactor
			s.bursts = append(s.bursts, g)
		}
	}
}
