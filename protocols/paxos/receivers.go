package paxos

import "slices"

// A node that fetches a snapshot needs the slots after it too. If its sender compacted them, the node would
// fetch one snapshot after another for as long as clients write. The sender therefore keeps them. It gives up
// if the receiver stalls or falls ever further behind, so that the log stays bounded.

// Receiver is a node that has been sent a snapshot, or a part of one, and is still catching up.
type Receiver struct {
	// Position is the node's index in Node.Nodes.
	Position int
	// FirstMissing is the first slot that it will ask for.
	FirstMissing uint64
	// LastPart is the highest index of a part that it has been sent.
	LastPart uint32
	// LagMax is the number of slots by which it may lag, or 0 while it fetches the snapshot.
	LagMax uint64
	// Stalled counts the heartbeat intervals since FirstMissing or LastPart rose.
	Stalled uint64
}

// receiverTimeout returns the number of heartbeat intervals for which a receiver may make no progress. It allows
// for the time that the receiver needs to install the snapshot.
func (n *Node) receiverTimeout() uint64 { return 4 * n.transferTimeout() }

// receiverAt returns the receiver with the given index in n.Nodes, or nil.
func (n *Node) receiverAt(position int) *Receiver {
	for i := range n.Receivers {
		if n.Receivers[i].Position == position {
			return &n.Receivers[i]
		}
	}
	return nil
}

// recordPartSent records that n.Nodes[peer] is sent the part of n.Outgoing with the given index. A part that is
// sent again is no progress, because the link may lose all parts.
func (n *Node) recordPartSent(peer int, part uint32) {
	fresh := Receiver{Position: peer, FirstMissing: n.Outgoing.Slot + 1, LastPart: part}
	if r := n.receiverAt(peer); r == nil {
		n.Receivers = append(n.Receivers, fresh)
	} else if r.FirstMissing != fresh.FirstMissing || part > r.LastPart {
		*r = fresh
	}
}

// recordSlotsSent records that n.Nodes[peer] is sent chosen values, beginning at the slot first.
func (n *Node) recordSlotsSent(peer int, first uint64) {
	r := n.receiverAt(peer)
	if r == nil || first < r.FirstMissing {
		return
	}
	if r.LagMax == 0 {
		const slack = 64 // A short lag may double by chance.
		r.LagMax = 2*(n.Chosen+1-first) + slack
	} else if first == r.FirstMissing {
		return
	}
	r.FirstMissing = first
	r.Stalled = 0
}

// firstSlotOfReceivers returns the first slot that compaction must keep for the receivers of a snapshot.
func (n *Node) firstSlotOfReceivers() uint64 {
	first := n.Chosen + 1
	for _, r := range n.Receivers {
		if r.Stalled <= n.receiverTimeout() && (r.LagMax == 0 || n.Chosen < r.FirstMissing+r.LagMax) {
			first = min(first, r.FirstMissing)
		}
	}
	return first
}

// receiversOnTick forgets the receivers that have stalled or caught up. One that still asks for parts is
// remembered, or its next request would count as the start of a new transfer.
func (n *Node) receiversOnTick() {
	for i := range n.Receivers {
		r := &n.Receivers[i]
		r.Stalled = min(r.Stalled, n.receiverTimeout()) + 1
	}
	n.Receivers = slices.DeleteFunc(n.Receivers, func(r Receiver) bool {
		return r.Stalled > n.receiverTimeout() && r.FirstMissing != n.Outgoing.Slot+1
	})
}
