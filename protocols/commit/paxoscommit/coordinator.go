package paxoscommit

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// This file holds the coordinator. It asks all resource managers to propose, and learns from the
// acceptors what was chosen. It logs nothing, because the acceptors hold the decision.

// watermark returns the lowest sequence number among the unfinished transactions that this node has
// begun since its latest restart, or the next sequence number if there is none.
func (n *Node) watermark() uint64 {
	at, _ := n.Leads.Place(resource.NewID(n.Self, 1))
	for ; at < len(n.Leads) && n.Coordinates(n.Leads[at].Transaction); at++ {
		if count := n.Leads[at].Transaction.Count(); count >= n.Born {
			return count
		}
	}
	return n.Numbers.Next
}

// Begin starts coordinating a transaction. It implements txnmanager.Protocol.
func (n *Node) Begin(id resource.ID, errand txnmanager.Errand, out *protocols.Effects) {
	undertaking := errand.Undertaking()
	out.Note(protocols.Note{Kind: notes.TxnStarted, Slot: uint64(id), Value: undertaking})
	l := n.Leads.Add(Lead{
		Lead: txnmanager.Lead{Transaction: id, Errand: errand}, Managers: resource.Voters(errand.Parts),
	})
	n.Store.Advance(n.Self, n.watermark())
	n.forgetBelow(n.Self, n.watermark(), n.Born, out)
	switch {
	case len(undertaking.Participants) == 1:
		n.enter(l, Performing, undertaking.Participants, out)
	case errand.Mixed():
		n.enter(l, Executing, undertaking.Participants, out)
	default:
		n.enter(l, Preparing, l.Managers, out)
	}
}

// enterPhase starts a phase of the leader and sends its request to the given nodes.
func (n *Node) enter(l *Lead, phase txnmanager.Phase, awaited []protocols.NodeID, out *protocols.Effects) {
	l.Enter(phase, awaited)
	l.Heard = nil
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
	case Releasing, Preparing:
		n.Send(to, Prepare{
			Request: l.Errand.RequestTo(id, to), Watermark: n.watermark(), Born: n.Born, Managers: l.Managers, Executed: l.Errand.Mixed(),
		}, out)
	case Promising:
		n.Send(to, Phase1a{Transaction: id, Managers: l.Managers, Ballot: l.Ballot}, out)
	case Accepting:
		n.Send(to, Phase2a{Transaction: id, Managers: l.Managers, Ballot: l.Ballot, Values: l.Values}, out)
	case Telling:
		n.Send(to, Decide{Transaction: id, Decision: l.Decision, Answer: n.Coordinates(id)}, out)
	}
}

// readOnlyParticipants returns the participants that are not resource managers, because they only
// read.
func (l *Lead) readers() []protocols.NodeID {
	return slices.DeleteFunc(resource.Nodes(l.Errand.Parts), func(node protocols.NodeID) bool {
		return slices.Contains(l.Managers, node)
	})
}

// onRetryTimer repeats a leader's unanswered requests. If the phase has timed out, the leader
// instead aborts if no resource manager has been asked to prepare, and otherwise starts or abandons
// a ballot.
func (n *Node) onLeadDue(id resource.ID, out *protocols.Effects) {
	l := n.Leads.Find(id)
	if l == nil {
		return
	}
	if l.Overdue(n.Settings.Patience) {
		switch l.Phase {
		case Executing, Releasing:
			n.cancelled(l, 0, out)
			return
		case Preparing:
			l.Errand.Refusal = cmp.Or(l.Errand.Refusal, protocols.Aborted)
			n.recover(l, out)
			return
		case Promising, Accepting, Waiting:
			n.retry(l, out)
			return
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

// onExecuted asks the read-only participants to vote once all participants have executed and hold
// their locks. It aborts if one could not execute. The read-only votes come first because, once the
// resource managers prepare, their instances alone determine the decision.
func (n *Node) onExecuted(from protocols.NodeID, m Executed, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Executing || !l.Answered(from) {
		return
	}
	l.Errand.Keep(from, m.Answer)
	switch {
	case m.Vote == resource.No && !m.Answer.Earlier:
		n.cancelled(l, from, out)
	case len(l.Awaited) > 0:
	case l.Errand.Earlier > 0:
		n.cancelled(l, from, out)
	default:
		n.enter(l, Releasing, l.readers(), out)
	}
}

// onVote handles a NO or a read-only vote. A NO aborts the transaction. After the last read-only
// vote, the coordinator asks the resource managers to prepare, or commits if there are none.
func (n *Node) onVote(from protocols.NodeID, m Voted, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Releasing && l.Phase != Preparing || !l.Answered(from) {
		return
	}
	if m.Vote == resource.No {
		l.Errand.Keep(from, m.Answer)
		if !m.Answer.Earlier || len(l.Awaited) == 0 {
			n.cancelled(l, from, out)
		}
		return
	}
	if l.Phase == Releasing && len(l.Awaited) == 0 {
		if len(l.Managers) > 0 {
			n.enter(l, Preparing, l.Managers, out)
		} else {
			n.conclude(l, resource.Commit, out)
		}
	}
}

// announce sends the decision to the client and the participants. Only the coordinator waits for
// acknowledgements; another leader also informs the coordinator, and then stops.
func (n *Node) conclude(l *Lead, decision resource.Decision, out *protocols.Effects) {
	id := l.Transaction
	l.Decision = decision
	told := l.Managers
	if n.Coordinates(id) {
		txnmanager.NoteDecision(id, decision, out)
		l.Errand.Tell(l.Decision, out)
		if decision == resource.Abort {
			told = append(l.readers(), told...) // Read-only participants may still hold locks.
		}
	} else {
		told = txnmanager.Union(told, id.Coordinator())
	}
	faster := n.Settings.Faster && l.Phase == Preparing
	l.Enter(Telling, told)
	l.Heard = nil
	for _, to := range told {
		if !faster || to == n.Self { // In Faster Paxos Commit the acceptors have informed the others.
			n.ask(l, to, out)
		}
	}
	l.AskLater(n.Settings.Patience, out)
	if !n.Coordinates(id) || len(told) == 0 {
		n.Leads.Drop(id, txnmanager.TimerLead, out)
	}
}

// abortWithoutBallot aborts a transaction that can never commit, because a resource manager has
// refused or none was asked to prepare. Any later ballot would abort too, so the abort is not
// acknowledged. It is sent to all participants except refuser.
func (n *Node) cancelled(l *Lead, no protocols.NodeID, out *protocols.Effects) {
	id := l.Transaction
	l.Decision = resource.Abort
	txnmanager.NoteDecision(id, resource.Abort, out)
	l.Errand.Tell(l.Decision, out)
	for _, node := range resource.Nodes(l.Errand.Parts) {
		if node != no {
			n.Send(node, Decide{Transaction: id, Decision: resource.Abort}, out)
		}
	}
	n.Leads.Drop(id, txnmanager.TimerLead, out)
}

// onDone records a participant's acknowledgement of the decision, and forgets the transaction after
// the last one.
func (n *Node) onDone(from protocols.NodeID, m Done, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Telling || !l.Answered(from) || len(l.Awaited) > 0 {
		return
	}
	n.Leads.Drop(m.Transaction, txnmanager.TimerLead, out)
}
