package threepc

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the coordinator. It collects the votes, tells all processes that all have voted
// YES, and only then commits, which takes three round trips.

// Begin starts coordinating a transaction. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, request txnmanager.ClientRequest, out *protocols.Effects) {
	l := Leader{Transaction: id, Ballot: firstBallot(id), ClientRequest: request}
	if writers := resource.Writers(request.Parts); len(writers) > 0 {
		l.Cohort = txnmanager.Union(writers, n.Self)
	}
	txnmanager.NoteStarted(id, &request, out)
	leader := n.Leaders.Add(l)
	n.Store.AdvanceWatermark(n.Self, n.watermark())
	if phase, needed := leader.ExecutePhase(); needed {
		n.enterPhase(leader, phase, resource.Nodes(request.Parts), out)
	} else {
		n.enterPhase(leader, Voting, leader.Cohort, out)
	}
}

// onVote records a vote. The coordinator sends PreCommit when all participants have voted YES, and
// aborts when one votes NO.
func (n *Node) onVote(from protocols.NodeID, m Vote, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Voting || !l.MarkAnswered(from) {
		return
	}
	if m.Vote == resource.No || m.Answer.Results != nil { // Otherwise keep the results from Executed.
		l.ClientRequest.RecordAnswer(from, m.Answer)
	}
	progress := l.ProgressAfter(txnmanager.Response(m))
	switch {
	case progress == txnmanager.KeepWaiting:
	case progress == txnmanager.MustAbort:
		n.decide(l, resource.Abort, out)
	case len(l.Cohort) == 0:
		n.commitReadOnly(l, out)
	default:
		protocols.Assert(len(l.Unanswered) == 0 && m.Vote != resource.No, "a coordinator precommits only after all votes")
		l.Target = Precommitted
		l.Group = l.Cohort
		n.enterPhase(l, Predeciding, l.Cohort, out)
	}
}

// onAck records that a participant has precommitted or preaborted, and decides if enough
// participants have.
func (n *Node) onAck(from protocols.NodeID, m Ack, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	isCurrent := l != nil && l.Phase == Predeciding && l.Ballot == m.Ballot
	if !isCurrent || l.Target != m.State || !l.MarkAnswered(from) {
		n.onLateAnswer(m.Transaction, m.Ballot)
		return
	}
	l.InTarget = append(l.InTarget, from)
	n.decideIfReady(l, out)
}

// decideIfReady commits a transaction once enough participants have precommitted, or aborts it once
// enough have preaborted. l is this node's state as the transaction's coordinator. Under Skeen's
// original termination protocol, "enough" means every participant that was asked. Under the
// quorum-based protocols it means a quorum.
func (n *Node) decideIfReady(l *Leader, out *protocols.Effects) {
	size := len(l.Cohort)
	protocols.Assert(n.Settings.quorum(Precommitted, size)+n.Settings.quorum(Preaborted, size) > size, "commit and abort quorums intersect")
	switch {
	case n.Settings.Termination == terminationSimple && len(l.Unanswered) > 0:
	case n.Settings.Termination != terminationSimple && len(l.InTarget) < n.Settings.quorum(l.Target, size):
	case l.Target == Precommitted:
		n.decide(l, resource.Commit, out)
	default:
		n.decide(l, resource.Abort, out)
	}
}

// decide starts to write the decision on a transaction to this node's disk. l is the node's state
// as the transaction's coordinator or backup coordinator. The other nodes are told only when the
// record is durable.
func (n *Node) decide(l *Leader, decision resource.Decision, out *protocols.Effects) {
	if decision == resource.Commit && n.Settings.Termination != terminationSimple {
		protocols.Assert(l.Target == Precommitted && len(l.InTarget) >= n.Settings.quorum(Precommitted, len(l.Cohort)), "a commit rests on a quorum of precommits")
	}
	id := l.Transaction
	n.enterPhase(l, Idle, nil, out)
	p := n.Processes.Find(id)
	switch {
	case p != nil && p.State == Working:
		n.participant().AbortUnprepared(id, out)
		n.forceAbortWithoutVote(id, decision, out)
	case p != nil && !p.State.IsDecided():
		n.Decide(&p.ParticipantState, decision, out)
	case p == nil:
		n.forceAbortWithoutVote(id, decision, out)
	}
}

// forceAbortWithoutVote force-writes (fsyncs) the decision of a coordinator that has not voted YES
// itself. It panics unless the decision is Abort.
func (n *Node) forceAbortWithoutVote(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	protocols.Assert(decision == resource.Abort, "a coordinator commits only after it has voted YES")
	n.Journal.Force(resource.Resolved{Transaction: id, Decision: decision}, id, txnmanager.ReasonResolved, out)
}

// announce sends the decision on a transaction, once it is on disk, to the client and the other
// nodes. It does so only if this node is the transaction's coordinator or backup coordinator. Only
// the original coordinator waits for acknowledgements.
func (n *Node) announce(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	l := n.Leaders.Find(id)
	if l == nil || l.Phase == Announcing {
		return
	}
	l.Decision = decision
	others := l.Cohort
	if decision == resource.Abort {
		others = txnmanager.Union(resource.Nodes(l.ClientRequest.Parts), l.Cohort...) // Read-only participants may still hold locks.
	}
	others = n.Others(others)
	if n.Coordinates(id) {
		n.Reply(&l.ClientRequest, l.Decision, out)
	}
	n.enterPhase(l, Announcing, others, out)
	if !n.Coordinates(id) || len(others) == 0 {
		n.stopAnnouncing(l, out)
	}
}

// onDone records a node's acknowledgement of the decision on a transaction. The coordinator forgets
// the transaction once all acknowledgements have arrived.
func (n *Node) onDone(from protocols.NodeID, m Done, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Announcing || !l.MarkAnswered(from) {
		return
	}
	if m.Decision != l.Decision && m.Decision != resource.Undecided {
		noteSplit(m.Transaction, m.Decision, out)
	}
	if len(l.Unanswered) == 0 {
		n.stopAnnouncing(l, out)
	}
}

// stopAnnouncing stops sending the decision on a transaction, and discards l, the state that this
// node kept in order to coordinate that transaction. If this node is the transaction's original
// coordinator, it also logs an End record, so that it does not announce the decision again after a
// restart.
func (n *Node) stopAnnouncing(l *Leader, out *protocols.Effects) {
	id := l.Transaction
	if n.Coordinates(id) && len(l.Cohort) > 0 {
		n.Journal.Append(End{Transaction: id})
	}
	n.Leaders.RemoveAndCancel(id, txnmanager.TimerRetry, out)
}

// onPhaseTimeout handles a timeout on the answers that a leader waits for, and reports whether the phase has
// ended. If votes are missing it aborts. In later phases it tries to decide from the answers that it has.
func (n *Node) onPhaseTimeout(l *Leader, out *protocols.Effects) bool {
	switch l.Phase {
	case Executing, Voting:
		l.ClientRequest.Refusal = cmp.Or(l.ClientRequest.Refusal, protocols.Aborted)
		n.decide(l, resource.Abort, out)
		return true
	case Polling:
		n.terminate(l, out)
		return true
	case Predeciding:
		return n.onPredecideTimeout(l, out)
	}
	return false
}

// enterPhase starts the given phase of a transaction for which this node is the coordinator or
// backup coordinator; l is the node's state for that transaction. It sends the phase's request to
// the nodes listed in awaited, whose answers the node then waits for. For the phase Idle it only
// cancels the retry timer.
func (n *Node) enterPhase(l *Leader, phase txnmanager.Phase, awaited []protocols.NodeID, out *protocols.Effects) {
	l.Enter(phase, awaited)
	if phase == Idle {
		out.CancelTimer(txnmanager.TimerOf(txnmanager.TimerRetry, l.Transaction))
		return
	}
	n.sendRequests(l, out)
}

// sendRequests sends the request of l's current phase, such as CanCommit or PreCommit, to all nodes
// that have not answered it, and sets the timer to resend it. l is this node's state as the
// coordinator or backup coordinator of one transaction.
func (n *Node) sendRequests(l *Leader, out *protocols.Effects) {
	for _, to := range l.Unanswered {
		n.sendRequest(l, to, out)
	}
	l.SetRetryTimer(n.Settings.Timing, out)
}

// sendRequest sends one participant the message for the current phase of a transaction, such as
// CanCommit, PreCommit or DoCommit. l is this node's state as the transaction's coordinator or
// backup coordinator.
func (n *Node) sendRequest(l *Leader, to protocols.NodeID, out *protocols.Effects) {
	id := l.Transaction
	switch l.Phase {
	case Performing, Executing:
		n.Send(to, l.ExecuteMessage(to, n.watermark()), out)
	case Voting:
		watermark := n.watermark()
		executed := l.ClientRequest.NeedsExecuteRound() && l.ClientRequest.PartIndex(to) >= 0
		n.Send(to, CanCommit{
			Request: l.ClientRequest.RequestFor(id, to), Watermark: watermark.Below, AboveWatermark: watermark.Above, Cohort: l.Cohort, Executed: executed,
		}, out)
	case Polling:
		if to == n.Self || !n.isForcingBallot(l) {
			n.Send(to, Poll{Transaction: id, Ballot: l.Ballot}, out)
		}
	case Predeciding:
		if l.Target == Precommitted {
			n.Send(to, PreCommit{Transaction: id, Ballot: l.Ballot, Up: l.Group}, out)
		} else {
			n.Send(to, PreAbort{Transaction: id, Ballot: l.Ballot}, out)
		}
	case Announcing:
		if l.Decision == resource.Commit {
			n.Send(to, DoCommit{Transaction: id, NeedsDone: n.Coordinates(id)}, out)
		} else {
			n.Send(to, DoAbort{Transaction: id, NeedsDone: n.Coordinates(id)}, out)
		}
	}
}
