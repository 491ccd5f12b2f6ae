package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// onPerformed passes the outcome of a one-phase transaction on to the client, and forgets the
// transaction.
func (n *Node) onPerformed(from protocols.NodeID, m txnmanager.Performed, out *protocols.Effects) {
	if l := n.Leaders.Find(m.Transaction); l != nil && l.ForwardPerformed(from, m, out) {
		n.Leaders.RemoveAndCancel(m.Transaction, txnmanager.TimerRetry, out)
	}
}
