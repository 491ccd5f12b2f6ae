package sim

import (
	"slices"

	"quorumlab/network"
	"quorumlab/protocols"
)

// InjectFault starts or ends a fault now. An observer sees it as a step. A node that panics
// while booting causes an error of type *Failure.
func (s *Simulator) InjectFault(f Fault) (err error) {
	defer s.rescue(&err)
	switch f.Kind {
	case CrashNode:
		if f.Power {
			s.cutPower(f.Node)
		}
		s.crash(f.Node, f.Keep, f.Torn)
	case RestartNode:
		// What waited for a force of this life that never came is called off.
		s.nodes[f.Node-1].traps = nil
		if disk := &s.World.cell(f.Node).Disk; disk.Failing {
			disk.Failing = false
			s.unseen = append(s.unseen, Unseen{After: s.Steps, CalledOff: f.Node})
		}
		s.choose(Choice{Kind: Restart, Node: f.Node})
	case PauseNode:
		s.choose(Choice{Kind: Pause, Node: f.Node})
	case ResumeNode:
		s.choose(Choice{Kind: Resume, Node: f.Node})
		s.undefer(f.Node)
	case BreakStream:
		for _, pair := range f.Pairs {
			s.choose(Choice{Kind: Break, Node: pair.From, Peer: pair.To})
		}
	default:
		s.injectFault(f)
	}
	return s.auditor.failure
}

// injectFault applies the faults that are not choices of the world.
func (s *Simulator) injectFault(f Fault) {
	switch f.Kind {
	case CrashAtSync:
		host := &s.nodes[f.Node-1]
		host.traps = append(host.traps, trap{fault: f, left: f.Count})
	case SlowNode:
		s.nodes[f.Node-1].slow = f.By
	case SlowDisk:
		s.nodes[f.Node-1].diskSlow = f.By
	case HangDisk:
		if disk := &s.World.cell(f.Node).Disk; disk.Hung && !f.On && disk.Syncing > 0 {
			s.scheduleSync(f.Node)
		}
	case SetLinks:
		s.setLinks(f.Pairs, f.Conditions)
	case DriftClock:
		s.redraw(f.Node, f.Drift)
	}
	s.step.Number, s.step.Time = s.Steps+1, s.World.Now
	s.World.injectFault(&f, &s.step)
	s.finish()
	if f.Kind == HealLinks || f.Kind == CutLinks { // a cut replaces one of its name
		s.resume()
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

// Conditions returns an ordered pair's current conditions.
func (s *Simulator) Conditions(from, to protocols.NodeID) network.Conditions {
	return s.link(from, to).conditions
}

// crash stops a node; keep of its unforced writes reach the disk, or all if keep is
// negative or too large. Keeping all includes a redundant snapshot being written; if that
// is the only write, keeping none excludes it.
func (s *Simulator) crash(node protocols.NodeID, keep int, torn bool) {
	disk := &s.World.cell(node).Disk
	unforced := disk.Unforced()
	c := Choice{Kind: Crash, Node: node, Keep: uint32(unforced)}
	switch {
	case keep < 0 || keep > unforced:
	case unforced > 0:
		c.Keep = uint32(keep)
		c = s.unsaved(c)
	case disk.Saving != nil:
		c.ID = Unsaved
	}
	if torn && int(c.Keep) < unforced {
		c.ID += Torn
	}
	s.choose(c)
}

// unsaved draws whether a crash loses the snapshot that is being written, if one is.
func (s *Simulator) unsaved(c Choice) Choice {
	if s.World.cell(c.Node).Disk.Saves(int(c.Keep)) {
		c.ID += Unsaved * network.Below(&s.nodes[c.Node-1].disk, 2)
	}
	return c
}

// undefer requeues what arrived while a node was paused, now that it has resumed or gone
// down; if it is down, datagrams are lost and requests refused.
func (s *Simulator) undefer(node protocols.NodeID) {
	host := &s.nodes[node-1]
	for _, d := range host.deferred {
		s.schedule(s.World.Now, d.choice)
	}
	host.deferred = nil
}

// springTrap crashes the node if a trap is set for this fsync boundary: before
// the force completes, or right after, when the node does not know of it yet.
func (s *Simulator) springTrap(c Choice) bool {
	cell, host := s.World.cell(c.Node), &s.nodes[c.Node-1]
	if len(host.traps) == 0 || !cell.Up || cell.Disk.Syncing == 0 {
		return false
	}
	for i := range host.traps {
		host.traps[i].left--
	}
	at := slices.IndexFunc(host.traps, func(t trap) bool { return t.left == 0 })
	if at < 0 {
		return false
	}
	f := host.traps[at].fault
	host.traps = slices.DeleteFunc(host.traps, func(t trap) bool { return t.left == 0 })
	keep := f.Keep
	if !f.Before && keep >= 0 {
		keep = max(keep, cell.Disk.Forced())
	}
	if f.Power {
		s.cutPower(c.Node)
	}
	s.crash(c.Node, keep, f.Torn)
	return true
}

// forceOutcome turns the end of a force into an error if the disk is full or failing. What
// such a force left on the disk is random: nobody may rely on it.
func (s *Simulator) forceOutcome(c Choice) Choice {
	cell := s.World.cell(c.Node)
	if !cell.Up || cell.Disk.Syncing == 0 || !(cell.Disk.Full || cell.Disk.Failing) {
		return c
	}
	host := &s.nodes[c.Node-1]
	c.Kind, c.ID = FailSync, 0
	c.Keep = uint32(network.Below(&host.disk, uint64(cell.Disk.Unforced())+1))
	return s.unsaved(c)
}
