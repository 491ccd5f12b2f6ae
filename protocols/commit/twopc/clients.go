package twopc

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// HandleDuplicate reports whether the client's request r is a retry that needs no new transaction,
// because the original is in progress or has committed. It implements txnmanager.Protocol.
//
// If the original has committed, the coordinator repeats the reply from n.Replies. That table is
// logged with each commit, so it survives a restart. The participants could not supply the reply:
// they keep only the answer to a client's last request, and none if they only read.
//
// If r is new, the client has given up its previous request. The coordinator then forgets that
// request's transaction, if the transaction has a single participant.
func (n *Node) HandleDuplicate(r protocols.Requested, out *protocols.Effects) bool {
	active, busy := n.ActiveRequests[r.Client]
	switch {
	case !busy || r.Client == 0:
	case r.Request <= active.Number:
		return true // The transaction in progress will reply.
	default:
		if t := n.Transactions.Find(active.Transaction); t != nil && t.Stage == StagePerforming {
			n.forget(active.Transaction, out)
		}
	}
	result, answered, _ := n.Replies.CachedResult(r.Client, r.Request)
	if answered {
		out.Reply(r.Client, r.Request, result)
	}
	return answered
}

// replyToClient sends the outcome of t to its client, if the client is still waiting for that
// request.
func (n *Node) replyToClient(t *Transaction, decision resource.Decision, out *protocols.Effects) {
	e := &t.ClientRequest
	if active := n.ActiveRequests[e.Client]; e.Client == 0 || active.Number != e.Request {
		return
	}
	delete(n.ActiveRequests, e.Client)
	n.Reply(e, decision, out)
}

// rememberResult keeps the result of t, if it has committed, for a retry of its request.
func (n *Node) rememberResult(t *Transaction) {
	if t.Decision != resource.Commit {
		return
	}
	if result := t.ClientRequest.Result(); result != nil {
		n.Replies.Remember(t.ClientRequest.Client, t.ClientRequest.Request, result)
	}
}

// collectsEarlierResults reports whether a NO with this answer only says that the client's request was executed
// before, and the coordinator needs the other votes to put the original results together.
func (t *Transaction) collectsEarlierResults(answer txnmanager.Answer) bool {
	return answer.Duplicate && !t.ClientRequest.NeedsExecuteRound()
}

// VisitUndecided implements txnmanager.Protocol.
func (n *Node) VisitUndecided(visit func(resource.ID, *txnmanager.ClientRequest)) {
	for i := range n.Transactions {
		if t := &n.Transactions[i]; t.Stage != StageAnnouncing {
			visit(t.ID, &t.ClientRequest)
		}
	}
}
