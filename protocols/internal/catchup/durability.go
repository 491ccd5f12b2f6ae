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
//
// A round without entries says nothing about a disk. That is enough for the leadership, which a stalled node soon loses. But
// a vote stays, and the change that could take it back would need that disk. So a change of members waits for proof, and
// the leader of an idle log appends a no-op to get it.
type Durability struct {
	// Start is the time at which the current round began, or 0 before the first.
	Start time.Duration
	// Index is the position up to which the log was on the node's disk at that time.
	Index uint64
	// Target is the position up to which the log was committed at that time.
	Target uint64
	// ProvenAt is the time at which the node has last made an entry durable within a round that was not overdue.
	ProvenAt time.Duration
	// LacksProof is true if that was too long before the last report.
	LacksProof bool
	// IsLate is true from an overdue round until the node completes one in time.
	IsLate bool
}

// OnReport records a message by which the node shows that it has the log on disk up to durable. timeout is the time after
// which nodes suspect a silent peer. A proof lasts while the clock stands still, so a model has no more states.
func (d *Durability) OnReport(now time.Duration, durable, committed uint64, timeout time.Duration) {
	if now == d.Start && !d.LacksProof {
		return
	}
	limit := grayfailure.StallTimeout(timeout)
	isOverdue := d.Start == 0 || (now-d.Start).Abs() > limit
	if isOverdue {
		d.IsLate = durable < committed || d.Index < d.Target
	} else if durable >= d.Target {
		d.IsLate = false
		if durable > d.Index {
			d.ProvenAt = now
		}
	}
	d.LacksProof = (now - d.ProvenAt).Abs() > limit
	if durable >= d.Target {
		d.Start, d.Index, d.Target = now, durable, committed
	}
}

// IsCaughtUp reports whether the node's disk is not late, and the committed bytes that have yet to reach the node are within
// the Tolerance of its link. The caller must have heard from the node lately.
func (d *Durability) IsCaughtUp(unreceivedBytes int, link *flow.Window) bool {
	return !d.IsLate && unreceivedBytes <= Tolerance(link)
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
