package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Participant implements a participant of three-phase commit or Paxos Commit up to its YES vote. It
// also handles the two cases that need no decision from others: a transaction's only participant
// commits or aborts in one phase, and a read-only participant is finished once it has voted.
//
// A Participant is a temporary view of a node and is not part of the node's state. P must be a
// struct that embeds ParticipantState.
type Participant[P About] struct {
	// Site is the node's protocol-independent state.
	*Site
	// Processes points to the node's state for each transaction in which it participates.
	Processes *Sorted[P]
	// Voter supplies the protocol-specific steps.
	Voter Voter[P]
}

// Voter holds the steps of a Participant that differ between the protocols. P is the protocol's
// state for one transaction at a participant.
type Voter[P any] interface {
	// ResponseMessage returns the message that carries a response, other than a YES vote, to the
	// coordinator.
	Answer(task Task, answer Reported) protocols.Message
	// ResetTimeout restarts the time for which p waits to hear from the transaction's leader.
	Await(p *P, out *protocols.Effects)
	// Vote casts a YES or read-only vote after p has executed its commands successfully.
	Vote(p *P, answer Reported, out *protocols.Effects)
	// RepeatVote answers a repeated request for the vote of p.
	VoteAgain(p *P, out *protocols.Effects)
	// Refuse aborts the transaction at this participant and answers NO.
	Refuse(task Task, id resource.ID, why Answer, out *protocols.Effects)
}

// The reasons with which this package forces records. Protocol.OnForced receives them.
const (
	// ReasonResolved marks a resource.Resolved record.
	WhatResolved = "resolved"
	// ReasonOnePhase marks a resource.OnePhase record. The protocol must then call
	// Participant.FinishOnePhase.
	WhatFinished = "finished"
)

// stateOf returns the ParticipantState that *p embeds.
func shareOf[P any](p *P) *Share { return any(p).(interface{ share() *Share }).share() }

// add adds a process with the given state to the node's table, and returns it.
func (n Participant[P]) add(share Share) *P {
	var p P
	*shareOf(&p) = share
	return n.Processes.Add(p)
}

// ExecuteWithoutVote handles a coordinator's request to execute commands when no vote is requested
// yet (TaskExecute) or at all (TaskPerform).
func (n Participant[P]) Obey(from protocols.NodeID, task Task, m Order, out *protocols.Effects) {
	if n.Join(from, task, m, false, out) != nil {
		n.Execute(m.Request, out)
	}
}

// Join returns the node's process for the transaction of a coordinator's request, and creates it if
// necessary. The argument executed says that the coordinator has already seen this node execute. If
// there is nothing left to execute, Join repeats the earlier answer, if any, and returns nil.
func (n Participant[P]) Join(from protocols.NodeID, task Task, m Order, executed bool, out *protocols.Effects) *P {
	n.Store.Advance(from, m.Watermark)
	id := m.Request.Transaction
	p := n.Processes.Find(id)
	switch decision, over := n.Store.IsOver(id); {
	case from != id.Coordinator():
	case p != nil && shareOf(p).State == Working:
		return p
	case p != nil:
		if task == TaskVote {
			n.Voter.VoteAgain(p, out)
		}
	case !over && !executed:
		return n.add(Share{Transaction: id, State: Working, Task: task})
	case !over: // The node has lost its locks since it executed, by a crash or a timeout.
		n.Voter.Refuse(task, id, Answer{Refusal: protocols.Conflict}, out)
	case task == TaskPerform:
		n.answer(task, n.performedAgain(&m.Request, decision), out)
	case decision == resource.Abort:
		n.Voter.Refuse(task, id, Answer{Refusal: protocols.Aborted}, out)
	case task == TaskVote && len(m.Request.Commands) > 0 && m.Request.ReadsOnly():
		n.answer(task, Reported{Transaction: id, Vote: resource.ReadOnly}, out)
	}
	return nil
}

// respond sends the response to a task to the transaction's coordinator.
func (n Participant[P]) answer(task Task, answer Reported, out *protocols.Effects) {
	n.Send(answer.Transaction.Coordinator(), n.Voter.Answer(task, answer), out)
}

// onePhaseResponse returns the response to a repeated request for a one-phase transaction that has
// finished. The response is marked as superseded if the client's session has moved on to another
// request.
func (n Participant[P]) performedAgain(r *resource.Request, decision resource.Decision) Reported {
	done := Reported{Transaction: r.Transaction, Vote: resource.No, Answer: Answer{Superseded: true}}
	if session := n.Store.Sessions[r.Client]; session.Transaction == r.Transaction {
		done.Answer = Answer{Results: session.Results, Refusal: session.Refusal}
		if decision == resource.Commit {
			done.Vote = resource.Yes
		}
	}
	return done
}

// Execute executes a request, for the first time or after it has waited for locks. It then commits
// in one phase, reports the result or votes, depending on the task.
func (n Participant[P]) Execute(r resource.Request, out *protocols.Effects) {
	id := r.Transaction
	p := n.Processes.Find(id)
	if p == nil || shareOf(p).State != Working {
		return
	}
	share, o := shareOf(p), n.Store.Execute(r)
	NoteBlocked(&r, o, out)
	if share.Task != TaskPerform {
		n.Voter.Await(p, out)
	}
	answer := Reported{Transaction: id, Vote: o.Vote, Answer: Answer{
		Results: o.Results, Refusal: o.Refusal, Earlier: o.Earlier, Superseded: o.Superseded,
	}}
	switch {
	case o.Wait:
	case share.Task == TaskPerform && o.Vote == resource.Yes:
		share.State, share.Finished = Committed, n.Store.Alone(id)
		n.Force(&share.Pending, id, share.Finished, WhatFinished, out)
	case share.Task == TaskPerform && o.Vote == resource.No && !o.Earlier && !o.Superseded:
		share.State, share.Finished = Aborted, resource.RefuseAlone(&r, o.Refusal)
		n.Force(&share.Pending, id, share.Finished, WhatFinished, out)
	case o.Vote == resource.No:
		n.Voter.Refuse(share.Task, id, answer.Answer, out)
	case share.Task == TaskExecute:
		n.answer(TaskExecute, answer, out)
	default:
		n.Voter.Vote(p, answer, out)
	}
}

// Resume executes requests again after locks that they waited for have been released.
func (n Participant[P]) Resume(free []resource.Request, out *protocols.Effects) {
	for _, r := range free {
		n.Execute(r, out)
	}
}

// FinishReadOnly sends the response of a read-only participant and releases its locks. That is safe
// because the transaction has taken all its locks by now.
func (n Participant[P]) ReadOnly(task Task, answer Reported, out *protocols.Effects) {
	id, release := answer.Transaction, n.Store.Release
	n.Processes.Drop(id, TimerShare, out)
	if task != TaskPerform {
		NoteVote(id, resource.ReadOnly, out)
		release = n.Store.Leave
	}
	n.answer(task, answer, out)
	n.Resume(release(id), out)
}

// FinishOnePhase commits or aborts a transaction with a single participant once its record is
// durable, and responds to the coordinator.
func (n Participant[P]) Finished(record resource.Finished, out *protocols.Effects) {
	id := record.Branch.Transaction
	n.Processes.Drop(id, TimerShare, out)
	done, decision := Reported{Transaction: id, Vote: resource.Yes, Answer: Answer{Results: record.Branch.Results}}, resource.Commit
	if record.Refusal != "" {
		done.Vote, done.Answer, decision = resource.No, Answer{Refusal: record.Refusal}, resource.Abort
	}
	NoteVote(id, done.Vote, out)
	NoteDecision(id, decision, out)
	n.answer(TaskPerform, done, out)
	n.Resume(n.Store.Finish(record), out)
}

// AbortUnprepared aborts a transaction for which this node has not voted YES. It writes nothing to
// the log.
func (n Participant[P]) Leave(id resource.ID, out *protocols.Effects) {
	n.Processes.Drop(id, TimerShare, out)
	n.Resume(n.Store.Resolve(id, resource.Abort), out)
}

// AbortDurably is like AbortUnprepared, but forces the abort and then sends message. After that, no
// late request can make the node vote YES, even after a crash. It returns the placeholder process
// that exists until the record is durable.
func (n Participant[P]) Cancel(id resource.ID, to protocols.NodeID, message protocols.Message, out *protocols.Effects) *P {
	n.Leave(id, out)
	p := n.add(Share{Transaction: id})
	n.Decide(shareOf(p), resource.Abort, out)
	n.Say(&shareOf(p).Pending, to, message, out)
	return p
}
