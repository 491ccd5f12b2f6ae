package threepc

import (
	"slices"

	"quorumlab/protocols"
	"quorumlab/protocols/commit/internal/resource"
	"quorumlab/protocols/commit/internal/txnmanager"
)

// This file holds the participant. A process votes once, and forces each change of state before it
// reports it. Without failures it aborts only from Working or Waiting, and commits only from
// Precommitted, so no state is adjacent to both decisions (Skeen, "Nonblocking Commit Protocols",
// 1981).

// onCanCommit handles the coordinator's request for this participant's vote. It executes the
// participant's commands of the transaction, unless that has been done. Execute then calls Vote or Refuse.
func (n *Node) onCanCommit(from protocols.NodeID, m CanCommit, out *protocols.Effects) {
	request := txnmanager.ExecuteRequest{Request: m.Request, Watermark: m.Watermark, AboveWatermark: m.AboveWatermark}
	p := n.participant().Join(from, txnmanager.TaskVote, request, m.Executed, out)
	if p == nil {
		return
	}
	p.Task = txnmanager.TaskVote
	p.Cohort = m.Cohort
	if _, executed := n.Store.Branches[m.Request.Transaction]; len(m.Request.Commands) == 0 && !executed {
		n.voteYes(p, true, out)
		return
	}
	n.participant().Execute(m.Request, out)
}

// Vote casts this participant's vote on a transaction whose commands it has executed successfully.
// p is the node's state for that transaction, and answer holds the commands' results. The vote is
// YES, or read-only if the participant has only read. The method implements txnmanager.Voter.
func (n *Node) Vote(p *Process, answer txnmanager.Response, out *protocols.Effects) {
	if answer.Vote == resource.Yes {
		n.voteYes(p, false, out)
	} else {
		n.voteReadOnly(p, answer, out)
	}
}

// voteYes writes this node's YES vote on p's transaction to disk, and sends it once it is durable.
// noWrites is true for a coordinator that changes no keys itself, and so has no data to prepare.
func (n *Node) voteYes(p *Process, noWrites bool, out *protocols.Effects) {
	protocols.Assert(p.State == Working, "a process votes once")
	id := p.Transaction
	p.State = Waiting
	p.NoWrites = noWrites
	p.LastElected = firstBallot(id)
	p.Up = p.Cohort
	n.ResetTimeout(p, out)
	var record protocols.Record = Joined{Transaction: id, Cohort: p.Cohort, NoWrites: noWrites}
	if !noWrites {
		n.Journal.Append(record)
		record = n.Store.Prepare(id)
	}
	n.Force(&p.Outbox, id, record, reasonVote, out)
	n.SendWhenDurable(&p.Outbox, id.Coordinator(), n.yesMessage(id), out)
}

// Refuse aborts the transaction with the given ID at this participant, without a log record, and
// votes NO. The argument `answer` holds the reason. The argument `task` says what the coordinator
// asked for: a one-phase commit, execution only, or a vote. Refuse implements txnmanager.Voter.
func (n *Node) Refuse(task txnmanager.Task, id resource.ID, answer txnmanager.Answer, out *protocols.Effects) {
	if n.Processes.Find(id) != nil {
		n.Processes.RemoveAndCancel(id, txnmanager.TimerTimeout, out)
		if task == txnmanager.TaskVote {
			txnmanager.NoteVote(id, resource.No, out)
		}
		n.Store.Resolve(id, resource.Abort)
	}
	n.participant().Respond(task, txnmanager.Response{Transaction: id, Vote: resource.No, Answer: answer}, out)
}

// onPreCommit moves the participant to Precommitted, if the sender's ballot is current.
func (n *Node) onPreCommit(from protocols.NodeID, m PreCommit, out *protocols.Effects) {
	n.predecide(from, m.Transaction, m.Ballot, Precommitted, m.Up, out)
}

// onPreAbort handles a backup coordinator's request to prepare to abort a transaction. The
// participant moves to the state Preaborted, unless the request's ballot, which numbers the
// attempts to decide the transaction, is out of date.
func (n *Node) onPreAbort(from protocols.NodeID, m PreAbort, out *protocols.Effects) {
	n.predecide(from, m.Transaction, m.Ballot, Preaborted, nil, out)
}

// predecide handles a coordinator's PreCommit or PreAbort for the transaction with the given ID.
// The argument `target` is the requested state, Precommitted or Preaborted. This participant moves
// to that state, and acknowledges once the state is durable. The request is ignored if this node
// has joined a higher ballot than the request's. The argument `up` lists the participants that the
// coordinator has not seen fail.
func (n *Node) predecide(from protocols.NodeID, id resource.ID, ballot Ballot, target State, up []protocols.NodeID, out *protocols.Effects) {
	p := n.Processes.Find(id)
	switch {
	case p == nil:
		// Another leader has finished the transaction in the meantime.
		n.reportWithoutProcess(from, Poll{Transaction: id, Ballot: ballot}, out)
		return
	case p.State == Working || ballot < p.LastElected:
		return
	case p.State.IsDecided():
		n.SendWhenDurable(&p.Outbox, from, Report{Transaction: id, Ballot: ballot, State: p.State}, out)
		return
	case n.countsAsFailed(p):
		return
	}
	isNew := n.shouldPredecide(p, ballot, target, up)
	if isNew || n.Settings.Termination == terminationSimple { // A leader that hears no quorum must not hold up the others.
		n.ResetTimeout(p, out)
	}
	if isNew {
		n.forceState(p, ballot, target, up, out)
	}
	if p.State == target {
		n.SendWhenDurable(&p.Outbox, from, Ack{Transaction: id, Ballot: ballot, State: target}, out)
	}
}

// forceState moves p to Precommitted or Preaborted in the given ballot, and starts to write that to disk.
func (n *Node) forceState(p *Process, ballot Ballot, target State, up []protocols.NodeID, out *protocols.Effects) {
	protocols.Assert(ballot >= p.LastElected, "a process obeys no leader below the ballot that it has joined")
	p.LastElected = ballot
	p.LastAttempt = ballot
	p.State = target
	if up != nil {
		p.Up = up
	}
	reason := reasonPrecommit
	if target == Preaborted {
		reason = reasonPreabort
	}
	n.Force(&p.Outbox, p.Transaction, p.stateRecord(), reason, out)
}

// shouldPredecide reports whether participant p must write a new state to disk when a coordinator
// asks it to precommit or preabort. target is the requested state, and ballot is the coordinator's
// ballot. The argument `up` is the coordinator's list of nodes that have not failed.
//
// In enhanced three-phase commit (E3PC), p writes unless it has already done so in this ballot. In
// the other variants, p writes if it is in the state Waiting. In Skeen's original variant, p also
// writes if `up` differs from the list that it has stored.
func (n *Node) shouldPredecide(p *Process, ballot Ballot, target State, up []protocols.NodeID) bool {
	switch n.Settings.Termination {
	case terminationE3PC:
		return p.LastAttempt != ballot || p.State != target
	case terminationQuorum:
		return p.State == Waiting
	}
	return p.State == Waiting || !slices.Equal(p.Up, up)
}

// onDoCommit commits the transaction at this node.
func (n *Node) onDoCommit(from protocols.NodeID, m DoCommit, out *protocols.Effects) {
	n.onDecision(from, m.Transaction, resource.Commit, m.NeedsDone, out)
}

// onDoAbort handles a coordinator's decision to abort a transaction, by aborting it at this
// participant.
func (n *Node) onDoAbort(from protocols.NodeID, m DoAbort, out *protocols.Effects) {
	n.onDecision(from, m.Transaction, resource.Abort, m.NeedsDone, out)
}

// onDecision adopts an announced decision, unless this node has already decided. If needsDone is
// true, it sends an acknowledgement once its decision is durable.
func (n *Node) onDecision(from protocols.NodeID, id resource.ID, decision resource.Decision, needsDone bool, out *protocols.Effects) {
	p := n.Processes.Find(id)
	switch {
	case p == nil:
		n.onDecisionWithoutProcess(from, id, decision, needsDone, out)
		return
	case p.Task == txnmanager.TaskPerform:
		return
	case p.State == Working && decision == resource.Abort:
		n.participant().AbortUnprepared(id, out)
		n.onDecisionWithoutProcess(from, id, decision, needsDone, out)
		return
	case p.State == Working:
		return // No correct peer commits before this process has voted.
	case !p.State.IsDecided():
		n.Decide(&p.ParticipantState, decision, out)
	case p.State.Decision() != decision:
		noteSplit(id, decision, out)
	}
	if needsDone {
		n.SendWhenDurable(&p.Outbox, from, Done{Transaction: id, Decision: p.State.Decision()}, out)
	}
}

// onDecisionWithoutProcess handles a commit or abort message for a transaction for which this
// participant has no in-progress state, because the transaction has finished here or never began.
// needsDone is true if the sender wants an acknowledgement.
func (n *Node) onDecisionWithoutProcess(from protocols.NodeID, id resource.ID, decision resource.Decision, needsDone bool, out *protocols.Effects) {
	known, finished := n.Store.IsFinished(id)
	if known != resource.Undecided && known != decision {
		noteSplit(id, decision, out)
	}
	if !finished && decision == resource.Abort {
		n.Store.Resolve(id, resource.Abort)
		known = resource.Abort
		finished = true
	}
	if needsDone && finished {
		n.Send(from, Done{Transaction: id, Decision: known}, out)
	}
}

// onResolvedForced is called when the log record with a transaction's decision has been fsynced. It
// applies the decision and releases the locks. If this node is the transaction's coordinator or
// backup coordinator, it also announces the decision.
func (n *Node) onResolvedForced(id resource.ID, out *protocols.Effects) {
	decision := resource.Abort
	if p := n.Processes.Find(id); p != nil {
		decision = p.State.Decision()
		n.FlushOutbox(&p.Outbox, out)
		n.Processes.RemoveAndCancel(id, txnmanager.TimerTimeout, out)
	}
	n.Store.Resolve(id, decision)
	n.NoteOutcome(id, decision, out)
	n.announce(id, decision, out)
}

// yesMessage returns this node's YES vote on a transaction, with the results of its commands.
func (n *Node) yesMessage(id resource.ID) Vote {
	return Vote{Transaction: id, Vote: resource.Yes, Answer: txnmanager.Answer{Results: n.Store.Branches[id].Results}}
}

// stateRecord returns the log record of the participant's current state.
func (p *Process) stateRecord() StateChange {
	return StateChange{Transaction: p.Transaction, State: p.State, LastElected: p.LastElected, LastAttempt: p.LastAttempt, Up: p.Up}
}

// ResetTimeout restarts the time for which a participant waits for the transaction's coordinator,
// or for a node that has taken over. It implements txnmanager.Voter.
func (n *Node) ResetTimeout(p *Process, out *protocols.Effects) {
	n.ResetLeaderTimeout(&p.ParticipantState, p.Cohort, n.Settings.Timing, out)
}

// Resume executes a request that has waited for locks. It implements txnmanager.Protocol.
func (n *Node) Resume(r resource.Request, out *protocols.Effects) { n.participant().Execute(r, out) }

// participant returns this node wrapped in txnmanager.Participant. That type implements what a
// participant does until it votes, which is the same in three-phase commit and Paxos Commit.
func (n *Node) participant() txnmanager.Participant[Process] {
	return txnmanager.Participant[Process]{Site: &n.Site, Processes: &n.Processes, Voter: n}
}
