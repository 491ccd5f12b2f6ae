package swarm

import (
	"time"

	"quorumlab/scenarios/spec"
)

// drawPeriodicPartitions draws the faults of Maelstrom's nemesis. Partitions and healthy periods
// alternate, and each lasts up to twice the interval. A partition isolates one node or a minority, or
// is a ring. The first begins in the first half of the period of faults, so that no run goes without.
func (s *swarm) drawPeriodicPartitions() {
	settings := s.run.Swarm
	at := s.Between(0, min(2*settings.Interval, settings.Until/2))
	for s.nodes > 1 && at < settings.Until {
		p := spec.Partition{For: min(s.Between(time.Millisecond, 2*settings.Interval), settings.Until-at)}
		order, size := spec.Targets(s.shuffleNodes()), []int{1, s.nodes / 2, max(1, (s.nodes-1)/3), 0}[s.Below(4)]
		if size == 0 && s.nodes > 3 {
			p.Shape = spec.ShapeRing
		} else {
			size = max(size, 1)
			p.Shape, p.Groups = spec.ShapeGroups, [][]spec.Target{order[:size], order[size:]}
		}
		s.add(at, p)
		at += p.For + s.Between(time.Millisecond, 2*settings.Interval)
	}
}
