package paxos

import "quorumlab/protocols"

// Two logs must never be considered equal just because they have the same slots. No run of
// the protocol produces such logs as long as disks keep their data. But a node may get an
// older copy of its disk back and form a quorum with a node that has been away: they cannot
// detect this, and may choose another value in a slot that the third node has applied.
//
// So each command has a nonce: the clock reading of the leader that first proposed it. A log has a lineage
// up to each slot, computed from the nonces up to there. A node that reports how far its log is chosen also
// reports the lineage. A follower whose lineage differs there defers to the leader: it asks for a snapshot
// and ignores everything else until it has one. It keeps what it promised and accepted, except votes that
// it had discarded. If it has discarded that slot, because it got much further than the others later did,
// it finds out when they reach the slots that it still has.

// lineage returns the log's lineage up to a slot, or 0 if that is no longer or not yet known.
func (n *Node) lineage(slot uint64) protocols.Nonce {
	switch e := n.Log.at(slot); {
	case slot == n.Chosen:
		return n.Lineage
	case slot < n.Chosen && e != nil:
		return e.Lineage
	}
	return 0
}

// diverges reports whether the log differs from another node's up to a slot, and if so
// starts adopting that node's log.
func (n *Node) diverges(from int, slot uint64, lineage protocols.Nonce, out *protocols.Effects) bool {
	if own := n.lineage(slot); own == lineage || own == 0 || lineage == 0 {
		return false
	}
	n.depose("its log diverges from the others'", out)
	n.disarm(out)
	out.Note(protocols.Note{Kind: protocols.Diverged, Slot: slot})
	n.Leader, n.Apart, n.Receiving = 0, n.Nodes[from], Receiving{From: from}
	out.Send(n.Apart, LearnRequest{})
	return true
}

// heeds reports whether the node processes a message.
func (n *Node) heeds(e protocols.Received) bool {
	_, part := e.Message.(SnapshotPart)
	return n.Apart == 0 || part && e.From == n.Apart
}

// apartOnTick asks again for what has not arrived. If nothing more arrives, the node
// rejoins as it is, and will be notified again.
func (n *Node) apartOnTick(out *protocols.Effects) {
	r := &n.Receiving
	r.Age++
	switch {
	case r.Age > n.Options.Election:
		n.Apart, n.Receiving = 0, Receiving{}
	case r.Age > 1 && r.Slot == 0:
		out.Send(n.Apart, LearnRequest{})
	case r.Age > 1:
		out.Send(n.Apart, SnapshotRequest{Slot: r.Slot, Part: r.Assembly.Next()})
	}
}

// rejoin rewrites the votes for slots after the new snapshot, because the records on disk
// say that some of them are chosen.
func (n *Node) rejoin() {
	first, entries := n.Log.First, n.Log.Entries
	if first > n.Chosen+1 {
		n.Unsure = n.Unsure.and(VoteBound{first - 1, n.Limit.Ballot})
	}
	n.Log.Entries, n.Log.First = nil, n.Chosen+1
	n.Apart, n.Settled, n.Doubt = 0, 0, 0
	for i, e := range entries {
		if slot := first + uint64(i); slot > n.Chosen && e.Ballot != 0 {
			n.record(slot, e.Ballot, e.Value)
		}
	}
}
