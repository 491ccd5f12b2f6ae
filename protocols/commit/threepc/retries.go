package threepc

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// onRetryTimer resends the unanswered requests for the transaction with the given ID, of which this
// node is the coordinator or backup coordinator. The timer also counts towards the phase's timeout.
func (n *Node) onRetryTimer(id resource.ID, now time.Duration, out *protocols.Effects) {
	l := n.Leaders.Find(id)
	if l == nil || n.isForcingBallot(l) { // The leader's own report starts the timer again.
		return
	}
	if l.CountRetry(n.Settings.Timing) && n.onPhaseTimeout(l, out) {
		return
	}
	hasCommands := l.Phase == Performing || l.Phase == Executing || l.Phase == Voting
	for _, to := range l.Unanswered {
		if n.IsCongested() && l.MayBeQueued(n.Settings.Timing) || txnmanager.IsResendDeferred(n.Leaders, id, to) {
			continue
		}
		if !hasCommands || n.AllowResend(n, id, &l.ClientRequest, to, now, out) {
			n.sendRequest(l, to, out)
		}
	}
	l.SetRetryTimer(n.Settings.Timing, out)
}

// RepeatVote sends this participant's YES vote on a transaction again, if it has voted and has not
// yet precommitted, preaborted or decided. p is the participant's state for that transaction.
// RepeatVote implements txnmanager.Voter.
func (n *Node) RepeatVote(p *Process, out *protocols.Effects) {
	if p.State == Waiting {
		n.SendWhenDurable(&p.Outbox, p.Transaction.Coordinator(), n.yesMessage(p.Transaction), out)
	}
}

// onLateAnswer handles a reply that arrives for a ballot which this node, as a coordinator of the
// transaction, has already given up. If it gave up because of a timeout, its next ballot gets a
// longer timeout.
func (n *Node) onLateAnswer(id resource.ID, ballot Ballot) {
	if p := n.Processes.Find(id); p != nil {
		p.Backoff.RecordLateAnswer(ballot)
	}
}

// CountOverdue implements txnmanager.Protocol.
func (n *Node) CountOverdue(node protocols.NodeID) int {
	return txnmanager.CountOverdue(n.Leaders, node)
}
