package swarm

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/protocols/support/guest"
	"quorumlab/scenarios/internal/nemesis"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// This file holds the rows of the table patterns. They were written with findings in etcd's and HashiCorp's
// libraries in mind, so they may miss bugs of other kinds.

// currentLeader is the node that leads when a fault is due.
var currentLeader = spec.Target{Role: spec.Leader}

// leaderNote returns the kind of note that marks a new leader, or "" if the protocol has none.
func (s *swarm) leaderNote() string { return string(guest.LeaderNote(&s.protocol)) }

// electionTime estimates how long a cluster needs to replace its leader. The lab does not know every
// program's timeouts, so this is the length of the scenario's longest fault.
func (s *swarm) electionTime() time.Duration { return s.run.Swarm.Length.Max }

// timeoutsPerElection is the assumed length of an election, in failure timeouts.
const timeoutsPerElection = 3

// failureTimeout estimates how long a node waits for a silent peer.
func (s *swarm) failureTimeout() time.Duration { return s.electionTime() / timeoutsPerElection }

// drawDisturbedElection causes an election, and injects faults at the nodes that write their term or
// vote in it.
func (s *swarm) drawDisturbedElection(at time.Duration) time.Duration {
	election := s.electionTime()
	if s.allows(sim.FaultHandover) && s.OneIn(2) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: spec.Target{Role: spec.Follower}}})
	} else {
		s.addOutage(currentLeader, at, s.Between(election/4, election))
		at += election / 8 // The fsyncs of the old term are over by then.
	}
	for range 1 + s.Below(4) {
		s.addFaultAfter(&spec.Event{Fsync: spec.AnyName, Count: 1 + s.Below(10)}, at, election)
	}
	if s.OneIn(2) {
		s.addFaultAfter(&spec.Event{Note: s.leaderNote()}, at, election)
	}
	return at + s.Between(election/4, election)
}

// drawAbsence takes a node out while the others commit many entries. The node is often the leader,
// whose last entries are then never committed. When it returns, it may be disturbed while it catches
// up, and may be made the leader, which then has to bring a new member up to date.
func (s *swarm) drawAbsence(at time.Duration) time.Duration {
	election, node := s.electionTime(), s.drawServer()
	if !s.OneIn(4) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: node}})
		at += election / 3
	}
	length := s.Between(election, 2*election)
	s.addBurst(at-election/16, election/4)
	s.addOutage(node, at, length)
	at += length
	s.addBurst(at-election/2, election/2)
	if s.OneIn(2) {
		s.addFaultAfter(&spec.Event{Fsync: s.run.Cluster.Nodes[node.Node-1].Name, Count: 1 + s.Below(8)}, at, election)
	}
	if s.OneIn(4) {
		return at
	}
	at += s.Between(election/8, election)
	s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: node}})
	at += s.Between(election/8, election/3)
	s.addInPeriod(spec.Entry{At: at, Action: spec.Reconfigure{Add: []spec.Target{{Role: spec.Spare}}, MinMembers: 1}})
	return at
}

// drawUnnoticedTransfer transfers leadership, and holds or cuts the links to the old leader, so that
// it still takes itself for the leader during a burst of requests.
func (s *swarm) drawUnnoticedTransfer(at time.Duration) time.Duration {
	election := s.electionTime()
	transfer := at + election/16
	s.addBurst(transfer, election/3)
	if s.OneIn(2) {
		for id := range protocols.NodeID(s.servers()) {
			link := spec.Cut{Shape: spec.ShapePairs, Pairs: []spec.TargetPair{{From: spec.Target{Node: id + 1}, To: currentLeader}}}
			from := max(at, transfer-s.LogUniform(100*time.Microsecond, election/16))
			s.addInPeriod(spec.Entry{At: from, Action: spec.Hold{Links: link, For: s.Between(election/8, election/3)}})
		}
	} else {
		s.addInPeriod(spec.Entry{
			At: transfer, On: &spec.Event{Fsync: spec.AnyName, Count: 1 + s.Below(3)}, Within: election / 8,
			Action: spec.Partition{Cut: s.drawMinorityWith(currentLeader), For: s.Between(election/4, election/2)},
		})
	}
	s.addInPeriod(spec.Entry{At: transfer, Action: spec.Handover{To: spec.Target{Role: spec.Follower}}})
	return transfer + election/3
}

// drawInterruptedCommit cuts off a node that has just received a message of a transaction, for so long that both sides
// try to finish without the other. Further faults may hit the nodes that write to their disks meanwhile.
func (s *swarm) drawInterruptedCommit(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	length := s.Between(2*timeout, 4*timeout)
	s.addBurst(at, timeout)
	s.addInPeriod(spec.Entry{
		At: at, On: &spec.Event{Receive: spec.AnyName, Distinct: true, Count: 1 + s.Below(4)}, Within: timeout,
		Action: spec.Partition{Cut: s.drawCutAround(thatNode), For: length},
	})
	for range s.Below(3) {
		s.addFaultAfter(&spec.Event{Fsync: spec.AnyName, Count: 1 + s.Below(4)}, at+timeout, length)
	}
	return at + timeout + length
}

// drawInterruptedChange changes the voters, down to a single one, and often injects a fault while the
// change is being written.
func (s *swarm) drawInterruptedChange(at time.Duration) time.Duration {
	election, change := s.electionTime(), s.drawMembershipChange()
	if s.OneIn(2) {
		change = s.drawMembers(1 + s.Below(s.servers()))
	}
	s.addInPeriod(spec.Entry{At: at, Action: change})
	for range s.Below(3) {
		s.addFaultAfter(&spec.Event{Fsync: spec.AnyName, Count: 1 + s.Below(12)}, at, election/2)
	}
	return at + s.Between(0, election/2)
}

// drawMembershipChurn requests a rapid sequence of changes to arbitrary sets of voters, and interrupts many of them.
func (s *swarm) drawMembershipChurn(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	for range 1 + s.Below(8) {
		s.addInPeriod(spec.Entry{At: at, Action: s.drawMembers(s.Pick(1, 2, 3, 3, 3, 4, 5))})
		length := s.Between(timeout/4, 4*timeout)
		for range s.Pick(0, 1, 1, 1, 2) {
			s.interruptChange(at+s.LogUniform(timeout/100, timeout), length)
		}
		if s.OneIn(2) {
			length = s.Between(timeout/8, timeout)
		}
		at += length
	}
	return at
}

// drawLateRequest holds the messages to the leader until the operator has repeated a change of the members at another
// node. The next change follows, and some messages arrive only after it.
func (s *swarm) drawLateRequest(at time.Duration) time.Duration {
	timeout := nemesis.OperatorTicks * s.run.Cluster.Tick
	for id := range protocols.NodeID(s.servers()) {
		link := spec.Cut{Shape: spec.ShapePairs, Pairs: []spec.TargetPair{{From: spec.Target{Node: id + 1}, To: currentLeader}}}
		length := []time.Duration{timeout * 21 / 20, s.Between(timeout*3/2, 2*timeout)}[s.Below(2)]
		s.addInPeriod(spec.Entry{At: at, Action: spec.Hold{Links: link, For: length}})
	}
	s.addInPeriod(spec.Entry{At: at, Action: s.drawMembershipChange()})
	s.addInPeriod(spec.Entry{At: at + s.Between(timeout*11/10, timeout*3/2), Action: s.drawMembershipChange()})
	return at + 2*timeout
}

// drawEarlyRequest causes an election, and sends an operator's request to the winner at once.
func (s *swarm) drawEarlyRequest(at time.Duration) time.Duration {
	election := s.electionTime()
	s.addOutage(currentLeader, at, s.Between(election/2, election))
	entry := spec.Entry{At: at, On: s.newLeaderEvent(), Within: election, Action: s.drawMembershipChange()}
	if s.OneIn(3) {
		entry.Action = spec.Handover{To: s.drawServer()}
	}
	s.addInPeriod(entry)
	return at + election
}

// interruptChange adds a fault of the given length at the leader or a random server.
func (s *swarm) interruptChange(at, length time.Duration) {
	node, timeout := s.drawServer(), s.failureTimeout()
	if s.OneIn(2) {
		node = currentLeader
	}
	entry := spec.Entry{At: at}
	switch kind := s.Below(5); {
	case kind < 2:
		entry.Action = spec.Partition{Cut: Isolate(node), For: length}
	case kind == 2:
		entry.Action = spec.Handover{To: node}
	case kind == 3:
		entry.Action = spec.DiskFault{Node: node, Slow: new(s.Between(timeout/8, 2*timeout)), For: length}
	case s.reserveDowntime(s.drawNode(), at, length):
		entry.Action = spec.Crash{Node: node, Keep: spec.KeepNone, For: length}
	}
	s.addInPeriod(entry)
}

// drawLateMessages cuts off the leader. When its links return, it first receives old messages, which it may
// take for proof that it still leads. It may also have been paused, so that it has not noticed the time that
// has passed. A stream duplicates nothing and loses its messages in a partition, so there they are only held.
func (s *swarm) drawLateMessages(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	copying, absence := s.Between(timeout/2, 2*timeout), s.Between(2*timeout, 5*timeout)
	add := func(at time.Duration, action spec.Action) {
		s.addInPeriod(spec.Entry{At: at, Within: time.Microsecond, Action: action})
	}
	if s.run.Links.Kind == protocols.Datagram {
		add(at, spec.Hold{Links: Isolate(currentLeader), Copy: true, For: copying + absence + time.Microsecond})
		at += copying
		add(at, spec.Partition{Cut: Isolate(currentLeader), For: absence})
	} else {
		add(at, spec.Hold{Links: Isolate(currentLeader), For: absence})
	}
	if s.OneIn(2) && s.reserveDowntime(s.drawNode(), at, absence) {
		add(at, spec.Pause{Node: currentLeader, For: absence})
	}
	return at + absence
}

// drawShortTerms cuts off one leader after another, most of them soon after their election. Each keeps entries of its
// own term that few others have, as in figure 8 of the Raft paper.
func (s *swarm) drawShortTerms(at time.Duration) time.Duration {
	election := s.electionTime()
	length := s.Between(election/2, 3*election/2)
	s.addInPeriod(spec.Entry{At: at, Action: spec.Partition{Cut: s.drawMinorityWith(currentLeader), For: length}})
	for i := range 1 + s.Below(3) {
		entry := spec.Entry{At: at, On: &spec.Event{Note: s.leaderNote(), Count: 1 + i}, Within: time.Duration(1+i) * election}
		entry.Action = spec.Partition{Cut: s.drawMinorityWith(thatNode), For: s.Between(election/2, 2*election)}
		s.addInPeriod(entry)
		length += election / 2
	}
	return at + length
}

// drawUnreliableLinks makes all links lose messages and delay some for up to three elections, while other patterns go on.
// Nodes then get requests and replies that later ones have overtaken.
func (s *swarm) drawUnreliableLinks(at time.Duration) time.Duration {
	election := s.electionTime()
	change := spec.ConditionsChange{Loss: new(network.Probability(s.Below(20) * percent))}
	change.Reorder.Chance = new(network.Probability((10 + s.Below(70)) * percent))
	longest := s.LogUniform(election/8, 3*election)
	change.Reorder.Delay = new(network.UniformDelay(0, longest))
	if length := min(s.Between(election, 3*election), s.until-at-longest); length > 0 {
		s.addInPeriod(spec.Entry{At: at, Action: spec.LinksChange{Change: change, For: length}})
	}
	return at + s.Between(0, election)
}

// drawReelection holds some replies to the leader, while a follower that has been cut off returns and forces an election.
// The same node often wins it, and then gets the replies from its earlier term.
func (s *swarm) drawReelection(at time.Duration) time.Duration {
	election := s.electionTime()
	absence := s.Between(2*election/3, election)
	s.addInPeriod(spec.Entry{At: at, Action: spec.Partition{Cut: Isolate(spec.Target{Role: spec.Follower}), For: absence}})
	_, incoming := s.linksOf(currentLeader)
	hold := spec.Hold{Links: spec.Cut{Shape: spec.ShapePairs, Pairs: incoming}, First: 1 + s.Below(3), For: 3 * election / 2, Until: &spec.Event{Note: s.leaderNote()}}
	s.addInPeriod(spec.Entry{At: at + absence - election/3, Action: hold})
	return at + absence + election/2
}

// drawLateVotes cuts off the leader, and holds all messages to another node, which therefore stands for election again and
// again. Only its first requests arrive, and it gets their replies in a later term. The others have often committed
// entries by then, which it overwrites if it counts those votes.
func (s *swarm) drawLateVotes(at time.Duration) time.Duration {
	timeout, node := s.failureTimeout(), s.drawServer()
	outgoing, incoming := s.linksOf(node)
	heard, unheard := s.Between(3*timeout/2, 2*timeout), s.Between(timeout, 2*timeout)
	leaderless := heard + unheard
	if !s.OneIn(3) {
		leaderless = heard
		unheard += 3 * timeout
	}
	s.addInPeriod(spec.Entry{At: at, Action: spec.Partition{Cut: Isolate(currentLeader), For: leaderless}})
	s.addInPeriod(spec.Entry{At: at, Action: spec.Hold{Links: spec.Cut{Shape: spec.ShapePairs, Pairs: incoming}, For: heard + unheard}})
	s.addInPeriod(spec.Entry{At: at + heard, Action: spec.Partition{Shape: spec.ShapePairs, Pairs: outgoing, For: unheard}})
	return at + heard + unheard + 2*timeout
}

// drawSplitElection causes an election in which two sides reach only one common voter. When one side has won, the voter
// restarts, and the winner is cut off until the other side has asked. If the voter has forgotten its vote, both sides then lead.
func (s *swarm) drawSplitElection(at time.Duration) time.Duration {
	timeout, voter := s.failureTimeout(), s.drawServer()
	length, downtime := s.Between(5*timeout, 7*timeout), s.Between(timeout/100, timeout/10)
	if !s.reserveDowntime(voter.Node, at, 3*timeout) { // The voter also stands in for the leader, which is not known yet.
		return at
	}
	s.addInPeriod(spec.Entry{At: at, Within: time.Microsecond, Action: spec.Crash{Node: currentLeader, Keep: spec.KeepAll, For: downtime}})
	at += timeout / 10 // The last entries of the old leader have arrived by then, so that either side can win.
	s.addInPeriod(spec.Entry{At: at, Action: spec.Partition{Cut: spec.Cut{Shape: spec.ShapeBridge, Node: voter}, For: length}})
	for _, action := range []spec.Action{
		spec.Partition{Cut: Isolate(thatNode), For: s.Between(timeout, 3*timeout/2)},
		spec.Crash{Node: voter, Keep: spec.KeepNone, For: downtime},
	} {
		s.addInPeriod(spec.Entry{At: at, On: &spec.Event{Note: s.leaderNote()}, Within: 5 * timeout / 2, Action: action})
	}
	return at + length + timeout
}

// drawLateAfterRestart lets a node fall behind, catch up and crash. Right after its restart it gets all messages of that time again.
func (s *swarm) drawLateAfterRestart(at time.Duration) time.Duration {
	timeout, node := s.failureTimeout(), s.drawServer()
	absence, downtime := s.Between(timeout/2, 2*timeout), s.Between(timeout/100, timeout/4)
	crashAt := at + absence + s.Between(timeout/2, 2*timeout)
	if s.reserveDowntime(node.Node, crashAt, downtime) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Partition{Cut: Isolate(node), For: absence}})
		s.addInPeriod(spec.Entry{At: crashAt, Action: spec.Crash{Node: node, Keep: s.drawKeep(), For: downtime}})
		from := at + absence + s.Between(0, timeout/8)
		s.addInPeriod(spec.Entry{At: from, Action: spec.Hold{Links: Isolate(node), Copy: true, For: crashAt + downtime + time.Microsecond - from}})
	}
	return crashAt + downtime
}

// drawLostWrites tests whether a node acts on writes that are not durable yet. The disk of one voter
// stalls, usually during an election, and the node then crashes and loses all that it has written
// meanwhile. It reaches one bare majority before the crash and another one afterwards, so no other node
// can remind it of what it has promised.
func (s *swarm) drawLostWrites(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	stall, aftermath := s.Between(timeout, 3*timeout), s.Between(2*timeout, 4*timeout)
	voters := spec.Targets(s.shuffleVoters())
	node, minority := voters[0], (len(voters)-1)/2
	s.addInPeriod(spec.Entry{At: at, Action: spec.DiskFault{Node: node, Hung: true, For: stall}})
	if downtime := s.Between(timeout/100, timeout/4); !s.OneIn(4) && s.reserveDowntime(s.drawNode(), at, downtime) {
		s.addInPeriod(spec.Entry{At: at, Within: time.Microsecond, Action: spec.Crash{Node: currentLeader, Keep: spec.KeepAll, For: downtime}})
	}
	before := spec.Partition{Cut: Isolate(voters[1 : 1+minority]...), For: stall}
	if s.OneIn(2) { // All voters then take part in the election, but only some hear from its winner.
		before.For = min(stall, s.Between(timeout/2, 2*timeout))
		s.addInPeriod(spec.Entry{At: at, On: s.newLeaderEvent(), Within: stall, Action: before})
	} else {
		s.addInPeriod(spec.Entry{At: at, Action: before})
	}
	crashAt := at + stall - time.Microsecond
	if downtime := s.Between(timeout/100, timeout/4); s.reserveDowntime(node.Node, crashAt, downtime) {
		s.addInPeriod(spec.Entry{At: crashAt, Action: spec.Crash{Node: node, Keep: spec.KeepNone, Power: true, For: downtime}})
	}
	s.addInPeriod(spec.Entry{At: crashAt, Action: spec.Partition{Cut: Isolate(voters[len(voters)-minority:]...), For: aftermath}})
	return at + stall + aftermath
}

// drawRollingReplacement gives one server after another an empty disk, usually slowly enough for each to be repaired.
// It may first make the last of them the leader, whose knowledge of all other disks then becomes outdated.
func (s *swarm) drawRollingReplacement(at time.Duration) time.Duration {
	timeout, order := s.failureTimeout(), s.shuffleServers()
	if s.OneIn(2) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: spec.Target{Node: order[len(order)-1]}}})
		at += timeout
	}
	for _, id := range order {
		node, downtime := spec.Target{Node: id}, s.Between(timeout/10, timeout)
		if at+downtime+timeout >= s.until || !s.reserveDowntime(id, at, downtime) {
			break
		}
		s.add(at, spec.DiskFault{Node: node, Lost: true, IfRecoverable: true})
		s.add(at+downtime, spec.Restart{Node: node})
		at += downtime + s.Between(timeout, 4*timeout)
	}
	return at
}

// DamagedLog names the pattern of drawDamagedLog.
const DamagedLog = "damaged-log"

// drawDamagedLog damages the disk of a voter that is needed, because a minority is cut off. No leader can then bring it up to
// date, so it must fetch what it has lost from its peers. Usually it has led and has the longest log, so no other node can lead.
func (s *swarm) drawDamagedLog(at time.Duration) time.Duration {
	timeout := s.failureTimeout()
	voters := spec.Targets(s.shuffleVoters())
	node, minority := voters[0], voters[1:1+(len(voters)-1)/2]
	cutAt := at + s.Between(timeout/2, timeout)
	crashAt := cutAt + s.Between(timeout/8, timeout/2)
	downtime, end := s.Between(timeout/100, timeout/4), crashAt+s.Between(timeout, 3*timeout)
	if end >= s.until || !s.reserveDowntime(node.Node, crashAt, downtime) {
		return end
	}
	s.addBurst(at, crashAt-at)
	s.add(cutAt, spec.Partition{Cut: Isolate(minority...), For: end - cutAt})
	if !s.OneIn(4) {
		s.addInPeriod(spec.Entry{At: at, Action: spec.Handover{To: node}})
		s.add(cutAt, spec.Partition{Cut: Isolate(node), For: crashAt - cutAt})
	}
	rot := spec.Rot{Records: 1 + s.Below(3)}
	if s.OneIn(4) {
		rot = spec.Rot{Part: spec.RotSnapshot}
	}
	s.add(crashAt, spec.DiskFault{Node: node, Rot: rot, IfRecoverable: true})
	s.add(crashAt, spec.Crash{Node: node, Keep: spec.KeepAll, For: downtime})
	return end
}

// newLeaderEvent returns the earliest event that shows that a node has won an election. A node may report
// protocols.Leading only once its term is durable, which a stalled disk prevents.
func (s *swarm) newLeaderEvent() *spec.Event {
	if s.protocol.HasLeader() && slices.Contains(s.protocol.Notes(), protocols.Role) && s.OneIn(2) {
		return &spec.Event{Note: string(protocols.Role), Text: "leader"}
	}
	return &spec.Event{Note: s.leaderNote()}
}

// addOutage cuts off, crashes or pauses a node, as far as the scenario allows that.
func (s *swarm) addOutage(node spec.Target, at, length time.Duration) {
	entry := spec.Entry{At: at}
	switch {
	case s.allows(sim.FaultPartition) && !s.OneIn(3):
		entry.Action = spec.Partition{Cut: s.drawMinorityWith(node), For: length}
	case !s.reserveDowntime(s.drawNode(), at, length): // Any node stands in for one that is not known yet.
		return // Too many nodes would be down.
	case s.allows(sim.FaultPause) && s.OneIn(3):
		entry.Action = spec.Pause{Node: node, For: length}
	case s.allows(sim.FaultCrash):
		entry.Action = spec.Crash{Node: node, Keep: s.drawKeep(), For: length}
	}
	s.addInPeriod(entry)
}

// drawMinorityWith returns the cut that separates a node, alone or with a random other, from the rest.
func (s *swarm) drawMinorityWith(node spec.Target) spec.Cut {
	group := []spec.Target{node}
	if other := (spec.Target{Node: s.drawNode()}); s.nodes > 3 && other != node && s.OneIn(2) {
		group = append(group, other)
	}
	return Isolate(group...)
}

// Isolate returns the cut between the given nodes and all others.
func Isolate(nodes ...spec.Target) spec.Cut {
	return spec.Cut{Shape: spec.ShapeGroups, Groups: [][]spec.Target{nodes, {{Role: spec.Rest}}}}
}

// servers returns the number of nodes that are no applications. They have the lowest IDs.
func (s *swarm) servers() int { return s.nodes - s.protocol.Lab.Applications }

func (s *swarm) drawServer() spec.Target { return spec.Target{Node: s.toServer(s.drawNode())} }

// drawMembers returns a change to a random set of at most count servers.
func (s *swarm) drawMembers(count int) spec.Reconfigure {
	servers := s.shuffleServers()
	return spec.Reconfigure{Members: spec.Targets(servers[:min(count, len(servers))]), MinMembers: 1}
}

// addFaultAfter schedules a random fault for the node at which the event happens, if it happens
// between at and at+within.
func (s *swarm) addFaultAfter(event *spec.Event, at, within time.Duration) {
	entry, longest := spec.Entry{At: at, On: event, Within: within}, s.run.Swarm.Length.Max
	length := s.LogUniform(time.Millisecond, longest)
	if s.OneIn(2) {
		length = s.Between(longest/4, longest)
	}
	if s.allows(sim.FaultDisk) && s.OneIn(4) { // The others go on, perhaps in a later term, during one fsync.
		entry.Action = spec.DiskFault{Node: thatNode, Slow: new(s.Between(longest/8, longest)), For: length}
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
	if entry.On == nil && entry.Within == 0 && nemesis.NeedsLeader(entry.Action) {
		entry.Within = max(time.Millisecond, s.run.Swarm.Length.Min)
	}
	if entry.At+entry.Within+spec.LengthOf(entry.Action) < s.until {
		s.addEntry(entry)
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
