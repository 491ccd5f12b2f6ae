package twopc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// In one-phase commit the only participant makes the decision. The coordinator just relays the
// request and the response, and must never decide in the participant's place.

// sendPerform asks the only participant of the transaction t to execute and commit it in one phase,
// and sets the retry timer.
func (n *Node) sendPerform(t *Transaction, out *protocols.Effects) {
	node := t.ClientRequest.Parts[0].Node
	request := t.ClientRequest.RequestFor(t.ID, node)
	request.Writers = request.Participants
	watermark := n.watermark()
	n.Send(node, txnmanager.Perform{Request: request, Watermark: watermark.Below, AboveWatermark: watermark.Above}, out)
	if node != n.Self { // A message to the node itself cannot be lost.
		n.setTimer(txnmanager.TimerRetry, t.ID, n.Settings.Retry, out)
	}
}

// onPerform executes a transaction that has no other participant. If the transaction writes,
// onPerform force-writes (fsyncs) its commit or refusal before responding.
func (n *Node) onPerform(from protocols.NodeID, m txnmanager.Perform, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advanceWatermark(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	_, executed := n.Store.Branches[id]
	if _, finishing := n.OnePhase[id]; executed || finishing {
		return // The transaction's record is being forced.
	}
	outcome := n.execute(from, m, &m.Request, out)
	switch {
	case outcome.Wait:
	case outcome.Superseded:
		n.Send(from, txnmanager.Performed{Transaction: id, Answer: txnmanager.Answer{Superseded: true}}, out)
	case outcome.Duplicate, m.Request.IsReadOnly():
		n.Store.Release(id)
		answer := txnmanager.Answer{Results: outcome.Results, Refusal: outcome.Refusal, Reply: outcome.Reply}
		n.Send(from, txnmanager.Performed{Transaction: id, Answer: answer}, out)
	case outcome.Vote == resource.No:
		n.OnePhase[id] = resource.RefuseOnePhase(&m.Request, outcome.Refusal)
		n.Journal.Force(n.OnePhase[id], id, txnmanager.ReasonOnePhase, out)
	default:
		n.OnePhase[id] = n.Store.PrepareOnePhase(id)
		n.Journal.Force(n.OnePhase[id], id, txnmanager.ReasonOnePhase, out)
	}
}

// onOnePhaseForced commits or aborts transaction id, which has no other participant, now that its
// log record has been fsynced. It then reports the outcome to the coordinator. An earlier report
// would be unsafe, because after a crash a retry could end differently.
func (n *Node) onOnePhaseForced(id resource.ID, out *protocols.Effects) {
	record := n.OnePhase[id]
	delete(n.OnePhase, id)
	n.Store.ApplyOnePhase(record)
	answer := txnmanager.Answer{Results: record.Branch.Results, Refusal: record.Refusal}
	n.Send(id.Coordinator(), txnmanager.Performed{Transaction: id, Answer: answer, Logged: true}, out)
}

// onPerformed handles the reply of a transaction's only participant, which has executed and decided
// the transaction in one phase. The coordinator passes the outcome on to the client, and forgets
// the transaction.
func (n *Node) onPerformed(m txnmanager.Performed, out *protocols.Effects) {
	t := n.Transactions.Find(m.Transaction)
	if t == nil || t.Stage != StagePerforming {
		return
	}
	e := t.ClientRequest
	n.forget(m.Transaction, out)
	if n.ActiveRequests[e.Client].Transaction == m.Transaction {
		delete(n.ActiveRequests, e.Client)
	}
	e.ReplyOnePhase(m.Answer, out)
}
