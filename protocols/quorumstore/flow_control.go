package quorumstore

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/kv"
)

// If operations wait in full links until they time out, and are repeated meanwhile, the links carry
// nothing of use. A coordinator therefore starts only as many operations as its window allows. Other
// requests wait in its backlog, where they can still be refused.

// QueuedRequest is a client's request that waits for room in the coordinator's window.
type QueuedRequest struct {
	// Requested is the request. Its command is a kv.Command.
	Requested protocols.Requested
	// QueuedAt is the time at which it arrived.
	QueuedAt time.Duration
}

// Transmission records that an operation has sent a large message, or any while the links were busy.
type Transmission struct {
	// To is the receiver.
	To protocols.NodeID
	// HintFor is as in Store.
	HintFor protocols.NodeID
	// IsStore is true for a Store, and false for a Fetch.
	IsStore bool
	// Tick is the age that the operation had at the last copy.
	Tick uint64
}

// duration returns the length of the given number of ticks.
func (s *Settings) duration(ticks uint64) time.Duration { return time.Duration(ticks) * s.Tick }

// latencyMax returns the longest time that operations should take if the window is full.
func (s *Settings) latencyMax() time.Duration { return s.duration(s.Timeout) / 2 }

// valueBytes returns the total size of the values of the given versions.
func valueBytes(versions []Version) (bytes int) {
	for i := range versions {
		bytes += len(versions[i].Value)
	}
	return bytes
}

// expectedBytes estimates the largest message of an operation. The replicas will probably send what
// this node has.
func (n *Node) expectedBytes(c kv.Command) int {
	return flow.EntryOverhead + max(c.Size(), valueBytes(n.Cells[c.Key].Versions))
}

// admit starts an operation for a new request, or else adds the request to the backlog.
func (n *Node) admit(now time.Duration, r protocols.Requested, out *protocols.Effects) {
	if len(n.Backlog) == 0 && !n.Window.IsFull() {
		n.startOperation(now, r, out)
		return
	}
	n.Backlog = append(n.Backlog, QueuedRequest{Requested: r, QueuedAt: now})
}

// serveBacklog runs after every event. It starts the waiting requests for which the window has room, and
// refuses those that have waited too long. It needs no timer, because the operations in the window have theirs.
func (n *Node) serveBacklog(now time.Duration, out *protocols.Effects) {
	n.releaseFinished(now)
	timeout := n.Settings.duration(n.Settings.Timeout)
	for len(n.Backlog) > 0 {
		r := n.Backlog[0].Requested
		switch {
		case n.Clients[r.Client].Request != r.Request: // The client has moved on.
		case !n.Window.IsFull():
			n.startOperation(now, r, out)
			n.releaseFinished(now) // A read may need no other node.
		case n.Overload.MustRefuse(now, now-n.Backlog[0].QueuedAt, timeout):
			refusal := n.Window.Refusal(now, timeout)
			n.Clients[r.Client] = protocols.Reply{Client: r.Client, Request: r.Request, Refusal: refusal}
			out.Refuse(r.Client, r.Request, refusal)
		default:
			n.Overload.Update(now, true, timeout)
			return
		}
		n.Backlog = queue.DropFirst(n.Backlog)
	}
	if !n.Window.IsFull() {
		n.Overload = flow.Overload{}
	}
}

// FinishedOperation is an operation that needs its room in the window no longer.
type FinishedOperation struct {
	// Number is Operation.Number.
	Number uint64
	// HasTimedOut is true if too few replicas have answered.
	HasTimedOut bool
}

// releaseFinished removes the operations that have finished in this step from the window.
func (n *Node) releaseFinished(now time.Duration) {
	for _, f := range n.Finished {
		if f.HasTimedOut {
			n.Window.Expire(now, f.Number, n.Settings.latencyMax())
		} else {
			n.Window.AckOnly(now, f.Number, n.Settings.latencyMax())
		}
	}
	n.Finished = n.Finished[:0]
}

// isOverdue reports whether a message that o sent at the given age must have left its link by now.
func (n *Node) isOverdue(o *Operation, tick uint64) bool {
	waited := n.Settings.duration(o.Ticks - tick)
	if len(n.Backlog) == 0 && waited >= n.Settings.latencyMax() {
		return true // A later copy would be of no use, and this one displaces no request.
	}
	return n.Window.IsOverdue(waited, n.expectedBytes(o.Command), n.Settings.latencyMax())
}

// awaitsLateReplies reports whether o outlives its timeout, without sending anything more. A write that has been
// sent cannot be refused, so its client gains nothing if it is given up while the replies wait in busy links.
func (n *Node) awaitsLateReplies(o *Operation) bool {
	const timeoutsMax = 3
	isSentWrite := o.Phase == PhaseStore && o.Command.Op != kv.Get
	isAwaited := !o.Replied && n.Clients[o.Client].Request == o.Request
	return isSentWrite && isAwaited && len(o.Transmissions) > 0 && o.Ticks < timeoutsMax*n.Settings.Timeout
}

// admitMessage reports whether o may send the message t, and records it if so. It may not while an earlier
// copy can still be in the link.
func (n *Node) admitMessage(o *Operation, t Transmission) bool {
	t.Tick = o.Ticks
	at := slices.IndexFunc(o.Transmissions, func(earlier Transmission) bool {
		return earlier.To == t.To && earlier.HintFor == t.HintFor && earlier.IsStore == t.IsStore
	})
	isLarge := t.IsStore && flow.MaxTransmission(n.expectedBytes(o.Command)) > 0
	switch {
	case at >= 0 && isLarge && o.Replied && o.Number != n.Operations[0].Number:
		return false // Answered writes have left the window, so only the oldest is repeated.
	case at >= 0 && !n.isOverdue(o, o.Transmissions[at].Tick):
		return false
	case at >= 0:
		o.Transmissions[at] = t
	case isLarge, n.Window.IsBusy():
		o.Transmissions = append(o.Transmissions, t)
	}
	return true
}

// canHintsWait reports whether busy links explain the silence of o's owners, and nothing is lost if
// hints are sent at a later tick.
func (n *Node) canHintsWait(o *Operation) bool {
	isUrgent := n.Settings.Sloppy && !o.Replied || o.Ticks+1 >= n.Settings.Timeout
	return !isUrgent && len(o.Transmissions) > 0 && !n.isOverdue(o, 0)
}

// Shipment records a LeafRange that may still be in its link. A damaged node repeats its request at every tick. If
// each copy were answered, every range would wait behind more copies than the one before.
type Shipment struct {
	// Round is that of the request.
	Round uint64
	// FirstLeaf is the first leaf that it asks for.
	FirstLeaf int
	// SentAt is the time of the last answer.
	SentAt time.Duration
	// Pause is how long the same request is ignored after that.
	Pause time.Duration
}

// answers reports whether s is the answer to the request.
func (s Shipment) answers(request Digest) bool {
	return s.Round == request.Round && s.FirstLeaf == request.FirstLeaf
}

// isInFlight reports whether s answers the request, and may not have arrived yet.
func (s Shipment) isInFlight(now time.Duration, request Digest) bool {
	return s.answers(request) && (now-s.SentAt).Abs() < s.Pause
}

// recordShipment records an answer of the given size to a damaged peer. The pause doubles with each
// repetition, until it suffices for the thinnest link.
func (n *Node) recordShipment(now time.Duration, peer protocols.NodeID, request Digest, bytes int) {
	pause := 2 * n.Settings.duration(n.Settings.Timeout)
	if last := n.Shipments[peer]; last.answers(request) {
		pause = 2 * last.Pause
	}
	pause = min(pause, flow.MaxTransmission(bytes))
	if pause > 0 {
		n.Shipments[peer] = Shipment{Round: request.Round, FirstLeaf: request.FirstLeaf, SentAt: now, Pause: pause}
	}
}

// entryBytes returns the approximate size of the given entries on the wire.
func entryBytes(entries []Entry) (bytes int) {
	for _, entry := range entries {
		bytes += flow.EntryOverhead + len(entry.Key) + valueBytes(entry.Versions)
	}
	return bytes
}
