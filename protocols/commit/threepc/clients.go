package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// HandleDuplicate implements txnmanager.Protocol.
func (n *Node) HandleDuplicate(r protocols.Requested, out *protocols.Effects) bool {
	return txnmanager.HandleDuplicate(&n.Leaders, r, out)
}

// VisitUndecided implements txnmanager.Protocol.
func (n *Node) VisitUndecided(visit func(resource.ID, *txnmanager.ClientRequest)) {
	txnmanager.VisitUndecided(n.Leaders, visit)
}
