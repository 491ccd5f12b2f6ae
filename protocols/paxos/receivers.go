package paxos

import (
	"slices"

	"quorumlab/protocols/internal/catchup"
)

// Receiver is a node that has been sent a snapshot, or a part of one, and is still catching up.
type Receiver struct {
	// Position is the node's index in Node.Nodes.
	Position int
	// Progress decides how long the slots after the snapshot are kept for it.
	catchup.Progress
	// Transfer says which parts it has been sent.
	Transfer catchup.Transfer
}

// receiverTimeout returns the number of heartbeat intervals for which a receiver may make no progress.
func (n *Node) receiverTimeout() uint64 { return catchup.StallTimeouts * n.transferTimeout() }

// receiverAt returns the receiver with the given index in n.Nodes, or nil.
func (n *Node) receiverAt(position int) *Receiver {
	for i := range n.Receivers {
		if n.Receivers[i].Position == position {
			return &n.Receivers[i]
		}
	}
	return nil
}

// recordPartRequested records that n.Nodes[peer] has asked for the part of n.Outgoing with the given index, and so has the earlier ones.
func (n *Node) recordPartRequested(peer int, part uint32) *Receiver {
	r := n.receiverAt(peer)
	if r == nil {
		n.Receivers = append(n.Receivers, Receiver{Position: peer})
		r = n.receiverAt(peer)
	}
	if r.Index != n.Outgoing.Slot || part > r.Parts {
		r.Progress = catchup.Begin(n.Outgoing.Slot, true)
	}
	r.OnParts(part)
	return r
}

// recordSlotsReceived records that n.Nodes[peer] has the log up to the slot last.
func (n *Node) recordSlotsReceived(peer int, last uint64) {
	if r := n.receiverAt(peer); r != nil {
		r.OnIndex(last)
	}
}

// firstSlotOfReceivers returns the first slot that compaction must keep for the receivers of a snapshot.
func (n *Node) firstSlotOfReceivers() uint64 {
	first := n.Chosen + 1
	for _, r := range n.Receivers {
		if r.IsHeld {
			first = min(first, r.Index+1)
		}
	}
	return first
}

// receiversOnTick forgets the receivers that have stopped asking, or get nowhere. One that may still ask for parts is
// remembered, or its next request would count as the start of a new transfer.
func (n *Node) receiversOnTick() {
	for i := range n.Receivers {
		if r := &n.Receivers[i]; r.IsHeld {
			lag := catchup.Lag{Tolerance: 4 * n.replyBytes(r.Position, false), StateBytes: n.Log.Compaction.SnapshotSize}
			lag.Bytes = catchup.Bytes(n.Log.valuesBetween(r.Index, n.Chosen))
			if n.isLeader() { // It accepts new proposals while it fills the gap before them, so those are no sign of falling behind.
				lag.Tolerance += catchup.Bytes(n.Log.valuesBetween(r.Index, n.Proposer.Peers[r.Position].Next-1))
			}
			r.Tick(lag, n.receiverTimeout())
		}
	}
	n.Receivers = slices.DeleteFunc(n.Receivers, func(r Receiver) bool { return !r.IsHeld && r.Index != n.Outgoing.Slot })
}
