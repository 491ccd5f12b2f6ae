package paxos

import "quorumlab/protocols"

// "Paxos Made Simple" assumes that an acceptor never forgets. This file has what the two phases need
// when one does, because its disk was replaced or damaged. recovery.go explains why that is safe.

// recordPromiser counts the promise of n.Nodes[from]. It records with which disk that node has promised, and a bound
// on the votes that it has lost to disk damage.
func (proposer *Proposer) recordPromiser(from int, disk uint64, lostVotes VoteBound) {
	proposer.Responders |= bit(from)
	proposer.Disks[from] = disk
	proposer.LostVotes[from] = lostVotes
}

// hasForgotten reports whether the promise or pre-vote of member, which is n.Nodes[position], does not
// count, because its disk was replaced or it has lost a vote for an undecided slot.
func (n *Node) hasForgotten(position int, member Member) bool {
	return n.Proposer.Disks[position] != member.Disk || n.Proposer.LostVotes[position].Slot > n.Chosen
}

// openLostVotes returns an upper bound on the slots and ballots of the votes that the node may have
// lost to disk damage. It returns the zero value if all affected slots are already chosen, so that
// the loss no longer matters.
func (n *Node) openLostVotes() VoteBound {
	if n.LostVotes.Slot <= n.Chosen {
		return VoteBound{}
	}
	return n.LostVotes
}

// dismissLostVotes decides which phase 1 promises from acceptors with damaged disks may count
// toward this candidate's quorum. Normally none does, because a vote (accepted value) that the
// acceptor lost may have helped to choose a value. The promise does count if, for every slot that
// the acceptor may have lost, the candidate knows a vote with a ballot at least as high as that of
// the lost vote.
func (n *Node) dismissLostVotes() {
	proposer := &n.Proposer
	for p, lostVotes := range proposer.LostVotes {
		slot := n.Chosen + 1
		for _, vote := range proposer.Inherited {
			if vote.Slot == slot && vote.Ballot >= lostVotes.Ballot {
				slot++
			}
		}
		if slot > lostVotes.Slot {
			proposer.LostVotes[p] = VoteBound{}
		}
	}
}

// recordChosenPrefix records how far the log was chosen according to the votes in a promise. That is
// more than the promise itself says if a damaged record has kept the acceptor from applying those slots.
func (proposer *Proposer) recordChosenPrefix(votes []Vote) {
	for i := range votes {
		proposer.MaxVoteChosen = max(proposer.MaxVoteChosen, votes[i].Chosen)
	}
}

// isChosenValueLost reports whether a slot for which no promise has a vote is known to be chosen. Its
// value is then on no intact disk, and no other value may replace it.
func (proposer *Proposer) isChosenValueLost(slot uint64) bool { return slot <= proposer.MaxVoteChosen }

// mustCloseSlot reports whether an acceptor has lost its vote for slot or a later one. It counts in
// quorums again once those slots are chosen.
func (n *Node) mustCloseSlot(slot uint64) bool {
	return slot <= n.Proposer.FillUpTo && n.Options.MaxSlot == 0
}

// stepDownIfBehind makes a leader step down if a promise that arrives after its election shows that
// it lacks chosen slots, and reports whether it did. lastChosen is the last chosen slot according
// to that promise. Such slots can exist only if a node that elected the leader had lost votes
// unnoticed, because its disk was restored from a backup. A leader would wait forever for the
// missing slots, whereas a follower fetches them.
func (n *Node) stepDownIfBehind(lastChosen uint64, out *protocols.Effects) bool {
	if n.Proposer.Stage != Established || lastChosen <= n.Chosen {
		return false
	}
	n.stepDown("a late promise reports more chosen slots", out)
	return true
}

// reportQuorumLoss checks whether so many members have lost their disks, or the votes recorded
// there, that the rest cannot form a quorum. The first time that is so, it adds an event to the
// trace.
func (n *Node) reportQuorumLoss(out *protocols.Effects) {
	c := n.configurationAt(n.Chosen + 1)
	var lost []protocols.NodeID
	for _, m := range c.Members {
		if p, responded := n.responderPosition(m); responded && n.hasForgotten(p, m) {
			lost = append(lost, m.Node)
		}
	}
	if !n.QuorumLossReported && len(c.Members)-len(lost) < max(n.phase1Quorum(c), n.phase2Quorum(c)) {
		n.QuorumLossReported = true
		out.Note(protocols.QuorumLostNote(lost))
	}
}
