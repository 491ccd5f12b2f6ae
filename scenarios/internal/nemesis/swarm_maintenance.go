package nemesis

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
)

// This file covers what operators do in a swarm, and how a long swarm is divided. A swarm that runs
// for minutes with the same few kinds of fault at one pace learns little after the first minute,
// and may lose only one disk in total. So it is split into parts: each draws its faults afresh, and
// in each an operator does every job once. Between parts everything is healthy for a while, so that
// a node whose disk was replaced regains its vote before another disk is replaced.

// partLeast is the minimum length of a part.
const partLeast = 30 * time.Second

// drawParts draws the faults of a simulated run.
func (s *swarm) drawParts() {
	w := s.run.Swarm
	from, parts := w.From, s.parts()
	if s.wide && s.run.Program == nil { // a program may rely on a quiet start
		from = 0
	}
	for i, until := range parts {
		s.until = until
		if i+1 < len(parts) {
			s.until -= s.rest()
		}
		s.part(from, len(parts) > 1)
		if i+1 < len(parts) {
			s.repair(s.until)
			from = until
		}
	}
}

// parts returns when each part of the swarm ends.
func (s *swarm) parts() (ends []time.Duration) {
	w := s.run.Swarm
	count := max(1, (w.Until-w.From)/partLeast)
	for i := range count {
		ends = append(ends, w.From+(w.Until-w.From)*(i+1)/count)
	}
	return ends
}

// rest returns how long everything stays healthy between two parts.
func (s *swarm) rest() time.Duration {
	const usual = 5 * time.Second
	if s.run.Liveness > 0 {
		return min(s.run.Liveness, usual)
	}
	return usual
}

// repair ends all ongoing faults. A node that does not know what it promised stays down
// until an operator gives it another disk.
func (s *swarm) repair(at time.Duration) {
	s.add(at, spec.Heal{All: true})
	for _, id := range s.halted {
		s.add(at, spec.DiskFault{Node: spec.Target{Node: id}, Lost: true, IfRecoverable: true})
	}
	for id := range protocols.NodeID(s.nodes) {
		s.add(at, spec.Restart{Node: spec.Target{Node: id + 1}})
	}
	s.rotted, s.gone, s.halted = false, false, nil
	clear(s.busy)
}

// job schedules an operator action with a start and a duration. It reports false if that is
// not possible now.
type job func(at, lasts time.Duration) bool

// jobs returns the operator's jobs in a part, limited to the faults that the scenario
// allows. The older copy comes first, then the rolling restart: both need all nodes.
func (s *swarm) jobs() (all []job) {
	if s.allows(spec.FaultDisk) && s.spares(s.rotten) {
		all = append(all, func(at, lasts time.Duration) bool {
			return at > time.Second && s.replace(at, lasts, s.span(time.Millisecond, at))
		})
	}
	if s.allows(spec.FaultCrash) {
		all = append(all, s.restartAll)
	}
	if s.allows(spec.FaultCrash) && s.protocol.SupportsReconfigure {
		all = append(all, func(at, _ time.Duration) bool {
			s.add(at, spec.Handover{To: spec.Target{Role: spec.Follower}})
			return true
		})
	}
	if s.allows(spec.FaultMembership) {
		all = append(all, func(at, _ time.Duration) bool {
			change := s.membership()
			change.Remove, change.Add = []spec.Target{{Role: spec.AnyNode}}, []spec.Target{{Role: spec.Spare}}
			s.add(at, change)
			return true
		})
	}
	if s.allows(spec.FaultDisk) && s.spares(s.rotten) {
		all = append(all, func(at, lasts time.Duration) bool { return s.replace(at, lasts, 0) })
	}
	if s.allows(spec.FaultDisk) && s.run.Swarm.MaxDown > 1 {
		all = append(all, func(at, lasts time.Duration) bool {
			a, b := s.server(s.node()), s.server(s.node())
			free := a != b && s.take(a, at, lasts) && s.take(b, at, lasts)
			if free {
				s.exchange(a, b, at, lasts)
			}
			return free
		})
	}
	return all
}

// replace replaces a node's disk with an empty one or an older copy.
func (s *swarm) replace(at, lasts, older time.Duration) bool {
	if !s.take(s.rotten, at, lasts) {
		return false
	}
	s.rotted = s.rotted || !s.repairs(s.rotten)
	node := spec.Target{Node: s.rotten}
	s.add(at, spec.DiskFault{Node: node, Lost: older == 0, Older: older})
	s.add(at+lasts, spec.Restart{Node: node})
	return true
}

// restartAll restarts all nodes, one after the other, as soon as all are up.
func (s *swarm) restartAll(at, lasts time.Duration) bool {
	begin, turn := max(at, slices.Max(s.busy)+time.Millisecond), min(lasts, time.Second)
	end := begin + time.Duration(s.nodes)*turn
	if s.run.Swarm.MaxDown == 0 || end >= s.until {
		return false
	}
	for i, id := range s.shuffled() {
		node, down := spec.Target{Node: id}, begin+time.Duration(i)*turn
		s.add(down, spec.Crash{Node: node, Keep: spec.KeepAll})
		s.add(down+turn/2, spec.Restart{Node: node})
		s.busy[id-1] = end // nothing else stops a node meanwhile
	}
	return true
}

// exchange swaps the disks of two nodes that are down. Neither starts with the wrong disk,
// so the operator notices and swaps them back.
func (s *swarm) exchange(a, b protocols.NodeID, at, lasts time.Duration) {
	node, other := spec.Target{Node: a}, spec.Target{Node: b}
	for _, at := range []time.Duration{at, at + lasts/2} {
		s.add(at, spec.DiskFault{Node: node, Exchanged: other})
		s.add(at+lasts/2, spec.Restart{Node: node})
		s.add(at+lasts/2, spec.Restart{Node: other})
	}
}

// membership draws a membership change: one member joins or leaves, or up to two are replaced. It
// never asks for fewer than three, unless there are fewer to begin with: losses in the smallest
// cluster are by design.
func (s *swarm) membership() spec.Reconfigure {
	change := spec.Reconfigure{MinMembers: min(3, len(s.run.Cluster.Voters()))}
	out := []spec.Role{spec.Leader, spec.Follower, spec.AnyNode}[s.below(3)]
	kind := s.below(4) // a replacement is drawn twice as often
	if kind != 0 {
		change.Remove = []spec.Target{{Role: out}}
	}
	if kind != 1 {
		change.Add = []spec.Target{{Role: spec.Spare}}
	}
	if kind > 1 && s.sometimes(2) { // the old and the new members have majorities with nothing in common
		change.Remove = append(change.Remove, spec.Target{Role: spec.AnyNode})
		change.Add = append(change.Add, change.Add[0])
	}
	return change
}

// edit restarts a node with another configuration: a newer version, fewer peers, a tick from half
// the cluster's to twice that, other values for parameters that the run leaves open. If the node
// refuses to start, or lacks peers, the operator notices and restores its configuration. Ticks change
// only if the scenario asks for edits, because its time limits depend on them; parameters do not
// change if applications rely on them.
func (s *swarm) edit(node spec.Target, at, lasts time.Duration) {
	if !s.take(node.Node, at, lasts) {
		return
	}
	tick, tunes := s.run.Cluster.Tick, s.protocol.Lab.Applications == 0
	edit := spec.Edit{Node: node, Newer: s.below(2) == 0}
	if s.allows(spec.FaultPartition) && s.below(3) == 0 {
		edit.Peers = known(s.shuffled()[:1+s.below(s.nodes)])
	}
	if s.below(2) == 0 && s.allows(spec.FaultEdit) {
		edit.Tick = s.between(tick/2, 2*tick)
	}
	edited := map[string]string{}
	maps.Copy(edited, s.run.Parameters)
	for _, p := range s.protocol.Parameters {
		if _, set := edited[p.Name]; tunes && !set && len(p.SwarmValues) > 0 && s.below(3) == 0 {
			if edit.Parameters == nil {
				edit.Parameters = map[string]string{}
			}
			edit.Parameters[p.Name] = p.SwarmValues[s.below(len(p.SwarmValues))]
		}
	}
	maps.Copy(edited, edit.Parameters)
	s.add(at, edit)
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll})
	s.add(at+lasts/2, spec.Restart{Node: node})
	if edit.Peers != nil || s.protocol.FixedSettings(cmp.Or(edit.Tick, tick), edited) != s.protocol.FixedSettings(tick, s.run.Parameters) {
		s.add(at+lasts, spec.Edit{Node: node})
		s.add(at+lasts, spec.Restart{Node: node})
	}
}
