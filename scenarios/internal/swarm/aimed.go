package swarm

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Most bugs need a fault at one node within a millisecond of some step of the protocol, which a
// random time and a random node almost never hit. The functions in this file aim faults at the
// leader, and at the node at which an event has just happened. They know nothing about a protocol's
// messages: they wait for the nth different type of message or kind of note, so that a rare vote is
// as likely a target as a heartbeat.

// maxDistinct is the most different types of message or kinds of note that an aimed fault waits
// for. An election with the synchronization after it has about as many.
const maxDistinct = 12

// thatNode is the node at which the event that triggers a fault has happened.
var thatNode = spec.Target{Role: spec.ThatNode}

// drawAimedFault may add a fault that is aimed at the leader or at an event. It accompanies
// another fault, which starts at time at and lasts for duration. It begins to wait when that fault
// starts or ends, because the cluster then does something new.
func (s *swarm) drawAimedFault(at, duration time.Duration) {
	if s.Below(4) >= s.AimedQuarters {
		return
	}
	entry := spec.Entry{At: at, Within: s.run.Swarm.Length.Max}
	if s.Below(2) == 0 {
		entry.At += duration + time.Microsecond
	}
	length := s.LogUniform(time.Millisecond, s.run.Swarm.Length.Max)
	if s.Below(2) == 0 {
		length = s.Between(s.run.Swarm.Length.Min, s.run.Swarm.Length.Max)
	}
	if entry.Within = min(entry.Within, s.until-entry.At-length-time.Microsecond); entry.Within <= 0 {
		return
	}
	node := thatNode
	switch {
	case s.leaderNote() != "" && s.Below(4) == 0:
		node, entry.Within = spec.Target{Role: spec.Leader}, min(entry.Within, s.run.Swarm.Length.Min)
	case s.favoriteEvent != nil && s.Below(2) == 0:
		entry.On = new(*s.favoriteEvent)
	default:
		entry.On = s.drawEvent()
	}
	if s.favoriteEvent == nil {
		s.favoriteEvent = entry.On
	}
	if entry.Action = s.drawAimedAction(&entry, node, length); entry.Action != nil {
		s.addEntry(entry)
	}
}

// drawEvent returns a random event after which a fault is likely to expose a bug.
func (s *swarm) drawEvent() *spec.Event {
	// Small counts are more likely, because a large one is often not reached.
	count := 1 + s.Below(1+s.Below(maxDistinct))
	hasTypes := !s.can.IsOpaque
	switch kind := s.Below(12); {
	case kind < 2 && s.leaderNote() != "":
		return &spec.Event{Note: s.leaderNote()}
	case kind == 2 && slices.Contains(s.kinds, sim.FaultMembership) && slices.Contains(s.protocol.Notes(), protocols.MembershipChanged):
		return &spec.Event{Note: string(protocols.MembershipChanged), Count: 1 + s.Below(s.nodes)}
	case kind == 3 && hasTypes:
		return &spec.Event{Snapshot: spec.AnyName}
	case kind == 4:
		return &spec.Event{Fsync: spec.AnyName, Count: count}
	case kind < 8 && hasTypes:
		return &spec.Event{Note: spec.AnyName, Distinct: true, Count: (count + 1) / 2}
	case kind < 10:
		return &spec.Event{Receive: spec.AnyName, Distinct: hasTypes, Count: count}
	}
	return &spec.Event{Send: spec.AnyName, Distinct: hasTypes, Count: count}
}

// drawAimedAction returns a random fault of the given node and length for the entry, which says
// when it starts. It returns nil if the kind of fault that it has drawn cannot be aimed, or if too
// many nodes would be down.
func (s *swarm) drawAimedAction(entry *spec.Entry, node spec.Target, length time.Duration) spec.Action {
	// The affected node is not known yet, so any node stands in for it in the count of those down.
	mayStop := func() bool { return s.reserveDowntime(s.drawNode(), entry.At, entry.Within+length) }
	switch kind := s.Pick(s.kinds...); {
	case kind == sim.FaultCrash && mayStop():
		return spec.Crash{Node: node, Keep: s.drawKeep(), Torn: s.Below(2) == 0, Power: s.Below(2) == 0, For: length}
	case kind == sim.FaultPause && mayStop():
		return spec.Pause{Node: node, For: length}
	case kind == sim.FaultPartition && s.nodes > 1:
		return spec.Partition{Cut: s.drawCutAround(node), For: length}
	case kind == sim.FaultHold && s.nodes > 1:
		return s.drawHold(entry, node, length)
	case kind == sim.FaultDisk:
		return spec.DiskFault{Node: node, Slow: new(s.Between(10*time.Millisecond, 300*time.Millisecond)), For: length}
	case kind == sim.FaultMembership:
		return s.drawMembershipChange()
	case kind == sim.FaultHandover:
		return spec.Handover{To: s.drawServer()}
	}
	return nil
}

// drawCutAround returns random links around a node: all of its links, those that separate it and
// one other node from the rest, or some or all of its links in one direction.
func (s *swarm) drawCutAround(node spec.Target) spec.Cut {
	shape := s.Below(5)
	if shape < 2 {
		group := []spec.Target{node}
		if other := (spec.Target{Node: s.drawNode()}); shape == 1 && s.nodes > 3 && other != node {
			group = append(group, other)
		}
		return Isolate(group...)
	}
	peers := without(s.shuffleNodes(), node.Node)
	if s.Below(2) == 0 {
		peers = peers[:1+s.Below(len(peers))]
	}
	outgoing, incoming := linksBetween(node, peers)
	if shape == 2 {
		return spec.Cut{Shape: spec.ShapePairs, Pairs: incoming}
	}
	return spec.Cut{Shape: spec.ShapePairs, Pairs: outgoing}
}

// drawHoldAt schedules a hold of messages around a node, from time at on. In half of the cases the
// hold waits for a message, and applies only to its type.
func (s *swarm) drawHoldAt(node spec.Target, at, duration time.Duration) {
	if s.nodes < 2 {
		return
	}
	entry := spec.Entry{At: at}
	if within := min(s.run.Swarm.Length.Max, s.until-at-duration-time.Microsecond); within > 0 && !s.can.IsOpaque && s.Below(2) == 0 {
		entry.On, entry.Within = &spec.Event{Send: spec.AnyName, Distinct: true, Count: 1 + s.Below(1+s.Below(maxDistinct))}, within
		node = thatNode
	}
	entry.Action = s.drawHold(&entry, node, duration)
	s.addEntry(entry)
}

// drawHold returns a random hold of messages around a node, for the entry that says when it starts.
// The hold lasts for the given length, or else across later faults: for a longer time, or until
// the leader has changed or a node has restarted. It always ends before s.until.
func (s *swarm) drawHold(entry *spec.Entry, node spec.Target, length time.Duration) spec.Hold {
	h := spec.Hold{Links: s.drawCutAround(node), For: length}
	if entry.On != nil && entry.On.Send != "" && !s.can.IsOpaque && s.Below(4) != 0 {
		h.Only = spec.ThatType
		if h.Links.Shape == spec.ShapePairs && h.Links.Pairs[0].From != node { // The node is the sender.
			for i, pair := range h.Links.Pairs {
				h.Links.Pairs[i] = spec.TargetPair{From: pair.To, To: pair.From}
			}
		}
	}
	longest := max(length, s.until-entry.At-entry.Within-time.Microsecond)
	isDatagram := s.run.Links.Kind == protocols.Datagram
	// Unless the link keeps working, a long hold only leaves a node out for the rest of the run.
	if isDatagram && s.Below(3) != 0 {
		h.First = 1 << s.Below(6)
		h.Copy = s.Below(2) == 0 && (s.allows(sim.FaultLinks) || s.allows(sim.FaultHold))
	} else {
		longest = min(longest, 2*s.run.Swarm.Length.Max)
	}
	switch end := s.Below(4); {
	case end == 0 && s.leaderNote() != "":
		h.For, h.Until = longest, &spec.Event{Note: s.leaderNote(), Count: 1 + s.Below(2)}
	case end == 1 && slices.Contains(s.kinds, sim.FaultCrash):
		h.For, h.Until = longest, &spec.Event{Restart: spec.AnyName, Count: 1 + s.Below(2)}
	case end == 2 || h.First > 0:
		h.For = s.Between(length, longest)
	}
	return h
}

// holdAcross may hold messages around a node from shortly before a fault, such as a crash, a pause
// or a partition, until shortly after it. The fault starts at time at and lasts for duration. The
// node and its peers then receive messages from before the fault, when they have moved on.
func (s *swarm) holdAcross(node spec.Target, at, duration time.Duration) {
	if !slices.Contains(s.kinds, sim.FaultHold) || s.nodes < 2 || s.Below(3) != 0 {
		return
	}
	margin := max(time.Millisecond, s.run.Swarm.Length.Min)
	from, until := at-s.LogUniform(time.Millisecond, margin), at+duration+s.LogUniform(time.Millisecond, 4*margin)
	if from < s.from || until >= s.until {
		return
	}
	h := spec.Hold{Links: s.drawCutAround(node), For: until - from}
	if s.run.Links.Kind == protocols.Datagram && s.Below(2) == 0 {
		h.First = 1 << s.Below(6)
	}
	s.add(from, h)
}
