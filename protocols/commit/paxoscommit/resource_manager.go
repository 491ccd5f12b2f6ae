package paxoscommit

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
	"quorumlab/protocols/notes"
)

// A resource manager must propose at most once in its own instance: either that it is
// prepared, in ballot 0, once that is on its disk; or that it never will be, which it may
// say only if no restart can make it forget.

// participant does for the node what the commit protocols have in common.
func (n *Node) participant() txnmanager.Participant[Process] {
	return txnmanager.Participant[Process]{Site: &n.Site, Processes: &n.Processes, Voter: n}
}

func (m Perform) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.participant().Obey(from, txnmanager.TaskPerform, txnmanager.Order(m), out)
}

func (m Execute) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.participant().Obey(from, txnmanager.TaskExecute, txnmanager.Order(m), out)
}

// arrive: the participant executes its part, if that is not done yet, and votes.
func (m Prepare) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	n.forgetBelow(from, m.Watermark, m.Born, out)
	p := n.participant().Join(from, txnmanager.TaskVote, txnmanager.Order{Request: m.Request, Watermark: m.Watermark}, m.Executed, out)
	if p == nil {
		return
	}
	p.Task, p.Managers, p.Watermark, p.Born = txnmanager.TaskVote, m.Managers, m.Watermark, m.Born
	n.participant().Execute(m.Request, out)
}

// VoteAgain implements commitment.Voter: the acceptors that were asked first may have failed.
func (n *Node) VoteAgain(p *Process, out *protocols.Effects) {
	if p.State == Ready && p.Mark <= n.Written {
		n.offer(p, n.Settings.acceptors(p.Transaction), out)
	}
}

// Answer implements commitment.Voter.
func (*Node) Answer(task txnmanager.Task, answer txnmanager.Reported) protocols.Message {
	switch task {
	case txnmanager.TaskPerform:
		return Performed(answer)
	case txnmanager.TaskExecute:
		return Executed(answer)
	}
	return Voted{Transaction: answer.Transaction, Vote: answer.Vote, Answer: answer.Answer}
}

// Vote implements commitment.Voter.
func (n *Node) Vote(p *Process, answer txnmanager.Reported, out *protocols.Effects) {
	switch l := n.Leads.Find(p.Transaction); {
	case answer.Vote == resource.ReadOnly:
		n.participant().ReadOnly(p.Task, answer, out)
	case l != nil && l.Ballot > 0:
		// It waited for locks too long: as the coordinator the node has asked
		// the acceptors for a ballot, and ballot 0 is past.
		n.Refuse(p.Task, p.Transaction, txnmanager.Answer{Refusal: protocols.Aborted}, out)
	default: // the manager is bound by its YES
		p.State = Ready
		n.Await(p, out)
		n.Journal.Keep(Enrolled{Transaction: p.Transaction, Managers: p.Managers})
		n.Force(&p.Pending, p.Transaction, n.Store.Prepare(p.Transaction), whatPrepared, out)
	}
}

// Refuse implements commitment.Voter.
func (n *Node) Refuse(task txnmanager.Task, id resource.ID, why txnmanager.Answer, out *protocols.Effects) {
	first := n.Processes.Find(id) != nil
	answer := n.Answer(task, txnmanager.Reported{Transaction: id, Vote: resource.No, Answer: why})
	no, votes := answer.(Voted)
	if votes && n.Settings.Faults > 0 {
		no.Forced = true
		n.participant().Cancel(id, id.Coordinator(), no, out).Unwilling = first // it has voted when that is on disk
		return
	}
	// The coordinator, the only acceptor, sees to it that nothing comes of a late YES.
	n.participant().Leave(id, out)
	if votes && first {
		txnmanager.NoteVote(id, resource.No, out)
	}
	n.Send(id.Coordinator(), answer, out)
}

// onPrepared proposes, in the manager's own instance, that it is prepared.
func (n *Node) onPrepared(p *Process, acceptors []protocols.NodeID, out *protocols.Effects) {
	txnmanager.NoteVote(p.Transaction, resource.Yes, out)
	out.Note(protocols.Note{Kind: notes.Proposed, Slot: instance(p.Transaction, n.Self), Value: Prepared})
	n.offer(p, acceptors, out)
}

func (n *Node) offer(p *Process, acceptors []protocols.NodeID, out *protocols.Effects) {
	for _, acceptor := range acceptors {
		n.Send(acceptor, Offered{
			Transaction: p.Transaction, Managers: p.Managers, Watermark: p.Watermark, Born: p.Born,
			Answer: txnmanager.Answer{Results: n.Store.Branches[p.Transaction].Results},
		}, out)
	}
}

// Await implements commitment.Voter.
func (n *Node) Await(p *Process, out *protocols.Effects) {
	n.Watch(&p.Share, p.Managers, n.Settings.Patience, out)
}

// onProcessDue acts when no leader has been heard from for too long.
func (n *Node) onProcessDue(id resource.ID, out *protocols.Effects) {
	p := n.Processes.Find(id)
	if p == nil || p.State.Decided() {
		return
	}
	switch {
	case n.Leads.Find(id) != nil:
		n.Await(p, out) // it leads itself
	case p.State == txnmanager.Working:
		// It has promised nothing.
		n.participant().Leave(id, out)
	default:
		p.Tries++
		n.Await(p, out)
		n.recover(n.Leads.Add(Lead{Lead: txnmanager.Lead{Transaction: id, Late: p.Late}, Managers: p.Managers}), out)
	}
}

// arrive: the participant carries a decision out.
func (m Decide) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	id := m.Transaction
	if l := n.Leads.Find(id); l != nil && n.Coordinates(id) && from != n.Self && l.Decision == resource.Undecided {
		n.conclude(l, m.Decision, out)
	}
	p := n.Processes.Find(id)
	done := Done{Transaction: id, Decision: m.Decision}
	switch {
	case p == nil:
		n.decidedBefore(from, m, done, out)
		return
	case p.Task == txnmanager.TaskPerform:
		return
	case p.State == txnmanager.Working && m.Decision == resource.Abort && m.Answer:
		n.participant().Cancel(id, from, done, out)
		return
	case !p.State.Decided() && m.Decision == resource.Abort && !m.Answer:
		// It need not be on disk: if the node forgets it, it will hear it again.
		if p.State == Ready {
			n.Journal.Keep(resource.Resolved{Transaction: id, Decision: resource.Abort})
		}
		n.carryOut(p, resource.Abort, out)
		return
	case p.State == Ready:
		n.Decide(&p.Share, m.Decision, out)
	}
	if m.Answer && p.State.Decided() {
		n.Say(&p.Pending, from, done, out)
	}
}

// decidedBefore answers a decision on a transaction that is over here or never began.
func (n *Node) decidedBefore(from protocols.NodeID, m Decide, done Done, out *protocols.Effects) {
	known, over := n.Store.IsOver(m.Transaction)
	switch {
	case !m.Answer:
	case over && known != resource.Abort && m.Decision == resource.Commit:
		n.Send(from, done, out)
	case m.Decision == resource.Abort:
		n.participant().Cancel(m.Transaction, from, done, out)
	}
}

// onResolved: what is decided is on disk.
func (n *Node) onResolved(p *Process, out *protocols.Effects) {
	if p.Unwilling {
		txnmanager.NoteVote(p.Transaction, resource.No, out)
	}
	n.carryOut(p, p.State.Decision(), out)
}

// carryOut applies the decision and sends the messages that waited for it.
func (n *Node) carryOut(p *Process, decision resource.Decision, out *protocols.Effects) {
	id, pending := p.Transaction, p.Pending
	n.Processes.Drop(id, txnmanager.TimerShare, out)
	free := n.Store.Resolve(id, decision)
	txnmanager.NoteDecision(id, decision, out)
	n.Release(&pending, out)
	n.participant().Resume(free, out)
	if l := n.Leads.Find(id); l != nil && !n.Coordinates(id) {
		n.Leads.Drop(id, txnmanager.TimerLead, out)
	}
}

// arrive: the manager tells an acceptor that it is done with a transaction, and
// will never begin it anew.
func (m Forgettable) arrive(n *Node, from protocols.NodeID, out *protocols.Effects) {
	id := m.Transaction
	if n.Processes.Find(id) != nil || n.Leads.Find(id) != nil {
		return
	}
	decision, over := n.Store.IsOver(id)
	if !m.Manager || over && decision != resource.Abort {
		n.Send(from, Settled{Transaction: id}, out)
	} else {
		n.participant().Cancel(id, from, Settled{Transaction: id}, out)
	}
}
