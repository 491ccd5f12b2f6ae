package twopc

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the coordinator. It must not announce a decision before the decision is durable,
// unless it is a presumed abort. It must not forget a decision while a participant could still
// inquire and get a different answer from the presumption.

// Begin starts coordinating a transaction. Under presumed commit it first force-writes (fsyncs) the
// list of participants. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, request txnmanager.ClientRequest, out *protocols.Effects) {
	n.ActiveRequests[request.Client] = ActiveRequest{Number: request.Request, Transaction: id}
	t := n.Transactions.Add(Transaction{ID: id, Stage: StagePerforming, ClientRequest: request})
	if len(request.Parts) == 1 {
		n.sendPerform(t, out)
		return
	}
	for i := range request.Parts {
		t.Participants = append(t.Participants, ParticipantStatus{Node: request.Parts[i].Node})
	}
	if n.Settings.mustCollect(request.Parts) {
		t.Stage = StageCollecting
		n.Journal.Force(Collecting{Transaction: id, Participants: resource.Nodes(request.Parts)}, id, reasonCollecting, out)
		return
	}
	n.startVoting(t, out)
}

// startVoting starts the vote timeout and asks the participants of t to prepare. If any participant
// is read-only, a round comes first in which the participants only execute their commands, without
// voting.
func (n *Node) startVoting(t *Transaction, out *protocols.Effects) {
	protocols.Assert(!n.Journal.IsForcing(t.ID, reasonCollecting), "the list of participants is durable before they are asked")
	t.Stage = StageVoting
	if t.ClientRequest.NeedsExecuteRound() {
		t.Stage = StageExecuting
	}
	txnmanager.NoteStarted(t.ID, &t.ClientRequest, out)
	n.setTimer(timerVote, t.ID, n.Settings.VoteTimeout, out)
	n.sendRequests(t, out)
}

// onVote records a participant's first vote. A NO aborts the transaction at once.
func (n *Node) onVote(from protocols.NodeID, m Vote, out *protocols.Effects) {
	t, p := n.findParticipant(m.Transaction, from)
	if p == nil || p.Vote != "" || !t.awaitsVotes() {
		return
	}
	if m.Vote == resource.No && !t.collectsEarlierResults(m.Answer) {
		n.abortOnRefusal(t, p, m.Answer, out)
		return
	}
	if t.Stage == StageExecuting || !m.isValid() {
		return
	}
	p.Vote = m.Vote
	// After a round of Execute, the results are those from when all held their locks. A repeated vote has none.
	if !p.Executed {
		t.ClientRequest.RecordAnswer(from, m.Answer)
	}
	n.countVotes(t, out)
}

// countVotes decides transaction t once all participants have voted: it aborts if any voted NO, and
// commits otherwise. If all participants only read, the client gets its reply without a decision
// being logged or sent.
func (n *Node) countVotes(t *Transaction, out *protocols.Effects) {
	yes := 0
	no := 0
	for i := range t.Participants {
		switch t.Participants[i].Vote {
		case "":
			return
		case resource.Yes:
			yes++
		case resource.No:
			no++
		}
	}
	switch {
	case no > 0:
		n.decide(t, resource.Abort, out)
	case yes > 0:
		n.decide(t, resource.Commit, out)
	default: // All participants were read-only, so none needs the decision.
		n.replyToClient(t, resource.Commit, out)
		n.forget(t.ID, out)
	}
}

// onVoteTimeout aborts a transaction whose participants have not all answered in time.
func (n *Node) onVoteTimeout(id resource.ID, out *protocols.Effects) {
	if t := n.Transactions.Find(id); t != nil && t.awaitsVotes() {
		n.decide(t, resource.Abort, out)
	}
}

// decide sets the outcome of transaction t and writes it to the coordinator's log. The participants
// are told once the record is durable.
func (n *Node) decide(t *Transaction, decision resource.Decision, out *protocols.Effects) {
	protocols.Assert(t.Decision == resource.Undecided, "a coordinator's decision never changes")
	t.Decision = decision
	t.Stage = StageDeciding
	var recipients []protocols.NodeID
	for i := range t.Participants {
		p := &t.Participants[i]
		protocols.Assert(decision == resource.Abort || p.Vote == resource.Yes || p.Vote == resource.ReadOnly, "a transaction commits only if all participants have agreed")
		p.NeedsDecision = n.needsDecision(p)
		if p.NeedsDecision {
			recipients = append(recipients, p.Node)
		}
	}
	out.CancelTimer(txnmanager.TimerOf(timerVote, t.ID))
	if n.Settings.mayAnnounceUnlogged(decision, recipients) {
		n.announce(t, out)
		return
	}
	n.Journal.Force(t.decisionRecord(recipients), t.ID, reasonDecision, out)
}

// announce sends the decision to the client and the participants, and forgets the transaction if no
// acknowledgement is needed.
func (n *Node) announce(t *Transaction, out *protocols.Effects) {
	protocols.Assert(t.Decision.IsFinal(), "a coordinator decides before it announces")
	t.Stage = StageAnnouncing
	txnmanager.Note(protocols.Decided, t.ID, string(t.Decision), out)
	n.rememberResult(t)
	n.replyToClient(t, t.Decision, out)
	n.sendDecision(t, out)
	if !n.Settings.mustLog(t.Decision) || !t.awaitsAcks() {
		n.forget(t.ID, out)
	}
}

// sendDecision sends the decision to the participants that need it and have not acknowledged it,
// and sets the retry timer.
func (n *Node) sendDecision(t *Transaction, out *protocols.Effects) {
	for i := range t.Participants {
		if p := &t.Participants[i]; p.NeedsDecision && !p.Acked {
			n.Send(p.Node, n.decideMessage(t), out)
		}
	}
	n.setTimer(txnmanager.TimerRetry, t.ID, n.Settings.Retry, out)
}

// onAck records a participant's acknowledgement of the decision. After the last one the coordinator
// logs that the transaction has ended, and forgets it.
func (n *Node) onAck(from protocols.NodeID, m Ack, out *protocols.Effects) {
	noteReportedDamage(m, out)
	t, p := n.findParticipant(m.Transaction, from)
	if p == nil || t.Stage != StageAnnouncing || p.Acked {
		return
	}
	p.Acked = true
	n.resendDueDecisions(from, out)
	if t.awaitsAcks() {
		return
	}
	n.Journal.Append(End{Transaction: m.Transaction})
	n.forget(m.Transaction, out)
}

// forget removes transaction id from n.Transactions, the transactions that this node coordinates,
// and cancels its timers.
func (n *Node) forget(id resource.ID, out *protocols.Effects) {
	if t := n.Transactions.Find(id); t != nil && n.Settings.mustLog(t.Decision) {
		protocols.Assert(!t.awaitsAcks(), "a decision is forgotten only if it is presumed or acknowledged")
	}
	n.Transactions.Remove(id)
	out.CancelTimer(txnmanager.TimerOf(txnmanager.TimerRetry, id))
	out.CancelTimer(txnmanager.TimerOf(timerVote, id))
}

// awaitsVotes reports whether the participants have been asked, and the coordinator has not decided.
func (t *Transaction) awaitsVotes() bool { return t.Stage == StageVoting || t.Stage == StageExecuting }

// awaitsAcks reports whether some participant has yet to acknowledge the decision.
func (t *Transaction) awaitsAcks() bool {
	return slices.ContainsFunc(t.Participants, func(p ParticipantStatus) bool { return p.NeedsDecision && !p.Acked })
}

// abortOnRefusal records a participant's NO and its reason, and aborts the transaction.
func (n *Node) abortOnRefusal(t *Transaction, p *ParticipantStatus, answer txnmanager.Answer, out *protocols.Effects) {
	p.Vote = resource.No
	t.ClientRequest.RecordAnswer(p.Node, answer)
	n.decide(t, resource.Abort, out)
}

// sendRequests asks all participants of t to execute or to prepare, and sets the retry timer.
func (n *Node) sendRequests(t *Transaction, out *protocols.Effects) {
	watermark := n.watermark()
	for i := range t.Participants {
		n.sendRequest(t, t.Participants[i].Node, watermark, out)
	}
	n.setTimer(txnmanager.TimerRetry, t.ID, n.Settings.Retry, out)
}

// sendRequest sends one participant Execute or Prepare, depending on how far t has got.
func (n *Node) sendRequest(t *Transaction, to protocols.NodeID, watermark resource.Watermark, out *protocols.Effects) {
	if t.Stage == StageExecuting {
		n.Send(to, txnmanager.Execute{Request: t.requestFor(to), Watermark: watermark.Below, AboveWatermark: watermark.Above}, out)
		return
	}
	executed := t.ClientRequest.NeedsExecuteRound()
	n.Send(to, Prepare{Request: t.requestFor(to), Executed: executed, Watermark: watermark.Below, AboveWatermark: watermark.Above}, out)
}

// requestFor returns the request that asks the given participant to execute its part of transaction
// t. The request also lists all participants that write, so that the receiver can ask them for the
// decision if the coordinator fails.
func (t *Transaction) requestFor(node protocols.NodeID) resource.Request {
	r := t.ClientRequest.RequestFor(t.ID, node)
	r.Writers = resource.Writers(t.ClientRequest.Parts)
	return r
}

// decisionRecord returns the log record of the decision on t. That of a commit has the client's result, for a retry.
func (t *Transaction) decisionRecord(recipients []protocols.NodeID) Decision {
	record := Decision{Transaction: t.ID, Decision: t.Decision, Recipients: recipients}
	if t.Decision == resource.Commit {
		record.Client = t.ClientRequest.Client
		record.Request = t.ClientRequest.Request
		record.Result = t.ClientRequest.Result()
	}
	return record
}

// decideMessage returns the message that announces the decision on t.
func (n *Node) decideMessage(t *Transaction) Decide {
	return Decide{Transaction: t.ID, Decision: t.Decision, Logged: n.Settings.mustLog(t.Decision) || t.Decision == resource.Commit}
}

// findParticipant returns this coordinator's state for the given transaction, and what the
// coordinator knows about one of its participants, the given node. It returns two nils if the
// transaction or the participant is unknown.
func (n *Node) findParticipant(id resource.ID, node protocols.NodeID) (*Transaction, *ParticipantStatus) {
	t := n.Transactions.Find(id)
	for i := 0; t != nil && i < len(t.Participants); i++ {
		if t.Participants[i].Node == node {
			return t, &t.Participants[i]
		}
	}
	return nil, nil
}

// setTimer sets the timer called name for transaction id. It fires after a random delay between
// minDelay and twice that.
func (n *Node) setTimer(name string, id resource.ID, minDelay time.Duration, out *protocols.Effects) {
	out.SetTimer(txnmanager.TimerOf(name, id), minDelay, 2*minDelay)
}
