package paxoscommit

import (
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// onRetryTimer resends the unanswered requests that this node has made as the leader of the given
// transaction. The timer also counts towards the phase's timeout.
func (n *Node) onRetryTimer(id resource.ID, now time.Duration, out *protocols.Effects) {
	l := n.Leaders.Find(id)
	if l == nil {
		return
	}
	timing := n.Settings.Timing
	if l.Phase == Preparing && n.IsCongested() {
		if l.Retries+1 == 2*timing.TimeoutTicks { // An acceptor may be down.
			n.Quorum = n.Settings.acceptors(id)
		}
		timing.TimeoutTicks *= 4 // A ballot would add four rounds of messages to the queues that delay the votes.
	}
	if l.CountRetry(timing) {
		if n.onPhaseTimeout(l, out) {
			return
		}
		if l.Phase == Promising || l.Phase == Accepting {
			n.recordBallotTimeout(l)
			timing.Tick = timing.Timeout() // The acceptors are away or overloaded, so slow retries are enough.
		}
	}
	hasCommands := l.Phase == Performing || l.Phase == Executing || l.Phase == Releasing || l.Phase == Preparing
	for _, to := range l.Unanswered {
		if !n.isResendDue(l) || txnmanager.IsResendDeferred(n.Leaders, id, to) {
			continue
		}
		if !hasCommands || n.AllowResend(n, id, &l.ClientRequest, to, now, out) {
			n.sendRequest(l, to, out)
		}
	}
	l.SetRetryTimer(timing, out)
}

// isResendDue reports whether the leader repeats its requests at this firing of its retry timer.
func (n *Node) isResendDue(l *Leader) bool {
	timeout := n.Settings.TimeoutTicks
	mayBeQueued := n.IsCongested() && l.MayBeQueued(n.Settings.Timing)
	switch {
	case l.Phase == Preparing && n.IsCongested(): // Unless a later transaction has overtaken it, it is probably queued.
		return n.ChosenSeq > l.Transaction.Seq() && (l.Retries+1)%timeout == 0
	case l.Phase == Preparing: // It makes every RM write to every acceptor. The last repetition is a tick before the timeout.
		return (timeout-l.Retries)%2 == 1
	case l.Phase != Announcing && l.Ballot > 0: // A ballot may be due to overload, and needs only a quorum.
		return l.Retries%timeout == 0 && !mayBeQueued
	}
	return !mayBeQueued
}

// RepeatVote answers a repeated request to prepare. If this participant is durably prepared, it
// sends its YES vote to all acceptors. The original vote went only to a quorum of the acceptors,
// and some of those may have failed. RepeatVote implements txnmanager.Voter.
func (n *Node) RepeatVote(p *Process, out *protocols.Effects) {
	if p.State == StatePrepared && p.Mark <= n.DurableMark {
		n.ResetTimeout(p, out) // The coordinator is alive, and will start a ballot itself.
		n.proposePrepared(p, n.Settings.acceptors(p.Transaction), out)
	}
}

// recordBallotTimeout records that too few acceptors have answered in time. The leader keeps asking in the same
// ballot: a higher one would reach no more of them, and would preempt a leader that does reach a quorum.
func (n *Node) recordBallotTimeout(l *Leader) {
	l.Backoff.RecordTimeout(l.Ballot)
	if p := n.Processes.Find(l.Transaction); p != nil {
		p.Backoff.RecordTimeout(l.Ballot)
	}
}

// adaptTimeout is called for each reply of an acceptor. If the ballot has outlasted the timeout, that is
// too short for a rival to finish, so the node doubles it.
func (n *Node) adaptTimeout(id resource.ID, ballot Ballot) {
	if l := n.Leaders.Find(id); l != nil {
		l.Backoff.RecordLateAnswer(ballot)
	}
	if p := n.Processes.Find(id); p != nil {
		p.Backoff.RecordLateAnswer(ballot)
	}
}

// adaptToAcceptors is called when l's values are chosen. After ballot 0 it notes how far the acceptors have got,
// and which of them later transactions should ask first.
func (n *Node) adaptToAcceptors(l *Leader) {
	if l.Phase != Preparing {
		return
	}
	if n.IsCongested() {
		n.ChosenSeq = l.Transaction.Seq()
	}
	if l.Retries > 0 || len(n.Quorum) > len(l.Responders) {
		n.Quorum = txnmanager.Union(l.Responders)
	}
}

// CountOverdue implements txnmanager.Protocol.
func (n *Node) CountOverdue(node protocols.NodeID) int {
	return txnmanager.CountOverdue(n.Leaders, node)
}
