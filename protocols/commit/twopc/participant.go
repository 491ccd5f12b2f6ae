package twopc

import (
	"cmp"
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the participant. It must force everything that it needs to commit before it votes
// YES. From then on it must keep its locks and must not decide unilaterally, however long it waits.
// The only exception is a heuristic decision: see resource.Heuristic.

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

// advanceWatermark discards this participant's state for old transactions. The given coordinator
// has forgotten the transactions that watermark covers, so the participant can forget them too.
func (n *Node) advanceWatermark(coordinator protocols.NodeID, watermark resource.Watermark) {
	n.Store.AdvanceWatermark(coordinator, watermark)
	forgotten := func(id resource.ID) bool { return id.Coordinator() == coordinator && watermark.Covers(id.Seq()) }
	for _, id := range slices.Sorted(maps.Keys(n.LockWaiters)) {
		if forgotten(id) { // Nobody waits for the answer.
			n.cancelWait(id)
		}
	}
	n.releaseAbandoned(forgotten)
	maps.DeleteFunc(n.Rejected, func(id resource.ID, _ bool) bool { return forgotten(id) })
}

// releaseAbandoned frees the locks of the transactions that have ended without this participant's vote. A presumed
// abort is sent only once, so its loss would otherwise block their keys until onUnpreparedTimeout.
func (n *Node) releaseAbandoned(hasEnded func(resource.ID) bool) {
	for _, id := range slices.Sorted(maps.Keys(n.Store.Branches)) {
		if _, isOnePhase := n.OnePhase[id]; hasEnded(id) && !isOnePhase && !n.Store.Branches[id].Prepared {
			n.Store.Release(id)
		}
	}
}

// cancelWait discards a transaction's request if it is waiting for locks.
func (n *Node) cancelWait(id resource.ID) {
	n.Store.CancelWait(id)
	delete(n.LockWaiters, id)
}

// onExecute executes this participant's commands of a transaction and reports the result to the
// coordinator. The participant keeps its locks and does not vote yet.
func (n *Node) onExecute(from protocols.NodeID, m txnmanager.Execute, out *protocols.Effects) {
	id := m.Request.Transaction
	if !n.MayExecute() {
		return // The coordinator will repeat its request.
	}
	n.advanceWatermark(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	if _, finished := n.Store.IsFinished(id); finished || n.Rejected[id] {
		n.cancelWait(id)
		if !finished { // The first NO may have been lost.
			n.SendExecuted(txnmanager.Response{Transaction: id, Vote: resource.No, Answer: n.AbortedAnswer(&m.Request)}, out)
		}
		return
	}
	outcome := n.execute(from, m, &m.Request, out)
	if outcome.Wait {
		return
	}
	if outcome.Vote == resource.No {
		n.Rejected[id] = true // No abort would release the locks that a repeated Execute took.
	} else if !n.Store.Branches[id].Prepared {
		n.setTimer(timerUnprepared, id, 2*n.Settings.VoteTimeout, out)
	}
	n.SendExecuted(txnmanager.NewResponse(id, outcome), out)
}

// onUnpreparedTimeout aborts a transaction that this participant executed but was never asked to
// prepare. That is safe because the participant has not voted.
func (n *Node) onUnpreparedTimeout(id resource.ID) {
	if branch, executed := n.Store.Branches[id]; executed && !branch.Prepared {
		n.Rejected[id] = true
		n.Store.Release(id)
	}
}

// onPrepare handles the coordinator's request for a vote. The participant executes its part of the
// transaction, unless it has already done so. It sends a NO or read-only vote at once, and
// force-writes (fsyncs) the prepared record before a YES. A repeated Prepare gets the same vote.
func (n *Node) onPrepare(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advanceWatermark(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	branch, executed := n.Store.Branches[id]
	decision, finished := n.Store.IsFinished(id)
	switch {
	case executed && branch.Prepared:
		if _, durable := n.InDoubt[id]; durable && !n.Store.HasGuessed(id) { // A YES promises locks, which a guess has released.
			n.voteYes(id, out)
		}
		return
	case finished:
		n.cancelWait(id)
		if decision == resource.Abort {
			n.voteNo(from, id, n.AbortedAnswer(&m.Request), out)
		} else if m.Executed && m.Request.IsReadOnly() {
			n.Send(from, Vote{Transaction: id, Vote: resource.ReadOnly}, out)
		}
		return
	case n.Rejected[id], m.Executed && !executed, n.HasRestartedSince(&m.Request):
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
		txnmanager.NoteVote(id, resource.ReadOnly, out)
		n.Send(from, Vote(response), out)
		out.CancelTimer(txnmanager.TimerOf(timerUnprepared, id))
		n.Store.ReleaseReadOnly(id)
	default:
		out.CancelTimer(txnmanager.TimerOf(timerUnprepared, id))
		n.Journal.Force(n.Store.Prepare(id), id, reasonPrepared, out)
	}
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

// onDecide applies a decision at once, since a decision never changes. Unless the decision is the
// presumed one, the participant force-writes (fsyncs) it and then acknowledges it.
func (n *Node) onDecide(m Decide, out *protocols.Effects) {
	id := m.Transaction
	branch, executed := n.Store.Branches[id]
	decision, finished := n.Store.IsFinished(id)
	switch {
	case !m.Decision.IsFinal() || n.isForcing(id, reasonOnePhase):
		return // No correct peer sends this.
	case n.IsGuessing(id):
		return // The coordinator will repeat the decision, or this node will inquire.
	case finished:
		// Repeat the acknowledgement if the decision is durable. A different decision is ignored:
		// it is the presumed answer to a late inquiry, sent after the coordinator had forgotten the
		// transaction. If this node has forgotten it instead, it has acknowledged it before, and the
		// coordinator has lost its end record in a crash.
		if (decision == m.Decision || decision == resource.Undecided) && n.Settings.mustLog(m.Decision) && !n.isForcing(id, reasonResolved) {
			n.ack(id, decision, out)
		}
		return
	case m.Decision == resource.Commit && (!executed || !branch.Prepared):
		return // This node has not voted YES, so it has nothing to commit.
	}
	n.resolve(id, m.Decision, out)
	record := resource.Resolved{Transaction: id, Decision: m.Decision}
	switch {
	case n.Settings.mustLog(m.Decision) || n.Store.HasGuessed(id):
		n.Journal.Force(record, id, reasonResolved, out)
	case executed && branch.Prepared:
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

// isForcing reports whether a log record about transaction id is still waiting for its fsync.
// reason is the tag with which that kind of record is written, such as reasonPrepared.
func (n *Node) isForcing(id resource.ID, reason string) bool {
	return slices.ContainsFunc(n.Journal.Forcing, func(a resource.PendingForce) bool {
		return a.Transaction == id && a.Reason == reason
	})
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

// In one-phase commit the only participant makes the decision. The coordinator just relays the
// request and the response, and must never decide in the participant's place.

// sendPerform asks the only participant of the transaction t to execute and commit it in one phase,
// and sets the retry timer.
func (n *Node) sendPerform(t *Transaction, out *protocols.Effects) {
	node := t.ClientRequest.Parts[0].Node
	request := t.ClientRequest.RequestFor(t.ID, node)
	request.Writers = request.Participants
	watermark := n.watermark()
	n.Send(node, txnmanager.Perform{Request: request, Watermark: watermark.Below, AboveWatermark: watermark.Above}, out)
	if node != n.Self { // A message to the node itself cannot be lost.
		n.setTimer(timerRetry, t.ID, n.Settings.Retry, out)
	}
}

// onPerformed handles the reply of a transaction's only participant, which has executed and decided
// the transaction in one phase. The coordinator passes the outcome on to the client, and forgets
// the transaction.
func (n *Node) onPerformed(m txnmanager.Performed, out *protocols.Effects) {
	t := n.Transactions.Find(m.Transaction)
	if t == nil || t.Stage != StagePerforming {
		return
	}
	e := t.ClientRequest
	n.forget(m.Transaction, out)
	if n.ActiveRequests[e.Client].Transaction == m.Transaction {
		delete(n.ActiveRequests, e.Client)
	}
	e.ReplyOnePhase(m.Answer, out)
}

// onPerform executes a transaction that has no other participant. If the transaction writes,
// onPerform force-writes (fsyncs) its commit or refusal before responding.
func (n *Node) onPerform(from protocols.NodeID, m txnmanager.Perform, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advanceWatermark(id.Coordinator(), resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	_, executed := n.Store.Branches[id]
	if _, finishing := n.OnePhase[id]; executed || finishing {
		return // The transaction's record is being forced.
	}
	outcome := n.execute(from, m, &m.Request, out)
	switch {
	case outcome.Wait:
	case outcome.Superseded:
		n.Send(from, txnmanager.Performed{Transaction: id, Answer: txnmanager.Answer{Superseded: true}}, out)
	case outcome.Duplicate, m.Request.IsReadOnly():
		n.Store.Release(id)
		answer := txnmanager.Answer{Results: outcome.Results, Refusal: outcome.Refusal, Reply: outcome.Reply}
		n.Send(from, txnmanager.Performed{Transaction: id, Answer: answer}, out)
	case outcome.Vote == resource.No:
		n.OnePhase[id] = resource.RefuseOnePhase(&m.Request, outcome.Refusal)
		n.Journal.Force(n.OnePhase[id], id, reasonOnePhase, out)
	default:
		n.OnePhase[id] = n.Store.PrepareOnePhase(id)
		n.Journal.Force(n.OnePhase[id], id, reasonOnePhase, out)
	}
}

// onOnePhaseForced commits or aborts transaction id, which has no other participant, now that its
// log record has been fsynced. It then reports the outcome to the coordinator. An earlier report
// would be unsafe, because after a crash a retry could end differently.
func (n *Node) onOnePhaseForced(id resource.ID, out *protocols.Effects) {
	record := n.OnePhase[id]
	delete(n.OnePhase, id)
	n.Store.ApplyOnePhase(record)
	answer := txnmanager.Answer{Results: record.Branch.Results, Refusal: record.Refusal}
	n.Send(id.Coordinator(), txnmanager.Performed{Transaction: id, Answer: answer, Logged: true}, out)
}
