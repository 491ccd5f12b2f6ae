package sim

import (
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
)

// InjectFault starts or ends a fault now. Observers see it as a step. If a node panics while it
// restarts, the error is a *Failure.
func (s *Simulator) InjectFault(f Fault) (err error) {
	defer s.recoverPanic(&err)
	switch f.Kind {
	case CrashNode:
		if f.Power {
			s.cutPower(f.Node)
		}
		s.crash(f.Node, f.Keep, f.Torn)
	case RestartNode:
		// Faults that were waiting for an fsync of the previous incarnation are cancelled.
		s.nodes[f.Node-1].pendingCrashes = nil
		if disk := &s.World.machine(f.Node).Disk; disk.Failing {
			disk.Failing = false
			s.externalChanges = append(s.externalChanges, ExternalChange{After: s.Steps, FailureCancelled: f.Node})
		}
		s.choose(Choice{Kind: Restart, Node: f.Node})
	case PauseNode:
		s.choose(Choice{Kind: Pause, Node: f.Node})
	case ResumeNode:
		s.choose(Choice{Kind: Resume, Node: f.Node})
		s.requeueDeferred(f.Node)
	case BreakStream:
		for _, pair := range f.Pairs {
			s.choose(Choice{Kind: Break, Node: pair.From, Peer: pair.To})
		}
	default:
		s.injectFault(f)
	}
	return s.auditor.failure
}

// injectFault applies a fault that has no corresponding Choice.
func (s *Simulator) injectFault(f Fault) {
	switch f.Kind {
	case CrashAtSync:
		host := &s.nodes[f.Node-1]
		host.pendingCrashes = append(host.pendingCrashes, pendingCrash{fault: f, left: f.Count})
	case SlowNode:
		s.nodes[f.Node-1].slow = f.By
	case SlowDisk:
		s.nodes[f.Node-1].diskSlow = f.By
	case HangDisk:
		if disk := &s.World.machine(f.Node).Disk; disk.Hung && !f.On && disk.Syncing > 0 {
			s.scheduleSync(f.Node)
		}
	case SetLinks:
		s.setLinks(f.Pairs, f.Conditions)
	case DriftClock:
		s.rescheduleTimers(f.Node, f.Drift)
	}
	s.step.Number, s.step.Time = s.Steps+1, s.World.Now
	s.World.injectFault(&f, &s.step)
	s.finish()
	if f.Kind == HealLinks || f.Kind == CutLinks { // A partition replaces one with the same name, which may heal links.
		s.resumeStreams()
	}
}

func (s *Simulator) setLinks(pairs []network.Pair, c network.Conditions) {
	for i := range s.links {
		pair := network.Pair{From: protocols.NodeID(i/len(s.nodes) + 1), To: protocols.NodeID(i%len(s.nodes) + 1)}
		if pair.From != pair.To && (pairs == nil || slices.Contains(pairs, pair)) {
			s.link(pair.From, pair.To).conditions = c
			s.retransmit(pair.From, pair.To)
		}
	}
}

// Conditions returns the current conditions of the link from one node to another.
func (s *Simulator) Conditions(from, to protocols.NodeID) network.Conditions {
	return s.link(from, to).conditions
}

// crash stops a node. The first keep unsynced writes reach the disk. If keep is negative or too
// large, all of them do, and so does a snapshot in progress. If that snapshot is the only write and
// keep is 0, it is lost.
func (s *Simulator) crash(node protocols.NodeID, keep int, torn bool) {
	disk := &s.World.machine(node).Disk
	unsynced := disk.Unsynced()
	c := Choice{Kind: Crash, Node: node, Keep: uint32(unsynced)}
	switch {
	case keep < 0 || keep > unsynced:
	case unsynced > 0:
		c.Keep = uint32(keep)
		c = s.drawSnapshotLoss(c)
	case disk.Saving != nil:
		c.ID = SnapshotLost
	}
	if torn && int(c.Keep) < unsynced {
		c.ID += Torn
	}
	s.choose(c)
}

// drawSnapshotLoss decides at random whether a crash loses the snapshot in progress, if there is
// one, and returns the choice with that flag.
func (s *Simulator) drawSnapshotLoss(c Choice) Choice {
	if s.World.machine(c.Node).Disk.SavesSnapshot(int(c.Keep)) {
		c.ID += SnapshotLost * network.Below(&s.nodes[c.Node-1].disk, 2)
	}
	return c
}

// requeueDeferred schedules the events that became due while a node was paused. It is called when
// the node resumes or crashes.
func (s *Simulator) requeueDeferred(node protocols.NodeID) {
	host := &s.nodes[node-1]
	for _, d := range host.deferred {
		s.schedule(s.World.Now, d.choice)
	}
	host.deferred = nil
}

// triggerCrashAtSync crashes a node if a CrashAtSync fault is waiting for the fsync that c
// completes, and reports whether it did. The crash comes just before the fsync completes, or just
// after and before the node is told.
func (s *Simulator) triggerCrashAtSync(c Choice) bool {
	machine, host := s.World.machine(c.Node), &s.nodes[c.Node-1]
	if len(host.pendingCrashes) == 0 || !machine.Up || machine.Disk.Syncing == 0 {
		return false
	}
	for i := range host.pendingCrashes {
		host.pendingCrashes[i].left--
	}
	at := slices.IndexFunc(host.pendingCrashes, func(t pendingCrash) bool { return t.left == 0 })
	if at < 0 {
		return false
	}
	f := host.pendingCrashes[at].fault
	host.pendingCrashes = slices.DeleteFunc(host.pendingCrashes, func(t pendingCrash) bool { return t.left == 0 })
	keep := f.Keep
	if !f.Before && keep >= 0 {
		keep = max(keep, machine.Disk.WritesInSync())
	}
	if f.Power {
		s.cutPower(c.Node)
	}
	s.crash(c.Node, keep, f.Torn)
	return true
}

// syncOutcome turns the completion of an fsync into a FailSync if the disk is full or failing. A
// random prefix of the writes then reaches the disk.
func (s *Simulator) syncOutcome(c Choice) Choice {
	machine := s.World.machine(c.Node)
	if !machine.Up || machine.Disk.Syncing == 0 || !(machine.Disk.Full || machine.Disk.Failing) {
		return c
	}
	host := &s.nodes[c.Node-1]
	c.Kind, c.ID = FailSync, 0
	c.Keep = uint32(network.Below(&host.disk, uint64(machine.Disk.Unsynced())+1))
	return s.drawSnapshotLoss(c)
}
