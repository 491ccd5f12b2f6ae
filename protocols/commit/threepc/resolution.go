package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// ListInDoubt implements protocols.Resolver.
func (n *Node) ListInDoubt() []protocols.InDoubt { return n.DescribeInDoubt(n) }

// Deciders returns the cohort. It implements txnmanager.Protocol.
func (n *Node) Deciders(id resource.ID) []protocols.NodeID {
	if p := n.Processes.Find(id); p != nil {
		return p.Cohort
	}
	return nil
}

// Witnesses returns the cohort. It implements txnmanager.Protocol.
func (n *Node) Witnesses(id resource.ID) []protocols.NodeID { return n.Deciders(id) }

// Tentative returns the decision that this process has precommitted or preaborted. That is the outcome if the quorum for
// the opposite is the whole cohort: with termination=quorum this process never joins it, and in E3PC every later
// ballot hears of its attempt. It implements txnmanager.Protocol.
func (n *Node) Tentative(id resource.ID) (_ resource.Decision, isCertain bool) {
	p := n.Processes.Find(id)
	if p == nil || p.State != Precommitted && p.State != Preaborted {
		return resource.Undecided, false
	}
	decision, opposite := resource.Commit, Preaborted
	if p.State == Preaborted {
		decision, opposite = resource.Abort, Precommitted
	}
	return decision, n.Settings.Termination != terminationSimple && n.Settings.quorum(opposite, len(p.Cohort)) == len(p.Cohort)
}

// TellOutcome answers as it would a poll that binds nobody. It implements txnmanager.Protocol.
func (n *Node) TellOutcome(to protocols.NodeID, id resource.ID, out *protocols.Effects) {
	n.onPoll(to, Poll{Transaction: id}, out)
}
