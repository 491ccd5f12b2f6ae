package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// HandleDuplicate implements txnmanager.Protocol.
func (n *Node) HandleDuplicate(r protocols.Requested, out *protocols.Effects) bool {
	return txnmanager.HandleDuplicate(&n.Leaders, r, out)
}

// doneMessage returns the acknowledgement of m, with this participant's results if the coordinator lacks them.
func (n *Node) doneMessage(m Decide) Done {
	done := Done{Transaction: m.Transaction, Decision: m.Decision, HasResults: m.ResultsFor != 0}
	if done.HasResults {
		done.Results = n.Store.Branches[m.Transaction].Results
		if session := n.Store.Sessions[m.ResultsFor]; session.Transaction == m.Transaction {
			done.Results = session.Results
		}
	}
	return done
}

// VisitUndecided implements txnmanager.Protocol.
func (n *Node) VisitUndecided(visit func(resource.ID, *txnmanager.ClientRequest)) {
	txnmanager.VisitUndecided(n.Leaders, visit)
}
