package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
)

// learnFromAcceptors lets a participant learn the decision directly from the acceptors (Faster
// Paxos Commit). It counts one acceptor's Phase2b for ballot 0, and decides once it has a quorum of
// them.
func (n *Node) learnFromAcceptors(from protocols.NodeID, m Phase2b, out *protocols.Effects) {
	p := n.Processes.Find(m.Transaction)
	if p == nil || p.State != StatePrepared || m.Ballot != 0 || len(m.Values) != len(p.Managers) || slices.Contains(p.AcceptedBy, from) {
		return
	}
	p.AcceptedBy = append(p.AcceptedBy, from)
	if len(p.AcceptedBy) >= n.Settings.quorum() {
		n.Decide(&p.ParticipantState, n.learnChosen(m.Transaction, p.Managers, m, out), out)
		n.SendWhenDurable(&p.Outbox, m.Transaction.Coordinator(), Done{Transaction: m.Transaction, Decision: p.State.Decision()}, out)
	}
}
