package zab

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/flow"
	"quorumlab/protocols/internal/queue"
	"quorumlab/protocols/kv"
)

// Overload must lead to waiting or to a prompt refusal, and not to long queues in the links, in which
// ACKs and pings would wait too. So each node limits the writes that it has proposed or forwarded, and
// not yet delivered. That one window covers the whole path of a write: the link to the leader, the links
// to a quorum, and the disks. Further writes wait in order at the node that has their client, which can
// still refuse them. ZooKeeper has a fixed globalOutstandingLimit at each server for this purpose.

// isThrottled reports whether w must wait for room in the window. An operator's change of members need
// not. Nor need a write without a client: it comes from the program around the node, such as a ZooKeeper
// server, which limits its own batches in flight.
func (w Write) isThrottled() bool {
	_, isChange := w.Command.(protocols.Reconfigure)
	return w.Client != 0 && !isChange
}

// canSubmit reports whether there is an epoch to which this node can send writes.
func (n *Node) canSubmit() bool {
	return n.isServing() && (n.isLearner() || !n.isHandingOver())
}

// submitBacklog runs after every event. It submits the waiting writes for which the window has room, and
// refuses those that have waited too long.
func (n *Node) submitBacklog(now time.Duration, out *protocols.Effects) {
	// A write may wait for two fsyncs, and a smaller window would not shorten that.
	roundTripMax := n.Options.syncTimeout() + 2*n.Storage.FsyncTime
	for len(n.Window.InFlight) > len(n.Writes) { // Writes finish in order, so they need no IDs.
		n.Window.Ack(now, 0, roundTripMax)
	}
	for len(n.Backlog) > 0 && n.canSubmit() {
		w := n.Backlog[0]
		switch {
		case !n.Window.IsFull() || !w.isThrottled():
			n.admitWrite(now, w, out)
		case n.Overload.MustRefuse(now, now-w.QueuedAt, n.Options.syncTimeout()):
			out.Refuse(w.Client, w.Request, protocols.Busy)
		default:
			n.Overload.Update(now, true, n.Options.syncTimeout())
			return
		}
		n.Backlog = queue.DropFirst(n.Backlog)
	}
	if !n.Window.IsFull() {
		n.Overload = flow.Overload{}
	}
}

// admitWrite submits w, and keeps it in the window until it is delivered.
func (n *Node) admitWrite(now time.Duration, w Write, out *protocols.Effects) {
	if refusal := n.submitWrite(w, out); refusal != "" {
		n.refuseWrite(w, refusal, out)
		return
	}
	bytes := 0
	if w.isThrottled() {
		bytes = flow.WriteCost(w.Client, flow.EntryOverhead+kv.SizeOf(w.Command), len(n.Nodes))
	}
	n.Writes = append(n.Writes, w)
	n.Window.Add(now, 0, bytes)
}
