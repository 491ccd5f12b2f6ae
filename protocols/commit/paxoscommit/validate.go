package paxoscommit

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// isWellFormed reports whether a correct peer could have built the message. Any other message is
// dropped before it can reach an assertion.
func (n *Node) isWellFormed(message protocols.Message) bool {
	switch m := message.(type) {
	case Prepare:
		return n.namesInstances(m.Request.Transaction, slices.Concat(m.Managers, m.Quorum)) && max(m.Watermark, m.FirstSeq) <= maxSeq
	case ProposePrepared:
		return n.namesInstances(m.Transaction, m.Managers) && max(m.Watermark, m.FirstSeq) <= maxSeq
	case Phase1a:
		return n.namesInstances(m.Transaction, m.Managers) && max(m.Watermark, m.FirstSeq) <= maxSeq
	case Phase2a:
		return n.namesInstances(m.Transaction, m.Managers)
	case Decide:
		return m.Decision.IsFinal()
	}
	return true
}

// namesInstances reports whether id is a valid transaction, and its coordinator and managers are nodes
// of the cluster.
func (n *Node) namesInstances(id resource.ID, managers []protocols.NodeID) bool {
	isUnknown := func(node protocols.NodeID) bool { return !slices.Contains(n.Settings.Nodes, node) }
	return id.Seq() <= maxSeq && !isUnknown(id.Coordinator()) && !slices.ContainsFunc(managers, isUnknown)
}
