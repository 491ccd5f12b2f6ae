package raft

import "quorumlab/protocols"

// In a leadership transfer (section 3.10) the leader stops accepting commands, waits until its
// successor has the whole log, and tells it to start an election at once.

func (n *Node) onTransferRequested(e protocols.Requested, to protocols.NodeID, out *protocols.Effects) {
	switch {
	case n.Role != Leader:
		out.Refuse(e.Client, e.Request, protocols.NotLeader)
	case to == n.Self.Node || n.transfer(to):
		out.Reply(e.Client, e.Request, nil)
	default:
		out.Refuse(e.Client, e.Request, protocols.NoQuorum)
	}
}

// transfer chooses a successor: the given voter or, for 0, the one with the longest log. It
// reports false if no such voter has caught up.
func (n *Node) transfer(to protocols.NodeID) bool {
	var best *Peer
	for id := range n.others {
		p := n.peer(id)
		if (to == 0 || to == id) && n.configuration().has(p.Server) && n.caughtUp(p) && (best == nil || p.Match > best.Match) {
			best = p
		}
	}
	if best != nil {
		n.Leadership.Successor, n.Leadership.Patience = best.Server.Node, n.Options.Election
	}
	return best != nil
}

// ageTransfer abandons a transfer that takes longer than an election timeout.
func (n *Node) ageTransfer() {
	if l := &n.Leadership; l.Patience > 0 {
		l.Patience--
	} else {
		l.Successor = 0
	}
}

// handOver steps down as it sends TimeoutNow. That message lets the successor override the
// lease, however late it arrives, so the leader could never rely on a lease again.
func (n *Node) handOver(out *protocols.Effects) {
	if p := n.peer(n.Leadership.Successor); p != nil && p.Match == n.Log.last().Index {
		out.Send(p.Server.Node, TimeoutNow{Term: n.Meta.Term})
		out.Note(protocols.Note{Kind: SteppedDown, Term: n.Meta.Term, Text: handedOver})
		n.become(Follower, out)
	}
}

func (n *Node) onTimeoutNow(out *protocols.Effects) {
	if n.eligible() {
		n.campaign(true, out)
	}
}
