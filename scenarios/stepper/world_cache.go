package stepper

import "quorumlab/sim"

// worldCache holds the worlds before and after the step that led to the current position, so
// that they are not rebuilt from a snapshot for every frame.
type worldCache struct {
	at            Position
	before, after *sim.World
	step          sim.Step // step led from before to after.
	// checkpoint is the world at checkpointAt, shortly before the recently visited positions. It is kept
	// because a user who steps back usually keeps stepping back.
	checkpoint   *sim.World
	checkpointAt Position
	hashAt       Position // hashed is the position that sum and size belong to.
	hash         uint64
	encodedSize  int // size is the length in bytes of the world's canonical encoding.
}

// maxIncrementalSteps is the longest move forward for which worldCache advances its two worlds in
// place. For a longer move it rebuilds them from a snapshot.
const maxIncrementalSteps = 100

// moveTo updates the cache to position p and returns the cache.
func (v *worldCache) moveTo(p Position) *worldCache {
	switch {
	case v.at == p:
	case v.at.Branch == p.Branch && v.before != nil && p.Step > v.at.Step && p.Step <= v.at.Step+maxIncrementalSteps:
		for step := v.at.Step + 1; step <= p.Step; step++ { // Both worlds advance by one step.
			var again sim.Step
			p.Branch.replayStep(v.before, step-1, &again)
			v.step = sim.Step{} // Do not reuse the slices of a step that a caller may still hold.
			p.Branch.replayStep(v.after, step, &v.step)
		}
	case p.Step == 0:
		v.before, v.after, v.step = nil, p.Branch.worldAt(0), sim.Step{}
	default:
		v.before, v.step = v.worldAt(p.Branch, p.Step-1), sim.Step{}
		v.after = v.before.Clone()
		p.Branch.replayStep(v.after, p.Step, &v.step)
	}
	v.at = p
	return v
}

// checkpointDistance is the number of steps by which worldCache's checkpoint lies before the
// position for which it was made.
const checkpointDistance = 128

// worldAt returns the same world as Branch.worldAt, but is faster near recently visited positions.
func (v *worldCache) worldAt(b *Branch, step int) *sim.World {
	if v.checkpointAt.Branch != b || step < v.checkpointAt.Step || step > v.checkpointAt.Step+2*checkpointDistance {
		_, kept := b.snapshots.latestUpTo(step)
		v.checkpointAt = Position{b, max(step-checkpointDistance, kept)}
		v.checkpoint = b.worldAt(v.checkpointAt.Step)
	}
	return b.advance(v.checkpoint, v.checkpointAt.Step, step)
}

// maxQuickHashBytes is the size of the largest encoded world that can be hashed without delaying a
// frame.
const maxQuickHashBytes = 64 << 10
