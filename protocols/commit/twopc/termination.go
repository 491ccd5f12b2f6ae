package twopc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// The termination protocol lets a participant in doubt learn the decision. The participant asks the
// coordinator, which answers from its table or, if it has forgotten the transaction, with the
// presumed decision. With inquiry=cooperative it also asks the other participants (Bernstein,
// Hadzilacos and Goodman, section 7.4). A participant that knows the decision reports it, and one
// that has not voted YES aborts. If all reachable participants are in doubt, two-phase commit
// blocks.

// onDoubtTimeout asks for the decision on a transaction that the participant is in doubt about or
// has decided heuristically.
func (n *Node) onDoubtTimeout(id resource.ID, out *protocols.Effects) {
	if _, inDoubt := n.InDoubt[id]; !inDoubt {
		return
	}
	n.OnStalled(n, id, out)
	n.Send(id.Coordinator(), Inquire{Transaction: id}, out)
	if n.Settings.Cooperative || n.Store.HasGuessed(id) { // The coordinator may never return to expose a wrong guess.
		for _, peer := range n.Store.Branches[id].Writers {
			if peer != n.Self && peer != id.Coordinator() {
				n.Send(peer, Inquire{Transaction: id, Watermark: n.Store.Watermarks[id.Coordinator()]}, out)
			}
		}
	}
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
}

// onInquire answers a participant in doubt. The coordinator sends its decision, or the presumed one
// if it does not know the transaction. It stays silent while it has not decided.
func (n *Node) onInquire(from protocols.NodeID, m Inquire, out *protocols.Effects) {
	t := n.Transactions.Find(m.Transaction)
	switch {
	case !n.Coordinates(m.Transaction):
		if !m.Watermark.Covers(m.Transaction.Seq()) { // Otherwise this node would forget the answer.
			n.advanceWatermark(m.Transaction.Coordinator(), m.Watermark)
		}
		n.answerPeerInquiry(from, m.Transaction, out)
	case t == nil:
		n.Send(from, Decide{Transaction: m.Transaction, Decision: n.Settings.presumedDecision()}, out)
	case t.Stage == StageAnnouncing:
		n.Send(from, n.decideMessage(t), out)
	}
}

// answerPeerInquiry answers another participant in cooperative termination. If this participant has
// not voted, it aborts. It reports an abort only once that is durable, so that a crash and a late
// Prepare cannot make it vote YES.
func (n *Node) answerPeerInquiry(from protocols.NodeID, id resource.ID, out *protocols.Effects) {
	branch, executed := n.Store.Branches[id]
	decision, finished := n.Store.IsFinished(id)
	switch {
	case executed && branch.Prepared, finished && decision == resource.Undecided:
		return // This node is in doubt too, or has forgotten the decision.
	case finished && decision == resource.Commit:
		n.Send(from, Decide{Transaction: id, Decision: resource.Commit}, out)
		return
	case !finished:
		n.resolve(id, resource.Abort, out)
	}
	if !slices.Contains(n.Inquirers[id], from) {
		n.Inquirers[id] = append(n.Inquirers[id], from)
	}
	if !n.Journal.IsForcing(id, txnmanager.ReasonResolved) {
		n.Journal.Force(resource.Resolved{Transaction: id, Decision: resource.Abort}, id, txnmanager.ReasonResolved, out)
	}
}
