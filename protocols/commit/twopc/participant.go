package twopc

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// This file holds the participant. It must force everything that it needs to commit before it votes
// YES. From then on it must keep its locks and must not decide unilaterally, however long it waits.
// The only exception is a heuristic decision: see onHeuristicTimeout.

// execute executes the request r, which arrived in message m. If r has to wait for locks, execute
// stores m in LockWaiters to be handled again later.
func (n *Node) execute(from protocols.NodeID, m protocols.Message, r *resource.Request, out *protocols.Effects) resource.Outcome {
	waited := n.Store.Waits(r.Transaction)
	outcome := n.Store.Execute(*r)
	delete(n.Parked, r.Transaction)
	if outcome.Wait {
		n.Parked[r.Transaction] = protocols.Received{From: from, Message: m}
	}
	if !waited {
		txnmanager.NoteBlocked(r, outcome, out)
	}
	return outcome
}

// resume queues the messages of requests whose locks have been released, so that they are handled
// again at the end of the step.
func (n *Node) wake(free []resource.Request) {
	for i := range free {
		if parked, waits := n.Parked[free[i].Transaction]; waits {
			n.Inbox = append(n.Inbox, parked)
		}
	}
}

// advanceWatermark discards this participant's state for the transactions that their coordinator
// has forgotten. A heuristic decision is kept until the real decision is durable.
func (n *Node) advance(coordinator protocols.NodeID, oldest uint64) {
	n.Store.Advance(coordinator, oldest)
	forgotten := func(id resource.ID) bool { return id.Coordinator() == coordinator && id.Count() < oldest }
	maps.DeleteFunc(n.Denied, func(id resource.ID, _ bool) bool { return forgotten(id) })
	maps.DeleteFunc(n.Heuristics, func(id resource.ID, h Heuristic) bool {
		return forgotten(id) && h.Decided != resource.Undecided && !n.awaits(id, awaitSettled)
	})
}

// cancelWait discards a transaction's request if it is waiting for locks.
func (n *Node) drop(id resource.ID) {
	n.Store.Forget(id)
	delete(n.Parked, id)
}

// onExecute executes the participant's part, keeps its locks, and responds with Executed.
func (n *Node) onExecute(from protocols.NodeID, m Work, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advance(id.Coordinator(), m.Oldest)
	if _, over := n.Store.IsOver(id); over || n.Denied[id] {
		n.drop(id)
		return // The coordinator will decide without this response.
	}
	outcome := n.execute(from, m, &m.Request, out)
	if outcome.Wait {
		return
	}
	worked := Worked{
		Transaction: id, Refusal: outcome.Refusal, Results: outcome.Results,
		Earlier: outcome.Earlier, Superseded: outcome.Superseded,
	}
	if branch := n.Store.Branches[id]; outcome.Vote != resource.No && !branch.Prepared {
		n.setTimer(timerWork, id, 2*n.Settings.VoteTimeout, out)
	}
	n.Send(from, worked, out)
}

// onUnpreparedTimeout aborts a branch that was executed but never asked to prepare. That is safe
// because the participant has not voted.
func (n *Node) onWorkForgotten(id resource.ID) {
	if branch, executed := n.Store.Branches[id]; executed && !branch.Prepared {
		n.Denied[id] = true
		n.wake(n.Store.Release(id))
	}
}

// onPrepare executes the participant's part if necessary. It sends a NO or read-only vote at once,
// and forces the prepared record before a YES. A repeated Prepare gets the same vote.
func (n *Node) onPrepare(from protocols.NodeID, m Prepare, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advance(id.Coordinator(), m.Oldest)
	branch, executed := n.Store.Branches[id]
	decision, over := n.Store.IsOver(id)
	switch {
	case executed && branch.Prepared:
		if _, durable := n.Doubts[id]; durable {
			n.sayYes(id, out)
		}
		return
	case over:
		n.drop(id)
		if decision == resource.Abort {
			n.sayNo(from, id, resource.Outcome{Refusal: protocols.Aborted}, out)
		}
		return
	case n.Denied[id], m.Executed && !executed:
		n.sayNo(from, id, resource.Outcome{Refusal: protocols.Aborted}, out)
		return
	}
	outcome := n.execute(from, m, &m.Request, out)
	switch {
	case outcome.Wait:
	case outcome.Vote == resource.No:
		n.sayNo(from, id, outcome, out)
	case outcome.Vote == resource.ReadOnly:
		txnmanager.Note(notes.Voted, id, notes.VoteReadOnly, out)
		n.Send(from, Ballotted{Transaction: id, Vote: resource.ReadOnly, Results: outcome.Results}, out)
		out.CancelTimer(txnmanager.TimerOf(timerWork, id))
		n.wake(n.Store.Release(id))
	default:
		out.CancelTimer(txnmanager.TimerOf(timerWork, id))
		n.Journal.Force(n.Store.Prepare(id), id, awaitPrepared, out)
	}
}

// voteNo sends a NO vote. It logs nothing, because a different vote after a restart does no harm.
func (n *Node) sayNo(to protocols.NodeID, id resource.ID, why resource.Outcome, out *protocols.Effects) {
	n.Denied[id] = true
	txnmanager.Note(notes.Voted, id, notes.VoteNo, out)
	n.Send(to, Ballotted{
		Transaction: id, Vote: resource.No, Refusal: why.Refusal,
		Earlier: why.Earlier, Superseded: why.Superseded, Results: why.Results,
	}, out)
}

// onPreparedForced votes YES now that the prepared record is durable. The participant is in doubt
// from here on.
func (n *Node) onPrepared(id resource.ID, out *protocols.Effects) {
	if _, executed := n.Store.Branches[id]; !executed {
		return // The transaction was aborted in the meantime.
	}
	n.Doubts[id] = Doubt{}
	n.sayYes(id, out)
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
	n.waitPatiently(id, out)
}

// voteYes sends a YES vote to the coordinator. It emits the note about the vote only the first
// time.
func (n *Node) sayYes(id resource.ID, out *protocols.Effects) {
	if !n.Doubts[id].Told {
		txnmanager.Note(notes.Voted, id, notes.VoteYes, out)
		n.Doubts[id] = Doubt{Told: true}
	}
	n.Send(id.Coordinator(), Ballotted{
		Transaction: id, Vote: resource.Yes, Results: n.Store.Branches[id].Results,
	}, out)
}

// onDecide applies a decision at once, since a decision never changes. Unless the decision is the
// presumed one, the participant forces it and then acknowledges it.
func (n *Node) onDecide(m Decide, out *protocols.Effects) {
	id := m.Transaction
	branch, executed := n.Store.Branches[id]
	decision, over := n.Store.IsOver(id)
	h, alone := n.Heuristics[id]
	switch {
	case n.awaits(id, awaitAlone):
		return // The coordinator will repeat the decision, or this node will inquire.
	case alone:
		n.onTruth(h, m.Decision, out)
		return
	case over:
		// Repeat the acknowledgement if the decision is durable. A different decision is ignored:
		// it is the presumed answer to a late inquiry, sent after the coordinator had forgotten the
		// transaction.
		if decision == m.Decision && n.Settings.logs(decision) && !n.awaits(id, awaitResolved) {
			n.Send(id.Coordinator(), Ack{Transaction: id, Decision: decision}, out)
		}
		return
	case m.Decision == resource.Commit && (!executed || !branch.Prepared):
		return // This node has not voted YES, so it has nothing to commit.
	}
	n.resolve(id, m.Decision, out)
	record := resource.Resolved{Transaction: id, Decision: m.Decision}
	switch {
	case n.Settings.logs(m.Decision):
		n.Journal.Force(record, id, awaitResolved, out)
	case executed && branch.Prepared:
		n.Journal.Keep(record)
	}
}

// resolve commits or aborts a transaction in the store, discards its volatile state, and resumes
// the requests that waited for its locks.
func (n *Node) resolve(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	if _, executed := n.Store.Branches[id]; executed {
		txnmanager.Note(notes.Decided, id, string(decision), out)
	}
	delete(n.Parked, id)
	delete(n.Doubts, id)
	delete(n.Denied, id)
	for _, timer := range []string{timerDoubt, timerHeuristic, timerWork} {
		out.CancelTimer(txnmanager.TimerOf(timer, id))
	}
	n.wake(n.Store.Resolve(id, decision))
}

// isForcing reports whether a record about the transaction is being forced with the given reason.
func (n *Node) awaits(id resource.ID, what string) bool {
	return slices.ContainsFunc(n.Journal.Awaited, func(a resource.Awaited) bool {
		return a.Transaction == id && a.What == what
	})
}

// onResolvedForced acknowledges a decision that has become durable, and passes it to the
// participants that have inquired. It sends nothing if the watermark has passed the transaction
// meanwhile, because then no node is in doubt.
func (n *Node) onResolved(id resource.ID, out *protocols.Effects) {
	decision, _ := n.Store.IsOver(id)
	inquirers := n.Inquirers[id]
	delete(n.Inquirers, id)
	if decision == resource.Undecided {
		return
	}
	for _, inquirer := range inquirers {
		n.Send(inquirer, Decide{Transaction: id, Decision: decision, Logged: true}, out)
	}
	if n.Settings.logs(decision) {
		n.Send(id.Coordinator(), Ack{Transaction: id, Decision: decision}, out)
	}
}

// In one-phase commit the only participant makes the decision. The coordinator just relays the
// request and the response, and must never decide in the participant's place.

// sendPerform asks the only participant of t to execute and commit, and sets the retry timer.
func (n *Node) perform(t *Transaction, out *protocols.Effects) {
	node := t.Errand.Parts[0].Node
	request := t.Errand.RequestTo(t.ID, node)
	request.Voters = request.Participants
	n.Send(node, Perform{Request: request, Oldest: n.oldest()}, out)
	if node != n.Self { // A message to the node itself cannot be lost.
		n.setTimer(timerRetry, t.ID, n.Settings.Retry, out)
	}
}

// onPerformed passes the outcome of a one-phase transaction on to the client, and forgets the
// transaction.
func (n *Node) onPerformed(m Performed, out *protocols.Effects) {
	t := n.Transactions.Find(m.Transaction)
	if t == nil || t.Stage != StagePerforming {
		return
	}
	e := t.Errand
	n.forget(m.Transaction, out)
	if n.Asked[e.Client].Transaction == m.Transaction {
		delete(n.Asked, e.Client)
	}
	e.TellAlone(txnmanager.Answer{Results: m.Results, Refusal: m.Refusal, Superseded: m.Silent}, out)
}

// onPerform executes a transaction that has no other participant. If the transaction writes,
// onPerform forces its commit or refusal before responding.
func (n *Node) onPerform(from protocols.NodeID, m Perform, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advance(id.Coordinator(), m.Oldest)
	_, executed := n.Store.Branches[id]
	if _, finishing := n.Finishing[id]; executed || finishing {
		return // The transaction's record is being forced.
	}
	outcome := n.execute(from, m, &m.Request, out)
	switch {
	case outcome.Wait:
	case outcome.Superseded:
		n.Send(from, Performed{Transaction: id, Silent: true}, out)
	case outcome.Earlier:
		n.Send(from, Performed{Transaction: id, Results: outcome.Results, Refusal: outcome.Refusal}, out)
	case outcome.Vote == resource.No:
		n.Finishing[id] = resource.RefuseAlone(&m.Request, outcome.Refusal)
		n.Journal.Force(n.Finishing[id], id, awaitFinished, out)
	case outcome.Vote == resource.ReadOnly:
		n.Send(from, Performed{Transaction: id, Results: outcome.Results}, out)
		n.wake(n.Store.Release(id))
	default:
		n.Finishing[id] = n.Store.Alone(id)
		n.Journal.Force(n.Finishing[id], id, awaitFinished, out)
	}
}

// onOnePhaseForced applies a one-phase commit or refusal that has become durable, and responds to
// the coordinator. Before that, a crash and a retry could have led to another outcome.
func (n *Node) onFinished(id resource.ID, out *protocols.Effects) {
	record := n.Finishing[id]
	delete(n.Finishing, id)
	n.wake(n.Store.Finish(record))
	n.Send(id.Coordinator(), Performed{Transaction: id, Results: record.Branch.Results, Refusal: record.Refusal, Logged: true}, out)
}
