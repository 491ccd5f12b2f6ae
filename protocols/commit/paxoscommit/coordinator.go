package paxoscommit

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the coordinator. It asks all resource managers to propose, and learns from the
// acceptors what was chosen. It logs nothing, because the acceptors hold the decision.

// Begin starts coordinating a transaction. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, request txnmanager.ClientRequest, out *protocols.Effects) {
	txnmanager.NoteStarted(id, &request, out)
	l := n.Leaders.Add(Leader{
		Transaction: id, ClientRequest: request, Managers: resource.Writers(request.Parts),
	})
	n.Store.AdvanceWatermark(n.Self, n.watermark())
	n.forgetBelow(n.Self, n.watermark(), n.FirstSeq, out)
	if phase, needed := l.ExecutePhase(); needed {
		n.enterPhase(l, phase, resource.Nodes(request.Parts), out)
	} else {
		n.enterPhase(l, Preparing, l.Managers, out)
	}
}

// onPhase2b records an acceptance. When a quorum has accepted in the same ballot, the values are
// chosen and the leader announces the decision.
func (n *Node) onPhase2b(from protocols.NodeID, m Phase2b, out *protocols.Effects) {
	n.adaptTimeout(m.Transaction, m.Ballot)
	l := n.Leaders.Find(m.Transaction)
	if l == nil {
		n.learnFromAcceptors(from, m, out)
		return
	}
	if len(m.Values) != len(l.Managers) || len(m.Answers) > len(l.Managers) {
		return
	}
	for i := range m.Answers {
		l.ClientRequest.RecordAnswer(l.Managers[i], m.Answers[i])
	}
	if !l.awaitsAcceptances(m.Ballot) || slices.Contains(l.Responders, from) {
		return
	}
	l.Responders = append(l.Responders, from)
	if l.Phase == Accepting { // In ballot 0 the requests go to the resource managers, whose votes other acceptors may still lack.
		l.MarkAnswered(from)
	}
	if len(l.Responders) < n.Settings.quorum() {
		n.yieldIfRejected(l, out)
		return
	}
	n.adaptToAcceptors(l)
	n.announce(l, n.learnChosen(m.Transaction, l.Managers, m, out), out)
}

// awaitsAcceptances reports whether the leader counts acceptances in the given ballot. In ballot 0 the
// resource managers have proposed, and in any other the leader itself.
func (l *Leader) awaitsAcceptances(ballot Ballot) bool {
	if l.Phase == Preparing {
		return ballot == 0
	}
	return l.Phase == Accepting && ballot == l.Ballot
}

// learnChosen returns the decision on the transaction with the given ID, once a quorum of acceptors
// has accepted the participants' votes in m.Values. The decision is Commit if all votes are
// Prepared, and Abort otherwise. The argument `managers` lists the participants that cast the
// votes. Each vote is reported in the trace as chosen by Paxos.
func (n *Node) learnChosen(id resource.ID, managers []protocols.NodeID, m Phase2b, out *protocols.Effects) resource.Decision {
	for i, manager := range managers {
		out.Note(protocols.Note{
			Kind: protocols.Chosen, Term: uint64(m.Ballot), Slot: instanceSlot(id, manager), Value: m.Values[i],
		})
	}
	if slices.Contains(m.Values, Aborted) {
		return resource.Abort
	}
	return resource.Commit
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
	areInformed := n.haveAcceptorsAnnounced(l)
	l.Enter(Announcing, recipients)
	l.Responders = nil
	for _, to := range recipients {
		if !areInformed || to == n.Self {
			n.sendRequest(l, to, out)
		}
	}
	l.SetRetryTimer(n.Settings.Timing, out)
	if !n.Coordinates(id) || len(recipients) == 0 {
		n.Leaders.RemoveAndCancel(id, txnmanager.TimerRetry, out)
	}
}

// onDone records a participant's acknowledgement of the decision, and forgets the transaction after
// the last one.
func (n *Node) onDone(from protocols.NodeID, m Done, out *protocols.Effects) {
	l := n.Leaders.Find(m.Transaction)
	if l == nil || l.Phase != Announcing {
		return
	}
	if l.LacksResults && !m.HasResults || !l.MarkAnswered(from) {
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

// onPhaseTimeout handles a timeout on the answers that a leader waits for, and reports whether the phase has
// ended. A coordinator aborts if no participant has been asked to prepare, and otherwise starts a higher
// ballot. That ballot lasts until it succeeds or is rejected.
func (n *Node) onPhaseTimeout(l *Leader, out *protocols.Effects) bool {
	switch l.Phase {
	case Executing, Releasing:
		n.abortWithoutBallot(l, 0, out)
		return true
	case Preparing:
		l.ClientRequest.Refusal = cmp.Or(l.ClientRequest.Refusal, protocols.Aborted)
		n.startBallot(l, out)
		return true
	case Waiting:
		if p := n.Processes.Find(l.Transaction); p == nil || p.Mark <= n.DurableMark { // Another ballot would not speed up the disk.
			n.startBallot(l, out)
			return true
		}
	}
	return false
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
