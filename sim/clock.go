package sim

import "time"

// Clock is a node's own clock. Compared with simulated time it may have an offset, run fast or
// slow, and jump.
type Clock struct {
	// Base is the simulated time of the clock's last jump or change of drift.
	Base time.Duration
	// Reading is what the clock showed at Base.
	Reading time.Duration
	// Drift is how much faster than simulated time the clock runs, in parts per million. It is
	// negative if the clock is slow.
	Drift int64
}

// million is the denominator of a clock's drift, which is given in parts per million.
const million = 1_000_000

// Read returns what the node's clock shows at the given simulated time. That time must not precede
// the clock's last jump or change of drift.
func (c Clock) Read(now time.Duration) time.Duration {
	return c.Reading + c.AdvanceIn(now-c.Base)
}

// TimeToAdvance returns how much simulated time passes while the clock advances by d, rounded up.
func (c Clock) TimeToAdvance(d time.Duration) time.Duration {
	if c.Drift == 0 {
		return d
	}
	rate := time.Duration(million + c.Drift)
	return (d/rate)*million + ((d%rate)*million+rate-1)/rate
}

// AdvanceIn returns how far the node's clock advances, given its drift, while the simulated time
// advances by d. The multiplication is done in two parts, so that it does not overflow within a
// century.
func (c Clock) AdvanceIn(d time.Duration) time.Duration {
	if c.Drift == 0 {
		return d
	}
	return d + (d/million)*time.Duration(c.Drift) + (d%million)*time.Duration(c.Drift)/million
}

// Jump moves a node's clock forward by offset, or backward if offset is negative. now is the
// current simulated time.
func (c *Clock) Jump(now, offset time.Duration) {
	c.Base, c.Reading = now, c.Read(now)+offset
}

// SetDrift makes a node's clock run fast or slow, starting at the given simulated time. The drift
// is in parts per million, and negative for a slow clock.
func (c *Clock) SetDrift(now time.Duration, drift int64) {
	c.Base, c.Reading = now, c.Read(now)
	c.Drift = drift
}
