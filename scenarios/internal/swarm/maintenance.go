package swarm

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// A swarm that runs for minutes with the same kinds of fault at the same pace finds little after
// the first minute, and may lose only one disk in all. A long swarm is therefore split into phases.
// Each phase draws its own kinds of fault, and includes each of the operator's maintenance jobs
// once. Between two phases the cluster is healthy, so that a node with a new disk regains its vote
// before the next disk is replaced.

// minPhaseLength is the minimum length of the phases into which a long period of random faults is
// split. All faults are repaired between two phases.
const minPhaseLength = 30 * time.Second

// drawPhases generates the random faults of a simulated run. A long run is split into equal phases,
// between which all faults are repaired and the cluster recovers.
func (s *swarm) drawPhases() {
	settings := s.run.Swarm
	from, count := settings.From, max(1, (settings.Until-settings.From)/minPhaseLength)
	if s.ExploresExtremes && !s.can.NeedsQuietStart {
		from = 0
	}
	for i := range count {
		until := settings.From + (settings.Until-settings.From)*(i+1)/count
		s.until = until
		if i+1 < count {
			s.until -= s.recoveryTime()
		}
		s.drawPhase(from, count > 1)
		if i+1 < count {
			s.repairAll(s.until)
			from = until
		}
	}
}

// recoveryTime returns how long the cluster is left without faults between two periods of random
// faults.
func (s *swarm) recoveryTime() time.Duration {
	const usual = 5 * time.Second
	if s.run.Liveness > 0 {
		return min(s.run.Liveness, usual)
	}
	return usual
}

// repairAll adds to the random fault schedule that all partitions heal and all nodes restart at the
// given time. A node with corrupt metadata first gets an empty disk, because it cannot boot
// otherwise.
func (s *swarm) repairAll(at time.Duration) {
	s.add(at, spec.Heal{All: true})
	for _, id := range s.needNewDisk {
		s.add(at, spec.DiskFault{Node: spec.Target{Node: id}, Lost: true, IfRecoverable: true})
	}
	for id := range protocols.NodeID(s.nodes) {
		s.add(at, spec.Restart{Node: spec.Target{Node: id + 1}})
	}
	s.victimLostData, s.victimStaysDown, s.needNewDisk = false, false, nil
	clear(s.downUntil)
}

// maintenanceJob schedules a maintenance task, such as a rolling restart or a disk replacement,
// with the given start and duration. It reports false if the task is not possible at that time.
type maintenanceJob func(at, duration time.Duration) bool

// maintenanceJobs returns the operator's tasks, such as a rolling restart, that a randomized run
// may simulate, given the kinds of fault that the scenario allows. Restoring a disk from a backup
// and the rolling restart come first in the list, because they need all nodes to be up.
func (s *swarm) maintenanceJobs() (all []maintenanceJob) {
	if s.can.IsRemote {
		return s.remoteJobs()
	}
	if s.allows(sim.FaultDisk) && s.progressesWithout(s.victim) {
		all = append(all, func(at, duration time.Duration) bool {
			return at > time.Second && s.replaceDisk(at, duration, s.LogUniform(time.Millisecond, at))
		})
	}
	if s.allows(sim.FaultCrash) {
		all = append(all, s.restartAll)
	}
	if s.allows(sim.FaultCrash) && s.protocol.SupportsReconfigure {
		all = append(all, func(at, _ time.Duration) bool {
			s.add(at, spec.Handover{To: spec.Target{Role: spec.Follower}})
			return true
		})
	}
	if s.allows(sim.FaultMembership) {
		all = append(all, s.replaceMember)
	}
	if s.allows(sim.FaultDisk) && s.progressesWithout(s.victim) {
		all = append(all, func(at, duration time.Duration) bool { return s.replaceDisk(at, duration, 0) })
	}
	if s.allows(sim.FaultDisk) && s.run.Swarm.MaxDown > 1 {
		all = append(all, s.drawSwap)
	}
	return all
}

// replaceMember is the maintenanceJob that replaces any member by a spare node.
func (s *swarm) replaceMember(at, _ time.Duration) bool {
	change := s.drawMembershipChange()
	change.Remove, change.Add = []spec.Target{{Role: spec.AnyNode}}, []spec.Target{{Role: spec.Spare}}
	s.add(at, change)
	return true
}

// replaceDisk adds a disk replacement to the random fault schedule. It affects s.victim, the only
// node that is allowed to lose data. The node stops at the given time, and restarts after the given
// duration. Its new disk is a backup of the age backupAge, or is empty if backupAge is 0. The
// result is false if the node cannot be stopped at that time.
func (s *swarm) replaceDisk(at, duration, backupAge time.Duration) bool {
	if !s.reserveDowntime(s.victim, at, duration) {
		return false
	}
	s.victimLostData = s.victimLostData || !s.othersCanRepair(s.victim)
	node := spec.Target{Node: s.victim}
	s.add(at, spec.DiskFault{Node: node, Lost: backupAge == 0, Older: backupAge})
	s.add(at+duration, spec.Restart{Node: node})
	return true
}

// restartAll schedules a rolling restart of all nodes, in random order. The restart begins at time
// `at`, or later if some node is still down then. The turn of each node takes the given duration,
// but at most a second. restartAll schedules nothing and returns false if no node may be down, or
// if too little time for faults is left.
func (s *swarm) restartAll(at, duration time.Duration) bool {
	begin, turn := max(at, slices.Max(s.downUntil)+time.Millisecond), min(duration, time.Second)
	end := begin + time.Duration(s.nodes)*turn
	if s.run.Swarm.MaxDown == 0 || end >= s.until {
		return false
	}
	for i, id := range s.shuffleNodes() {
		node, down := spec.Target{Node: id}, begin+time.Duration(i)*turn
		s.add(down, spec.Crash{Node: node, Keep: spec.KeepAll})
		s.add(down+turn/2, spec.Restart{Node: node})
		s.downUntil[id-1] = end // No other fault may stop a node meanwhile.
	}
	return true
}

// drawSwap schedules a swap of the disks of two random servers, which are down from the given time
// for duration. It reports false if the two cannot be stopped at that time.
func (s *swarm) drawSwap(at, duration time.Duration) bool {
	a, b := s.toServer(s.drawNode()), s.toServer(s.drawNode())
	free := a != b && s.reserveDowntime(a, at, duration) && s.reserveDowntime(b, at, duration)
	if free {
		s.swapDisks(a, b, at, duration)
	}
	return free
}

// swapDisks schedules an operator's mistake: at the given time, nodes a and b get each other's
// disks. Both nodes then refuse to boot. Halfway through the given duration the disks are swapped
// back, and at its end the nodes restart.
func (s *swarm) swapDisks(a, b protocols.NodeID, at, duration time.Duration) {
	node, other := spec.Target{Node: a}, spec.Target{Node: b}
	for _, at := range []time.Duration{at, at + duration/2} {
		s.add(at, spec.DiskFault{Node: node, Exchanged: other})
		s.add(at+duration/2, spec.Restart{Node: node})
		s.add(at+duration/2, spec.Restart{Node: other})
	}
}

// drawMembershipChange returns a random membership change: one node joins, one leaves, or up to two
// are replaced. A cluster that began with at least three members never shrinks below three, because
// it could then not survive the failure of a node.
func (s *swarm) drawMembershipChange() spec.Reconfigure {
	change := spec.Reconfigure{MinMembers: min(3, len(s.run.Cluster.Voters()))}
	out := []spec.Role{spec.Leader, spec.Follower, spec.AnyNode}[s.Below(3)]
	kind := s.Below(4) // The values 2 and 3 both mean a replacement.
	if kind != 0 {
		change.Remove = []spec.Target{{Role: out}}
	}
	if kind != 1 {
		change.Add = []spec.Target{{Role: spec.Spare}}
	}
	if kind > 1 && s.OneIn(2) { // Then an old and a new majority can be disjoint.
		change.Remove = append(change.Remove, spec.Target{Role: spec.AnyNode})
		change.Add = append(change.Add, change.Add[0])
	}
	return change
}

// drawEdit adds a configuration change to the random fault schedule: at the given time, the node
// restarts with a randomly edited configuration file. The edit may give the node a newer software
// version, fewer peers, other protocol parameters, or another length of a tick (the unit of its
// timeouts). If the node then lacks peers or would refuse to boot, the edit is undone after the
// given duration.
//
// The scenario's time limits depend on the tick, so the tick changes only if the scenario
// explicitly lists `edit` among its random faults. Parameters do not change if the run also
// simulates client applications, which rely on them, or if its limits keep them.
func (s *swarm) drawEdit(node spec.Target, at, duration time.Duration) {
	if !s.reserveDowntime(node.Node, at, duration) {
		return
	}
	tick, tunes := s.run.Cluster.Tick, s.protocol.Lab.Applications == 0
	initial := spec.Edit{Node: node}
	for _, entry := range InitialEdits(s.run) {
		if own := entry.Action.(spec.Edit); own.Node == node {
			initial = own
		}
	}
	if tunes && s.drawMistake(initial, at, duration) {
		return
	}
	edit := spec.Edit{Node: node, Tick: initial.Tick, Parameters: maps.Clone(initial.Parameters), Newer: s.Below(2) == 0}
	if s.allows(sim.FaultPartition) && s.Below(3) == 0 {
		edit.Peers = spec.Targets(s.shuffleNodes()[:1+s.Below(s.nodes)])
	}
	if s.Below(2) == 0 && s.allows(sim.FaultEdit) {
		edit.Tick = s.Between(tick/2, 2*tick)
	}
	edited := spec.Overlay(s.run.Parameters, initial.Parameters)
	for _, p := range s.protocol.Parameters {
		if _, set := edited[p.Name]; tunes && !set && !s.KeepsParameters && len(p.SwarmValues) > 0 && s.Below(3) == 0 {
			if edit.Parameters == nil {
				edit.Parameters = map[string]string{}
			}
			edit.Parameters[p.Name] = s.Pick(p.SwarmValues...)
		}
	}
	waived := GuaranteesOf(s.run, s.protocol, edited).Waived
	maps.Copy(edited, edit.Parameters)
	if !slices.Equal(GuaranteesOf(s.run, s.protocol, edited).Waived, waived) { // The run expects what its own parameters promise.
		edit.Parameters = initial.Parameters
	}
	s.add(at, edit)
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll})
	s.add(at+duration/2, spec.Restart{Node: node})
	if edit.Peers != nil || s.protocol.FixedSettings(cmp.Or(edit.Tick, tick), edited) != s.protocol.FixedSettings(tick, s.run.Parameters) {
		s.add(at+duration, initial)
		s.add(at+duration, spec.Restart{Node: node})
	}
}
