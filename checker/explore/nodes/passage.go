package nodes

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/sim"
)

// With Budgets.Ticks the nodes' clocks advance: now and then one tick passes on all of them
// at once, and during it at most one clock lags behind. No clock moves between two such
// steps. Timer durations do not count: timers fire whenever their own budgets allow.
//
// Skew is the maximum rate error of any clock. While the fastest possible clock, of rate
// 1+skew, advances by a tick, the slowest advances by (1-skew)/(1+skew) of a tick. The
// lagging clock advances by that much, and the others are treated as the fastest. So an
// interval of whole ticks on one clock is compared with the shortest that another clock can
// measure for it, and a lease is broken exactly when skew exceeds the drift that it allows
// for.

// ticksMax bounds how much time passes.
const ticksMax = 255

// million is a whole, in parts per million.
const million = 1_000_000

// lagging returns how far the lagging clock advances in a tick.
func (c *Config) lagging() time.Duration {
	rate := time.Duration(million + c.Skew)
	return (c.Tick*time.Duration(million-c.Skew) + rate - 1) / rate
}

// clock returns what a node's own clock reads.
func (m *Model) clock(c *content) time.Duration {
	return time.Duration(c.Ticks)*m.config.Tick - time.Duration(c.Lags)*(m.config.Tick-m.config.lagging())
}

// aged returns a node as it is when a tick has passed.
func (m *Model) aged(cell uint32, lags bool) uint32 {
	how := uint32(0)
	if lags {
		how = 1
	}
	return m.aging.Of(cell, how, func() uint32 {
		older := *m.cellOf(cell)
		older.Ticks++
		older.Lags += how
		return m.cellWord(&older)
	})
}

// passes reports whether more time can pass.
func (x *expander) passes(words []uint32) bool {
	return x.starting || x.budgets.Ticks > 0 && int(x.cellOf(words[0]).Ticks-x.born) < x.budgets.Ticks
}

// expandPassage adds the passing of a tick, during which one node's clock may lag.
func (x *expander) expandPassage() {
	if !x.passes(x.now) || x.hinted && x.config.Limits.AllHints {
		return
	}
	for late := range x.nodes + 1 {
		if late > 0 && x.config.Skew == 0 {
			break
		}
		s := x.begin()
		for i := range x.nodes {
			s.words[i] = x.aged(s.words[i], i+1 == late)
		}
		x.done(kindPass, late, 0, 0)
	}
}

// passTime calls do to advance the clocks of the simulator's world.
func (m *Model) passTime(w *sim.World, late protocols.NodeID, do func(sim.Choice, *sim.Fault)) {
	for i := range w.Nodes {
		id, by := w.Nodes[i].ID, m.config.Tick
		if id == late {
			by = m.config.lagging()
		}
		if by > 0 {
			do(sim.Choice{}, &sim.Fault{Kind: sim.JumpClock, Node: id, By: by})
		}
	}
}
