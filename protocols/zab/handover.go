package zab

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/internal/pending"
)

// Hand-over must change the epoch, or the leader, without an election and without waiting
// for a timeout: when an epoch's zxids are used up, when the leader is no longer a member,
// and when an operator wants another leader. The leader stops proposing, commits its
// proposals, and names its successor: itself, if possible. All notified nodes begin
// discovery with the successor as if they had elected it; any failure on the way ends in an
// election as usual. Clients notice only a pause: requests made meanwhile, and those on
// their way to the old epoch, go to the new one. (ZooKeeper names a successor when members
// change, and relies on timeouts when the zxids run out, ZOOKEEPER-1277.)

// isHandingOver reports whether the leader has stopped proposing, because its zxids are used up, an
// operator has named a successor, or the leader is being removed from the configuration.
func (n *Node) isHandingOver() bool {
	return n.Leading.Counter >= n.Options.CounterMax || n.Leading.Successor != 0 ||
		n.PendingConfig.Quorum > 0 && !n.PendingConfig.isVoter(n.Disks, n.Position) || !n.ActiveConfig.isVoter(n.Disks, n.Position)
}

// handOverIfDue completes a leadership transfer. Once the leader has stopped proposing for the
// transfer and all its proposals are committed, it announces its successor and ends its epoch.
func (n *Node) handOverIfDue(out *protocols.Effects) {
	leading := &n.Leading
	if n.Role != LeadingFollowers || n.Phase != Broadcast || !n.isHandingOver() || leading.Committed != n.History.Last() {
		return
	}
	why := "the epoch's zxids are used up"
	successor := n.Self
	switch {
	case !n.ActiveConfig.isVoter(n.Disks, n.Position):
		why = "the leader is no longer a member"
		successor = n.bestSuccessor()
	case leading.Successor != 0:
		why = "an operator requested it"
		if position, _ := n.positionOf(leading.Successor); n.canTakeOver(position) { // It may have failed or been removed since.
			successor = leading.Successor
		}
	}
	if successor == 0 {
		n.startLooking("the leader is no longer a member", out)
		return
	}
	epoch := leading.Epoch
	out.Note(protocols.Note{Kind: protocols.TransferringLeadership, Term: uint64(epoch), Slot: uint64(successor), Text: why})
	for p := range leading.Learners {
		l := &leading.Learners[p]
		switch l.Stage {
		case Serving:
			out.Send(n.Nodes[p], HandOver{Epoch: epoch, Leader: successor})
		case 0:
		default:
			out.Send(n.Nodes[p], Close{Attempt: l.Attempt})
		}
	}
	n.joinSuccessor(epoch, successor, out)
}

// onTransferRequested handles and answers an operator's request e to transfer leadership to
// successor. If successor is 0, the most up-to-date follower is chosen.
func (n *Node) onTransferRequested(e protocols.Requested, successor protocols.NodeID, out *protocols.Effects) {
	if successor == 0 {
		successor = cmp.Or(n.Leading.Successor, n.bestSuccessor())
	}
	position, known := n.positionOf(successor)
	switch {
	case n.Role != LeadingFollowers || n.Phase != Broadcast:
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case successor == n.Self && n.Leading.Successor == 0:
		out.Reply(e.Client, e.Request, nil)
	case successor != n.Self && (!known || !n.canTakeOver(position)):
		out.Refuse(e.Client, e.Request, protocols.NotCaughtUp)
	case n.isHandingOver() && successor != n.Leading.Successor:
		out.Refuse(e.Client, e.Request, protocols.Conflict)
	default:
		out.Reply(e.Client, e.Request, nil)
		n.Leading.Successor = successor
		n.handOverIfDue(out)
	}
}

// canTakeOver reports whether n.Nodes[position] is a voter that has caught up, and so can become the next
// leader.
func (n *Node) canTakeOver(position int) bool {
	return n.isCaughtUp(position) && n.ActiveConfig.isVoter(n.Disks, position)
}

// bestSuccessor returns the follower to which this leader should hand over: the synchronized voter
// that has acknowledged the highest zxid. It returns 0 if there is none.
func (n *Node) bestSuccessor() protocols.NodeID {
	best := -1
	for p := range n.Leading.Learners {
		if n.canTakeOver(p) && (best < 0 || n.Leading.Learners[p].Acked >= n.Leading.Learners[best].Acked) {
			best = p
		}
	}
	if best < 0 {
		return 0
	}
	return n.Nodes[best]
}

// handleAtLearner leaves the current epoch and joins the designated next leader, m.Leader, without
// an election.
func (m HandOver) handleAtLearner(n *Node, out *protocols.Effects) {
	n.joinSuccessor(m.Epoch, m.Leader, out)
}

// joinSuccessor handles a leadership transfer: the leader of the given epoch has handed over to the
// node successor, which may be this node. This node leaves that epoch and, without an election,
// begins Zab's discovery phase with the successor as its leader. Waiting writes and reads are kept
// for the next epoch.
func (n *Node) joinSuccessor(epoch Epoch, successor protocols.NodeID, out *protocols.Effects) {
	n.HandoverEpoch = epoch
	n.TouchedClients = nil
	n.Following = FollowerState{}
	n.Leading = LeaderState{}
	n.Election.Vote = Vote{
		Leader: successor, Zxid: n.History.Last(), Round: n.Election.Round, PeerEpoch: epoch,
	}
	out.Note(protocols.Note{Kind: Elected, Term: uint64(epoch), Slot: uint64(successor), Text: "by handover"})
	n.follow(successor, out)
}

// resubmitRequests submits the waiting client requests again after a planned change of leader, once
// the new epoch is established. If a write was proposed in the old epoch, then by now it has either
// been delivered or been discarded for good. Writes that belong to no client session are not
// repeated, because their duplicates could not be detected.
func (n *Node) resubmitRequests(out *protocols.Effects) {
	if n.HandoverEpoch == 0 {
		return
	}
	n.HandoverEpoch = 0
	n.Writes.Restart()
	n.Writes.DeleteFunc(func(w pending.Write) bool { return w.AnswerFromSession(&n.Sessions, out) })
	n.Reads.Restart()
}
