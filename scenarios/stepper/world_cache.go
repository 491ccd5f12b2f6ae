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
	// keyWorld is the cluster's state at the last step before the viewed one that has commentary, a
	// fault or a violation.
	keyWorld cached[Position, *sim.World]
	// hashAt is the run and step of the cluster state that hash and encodedSize describe.
	hashAt      Position
	hash        uint64
	encodedSize int // the length in bytes of the state's canonical encoding
}

// maxIncrementalSteps is the most steps that the user can jump forward in the debugger with the
// cached state of the cluster being advanced in place. After a longer jump, that state is rebuilt
// from a snapshot.
const maxIncrementalSteps = 100

// moveTo makes the cache hold the cluster's states before and after the step at position p, and
// returns the cache.
func (c *worldCache) moveTo(p Position) *worldCache {
	switch {
	case c.at == p:
	case c.at.Branch == p.Branch && c.before != nil && p.Step > c.at.Step && p.Step <= c.at.Step+maxIncrementalSteps:
		for step := c.at.Step + 1; step <= p.Step; step++ { // Both worlds advance by one step.
			var again sim.Step
			p.Branch.replayStep(c.before, step-1, &again)
			c.step = sim.Step{} // Do not reuse the slices of a step that a caller may still hold.
			p.Branch.replayStep(c.after, step, &c.step)
		}
	case p.Step == 0:
		c.before, c.after, c.step = nil, p.Branch.worldAt(0), sim.Step{}
	default:
		c.before, c.step = c.worldAt(p.Branch, p.Step-1), sim.Step{}
		c.after = c.before.Clone()
		p.Branch.replayStep(c.after, p.Step, &c.step)
	}
	c.at = p
	return c
}

// checkpointDistance is how many steps before the viewed one an extra copy of the cluster's state
// is kept, which makes stepping back fast.
const checkpointDistance = 128

// worldAt returns a copy of the cluster's state after the given step of run b. It replays from a
// cached state, so near recently viewed steps it is faster than Branch.worldAt.
func (c *worldCache) worldAt(b *Branch, step int) *sim.World {
	if c.checkpointAt.Branch != b || step < c.checkpointAt.Step || step > c.checkpointAt.Step+2*checkpointDistance {
		_, kept := b.snapshots.latestUpTo(step)
		c.checkpointAt = Position{b, max(step-checkpointDistance, kept)}
		c.checkpoint = b.worldAt(c.checkpointAt.Step)
	}
	return b.advance(c.checkpoint, c.checkpointAt.Step, step)
}

// maxQuickHashBytes is the size of the largest encoded cluster state that the debugger can hash
// without noticeably delaying a redraw of the screen.
const maxQuickHashBytes = 64 << 10
