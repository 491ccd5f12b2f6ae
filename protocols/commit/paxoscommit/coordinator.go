package paxoscommit

import (
	"cmp"
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the coordinator. It asks all resource managers to propose, and learns from the
// acceptors what was chosen. It logs nothing, because the acceptors hold the decision.

// watermark covers all of this coordinator's transactions but the unfinished ones that it has begun since
// its latest restart. The coordinator sends it to other nodes, so that they can forget the others.
func (n *Node) watermark() resource.Watermark {
	var open []uint64
	for i := range n.Leaders {
		if id := n.Leaders[i].Transaction; n.Coordinates(id) && id.Seq() >= n.FirstSeq {
			open = append(open, id.Seq())
		}
	}
	return resource.NewWatermark(n.IDs.Next, open)
}

// VisitUndecided implements txnmanager.Protocol.
func (n *Node) VisitUndecided(visit func(resource.ID, *txnmanager.ClientRequest)) {
	for i := range n.Leaders {
		if l := &n.Leaders[i]; l.Phase != Announcing {
			visit(l.Transaction, &l.ClientRequest)
		}
	}
}

// CountOverdue implements txnmanager.Protocol.
func (n *Node) CountOverdue(node protocols.NodeID) (count int) {
	for i := range n.Leaders {
		if n.Leaders[i].IsOverdue(node) {
			count++
		}
	}
	return count
}

// Begin starts coordinating a transaction. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, request txnmanager.ClientRequest, out *protocols.Effects) {
	txnmanager.NoteStarted(id, &request, out)
	l := n.Leaders.Add(Leader{
		LeaderState: txnmanager.LeaderState{Transaction: id, ClientRequest: request}, Managers: resource.Writers(request.Parts),
	})
	n.Store.AdvanceWatermark(n.Self, n.watermark())
	n.forgetBelow(n.Self, n.watermark(), n.FirstSeq, out)
	if phase, needed := l.ExecutePhase(); needed {
		n.enterPhase(l, phase, resource.Nodes(request.Parts), out)
	} else {
		n.enterPhase(l, Preparing, l.Managers, out)
	}
}

// enterPhase starts the given phase of a transaction that this node leads; l is the node's state
// for that transaction. It sends the phase's request to the nodes listed in awaited, whose answers
// the leader then waits for.
func (n *Node) enterPhase(l *Leader, phase txnmanager.Phase, awaited []protocols.NodeID, out *protocols.Effects) {
	l.Enter(phase, awaited)
	l.Responders = nil
	n.sendRequests(l, out)
}

// sendRequests sends the request of l's current phase, such as Prepare or Phase1a, to all nodes
// that have not answered it, and sets the timer to resend it. l is this node's state as the leader
// of one transaction.
func (n *Node) sendRequests(l *Leader, out *protocols.Effects) {
	for _, to := range l.Unanswered {
		n.sendRequest(l, to, out)
	}
	l.SetRetryTimer(n.Settings.Timing, out)
}

// sendRequest sends one node the message that belongs to the current phase of a transaction that
// this node leads, such as Prepare, Phase1a, Phase2a or Decide. l is this node's state as that
// leader.
func (n *Node) sendRequest(l *Leader, to protocols.NodeID, out *protocols.Effects) {
	id := l.Transaction
	switch l.Phase {
	case Performing, Executing:
		n.Send(to, l.ExecuteMessage(to, n.watermark()), out)
	case Releasing, Preparing:
		watermark := n.watermark()
		n.Send(to, Prepare{
			Request: l.ClientRequest.RequestFor(id, to), Watermark: watermark.Below, AboveWatermark: watermark.Above, FirstSeq: n.FirstSeq,
			Managers: l.Managers, Executed: l.ClientRequest.NeedsExecuteRound(), Quorum: n.Quorum,
		}, out)
	case Promising:
		n.Send(to, n.phase1a(l), out)
	case Accepting:
		n.Send(to, Phase2a{Transaction: id, Managers: l.Managers, Ballot: l.Ballot, Values: l.Values}, out)
	case Announcing:
		m := Decide{Transaction: id, Decision: l.Decision, NeedsDone: n.Coordinates(id)}
		if l.LacksResults {
			m.ResultsFor = l.ClientRequest.Client
		}
		n.Send(to, m, out)
	}
}

// phase1a returns the message that opens a leader's ballot, with the coordinator's watermark as far as this node knows it.
func (n *Node) phase1a(l *Leader) Phase1a {
	m := Phase1a{Transaction: l.Transaction, Managers: l.Managers, Ballot: l.Ballot}
	if n.Coordinates(l.Transaction) {
		watermark := n.watermark()
		m.Watermark = watermark.Below
		m.AboveWatermark = watermark.Above
		m.FirstSeq = n.FirstSeq
	} else if p := n.Processes.Find(l.Transaction); p != nil {
		m.Watermark = p.Watermark
		m.AboveWatermark = p.AboveWatermark
		m.FirstSeq = p.FirstSeq
	}
	return m
}

// readOnlyParticipants returns the participants that make no writes in the transaction that l
// coordinates. Their votes go straight to the coordinator, without Paxos.
func (l *Leader) readOnlyParticipants() []protocols.NodeID {
	return slices.DeleteFunc(resource.Nodes(l.ClientRequest.Parts), func(node protocols.NodeID) bool {
		return slices.Contains(l.Managers, node)
	})
}

// onRetryTimer resends the unanswered requests that this node has made as the leader of the given
// transaction. A coordinator that times out aborts if no participant has been asked to prepare, and
// otherwise starts a higher ballot. That ballot lasts until it succeeds or is rejected.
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
		switch l.Phase {
		case Executing, Releasing:
			n.abortWithoutBallot(l, 0, out)
			return
		case Preparing:
			l.ClientRequest.Refusal = cmp.Or(l.ClientRequest.Refusal, protocols.Aborted)
			n.startBallot(l, out)
			return
		case Promising, Accepting:
			n.recordBallotTimeout(l)
			timing.Tick = timing.Timeout() // The acceptors are away or overloaded, so slow retries are enough.
		case Waiting:
			if p := n.Processes.Find(id); p == nil || p.Mark <= n.DurableMark { // Another ballot would not speed up the disk.
				n.startBallot(l, out)
				return
			}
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

// onPerformed passes the outcome of a one-phase transaction on to the client, and forgets the
// transaction.
func (n *Node) onPerformed(from protocols.NodeID, m txnmanager.Performed, out *protocols.Effects) {
	if l := n.Leaders.Find(m.Transaction); l != nil && l.ForwardPerformed(from, m, out) {
		n.Leaders.RemoveAndCancel(m.Transaction, txnmanager.TimerRetry, out)
	}
}

// onExecuted asks the read-only participants to vote once all participants have executed and hold
// their locks. It aborts if one could not execute. The read-only votes come first because, once the
// participants that write have prepared, their votes alone determine the decision.
func (n *Node) onExecuted(from protocols.NodeID, m txnmanager.Executed, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil {
		return
	}
	switch l.RecordExecuted(from, m) {
	case txnmanager.MustAbort:
		n.abortWithoutBallot(l, from, out)
	case txnmanager.AllSucceeded:
		n.enterPhase(l, Releasing, l.readOnlyParticipants(), out)
	}
}

// onVote handles a NO or a read-only vote. A NO aborts the transaction. After the last read-only
// vote, the coordinator asks the resource managers (the participants that write) to prepare, or
// commits if there are none.
func (n *Node) onVote(from protocols.NodeID, m Vote, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Releasing && l.Phase != Preparing {
		return
	}
	if a := n.Acceptors.Find(m.Transaction); a != nil && a.Values != nil {
		return // With F=0 a NO is not forced, so its sender may have crashed and voted YES since. Paxos decides now.
	}
	if !l.MarkAnswered(from) {
		return
	}
	if m.Vote == resource.No {
		n.onNoVote(l, from, m.Answer, out)
		return
	}
	if l.Phase == Releasing && len(l.Unanswered) == 0 {
		if len(l.Managers) > 0 {
			n.enterPhase(l, Preparing, l.Managers, out)
		} else {
			n.announce(l, resource.Commit, out)
		}
	}
}

// onNoVote aborts l's transaction, unless it repeats an earlier one whose results are still being collected.
func (n *Node) onNoVote(l *Leader, from protocols.NodeID, answer txnmanager.Answer, out *protocols.Effects) {
	l.ClientRequest.RecordAnswer(from, answer)
	switch {
	case answer.Duplicate && len(l.Unanswered) > 0:
	case l.Phase == Preparing && (answer.Refusal == protocols.Aborted || l.ClientRequest.Refusal == protocols.Aborted):
		// A sender had aborted already, perhaps after its YES, in a ballot that this node knows nothing of. The
		// acceptors must remember that ballot until all have the decision, so the watermark must wait for them.
		n.announce(l, resource.Abort, out)
	default:
		n.abortWithoutBallot(l, from, out)
	}
}

// announce sends a transaction's decision to the client and the participants. The original
// coordinator then waits for acknowledgements. A node that has taken over as the transaction's
// leader does not wait: it also informs the original coordinator, and is then done.
func (n *Node) announce(l *Leader, decision resource.Decision, out *protocols.Effects) {
	protocols.Assert(decision.IsFinal(), "a leader announces only commit or abort")
	protocols.Assert(l.Decision == resource.Undecided, "a leader's decision never changes")
	id := l.Transaction
	l.Decision = decision
	recipients := l.Managers
	if n.Coordinates(id) {
		txnmanager.NoteDecision(id, decision, out)
		n.Reply(&l.ClientRequest, l.Decision, out)
		l.LacksResults = decision == resource.Commit && l.ClientRequest.Client != 0 && !l.ClientRequest.HasAllResults()
	} else {
		recipients = txnmanager.Union(recipients, id.Coordinator())
	}
	faster := n.Settings.Faster && l.Phase == Preparing && decision == resource.Commit && !l.LacksResults
	l.Enter(Announcing, recipients)
	l.Responders = nil
	for _, to := range recipients {
		if !faster || to == n.Self { // In Faster Paxos Commit the acceptors have informed the others.
			n.sendRequest(l, to, out)
		}
	}
	l.SetRetryTimer(n.Settings.Timing, out)
	if !n.Coordinates(id) || len(recipients) == 0 {
		n.Leaders.RemoveAndCancel(id, txnmanager.TimerRetry, out)
	}
}

// abortWithoutBallot aborts l's transaction without running Paxos, because it can never commit: a
// participant has refused without ever having voted YES, or none was asked to prepare. Any later ballot would abort too, so the
// abort needs no acknowledgement. It is sent to all participants except refuser, which is 0 if none
// has refused.
func (n *Node) abortWithoutBallot(l *Leader, refuser protocols.NodeID, out *protocols.Effects) {
	id := l.Transaction
	l.Decision = resource.Abort
	txnmanager.NoteDecision(id, resource.Abort, out)
	n.Reply(&l.ClientRequest, l.Decision, out)
	for _, node := range resource.Nodes(l.ClientRequest.Parts) {
		if node != refuser {
			n.Send(node, Decide{Transaction: id, Decision: resource.Abort}, out)
		}
	}
	n.Leaders.RemoveAndCancel(id, txnmanager.TimerRetry, out)
}

// onDone records a participant's acknowledgement of the decision, and forgets the transaction after
// the last one.
func (n *Node) onDone(from protocols.NodeID, m Done, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Announcing || l.LacksResults && !m.HasResults || !l.MarkAnswered(from) {
		return
	}
	if l.LacksResults {
		l.ClientRequest.RecordAnswer(from, txnmanager.Answer{Results: m.Results})
	}
	if len(l.Unanswered) > 0 {
		return
	}
	if l.LacksResults {
		n.Reply(&l.ClientRequest, l.Decision, out)
	}
	n.Leaders.RemoveAndCancel(m.Transaction, txnmanager.TimerRetry, out)
}
