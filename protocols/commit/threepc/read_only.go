package threepc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// onExecuted handles a participant's report that it has executed its part of a transaction. Once
// all participants have done so and hold their locks, the coordinator requests their votes. If one
// could not execute its part, the coordinator aborts the transaction.
func (n *Node) onExecuted(from protocols.NodeID, m txnmanager.Executed, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil {
		return
	}
	switch l.RecordExecuted(from, m) {
	case txnmanager.MustAbort:
		n.decide(l, resource.Abort, out)
	case txnmanager.AllSucceeded:
		n.enterPhase(l, Voting, txnmanager.Union(resource.Nodes(l.ClientRequest.Parts), l.Cohort...), out)
	}
}
