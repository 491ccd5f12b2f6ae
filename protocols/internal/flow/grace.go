package flow

import "time"

// Grace lengthens a node's timeouts while leaders fail over large values. A link carries no heartbeat while
// it transmits a value, and every leader transmits the undecided values again. If that takes longer than the
// timeouts, no leader succeeds until both it and its followers wait longer.
type Grace struct {
	// Intervals is the number of heartbeat intervals that is added to the timeouts.
	Intervals uint64
	// Bytes is the largest size that has been observed in the current ballot or term, or 0.
	Bytes int
}

// maxGraceTimeouts limits the grace period, as a multiple of the timeout.
const maxGraceTimeouts = 64

// Observe records that the next leader may have to transmit values of the given size. What fits in the
// smallest window is not taken for the cause of a failure.
func (g *Grace) Observe(bytes int) {
	if bytes >= minLimit {
		g.Bytes = max(g.Bytes, bytes)
	}
}

// Extend doubles the timeouts for a new ballot or term, up to what the values need on the thinnest link.
func (g *Grace) Extend(timeoutIntervals uint64, interval time.Duration) {
	needed := uint64(MaxTransmission(g.Bytes) / interval)
	extended := min(2*g.Intervals+timeoutIntervals, needed, maxGraceTimeouts*timeoutIntervals)
	*g = Grace{Intervals: max(g.Intervals, extended)}
}

// Shorten takes one interval off the grace period, because a leader works.
func (g *Grace) Shorten() { *g = Grace{Intervals: max(g.Intervals, 1) - 1} }
