package twopc

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// watermark covers the transactions that this coordinator no longer tracks. Participants may forget them.
func (n *Node) watermark() resource.Watermark {
	var open []uint64
	for i := range n.Transactions {
		open = append(open, n.Transactions[i].ID.Seq())
	}
	return resource.NewWatermark(n.IDs.Next, open)
}

// advanceWatermark discards this participant's state for old transactions. The given coordinator
// has forgotten the transactions that watermark covers, so the participant can forget them too.
func (n *Node) advanceWatermark(coordinator protocols.NodeID, watermark resource.Watermark) {
	n.Store.AdvanceWatermark(coordinator, watermark)
	forgotten := func(id resource.ID) bool { return id.Coordinator() == coordinator && watermark.Covers(id.Seq()) }
	for _, id := range slices.Sorted(maps.Keys(n.LockWaiters)) {
		if forgotten(id) { // Nobody waits for the answer.
			n.cancelWait(id)
		}
	}
	n.releaseAbandoned(forgotten)
	maps.DeleteFunc(n.Rejected, func(id resource.ID, _ bool) bool { return forgotten(id) })
}

// releaseAbandoned frees the locks of the transactions that have ended without this participant's vote. A presumed
// abort is sent only once, so its loss would otherwise block their keys until onUnpreparedTimeout.
func (n *Node) releaseAbandoned(hasEnded func(resource.ID) bool) {
	for _, id := range slices.Sorted(maps.Keys(n.Store.Branches)) {
		if _, isOnePhase := n.OnePhase[id]; hasEnded(id) && !isOnePhase && !n.Store.Branches[id].Prepared {
			n.Store.Release(id)
		}
	}
}
