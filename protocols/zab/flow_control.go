package zab

import (
	"quorumlab/protocols"
	"quorumlab/protocols/internal/catchup"
	"quorumlab/protocols/internal/pending"
	"quorumlab/protocols/kv"
)

// Overload must lead to waiting or to a prompt refusal, and not to long queues in the links, in which ACKs and pings
// would wait too. The leader sends each proposal to all learners at once, so the only limit is on the writes that each
// node submits (package pending). ZooKeeper has a fixed globalOutstandingLimit for this purpose.
//
// The queue therefore grows in the link to a learner that is slower than the quorum. The leader measures it, and drops
// a learner that falls ever further behind (package catchup).

// sendTransaction sends a message that carries the transaction of e to the learner n.Nodes[position].
func (n *Node) sendTransaction(position int, e Entry, message protocols.Message, out *protocols.Effects) {
	n.Leading.Learners[position].Window.Add(n.Now, uint64(e.Zxid), catchup.SizeOf(e.Transaction))
	out.Send(n.Nodes[position], message)
}

// recordArrival records that the learner l has received the log up to zxid.
func (n *Node) recordArrival(l *Learner, zxid Zxid) {
	l.Window.AckThrough(n.Now, uint64(zxid), n.Options.syncTimeout())
	l.CatchUp.OnIndex(uint64(zxid))
}

// recordDurable records that the learner l has the log on disk up to zxid.
func (n *Node) recordDurable(l *Learner, zxid Zxid) {
	l.Durability.OnReport(n.Now, uint64(zxid), uint64(n.Leading.Committed), n.Options.syncTimeout())
}

// isCaughtUp reports whether n.Nodes[position] could vote or lead without delaying commits.
func (n *Node) isCaughtUp(position int) bool {
	l := &n.Leading.Learners[position]
	return l.Stage == Serving && l.Durability.IsCaughtUp(l.Window.BytesThrough(uint64(n.Leading.Committed)), &l.Window)
}

// probeDisks reports whether a change of members must wait, because a learner seems to have caught up but lacks proof. If
// that learner has nothing to write, the leader broadcasts a no-op. All learners count, so that no change overtakes another
// that waits. While one is pending, the next is refused anyway.
func (n *Node) probeDisks(out *protocols.Effects) (mustWait bool) {
	for p := range n.Leading.Learners {
		if d := &n.Leading.Learners[p].Durability; d.LacksProof && n.isCaughtUp(p) && n.PendingConfig.Quorum == 0 {
			mustWait = true
			if Zxid(d.Index) >= n.History.Last() {
				n.broadcast(0, 0, kv.Expire{}, out) // It ends no session.
			}
		}
	}
	return mustWait
}

// minPartsPerTick is the lowest rate at which a learner is assumed to write a snapshot to its disk. With parts of
// 64 KiB and ticks of 100 ms, that is 10 MB per second.
const minPartsPerTick = 16

// maxSyncStallTicks returns the number of ticks for which the synchronization of l may make no progress.
func (n *Node) maxSyncStallTicks(l *Learner) uint64 {
	return n.Options.InitLimit + n.Options.SyncLimit + uint64(l.CatchUp.Parts)/minPartsPerTick
}

// trackCatchUp runs at each tick, and reports whether the leader keeps the learner l. Uncommitted transactions do not
// count, because under load all followers are late with those.
func (n *Node) trackCatchUp(l *Learner) bool {
	h := &n.History
	lag := catchup.Lag{Bytes: l.Window.BytesThrough(uint64(n.Leading.Committed)), Tolerance: catchup.Tolerance(&l.Window), StateBytes: h.Compaction.SnapshotSize}
	if l.Stage == Serving {
		l.CatchUp.Tick(lag, catchup.StallTimeouts*n.Options.SyncLimit)
		return l.CatchUp.IsHeld
	}
	if l.Stage == SendingSnapshot {
		lag.Bytes = h.DeliveredBytes + h.ExtraBytes + len(h.Entries)*entryOverheadBytes
	}
	lag.Bytes = max(lag.Bytes, 1) // It has not caught up before it has acknowledged NEWLEADER.
	l.CatchUp.Tick(lag, n.maxSyncStallTicks(l))
	return l.CatchUp.IsHeld
}

// issueReceipt returns the receipt for the next pings.
func (n *Node) issueReceipt() pending.Receipt {
	leading := &n.Leading
	after := max(leading.LastReceipted, leading.Committed)
	last := after
	for i := range leading.Learners {
		zxid := n.lastReceived(i)
		if zxid > last && n.hasQuorum(func(p int) bool { return n.lastReceived(p) >= zxid }) {
			last = zxid
		}
	}
	receipt := n.Writes.IssueReceipt(n.Now, n.History.transactionsBetween(after, last))
	if receipt != nil {
		leading.LastReceipted = last
	}
	return receipt
}

// lastReceived returns the zxid up to which n.Nodes[position] has the log of the established leader, on disk or not.
func (n *Node) lastReceived(position int) Zxid {
	if position == n.Position && n.Phase == Broadcast {
		return n.History.Last()
	}
	if l := &n.Leading.Learners[position]; l.Stage == Serving && n.Phase == Broadcast {
		return Zxid(l.CatchUp.Index)
	}
	return 0
}
