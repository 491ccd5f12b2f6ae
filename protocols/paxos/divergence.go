package paxos

import "quorumlab/protocols"

// Two logs must never be considered equal just because they have the same slots. No run of
// the protocol produces such logs as long as disks keep their data. But a node may get an
// older copy of its disk back and form a quorum with a node that has been away: they cannot
// detect this, and may choose another value in a slot that the third node has applied.
//
// Each command therefore has a nonce: the clock reading of the leader that first proposed it. The
// lineage of a log up to a slot is a checksum of the nonces up to that slot. A node that reports
// how far its log is chosen also reports the lineage. A follower whose lineage differs defers to
// the leader: it requests a snapshot and ignores all other messages until it has one. It keeps its
// promise and those votes that it has not compacted. If the follower has already compacted the
// reported slot, it detects the divergence when the others reach a slot that it still has.

// lineageAt returns a checksum of the applied log up to slot, which nodes compare to detect that
// their logs conflict. It returns 0 if slot is compacted or not yet applied.
func (n *Node) lineageAt(slot uint64) protocols.Nonce {
	e := n.Log.entryAt(slot)
	switch {
	case slot == n.Chosen:
		return n.Lineage
	case slot < n.Chosen && e != nil:
		return e.Lineage
	}
	return 0
}

// detectDivergence reports whether this node's log and that of the peer n.Nodes[from] differ
// anywhere up to the given slot. peerChecksum is the peer's checksum of those slots. The logs can
// differ only if some node lost writes unnoticed, as when its disk is restored from a backup. If
// they differ, this node requests the peer's snapshot.
func (n *Node) detectDivergence(from int, slot uint64, peerChecksum protocols.Nonce, out *protocols.Effects) bool {
	if own := n.lineageAt(slot); own == peerChecksum || own == 0 || peerChecksum == 0 {
		return false
	}
	n.stepDown("its log diverges from the others'", out)
	n.resetElectionTimer(out)
	out.Note(protocols.Note{Kind: protocols.Diverged, Slot: slot})
	n.Leader = 0
	n.DivergedFrom = n.Nodes[from]
	n.Incoming = IncomingSnapshot{From: from, ConflictSlot: slot}
	out.Send(n.DivergedFrom, LearnRequest{Last: slot})
	return true
}

// shouldHandle reports whether the node processes the message in e. Normally it does. But a node
// whose log was found to conflict with a peer's processes only the parts of that peer's snapshot,
// which will replace the log, and the probes that precede their repetition.
func (n *Node) shouldHandle(e protocols.Received) bool {
	_, part := e.Message.(SnapshotPart)
	_, probe := e.Message.(Probe)
	return n.DivergedFrom == 0 || (part || probe) && e.From == n.DivergedFrom
}

// divergedOnTick runs periodically on a node whose log was found to conflict with a peer's. It
// repeats the request for that peer's snapshot. If the transfer is idle for too long, the node
// resumes with its old log, and will detect the conflict again.
func (n *Node) divergedOnTick(out *protocols.Effects) {
	r := &n.Incoming
	r.Age++
	switch {
	case r.Age > n.longestPartTimeout():
		n.DivergedFrom = 0
		n.Incoming = IncomingSnapshot{}
	case r.Age > 1 && r.Slot == 0:
		out.Send(n.DivergedFrom, LearnRequest{Last: r.ConflictSlot})
	case r.Age > 1:
		out.Send(n.DivergedFrom, SnapshotRequest{Slot: r.Slot, Part: r.Assembly.Next()})
	}
}

// rejoin returns this node to normal operation after a conflict between its log and a peer's has
// been resolved by installing the peer's snapshot. The node keeps its votes (accepted values) for
// the slots after the snapshot. It writes them to disk anew, because their old records may wrongly
// mark some of those slots as chosen.
func (n *Node) rejoin() {
	first := n.Log.First
	entries := n.Log.Entries
	if first > n.Chosen+1 {
		n.LostVotes = n.LostVotes.union(VoteBound{first - 1, n.VoteLimit.Ballot})
	}
	n.Log.Entries = nil
	n.Log.First = n.Chosen + 1
	n.DivergedFrom = 0
	n.DurableChosen = 0
	n.LastDamagedSlot = 0
	for i, e := range entries {
		if slot := first + uint64(i); slot > n.Chosen && e.Ballot != 0 {
			n.appendVote(slot, e.Ballot, e.Value)
		}
	}
}
