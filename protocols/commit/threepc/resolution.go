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

// TellOutcome answers as it would a poll that binds nobody. It implements txnmanager.Protocol.
func (n *Node) TellOutcome(to protocols.NodeID, id resource.ID, out *protocols.Effects) {
	n.onPoll(to, Poll{Transaction: id}, out)
}
