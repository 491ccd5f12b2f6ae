package simplepaxos

import (
	"slices"

	"quorumlab/protocols"
)

// propose is phase 1(a): the proposer picks a new ballot, and asks the acceptors for a promise. It does so in
// the first open slot, for all the requests that are waiting.
func (n *Node) propose(out *protocols.Effects) {
	if len(n.Waiting) == 0 {
		n.Proposal = Proposal{}
		out.CancelTimer(retry)
		return
	}
	n.Round++
	n.persist(protocols.SetMeta{Meta: Meta{Round: n.Round}}, out)
	n.Proposal = Proposal{
		Slot: n.Applied + 1, Ballot: protocols.NewBallot(n.Round, n.Self), Value: slices.Clone(n.Waiting),
		Promises: map[protocols.NodeID]bool{}, Accepts: map[protocols.NodeID]bool{},
	}
	out.SetTimer(retry, 2*n.Tick, 4*n.Tick)
	n.sendAll(Prepare{Slot: n.Proposal.Slot, Ballot: n.Proposal.Ballot}, out)
}

// onPrepare is phase 1(b): unless it has promised a higher ballot, the acceptor promises to accept no lower one,
// and reports what it has accepted last.
func (n *Node) onPrepare(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	n.Round = max(n.Round, m.Ballot.Count())
	acceptor := n.Acceptors[m.Slot]
	if m.Ballot < acceptor.Promised {
		n.send(from, Reject{Promised: acceptor.Promised}, out)
		return
	}
	acceptor.Promised = m.Ballot
	n.store(m.Slot, acceptor, out)
	n.send(from, Promise{Slot: m.Slot, Ballot: m.Ballot, Accepted: acceptor.Accepted, Value: acceptor.Value}, out)
}

// onPromise is phase 2(a): with promises from a majority, the proposer asks the acceptors to accept the value of
// the highest ballot among them, or its own value if they report none.
func (n *Node) onPromise(from protocols.NodeID, m Promise, out *protocols.Effects) {
	proposal := &n.Proposal
	if m.Slot != proposal.Slot || m.Ballot != proposal.Ballot || len(proposal.Promises) >= n.majority() {
		return
	}
	proposal.Promises[from] = true
	if m.Accepted > proposal.Highest {
		proposal.Highest = m.Accepted
		proposal.Value = m.Value
	}
	if len(proposal.Promises) == n.majority() {
		// This goes to all acceptors, not only to those that promised.
		n.sendAll(Accept{Slot: m.Slot, Ballot: m.Ballot, Value: proposal.Value}, out)
	}
}

// onAccept is phase 2(b): the acceptor accepts the value, unless it has promised a higher ballot.
func (n *Node) onAccept(from protocols.NodeID, m Accept, out *protocols.Effects) {
	acceptor := n.Acceptors[m.Slot]
	if m.Ballot < acceptor.Promised {
		n.send(from, Reject{Promised: acceptor.Promised}, out)
		return
	}
	acceptor.Promised = m.Ballot // The paper does not mention this step; doc.go says why it is needed.
	acceptor.Accepted = m.Ballot
	acceptor.Value = m.Value
	n.store(m.Slot, acceptor, out)
	n.send(from, Accepted{Slot: m.Slot, Ballot: m.Ballot}, out)
}

// onAccepted counts acceptances. A value is chosen once a majority has accepted it in one ballot.
func (n *Node) onAccepted(from protocols.NodeID, m Accepted, out *protocols.Effects) {
	proposal := &n.Proposal
	if m.Slot != proposal.Slot || m.Ballot != proposal.Ballot {
		return
	}
	proposal.Accepts[from] = true
	if len(proposal.Accepts) == n.majority() {
		chosen := Chosen{Slot: m.Slot, Value: proposal.Value}
		out.SendOthers(n.Self, n.Nodes, chosen)
		n.learn(chosen, out)
	}
}

// learn records a chosen value. If this node was proposing in that slot, it goes on to the next.
func (n *Node) learn(m Chosen, out *protocols.Effects) {
	if _, known := n.Learned[m.Slot]; known {
		return
	}
	n.Learned[m.Slot] = m.Value
	n.persist(protocols.Append{Record: m}, out)
	n.apply(out)
	if n.Proposal.Slot != 0 && n.Proposal.Slot <= n.Applied {
		n.propose(out)
	}
}

func (n *Node) majority() int { return len(n.Nodes)/2 + 1 }

// store writes the acceptor's state to disk. The reply waits for that write in send.
func (n *Node) store(slot int, acceptor Acceptor, out *protocols.Effects) {
	acceptor.Slot = slot
	n.Acceptors[slot] = acceptor
	n.persist(protocols.Append{Record: acceptor}, out)
}
