package primarybackup

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/pending"
)

// If a node passed on every write at once, full links would carry only writes whose clients have given up.
// So it admits only as many as its window allows. The others wait in its backlog, where they can still be refused.

// submitWrites runs after every event, and passes on the writes for which the window has room. One that finds no primary
// takes up room too, and is passed on when there is one.
func (n *Node) submitWrites(now time.Duration, out *protocols.Effects) {
	n.Writes.Submit(now, func(w pending.Write) pending.Outcome { return n.submitWrite(w.Requested, out) })
	if len(n.Writes.Backlog) > 0 && !n.Writes.Overload.HasBacklog() {
		n.Writes.Overload.Update(now, true, n.Writes.Timeout)
		out.SetTimer(protocols.Timer{Name: timerBacklog}, n.Settings.Tick, n.Settings.Tick)
	}
}

// releaseApplied removes the applied entries after the given index from the window. The window aims at half the
// usual latency, because a backup's write waits in the primary's link twice: as an entry, and as a commit index.
func (n *Node) releaseApplied(now time.Duration, after uint64) {
	unloaded := min(n.Writes.Window.BaseRoundTrip, n.Writes.Timeout) // Slow disks take that long, however few writes wait.
	for index := max(after, n.Snapshot.Last.Index) + 1; index <= n.Applied; index++ {
		n.Writes.Window.Ack(now, flow.WriteID(n.Log[n.offsetOf(index)].Origin()), n.Writes.Timeout/2+2*unloaded)
	}
}

// onBacklogTimer refuses the writes that have waited too long. It runs at every tick of an overload.
func (n *Node) onBacklogTimer(now time.Duration, out *protocols.Effects) {
	n.Writes.Tick(now, n.Settings.Tick, n.CurrentLeader() != 0, out)
	if n.Writes.Overload.HasBacklog() {
		out.SetTimer(protocols.Timer{Name: timerBacklog}, n.Settings.Tick, n.Settings.Tick)
	}
}

// PendingWrites implements pending.Submitter.
func (n *Node) PendingWrites() *pending.Writes { return &n.Writes }
