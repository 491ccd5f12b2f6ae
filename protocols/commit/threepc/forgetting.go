package threepc

import "quorumlab/protocols/commit/internal/resource"

// watermark covers the transactions that this node has begun and no longer coordinates. Participants may
// forget them.
//
// Forgetting is safe even for a transaction that the coordinator lost in a crash. The coordinator's
// own YES vote was then not on disk, so no participant can have precommitted.
func (n *Node) watermark() resource.Watermark {
	var open []uint64
	for i := range n.Leaders {
		if id := n.Leaders[i].Transaction; n.Coordinates(id) {
			open = append(open, id.Seq())
		}
	}
	return resource.NewWatermark(n.IDs.Next, open)
}
