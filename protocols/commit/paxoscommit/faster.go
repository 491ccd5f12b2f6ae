package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// In Faster Paxos Commit the resource managers learn the outcome of ballot 0 from the acceptors, one message
// delay before the coordinator could tell them.

// informManagers sends what acceptor a has accepted in ballot 0 to the resource managers, once it is on disk.
func (n *Node) informManagers(a *Acceptor, out *protocols.Effects) {
	for _, manager := range a.Managers {
		if manager != a.Transaction.Coordinator() {
			n.SendWhenDurable(&a.Outbox, manager, Phase2b{Transaction: a.Transaction, Values: a.Values}, out)
		}
	}
}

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

// haveAcceptorsAnnounced reports whether the other resource managers learn l's decision without a Decide.
func (n *Node) haveAcceptorsAnnounced(l *Leader) bool {
	isCommittedInBallot0 := l.Phase == Preparing && l.Decision == resource.Commit
	return n.Settings.Faster && isCommittedInBallot0 && !l.LacksResults
}
