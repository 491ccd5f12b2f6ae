package threepc

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// This file holds the coordinator. It collects the votes, tells all processes that all have voted
// YES, and only then commits, which takes three round trips.

// watermark returns a sequence number below which all transactions that this node coordinates have
// finished. That includes transactions that the node forgot in a crash, because no process can have
// precommitted without the coordinator's durable YES.
func (n *Node) watermark() uint64 {
	at, _ := n.Leads.Place(resource.NewID(n.Self, 1))
	if at < len(n.Leads) && n.Coordinates(n.Leads[at].Transaction) {
		return n.Leads[at].Transaction.Count()
	}
	return n.Numbers.Next
}

// Begin starts coordinating a transaction. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, errand txnmanager.Errand, out *protocols.Effects) {
	l := Lead{Lead: txnmanager.Lead{Transaction: id, Ballot: first(id), Errand: errand}}
	if voters := resource.Voters(errand.Parts); len(voters) > 0 {
		l.Cohort = txnmanager.Union(voters, n.Self)
	}
	undertaking := errand.Undertaking()
	out.Note(protocols.Note{Kind: notes.TxnStarted, Slot: uint64(id), Value: undertaking})
	at := n.Leads.Add(l)
	n.Store.Advance(n.Self, n.watermark())
	switch {
	case len(undertaking.Participants) == 1:
		n.enter(at, Performing, undertaking.Participants, out)
	case errand.Mixed():
		n.enter(at, Executing, undertaking.Participants, out)
	default:
		n.enter(at, Voting, at.Cohort, out)
	}
}

// enterPhase starts a phase of the leader and sends its request to the given nodes. For the phase
// Idle it only cancels the retry timer.
func (n *Node) enter(l *Lead, phase txnmanager.Phase, awaited []protocols.NodeID, out *protocols.Effects) {
	l.Enter(phase, awaited)
	if phase == Deposed {
		out.CancelTimer(txnmanager.TimerOf(txnmanager.TimerLead, l.Transaction))
		return
	}
	n.askAgain(l, out)
}

// sendRequests sends the request of the current phase to all nodes that have not answered, and sets
// the retry timer.
func (n *Node) askAgain(l *Lead, out *protocols.Effects) {
	for _, to := range l.Awaited {
		n.ask(l, to, out)
	}
	l.AskLater(n.Settings.Patience, out)
}

// sendRequest sends the request of the leader's current phase to one node.
func (n *Node) ask(l *Lead, to protocols.NodeID, out *protocols.Effects) {
	id := l.Transaction
	switch l.Phase {
	case Performing:
		n.Send(to, Perform{Request: l.Errand.RequestTo(id, to), Watermark: n.watermark()}, out)
	case Executing:
		n.Send(to, Execute{Request: l.Errand.RequestTo(id, to), Watermark: n.watermark()}, out)
	case Voting:
		n.Send(to, CanCommit{
			Request: l.Errand.RequestTo(id, to), Watermark: n.watermark(), Cohort: l.Cohort, Executed: l.Errand.Mixed() && l.Errand.PartOf(to) >= 0,
		}, out)
	case Polling:
		n.Send(to, Poll{Transaction: id, Ballot: l.Ballot}, out)
	case Moving:
		if l.Target == Precommitted {
			n.Send(to, PreCommit{Transaction: id, Ballot: l.Ballot, Up: l.Group}, out)
		} else {
			n.Send(to, PreAbort{Transaction: id, Ballot: l.Ballot}, out)
		}
	case Telling:
		if l.Decision == resource.Commit {
			n.Send(to, DoCommit{Transaction: id, Answer: n.Coordinates(id)}, out)
		} else {
			n.Send(to, DoAbort{Transaction: id, Answer: n.Coordinates(id)}, out)
		}
	}
}

// onRetryTimer repeats a leader's unanswered requests. If the phase has timed out, the leader
// instead aborts for lack of votes, or goes on with the answers that it has.
func (n *Node) onLeadDue(id resource.ID, out *protocols.Effects) {
	l := n.Leads.Find(id)
	if l == nil {
		return
	}
	if l.Overdue(n.Settings.Patience) {
		switch l.Phase {
		case Executing, Voting:
			l.Errand.Refusal = cmp.Or(l.Errand.Refusal, protocols.Aborted)
			n.conclude(l, resource.Abort, out)
			return
		case Polling:
			n.judge(l, out)
			return
		case Moving:
			if n.onSilent(l, out) {
				return
			}
		}
	}
	n.askAgain(l, out)
}

// onPerformed passes the outcome of a one-phase transaction on to the client, and forgets the
// transaction.
func (n *Node) onPerformed(from protocols.NodeID, m Performed, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Performing || !l.Answered(from) {
		return
	}
	l.Errand.TellAlone(m.Answer, out)
	n.Leads.Drop(m.Transaction, txnmanager.TimerLead, out)
}

// onExecuted requests the votes once all participants have executed and hold their locks. It aborts
// if one could not execute.
func (n *Node) onExecuted(from protocols.NodeID, m Executed, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Executing || !l.Answered(from) {
		return
	}
	l.Errand.Keep(from, m.Answer)
	switch {
	case m.Vote == resource.No && !m.Answer.Earlier:
		n.conclude(l, resource.Abort, out)
	case len(l.Awaited) > 0:
	case l.Errand.Earlier > 0:
		n.conclude(l, resource.Abort, out)
	default:
		n.enter(l, Voting, txnmanager.Union(resource.Nodes(l.Errand.Parts), l.Cohort...), out)
	}
}

// onVote records a vote. The coordinator sends PreCommit when all processes have voted YES, and
// aborts when one votes NO.
func (n *Node) onVote(from protocols.NodeID, m Vote, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Voting || !l.Answered(from) {
		return
	}
	if m.Vote == resource.No || m.Answer.Results != nil { // Otherwise keep the results from Executed.
		l.Errand.Keep(from, m.Answer)
	}
	switch {
	case m.Vote == resource.No && !m.Answer.Earlier:
		n.conclude(l, resource.Abort, out)
	case len(l.Awaited) > 0:
	case l.Errand.Earlier > 0: // The request is a duplicate, and all original results have arrived.
		n.conclude(l, resource.Abort, out)
	case len(l.Cohort) == 0: // All participants were read-only.
		txnmanager.NoteDecision(l.Transaction, resource.Commit, out)
		l.Decision = resource.Commit
		l.Errand.Tell(l.Decision, out)
		n.Leads.Drop(l.Transaction, txnmanager.TimerLead, out)
	default:
		l.Target, l.Group = Precommitted, l.Cohort
		n.enter(l, Moving, l.Cohort, out)
	}
}

// onAck records that a process has precommitted or preaborted, and decides if enough processes
// have.
func (n *Node) onAck(from protocols.NodeID, m Ack, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Moving || l.Ballot != m.Ballot || l.Target != m.State || !l.Answered(from) {
		n.onLate(m.Transaction, m.Ballot)
		return
	}
	l.Reached = append(l.Reached, from)
	n.proceed(l, out)
}

// decideIfReady decides once enough processes have moved to the leader's target state: all that
// were asked in simple termination, and a quorum otherwise.
func (n *Node) proceed(l *Lead, out *protocols.Effects) {
	switch {
	case n.Settings.Termination == terminationSimple && len(l.Awaited) > 0:
	case n.Settings.Termination != terminationSimple && len(l.Reached) < n.Settings.quorum(l.Target, len(l.Cohort)):
	case l.Target == Precommitted:
		n.conclude(l, resource.Commit, out)
	default:
		n.conclude(l, resource.Abort, out)
	}
}

// decide forces the leader's decision to its own log. When the record is durable, announce sends
// the decision to the other nodes.
func (n *Node) conclude(l *Lead, decision resource.Decision, out *protocols.Effects) {
	id := l.Transaction
	n.enter(l, Deposed, nil, out)
	p := n.Processes.Find(id)
	switch {
	case p != nil && p.State == Working:
		n.participant().Leave(id, out)
		n.decideBare(id, decision, out)
	case p != nil && !p.State.Decided():
		n.Decide(&p.Share, decision, out)
	case p == nil:
		n.decideBare(id, decision, out)
	}
}

// forceAbortWithoutVote forces the decision of a coordinator that has not voted YES itself. It
// panics unless the decision is Abort.
func (n *Node) decideBare(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	if decision != resource.Abort {
		panic("threepc: a coordinator commits without having voted YES")
	}
	n.Journal.Force(resource.Resolved{Transaction: id, Decision: decision}, id, txnmanager.WhatResolved, out)
}

// announce sends a durable decision to the client and the other nodes, if this node leads the
// transaction. Only the original coordinator waits for acknowledgements.
func (n *Node) tell(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	l := n.Leads.Find(id)
	if l == nil || l.Phase == Telling {
		return
	}
	l.Decision = decision
	others := l.Cohort
	if decision == resource.Abort {
		others = txnmanager.Union(resource.Nodes(l.Errand.Parts), l.Cohort...) // Read-only participants may still hold locks.
	}
	others = n.Others(others)
	if n.Coordinates(id) {
		l.Errand.Tell(l.Decision, out)
	}
	n.enter(l, Telling, others, out)
	if !n.Coordinates(id) || len(others) == 0 {
		n.endLead(l, out)
	}
}

// stopAnnouncing removes the leader of a decided transaction. The original coordinator also logs
// End, so that it does not announce the decision again after a restart.
func (n *Node) endLead(l *Lead, out *protocols.Effects) {
	id := l.Transaction
	if n.Coordinates(id) && len(l.Cohort) > 0 {
		n.Journal.Keep(Ended{Transaction: id})
	}
	n.Leads.Drop(id, txnmanager.TimerLead, out)
}

// onDone records a node's acknowledgement of the decision, and forgets the transaction after the
// last one.
func (n *Node) onDone(from protocols.NodeID, m Done, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Telling || !l.Answered(from) {
		return
	}
	if m.Decision != l.Decision && m.Decision != resource.Undecided {
		noteSplit(m.Transaction, m.Decision, out)
	}
	if len(l.Awaited) == 0 {
		n.endLead(l, out)
	}
}
