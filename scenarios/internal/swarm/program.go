package swarm

import (
	"slices"
	"time"

	"quorumlab/scenarios/spec"
)

// adaptToProgram changes the drawn faults of a run whose nodes are an external program.
//
// It removes the disk faults that the program cannot have, and the replacement of a disk, which few
// programs claim to survive. Only a power failure can hurt a program's files, so it turns more
// crashes into one.
func (s *swarm) adaptToProgram(program *spec.Program) {
	s.entries = slices.DeleteFunc(s.entries, func(e spec.Entry) bool {
		f, is := e.Action.(spec.DiskFault)
		return is && (f.ReplacesDisk() || !program.Supports(f))
	})
	for i, e := range s.entries {
		if crash, is := e.Action.(spec.Crash); is && program.Disk {
			crash.Power = crash.Power || s.oneIn(3)
			crash.Torn = crash.Power && (crash.Torn || s.oneIn(2))
			s.entries[i].Action = program.EffectiveCrash(crash)
		}
		if core, is := e.Action.(spec.Core); is && core.Crash {
			core.Keep = program.EffectiveCrash(spec.Crash{Keep: core.Keep}).Keep
			s.entries[i].Action = core
		}
	}
}

// drawPeriodicPartitions draws the faults of Maelstrom's nemesis. Partitions and healthy periods
// alternate, and each lasts up to twice the interval. A partition isolates one node or a minority, or
// is a ring. The first begins in the first half of the period of faults, so that no run goes without.
func (s *swarm) drawPeriodicPartitions() {
	settings := s.run.Swarm
	at := s.between(0, min(2*settings.Interval, settings.Until/2))
	for s.nodes > 1 && at < settings.Until {
		p := spec.Partition{For: min(s.between(time.Millisecond, 2*settings.Interval), settings.Until-at)}
		order, size := spec.Targets(s.shuffleNodes()), []int{1, s.nodes / 2, max(1, (s.nodes-1)/3), 0}[s.below(4)]
		if size == 0 && s.nodes > 3 {
			p.Shape = spec.ShapeRing
		} else {
			size = max(size, 1)
			p.Shape, p.Groups = spec.ShapeGroups, [][]spec.Target{order[:size], order[size:]}
		}
		s.add(at, p)
		at += p.For + s.between(time.Millisecond, 2*settings.Interval)
	}
}
