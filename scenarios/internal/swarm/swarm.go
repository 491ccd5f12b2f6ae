// Package swarm is the stage of package plan that draws a run's faults, from the kinds that its section `swarm` allows. The result
// is an ordinary timeline, which package nemesis plays.
package swarm

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Style holds the choices that all faults of one run share.
type Style struct {
	// AimedQuarters says how many out of four faults are accompanied by an aimed one.
	AimedQuarters int
	// TransfersLeadership adds handovers, if the run allows crashes.
	TransfersLeadership bool
	// ExploresExtremes allows a crash for good, faults from time 0, and faults that are much shorter or longer than usual.
	ExploresExtremes bool
}

// Draw adds random faults, and the requests that accompany them, to a run whose cluster is settled. In its first part they come
// from a random subset of the allowed kinds, and only safety is required. In the second part, a random majority is healthy and
// must make progress, while the other nodes may stay faulty. Entries with the same time keep the order in which they were added.
func Draw(run spec.Run, protocol protocols.Protocol, style Style, limits Limits, seed uint64, random sim.Random) spec.Run {
	s := &swarm{
		Random: random, Style: style, Limits: limits, forms: StreamOf(&run, seed, "forms"),
		run: &run, protocol: protocol, can: run.Capabilities(), seed: seed, nodes: len(run.Cluster.Nodes),
	}
	isPreempted := takePreemption(&run)
	s.drawTimeline()
	if isPreempted {
		s.drawPreemption()
	}
	for i := range s.bursts {
		s.bursts[i].Until = min(s.bursts[i].Until, run.Until)
	}
	run.Timeline = slices.Concat(run.Timeline, s.entries)
	slices.SortStableFunc(run.Timeline, func(a, b spec.Entry) int { return cmp.Compare(a.At, b.At) })
	run.Random, run.Swarm = slices.Concat(run.Random, s.bursts), spec.Swarm{}
	return run
}

// InitialEdits returns the entries of a timeline that give nodes parameters of their own before they first start.
// Those describe the cluster, so they stay.
func InitialEdits(run *spec.Run) []spec.Entry {
	return slices.DeleteFunc(slices.Clone(run.Timeline), func(e spec.Entry) bool {
		edit, isEdit := e.Action.(spec.Edit)
		return !isEdit || e.At != 0 || e.On != nil || edit.Node.Node == 0 || int(edit.Node.Node) > len(run.Cluster.Nodes)
	})
}

// StreamOf returns the random numbers with the given purpose for one seed of a run. Other runs and
// other scenarios get other numbers, so that a sweep of many does not repeat the same few profiles.
func StreamOf(run *spec.Run, seed uint64, purpose string) sim.Random {
	return sim.Stream(seed, purpose+" "+run.Scenario+"/"+run.Name, 0)
}

// swarm generates the random schedule of faults for one seed.
type swarm struct {
	sim.Random
	Style
	Limits
	// forms is the stream of addEntry, whose draws must not shift the others.
	forms    sim.Random
	run      *spec.Run
	protocol protocols.Protocol
	can      spec.Capabilities
	seed     uint64
	// nodes is the number of nodes.
	nodes   int
	entries []spec.Entry // the timeline so far
	// bursts holds the generators of additional requests that accompany the faults.
	bursts []spec.Generator

	// favoriteEvent is the event at which about half of the aimed faults aim, because some bugs need
	// a fault at the same moment several times. It is nil until the first event has been drawn.
	favoriteEvent *spec.Event

	from  time.Duration    // the start of the period whose faults are being generated
	until time.Duration    // the end of that period
	kinds []sim.FaultClass // the kinds of fault in that period
	// downUntil[i] is the time until which node i+1 is down or paused.
	downUntil []time.Duration
	// victim is the only node that may lose data or stay down for good in the current period of
	// faults, so that a quorum keeps its disks.
	victim protocols.NodeID
	// victimLostData is true if the victim has lost data that the other nodes do not restore.
	victimLostData bool
	// victimStaysDown is true if the victim has crashed and is not restarted.
	victimStaysDown bool
	// needNewDisk lists the nodes whose metadata, such as their term and vote, has been corrupted.
	// They stay halted until the repairs at the end of the period of faults give them new disks.
	needNewDisk []protocols.NodeID
	// grayUntil is the time at which the latest temporary gray failure ends.
	grayUntil time.Duration
	// hasLastingFault is true if a pattern has drawn a fault that no repair may end.
	hasLastingFault bool
	// isOverloaded is true once the run has an overload.
	isOverloaded bool
}

// drawTimeline generates the whole schedule of random faults, including the final repair.
func (s *swarm) drawTimeline() {
	settings := s.run.Swarm
	s.downUntil = make([]time.Duration, s.nodes)
	switch {
	case s.run.Episodic && s.can.IsRemote && settings.MaxDown == s.nodes:
		s.drawEpisodesWithOutages()
	case s.run.Episodic:
		s.drawEpisodes()
	case settings.Interval > 0:
		s.drawPeriodicPartitions()
		return
	case len(settings.Patterns) > 0:
		s.drawPatterns(settings.Patterns)
	default:
		s.drawPhases()
	}
	if len(settings.Faults) > 0 && !s.hasLastingFault {
		s.endFaults(settings.Until)
	}
}

// drawGap returns a random time between two faults. It is drawn from the range that the scenario
// gives, divided by the factor speedup. With some seeds the gap is occasionally very short instead,
// so that the second fault hits while the cluster is recovering from the first.
func (s *swarm) drawGap(speedup time.Duration) time.Duration {
	every := s.run.Swarm.Every
	if s.ExploresExtremes && s.Below(4) == 0 {
		return s.LogUniform(100*time.Microsecond, every.Max/speedup)
	}
	return s.Between(every.Min/speedup, every.Max/speedup)
}

// drawPhase generates the random faults for one period of the run, from the given time until
// s.until. isLong is true if the run is so long that it has several such periods. In that case each
// kind of maintenance, such as a rolling restart, is also scheduled once in the period.
func (s *swarm) drawPhase(at time.Duration, isLong bool) {
	settings := s.run.Swarm
	s.from, s.victim = at, s.toServer(s.drawNode())
	s.kinds = s.drawKinds(settings.Faults)
	// A scenario that allows restarts also allows an edit or an upgrade during a restart.
	if !s.can.IsOpaque && !s.KeepsConfiguration && s.allows(sim.FaultCrash) && s.OneIn(4) {
		s.kinds = append(s.kinds, sim.FaultEdit)
	}
	// A leader that shuts down cleanly transfers leadership first. In a long swarm, a maintenance
	// job does that.
	if s.protocol.SupportsReconfigure && s.allows(sim.FaultCrash) && s.TransfersLeadership && !isLong {
		s.kinds = append(s.kinds, sim.FaultHandover)
	}
	// A network that can lose or delay messages can also deliver them much later.
	if (s.allows(sim.FaultPartition) || s.allows(sim.FaultLinks)) && !s.can.DropsAtPartitions && !s.allows(sim.FaultHold) && s.OneIn(2) {
		s.kinds = append(s.kinds, sim.FaultHold)
	}
	pace := time.Duration(1 << s.Below(4)) // Rare bugs need many faults in quick succession.
	var jobs []maintenanceJob
	gapFactor := time.Duration(1)
	if isLong {
		jobs = s.maintenanceJobs()
		gapFactor <<= s.Below(4) // Longer gaps let the clients catch up.
	}
	for ; len(s.kinds) > 0 && at < s.until; at += gapFactor * s.drawGap(pace) {
		if isLong && s.Below(int(4*pace)) == 0 {
			at += s.Between(0, s.recoveryTime()) // Give clients time to get acknowledgements, which a later fault may break.
		}
		duration := s.Between(settings.Length.Min, settings.Length.Max)
		if s.ExploresExtremes && s.Below(2) == 0 {
			duration = s.LogUniform(time.Millisecond, 2*settings.Length.Max)
		}
		switch {
		case at+duration >= s.until:
		case len(jobs) > 0 && jobs[0](at, duration):
			jobs = jobs[1:]
		default:
			s.drawFault(s.Pick(s.kinds...), at, duration)
			s.drawAimedFault(at, duration)
			s.drawTemporaryGrayFailure(at, duration)
		}
	}
}

// drawFault adds a random fault of the given kind, which starts at time at and lasts for duration,
// to the schedule that is being generated. It may add nothing if too many nodes are down at that
// time.
func (s *swarm) drawFault(kind sim.FaultClass, at, duration time.Duration) {
	node := spec.Target{Node: s.drawNode()}
	if kind != sim.FaultPause {
		node.Node = s.toServer(node.Node)
	}
	switch kind {
	case sim.FaultPartition:
		s.drawPartition(at, duration)
		s.holdAcross(node, at, duration)
	case sim.FaultHold:
		s.drawHoldAt(node, at, duration)
	case sim.FaultCrash:
		s.drawCrash(at, duration)
	case sim.FaultPause:
		if s.reserveDowntime(node.Node, at, duration) {
			s.add(at, spec.Pause{Node: node, For: duration})
			s.holdAcross(node, at, duration)
		}
	case sim.FaultSlow:
		s.add(at, spec.Slow{Node: node, By: s.Between(time.Millisecond, 50*time.Millisecond), For: duration})
	case sim.FaultClock:
		if s.Below(2) == 0 {
			s.add(at, spec.ClockFault{Node: node, Jump: new(s.Between(0, 20*time.Second) - 10*time.Second)})
		} else {
			s.add(at, spec.ClockFault{Node: node, Drift: new(int64(s.Below(100_001) - 50_000))})
		}
	case sim.FaultDisk:
		s.drawDiskFault(node, at, duration)
	case sim.FaultLinks:
		// Messages in flight must arrive before the phase ends.
		longest := s.until - at - duration
		s.add(at, spec.LinksChange{Change: s.drawConditions(longest), Pairs: s.drawLinks(), For: duration})
	case sim.FaultMembership:
		s.cutLeaderLinks(at, duration)
		s.add(at, s.drawMembershipChange())
	case sim.FaultHandover:
		s.cutLeaderLinks(at, duration)
		s.add(at, spec.Handover{To: node})
	case sim.FaultEdit:
		s.drawEdit(node, at, duration)
	}
}

// drawKinds returns a random subset of the given kinds of fault. The subset is not empty, unless
// the input is.
func (s *swarm) drawKinds(all []sim.FaultClass) []sim.FaultClass {
	var chosen []sim.FaultClass
	for _, kind := range all {
		if s.Below(2) == 0 {
			chosen = append(chosen, kind)
		}
	}
	if len(chosen) == 0 && len(all) > 0 {
		chosen = append(chosen, s.Pick(all...))
	}
	return chosen
}

// endFaults schedules the end of a run's random faults for the given time. At that time the network
// heals, stopped nodes restart, and any crash that was set to happen at a future fsync is
// cancelled. To test liveness, a minority of the nodes may then stay cut off, down or affected by a
// gray failure for the rest of the run.
func (s *swarm) endFaults(at time.Duration) {
	order := s.shuffleNodes()
	if i := slices.Index(order, s.victim); s.victimLostData || s.victimStaysDown {
		order = append(slices.Delete(order, i, i+1), s.victim)
	}
	core := order[:s.nodes/2+1+s.Below(s.nodes-s.nodes/2)]
	s.add(at, spec.Heal{All: true})
	for id := range protocols.NodeID(s.nodes) {
		if !s.victimStaysDown || id+1 != s.victim {
			s.add(at, spec.Restart{Node: spec.Target{Node: id + 1}})
		}
	}
	if s.can.NeedsAllNodes {
		return
	}
	if s.drawPermanentGrayFailure(order, at) {
		return
	}
	if s.mayEndInPartialPartition() {
		s.drawLastingPartition(at)
		return
	}
	outside := order[len(core):]
	cut := s.allows(sim.FaultPartition)
	crash := s.allows(sim.FaultCrash) && len(outside) <= s.run.Swarm.MaxDown
	if cut && crash {
		cut = s.Below(2) == 0
	}
	if s.victimStaysDown || len(outside) > 0 && (cut || crash) { // The core may have to include the victim, and then restarts it.
		end := spec.Core{Order: spec.Targets(order), Size: len(core), Keep: spec.KeepRandom}
		if !cut {
			end.Crash, end.Keep = true, s.drawKeep()
		}
		s.add(at, end)
		s.transferToLostNode(order[len(order)-1], at)
	}
}

// allows reports whether the scenario permits random faults of the given kind.
func (s *swarm) allows(kind sim.FaultClass) bool {
	return slices.Contains(s.run.Swarm.Faults, kind)
}

// drawCrash schedules a crash of one or several random nodes at time at, and their restarts after
// duration. Occasionally it schedules a power failure of all nodes instead, or a crash without a
// restart.
func (s *swarm) drawCrash(at, duration time.Duration) {
	if s.Below(4) == 0 && slices.Contains(s.kinds, sim.FaultDisk) {
		s.drawPowerFailure(at, duration)
		return
	}
	if s.ExploresExtremes && s.Below(8) == 0 && !s.can.IsRemote && s.nodes > 2 && s.progressesWithout(s.victim) && s.reserveDowntime(s.victim, at, s.until-at) {
		s.victimStaysDown = true
		s.add(at, spec.Crash{Node: spec.Target{Node: s.victim}, Keep: s.drawKeep()})
		return
	}
	count := 1
	if s.Below(3) == 0 {
		count = 1 + s.Below(s.nodes)
	}
	onFsync, before := 0, s.Below(2) == 0
	if s.Below(2) == 0 && !s.can.LacksDisk {
		onFsync = 1 + s.Below(4)
	}
	power := s.Below(3) == 0
	var down []protocols.NodeID
	for _, id := range s.shuffleNodes()[:count] {
		if !s.reserveDowntime(id, at, duration) {
			continue
		}
		node := spec.Target{Node: id}
		crash := spec.Crash{Node: node, Keep: s.drawKeep(), Torn: s.Below(2) == 0, Power: power}
		if s.toServer(id) == id {
			down = append(down, id)
			crash.OnFsync, crash.AfterFsync = onFsync, !before && onFsync > 0
		}
		s.add(at, crash)
		s.add(at+duration, spec.Restart{Node: node})
	}
	if len(down) == 1 && s.nodes > 1 {
		s.delayPastRestart(down[0], at, duration)
		s.holdAcross(spec.Target{Node: down[0]}, at, duration)
	}
	if len(down) > 1 && slices.Contains(s.kinds, sim.FaultDisk) && s.OneIn(2) {
		s.swapDisks(down[0], down[1], at, duration)
	}
}

// drawPowerFailure schedules slow disks on all nodes from time at, then a simultaneous crash of as
// many nodes as may be down, and their restarts at at+duration. A write that was acknowledged
// before its fsync is then lost everywhere.
func (s *swarm) drawPowerFailure(at, duration time.Duration) {
	off := at + s.Between(0, duration)
	keep := s.drawKeep()
	for id := range protocols.NodeID(s.nodes) {
		if !s.reserveDowntime(id+1, at, duration) {
			continue
		}
		node := spec.Target{Node: id + 1}
		s.add(at, spec.DiskFault{Node: node, Slow: new(s.Between(10*time.Millisecond, 300*time.Millisecond)), For: duration})
		s.add(off, spec.Crash{Node: node, Keep: keep, Power: true})
		s.add(at+duration, spec.Restart{Node: node})
	}
}

// reserveDowntime records that node id will be down or paused from time at for duration. It records
// nothing and returns false if, at that time, the node is already down, or as many nodes are down
// as the scenario allows.
func (s *swarm) reserveDowntime(id protocols.NodeID, at, duration time.Duration) bool {
	down := 0
	for _, until := range s.downUntil {
		if until >= at {
			down++
		}
	}
	if down >= s.run.Swarm.MaxDown || s.downUntil[id-1] >= at {
		return false
	}
	s.downUntil[id-1] = at + duration
	return true
}

// drawDiskFault schedules a random disk fault for the given node and time: the disk becomes slow or
// full, fails an fsync, loses data, or is swapped. If the fault stops the node, the node restarts
// after the given duration. A loss of data that the protocol cannot repair always hits the same node,
// s.victim, so that only one node loses data for good.
func (s *swarm) drawDiskFault(node spec.Target, at, duration time.Duration) {
	if s.run.Swarm.MaxDown > 1 && !s.can.IsOpaque && s.OneIn(12) && s.drawSwap(at, duration) {
		return
	}
	switch kind := s.Below(4); kind {
	case 0:
		s.add(at, spec.DiskFault{Node: node, Slow: new(s.Between(time.Millisecond, 200*time.Millisecond)), For: duration})
	case 1, 2:
		f := spec.DiskFault{Node: node, FailFsync: true}
		if kind == 1 {
			f = spec.DiskFault{Node: node, Full: true, For: duration}
		}
		if s.reserveDowntime(node.Node, at, duration) {
			s.add(at, f)
			s.add(at+duration, spec.Restart{Node: node})
		}
	default: // The node notices the damage when it boots.
		ifRecoverable := s.othersCanRepair(node.Node)
		if !ifRecoverable {
			node.Node = s.victim
		}
		if !ifRecoverable && s.run.Liveness > 0 && !s.progressesWithout(s.victim) {
			return // Without the victim there would be no quorum.
		}
		if s.reserveDowntime(node.Node, at, duration) {
			s.victimLostData = s.victimLostData || !ifRecoverable
			s.drawDataLoss(node, ifRecoverable, at)
			s.add(at+duration, spec.Restart{Node: node})
		}
	}
}

// drawDataLoss schedules a fault that corrupts, empties or rolls back a node's disk, and stops the
// node. If ifRecoverable is true, the fault is injected only if the other nodes can then restore
// the data.
func (s *swarm) drawDataLoss(node spec.Target, ifRecoverable bool, at time.Duration) {
	f := spec.DiskFault{Node: node, IfRecoverable: ifRecoverable}
	switch s.Below(8) {
	case 0:
		f.Rot.Part = spec.RotMeta
		s.needNewDisk = append(s.needNewDisk, node.Node)
	case 1:
		f.Rot.Part = spec.RotSnapshot
	case 2, 3, 4:
		if s.Below(2) == 0 {
			f.Older = s.LogUniform(time.Millisecond, at)
		}
		f.Lost = f.Older == 0
		f.IfRecoverable = ifRecoverable || s.nodes == 1 // Only a peer can tell that a disk is new or old.
		s.add(at, f)
		return
	default:
		f.Rot.Records = 1 + s.Below(2)
	}
	s.add(at, f)
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll})
}

// drawPartition schedules a network partition that starts at time at and lasts for duration. Its
// shape is chosen at Random: a ring in which nodes reach only their neighbors, two groups that one
// node bridges, a single cut link, or two separate groups. A split into two groups may flap.
func (s *swarm) drawPartition(at, duration time.Duration) {
	if s.nodes < 2 {
		return
	}
	p := spec.Partition{For: duration}
	order := spec.Targets(s.shuffleNodes())
	half := 1 + s.Below(s.nodes-1)
	switch shape := s.Below(7); {
	case shape == 0 && s.nodes > 3:
		p.Shape = spec.ShapeRing
	case shape == 1 && s.nodes > 2:
		p.Shape, p.Node = spec.ShapeBridge, order[0]
	case shape == 2:
		p.Shape, p.Pairs = spec.ShapePairs, []spec.TargetPair{{From: order[0], To: order[1]}}
	case shape == 3:
		p.Shape, p.Pairs = spec.ShapePairs, []spec.TargetPair{
			{From: order[0], To: order[1]}, {From: order[1], To: order[0]},
		}
	case shape == 4:
		p.Shape, p.Groups = spec.ShapeGroups, [][]spec.Target{order[:half], order[half:]}
		p.Every = s.Between(50*time.Millisecond, time.Second)
	default:
		p.Shape, p.Groups = spec.ShapeGroups, [][]spec.Target{order[:half], order[half:]}
	}
	s.add(at, p)
}

// drawKeep chooses at random how many of a node's unsynced writes survive its crash: none, 1, 2, 3
// or all.
func (s *swarm) drawKeep() spec.Keep {
	return s.Pick(spec.KeepNone, spec.KeepNone, 1, 2, 3, spec.KeepAll)
}

// drawNode returns a random node.
func (s *swarm) drawNode() protocols.NodeID { return protocols.NodeID(1 + s.Below(s.nodes)) }

// toServer maps any node to a server, so that a fault can be aimed at a server. It returns id if
// that node is a server, and the ID of some server if it is an application that only uses the
// cluster.
func (s *swarm) toServer(id protocols.NodeID) protocols.NodeID {
	return (id-1)%protocols.NodeID(s.nodes-s.protocol.Lab.Applications) + 1
}

// shuffleNodes returns all nodes in a random order.
func (s *swarm) shuffleNodes() []protocols.NodeID {
	order := s.run.Cluster.IDs()
	for i := len(order) - 1; i > 0; i-- {
		j := s.Below(i + 1)
		order[i], order[j] = order[j], order[i]
	}
	return order
}

func (s *swarm) shuffleServers() []protocols.NodeID {
	return slices.DeleteFunc(s.shuffleNodes(), func(id protocols.NodeID) bool { return int(id) > s.servers() })
}

func (s *swarm) shuffleVoters() []protocols.NodeID {
	voters := votersOf(s.run, s.protocol)
	return slices.DeleteFunc(s.shuffleNodes(), func(id protocols.NodeID) bool { return !slices.Contains(voters, id) })
}
