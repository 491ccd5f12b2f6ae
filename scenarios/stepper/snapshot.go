package stepper

import (
	"slices"

	"quorumlab/sim"
)

// Limits on the memory for snapshots, the copies of a cluster's state from which the steps of a run
// are replayed.
const (
	// maxSnapshots is the most copies of the cluster's state that are kept for one run.
	maxSnapshots = 64
	// maxBranchesWithSnapshots is the number of recently viewed runs that keep their snapshots.
	maxBranchesWithSnapshots = 3
	// minSnapshotSpacing is the smallest number of steps between two snapshots.
	minSnapshotSpacing = 256
)

// snapshots holds copies of the cluster's state at regular intervals of a run, so that any step can
// be reached by a short replay. worlds[i] is the state after i*spacing steps, or nil if it was
// discarded. worlds[0] is never discarded.
type snapshots struct {
	worlds  []*sim.World
	spacing int
}

// newSnapshots returns a list of copies of a cluster's state, from which the steps of a run can be
// replayed. So far it holds only the given initial state.
func newSnapshots(start *sim.World) snapshots {
	return snapshots{[]*sim.World{start}, minSnapshotSpacing}
}

// keepIfDue stores a copy of w, the cluster's state after the given step, if a snapshot belongs at
// that step and is missing. If there are then more than maxSnapshots, it drops every second one and
// doubles the spacing.
func (s *snapshots) keepIfDue(step int, w *sim.World) {
	switch i := step / s.spacing; {
	case step%s.spacing != 0:
	case i == len(s.worlds):
		s.worlds = append(s.worlds, w.Clone())
	case s.worlds[i] == nil:
		s.worlds[i] = w.Clone()
	}
	if len(s.worlds) > maxSnapshots {
		var thinned []*sim.World
		for pair := range slices.Chunk(s.worlds, 2) {
			thinned = append(thinned, pair[0])
		}
		s.worlds, s.spacing = thinned, 2*s.spacing
	}
}

// latestUpTo returns the last saved copy of the cluster's state at or before the given step of the
// run, and the step at which it was saved.
func (s *snapshots) latestUpTo(step int) (*sim.World, int) {
	i := min(step/s.spacing, len(s.worlds)-1)
	for s.worlds[i] == nil {
		i--
	}
	return s.worlds[i], i * s.spacing
}
