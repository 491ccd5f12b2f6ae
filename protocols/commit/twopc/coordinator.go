package twopc

import (
	"slices"
	"time"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// The coordinator must not announce a decision to anybody before it is stored as the
// presumption requires (on disk, unless it is the presumed one), and must not forget it
// while a participant may ask and be told otherwise.

// Busy implements commitment.Protocol. A new request from a client abandons its old one;
// one that spans several participants continues, because it has its own outcome.
//
// A client that heard nothing asks again. If it asks the same coordinator, it must get the
// same answer as before, even after a restart: the participants keep the answers to their
// parts only until the client asks for something else, and a read-only participant keeps
// none. So the record Decision holds the client's answer, and each client's last answer is
// remembered in Outcomes.
func (n *Node) Busy(r protocols.Requested, out *protocols.Effects) bool {
	asked, busy := n.Asked[r.Client]
	switch {
	case !busy || r.Client == 0:
	case r.Request <= asked.Number:
		return true // the answer will come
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

// Begin implements commitment.Protocol.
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

// ask begins to ask the participants.
func (n *Node) ask(t *Transaction, out *protocols.Effects) {
	t.Stage = StageVoting
	if t.Errand.Mixed() {
		t.Stage = StageWorking
	}
	out.Note(protocols.Note{Kind: notes.TxnStarted, Slot: uint64(t.ID), Value: t.Errand.Undertaking()})
	n.setTimer(timerVote, t.ID, n.Settings.VoteTimeout, out)
	n.askAgain(t, out)
}

// askAgain asks those who have not answered.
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

// requestTo returns what a participant is to do, and whom it can ask when in doubt.
func (t *Transaction) requestTo(node protocols.NodeID) resource.Request {
	r := t.Errand.RequestTo(t.ID, node)
	r.Voters = resource.Voters(t.Errand.Parts)
	return r
}

// oldest returns the lowest count that is not forgotten.
func (n *Node) oldest() uint64 {
	if len(n.Transactions) == 0 {
		return n.Numbers.Next
	}
	return n.Transactions[0].ID.Count()
}

// setTimer sets a timer to fire after one to two times a span.
func (n *Node) setTimer(name string, id resource.ID, span time.Duration, out *protocols.Effects) {
	out.SetTimer(txnmanager.TimerOf(name, id), span, 2*span)
}

// ballot returns a transaction and a participant's ballot in it, nil if there is none.
func (n *Node) ballot(id resource.ID, node protocols.NodeID) (*Transaction, *Ballot) {
	t := n.Transactions.Find(id)
	for i := 0; t != nil && i < len(t.Ballots); i++ {
		if t.Ballots[i].Node == node {
			return t, &t.Ballots[i]
		}
	}
	return nil, nil
}

func (m Worked) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	t, b := n.ballot(m.Transaction, from)
	if b == nil || t.Stage != StageWorking || b.Executed {
		return
	}
	if m.Refusal != "" || m.Earlier || m.Superseded { // who only reads never answers so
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

func (m Ballotted) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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

// count decides when all have voted. It also waits for participants that have already
// carried out the client's request: if all say so, the client gets the earlier answer.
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
	default: // all have read, and nobody waits for a word
		n.answer(t, resource.Commit, out)
		n.forget(t.ID, out)
	}
}

// refused aborts a transaction to which a participant says NO.
func (n *Node) refused(t *Transaction, b *Ballot, why txnmanager.Answer, out *protocols.Effects) {
	b.Vote = resource.No
	t.Errand.Keep(b.Node, why)
	n.decide(t, resource.Abort, out)
}

// onVotesLate: a participant that has not answered in time is presumed dead.
func (n *Node) onVotesLate(id resource.ID, out *protocols.Effects) {
	if t := n.Transactions.Find(id); t != nil && (t.Stage == StageVoting || t.Stage == StageWorking) {
		n.decide(t, resource.Abort, out)
	}
}

// logs reports whether a decision is forced, by the coordinator before announcing it and by
// participants before acknowledging it: true unless it is presumed.
func (s *Settings) logs(decision resource.Decision) bool {
	switch s.Presume {
	case presumeAbort:
		return decision == resource.Commit
	case presumeCommit:
		return decision == resource.Abort
	}
	return true
}

// decide makes a decision, which is announced once it is on disk. Even a presumed commit
// must be on disk: until then the record Collecting counts.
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

// mustKnow reports whether a participant is told a decision. One that voted NO need not be,
// but under presumed commit it must have the abort on disk: a late copy of Prepare might
// make it vote YES, and when it then asks, the transaction would be presumed committed.
func (n *Node) mustKnow(b *Ballot) bool {
	switch b.Vote {
	case resource.ReadOnly:
		return false
	case resource.No:
		return n.Settings.Presume == presumeCommit
	}
	return true
}

// tell announces a decision to the client and the participants.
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

// tellAgain tells those who have not acknowledged the decision.
func (n *Node) tellAgain(t *Transaction, out *protocols.Effects) {
	for i := range t.Ballots {
		if b := &t.Ballots[i]; b.Tell && !b.Acked {
			n.Send(b.Node, n.decision(t), out)
		}
	}
	n.setTimer(timerRetry, t.ID, n.Settings.Retry, out)
}

// decision is the message that announces a transaction's decision.
func (n *Node) decision(t *Transaction) Decide {
	return Decide{Transaction: t.ID, Decision: t.Decision, Logged: n.Settings.logs(t.Decision) || t.Decision == resource.Commit}
}

// answer tells the client, if it waits here.
func (n *Node) answer(t *Transaction, decision resource.Decision, out *protocols.Effects) {
	e := &t.Errand
	if asked := n.Asked[e.Client]; e.Client == 0 || asked.Number != e.Request {
		return
	}
	delete(n.Asked, e.Client)
	e.Tell(decision, out)
}

func (m Ack) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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

// forget strikes a transaction off.
func (n *Node) forget(id resource.ID, out *protocols.Effects) {
	n.Transactions.Remove(id)
	out.CancelTimer(txnmanager.TimerOf(timerRetry, id))
	out.CancelTimer(txnmanager.TimerOf(timerVote, id))
}
