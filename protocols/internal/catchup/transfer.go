package catchup

import (
	"iter"
	"time"

	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/kv"
)

// Transfer paces the parts of a snapshot on a link that may lose them (go-back-N). With one part in each round
// trip, a long link would be idle. The zero value has sent nothing.
type Transfer struct {
	// Acked is the number of parts that the receiver has said that it has.
	Acked uint32
	// Sent is the number of parts that it has, or that are on their way.
	Sent uint32
	// Window holds the latter.
	Window flow.Window
}

// OnAck records that the receiver has count parts, and reports whether that is more than it had.
func (t *Transfer) OnAck(now time.Duration, count uint32, timeout time.Duration) (hasAdvanced bool) {
	hasAdvanced = count > t.Acked
	if t.Acked = count; count > t.Sent { // It has them from an earlier attempt.
		t.Rewind()
	}
	t.Window.AckThrough(now, uint64(count), timeout)
	return hasAdvanced
}

// Rewind has the unacknowledged parts sent again. It begins with one, as in TCP after a timeout.
func (t *Transfer) Rewind() { *t = Transfer{Acked: t.Acked, Sent: t.Acked} }

// Next yields the parts that may be sent now, and records them as sent. Tiny parts, as in a model, go one at a time.
func (t *Transfer) Next(now time.Duration, parts []kv.Chunk) iter.Seq[kv.Chunk] {
	return func(yield func(kv.Chunk) bool) {
		for int(t.Sent) < len(parts) && (t.Sent == t.Acked || t.Window.IsBusy() && !t.Window.IsFull()) {
			part := parts[t.Sent].Built()
			t.Sent++
			if t.Window.Add(now, uint64(t.Sent), part.EncodedSize()); !yield(part) {
				return
			}
		}
	}
}

// OnBytes records that a long message is crossing the node's link. That is progress, unless the node falls behind meanwhile.
func (p *Progress) OnBytes() {
	if p.AwaitsSnapshot {
		p.StalledTicks = 0
	} else {
		p.HasAdvanced = p.IsHeld
	}
}
