package twopc

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// This file holds the coordinator. It must not announce a decision before the decision is durable,
// unless it is a presumed abort. It must not forget a decision while a participant could still
// inquire and get a different answer from the presumption.

// HandleDuplicate reports whether a client's request is in progress or already committed, and
// repeats the reply in the second case. A newer request makes the coordinator forget the client's
// pending one-phase transaction; a transaction with several participants continues, because they
// need a decision. It implements txnmanager.Protocol.
//
// A retry must get the same answer even after a restart. The participants cannot guarantee that,
// because they keep only the answer to the client's last request, and read-only participants keep
// none. The Decision record therefore holds the client's result, and Replies caches it.
func (n *Node) Busy(r protocols.Requested, out *protocols.Effects) bool {
	asked, busy := n.Asked[r.Client]
	switch {
	case !busy || r.Client == 0:
	case r.Request <= asked.Number:
		return true // The transaction in progress will reply.
	default:
		if t := n.Transactions.Find(asked.Transaction); t != nil && t.Stage == StagePerforming {
			n.forget(asked.Transaction, out)
		}
	}
	result, answered, _ := n.Outcomes.CachedResult(r.Client, r.Request)
	if answered {
		out.Reply(r.Client, r.Request, result)
	}
	return answered
}

// Begin starts coordinating a transaction. Under presumed commit it first forces the list of
// participants. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, errand txnmanager.Errand, out *protocols.Effects) {
	n.Asked[errand.Client] = Asked{Number: errand.Request, Transaction: id}
	t := n.Transactions.Add(Transaction{ID: id, Stage: StagePerforming, Errand: errand})
	if len(errand.Parts) == 1 {
		n.perform(t, out)
		return
	}
	for i := range errand.Parts {
		t.Ballots = append(t.Ballots, Ballot{Node: errand.Parts[i].Node})
	}
	if n.Settings.Presume == presumeCommit && len(resource.Voters(errand.Parts)) > 0 {
		t.Stage = StageCollecting
		n.Journal.Force(Collecting{Transaction: id, Participants: resource.Nodes(errand.Parts)}, id, awaitCollecting, out)
		return
	}
	n.ask(t, out)
}

// startVoting starts the vote timeout and asks the participants to prepare. If one of them is
// read-only, it first asks them only to execute.
func (n *Node) ask(t *Transaction, out *protocols.Effects) {
	t.Stage = StageVoting
	if t.Errand.Mixed() {
		t.Stage = StageWorking
	}
	out.Note(protocols.Note{Kind: notes.TxnStarted, Slot: uint64(t.ID), Value: t.Errand.Undertaking()})
	n.setTimer(timerVote, t.ID, n.Settings.VoteTimeout, out)
	n.askAgain(t, out)
}

// sendRequests sends Execute or Prepare, depending on the stage, to the participants that have not
// answered it, and sets the retry timer.
func (n *Node) askAgain(t *Transaction, out *protocols.Effects) {
	executed := t.Errand.Mixed()
	for i := range t.Ballots {
		b := &t.Ballots[i]
		switch {
		case t.Stage == StageWorking && !b.Executed:
			n.Send(b.Node, Work{Request: t.requestTo(b.Node), Oldest: n.oldest()}, out)
		case t.Stage == StageVoting && b.Vote == "":
			n.Send(b.Node, Prepare{Request: t.requestTo(b.Node), Executed: executed, Oldest: n.oldest()}, out)
		}
	}
	n.setTimer(timerRetry, t.ID, n.Settings.Retry, out)
}

// requestFor returns the request for one participant, including the nodes that the participant can
// ask when it is in doubt.
func (t *Transaction) requestTo(node protocols.NodeID) resource.Request {
	r := t.Errand.RequestTo(t.ID, node)
	r.Voters = resource.Voters(t.Errand.Parts)
	return r
}

// watermark returns the lowest sequence number among this coordinator's transactions that it has
// not forgotten.
func (n *Node) oldest() uint64 {
	if len(n.Transactions) == 0 {
		return n.Numbers.Next
	}
	return n.Transactions[0].ID.Count()
}

// setTimer sets a transaction's timer to fire after a random time between span and twice span.
func (n *Node) setTimer(name string, id resource.ID, span time.Duration, out *protocols.Effects) {
	out.SetTimer(txnmanager.TimerOf(name, id), span, 2*span)
}

// findParticipant returns a transaction that this node coordinates and the status of one of its
// participants. It returns two nils if either is unknown.
func (n *Node) ballot(id resource.ID, node protocols.NodeID) (*Transaction, *Ballot) {
	t := n.Transactions.Find(id)
	for i := 0; t != nil && i < len(t.Ballots); i++ {
		if t.Ballots[i].Node == node {
			return t, &t.Ballots[i]
		}
	}
	return nil, nil
}

// onExecuted records that a participant has executed its part. The coordinator requests the votes
// when all have, and aborts if one could not.
func (n *Node) onExecuted(from protocols.NodeID, m Worked, out *protocols.Effects) {
	t, b := n.ballot(m.Transaction, from)
	if b == nil || t.Stage != StageWorking || b.Executed {
		return
	}
	if m.Refusal != "" || m.Earlier || m.Superseded { // A read-only part never fails in these ways.
		n.refused(t, b, m.Answer(), out)
		return
	}
	b.Executed = true
	t.Errand.Keep(from, m.Answer())
	if slices.ContainsFunc(t.Ballots, func(b Ballot) bool { return !b.Executed }) {
		return
	}
	t.Stage = StageVoting
	n.askAgain(t, out)
}

// onVote records a participant's vote. A NO aborts the transaction at once, unless it only reports
// a duplicate request.
func (n *Node) onVote(from protocols.NodeID, m Ballotted, out *protocols.Effects) {
	t, b := n.ballot(m.Transaction, from)
	if b == nil || b.Vote != "" || t.Stage != StageVoting && t.Stage != StageWorking {
		return
	}
	switch {
	case m.Vote == resource.No && (!m.Earlier || t.Errand.Mixed()):
		n.refused(t, b, m.Answer(), out)
		return
	case t.Stage == StageWorking:
		return
	}
	b.Vote = m.Vote
	t.Errand.Keep(from, m.Answer())
	n.count(t, out)
}

// countVotes decides the transaction if all participants have voted. Votes that report a duplicate
// request are collected too: if all votes do, the client gets the original result.
func (n *Node) count(t *Transaction, out *protocols.Effects) {
	yes, no := 0, 0
	for i := range t.Ballots {
		switch t.Ballots[i].Vote {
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
		n.answer(t, resource.Commit, out)
		n.forget(t.ID, out)
	}
}

// abortOnRefusal records a participant's NO and its reason, and aborts the transaction.
func (n *Node) refused(t *Transaction, b *Ballot, why txnmanager.Answer, out *protocols.Effects) {
	b.Vote = resource.No
	t.Errand.Keep(b.Node, why)
	n.decide(t, resource.Abort, out)
}

// onVoteTimeout aborts a transaction whose participants have not all answered in time.
func (n *Node) onVotesLate(id resource.ID, out *protocols.Effects) {
	if t := n.Transactions.Find(id); t != nil && (t.Stage == StageVoting || t.Stage == StageWorking) {
		n.decide(t, resource.Abort, out)
	}
}

// mustLog reports whether participants must force and acknowledge the given decision. That is true
// for any decision other than the presumed one.
func (s *Settings) logs(decision resource.Decision) bool {
	switch s.Presume {
	case presumeAbort:
		return decision == resource.Commit
	case presumeCommit:
		return decision == resource.Abort
	}
	return true
}

// decide makes the decision and forces it; announce runs when the record is durable. An abort is
// announced without a record if it is presumed or no participant needs it. A presumed commit must
// be forced, because recovery would otherwise find only the Collecting record and abort.
func (n *Node) decide(t *Transaction, decision resource.Decision, out *protocols.Effects) {
	t.Decision, t.Stage = decision, StageDeciding
	var tell []protocols.NodeID
	for i := range t.Ballots {
		b := &t.Ballots[i]
		if b.Tell = n.mustKnow(b); b.Tell {
			tell = append(tell, b.Node)
		}
	}
	out.CancelTimer(txnmanager.TimerOf(timerVote, t.ID))
	if decision == resource.Abort && (n.Settings.Presume == presumeAbort || len(tell) == 0) {
		n.tell(t, out)
		return
	}
	record := Decision{Transaction: t.ID, Decision: decision, Tell: tell}
	if decision == resource.Commit {
		e := &t.Errand
		record.Client, record.Request, record.Result = e.Client, e.Request, e.Result()
	}
	n.Journal.Force(record, t.ID, awaitDecision, out)
}

// needsDecision reports whether the decision must be sent to a participant. A participant that
// voted NO needs it only under presumed commit, where it must log the abort: otherwise a late copy
// of Prepare could make it vote YES, and its inquiry would be answered with the presumed commit.
func (n *Node) mustKnow(b *Ballot) bool {
	switch b.Vote {
	case resource.ReadOnly:
		return false
	case resource.No:
		return n.Settings.Presume == presumeCommit
	}
	return true
}

// announce sends the decision to the client and the participants, and forgets the transaction if no
// acknowledgement is needed.
func (n *Node) tell(t *Transaction, out *protocols.Effects) {
	t.Stage = StageTelling
	txnmanager.Note(notes.Decided, t.ID, string(t.Decision), out)
	if t.Decision == resource.Commit {
		if result := t.Errand.Result(); result != nil {
			n.Outcomes.Remember(t.Errand.Client, t.Errand.Request, result)
		}
	}
	n.answer(t, t.Decision, out)
	n.tellAgain(t, out)
	if !n.Settings.logs(t.Decision) || !slices.ContainsFunc(t.Ballots, func(b Ballot) bool { return b.Tell }) {
		n.forget(t.ID, out)
	}
}

// sendDecision sends the decision to the participants that need it and have not acknowledged it,
// and sets the retry timer.
func (n *Node) tellAgain(t *Transaction, out *protocols.Effects) {
	for i := range t.Ballots {
		if b := &t.Ballots[i]; b.Tell && !b.Acked {
			n.Send(b.Node, n.decision(t), out)
		}
	}
	n.setTimer(timerRetry, t.ID, n.Settings.Retry, out)
}

// decideMessage returns the message that announces the decision on t.
func (n *Node) decision(t *Transaction) Decide {
	return Decide{Transaction: t.ID, Decision: t.Decision, Logged: n.Settings.logs(t.Decision) || t.Decision == resource.Commit}
}

// replyToClient sends the outcome of t to its client, if the client is still waiting for that
// request.
func (n *Node) answer(t *Transaction, decision resource.Decision, out *protocols.Effects) {
	e := &t.Errand
	if asked := n.Asked[e.Client]; e.Client == 0 || asked.Number != e.Request {
		return
	}
	delete(n.Asked, e.Client)
	e.Tell(decision, out)
}

// onAck records a participant's acknowledgement, and reports any heuristic damage in it. After the
// last acknowledgement the coordinator logs End and forgets the transaction.
func (n *Node) onAck(from protocols.NodeID, m Ack, out *protocols.Effects) {
	if m.Told != resource.Undecided && m.Told != m.Decision {
		txnmanager.Note(notes.HeuristicDamage, m.Transaction, string(m.Told), out)
	}
	t, b := n.ballot(m.Transaction, from)
	if b == nil || t.Stage != StageTelling || b.Acked {
		return
	}
	b.Acked = true
	if slices.ContainsFunc(t.Ballots, func(b Ballot) bool { return b.Tell && !b.Acked }) {
		return
	}
	n.Journal.Keep(End{Transaction: m.Transaction})
	n.forget(m.Transaction, out)
}

// onRetryTimer repeats the unanswered messages of a transaction's current stage.
func (n *Node) onRetryDue(id resource.ID, out *protocols.Effects) {
	switch t := n.Transactions.Find(id); {
	case t == nil || t.Stage == StageDeciding || t.Stage == StageCollecting:
	case t.Stage == StagePerforming:
		n.perform(t, out)
	case t.Stage == StageTelling:
		n.tellAgain(t, out)
	default:
		n.askAgain(t, out)
	}
}

// forget removes a transaction from the coordinator's table and cancels its timers.
func (n *Node) forget(id resource.ID, out *protocols.Effects) {
	n.Transactions.Remove(id)
	out.CancelTimer(txnmanager.TimerOf(timerRetry, id))
	out.CancelTimer(txnmanager.TimerOf(timerVote, id))
}
