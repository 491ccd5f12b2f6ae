package stepper

import (
	"slices"

	"quorumlab/sim"
)

// Limits on what is kept: see the package documentation.
const (
	SnapshotsMax = 64
	linesKept    = 3
	SpacingMin   = 256
)

// snapshots are worlds of one run: kept[i] is the world after i*spacing steps, or nil if it was
// forgotten. The first is never forgotten.
type snapshots struct {
	kept    []*sim.World
	spacing int
}

// newSnapshots returns just the initial snapshot.
func newSnapshots(start *sim.World) snapshots { return snapshots{[]*sim.World{start}, SpacingMin} }

// offer keeps a copy of the world after a step, if one is due there and missing. If there are
// too many then, every other one is dropped.
func (s *snapshots) offer(step int, w *sim.World) {
	switch i := step / s.spacing; {
	case step%s.spacing != 0:
	case i == len(s.kept):
		s.kept = append(s.kept, w.Clone())
	case s.kept[i] == nil:
		s.kept[i] = w.Clone()
	}
	if len(s.kept) > SnapshotsMax {
		var thinned []*sim.World
		for pair := range slices.Chunk(s.kept, 2) {
			thinned = append(thinned, pair[0])
		}
		s.kept, s.spacing = thinned, 2*s.spacing
	}
}

// before returns the last snapshot not after a step, and its own step.
func (s *snapshots) before(step int) (*sim.World, int) {
	i := min(step/s.spacing, len(s.kept)-1)
	for s.kept[i] == nil {
		i--
	}
	return s.kept[i], i * s.spacing
}
