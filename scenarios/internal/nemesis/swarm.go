package nemesis

import (
	"cmp"
	"math/bits"
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/protocols"
	"quorumlab/scenarios/internal/workload"
	"quorumlab/scenarios/spec"
	"quorumlab/sim"
)

// Swarm returns a run whose timeline is replaced with faults drawn by the seed. First comes
// a phase of faults from a random subset of the kinds that the scenario allows (Groce et
// al., "Swarm testing", ISSTA 2012), in which only safety is required. Then a random
// majority is healed for good, faults outside it remain, and progress is required. Of the
// expectations, those that a property holds are kept, and those in run.Required; all others
// are listed in run.Unchecked.
func Swarm(run spec.Run, protocol protocols.Protocol, seed uint64) spec.Run {
	s := &swarm{run: &run, protocol: protocol, random: sim.Stream(seed, "swarm", 0), nodes: len(run.Cluster.Nodes)}
	s.mounts, s.extras = sim.Stream(seed, "mounts", 0), sim.Stream(seed, "edits", 0)
	s.cuts = sim.Stream(seed, "cuts", 0)
	s.grays = sim.Stream(seed, "gray failures", 0)
	s.aims = network.Below(&s.cuts, 4) == 0
	s.handsOver = network.Below(new(sim.Stream(seed, "handovers", 0)), 4) == 0
	s.workload()
	run = workload.Concrete(run, seed)
	s.size()
	if s.wide = s.below(2) == 0; s.wide {
		s.parameters()
	}
	if run.HasSwarm() && !run.Episodic {
		s.surroundings()
	}
	s.draw()
	if run.Timeline = s.entries; run.Episodic {
		run.Timeline = slices.DeleteFunc(run.Timeline, isSimulatorOnly)
	}
	run.Swarm = spec.Swarm{}
	return run
}

// swarm draws a timeline.
type swarm struct {
	run       *spec.Run
	protocol  protocols.Protocol
	random    sim.Random
	mounts    sim.Random // draws which disks are exchanged
	extras    sim.Random // see sometimes
	cuts      sim.Random // see interrupt
	grays     sim.Random // draws gray failures
	aims      bool       // this seed cuts after messages
	handsOver bool       // this seed adds handovers to crashes
	nodes     int
	kinds     []spec.FaultKind // that this seed enables
	// wide: this seed explores unusual cases: other parameters, a node that never returns,
	// and faults from the first instant, some much shorter or longer. The other half of the
	// seeds look deeper.
	wide    bool
	entries []spec.Entry
	// busy holds until when each node is down or paused. rotten is the one node whose
	// records may rot, so that a quorum's disks stay readable; rotted is whether they did
	// although the others restore nothing to it; gone is whether it is down for good.
	busy   []time.Duration
	rotten protocols.NodeID
	rotted bool
	gone   bool
	halted []protocols.NodeID // those that need another disk: see repair
	until  time.Duration      // the end of the part that is drawn: see parts
	// grayUntil is when the latest passing gray failure ends.
	grayUntil time.Duration
}

func (s *swarm) draw() {
	w := s.run.Swarm
	s.busy = make([]time.Duration, s.nodes)
	if s.run.Episodic {
		s.drawEpisodes()
	} else {
		s.drawParts()
	}
	if len(w.Faults) > 0 {
		s.settle(w.Until)
	}
	slices.SortStableFunc(s.entries, func(a, b spec.Entry) int { return cmp.Compare(a.At, b.At) })
}

// gap draws the time between two faults. Occasionally it has any order of magnitude: work
// that the first fault interrupts is over after a round trip.
func (s *swarm) gap(pace time.Duration) time.Duration {
	every := s.run.Swarm.Every
	if s.wide && s.below(4) == 0 {
		return s.span(100*time.Microsecond, every.Max/pace)
	}
	return s.between(every.Min/pace, every.Max/pace)
}

// part draws the faults from an instant until s.until and, in a long swarm, what operators do.
func (s *swarm) part(at time.Duration, long bool) {
	w := s.run.Swarm
	s.rotten = s.server(s.node())
	s.kinds = s.subset(w.Faults)
	// Whoever may restart a node may also edit its configuration, or upgrade it.
	if s.run.Program == nil && s.allows(spec.FaultCrash) && s.sometimes(4) {
		s.kinds = append(s.kinds, spec.FaultEdit)
	}
	// A leader that is shut down cleanly hands over first. In a long swarm that is one of the jobs.
	if s.protocol.SupportsReconfigure && s.allows(spec.FaultCrash) && s.handsOver && !long {
		s.kinds = append(s.kinds, spec.FaultHandover)
	}
	pace := time.Duration(1 << s.below(4)) // rare errors need many faults in a row
	var jobs []job
	calm := time.Duration(1)
	if long {
		jobs = s.jobs()
		calm <<= s.below(4) // else clients never catch up with what they missed
	}
	for ; len(s.kinds) > 0 && at < s.until; at += calm * s.gap(pace) {
		if long && s.below(int(4*pace)) == 0 {
			at += s.between(0, s.rest()) // clients are served: only what they were told can be lost
		}
		lasts := s.between(w.Length.Min, w.Length.Max)
		if s.wide && s.below(2) == 0 {
			lasts = s.span(time.Millisecond, 2*w.Length.Max)
		}
		switch {
		case at+lasts >= s.until:
		case len(jobs) > 0 && jobs[0](at, lasts):
			jobs = jobs[1:]
		default:
			s.fault(s.kinds[s.below(len(s.kinds))], at, lasts)
			s.interrupt(at, lasts)
			s.passingGrayFailure(at, lasts)
		}
	}
}

// subset draws which kinds of fault this seed enables: at least one.
func (s *swarm) subset(all []spec.FaultKind) []spec.FaultKind {
	var chosen []spec.FaultKind
	for _, kind := range all {
		if s.below(2) == 0 {
			chosen = append(chosen, kind)
		}
	}
	if len(chosen) == 0 && len(all) > 0 {
		chosen = append(chosen, all[s.below(len(all))])
	}
	return chosen
}

// settle ends the fault phase: from now on a random majority is healthy, plus as many more
// nodes as the protocol needs; the rest may be cut off or down for good. (A Restart also
// cancels the faults that still wait for an fsync.)
func (s *swarm) settle(at time.Duration) {
	order := s.shuffled()
	if i := slices.Index(order, s.rotten); s.rotted || s.gone {
		order = append(slices.Delete(order, i, i+1), s.rotten)
	}
	core := order[:s.nodes/2+1+s.below(s.nodes-s.nodes/2)]
	s.add(at, spec.Heal{All: true})
	for id := range protocols.NodeID(s.nodes) {
		if !s.gone || id+1 != s.rotten {
			s.add(at, spec.Restart{Node: spec.Target{Node: id + 1}})
		}
	}
	if s.run.Program != nil {
		return // as in Maelstrom, all is healed: the final reads are at every node
	}
	if s.lastingGrayFailure(order, at) {
		return
	}
	outside := order[len(core):]
	cut := s.allows(spec.FaultPartition)
	crash := s.allows(spec.FaultCrash) && len(outside) <= s.run.Swarm.MaxDown
	if cut && crash {
		cut = s.below(2) == 0
	}
	if s.gone || len(outside) > 0 && (cut || crash) { // who is gone may be needed
		end := spec.Core{Order: known(order), Size: len(core), Keep: spec.KeepRandom}
		if !cut {
			end.Crash, end.Keep = true, s.keep()
		}
		s.add(at, end)
		s.handOverTo(order[len(order)-1], at)
	}
}

// allows reports whether the scenario lets a swarm draw faults of a kind.
func (s *swarm) allows(kind spec.FaultKind) bool {
	return slices.Contains(s.run.Swarm.Faults, kind)
}

func (s *swarm) fault(kind spec.FaultKind, at, lasts time.Duration) {
	node := spec.Target{Node: s.node()}
	if kind != spec.FaultPause {
		node.Node = s.server(node.Node)
	}
	switch kind {
	case spec.FaultPartition:
		s.partition(at, lasts)
	case spec.FaultCrash:
		s.crash(at, lasts)
	case spec.FaultPause:
		if s.take(node.Node, at, lasts) {
			s.add(at, spec.Pause{Node: node, For: lasts})
		}
	case spec.FaultSlow:
		s.add(at, spec.Slow{Node: node, By: s.between(time.Millisecond, 50*time.Millisecond), For: lasts})
	case spec.FaultClock:
		if s.below(2) == 0 {
			s.add(at, spec.ClockFault{Node: node, Jump: new(s.between(0, 20*time.Second) - 10*time.Second)})
		} else {
			s.add(at, spec.ClockFault{Node: node, Drift: new(int64(s.below(100_001) - 50_000))})
		}
	case spec.FaultDisk:
		s.disk(node, at, lasts)
	case spec.FaultLinks:
		// Messages in flight must arrive before the phase ends.
		longest := s.until - at - lasts
		s.add(at, spec.LinksChange{Change: s.conditions(longest), Pairs: s.directions(), For: lasts})
	case spec.FaultMembership:
		s.mute(at, lasts)
		s.add(at, s.membership())
	case spec.FaultHandover:
		s.mute(at, lasts)
		s.add(at, spec.Handover{To: node})
	case spec.FaultEdit:
		s.edit(node, at, lasts)
	}
}

// crash draws a crash of one node, or of several at once.
func (s *swarm) crash(at, lasts time.Duration) {
	if s.below(4) == 0 && slices.Contains(s.kinds, spec.FaultDisk) {
		s.powerFailure(at, lasts)
		return
	}
	if s.wide && s.below(8) == 0 && s.nodes > 2 && s.spares(s.rotten) && s.take(s.rotten, at, s.until-at) {
		s.gone = true
		s.add(at, spec.Crash{Node: spec.Target{Node: s.rotten}, Keep: s.keep()})
		return
	}
	count := 1
	if s.below(3) == 0 {
		count = 1 + s.below(s.nodes)
	}
	onFsync, before := 0, s.below(2) == 0
	if s.below(2) == 0 && s.run.Program == nil { // which has no disk
		onFsync = 1 + s.below(4)
	}
	power := s.below(3) == 0
	var down []protocols.NodeID
	for _, id := range s.shuffled()[:count] {
		if !s.take(id, at, lasts) {
			continue
		}
		node := spec.Target{Node: id}
		crash := spec.Crash{Node: node, Keep: s.keep(), Torn: s.below(2) == 0, Power: power}
		if s.server(id) == id {
			down = append(down, id)
			crash.OnFsync, crash.AfterFsync = onFsync, !before && onFsync > 0
		}
		s.add(at, crash)
		s.add(at+lasts, spec.Restart{Node: node})
	}
	if len(down) == 1 && s.nodes > 1 {
		s.delayPastRestart(down[0], at, lasts)
	}
	if len(down) > 1 && slices.Contains(s.kinds, spec.FaultDisk) && network.Below(&s.mounts, 2) == 0 {
		s.exchange(down[0], down[1], at, lasts)
	}
}

// powerFailure stops all nodes at once while their disks are slow, so that anything
// acknowledged before it reached the disk is lost everywhere.
func (s *swarm) powerFailure(at, lasts time.Duration) {
	off := at + s.between(0, lasts)
	keep := s.keep()
	for id := range protocols.NodeID(s.nodes) {
		if !s.take(id+1, at, lasts) {
			continue
		}
		node := spec.Target{Node: id + 1}
		s.add(at, spec.DiskFault{Node: node, Slow: new(s.between(10*time.Millisecond, 300*time.Millisecond)), For: lasts})
		s.add(off, spec.Crash{Node: node, Keep: keep, Power: true})
		s.add(at+lasts, spec.Restart{Node: node})
	}
}

// take reserves a node for a time in which it will not run, unless too many
// others are reserved then.
func (s *swarm) take(id protocols.NodeID, at, lasts time.Duration) bool {
	down := 0
	for _, until := range s.busy {
		if until >= at {
			down++
		}
	}
	if down >= s.run.Swarm.MaxDown || s.busy[id-1] >= at {
		return false
	}
	s.busy[id-1] = at + lasts
	return true
}

// disk draws a fault of a disk. One that stops the node is followed by a
// restart.
func (s *swarm) disk(node spec.Target, at, lasts time.Duration) {
	switch kind := s.below(4); kind {
	case 0:
		s.add(at, spec.DiskFault{Node: node, Slow: new(s.between(time.Millisecond, 200*time.Millisecond)), For: lasts})
	case 1, 2:
		f := spec.DiskFault{Node: node, FailFsync: true}
		if kind == 1 {
			f = spec.DiskFault{Node: node, Full: true, For: lasts}
		}
		if s.take(node.Node, at, lasts) {
			s.add(at, f)
			s.add(at+lasts, spec.Restart{Node: node})
		}
	default: // rot is found when the node boots
		spared := s.repairs(node.Node)
		if !spared {
			node.Node = s.rotten
		}
		if !spared && s.run.Liveness > 0 && !s.spares(s.rotten) {
			return // no quorum would be left without it
		}
		if s.take(node.Node, at, lasts) {
			s.rotted = s.rotted || !spared
			s.rot(node, spared, at)
			s.add(at+lasts, spec.Restart{Node: node})
		}
	}
}

// rot draws what a disk loses, and stops its node.
func (s *swarm) rot(node spec.Target, spared bool, at time.Duration) {
	f := spec.DiskFault{Node: node, IfRecoverable: spared}
	switch s.below(8) {
	case 0:
		f.Rot.Part = spec.RotMeta
		s.halted = append(s.halted, node.Node)
	case 1:
		f.Rot.Part = spec.RotSnapshot
	case 2, 3, 4:
		if s.below(2) == 0 {
			f.Older = s.span(time.Millisecond, at)
		}
		f.Lost = f.Older == 0
		s.add(at, f)
		return
	default:
		f.Rot.Records = 1 + s.below(2)
	}
	s.add(at, f)
	s.add(at, spec.Crash{Node: node, Keep: spec.KeepAll})
}

func (s *swarm) partition(at, lasts time.Duration) {
	if s.nodes < 2 {
		return
	}
	p := spec.Partition{For: lasts}
	order := known(s.shuffled())
	half := 1 + s.below(s.nodes-1)
	switch shape := s.below(7); {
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
		p.Every = s.between(50*time.Millisecond, time.Second)
	default:
		p.Shape, p.Groups = spec.ShapeGroups, [][]spec.Target{order[:half], order[half:]}
	}
	s.add(at, p)
}

// keep draws how many unforced writes a crash keeps.
func (s *swarm) keep() spec.Keep {
	return []spec.Keep{spec.KeepNone, spec.KeepNone, 1, 2, 3, spec.KeepAll}[s.below(6)]
}

func (s *swarm) add(at time.Duration, action spec.Action) {
	s.entries = append(s.entries, spec.Entry{At: at, Action: action})
}

func (s *swarm) node() protocols.NodeID { return protocols.NodeID(1 + s.below(s.nodes)) }

// shuffled returns all nodes in a random order.
func (s *swarm) shuffled() []protocols.NodeID {
	order := s.run.Cluster.IDs()
	for i := len(order) - 1; i > 0; i-- {
		j := s.below(i + 1)
		order[i], order[j] = order[j], order[i]
	}
	return order
}

func known(nodes []protocols.NodeID) []spec.Target {
	var all []spec.Target
	for _, id := range nodes {
		all = append(all, spec.Target{Node: id})
	}
	return all
}

func (s *swarm) below(n int) int { return int(network.Below(&s.random, uint64(n))) }

// span draws a duration; all orders of magnitude are equally likely.
func (s *swarm) span(least, most time.Duration) time.Duration {
	least <<= s.below(max(1, bits.Len64(uint64(most/least))))
	return s.between(least, min(2*least, most))
}

func (s *swarm) between(least, most time.Duration) time.Duration {
	// Whole microseconds, so that a timeline reads well.
	return network.Between(&s.random, least, max(least, most)).Truncate(time.Microsecond)
}
