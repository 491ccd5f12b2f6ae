package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// ListInDoubt implements protocols.Resolver.
func (n *Node) ListInDoubt() []protocols.InDoubt { return n.DescribeInDoubt(n) }

// Deciders returns the acceptors. It implements txnmanager.Protocol.
func (n *Node) Deciders(id resource.ID) []protocols.NodeID { return n.Settings.acceptors(id) }

// Witnesses returns the resource managers. The acceptors are asked anyway, by the ballots of those that are in
// doubt. It implements txnmanager.Protocol.
func (n *Node) Witnesses(id resource.ID) []protocols.NodeID {
	if p := n.Processes.Find(id); p != nil {
		return p.Managers
	}
	return nil
}

// Tentative returns the decision that follows from the votes which this node has accepted as an acceptor. Other acceptors
// may yet choose others. It implements txnmanager.Protocol.
func (n *Node) Tentative(id resource.ID) (_ resource.Decision, isCertain bool) {
	switch a := n.Acceptors.Find(id); {
	case a == nil || a.Values == nil:
		return resource.Undecided, false
	case slices.Contains(a.Values, Aborted):
		return resource.Abort, false
	}
	return resource.Commit, false
}

// TellOutcome sends the decision if this resource manager has it. One that has not prepared makes sure that it never
// will, so that its instance can only choose Aborted. It implements txnmanager.Protocol.
func (n *Node) TellOutcome(to protocols.NodeID, id resource.ID, out *protocols.Effects) {
	decision, finished := n.Store.IsFinished(id)
	switch {
	case n.Processes.Find(id) != nil:
	case decision == resource.Commit:
		n.Send(to, Decide{Transaction: id, Decision: resource.Commit}, out)
	case !finished || decision == resource.Abort:
		n.participant().AbortDurably(id, to, Decide{Transaction: id, Decision: resource.Abort}, out)
	}
}
