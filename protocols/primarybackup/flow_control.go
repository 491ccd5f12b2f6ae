package primarybackup

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
)

// If a node passed on every write at once, full links would carry only writes whose clients have given up.
// So it admits only as many as its window allows. The others wait in its backlog, where they can still be refused.

// QueuedWrite is a client's write that waits for room in the window.
type QueuedWrite struct {
	// Requested is the request.
	Requested protocols.Requested
	// QueuedAt is the clock reading when it arrived.
	QueuedAt time.Duration
}

// admit reports whether a write may be passed to the primary now, and otherwise adds it to the backlog.
func (n *Node) admit(now time.Duration, r protocols.Requested, out *protocols.Effects) bool {
	// A retry of an admitted write must not be refused.
	if n.Writes[r.Client].Request == r.Request {
		return true
	}
	if !n.Window.IsFull() {
		n.Window.Add(now, flow.WriteID(r.Client, r.Request), flow.WriteCost(r.Client, entryBytes(r.Command), len(n.Settings.Nodes)))
		return true
	}
	if !n.Overload.HasBacklog() {
		n.Overload.Update(now, true, n.Settings.TakeoverAfter)
		out.SetTimer(protocols.Timer{Name: timerBacklog}, n.Settings.Tick, n.Settings.Tick)
	}
	if at := slices.IndexFunc(n.Backlog, func(w QueuedWrite) bool { return w.Requested.Client == r.Client }); at >= 0 {
		if n.Backlog[at].Requested.Request >= r.Request {
			return false
		}
		n.Backlog = slices.Delete(n.Backlog, at, at+1) // The client has moved on.
	}
	n.Backlog = append(n.Backlog, QueuedWrite{Requested: r, QueuedAt: now})
	return false
}

// releaseApplied removes the applied entries after the given index from the window. The window aims at half the
// usual latency, because a backup's write waits in the primary's link twice: as an entry, and as a commit index.
func (n *Node) releaseApplied(now time.Duration, after uint64) {
	for index := max(after, n.Snapshot.Last.Index) + 1; index <= n.Applied; index++ {
		n.Window.Ack(now, flow.WriteID(n.Log[n.offsetOf(index)].Origin()), n.Settings.TakeoverAfter/2)
	}
}

// serveBacklog handles the waiting writes for which the window has room.
func (n *Node) serveBacklog(now time.Duration, out *protocols.Effects) {
	for len(n.Backlog) > 0 && !n.Window.IsFull() {
		r := n.Backlog[0].Requested
		n.Backlog = queue.DropFirst(n.Backlog)
		n.onRequested(now, r, out)
	}
}

// onBacklogTimer refuses the writes that have waited too long. It runs at every tick of an overload.
func (n *Node) onBacklogTimer(now time.Duration, out *protocols.Effects) {
	s := &n.Settings
	if n.Window.IsStuck(now, s.TakeoverAfter) { // The primary drops a write whose client has moved on.
		n.Window.Clear()
	}
	n.Overload.Update(now, n.Window.IsFull() || len(n.Backlog) > 0, s.TakeoverAfter)
	for len(n.Backlog) > 0 && n.Overload.MustRefuse(now, now-n.Backlog[0].QueuedAt, s.TakeoverAfter) {
		r := n.Backlog[0].Requested
		n.Backlog = queue.DropFirst(n.Backlog)
		out.Refuse(r.Client, r.Request, protocols.Busy)
	}
	if n.Overload.HasBacklog() {
		out.SetTimer(protocols.Timer{Name: timerBacklog}, s.Tick, s.Tick)
	}
}
