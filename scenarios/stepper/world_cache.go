package stepper

import "quorumlab/sim"

// view holds the worlds before and after the step that led to the current position.
type view struct {
	at            Position
	before, after *sim.World
	// near is a world a few steps before those last viewed: a user who steps back usually
	// keeps stepping back.
	near   *sim.World
	nearAt Position
	step   sim.Step // that led from before to after
	hashed Position
	sum    uint64
	size   int // of what was hashed, in bytes
}

// strides is the most steps by which the two worlds are advanced one step at a time rather
// than copied afresh.
const strides = 100

// now has the view show a position.
func (v *view) now(p Position) *view {
	switch {
	case v.at == p:
	case v.at.Branch == p.Branch && v.before != nil && p.Step > v.at.Step && p.Step <= v.at.Step+strides:
		for step := v.at.Step + 1; step <= p.Step; step++ { // each of the two takes a step
			var again sim.Step
			p.Branch.redo(v.before, step-1, &again)
			v.step = sim.Step{} // what was returned of the last one stays as it is
			p.Branch.redo(v.after, step, &v.step)
		}
	case p.Step == 0:
		v.before, v.after, v.step = nil, p.Branch.worldAt(0), sim.Step{}
	default:
		v.before, v.step = v.worldAt(p.Branch, p.Step-1), sim.Step{}
		v.after = v.before.Clone()
		p.Branch.redo(v.after, p.Step, &v.step)
	}
	v.at = p
	return v
}

// nearby is how many steps before a visit the view keeps a world.
const nearby = 128

// worldAt is like the line's worldAt, but faster near recent positions.
func (v *view) worldAt(l *Branch, step int) *sim.World {
	if v.nearAt.Branch != l || step < v.nearAt.Step || step > v.nearAt.Step+2*nearby {
		_, kept := l.snapshots.before(step)
		v.nearAt = Position{l, max(step-nearby, kept)}
		v.near = l.worldAt(v.nearAt.Step)
	}
	return l.advanced(v.near, v.nearAt.Step, step)
}

// heavy is the size in bytes from which a world is slow to hash.
const heavy = 64 << 10
