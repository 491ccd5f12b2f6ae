package twopc

import (
	"maps"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// A participant must force everything it needs to commit before it votes YES. From then on
// it must keep its locks and neither commit nor abort on its own, however long it waits
// (but see onPatienceEnds).

// execute executes a request, and parks the message if it has to wait.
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

// wake retries requests that were waiting for locks.
func (n *Node) wake(free []resource.Request) {
	for i := range free {
		if parked, waits := n.Parked[free[i].Transaction]; waits {
			n.Inbox = append(n.Inbox, parked)
		}
	}
}

// advance takes note of what a coordinator has forgotten.
func (n *Node) advance(coordinator protocols.NodeID, oldest uint64) {
	n.Store.Advance(coordinator, oldest)
	forgotten := func(id resource.ID) bool { return id.Coordinator() == coordinator && id.Count() < oldest }
	maps.DeleteFunc(n.Denied, func(id resource.ID, _ bool) bool { return forgotten(id) })
	maps.DeleteFunc(n.Heuristics, func(id resource.ID, h Heuristic) bool { // once the real outcome is on disk
		return forgotten(id) && h.Decided != resource.Undecided && !n.awaits(id, awaitSettled)
	})
}

// drop forgets a request that waits.
func (n *Node) drop(id resource.ID) {
	n.Store.Forget(id)
	delete(n.Parked, id)
}

func (m Work) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advance(id.Coordinator(), m.Oldest)
	if _, over := n.Store.IsOver(id); over || n.Denied[id] {
		n.drop(id)
		return // the coordinator will decide without this answer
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

// onWorkForgotten: nobody asked the branch to prepare. Not being prepared, it
// may be aborted.
func (n *Node) onWorkForgotten(id resource.ID) {
	if branch, executed := n.Store.Branches[id]; executed && !branch.Prepared {
		n.Denied[id] = true
		n.wake(n.Store.Release(id))
	}
}

func (m Prepare) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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

// sayNo votes NO. No record is needed: voting differently when asked again after a restart
// does no harm.
func (n *Node) sayNo(to protocols.NodeID, id resource.ID, why resource.Outcome, out *protocols.Effects) {
	n.Denied[id] = true
	txnmanager.Note(notes.Voted, id, notes.VoteNo, out)
	n.Send(to, Ballotted{
		Transaction: id, Vote: resource.No, Refusal: why.Refusal,
		Earlier: why.Earlier, Superseded: why.Superseded, Results: why.Results,
	}, out)
}

// onPrepared: the branch is prepared on disk. From here on it is in doubt.
func (n *Node) onPrepared(id resource.ID, out *protocols.Effects) {
	if _, executed := n.Store.Branches[id]; !executed {
		return // aborted in the meantime
	}
	n.Doubts[id] = Doubt{}
	n.sayYes(id, out)
	n.setTimer(timerDoubt, id, n.Settings.DoubtAfter, out)
	n.waitPatiently(id, out)
}

func (n *Node) sayYes(id resource.ID, out *protocols.Effects) {
	if !n.Doubts[id].Told {
		txnmanager.Note(notes.Voted, id, notes.VoteYes, out)
		n.Doubts[id] = Doubt{Told: true}
	}
	n.Send(id.Coordinator(), Ballotted{
		Transaction: id, Vote: resource.Yes, Results: n.Store.Branches[id].Results,
	}, out)
}

// arrive: the participant carries out a decision at once, since it can no longer change. If
// the coordinator must not forget it earlier, it is acknowledged once the participant has
// it on disk.
func (m Decide) arrive(n *Node, _ protocols.NodeID, out *protocols.Effects) {
	id := m.Transaction
	branch, executed := n.Store.Branches[id]
	decision, over := n.Store.IsOver(id)
	h, alone := n.Heuristics[id]
	switch {
	case n.awaits(id, awaitAlone):
		return // it will be told again, or ask
	case alone:
		n.onTruth(h, m.Decision, out)
		return
	case over:
		// Once that is on disk, the coordinator is told again. If it now says otherwise, it
		// forgot the transaction after all had acknowledged it and answered a late inquiry
		// by its presumption; that answer is ignored.
		if decision == m.Decision && n.Settings.logs(decision) && !n.awaits(id, awaitResolved) {
			n.Send(id.Coordinator(), Ack{Transaction: id, Decision: decision}, out)
		}
		return
	case m.Decision == resource.Commit && (!executed || !branch.Prepared):
		return // it is not for a transaction that the node voted YES to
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

// resolve carries a decision out.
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

// awaits reports whether a record about a transaction is being forced.
func (n *Node) awaits(id resource.ID, what string) bool {
	return slices.ContainsFunc(n.Journal.Awaited, func(a resource.Awaited) bool {
		return a.Transaction == id && a.What == what
	})
}

// onResolved: the end of the branch is on disk. If all have acknowledged the
// transaction meanwhile it is forgotten here, and nobody is in doubt of it.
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

// One-phase commit: the sole participant decides on its own. The coordinator only relays
// the request and the answer, and must not answer in its place.

func (n *Node) perform(t *Transaction, out *protocols.Effects) {
	node := t.Errand.Parts[0].Node
	request := t.Errand.RequestTo(t.ID, node)
	request.Voters = request.Participants
	n.Send(node, Perform{Request: request, Oldest: n.oldest()}, out)
	if node != n.Self { // it cannot get lost on the way to itself
		n.setTimer(timerRetry, t.ID, n.Settings.Retry, out)
	}
}

func (m Performed) arrive(n *Node, _ protocols.NodeID, out *protocols.Effects) {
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

// arrive: the only participant executes and commits, or refuses, on its own authority.
func (m Perform) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	id := m.Request.Transaction
	n.advance(id.Coordinator(), m.Oldest)
	_, executed := n.Store.Branches[id]
	if _, finishing := n.Finishing[id]; executed || finishing {
		return // its record is being forced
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

// onFinished: the commit or the refusal is on disk. Till then a retry might have had another outcome.
func (n *Node) onFinished(id resource.ID, out *protocols.Effects) {
	record := n.Finishing[id]
	delete(n.Finishing, id)
	n.wake(n.Store.Finish(record))
	n.Send(id.Coordinator(), Performed{Transaction: id, Results: record.Branch.Results, Refusal: record.Refusal, Logged: true}, out)
}
