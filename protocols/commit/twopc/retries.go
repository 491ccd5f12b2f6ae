package twopc

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// Links may lose and duplicate messages. So the coordinator repeats a request until it is answered, and a
// participant repeats its answer.

// onRetryTimer repeats the unanswered messages of a transaction's current stage.
func (n *Node) onRetryTimer(id resource.ID, now time.Duration, out *protocols.Effects) {
	t := n.Transactions.Find(id)
	switch {
	case t == nil || t.Stage == StageDeciding || t.Stage == StageCollecting:
	case t.Stage == StagePerforming && n.AllowResend(n, id, &t.ClientRequest, t.ClientRequest.Parts[0].Node, now, out):
		n.sendPerform(t, out)
	case t.Stage == StageAnnouncing:
		n.resendDecision(t, out)
	default:
		for _, p := range t.Participants {
			isAwaited := t.Stage == StageExecuting && !p.Executed || t.Stage == StageVoting && p.Vote == ""
			if isAwaited && n.AllowResend(n, id, &t.ClientRequest, p.Node, now, out) {
				n.sendRequest(t, p.Node, n.watermark(), out)
			}
		}
		n.setTimer(txnmanager.TimerRetry, id, n.Settings.Retry, out)
	}
}

// resendDecision repeats the decision on t to the participants for which it is the oldest unacknowledged one. One that
// is down may owe hundreds of acknowledgements, so the other decisions wait until it answers.
func (n *Node) resendDecision(t *Transaction, out *protocols.Effects) {
	t.AckWait = min(t.AckWait+n.Settings.Retry, n.Settings.VoteTimeout)
	at, _ := n.Transactions.Search(t.ID)
	for i := range t.Participants {
		if p := &t.Participants[i]; p.NeedsDecision && !p.Acked {
			p.IsResendDue = slices.ContainsFunc(n.Transactions[:at], func(older Transaction) bool {
				return older.Stage == StageAnnouncing && older.awaitsAck(p.Node)
			})
			if !p.IsResendDue {
				n.Send(p.Node, n.decideMessage(t), out)
			}
		}
	}
	n.setTimer(txnmanager.TimerRetry, t.ID, n.Settings.Retry, out)
}

// resendDueDecisions sends a participant the decisions that resendDecision has held back.
func (n *Node) resendDueDecisions(node protocols.NodeID, out *protocols.Effects) {
	for i := range n.Transactions {
		t := &n.Transactions[i]
		for k := range t.Participants {
			if p := &t.Participants[k]; p.Node == node && p.IsResendDue && !p.Acked {
				p.IsResendDue = false
				n.Send(node, n.decideMessage(t), out)
			}
		}
	}
}

// CountOverdue implements txnmanager.Protocol.
func (n *Node) CountOverdue(node protocols.NodeID) (count int) {
	for i := range n.Transactions {
		t := &n.Transactions[i]
		if t.AckWait >= n.Settings.VoteTimeout && t.awaitsAck(node) {
			count++
		}
	}
	return count
}

// awaitsAck reports whether the node has yet to acknowledge the decision on t.
func (t *Transaction) awaitsAck(node protocols.NodeID) bool {
	return slices.ContainsFunc(t.Participants, func(p ParticipantStatus) bool { return p.Node == node && p.NeedsDecision && !p.Acked })
}

// repeatVote answers a Prepare for a transaction that this participant has prepared or finished.
func (n *Node) repeatVote(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	id := m.Request.Transaction
	if n.Store.Branches[id].Prepared {
		if _, durable := n.InDoubt[id]; durable && !n.Store.HasGuessed(id) { // A YES promises locks, which a guess has released.
			n.voteYes(id, out)
		}
		return
	}
	n.cancelWait(id)
	if decision, _ := n.Store.IsFinished(id); decision == resource.Abort {
		n.voteNo(from, id, n.AbortedAnswer(&m.Request), out)
	} else if m.Executed && m.Request.IsReadOnly() {
		n.Send(from, Vote{Transaction: id, Vote: resource.ReadOnly}, out)
	}
}

// repeatAck answers a Decide for a transaction that has finished here with the decision known, if that is durable.
//
// A different decision is ignored: it is the presumed answer to a late inquiry, sent after the coordinator had
// forgotten the transaction. If this node has forgotten it instead, it has acknowledged it before, and the
// coordinator has lost its end record in a crash.
func (n *Node) repeatAck(m Decide, known resource.Decision, out *protocols.Effects) {
	agrees := known == m.Decision || known == resource.Undecided
	if agrees && n.Settings.mustLog(m.Decision) && !n.Journal.IsForcing(m.Transaction, txnmanager.ReasonResolved) {
		n.ack(m.Transaction, known, out)
	}
}
