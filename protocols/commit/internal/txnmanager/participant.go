package txnmanager

import (
	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
)

// Participant takes a node's part in transactions up to its YES. That covers the cases that no
// vote decides: a transaction's only participant commits it, or refuses it for good, by itself;
// and a read-only participant is finished once it has voted.
//
// It is a view of a node, not a part of its state. P is a struct that embeds a Share.
type Participant[P About] struct {
	*Site
	Processes *Sorted[P]
	Voter     Voter[P]
}

// Voter is what a Participant leaves to its protocol.
type Voter[P any] interface {
	// Answer returns the message that answers a task, other than by a YES.
	Answer(task Task, answer Reported) protocols.Message
	// Await restarts the timeout for the transaction's leader.
	Await(p *P, out *protocols.Effects)
	// Vote is called when a process has executed its part, and may vote YES or read-only.
	Vote(p *P, answer Reported, out *protocols.Effects)
	// VoteAgain is called when a process is asked for its vote once more.
	VoteAgain(p *P, out *protocols.Effects)
	// Refuse answers NO, and is done with the transaction.
	Refuse(task Task, id resource.ID, why Answer, out *protocols.Effects)
}

// Reasons for waiting for the disk, as Protocol.Forced gets them.
const (
	WhatResolved = "resolved" // a decision
	WhatFinished = "finished" // the outcome of a transaction with one participant: see Finished
)

func shareOf[P any](p *P) *Share { return any(p).(interface{ share() *Share }).share() }

func (n Participant[P]) add(share Share) *P {
	var p P
	*shareOf(&p) = share
	return n.Processes.Add(p)
}

// Obey executes an order for which no vote is asked.
func (n Participant[P]) Obey(from protocols.NodeID, task Task, m Order, out *protocols.Effects) {
	if n.Join(from, task, m, false, out) != nil {
		n.Execute(m.Request, out)
	}
}

// Join returns the node's part in a transaction, as requested by its coordinator. If there is
// nothing to execute it returns nil, and repeats an earlier answer if there is one.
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
	case !over: // it has failed since it executed, and its locks are lost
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

func (n Participant[P]) answer(task Task, answer Reported, out *protocols.Effects) {
	n.Send(answer.Transaction.Coordinator(), n.Voter.Answer(task, answer), out)
}

// performedAgain repeats the outcome of a transaction that only this node took part in. If
// the client has asked for something else since, nobody waits for it.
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

// Execute executes a request for the first time, or again after it had to wait for locks, and
// goes on to what the coordinator has asked for.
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

// Resume executes requests that waited for locks.
func (n Participant[P]) Resume(free []resource.Request, out *protocols.Effects) {
	for _, r := range free {
		n.Execute(r, out)
	}
}

// ReadOnly releases a read-only participant's locks as it answers: the transaction has taken
// all its locks by now. Its outcome does not concern this node.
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

// Finished carries out the outcome of a transaction with one participant, which is on disk now.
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

// Leave aborts a transaction in which the node has promised nothing.
func (n Participant[P]) Leave(id resource.ID, out *protocols.Effects) {
	n.Processes.Drop(id, TimerShare, out)
	n.Resume(n.Store.Resolve(id, resource.Abort), out)
}

// Cancel is Leave for good: it sends a message once the abort is on disk, so that no late
// request can make the node vote YES afterwards. Until then there is a process in name only.
func (n Participant[P]) Cancel(id resource.ID, to protocols.NodeID, message protocols.Message, out *protocols.Effects) *P {
	n.Leave(id, out)
	p := n.add(Share{Transaction: id})
	n.Decide(shareOf(p), resource.Abort, out)
	n.Say(&shareOf(p).Pending, to, message, out)
	return p
}
