package timeline

import (
	"slices"

	"quorumlab/sim"
)

// Limits on what is kept: see the package documentation.
const (
	SnapshotsMax = 64
	SnapshotsAll = 3 * SnapshotsMax
	SpacingMin   = 256
)

// snapshot is the world after the given number of steps.
type snapshot struct {
	step  int
	state *sim.World
}

// snapshots are one run's snapshots, in ascending order.
type snapshots struct {
	kept    []snapshot
	spacing int
}

// newSnapshots returns just the initial snapshot.
func newSnapshots(start *sim.World) snapshots {
	return snapshots{kept: []snapshot{{0, start}}, spacing: SpacingMin}
}

// due reports whether a snapshot is wanted after a step.
func (s *snapshots) due(step int) bool {
	return step >= s.kept[len(s.kept)-1].step+s.spacing
}

// add keeps the state after a step later than all others, and thins out any excess.
func (s *snapshots) add(step int, state *sim.World) {
	s.kept = append(s.kept, snapshot{step, state})
	if len(s.kept) <= SnapshotsMax {
		return
	}
	s.spacing *= 2
	thinned := s.kept[:1]
	for _, k := range s.kept[1:] {
		if k.step >= thinned[len(thinned)-1].step+s.spacing {
			thinned = append(thinned, k)
		}
	}
	clear(s.kept[len(thinned):])
	s.kept = thinned
}

// wants reports whether the state after a step is worth keeping during a replay that is too
// long because snapshots were dropped.
func (s *snapshots) wants(step int) bool {
	return step%s.spacing == 0 && len(s.kept) < SnapshotsMax
}

// insert keeps the state after a step somewhere between the others.
func (s *snapshots) insert(step int, state *sim.World) {
	at, found := slices.BinarySearchFunc(s.kept, step, func(k snapshot, step int) int { return k.step - step })
	if !found {
		s.kept = slices.Insert(s.kept, at, snapshot{step, state})
	}
}

// before returns the last snapshot not after a step.
func (s *snapshots) before(step int) snapshot {
	at, found := slices.BinarySearchFunc(s.kept, step, func(k snapshot, step int) int { return k.step - step })
	if !found {
		at--
	}
	return s.kept[at]
}

// upTo returns the snapshots for a line that branches off at a step.
func (s *snapshots) upTo(step int) snapshots {
	n := len(s.kept)
	for n > 1 && s.kept[n-1].step > step {
		n--
	}
	return snapshots{kept: slices.Clone(s.kept[:n]), spacing: s.spacing}
}

// forget drops all but the first.
func (s *snapshots) forget() {
	clear(s.kept[1:])
	s.kept = s.kept[:1]
}
