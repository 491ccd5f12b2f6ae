package raft

import "quorumlab/protocols"

// In a leadership transfer (section 3.10) the leader stops accepting commands, waits until its
// successor has the whole log, and tells it to start an election at once.

// onTransferRequested handles and answers e, an operator's request to transfer leadership to the
// node `successor`. If that is 0, this node chooses the new leader.
func (n *Node) onTransferRequested(e protocols.Requested, successor protocols.NodeID, out *protocols.Effects) {
	switch {
	case n.Role != Leader:
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case successor == n.Self.Node:
		n.Leadership.Transferee = 0 // The latest request counts.
		out.Reply(e.Client, e.Request, nil)
	case n.startTransfer(successor):
		out.Reply(e.Client, e.Request, nil)
	default:
		out.Refuse(e.Client, e.Request, protocols.NotCaughtUp)
	}
}

// startTransfer begins to transfer leadership to successor or, if successor is 0, to the voter with
// the longest log. It returns false if the target is not a voter that has caught up.
func (n *Node) startTransfer(successor protocols.NodeID) bool {
	var best *Progress
	for id := range n.otherNodes {
		p := n.progressOf(id)
		if (successor == 0 || successor == id) && n.configuration().hasVoter(p.Server) && n.isReady(p) && (best == nil || p.Match > best.Match) {
			best = p
		}
	}
	if best != nil {
		n.Leadership.Transferee = best.Server.Node
		n.Leadership.TransferTicksLeft = n.Options.ElectionTicks
	}
	return best != nil
}

// tickTransfer abandons a leadership transfer that takes longer than an election timeout. It is
// called at each heartbeat.
func (n *Node) tickTransfer() {
	if l := &n.Leadership; l.TransferTicksLeft > 0 {
		l.TransferTicksLeft--
	} else {
		l.Transferee = 0
	}
}

// finishTransfer completes a leadership transfer once the successor has the whole log: the leader
// sends it TimeoutNow and steps down. The leader must not keep serving reads under its lease,
// because TimeoutNow lets the successor win an election before that lease ends.
func (n *Node) finishTransfer(out *protocols.Effects) {
	p, last := n.progressOf(n.Leadership.Transferee), n.Log.last().Index
	if p == nil {
		return
	}
	// A leader that was removed must go, even if the successor's disk is too slow for every attempt.
	mustGo := n.Leadership.TransferTicksLeft == 0 && !n.configuration().hasVoter(n.Self)
	if p.Match == last || p.Received == last && mustGo {
		out.Send(p.Server.Node, TimeoutNow{Term: n.Meta.Term})
		out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: reasonTransfer})
		n.becomeRole(Follower, out)
	}
}

// onTimeoutNow starts an election without a pre-vote, as the leader has requested.
func (n *Node) onTimeoutNow(out *protocols.Effects) {
	if n.isEligible() {
		n.campaign(true, out)
	}
}
