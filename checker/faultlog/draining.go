package faultlog

import (
	"slices"
	"time"

	"quorumlab/network"
	"quorumlab/sim"
)

// A message that a fault has delayed may arrive long after that fault has ended, and on a stream it holds up all later
// ones. The link counts as degraded for as long as that lasts, but only while it really has a late message.

// drainingLink is a link whose fault has ended, and may still delay its messages.
type drainingLink struct {
	degradedLink
	// endedAt is when the fault ended.
	endedAt time.Duration
	// lateAt is the time after which the link's oldest message is late. It is sim.Forever if there is none, or if
	// a pause or a partition explains why it waits.
	lateAt time.Duration
}

// observeDraining notes which of t.draining have a late message, and forgets those that cannot have another.
func (t *FaultTracker) observeDraining(w *sim.World, now time.Duration) {
	kept := t.draining[:0]
	for _, l := range t.draining {
		queue := w.Network.Link(l.pair.From, l.pair.To).Queue
		oldest := slices.IndexFunc(queue, func(p network.Packet) bool { return !p.Break })
		lateAt := sim.Forever
		if oldest >= 0 && !w.Nodes[l.pair.To-1].Paused && w.Network.Reachable(l.pair.From, l.pair.To) {
			lateAt = max(queue[oldest].Sent, l.endedAt) + w.Setup().Tick // The time limits allow for a tick.
		}
		hasOldMessage := oldest >= 0 && queue[oldest].Sent < l.endedAt
		mayDelayNewOnes := l.delayMax != sim.Forever && now <= l.endedAt+l.delayMax
		if !hasOldMessage && !mayDelayNewOnes {
			lateAt = sim.Forever
		}
		if now > l.lateAt && now <= lateAt {
			t.health.DrainedAt, t.changedAt = now, now
		}
		if l.lateAt = lateAt; hasOldMessage || mayDelayNewOnes {
			kept = append(kept, l)
		}
	}
	t.draining = kept
}
