package catchup

import (
	"iter"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/support/grayfailure"
)

// Durability decides whether a node has caught up, so that it can get a vote or the leadership and no client has to wait
// for it. Commits wait for disks, so it is not enough that the log has arrived. Nor do bytes tell: a disk that stalls under
// a light load lacks only a few. The leader therefore times rounds, in each of which the node must make durable what was
// committed when the round began (Ongaro, "Consensus: Bridging Theory and Practice", section 4.2.1).
type Durability struct {
	// Start is the time at which the current round began, or 0 before the first.
	Start time.Duration
	// Index is the position up to which the log was on the node's disk at that time.
	Index uint64
	// Target is the position up to which the log was committed at that time.
	Target uint64
	// LateAt is the time at which the node was last found late, or 0 if it has kept up since.
	LateAt time.Duration
}

// OnReport records a message by which the node shows that it has the log on disk up to durable. timeout is the time after
// which nodes suspect a silent peer. Nothing is recorded while the clock stands still, so a model has no more states.
func (d *Durability) OnReport(now time.Duration, durable, committed uint64, timeout time.Duration) {
	if now == d.Start {
		return
	}
	limit := grayfailure.StallTimeout(timeout)
	isOverdue := d.Start == 0 || (now-d.Start).Abs() > limit
	switch {
	case isOverdue && (durable < committed || d.Index < d.Target):
		d.LateAt = now
	case durable < d.Target:
	case durable > d.Index:
		d.LateAt = 0
	case (now - d.LateAt).Abs() > 2*limit: // A round without entries proves nothing, but an idle log has no other.
		d.LateAt = 0
	}
	if durable >= d.Target {
		d.Start, d.Index, d.Target = now, durable, committed
	}
}

// OnTick finds an overdue round without a report. A node may stop answering once it notices that its disk stalls.
func (d *Durability) OnTick(now, timeout time.Duration) {
	if d.Index < d.Target && (now-d.Start).Abs() > grayfailure.StallTimeout(timeout) {
		d.LateAt = now
	}
}

// IsCaughtUp reports whether the node's disk keeps up, and the committed bytes that have yet to reach the node are within
// the Tolerance of its link. The caller must have heard from the node lately.
func (d *Durability) IsCaughtUp(unreceivedBytes int, link *flow.Window) bool {
	return d.LateAt == 0 && unreceivedBytes <= Tolerance(link)
}

// UnreceivedBytes is Bytes for a call of IsCaughtUp. It stops counting beyond the Tolerance, because the lag may be long.
func UnreceivedBytes(values iter.Seq[protocols.Record], link *flow.Window) (bytes int) {
	for value := range values {
		if bytes += SizeOf(value); bytes > Tolerance(link) {
			break
		}
	}
	return bytes
}
