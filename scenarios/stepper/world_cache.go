package stepper

import "quorumlab/sim"

// worldCache holds the cluster's states before and after the step that the user is viewing, so that
// they are not rebuilt from a snapshot for every frame.
type worldCache struct {
	at            Position
	before, after *sim.World
	step          sim.Step // step led from before to after.
	// checkpoint is the cluster's state at checkpointAt, shortly before the recently visited steps.
	// It is kept because a user who steps back usually keeps stepping back.
	checkpoint   *sim.World
	checkpointAt Position
	hashAt       Position // the position that hash and encodedSize belong to
	hash         uint64
	encodedSize  int // the length in bytes of the state's canonical encoding
}

// maxIncrementalSteps is the longest move forward for which the cached cluster states are advanced
// in place. For a longer move they are rebuilt from a snapshot.
const maxIncrementalSteps = 100

// moveTo makes the cache hold the cluster's states before and after the step at position p, and
// returns the cache.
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

// checkpointDistance is how many steps before the viewed one an extra copy of the cluster's state
// is kept, which makes stepping back fast.
const checkpointDistance = 128

// worldAt returns a copy of the cluster's state after the given step of run b. It is faster than
// Branch.worldAt near recently visited steps.
func (v *worldCache) worldAt(b *Branch, step int) *sim.World {
	if v.checkpointAt.Branch != b || step < v.checkpointAt.Step || step > v.checkpointAt.Step+2*checkpointDistance {
		_, kept := b.snapshots.latestUpTo(step)
		v.checkpointAt = Position{b, max(step-checkpointDistance, kept)}
		v.checkpoint = b.worldAt(v.checkpointAt.Step)
	}
	return b.advance(v.checkpoint, v.checkpointAt.Step, step)
}

// maxQuickHashBytes is the size of the largest encoded cluster state that can be hashed without
// delaying a frame.
const maxQuickHashBytes = 64 << 10
