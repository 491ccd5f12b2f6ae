package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// HandleDuplicate reports whether the node is already coordinating an undecided transaction for the
// client's request. It also forgets a transaction that the client has given up. It implements txnmanager.Protocol.
func (n *Node) HandleDuplicate(r protocols.Requested, out *protocols.Effects) bool {
	for i := len(n.Leaders) - 1; i >= 0; i-- {
		l := &n.Leaders[i]
		if l.Serves(r) {
			return true
		}
		if l.IsAbandonedBy(r) {
			n.Leaders.RemoveAndCancel(l.Transaction, txnmanager.TimerRetry, out)
		}
	}
	return false
}

// VisitUndecided implements txnmanager.Protocol.
func (n *Node) VisitUndecided(visit func(resource.ID, *txnmanager.ClientRequest)) {
	for i := range n.Leaders {
		if l := &n.Leaders[i]; l.Phase != Announcing {
			visit(l.Transaction, &l.ClientRequest)
		}
	}
}
