package zab

import "quorumlab/protocols"

// Two histories must never be mistaken for one because they have the same zxids. No run of
// the protocol produces such histories as long as disks keep their data. But a node may be
// restored from an older copy of its disk, and lead or follow alongside one that has been
// away; knowing no better, they reuse an epoch that they have forgotten. A node that then
// returns with the original epoch finds its zxids in the leader's log, although they name
// different transactions.
//
// So each epoch also has a nonce, which its transactions carry: the leader's clock reading
// when it chose the epoch. DIFF and TRUNC carry the nonce of the last transaction to keep.
// A node that has a different nonce there, or none, or has delivered what it is told to
// cut, asks for SNAP. As always, the next leader decides which history is lost; some loss
// was certain before the two met. (ZooKeeper has compared the replicas' digests since
// version 3.6, and leaves the remedy to operators.)

// checkCommonPrefix reports whether this follower's log agrees with the leader's. The leader's DIFF
// or TRUNC message has told the follower to keep its log up to kept.Zxid. The logs agree if the
// follower has the leader's transaction at that zxid, and has not applied any later one. Otherwise
// the follower starts an election, and asks for a snapshot when it next joins a leader.
func (n *Node) checkCommonPrefix(kept Diff, out *protocols.Effects) bool {
	nonce, found := n.History.findNonce(kept.Zxid)
	same := nonce == kept.Nonce || nonce == 0 || kept.Nonce == 0 // The nonce of a damaged record is unknown (0).
	if found && same && n.History.zxidAt(n.History.Applied) <= kept.Zxid {
		return true
	}
	n.Diverged = true
	out.Note(protocols.Note{Kind: protocols.Diverged, Term: uint64(kept.Epoch), Slot: uint64(kept.Zxid)})
	n.startLooking("its history diverges from the leader's", out)
	return false
}
