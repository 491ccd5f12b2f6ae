package flow

import (
	"time"

	"quorumlab/protocols"
)

// Every node, the leader too, keeps a Window of the writes that it has submitted for its clients and
// has not applied yet. That bounds the leader's backlog, whichever link or disk is the slowest. Other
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

// IsStuck reports whether the window has been full for so long that its messages must be lost. Nobody
// repeats a write that has no session, or that its client has abandoned.
func (w *Window) IsStuck(now, timeout time.Duration) bool {
	const timeouts = 4
	return w.IsFull() && (now-w.InFlight[len(w.InFlight)-1].SentAt).Abs() > timeouts*timeout
}

// Overload tells a burst of writes, which wait, from a lasting overload, in which writes are soon refused.
// A node that served a long queue would serve only clients that are about to give up (Maurer, "Fail at
// scale", ACM Queue 2015).
type Overload struct {
	// Ticks counts the consecutive ticks at which the window was full.
	Ticks uint64
}

// OnTick records whether the window is full.
func (o *Overload) OnTick(isFull bool) {
	if isFull {
		o.Ticks++
	} else {
		o.Ticks = 0
	}
}

// Refusal returns the reason for refusing a write that has waited for longer than MaxWait.
func (o *Overload) Refusal() string {
	if o.Ticks > 0 {
		return protocols.Busy
	}
	return protocols.NoQuorum
}

// MaxWait returns the number of ticks after which a write that has not been submitted is refused. That is
// usualTicks unless the window is full.
func (o *Overload) MaxWait(usualTicks, timeoutTicks uint64) uint64 {
	burstTicks := 6 * timeoutTicks
	switch {
	case o.Ticks == 0:
		return usualTicks
	case o.Ticks <= burstTicks:
		return burstTicks
	}
	return overloadWait(timeoutTicks)
}

// IsLongWait reports whether a write has waited for room for so many ticks that its client may give up before
// the write is applied. The newest writes should then go first (Maurer's adaptive LIFO).
func (o *Overload) IsLongWait(ticks, timeoutTicks uint64) bool {
	return min(ticks, o.Ticks) >= overloadWait(timeoutTicks)
}

// overloadWait returns the number of ticks for which a write may wait in a lasting overload.
func overloadWait(timeoutTicks uint64) uint64 { return (timeoutTicks + 2) / 3 }
