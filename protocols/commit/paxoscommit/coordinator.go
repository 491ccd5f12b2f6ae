package paxoscommit

import (
	"cmp"
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// The coordinator must get all resource managers to propose, and learns from the acceptors
// what is chosen. It keeps nothing on disk: its decisions are already chosen.

// watermark returns the count below which all transactions begun since the node's last boot
// are over; it no longer coordinates earlier ones.
func (n *Node) watermark() uint64 {
	at, _ := n.Leads.Place(resource.NewID(n.Self, 1))
	for ; at < len(n.Leads) && n.Coordinates(n.Leads[at].Transaction); at++ {
		if count := n.Leads[at].Transaction.Count(); count >= n.Born {
			return count
		}
	}
	return n.Numbers.Next
}

// Begin implements commitment.Protocol.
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

// enter begins a phase in which some nodes must answer.
func (n *Node) enter(l *Lead, phase txnmanager.Phase, awaited []protocols.NodeID, out *protocols.Effects) {
	l.Enter(phase, awaited)
	l.Heard = nil
	n.askAgain(l, out)
}

// askAgain asks all that have not answered.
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

// readers returns the participants that change nothing.
func (l *Lead) readers() []protocols.NodeID {
	return slices.DeleteFunc(resource.Nodes(l.Errand.Parts), func(node protocols.NodeID) bool {
		return slices.Contains(l.Managers, node)
	})
}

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

// arrive: the coordinator tells the client what the only participant has done.
func (m Performed) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Performing || !l.Answered(from) {
		return
	}
	l.Errand.TellAlone(m.Answer, out)
	n.Leads.Drop(m.Transaction, txnmanager.TimerLead, out)
}

// arrive: the coordinator continues once all have executed, and so hold their locks: first
// the read-only participants may release theirs. Their votes must be known before the
// others are asked: from then on the managers' instances decide.
func (m Executed) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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

// arrive: the coordinator receives a NO or a read-only vote.
func (m Voted) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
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

// conclude announces the decision: to the client first, then to the managers.
func (n *Node) conclude(l *Lead, decision resource.Decision, out *protocols.Effects) {
	id := l.Transaction
	l.Decision = decision
	told := l.Managers
	if n.Coordinates(id) {
		txnmanager.NoteDecision(id, decision, out)
		l.Errand.Tell(l.Decision, out)
		if decision == resource.Abort {
			told = append(l.readers(), told...) // who have only read hold locks, perhaps
		}
	} else {
		told = txnmanager.Union(told, id.Coordinator())
	}
	faster := n.Settings.Faster && l.Phase == Preparing
	l.Enter(Telling, told)
	l.Heard = nil
	for _, to := range told {
		if !faster || to == n.Self { // the acceptors have told the others
			n.ask(l, to, out)
		}
	}
	l.AskLater(n.Settings.Patience, out)
	if !n.Coordinates(id) || len(told) == 0 {
		n.Leads.Drop(id, txnmanager.TimerLead, out)
	}
}

// cancelled ends a transaction that can no longer commit: a manager will never be prepared,
// or none was asked to prepare. Only abort can then be chosen, so nobody needs to remember
// it forever, and nobody acknowledges it.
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

func (m Done) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	l := n.Leads.Find(m.Transaction)
	if l == nil || l.Phase != Telling || !l.Answered(from) || len(l.Awaited) > 0 {
		return
	}
	n.Leads.Drop(m.Transaction, txnmanager.TimerLead, out)
}
