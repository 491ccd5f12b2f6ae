package simplepaxos

import (
	"slices"

	"quorumlab/protocols"
)

// propose starts a new ballot in the first open slot, for all the requests that are waiting.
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

func (n *Node) onAccept(from protocols.NodeID, m Accept, out *protocols.Effects) {
	acceptor := n.Acceptors[m.Slot]
	if m.Ballot < acceptor.Promised {
		n.send(from, Reject{Promised: acceptor.Promised}, out)
		return
	}
	if !n.KeepsPromise { // The paper does not mention this step.
		acceptor.Promised = m.Ballot
	}
	acceptor.Accepted = m.Ballot
	acceptor.Value = m.Value
	n.store(m.Slot, acceptor, out)
	n.send(from, Accepted{Slot: m.Slot, Ballot: m.Ballot}, out)
}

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

func (n *Node) store(slot int, acceptor Acceptor, out *protocols.Effects) {
	acceptor.Slot = slot
	n.Acceptors[slot] = acceptor
	n.persist(protocols.Append{Record: acceptor}, out)
}
