package threepc

import (
	"cmp"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// The coordinator must get all processes to vote, then tell them that all have voted YES,
// and only then commit: three round trips.

// watermark returns the count below which all the node's own transactions are over. Those
// from an earlier life that are not on disk are over too: nobody can have precommitted
// without this node's own YES.
func (n *Node) watermark() uint64 {
	at, _ := n.Leads.Place(resource.NewID(n.Self, 1))
	if at < len(n.Leads) && n.Coordinates(n.Leads[at].Transaction) {
		return n.Leads[at].Transaction.Count()
	}
	return n.Numbers.Next
}

// Begin implements commitment.Protocol.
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

// enter begins a phase in which some nodes must answer.
func (n *Node) enter(l *Lead, phase txnmanager.Phase, awaited []protocols.NodeID, out *protocols.Effects) {
	l.Enter(phase, awaited)
	if phase == Deposed {
		out.CancelTimer(txnmanager.TimerOf(txnmanager.TimerLead, l.Transaction))
		return
	}
	n.askAgain(l, out)
}

// askAgain asks all that have not answered, and sees to it that they will be
// asked once more.
func (n *Node) askAgain(l *Lead, out *protocols.Effects) {
	for _, to := range l.Awaited {
		n.ask(l, to, out)
	}
	l.AskLater(n.Settings.Patience, out)
}

// ask sends a node the request of the current phase.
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

// arrive: the coordinator tells the client what the only participant has done.
func (m Performed) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Performing || !l.Answered(from) {
		return
	}
	l.Errand.TellAlone(m.Answer, out)
	n.Leads.Drop(m.Transaction, txnmanager.TimerLead, out)
}

// arrive: the coordinator goes on to the vote when all have executed, and so hold their locks.
func (m Executed) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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

// arrive: the coordinator precommits when all have voted, and aborts when one has voted NO.
func (m Vote) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Voting || !l.Answered(from) {
		return
	}
	if m.Vote == resource.No || m.Answer.Results != nil { // else what Executed told
		l.Errand.Keep(from, m.Answer)
	}
	switch {
	case m.Vote == resource.No && !m.Answer.Earlier:
		n.conclude(l, resource.Abort, out)
	case len(l.Awaited) > 0:
	case l.Errand.Earlier > 0: // all are waited for, to tell the first answers
		n.conclude(l, resource.Abort, out)
	case len(l.Cohort) == 0: // all have only read
		txnmanager.NoteDecision(l.Transaction, resource.Commit, out)
		l.Decision = resource.Commit
		l.Errand.Tell(l.Decision, out)
		n.Leads.Drop(l.Transaction, txnmanager.TimerLead, out)
	default:
		l.Target, l.Group = Precommitted, l.Cohort
		n.enter(l, Moving, l.Cohort, out)
	}
}

// arrive: the coordinator continues when enough processes are in the requested state.
func (m Ack) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Moving || l.Ballot != m.Ballot || l.Target != m.State || !l.Answered(from) {
		n.onLate(m.Transaction, m.Ballot)
		return
	}
	l.Reached = append(l.Reached, from)
	n.proceed(l, out)
}

// proceed decides if enough processes are ready for it.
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

// conclude decides as the leader: first the node's own process, on disk, then
// the others hear of it (tell).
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

// decideBare puts on disk the decision of a coordinator that has not voted itself (or voted
// NO): it can only be abort.
func (n *Node) decideBare(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	if decision != resource.Abort {
		panic("threepc: a coordinator commits that has not voted YES")
	}
	n.Journal.Force(resource.Resolved{Transaction: id, Decision: decision}, id, txnmanager.WhatResolved, out)
}

// tell makes a decision known, if the node leads the transaction.
func (n *Node) tell(id resource.ID, decision resource.Decision, out *protocols.Effects) {
	l := n.Leads.Find(id)
	if l == nil || l.Phase == Telling {
		return
	}
	l.Decision = decision
	others := l.Cohort
	if decision == resource.Abort {
		others = txnmanager.Union(resource.Nodes(l.Errand.Parts), l.Cohort...) // those who have only read hold locks, perhaps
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

// endLead ends a transaction whose decision all know; it may be forgotten.
func (n *Node) endLead(l *Lead, out *protocols.Effects) {
	id := l.Transaction
	if n.Coordinates(id) && len(l.Cohort) > 0 {
		n.Journal.Keep(Ended{Transaction: id})
	}
	n.Leads.Drop(id, txnmanager.TimerLead, out)
}

func (m Done) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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
