package flow

import (
	"time"

	"quorumlab/protocols"
)

// Every node, the leader too, keeps a Window of the writes that it has submitted for its clients, until
// they have reached a quorum. That bounds the leader's backlog, whichever link is the slowest. Other
// writes wait at their node, which can still refuse them. A window of writes needs these functions too.

// WriteID returns the ID of a client's write in a Window. A collision only frees some room too early.
func WriteID(client protocols.ClientID, request uint64) uint64 {
	const oddMultiplier = 0x9e3779b97f4a7c15
	return uint64(client)*oddMultiplier + request
}

// WriteCost returns the room that a write of the given size takes in a Window. All nodes share the leader's
// links, so each may use only its share of the smallest window. Client 0 is a service that limits its own writes.
func WriteCost(client protocols.ClientID, bytes, nodes int) int {
	if client == 0 {
		return bytes
	}
	return bytes * nodes
}

// IsOverdue reports whether a write of the given size, which was last sent `waited` ago, may be sent
// again. It need not be in the window any more, because a later write may have overtaken it.
func (w *Window) IsOverdue(waited time.Duration, bytes int, timeout time.Duration) bool {
	withWrite := *w
	withWrite.Bytes = max(w.Bytes, bytes)
	return waited >= withWrite.ResendDelay(timeout)
}

// MakeRoom reports whether one more write may be sent. A full window admits one when its newest is overdue, as TCP's tail
// loss probe does, because nobody repeats a write that has no session or whose client has given up. The answer to that
// write acknowledges all before it.
func (w *Window) MakeRoom(now, timeout time.Duration) bool {
	if !w.IsFull() {
		return true
	}
	waited := (now - w.InFlight[len(w.InFlight)-1].SentAt).Abs()
	if waited <= w.ResendDelay(timeout) {
		return false
	}
	w.RoundTrip = min(waited, 2*timeout) // The link may have become thinner, so the next one waits twice as long.
	w.DropOldest()
	return true
}

// DropOldest forgets the oldest message, which must exist, because it is presumed lost.
func (w *Window) DropOldest() {
	w.Bytes -= w.InFlight[0].Bytes
	w.InFlight = w.InFlight[1:]
}

// RestartWait records that the path works, although nothing has been acknowledged.
func (w *Window) RestartWait(now time.Duration) {
	if w.WaitingSince != 0 {
		w.WaitingSince = now
	}
}

// Refusal returns why a request finds no room. An outage fills a window just as an overload does, but then nothing leaves it,
// even in the time that its oldest message takes on the thinnest link.
func (w *Window) Refusal(now, timeout time.Duration) string {
	if len(w.InFlight) > 0 && now-w.WaitingSince > 2*timeout+MaxTransmission(w.InFlight[0].Bytes) {
		return protocols.NoQuorum
	}
	return protocols.Busy
}

// Overload tells a burst of requests, which wait for room in a window, from a lasting overload, in which they are soon
// refused. A backlog that lasts, even one that does not grow, only delays every request, until clients give up on those
// that are served (controlled delay; Maurer, "Fail at scale", ACM Queue 2015).
type Overload struct {
	// BurstEnd is the clock reading after which the backlog counts as an overload, or 0 if there is none.
	BurstEnd time.Duration
}

// Update records whether the window is full and requests wait. A burst may last for one timeout.
func (o *Overload) Update(now time.Duration, hasBacklog bool, timeout time.Duration) {
	if end := now + timeout; !hasBacklog {
		o.BurstEnd = 0
	} else if o.BurstEnd == 0 || end < o.BurstEnd { // The clock may jump back.
		o.BurstEnd = end
	}
}

// HasBacklog returns what Update was last told.
func (o *Overload) HasBacklog() bool { return o.BurstEnd != 0 }

// MustRefuse reports whether a request that has waited for the given time must be refused.
func (o *Overload) MustRefuse(now, waited, timeout time.Duration) bool {
	return o.HasBacklog() && now > o.BurstEnd && waited.Abs() > timeout/8
}
