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
type Participant[P Keyed] struct {
	// Site is the state that the node has under every commit protocol: its keys, locks and log.
	*Site
	// Processes points to the node's state for each transaction in which it participates.
	Processes *Table[P]
	// Voter supplies the participant's actions that differ between three-phase commit and Paxos
	// Commit, such as casting a YES vote.
	Voter Voter[P]
}

// Voter holds the participant's actions that differ between three-phase commit and Paxos Commit. P
// is the protocol's state for one transaction at a participant.
type Voter[P any] interface {
	// VoteMessage returns the message that carries a NO or read-only vote to the coordinator.
	VoteMessage(vote Response) protocols.Message
	// ResetTimeout restarts the time for which the participant waits to hear from the coordinator
	// of p's transaction, or from a node that has taken over.
	ResetTimeout(p *P, out *protocols.Effects)
	// Vote casts the participant's YES or read-only vote on p's transaction, after it has executed
	// its commands successfully.
	Vote(p *P, answer Response, out *protocols.Effects)
	// RepeatVote answers a repeated request for the participant's vote on p's transaction.
	RepeatVote(p *P, out *protocols.Effects)
	// Refuse aborts transaction id at this participant and answers NO. task says what the
	// coordinator had asked for, and answer holds the reason for the refusal.
	Refuse(task Task, id resource.ID, answer Answer, out *protocols.Effects)
}

// These tags accompany the log records that all three protocols write with an fsync. The protocol gets
// the tag back when the record is durable, and so knows how to continue.
const (
	// ReasonResolved tags the disk write of a participant's commit or abort record.
	ReasonResolved = "resolved"
	// ReasonOnePhase tags the disk write that commits or aborts a transaction with a single
	// participant. When the write completes, a user of Participant must call FinishOnePhase.
	ReasonOnePhase = "one-phase"
)

// stateOf returns the ParticipantState that is embedded in *p. P is the struct in which three-phase
// commit or Paxos Commit keeps a participant's state for one transaction.
func stateOf[P any](p *P) *ParticipantState {
	return any(p).(interface{ participantState() *ParticipantState }).participantState()
}

// add starts to track a transaction in which this node participates. It adds an entry with the
// given state to n.Processes, the table of such transactions, and returns the entry.
func (n Participant[P]) add(state ParticipantState) *P {
	var p P
	*stateOf(&p) = state
	return n.Processes.Add(p)
}

// OnPerform executes a transaction that has no other participant, and commits or aborts it.
func (n Participant[P]) OnPerform(from protocols.NodeID, m Perform, out *protocols.Effects) {
	if n.Join(from, TaskPerform, ExecuteRequest(m), false, out) != nil {
		n.Execute(m.Request, out)
	}
}

// OnExecute executes this participant's share of a transaction's commands, and reports the result
// to the coordinator. The participant keeps its locks and does not vote yet.
func (n Participant[P]) OnExecute(from protocols.NodeID, m Execute, out *protocols.Effects) {
	if n.MayExecute() && n.Join(from, TaskExecute, ExecuteRequest(m), false, out) != nil {
		n.Execute(m.Request, out)
	}
}

// Join handles the first part of a coordinator's request m: it looks up or creates this
// participant's state for the transaction. It returns that state if the caller should go on to
// execute m. Otherwise, as for a repeated request, Join sends any answer that is due and returns
// nil.
//
// The parameter task says what the coordinator asks for: a one-phase commit, execution only, or a
// vote. The parameter executed is true if the coordinator believes that this participant has
// already executed its part of the transaction.
func (n Participant[P]) Join(from protocols.NodeID, task Task, m ExecuteRequest, executed bool, out *protocols.Effects) *P {
	n.Store.AdvanceWatermark(from, resource.Watermark{Below: m.Watermark, Above: m.AboveWatermark})
	n.dropAbandoned(out)
	id := m.Request.Transaction
	p := n.Processes.Find(id)
	decision, finished := n.Store.IsFinished(id)
	switch {
	case from != id.Coordinator():
	case p != nil && stateOf(p).State == Working && n.HasRestartedSince(&m.Request):
		n.AbortUnprepared(id, out)
		n.Voter.Refuse(task, id, Answer{Refusal: protocols.Conflict}, out)
	case p != nil && stateOf(p).State == Working:
		return p
	case p != nil:
		if task == TaskVote {
			n.Voter.RepeatVote(p, out)
		}
	case !finished && !executed:
		return n.add(ParticipantState{Transaction: id, State: Working, Task: task})
	case !finished: // The node has lost its locks since it executed, by a crash or a timeout.
		n.Voter.Refuse(task, id, Answer{Refusal: protocols.Conflict}, out)
	case task == TaskPerform:
		n.Respond(task, n.onePhaseResponse(&m.Request, decision), out)
	case decision == resource.Abort:
		n.Voter.Refuse(task, id, n.AbortedAnswer(&m.Request), out)
	case task == TaskVote && len(m.Request.Commands) > 0 && m.Request.IsReadOnly():
		n.Respond(task, Response{Transaction: id, Vote: resource.ReadOnly}, out)
	}
	return nil
}

// Respond sends this participant's response r to the transaction's coordinator. The argument `task`
// says what the coordinator asked for: a one-phase commit, execution only, or a vote. That
// determines the type of the message. Respond must not be used for the YES vote of a prepared
// transaction, which has to wait until the prepared record is on disk.
func (n Participant[P]) Respond(task Task, r Response, out *protocols.Effects) {
	coordinator := r.Transaction.Coordinator()
	switch task {
	case TaskPerform:
		n.Send(coordinator, Performed{Transaction: r.Transaction, Answer: r.Answer, Logged: r.Vote == resource.Yes}, out)
	case TaskExecute:
		n.SendExecuted(r, out)
	case TaskVote:
		n.Send(coordinator, n.Voter.VoteMessage(r), out)
	}
}

// onePhaseResponse rebuilds the response to r, a repeated request for a single-participant
// transaction that has already been committed or aborted. The results of its commands are taken
// from the client's session, which caches the client's last result. If the session no longer holds
// them, the response says that a later request has superseded r.
func (n Participant[P]) onePhaseResponse(r *resource.Request, decision resource.Decision) Response {
	done := Response{Transaction: r.Transaction, Vote: resource.No, Answer: Answer{Superseded: true}}
	if session := n.Store.Sessions[r.Client]; session.RequestNumber == r.RequestNumber {
		done.Answer = Answer{Results: session.Results, Refusal: session.Refusal}
		if decision == resource.Commit {
			done.Vote = resource.Yes
		}
	}
	return done
}

// Execute runs this participant's commands of a transaction, either on their arrival or after they
// have waited for locks. Depending on what the coordinator asked for, the participant then commits
// in one phase, only reports the result, or votes.
func (n Participant[P]) Execute(r resource.Request, out *protocols.Effects) {
	id := r.Transaction
	p := n.Processes.Find(id)
	if p == nil || stateOf(p).State != Working {
		return
	}
	state := stateOf(p)
	o := n.Store.Execute(r)
	NoteBlocked(&r, o, out)
	if state.Task != TaskPerform {
		n.Voter.ResetTimeout(p, out)
	}
	answer := NewResponse(id, o)
	switch {
	case o.Wait:
	case state.Task == TaskPerform && r.IsReadOnly(): // Not even a refusal needs a record.
		n.FinishReadOnly(TaskPerform, answer, out)
	case state.Task == TaskPerform && o.Vote == resource.Yes:
		state.State, state.OnePhase = Committed, n.Store.PrepareOnePhase(id)
		n.Force(&state.Outbox, id, state.OnePhase, ReasonOnePhase, out)
	case state.Task == TaskPerform && o.Vote == resource.No && !o.Duplicate && !o.Superseded:
		state.State, state.OnePhase = Aborted, resource.RefuseOnePhase(&r, o.Refusal)
		n.Force(&state.Outbox, id, state.OnePhase, ReasonOnePhase, out)
	case o.Vote == resource.No:
		n.Voter.Refuse(state.Task, id, answer.Answer, out)
	case state.Task == TaskExecute:
		n.Respond(TaskExecute, answer, out)
	default:
		n.Voter.Vote(p, answer, out)
	}
}

// dropAbandoned aborts the transactions that wait for locks although their coordinators are done with them.
func (n Participant[P]) dropAbandoned(out *protocols.Effects) {
	for i := len(n.Store.Waiting) - 1; i >= 0; i-- {
		id := n.Store.Waiting[i].Transaction
		if n.Store.Watermarks[id.Coordinator()].Covers(id.Seq()) {
			n.AbortUnprepared(id, out)
		}
	}
}

// FinishReadOnly ends a transaction in which this participant has only read. It sends `answer` to
// the coordinator and releases the read locks. That does not break two-phase locking, because all
// other participants have taken their locks by now. The parameter task says whether the coordinator
// asked for a vote or for a one-phase commit.
func (n Participant[P]) FinishReadOnly(task Task, answer Response, out *protocols.Effects) {
	id := answer.Transaction
	release := n.Store.Release
	n.Processes.RemoveAndCancel(id, TimerTimeout, out)
	if task != TaskPerform {
		NoteVote(id, resource.ReadOnly, out)
		release = n.Store.ReleaseReadOnly
	}
	n.Respond(task, answer, out)
	release(id)
}

// FinishOnePhase completes a transaction in which this node is the only participant, so that one
// log record decides it. It is called once that record is durable. It commits or aborts as the
// record says, and responds to the coordinator.
func (n Participant[P]) FinishOnePhase(record resource.OnePhase, out *protocols.Effects) {
	id := record.Branch.Transaction
	n.Processes.RemoveAndCancel(id, TimerTimeout, out)
	done := Response{Transaction: id, Vote: resource.Yes, Answer: Answer{Results: record.Branch.Results}}
	decision := resource.Commit
	if record.Refusal != "" {
		done.Vote = resource.No
		done.Answer = Answer{Refusal: record.Refusal}
		decision = resource.Abort
	}
	NoteVote(id, done.Vote, out)
	NoteDecision(id, decision, out)
	n.Respond(TaskPerform, done, out)
	n.Store.ApplyOnePhase(record)
}

// AbortUnprepared aborts a transaction for which this node has not voted YES. It writes nothing to
// the log.
func (n Participant[P]) AbortUnprepared(id resource.ID, out *protocols.Effects) {
	n.Processes.RemoveAndCancel(id, TimerTimeout, out)
	n.Store.Resolve(id, resource.Abort)
}

// AbortDurably aborts a transaction for which this node has not voted YES. It writes the abort to
// disk, and sends the given message to the recipient only once that record is durable. After that,
// no late request can make the node vote YES, even after a crash. The result is the participant's
// state for the transaction, which is kept until the record is durable.
func (n Participant[P]) AbortDurably(id resource.ID, recipient protocols.NodeID, message protocols.Message, out *protocols.Effects) *P {
	n.AbortUnprepared(id, out)
	p := n.add(ParticipantState{Transaction: id})
	n.Decide(stateOf(p), resource.Abort, out)
	n.SendWhenDurable(&stateOf(p).Outbox, recipient, message, out)
	return p
}
