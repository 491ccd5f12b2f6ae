package twopc

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the participant. It must force everything that it needs to commit before it votes
// YES. From then on it must keep its locks and must not decide unilaterally, however long it waits.
// The only exception is a heuristic decision: see resource.Heuristic.

// onPrepare handles the coordinator's request for a vote. The participant executes its part of the
// transaction, unless it has already done so. It sends a NO or read-only vote at once, and
// force-writes (fsyncs) the prepared record before a YES.
func (n *Node) onPrepare(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advanceWatermark(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	if _, finished := n.Store.IsFinished(id); finished || n.Store.Branches[id].Prepared {
		n.repeatVote(from, m, out)
		return
	}
	if n.hasGivenUp(&m) {
		n.cancelWait(id)
		n.Store.Release(id)
		n.voteNo(from, id, n.AbortedAnswer(&m.Request), out)
		return
	}
	outcome := n.execute(from, m, &m.Request, out)
	response := txnmanager.NewResponse(id, outcome)
	switch {
	case outcome.Wait:
	case outcome.Vote == resource.No:
		n.voteNo(from, id, response.Answer, out)
	case outcome.Vote == resource.ReadOnly:
		n.voteReadOnly(from, response, out)
	default:
		out.CancelTimer(txnmanager.TimerOf(timerUnprepared, id))
		n.Journal.Force(n.Store.Prepare(id), id, reasonPrepared, out)
	}
}

// onPreparedForced votes YES now that the prepared record is durable. The participant is in doubt
// from here on.
func (n *Node) onPreparedForced(id resource.ID, out *protocols.Effects) {
	if _, executed := n.Store.Branches[id]; !executed {
		return // The transaction was aborted in the meantime.
	}
	n.InDoubt[id] = Doubt{}
	n.voteYes(id, out)
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
	n.startHeuristicTimer(id, out)
}

// voteYes sends a YES vote to the coordinator. It reports the vote in the trace only the first
// time.
func (n *Node) voteYes(id resource.ID, out *protocols.Effects) {
	protocols.Assert(n.Store.Branches[id].Prepared, "a participant votes YES only when it is prepared")
	if !n.InDoubt[id].YesSent {
		txnmanager.NoteVote(id, resource.Yes, out)
		n.InDoubt[id] = Doubt{YesSent: true}
	}
	answer := txnmanager.Answer{Results: n.Store.Branches[id].Results}
	n.Send(id.Coordinator(), Vote{Transaction: id, Vote: resource.Yes, Answer: answer}, out)
}

// voteNo sends this participant's NO on transaction id to the coordinator, with the reason in
// answer. The vote is not logged. After a restart the participant may therefore vote YES on a
// repeated Prepare, which is safe because the coordinator counts only the first vote that it
// receives.
func (n *Node) voteNo(to protocols.NodeID, id resource.ID, answer txnmanager.Answer, out *protocols.Effects) {
	_, isInDoubt := n.InDoubt[id]
	protocols.Assert(!isInDoubt, "a participant that has voted YES never votes NO")
	n.Rejected[id] = true
	txnmanager.NoteVote(id, resource.No, out)
	n.Send(to, Vote{Transaction: id, Vote: resource.No, Answer: answer}, out)
}

// onDecide applies a decision at once, since a decision never changes. Unless the decision is the
// presumed one, the participant force-writes (fsyncs) it and then acknowledges it.
func (n *Node) onDecide(m Decide, out *protocols.Effects) {
	id := m.Transaction
	isPrepared := n.Store.Branches[id].Prepared
	decision, finished := n.Store.IsFinished(id)
	switch {
	case !m.Decision.IsFinal() || n.Journal.IsForcing(id, txnmanager.ReasonOnePhase):
		return // No correct peer sends this.
	case n.IsGuessing(id):
		return // The coordinator will repeat the decision, or this node will inquire.
	case finished:
		n.repeatAck(m, decision, out)
		return
	case m.Decision == resource.Commit && !isPrepared:
		return // This node has not voted YES, so it has nothing to commit.
	}
	n.resolve(id, m.Decision, out)
	record := resource.Resolved{Transaction: id, Decision: m.Decision}
	switch {
	case n.Settings.mustLog(m.Decision) || n.Store.HasGuessed(id):
		n.Journal.Force(record, id, txnmanager.ReasonResolved, out)
	case isPrepared:
		n.Journal.Append(record)
	}
}

// resolve commits or aborts a transaction in the store, and discards its volatile state.
func (n *Node) resolve(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	_, executed := n.Store.Branches[id]
	delete(n.LockWaiters, id)
	delete(n.InDoubt, id)
	delete(n.Rejected, id)
	for _, timer := range []string{timerDoubt, timerHeuristic, timerUnprepared} {
		out.CancelTimer(txnmanager.TimerOf(timer, id))
	}
	n.Store.Resolve(id, decision)
	if executed && !n.Store.Heuristics[id].IsDamaged() { // Damage is reported once the outcome is durable.
		txnmanager.NoteDecision(id, decision, out)
	}
}

// onResolvedForced runs when this participant's commit or abort record for a transaction has been
// fsynced. It acknowledges the decision to the coordinator, and passes the decision on to any
// participants that have asked for it. Nothing is sent if the coordinator has meanwhile said that
// the transaction may be forgotten, because then no node is in doubt.
func (n *Node) onResolvedForced(id resource.ID, out *protocols.Effects) {
	n.NoteDamage(id, out)
	decision, _ := n.Store.IsFinished(id)
	decision = cmp.Or(decision, n.Store.Heuristics[id].Global) // The coordinator must learn of damage in any case.
	inquirers := n.Inquirers[id]
	delete(n.Inquirers, id)
	if decision == resource.Undecided {
		return
	}
	for _, inquirer := range inquirers {
		n.Send(inquirer, Decide{Transaction: id, Decision: decision, Logged: true}, out)
	}
	n.ack(id, decision, out)
}

// ack acknowledges a durable decision if the coordinator expects that, or must learn of heuristic damage.
func (n *Node) ack(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	if h := n.Store.Heuristics[id]; h.IsDamaged() {
		n.Send(id.Coordinator(), Ack{Transaction: id, Decision: h.Local, Global: h.Global}, out)
	} else if decision == resource.Undecided || n.Settings.mustLog(decision) {
		n.Send(id.Coordinator(), Ack{Transaction: id, Decision: decision}, out)
	}
}

// hasGivenUp reports whether the participant has refused the transaction before, or has lost what it had executed.
func (n *Node) hasGivenUp(m *Prepare) bool {
	_, executed := n.Store.Branches[m.Request.Transaction]
	hasLostLocks := m.Executed && !executed
	return n.Rejected[m.Request.Transaction] || hasLostLocks || n.HasRestartedSince(&m.Request)
}

// execute runs r, this participant's part of a transaction, against the local store. m is the
// message that carried r. If r has to wait for locks, m is kept and handled again when the locks
// are released.
func (n *Node) execute(from protocols.NodeID, m protocols.Message, r *resource.Request, out *protocols.Effects) resource.ExecResult {
	waited := n.Store.IsWaiting(r.Transaction)
	outcome := n.Store.Execute(*r)
	delete(n.LockWaiters, r.Transaction)
	if outcome.Wait {
		n.LockWaiters[r.Transaction] = protocols.Received{From: from, Message: m}
	}
	if !waited {
		txnmanager.NoteBlocked(r, outcome, out)
	}
	return outcome
}

// Resume handles again the message whose request has waited for locks. It implements txnmanager.Protocol.
func (n *Node) Resume(r resource.Request, out *protocols.Effects) {
	if waiter, waits := n.LockWaiters[r.Transaction]; waits {
		n.Receive(waiter.From, waiter.Message, out)
	}
}

// cancelWait discards a transaction's request if it is waiting for locks.
func (n *Node) cancelWait(id resource.ID) {
	n.Store.CancelWait(id)
	delete(n.LockWaiters, id)
}
